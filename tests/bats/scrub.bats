#!/usr/bin/env bats
# What users see of checks and transfers: ipfs/scrub, status/damaged, and the keys of status/CID.json. The manual is
# pinfs-tree(7).
# bats file_tags=asan
load lib/common
load lib/http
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
	[ -e "$BATS_FILE_TMPDIR/kubo.pid" ] || kubo_start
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

# bats test_tags=root
@test "a script sees the scrub that it has started, also as the first process of a container" {
	pinfs_stop "$M"
	pinfs_init "$BATS_TEST_TMPDIR/config"
	IPFS_CLUSTER_PATH=$BATS_TEST_TMPDIR/config timeout -s KILL $((30 * PINFS_SLOW)) \
		unshare --pid --fork --kill-child --mount-proc bash -es "$PINFS" "$BATS_TEST_TMPDIR/mount" 3>&- <<-'END'
			"$1" "$2" </dev/null
			echo fast >"$2/ipfs/scrub"
			mapfile lines <"$2/ipfs/scrub"
			jq -e '.began != ""' <<<"${lines[*]}"
		END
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

@test "status/CID.json and the metrics say when a copy was checked, once it has been hashed" {
	local began=$EPOCHSECONDS
	pin_folder file
	jq -e '.peer_map[] | has("checked") or has("transfer") | not' "$M/status/$cid.json"
	grep -x 'pinfs_checked_bytes_total 0' "$M/health/pinfs.prom"
	scrub
	jq -e ".peer_map[].checked | fromdate | . >= $began and . <= now" "$M/status/$cid.json"
	grep -x "pinfs_checked_bytes_total $(json_value bytes "$M/ipfs/scrub")" "$M/health/pinfs.prom"
	[ "$(sed -n 's/^pinfs_oldest_check_age_seconds //p' "$M/health/pinfs.prom")" -le $((EPOCHSECONDS - began)) ]
}

@test "the web page says when a copy was checked, and which file is damaged" {
	command -v chromium >/dev/null || skip "chromium is not installed"
	pin_folder backups/photo.jpg
	timeout $((60 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/lib/browse.py" "$(api_url)" "$BATS_TEST_TMPDIR/chromium" <<-EOF
		open pins?cid=$cid
		wait cell not known
		run echo fast >"$M/ipfs/scrub"
		check document.querySelector('td.checked time')
		shots checked
		run grep -rlF "$BATS_TEST_NAME" "$R/blocks" | xargs truncate -s 5; echo fast >"$M/ipfs/scrub"
		wait The copy of backups/photo.jpg is damaged.
		shots damaged
		open overview
		wait Damaged blocks in Kubo
		shots damaged-overview
	EOF
}

@test "status/damaged names the pin, the block and the path, also after a restart" {
	pin_folder $'2024/two\nlines'
	[ ! -s "$M/status/damaged" ]
	grep -rlF "$BATS_TEST_NAME" "$R/blocks" | xargs truncate -s 5
	scrub
	scrub_says '.damaged == 1'
	wait_for 20 status_is "$cid" pin_error
	[ "$(cat "$M/status/damaged")" = "$cid $block 2024/two\\nlines" ]
	jq -e '.peer_map[] | has("checked") | not' "$M/status/$cid.json"
	grep -x 'pinfs_damaged_blocks 1' "$M/health/pinfs.prom"
	[ "$(grep -c status/damaged "$M/health/problems")" = 1 ]

	stage "An offline peer checks nothing, and knows the first bad block of each pin"
	pinfs_stop "$M"
	pinfs_start "$M" "$C" -o offline
	[ "$(cat "$M/status/damaged")" = "$cid $block 2024/two\\nlines" ]
	grep 'have damaged blocks.*status/damaged' "$M/health/problems"
}

@test "the line of a name in status/files names the collection that delays it" {
	local input=$BATS_TEST_TMPDIR/input adder
	mkfifo "$input"
	ipfs add -Q <"$input" >/dev/null 3>&- &
	adder=$!
	exec 5>"$input"
	head -c 30000000 /dev/urandom >&5 # Kubo is adding now, so the collection waits until the input ends.
	echo 1 >"$M/ipfs/gc"
	echo text >"$M/files/note"
	wait_for 20 grep -x 'note: .*; the Kubo of this peer is collecting garbage' "$M/status/files"
	exec 5>&-
	wait "$adder"
	wait_for 60 test ! -s "$M/status/files"
}

@test "the report about damaged blocks ends when their pins and the blocks are gone" {
	local way
	for way in unpin import reset; do
		stage "the pin leaves by $way"
		pin_folder "$way"
		grep -rlF "$BATS_TEST_NAME" "$R/blocks" | xargs truncate -s 5
		echo fast >"$M/ipfs/scrub"
		wait_for 20 status_is "$cid" pin_error
		grep '^damaged blocks' "$M/health/problems"
		case $way in
		unpin) rm "$M/pins/$cid.json" ;;
		import) echo '{"cid":"bafkqablimvwgy3y"}' >"$M/state/import" ;;
		reset) rm -r "$M/state" ;;
		esac
		find "$R/blocks" -name '*.data' -size 5c -delete
		wait_for 15 test ! -s "$M/health/problems"
		[ ! -s "$M/status/damaged" ]
		grep -x 'pinfs_damaged_blocks 0' "$M/health/pinfs.prom"
	done
}
