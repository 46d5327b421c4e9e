#!/usr/bin/env bats
# CAR files that are uploaded in parts. Each test has new peers on two hosts with a real Kubo each.
# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # what the libraries set and use
# bats file_tags=root
load ../bats/lib/common
load ../bats/lib/archive
load lib/hosts
load lib/merge
load lib/healing
load lib/restoring

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
}

setup() {
	restoring_setup
	options=
}

teardown() {
	restoring_log
}

# add_part N LEAVES FROM TO [rootless]: uploads a part (see car-part.py) to host N with $options, and sets $root.
add_part() {
	python3 -S "$project/tests/bats/lib/car-part.py" "${@:2}" >"$D/part.car"
	root=$(rest "$1" "add?format=car&$options" -F "file=@$D/part.car" | jq -er .cid)
}

# has_pins N COUNT: whether the Kubo of host N has so many pins.
has_pins() {
	[ "$(pins_in_kubo "$1" | wc -l)" = "$2" ]
}

@test "the parts of a split CAR file stay until the pin is complete or removed" {
	members=(1)
	holders_start
	add_part 1 4 1 1
	removed=$root
	add_part 1 3 3 3 rootless
	blocks=("$(cid_of "leaf 1 of 4")" "$(cid_of "leaf 3 of 3")")
	kubo_on 1 repo/gc
	has_blocks 1 "${blocks[@]}"

	stage "pinfs is killed, and Kubo loses its pins"
	pinfs_kill9 "$M"
	kubo_end 1
	rm -r "$(repository 1)/datastore"
	host_kubo 1
	holders_start
	collects 1
	has_blocks 1 "${blocks[@]}"
	[ "$(find "$M/status/" -maxdepth 1 -name 'baf*' | wc -l)" = 2 ]
	echo kubo_lost_pins >"$M/health/dismiss"

	stage "one pin is removed, and the other one is written anew and completed"
	rm "$M/pins/$removed.json" "$M/pins/$root.json"
	touch "$M/pins/$root.json"
	wait_for 30 has_pins 1 1
	collects 1
	fails has_blocks 1 "${blocks[0]}"
	add_part 1 3 1 2
	await_copies "$root"
	wait_for 30 has_only_pins 1
}

@test "the parts of a pin for other peers stay until these have all of it, and also end with unpin_disable" {
	config_set "$(cfg 1)" '.ipfs_connector.ipfshttp.unpin_disable = true'
	cluster_start
	options="replication-min=1&replication-max=1&user-allocations=$(peer_id 2)"
	wait_for 30 add_part 1 3 3 3 rootless
	waiting=$root
	add_part 1 2 1 1
	add_part 2 2 2 2
	wait_for 20 counts 2 "$root"
	wait_for 30 has_pins 1 1
	collects 1
	fails has_blocks 1 "$root"
	add_part 2 3 1 2
	wait_for 20 counts 2 "$waiting"
	wait_for 30 has_pins 1 0
	wait_for 30 has_only_pins 2
	[ "$(find "$M/status/" -maxdepth 1 -name 'baf*' | wc -l)" = 2 ]
}

@test "in a repository that pinfs has not created, a collection deletes the parts" {
	members=(1)
	rm "$(repository 1)/created-by-pinfs"
	holders_start
	add_part 1 3 1 1
	wait_for 30 has_pins 1 0
	collects 1
	fails has_blocks 1 "$root"
}

# bats test_tags=extended
@test "a part whose guard has lost a block does not stop collections" {
	members=(1)
	holders_start
	add_part 1 3 1 1
	guard=$(pins_in_kubo 1)
	add_part 1 3 2 2
	lose_blocks "$guard"
	wait_for 30 collects 1
	has_blocks 1 "$root" "$(cid_of "leaf 2 of 3")"
	rm "$M/pins/$root.json"
	wait_for 30 has_pins 1 0
}
