#!/usr/bin/env bats
# pinfs-kubo starts a Kubo again that has crashed, and only such a one.
load lib/common

setup() {
	skip_without_kubo
	export HOME=$BATS_TEST_TMPDIR/home
	log=$BATS_TEST_TMPDIR/log script=$project/packages/pinfs-kubo
	mkdir -p "$HOME/bin"
	ln -s "$PINFS" "$HOME/bin/pinfs"
	# While the file "broken" exists, this Kubo fails at its start.
	cat >"$HOME/bin/ipfs" <<-END
		#!/bin/sh
		[ "\$1" != daemon ] || [ ! -e "$HOME/broken" ] || exit 1
		exec "$peers_bin/ipfs" "\$@"
	END
	chmod +x "$HOME/bin/ipfs"
	PATH=$HOME/bin:$PATH
	supervisor=
}

teardown() {
	journey_log
	cat "$log" 2>/dev/null || true
	[ -z "$supervisor" ] || stop_pid "$supervisor"
}

# supervise [ARGUMENTS...]: runs pinfs-kubo in the background.
supervise() {
	: >"$log"
	PINFS_CREATE=1 "$script" "$@" </dev/null >>"$log" 2>&1 3>&- &
	supervisor=$!
}

# said N PATTERN: whether the output has so many lines with the pattern.
said() {
	[ "$(grep -c "$2" "$log")" -eq "$1" ]
}

crash() {
	kill -KILL "$(pgrep -P "$supervisor" -x ipfs)"
}

# ends_with STATUS: waits for the end of pinfs-kubo.
ends_with() {
	local status=0
	wait_for 30 gone "$supervisor"
	wait "$supervisor" || status=$?
	supervisor=
	[ "$status" -eq "$1" ]
	fails pgrep -x ipfs
}

@test "a Kubo that has crashed starts again, after pauses that grow while it keeps failing" {
	supervise
	wait_for 60 said 1 "^Kubo is private"
	touch "$HOME/broken"
	crash
	wait_for 30 grep "^Kubo does not run; starting it again in 2 s$" "$log"
	grep "^Kubo has crashed with the status 137 .*; starting it again in 1 s$" "$log"
	rm "$HOME/broken"
	wait_for 60 said 2 "^Kubo is private"
	said 2 "^Swarm is limited to private network"
	grep "^Daemon is ready" "$HOME/.local/share/pinfs/kubo.log.crashed"

	stage "a signal during the pause ends the script"
	crash
	wait_for 30 said 2 "^Kubo has crashed"
	said 1 "again in 1 s$"
	kill -TERM "$supervisor"
	ends_with 0

	stage "a first start that fails is not repeated"
	touch "$HOME/broken"
	supervise
	ends_with 1
}

@test "Kubo starts again with a repository of the user too, but not after an orderly stop" {
	kubo_repo "$HOME/.ipfs" 127.0.0.1 5001
	supervise
	wait_for 60 said 1 "^Daemon is ready"
	crash
	wait_for 60 said 2 "^Daemon is ready"
	ipfs shutdown
	ends_with 0
	said 1 "starting it again"
}

@test "a Kubo that the user has started after a crash ends the restarts" {
	local by_hand
	kubo_repo "$HOME/.ipfs" 127.0.0.1 5001
	supervise
	wait_for 60 said 1 "^Daemon is ready"
	touch "$HOME/broken"
	crash
	wait_for 30 said 1 "^Kubo has crashed"
	"$peers_bin/ipfs" daemon </dev/null >/dev/null 2>&1 3>&- &
	by_hand=$!
	wait_for 90 gone "$supervisor"
	supervisor=
	stop_pid "$by_hand"
	said 1 "^Somebody else has started Kubo"
}

@test "a Kubo that runs beside pinfs starts again, and pinfs uses it" {
	supervise run "$PINFS" -f
	wait_for 60 grep -rs ipfs_key "$HOME/pinfs/health/metrics"
	crash
	wait_for 60 said 2 "^Kubo is private"
	mkdir "$HOME/pinfs/files/notes"
	echo text >"$HOME/pinfs/files/notes/todo"
	sync "$HOME/pinfs/files/notes"
	kill -TERM "$supervisor"
	ends_with 0
	said 1 "starting it again"
}
