#!/usr/bin/env bats
# Programs that do not know stamps read and change folders that have them. Hosts 1 and 2 run this build, and host 3 runs
# ipfs-cluster-service. Each has a real Kubo.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_peers || return 0
	kubo_hosts 1 2 3
	ours_init 1 "$connect_soon"
	ours_init 2 "$connect_soon"
	go_init 3 "$connect_soon"
	peers_know 2 1
	peers_know 3 1 2
	ours_start 1
	ours_start 2
	go_start 3
}

setup() {
	skip_without_go
	D=$BATS_TEST_TMPDIR
	host_plug 1
	wait_for 60 are_connected 1 2
	wait_for 60 kubo_meets 3
}

# stamped_folder NAME: makes a folder in which two members have changed the root, a small and a sharded subfolder. Leaves
# its CID in $cid, and the same files in $D/expected.
stamped_folder() {
	local n long
	printf -v long %0230d 0
	mkdir -p "$D/expected/many"
	(cd "$D/expected/many" && touch -d 2026-01-01 "$long"{1..1100})
	put "$D/expected" small/first:0
	ln -s small/first "$D/expected/link"
	cp -a "$D/expected" "$(files 1)/$1"
	sync "$(files 1)/$1"
	wait_for 60 is_settled "$1" 1 2
	for n in 1 2; do
		put "$(files "$n")/$1" {.,small,many}/"from$n:$n"
		put "$D/expected" {.,small,many}/"from$n:$n"
	done
	sync "$(files 1)/$1" "$(files 2)/$1"
	wait_for 60 diff -r "$D/expected" "$(files 1)/$1"
	wait_for 60 is_settled "$1" 1 2
	cid=$(present 1 "$1" .cid)
	[ "$(present 1 "$1" '.metadata | has("pinfs.version")')" = true ]
	# The UnixFS data of a shard begins with the bytes 8 and 5.
	kubo_on 1 "dag/get?arg=/ipfs/$cid/many" | jq -e '.Data["/"].bytes | test("^CA[U-X]")'
}

go_has_pinned() {
	rest 3 "pins/$1?local=true" | jq -e '[.peer_map[].status] == ["pinned"]'
}

gateway() {
	on 3 curl -sfL -m $((20 * PINFS_SLOW)) "http://127.0.0.1:5002/ipfs/$1"
}

@test "a Go peer pins a folder with stamps, and Kubo and its gateway read it, also where it is sharded" {
	stamped_folder public
	wait_for 60 go_has_pinned "$cid"
	ipfs_on 3 get -o "$D/got" "$cid"
	diff -r --no-dereference "$D/expected" "$D/got"
	diff <(ls "$D/expected/many") <(ipfs_on 3 ls "$cid/many" | awk '{ print $NF }' | sort)
	[ "$(gateway "$cid/from1")$(gateway "$cid/small/from2")$(gateway "$cid/many/from1")" = 121 ]
	gateway "$cid/many/" >"$D/listing"
	grep -q from2 "$D/listing"
}

@test "if a Go peer updates the pin of a folder while a member changes it, both versions stay, and health/problems says so" {
	local old new n
	share updated text:old
	old=$(present 1 updated .cid)
	wait_for 60 go_has_pinned "$old"
	host_unplug 1
	change 1 updated ours:new
	ipfs_on 3 files cp "/ipfs/$old" /updated
	echo new | ipfs_on 3 files write --create /updated/theirs
	new=$(ipfs_on 3 files stat --hash /updated)
	ctl 3 pin update --no-status "$old" "$new"
	host_plug 1
	wait_for 60 has_versions 2 updated 1 2
	merge_another witness
	has_versions 2 updated 1 2
	for n in 1 2; do
		wait_for 30 one_has "$n" updated text:old ours:new
		wait_for 30 one_has "$n" updated text:old theirs:new
		wait_for 20 reports "$n" updated
	done
}
