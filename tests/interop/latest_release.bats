#!/usr/bin/env bats
# A cluster in the middle of an upgrade: host 1 runs this build, and host 2 the release that tests/peers/latest-release
# names, or 87ba3579, which neither checks copies nor forgets actors. Each has a real Kubo.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/raft

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)
latest=$(<"$project/tests/peers/latest-release")

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	host_plug 2
	peers_remove 1 2
}

# use_release COMMIT: sets $release to the program of that release.
use_release() {
	skip_without_release "$1"
	release=$(release_program "$1")
}

# start_with COMMIT [FILTER]: starts that release on host 2, and this build with that filter for its configuration.
start_with() {
	use_release "$1"
	ours_init 1 "$connect_soon | ${2:-.}"
	PINFS=$release ours_init 2 "$connect_soon"
	peers_know 2 1
	ours_start 1
	PINFS=$release ours_start 2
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

# shares_and_upgrades COMMIT
shares_and_upgrades() {
	start_with "$1"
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

# merges_without_actors COMMIT
merges_without_actors() {
	start_with "$1" '.fuse.merge = false' # so that only the release merges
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

# takes_over COMMIT
takes_over() {
	start_with "$1"
	share team plan:old
	peer_id 1 >"$(mnt 1)/peers/remove"
	wait_for 60 jq -e .handed_over "$(mnt 1)/status/summary"
}

# joins_raft COMMIT
joins_raft() {
	skip_without_raft
	use_release "$1"
	raft_init 1 "$connect_soon"
	raft_found 1
	PINFS=$release raft_init 2 "$connect_soon"
	PINFS=$release raft_join 2 1
	wait_for 30 are_ready 1 2
	wait_for 60 are_connected 1 2
	pins_reach_both
}

@test "this build and the latest release share pins and merge a folder, which stays after the upgrade" {
	shares_and_upgrades "$latest"
}

@test "this build and the release 87ba3579 share pins and merge a folder, which stays after the upgrade" {
	shares_and_upgrades 87ba3579
}

@test "the latest release reads and merges a folder that has forgotten actors" {
	merges_without_actors "$latest"
}

@test "the release 87ba3579 reads and merges a folder that has forgotten actors" {
	merges_without_actors 87ba3579
}

@test "a removed peer of this build hands over to the latest release" {
	takes_over "$latest"
}

@test "a removed peer of this build hands over to the release 87ba3579, which cannot check its copies" {
	takes_over 87ba3579
}

@test "the latest release joins a raft cluster of this build, and both change pins" {
	joins_raft "$latest"
}

@test "the release 87ba3579 joins a raft cluster of this build, and both change pins" {
	joins_raft 87ba3579
}
