# shellcheck shell=bash disable=SC2154 # what the sourcing file sets
# Hosts for tests/interop and bench/cluster: network namespaces on one bridge. The sourcing script sets
# hosts_folder, the folder for the files of the hosts, and defines wait_for SECONDS CMD... A sleeping
# process holds each namespace, so that nothing remains when the outer namespaces end.

# host_ip N: the address of host N on its own interface.
host_ip() {
	if [ -e "$hosts_folder/host$1.nat" ]; then
		echo "192.168.$1.2"
	else
		echo "10.77.0.$1"
	fi
}

host_pid() {
	local pid
	read -r pid <"$hosts_folder/host$1.ns" && echo "$pid"
}

# on N CMD...: runs CMD on host N. All hosts share files and mounts.
on() {
	local host=$1
	shift
	nsenter --target "$(host_pid "$host")" --net -- "$@"
}

# become N CMD...: the same by exec, for a background process: $! is then the process ID of CMD.
become() {
	local host=$1
	shift
	exec nsenter --target "$(host_pid "$host")" --net -- "$@"
}

# bridge_make NAME
bridge_make() {
	! ip link show "$1" >/dev/null 2>&1 || return 0
	ip link add "$1" type bridge
	ip link set "$1" up
}

# host_make N: creates the namespace of host N, with loopback only.
host_make() {
	local n=$1 pid
	unshare --net sleep infinity 3>&- &
	pid=$!
	echo "$pid" >"$hosts_folder/host$n.ns"
	cp "$hosts_folder/host$n.ns" "$hosts_folder/zz-host$n.pid" # stopped last
	wait_for 5 host_ready "$pid"
	on "$n" ip link set lo up
}

# host_add N: creates host N on the bridge.
host_add() {
	local n=$1
	bridge_make cluster0
	host_make "$n"
	ip link add "veth$n" type veth peer name eth0 netns "$(host_pid "$n")"
	ip link set "veth$n" master cluster0 up
	on "$n" ip addr add "$(host_ip "$n")/24" dev eth0
	on "$n" ip link set eth0 up
}

# router_of N: the number of the host that is the router of host N.
router_of() {
	echo $((100 + $1))
}

# host_behind_nat N: creates host N with the address 192.168.N.2, behind a NAT router of its own on the bridge. It can
# connect to the hosts on the bridge, and no host can connect to it. It needs nft.
host_behind_nat() {
	local n=$1 router
	router=$(router_of "$n")
	host_add "$router"
	host_make "$n"
	touch "$hosts_folder/host$n.nat"
	on "$router" ip link add lan0 type veth peer name eth0 netns "$(host_pid "$n")"
	on "$router" ip addr add "192.168.$n.1/24" dev lan0
	on "$router" ip link set lan0 up
	on "$router" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
	on "$router" nft -f - <<-EOF
		table ip router {
			chain forwarded { type nat hook prerouting priority -100; }
			chain out { type nat hook postrouting priority 100; oifname eth0 masquerade random; }
			chain in { type filter hook input priority 0; iifname eth0 drop; }
		}
	EOF
	on "$n" ip addr add "$(host_ip "$n")/24" dev eth0
	on "$n" ip link set eth0 up
	on "$n" ip route add default via "192.168.$n.1"
}

# nat_forward N PORT: makes the router of host N forward this TCP port to it.
nat_forward() {
	on "$(router_of "$1")" nft add rule ip router forwarded iifname eth0 tcp dport "$2" dnat to "$(host_ip "$1")"
}

# port_close N PORT, ports_open N: make host N drop what arrives at this TCP and UDP port, and end all of that.
# This includes the answers to the dials of Kubo, which come from the port at which it listens.
port_close() {
	on "$1" nft -f - <<-EOF
		table inet firewall {
			chain in { type filter hook input priority 0; iifname eth0 th dport $2 drop; }
		}
	EOF
}

ports_open() {
	on "$1" nft delete table inet firewall
}

host_ready() {
	[ "$(readlink "/proc/$1/ns/net")" != "$(readlink /proc/self/ns/net)" ]
}

# host_unplug N, host_plug N: disconnect host N from the network, and connect it again.
host_unplug() {
	ip link set "veth$1" down
}

host_plug() {
	ip link set "veth$1" up
}

# host_apart N, host_together N: move host N to a second network, and back. The hosts in each network
# remain connected to each other.
host_apart() {
	bridge_make cluster1
	ip link set "veth$1" master cluster1
}

host_together() {
	ip link set "veth$1" master cluster0
}
