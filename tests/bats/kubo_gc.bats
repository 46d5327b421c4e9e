#!/usr/bin/env bats
# A real Kubo that collects garbage by itself. A collection waits until running pin/adds end, and pins wait for the
# collection.
load lib/common

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_init
	for setting in GCPeriod=10s StorageMax=1B; do
		IPFS_PATH=$BATS_FILE_TMPDIR/kubo "$peers_bin/ipfs" config "Datastore.${setting%=*}" "${setting#*=}"
	done
	"$peers_bin/ipfs" daemon --enable-gc >>"$BATS_FILE_TMPDIR/kubo.log" 2>&1 3>&- &
	echo $! >"$BATS_FILE_TMPDIR/kubo.pid"
	wait_for 30 kubo_rpc id
}

setup() {
	skip_without_kubo
}

# begin_endless_pin: pins a node that links to content which nobody has.
begin_endless_pin() {
	local root
	root=$(jq -n --arg cid "$(cid_of "which nobody has")" '{link: {"/": $cid}}' |
		kubo_rpc dag/put -F file=@- | jq -r '.Cid."/"')
	timeout 100 curl -s -X POST "http://127.0.0.1:$kubo_port/api/v0/pin/add?arg=$root" >/dev/null 3>&- &
	endless=$!
}

# collects: whether Kubo does not answer a change of pins; otherwise it refuses this one.
collects() {
	local status=0
	kubo_rpc 'pin/update?arg=bafkqaaa&arg=bafkqaaa' -m 1 || status=$?
	[ "$status" = 28 ]
}

@test "pins that Kubo does not take while it collects garbage have not failed" {
	cid=$(kubo_add "$BATS_TEST_NAME")
	kubo_rpc "pin/add?arg=$cid&recursive=false" # so that it is no garbage
	begin_endless_pin
	wait_for 20 collects
	pinfs_init "$C"
	config_set "$C" '.ipfs_connector.ipfshttp.pin_timeout = "10s"'
	pinfs_start "$M" "$C"
	touch "$M/pins/$cid.json"
	stays 15 fails status_is "$cid" error # longer than pin_timeout
	status_is "$cid" queued
	grep 'Kubo has been collecting garbage' "$M/health/problems"
	kill "$endless"
	wait_for 20 status_is "$cid" pinned
	kubo_pinned "$cid" recursive
}
