#!/usr/bin/env bats
# shellcheck disable=SC2016,SC2034,SC2154 # programs of jq; what lib/hosts sets
# Hostile input to a running peer: unknown peers, floods, invalid data in every layer, forged messages,
# and a malicious trusted peer. tests/interop/hostile.c sends the input and checks the direct reactions;
# this file checks the state of the peer afterwards. Host 2 is attacked, host 3 is another pinfs, host 1
# a real ipfs-cluster-service, and host 4 the address of an unrelated machine.
# bats file_tags=root,long,asan
load ../bats/lib/common
load lib/hosts
load lib/hostile

peers_max=40    # that are shown when those who attack are gone
members_max=512 # as in cluster/members/members.h

setup_file() {
	journey_begin
	local n trusted
	for n in 2 3 4; do
		host_add "$n"
		[ "$n" = 4 ] || ours_init "$n"
	done
	peers_know 3 2
	if have_peers; then
		host_add 1
		go_init 1
		peers_know 2 1
		host_kubo 1
		go_start 1
		trusted=$(peer_id 1)
	fi
	config_set "$(cfg 2)" '.cluster.listen_multiaddress += ["/ip4/127.0.0.1/tcp/9096"]
		| .consensus.crdt.trusted_peers = ($ids | split(" "))' \
		--arg ids "$(peer_id 3) $("$HOSTILE" id judas)${trusted:+ $trusted}"
	ours_start 2 -d
	ours_start 3
	wait_for 20 pin_travels 3 2 "the first"
	wait_for 30 grep -x 1 "$(mnt 2)/health/ready" # a new peer lists no pins before it has those of the others
	attacked_begin
}

setup() {
	attacked_look
}

# pin_travels FROM TO TEXT
pin_travels() {
	local cid
	cid=$(cid_of "$3")
	[ -e "$(mnt "$1")/pins/$cid.json" ] || touch "$(mnt "$1")/pins/$cid.json"
	ours_has "$2" "$cid"
}

# unharmed: whether the peer runs, responds at once, exchanges pins with others, and has kept no data of
# the attack.
unharmed() {
	local text="$BATS_TEST_NUMBER $RANDOM" at
	at=$(mnt 2)
	alive "$(ours_pid)"
	timeout $((2 * PINFS_SLOW)) jq -e .pins "$at/state/info.json" >/dev/null
	timeout $((2 * PINFS_SLOW)) ls "$at/pins" >/dev/null
	timeout $((2 * PINFS_SLOW)) cat "$at"/health/{alerts.json,metrics/ping.json} >/dev/null
	wait_for 40 pin_travels 3 2 "to $text"
	wait_for 40 pin_travels 2 3 "from $text"
	[ ! -e "$BATS_FILE_TMPDIR/go1.pid" ] || {
		go_pin 1 "$(cid_of "go $text")"
		wait_for 40 ours_has 2 "$(cid_of "go $text")"
	}
	little_changed
}

# Both tests wait for time limits, so they run in parallel. The first one connects before the second one
# occupies all connections for unknown peers.
@test "silent connections and streams are closed" {
	local connections
	connections=$(ours_descriptors)
	attack stream_flood >"$BATS_TEST_TMPDIR/streams" 3>&- &
	local streams=$!
	wait_for 5 more_descriptors "$connections"
	attack silent >"$BATS_TEST_TMPDIR/silent" 3>&- &
	local silent=$!
	wait_for 10 more_descriptors $((connections + 60))
	timeout $((2 * PINFS_SLOW)) ls "$(mnt 2)/pins" >/dev/null
	wait_for 10 pin_travels 3 2 "in the silence"
	wait "$streams"
	wait "$silent"
	unharmed
}

more_descriptors() {
	[ "$(ours_descriptors)" -gt "$1" ]
}

@test "peers with another secret, or without one, are refused" {
	attack wrong_secret garbage no_token too_many_proposals
	log_says "the peer uses another cluster secret, or none"
	unharmed
}

