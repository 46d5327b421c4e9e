#!/usr/bin/env bats
# ipfs-cluster-ctl with a Go peer (host 1) and pinfs (host 2) in one cluster. Text, JSON and exit status are the same,
# except for data about the peer itself, times, and the order of unordered lists.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_peers || return 0
	local n
	for n in 1 2; do
		host_add "$n"
		kubo_in_reach "$n"
		host_kubo "$n"
	done
	kubo_on 1 "swarm/connect?arg=/ip4/$(host_ip 2)/tcp/4001/p2p/$(kubo_id 2)"
	# On a busy machine, shorter ones expire, which only one of the peers might report.
	local long='.cluster.monitor_ping_interval = "10s" | .informer.disk.metric_ttl = "20s"
		| .informer.tags.metric_ttl = "20s" | .informer.pinqueue.metric_ttl = "20s"'
	go_init 1 "$long"
	ours_init 2 "$long"
	peers_know 2 1
	go_start 1
	ours_start 2
	for n in 1 2; do
		wait_for 30 knows_both "$n"
	done
}

setup() {
	skip_without_go
}

knows_both() {
	rest "$1" monitor/metrics/freespace | jq -e 'length == 2' &&
		rest "$1" peers | jq -es 'length == 2 and all(.ipfs.id != null and .error == "")'
}

# plain N: removes allowed differences from a reply of host N: CIDs that only this host changes, times, rates, the
# order, and with $mirrored, which peer replied.
plain() {
	local self=$1 other=$((3 - $1))
	[ -n "${mirrored:-}" ] || self=1 other=2
	sed -E -e "s/${own[$1]:-none}/OWN/g; s/${new[$1]:-none}/NEW/g" \
		-e "s/$(peer_id "$self")/SELF/g; s/$(peer_id "$other")/OTHER/g" \
		-e "s/$(kubo_id "$self")/SELF-KUBO/g; s/$(kubo_id "$other")/OTHER-KUBO/g" \
		-e "s/host$self|$(host_ip "$self")/SELF-HOST/g; s/host$other|$(host_ip "$other")/OTHER-HOST/g" \
		-e 's/^( *"version": ")?[0-9]\.[0-9]\.[0-9](~dev)?/\1VERSION/; s/12\*[[:alnum:]]{6}/SHORT/; s/\b[CTI][0-9]\b/NODE/g' \
		-e 's/[0-9]{4}-[0-9]{2}-[0-9]{2}[T ][0-9:.]+(Z|[+-][0-9:]+)?/TIME/g; s/(Expires in:).*/\1/' \
		-e 's/("(expire|received_at|total_in|total_out|rate_in|rate_out)":).*/\1/; s/: In: .*//; s/,$//' | sort
}

kubo_id() {
	jq -r .Identity.PeerID "$BATS_FILE_TMPDIR/kubo$1/config"
}

# ask N ARGS...: stores the plain reply and the exit status. OWN and NEW are CIDs that only host N changes.
ask() {
	local n=$1 status=0 args=("${@:2}")
	args=("${args[@]//OWN/${own[$n]:-}}")
	args=("${args[@]//NEW/${new[$n]:-}}")
	ctl_text "$n" "${args[@]}" >"$BATS_TEST_TMPDIR/$n" 2>&1 || status=$?
	{
		plain "$n" <"$BATS_TEST_TMPDIR/$n"
		echo "exit $status"
	} >"$BATS_TEST_TMPDIR/$n.plain"
}

# same ARGS...: both peers reply the same. json ARGS...: also with --enc json.
same() {
	local asking
	ask 1 "$@" 3>&- &
	asking=$!
	ask 2 "$@"
	wait "$asking"
	diff -u "$BATS_TEST_TMPDIR/1.plain" "$BATS_TEST_TMPDIR/2.plain" || {
		echo "ipfs-cluster-ctl $*"
		return 1
	}
}

json() {
	same "$@"
	same --enc json "$@"
}

# choose TEXT: sets own and new to CIDs of content in the Kubo of each host.
choose() {
	local n
	declare -gA own new
	for n in 1 2; do
		own[$n]=$(kubo_add "$n" "$1 $n")
		new[$n]=$(kubo_add "$n" "new $1 $n")
	done
}

all_pinned() {
	ctl "$1" status "$2" | jq -e '[.peer_map[].status] == ["pinned", "pinned"]'
}

