#!/usr/bin/env bats
# Nothing hangs: the answers to requests while the disk does not respond, and during shutdown.
# bats file_tags=tsan-release
load lib/common

setup() {
	daemon_fresh
	cid=$(cid_of "$BATS_TEST_NAME")
	pin=$M/pins/$cid.json
}

teardown() {
	release
	journey_log
}

# hold: blocks all commits until release.
hold() {
	[ -s "$C/lmdb/lock.mdb" ] || skip "no other program can reach the lock table of a store on this disk"
	rm -f "$BATS_TEST_TMPDIR/held"
	python3 "$BATS_TEST_DIRNAME/lib/hold-writer.py" "$C/lmdb" >"$BATS_TEST_TMPDIR/held" 3>&- &
	holder=$!
	wait_for 5 grep -q held "$BATS_TEST_TMPDIR/held"
}

release() {
	[ -n "${holder:-}" ] || return 0
	kill "$holder"
	wait "$holder" || true
	holder=
}

# within MILLISECONDS CMD...: returns the status of CMD, or 99 if it took longer.
within() {
	local limit=$(($1 * PINFS_SLOW)) before=${EPOCHREALTIME/./} status=0 took
	shift
	"$@" || status=$?
	took=$(((${EPOCHREALTIME/./} - before) / 1000))
	[ "$took" -le "$limit" ] || {
		echo "took $took ms: $*" >&2
		return 99
	}
	return "$status"
}

# touching N: succeeds if N touch processes are running.
touching() {
	[ "$(pgrep -cx touch)" -eq "$1" ]
}

# short_deadline [SECONDS]
short_deadline() {
	pinfs_stop "$M"
	config_set "$C" ".fuse.commit_deadline = \"$((${1:-1} * PINFS_SLOW))s\""
	pinfs_start "$M" "$C"
}

@test "a commit that takes longer than fuse.commit_deadline fails with: Connection timed out" {
	short_deadline
	hold
	refused "Connection timed out" within 2000 bash -c "echo '{}' >'$pin'"
	why_says "cancelled before it started, nothing was changed"
	refused "Connection timed out" within 2000 touch "$pin"
	release
	# It had not started, so it was cancelled.
	touch "$M/pins/$(cid_of later).json"
	[ ! -e "$pin" ]
	echo '{}' >"$pin"
}

@test "a large batch may take longer than fuse.commit_deadline while it is being written" {
	local n=$((100000 / PINFS_SLOW)) seconds=1
	# Each step of the batch must end within the deadline. With the thread sanitizer, one takes up to a second of CPU time.
	! grep -qa __tsan_init "$PINFS" || seconds=3
	short_deadline "$seconds"
	batch_lines "$n" many >"$BATS_TEST_TMPDIR/batch"
	cp "$BATS_TEST_TMPDIR/batch" "$M/batch"
	pins_are "$n"
	hold
	refused "Connection timed out" within 5000 cp "$M/state/export" "$M/state/import"
}

@test "rm and mv are answered within 2 s even if the disk hangs" {
	touch "$pin"
	echo '{"name":"new"}' >"$M/pins/.scratch"
	hold
	refused "Connection timed out" within 2000 rm "$pin"
	refused "Connection timed out" within 2000 mv "$M/pins/.scratch" "$pin"
	within 1000 ls -l "$M/pins"
	release
	rm "$pin"
}

@test "during shutdown, touch of a pin does not report success" {
	local daemon waits
	touch "$pin"
	hold
	touch "$M/pins/$(cid_of "in time").json" 3>&- &
	waits=$!
	wait_for 5 touching 1
	wait_for 5 grep -q '^State:.*sleeping' "/proc/$waits/status" # it waits for the peer
	daemon=$(pid_of "$M")
	kill -TERM "$daemon"
	wait_for 5 grep -q "signal 15" "$M.log"
	refused "Read-only file system" touch -c "$pin"
	release
	wait "$waits" || true # the mount may be gone when it closes the file
	wait_for 10 gone "$daemon"
	rm "$M.pid"
}

@test "reading works while commits are blocked" {
	touch "$pin"
	hold
	echo '{}' >"$M/pins/$(cid_of other).json" 2>"$BATS_TEST_TMPDIR/err" 3>&- &
	within 1000 cat "$pin" "$M/state/export" "$M/state/info.json" "$M/why" "$M/health/problems"
	within 1000 ls -l "$M/pins"
	release
	wait $!
}

@test "state/check works while commits are blocked" {
	dump_lines 30 >"$BATS_TEST_TMPDIR/dump"
	import_dump "$BATS_TEST_TMPDIR/dump"
	dump_lines 20 >"$BATS_TEST_TMPDIR/dump"
	hold
	within 2000 cp "$BATS_TEST_TMPDIR/dump" "$M/state/check"
	run -0 jq -c '[.state, .added, .removed]' "$M/state/check.result"
	[ "$output" = '["done",0,10]' ]
}

@test "a program that is interrupted before its commit has started pins nothing" {
	hold
	run within 2500 timeout 1 touch "$pin"
	[ "$status" -eq 124 ]
	release
	touch "$M/pins/$(cid_of later).json"
	[ ! -e "$pin" ]
}

@test "a program that handles its signals is not interrupted" {
	hold
	perl -MTime::HiRes=ualarm -e '
		$SIG{ALRM} = sub { };
		ualarm(20000, 20000);
		open(my $f, ">", $ARGV[0]) or die "$!";
		defined(syswrite($f, "{}")) or die "$!";
		close($f) or die "$!";
		ualarm(0); # perl removes its handler before it exits' "$pin" 3>&- &
	stays 1 alive $!
	release
	wait $!
	[ -e "$pin" ]
}

@test "SIGTERM with many pending requests stops the peer within 10 s" {
	local i writers=()
	hold
	for i in $(seq 100); do
		timeout 30 touch "$M/pins/$(cid_of "many $i").json" 2>/dev/null 3>&- &
		writers+=($!)
	done
	wait_for 10 touching 100
	pinfs_stop "$M" # a failure, when it takes longer or stays mounted
	release
	for i in "${writers[@]}"; do
		wait "$i" || true
	done
	pinfs_start "$M" "$C"
	touch "$pin"
}

@test "SIGTERM with many pending requests causes no Input/output error" {
	local i writers=()
	for i in $(seq 200); do
		touch "$M/pins/$(cid_of "many $i").json" 3>&- 2>>"$BATS_TEST_TMPDIR/err" &
		writers+=($!)
	done
	kill "$(pid_of "$M")"
	kill "$(pid_of "$M")" 2>/dev/null || true
	for i in "${writers[@]}"; do
		wait "$i" || true
	done
	run cut -d : -f 3 "$BATS_TEST_TMPDIR/err"
	[ -z "${output//[[:space:]]/}" ] || [[ $output != *"Input/output error"* ]]
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
}
