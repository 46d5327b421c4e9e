# shellcheck shell=bash
# The stacks of all threads, for a test that has missed a deadline. Only root may inspect a peer, so
# run-file.sh serves them to the tests, which run as other users. The process table is that of one
# journey, so it has no other peers.

stacks_print() {
	local pid
	for pid in $(pgrep -x pinfs); do
		echo "--- stacks of process $pid: $(tr '\0' ' ' <"/proc/$pid/cmdline")"
		ps -L -o tid,stat,wchan:32,comm -p "$pid" || true
		# A thread that waits for a disk cannot be stopped.
		timeout -s KILL 5 eu-stack --inlines --source -p "$pid" 2>&1 || true
	done
}

# stacks_serve: prints the stacks to each reader of a named pipe.
stacks_serve() {
	local pipe=$JOURNEY_ACCOUNTS/stacks
	mkfifo -m 644 "$pipe"
	while :; do
		# shellcheck disable=SC2094 # it replaces the name, and writes to the pipe that had it
		(
			mkfifo -m 644 "$pipe.next" # otherwise the reader could miss the end
			mv "$pipe.next" "$pipe"
			stacks_print
		) >"$pipe" 2>&1 || true
	done
}

stacks_ask() {
	[ ! -p "${JOURNEY_ACCOUNTS:-}/stacks" ] || timeout 60 cat "$JOURNEY_ACCOUNTS/stacks"
}
