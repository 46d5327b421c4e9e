#!/usr/bin/env bats
# pinfs on the folders that ipfs-cluster-service left (tests/stores/go). docs/dev/go-stores.md lists them.
# bats file_tags=long
load lib/common

archives=$project/tests/stores/go

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	umount -l "$BATS_TEST_TMPDIR/disk" 2>/dev/null || true
}

# unpack ARCHIVE: as the folder $C. Sets $store to the Go store in it, and $answer to its pins.
unpack() {
	local kind
	rm -rf "${C:?}"
	mkdir "$C"
	zstd -dcq "$archives/$1.tar.zst" | tar -C "$C" --strip-components=1 -xf -
	for kind in pebble badger3 badger leveldb raft; do
		[ ! -d "$C/$kind" ] || store=$C/$kind
	done
	answer=$BATS_TEST_TMPDIR/answer
	case $1 in
	*000) python3 "$archives/mkdump.py" "${1#*-}" ;;
	raft-options) cat "$C/requested.json" ;;
	pebble-format1[69] | pebble-zstd) python3 "$archives/mkdump.py" 100 ;; # without history
	*) cat "$C/export.json" ;;
	esac | sort >"$answer"
	[ -s "$answer" ]
}

# peer ARCHIVE: the same as the folder of a peer with an identity.
peer() {
	unpack "$1"
	pinfs_init "$C"
	config_set "$C" '.datastore |= with_entries(select(.key == $kind))' --arg kind "${store##*/}"
	mkdir -p "$M"
}

# raft_peer ARCHIVE: the same in raft mode. The cluster of these peers had no others.
raft_peer() {
	skip_without_raft
	unpack "$1"
	rm -f "$C/service.json"
	pinfs_init "$C" --consensus raft
	mkdir -p "$M"
}

right() {
	sort "$1" | diff -q "$answer" -
}

# state_of_store: changes with every write to the Go store.
state_of_store() {
	find "$store" -printf '%P %s %b %T@\n' | sort
}

# crdt_archives: those with a history; the others are for unit tests.
crdt_archives() {
	local name
	for name in "$archives"/*.tar.zst; do
		name=${name##*/}
		case $name in
		raft* | pebble-range*) ;;
		*) echo "${name%.tar.zst}" ;;
		esac
	done
}

@test "--export prints the pins of every store, and changes nothing" {
	local name before
	for name in $(crdt_archives) raft-options raft-5000; do
		echo "$name:"
		unpack "$name"
		before=$(state_of_store)
		timeout 60 "$PINFS" --export "$C" >"$BATS_TEST_TMPDIR/dump"
		right "$BATS_TEST_TMPDIR/dump"
		timeout 60 "$PINFS" --export "$store" | right -
		[ "$(state_of_store)" = "$before" ]
	done
}

# bats test_tags=extended
@test "a start on the folder of a crdt peer has its pins and says so, and leaves the store unchanged" {
	local name before
	for name in $(crdt_archives); do
		echo "$name:"
		peer "$name"
		before=$(state_of_store)
		: >"$M.log"
		pinfs_start "$M" "$C"
		right "$M/state/export"
		[ "$(jq .wanted "$M/state/info.json")" = 0 ]
		grep -q "took over $(wc -l <"$answer") pins from $store" "$M.log"
		pinfs_stop "$M"
		pinfs_start "$M" "$C"
		right "$M/state/export"
		pinfs_stop "$M"
		[ "$(state_of_store)" = "$before" ]
		timeout 60 "$PINFS" --export "$C" | right -
	done
}

@test "a start on the folder of a raft peer has its pins with the requested options" {
	local name
	for name in raft-options raft-5000; do
		echo "$name:"
		raft_peer "$name"
		pinfs_start "$M" "$C"
		right "$M/state/export"
		pinfs_stop "$M"
	done
}

