#!/usr/bin/env bats
# The first machine of a crdt cluster works before the other one runs, and while that one joins.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	for n in 1 2; do
		host_add "$n"
		ours_init "$n"
	done
	peers_know 1 2
	peers_know 2 1
}

is_ready() {
	grep -qx 1 "$(mnt "$1")/health/ready"
}

# list_on: lists the pins until the file "joined" exists, and fails if one of the lists does.
list_on() {
	until [ -e "$BATS_TEST_TMPDIR/joined" ]; do
		ls "$(mnt 1)/pins" >"$BATS_TEST_TMPDIR/list" && grep -q "$(cid_of first)" "$BATS_TEST_TMPDIR/list" || return 1
	done
}

@test "the first machine lists its pins before the other one runs, and while that one joins" {
	local pid
	stage "it lists and backs up its pins at once, and is not ready"
	ours_start 1
	refused "No data available" ls "$(mnt 1)/pins" # the other one may have pins
	touch "$(mnt 1)/pins/$(cid_of first).json"
	pins_are 1 "$(mnt 1)"
	cp "$(mnt 1)/state/export" "$BATS_TEST_TMPDIR/backup"
	fails is_ready 1
	grep "does not have the pins of the other peers yet" "$(mnt 1)/health/problems"
	wait_for 20 grep -q "not compared" "$(cfg 1)/store-id"

	stage "so it does after a restart"
	pinfs_stop "$(mnt 1)"
	ours_start 1
	cmp "$BATS_TEST_TMPDIR/backup" "$(mnt 1)/state/export"
	fails is_ready 1

	stage "its lists work while the other one joins, also if that one has pins"
	ours_start 2 -o offline
	touch "$(mnt 2)/pins/$(cid_of second).json"
	pinfs_stop "$(mnt 2)"
	list_on 3>&- &
	pid=$!
	ours_start 2
	for n in 1 2; do
		wait_for 30 is_ready "$n"
		pins_are 2 "$(mnt "$n")"
	done
	touch "$BATS_TEST_TMPDIR/joined"
	wait "$pid"
	run ! grep "other peers yet" "$(mnt 1)/health/problems"
}
