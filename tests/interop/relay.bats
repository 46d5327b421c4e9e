#!/usr/bin/env bats
# Members that connect through a common member (fuse.relay). Hosts 1 and 2 are reachable, and the hosts 3 to 5 are
# behind NAT routers of their own. second_machine.bats adds Kubo.
# shellcheck disable=SC2154 # The libraries set these variables.
# bats file_tags=root,asan
load ../bats/lib/common
load lib/hosts
load lib/raft

setup_file() {
	journey_begin
	command -v nft >/dev/null || return 0
	host_add 1
	host_add 2
	for n in 3 4 5; do
		host_behind_nat "$n"
	done
}

setup() {
	command -v nft >/dev/null || skip "nft is not installed"
}

teardown() {
	local n
	journey_log
	[ ! -e "$BATS_FILE_TMPDIR/go4.pid" ] || go_kill9 4
	for n in 1 2 3 4 5; do
		[ ! -e "$(mnt "$n").pid" ] || pinfs_stop "$(mnt "$n")"
		rm -rf "$(cfg "$n")" "$(mnt "$n").log"
	done
}

# start_all N...: starts host 1, and these hosts with its address. Hosts without a configuration get a new one.
start_all() {
	local n
	for n in 1 "$@"; do
		[ -e "$(cfg "$n")" ] || ours_init "$n"
		[ "$n" = 1 ] || peers_know "$n" 1
		ours_start "$n"
	done
}

# relay_of N M: prints the number of the host through which host N is connected to host M, or fails.
relay_of() {
	awk -v id="$(peer_id "$2")" 'NF == 7 && $7 == id && sub(/^up.*,via:host/, "", $2) { print $2 }' \
		"$(mnt "$1")/peers/list" | grep .
}

# is_via N M RELAY
is_via() {
	[ "$(relay_of "$1" "$2")" = "$3" ]
}

is_connected() {
	jq -e .connected "$(mnt "$1")/peers/$(peer_id "$2").json"
}

blames_no_port() {
	fails grep -E '"(peer_port_closed|behind_nat)"' "$BATS_FILE_TMPDIR"/m[1-5]/health/problems.json
}

# advises N NAMES: whether host N reports a closed port, and advises fuse.relay for just these peers.
advises() {
	jq -e --arg names "$2" 'map(select(.kind == "peer_port_closed") | [.facts.without_relay[]?.name] | sort | join(" "))
		| unique == [$names]' "$(mnt "$1")/health/problems.json"
}

# answers M CMD...: whether the status that the command prints has an answer of host M.
answers() {
	"${@:2}" | jq -e --arg id "$(peer_id "$1")" '.peer_map[$id].status | . != null and . != "cluster_error"'
}

# spreads TEXT N M...: pins on host N, and waits for that pin on the other hosts.
spreads() {
	local cid n
	cid=$(cid_of "$1")
	touch "$(mnt "$2")/pins/$cid.json"
	for n in "${@:3}"; do
		wait_for 20 ours_has "$n" "$cid"
	done
}

# metric_end N M NAME: prints the Unix time at which the valid metric of host M expires on host N, or fails.
metric_end() {
	jq -e --arg id "$(peer_id "$2")" '.[] | select(.peer == $id) | .expire / 1e9 | floor' "$(mnt "$1")/health/metrics/$3.json"
}

# outlasts N M NAME TIME: whether that metric expires after this Unix time.
outlasts() {
	local end
	end=$(metric_end "$1" "$2" "$3") && ((end > $4))
}

# go_has_short_tag M: whether the Go peer on host 4 has a tag of host M that is valid for at most 30 s.
go_has_short_tag() {
	rest 4 monitor/metrics/tag:group |
		jq -e --arg id "$(peer_id "$1")" 'any(.[]; .peer == $id and .expire - .received_at <= 30e9)'
}

# lead_from_behind_nat: starts a raft cluster of the hosts 1 and 3, which host 3 leads.
lead_from_behind_nat() {
	raft_init 1
	raft_init 3
	peers_know 3 1
	ours_start 1 --bootstrap "$(peer_address 3)"
	raft_found 3
	wait_for 20 has_vote 1
	leads 3
}

