#!/usr/bin/env bats
# Three holders with a real Kubo each lose 100 random blocks each, and heal them with one scrub.
#
#   PINFS_SEED=N   chooses the blocks, and the kinds of damage (default: 1)
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/healing

# shellcheck disable=SC2034 # for the libraries
members=(1 2 3)

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2 3
}

setup() {
	skip_without_kubo
	D=$BATS_TEST_TMPDIR
	holders_init
	holders_start
}

teardown() {
	healing_log
}

# store_versions NAME: stores five versions of a folder, which share most blocks, and appends their CIDs to $pins.
store_versions() {
	local folder file version
	folder=$(files 1)/$1
	put "$folder" {1..12}/{a,b,c,d}:"$1"
	for file in "$folder"/*/*; do
		echo "${file#"$folder"}" >>"$file"
	done
	noise "$folder/film" 1500000
	for version in 1 2 3 4 5; do
		put "$folder" "$version/a:$1 changed $version" "new/$version:$1 new $version"
		[ "$version" != 3 ] || mv "$folder/12" "$folder/11/moved"
		pins+=("$(store "$1")")
		await_copies "${pins[-1]}"
	done
}

# add_tree NAME OPTION...: adds a folder with small blocks and several levels to the Kubo of host 1, and prints its CID.
# Kubo asks all nodes at once for a block below 1 KiB, so the leaves are larger.
add_tree() {
	noise "$D/$1/one" 60000
	noise "$D/$1/sub/two" 30000
	ipfs_on 1 add -rQ --pin=false --chunker=size-2000 --max-file-links=4 "${@:2}" "$D/$1"
}

# add_node CODEC CID...: stores a node with these links in the Kubo of host 1, and prints its CID.
add_node() {
	jq -n '{links: [$ARGS.positional[] | {"/": .}]}' --args "${@:2}" |
		kubo_on 1 "dag/put?store-codec=$1" -F file=@- | jq -r '.Cid."/"'
}

# add_nodes CODEC: stores two levels of nodes above two folders, and prints the CID of the root.
add_nodes() {
	add_node "$1" "$(add_node "$1" "$(add_tree "$1-a" --cid-version=1)")" "$(add_node "$1" "$(add_tree "$1-b")")"
}

# roles: prints each block of $pins with its role, for the plan.
roles() {
	printf 'root %s\n' "${pins[@]}"
	ipfs_on 1 refs --offline -r --edges "${pins[@]}" >"$D/edges"
	awk '{ print "inner", $1 }' "$D/edges"
	awk '{ print "leaf", $3 }' "$D/edges"
}

# is_whole N: whether the files of all blocks are intact on host N. Prints the bad ones.
is_whole() {
	cut -d ' ' -f 2 "$D/roles" | blocks check "$(repository "$1")"
}

@test "after one scrub on each of three holders with 100 damaged blocks each, every copy is whole" {
	local pins=() cid n garbage left=0

	stage "all hold folders with versions, and ordinary pins"
	store_versions photos
	store_versions letters
	for cid in "$(add_tree v0)" "$(add_tree raw --raw-leaves --cid-version=1)" "$(add_nodes dag-cbor)" "$(add_nodes dag-json)"; do
		touch "$(mnt 1)/pins/$cid.json"
		pins+=("$cid")
	done
	await_copies "${pins[@]}"
	roles | awk '!seen[$2]++' >"$D/roles"

	stage "each loses 100 blocks, by the seed ${PINFS_SEED:-1}"
	blocks plan "${PINFS_SEED:-1}" 100 3 <"$D/roles" >"$D/plan"
	for n in 1 2 3; do
		sed -n "s/^$n //p" "$D/plan" | blocks damage "$(repository "$n")"
		[ "$(is_whole "$n" | wc -l)" = 100 ]
	done

	stage "one scrub heals a holder, also while the others send wrong bytes"
	for n in 1 2 3; do
		scrub "$n"
		if [ "$(scrub_value "$n" damaged)" = 0 ]; then
			is_whole "$n"
			[ "$(scrub_value "$n" healed)" = 100 ]
			counts "$n" "${pins[@]}"
		else
			# Kubo chooses the holder that it asks, and can choose the damaged one until the scrub gives that block
			# up. That is rare, and the retry of the pin then heals it without any command.
			left=$((left + $(scrub_value "$n" damaged)))
			[ "$left" = 1 ]
			wait_for 120 is_whole "$n"
			wait_for 60 counts "$n" "${pins[@]}"
		fi
		wait_for 10 has_no_damage "$n"
	done

	stage "the quarantine has the bad files that were not empty, and disturbs no start, check or collection of Kubo"
	kubo_end 2
	host_kubo 2
	garbage=$(kubo_add 2 garbage)
	ipfs_on 2 repo verify >"$D/verified"
	ipfs_on 2 repo gc >"$D/collected"
	grep -F "$garbage" "$D/collected"
	[ "$(find "$(repository 2)/blocks/.damaged" -type f | wc -l)" = "$(grep -cE '^2 (flipped|truncated)' "$D/plan")" ]
	is_whole 2
}
