#!/usr/bin/env bats
# One peer with a real Kubo: from the name of a file to the pinned content, and back.
# bats file_tags=long,asan
load lib/common

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
	pinfs_init "$C"
	config_set "$C" '.ipfs_connector.ipfshttp.pin_timeout = "3s" | .cluster.pin_recover_interval = "1s"'
	pinfs_start "$M" "$C"
}

setup() {
	skip_without_kubo
	text="content of $BATS_TEST_NAME"
	cid=$(cid_of "$text")
	pin=$M/pins/$cid.json
	kubo_rpc id >/dev/null || kubo_start
}

pinned() {
	wait_for 10 kubo_pinned "$1"
	wait_for 10 status_is "$1" pinned
}

@test "touch pins the content in Kubo" {
	kubo_add "$text"
	touch "$pin"
	pinned "$cid"
	[ "$(jq -r '.peer_map[].status' "$M/status/$cid.json")" = pinned ]
	[ ! -s "$M/status/missing" ]
}

@test "echo, cp, rsync and vim pin the content in Kubo" {
	for how in echo cp rsync vim; do
		c=$(kubo_add "$text $how")
		echo "{\"name\":\"$how\"}" >"$BATS_TEST_TMPDIR/$c.json"
		case $how in
		echo) echo '{"name":"echo"}' >"$M/pins/$c.json" ;;
		cp) cp "$BATS_TEST_TMPDIR/$c.json" "$M/pins/" ;;
		rsync) rsync -a "$BATS_TEST_TMPDIR/$c.json" "$M/pins/" ;;
		vim) vim_ex "0read $BATS_TEST_TMPDIR/$c.json" "$M/pins/$c.json" ;;
		esac
		pinned "$c"
	done
}

@test "rm unpins in Kubo" {
	kubo_add "$text"
	touch "$pin"
	pinned "$cid"
	rm "$pin"
	wait_for 15 fails kubo_pinned "$cid"
	kubo_has "$cid"
}

@test "a direct pin is direct in Kubo" {
	kubo_add "$text"
	echo '{"mode":"direct"}' >"$pin"
	wait_for 10 kubo_pinned "$cid" direct
	wait_for 10 status_is "$cid" pinned
}

@test "a script waits for a name in status/by/pinned until the content is pinned" {
	kubo_add "$text"
	touch "$pin"
	timeout $((20 * PINFS_SLOW)) bash -c 'until [ -e "$1" ]; do sleep 0.1; done' _ \
		"$M/status/by/pinned/$cid.json"
}

@test "a script waits for the content with tail -f events" {
	kubo_add "$text"
	timeout $((30 * PINFS_SLOW)) bash -c 'tail -n +1 -f "$1" | grep -m 1 "\"pinned\".*$2\|$2.*\"pinned\""' _ \
		"$M/events" "$cid" >"$BATS_TEST_TMPDIR/event" 2>&1 3>&- &
	touch "$pin"
	wait_for 20 grep -F "$cid" "$BATS_TEST_TMPDIR/event"
}

@test "replacing a pin by mv keeps the content pinned" {
	kubo_add "$text"
	touch "$pin"
	pinned "$cid"
	echo '{"name":"moved"}' >"$BATS_TEST_TMPDIR/new"
	mv "$BATS_TEST_TMPDIR/new" "$pin"
	stays 3 kubo_pinned "$cid" # longer than the tracker waits before it unpins
	[ "$(jq -r .name "$pin")" = moved ]
}

@test "a pin whose content is missing shows the error, and is pinned once the content is available" {
	touch "$pin"
	wait_for 15 status_is "$cid" error
	run -0 jq -r '.peer_map[] | "\(.status) \(.attempt_count) \(.error)"' "$M/status/$cid.json"
	[[ $output == "pin_error "[1-9]*" "?* ]]
	wait_for 5 grep -F "$cid" "$M/status/errors"
	kubo_add "$text"
	touch "$M/status/$cid.json"
	pinned "$cid"
	run ! status_is "$cid" error
}

@test "all pins in error are listed with their reasons and can be retried in a loop" {
	for i in 1 2 3; do
		touch "$M/pins/$(cid_of "$text $i").json"
	done
	for i in 1 2 3; do
		wait_for 15 status_is "$(cid_of "$text $i")" error
	done
	errors=("$M"/status/by/error/*)
	for f in "${errors[@]}"; do
		jq -ec '[.cid, .peer_map[].error]' "$M/status/${f##*/}"
	done
	for i in 1 2 3; do
		kubo_add "$text $i"
	done
	# Pins that are retried automatically meanwhile leave the folder.
	for f in "${errors[@]}"; do
		touch "$M/status/${f##*/}"
	done
	for i in 1 2 3; do
		pinned "$(cid_of "$text $i")"
	done
}

@test "content that a user has unpinned in Kubo is pinned again" {
	kubo_add "$text"
	touch "$pin"
	pinned "$cid"
	kubo_rpc "pin/rm?arg=$cid"
	touch "$M/status/$cid.json"
	pinned "$cid"
}

@test "a document with pin_update pins the new content and keeps the old pin" {
	kubo_add "$text"
	kubo_add "$text newer"
	newer=$(cid_of "$text newer")
	touch "$pin"
	pinned "$cid"
	echo "{\"pin_update\":\"$cid\"}" >"$M/pins/$newer.json"
	pinned "$newer"
	[ -e "$pin" ]
}

pinned_until_soon() {
	expires_soon "$pin" && poll 10 kubo_pinned "$cid"
}

