#!/usr/bin/env bats
# Another program replaces, deletes or moves the data folder of a running peer.
load lib/common

setup() {
	daemon_fresh
	pins_fill 10
	backup=$BATS_TEST_TMPDIR/backup
	cp -a "$C" "$backup"
	touch "$M/pins/$(cid_of later).json"
	cp "$M/state/export" "$exported"
}

# refuses_changes: whether the peer says that its file was replaced, refuses changes for this reason, shows its
# pins, and has dumped them.
refuses_changes() {
	wait_for 15 grep "another program has replaced" "$M/health/problems"
	grep -x 0 "$M/health/ready"
	refused "Input/output error" touch "$M/pins/$(cid_of refused).json"
	why_says "Start pinfs again"
	pins_same "$exported"
	wait_for 5 dumped
}

dumped() {
	cmp "$exported" "$(find "$C/lmdb/backups" -name '0*.json' | sort | tail -n 1)"
}

restarts() {
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
}

@test "after a restore of the home folder under a running peer, no change is accepted that a restart would lose" {
	rsync -a "$backup/" "$C/"
	refuses_changes
	restarts
	touch "$M/pins/$(cid_of newest).json"
	pins_are 11 # without the pin called later, and with the newest one
	cp "$M/backups/$(backups | tail -n 1)" "$M/batch"
	cmp "$exported" <(grep -vF "$(cid_of newest)" "$M/state/export")
}

@test "when the data folder of a running peer is deleted, its pins are dumped to a new one" {
	rm -r "$C/lmdb"
	refuses_changes
	restarts
	cp "$M/backups/$(backups | tail -n 1)" "$M/state/import"
	pins_same "$exported"
}

@test "a data folder that is moved to another disk has all pins after a restart" {
	cp -a "$C/lmdb" "$BATS_TEST_TMPDIR/moved"
	rm -r "$C/lmdb"
	ln -s "$BATS_TEST_TMPDIR/moved" "$C/lmdb"
	refuses_changes
	restarts
	pins_same "$exported"
}

@test "a data folder that is moved on its disk, with a link in its place, stays in use" {
	mv "$C/lmdb" "$BATS_TEST_TMPDIR/moved"
	ln -s "$BATS_TEST_TMPDIR/moved" "$C/lmdb"
	touch "$M/pins/$(cid_of newest).json"
	restarts
	pins_are 12
}

# move_back: fails if the peer creates the folder again for its dump between the two steps.
move_back() {
	rm -rf "${C:?}/lmdb" && mv -T "$BATS_TEST_TMPDIR/moved" "$C/lmdb"
}

@test "a data folder that was moved away and returns is used again" {
	mv "$C/lmdb" "$BATS_TEST_TMPDIR/moved"
	wait_for 15 grep -qx 0 "$M/health/ready"
	wait_for 5 move_back
	wait_for 15 grep -qx 1 "$M/health/ready"
	touch "$M/pins/$(cid_of newest).json"
	restarts
	pins_are 12
}

@test "an older copy that is written into the open data file is noticed" {
	rsync -a --inplace --no-whole-file --ignore-times "$backup/" "$C/"
	refused "Input/output error" touch "$M/pins/$(cid_of refused).json"
	why_says "later changes are lost"
}
