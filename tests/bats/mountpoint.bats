#!/usr/bin/env bats
# The folder below the mount: when it is created and removed, and when the peer ends with its mount.
load lib/common

setup_file() {
	journey_begin
	daemon_fresh # so that the folder has a store
	pinfs_stop "$M"
}

setup() {
	H=$BATS_FILE_TMPDIR/h
	mkdir "$H"
}

teardown() {
	journey_log
	[ -z "${PID:-}" ] || stop_pid "$PID"
	detach_all
	rm -r "$H"
}

# start [options] [MOUNTPOINT]: starts the peer with the home folder $H; its process is $PID.
start() {
	rm -f "$M.log"
	HOME=$H "$PINFS" -f -o "config=$C" "$@" >"$M.log" 2>&1 3>&- &
	PID=$!
	wait_for 20 is_running
	alive "$PID"
}

is_running() {
	gone "$PID" || grep -E "mounted at|without a mount" "$M.log"
}

# stop: ends the peer by SIGTERM.
stop() {
	kill "$PID"
	wait "$PID"
}

# crash MOUNTPOINT: kills the peer, which leaves a dead mount.
crash() {
	kill -KILL "$PID"
	wait_for 5 gone "$PID"
	mounted "$1"
}

@test "pinfs creates a missing mount point, and removes it at the end" {
	local at
	mkdir "$H/folder"
	ln -s folder "$H/link"
	cd "$H"
	for at in "$H/pinfs" ./new "$H/link/several//new/ones/" pinfs; do
		start "$at" -o ro
		[ -e "$at/README" ]
		stop
		[ "$(find . | sort)" = $'.\n./folder\n./link' ]
	done
	start
	fusermount3 -u pinfs
	wait "$PID"
	[ ! -e pinfs ]
	run "$PINFS" --check -o "config=$C,offline" ./new
	[[ $output == *"ok    mount point: $H/./new"* ]]
	[ ! -e new ]
}

@test "a backup program that runs while pinfs is stopped does not take the default mount point for an empty pinset" {
	start
	touch "$H/pinfs/pins/$(cid_of kept).json"
	rsync -a --delete "$H/pinfs/pins/" "$H/backup/"
	stop
	run ! rsync -a --delete "$H/pinfs/pins/" "$H/backup/"
	[ -s "$H/backup/$(cid_of kept).json" ]
}

@test "after a power failure, a backup program does not take the default mount point for an empty pinset" {
	[ "$(id -u)" -ne 0 ] || skip "root reads every folder"
	start
	touch "$H/pinfs/pins/$(cid_of kept).json"
	rsync -a --delete "$H/pinfs/pins/" "$H/backup/"
	crash "$H/pinfs"
	fusermount3 -uz "$H/pinfs" # as a new boot begins
	run ! rsync -a --delete "$H/pinfs/" "$H/backup/"
	[ -s "$H/backup/$(cid_of kept).json" ]
	start
	[ -s "$H/pinfs/pins/$(cid_of kept).json" ]
	stop
	[ ! -e "$H/pinfs" ]
}

@test "a mount point that was there is not changed" {
	local mode before
	for mode in 755 700 500 0; do
		mkdir -m "$mode" "$H/there"
		before=$(stat -c "%i %a %U %G" "$H/there")
		start "$H/there"
		stop
		[ "$(stat -c "%i %a %U %G" "$H/there")" = "$before" ]
		rmdir "$H/there"
	done
}

@test "after a crash, the next start uses the mount point again, or removes it if another one is given" {
	start
	crash "$H/pinfs"
	start
	crash "$H/pinfs"
	fusermount3 -u "$H/pinfs"
	start
	stop
	[ ! -e "$H/pinfs" ]
	start
	crash "$H/pinfs"
	start "$H/new/one"
	[ "$(ls "$H")" = new ]
	crash "$H/new/one"
	start --no-mount
	[ -z "$(ls "$H")" ]
}

