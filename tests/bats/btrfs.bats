#!/usr/bin/env bats
# A home folder on a real file system that is full, has a quota, or has a snapshot: "Quotas and snapshots" in
# docs/space.md. The peer and its Kubo run as ./run starts them.
# bats file_tags=root,long
# shellcheck disable=SC2154,SC2016 # The libraries set variables, and the user's shell expands its own.
load lib/common
load ../interop/lib/trouble

setup() {
	local reason
	skip_without_kubo
	reason=$(btrfs_unable)
	[ -z "$reason" ] || skip "$reason"
	chmod a+x "${BATS_TEST_TMPDIR%/*}" "$BATS_TEST_TMPDIR"
	home=$(home_of user) log=$BATS_FILE_TMPDIR/run.log program=$PINFS runner=''
	: >"$log"
	mkdir "$BATS_TEST_TMPDIR/bin"
	ln -s "$PINFS" "$BATS_TEST_TMPDIR/bin/pinfs"
	PATH=$BATS_TEST_TMPDIR/bin:$peers_bin:$PATH:/usr/sbin:/sbin
}

teardown() {
	[ -n "${home:-}" ] || return 0
	[ -n "${BATS_TEST_COMPLETED:-}" ] || user 'cat pinfs/{why,health/problems,status/files}; df .; du -sk .ipfs* .ipfs-cluster/lmdb/{*,files/log/*}' || true
	journey_log
	[ -z "$runner" ] || stop
	umount -Rl "$home" || true
	! is_test_shm || umount -l /dev/shm
}

is_test_shm() {
	[ "$(findmnt -no SOURCE /dev/shm | tail -n 1)" = test-shm ]
}

# shm_mount OPTIONS: gives the programs of this test a /dev/shm of their own.
shm_mount() {
	! is_test_shm || umount /dev/shm
	mount -t tmpfs -o "$1" test-shm /dev/shm
}

# home_on TYPE SIZE
home_on() {
	image_mount "$1" "$home" "$2"
	install -d -o user -g user "$home" "$home/tmp"
}

# user SCRIPT: runs the script as the user, in the home folder.
user() {
	as user timeout $((60 * PINFS_SLOW)) bash -ec "cd; $1" 3>&-
}

# start_with CMD...: runs CMD as the user in the background, and waits for the mount.
start_with() {
	local -a becoming
	becoming user
	"${becoming[@]}" "$@" </dev/null >>"$log" 2>&1 3>&- &
	runner=$!
	wait_for 60 user 'test -e pinfs/README'
}

start() {
	start_with env PINFS_CREATE=1 "$project/packages/pinfs-kubo" run "$program" -f "$home/pinfs"
}

stop() {
	stop_pid "$runner"
	runner=
}

peer_pid() {
	pgrep -o -u user -x 'pinfs(-[0-9a-f]*)?'
}

# store NAME SIZE: writes a file of random bytes into that folder, and stores it.
store() {
	user "mkdir -p pinfs/files/$1; head -c $2 /dev/urandom >pinfs/files/$1/file; sync pinfs/files/$1"
}

# pin TEXT: pins the empty content, with that name.
pin() {
	user "echo '{\"name\":\"$1\"}' | dd of=pinfs/pins/bafkqaaa.json conv=fsync status=none"
}

is_pinned_as() {
	user "grep -F '\"name\": \"$1\"' pinfs/pins/bafkqaaa.json"
}

# fill: another program of the user takes all space that it can get.
fill() {
	user "$(declare -f filler_write); filler_write download"
}

free_mib() {
	sync -f "$home"
	df -m --output=avail "$home" | tail -n 1
}

has_free() {
	[ "$(free_mib)" -ge "$1" ]
}

has_problem() {
	user "grep -F '\"$1\"' pinfs/health/problems.json"
}

# Prints the files in the home folder that the peer has mapped for writing.
written_mappings() {
	grep -F " $home/" "/proc/$(peer_pid)/maps" | grep ' rw-s ' || true
}