@test "a raft peer that was killed has every pin, and keeps its files beside the Go store" {
	local before
	raft_peer raft-killed
	before=$(state_of_store)
	pinfs_start "$M" "$C"
	cids <"$M/state/export" | sort | diff <(cids <"$C/pins.json" | sort) -
	grep "took over $(wc -l <"$C/pins.json") pins from $store" "$M.log"
	pinfs_kill9 "$M"
	pinfs_start "$M" "$C"
	wait_for 10 touch "$M/pins/$(cid_of new).json"
	[ -e "$C/raft.pinfs/peer.json" ]
	[ "$(state_of_store)" = "$before" ]
}

@test "with -o fresh a raft peer starts without the pins of the Go store, also later" {
	raft_peer raft-killed
	pinfs_start "$M" "$C" -o fresh
	wait_for 10 pins_are 0
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	wait_for 10 pins_are 0
}

# bats test_tags=extended
@test "every store has the right pins for both programs, whichever opened it last" {
	skip_without_go
	local name
	for name in {pebble,leveldb,badger,badger3}-{stopped,killed} pebble-20000; do
		echo "$name:"
		peer "$name"
		pinfs_start "$M" "$C"
		right "$M/state/export"
		pinfs_stop "$M"
		go_dump "$C" "$BATS_TEST_TMPDIR/dump"
		right "$BATS_TEST_TMPDIR/dump"
		timeout 60 "$PINFS" --export "$C" | right -
		pinfs_start "$M" "$C"
		right "$M/state/export"
		pinfs_stop "$M"
	done
}

@test "pinfs and the Go program can use a folder in turns: each start adds what is new" {
	skip_without_go
	local heads
	peer pebble-killed
	heads=$(go_heads "$C" | sort)
	pinfs_start "$M" "$C"
	right "$M/state/export"
	[ "$(heads | sort)" = "$heads" ]
	touch "$M/pins/$(cid_of "by pinfs").json"
	pinfs_stop "$M"
	go_daemon "$C"
	wait_for 60 go_pins "$(cid_of "by Go")"
	stop_pid "$(<"$BATS_FILE_TMPDIR/go.pid")"
	pinfs_start "$M" "$C"
	[ -e "$M/pins/$(cid_of "by Go").json" ]
	[ -e "$M/pins/$(cid_of "by pinfs").json" ]
	pins_are "$(($(wc -l <"$answer") + 2))"
	grep -q "taken over from $store: 1" "$M.log"
}

go_pins() {
	"$peers_bin/ipfs-cluster-ctl" --host "$(jq -r .api.restapi.http_listen_multiaddress "$C/service.json")" \
		pin add --no-status "$1"
}

@test "a start after ipfs-cluster-service state import adds the new pins, and names what it cannot know" {
	skip_without_go
	peer pebble-killed
	pinfs_start "$M" "$C"
	pinfs_stop "$M"
	{
		tail -n +2 "$answer"
		dump_lines 1 new
	} >"$BATS_TEST_TMPDIR/dump"
	go_import "$C" "$BATS_TEST_TMPDIR/dump"
	pinfs_start "$M" "$C"
	pins_are "$(($(wc -l <"$answer") + 1))"
	grep "pins that were removed there remain here.*: pinfs --export $store" "$M.log"
	"$PINFS" --export "$store" >"$M/state/import"
	pins_are "$(wc -l <"$answer")"
}

@test "after rm -r state, the user chooses what to do with a store that has changed since" {
	peer leveldb-stopped
	pinfs_start "$M" "$C"
	allow_all
	rm -r "$M/state"
	touch "$M/pins/$(cid_of new).json"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	pins_are 1 # the store is as it was
	pinfs_stop "$M"
	touch "$store/LOG"
	try 20 -f -o "config=$C" "$M"
	[ "$status" -eq 1 ]
	[[ $output == *"$store is a store of ipfs-cluster-service"*"-o fresh"*"-o salvage"* ]]
	pinfs_start "$M" "$C" -o fresh
	pins_are 1
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	pins_are 1
	pinfs_stop "$M"
	touch "$store/LOG"
	pinfs_start "$M" "$C" -o salvage
	pins_are "$(($(wc -l <"$answer") + 1))"
}

