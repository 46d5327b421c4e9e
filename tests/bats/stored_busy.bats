#!/usr/bin/env bats
# files/ on a machine that is so busy that Kubo has answered before the peer's call to send returns.
# bats file_tags=root
load lib/common

@test "a folder is stored although Kubo answers before the end of the request" {
	local tracer
	skip_without_kubo
	kubo_start
	daemon_fresh
	mkdir "$M/files/work"
	wait_for 30 sync "$M/files/work"
	strace -f -o /dev/null -e trace=sendto -e inject=sendto:delay_exit=200ms -p "$(pid_of "$M")" 2>"$M.strace" 3>&- &
	tracer=$!
	wait_for 10 grep attached "$M.strace"
	echo text >"$M/files/work/note"
	run timeout $((60 * PINFS_SLOW)) sync "$M/files/work"
	stop_pid "$tracer"
	[ "$status" -eq 0 ]
}
