# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/files and the files that it sources
# The rows of bench/files that merge. Two members with the default intervals run on hosts of their own, each with a Kubo.
# These rows come last, because the others expect only one pinfs.

. "$root/tests/lib/netns.bash"

pair_pinfs=() # process IDs, by host
pair_kubo=()

pair_kubo_on() {
	on "$1" curl -sf -X POST "http://127.0.0.1:5001/api/v0/$2"
}

pair_kubo_start() {
	(
		kubo_repo "$work/kubo$1" 127.0.0.1 5001
		kubo_config ".Addresses.NoAnnounce = [] | .Swarm.AddrFilters = []
			| .Addresses.Swarm = [\"/ip4/$(host_ip "$1")/tcp/4001\"]"
		become "$1" "$peers_bin/ipfs" daemon
	) >>"$work/kubo$1.log" 2>&1 &
	pair_kubo[$1]=$!
	wait_until pair_kubo_on "$1" id
}

pair_pinfs_start() {
	local config=$work/member$1
	IPFS_CLUSTER_PATH=$config "$pinfs" --init >>"$work/log" 2>&1
	jq --arg n "$1" --arg secret "$(jq -r .cluster.secret "$work/member1/service.json")" '
		.cluster.secret = $secret | .cluster.peername = "host" + $n | .cluster.mdns_interval = "0s"
		| .ipfs_connector.ipfshttp.connect_swarms_delay = "1s"' "$config/service.json" >"$config/new"
	mv "$config/new" "$config/service.json"
	[ "$1" = 1 ] || echo "/ip4/$(host_ip 1)/tcp/9096/p2p/$(jq -r .id "$work/member1/identity.json")" >"$config/peerstore"
	mkdir "$work/m$1"
	IPFS_PATH=$work/kubo$1 become "$1" "$pinfs" -f -o "config=$config" "$work/m$1" >>"$work/member$1.log" 2>&1 &
	pair_pinfs[$1]=$!
	wait_until test -e "$work/m$1/README"
}

pair_is_connected() {
	[ "$(cat "$work"/m[12]/peers/*.json | jq -s 'map(select(.alive)) | length')" = 4 ] &&
		pair_kubo_on 1 swarm/peers | jq -e '.Peers | length > 0'
}

# pair_begin: starts the members, unless they run.
pair_begin() {
	local n
	[ ${#pair_pinfs[@]} = 0 ] || return 0
	ours_stop
	hosts_folder=$work
	for n in 1 2; do
		host_add "$n"
		pair_kubo_start "$n"
		pair_pinfs_start "$n"
	done
	wait_until pair_is_connected
}

pair_end() {
	local pid
	for pid in "${pair_pinfs[@]}" "${pair_kubo[@]}"; do
		kill "$pid" || true
		wait "$pid" || true
	done
}

# pair_rests NAME: whether both members have all content of the only version of the folder.
pair_rests() {
	local n
	for n in 1 2; do
		[ ! -s "$work/m$n/status/files" ] && [ "$(grep " $1\$" "$work/m$n/status/copies" | cut -d ' ' -f 1)" = 2/2 ] || return
	done
}

# pair_await_rest NAME: asks only once a second, since each question goes to the other member.
pair_await_rest() {
	wait_for 3600 pair_rests_later "$1"
}

pair_rests_later() {
	sleep 1
	pair_rests "$1"
}

# pair_folder FILES: stores a folder of so many files, whose name is that number, unless it exists.
pair_folder() {
	[ ! -e "$work/m1/files/$1" ] || return 0
	mkdir "$work/m1/files/$1"
	(cd "$work/m1/files/$1" && seq "$1" | split -l 1 -a 6 - file-)
	sync "$work/m1/files/$1"
	pair_await_rest "$1"
	sync -f "$work"
}

# pair_changes NAME BYTES: each member adds a file of this size to the folder. Sets $added to the start of their names.
pair_changes() {
	local n
	added=added-$EPOCHREALTIME
	head -c "$2" /dev/urandom >"$work/tmpfs/1"
	head -c "$2" /dev/urandom >"$work/tmpfs/2"
	for n in 1 2; do
		cp "$work/tmpfs/$n" "$work/m$n/files/$1/$added-$n"
	done
}

# pair_stores NAME: both members store the folder at the same time.
pair_stores() {
	sync "$work/m1/files/$1" &
	sync "$work/m2/files/$1"
	wait $!
}

pair_shows_both() {
	local file
	for file in "$work"/m{1,2}/files/"$1/$added"-{1,2}; do
		[ -e "$file" ] || return
	done
}

# pair_merges NAME: prints the seconds until both members show both changes.
pair_merges() {
	timed wait_until pair_shows_both "$1" && pair_await_rest "$1"
}

# pair_read: prints the bytes that both pinfs have read so far, from files, sockets and the kernel.
pair_read() {
	awk '$1 == "rchar:" { n += $2 } END { printf "%.0f\n", n }' "/proc/${pair_pinfs[1]}/io" "/proc/${pair_pinfs[2]}/io"
}

row_merge() {
	local i name before ratio megabytes
	local -A times=() medians=()
	pair_begin
	pair_folder 1000
	pair_folder 100000
	for ((i = 0; i < 3 * rounds; i++)); do
		for name in 1000 100000; do
			pair_changes "$name" 10
			pair_stores "$name"
			times[$name]+=" $(pair_merges "$name")"
		done
	done
	for name in 1000 100000; do
		# shellcheck disable=SC2086 # a list of numbers
		medians[$name]=$(median ${times[$name]})
	done
	ratio=$(calc "${medians[100000]} / ${medians[1000]}")
	table_row "merge one stored change of each of two members in a folder of 100 000" \
		"pinfs, 1000 files: $(short "${medians[1000]}") s" "$(short "${medians[100000]}") s" "$(short "$ratio")x" \
		"≤ 1.5x" "$ratio <= 1.5"

	pair_changes 100000 20000000
	pair_stores 100000
	before=$(pair_read)
	pair_merges 100000 >/dev/null
	megabytes=$(calc "($(pair_read) - $before) / 1000000")
	table_row "... read by both pinfs, if each change is a file of 20 MB" - "$(short "$megabytes") MB" - "< 2 MB" \
		"$megabytes < 2"
}

row_merge_online() {
	local i most seconds=()
	pair_begin
	pair_folder 1000
	for ((i = 0; i < 3 * rounds; i++)); do
		pair_changes 1000 10
		seconds+=("$(pair_merges 1000)")
	done
	most=$(printf '%s\n' "${seconds[@]}" | sort -g | tail -n 1)
	table_row "two members each add a file, without \`sync\`: the longest time until both show both" - \
		"$(short "$most") s" - "≤ 10 s" "$most <= 10"
}
