#!/usr/bin/env bats
# A pinfs in follower mode (host 2) and a real ipfs-cluster-service (host 1), which both trust only host
# 1. Host 3 is a pinfs that trusts all peers and is trusted by none; host 2 had the same configuration
# before it became a follower.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_peers || return 0
	for n in 1 2 3; do
		host_add "$n"
	done
	local trust_go
	go_init 1 '.consensus.crdt.trusted_peers = []
		| .allocator.balanced.allocate_by = ["tag:group"]'
	trust_go=".consensus.crdt.trusted_peers = [\"$(peer_id 1)\"]"
	ours_init 2 "$trust_go"
	ours_init 3
	peers_know 2 1
	peers_know 3 1 2
	ours_start 2
	touch "$(mnt 2)/pins/$(own_pin).json"
	pinfs_stop "$(mnt 2)"
	config_set "$(cfg 2)" '.cluster.follower_mode = true'
	host_kubo 1
	go_start 1
	ours_start 2
	ours_start 3
	wait_for 30 follower_can_pin
	go_pin 1 "$(trusted_pin)"
	wait_for 30 follows
}

setup() {
	skip_without_go
}

# The CID that host 2 pinned before it became a follower.
own_pin() {
	cid_of "before it was a follower"
}

# The CID that the Go peer pinned at the start.
trusted_pin() {
	cid_of "at the start"
}

follower_can_pin() {
	rest 1 monitor/metrics/tag:group | jq -e --arg id "$(peer_id 2)" 'any(.[]; .peer == $id)'
}

# follows: whether host 2 has the same pins as the Go peer, apart from its own pin.
follows() {
	[ "$(rest 1 allocations | jq -c . | sort)" = \
		"$(grep -v "$(own_pin)" "$(mnt 2)/state/export" | sort)" ]
}

# refusals N: prints how many messages of untrusted authors host N has rejected.
refusals() {
	sed -n 's/^pinfs_gossip_rejected_total //p' "$(mnt "$1")/health/pinfs.prom"
}

more_refusals() {
	[ "$(refusals "$1")" -ge "$2" ]
}

@test "a follower shows the pins of the peer that it trusts" {
	cid=$(cid_of "from go")
	go_pin 1 "$cid" "name=hello&meta-k=v"
	go_pin 1 "$(cid_of "goes again")"
	wait_for 20 ours_has 2 "$cid"
	wait_for 20 ours_has 2 "$(cid_of "goes again")"
	[ "$(jq -r .name,.metadata.k "$(mnt 2)/pins/$cid.json")" = "$(printf 'hello\nv')" ]
	go_unpin 1 "$(cid_of "goes again")"
	wait_for 20 fails ours_has 2 "$(cid_of "goes again")"
	wait_for 20 follows
}

@test "a follower pins what is allocated to it, and nothing else" {
	local one="replication-min=1&replication-max=1&user-allocations"
	go_pin 1 "$(cid_of everywhere)"
	go_pin 1 "$(cid_of "on the follower")" "$one=$(peer_id 2)"
	go_pin 1 "$(cid_of "on go")" "$one=$(peer_id 1)"
	wait_for 20 status_is "$(cid_of everywhere)" pin_queued "$(mnt 2)"
	wait_for 20 status_is "$(cid_of "on the follower")" pin_queued "$(mnt 2)"
	wait_for 20 status_is "$(cid_of "on go")" remote "$(mnt 2)"
}

@test "the pins of a follower are read-only, and each refusal names the reason" {
	local at pin
	at=$(mnt 2)
	go_pin 1 "$(cid_of "to be kept")"
	wait_for 20 ours_has 2 "$(cid_of "to be kept")"
	pin=$at/pins/$(cid_of "to be kept").json
	cp "$at/state/export" "$BATS_TEST_TMPDIR/before"
	heads "$at" >"$BATS_TEST_TMPDIR/heads"
	refused "Read-only file system" touch "$at/pins/$(cid_of new).json"
	why_says "this peer is in follower mode and cannot change the pinset: use one of the trusted peers" "$at"
	why_says "touch pins/$(cid_of new).json" "$at"
	refused "Read-only file system" rm "$pin"
	refused "Read-only file system" bash -c "echo '{\"name\":\"new\"}' >$pin"
	refused "Read-only file system" bash -c "echo '{}' >$at/pins/$(cid_of new).json"
	sed '/"name"/s/: ".*"/: "edited"/' "$pin" >"$BATS_TEST_TMPDIR/edited"
	refused "Read-only file system" cp "$BATS_TEST_TMPDIR/edited" "$pin"
	echo "+$(cid_of new)" >"$BATS_TEST_TMPDIR/batch"
	refused "Read-only file system" cp "$BATS_TEST_TMPDIR/batch" "$at/batch"
	why_says "this peer is in follower mode and cannot change the pinset: use one of the trusted peers" "$at"
	dump_lines 3 >"$BATS_TEST_TMPDIR/dump"
	refused "Read-only file system" cp "$BATS_TEST_TMPDIR/dump" "$at/state/import"
	why_says "this peer is in follower mode" "$at"
	[ "$(jq -r .state "$at/state/import.result")" = failed ]
	cmp "$at/state/export" "$BATS_TEST_TMPDIR/before"
	heads "$at" | diff "$BATS_TEST_TMPDIR/heads" -
	[ "$(jq -c 'select(.op == "refused")' "$at/audit" | wc -l)" -eq 7 ]
	[ "$(jq -r 'select(.op == "change") | .cid' "$at/audit")" = "$(own_pin)" ]
}

