# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/files and the files that it sources
# Kubo and pinfs as systems of bench/files (see files_systems.bash). Both run as the services of the package do:
# pinfs-kubo creates and starts Kubo, and pinfs has the configuration of "pinfs --init".

cluster_secret=5b9f3c2d8e7a1406b5d4c3f2e1a09f8e7d6c5b4a39281706f5e4d3c2b1a09f8e
kubo_pids=()  # These are the processes of Kubo, by host.
pinfs_pids=() # These are the processes of pinfs, by host.

has_old_repository= # If this is not empty, a new repository has the layout of 0.4.0.

# ---- Kubo ----

# kubo_on HOST ARGUMENTS...
kubo_on() {
	IPFS_PATH=$work/disk$1/.ipfs on "$1" ipfs "${@:2}"
}

# kubo_call HOST REQUEST
kubo_call() {
	on "$1" curl -sf -X POST "http://127.0.0.1:5001/api/v0/$2"
}

# old_repository_make HOST: creates a repository as 0.4.0 did, which syncs the flag of the pins too. It has no pin that was
# made with the flag in memory, so it can keep its datastore.
old_repository_make() {
	local repository=$work/disk$1/.ipfs config spec usual='.mounts[1] |= .mounts[1]'
	HOME=$work/disk$1 on "$1" "$root/packages/pinfs-kubo" prepare /ip4/127.0.0.1/tcp/5001 >>"$work/daemons.log" 2>&1
	config=$(jq ".Datastore.Spec |= ($usual)" "$repository/config")
	spec=$(jq -c "$usual" "$repository/datastore_spec")
	echo "$config" >"$repository/config"
	echo "$spec" >"$repository/datastore_spec"
}

# kubos_start: starts a Kubo on each host of the turn. It takes its key from the configuration of pinfs.
kubos_start() {
	local host home
	local -a scripts=()
	for host in "${hosts[@]}"; do
		home=$work/disk$host
		[ -e "$home/.ipfs-cluster" ] ||
			HOME=$home CLUSTER_PEERNAME=host$host "${build_program[$label]:-pinfs}" --init --custom-secret <<<"$cluster_secret"
		[[ -z $has_old_repository || -e $home/.ipfs ]] || old_repository_make "$host"
		rm -f "$home/.local/share/pinfs/kubo.log"
		daemon_start "$host" "$root/packages/pinfs-kubo"
		scripts[host]=$daemon
	done
	for host in "${hosts[@]}"; do
		wait_for 60 kubo_is_ready "$host"
		kubo_pids[host]=$(pgrep -P "${scripts[host]}" -x ipfs)
	done
	measured=("${kubo_pids[@]}")
}

# kubos_start_at_port: does the same for programs that use Kubo's port without a pinfs peer.
kubos_start_at_port() {
	CLUSTER_FUSE_OWNERONLY=false kubos_start
}

kubo_is_ready() {
	nap 0.03
	grep -q '^Daemon is ready' "$work/disk$1/.local/share/pinfs/kubo.log"
}

# Kubo alone also gets its gateway, by which kubo_stream reads.
kubo_start() {
	HOME=$work/disk1 on 1 "$root/packages/pinfs-kubo" prepare /ip4/127.0.0.1/tcp/5001 >/dev/null 2>>"$work/daemons.log"
	kubo_on 1 config Addresses.Gateway /ip4/127.0.0.1/tcp/8080
	kubos_start_at_port
	[ ${#hosts[@]} = 1 ] || kubo_on 2 swarm connect "/ip4/$(host_ip 1)/tcp/4001/p2p/$(kubo_call 1 id | jq -r .ID)"
}

# kubo_cid NAME
kubo_cid() {
	cat "$work/tmpfs/$1.cid"
}

kubo_store() {
	kubo_on 1 add -r -Q "$data/$1" >"$work/tmpfs/$1.cid"
	sync -f "$work/disk1"
}

kubo_prepare() {
	kubo_store "$1"
}

kubo_copy() {
	kubo_on 1 get -o "$copy" "$(kubo_cid "$1")"
}

kubo_read() {
	kubo_on 1 cat "$(kubo_cid "$1")"
}

kubo_stream() {
	on 1 curl -sf "http://127.0.0.1:8080/ipfs/$(kubo_cid "$1")"
}

kubo_names() {
	kubo_on 1 ls --size=false --resolve-type=false "$(kubo_cid "$1")"
}

kubo_list() {
	local cid
	local -a subfolders
	cid=$(kubo_cid "$1")
	mapfile -t subfolders < <(compgen -d "$data/$1/")
	kubo_on 1 ls "$cid" "${subfolders[@]/#"$data/$1"/$cid}"
}

# kubo_replicate NAME SOURCE: Kubo adds the whole folder again, so the files are copied to a folder in memory first.
kubo_replicate() {
	cp -rT "$data/$2" "$scratch/$1"
	data=$scratch kubo_store "$1"
	kubo_on 2 pin add "$(kubo_cid "$1")"
	sync -f "$work/disk2"
}

kubo_second_has() {
	rm -rf "$copy"
	kubo_on 2 --offline get -o "$copy" "$(kubo_cid "$1")" && diff -rq "$data/$2" "$copy"
}

# ---- pinfs ----

pinfs_start() {
	local host
	local -a options=()
	folder=$work/m1/files second_folder=$work/m2/files
	kubos_start
	for host in "${hosts[@]}"; do
		daemon_start "$host" "${build_program[$label]}" -f "${options[@]}" "$work/m$host"
		pinfs_pids[host]=$daemon
		wait_for 60 test -e "$work/m$host/peers/self"
		options=(--bootstrap "/ip4/$(host_ip 1)/tcp/9096/p2p/$(jq -r .id "$work/disk1/.ipfs-cluster/identity.json")")
	done
	[ ${#hosts[@]} = 1 ] || wait_for 120 pinfs_is_connected
}

pinfs_is_connected() {
	nap 0.1
	[ "$(cat "$work"/m[12]/peers/*.json | jq -s 'map(select(.alive)) | length')" = 4 ] &&
		kubo_call 2 swarm/peers | grep -q '"Addr"'
}

pinfs_is_done() {
	[ ! -s "$work/m1/status/files" ]
}

pinfs_sync() {
	sync "$folder/$1"
}

# pinfs_send NAME: Reading NAME~stored waits as sync does, and gives the CID, which stays in $sent_cid.
pinfs_send() {
	read -r sent_cid <"$folder/$1~stored"
	poll test -e "$work/m2/status/by/pinned/$sent_cid.json"
}

# pinfs_second_has NAME EXPECTED: The mount alone would not prove it, since it fetches what is missing.
pinfs_second_has() {
	kubo_call 2 "pin/ls?type=recursive&arg=$sent_cid" && wait_for 5 default_second_has "$@"
}
