#!/usr/bin/env bats
# What users see of checks and transfers: ipfs/scrub, status/damaged, and the keys of status/CID.json. The manual is
# pinfs-tree(7).
load lib/common
load lib/ipfs

setup_file() {
	journey_begin
	have_kubo || return 0
	timers heal=1s pin_retry=1h
	kubo_start
}

setup() {
	skip_without_kubo
	R=$BATS_FILE_TMPDIR/kubo
	export IPFS_PATH=$R
	daemon_fresh
}

# pin_folder FILE: pins a folder with this one file, whose text is the name of the test. Sets $cid and $block.
pin_folder() {
	mkdir -p "$(dirname "$BATS_TEST_TMPDIR/folder/$1")"
	printf %s "$BATS_TEST_NAME" >"$BATS_TEST_TMPDIR/folder/$1"
	cid=$(ipfs add -rQ --raw-leaves --pin=false "$BATS_TEST_TMPDIR/folder")
	block=$(cid_of "$BATS_TEST_NAME")
	touch "$M/pins/$cid.json"
	wait_for 20 status_is "$cid" pinned
}

# scrub_says FILTER: whether the jq filter is true of ipfs/scrub.
scrub_says() {
	jq -e "$1" "$M/ipfs/scrub" >/dev/null
}

# scrub: runs a scrub to its end.
scrub() {
	echo fast >"$M/ipfs/scrub"
	wait_for 30 scrub_says '.running | not'
}

@test "a write to ipfs/scrub starts a scrub, and the file shows what it has checked" {
	scrub_says '(.running | not) and .began == "" and .ended == "" and .next > (now | todate) and .pins_held == 0'
	pin_folder file
	ipfs add -Q --hash blake3 <<<"unknown function" >"$M/batch"
	wait_for 20 scrub_says '.pins_held == 2'
	echo 1 >"$M/ipfs/scrub"
	scrub_says '.began != ""'
	wait_for 30 scrub_says '.running | not'
	scrub_says '.ended != "" and .pins == 2 and .bytes > 100 and .healed == 0 and .damaged == 0 and .unhashed == 1'
	jq -es 'map(select(.op == "scrub")) | length == 1' "$M/audit"
}

@test "a scrub waits for Kubo and says so, and only the text fast starts one that does not rest" {
	kubo_stop
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	echo faster >"$M/ipfs/scrub"
	wait_for 20 scrub_says '.running and (.fast | not) and .error != ""'
	printf fast >"$M/ipfs/scrub"
	scrub_says '.running and .fast'
	kubo_start
	wait_for 30 scrub_says '(.running | not) and .error == ""'
}

@test "an offline peer shows its last scrub, and starts none" {
	pin_folder file
	scrub
	ended=$(json_value ended "$M/ipfs/scrub")
	pinfs_stop "$M"
	pinfs_start "$M" "$C" -o offline
	scrub_says ".ended == \"$ended\" and .pins == 1 and .next == \"\" and .error == \"offline\""
	refused "Read-only file system" bash -c "echo 1 >'$M/ipfs/scrub'"
	why_says "runs offline"
}

@test "status/damaged names the pin, the block and the path, also after a restart" {
	pin_folder $'2024/two\nlines'
	[ ! -s "$M/status/damaged" ]
	grep -rlF "$BATS_TEST_NAME" "$R/blocks" | xargs truncate -s 5
	scrub
	scrub_says '.damaged == 1'
	wait_for 20 status_is "$cid" pin_error
	[ "$(cat "$M/status/damaged")" = "$cid $block 2024/two\\nlines" ]

	stage "An offline peer checks nothing, and knows the first bad block of each pin"
	pinfs_stop "$M"
	pinfs_start "$M" "$C" -o offline
	[ "$(cat "$M/status/damaged")" = "$cid $block 2024/two\\nlines" ]
}
