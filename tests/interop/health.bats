#!/usr/bin/env bats
# health/problems in clusters of pinfs: which problems are reported, and by which peers.
# shellcheck disable=SC2030,SC2031 # Some tests have a cluster secret of their own.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/trouble

setup_file() {
	journey_begin
	PINFS=$(troubled)
	export PINFS
	for n in 1 2; do
		host_add "$n"
		ours_init "$n"
	done
	peers_know 2 1
	ours_start 1
	ours_start 2
}

# problem N TEXT: whether health/problems on host N contains the text.
problem() {
	grep -F -- "$2" "$(mnt "$1")/health/problems"
}

@test "a peer with another cluster_name reports it, and the others do not" {
	host_add 3
	ours_init 3 '.consensus.crdt.cluster_name = "another"'
	peers_know 3 1 2
	ours_start 3
	wait_for 30 problem 3 "consensus.crdt.cluster_name"
	for n in 1 2; do
		wait_for 20 jq -e .connected "$(mnt "$n")/peers/$(peer_id 3).json"
		[ -z "$(jq -r .last_heard "$(mnt "$n")/state/info.json")" ] # no broadcast was received
		fails problem "$n" "cluster_name"
	done
	pinfs_stop "$(mnt 3)"
	config_set "$(cfg 3)" '.consensus.crdt.cluster_name = "interop"'
	ours_start 3
	touch "$(mnt 1)/pins/$(cid_of "of one name").json"
	wait_for 20 ours_has 3 "$(cid_of "of one name")"
	fails problem 3 "cluster_name"
}

# clock_of N M TEXT: whether host N reports a problem with the clock of host M that contains the text.
clock_of() {
	problem "$1" "peer $(peer_id "$2")" | grep -F -- "$3"
}

@test "a clock that is minutes ahead or behind is reported by its own peer and by the others" {
	disturb 2 300 0
	wait_for 20 clock_of 1 2 "clock is ahead"
	wait_for 20 clock_of 2 1 "clock is behind"
	disturb 2 -300 0
	wait_for 20 clock_of 1 2 "clock is behind"
	wait_for 20 clock_of 2 1 "clock is ahead"
	calm 2
	wait_for 20 fails clock_of 1 2 "clock"
	wait_for 20 fails clock_of 2 1 "clock"
}

# has_long_ping N M: whether host N has a ping of host M that is valid for minutes, not for days as with a
# clock far ahead.
has_long_ping() {
	jq -e --arg id "$(peer_id "$2")" 'any(.[]; .peer == $id and (.expire - .received_at | . > 60e9 and . < 600e9))' \
		"$(mnt "$1")/health/metrics/ping.json"
}

# has_all N FILE: whether host N has all pins whose CIDs are in FILE.
has_all() {
	[ "$(grep -cFf "$2" "$(mnt "$1")/state/export")" -eq "$(wc -l <"$2")" ]
}

@test "a peer that starts alone with a clock far ahead removes no pins early" {
	local later cids=$BATS_TEST_TMPDIR/cids
	later=$(date -u -d "+10 days" +%FT%TZ)
	dump_lines 20 later | cids >"$cids"
	sed "s/.*/+& {\"expire_at\":\"$later\"}/" "$cids" >"$(mnt 1)/batch"
	wait_for 20 has_all 1 "$cids"
	wait_for 20 has_all 2 "$cids"
	pinfs_stop "$(mnt 2)"
	disturb 2 $((30 * 86400)) 0
	host_unplug 2
	ours_start 2
	stays 3 has_all 2 "$cids"
	host_plug 2
	wait_for 60 clock_of 2 1 "clock is behind"
	has_all 2 "$cids"
	has_all 1 "$cids"
	calm 2
}

@test "a peer with longer metric intervals is not reported for a wrong clock" {
	pinfs_stop "$(mnt 2)"
	config_set "$(cfg 2)" '.cluster.monitor_ping_interval = "50s"'
	ours_start 2
	wait_for 20 has_long_ping 1 2
	fails clock_of 1 2 "clock"
}

# unconnected N M: whether host N receives pings of host M through others, without a connection to it.
unconnected() {
	jq -e '.alive and (.connected | not)' "$(mnt "$1")/peers/$(peer_id "$2").json"
}

@test "a member that is reachable only by websocket is reported" {
	skip_without_go
	local n
	for n in 4 5; do
		host_add "$n"
		host_kubo "$n"
		go_init "$n"
	done
	config_set "$(cfg 5)" '.cluster.listen_multiaddress[0] += "/ws"'
	peer_address 4 >"$(cfg 5)/peerstore"
	go_start 4
	peer_address 4 >"$BATS_TEST_TMPDIR/address"
	cat "$BATS_TEST_TMPDIR/address" >"$(mnt 1)/peers/add"
	go_start 5
	wait_for 30 unconnected 1 5
	wait_for 30 problem 1 "peer $(peer_id 5) (host5) cannot be dialled"
	fails problem 1 "peer $(peer_id 4)"
}

