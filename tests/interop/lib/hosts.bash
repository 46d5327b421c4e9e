# shellcheck shell=bash disable=SC2154 # what ../bats/lib/common sets
# Clusters for the journeys in tests/interop. A host is a network namespace on a common bridge, with a peer
# (pinfs or the real ipfs-cluster-service) and, if requested, a real Kubo. Load it after ../bats/lib/common.
# Host N has the address 10.77.0.N, and its files are below $BATS_FILE_TMPDIR.

cluster_secret=5b9f3c2d8e7a1406b5d4c3f2e1a09f8e7d6c5b4a39281706f5e4d3c2b1a09f8e

# shellcheck disable=SC2034 # netns.bash's
hosts_folder=${BATS_FILE_TMPDIR:-}
# shellcheck source=tests/lib/netns.bash
. "${BASH_SOURCE[0]%/*}/../../lib/netns.bash"

# --- configuration -----------------------------------------------------------------------

# cluster_config DIR N [FILTER]: the configuration of a common cluster, with short intervals so that tests
# wait for seconds only.
cluster_config() {
	choose_public "$1"
	config_set "$1" "
		.cluster.secret = \$secret
		| .cluster.peername = \"host\" + \$n
		| .cluster.listen_multiaddress = [\"/ip4/\" + \$ip + \"/tcp/9096\"]
		| .cluster.mdns_interval = \"0s\"
		| .cluster.monitor_ping_interval = \"2s\"
		| .cluster.pin_recover_interval = \"5s\"
		| .cluster.state_sync_interval = \"5s\"
		| .cluster.pubsub.heartbeat_interval = \"1s\"
		| .consensus.crdt.cluster_name = \"interop\"
		| .consensus.crdt.rebroadcast_interval = \"5s\"
		| .consensus.crdt.trusted_peers = [\"*\"]
		| .informer.disk.metric_ttl = \"6s\"
		| .informer.tags.metric_ttl = \"6s\"
		| .informer.pinqueue.metric_ttl = \"6s\"
		| .monitor.pubsubmon.check_interval = \"2s\"
		| ${3:-.}" --arg secret "$cluster_secret" --arg n "$2" --arg ip "$(host_ip "$2")"
}

peer_id() {
	json_value id "$(cfg "$1")/identity.json"
}

# peer_address N
peer_address() {
	echo "/ip4/$(host_ip "$1")/tcp/9096/p2p/$(peer_id "$1")"
}

# peers_know N M...: writes the addresses of hosts M... to the peerstore of host N.
peers_know() {
	local n=$1 other
	shift
	for other in "$@"; do
		peer_address "$other"
	done >>"$(cfg "$n")/peerstore"
}

# --- peers -------------------------------------------------------------------------------

# ours_init N [FILTER], go_init N [FILTER]: create the configuration of a pinfs or Go peer.
ours_init() {
	IPFS_CLUSTER_PATH=$(cfg "$1") seeded "$PINFS" --init >>"$BATS_FILE_TMPDIR/init.log" 2>&1
	cluster_config "$(cfg "$1")" "$1" "${2:-.}"
}

go_init() {
	seeded go_service "$(cfg "$1")" init >>"$BATS_FILE_TMPDIR/init.log" 2>&1
	cluster_config "$(cfg "$1")" "$1" "${2:-.}"
}

# ours_start N [options]: starts pinfs, and waits for the mount.
ours_start() {
	local n=$1 at
	shift
	at=$(mnt "$n")
	mounted "$at" || mkdir -p "$at" # after a kill the old mount is still there
	become "$n" "$PINFS" -f -o "config=$(cfg "$n")" "$@" "$at" >>"$at.log" 2>&1 3>&- &
	echo $! >"$at.pid"
	wait_for 20 ready_or_dead "$at"
	alive "$(cat "$at.pid")" || {
		tail -n 20 "$at.log" >&2
		return 1
	}
}

# go_start N [arguments]: starts a Go peer and waits for its REST API. Sends no request before its components
# are ready, since 1.1.6 crashes on a nil pointer then.
go_start() {
	local n=$1 times
	shift
	times=$(go_joined "$n")
	become "$n" "$peers_bin/ipfs-cluster-service" -c "$(cfg "$n")" daemon "$@" \
		>>"$BATS_FILE_TMPDIR/go$n.log" 2>&1 3>&- &
	echo $! >"$BATS_FILE_TMPDIR/go$n.pid"
	wait_for 60 go_joined_again "$n" "$times"
	wait_for 20 rest "$n" id
}

# go_joined N: prints how many of its starts got that far.
go_joined() {
	grep -c "Cluster Peers (without including ourselves)" "$BATS_FILE_TMPDIR/go$1.log" 2>/dev/null ||
		true
}

go_joined_again() {
	[ "$(go_joined "$1")" -gt "${2:-0}" ]
}

go_stop() {
	stop_pid "$(cat "$BATS_FILE_TMPDIR/go$1.pid")"
	rm -f "$BATS_FILE_TMPDIR/go$1.pid"
}

go_kill9() {
	local pid
	pid=$(cat "$BATS_FILE_TMPDIR/go$1.pid")
	kill -KILL "$pid"
	wait_for 5 gone "$pid"
	rm -f "$BATS_FILE_TMPDIR/go$1.pid"
}

# rest N PATH [curl options]: sends a request to the REST API of the Go peer on host N.
rest() {
	local n=$1 path=$2
	shift 2
	on "$n" curl -sf -m 20 "http://127.0.0.1:9094/$path" "$@" || {
		local status=$?
		echo "no answer" # which jq -e refuses, unlike an empty text
		return "$status"
	}
}

# ctl N ARGS...: runs the reference's ipfs-cluster-ctl on host N with JSON output; ctl_text: with text output.
ctl() {
	ctl_text "$1" --enc json "${@:2}"
}

ctl_text() {
	on "$1" timeout 60 "$peers_bin/ipfs-cluster-ctl" "${@:2}"
}

# ctl_all N ARGS...: like ctl, with all objects in one array; fails if one has an error.
ctl_all() {
	local out
	out=$(ctl "$@" | jq -s .)
	echo "$out"
	jq -e '[.. | .error? // empty | select(. != "")] == []' <<<"$out" >/dev/null || {
		echo "$out" >&2
		return 1
	}
}

go_pin() {
	rest "$1" "pins/$2?${3:-}" -X POST >/dev/null
}

go_unpin() {
	rest "$1" "pins/$2" -X DELETE >/dev/null
}

# go_has N CID, ours_has N CID: whether the pinset of that peer has the CID.
go_has() {
	rest "$1" "allocations/$2" >/dev/null
}

ours_has() {
	[ -e "$(mnt "$1")/pins/$2.json" ]
}

# kubo_in_reach N: makes the Kubo of host N reachable from the other hosts. Call it before its first start.
kubo_in_reach() (
	kubo_init_at "$BATS_FILE_TMPDIR/kubo$1" 5001
	kubo_config ".Addresses.NoAnnounce = [] | .Swarm.AddrFilters = []
		| .Addresses.Swarm = [\"/ip4/$(host_ip "$1")/tcp/4001\"]"
)

# host_kubo N: starts a real Kubo on host N, on the default port of the configuration.
host_kubo() {
	local n=$1
	(
		kubo_init_at "$BATS_FILE_TMPDIR/kubo$n" 5001
		become "$n" "$peers_bin/ipfs" daemon >>"$BATS_FILE_TMPDIR/kubo$n.log" 2>&1 3>&- &
		echo $! >"$BATS_FILE_TMPDIR/kubo$n.pid"
	)
	wait_for 30 kubo_on "$n" id
}

kubo_on() {
	on "$1" curl -sf -m 20 -X POST "http://127.0.0.1:5001/api/v0/$2" "${@:3}"
}

# kubo_meets N: whether the Kubo of host N is connected to another one.
kubo_meets() {
	kubo_on "$1" swarm/peers | jq -e '.Peers | length > 0'
}

# kubo_knows N M: whether the Kubo of host N is connected to that of host M.
kubo_knows() {
	local id
	id=$(kubo_on "$2" id | jq -r .ID)
	kubo_on "$1" swarm/peers | jq -e --arg id "$id" 'any(.Peers[]?; .Peer == $id)'
}

# two_hosts: starts pinfs on hosts 1 and 2, each with a Kubo that is connected to the other.
two_hosts() {
	local n
	for n in 1 2; do
		host_add "$n"
		kubo_in_reach "$n"
		host_kubo "$n"
		ours_init "$n" '.ipfs_connector.ipfshttp.connect_swarms_delay = "1s"'
	done
	peers_know 2 1
	ours_start 1
	ours_start 2
	wait_for 30 kubo_meets 2
}

# kubo_pins N CID: whether the Kubo of host N has the CID pinned.
kubo_pins() {
	kubo_on "$1" "pin/ls?arg=$2&type=recursive"
}

# kubo_add N TEXT: adds TEXT to the Kubo of host N without a pin, and prints the CID.
kubo_add() {
	printf %s "$2" | kubo_on "$1" 'add?cid-version=1&raw-leaves=true&pin=false' -F file=@- |
		jq -r .Hash
}
