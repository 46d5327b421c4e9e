#!/usr/bin/env bats
# Damaged data files, and copies of the configuration folder of a running peer.
# bats file_tags=btrfs-release
load lib/common

setup() {
	D=$BATS_TEST_TMPDIR/cfg
	data=$D/lmdb/data.mdb
	spare=$D/store-copy/data.mdb
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

# peer_with N: starts a peer with N pins, and waits until they are in its copy.
peer_with() {
	pinfs_init "$D"
	pinfs_start "$M" "$D" -o offline
	pins_fill "$1"
	wait_for 20 larger_than 200000 "$spare"
}

# larger_than BYTES FILE
larger_than() {
	[ "$(stat -c %s "$2")" -gt "$1" ]
}

# damage HOW FILE
damage() {
	local pages=$(($(stat -c %s "$2") / 4096))
	case $1 in
	empty) : >"$2" ;;
	cut) truncate -s 8192 "$2" ;;
	halved) truncate -s $((pages * 2048)) "$2" ;;
	foreign) tr '\0-\377' '\1-\377\0' <"$2" >"$2.x" && mv "$2.x" "$2" ;;
	zero) dd if=/dev/zero of="$2" bs=4096 count="$pages" conv=notrunc status=none ;;
	hole) dd if=/dev/zero of="$2" bs=4096 seek=$((pages / 4)) count=20 conv=notrunc status=none ;;
	mixed) dd if="$2" of="$2" bs=4096 skip=$((pages / 2)) seek=$((pages / 4)) count=$((pages / 8)) conv=notrunc status=none ;;
	removed) rm "$2" ;;
	esac
}

@test "a peer without others whose data.mdb is damaged continues with its last copy" {
	peer_with 2000
	pinfs_kill9 "$M"
	for how in empty cut halved foreign zero hole mixed removed; do
		echo "$how" >&2
		damage "$how" "$data"
		rm -f "$BATS_TEST_TMPDIR/kept"
		[ "$how" = removed ] || cp "$data" "$BATS_TEST_TMPDIR/kept"
		pinfs_start "$M" "$D" -o offline
		grep "$data is .*; continuing with the copy, " "$M.log"
		pins_same "$exported"
		if [ "$how" != removed ]; then
			cmp "$BATS_TEST_TMPDIR/kept" "$data.damaged"
			grep -F "$data.damaged" "$M/health/problems"
			rm "$data.damaged"
			run ! grep -F "$data.damaged" "$M/health/problems"
		fi
		pinfs_kill9 "$M"
	done
}

@test "the copy gets later pins, also if the clock was ahead when it was made" {
	peer_with 2000
	pinfs_stop "$M"
	touch -d "+1 month" "$spare"
	pinfs_start "$M" "$D" -o offline
	pins_fill 3000
	wait_for 20 copy_has "$exported"
}

# copy_has FILE: whether the copy has exactly the pins of a dump.
copy_has() {
	"$PINFS" --export "$D/store-copy" | cmp - "$1"
}

@test "later changes are appended beside the copy, and every way of reading the copy has them" {
	local inode backup=$BATS_TEST_TMPDIR/backup
	timers store_copy_pause=1ms
	peer_with 2000
	wait_for 20 copy_has "$exported"
	inode=$(stat -c %i "$spare")
	rm "$M/pins/$(head -n 1 "$exported" | cids).json"
	dump_lines 2010 | tail -n 10 >"$M/batch"
	cp "$M/state/export" "$exported"
	wait_for 20 copy_has "$exported"
	[ "$(stat -c %i "$spare")" = "$inode" ]
	cp -a "$D" "$backup"
	pinfs_stop "$M"

	stage "a backup whose data.mdb is inconsistent, on read-only media"
	damage halved "$backup/lmdb/data.mdb"
	chmod -R a-w "$backup"
	"$PINFS" --export "$backup" | cmp - "$exported"
	pinfs_start "$M" "$backup" -o offline,ro
	pins_same "$exported"
	pinfs_stop "$M"

	stage "a peer that is restored from it"
	chmod -R u+w "$backup"
	pinfs_start "$M" "$backup" -o offline
	grep "continuing with the copy, " "$M.log"
	pins_same "$exported"
	pins_are 2009
}

@test "a stop does not wait for a copy of the pinset, and the former copy stays" {
	peer_with 2000
	dump_lines 200000 >"$BATS_TEST_TMPDIR/many"
	import_dump "$BATS_TEST_TMPDIR/many"
	wait_for 20 test -e "$D/store-copy/new/data.mdb"
	pinfs_stop "$M"
	copy_has "$exported"
	[ ! -e "$D/store-copy/new" ]
	: >"$M.log"
	pinfs_start "$M" "$D" -o offline
	run ! grep "unclean shutdown" "$M.log"
}

@test "a damaged copy is not used: the peer starts without pins, and says that they are missing" {
	peer_with 2000
	pinfs_kill9 "$M"
	damage hole "$data"
	damage halved "$spare"
	pinfs_start "$M" "$D" -o offline
	grep "$data is damaged; continuing without pins" "$M.log"
	grep -F "pinset of this peer is missing" "$M/health/problems"
	import_dump "$dump"
	pins_are 2000
}

@test "a damaged page that a running peer reads ends it, and the next start has all pins" {
	peer_with 2000
	damage zero "$data"
	run ! cat "$M/state/export"
	wait_for 20 gone "$(pid_of "$M")"
	grep -F "$data" "$M.log"
	rm "$M.pid"
	pinfs_start "$M" "$D" -o offline
	pins_same "$exported"
}

@test "a damaged page is not taken for a missing pin: the lookup ends the peer" {
	local cid
	peer_with 2000
	cid=$(head -n 1 "$exported" | cids)
	# The first two pages say where the tables begin, and stay intact.
	dd if=/dev/zero of="$data" bs=4096 seek=2 count=$(($(stat -c %s "$data") / 4096 - 2)) conv=notrunc status=none
	run ! stat "$M/pins/$cid.json"
	wait_for 20 gone "$(pid_of "$M")"
	grep -F "$data is damaged" "$M.log"
	rm "$M.pid"
	pinfs_start "$M" "$D" -o offline
	pins_same "$exported"
}

@test "a damaged data file on a read-only disk is not replaced: -o offline,ro shows the copy" {
	peer_with 2000
	pinfs_kill9 "$M"
	damage hole "$data"
	chmod -R a-w "$D"
	pinfs_start "$M" "$D" -o offline,ro
	pins_same "$exported"
	pinfs_stop "$M"
	chmod -R u+w "$D"
}