@test "commands that pin and unpin have the same results as with a Go peer" {
	choose pins
	same pin add --wait --name first --metadata a=b --metadata c=d --expire-in 100h OWN
	json pin ls OWN
	same --enc json pin add --no-status --rmin 1 --rmax 2 --allocations "$(peer_id 1),$(peer_id 2)" --name second OWN
	same pin add --ns --replication 1 --allocations "$(peer_id 1)" NEW
	same pin rm --ns NEW
	json pin add --ns --mode direct NEW
	same pin ls NEW
	same pin rm --wait --wait-timeout "$((2 * PINFS_SLOW))s" NEW
	same pin add --wait OWN
	json pin update --ns --expire-in 5h OWN NEW
	same pin update --wait --wl 2 --wt 20s --name third OWN NEW
	same pin update --ns OWN NEW
	json pin ls OWN NEW
	same pin rm --ns OWN
	same pin update --ns OWN NEW
	same pin ls NEW
	same --enc json pin rm --ns NEW
	same pin rm NEW
}

@test "commands that show and recover the status have the same results as with a Go peer" {
	local n
	choose status
	for n in 1 2; do
		ctl_text "$n" pin add --ns --name mine "${own[$n]}"
		wait_for 30 all_pinned 1 "${own[$n]}"
		wait_for 30 all_pinned 2 "${own[$n]}"
	done
	json status OWN NEW
	mirrored=1 same status --local OWN
	n=${own[1]}
	unset own new
	json status "$n"
	json status
	json pin ls
	same pin ls --filter meta-pin
	same pin ls --filter pin,nonsense
	mirrored=1 same status --local
	same status --filter pinned
	same status --filter error
	json recover
	mirrored=1 same recover --local
	json recover "$n"
	mirrored=1 same recover --local "$n"
}

@test "commands that show the peers have the same results as with a Go peer" {
	mirrored=1 json id
	json version
	json peers ls
	mirrored=1 json health graph
	mirrored=1 same health graph --all-ipfs-peers
	json health metrics
	json health metrics ping
	json health metrics freespace
	same health metrics nowhere
	json health alerts
	json health bandwidth
	for n in 1 2; do
		ctl "$n" ipfs gc --local | jq -e '.peer_map | length == 1 and all(.error == null)'
		ctl "$n" ipfs gc | jq -e '.peer_map | length == 2 and all(.error == null)'
	done
	same ipfs gc
}

@test "refused commands have the same error messages as with a Go peer" {
	same status nonsense
	same pin ls nonsense
	same pin ls "$(cid_of nowhere)"
	same pin rm "$(cid_of nowhere)"
	same pin rm nonsense
	same status "$(cid_of nowhere)"
	same status --filter nonsense
	same recover nonsense
	same pin add --replication-min 5 --replication-max 5 "$(cid_of many)"
	same pin add --replication-min 2 --replication-max 1 "$(cid_of odd)"
	same pin add --replication-min 1 --replication-max=-1 "$(cid_of odd)"
	same pin add --replication-min=-2 --replication-max=-2 "$(cid_of odd)"
	same pin add --expire-in=-5h "$(cid_of odd)"
	same pin add /ipfs/nonsense
	same pin update "$(cid_of nowhere)" "$(cid_of somewhere)"
	same peers rm nonsense
	same peers rm 12D3KooWC7LBFfAHYchqUWwzTyjTiMac4AtVmSvqMoEWUA1pQbkk
}

# kubo_folder N TEXT: adds a folder with the file "part" to the Kubo of host N, and prints its CID.
kubo_folder() {
	printf %s "$2" | kubo_on "$1" 'add?cid-version=1&pin=false&wrap-with-directory=true' -F 'file=@-;filename=part' |
		jq -r 'select(.Name == "") | .Hash'
}

@test "a path is pinned and unpinned by the CID to which it resolves" {
	local n folder file
	for n in 1 2; do
		folder=$(kubo_folder "$n" "part $n")
		file=$(kubo_on "$n" "resolve?arg=/ipfs/$folder/part" | jq -r '.Path | split("/")[2]')
		[ "$(ctl "$n" pin add "/ipfs/$folder/part" | jq -r .cid)" = "$file" ]
		[ "$(ctl "$n" pin rm "/ipfs/$folder/part" | jq -r .cid)" = "$file" ]
	done
	same pin add "/ipfs/$folder/nowhere"
}

# proxy N PATH [curl options]: the IPFS proxy of host N.
proxy() {
	on "$1" curl -sf -m 20 -X POST "http://127.0.0.1:9095/api/v0/$2" "${@:3}"
}

@test "content added through either IPFS proxy is pinned by both peers, and repo stat adds up their repositories" {
	local n cid
	for n in 1 2; do
		cid=$(echo "proxy $n" | proxy "$n" add -F file=@- | jq -r .Hash)
		wait_for 30 all_pinned "$n" "$cid"
		proxy "$n" repo/stat | jq .StorageMax >"$BATS_TEST_TMPDIR/$n"
	done
	cmp "$BATS_TEST_TMPDIR/1" "$BATS_TEST_TMPDIR/2"
	[ "$(cat "$BATS_TEST_TMPDIR/2")" = "$(($(kubo_on 1 repo/stat | jq .StorageMax) + $(kubo_on 2 repo/stat | jq .StorageMax)))" ]
}
