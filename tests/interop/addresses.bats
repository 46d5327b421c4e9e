#!/usr/bin/env bats
# How peers find each other: a real ipfs-cluster-service (host 1) and two pinfs peers connect by IPv6
# addresses and by names, and announce the configured addresses.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_peers || return 0
	local n
	for n in 1 2 3; do
		host_add "$n"
		host_add_ip6 "$n"
	done
	hosts_named
	go_init 1 '.cluster.listen_multiaddress = ["/ip4/10.77.0.1/tcp/9096", "/ip6/fd77::1/tcp/9096"]'
	ours_init 2 '.cluster.listen_multiaddress = ["/ip6/::/tcp/9096"]
		| .cluster.announce_multiaddress = ["/dns6/host2.test/tcp/9096", "/ip6/fd77::2/tcp/9096"]'
	ours_init 3 '.cluster.listen_multiaddress = ["/ip4/0.0.0.0/tcp/9096", "/ip6/fd77::3/tcp/9096"]
		| .cluster.no_announce_multiaddress = ["/ip4/10.77.0.3/tcp/9096"]'
	host_kubo 1
	go_start 1
}

setup() {
	skip_without_go
}

# host_add_ip6 N: gives host N the address fd77::N, which is usable at once.
host_add_ip6() {
	on "$1" ip addr add "fd77::$1/64" dev eth0 nodad
}

# hosts_named: names the hosts in an /etc/hosts that only this file sees.
hosts_named() {
	{
		echo "127.0.0.1 localhost"
		for n in 1 2 3; do
			echo "10.77.0.$n host$n.test"
			echo "fd77::$n host$n.test"
		done
	} >"$BATS_FILE_TMPDIR/hosts"
	mount --bind "$BATS_FILE_TMPDIR/hosts" /etc/hosts
}

# knows N ADDRESS...: makes these the only addresses in the peerstore of host N.
knows() {
	local n=$1
	shift
	printf '%s\n' "$@" >"$(cfg "$n")/peerstore"
}

everybody_has() {
	go_has 1 "$1" && ours_has 2 "$1" && ours_has 3 "$1"
}

# connected_by N PATTERN: whether host N has a TCP connection whose addresses match the pattern.
connected_by() {
	on "$1" ss -Htn state established | grep -qE "$2"
}

# go_sees N ADDRESS...: whether the Go peer lists exactly these addresses for the pinfs on host N.
go_sees() {
	local n=$1 id
	shift
	id=$(peer_id "$n")
	printf '%s\n' "$@" | sed "s|\$|/p2p/$id|" | sort >"$BATS_TEST_TMPDIR/expected"
	ctl 1 peers ls | jq -r --arg id "$id" 'select(.id == $id) | .addresses[]' | sort |
		diff "$BATS_TEST_TMPDIR/expected" -
}

went() {
	! jq -e .connected "$(mnt "$1")/peers/$(peer_id "$2").json"
}

@test "peers connect by IPv6 addresses and by names, announce the configured addresses, and reconnect" {
	stage "a peer with an IPv6 address is dialled at that address"
	knows 2 "/ip6/fd77::1/tcp/9096/p2p/$(peer_id 1)"
	ours_start 2
	wait_for 20 jq -e .connected "$(mnt 2)/peers/$(peer_id 1).json"
	connected_by 2 'fd77::1\]:9096'

	stage "a peer is found by its DNS name"
	for kind in dns4 dns6 dns; do
		knows 3 "/$kind/host1.test/tcp/9096/p2p/$(peer_id 1)"
		ours_start 3
		wait_for 20 jq -e .connected "$(mnt 3)/peers/$(peer_id 1).json"
		case $kind in
		dns4) connected_by 3 '10.77.0.1:9096' ;;
		dns6) connected_by 3 'fd77::1\]:9096' ;;
		esac
		pinfs_stop "$(mnt 3)"
	done
	knows 3 "/dns4/host1.test/tcp/9096/p2p/$(peer_id 1)"
	ours_start 3
	wait_for 20 jq -e .connected "$(mnt 3)/peers/$(peer_id 1).json"
	cid=$(cid_of "by name")
	touch "$(mnt 3)/pins/$cid.json"
	wait_for 20 everybody_has "$cid"

	stage "a peer announces the configured addresses, without the excluded ones"
	wait_for 30 go_sees 2 /dns6/host2.test/tcp/9096 /ip6/fd77::2/tcp/9096
	wait_for 30 go_sees 3 /ip4/127.0.0.1/tcp/9096 /ip6/fd77::3/tcp/9096

	stage "a peer that returns is reconnected automatically"
	go_stop 1
	wait_for 30 went 2 1
	go_start 1
	wait_for 60 jq -e .connected "$(mnt 2)/peers/$(peer_id 1).json"
	wait_for 60 jq -e .connected "$(mnt 3)/peers/$(peer_id 1).json"
	cid=$(cid_of "again")
	go_pin 1 "$cid"
	wait_for 20 everybody_has "$cid"

	stage "peers that know only one common peer find each other"
	wait_for 60 jq -e .connected "$(mnt 2)/peers/$(peer_id 3).json"
	wait_for 20 jq -e .connected "$(mnt 3)/peers/$(peer_id 2).json"
}

