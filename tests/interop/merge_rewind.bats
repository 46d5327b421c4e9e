#!/usr/bin/env bats
# Host 2 rewinds, while host 1, which has not heard of that, merges the versions that the rewind ends.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_kubo || return 0
	two_hosts
}

setup() {
	skip_without_kubo
	wait_for 60 are_connected 1 2
}

# store_apart N NAME PATH:TEXT: writes a file on host N, and waits until that host has stored it.
store_apart() {
	change "$@"
	wait_for 30 status_is "$(present "$1" "$2" .cid)" pinned "$(mnt "$1")"
}

@test "a rewind holds against a merge on a member that has not heard of it, or a problem names the folder that stays" {
	local name time n cid dump=$BATS_TEST_TMPDIR/dump
	local -A own
	share shared plan:old
	host_unplug 2
	store_apart 2 shared hotel:2
	store_apart 2 pair hotel:2
	time=$(moment)
	cp "$(files 2)/~versions/$time.json" "$dump"
	store_apart 2 late hotel:2
	for name in shared pair late; do
		store_apart 1 "$name" junk:1
		own[$name]=$(present 2 "$name" .cid)
	done

	stage "both hosts learn of all versions, but cannot merge them"
	stop_pid "$(cat "$BATS_FILE_TMPDIR/kubo1.pid")"
	host_plug 2
	for name in shared pair late; do
		wait_for 90 has_versions 2 "$name" 1 2
	done

	stage "host 2 rewinds, and host 1 makes more changes before it merges, so that its values of a pin win"
	host_unplug 2
	cp "$dump" "$(mnt 2)/state/import"
	wait_for 20 holds "$(files 2)/pair" hotel:2
	wait_for 20 fails test -e "$(files 2)/late"
	host_kubo 1
	for n in 1 2 3 4 5; do
		change 1 "note$n" text:1
	done
	for cid in "${own[@]}"; do
		ipfs_on 2 dag export "$cid" | ipfs_on 1 dag import
	done
	for name in shared pair late; do
		wait_for 120 has_versions 1 "$name" 1
		wait_for 20 grep -qx 2 "$(files 1)/$name/hotel"
	done

	stage "the hosts meet"
	host_plug 2
	becomes late hotel:2 junk:1
	becomes shared hotel:2 plan:old
	becomes pair hotel:2
	wait_for 90 reports 2 late
	jq -e '[.[] | select(.kind == "import_undone").facts.name] == ["late"]' "$(mnt 2)/health/problems.json"
	(cd "$(mnt 2)" && eval "$(jq -r '.[] | select(.kind == "import_undone").remedies[1].command' health/problems.json)")
	wait_for 60 fails test -e "$(files 1)/late"
	wait_for 90 fails reports 2 late
	grep -qx 1 "$(files 2)/late~versions"/*/junk
}
