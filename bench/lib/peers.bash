# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/run and the files beside this one
# Sourced by bench/run: the daemons on both sides, their folders, and the cleanup at the end.

kubo_port=15001 # no program listens there
rest_port=19094 # of the Go peer

go_pid=
go_ready=     # set when the folder "go-full" has its pins
go_imports=() # the seconds that each import into it took
next_number=0

peers_begin() {
	work=$(mktemp -d "${TMPDIR:-/tmp}/pinfs-bench.XXXXXX")
	export HOME=$work/home TMPDIR=$work
	mkdir "$work/home" "$work/m" "$work/tmpfs"
	trap peers_end EXIT
	trap 'exit 130' INT
	trap 'exit 143' TERM HUP
	mount -t tmpfs -o mode=0700 tmpfs "$work/tmpfs"
	next_number=$pins
	in_full=$pins # pins in the folders "full" and "go-full"
}

peers_end() {
	trap - EXIT
	ours_stop || true
	go_stop || true
	umount "$work/tmpfs" || true
	rm -rf "$work"
}

wait_until() {
	wait_for 120 "$@"
}

# config_local DIR PORT REST-PORT: restricts a peer to loopback and free ports, without Kubo. Peers of both kinds
# can join it at PORT.
config_local() {
	jq --arg listen "/ip4/127.0.0.1/tcp/$2" --arg kubo "/ip4/127.0.0.1/tcp/$kubo_port" \
		--arg rest "/ip4/127.0.0.1/tcp/$3" '
		.cluster.listen_multiaddress = [$listen]
		| .cluster.peername = "bench"
		| .cluster.mdns_interval = "0s"
		| .api = {restapi: (.api.restapi // {} | .http_listen_multiaddress = $rest)}
		| .ipfs_connector.ipfshttp.node_multiaddress = $kubo' "$1/service.json" >"$1/new"
	mv "$1/new" "$1/service.json"
}

# first_number COUNT: sets $first to the first of so many unused CID numbers.
first_number() {
	first=$next_number
	next_number=$((next_number + $1))
}

# ---- pinfs ----

# ours_init NAME: creates an empty configuration folder, replacing one of that name.
ours_init() {
	rm -rf "${work:?}/$1"
	IPFS_CLUSTER_PATH=$work/$1 "$pinfs" --init >>"$work/log" 2>&1
	config_local "$work/$1" 19097 $((rest_port + 1))
}

# ours_start NAME: starts pinfs and waits for the mount.
ours_start() {
	"$pinfs" -o "config=$work/$1" "$work/m" >>"$work/log" 2>&1 3>&-
	M=$work/m
}

ours_stop() {
	local pid
	pid=$(pgrep -x pinfs || true)
	[ -n "$pid" ] || return 0
	kill -CONT "$pid"
	kill -TERM "$pid"
	wait_until gone "$pid"
}

ours_import() {
	cp "$work/dump" "$work/m/state/import"
}

# ours_full: starts pinfs with the pins of the dump.
ours_full() {
	if [ ! -e "$work/full" ]; then
		ours_stop
		ours_init full
		ours_start full
		timed ours_import >/dev/null
	elif ! mountpoint -q "$work/m"; then
		ours_start full
	fi
}

# ours_memory: prints its anonymous memory in MiB.
ours_memory() {
	anonymous "$(pgrep -x pinfs)"
}

# anonymous PID: prints the same for any process.
anonymous() {
	awk -v kib="$(anonymous_kib "$1")" 'BEGIN { printf "%.1f", kib / 1024 }'
}

# ---- the reference ----

go_init() {
	rm -rf "${work:?}/$1"
	"$go" -c "$work/$1" init >>"$work/log" 2>&1
	config_local "$work/$1" 19096 "$rest_port"
}

go_answers() {
	curl -sf -o /dev/null "http://127.0.0.1:$rest_port/id"
}

# go_start NAME: starts a Go peer and waits for its REST API.
go_start() {
	"$go" -c "$work/$1" daemon >>"$work/go.log" 2>&1 &
	go_pid=$!
	wait_until go_answers
}

go_stop() {
	[ -n "$go_pid" ] || return 0
	kill -CONT "$go_pid" || true
	kill -TERM "$go_pid" || true
	wait "$go_pid" || true
	go_pid=
}

# go_lists: writes the pins that the Go peer lists to $work/tmpfs/list.
go_lists() {
	curl -sf -o "$work/tmpfs/list" "http://127.0.0.1:$rest_port/allocations"
}

# go_has COUNT: the Go peer has so many pins. Fails with a message.
go_has() {
	local n
	go_lists
	n=$(wc -l <"$work/tmpfs/list")
	rm "$work/tmpfs/list"
	[ "$n" = "$1" ] || {
		say "the Go peer has $n pins in place of $1"
		return 1
	}
}

# ours_has COUNT: the same for pinfs.
ours_has() {
	local n
	n=$(jq .pins "$work/m/state/info.json")
	[ "$n" = "$1" ] || {
		say "pinfs has $n pins in place of $1"
		return 1
	}
}

# go_import: imports the dump into a new folder "go-full", and notes the time.
go_import() {
	go_stop
	say "the reference imports $pins pins"
	go_init go-full
	sync -f "$work"
	go_imports+=("$(timed "$go" -c "$work/go-full" state import -f "$work/dump")")
}

# go_full: fills the folder "go-full" with the pins of the dump, and leaves the daemon stopped.
go_full() {
	go_stop
	[ -z "$go_ready" ] || return 0
	[ "${#go_imports[@]}" -gt 0 ] || go_import
	go_start go-full
	go_has "$pins"
	go_stop
	go_ready=1
}
