# shellcheck shell=bash disable=SC2154,SC2034 # what hosts and ../bats/lib/common set, and who loads this
# Clusters of pinfs in raft mode. Loaded after hosts.

# The seconds within which a change must find a leader and be committed. They are few, since tests wait for refusals.
change_seconds=5

# raft_init N [FILTER]: creates the configuration of a raft peer.
raft_init() {
	IPFS_CLUSTER_PATH=$(cfg "$1") seeded "$PINFS" --init --consensus raft >>"$BATS_FILE_TMPDIR/init.log" 2>&1
	raft_config "$@"
}

# raft_config N [FILTER]: the configuration of a common raft cluster, also for Go peers.
raft_config() {
	config_set "$(cfg "$1")" "
		.cluster.secret = \$secret
		| .cluster.peername = \"host\" + \$n
		| .cluster.listen_multiaddress = [\"/ip4/\" + \$ip + \"/tcp/9096\"]
		| .cluster.mdns_interval = \"0s\"
		| .cluster.monitor_ping_interval = \"2s\"
		| .consensus.raft.wait_for_leader_timeout = \"${change_seconds}s\"
		| ${2:-.}" --arg secret "$cluster_secret" --arg n "$1" --arg ip "$(host_ip "$1")"
}

# raft_found N: starts host N as the first member of a cluster. raft_join N M: starts host N and joins it
# through host M. Both wait until the peer is a voter.
raft_found() {
	[ -e "$(cfg "$1")/service.json" ] || raft_init "$1"
	ours_start "$1"
	wait_for 10 has_vote "$1"
}

raft_join() {
	[ -e "$(cfg "$1")/service.json" ] || raft_init "$1"
	ours_start "$1" --bootstrap "$(peer_address "$2")"
	wait_for 30 has_vote "$1"
}

# raft_cluster N...: makes these hosts one cluster, unless they already run, and waits until all are ready.
raft_cluster() {
	local n
	[ -e "$(mnt "$1").pid" ] || raft_found "$1"
	for n in "${@:2}"; do
		[ -e "$(mnt "$n").pid" ] || raft_join "$n" "$1"
	done
	wait_for 30 are_ready "$@"
}

# info N KEY: prints a value of state/info.json. KEY can be an expression of jq.
info() {
	case $2 in
	*[!a-z_]*) jq -r ".$2" "$(mnt "$1")/state/info.json" ;;
	*) json_value "$2" "$(mnt "$1")/state/info.json" ;;
	esac
}

has_vote() {
	jq -e --arg self "$(peer_id "$1")" \
		'.leader != "" and any(.peerset[]; .peer == $self and .member == "voter")' \
		"$(mnt "$1")/state/info.json"
}

leads() {
	[ "$(info "$1" role)" = leader ]
}

# leader N...: sets $leading to the leader among these hosts.
leader() {
	local n
	for n in "$@"; do
		if leads "$n"; then
			leading=$n
			return 0
		fi
	done
	return 1
}

# agree N...: whether these peers have the same dump and the same applied index.
agree() {
	local n
	for n in "$@"; do
		cmp "$(mnt "$1")/state/export" "$(mnt "$n")/state/export" || return 1
	done
}

# peer_is_dead N M: whether host N reports the peer of host M as down.
peer_is_dead() {
	! jq -e .alive "$(mnt "$1")/peers/$(peer_id "$2").json"
}

# is_ready N: whether it accepts changes, and has all pins that the members had when it joined.
is_ready() {
	grep -qx 1 "$(mnt "$1")/health/ready"
}

# are_ready N...: a new member has its vote before it is ready, and until then its dump cannot be read.
are_ready() {
	local n
	for n in "$@"; do
		is_ready "$n" || return 1
	done
}

is_blank() {
	[ "$(info "$1" raft)" = blank ]
}

# join_each_other N M: tells both peers at the same time to join the other one, and waits until both are voters.
join_each_other() {
	local -a writers=()
	peer_address "$2" >"$(mnt "$1")/peers/add" 3>&- &
	writers+=($!)
	peer_address "$1" >"$(mnt "$2")/peers/add" 3>&- &
	writers+=($!)
	wait "${writers[@]}"
	wait_for 30 has_vote "$1"
	wait_for 30 has_vote "$2"
}