@test "the number of connections from one address is limited" {
	on 4 "$HOSTILE" "$cluster_secret" "$(host_ip 2)" 9096 "$(peer_id 2)" flood
	unharmed
}

@test "forged handshakes and invalid frames end the connection" {
	attack noise_first_message noise_third_message yamux_violations
	log_says "Noise: "
	log_says "yamux: "
	unharmed
}

@test "floods of streams and pings are cut off without harm to other connections" {
	attack stream_storm ping_flood stream_dialogues
	unharmed
}

@test "invalid messages of identify, ping and bitswap end their stream" {
	attack identify_pushes ping_streams bitswap_messages
	log_says identify
	unharmed
}

@test "forged, replayed and untrusted messages are not forwarded" {
	attack gossip_frames forged_messages
	log_says "ignoring the peer for some minutes"
	unharmed
}

@test "invented members are ignored, and floods of messages change nothing" {
	attack invented_members strange_metrics gossip_control_flood message_flood
	unharmed
	wait_for 15 few_peers
}

# bats test_tags=extended
@test "thousands of unknown peers are forgotten again, and few of them are passed on" {
	attack many_identities
	lines_max=$((2 * members_max))
	unharmed
	wait_for 15 few_peers
}

few_peers() {
	[ "$(find "$(mnt 2)/peers" -mindepth 1 -maxdepth 1 | wc -l)" -lt "$peers_max" ]
}

@test "RPC calls of untrusted peers change nothing" {
	attack untrusted_calls malformed_calls call_flood
	unharmed
}

@test "memory occupied by many peers is limited, and freed afterwards" {
	hold hoard
	memory_within "$held_kib"
	timeout $((2 * PINFS_SLOW)) ls "$(mnt 2)/pins" >/dev/null
	wait_for 15 pin_travels 3 2 "while it holds"
	let_go
	wait_for 15 descriptors_are_back
	hold crowd
	memory_within "$held_kib"
	wait_for 15 pin_travels 3 2 "in the crowd"
	let_go
	unharmed
}

@test "invalid deltas of a trusted peer are merged as far as they are valid" {
	local cid at dump=$BATS_TEST_TMPDIR/dump
	# Stop the Go peer: this test does not cover its reaction to invalid deltas.
	[ ! -e "$BATS_FILE_TMPDIR/go1.pid" ] || go_stop 1
	attack_as_judas hostile_keys hostile_values hostile_blocks huge_height head_flood
	log_says "invalid delta"
	at=$(mnt 2)
	cid=$(cid_of "hostile keys")
	wait_for 10 ours_has 2 "$cid"
	jq -e '.name == "a/b\n\"\\\u001b[31m\\.." or (.name | contains("a/b"))' "$at/pins/$cid.json"
	cp "$at/state/export" "$dump"
	jq -e .cid "$dump" >/dev/null
	# A pin with the maximum height can still be changed and removed.
	cid=$(cid_of "made by a hostile peer")
	wait_for 10 ours_has 2 "$cid"
	echo '{"name":"ours now"}' >"$at/pins/$cid.json"
	[ "$(jq -r .name "$at/pins/$cid.json")" = "ours now" ]
	wait_for 15 renamed 3 "$cid" "ours now"
	rm "$at/pins/$cid.json"
	wait_for 15 fails ours_has 3 "$cid"
	unharmed
}

attack_as_judas() {
	on 2 timeout $((60 * PINFS_SLOW)) "$HOSTILE" -i judas "$cluster_secret" 127.0.0.1 9096 \
		"$(peer_id 2)" "$@"
}

renamed() {
	[ "$(jq -r .name "$(mnt "$1")/pins/$2.json")" = "$3" ]
}

# Reading some files waits for new data, so each has a timeout.
@test "neither the secret nor the private key can be read anywhere" {
	local all=$BATS_TEST_TMPDIR/all
	find "$(mnt 2)" -type f -exec timeout "$PINFS_SLOW" cat {} \; >"$all" 2>/dev/null || true
	grep -F "$(peer_id 2)" "$all" >/dev/null
	no_secret_in "$all" "$(mnt 2).log"
}
