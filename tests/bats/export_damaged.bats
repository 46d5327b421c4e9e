#!/usr/bin/env bats
# pinfs --export on folders of peers that do not start, because files are damaged, missing or unexpected.
load lib/common

setup_file() {
	journey_begin
	pinfs_init "$C"
	pinfs_start "$M" "$C"
	wait_for 20 copy_has 0
	cp "$C/store-copy/data.mdb" "$BATS_FILE_TMPDIR/empty.mdb"
	dump_lines 20 >"$BATS_FILE_TMPDIR/dump"
	import_dump "$BATS_FILE_TMPDIR/dump"
	cp "$M/state/export" "$BATS_FILE_TMPDIR/pins.json"
	wait_for 20 copy_has 20
	wait_for 20 test -e "$C/store-id"
	pinfs_stop "$M"
	cp "$C/service.json" "$BATS_FILE_TMPDIR/"
}

# copy_has N: whether the copy of the pinset has N pins.
copy_has() {
	[ -e "$C/store-copy/data.mdb" ] && [ "$("$PINFS" --export "$C/store-copy" | wc -l)" = "$1" ]
}

# Each test changes a copy of the folder of the peer.
setup() {
	F=$BATS_TEST_TMPDIR/peer
	cp -a "$C" "$F"
	# The copy belongs to a machine of its own.
	sed -i "s|$C|$F|" "$F/store-id"
	log=$BATS_TEST_TMPDIR/log
}

# prints_all [FOLDER]: whether --export succeeds with all pins. What it reports is in $log.
prints_all() {
	timeout $((20 * PINFS_SLOW)) "$PINFS" --export "${1:-$F}" >"$BATS_TEST_TMPDIR/dump" 2>"$log"
	cmp "$BATS_TEST_TMPDIR/dump" "$BATS_FILE_TMPDIR/pins.json"
}

# explains STATUS TEXT [FOLDER]: whether --export fails with this status and reason.
explains() {
	try 20 --export "${3:-$F}"
	[ "$status" -eq "$1" ]
	[[ $output == *"$2"* ]]
}

@test "--export prints the pins whatever other files are in the folder" {
	echo started >"$F/rest.log"
	echo started >"$F/20261223.log"
	mkdir "$F/snapshots" "$F/pebble" "$F/raft"
	: >"$F/raft.db"
	: >"$F/data.mdb"
	: >"$F/raft/notes.txt"
	prints_all
	[ ! -s "$log" ]
}

@test "--export prints the pins if service.json is missing, empty, damaged or of another consensus" {
	local text
	for text in "" "{" "[]" '{"cluster":5}' '{"consensus":{"raft":{}}}' '{"datastore":{"lmdb":{"folder":5}}}'; do
		echo "$text" >"$F/service.json"
		prints_all
		grep service.json "$log"
	done
	rm "$F/service.json"
	prints_all
	[ ! -s "$log" ]
	ln -s missing "$F/service.json"
	prints_all
}

@test "--export prints the pins with an invalid variable" {
	CLUSTER_REPLICATIONFACTORMIN=many prints_all
	rm "$F/service.json"
	CLUSTER_LMDB_MAPSIZE=big prints_all
}

@test "--export finds a data folder elsewhere, also if service.json is damaged" {
	local at=$BATS_TEST_TMPDIR/disk
	mv "$F/lmdb" "$at"
	rm -r "$F/store-copy"
	config_set "$F" '.datastore.lmdb.folder = $at' --arg at "$at"
	prints_all
	config_set "$F" '.cluster.listen_multiaddress = 5'
	prints_all
	sed -i "s|$F/lmdb|$at|" "$F/store-id" # as a start writes it
	echo "{" >"$F/service.json"
	prints_all
	grep "printing the pinset in $at" "$log"
	mkdir "$F/lmdb" # with an older pinset
	cp "$BATS_FILE_TMPDIR/empty.mdb" "$F/lmdb/data.mdb"
	prints_all
	mv "$at" "$at.off" # its disk is not mounted
	explains 78 "service.json"
	cp "$at.off/data.mdb" "$F/lmdb/"
	prints_all
	grep "the data folder of the last start, $at, is missing" "$log"
	rm -r "$F/lmdb"
	explains 78 "service.json"
	cp "$BATS_FILE_TMPDIR/service.json" "$F/"
	config_set "$F" '.datastore.lmdb.folder = $at' --arg at "$at"
	explains 1 "the pinset of $F is missing: mount the disk"
	mv "$at.off" "$at"
	config_set "$F" '.datastore.lmdb.folder = "/nowhere"' # since the last start
	prints_all
	echo "{" >"$F/service.json"
	rm "$F/store-id"
	explains 78 "service.json"
	prints_all "$at"
}

@test "--export prints the copy if data.mdb is damaged or missing, and says so" {
	dd if=/dev/zero of="$F/lmdb/data.mdb" bs=4096 count=8 conv=notrunc status=none
	prints_all
	grep "data.mdb is damaged; continuing with the copy" "$log"
	mv "$F/store-copy" "$F/moved"
	explains 1 "$F/lmdb/data.mdb is damaged, and there is no copy with its pins"
	mkdir "$F/store-copy"
	cp "$BATS_FILE_TMPDIR/empty.mdb" "$F/store-copy/data.mdb" # older than the first pin
	explains 1 "$F/lmdb/data.mdb is damaged, and there is no copy with its pins"
	rm -r "$F/store-copy"
	mv "$F/moved" "$F/store-copy"
	: >"$F/lmdb/data.mdb"
	prints_all
	grep "the pinset is missing; printing its copy in $F/store-copy" "$log"
	rm -r "$F/lmdb"
	prints_all
	prints_all "$F/store-copy"
	cp "$BATS_FILE_TMPDIR/empty.mdb" "$F/store-copy/data.mdb" # older than the first pin
	explains 1 "the pinset of $F is missing: mount the disk"
	rm -r "$F/store-copy"
	explains 1 "the pinset of $F is missing: mount the disk"
}

@test "--export prints the copy, and not the new store that a start created because the disk was not mounted" {
	mv "$F/lmdb" "$F/lmdb.off"
	pinfs_start "$M" "$F"
	grep "is missing" "$M/health/problems"
	pinfs_stop "$M"
	prints_all
	grep "the pinset is missing; printing its copy in $F/store-copy" "$log"
	rm -r "$F/store-copy"
	explains 1 "the pinset of $F is missing: mount the disk"
	[ -z "$("$PINFS" --export "$F/lmdb")" ]
	rm -r "$F/lmdb"
	mv "$F/lmdb.off" "$F/lmdb"
	prints_all
	[ ! -s "$log" ]
}

@test "--export does not read the data of a peer that is running" {
	pinfs_start "$M" "$C"
	explains 75 "is locked" "$C"
	explains 75 "in use" "$C/lmdb"
	pinfs_stop "$M"
	prints_all "$C/lmdb"
}

@test "--export says why it has no pins to print" {
	if [ "$(id -u)" -ne 0 ]; then # root ignores modes
		chmod 0 "$F/lmdb"
		explains 1 "$F/lmdb"
		[[ $output == *"Permission denied"* ]]
		chmod 700 "$F/lmdb"
	fi
	explains 1 "No such file" "$F/missing"
	mkdir "$F/empty"
	explains 1 "has no pinset" "$F/empty"
	explains 1 "Not a directory" "$F/identity.json"
}
