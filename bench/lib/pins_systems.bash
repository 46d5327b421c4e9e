# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/pins and the files that it sources
# The systems that bench/pins compares. Host 1 has the measured Kubo and its peer, and host 2 has the Kubo that is the
# source of the content. pinfs-kubo creates the repositories of all systems (files_ipfs.bash), so the Go peer gains as much
# from their layout as pinfs does.
#
# The kind of a turn is pins_go, pins_kubo or pins_pinfs, so "system ACTION" calls KIND_ACTION or default_ACTION.
# KIND_prepare does the part of an import that is not measured. KIND_import, KIND_refill, KIND_unpin and KIND_batch get
# the name of the row, and measure it.

round_trip_ms=100
delay_port=14001 # Host 1 reaches the source at this local port with that round trip.

peer_pid=       # This is the process of the peer. It is empty for Kubo alone.
source_address= # The measured Kubo reaches the source at this address.

# client ARGUMENTS...: runs pins_client.py on host 1.
client() {
	on 1 python3 "$root/bench/lib/pins_client.py" "$@"
}

# ---- the Kubos ----

default_start() {
	kubos_start_at_port
	measured=("${kubo_pids[1]}")
}

# source_fill PINS LEAVES: gives the source new content, and lists that in $scratch/cids and $scratch/dump.
source_fill() {
	client make "$scratch" "$1" "$2"
	on 2 curl -sf -F "file=@$scratch/content.car" "http://127.0.0.1:5001/api/v0/dag/import?pin-roots=false"
}

# source_place near|far: sets $source_address.
source_place() {
	local -a measured=() # The delay line is not measured.
	source_address=/ip4/$(host_ip 2)/tcp/4001
	[ "$1" = far ] || return 0
	daemon_start 1 python3 "$root/bench/lib/delay.py" 127.0.0.1 "$delay_port" "$(host_ip 2)" 4001 "$round_trip_ms"
	wait_for 20 listens 1 "$delay_port"
	source_address=/ip4/127.0.0.1/tcp/$delay_port
}

source_connect() {
	kubo_call 1 "swarm/connect?arg=$source_address/p2p/$(kubo_call 2 id | jq -r .ID)"
}

# source_is_only_connection: fails if Kubo has found a way around the delay line.
source_is_only_connection() {
	kubo_call 1 swarm/peers | jq -e --arg address "$source_address" '[.Peers[].Addr] == [$address]'
}

# kubo_empty: restarts the measured Kubo without its blocks and pins. The peer stays stopped by SIGSTOP until the next
# measurement, so that it cannot begin its work earlier.
kubo_empty() {
	local script
	local -a hosts=(1)
	read -r script < <(ps -o ppid= -p "${kubo_pids[1]}")
	[ -z "$peer_pid" ] || kill -STOP "$peer_pid"
	kill -TERM "$script"
	wait_for 60 gone "$script"
	rm -r "$work"/disk1/.ipfs/{blocks,datastore}
	kubos_start_at_port
	measured=("${kubo_pids[1]}" ${peer_pid:+"$peer_pid"})
	source_connect
}

# kubo_calls: prints how many calls the measured Kubo has had.
kubo_calls() {
	kubo_call 1 diag/cmds | jq 'map(.ID) | max'
}

# ---- both peers ----

default_refill() {
	pins_measure "$1" recover
}

default_unpin() {
	pins_measure "$1" delete
}

# The Go peer has no request that removes several pins, and Kubo alone always gets lists.
default_batch() {
	system unpin "$1"
}

# ---- the Go peer ----

# The peer begins to pin by itself when it is ready. It is stopped by SIGSTOP at that moment, until the measurement.
pins_go_prepare() {
	local folder=$work/disk1/go
	"$go" -c "$folder" init
	"$go" -c "$folder" state import -f "$scratch/dump"
	settle
	daemon_start 1 "$go" -c "$folder" daemon
	peer_pid=$daemon
	poll go_is_ready
	kill -STOP "$peer_pid"
}

go_is_ready() {
	[[ $(<"$work/daemons.log") == *"IPFS Cluster is READY"* ]]
}

pins_go_import() {
	pins_measure "$1" resume
}

# ---- pinfs ----

pins_pinfs_prepare() {
	daemon_start 1 "${build_program[$label]}" -f "$work/m1"
	peer_pid=$daemon
	wait_for 60 grep -qx 1 "$work/m1/health/ready"
}

pins_pinfs_import() {
	pins_measure "$1" import --mount "$work/m1"
}

pins_pinfs_unpin() {
	pins_measure "$1" delete --mount "$work/m1"
}

pins_pinfs_batch() {
	pins_measure "$1" batch-unpin --mount "$work/m1"
}

# ---- Kubo alone ----

pins_kubo_prepare() {
	true
}

pins_kubo_import() {
	pins_measure "$1" kubo-pin
}

pins_kubo_refill() {
	pins_measure "$1" kubo-pin
}

pins_kubo_unpin() {
	pins_measure "$1" kubo-unpin
}
