#!/usr/bin/env bats
# The connections between members and between their Kubo nodes, with the intervals of a default configuration.
# Host 1 can be reached by all; hosts 2 and 3 are behind two NAT routers.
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

# With these settings, nothing happens in time only because an interval has passed.
slow='.cluster.monitor_ping_interval = "15s" | .informer.disk.metric_ttl = "30s"'

# member N [FILTER]: configures pinfs and Kubo on host N, and starts Kubo. It listens at TCP and QUIC, as by default.
member() {
	kubo_in_reach "$1"
	IPFS_PATH=$BATS_FILE_TMPDIR/kubo$1 kubo_config '.Addresses.Swarm = ["/ip4/0.0.0.0/udp/4001/quic-v1", "/ip4/0.0.0.0/tcp/4001"]'
	host_kubo "$1"
	ours_init "$1" "${2:-$slow}"
}

# kubo_kill9 N: the connections of QUIC remain at their other ends.
kubo_kill9() {
	local pid
	pid=$(cat "$BATS_FILE_TMPDIR/kubo$1.pid")
	kill -KILL "$pid"
	wait_for 5 gone "$pid"
}

reads() {
	[ "$(timeout 60 cat "$(mnt "$1")/files/site/index.html")" = hello ]
}

@test "Kubo nodes connect as soon as both are up, and again when a connection is lost, also if only one can dial" {
	host_add 1
	host_behind_nat 2
	member 1
	member 2
	peers_know 2 1
	ours_start 1
	mkdir "$(mnt 1)/files/site"
	echo hello >"$(mnt 1)/files/site/index.html"
	sync "$(mnt 1)/files/site"

	stage "a new member reads a folder"
	ours_start 2
	wait_for 5 kubo_knows 1 2
	wait_for 5 reads 2

	stage "a connection is closed"
	kubo_on 1 "swarm/disconnect?arg=/p2p/$(kubo_on 2 id | jq -r .ID)"
	wait_for 5 kubo_knows 1 2

	stage "the Kubo that cannot dial is killed and started"
	kubo_kill9 1
	host_kubo 1
	wait_for 5 kubo_knows 1 2

	stage "the Kubo that can dial is killed and started"
	kubo_kill9 2
	host_kubo 2
	wait_for 5 kubo_knows 2 1

	stage "the peer and the Kubo that cannot dial are restarted"
	pinfs_stop "$(mnt 1)"
	kubo_kill9 1
	host_kubo 1
	ours_start 1
	wait_for 8 kubo_knows 1 2
}
