#!/usr/bin/env bats
# Reading, restoring and resetting the pinset of a stopped peer.
# shellcheck disable=SC2154 # what pins_fill sets
load lib/common

setup() {
	daemon_fresh
	pins_fill 25
	pinfs_stop "$M"
}

offline() {
	pinfs_start "$M" "$C" -o offline
}

@test "the dump of a stopped peer can be read offline" {
	offline
	pins_same "$exported"
	[ "$(find "$M/pins" -name '*.json' | wc -l)" = 25 ]
}

@test "an offline peer opens no sockets, and health/ready is 0" {
	offline
	run -0 ss -Htuanp
	[[ $output != *pinfs* ]]
	[ "$(cat "$M/health/ready")" != 1 ]
}

@test "a peer can be reset offline" {
	offline
	rm -rf "${M:?}/state"
	pins_are 0
	cmp "$exported" "$M/backups/$(backups | tail -n 1)"
}

@test "a dump can be restored offline, and the peer starts with it" {
	offline
	rm -rf "${M:?}/state"
	import_dump "$dump"
	pins_same "$exported"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	pins_same "$exported"
}

@test "a pinset can be recreated by cp, rm -r, cp and a start" {
	offline
	cp "$M/state/export" "$BATS_TEST_TMPDIR/salvaged"
	rm -rf "${M:?}/state"
	cp "$BATS_TEST_TMPDIR/salvaged" "$M/state/import"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	pins_same "$exported"
}

@test "-o offline,ro shows everything and changes nothing" {
	pinfs_start "$M" "$C" -o offline,ro
	pins_same "$exported"
	refused "Read-only file system" touch "$M/pins/$(cid_of ro).json"
	refused "Read-only file system" rm "$(find "$M/pins" -name "*.json" | head -n 1)"
	refused "Read-only file system" import_dump "$dump"
	refused "Read-only file system" rm -rf "${M:?}/state"
}
