#!/bin/bash
# The main tasks of an installed pinfs: mount, pin, back up, restore. Runs in a test system, as the owner of
# the home folder. The pins stay there, and the next run checks them.
#
#   journey.sh PINFS [KUBO]
set -euo pipefail

pinfs=$1 kubo=${2:-}

# soon CMD...: repeats CMD until it succeeds, for at most two minutes.
soon() {
	local end=$((SECONDS + 120))
	until "$@" >/dev/null 2>&1; do
		[ "$SECONDS" -lt "$end" ] || {
			echo "not within 120 s: $*"
			return 1
		}
		sleep 0.05
	done
}

finish() {
	trap - EXIT
	cd "$HOME"
	! mountpoint -q "$HOME/pinfs" || fusermount3 -u "$HOME/pinfs"
	soon test ! -e "$HOME/.ipfs-cluster/cluster.lock"
	[ -z "${daemon:-}" ] || kill "$daemon"
	[ -z "${daemon:-}" ] || wait "$daemon" || true
}
trap finish EXIT

cid=bafkreifzjut3te7nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e
if [ -n "$kubo" ]; then
	export IPFS_TELEMETRY=off
	if [ ! -d "$HOME/.ipfs" ]; then
		"$kubo" init --empty-repo --profile=server,test >/dev/null
		"$kubo" config Addresses.API /ip4/127.0.0.1/tcp/5001
	fi
	rm -f "$HOME/kubo.log"
	"$kubo" daemon --offline >"$HOME/kubo.log" 2>&1 &
	daemon=$!
	soon grep -q "Daemon is ready" "$HOME/kubo.log"
	cid=$(echo "content of the journey" | "$kubo" add --quieter --pin=false --cid-version=1)
fi

kept=$HOME/kept.json
[ -e "$HOME/.ipfs-cluster/service.json" ] || "$pinfs" --init
"$pinfs"
cd "$HOME/pinfs"
[ ! -e "$kept" ] || cmp "$kept" "pins/$cid.json" # from the previous run

touch "pins/$cid.json"
[ -z "$kubo" ] || soon test -e "status/by/pinned/$cid.json"
cp state/export "$HOME/backup.json"
rm "pins/$cid.json"
[ ! -e "pins/$cid.json" ]
cp "$HOME/backup.json" state/import
cp "pins/$cid.json" "$kept"
[ -z "$kubo" ] || soon test -e "status/by/pinned/$cid.json"
cd "$HOME"
finish
echo "journey done"
