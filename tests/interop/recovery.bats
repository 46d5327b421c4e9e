#!/usr/bin/env bats
# Runs the commands in docs/raft.md, backup.md and pins.md on a raft cluster. They are read from the pages.
# shellcheck disable=SC2154,SC2034 # what common sets, and what typed reads
# bats file_tags=root,long,tsan-release,btrfs-release
load ../bats/lib/common
load lib/hosts
load lib/raft
load lib/typed

page=$project/docs/raft.md
declare -gA host_of=([alice]=1 [bob]=2 [carol]=3)

setup_file() {
	journey_begin
	host_add 4
	for n in 1 2 3; do
		host_add "$n"
	done
	timers voter_silence=10s
	raft_cluster 1 2 3
	for i in $(seq 30); do
		touch "$(mnt $((i % 3 + 1)))/pins/$(cid_of "pin $i").json"
	done
	wait_for 10 agree 1 2 3
}

@test "a backup is a single cp from a running peer, and one command brings removed pins back" {
	local removed
	removed=$(cid_of "pin 1")
	rm "$(mnt 1)/pins/$removed.json"
	page=$project/docs/backup.md commands "Without an archive" | type_as alice
	page=$project/docs/pins.md commands "Bring back removed pins" | type_as alice
	[ -s "$(mnt 1)/pins/$removed.json" ]
	wait_for 10 agree 1 2 3
	cmp "$(home_of 1)/pins.json" <(grep -vF "$removed" "$(mnt 2)/state/export")
}

@test "the pins of a large batch come back on all members" {
	local dump=$BATS_TEST_TMPDIR/dump at
	at=$(mnt 2)
	dump_lines 5000 many >"$dump"
	cids <"$dump" | sed 's/^/-/' >"$dump.unpins"
	cp "$dump" "$at/batch"
	cp "$at/state/export" "$dump.before"
	allow_all "$at"
	cp "$dump.unpins" "$at/batch"
	pins_are 30 "$at"
	cp "$at/state/removed" "$at/batch"
	wait_for 20 cmp "$dump.before" "$(mnt 3)/state/export"
	cp "$dump.unpins" "$at/batch"
	wait_for 20 agree 1 2 3
}

# answered SECONDS ERROR CMD...: succeeds if CMD fails with this error within that time.
answered() {
	refused "$2" timeout $(($1 * PINFS_SLOW)) "${@:3}"
}

@test "when two of three members are lost, the remaining one saves the pins and the others join it" {
	local text
	stage "with two of three members lost reads work, changes fail with the reason, and nothing hangs"
	pinfs_kill9 "$(mnt 2)"
	pinfs_kill9 "$(mnt 3)"
	wait_for 10 fails leads 1
	[ "$(info 1 pins)" = 30 ]
	wait_for 10 grep -i leader "$(mnt 1)/health/problems"
	cp "$(mnt 1)/state/export" "$BATS_TEST_TMPDIR/before"

	# wait_for_leader_timeout is 5 s here.
	stage "changes without a quorum fail with the documented error and within the documented time"
	local at dump=$BATS_TEST_TMPDIR/dump batch=$BATS_TEST_TMPDIR/batch
	at=$(mnt 1)
	dump_lines 5 lost >"$dump"
	echo "+$(cid_of lost)" >"$batch"
	peer_id 3 >"$BATS_TEST_TMPDIR/member"
	answered 8 "No route to host" touch "$at/pins/$(cid_of lost).json"
	answered 8 "No route to host" cp "$batch" "$at/batch"
	answered 3 "No route to host" rm "$at/pins/$(cid_of "pin 1").json"
	answered 3 "No route to host" cp "$dump" "$at/state/import"
	batch_lines 30000 lost >"$batch"
	answered 3 "No route to host" cp "$batch" "$at/batch"
	answered 8 "No route to host" cp "$BATS_TEST_TMPDIR/member" "$at/peers/remove"
	wait_for 20 peer_is_dead 1 3
	answered 3 "Connection timed out" rm "$at/peers/$(peer_id 3).json"
	why_says "no leader" "$at"
	cmp "$BATS_TEST_TMPDIR/before" "$at/state/export"
	raft_init 4
	ours_start 4 --bootstrap "$(peer_address 1)"
	is_blank 4

	stage "health/problems has the commands that save the pins"
	text=$(commands "Two of three peers are lost" | sed -n 's,~/pinfs/,,; s/^alice\$ //p' | paste -sd ';')
	wait_for 40 grep -F "${text//;/ "&&" }" "$(mnt 1)/health/problems"

	stage "the remaining member starts a new cluster with its pins"
	commands "Two of three peers are lost" | type_as alice
	wait_for 10 leads 1
	cmp "$BATS_TEST_TMPDIR/before" "$(mnt 1)/state/export"
	[ -e "$(cfg 1)/raft.old.0/pinset.json" ]
	touch "$(mnt 1)/pins/$(cid_of anew).json"

	stage "the other members are emptied and join it"
	commands "Two of three peers are lost" | type_as bob
	wait_for 30 has_vote 2
	host_of[bob]=3
	commands "Two of three peers are lost" | type_as bob
	wait_for 30 has_vote 3
	wait_for 10 agree 1 2 3
	ours_has 3 "$(cid_of anew)"

	stage "a new peer that was told to join meanwhile has joined"
	wait_for 30 has_vote 4
	wait_for 10 agree 1 4

	stage "a peer without a quorum can be stopped"
	pinfs_kill9 "$(mnt 2)"
	pinfs_kill9 "$(mnt 3)"
	pinfs_kill9 "$(mnt 4)"
	wait_for 10 fails leads 1
	pinfs_stop "$(mnt 1)"
}