# survives_full_disk crdt|raft
survives_full_disk() {
	local round
	home_on btrfs 400M
	user "pinfs --init --consensus $1"
	start
	wait_for 30 store notes 10
	store films 30M
	wait_for 20 test -s "$home/.ipfs-cluster/lmdb/reserve"

	stage "nothing on the disk is written through a mapping, even after thousands of changes"
	dump_lines 400 | cids >"$home/cids"
	for round in $(seq 11); do
		user "sed 's/.*/+& {\"name\":\"$round\",\"mode\":\"direct\"}/' cids >batch; cp batch pinfs/batch"
	done
	[ -z "$(written_mappings)" ]

	stage "the peer stays readable, and refuses changes"
	pin before
	for round in 1 2; do
		fill
		refused "No space left on device" pin refused
		is_pinned_as before
	done

	stage "it restarts, and frees space"
	stop
	fill
	start
	wait_for 30 user 'cat pinfs/files/notes/file'
	wait_for 30 user '[ ! -e pinfs/files/films ] || rm -r pinfs/files/films'
	wait_for 60 user 'echo films >pinfs/ipfs/free'
	wait_for 30 has_free 20

	stage "it continues when the other program has removed its file"
	filler_remove "$home/download"
	wait_for 30 pin after
	wait_for 60 store notes 10
}

@test "on a full btrfs, the peer stays readable, restarts, frees space, and continues" {
	survives_full_disk crdt
}

# bats test_tags=extended
@test "on a full btrfs, a peer in raft mode stays readable, restarts, frees space, and continues" {
	skip_without_raft
	survives_full_disk raft
}

@test "a peer starts again and again on a full ext4, although it has to create its mount point" {
	local round
	home_on ext4 64M
	user 'pinfs --init'
	start
	pin before
	for round in 1 2; do
		stop
		[ ! -e "$home/pinfs" ]
		filler_write "$home/log of root" # Root may also take the blocks that users cannot get.
		start
		is_pinned_as before
	done
	stop
	[ ! -e "$home/pinfs" ]
}

# second_peer PROGRAM: tries a peer with another configuration folder, but with the same data folder.
second_peer() {
	run user "export IPFS_CLUSTER_PATH=~/second; $1 -f -o offline ~/second-mount"
	echo "$output"
}

