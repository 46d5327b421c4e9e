#!/usr/bin/env bats
# files/: the memory and the disk space of changes that are not stored yet. Each test has a peer of its own, with a
# real Kubo.
# bats file_tags=btrfs-release
load lib/common
load lib/ipfs

setup_file() {
	journey_begin
}

setup() {
	skip_without_kubo
	F=$M/files D=$BATS_TEST_TMPDIR
	[ -e "$BATS_FILE_TMPDIR/kubo.pid" ] || kubo_start
	timers files_quiet=1h files_busy=1h # only a program that waits causes a version
}

teardown() {
	journey_log
	[ ! -e "$BATS_FILE_TMPDIR/kubo.pid" ] || signal_kubo CONT
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	! mountpoint -q "$D/disk" || umount -l "$D/disk"
}

signal_kubo() {
	kill "-$1" "$(<"$BATS_FILE_TMPDIR/kubo.pid")"
}

# write_files FOLDER N: writes N files with long names. Of these, 1 MiB of memory holds about a thousand.
write_files() {
	timeout $((30 * PINFS_SLOW)) perl -e 'my ($folder, $n) = @ARGV;
		for (1 .. $n) {
			open my $file, ">", sprintf("%s/%0250d", $folder, $_) or die "$!\n";
			syswrite $file, $_ or die "$!\n";
		}' "$@"
}

# is_in_kubo NAME FOLDER: stores the name, and compares Kubo's copy with the folder.
is_in_kubo() {
	ipfs get -o "$D/got" "$(cat "$F/$1~stored")" >/dev/null
	diff -r "$2" "$D/got"
}

@test "at the limit of memory, writers wait while a version is being stored" {
	PINFS_TEST_FILES_MIB=1 daemon_fresh
	mkdir "$F/many" "$D/many"
	write_files "$F/many" 2500
	[ "$(pins_count)" -ge 2 ]
	write_files "$D/many" 2500
	is_in_kubo many "$D/many"
}

@test "at the limit of memory, writers get ENOSPC if no version can be stored, and rm makes room" {
	PINFS_TEST_FILES_MIB=1 daemon_fresh
	mkdir -p "$F/many/"{kept,removed} "$D/many/kept"
	kubo_stop
	write_files "$F/many/kept" 500
	refused "No space left on device" write_files "$F/many/removed" 3000
	why_says "have reached their limit of 1 MiB of memory, and no version can be stored: "
	why_says "connection refused"
	refused "No space left on device" mkdir "$F/other"

	stage "removals work, and free memory"
	rm -r "$F/many/removed"
	echo new | tee "$D/many/new" >"$F/many/new"

	stage "all is stored when Kubo is back"
	kubo_start
	wait_for 20 sync "$F/many"
	write_files "$D/many/kept" 500
	is_in_kubo many "$D/many"
	wait_for 20 test ! -s "$M/status/files"
}

@test "at the limit of memory, writers get ENOSPC if Kubo hangs, and continue when it answers" {
	timers "files_room=$((2 * PINFS_SLOW))s"
	PINFS_TEST_FILES_MIB=1 daemon_fresh
	mkdir "$F/many" "$D/many"
	signal_kubo STOP
	refused "No space left on device" write_files "$F/many" 2500
	why_says "limit of 1 MiB of memory, and no version can be stored: storing has made no progress"

	stage "further calls do not wait again"
	refused "No space left on device" timeout $((10 * PINFS_SLOW)) mkdir "$F/many/"{1..20}

	signal_kubo CONT
	wait_for 30 mkdir "$F/many/again"
	write_files "$F/many" 2500
	mkdir "$D/many/again"
	write_files "$D/many" 2500
	is_in_kubo many "$D/many"
}

# bats test_tags=root
@test "a small machine stores earlier, but refuses writes no sooner" {
	mount -t tmpfs limits /sys/fs/cgroup || skip "no file systems can be mounted here"
	mkdir /sys/fs/cgroup/memory
	echo $((8 << 20)) | tee /sys/fs/cgroup/memory.high >/sys/fs/cgroup/memory/memory.limit_in_bytes
	daemon_fresh
	umount /sys/fs/cgroup
	mkdir -p {"$F","$D"}/many/{first,second}
	write_files "$F/many/first" 1300
	[ "$(pins_count)" -ge 2 ]

	stage "without Kubo, the changes can take more than their share of the memory"
	sync "$F/many"
	echo new | tee "$D/many/second/new" >"$F/many/second/new"
	kubo_stop
	write_files "$F/many/second" 1300
	kubo_start
	wait_for 20 sync "$F/many"
	write_files "$D/many/first" 1300
	write_files "$D/many/second" 1300
	is_in_kubo many "$D/many"
}

blocks_count() {
	kubo_rpc repo/stat | jq .NumObjects
}

@test "the temporary pin of many new blocks adds less than one block for each thousand" {
	local before cid used
	daemon_fresh
	before=$(blocks_count)
	mkdir "$F/links"
	perl -e 'symlink $_, "$ARGV[0]/$_" or die "$!\n" for 1 .. 6600' "$F/links"
	cid=$(<"$F/links~stored")
	used=$(ipfs refs -ru "$cid" | wc -l)
	[ "$used" -ge 6600 ]
	[ $(($(blocks_count) - before - used)) -le $((used / 1000)) ]
}

