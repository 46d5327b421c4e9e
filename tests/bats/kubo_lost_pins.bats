#!/usr/bin/env bats
# Kubo loses its list of pins without a word, while its blocks stay.
load lib/common

setup() {
	skip_without_kubo
	export HOME=$BATS_TEST_TMPDIR/home
	log=$BATS_TEST_TMPDIR/log mount=$HOME/pinfs supervisor=
	mkdir -p "$HOME/bin"
	ln -s "$peers_bin/ipfs" "$HOME/bin/ipfs"
	PATH=$HOME/bin:$PATH
}

teardown() {
	journey_log
	cat "$log" 2>/dev/null || true
	[ -z "$supervisor" ] || stop_pid "$supervisor"
}

start_both() {
	PINFS_CREATE=1 "$project/packages/pinfs-kubo" run "$PINFS" -f </dev/null >>"$log" 2>&1 3>&- &
	supervisor=$!
	wait_for 60 grep -x 1 "$mount/health/ready"
}

has_block() {
	ipfs --offline block stat "$1"
}

@test "after Kubo has lost its pins, the history is pinned again, and collections wait for the owner" {
	local thesis own
	start_both
	mkdir "$mount/files/thesis"
	echo chapter >"$mount/files/thesis/text"
	wait_for 60 sync "$mount/files/thesis"
	thesis=$(cut -d ' ' -f 2 "$mount/status/copies")
	wait_for 30 test -e "$mount/status/by/pinned/$thesis.json"
	rm "$mount"/pins/*.json
	own=$(head -c 3000000 /dev/urandom | ipfs add -Q)
	stop_pid "$supervisor"

	stage "the list is gone, and the repository is so full that a collection is due"
	ipfs config Datastore.StorageMax 3MB
	rm -r "$HOME/.ipfs/datastore"
	start_both
	wait_for 30 ipfs pin ls -t recursive "$thesis"
	wait_for 30 grep "^Kubo has lost pins.*collects no garbage by itself" "$mount/health/problems"

	stage "the report outlasts a restart"
	stop_pid "$supervisor"
	start_both
	wait_for 30 grep "^Kubo has lost pins" "$mount/health/problems"
	wait_for 30 grep "^Kubo's repository is full" "$mount/health/problems"
	has_block "$own"

	stage "the dismissal lets pinfs collect, and ends no record"
	echo kubo_lost_pins >"$mount/health/dismiss"
	wait_for 60 fails has_block "$own"
	[ ! -e "$HOME/.ipfs/pins-lost" ]
	ipfs pin ls -t recursive "$thesis"
	[ "$(ipfs --offline cat "$thesis/text")" = chapter ]
}

@test "a damaged copy whose pin is lost survives a collection, and is healed later" {
	local folder=$BATS_TEST_TMPDIR/folder root good bad garbage
	mkdir "$folder"
	echo good >"$folder/good"
	echo bad >"$folder/bad"
	start_both
	read -r bad good root < <(ipfs add -rq --hash blake3 --pin=false "$folder" | xargs)
	touch "$mount/pins/$root.json"
	wait_for 30 test -e "$mount/status/by/pinned/$root.json"
	stop_pid "$supervisor"
	rm -r "$HOME/.ipfs/datastore"
	ipfs block rm "$bad"
	start_both
	wait_for 30 grep "^Kubo has lost pins" "$mount/health/problems"
	garbage=$(ipfs add -Q --pin=false <<<"early garbage")
	echo 1 >"$mount/ipfs/gc"
	wait_for 60 fails has_block "$garbage"
	has_block "$good"

	stage "the block returns"
	ipfs add -Q --hash blake3 --pin=false "$folder/bad"
	garbage=$(ipfs add -Q --pin=false <<<garbage)
	echo 1 >"$mount/ipfs/gc"
	wait_for 60 fails has_block "$garbage"
	[ "$(ipfs --offline cat "$root/good" "$root/bad" | xargs)" = "good bad" ]
}
