#!/usr/bin/env bats
# Each host has five Docker networks, and a Kubo that announces the addresses of all interfaces, like Kubo since 0.40.
# Hosts 1 and 2 have peers, and host 3 is a client.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_kubo || return 0
	local n i
	for n in 1 2 3; do
		host_add "$n"
		kubo_in_reach "$n"
		for i in 1 2 3 4 5; do
			on "$n" ip link add "docker$i" type bridge
			on "$n" ip addr add "10.$i.0.1/16" dev "docker$i"
			on "$n" ip link set "docker$i" up
		done
		kubo_everywhere "$n"
	done
	for n in 1 2; do
		ours_init "$n" ".ipfs_connector.ipfshttp.connect_swarms_delay = \"1s\"
			| .api.pinsvcapi.basic_auth_credentials = {ann: \"secret\"}
			| .api.pinsvcapi.http_listen_multiaddress = \"/ip4/$(host_ip "$n")/tcp/9097\""
	done
	peers_know 2 1
	for n in 1 2 3; do
		host_kubo "$n"
	done
	ours_start 1
	ours_start 2
}

setup() {
	skip_without_kubo
}

# kubo_everywhere N: makes the Kubo of host N listen like one with the default configuration.
kubo_everywhere() {
	ipfs "$1" config --json Addresses.Swarm '["/ip4/0.0.0.0/tcp/4001", "/ip4/0.0.0.0/udp/4001/quic-v1",
		"/ip4/0.0.0.0/udp/4001/quic-v1/webtransport", "/ip4/0.0.0.0/udp/4001/webrtc-direct"]'
}

# ipfs N ARGS...: runs the command of Kubo on host N.
ipfs() {
	IPFS_PATH=$BATS_FILE_TMPDIR/kubo$1 on "$1" timeout $((10 * PINFS_SLOW)) "$peers_bin/ipfs" "${@:2}"
}

@test "the Kubos of members on hosts with Docker are connected" {
	[ "$(kubo_on 1 id | jq '.Addresses | length')" -gt 20 ]
	wait_for 30 kubo_knows 2 1
}

@test "ipfs pin remote add works from a host with Docker" {
	cid=$(kubo_add 3 "from outside")
	token=$(on 3 curl -s -m 20 -u ann:secret -X POST "http://$(host_ip 1):9097/token" | jq -r .token)
	ipfs 3 pin remote service add host1 "http://$(host_ip 1):9097" "$token"
	ipfs 3 pin remote add --service=host1 "$cid"
	wait_for 20 kubo_pins 1 "$cid"
}
