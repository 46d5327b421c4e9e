#!/usr/bin/env bats
# The automatic garbage collections of a lone holder: pinfs-tree(7), "Automatic collections".
load lib/common
load lib/http

setup_file() {
	journey_begin
	timers pin_retry=1s heal=1s
}

setup() {
	skip_without_kubo
	export IPFS_PATH=$BATS_FILE_TMPDIR/kubo
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	[ ! -e "$IPFS_PATH.pid" ] || kubo_kill9
	rm -rf "$C" "$M.log" "$IPFS_PATH"
	kubo_init
	touch "$IPFS_PATH/created-by-pinfs"
	pinfs_init "$C"
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	journey_log
	! mountpoint -q "$IPFS_PATH/blocks" || umount -l "$IPFS_PATH/blocks"
}

ipfs() {
	"$peers_bin/ipfs" "$@"
}

collections_are() {
	[ "$(grep -c 'collecting garbage' "$M.log")" = "$1" ]
}

kubo_collects() {
	kubo_rpc diag/cmds | jq -e 'any(.Active and .Command == "repo/gc")'
}

# start_near_the_limit BLOCKS: starts the peer with $garbage, and with pins that take 92 % of Kubo's limit. A collection
# of 300 blocks takes about a minute.
start_near_the_limit() {
	python3 "$BATS_TEST_DIRNAME/lib/many_links.py" . "$1"
	ipfs block put --cid-codec=dag-pb --pin ./*.pb >/dev/null
	rm ./*.pb
	ipfs config Datastore.StorageMax "$(($1 * 435))kB"
	kubo_start
	garbage=$(kubo_add garbage)
	pinfs_start "$M" "$C"
}

# kubo_start_online: starts a Kubo that searches for missing blocks, although it has no peers.
kubo_start_online() {
	"$peers_bin/ipfs" daemon >>"$BATS_FILE_TMPDIR/kubo.log" 2>&1 3>&- &
	echo $! >"$BATS_FILE_TMPDIR/kubo.pid"
	wait_for 30 kubo_rpc id
}

restart_without_the_record() {
	pinfs_stop "$M"
	rm "$(find "$C" -name last-collection)"
	pinfs_start "$M" "$C"
}

@test "a restart without changes causes no collection" {
	start_near_the_limit 3
	wait_for 60 grep -r '"gave_way":false' --include=last-collection "$C"
	fails kubo_has "$garbage"
	pinfs_stop "$M"
	kubo_stop
	kubo_start
	garbage=$(kubo_add unnoticed)
	pinfs_start "$M" "$C"
	wait_for 30 jq -e .up "$M/ipfs/id.json"
	stays 3 collections_are 1

	stage "without the record, as after an upgrade, a start collects"
	restart_without_the_record
	wait_for 60 fails kubo_has "$garbage"
}

@test "an early collection gives way, until somebody requests it" {
	start_near_the_limit 300
	wait_for 30 kubo_collects
	mkdir "$M/files/notes"
	echo milk >"$M/files/notes/list"
	sync "$M/files/notes"
	grep 'given way' "$M/ipfs/gc.result"
	kubo_has "$garbage"
	fails grep 'collection has failed' "$M/health/problems"

	stage "it gives way to content that is added over HTTP"
	restart_without_the_record
	wait_for 30 kubo_collects
	echo added | api POST /add -F file=@- | jq -e .cid
	grep 'given way' "$M/ipfs/gc.result"

	stage "a write to ipfs/gc makes it a requested one"
	wait_for 30 jq -e '.. | select(.pinned? >= 2)' "$M/status/summary"
	restart_without_the_record
	wait_for 30 kubo_collects
	refused "Device or resource busy" tee "$M/ipfs/gc" <<<1
	touch "$M/pins/$(cid_of waiting).json"
	wait_for 30 grep -E 'collecting garbage for ([5-9]|[0-9]{2,}) s' "$M/health/problems"

	stage "if Kubo dies, the problem names memory"
	kubo_kill9
	wait_for 30 grep 'collection has failed.*out of memory' "$M/health/problems"
}

@test "an urgent collection during which Kubo is killed is repeated when Kubo is back" {
	local root
	head -c 3000000 /dev/urandom >garbage
	garbage=$(ipfs add -Q --pin=false garbage)
	ipfs config Datastore.StorageMax 3MB
	kubo_start_online
	# The collection waits for another program, which pins content that nobody has.
	root=$(jq -n --arg cid "$(cid_of "which nobody has")" '{link: {"/": $cid}}' | ipfs dag put)
	kubo_rpc "pin/add?arg=$root&progress=true" -N >progress 3>&- &
	wait_for 10 grep Progress progress
	pinfs_start "$M" "$C"
	wait_for 30 kubo_collects
	kubo_kill9
	wait_for 30 jq -e '.peer_map[].error' "$M/ipfs/gc.result"
	kubo_start
	wait_for 30 fails kubo_has "$garbage"
	wait_for 30 jq -e '.peer_map[] | .error == null and .running == null' "$M/ipfs/gc.result"
	fails grep 'collection has failed' "$M/health/problems"
}

@test "a collection that reaches repogc_timeout is a problem that names it" {
	config_set "$C" '.ipfs_connector.ipfshttp.repogc_timeout = "1s"'
	start_near_the_limit 100
	wait_for 30 grep 'collection has failed.*raise .*repogc_timeout' "$M/health/problems"
	echo collection_failed >"$M/health/dismiss"
	fails grep repogc_timeout "$M/health/problems"
}

# start_with_few_inodes: gives Kubo's blocks a disk with one inode for each 16 KiB, as ext4 has by default.
start_with_few_inodes() {
	mv "$IPFS_PATH/blocks" .
	mkdir "$IPFS_PATH/blocks"
	mount -t tmpfs -o size=64m,nr_inodes=4096 none "$IPFS_PATH/blocks"
	cp -a blocks "$IPFS_PATH/"
	kubo_start
	pinfs_start "$M" "$C"
}

# small_files FOLDER N
small_files() {
	mkdir "$1"
	head -c "$2"00 /dev/urandom | split -a 3 -b 100 - "$1/"
}

# bats test_tags=root
@test "garbage that takes the inodes is collected" {
	start_with_few_inodes
	small_files old 1700
	small_files new 1700
	garbage=$(ipfs add -rQ --cid-version=1 --pin=false old)
	cp -r new "$M/files/"
	wait_for 90 sync "$M/files/new"
	fails kubo_has "$garbage"
	diff -r new "$M/files/new"
}

# bats test_tags=root
@test "messages about a lack of room name inodes if those are short" {
	start_with_few_inodes
	small_files "$IPFS_PATH/blocks/.other" 3800
	touch "$M/pins/$(cid_of absent).json"
	wait_for 30 grep 'not enough space.*inodes' "$M/health/problems"
	mkdir "$M/files/notes"
	echo milk >"$M/files/notes/list"
	wait_for 60 grep 'notes.*inodes' "$M/health/problems"
	rm -r "$IPFS_PATH/blocks/.other"
	wait_for 60 sync "$M/files/notes"
}

# bats test_tags=extended
@test "an automatic collection stops at a missing block, and works when the copy is checked" {
	kubo_start
	pinfs_start "$M" "$C"
	mkdir "$M/files/films"
	{ head -c 2M /dev/urandom && echo the-last-leaf; } >"$M/files/films/film"
	sync "$M/files/films"
	pinfs_stop "$M"
	kubo_stop
	rm "$(grep -rlF the-last-leaf "$IPFS_PATH/blocks")"
	ipfs config Datastore.StorageMax "$(ipfs repo stat --enc=json | jq '.RepoSize * 1.08 | floor')B"
	kubo_start
	garbage=$(kubo_add garbage)
	pinfs_start "$M" "$C"
	wait_for 30 jq -e '.peer_map[].error | test("could not retrieve links")' "$M/ipfs/gc.result"
	wait_for 120 fails kubo_has "$garbage"
	grep ' film$' "$M/status/damaged"
}