@test "an expired pin is removed from the pinset and from Kubo" {
	kubo_add "$text"
	before_soon 6 pinned_until_soon
	wait_for 30 fails test -e "$pin"
	wait_for 15 fails kubo_pinned "$cid"
}

@test "ipfs/ shows Kubo's identity and the size of its repository" {
	[ "$(jq -r '.id // .ID' "$M/ipfs/id.json")" = "$(kubo_rpc id | jq -r .ID)" ]
	wait_for 10 jq -e . "$M/ipfs/repo.json"
	wait_for 10 jq -e . "$M/health/metrics/freespace.json"
}

# counted NAME: prints the value of a Prometheus metric.
counted() {
	sed -n "s/^$1 //p" "$M/health/pinfs.prom"
}

counts_failures() {
	[ "$(counted ipfscluster_pins_pin_add_errors)" -gt "$1" ]
}

@test "requests to Kubo are counted under the names of ipfs-cluster-service" {
	kubo_add "$text"
	asked=$(counted ipfscluster_pins_pin_add) failed=$(counted ipfscluster_pins_pin_add_errors)
	touch "$pin"
	pinned "$cid"
	[ "$(counted ipfscluster_pins_pin_add)" -gt "$asked" ]
	touch "$M/pins/$(cid_of "$text, which nobody has").json"
	wait_for 20 counts_failures "$failed"
	[ "$(counted ipfscluster_blocks_put)" = 0 ]
	rm "$M/pins/$(cid_of "$text, which nobody has").json"
}

@test "writing to ipfs/gc starts a garbage collection" {
	unwanted=$(kubo_add "$text unwanted")
	kubo_has "$unwanted"
	echo 1 >"$M/ipfs/gc"
	wait_for 15 jq -e '.peer_map[].running | not' "$M/ipfs/gc.result"
	fails kubo_has "$unwanted"
}

@test "a restore pins the content of the dump in Kubo and unpins everything else" {
	kubo_add "$text"
	touch "$pin"
	pinned "$cid"
	cp "$M/state/export" "$BATS_TEST_TMPDIR/dump"
	added=$(kubo_add "$text later")
	touch "$M/pins/$added.json"
	pinned "$added"
	import_dump "$BATS_TEST_TMPDIR/dump"
	wait_for 15 fails kubo_pinned "$added"
	kubo_pinned "$cid"
}

@test "content that Kubo has is pinned soon among thousands of pins without content" {
	kubo_add "$text"
	dump_lines 5999 "$BATS_TEST_NAME" | cids | sed "3000i $cid" >"$BATS_TEST_TMPDIR/cids"
	import_dump "$BATS_TEST_TMPDIR/cids"
	wait_for 25 kubo_pinned "$cid"
	rm -rf "${M:?}/state"
}

@test "a reset keeps Kubo's pins" {
	kubo_add "$text"
	touch "$pin"
	pinned "$cid"
	cp "$M/state/export" "$BATS_TEST_TMPDIR/dump"
	rm -rf "${M:?}/state"
	stays 3 kubo_pinned "$cid" # longer than the tracker waits before it unpins
	import_dump "$BATS_TEST_TMPDIR/dump"
	pinned "$cid"
}

# waiting: whether the pin waits for Kubo, and no call for it is running.
waiting() {
	[[ $(timeout 10 jq -r '.peer_map[].status' "$M/status/$cid.json") == pin_@(queued|error) ]]
}

@test "while Kubo is down, pins are accepted and queued, and their status has the reason" {
	kubo_add "$text"
	kubo_kill9
	timeout $((5 * PINFS_SLOW)) touch "$pin"
	wait_for 10 grep -i kubo "$M/health/problems"
	timeout 10 ls -lR "$M/status" "$M/ipfs" >/dev/null || [ "$?" -ne 124 ]
	wait_for 5 waiting
	kubo_start
	pinned "$cid"
	wait_for 15 fails grep -i "kubo" "$M/health/problems"
}

@test "pins removed while Kubo was down are unpinned when it is back" {
	kubo_add "$text"
	touch "$pin"
	pinned "$cid"
	kubo_kill9
	rm "$pin"
	stays 3 fails test -e "$pin" # longer than the tracker waits before it unpins
	kubo_start
	wait_for 20 fails kubo_pinned "$cid"
}

@test "unpin_disable keeps Kubo's pins until a start without it, and the status says so" {
	kubo_add "$text"
	touch "$pin"
	pinned "$cid"
	pinfs_stop "$M"
	config_set "$C" '.ipfs_connector.ipfshttp.unpin_disable = true'
	pinfs_start "$M" "$C"
	rm "$pin"
	wait_for 5 status_is "$cid" unpin_error
	grep -F "$cid" "$M/status/errors" | grep -F "disallowed by configuration"
	stays 3 kubo_pinned "$cid" # longer than the tracker waits before it unpins
	pinfs_stop "$M"
	config_set "$C" '.ipfs_connector.ipfshttp.unpin_disable = false'
	pinfs_start "$M" "$C"
	wait_for 20 fails kubo_pinned "$cid"
}

@test "pins removed right before the peer was killed are unpinned after its next start" {
	kubo_add "$text"
	touch "$pin"
	pinned "$cid"
	rm "$pin"
	pinfs_kill9 "$M"
	pinfs_start "$M" "$C"
	wait_for 20 fails kubo_pinned "$cid"
}

@test "pins in Kubo that are not in the pinset are not touched" {
	foreign=$(kubo_add "$text foreign")
	kubo_rpc "pin/add?arg=$foreign"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	touch "$M/status/$cid.json" || true
	stays 3 kubo_pinned "$foreign" # longer than the tracker waits before it unpins
}
