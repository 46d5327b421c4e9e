#!/usr/bin/env bats
# files/ on a member that does not hold the content: host 1 has pinned it, host 2 reads it.
# bats file_tags=root,brief
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_kubo || return 0
	export IPFS_PATH=$BATS_FILE_TMPDIR/kubo2 # host 2 also reads the files of its Kubo, as with ./run
	two_hosts
	content
}

setup() {
	skip_without_kubo
	F=$(mnt 2)/files
}

# shellcheck disable=SC2154 # set by common.bash
ipfs_1() {
	on 1 env IPFS_PATH="$BATS_FILE_TMPDIR/kubo1" "$peers_bin/ipfs" "$@"
}

content() {
	local cid dir=$BATS_FILE_TMPDIR/site
	mkdir -p "$dir/photos"
	echo '<html>' >"$dir/index.html"
	head -c 20000000 /dev/urandom >"$dir/film"
	head -c 100000 /dev/urandom >"$dir/photos/1.jpg"
	cid=$(ipfs_1 add -r -Q "$dir")
	jq -nc --arg peer "$(peer_id 1)" '{name: "site", replication_factor_min: 1, replication_factor_max: 1,
		user_allocations: [$peer]}' >"$(mnt 1)/pins/$cid.json"
	wait_for 20 test -e "$(mnt 2)/pins/$cid.json"
}

repo_size() {
	kubo_on 2 repo/stat | jq .RepoSize
}

@test "a member shows the files that another one holds, and transfers only what is read" {
	local before after
	before=$(repo_size)
	[ "$(ls "$F/site")" = $'film\nindex.html\nphotos' ]
	[ "$(cat "$F/site/index.html")" = '<html>' ]
	tail -c 1000 "$F/site/film" | cmp - <(tail -c 1000 "$BATS_FILE_TMPDIR/site/film")
	after=$(repo_size)
	[ $((after - before)) -lt 2000000 ]
	diff -r "$F/site/" "$BATS_FILE_TMPDIR/site"
}

@test "a member reads and pins a folder with an empty file, whatever its hash function" {
	local cid
	mkdir "$BATS_TEST_TMPDIR/module"
	: >"$BATS_TEST_TMPDIR/module/__init__.py"
	cid=$(ipfs_1 add -r -Q --hash=blake3 "$BATS_TEST_TMPDIR/module")
	echo '{"name":"module"}' >"$(mnt 2)/pins/$cid.json"
	diff -r "$F/module/" "$BATS_TEST_TMPDIR/module"
	wait_for 30 grep "^2/2 $cid" "$(mnt 2)/status/copies"
}

# pin_missing NAME: pins a CID that no node has.
pin_missing() {
	jq -nc --arg name "$1" '{$name}' >"$(mnt 2)/pins/$(cid_of "missing $1").json"
}

@test "a listing shows pins that no member has, and a read of them fails with the reason" {
	for i in 1 2 3 4 5 6 7 8; do
		pin_missing "lost $i"
	done
	timeout $((3 * PINFS_SLOW)) ls -l "$F/" >"$BATS_TEST_TMPDIR/list"
	[ "$(grep -c lost "$BATS_TEST_TMPDIR/list")" = 8 ]
	grep -E '^d.* site$' "$BATS_TEST_TMPDIR/list"
	run timeout $((30 * PINFS_SLOW)) cat "$F/lost 1"
	[ "$status" = 1 ]
	[[ $output == *"Connection timed out"* ]]
	grep -F 'files/lost 1: Connection timed out: no reachable IPFS node has the block' "$(mnt 2)/why"
}

@test "an append waits for missing content, and begins at its real end" {
	local writer
	pin_missing log
	[ -f "$F/log" ]
	sh -c 'echo " and more" >>"$1"' sh "$F/log" 3>&- &
	writer=$!
	wait_for 5 runs "$writer" sh
	printf 'missing log' | ipfs_1 add -Q --cid-version=1
	wait "$writer"
	[ "$(cat "$F/log")" = "missing log and more" ]
}

@test "a program that waits for missing content ends when it is told to, and delays nobody" {
	local readers=() i
	pin_missing waits
	# The kernel does not know this name yet, so it needs a lookup in the folder in which the readers wait.
	echo '{"name":"not read yet"}' >"$(mnt 2)/pins/$(kubo_add 2 text).json"
	for i in $(seq 30); do
		cat "$F/waits" 2>/dev/null 3>&- &
		readers+=($!)
	done
	wait_for 5 runs "${readers[-1]}" cat
	timeout $((2 * PINFS_SLOW)) cat "$(mnt 2)/README" "$F/site/index.html" "$F/not read yet"
	for i in "${readers[@]}"; do
		alive "$i"
		kill -INT "$i" || true
		kill "$i"
	done
	for i in "${readers[@]}"; do
		wait_for 2 gone "$i"
	done
}

@test "an unmount and a stop do not wait for missing content" {
	pin_missing stop
	cat "$F/stop" 2>/dev/null 3>&- &
	wait_for 5 runs $! cat
	reader=$!
	pid=$(pid_of "$(mnt 2)")
	kill "$pid"
	wait_for 4 gone "$pid"
	wait_for 2 gone "$reader"
	ours_start 2
	[ "$(cat "$F/site/index.html")" = '<html>' ]
}
