#!/usr/bin/env bats
# Kubo nodes without any configured peers are connected by the cluster peers that use them. Hosts 1 to 3
# have pinfs peers; host 4 has a Go peer that does not connect its Kubo, and host 5 is the other member
# of its cluster.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_peers || return 0
	local n
	for n in 1 2 3 4 5; do
		host_add "$n"
		kubo_in_reach "$n"
	done
	for n in 1 2 5; do
		ours_init "$n" '.ipfs_connector.ipfshttp.connect_swarms_delay = "2s"'
	done
	ours_init 3 "$alone"
	go_init 4 "$alone"
	peers_know 2 1
	peers_know 3 1 2
	peers_know 5 4
	for n in 1 2; do
		host_kubo "$n"
	done
}

setup() {
	skip_without_go
}

# The configuration of a peer that does not connect its Kubo.
alone='.ipfs_connector.ipfshttp.connect_swarms_delay = "0s"'

# kubo_is_alone N
kubo_is_alone() {
	[ "$(kubo_on "$1" swarm/peers | jq '.Peers | length')" = 0 ]
}

# has_own_metric N: whether the peer on host N knows its free space, so that it can allocate a pin to itself.
has_own_metric() {
	rest "$1" monitor/metrics/freespace | grep -F "$(peer_id "$1")"
}

# pinned_from N M TEXT: pins content on host N that only the Kubo of host M has. No other host pins it, so the block
# can only come from M.
pinned_from() {
	local cid
	cid=$(kubo_add "$2" "$3")
	wait_for 30 has_own_metric "$1"
	echo "{\"replication_factor_min\":1,\"replication_factor_max\":1,\"user_allocations\":[\"$(peer_id "$1")\"]}" \
		>"$(mnt "$1")/pins/$cid.json"
	wait_for 30 kubo_pins "$1" "$cid"
}

# kubo_socket N M: prints the inode of the socket by which the Kubo of host N is connected to that of host M.
kubo_socket() {
	on "$1" ss -Htne state established "( sport = :4001 or dport = :4001 ) and dst $(host_ip "$2")" |
		grep -o 'ino:[0-9]*'
}

# has_other_socket N M SOCKET: whether the Kubo nodes are connected, but no longer by this socket.
has_other_socket() {
	local sockets
	sockets=$(kubo_socket "$1" "$2") && ! grep -xF -- "$3" <<<"$sockets"
}

@test "the Kubo nodes of members are connected, also a new one and a restarted one" {
	stage "content in the Kubo of one member is found by the Kubo of another"
	kubo_is_alone 1
	kubo_is_alone 2
	ours_start 1
	ours_start 2
	wait_for 30 kubo_knows 2 1
	pinned_from 2 1 "of the first"

	stage "the Kubo of a new member is connected to the others"
	host_kubo 3
	kubo_is_alone 3
	ours_start 3
	wait_for 40 kubo_knows 1 3
	wait_for 40 kubo_knows 2 3

	stage "a restarted Kubo is reconnected to the others"
	stop_pid "$(cat "$BATS_FILE_TMPDIR/kubo2.pid")"
	wait_for 30 grep -F '"kubo_down"' "$(mnt 2)/events"
	host_kubo 2
	wait_for 40 kubo_knows 2 1
	wait_for 40 kubo_knows 2 3

	stage "a connection that may be older than Kubo's Bitswap is renewed, unless a block has arrived over it"
	local unused used
	pinned_from 2 3 "of the third"
	unused=$(kubo_socket 2 1) used=$(kubo_socket 2 3)
	pinfs_stop "$(mnt 2)"
	ours_start 2
	wait_for 30 has_other_socket 2 1 "$unused"
	pinned_from 2 1 "of the first, over a new connection"
	[ "$(kubo_socket 2 3)" = "$used" ]
}

@test "the Kubo of a Go peer is connected to ours" {
	host_kubo 4
	host_kubo 5
	kubo_is_alone 5
	go_start 4
	ours_start 5
	wait_for 40 kubo_knows 5 4
	pinned_from 5 4 "of the Go peer's"
}
