#!/usr/bin/env bats
# What the peers report around a change of the cluster secret. procedures.bats follows the steps of the manual.
# shellcheck disable=SC2154 # The libraries set these variables.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/raft

setup_file() {
	journey_begin
	for n in 1 2 3 4; do
		host_add "$n"
	done
}

teardown() {
	local n
	journey_log
	for n in 1 2 3 4; do
		[ ! -e "$(mnt "$n").pid" ] || pinfs_stop "$(mnt "$n")"
		rm -rf "$(cfg "$n")" "$(mnt "$n").log"
	done
}

# invitation N: prints the word that invites to the cluster of host N.
invitation() {
	sed -n 's/.*--join //p' "$(mnt "$1")/peers/invite"
}

# configure N ARGUMENTS...: runs pinfs --init with these on host N, and sets $output and $status.
configure() {
	run on "$1" timeout $((30 * PINFS_SLOW)) "$PINFS" --init -o "config=$(cfg "$1")" "${@:2}" 3>&-
}

# join N INVITER: starts host N with an invitation.
join() {
	[ -e "$(cfg "$1")" ] || ours_init "$1"
	ours_start "$1" --join "$(invitation "$2")"
	wait_for 30 remembers "$1" "$2"
}

# joins_by N INVITER: whether host N accepts the invitation, whose contacts can be a few seconds old.
joins_by() {
	configure "$1" --join "$(invitation "$2")"
	[ "$status" -eq 0 ]
}

# remembers N OTHER: whether host N has stored OTHER as a member, with its name.
remembers() {
	grep -qs "^$(peer_id "$2") " "$(cfg "$1")/lmdb/seen" && grep -qs " host$2\$" "$(cfg "$1")/lmdb/peer_names"
}

# reports N KIND OTHER: whether host N has a problem of this kind about the peer of host OTHER.
reports() {
	jq -e --arg kind "$2" --arg id "$(peer_id "$3")" 'any(.kind == $kind and (.facts | tostring | contains($id)))' \
		"$(mnt "$1")/health/problems.json"
}

three_members() {
	ours_start 1
	join 2 1
	join 3 1
	wait_for 30 remembers 1 2
	wait_for 30 remembers 1 3
	wait_for 30 remembers 2 3
}

@test "a machine that has missed the change of the secret warns, and joins by the invitation of a later member" {
	ours_init 1
	three_members
	pinfs_stop "$(mnt 2)"
	configure 1 --new-secret
	[ "$status" -eq 75 ]
	pinfs_stop "$(mnt 1)"
	configure 1 --new-secret
	[[ $status -eq 0 && $output == *"$(peer_id 2) host2"* && $output == *"$(peer_id 3) host3"* ]]

	stage "the stolen machine has another secret, and is not reported any more when it is removed"
	ours_start 1
	wait_for 30 reports 1 peer_secret_differs 3
	echo host3 >"$(mnt 1)/peers/remove"
	fails reports 1 peer_secret_differs 3
	fails reports 1 removed_peer_trusted 3

	stage "the machine that was off warns, although it is connected to the stolen one"
	ours_start 2
	wait_for 30 jq -e .alive "$(mnt 2)/peers/$(peer_id 3).json"
	wait_for 30 reports 2 peer_secret_differs 1
	fails reports 2 peer_secret_differs 3
	pinfs_stop "$(mnt 2)"

	stage "an invitation that names no known member is refused, with the machines to ask"
	ours_init 4
	configure 4 --join "$(invitation 1)"
	pinfs_stop "$(mnt 1)"
	ours_start 4
	configure 2 --join "$(invitation 4)"
	[[ $status -eq 1 && $output == *"machines that this peer knows:"*"$(peer_id 1) host1"*"first rename"* ]]

	stage "an invitation that names a known member is accepted"
	pinfs_stop "$(mnt 4)"
	ours_start 1
	join 4 1
	wait_for 30 joins_by 2 4
	ours_start 2
	wait_for 30 jq -e .alive "$(mnt 2)/peers/$(peer_id 1).json"
	fails reports 2 peer_secret_differs 1
	wait_for 10 fails reports 1 peer_secret_differs 2
}

@test "all members report a removed peer that has the secret, also after a restart" {
	ours_init 1
	three_members
	echo host3 >"$(mnt 1)/peers/remove"
	wait_for 30 reports 2 removed_peer_trusted 3
	pinfs_stop "$(mnt 3)"
	pinfs_stop "$(mnt 1)"
	ours_start 1
	reports 1 removed_peer_trusted 3

	stage "a new secret ends the report, and does not list the removed peer"
	pinfs_stop "$(mnt 1)"
	configure 1 --new-secret
	[[ $status -eq 0 && $output == *host2* && $output != *host3* ]]
	for _ in 1 2; do
		ours_start 1
		fails reports 1 removed_peer_trusted 3
		pinfs_stop "$(mnt 1)"
	done

	stage "the report ends when the peer is added again"
	ours_start 3
	wait_for 30 reports 2 removed_peer_trusted 3
	echo host3 >"$(mnt 2)/peers/add"
	fails reports 2 removed_peer_trusted 3
}

@test "in raft mode, why says that a removal must wait after a start, and needs a majority with the secret" {
	raft_cluster 1 2 3
	wait_for 30 remembers 1 3
	wait_for 30 remembers 2 1
	pinfs_stop "$(mnt 2)"
	pinfs_stop "$(mnt 1)"
	configure 1 --new-secret
	config_set "$(cfg 1)" '.fuse.commit_deadline = "3s" | .monitor.pubsubmon.check_interval = "1h"'
	ours_start 1
	wait_for 30 reports 1 peer_secret_differs 3
	join 2 1
	wait_for 30 are_ready 1 2
	refused "Connection timed out" bash -c "echo host3 >'$(mnt 1)/peers/remove'"
	why_says "after a start of this peer" "$(mnt 1)"
	why_says "a majority of the peers runs with the same secret" "$(mnt 1)"
	fails why_says disk "$(mnt 1)"
}