@test "on btrfs, no second process can use the store of a running peer, and each release can after a kill" {
	local old before
	skip_without_release
	old=$(release_program)
	shm_mount size=1m,mode=1777
	home_on btrfs 400M
	user 'pinfs --init; IPFS_CLUSTER_PATH=~/second pinfs --init'
	config_set "$home/second" '.datastore = {lmdb: {folder: $folder}}' --arg folder "$home/.ipfs-cluster/lmdb"
	start
	pin first
	[ -z "$(ls /dev/shm)" ]
	wait_for 30 user 'test -L pinfs/status/by/pinned/bafkqaaa.json'

	stage "other processes are refused, and change nothing"
	kill -STOP "$(peer_pid)"
	before=$(cksum <"$home/.ipfs-cluster/lmdb/data.mdb")
	second_peer pinfs
	[[ $status == 1 && $output == *"lmdb is in use by another process"* ]]
	second_peer "$old"
	[ "$status" -eq 1 ]
	for program in "$PINFS" "$old"; do
		refused "in use by process $(peer_pid)" user "IPFS_CLUSTER_PATH=~/second $program --export"
	done
	[ "$(cksum <"$home/.ipfs-cluster/lmdb/data.mdb")" = "$before" ]
	[ ! -e "$home/.ipfs-cluster/lmdb/data.mdb.damaged" ]
	kill -CONT "$(peer_pid)"

	stage "the releases take turns, and each is killed"
	before=first
	for program in "$old" "$PINFS"; do
		pin "$before"
		kill -KILL "$(peer_pid)"
		stop
		start
		is_pinned_as "$before"
		second_peer pinfs
		[[ $status == 1 && $output == *"lmdb is in use by another process"* ]]
		before=${program##*/}
	done
}

# has_ended_on_full_disk: changes a pin on a full disk, and returns whether that has ended the peer.
has_ended_on_full_disk() {
	fill
	pin refused || true
	gone "$1"
}

@test "without room in /dev/shm, a peer on btrfs works, and names a full disk if that ends it" {
	local options
	home_on btrfs 400M
	user 'pinfs --init'
	for options in ro size=4k,mode=1777; do
		shm_mount "$options"
		[ -z "$runner" ] || stop
		: >"$log"
		start
		pin "$options"
		[ "$(grep -c "cannot use /dev/shm (.*), so LMDB keeps its locks in $home/.*/lock.mdb" "$log")" = 1 ]
		[[ $(written_mappings) == */lmdb/lock.mdb ]]
		[ -z "$(ls /dev/shm)" ]
	done
	wait_for 60 has_ended_on_full_disk "$(peer_pid)"
	grep "cannot write to $home/.*/lock.mdb: its disk is full" "$log"

	stage "with /dev/shm, it starts on that full disk"
	stop
	shm_mount size=1m,mode=1777
	start
	is_pinned_as "$options"
}

# quota_set SIZE: limits the whole home folder, which df does not show.
quota_set() {
	btrfs quota enable "$home"
	btrfs quota rescan -w "$home"
	btrfs qgroup limit "$1" "$home"
}

# The start has released the reserve, so the other program takes that too.
is_refused_by_quota() {
	fill
	refused "Disk quota exceeded" pin refused
}

# survives_quota crdt|raft
survives_quota() {
	local round was_named=''
	home_on btrfs 4G
	quota_set 250M
	user "pinfs --init --consensus $1"
	timers "quota_memory=$((10 * PINFS_SLOW))s" reserve_retry=1s
	start
	wait_for 30 store notes 10
	wait_for 20 test -s "$home/.ipfs-cluster/lmdb/reserve"

	stage "another program exhausts the quota"
	pin before
	stop
	fill
	start
	is_pinned_as before
	wait_for 30 is_refused_by_quota
	filler_remove "$home/download"
	wait_for 30 pin after
	wait_for 30 test -s "$home/.ipfs-cluster/lmdb/reserve"

	stage "versions exhaust it, and make room"
	for round in $(seq 14); do
		wait_for 60 store notes 20M
		! has_problem kubo_quota || was_named=yes
	done
	[ -n "$was_named" ]
}

@test "a quota on the home folder acts like a full disk, and health/problems names it" {
	survives_quota crdt
}

@test "under a quota of btrfs, a change of the pinset needs 1 MiB, although df shows more" {
	home_on btrfs 1G
	quota_set 20M
	user 'pinfs --init; mkdir pinfs'
	start_with "$program" -f -o offline "$home/pinfs" # Without Kubo, the peer writes nothing by itself.
	pin before
	user 'head -c 768K /dev/zero >gap'
	fill
	filler_remove "$home/gap"
	user 'head -c 128K /dev/zero >fits'
	refused "Disk quota exceeded" pin refused
	is_pinned_as before
	filler_remove "$home/download"
	wait_for 30 pin after
}

# bats test_tags=extended
@test "in raft mode, a quota on the home folder acts like a full disk" {
	skip_without_raft
	survives_quota raft
}

versions_count() {
	user 'ls pinfs/files/notes~versions | wc -l'
}

# bats test_tags=extended
@test "pinfs stops deleting earlier versions if a snapshot keeps their space, and health/problems names the cause" {
	local hour before morning=$((86400 - EPOCHSECONDS % 86400 + 1800))
	home_on btrfs 600M
	program=$(troubled)
	chmod a+r "$program"
	for hour in $(seq 0 12); do
		echo "$((morning + hour * 3600)) 0 0" >"$home/new"
		mv "$home/new" "$home/pinfs.trouble"
		[ -n "$runner" ] || start
		wait_for 30 store notes 10M
	done
	before=$(versions_count)
	[ "$before" -ge 11 ]
	btrfs subvolume snapshot -r "$home" "$home/snapshot"
	fallocate -l $(($(free_mib) - 65))M "$home/download"
	refused "No space left on device" store films 20M
	[ "$(versions_count)" -ge $((before / 2 - 1)) ]
	wait_for 30 has_problem space_not_freed

	stage "the space arrives when the snapshot is deleted"
	btrfs subvolume delete "$home/snapshot"
	btrfs subvolume sync -s 1 "$home"
	wait_for 60 store films 20M
	wait_for 60 fails has_problem space_not_freed
}
