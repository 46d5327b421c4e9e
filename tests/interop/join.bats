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

# add_peer N M: host N connects to host M.
add_peer() {
	peer_address "$2" >"$(mnt "$1")/peers/add"
}

@test "a Go peer gets the pins of a peer that has connected while it was starting" {
	local starting gate=$BATS_TEST_TMPDIR/gate
	host_add 7
	host_add 8
	go_init 8
	go_start 8
	ours_init 7
	peers_know 7 8
	ours_start 7
	go_pin 8 "$(cid_of before)"
	wait_for 20 ours_has 7 "$(cid_of before)"
	wait_for 20 is_ready 7
	go_stop 8
	touch "$(mnt 7)/pins/$(cid_of meanwhile).json"
	# The Go peer opens this log when it listens already, and before its bitswap starts. It waits for a reader.
	mkfifo "$gate"
	config_set "$(cfg 8)" ".api.restapi.http_log_file = \"$gate\""
	go_start 8 3>&- &
	starting=$!
	wait_for 30 add_peer 7 8
	cat "$gate" >/dev/null 2>&1 3>&- &
	wait "$starting"
	wait_for 20 go_has 8 "$(cid_of meanwhile)"
}
