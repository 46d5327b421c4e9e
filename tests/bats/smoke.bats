#!/usr/bin/env bats
# The first minutes: mount, list, pin, unmount, start again.
# bats file_tags=brief
load lib/common

setup() {
	C=$BATS_TEST_TMPDIR/config
	pinfs_init "$C"
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

@test "pinfs returns 0 when the mount is ready, and fusermount3 -u ends the mount and the daemon" {
	mkdir -p "$M"
	run -0 timeout $((20 * PINFS_SLOW)) "$PINFS" -o "config=$C" "$M" 3>&-
	mounted "$M"
	[ -s "$M/README" ]
	pid=$(pgrep -xf "$PINFS -o config=$C $M")
	fusermount3 -u "$M"
	wait_for 10 gone "$pid"
	run ! mounted "$M"
}

@test "ls of the mount shows all files and folders" {
	pinfs_start "$M" "$C"
	run -0 ls "$M"
	for name in README audit backups batch by-name config events health ipfs peers pins state status why; do
		[[ $'\n'"$output"$'\n' == *$'\n'"$name"$'\n'* ]] || {
			echo "there is no $name"
			false
		}
	done
}

@test "touching a CID's name pins it, cat shows the pin, rm unpins it" {
	pinfs_start "$M" "$C"
	cid=$(cid_of smoke)
	touch "$M/pins/$cid.json"
	run -0 cat "$M/pins/$cid.json"
	[ "$(jq -r .cid <<<"$output")" = "$cid" ]
	[ "$(jq -r .mode <<<"$output")" = recursive ]
	[ "$(ls "$M/pins")" = "$cid.json" ]
	rm "${M:?}/pins/$cid.json"
	[ -z "$(ls "$M/pins")" ]
	run ! test -e "$M/pins/$cid.json"
}

@test "SIGTERM unmounts" {
	pinfs_start "$M" "$C"
	pinfs_stop "$M"
	run ! mounted "$M"
	[ -z "$(ls "$M")" ]
}

@test "a pin still exists after a restart" {
	pinfs_start "$M" "$C"
	touch "$M/pins/$(cid_of kept).json"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	[ -s "$M/pins/$(cid_of kept).json" ]
}
