#!/usr/bin/env bats
# Blocks whose bytes have changed on the disk of a real Kubo: pinfs(1), DURABILITY.
# bats file_tags=asan
load lib/common
load lib/ipfs

setup_file() {
	journey_begin
	have_kubo || return 0
	timers disk_check=1s
	kubo_start
}

setup() {
	skip_without_kubo
	F=$M/files
	R=$BATS_FILE_TMPDIR/kubo
	export IPFS_PATH=$R
	daemon_fresh
}

# replace_in_blocks OLD NEW: changes the text in the files of Kubo's blocks.
replace_in_blocks() {
	grep -rlF "$1" "$R/blocks" | xargs sed -i "s/$1/$2/"
}

# restart: starts the peer again, with an empty cache.
restart() {
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
}

@test "a damaged block gives EIO and a line in health/problems, until it is right again" {
	local hash
	for hash in sha2-256 sha2-512 blake2b-256; do
		echo "{\"name\":\"$hash\"}" >"$M/pins/$(echo "intact $hash" | ipfs add -Q --hash "$hash").json"
	done
	replace_in_blocks 'intact ' 'broken '
	for hash in sha2-256 sha2-512 blake2b-256; do
		refused "Input/output error" cat "$F/$hash"
		why_says "is damaged"
	done
	grep 'damaged blocks in Kubo.*: 3, .*ipfs repo verify --heal' "$M/health/problems"
	replace_in_blocks 'broken ' 'intact '
	wait_for 10 fails grep 'damaged blocks' "$M/health/problems"
	wait_for 10 grep -x "intact sha2-512" "$F/sha2-512"
}

@test "a block with a hash function that pinfs does not know is read as it is" {
	echo '{"name":"other"}' >"$M/pins/$(echo "unknown function" | ipfs add -Q --hash blake3).json"
	[ "$(cat "$F/other")" = "unknown function" ]
}

@test "a damaged block is not used when a whole folder comes by Kubo's RPC" {
	local i
	mkdir "$BATS_TEST_TMPDIR/many"
	for i in $(seq 10 29); do
		echo "one of many $i" >"$BATS_TEST_TMPDIR/many/$i"
	done
	echo '{"name":"many"}' >"$M/pins/$(ipfs add -rQ --raw-leaves "$BATS_TEST_TMPDIR/many").json"
	replace_in_blocks 'one of many 20' 'one of many 99'
	unset IPFS_PATH
	restart
	run ! cat "$F"/many/*
	[ "$(grep -c '^one of many' <<<"$output")" = 19 ]
	[[ $output == *"many/20: Input/output error"* ]]
}

@test "no version is built on a damaged block, and the change stays in the log" {
	mkdir "$F/books"
	echo "balance 1000" >"$F/books/account"
	sync "$F/books"
	kubo_stop
	echo "paid 10" >>"$F/books/account"
	pinfs_stop "$M"
	replace_in_blocks 'balance 1000' 'balance 9000'
	kubo_start
	pinfs_start "$M" "$C"
	refused "Input/output error" sync "$F/books"
	grep 'books: not stored yet: .*is damaged' "$M/status/files"
	replace_in_blocks 'balance 9000' 'balance 1000'
	sync "$F/books"
	[ "$(ipfs cat "$(<"$F/books~stored")/account")" = $'balance 1000\npaid 10' ]
}

@test "a file that is written again does not count as stored while Kubo keeps its damaged block" {
	mkdir "$F/again"
	echo "from the backup" >"$BATS_TEST_TMPDIR/file"
	cp -p "$BATS_TEST_TMPDIR/file" "$F/again/file"
	sync "$F/again"
	replace_in_blocks 'from the backup' 'from the bottom'
	cp -p "$BATS_TEST_TMPDIR/file" "$F/again/copy"
	refused "Input/output error" sync "$F/again"
	ipfs repo verify --drop
	sync "$F/again"
	wait_for 10 fails grep 'damaged blocks' "$M/health/problems"
	[ "$(ipfs cat "$(<"$F/again~stored")/copy")" = "from the backup" ]
}

@test "the log replaces the empty blocks that a power failure has left of its upload" {
	echo "interrupted upload" >"$BATS_TEST_TMPDIR/file"
	mkdir "$F/power"
	cp -p "$BATS_TEST_TMPDIR/file" "$F/power/first"
	sync "$F/power"
	kubo_stop
	grep -rlF "interrupted upload" "$R/blocks" | xargs truncate -s 0
	rm "$F/power/first"
	cp -p "$BATS_TEST_TMPDIR/file" "$F/power/second"
	kubo_start
	wait_for 20 sync "$F/power"
	[ "$(ipfs cat "$(<"$F/power~stored")/second")" = "interrupted upload" ]
}

@test "a damaged block gives EIO also while Kubo is stopped, and on an offline peer" {
	echo '{"name":"cold"}' >"$M/pins/$(kubo_add "cold storage").json"
	replace_in_blocks 'cold storage' 'mild storage'
	kubo_stop
	refused "Input/output error" cat "$F/cold"
	pinfs_stop "$M"
	pinfs_start "$M" "$C" -o offline
	refused "Input/output error" cat "$F/cold"
	grep 'damaged blocks in Kubo' "$M/health/problems"
	kubo_start
}
