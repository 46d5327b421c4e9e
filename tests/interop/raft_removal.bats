#!/usr/bin/env bats
# A raft member is removed only if the remaining members can still reach a majority. relay.bats removes a relay.
# shellcheck disable=SC2034 # lib/raft reads change_seconds.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/raft

leading= # set by leader

setup_file() {
	journey_begin
	for n in 1 2 3 4 5; do
		host_add "$n"
	done
}

setup() {
	skip_without_raft
	change_seconds=$((10 * PINFS_SLOW)) # The leader needs 5 seconds to miss a member.
}

teardown() {
	local n
	journey_log
	for n in 1 2 3 4 5; do
		[ ! -e "$(mnt "$n").pid" ] || pinfs_kill9 "$(mnt "$n")"
		rm -rf "$(cfg "$n")" "$(mnt "$n").log"
	done
}

# remove N M: writes the peer of host M to peers/remove of host N.
remove() {
	peer_id "$2" | cat >"$(mnt "$1")/peers/remove"
}

# removal_is_refused N M LOST: the reason names the peer of host LOST.
removal_is_refused() {
	refused "No route to host" remove "$1" "$2"
	why_says "would leave no majority" "$(mnt "$1")"
	why_says "$(peer_id "$3")" "$(mnt "$1")"
}

has_members() {
	[ "$(info "$1" 'peerset | length')" = "$2" ]
}

# works_with COUNT N: the cluster of host N accepts a change, and has so many members.
works_with() {
	wait_for 20 touch "$(mnt "$2")/pins/$(cid_of "$RANDOM").json"
	has_members "$2" "$1"
}

is_in_service() {
	fails grep removed "$(mnt "$1")/peers/list"
}

@test "with one of three peers lost, no running peer can be removed before the lost one" {
	local first second lost
	use_gnu cat
	raft_cluster 1 2 3
	wait_for 10 leader 1 2 3
	first=$leading second=$((leading % 3 + 1)) lost=$(((leading + 1) % 3 + 1))
	pinfs_kill9 "$(mnt "$lost")"

	stage "just after the loss, and then of leader and follower on both of them"
	removal_is_refused "$first" "$second" "$lost"
	wait_for 20 is_in_service "$second"
	removal_is_refused "$first" "$first" "$lost"
	wait_for 20 peer_is_dead "$second" "$lost"
	removal_is_refused "$second" "$first" "$lost"
	removal_is_refused "$second" "$second" "$lost"

	stage "over HTTP, as ipfs-cluster-ctl and the page do it"
	on "$first" curl -s -X DELETE "http://127.0.0.1:9094/peers/$(peer_id "$second")" | grep "would leave no majority"
	on "$second" curl -s -X POST "http://127.0.0.1:9094/peers/remove/$(peer_id "$first")" |
		grep "would leave no majority"
	is_in_service "$first"
	is_in_service "$second"
	works_with 3 "$second"

	stage "the lost peer goes first, and then one of the last two"
	wait_for 20 peer_is_dead "$first" "$lost"
	rm "$(mnt "$first")/peers/$(peer_id "$lost").json"
	remove "$second" "$first"
	wait_for 30 is_blank "$first"
	works_with 1 "$second"
}

@test "of five peers, a running one can be removed while one is lost, but not while two are" {
	use_gnu cat
	raft_cluster 1 2 3 4 5
	pinfs_kill9 "$(mnt 4)"
	pinfs_kill9 "$(mnt 5)"
	works_with 5 1
	removal_is_refused 1 3 4
	works_with 5 3

	ours_start 4
	wait_for 30 is_ready 4
	wait_for 30 remove 1 3
	wait_for 60 is_blank 3
	works_with 4 4
}

@test "with leave_on_shutdown, a peer stays a member if the others need it for their majority" {
	raft_init 2 '.cluster.leave_on_shutdown = true'
	raft_cluster 1 2 3
	pinfs_kill9 "$(mnt 3)"
	pinfs_stop "$(mnt 2)"
	ours_start 2
	works_with 3 2

	stage "it says why, once it has missed the lost peer"
	use_gnu cat
	removal_is_refused 2 1 3
	pinfs_stop "$(mnt 2)"
	wait_for 5 grep "could not leave the cluster: .*would leave no majority" "$(mnt 2).log"
}

@test "just after its start, a peer does not take a member that is not connected for down" {
	use_gnu cp
	raft_cluster 1 2 3
	peer_id 3 >"$BATS_TEST_TMPDIR/id"
	pinfs_stop "$(mnt 3)"
	pinfs_stop "$(mnt 1)"
	ours_start 1
	refused "Connection timed out" cp "$BATS_TEST_TMPDIR/id" "$(mnt 1)/peers/remove"
	why_says "is not connected, but may be up" "$(mnt 1)"
	works_with 3 1
}
