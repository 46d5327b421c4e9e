#!/usr/bin/env bats
# Small, full, read-only and missing disks.
# bats file_tags=root,btrfs
load lib/common

setup() {
	D=$BATS_TEST_TMPDIR/disk
	C=$D/cfg
	mkdir "$D"
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	if [ -L "$BATS_FILE_TMPDIR/kubo" ]; then # The repository is on the disk of this test.
		kubo_stop
		rm "$BATS_FILE_TMPDIR/kubo"
	fi
	umount -l "$D" 2>/dev/null || true
}

# disk SIZE: creates a peer on a file system of that size.
disk() {
	small_disk_mount "$D" "$1" || skip "no file systems can be mounted here"
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

# pin_new N [PREFIX]: adds N pins one by one.
pin_new() {
	local cid
	dump_lines "$1" "${2:-new}" | cids | while read -r cid; do
		echo '{"name":"new"}' >"$M/pins/$cid.json" || return 1
	done
}

@test "one rm on a small volume does not stop the changes after it" {
	disk 16m
	pins_fill 200
	rm "$M/pins/$(cids <"$exported" | head -n 1).json"
	pin_new 250
	pins_are 449
}

@test "an open export on a small volume does not block changes, and stays the same revision" {
	disk 16m
	pins_fill 200
	exec 5<"$M/state/export"
	head -c 100 <&5 >"$BATS_TEST_TMPDIR/read"
	pin_new 250
	cat <&5 >>"$BATS_TEST_TMPDIR/read"
	exec 5<&-
	cmp "$exported" "$BATS_TEST_TMPDIR/read"
	pins_are 450
}

@test "pins are accepted again when a full volume has space" {
	disk 24m
	pins_fill 200
	rm "$M/pins/$(cids <"$exported" | head -n 1).json"
	filler_write "$D/other"
	run ! pin_new 400 full
	filler_remove "$D/other"
	pin_new 20 after
}

@test "a data disk that is not mounted is reported, and the peer has its pins once it is" {
	C=$BATS_TEST_TMPDIR/cfg
	mount -t tmpfs disk "$D" || skip "no file systems can be mounted here"
	pinfs_init "$C"
	config_set "$C" '.datastore = {lmdb: {folder: $folder}}' --arg folder "$D/data"
	pinfs_start "$M" "$C"
	pins_fill 5
	pinfs_stop "$M"
	mkdir "$BATS_TEST_TMPDIR/aside"
	mount --move "$D" "$BATS_TEST_TMPDIR/aside"

	pinfs_start "$M" "$C"
	grep -F "it was in $D/data" "$M/health/problems"
	grep -F "is missing" "$M.log"
	grep -qx 0 "$M/health/ready"
	cp "$dump" "$BATS_TEST_TMPDIR/last"
	for read in "cp $M/state/export $BATS_TEST_TMPDIR/last" "cat $M/state/import" "ls $M/pins" "ls $M/status/by/pinned"; do
		run ! bash -c "$read"
		[[ $output == *"No data available"* ]]
		grep -F "is missing" "$M/why"
	done
	cmp "$dump" "$BATS_TEST_TMPDIR/last"
	refused "No data available" touch "$M/pins/$(cid_of lost).json" # it would be gone with the disk
	pinfs_stop "$M"
	pinfs_start "$M" "$C" # the new folder must not end the report
	grep -F "is missing" "$M/health/problems"
	pinfs_stop "$M"

	mount --move "$BATS_TEST_TMPDIR/aside" "$D"
	pinfs_start "$M" "$C"
	run ! grep -F "is missing" "$M/health/problems"
	pins_same "$exported"
}

@test "a new pinset is accepted instead of a missing one after an import, or after deleting store-id" {
	pinfs_init "$C"
	pinfs_start "$M" "$C"
	pins_fill 5
	for way in import remove; do
		pinfs_stop "$M"
		rm -r "$C/lmdb"
		pinfs_start "$M" "$C"
		grep -F "is missing" "$M/health/problems"
		case $way in
		import) import_dump "$dump" ;;
		remove) rm "$C/store-id" && touch "$M/pins/$(cid_of new).json" ;;
		esac
		wait_for 10 fails grep -qF "is missing" "$M/health/problems"
		wait_for 10 test -s "$C/store-id"
	done
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	run ! grep -F "is missing" "$M/health/problems"
}

@test "on a read-only disk -o offline,ro shows pins, backups and audit" {
	for mode in crdt raft; do
		[ "$mode" = crdt ] || has_raft || continue
		C=$D/$mode
		mountpoint -q "$D" || mount -t tmpfs disk "$D" || skip "no file systems can be mounted here"
		mount -o remount,rw "$D"
		pinfs_init "$C" --consensus "$mode"
		pinfs_start "$M" "$C"
		pins_fill 5
		touch "$M/backups/kept.json"
		pinfs_stop "$M"
		mount -o remount,ro "$D"

		run pinfs_start "$M" "$C"
		[[ $output == *"Read-only file system"*"-o offline,ro"* ]]
		pinfs_start "$M" "$C" -o offline,ro
		pins_same "$exported"
		[ "$(find "$M/pins" -name '*.json' | wc -l)" = 5 ]
		cmp "$exported" "$M/backups/kept.json"
		[ -s "$M/audit" ]
		refused "Read-only file system" touch "$M/pins/$(cid_of ro).json"
		grep -F "cannot write" "$M/health/problems"
		pinfs_stop "$M"
	done
}