# new_peer N: creates host N with IPv6, and a configuration that keeps the addresses of pinfs --init.
new_peer() {
	host_add "$1"
	host_add_ip6 "$1"
	"$PINFS" --init -o "config=$(cfg "$1")"
	cluster_config "$(cfg "$1")" "$1" \
		".cluster.listen_multiaddress = $(jq -c .cluster.listen_multiaddress "$(cfg "$1")/service.json")"
}

@test "a new configuration listens on IPv6 too, and many such addresses leave room for IPv4 in an invitation" {
	local i
	new_peer 5
	new_peer 6
	for i in {1..9}; do
		on 5 ip addr add "2a00:77::$i/64" dev eth0 nodad
	done
	ours_start 5
	ours_start 6 --join "$(sed -n 's/.*--join //p' "$(mnt 5)/peers/invite")"
	wait_for 20 grep -F "Reached host5 at 10.77.0.5" "$(mnt 6).log"
	wait_for 20 jq -e .connected "$(mnt 6)/peers/$(peer_id 5).json"

	stage "the second machine comes into a network without IPv4"
	pinfs_stop "$(mnt 6)"
	on 6 ip -4 addr flush dev eth0
	ours_start 6
	touch "$(mnt 6)/pins/$(cid_of "over IPv6").json"
	wait_for 20 ours_has 5 "$(cid_of "over IPv6")"
}

@test "a new configuration starts without a warning on a machine that has no IPv6" {
	new_peer 7
	become 7 python3 "$BATS_TEST_DIRNAME/lib/without_ipv6.py" "$PINFS" -f --no-mount -o "config=$(cfg 7)" >"$(mnt 7).log" 2>&1 3>&- &
	echo $! >"$BATS_FILE_TMPDIR/without-ipv6.pid"
	wait_for 20 rest 7 id
	[ "$(on 7 ss -Htln sport 9096 | awk '{ print $4 }')" = 0.0.0.0:9096 ]
	run ! grep -i -e "cannot listen" -e "address family" "$(mnt 7).log"
}

@test "a second peer on a machine is told to choose other ports, even if the first one has only IPv4" {
	host_add 8
	ours_init 8
	ours_start 8
	"$PINFS" --init -o "config=$(cfg 9)"
	run ! on 8 timeout 20 "$PINFS" -f --no-mount -o "config=$(cfg 9)"
	[[ $output == *"cannot listen on /ip4/0.0.0.0/tcp/9096"*--randomports* ]]
	"$PINFS" --init --randomports -o "config=$(cfg 9)"
	run ! grep /9096 "$(cfg 9)/service.json"
}

@test "a listen address that is not this machine's stops the start with the reason" {
	ours_init 4 '.cluster.listen_multiaddress = ["/ip4/192.0.2.1/tcp/9096"]'
	cp "$BATS_FILE_TMPDIR/host3.ns" "$BATS_FILE_TMPDIR/host4.ns"
	run ours_start 4
	[ "$status" -ne 0 ]
	[[ $output == *192.0.2.1* ]]
	rm "$BATS_FILE_TMPDIR/host4.ns"
}