@test "in raft mode, the message about a store that has changed has the command that prints its pins" {
	raft_peer raft-options
	pinfs_start "$M" "$C" -o fresh
	wait_for 10 touch "$M/pins/$(cid_of new).json"
	pinfs_stop "$M"
	touch "$store/raft.db"
	try 20 -f -o "config=$C" "$M"
	[ "$status" -eq 1 ]
	[[ $output == *"-o fresh"*": pinfs --export $store" ]]
	timeout 60 "$PINFS" --export "$store" | right -
}

@test "-o salvage reads a raft store that is intact as without it" {
	raft_peer raft-options
	# An entry that was replaced, and that unpins the last pin, remains in an old page.
	python3 - "$store/raft.db" <<-'END'
		import sys
		with open(sys.argv[1], "r+b") as f:
		    f.seek(2 * 4096)
		    page = b"\6" + f.read(4096)[1:]
		    page = page.replace(b"\5\x86\xaaAppendedAt", b"\6\x86\xaaAppendedAt").replace(b"Index\5", b"Index\6")
		    rest, found, end = page.rpartition(b"\xa1p\1")
		    f.seek(6 * 4096)
		    f.write(rest + b"\xa1p\2" + end)
	END
	pinfs_start "$M" "$C" -o salvage
	right "$M/state/export"
}

@test "a damaged raft store is named, and -o salvage takes over what is left" {
	raft_peer raft-killed
	dd if=/dev/zero of="$store/raft.db" bs=4096 count=2 conv=notrunc status=none
	try 20 -f -o "config=$C" "$M"
	[ "$status" -eq 1 ]
	[[ $output == *"$store/raft.db is damaged"*"-o salvage"* ]]
	pinfs_start "$M" "$C" -o salvage
	cids <"$M/state/export" | sort | diff <(cids <"$C/pins.json" | sort) -
}

@test "a warning says how many pins of a raft store probably have a wrong expiry" {
	skip_without_go
	skip_without_raft
	rm -rf "${C:?}"
	pinfs_init "$C" --consensus raft
	python3 "$archives/mkdump.py" 101 | jq -c '.expire_at = "2100-01-01T00:00:00Z"' >"$BATS_TEST_TMPDIR/dump"
	go_import "$C" "$BATS_TEST_TMPDIR/dump"
	pinfs_start "$M" "$C"
	wait_for 10 pins_are 101
	grep "101 of these pins have the same expire_at" "$M.log"
}

@test "a raft peer of pinfs 0.1 that has a Go store in its folder starts as before" {
	skip_without_raft
	unpack raft-stopped
	mv "$store/raft.db" "$BATS_TEST_TMPDIR"
	rm -r "${C:?}"
	pinfs_init "$C" --consensus raft
	pinfs_start "$M" "$C"
	wait_for 20 touch "$M/pins/$(cid_of kept).json"
	pinfs_stop "$M"
	mv "$BATS_TEST_TMPDIR/raft.db" "$C/raft/"
	date -r "$C/raft/raft.db" +%s%N >"$C/go-store"
	touch "$C/raft/peer.json"
	pinfs_start "$M" "$C"
	wait_for 20 test -e "$M/pins/$(cid_of kept).json"
	pins_are 1
	[ ! -e "$C/raft.pinfs" ]
}

@test "a folder in which pinfs has had pins is not taken over again, even if its data folder is lost" {
	peer badger-stopped
	pinfs_start "$M" "$C"
	wait_for 20 test -e "$C/store-id" -a -e "$C/store-copy"
	pinfs_stop "$M"
	rm -r "$C/lmdb" "$C/store-copy"
	pinfs_start "$M" "$C"
	refused "No data available" ls "$M/pins"
	pinfs_stop "$M"
	touch "$store/LOCK"
	try 20 -f -o "config=$C" "$M"
	[[ $output == *"-o salvage"* ]]
}

@test "a damaged store is named, and -o salvage takes over what is left" {
	local table
	peer pebble-20000
	table=$(find "$store" -name '*.sst' -size +200k | sort | head -n 1)
	printf XXXX | dd of="$table" bs=1 seek=100000 conv=notrunc status=none
	try 60 -f -o "config=$C" "$M"
	[ "$status" -eq 1 ]
	[[ $output == *"$table is damaged"*"-o salvage"* ]]
	try 60 --export "$C"
	[[ $output == *"$table is damaged"*"-o salvage"* ]]
	pinfs_start "$M" "$C" -o salvage
	[ "$(pins_count)" -gt 15000 ]
	# every pin is one that the store had
	[ "$(sort "$M/state/export" | comm -13 "$answer" - | wc -l)" = 0 ]
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	[ "$(pins_count)" -gt 15000 ]
}

