#!/usr/bin/env bats
# What members tell each other about their copies: the keys `checked` and `transfer` of status/CID.json, and the end of
# a line of status/files. Each host has a real Kubo.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/raft

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	peers_remove 1 2
}

# start_first FILTER: starts host 1 with this filter for its configuration.
start_first() {
	ours_init 1 "$connect_soon | $1"
	peers_know 2 1
	ours_start 1
}

# start_both FILTER: the same, and starts host 2 too.
start_both() {
	ours_init 2 "$connect_soon"
	start_first "$1"
	ours_start 2
	wait_for 60 are_connected 1 2
}

# slow_down, speed_up: limit what host 1 sends to 2 Mbit/s, and end that.
slow_down() {
	on 1 tc qdisc replace dev eth0 root tbf rate 2mbit burst 32kb latency 100ms || skip "tc cannot limit a link"
}

speed_up() {
	on 1 tc qdisc del dev eth0 root
}

# status_of_second CID FILTER: whether the jq filter is true of host 2, as host 1 shows it.
status_of_second() {
	jq -e ".peer_map[] | select(.peername == \"host2\") | $2" "$(mnt 1)/status/$1.json"
}

# shows_progress TEXT: writes a large file on host 1, whose line in status/files begins with TEXT and gets the progress.
shows_progress() {
	slow_down
	head -c 30000000 /dev/urandom >"$(files 1)/large"
	wait_for 60 grep -x "large: $1; host2 is fetching it: .* done at .*/s, at most .* MB left (.*s)" "$(mnt 1)/status/files"
	[ "$(wc -l <"$(mnt 1)/status/files")" = 1 ]
	speed_up
	wait_for 60 test ! -s "$(mnt 1)/status/files"
	status_of_second "$(present 1 large .cid)" '.checked and (has("transfer") | not)'
}

@test "status/CID.json and the metrics show the progress of an ordinary pin on another holder" {
	local cid
	start_both .
	cid=$(head -c 30000000 /dev/urandom | ipfs_on 1 add -Q)
	slow_down
	touch "$(mnt 1)/pins/$cid.json"
	wait_for 60 status_of_second "$cid" '.transfer | .step == "fetching" and .bytes > 0 and .rate > 0 and .seconds_left > 0 and
		(.bytes + .bytes_left | . >= 30000000 and . < 31000000)'
	[ "$(grep -c '^pinfs_transfer_[a-z_]* [1-9]' "$(mnt 2)/health/pinfs.prom")" = 3 ]
	speed_up
	wait_for 60 status_of_second "$cid" '.status == "pinned" and (has("transfer") | not)'
}

@test "status/files shows how far another peer has fetched a version that only this peer has" {
	start_both .
	shows_progress "stored on this peer, but no other peer has it yet"
}

@test "status/files of a peer without copies shows how far the holder has fetched a version" {
	start_both '.fuse.on_demand = true'
	shows_progress "stored, but no peer has all of its content yet"
}

@test "ipfs-cluster-service and ipfs-cluster-ctl understand the status of a checked copy" {
	local cid n
	skip_without_go
	go_init 2 "$connect_soon"
	start_first .
	go_start 2
	change 1 team plan:old
	cid=$(present 1 team .cid)
	wait_for 60 status_of_second "$cid" '.status == "pinned"'
	rest 1 "pins/$cid" | jq -e '[.peer_map[] | select(.checked).peername] == ["host1"]'
	for n in 1 2; do
		ctl "$n" status "$cid" | jq -e '[.peer_map[].status] == ["pinned", "pinned"]'
	done
}