@test "after a crash, a folder that has files or that the user has created stays" {
	start
	crash "$H/pinfs"
	fusermount3 -u "$H/pinfs"
	chmod 755 "$H/pinfs"
	touch "$H/pinfs/note"
	start
	stop
	[ -e "$H/pinfs/note" ]
	rm "$H/pinfs/note"
	start
	crash "$H/pinfs"
	fusermount3 -u "$H/pinfs"
	rmdir "$H/pinfs"
	mkdir "$H/pinfs"
	start
	stop
	[ -d "$H/pinfs" ]
}

@test "a start that fails leaves no mount point behind" {
	run -1 env HOME="$H" "$PINFS" -f -o "config=$C,context=unknown" 3>&-
	[ -z "$(ls "$H")" ]
	mkdir -m 500 "$H/closed"
	ln -s missing "$H/link"
	[ "$(id -u)" -eq 0 ] || {
		run -1 "$PINFS" -f -o "config=$C" "$H/closed/new" 3>&-
		[[ $output == *"may not write to $H/closed"*"sudo install -d -o $(id -u) $H/closed/new" ]]
	}
	run -1 "$PINFS" -f -o "config=$C" "$H/link" 3>&-
	[[ $output == *"$H/link is a symbolic link to a folder that does not exist"* ]]
	run -2 "$PINFS" -f -o "config=$C" "$C/new" 3>&-
	[ ! -e "$C/new" ]
}

@test "a word that looks like a command is no mount point" {
	local word
	cd "$H"
	for word in daemon version help; do
		run -2 env -u IPFS_CLUSTER_PATH "$PINFS" "$word" 3>&- # also without a configuration
		[[ $output == *"$word is neither a command of pinfs nor a folder here."*"pinfs --version"*"pinfs --help"*"pinfs ./$word"* ]]
	done
	[ -z "$(ls)" ]
	mkdir daemon
	start daemon
	[ -e daemon/README ]
}

@test "a read-only copy of a peer's folder can be mounted on a missing folder" {
	cp -a "$C" "$H/copy"
	chmod -R a-w "$H/copy"
	C=$H/copy start -o offline,ro "$H/new"
	stop
	[ "$(ls "$H")" = copy ]
	chmod -R u+w "$H/copy"
}

@test "the peer ends when its mount point is unmounted, also if a program still works in the mount" {
	start
	(cd "$H/pinfs/pins" && exec sleep 60 3>&-) &
	wait_for 5 runs $! sleep
	exec 5<"$H/pinfs/README"
	fusermount3 -uz "$H/pinfs"
	wait_for 10 gone "$PID"
	wait "$PID"
	[ ! -e "$H/pinfs" ]
	refused "not connected" ls "/proc/$!/cwd/"
	refused "not connected" cat <&5
	kill $!
	exec 5<&-
}

# bats test_tags=root
@test "the peer ends when its mount point is unmounted, also if a container still has the mount" {
	local container
	mkdir -p "$H/pinfs" # The peer would remove a folder that it has made, and so end the container's mount.
	start
	unshare --mount --propagation private sleep 60 3>&- &
	container=$!
	wait_for 5 runs "$container" sleep
	fusermount3 -u "$H/pinfs"
	mount -t tmpfs other "$H/pinfs" # must stay
	wait_for 10 gone "$PID"
	wait "$PID"
	grep " $H/pinfs tmpfs" /proc/self/mounts
	refused "not connected" nsenter --mount --target "$container" ls "$H/pinfs/pins"
	umount "$H/pinfs"
	kill "$container"
}

# bats test_tags=root
@test "another file system over the mount point, and other changes of mounts, do not end the peer" {
	start
	mkdir "$H/copy"
	mount --bind "$H/pinfs" "$H/copy"
	mount -t tmpfs other "$H/pinfs"
	stays 3 test -e "$H/copy/README"
	umount "$H/copy"
	stays 2 alive "$PID"
	umount "$H/pinfs"
	[ -e "$H/pinfs/README" ]
	stop
}

# bats test_tags=root
@test "the peer ends when its mount point is unmounted, also if a bind mount of it remains" {
	start
	mkdir "$H/copy"
	mount --bind "$H/pinfs" "$H/copy"
	fusermount3 -u "$H/pinfs"
	wait_for 10 gone "$PID"
	umount "$H/copy"
}
