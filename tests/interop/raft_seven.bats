#!/usr/bin/env bats
# shellcheck disable=SC2154 # what the libraries set
# A raft cluster with the maximum supported number of members: seven.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/raft

members=(1 2 3 4 5 6 7)

setup_file() {
	journey_begin
	local n
	for n in "${members[@]}"; do
		host_add "$n"
	done
	raft_found 1
	for n in "${members[@]:1}"; do
		raft_join "$n" $((n - 1)) # through the newest member, which is not the leader
	done
	wait_for 30 are_ready "${members[@]}"
}

# pin_on N TEXT
pin_on() {
	touch "$(mnt "$1")/pins/$(cid_of "$2").json"
}

@test "all seven members vote, and a pin on one is on all" {
	local n
	for n in "${members[@]}"; do
		wait_for 10 votes_are "$n" 7
		pin_on "$n" "of $n"
	done
	wait_for 10 agree "${members[@]}"
	pins_are 7 "$(mnt 1)"
}

votes_are() {
	[ "$(jq '[.peerset[] | select(.member == "voter")] | length' "$(mnt "$1")/state/info.json")" = "$2" ]
}

@test "the cluster works without three of its members, which catch up when they return" {
	local n others killed before
	stage "three members are killed, the leader among them, and the others continue"
	wait_for 10 leader "${members[@]}"
	before=$(pins_count "$(mnt "$leading")")
	others=("${members[@]:leading}" "${members[@]:0:leading-1}")
	killed=("$leading" "${others[@]:0:2}")
	for n in "${killed[@]}"; do
		pinfs_kill9 "$(mnt "$n")"
	done
	wait_for 15 leader "${others[@]:2}"
	pin_on "${others[4]}" "without three"
	wait_for 10 agree "${others[@]:2}"

	stage "the killed members catch up after their restart"
	for n in "${killed[@]}"; do
		ours_start "$n"
	done
	wait_for 20 agree "${members[@]}"
	pins_are $((before + 1)) "$(mnt 2)"
}

@test "after a removal six members are left, with a quorum of four" {
	wait_for 10 leader "${members[@]}"
	local others=() n
	for n in "${members[@]}"; do
		[ "$n" = "$leading" ] || others+=("$n")
	done
	peer_id "${others[5]}" >"$(mnt "$leading")/peers/remove"
	wait_for 10 votes_are "$leading" 6
	pinfs_kill9 "$(mnt "${others[0]}")"
	pinfs_kill9 "$(mnt "${others[1]}")"
	pin_on "$leading" "with four of six"
	pinfs_kill9 "$(mnt "${others[2]}")"
	refused "" pin_on "$leading" "with three of six"
	ours_start "${others[0]}"
	wait_for 15 pin_on "$leading" "with four again"
}
