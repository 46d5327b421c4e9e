#!/usr/bin/env bats
# `ipfs pin remote` on host 4, whose Kubo does not belong to the cluster, with the Pinning Service API of a Go peer
# (host 1) and of two pinfs peers.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_peers || return 0
	local n api
	for n in 1 2 3 4; do
		host_add "$n"
		kubo_in_reach "$n"
		host_kubo "$n"
	done
	for n in 1 2 3; do
		api=".cluster.disable_repinning = true | .api.pinsvcapi |= (.basic_auth_credentials = {ann: \"secret\"}
			| .http_listen_multiaddress = \"/ip4/$(host_ip "$n")/tcp/9097\")"
		if [ "$n" = 1 ]; then go_init 1 "$api"; else ours_init "$n" "$api"; fi
	done
	peers_know 2 1
	peers_know 3 1 2
	go_start 1
	ours_start 2
	ours_start 3
	for n in 1 2 3; do
		wait_for 30 knows_all "$n"
		remote service add "host$n" "$(svc_of "$n")" \
			"$(on 4 curl -s -u ann:secret -X POST "$(svc_of "$n")/token" | jq -r .token)"
	done
}

setup() {
	skip_without_go
}

knows_all() {
	rest "$1" monitor/metrics/freespace | jq -e 'length == 3' &&
		rest "$1" peers | jq -es 'length == 3 and all(.ipfs.id != null and .error == "")' &&
		{ [ "$1" = 1 ] || grep -qx 1 "$(mnt "$1")/health/ready"; }
}

svc_of() {
	echo "http://$(host_ip "$1"):9097"
}

# pins N PATH [curl options]
pins() {
	on 4 curl -s -g -m 20 -u ann:secret "$(svc_of "$1")$2" "${@:3}"
}

remote() {
	IPFS_PATH=$BATS_FILE_TMPDIR/kubo4 on 4 timeout $((60 * PINFS_SLOW)) "$peers_bin/ipfs" pin remote "$@"
}

# listed N [options]: prints the sorted output of `ipfs pin remote ls` for the service of host N.
listed() {
	remote ls --service="host$1" --status=queued,pinning,pinned,failed "${@:2}" | sort
}

pinned_everywhere() {
	kubo_pins 1 "$1" && kubo_pins 2 "$1" && kubo_pins 3 "$1"
}

# pin_on N CID: pins the CID with an allocation to host N only.
pin_on() {
	ctl_text 2 pin add --replication 1 --allocations "$(peer_id "$1")" --name "on $1" --no-status "$2"
}

is() {
	pins "$1" "/pins/$2" | jq -e --arg status "$3" '.status == $status'
}

lists_queued() {
	pins "$1" '/pins?status=queued' | jq -e --arg cid "$2" 'any(.results[].pin.cid; . == $cid)'
}

# knows_peers N COUNT: whether host N counts that many members.
knows_peers() {
	rest "$1" peers | jq -es --argjson count "$2" 'length == $count'
}

@test "content that only the client has reaches the cluster" {
	for n in 1 2; do
		cid=$(kubo_add 4 "from the client by $n")
		remote add --service="host$n" --name="by $n" "$cid" | grep -E '^Status: +pinned$'
		wait_for 20 pinned_everywhere "$cid"
	done
	for n in 2 3; do
		diff <(listed 1) <(listed "$n")
	done
	diff <(remote service ls --stat | awk '/host1/ { print $3 }') <(remote service ls --stat | awk '/host2/ { print $3 }')
}

@test "the status of a pin is that of the peers to which it is allocated" {
	for n in 1 2 3; do
		have=$(kubo_add "$n" "held by $n") lost=$(cid_of "nowhere $n")
		pin_on "$n" "$have"
		pin_on "$n" "$lost"
		for from in 1 2 3; do
			wait_for 20 is "$from" "$have" pinned
			wait_for 20 is "$from" "$lost" pinning
		done
	done
	[ "$(pins 2 '/pins?status=pinning' | jq .count)" = 3 ]
	[ "$(pins 3 '/pins?status=pinned&name=on+1' | jq -r '.results[].pin.cid')" = "$(cid_of "held by 1")" ]
	diff <(remote service ls --stat | awk '/host1/ { print $3 }') <(remote service ls --stat | awk '/host3/ { print $3 }')
	diff <(listed 1) <(listed 2)
}

@test "if a member is down, pins that other peers hold have not failed" {
	both=$(kubo_add 1 "held by all") alone=$(kubo_add 1 "held by 1 alone")
	pin_on 1 "$alone"
	wait_for 20 is 2 "$alone" pinned
	remote add --service=host2 "$both"
	wait_for 20 pinned_everywhere "$both"
	go_stop 1
	is 2 "$both" pinned
	pins 2 "/pins/$alone" | jq -e '.status == "queued"'
	lists_queued 2 "$alone"
	remote ls --service=host2 --cid="$both" | grep -F "$both"
	cid=$(kubo_add 4 "while 1 is down")
	remote add --service=host3 "$cid" | grep -E '^Status: +pinned$'
	remote rm --service=host3 --cid="$cid"
	wait_for 20 fails ours_has 2 "$cid"
	[ "$(listed 2 --cid="$cid")" = "" ]
	# Once its last ping has expired, host 1 is not asked any more, and nobody reports the pin.
	wait_for 30 knows_peers 2 2
	wait_for 20 lists_queued 2 "$alone"
}
