#!/usr/bin/env bats
# A cluster in the middle of an upgrade from the release that tests/peers/latest-release names. With two hosts, host 1 runs
# this build, and host 2 the release. Each host has a real Kubo.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/raft

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	skip_without_release
	host_plug 2
	peers_remove 1 2
}

# start_both [FILTER]: starts the release on host 2, and this build with that filter for its configuration.
start_both() {
	ours_init 1 "$connect_soon | ${1:-.}"
	PINFS=$(release_program) ours_init 2 "$connect_soon"
	peers_know 2 1
	ours_start 1
	PINFS=$(release_program) ours_start 2
	wait_for 60 are_connected 1 2
}

# pins_reach_both: a pin that one host adds reaches the other one, which removes it.
pins_reach_both() {
	local n cid
	for n in 1 2; do
		cid=$(kubo_add "$n" "$BATS_TEST_NAME $n")
		echo "{\"name\":\"from $n\"}" >"$(mnt "$n")/pins/$cid.json"
		wait_for 60 status_is "$cid" pinned "$(mnt $((3 - n)))"
		wait_for 30 agree 1 2
		rm "$(mnt $((3 - n)))/pins/$cid.json"
		wait_for 30 fails ours_has "$n" "$cid"
	done
}

@test "this build and the latest release share pins and merge a folder, which stays after the upgrade" {
	start_both
	share team plan:old
	pins_reach_both

	stage "both hosts change the folder while they are apart"
	host_unplug 2
	change 1 team plan:new
	change 2 team notes:2
	host_plug 2
	becomes team plan:new notes:2

	stage "host 2 is upgraded"
	pinfs_stop "$(mnt 2)"
	ours_start 2
	becomes team plan:new notes:2
	change 2 team notes:upgraded
	becomes team plan:new notes:upgraded
}

@test "the latest release reads and merges a folder that has forgotten actors" {
	start_both '.fuse.merge = false' # so that only the release merges
	share team plan:old
	change 2 team plan:stamped
	becomes team plan:stamped
	fill_actors team
	change 1 team forgets:1
	becomes team plan:stamped forgets:1
	[ "$(actors_of 2 team | wc -l)" = 128 ]
	host_unplug 2
	change 1 team plan:new
	change 2 team notes:2
	host_plug 2
	becomes team plan:new forgets:1 notes:2
}

@test "a removed peer of this build hands over to the latest release" {
	start_both
	share team plan:old
	peer_id 1 >"$(mnt 1)/peers/remove"
	wait_for 60 jq -e .handed_over "$(mnt 1)/status/summary"
}

@test "the latest release joins a raft cluster of this build, and both change pins" {
	skip_without_raft
	raft_init 1 "$connect_soon"
	raft_found 1
	PINFS=$(release_program) raft_init 2 "$connect_soon"
	PINFS=$(release_program) raft_join 2 1
	wait_for 30 are_ready 1 2
	wait_for 60 are_connected 1 2
	pins_reach_both
}
