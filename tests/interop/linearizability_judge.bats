#!/usr/bin/env bats
# The judge of raft_chaos.bats (tests/linear) on small histories. A line has the times of the call and of its end in
# microseconds, the client, its peer, the key, the action, the name of the pin, and the result.
# shellcheck disable=SC2154 # what the library sets
load ../bats/lib/common

setup() {
	[ -x "$peers_bin/linear" ] || skip "Go is not installed"
}

judge() {
	"$peers_bin/linear" -history /dev/stdin
}

# A real peer gave these two histories, for a client that paused between its system calls.
@test "an unpin may remove a file that is being created, also if the write is refused or the peer is killed" {
	judge <<-EOF
		     5 328303 0 1 0 pin   n1 write: no space left on device
		318659 328001 1 1 0 unpin -  ok
	EOF
	judge <<-EOF
		  6 303878 0 1 0 pin   n1 write: transport endpoint is not connected
		261    829 1 1 0 unpin -  ok
	EOF
}

@test "any other unpin needs a pin" {
	run -1 judge <<-EOF
		10 40 0 1 0 pin   n1 write: stale file handle
		20 30 1 2 0 unpin -  ok
	EOF
	run -1 judge <<-EOF
		10 20 0 1 0 pin   n1 ok
		30 40 0 1 0 unpin -  ok
		50 60 1 1 0 unpin -  ok
	EOF
}

@test "a change without an answer may take effect later or never, but only once" {
	local history='10 20 0 1 0 pin  n1 write: connection timed out
		30 40 1 2 0 read -  ok
		50 60 1 2 0 read n1 ok'
	head -n 2 <<<"$history" | judge
	judge <<<"$history"
	run -1 judge <<-EOF
		$history
		70  80 1 2 0 unpin -  ok
		90 100 1 2 0 read  n1 ok
	EOF
}

@test "a refused change must not take effect" {
	run -1 judge <<-EOF
		10 20 0 1 0 pin  n1 write: no route to host
		30 40 1 2 0 read n1 ok
	EOF
}

@test "an outdated read is named as the first wrong answer, and a failed read proves nothing" {
	run -1 judge <<-EOF
		10  20 0 1 3 pin  n1 ok
		30  40 0 1 3 pin  n2 ok
		42  44 1 2 3 read -  barrier: write: connection timed out
		50  60 1 2 3 read n1 ok
		70  80 0 1 3 pin  n3 ok
		90 100 1 2 3 read n3 ok
	EOF
	[ "${lines[-1]}" = "key 3 is not linearizable from the read of client 1 that ended at 60 us" ]
}
