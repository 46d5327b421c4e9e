#!/usr/bin/env bats
# Which file systems a peer syncs before it sets the status "pinned": pinfs(1), DURABILITY.
# bats file_tags=root
load lib/common

setup() {
	skip_without_kubo
	calls=$BATS_TEST_TMPDIR/calls
	kubo_start # as root
}

teardown() {
	journey_log
	journey_end
}

# pin_while_traced: pins new content, and writes the peer's calls of sync and syncfs to $calls.
pin_while_traced() {
	local cid tracer
	cid=$(kubo_add "$BATS_TEST_NAME")
	strace -f -y -e trace=sync,syncfs -o "$calls" -p "$(pid_of "$M")" 2>"$calls.log" 3>&- &
	tracer=$!
	wait_for 10 grep attached "$calls.log"
	as_peer touch "$M/pins/$cid.json"
	wait_for 20 as_peer test -L "$M/status/by/pinned/$cid.json"
	stop_pid "$tracer"
}

@test "a peer syncs only the file system of Kubo's repository, which Kubo names" {
	unset IPFS_PATH
	daemon_fresh
	pin_while_traced
	grep -F "syncfs(" "$calls" | grep -F "<$BATS_FILE_TMPDIR/kubo/blocks>"
	run ! grep -F " sync(" "$calls"
}

@test "a peer that cannot read the repository of a Kubo on its machine syncs all file systems, and says so" {
	accounts_there || skip "there is only one user here"
	peer_of user
	daemon_fresh
	pin_while_traced
	grep -F " sync(" "$calls"
	grep "each pin waits for a sync of all file systems" "$M.log"
}