# kubos_run N...: starts the Kubos of these hosts unless they run. Other hosts can use that of host 1, and that
# of host 2 gives large folders other CIDs.
kubos_run() {
	local n
	for n in "$@"; do
		[ ! -e "$BATS_FILE_TMPDIR/kubo$n.pid" ] || continue
		(
			kubo_init_at "$BATS_FILE_TMPDIR/kubo$n" 5001
			case $n in
			1) "${peers_bin:?}/ipfs" config Addresses.API /ip4/0.0.0.0/tcp/5001 ;;
			2) "$peers_bin/ipfs" config Import.UnixFSHAMTDirectorySizeEstimation block ;;
			esac
		)
		host_kubo "$n"
	done
}

@test "members that share a Kubo node report it" {
	skip_without_kubo
	kubos_run 1
	pinfs_stop "$(mnt 2)"
	config_set "$(cfg 2)" ".ipfs_connector.ipfshttp.node_multiaddress = \"/ip4/$(host_ip 1)/tcp/5001\""
	ours_start 2
	wait_for 40 problem 1 "peer $(peer_id 2) (host2) uses the same Kubo"
	wait_for 20 problem 2 "peer $(peer_id 1) (host1) uses the same Kubo"
}

@test "members whose Kubo nodes give a folder different CIDs report it" {
	skip_without_kubo
	kubos_run 1 2
	pinfs_stop "$(mnt 2)"
	config_set "$(cfg 2)" '.ipfs_connector.ipfshttp.node_multiaddress = "/ip4/127.0.0.1/tcp/5001"'
	ours_start 2
	wait_for 40 problem 1 "the Kubo of peer $(peer_id 2) (host2) gives large folders other CIDs"
	wait_for 20 problem 2 "(there: 256KiB links; here: 256KiB block)"
}

