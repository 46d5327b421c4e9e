#!/usr/bin/env bats
# files/ of a peer with -o offline, while Kubo is stopped.
# bats file_tags=root,asan
load lib/common

# Leaves a home folder with two stored versions of notes, and unstored changes of notes and drafts.
setup_file() {
	journey_begin
	have_kubo || return 0
	export SAVED=$BATS_FILE_TMPDIR/saved
	kubo_start
	export IPFS_PATH=$BATS_FILE_TMPDIR/kubo
	pinfs_init "$C"
	pinfs_start "$M" "$C"
	mkdir "$M/files/notes"
	echo first >"$M/files/notes/list"
	echo "only stored" >"$M/files/notes/stored"
	echo old >"$M/files/notes/removed"
	sync "$M/files/notes"
	echo second >"$M/files/notes/list"
	sync "$M/files/notes"
	kubo_stop
	echo unstored >>"$M/files/notes/list"
	rm "$M/files/notes/removed"
	mkdir "$M/files/drafts"
	seq 100000 >"$M/files/drafts/long"
	pinfs_stop "$M"
	mkdir "$SAVED"
	cp -a "$C" "$SAVED/.ipfs-cluster"
	cp -a "$IPFS_PATH" "$SAVED/.ipfs"
	unset IPFS_PATH
}

setup() {
	skip_without_kubo
	F=$M/files
	D=$BATS_TEST_TMPDIR/disk
	C=$D/.ipfs-cluster
	mkdir "$D"
	mount -t tmpfs disk "$D" || skip "no file systems can be mounted here"
	cp -a "$SAVED/." "$D"
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	umount -l "$D" 2>/dev/null || true
}

shows_all() {
	[ "$(cat "$F/notes/stored")" = "only stored" ]
	[ "$(cat "$F/notes/list")" = $'second\nunstored' ]
	[ "$(ls "$F/notes")" = $'list\nstored' ]
	seq 100000 | cmp - "$F/drafts/long"
	grep -rx first "$F/notes~versions"
}

@test "an offline peer shows stored files, earlier versions and unstored changes, and changes none" {
	mv "$D/.ipfs" "$D/elsewhere"
	IPFS_PATH=$D/elsewhere pinfs_start "$M" "$C" -o offline
	shows_all
	grep -Fx 'drafts: not stored yet: this peer runs offline (option offline)' "$M/status/files"
	refused "Read-only file system" touch "$F/drafts/new"
	refused "Read-only file system" truncate -s 0 "$F/drafts/long"
	refused "Read-only file system" rm "$F/notes/list"
	refused "Read-only file system" timeout 20 sync "$F/drafts"
	shows_all
	pinfs_stop "$M"
	diff -r "$SAVED/.ipfs-cluster/lmdb/files" "$C/lmdb/files"
}

@test "-o offline,ro shows all files of a home folder on a read-only disk, also after a crash" {
	local logs=("$C"/lmdb/files/log/*.records)
	printf 'a torn batch' >>"${logs[-1]}"
	mount -o remount,ro "$D"
	pinfs_start "$M" "$C" -o offline,ro
	shows_all
}

@test "on an offline peer, a missing block fails at once, and why says where it was searched" {
	grep -rlF "only stored" "$D/.ipfs/blocks" | xargs rm
	IPFS_PATH=$D/.ipfs pinfs_start "$M" "$C" -o offline
	refused "Network is down" cat "$F/notes/stored"
	why_says "is not in $D/.ipfs"
	[ "$(cat "$F/notes/list")" = $'second\nunstored' ]
}

@test "a folder that cannot be fetched lists its unstored changes, and then fails" {
	grep -rlF removed "$D/.ipfs/blocks" | xargs rm
	IPFS_PATH=$D/.ipfs pinfs_start "$M" "$C" -o offline
	run ! --separate-stderr ls "$F/notes"
	[ "$output" = list ]
	why_says "is not in $D/.ipfs"
	refused "Network is down" cp -r "$F/notes" "$D/copy"
}

@test "an offline peer reports damage in the log of the changes" {
	grep -lx 54321 "$C"/lmdb/files/log/*.data | xargs sed -i 's/^54321$/12345/'
	pinfs_start "$M" "$C" -o offline
	wait_for 10 grep 'the log of the changes in files/ is damaged' "$M/health/problems"
	grep 'drafts/long may lack changes' "$M/status/files"
}