@test "a follower refuses over HTTP what its mount refuses" {
	local request kept
	kept=$(cid_of "kept over HTTP")
	go_pin 1 "$kept"
	wait_for 20 ours_has 2 "$kept"
	for request in "POST pins/$(cid_of new)" "POST pins/$kept?name=new" "DELETE pins/$kept"; do
		on 2 curl -s -m 20 -X "${request% *}" "http://127.0.0.1:9094/${request#* }" | jq -e '.code == 500
			and .message == "this peer is configured to be in follower mode. Write operations are disabled"'
	done
	ours_has 2 "$kept"
	fails ours_has 2 "$(cid_of new)"
}

@test "a follower allows retries, checks of dumps and backups" {
	local at
	at=$(mnt 2)
	touch "$at/pins/$(trusted_pin).json"
	cp "$at/state/export" "$at/state/check"
	[ "$(jq -c '[.state, .added, .changed, .removed]' "$at/state/check.result")" = \
		'["done",0,0,0]' ]
	touch "$at/backups/kept.json"
	cmp "$at/backups/kept.json" "$at/state/export"
}

@test "pins of an untrusted peer appear on no peer that does not trust it" {
	local cid refused
	cid=$(cid_of "from the stranger")
	wait_for 20 ours_has 3 "$(trusted_pin)"
	refused=$(refusals 2)
	touch "$(mnt 3)/pins/$cid.json"
	wait_for 30 more_refusals 2 $((refused + 2)) # the first announcement, and its repetition
	fails ours_has 2 "$cid"
	fails go_has 1 "$cid"
	follows
}

@test "a follower announces its heads, which only peers that trust it accept" {
	wait_for 30 ours_has 3 "$(own_pin)"
	ours_has 2 "$(own_pin)"
	fails go_has 1 "$(own_pin)"
	heads "$(mnt 2)" | sort >"$BATS_TEST_TMPDIR/ours"
	go_stop 1
	go_heads "$(cfg 1)" | sort >"$BATS_TEST_TMPDIR/go"
	go_dump "$(cfg 1)" "$BATS_TEST_TMPDIR/dump"
	go_start 1
	[ "$(wc -l <"$BATS_TEST_TMPDIR/go")" -eq 1 ]
	[ "$(wc -l <"$BATS_TEST_TMPDIR/ours")" -eq 2 ]
	[ "$(comm -13 "$BATS_TEST_TMPDIR/ours" "$BATS_TEST_TMPDIR/go")" = "" ]
	grep -v "$(own_pin)" "$(mnt 2)/state/export" | cmp "$BATS_TEST_TMPDIR/dump" -
}

none_short_lived() {
	! grep -F '"short-lived' "$(mnt 2)/state/export"
}

# pin_short_lived: makes eight pins that expire at $soon, and waits until the follower has the last one.
# shellcheck disable=SC2154 # before_soon sets $soon
pin_short_lived() {
	local i
	for i in $(seq 8); do
		go_pin 1 "$(cid_of "short$i $soon")" "name=short-lived$i&expire-at=$soon" || return 1
	done
	wait_for 10 ours_has 2 "$(cid_of "short8 $soon")"
}

@test "a follower leaves expired pins to the peer that it trusts" {
	before_soon 15 pin_short_lived
	wait_for 60 none_short_lived
	run ! jq -e -n 'any(inputs; .op == "expire")' "$(mnt 2)/audit"
	wait_for 20 follows
}

@test "a peer is told that others ignore it, unless it is a follower" {
	wait_for 20 grep "ignore the pins of this peer.*: 2, .*add $(peer_id 3) .*trusted_peers" "$(mnt 3)/health/problems"
	fails grep "ignore the pins" "$(mnt 2)/health/problems"
}

@test "an emptied follower gets the pins of trusted peers again, and no others" {
	local at
	at=$(mnt 2)
	cp "$at/state/export" "$BATS_TEST_TMPDIR/before"
	rm -r "$at/state"
	[ -n "$(backups "$at")" ]
	grep -v "$(own_pin)" "$BATS_TEST_TMPDIR/before" >"$BATS_TEST_TMPDIR/trusted"
	wait_for 30 pins_same "$BATS_TEST_TMPDIR/trusted" "$at"
	[ "$(heads "$at" | wc -l)" -eq 1 ]
}

# tells_group N M: whether host N has the metric tag:group of M peers.
tells_group() {
	[ "$(jq length "$(mnt "$1")/health/metrics/tag:group.json")" = "$2" ]
}

@test "with pin_only_on_trusted_peers no pin is allocated to an untrusted peer" {
	local cid
	cid=$(cid_of "for the trusted")
	pinfs_stop "$(mnt 3)"
	config_set "$(cfg 3)" ".cluster.pin_only_on_trusted_peers = true
		| .consensus.crdt.trusted_peers = [\"$(peer_id 1)\"]
		| .allocator.balanced.allocate_by = [\"tag:group\"]"
	ours_start 3
	wait_for 20 tells_group 3 3
	echo '{"replication_factor_min":1,"replication_factor_max":3}' >"$(mnt 3)/pins/$cid.json"
	jq -r '.allocations[]' "$(mnt 3)/pins/$cid.json" | sort >"$BATS_TEST_TMPDIR/given"
	printf '%s\n' "$(peer_id 1)" "$(peer_id 3)" | sort | diff - "$BATS_TEST_TMPDIR/given"
}
