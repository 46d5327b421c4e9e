#!/usr/bin/env bats
# Kubo nodes that cannot dial each other exchange content through the connection between their peers.
# Each test has hosts of its own.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
}

setup() {
	skip_without_kubo
	command -v nft >/dev/null || skip "nft is not installed"
}

teardown() {
	local file
	journey_log
	for file in "$BATS_FILE_TMPDIR"/{m,go,kubo}[0-9]*.pid; do
		[ ! -e "$file" ] || kill -CONT "$(cat "$file")" 2>/dev/null || true
		[ ! -e "$file" ] || stop_pid "$(cat "$file")"
		rm -f "$file"
	done
}

everywhere='.Addresses.Swarm = ["/ip4/0.0.0.0/tcp/4001"]'

# member N KUBO_FILTER [FILTER]: configures Kubo and pinfs on host N, and starts Kubo.
member() {
	kubo_in_reach "$1"
	IPFS_PATH=$BATS_FILE_TMPDIR/kubo$1 kubo_config "$2"
	host_kubo "$1"
	ours_init "$1" "${3:-.}"
}

# ways N: prints the addresses of the connections of the Kubo on host N.
ways() {
	kubo_on "$1" swarm/peers | jq -r '.Peers[]?.Addr'
}

# has_way N IP: whether that Kubo has exactly one connection, which leads to this address.
has_way() {
	[[ $(ways "$1") =~ ^/ip4/$2/tcp/[0-9]+$ ]]
}

# passes N M TEXT: pins TEXT on host N, and waits until host M has a copy.
passes() {
	local cid
	cid=$(kubo_add "$1" "$3")
	echo '{}' >"$(mnt "$1")/pins/$cid.json"
	wait_for 30 kubo_pins "$2" "$cid"
}

# blames_port N M: whether host N reports that its Kubo cannot connect to that of host M.
blames_port() {
	grep "^the Kubo of this peer cannot connect to the Kubo of peer $(peer_id "$2")" "$(mnt "$1")/health/problems"
}

# has_received N: whether the Kubo of host N has received a block.
has_received() {
	kubo_on "$1" bitswap/stat | jq -e '.BlocksReceived > 2'
}

@test "a server needs only port 9096, and content moves to a direct connection when Kubo's port is opened" {
	local way
	host_add 1
	host_behind_nat 2
	port_close 1 4001
	# The server never dials, and its Kubo listens only on the address of its interface.
	member 1 . '.ipfs_connector.ipfshttp.connect_swarms_delay = "0s"'
	member 2 "$everywhere"
	peers_know 2 1
	ours_start 1
	ours_start 2

	stage "content passes in both directions, through one tunnel"
	passes 1 2 down
	way=$(ways 2)
	passes 2 1 up
	has_way 2 127.0.0.1
	[ "$(ways 2)" = "$way" ]
	fails grep "cannot connect" "$(mnt 1)/health/problems" "$(mnt 2)/health/problems"

	stage "the port is opened"
	ports_open 1
	wait_for 20 has_way 2 10.77.0.1
	passes 1 2 direct

	stage "Kubo restarts on another port, and announces one that refuses connections"
	stop_pid "$(cat "$BATS_FILE_TMPDIR/kubo1.pid")"
	IPFS_PATH=$BATS_FILE_TMPDIR/kubo1 kubo_config '.Addresses.Swarm = ["/ip4/127.0.0.1/tcp/4005"]
		| .Addresses.Announce = ["/ip4/10.77.0.1/tcp/4001"]'
	host_kubo 1
	passes 1 2 again
	has_way 2 127.0.0.1

	stage "the tunnel ends with a peer"
	pinfs_stop "$(mnt 1)"
	wait_for 5 fails kubo_meets 2
}

@test "no tunnel leads to or from a peer without fuse.relay, or one whose Kubo is on another machine" {
	local n api=/unix$BATS_FILE_TMPDIR/api
	timers link_grace=2s
	for n in 3 4 5 6; do
		host_add "$n"
		port_close "$n" 4001
	done
	member 3 "$everywhere"
	member 4 "$everywhere" '.fuse.relay = false'
	member 6 "$everywhere | .Addresses.API = [\"/ip4/127.0.0.1/tcp/5001\", \"$api\"]"
	ours_init 5 ".ipfs_connector.ipfshttp.node_multiaddress = \"$api\""
	on 5 nft add rule inet firewall in iifname lo tcp dport 4001 counter
	peers_know 4 3
	peers_know 5 3
	for n in 3 4 5; do
		ours_start "$n"
	done
	for n in 4 5; do
		wait_for 30 blames_port 3 "$n"
		wait_for 30 blames_port "$n" 3
	done
	fails kubo_meets 3
	on 5 nft list table inet firewall | grep "counter packets 0 "
}

@test "a transfer between two members behind NAT continues after their relay has died" {
	local n cid
	host_add 7
	ours_init 7 # The relay has no Kubo, so it cannot pass on a copy of its own.
	ours_start 7
	for n in 8 9; do
		host_behind_nat "$n"
		member "$n" "$everywhere"
		peers_know "$n" 7
		ours_start "$n"
	done
	wait_for 30 has_way 9 127.0.0.1

	stage "the relay dies in a transfer"
	on 8 tc qdisc add dev eth0 root tbf rate 8mbit burst 32k latency 100ms
	cid=$(head -c 20M /dev/urandom | kubo_on 8 'add?cid-version=1&pin=false' -F file=@- | jq -r .Hash)
	echo '{}' >"$(mnt 9)/pins/$cid.json"
	wait_for 20 has_received 9
	kill -KILL "$(cat "$(mnt 7).pid")"
	wait_for 10 fails kubo_meets 9
	fails kubo_pins 9 "$cid"

	stage "the relay returns"
	on 8 tc qdisc del dev eth0 root
	ours_start 7
	wait_for 60 kubo_pins 9 "$cid"
}

@test "two members behind NAT get their content from the relay, and a read opens their tunnel when the relay's Kubo hangs" {
	local n
	host_add 13
	member 13 "$everywhere"
	ours_start 13
	for n in 14 15; do
		host_behind_nat "$n"
		member "$n" "$everywhere"
		peers_know "$n" 13
		ours_start "$n"
	done
	wait_for 30 grep via: "$(mnt 15)/peers/list"
	passes 14 15 "through the relay"
	wait_for 10 has_way 15 10.77.0.13
	stays 4 has_way 15 10.77.0.13

	stage "the relay's Kubo hangs"
	kill -STOP "$(cat "$BATS_FILE_TMPDIR/kubo13.pid")"
	echo milk >"$(mnt 14)/files/list"
	wait_for 30 grep -x milk "$(mnt 15)/files/list"
	kubo_knows 15 14
}

# bats test_tags=extended
@test "the port of a relayed Go peer's Kubo is reported, and its key is not blamed" {
	local n
	skip_without_go
	timers link_grace=1s privacy_unconnected=1s
	host_add 10
	ours_init 10
	ours_start 10
	for n in 11 12; do
		host_behind_nat "$n"
		kubo_in_reach "$n"
		printf '/key/swarm/psk/1.0.0/\n/base16/\n%064d\n' 1 >"$BATS_FILE_TMPDIR/kubo$n/swarm.key"
		host_kubo "$n"
	done
	ours_init 11
	go_init 12
	peers_know 11 10
	peers_know 12 10
	go_start 12
	IPFS_PATH=$BATS_FILE_TMPDIR/kubo11 ours_start 11
	wait_for 40 blames_port 11 12
	wait_for 5 fails grep "lacks the key" "$(mnt 11)/health/problems"
}
