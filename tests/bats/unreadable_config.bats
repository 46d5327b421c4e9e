#!/usr/bin/env bats
# Files of a peer that exist, but cannot be read.
load lib/common

setup() {
	C=$BATS_TEST_TMPDIR/cfg
	pinfs_init "$C"
	pinfs_start "$M" "$C"
	pins_fill 5
	wait_for 20 test -s "$C/store-id" -a -s "$C/store-copy/data.mdb"
	pinfs_stop "$M"
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

# fail_reads FILE: replaces the file by a socket. Opening that fails with ENXIO, as on a disk that is gone.
fail_reads() {
	rm -f "$1"
	(cd "${1%/*}" && python3 -c 'import socket, sys; socket.socket(socket.AF_UNIX).bind(sys.argv[1])' "${1##*/}")
}

@test "a peer that cannot read store-id does not take an empty store for its pinset" {
	mv "$C/lmdb" "$C/disk"
	fail_reads "$C/store-id"
	pinfs_start "$M" "$C"
	grep "store-id.*cannot be read (No such device or address)" "$M/health/problems"
	refused "No data available" cat "$M/state/export"
	pinfs_stop "$M"
	[ -S "$C/store-id" ]

	stage "-o offline and --export show the pins of a store that has some"
	rm -r "$C/lmdb"
	mv "$C/disk" "$C/lmdb"
	"$PINFS" --export "$C" | cmp - "$exported"
	pinfs_start "$M" "$C" -o offline
	pins_same "$exported"
	pinfs_stop "$M"

	stage "removing the file ends the report"
	pinfs_start "$M" "$C"
	grep -F "store-id" "$M/health/problems"
	rm "$C/store-id"
	wait_for 10 test -s "$C/store-id"
	run ! grep -F "store-id" "$M/health/problems"
	pins_same "$exported"
}

@test "a file with the peer's state that the disk fails to read prevents a start, except with -o offline" {
	local file
	for file in lmdb/copies lmdb/membership lmdb/maintenance lmdb/seen kubo-network; do
		fail_reads "$C/$file"
		run -1 timeout $((10 * PINFS_SLOW)) "$PINFS" -f -o "config=$C" "$M"
		[[ $output == *"cannot read $C/$file: No such device or address"* ]]
		rm "$C/$file"
	done
	fail_reads "$C/lmdb/copies"
	pinfs_start "$M" "$C" -o offline
	pins_same "$exported"
}
