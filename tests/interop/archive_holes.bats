#!/usr/bin/env bats
# Saves, restores and heals copies with holes. Each test has new peers on two hosts with a real Kubo each.
# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # what the libraries set and use
# bats file_tags=root,asan
load ../bats/lib/common
load ../bats/lib/archive
load lib/hosts
load lib/merge
load lib/healing
load lib/restoring

setup_file() {
	journey_begin
	have_kubo || return 0
	timers heal=1s archive_retry=200ms
	kubo_hosts 1 2
}

setup() {
	restoring_setup
}

teardown() {
	restoring_log
}

# save_photos: stores a folder as the version $first, and saves it.
save_photos() {
	put "$F1/photos" leaf:one inner/below:two intact:three
	first=$(store photos)
	leaf=$(block_at "$first/leaf") inner=$(block_at "$first/inner") below=$(block_at "$first/inner/below")
	save_all
}

# kubo_reads N PATH TEXT: whether the Kubo of host N has that file.
kubo_reads() {
	[ "$(kubo_on "$1" "cat?offline=true&arg=$2")" = "$3" ]
}

@test "a save has all around the holes, its restore gives a working folder, and heal fills them" {
	members=(1)
	timers archive_patience=10m # A save must not wait for lost blocks.
	holders_start
	save_photos
	change 1 photos inner/new:four later:five
	second=$(store photos)
	await_copies "$second"
	new=$(block_at "$second/inner/new")
	damage 1 missing "$new"
	lose_blocks "$leaf" "$inner"
	wait_for 30 has_holes 1 "$first" leaf inner
	wait_for 30 has_holes 1 "$second" leaf new
	wait_for 30 grep -i "no machine has" "$M/health/problems"
	around=$(archive_folder around)
	refused "Input/output error" archive_do save "$around"
	lists_missing "$first" "$second"
	why_says "no machine has all of '"

	stage "a new machine has the same holes"
	lose_all
	holders_start
	refused "Input/output error" archive_do restore "$around"
	lists_missing "$first" "$second"
	has_holes 1 "$first" leaf inner
	has_holes 1 "$second" leaf new
	wait_for 30 collects 1
	kubo_reads 1 "$first/intact" three
	[ "$(cat "$F1"/photos/{intact,later,inner/below} | xargs)" = "three five two" ]
	change 1 photos latest:six
	third=$(store photos)

	stage "after a restart, an older archive fills all holes but one"
	pinfs_stop "$M"
	holders_start
	refused "Input/output error" archive_do heal "$B"
	lists_missing "$second" "$third"
	counts 1 "$first"
	has_holes 1 "$third" new
	wait_for 30 collects 1
	kubo_reads 1 "$third/leaf" one
}

@test "heal fills a version that has left the pinset, with the blocks below a hole, or lists it" {
	members=(1)
	holders_start
	pin_noise other 100
	wait_for 30 is_complete
	older=$(archive_folder older)
	archive_do save "$older"
	save_photos
	rm "$M/pins/$first.json"
	wait_for 30 test ! -e "$M/status/$first.json"
	lose_blocks "$inner" "$below"
	wait_for 30 has_holes 1 "$first" inner
	refused "Input/output error" archive_do heal "$older"
	lists_missing "$first"
	why_says "'photos'"

	archive_do heal "$B"
	kubo_pins 1 "$first"
	kubo_reads 1 "$first/inner/below" two
	wait_for 30 has_no_damage 1
	wait_for 30 has_only_pins 1 "$first"
}

# bats test_tags=extended
@test "a peer without copies restores, saves and heals a version with holes that its holder never had" {
	members=(1)
	timers archive_patience=2s
	holders_start
	save_photos
	lose_blocks "$inner"
	around=$(archive_folder around)
	refused "Input/output error" archive_do save "$around"
	members=(1 2)
	lose_all
	config_set "$(cfg 1)" '.fuse.on_demand = true'
	cluster_start
	refused "Input/output error" archive_do restore "$around"
	has_holes 2 "$first" inner
	wait_for 30 has_only_pins 1
	empty_kubo 1

	again=$(archive_folder again)
	refused "Input/output error" archive_do save "$again"
	grep -r three "$again/packs"
	archive_do heal "$B"
	counts 2 "$first"
	kubo_reads 2 "$first/inner/below" two
}

# bats test_tags=extended
@test "versions with holes reach their holder, although a small peer has collected their blocks meanwhile" {
	members=(1)
	timers archive_patience=2s
	holders_start
	noise "$F1/photos/film" 10000000
	cp "$F1/photos/film" "$D/film"
	put "$F1/photos" leaf:one
	for i in 1 2 3 4 5 6 7 8; do
		change 1 photos "text:$i"
	done
	last=$(store photos)
	pin_noise other 10000000
	wait_for 30 is_complete
	lose_blocks "$(block_at "$last/leaf")"
	refused "Input/output error" archive_do save "$B"
	members=(1 2)
	lose_all
	kubo_on 1 'config?arg=Datastore.StorageMax&arg=5MB'
	config_set "$(cfg 1)" '.fuse.on_demand = true'
	cluster_start
	while [ ! -e "$D/restored" ]; do kubo_on 1 repo/gc >/dev/null && sleep 0.5; done 3>&- &
	archive_do restore "$B" || true
	touch "$D/restored"
	wait $!
	archive_is incomplete
	for cid in $(jq -r '.missing[].cid' "$M/archive/result"); do
		has_holes 2 "$cid" leaf
	done
	kubo_holds 2 "$last/film" film
}