# bats test_tags=root
@test "a file that the disk cannot read is named, and the pins are taken over once it can" {
	local table disk=$BATS_TEST_TMPDIR/disk command
	peer pebble-20000
	export TMPDIR=$BATS_TEST_TMPDIR/tmp
	mkdir "$disk" "$TMPDIR"
	mount -t tmpfs -o size=32m disk "$disk" || skip "no file systems can be mounted here"
	mv "$store" "$disk/"
	ln -s "$disk/${store##*/}" "$store"
	table=$(find "$disk" -name '*.sst' -size +200k | sort | head -n 1)
	cp "$table" "$BATS_TEST_TMPDIR/intact"
	truncate -s 100000 "$table"
	truncate -r "$BATS_TEST_TMPDIR/intact" "$table"
	cat /dev/zero >"$disk/full" 2>/dev/null || true # now the pages that the table lacks cannot be read
	for command in "--export $C" "-f $M -o config=$C" "$M -o config=$C"; do
		# shellcheck disable=SC2086
		try 60 $command
		[ "$status" -eq 1 ]
		[[ $output == *"cannot read $table: "*"-o salvage"* ]]
	done
	[ "$(find "$TMPDIR" -type f | wc -l)" = 0 ]
	rm "$disk/full"
	cp "$BATS_TEST_TMPDIR/intact" "$table"
	pinfs_start "$M" "$C"
	right "$M/state/export"
}

@test "pins that releases before 0.13 removed stay removed" {
	mkdir -p "$BATS_TEST_TMPDIR/old"
	python3 "$archives/mkold.py" "$BATS_TEST_TMPDIR/old/leveldb" | sort >"$BATS_TEST_TMPDIR/left"
	timeout 20 "$PINFS" --export "$BATS_TEST_TMPDIR/old" | cids | sort | diff "$BATS_TEST_TMPDIR/left" -
}

# why_for CMD...: runs CMD, which must fail for a reason that names the command.
why_for() {
	fails "$@"
	why_says "pinfs --export"
}

@test "a folder or archive of a peer that is copied to state/import gets the command that works" {
	unpack raft-stopped
	mv "$C" "$BATS_TEST_TMPDIR/go"
	pinfs_init "$C"
	pinfs_start "$M" "$C"
	tar -C "$BATS_TEST_TMPDIR" -cf "$BATS_TEST_TMPDIR/go.tar" go
	why_for cp "$BATS_TEST_TMPDIR/go.tar" "$M/state/import"
	why_for cp "$BATS_TEST_TMPDIR/go/raft/raft.db" "$M/state/import"
	why_for cp -r "$BATS_TEST_TMPDIR/go" "$M/state/"
	"$PINFS" --export "$BATS_TEST_TMPDIR/go" >"$M/state/import"
	[ "$(pins_count)" = "$(wc -l <"$BATS_TEST_TMPDIR/go/pins.json")" ]
}

# new_config: a configuration as a person creates it who has lost service.json.
new_config() {
	rm -f "$C/service.json"
	pinfs_init "$C" "$@"
	mkdir -p "$M"
}

# store_in NAME [NAMESPACE...]: a folder with a small leveldb store of this name, and a new configuration.
store_in() {
	local name=$1
	shift
	rm -rf "${C:?}"
	mkdir "$C"
	store=$C/$name
	python3 "$archives/mkold.py" "$store" "$@" >"$BATS_TEST_TMPDIR/left"
	new_config
}

