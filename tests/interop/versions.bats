#!/usr/bin/env bats
# The versions of files/ on two hosts with a real Kubo each: a laptop (host 2) that leaves, and a server (host 1).
# bats file_tags=root,long
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_kubo || return 0
	two_hosts
}

setup() {
	skip_without_kubo
	SERVER=$(mnt 1)
	LAPTOP=$(mnt 2)
	D=$BATS_TEST_TMPDIR
}

# shows PATH TEXT: whether the file has this text.
shows() {
	[ "$(timeout 5 cat "$1")" = "$2" ]
}

is_stored() {
	[ ! -s "$1/status/files" ]
}

# share NAME: stores a folder on the server, waits until both hosts have it, and leaves its CID in $first.
share() {
	mkdir "$SERVER/files/$1"
	echo first >"$SERVER/files/$1/text"
	sync "$SERVER/files/$1"
	first=$(pin_named "$1" "$SERVER")
	wait_for 60 is_stored "$SERVER"
	wait_for 20 status_is "$first" pinned "$LAPTOP"
}

# expire CID: ends the pin now.
expire() {
	let_expire "$SERVER/pins/$1.json"
	wait_for 30 fails ours_has 1 "$1"
}

# change_unseen NAME...: changes the folders on the laptop, and stops its Kubo before that of the server has
# fetched anything.
change_unseen() {
	local name
	kill -STOP "$(cat "$BATS_FILE_TMPDIR/kubo1.pid")"
	for name in "$@"; do
		echo "second $name" >"$LAPTOP/files/$name/text"
		sync "$LAPTOP/files/$name"
		wait_for 20 ours_has 1 "$(pin_named "$name" "$LAPTOP")"
	done
	stop_pid "$(cat "$BATS_FILE_TMPDIR/kubo2.pid")"
	kill -CONT "$(cat "$BATS_FILE_TMPDIR/kubo1.pid")"
}

@test "a holder keeps and shows its last complete version until it has a later one, the name is removed, or it is released" {
	local -A cids
	for name in family removed released; do
		share "$name"
		cids[$name]=$first
	done
	change_unseen family removed released
	# The laptop is still up, but no block arrives.
	[ "$(timeout $((30 * PINFS_SLOW)) cat "$SERVER/files/family/text")" = first ]
	pinfs_stop "$LAPTOP"
	grep 'files/family is stored, but no other peer has its last version yet' "$LAPTOP.log"
	wait_for 30 shows "$SERVER/files/removed/text" first

	for cid in "${cids[@]}"; do
		expire "$cid"
		grep -x "$cid" "$SERVER/ipfs/kept"
	done
	echo "${cids[released]}" >"$SERVER/ipfs/release"
	wait_for 60 fails kubo_pins 1 "${cids[released]}"
	pinfs_stop "$SERVER"
	ours_start 1
	kubo_on 1 repo/gc >"$D/collected"
	wait_for 30 shows "$SERVER/files/family/text" first
	rm -r "$SERVER/files/removed"
	sync "$SERVER/files/"
	[ ! -e "$SERVER/files/removed" ]
	kubo_pins 1 "${cids[family]}"

	host_kubo 2
	ours_start 2
	wait_for 90 shows "$SERVER/files/family/text" "second family"
	wait_for 60 fails grep . "$SERVER/ipfs/kept"
	for name in family removed; do
		echo "${cids[$name]}" >"$SERVER/ipfs/release" # Only its record keeps it now.
		wait_for 60 fails kubo_pins 1 "${cids[$name]}"
	done
	[ ! -e "$SERVER/files/removed" ]
	[ "$(cat "$SERVER/files/removed~versions/"*/text | tail -n 1)" = "second removed" ]
}

@test "a holder keeps its last complete version of a folder that was moved, until it has the new place" {
	local -A cids
	for name in renamed packed; do
		share "$name"
		cids[$name]=$first
	done
	kill -STOP "$(cat "$BATS_FILE_TMPDIR/kubo1.pid")"
	for name in renamed packed; do
		echo "second $name" >"$LAPTOP/files/$name/text"
		sync "$LAPTOP/files/$name"
		echo "third $name" >"$LAPTOP/files/$name/text"
		sync "$LAPTOP/files/$name"
	done
	mkdir "$LAPTOP/files/box"
	mv "$LAPTOP/files/renamed" "$LAPTOP/files/new name"
	mv "$LAPTOP/files/packed" "$LAPTOP/files/box/"
	sync "$LAPTOP/files/"
	wait_for 20 cmp "$LAPTOP/state/export" "$SERVER/state/export"
	stop_pid "$(cat "$BATS_FILE_TMPDIR/kubo2.pid")"
	kill -CONT "$(cat "$BATS_FILE_TMPDIR/kubo1.pid")"
	for cid in "${cids[@]}"; do
		expire "$cid"
	done
	for cid in "${cids[@]}"; do
		stays 2 grep -x "$cid" "$SERVER/ipfs/kept"
	done
	host_kubo 2
	wait_for 90 shows "$SERVER/files/box/packed/text" "third packed"
	wait_for 90 test ! -s "$SERVER/ipfs/kept"
}

server_is_down() {
	jq -e --arg id "$(peer_id 1)" 'all(.[]; .peer != $id)' "$LAPTOP/health/metrics/ping.json"
}

# hours_left CID MNT: prints for how many hours the pin stays, or "ever".
hours_left() {
	jq -r '.expire_at | if startswith("0001") then "ever" else (fromdate - now) / 3600 | round end' "$2/pins/$1.json"
}

stays_a_week() {
	[ "$(hours_left "$1" "$SERVER") $(hours_left "$1" "$LAPTOP")" = "168 168" ]
}

@test "a laptop that is offline says what only it has, and leaves the counting of time to the cluster" {
	share thesis
	host_unplug 2
	wait_for 30 server_is_down
	pinfs_stop "$LAPTOP"
	ours_start 2
	echo second >"$LAPTOP/files/thesis/text"
	sync "$LAPTOP/files/thesis"
	wait_for 20 grep -x 'thesis: stored on this peer, but no other peer has it yet' "$LAPTOP/status/files"
	grep -x '1/2 .* thesis' "$LAPTOP/status/copies"
	grep -x 'pinfs_files_unshared 1' "$LAPTOP/health/pinfs.prom"
	[ "$(hours_left "$first" "$LAPTOP")" = ever ]
	host_plug 2
	wait_for 90 is_stored "$LAPTOP"
	shows "$SERVER/files/thesis/text" second
	wait_for 30 stays_a_week "$first"
}

@test "a stop waits until another member has what was just written" {
	mkdir "$LAPTOP/files/report"
	echo first >"$LAPTOP/files/report/text"
	pinfs_stop "$LAPTOP"
	stop_pid "$(cat "$BATS_FILE_TMPDIR/kubo2.pid")"
	# A slow machine may miss the deadline, but never silently.
	shows "$SERVER/files/report/text" first || grep 'warn.*files/report' "$LAPTOP.log"
}
