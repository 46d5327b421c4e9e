#!/usr/bin/env bats
# shellcheck disable=SC2154 # what ../bats/lib/common sets
# Peers on one local network without any configured addresses. Each pair has a cluster secret of its own,
# so it can connect only through mDNS. No host has a route.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

# met_by_mdns SECRET-DIGIT [FILTER]: prints the configuration filter for a peer that is found by mDNS
# only.
met_by_mdns() {
	echo ".cluster.mdns_interval = \"10s\"
		| .cluster.listen_multiaddress = [\"/ip4/0.0.0.0/tcp/9096\", \"/ip6/::/tcp/9096\"]
		| .cluster.secret = (\"$1\" * 64)
		| ${2:-.}"
}

setup_file() {
	journey_begin
	have_peers || return 0
	for n in 1 2 3 4 5 6 8 9; do
		host_add "$n"
	done
	# This peer receives mDNS messages, and announces no address that can be dialled.
	go_init 1 "$(met_by_mdns a)"
	ours_init 2 "$(met_by_mdns a '.cluster.announce_multiaddress = ["/dns4/peer.example/tcp/1"]')"
	# This peer announces only an address on loopback.
	go_init 3 "$(met_by_mdns b '.cluster.listen_multiaddress = ["/ip4/127.0.0.1/tcp/9096"]')"
	ours_init 4 "$(met_by_mdns b)"
	ours_init 5 "$(met_by_mdns c)"
	ours_init 6 "$(met_by_mdns c)"
	# Host 7 is on the same machine as host 1.
	cp "$BATS_FILE_TMPDIR/host1.ns" "$BATS_FILE_TMPDIR/host7.ns"
	ours_init 7 "$(met_by_mdns a '.cluster.listen_multiaddress = ["/ip4/127.0.0.1/tcp/9099"]')"
	ours_init 8 "$(met_by_mdns d)"
	ours_init 9 "$(met_by_mdns d)"
}

setup() {
	skip_without_go
}

# knows N M: whether the pinfs on host N lists the peer of host M.
knows() {
	[ -e "$(mnt "$1")/peers/$(peer_id "$2").json" ]
}

# go_knows N M: the same for the Go peer on host N.
go_knows() {
	rest "$1" peers | jq -es --arg id "$(peer_id "$2")" 'any(.[]; .id == $id)'
}

# listens N: whether pinfs listens on the mDNS port on host N.
listens() {
	on "$1" ss -Huanp 'sport = :5353' | grep pinfs
}

# shout N < HEX: sends each line to the multicast group, from the mDNS port of host N.
shout() {
	on "$1" python3 -c '
import socket, sys
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
s.setsockopt(0, socket.IP_MULTICAST_IF, socket.inet_aton(sys.argv[1]))
s.bind(("0.0.0.0", 5353))
for line in sys.stdin:
    s.sendto(bytes.fromhex(line), ("224.0.0.251", 5353))
' "$(host_ip "$1")"
}

# garbage: prints random bytes and almost valid messages: truncated or modified real ones, names that
# refer to themselves, and wrong counts.
garbage() {
	python3 -c '
import json, random, sys
random.seed(5353)
some = lambda n: bytes(random.randrange(256) for _ in range(n))
real = [bytes.fromhex(m["bytes"]) for m in json.load(open(sys.argv[1]))["messages"]]
for n in (0, 1, 11, 12, 500, 9000):
    print(some(n).hex())
for m in real:
    for _ in range(20):
        print(m[:random.randrange(len(m))].hex())
        at = random.randrange(len(m))
        print((m[:at] + some(1) + m[at + 1:]).hex())
print("000084000001000000000000c00c000c0001")
print("00008400ffffffffffffffff")
print("000084000000000100000000c00c0010000100000078ffff")
' "$vectors/mdns.json"
}

@test "peers on one network find the members of their own cluster, and no others" {
	stage "pinfs finds a Go peer that started earlier"
	go_start 1
	ours_start 2
	wait_for 20 knows 2 1

	stage "a Go peer finds pinfs, whichever starts first"
	ours_start 4
	go_start 3
	wait_for 20 go_knows 3 4
	pinfs_stop "$(mnt 4)"
	rest 3 peers # which dials in vain, so that the Go peer ignores the first announcements of the new start
	ours_start 4
	wait_for 100 knows 4 3

	stage "peers on one machine share the port and find each other on loopback"
	ours_start 7
	wait_for 20 knows 7 1

	stage "invalid mDNS messages do no harm, and network interfaces can appear and disappear"
	ours_start 5
	wait_for 5 listens 5
	garbage | shout 2
	wait_for 10 grep 'secrets differ' "$(mnt 5)/health/problems" # all others belong to other clusters
	on 6 ip link set eth0 down
	timers mdns_check=1s
	ours_start 6
	fails listens 6
	on 6 ip link set eth0 up
	wait_for 30 knows 5 6
	wait_for 30 knows 6 5
	alive "$(cat "$(mnt 5).pid")"
	on 6 ip link set eth0 down
	wait_for 20 fails listens 6
	on 6 ip link set eth0 up
	wait_for 20 listens 6

	stage "peers of other clusters on the same network do not connect"
	fails knows 5 1
	fails knows 4 5
	fails go_knows 1 4
	wait_for 20 fails grep 'secrets differ' "$(mnt 5)/health/problems"
	pinfs_stop "$(mnt 5)"
	pinfs_stop "$(mnt 6)"
	wait_for 5 fails listens 6
}

@test "mDNS works on networks with IPv6 only" {
	for n in 8 9; do
		on "$n" ip addr flush dev eth0 scope global
		on "$n" ip addr add "fd00::$n/64" dev eth0 nodad
		ours_start "$n"
	done
	wait_for 30 knows 8 9
	wait_for 30 knows 9 8
}

@test "a port that another program uses exclusively causes a warning" {
	become 5 python3 -c '
import signal, socket, sys
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind(("0.0.0.0", 5353))
open(sys.argv[1], "w").close()
signal.pause()
' "$BATS_FILE_TMPDIR/bound" 3>&- &
	echo $! >"$BATS_FILE_TMPDIR/bound.pid"
	wait_for 5 test -e "$BATS_FILE_TMPDIR/bound"
	ours_start 5
	grep 'mDNS discovery is not available on eth0 (IPv4): Address already in use' "$(mnt 5).log"
}

@test "an interval of 0 turns mDNS off" {
	config_set "$(cfg 6)" '.cluster.mdns_interval = "0s"'
	ours_start 6
	stays 2 fails listens 6
}