@test "two peers behind NAT connect through a common member, and through another one when that dies" {
	local relay
	start_all 2 3 4
	wait_for 20 relay_of 3 4
	spreads first 3 4
	wait_for 10 answers 4 cat "$(mnt 3)/status/$(cid_of first).json"
	wait_for 10 fails grep via: "$(mnt 1)/peers/list" "$(mnt 2)/peers/list"
	blames_no_port

	relay=$(relay_of 3 4)
	pinfs_kill9 "$(mnt "$relay")"
	wait_for 10 is_via 3 4 $((3 - relay))
	wait_for 10 is_via 4 3 $((3 - relay))
	wait_for 10 answers 3 cat "$(mnt 4)/status/$(cid_of first).json"
	ours_start "$relay"
}

# bats test_tags=extended
@test "a member relays nothing for a peer that it does not trust, and the next one is asked" {
	timers link_grace=1s
	ours_init 3
	ours_init 1 ".consensus.crdt.trusted_peers = [\"$(peer_id 3)\"]"
	start_all 3 4
	wait_for 30 advises 3 ""
	fails is_connected 3 4
	fails grep -iE 'circuit|relay|through' "$(mnt 1).log" "$(mnt 3).log" "$(mnt 4).log"

	ours_init 2
	peers_know 2 1
	ours_start 2
	wait_for 30 is_via 4 3 2
}

@test "a configuration of 0.2.0 relays nothing after an upgrade, and the problem names the setting" {
	local n
	timers link_grace=1s
	for n in 1 3; do
		ours_init "$n" '.fuse = {merge: true} | .cluster.enable_relay_hop = true'
	done
	start_all 3 4
	wait_for 20 advises 4 "host1 host3"
	grep "; or set fuse.relay to true in service.json on .*host3.*host1" "$(mnt 4)/health/problems"

	for n in 3 1; do
		fails is_connected 4 3
		pinfs_stop "$(mnt "$n")"
		config_set "$(cfg "$n")" '.fuse.relay = true'
		ours_start "$n"
		[ "$n" = 1 ] || wait_for 20 advises 3 host1
	done
	wait_for 30 is_via 4 3 1
	wait_for 10 blames_no_port
}

@test "the invitation of a peer behind NAT leads to the member that can be reached" {
	local word
	ours_init 3 '.cluster.monitor_ping_interval = "60s"' # The new machine hears no ping of it while it joins.
	start_all 3
	wait_for 10 jq -e '.cluster_peers_addresses | length > 0' "$(mnt 3)/peers/self"
	word=$(sed -n 's/.*--join //p' "$(mnt 3)/peers/invite")
	ours_start 4 --join "$word"
	grep -F "Reached host1 at $(host_ip 1)" "$(mnt 4).log"
	wait_for 20 grep -F "Joined: " "$(mnt 4).log"
	grep -F "Joined: 3 machines" "$(mnt 4).log"
	wait_for 20 is_via 4 3 1

	stage "a failure names both addresses"
	pinfs_stop "$(mnt 1)"
	run -1 on 5 "$PINFS" --init -o "config=$(cfg 5)" --join "$word" 3>&-
	[[ $output == *"$(host_ip 1):9096"*"$(host_ip 3):9096"*"a member with an open port"* ]]
}

@test "a new machine needs only the port of pinfs, also for content" {
	skip_without_kubo
	kubo_in_reach 2
	host_kubo 2
	port_close 2 4001
	ours_init 2
	ours_start 2
	wait_for 10 jq -e '.ipfs.addresses | length > 0' "$(mnt 2)/peers/self"
	run -0 on 3 "$PINFS" --init -o "config=$(cfg 3)" --join - <"$(mnt 2)/peers/invite" 3>&-
	[[ $output == *"pins (port 9096) yes, content (port 9096) yes."* && $output != *4001* ]]

	ours_init 4 'del(.fuse.relay)'
	run -0 on 4 "$PINFS" --init -o "config=$(cfg 4)" --join - <"$(mnt 2)/peers/invite" 3>&-
	[[ $output == *"Open TCP port 4001 on $(host_ip 2), or set fuse.relay"* ]]
}

@test "unchanged tags last for minutes, but a lost peer counts as down when its ping expires" {
	local n
	start_all
	for n in 3 4; do
		ours_init "$n" '.informer.tags.metric_ttl = "30s"'
		peers_know "$n" 1
		ours_start "$n"
	done
	wait_for 20 is_via 4 3 1
	wait_for 30 outlasts 4 3 tag:group $((EPOCHSECONDS + 300))
	wait_for 20 outlasts 4 3 ping $((EPOCHSECONDS + 8))
	metric_end 4 3 pinqueue
	fails outlasts 4 3 pinqueue $((EPOCHSECONDS + 60)) # Its metric_ttl is configured.

	pinfs_kill9 "$(mnt 3)"
	wait_for 15 fails metric_end 1 3 ping
	wait_for 15 fails metric_end 4 3 ping
	metric_end 4 3 tag:group
}