# ballast_is KIB: whether the ballast takes so much of the disk.
ballast_is() {
	[ "$(du -k "$C/lmdb/files/log/ballast" | cut -f 1)" = "$1" ]
}

has_no_ballast() {
	[ ! -e "$C/lmdb/files/log/ballast" ]
}

# start_on_disk SIZE: starts a new peer on a file system of that size.
start_on_disk() {
	mkdir "$D/disk"
	small_disk_mount "$D/disk" "$1" || skip "no file systems can be mounted here"
	C=$D/disk/cfg
	daemon_fresh
}

# bats test_tags=root
@test "the ballast has 32 MiB, and exists only while changes are unstored" {
	start_on_disk 4g
	ls "$F/"
	has_no_ballast
	mkdir "$F/site"
	wait_for 20 ballast_is 32768
	sync "$F/site"
	wait_for 20 has_no_ballast

	stage "it is also removed if the changes are stored after a crash"
	echo 1 >"$F/site/page"
	wait_for 20 ballast_is 32768
	pinfs_kill9 "$M"
	pinfs_start "$M" "$C"
	ballast_is 32768
	sync "$F/site"
	wait_for 20 has_no_ballast

	stage "it is also removed if a stop stores the changes, and a folder keeps a time that is not stored"
	echo 2 >"$F/site/page"
	sync "$F/site"
	wait_for 20 has_no_ballast
	touch "$F/site/swap"
	wait_for 20 ballast_is 32768
	rm "$F/site/swap"
	pinfs_stop "$M"
	has_no_ballast
}

# bats test_tags=root
@test "the ballast is a 64th of a small disk, and lets rm work when another program has filled that" {
	local kib
	start_on_disk 36m
	kib=$(($(df -k --output=size "$D/disk" | tail -n 1) / 64))
	mkdir "$F/site" "$D/site"
	write_files "$F/site" 200
	echo kept | tee "$D/site/page" >"$F/site/page"
	wait_for 20 ballast_is "$kib"
	kubo_stop
	filler_write "$D/disk/other"
	rm "$F/site/"0*
	has_no_ballast
	refused "No space left on device" mkdir "$F/site/more"
	why_says "the disk with the data folder of this peer is full"

	stage "it returns with the space"
	filler_remove "$D/disk/other"
	echo more | tee "$D/site/more" >"$F/site/more"
	wait_for 20 ballast_is "$kib"
	kubo_start
	wait_for 20 sync "$F/site"
	is_in_kubo site "$D/site"
	wait_for 20 has_no_ballast
}

# bats test_tags=root
@test "a writer that fills the disk of the data folder gets ENOSPC if Kubo hangs" {
	timers "files_room=$((2 * PINFS_SLOW))s"
	start_on_disk 32m
	mkdir "$F/site" "$D/site"
	echo kept | tee "$D/site/page" >"$F/site/page"
	signal_kubo STOP
	refused "No space left on device" timeout $((30 * PINFS_SLOW)) cp /dev/urandom "$F/site/large"
	why_says "data folder of this peer is full, and no version can be stored: storing has made no progress"
	rm "$F/site/large"
	signal_kubo CONT
	wait_for 30 sync "$F/site"
	is_in_kubo site "$D/site"
}

# bats test_tags=root
@test "a write that finds the disk nearly filled by another program fails, and does not wait without end" {
	start_on_disk 256m
	mkdir "$F/docs" "$F/other"
	echo milk >"$F/docs/list"
	sync "$F/docs" "$F/other"
	wait_for 20 has_no_ballast
	wait_for 20 test -s "$C/lmdb/reserve"
	sync -f "$D/disk"
	fallocate -l "$(($(df -m --output=avail "$D/disk" | tail -n 1) - 4))M" "$D/disk/other"
	refused "No space left on device" timeout $((20 * PINFS_SLOW)) dd if=/dev/zero of="$F/other/large" bs=1M count=8
	refused "No space left on device" timeout $((20 * PINFS_SLOW)) cp "$F/docs/list" "$F/docs/note"
	[ "$(timeout $((20 * PINFS_SLOW)) ls "$F/docs")" = list ]
}

# without_descriptors CMD...: runs CMD while the peer can open no file.
without_descriptors() {
	local limit result=0
	limit=$(prlimit --pid "$(pid_of "$M")" --nofile --output SOFT --noheadings)
	prlimit --pid "$(pid_of "$M")" --nofile=3:
	"$@" || result=$?
	prlimit --pid "$(pid_of "$M")" "--nofile=${limit// /}:"
	return "$result"
}

@test "a moment without free descriptors fails the calls of that moment, and needs no restart" {
	daemon_fresh
	mkdir "$F/notes" "$D/notes"
	exec 4>>"$F/notes/list"
	sync "$F/notes/list" # The first segment of the log causes a sync, which must not cover the next write.
	echo milk | tee "$D/notes/list" >&4
	without_descriptors refused "Too many open files" perl -MIO::Handle -e 'open my $file, ">&=", 4; $file->sync or die "$!\n"'
	why_says "too many open files to sync"
	sync "$F/notes/list"
	exec 4>&-
	wait_for 20 is_in_kubo notes "$D/notes"
}
