#!/usr/bin/env bats
# crdt.batching: acknowledged changes are durable and visible before they are sent to other peers in a delta.
# bats file_tags=btrfs-release
load lib/common

setup() {
	M=$(mnt "$BATS_TEST_NUMBER")
	C=$(cfg "$BATS_TEST_NUMBER")
	pinfs_init "$C"
}

teardown() {
	journey_log
	pinfs_stop "$M" || true
}

# batching SIZE AGE: starts the peer with these limits.
batching() {
	config_set "$C" '.consensus.crdt.batching = { max_batch_size: $size, max_batch_age: $age }' \
		--argjson size "$1" --arg age "$2"
	pinfs_start "$M" "$C"
}

info() {
	jq -r ".$1" "$M/state/info.json"
}

# info_is KEY VALUE: succeeds if state/info.json has this value.
info_is() {
	[ "$(info "$1")" = "$2" ]
}

# join_other: starts another peer of this cluster, mounted at $other.
join_other() {
	local dir
	other=$(mnt "$BATS_TEST_NUMBER.other") dir=$(cfg "$BATS_TEST_NUMBER.other")
	pinfs_init "$dir"
	config_set "$dir" '.cluster.secret = $secret' \
		--arg secret "$(jq -r .cluster.secret "$C/service.json")"
	echo "$(jq -r '.cluster.listen_multiaddress[0]' "$C/service.json")/p2p/$(
		jq -r .id "$C/identity.json"
	)" >"$dir/peerstore"
	pinfs_start "$other" "$dir"
	wait_for 20 ls "$other/pins"
}

# touch_pins FROM TO: pins the CIDs with these numbers.
touch_pins() {
	local i
	for i in $(seq "$1" "$2"); do
		touch "$M/pins/$(cid_of "pin $i").json"
	done
}

@test "a pin is visible at once and waits for its delta" {
	batching 100 1h
	touch_pins 1 3
	pins_are 3
	info_is pending 3
	info_is height 0
}

@test "the delta is made at max_batch_size operations" {
	batching 5 1h
	touch_pins 1 4
	info_is height 0
	touch_pins 5 5
	info_is pending 0
	info_is height 1
	pins_are 5
}

@test "the delta is made at max_batch_age" {
	batching 100 1s
	batch_lines 3 >"$BATS_TEST_TMPDIR/lines"
	cp "$BATS_TEST_TMPDIR/lines" "$M/batch"
	wait_for 5 info_is pending 0
	info_is height 1
	pins_are 3
}

@test "of several changes of one pin, the last one wins" {
	batching 100 1h
	cid=$(cid_of a)
	touch "$M/pins/$cid.json"
	echo '{"name":"second"}' >"$M/pins/$cid.json"
	rm "$M/pins/$cid.json"
	echo '{"name":"last"}' >"$M/pins/$cid.json"
	touch "$M/pins/$(cid_of b).json"
	rm "$M/pins/$(cid_of b).json"
	pins_are 1
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	info_is pending 0
	info_is height 1
	cmp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	[ "$(jq -r .name "$M/pins/$cid.json")" = last ]
}

@test "SIGTERM writes the delta of waiting changes" {
	batching 100 1h
	touch_pins 1 3
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	info_is height 1
	pins_are 3
}

@test "a peer that stops sends waiting changes to the others" {
	batching 100 1h
	join_other
	touch "$other/pins/$(cid_of theirs).json"
	wait_for 20 pins_are 1 "$M"
	touch_pins 1 3
	pins_are 1 "$other"
	pinfs_stop "$M"
	wait_for 5 pins_are 4 "$other"
	pinfs_stop "$other"
}

@test "waiting changes survive SIGKILL and get their delta" {
	batching 100 1h
	touch_pins 1 10
	rm "$M/pins/$(cid_of 'pin 3').json"
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	pinfs_kill9 "$M"
	pinfs_start "$M" "$C"
	cmp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	wait_for 5 info_is pending 0
	info_is height 1
	pins_are 9
}

@test "repeated SIGKILL while pins are added loses none" {
	batching 7 1s
	for round in 1 2 3 4 5; do
		touch_pins $((round * 20)) $((round * 20 + 19))
		pinfs_kill9 "$M"
		pinfs_start "$M" "$C"
		pins_are $((round * 20))
	done
	wait_for 5 info_is pending 0
}

@test "changes that waited get their delta after batching is disabled" {
	batching 100 1h
	touch_pins 1 3
	pinfs_kill9 "$M"
	batching 0 0s
	touch_pins 4 4
	info_is pending 0
	pins_are 4
}

@test "an import also replaces waiting changes" {
	batching 100 1h
	touch_pins 1 3
	dump_lines 5 >"$BATS_TEST_TMPDIR/dump"
	import_dump "$BATS_TEST_TMPDIR/dump"
	info_is pending 0
	cp "$M/state/export" "$BATS_TEST_TMPDIR/after"
	cmp <(sort "$BATS_TEST_TMPDIR/dump") <(sort "$BATS_TEST_TMPDIR/after")
	pinfs_kill9 "$M"
	pinfs_start "$M" "$C"
	cmp "$BATS_TEST_TMPDIR/after" "$M/state/export"
}

@test "the queue limits of ipfs-cluster-service have no effect, since queues are on disk" {
	config_set "$C" '.pin_tracker.stateless.max_pin_queue_size = 1'
	config_set "$C" '.consensus.crdt.batching =
		{ max_batch_size: 100, max_batch_age: "1h", max_queue_size: 1 }'
	pinfs_start "$M" "$C"
	touch_pins 1 20
	info_is pending 20
	[ "$(find "$M/status/by/queued" -name '*.json' | wc -l)" = 20 ]
	[ "$(find "$M/status/by/error" -name '*.json' | wc -l)" = 0 ]
}

@test "a reset also removes waiting changes" {
	batching 100 1h
	touch_pins 1 3
	rm -r "$M/state"
	pins_are 0
	info_is pending 0
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	pins_are 0
}
