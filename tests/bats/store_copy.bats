#!/usr/bin/env bats
# What a peer does with store-copy when its store is lost or older, and what it reports.
# shellcheck disable=SC2154 # common.bash sets the variables.
# bats file_tags=btrfs-release
load lib/common

setup() {
	C=$BATS_TEST_TMPDIR/cfg
	timers store_copy_pause=1ms
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

pin() {
	wait_for 10 touch "$M/pins/$(cid_of "$1").json"
}

# copy_has N [NAME]: whether store-copy, or the folder NAME beside it, has N pins.
copy_has() {
	[ "$("$PINFS" --export "$C/${2:-store-copy}" | wc -l)" = "$1" ]
}

# stopped_peer [OPTION]...: leaves a peer whose copy has 201 pins. In crdt mode, the last one is in an increment.
stopped_peer() {
	pinfs_init "$C" "$@"
	pinfs_start "$M" "$C"
	wait_for 10 grep -qx 1 "$M/health/ready"
	pins_fill 200
	wait_for 20 copy_has 200
	pin last
	wait_for 20 copy_has 201
	cp "$M/state/export" "$exported"
	pinfs_stop "$M"
	: >"$M.log"
}

# reported KIND [FILTER]: whether there is such a problem; prints the result of the filter for it.
reported() {
	jq -er --arg kind "$1" "map(select(.kind == \$kind))[0] | ${2:-.}" "$M/health/problems.json"
}

# restore: runs the command at the end of the line about the missing pinset.
restore() {
	PATH=${PINFS%/*}:$PATH bash -c "$(sed -n 's/^the pinset of this peer is missing.*, run: //p' "$M/health/problems")"
	pins_same "$exported"
	wait_for 10 fails reported pinset_missing
	wait_for 20 copy_has 201 store-copy.old.0
}

@test "after the loss of the data folder, the report names the copy and the command that restores it" {
	C=$BATS_TEST_TMPDIR/$'it\'s "a" $(false) {x} é\t*' M=$BATS_TEST_TMPDIR/"m'\$x;"
	stopped_peer
	rm -r "$C/lmdb"
	pinfs_start "$M" "$C"
	grep "store-copy has 201 pins" "$M/health/problems"
	grep "store-copy has 201 pins" "$M.log"
	[ "$(reported pinset_missing .facts.copy)" = "$C/store-copy" ]
	reported pinset_missing 'all(.remedies[]; .effect == "safe")'
	restore
}

@test "in raft mode, that command also starts the cluster again" {
	has_raft || skip "this build has no raft"
	stopped_peer --consensus raft
	rm -r "$C/lmdb" "$C/raft"
	pinfs_start "$M" "$C"
	restore
	pin new

	stage "a peer that starts from the copy gets the later changes from its log"
	pinfs_stop "$M"
	rm "$C/lmdb/data.mdb"
	pinfs_start "$M" "$C"
	wait_for 10 fails reported pinset_went_back
	wait_for 10 pins_are 202
}

@test "a peer that is alone reports to which time it has gone back, until that is dismissed or a dump is imported" {
	local time
	stopped_peer
	time=$(date -ur "$C/store-copy/data.mdb" +%FT%TZ)
	rm "$C/lmdb/data.mdb" "$C"/store-copy/increments-*
	pinfs_start "$M" "$C"
	pins_are 200
	grep "has gone back to $time" "$M/health/problems"
	pin new
	wait_for 20 copy_has 201
	pinfs_kill9 "$M"
	pinfs_start "$M" "$C"
	(cd "$M" && eval "$(grep "gone back to $time" health/problems | sed 's/.*report with: //')")
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	run ! reported pinset_went_back

	stage "the next loss is reported again, here with a damaged increment"
	pin later
	wait_for 20 copy_has 202
	pinfs_stop "$M"
	rm "$C/lmdb/data.mdb"
	truncate -s -1 "$C"/store-copy/increments-*
	pinfs_start "$M" "$C"
	pins_are 201
	reported pinset_went_back
	import_dump "$exported"
	wait_for 10 fails reported pinset_went_back
	run ! grep "no acknowledged change was lost" "$M.log"
}

@test "a copy that cannot be written is a problem until it can" {
	stopped_peer
	chmod -R a-w "$C/store-copy"
	pinfs_start "$M" "$C"
	pin new
	wait_for 20 grep "store-copy cannot be updated (Permission denied)" "$M/health/problems"
	chmod -R u+w "$C/store-copy"
	wait_for 20 fails reported store_copy_failed
	copy_has 202
}

@test "the copy of a lost store is kept when the user gives up its pins" {
	stopped_peer
	rm -r "$C/lmdb"
	pinfs_start "$M" "$C"
	rm "$C/store-id"
	pin new
	wait_for 20 copy_has 1
	eval "\"\$PINFS\" $(sed -n 's/.*To print them, run: pinfs //p' "$M.log")" | cmp - "$exported"

	stage "a restart keeps no further copy"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	pin later
	wait_for 20 copy_has 2
	[ ! -e "$C/store-copy.old.1" ]
}

@test "a data.mdb that is taken from the copy by hand has gone back, and the increments are kept" {
	stopped_peer
	cp "$C/store-copy/data.mdb" "$C/lmdb"
	pinfs_start "$M" "$C"
	pins_are 200
	reported pinset_went_back
	run ! grep "unclean shutdown" "$M.log"
	wait_for 20 copy_has 201 store-copy.old.0
}