@test "a copy whose new holder cannot confirm it is kept until it is released by hand" {
	skip_without_kubo
	local cid pin
	kubos_run 1 2
	wait_for 20 grep -x 1 "$(mnt 1)/health/ready" # host 2 will not answer whether it has pins
	pinfs_stop "$(mnt 2)"
	config_set "$(cfg 2)" ".ipfs_connector.ipfshttp.node_multiaddress = \"/ip4/127.0.0.1/tcp/5001\"
		| .consensus.crdt.trusted_peers = [\"$(peer_id 2)\"]"
	ours_start 2
	wait_for 20 grep -F "$(peer_id 1)" "$(mnt 2)/health/metrics/freespace.json"
	cid=$(kubo_add 1 "kept")
	pin=$(mnt 2)/pins/$cid.json
	echo "{\"replication_factor_min\":1,\"replication_factor_max\":1,\"user_allocations\":[\"$(peer_id 1)\"]}" >"$pin"
	wait_for 20 kubo_pins 1 "$cid"
	wait_for 10 test -L "$(mnt 1)/status/by/pinned/$cid.json"
	jq ".allocations = [\"$(peer_id 2)\"] | .timestamp = \"$(date -u -d "+9 seconds" +%FT%TZ)\"" "$pin" >"$BATS_TEST_TMPDIR/moved"
	cat "$BATS_TEST_TMPDIR/moved" >"$pin"
	wait_for 20 grep -Fx "$cid" "$(mnt 1)/ipfs/kept"
	kubo_on 1 "pin/rm?arg=$cid" # by another user of this Kubo
	wait_for 10 kubo_pins 1 "$cid"
	wait_for 30 problem 1 "do not trust this peer, and refuse to report whether they have pinned them: 1, for instance by $(peer_id 2)"
	echo "$cid" >"$(mnt 1)/ipfs/release"
	wait_for 10 fails kubo_pins 1 "$cid"
	wait_for 10 fails problem 1 "do not trust this peer"
	[ ! -s "$(mnt 1)/ipfs/kept" ]
}

@test "a peer behind NAT reports it only if a member cannot connect, and names the address to announce" {
	command -v nft >/dev/null || skip "nft is not installed"
	local outside=198.51.100.6 cid
	local cluster_secret=${cluster_secret//5/7} # a cluster of its own, whose members all reach that address
	timers link_grace=2s
	host_add 6
	host_add 11
	host_add 12
	on 6 nft -f - <<-EOF
		table ip nat {
			chain out { type nat hook postrouting priority 100; snat to $outside; }
			chain in { type nat hook prerouting priority -100; }
		}
	EOF
	on 11 ip route add $outside via "$(host_ip 6)"
	on 12 ip route add unreachable "$(host_ip 6)"
	ours_init 6 '.fuse.relay = false'
	ours_init 11
	ours_init 12
	peers_know 6 11
	peers_know 12 11
	ours_start 11
	ours_start 6
	cid=$(cid_of "behind NAT")
	touch "$(mnt 6)/pins/$cid.json"
	wait_for 20 ours_has 11 "$cid"
	stays 5 fails problem 6 NAT

	stage "a member cannot connect"
	ours_start 12
	wait_for 40 problem 6 "this peer is behind NAT"
	fails problem 11 "this peer is behind NAT"

	stage "the advice is followed"
	on 12 ip route add $outside via "$(host_ip 6)"
	on 6 nft add rule ip nat in ip daddr $outside tcp dport 9096 dnat to "$(host_ip 6)" # the router forwards
	config_set "$(cfg 6)" ".cluster.announce_multiaddress = $(problem 6 "this peer is behind NAT" | grep -o '\[.*\]')"
	pinfs_stop "$(mnt 6)"
	ours_start 6
	wait_for 20 grep -F "\"/ip4/$outside/tcp/9096/p2p/$(peer_id 6)\"" "$(mnt 11)/peers/$(peer_id 6).json"
	wait_for 40 jq -e .connected "$(mnt 12)/peers/$(peer_id 6).json"
	fails problem 6 "this peer is behind NAT"
	for n in 6 11 12; do
		pinfs_stop "$(mnt "$n")"
	done
}

@test "a peer without an address, or near another cluster, reports that only while it lacks its peers" {
	local cluster_secret=${cluster_secret//5/8}
	host_add 13
	host_add 14
	ours_init 13
	ours_init 14 '.cluster.no_announce_multiaddress = ["/ip4/0.0.0.0/ipcidr/0"]'
	ours_start 13
	ours_start 14
	wait_for 20 problem 14 "not listening on any address"

	stage "a peer of another cluster tries to connect to a new peer, which then gets pins of its own"
	run bash -c "echo $(peer_address 13) >$(mnt 1)/peers/add"
	wait_for 20 problem 13 "secrets differ"
	touch "$(mnt 13)/pins/$(cid_of "alone").json"
	fails problem 13 "secrets differ"

	stage "the peer without an address connects"
	peer_address 13 >"$(mnt 14)/peers/add"
	wait_for 20 fails problem 14 "not listening on any address"
	pinfs_stop "$(mnt 13)"
	pinfs_stop "$(mnt 14)"
}

# pings_as N NAME: whether the latest ping that host N has for the identity of host 7 contains this peer
# name.
pings_as() {
	jq -e --arg id "$(peer_id 7)" --arg name "$2" \
		'any(.[]; .peer == $id and (.value | fromjson | .peer_name) == $name)' "$(mnt "$1")/health/metrics/ping.json"
}

# twin_problem TEXT: host 7 or 8 reports this problem.
twin_problem() {
	problem 7 "$1" || problem 8 "$1"
}

@test "two peers with the identity of a cloned machine are reported" {
	# A cluster of their own: among more peers, both could receive subscriptions.
	local cluster_secret=${cluster_secret//5/6}
	host_add 7
	host_add 8
	host_add 9
	ours_init 7
	ours_init 9
	peers_know 7 9
	cp -r "$(cfg 7)" "$(cfg 8)"
	config_set "$(cfg 8)" ".cluster.listen_multiaddress = [\"/ip4/$(host_ip 8)/tcp/9096\"] | .cluster.peername = \"clone\""
	ours_start 9
	ours_start 7
	ours_start 8
	wait_for 20 pings_as 9 host7
	wait_for 20 pings_as 9 clone
	fails problem 9 "two running peers"
	# The one that connected later receives no subscriptions.
	wait_for 20 twin_problem "no other running peer has this peer's identity"
	disturb 9 0 0 200 # both peers run on for 200 s by its clock
	wait_for 60 problem 9 "two running peers have the same identity $(peer_id 7)"
}

@test "graph.dot shows backslashes in a peer name, and cuts a very long name" {
	command -v dot >/dev/null || skip "there is no dot here"
	host_add 10
	ours_init 10
	# shellcheck disable=SC2016 # $name is a variable of jq
	config_set "$(cfg 10)" '.cluster.peername = $name + "x" * 20000' --arg name 'rack\North\\G'
	ours_start 10
	dot -Tsvg "$(mnt 10)/health/graph.dot" >"$BATS_TEST_TMPDIR/svg"
	pinfs_stop "$(mnt 10)"
	grep -F 'rack\North\\Gxxx' "$BATS_TEST_TMPDIR/svg"
}