# has_left [COMMAND...]: whether the pinset on the mount, or of the output of COMMAND, is that of store_in.
has_left() {
	if [ $# -eq 0 ]; then
		set -- cat "$M/state/export"
	fi
	"$@" | cids | sort | diff <(sort "$BATS_TEST_TMPDIR/left") -
}

@test "a store is taken over whichever one service.json names" {
	local name
	for name in pebble-killed badger3-killed badger-collected-killed leveldb-killed; do
		echo "$name:"
		unpack "$name"
		new_config
		timeout 60 "$PINFS" --export "$C" | right -
		pinfs_start "$M" "$C"
		right "$M/state/export"
		pinfs_stop "$M"
		pinfs_start "$M" "$C"
		right "$M/state/export"
		pinfs_stop "$M"
		timeout 60 "$PINFS" --export "$C" | right -
	done
}

@test "a store that service.json names, but that has no pins, does not hide another one" {
	unpack badger-stopped
	new_config
	python3 "$archives/mkold.py" "$C/pebble" /none >/dev/null
	: >"$C/pebble/000001.log"
	pinfs_start "$M" "$C"
	right "$M/state/export"
}

# replace_store ARCHIVE: puts its Go store in the place of the one in $C.
replace_store() {
	mv "$C" "$BATS_TEST_TMPDIR/peer"
	unpack "$1"
	rm -r "$BATS_TEST_TMPDIR/peer/${store##*/}"
	mv "$store" "$BATS_TEST_TMPDIR/peer/"
	rm -r "$C"
	mv "$BATS_TEST_TMPDIR/peer" "$C"
}

@test "a takeover that was interrupted continues, also if service.json does not name the store" {
	local history
	unpack leveldb-stopped
	new_config
	pinfs_start "$M" "$C"
	right "$M/state/export"
	pinfs_stop "$M"
	history=$(cut -d ' ' -f 2 "$C/go-store")
	echo "0 $history" >"$C/go-store" # as it is until everything has been merged
	replace_store leveldb-killed     # the same peer later
	timeout 60 "$PINFS" --export "$C" | right -
	pinfs_start "$M" "$C"
	right "$M/state/export"
}

@test "a peer that continues with its copy has also the pins that were taken over later" {
	peer leveldb-stopped
	pinfs_start "$M" "$C"
	wait_for 20 test -e "$C/store-copy/data.mdb"
	pinfs_stop "$M"
	cp -a "$C/store-copy" "$BATS_TEST_TMPDIR/"
	replace_store leveldb-killed # the same peer later
	pinfs_start "$M" "$C"
	right "$M/state/export"
	pinfs_stop "$M"
	cp "$BATS_TEST_TMPDIR/store-copy/data.mdb" "$C/store-copy/" # as if the second copy had failed
	rm "$C/lmdb/data.mdb"
	pinfs_start "$M" "$C"
	grep "continuing with the copy" "$M.log"
	right "$M/state/export"
}

@test "several stores with pins are named, and service.json chooses" {
	store_in leveldb
	cp -a "$store" "$C/badger3"
	for command in "-f $M -o config=$C" "--export $C" "--check -o config=$C"; do
		# shellcheck disable=SC2086
		try 20 $command
		[ "$status" -eq 1 ]
		[[ $output == *"several stores"*": badger3, leveldb."* ]]
	done
	has_left "$PINFS" --export "$C/leveldb"
	config_set "$C" '.datastore = {leveldb: {}}'
	pinfs_start "$M" "$C"
	has_left
}

@test "a store of the other consensus is named, with the command that takes it over" {
	skip_without_raft
	local command
	unpack raft-options
	new_config
	timeout 60 "$PINFS" --export "$C" | right -
	try 20 -f -o "config=$C" "$M"
	[ "$status" -eq 1 ]
	[[ $output == *"$store is a store of ipfs-cluster-service in raft mode"*"run: pinfs --init --force --consensus raft -o config=$C."*"-o fresh" ]]
	command=${output##*run: pinfs }
	# shellcheck disable=SC2086
	"$PINFS" ${command%%. *}
	config_local "$C"
	pinfs_start "$M" "$C"
	wait_for 10 right "$M/state/export"
}

@test "the namespace of a store is read as the Go program writes it, and found if it is unknown" {
	local name
	for name in photos /photos/ //photos/./x/.. ../photos /c ""; do
		store_in pebble /photos
		config_set "$C" '.consensus.crdt.datastore_namespace = $name' --arg name "$name"
		pinfs_start "$M" "$C"
		has_left
		pinfs_stop "$M"
	done
	store_in pebble /photos /c
	has_left "$PINFS" --export "$C"
	store_in pebble /photos /videos
	try 20 -f -o "config=$C" "$M"
	[ "$status" -eq 1 ]
	[[ $output == *'"/photos"'*datastore_namespace* ]]
	config_set "$C" '.consensus.crdt.datastore_namespace = "videos"'
	pinfs_start "$M" "$C"
	has_left
}

@test "a store without pins is looked at again, and prevents no start" {
	store_in pebble
	cp -a "$store/000001.log" "$BATS_TEST_TMPDIR/"
	: >"$store/000001.log"
	pinfs_start "$M" "$C"
	grep "$store has no pins" "$M.log"
	touch "$M/pins/$(cid_of own).json"
	pinfs_stop "$M"
	"$PINFS" --check -o "config=$C" | grep "ok .*old store: $store has no pins"
	pinfs_start "$M" "$C" -o offline,ro
	pins_are 1
	pinfs_stop "$M"
	cp -a "$BATS_TEST_TMPDIR/000001.log" "$store/"
	touch -d 2020-01-01 "$store"/*
	pinfs_start "$M" "$C"
	pins_are 3
	pinfs_stop "$M"
	: >"$store/000001.log"
	pinfs_start "$M" "$C"
	allow_all
	rm -r "$M/state"
	touch "$M/pins/$(cid_of own).json"
	pinfs_stop "$M"
	touch "$store/000001.log"
	pinfs_start "$M" "$C"
	pins_are 1
}

@test "a store that pinfs cannot read gets the advice that always works, from --check, a start and --export" {
	local command
	peer pebble-stopped
	zstd -dcq "$archives/pebble-range.tar.zst" | tar -C "$C" -xf -
	mv "$store" "$C/damaged"
	rm "$C"/damaged/MANIFEST*
	for store in "$C/pebble-range/log" "$C/damaged"; do
		config_set "$C" '.datastore.pebble.folder = $at' --arg at "$store"
		for command in "--check -o config=$C" "-f $M -o config=$C" "--export $C"; do
			# shellcheck disable=SC2086
			try 20 $command
			[ "$status" -eq 1 ]
			[[ $output == *"$store"*"ipfs-cluster-service state export"*"-o fresh"*"state/import"* ]]
			[[ $output != *"ok    old store"* ]]
		done
	done
	pinfs_start "$M" "$C" -o fresh
	cp "$answer" "$M/state/import"
	right "$M/state/export"
}

@test "--export does not print the pins of a Go store in place of later ones that are missing" {
	peer leveldb-stopped
	pinfs_start "$M" "$C"
	wait_for 20 test -e "$C/store-id" -a -e "$C/store-copy"
	pinfs_stop "$M"
	rm -r "$C/lmdb" "$C/store-copy"
	for _ in unchanged changed; do
		try 20 --export "$C"
		[ "$status" -eq 1 ]
		[[ $output == *"the pinset of $C is missing"*": pinfs --export $store" ]]
		touch "$store/LOG"
	done
	"$PINFS" --export "$store" | right -
}

@test "--export prints the pins of pinfs if those of the Go store cannot be added, and fails" {
	peer leveldb-stopped
	pinfs_start "$M" "$C"
	pinfs_stop "$M"
	rm "$store"/MANIFEST*
	touch "$store/LOG"
	run --separate-stderr "$PINFS" --export "$C"
	[ "$status" -eq 1 ]
	[[ $stderr == *"MANIFEST"*" is missing"* ]]
	right - <<<"$output"
}

@test "a takeover that takes long can be interrupted, and extends the time for the start" {
	rm -rf "${C:?}"
	pinfs_init "$C"
	mkdir -p "$M"
	python3 "$project/tests/bats/lib/service-manager.py" "$C/leveldb" "$PINFS" -f -o "config=$C" "$M" >"$M.log" 2>&1
	grep "took over 5 pins" "$M.log"
}
