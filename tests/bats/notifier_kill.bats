#!/usr/bin/env bats
# A kill while the kernel is told that names have expired, and the process that tells it (fs/notifier.h).
load lib/common

setup() {
	printf '6.2\n%s\n' "$(uname -r)" | sort -CV || skip "needs Linux 6.2"
	daemon_fresh
	F=$M/files
	mkdir "$F/"{a,b}
	touch "$F/a/"{1..60}
	wait_for 10 has_notifier
}

# has_notifier: looks up the files, which gives them leases, and sets $notifier to the ID of that process.
has_notifier() {
	perl -e 'mkdir for @ARGV' "$F/a/"* # The kernel trusts no cached name for a mkdir.
	notifier=$(pgrep -P "$(pid_of "$M")" '^notices:')
}

# rename_until_error FIRST: moves every third file between the two folders, and prints the error that ends it.
rename_until_error() {
	perl -e 'my ($first, $from, $to) = @ARGV;
		while (1) {
			for (my $i = $first; $i <= 60; $i += 3) {
				rename "$from/$i", "$to/$i" or print("$!\n"), exit;
			}
			($from, $to) = ($to, $from);
		}' "$1" "$F/a" "$F/b"
}

notice_waits() {
	grep -q ') D ' "/proc/$notifier/task/"*/stat
}

# stop_during_notice: stops pinfs. If no notice waits for a folder then, lets pinfs continue, and fails.
stop_during_notice() {
	kill -STOP "$(pid_of "$M")"
	wait_for 5 grep -q ') T ' "/proc/$(pid_of "$M")/stat"
	notice_waits && notice_waits && return 0
	kill -CONT "$(pid_of "$M")"
	return 1
}

notices_sent() {
	awk '$1 == "syscw:" { print $2 }' "/proc/$notifier/io"
}

has_sent_notices() {
	[ "$(notices_sent)" -gt 0 ]
}

@test "pinfs ends when it is killed under renames, and the programs get an error" {
	local first program programs=()
	for first in 1 2 3; do
		rename_until_error "$first" >"$BATS_TEST_TMPDIR/error$first" 3>&- &
		programs+=($!)
	done
	wait_for 30 stop_during_notice
	pinfs_kill9 "$M"
	for program in "${programs[@]}" "$notifier"; do
		wait_for 5 gone "$program"
	done
	[ "$(cat "$BATS_TEST_TMPDIR/"error? | grep -cE 'not connected|connection abort')" = 3 ]
	pinfs_start "$M" "$C"
}

@test "a kill by the name or the process group of pinfs spares the notifier, and a stop ends it" {
	fails grep -q pinfs "/proc/$notifier/"{comm,cmdline}
	[ "$(ps -o sid= -p "$notifier")" -eq "$notifier" ]
	pinfs_stop "$M"
	gone "$notifier"
}

@test "a killed notifier is replaced at the next notice" {
	local killed=$notifier
	kill -KILL "$killed"
	wait_for 5 gone "$killed"
	mv "$F/a/1" "$F/b/"
	wait_for 10 test ! -e "/proc/$killed"
	wait_for 10 has_notifier
	fails grep 'cannot run' "$M.log"
}

# bats test_tags=root
@test "renames below one top-level name need no notices" {
	[ -r "/proc/$notifier/io" ] || skip "the kernel does not count writes"
	perl -e 'rename $_, "$_.moved" or die "$!\n" for @ARGV' "$F/a/"*
	mv "$F/a/1.moved" "$F/b/"
	wait_for 10 has_sent_notices
	[ "$(notices_sent)" -le 2 ]
}

# Not every kernel leaves a killed notifier blocked, so a process with the same name and states stands in for it.
# bats test_tags=root
@test "the next run of pinfs aborts a connection whose notifier was killed during a notice" {
	local stand_in
	mountpoint -q /sys/fs/fuse/connections || mount -t fusectl none /sys/fs/fuse/connections ||
		skip "cannot mount fusectl"
	"$PINFS" --version
	stat -f "$M"
	python3 -c 'import ctypes, signal, sys, threading
open("/proc/self/comm", "w").write(sys.argv[1])
threading.Thread(target=signal.pause).start()
ctypes.CDLL(None).pthread_exit(None)' "$(<"/proc/$notifier/comm")" 3>&- &
	stand_in=$!
	wait_for 10 grep -q '(notices:[0-9]*) Z ' "/proc/$stand_in/stat"
	run -0 "$PINFS" --version
	kill -KILL "$stand_in"
	[[ $output == *"ended the hanging mount"* ]]
	fails stat -f "$M"
}
