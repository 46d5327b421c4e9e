#!/usr/bin/env bats
# Files of a peer that exist, but are damaged or cannot be read.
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

@test "a damaged file with the peer's state is kept, and is a problem until the user removes it" {
	local file files=(lmdb/{copies,dismissed,last-save,maintenance,membership,namings} daily-archives kubo-network)
	for file in "${files[@]}" lmdb/choices.members; do
		echo "{\"$file" >"$C/$file"
	done
	chmod 0 "$C/lmdb/namings"
	pinfs_start "$M" "$C"
	pinfs_stop "$M"
	grep "cannot use $C/lmdb/copies: invalid JSON in line 1" "$M.log"
	grep "cannot use $C/lmdb/namings: Permission denied" "$M.log"
	chmod 600 "$C/lmdb/namings.damaged"

	stage "the report outlasts a restart"
	pinfs_start "$M" "$C"
	wait_for 10 grep "copies was damaged.*Check the numbers in status/copies" "$M/health/problems"
	for file in "${files[@]}"; do
		grep -F "kept as $C/$file.damaged." "$M/health/problems"
		[ "$(cat "$C/$file.damaged")" = "{\"$file" ]
	done
	pins_same "$exported"

	stage "a file whose content the members repeat is kept, but is no problem"
	[ -s "$C/lmdb/choices.members.damaged" ]
	run ! grep -F choices.members "$M/health/problems"

	stage "removing the kept files ends the report"
	rm "$C"/*.damaged "$C"/lmdb/*.damaged
	wait_for 10 fails grep -F ".damaged" "$M/health/problems"
}

@test "a state file that an editor has saved as UTF-16 or with a byte order mark still counts" {
	printf '\xef\xbb\xbf{"photos": "no"}\r\n' >"$C/lmdb/choices"
	echo '{"archives": [{"path": "/nowhere/usb"}]}' | iconv -t UTF-16 >"$C/daily-archives"
	pinfs_start "$M" "$C"
	grep photos "$M/status/keep"
	grep /nowhere/usb "$M/archive/daily"
	run ! grep "cannot use $C" "$M.log"
}