# bats test_tags=extended
@test "a Go peer that joins gets tags with the configured lifetime" {
	skip_without_go
	skip_without_kubo
	[ -e "$BATS_FILE_TMPDIR/kubo4.pid" ] || host_kubo 4
	ours_init 3 '.informer.tags.metric_ttl = "30s"'
	start_all 3
	wait_for 30 outlasts 1 3 tag:group $((EPOCHSECONDS + 300))
	go_init 4
	peers_know 4 1
	go_start 4
	wait_for 30 go_has_short_tag 3
}

# bats test_tags=extended
@test "a Go peer behind NAT answers status queries through a relay, and gets answers" {
	skip_without_go
	skip_without_kubo
	[ -e "$BATS_FILE_TMPDIR/kubo4.pid" ] || host_kubo 4 # A Go peer sends no pings without it.
	start_all 3
	go_init 4
	peers_know 4 1
	go_start 4
	touch "$(mnt 3)/pins/$(cid_of first).json"
	wait_for 30 is_via 3 4 1
	wait_for 30 answers 4 cat "$(mnt 3)/status/$(cid_of first).json"
	wait_for 30 answers 3 rest 4 "pins/$(cid_of first)"
}

@test "in raft mode, peers behind NAT join a leader behind another NAT, and continue after a restart of all" {
	local n
	timers join_partner=3s
	lead_from_behind_nat

	stage "one peer joins with an invitation, and one through peers/add"
	raft_init 5
	ours_start 5
	ours_start 4 --join "$(sed -n 's/.*--join //p' "$(mnt 1)/peers/invite")"
	peer_address 1 >"$(mnt 5)/peers/add"
	wait_for 30 are_ready 4 5
	is_via 4 3 1
	spreads first 4 1 3 5

	stage "all stop, and three of four start"
	for n in 4 5 3 1; do
		pinfs_stop "$(mnt "$n")"
	done
	for n in 1 4 5; do
		ours_start "$n"
	done
	wait_for 30 are_ready 1 4 5
	spreads second 5 1 4
	ours_start 3
	wait_for 30 ours_has 3 "$(cid_of second)"

	stage "a removed peer still has the secret, but loses its circuits"
	wait_for 20 is_via 4 5 1
	peer_id 5 >"$(mnt 1)/peers/remove"
	wait_for 30 is_blank 5
	wait_for 10 fails is_connected 4 5
}

# has_raft_status N M: whether host N has received the raft status of host M.
has_raft_status() {
	jq -e .raft.role "$(mnt "$1")/peers/$(peer_id "$2").json"
}

remove_host() {
	peer_id "$2" | cat >"$(mnt "$1")/peers/remove"
}

@test "in raft mode, the only reachable member can be removed only after another one has joined" {
	local n
	use_gnu cat
	raft_cluster 1 3 4
	wait_for 20 is_via 3 4 1
	wait_for 20 has_raft_status 3 4 # It says whom its sender reaches only through a relay.
	wait_for 20 has_raft_status 4 3
	for n in 3 1; do
		refused "No route to host" remove_host "$n" 1
		why_says "reach each other only through a relay" "$(mnt "$n")"
	done
	spreads first 3 1 4

	stage "a second reachable member takes over"
	raft_join 2 1
	for n in 3 4; do # They learn its address from host 1.
		wait_for 20 is_connected "$n" 2
		wait_for 20 fails relay_of "$n" 2
	done
	wait_for 60 remove_host 3 1
	wait_for 30 is_blank 1
	pinfs_stop "$(mnt 1)"
	wait_for 30 spreads second 3 2 4
}

# bats test_tags=extended
@test "in raft mode, a peer behind NAT that has lost its disk is readmitted by a leader behind another NAT" {
	lead_from_behind_nat
	raft_join 4 1
	spreads first 4 1 3
	wait_for 20 grep -F "$(peer_id 1)" "$(cfg 4)/peerstore"
	pinfs_stop "$(mnt 4)"
	rm -r "$(cfg 4)/raft" "$(cfg 4)/lmdb"
	ours_start 4
	wait_for 30 is_ready 4
	wait_for 10 ours_has 4 "$(cid_of first)"
}
