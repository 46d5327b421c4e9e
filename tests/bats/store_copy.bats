#!/usr/bin/env bats
# What a peer does with store-copy when its store is lost or older, and what it reports.
# shellcheck disable=SC2154 # common.bash sets the variables.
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
	grep "Any later changes are missing" "$M.log"
	run ! grep "unclean shutdown" "$M.log"
	wait_for 20 copy_has 201 store-copy.old.0
}
