#!/usr/bin/env bats
# Which file systems a peer syncs before it sets the status "pinned", and what follows a failure: pinfs(1), DURABILITY.
# bats file_tags=root
load lib/common
load lib/ipfs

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
	trace_calls "$(pid_of "$M")" sync,syncfs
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

# fail_syncs: makes each syncfs of the peer fail, until the process $tracer is stopped.
fail_syncs() {
	strace -f -e trace=syncfs -e inject=syncfs:error=EIO -o "$calls" -p "$(pid_of "$M")" 2>"$calls.log" 3>&- &
	tracer=$!
	wait_for 10 grep attached "$calls.log"
}

@test "a failed sync keeps the log, and is reported until the new blocks were read back intact" {
	local tracer cid
	timers disk_check=1s
	daemon_fresh
	mkdir "$M/files/photos"
	sync "$M/files/photos"
	cid=$(kubo_add "fetched to a failing disk")

	stage "nothing counts as stored or pinned"
	fail_syncs
	echo "written to a failing disk" >"$M/files/photos/new"
	refused "Input/output error" sync "$M/files/photos"
	touch "$M/pins/$cid.json"
	wait_for 20 status_is "$cid" pin_error
	grep "the disk of Kubo has failed to write" "$M/health/problems"
	grep -rlF "to a failing disk" "$BATS_FILE_TMPDIR/kubo/blocks" | xargs sed -i 's/failing/damaged/'
	stop_pid "$tracer"

	stage "neither a successful sync nor a restart ends that"
	pinfs_kill9 "$M"
	detach_all
	pinfs_start "$M" "$C"
	wait_for 20 grep 'run .ipfs repo verify --drop.*Damaged blocks: 2,' "$M/health/problems"
	refused "Input/output error" sync "$M/files/photos"
	run ! status_is "$cid" pinned

	stage "without the damaged blocks, the version is stored from the log"
	ipfs repo verify --drop
	wait_for 20 fails grep "the disk of Kubo has failed" "$M/health/problems"
	sync "$M/files/photos"
	[ "$(ipfs cat "$(<"$M/files/photos~stored")/new")" = "written to a failing disk" ]

	stage "a pin that Kubo lists is pinned only when it has its blocks again"
	wait_for 20 grep -E 'not found|could not find' "$M/status/$cid.json"
	kubo_add "fetched to a failing disk"
	echo '{"name":"again"}' >"$M/pins/$cid.json"
	wait_for 20 status_is "$cid" pinned
	wait_for 20 fails compgen -G "$C/lmdb/kubo-*"
}
