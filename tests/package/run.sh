#!/bin/bash
# The first session of a user who has only the sources, as in the README: ./run, a pin that survives a reset, a folder in
# files/, Ctrl-C. A second host that joins the cluster shows the folder. The optimised build must have no warning.
# Runs in a test system, which has the packages and no network.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# soon CMD...: repeats CMD until it succeeds, for at most two minutes.
soon() {
	timeout 120 bash -c 'until "$@" >/dev/null 2>&1; do sleep 0.1; done' _ "$@" || {
		echo "not within 120 s: $*"
		return 1
	}
}

finish() {
	kill "${peers[@]}" "$host" 2>/dev/null || true
	wait
	cat "$homes"/*/run.log
	rm -rf --one-file-system "$homes"
}

# on N CMD...: runs CMD on a host of its own, which has the address 10.9.0.N.
on() {
	local n=$1
	shift
	HOME=$homes/$n nsenter --net="/proc/${hosts[n]}/ns/net" "$@"
}

# start N OPTION...: starts ./run on a host.
start() {
	local n=$1
	shift
	HOME=$homes/$n nsenter --net="/proc/${hosts[n]}/ns/net" ./run "$@" >"$homes/$n/run.log" 2>&1 &
	peers+=($!)
}

export CCACHE_DIR=$HOME/.cache/ccache
! command -v ccache >/dev/null || export CC="ccache gcc"
export PATH=$PWD/tests/peers/bin:$PATH # has ipfs
homes=$(mktemp -d)
mkdir "$homes/1" "$homes/2"
peers=()
unshare --net sleep infinity &
host=$!
hosts=([1]=$$ [2]=$host)
trap finish EXIT
soon test ! "/proc/$host/ns/net" -ef /proc/self/ns/net
ip link add host1 type veth peer name host2 netns "$host"
for n in 1 2; do
	on "$n" ip address add "10.9.0.$n/24" dev "host$n"
	on "$n" ip link set "host$n" up
	on "$n" ip link set lo up
done

on 1 ./run --setup 2>&1 | tee "$homes/build.log"
! grep -F 'warning: ' "$homes/build.log" || exit 1
start 1
soon test -e "$homes/1/pinfs/README"

mount=$homes/1/pinfs
cid=$(echo hello | on 1 ipfs add -Q --pin=false --cid-version=1)
echo '{"name":"hello"}' >"$mount/pins/$cid.json"
soon test -e "$mount/status/by/pinned/$cid.json"
cp "$mount/state/export" "$homes/pins.json"
mkdir "$homes/usb"
echo "$homes/usb" >"$mount/archive/save"
rm -r "$mount/state"
cmp /dev/null "$mount/state/export"
soon test ! -e "$mount/pins/$cid.json" # The kernel keeps a name for a second.
soon grep -x 1 "$mount/health/ready"
cp "$homes/pins.json" "$mount/state/import"
cmp "$homes/pins.json" "$mount/state/export"
rm -r "$mount/state"
soon grep -x 1 "$mount/health/ready"
echo "$homes/usb" >"$mount/archive/restore"
[ "$(cat "$mount/files/hello")" = hello ]

mkdir "$homes/1/site"
echo '<html>' >"$homes/1/site/index.html"
cp -r "$homes/1/site" "$homes/1/pinfs/files/"
[ "$(cat "$homes/1/pinfs/files/site/index.html")" = '<html>' ]
sync "$homes/1/pinfs/files/site"

CLUSTER_SECRET=$(jq -r .cluster.secret "$homes/1/.ipfs-cluster/service.json")
export CLUSTER_SECRET
start 2 --bootstrap "/ip4/10.9.0.1/tcp/9096/p2p/$(jq -r .id "$homes/1/.ipfs-cluster/identity.json")"
soon grep -x '<html>' "$homes/2/pinfs/files/site/index.html"
echo '<html><p>' >"$homes/1/site/index.html"
rsync -a --delete "$homes/1/site/" "$homes/1/pinfs/files/site/"
soon grep -x '<html><p>' "$homes/2/pinfs/files/site/index.html"
rm -r "$homes/1/pinfs/files/site"
soon test ! -e "$homes/2/pinfs/files/site"

kill "${peers[@]}"
wait "${peers[@]}"
[ ! -e "$homes/1/pinfs" ]
[ ! -e "$homes/1/.ipfs/api" ] # Kubo has ended
echo "session done"
