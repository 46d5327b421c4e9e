#!/usr/bin/env bats
# Garbage collections beside copies with holes. Each test has a new peer with a real Kubo.
# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # what the libraries set and use
# bats file_tags=root
load ../bats/lib/common
load ../bats/lib/archive
load lib/hosts
load lib/merge
load lib/healing
load lib/restoring

members=(1)

setup_file() {
	journey_begin
	have_kubo || return 0
	timers heal=1s
	kubo_hosts 1
}

setup() {
	restoring_setup
}

teardown() {
	restoring_log
}

# add_tree: adds a folder with a file and a subfolder to Kubo, and sets $root and the CIDs of its blocks.
add_tree() {
	noise "$D/tree/leaf" 1000
	noise "$D/tree/inner/below" 1000
	read -r below leaf inner root < <(ipfs_on 1 add -rq --cid-version 1 --pin=false "$D/tree" | xargs)
}

pin_tree() {
	add_tree
	touch "$M/pins/$root.json"
	await_copies "$root"
}

# fill_kubo PERCENT: adds $garbage, and sets the limit of Kubo so that it is that full. pinfs reads both at its start.
fill_kubo() {
	local size
	pinfs_stop "$M"
	garbage=$(add_noise "garbage$RANDOM" 4000000)
	size=$(kubo_on 1 repo/stat | jq .RepoSize)
	kubo_on 1 "config?arg=Datastore.StorageMax&arg=$((size * 100 / $1))B"
	holders_start
}

is_collected() {
	! has_blocks 1 "$garbage"
}

@test "a hole in an ordinary pin does not stop collections in a repository that pinfs has created" {
	holders_start
	pin_tree
	lose_blocks "$inner"
	wait_for 30 has_holes 1 "$root" inner
	wait_for 30 collects 1
	has_blocks 1 "$root" "$leaf"
	fails counts 1 "$root"

	stage "the pin heals when its content returns"
	add_tree
	touch "$M/pins/$root.json"
	await_copies "$root"
	kubo_pins 1 "$root"
	wait_for 30 has_only_pins 1
}

@test "in other repositories, an ordinary pin with a hole stays as it is" {
	rm "$(repository 1)/created-by-pinfs"
	holders_start
	pin_tree
	lose_blocks "$inner"
	wait_for 30 has_holes 1 "$root" inner
	fails collects 1
	[ "$(pins_in_kubo 1)" = "$root" ]
	has_blocks 1 "$leaf" "$below"
}

@test "with unpin_disable, a copy with a hole keeps its pin, and the report says how to collect" {
	config_set "$(cfg 1)" '.ipfs_connector.ipfshttp.unpin_disable = true'
	holders_start
	pin_tree
	lose_blocks "$inner"
	wait_for 30 has_holes 1 "$root" inner
	fails collects 1
	[ "$(pins_in_kubo 1)" = "$root" ]
	wait_for 30 grep "With unpin_disable.*start pinfs without that setting" "$M/health/problems"
	pinfs_stop "$M"
	config_set "$(cfg 1)" '.ipfs_connector.ipfshttp.unpin_disable = false'
	holders_start
	wait_for 30 collects 1
	has_blocks 1 "$root" "$leaf"
}

@test "a missing leaf delays no automatic collection, and a block with links does until it heals" {
	holders_start
	pin_tree
	lose_blocks "$leaf"
	wait_for 30 has_holes 1 "$root" leaf
	fill_kubo 93
	wait_for 30 is_collected
	has_blocks 1 "$root" "$inner" "$below"

	stage "a block with links is missing too"
	kubo_on 1 "block/get?arg=$inner" >"$D/block"
	lose_blocks "$inner"
	wait_for 30 has_holes 1 "$root" leaf inner
	fill_kubo 93
	stays 2 has_blocks 1 "$garbage"
	kubo_on 1 block/put -F "file=@$D/block"
	touch "$M/pins/$root.json"
	wait_for 30 is_collected
	has_blocks 1 "$root" "$inner" "$below"
}

@test "small files that are deleted or truncated delay no automatic collection" {
	holders_start
	share photos deleted:one truncated:two other:three
	root=$(store photos)
	await_copies "$root"
	truncate -s 5 "$(blocks file "$(repository 1)" "$(block_at "$root/truncated")")"
	lose_blocks "$(block_at "$root/deleted")"
	wait_for 30 has_holes 1 "$root" deleted truncated
	fill_kubo 93
	wait_for 30 is_collected
	[ "$(kubo_on 1 "cat?offline=true&arg=$root/other")" = three ]
}

@test "a pin with a hole is protected again after Kubo has lost it, whatever its hash function" {
	local option pin roots=() others=()
	holders_start
	for option in --hash=blake3 --hash=blake2b-240 "--inline --inline-limit=127"; do
		noise "$D/tree${#roots[@]}/leaf" $((1000 + ${#roots[@]}))
		noise "$D/tree${#roots[@]}/other" 2000
		# shellcheck disable=SC2086 # several options
		read -r leaf below root < <(ipfs_on 1 add -rq --cid-version 1 $option --pin=false "$D/tree${#roots[@]}" | xargs)
		roots+=("$root") others+=("$below")
		touch "$M/pins/$root.json"
		await_copies "$root"
		lose_blocks "$leaf"
		wait_for 30 has_holes 1 "$root" leaf
	done
	wait_for 30 collects 1
	for pin in $(pins_in_kubo 1); do
		kubo_on 1 "pin/rm?arg=$pin"
	done
	wait_for 30 collects 1
	has_blocks 1 "${roots[@]}" "${others[@]}"
}

@test "an ordinary pin that an archive restores with a hole does not stop collections" {
	timers archive_patience=1s archive_retry=200ms
	holders_start
	pin_tree
	lose_blocks "$inner"
	wait_for 30 has_holes 1 "$root" inner
	around=$(archive_folder around)
	refused "Input/output error" archive_do save "$around"
	lose_all
	holders_start
	refused "Input/output error" archive_do restore "$around"
	[ -e "$M/pins/$root.json" ]
	collects 1
}

@test "automatic collections wait for a block with links until its path is removed, or room runs out" {
	holders_start
	share photos first/a:one second/b:two other:three
	root=$(store photos)
	await_copies "$root"
	below=$(block_at "$root/first/a")
	lose_blocks "$(block_at "$root/first")"
	wait_for 30 has_holes 1 "$root" first
	fill_kubo 93
	stays 2 has_blocks 1 "$garbage" "$below"
	rm -r "$F1/photos/first"
	root=$(store photos)
	wait_for 30 is_collected

	stage "room runs out"
	await_copies "$root"
	lose_blocks "$(block_at "$root/second")"
	wait_for 30 has_holes 1 "$root" second
	fill_kubo 110
	wait_for 30 is_collected
	[ "$(kubo_on 1 "cat?offline=true&arg=$root/other")" = three ]
}
