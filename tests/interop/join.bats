#!/usr/bin/env bats
# An empty pinfs joins a real ipfs-cluster-service that does not announce its heads by itself, and an
# empty Go peer joins a pinfs. Then new peers of pinfs meet.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

# With these intervals, the last announcement of a peer is as old as in a cluster with default settings.
silent='.consensus.crdt.rebroadcast_interval = "10m" | .cluster.pubsub.heartbeat_interval = "10s"'

setup_file() {
	journey_begin
	have_peers || return 0
	host_add 1
	host_add 2
	go_init 1 "$silent"
	host_kubo 1 # without it, a Go peer announces nothing
	go_start 1
}

setup() {
	skip_without_go
}

is_ready() {
	grep -qx 1 "$(mnt "$1")/health/ready"
}

@test "a peer that joins gets the pins without waiting for an announcement, and is not ready before it has them" {
	local code
	stage "a peer that joins after the last announcement of a Go peer requests it"
	go_pin 1 "$(cid_of first)"
	go_pin 1 "$(cid_of second)"
	ours_init 2 "$silent"
	peers_know 2 1
	ours_start 2
	wait_for 20 ours_has 2 "$(cid_of second)"
	wait_for 5 ours_has 2 "$(cid_of first)"
	wait_for 10 is_ready 2

	stage "a Go peer that connects receives our heads at once"
	go_stop 1
	host_add 3
	go_init 3 "$silent"
	peers_know 3 2
	go_start 3
	wait_for 5 go_has 3 "$(cid_of first)"
	wait_for 5 go_has 3 "$(cid_of second)"

	stage "a new peer is not ready, and lists no pins, before it has those of the others"
	pinfs_stop "$(mnt 2)"
	host_add 4
	ours_init 4 "$silent"
	peers_know 4 2
	ours_start 4
	fails is_ready 4
	refused "No data available" ls "$(mnt 4)/pins"
	refused "No data available" cat "$(mnt 4)/state/export"
	code=$(on 4 curl -s -o "$BATS_TEST_TMPDIR/answer" -w '%{http_code}' http://127.0.0.1:9094/allocations)
	[ "$code" = 503 ]
	grep "this peer is new" "$(mnt 4)/health/problems"
	ours_start 2
	wait_for 20 is_ready 4
	cmp "$(mnt 4)/state/export" "$(mnt 2)/state/export"
	pins_are 2 "$(mnt 4)"
}

@test "the peers of a new cluster are ready without a pin" {
	local n
	for n in 5 6; do
		host_add "$n"
		ours_init "$n"
	done
	peers_know 5 6
	peers_know 6 5
	ours_start 5
	ours_start 6
	for n in 5 6; do
		wait_for 20 is_ready "$n"
		pins_are 0 "$(mnt "$n")"
	done
}