@test "a read-only mount of a folder that a running peer uses is refused" {
	disk 64m
	mkdir "$BATS_TEST_TMPDIR/ro"
	mount --bind "$C" "$BATS_TEST_TMPDIR/ro"
	mount -o remount,bind,ro "$BATS_TEST_TMPDIR/ro"
	run pinfs_start "$M.2" "$BATS_TEST_TMPDIR/ro" -o offline,ro
	[ "$status" -ne 0 ]
	[[ $output == *"is locked"* ]]
	umount "$BATS_TEST_TMPDIR/ro"
}

# full_and_not_ready: fills the disk, also with what the peer has released since the last time, and uses up the
# free pages of data.mdb.
full_and_not_ready() {
	filler_write "$D/other"
	jq -n '{metadata: {text: ("x" * 100000)}}' >"$M/pins/$(cid_of "at $EPOCHREALTIME").json" || true
	grep -qx 0 "$M/health/ready"
}

@test "while the disk cannot be written, health/ready is 0 and health/problems has the reason" {
	disk 64m
	wait_for 10 grep -qx 1 "$M/health/ready"
	wait_for 20 full_and_not_ready
	wait_for 20 grep -F "cannot write to $C" "$M/health/problems"
	filler_remove "$D/other"
	wait_for 20 grep -qx 1 "$M/health/ready"
	wait_for 20 fails grep -F "cannot write" "$M/health/problems"
	touch "$M/pins/$(cid_of again).json"
}

@test "when data.mdb has its maximum size, health/ready is 0 and health/problems names the setting" {
	local cid n=0
	pinfs_init "$C"
	config_set "$C" '.datastore.lmdb.map_size = 16777216'
	pinfs_start "$M" "$C"
	wait_for 10 grep -qx 1 "$M/health/ready"
	# A copy of the store that was being made can have kept pages, which are free when it ends.
	fill_up() {
		local size
		for size in 400000 20000 1000 10; do
			head -c "$size" /dev/zero | tr '\0' x | jq -R '{metadata: {text: .}}' >"$BATS_TEST_TMPDIR/pin"
			while cid=$(cid_of "pin $n") && cat "$BATS_TEST_TMPDIR/pin" >"$M/pins/$cid.json"; do
				n=$((n + 1))
			done
		done
		grep -qx 0 "$M/health/ready"
	}
	wait_for 20 fill_up
	wait_for 10 grep 'data.mdb has reached .* and pins cannot be changed: raise datastore.lmdb.map_size' \
		"$M/health/problems"
	pinfs_stop "$M"
	config_set "$C" '.datastore.lmdb.map_size = 67108864'
	pinfs_start "$M" "$C"
	wait_for 20 grep -qx 1 "$M/health/ready"
	pins_are "$n"
}

@test "while Kubo's disk is full, health/problems says so" {
	skip_without_kubo
	local kubo=$BATS_FILE_TMPDIR/kubo
	C=$BATS_TEST_TMPDIR/cfg
	kubo_init
	small_disk_mount "$D" 16m || skip "no file systems can be mounted here"
	mv "$kubo" "$D/kubo"
	ln -s "$D/kubo" "$kubo"
	kubo_start
	pinfs_init "$C"
	config_set "$C" '.cluster.pin_recover_interval = "1s"'
	pinfs_start "$M" "$C"
	kubo_add "some content"
	filler_write "$D/filler"
	touch "$M/pins/$(cid_of "some content").json"
	wait_for 20 grep "Kubo's disk is full" "$M/health/problems"
	filler_remove "$D/filler"
	kubo_stop
	kubo_start
	wait_for 30 status_is "$(cid_of "some content")" pinned
	fails grep "Kubo's disk is full" "$M/health/problems"
}

@test "a file in files/ that a full disk has cut short is not stored until it is written again or removed" {
	skip_without_kubo
	local docs=$M/files/docs new=$BATS_TEST_TMPDIR/new
	[ -e "$BATS_FILE_TMPDIR/kubo.pid" ] || kubo_start
	disk 48m
	mkdir "$docs"
	echo 1 >"$docs/small"
	sync "$docs"
	head -c 60000000 /dev/urandom >"$new"
	for way in write remove; do
		echo "$way" >"$docs/small"
		kubo_stop
		refused "No space left on device" cp "$new" "$docs/film"
		grep "files/docs/film: No space left on device: the disk .* is full, and no version can be stored" "$M/why"
		kubo_start
		wait_for 20 refused "No space left on device" sync "$docs"
		grep -F "files/docs: No space left on device: docs/film has been cut short" "$M/why"
		[ "$(kubo_rpc "cat?arg=$(pin_named docs)/small")" = "$way" ]
		case $way in
		write) head -c 1000000 "$new" | tee "$BATS_TEST_TMPDIR/film" >"$docs/film" ;;
		remove) rm "$docs/film" ;;
		esac
		sync "$docs"
	done
	[ "$(ls "$docs")" = small ]
	for film in "$docs~versions/"*/film; do
		cmp "$BATS_TEST_TMPDIR/film" "$film"
	done
}

@test "a file that is larger than the disk of the peer is stored while it is written" {
	skip_without_kubo
	[ -e "$BATS_FILE_TMPDIR/kubo.pid" ] || kubo_start
	disk 48m
	head -c 60000000 /dev/urandom >"$BATS_TEST_TMPDIR/film"
	cp "$BATS_TEST_TMPDIR/film" "$M/files/"
	sync "$M/files/"
	kubo_rpc "cat?arg=$(pin_named film)" | cmp - "$BATS_TEST_TMPDIR/film"
	[ "$(ls "$M/files/")" = film ]
}
