#!/usr/bin/env bats
# A crdt peer (host 2) starts over with an empty history, after it has made the last changes of the cluster. No peer
# announces its heads periodically, and there is no Kubo.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/raft

setup_file() {
	journey_begin
	host_add 1
	host_add 2
}

teardown() {
	journey_log
	pinfs_stop "$(mnt 2)"
	[ ! -e "$(mnt 1).pid" ] || pinfs_stop "$(mnt 1)"
	[ ! -e "$BATS_FILE_TMPDIR/go1.pid" ] || go_stop 1
	rm -r "$(cfg 1)" "$(cfg 2)"
}

quiet='.consensus.crdt.rebroadcast_interval = "1h"'

start_second() {
	ours_init 2 "$quiet"
	peers_know 2 1
	ours_start 2
}

# pin_on_second TEXT: pins it on host 2, and waits until host 1 has the pin.
pin_on_second() {
	touch "$(mnt 2)/pins/$(cid_of "$1").json"
	wait_for 20 ours_has 1 "$(cid_of "$1")"
}

is_ready_with_all() {
	wait_for 20 is_ready 2
	cmp "$(mnt 1)/state/export" "$(mnt 2)/state/export"
}

@test "a peer that has started over is ready only when it has its own last changes" {
	timers present_heads=1h
	ours_init 1 "$quiet"
	ours_start 1
	touch "$(mnt 1)/pins/$(cid_of old).json"
	start_second
	is_ready_with_all

	stage "rm -r state after a new pin"
	pin_on_second new
	rm -r "$(mnt 2)/state"
	is_ready_with_all

	stage "rm -r state when the member's heads are still those that it has announced"
	rm -r "$(mnt 2)/state"
	is_ready_with_all

	stage "rm -r state after the removal of all pins"
	rm "$(mnt 2)"/pins/*.json
	wait_for 20 pins_are 0 "$(mnt 1)"
	rm -r "$(mnt 2)/state"
	is_ready_with_all

	stage "the store is lost"
	pin_on_second lost
	pinfs_stop "$(mnt 2)"
	rm -r "$(cfg 2)/lmdb"
	ours_start 2
	is_ready_with_all
}

@test "a peer that was reset lists its pins while it waits for the present heads of a Go peer" {
	skip_without_go
	timers present_heads=1h
	go_init 1 "$quiet"
	go_start 1
	start_second
	wait_for 20 jq -e .alive "$(mnt 2)/peers/$(peer_id 1).json"
	go_pin 1 "$(cid_of old)"
	wait_for 30 is_ready 2
	touch "$(mnt 2)/pins/$(cid_of own).json"
	wait_for 20 go_has 1 "$(cid_of own)"

	rm -r "$(mnt 2)/state"
	wait_for 20 grep -F "$(cid_of old)" "$(mnt 2)/state/export"
	fails is_ready 2
	grep -x "pinfs_ready 0" "$(mnt 2)/health/pinfs.prom"
	go_pin 1 "$(cid_of next)" # The Go peer announces this change.
	wait_for 20 is_ready 2
	pins_are 3 "$(mnt 2)"
}
