#!/usr/bin/env bats
# The connections between members and between their Kubo nodes, behind NAT routers and firewalls.
# Each test has hosts of its own.
# shellcheck disable=SC2016 # The conditions are for awk.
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
	for file in "$BATS_FILE_TMPDIR"/{m,go,kubo}[0-9].pid; do
		[ ! -e "$file" ] || stop_pid "$(cat "$file")"
		rm -f "$file"
	done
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

# problem N PATTERN: whether health/problems on host N has such a line.
problem() {
	grep -E -- "$2" "$(mnt "$1")/health/problems"
}

# listed N NAME CONDITION: whether peers/list on host N has a line for this name that meets the condition of awk.
listed() {
	awk -v name="$2" "{ print } \$1 == name && $3 { found = 1 } END { exit !found }" "$(mnt "$1")/peers/list"
}

# has_edges COUNT CMD...: whether the graph that the command prints has so many edges between peers.
has_edges() {
	"${@:2}" | jq -e --argjson n "$1" '[.cluster_links[][]] | length == $n'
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
	wait_for 10 listed 1 host2 '$2 == "up" && $5 == "-"'
	fails grep "cannot connect" "$(mnt 1)/health/problems" "$(mnt 2)/health/problems"
}

@test "two members behind NAT that cannot reach each other are named with host and port, and graphs lack their connection" {
	local n
	timers link_grace=2s
	host_add 3
	host_behind_nat 4
	host_behind_nat 5
	for n in 3 4 5; do
		member "$n" '.fuse.relay = false'
	done
	peers_know 4 3
	peers_know 5 3
	for n in 3 4 5; do
		ours_start "$n"
	done

	stage "all members name both ports"
	for n in 3 4 5; do
		wait_for 20 problem "$n" "cannot connect to (this peer|peer $(peer_id 5) \(host5\)) at 192.168.5.2:9096, .* behind NAT"
		wait_for 20 problem "$n" "^the Kubo of .* cannot connect to the Kubo of .* at 192.168.4.2:4001, "
		wait_for 20 listed "$n" host5 '$5 == "192.168.5.2:9096,192.168.5.2:4001" && $6 == "host4"'
		listed "$n" host3 '$2 == "up" && $5 == "-" && $6 == "-"'
	done

	stage "graphs have the connections to host 3 only"
	for n in 3 4 5; do
		wait_for 10 has_edges 4 cat "$(mnt "$n")/health/graph.json"
	done
	[ "$(grep -c '^C. -> C' "$(mnt 3)/health/graph.dot")" = 4 ]
	has_edges 4 rest 3 health/graph
	rest 3 web/peers | jq -e 'sort_by(.name) | map(.connected - [.id] | length) == [2, 1, 1]'

	stage "forwarded ports are used, also that of Kubo, which does not announce it"
	nat_forward 5 9096
	nat_forward 5 4001
	echo "/ip4/$(host_ip "$(router_of 5)")/tcp/9096/p2p/$(peer_id 5)" >"$(mnt 4)/peers/add"
	wait_for 10 kubo_knows 4 5
	for n in 3 4 5; do
		wait_for 10 fails problem "$n" "cannot connect"
	done
	wait_for 10 has_edges 6 cat "$(mnt 3)/health/graph.json"

	stage "peers/list shows a removed member until it is down"
	peer_id 4 >"$(mnt 3)/peers/remove"
	wait_for 10 listed 5 host4 '$2 == "up,removed"'
	pinfs_stop "$(mnt 4)"
	wait_for 20 fails listed 5 host4 1
}

@test "a closed port is named with its host, and a Kubo that has stopped is not taken for one" {
	local n
	timers link_grace=2s
	for n in 6 7; do
		host_add "$n"
		port_close "$n" 4001
	done
	port_close 6 9096
	member 6 '.fuse.relay = false | .cluster.peername = "my pc,\t2"'
	member 7 '.fuse.relay = false'
	peers_know 7 6
	ours_start 6
	ours_start 7

	stage "the port of the cluster"
	wait_for 10 problem 7 "no firewall blocks $(peer_id 6) at 10.77.0.6:9096;"
	listed 7 - '$2 == "down" && $5 == "10.77.0.6:9096" && $6 == "host7"'

	stage "the port of Kubo"
	ports_open 6
	port_close 6 4001
	peer_address 6 >"$(mnt 7)/peers/add"
	wait_for 20 problem 6 "^the Kubo of this peer cannot connect to the Kubo of peer $(peer_id 7) \(host7\) at 10.77.0.7:4001, "
	wait_for 20 listed 7 host7 '$5 == "10.77.0.7:4001" && $6 == "my\\x20pc\\x2c\\t2"'

	stage "a Kubo stops"
	kubo_kill9 7
	wait_for 10 listed 6 host7 '$2 == "up,no-kubo" && $5 == "-"'
	wait_for 10 fails problem 6 "cannot connect"

	stage "the ports are opened"
	ports_open 6
	ports_open 7
	host_kubo 7
	wait_for 20 kubo_knows 6 7
	wait_for 20 listed 6 host7 '$2 == "up" && $3 ~ /^[0-9.]+[KMGT]B$/ && $4 == "-" && $5 == "-"'

	stage "peers/list has the states of members, also of one that is down"
	echo 1h >"$(mnt 7)/peers/maintenance"
	wait_for 10 listed 6 host7 '$2 == "up,maintenance"'
	pinfs_stop "$(mnt 7)"
	wait_for 20 listed 6 host7 '$2 == "down,maintenance" && $4 ~ /^2.*Z$/ && $5 == "10.77.0.7:9096"'
	[ "$(awk '{ print NF, $7 }' "$(mnt 6)/peers/list" | xargs)" = "7 ID 7 $(peer_id 6) 7 $(peer_id 7)" ]
}

@test "a member behind NAT connects to the Kubo of a Go peer, and again after a restart of that Kubo" {
	skip_without_go
	host_add 8
	host_behind_nat 9
	kubo_in_reach 8
	host_kubo 8
	go_init 8 "$slow"
	go_start 8
	member 9
	peers_know 9 8
	ours_start 9
	wait_for 5 kubo_knows 8 9
	stop_pid "$(cat "$BATS_FILE_TMPDIR/kubo8.pid")"
	host_kubo 8
	wait_for 5 kubo_knows 8 9
	wait_for 20 listed 9 host8 '$2 == "up" && $5 == "-"'
}
