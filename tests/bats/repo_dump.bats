#!/usr/bin/env bats
# When pinfs writes its dump into Kubo's repository. The repository is a folder whose Kubo does not run.
# tests/interop/lost_folder.bats has the recovery with a real one.
# shellcheck disable=SC2154 # common.bash sets the variables.
# bats file_tags=btrfs-release
load lib/common

setup() {
	export IPFS_PATH=$BATS_TEST_TMPDIR/repository
	mkdir "$IPFS_PATH"
	make_repository
}

make_repository() {
	echo "{\"Addresses\":{\"API\":\"/ip4/127.0.0.1/tcp/$kubo_port\"}}" >"$IPFS_PATH/config"
	touch "$IPFS_PATH/created-by-pinfs"
}

pin() {
	touch "$M/pins/$(cid_of "$1").json"
}

# dumped N: whether there is exactly one dump, which has N pins.
dumped() {
	local -a files=("$IPFS_PATH"/pinfs-pins-*)
	[ "${#files[@]}" -eq 1 ] && [ "$(wc -l <"${files[0]}")" -eq "$1" ]
}

# repository_state: prints a text that changes with each write to the repository.
repository_state() {
	stat -c '%n %i %z' "$IPFS_PATH" "$IPFS_PATH"/*
}

@test "a change is written within seconds, and the next one after a pause or at the stop" {
	local before
	timers repo_dump_pause=1h
	daemon_fresh
	pin 1
	wait_for 5 dumped 1
	cmp "$IPFS_PATH/pinfs-pins-$(head -c 8 "$C/store-id").json" "$M/state/export"
	pin 2
	stays 1 dumped 1
	pinfs_stop "$M"
	dumped 2

	stage "a restart without a change writes nothing, and starts no pause"
	before=$(repository_state)
	pinfs_start "$M" "$C"
	stays 1 dumped 2
	[ "$(repository_state)" = "$before" ]
	pin 3
	wait_for 5 dumped 3
}

@test "an empty or missing pinset, and an offline or read-only peer, leave the dump as it is" {
	local before
	daemon_fresh
	pin 1
	wait_for 5 dumped 1
	before=$(repository_state)
	rm "$M"/pins/*.json
	pinfs_stop "$M"
	pinfs_start "$M" "$C" -o offline
	pin 2
	pinfs_stop "$M"
	pinfs_start "$M" "$C" -o ro
	pinfs_stop "$M"
	fails grep "earlier peer" "$M.log"
	mv "$C/lmdb" "$BATS_TEST_TMPDIR"
	pinfs_start "$M" "$C"
	wait_for 5 grep "mount the disk, and start again" "$M.log"
	pinfs_stop "$M"
	[ "$(repository_state)" = "$before" ]
}

@test "a repository that pinfs has not created gets no dump" {
	rm "$IPFS_PATH/created-by-pinfs"
	daemon_fresh
	pin 1
	pinfs_stop "$M"
	[ "$(ls -A "$IPFS_PATH")" = config ]
}

@test "a peer that is restored from a backup keeps a dump that is newer than the backup" {
	daemon_fresh
	pin 1
	pinfs_stop "$M"
	cp -a "$C" "$BATS_TEST_TMPDIR/backup"
	pinfs_start "$M" "$C"
	pin 2
	pinfs_stop "$M"
	cp -a "$IPFS_PATH" "$BATS_TEST_TMPDIR/later"
	for option in rw offline; do
		rm -r "$C" "$IPFS_PATH" "$M.log"
		cp -a "$BATS_TEST_TMPDIR/backup" "$C"
		cp -a "$BATS_TEST_TMPDIR/later" "$IPFS_PATH"
		pinfs_start "$M" "$C" -o "$option"
		wait_for 5 grep "older than its last dump" "$M.log"
		pinfs_stop "$M"
		grep "$(cid_of 2)" "$(sed -n 's/.* so it is kept as //p' "$M.log")"
	done
}

@test "a start in the background prints the advice on the terminal" {
	daemon_fresh
	pin 1
	pinfs_stop "$M"
	touch -d '3 days ago' "$IPFS_PATH"/pinfs-pins-*
	rm -r "$C"
	pinfs_init "$C"
	try 20 -o "config=$C" "$M"
	fusermount3 -u "$M"
	[[ $output == *"last change was 3 days ago"*"> $M/state/import"* ]]
	wait_for 10 fails test -e "$C/cluster.lock"
}

# bats test_tags=root
@test "the dump does not fill a nearly full disk, which is a problem until there is space" {
	timers repo_dump_pause=100ms
	small_disk_mount "$IPFS_PATH" 10m
	make_repository
	daemon_fresh
	pin 1
	wait_for 5 dumped 1
	head -c "$(($(df -k --output=avail "$IPFS_PATH" | tail -n 1) - 700))K" /dev/zero >"$IPFS_PATH/filler"
	sync -f "$IPFS_PATH"
	pin 2
	wait_for 5 grep "cannot update the dump.*No space left on device" "$M.log"
	stays 2 dumped 1
	[ "$(grep -c "cannot update the dump" "$M.log")" -eq 1 ]
	grep "dump of the pinset.*No space left on device" "$M/health/problems"
	filler_remove "$IPFS_PATH/filler"
	wait_for 5 dumped 2
	wait_for 5 fails grep "dump of the pinset" "$M/health/problems"
}
