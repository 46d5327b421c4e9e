#!/usr/bin/env bats
# Names of hosts in place of peer IDs.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/raft

# restart_alone N M: stops both hosts, and starts host N again, after it has stored the name of host M.
restart_alone() {
	wait_for 20 grep -rx --include=peer_names "$(peer_id "$2") host$2" "$(cfg "$1")"
	pinfs_stop "$(mnt "$2")"
	pinfs_stop "$(mnt "$1")"
	ours_start "$1"
}

# removed N M: whether the audit of host N has the removal of host M.
removed() {
	jq -es --arg id "$(peer_id "$2")" 'any(.op == "peer_remove" and .member == $id and .error == null)' "$(mnt "$1")/audit"
}

# holders N TEXT: prints the allocations of a pin.
holders() {
	jq -r '.allocations | join(" ")' "$(mnt "$1")/pins/$(cid_of "$2").json"
}

@test "the name of a peer works in place of its ID, also while it is down, and no stranger can take it" {
	local at n once='"replication_factor_min":1,"replication_factor_max":1'
	at=$(mnt 1)
	for n in 1 2 3; do
		host_add "$n"
		ours_init "$n"
	done
	config_set "$(cfg 1)" ".consensus.crdt.trusted_peers = [\"$(peer_id 2)\"]"
	config_set "$(cfg 3)" '.cluster.peername = "host2"'
	peers_know 2 1
	peers_know 3 1
	for n in 1 2 3; do
		ours_start "$n"
	done
	wait_for 20 jq -e '.peername == "host2"' "$at/peers/$(peer_id 3).json"

	stage "peers/NAME.json is the file of the member, and is not listed"
	wait_for 20 test -e "$at/peers/host2.json"
	[ "$(jq -r .id "$at/peers/host2.json")" = "$(peer_id 2)" ]
	[ -z "$(find "$at/peers" -name 'host*')" ]
	refused "No such file" cat "$at/peers/host9.json"
	why_says "the known names are: host" "$at"

	stage "a dump and its options can have names"
	echo "{\"cid\":\"$(cid_of named)\",$once,\"allocations\":[\"host2\"]}" >"$BATS_TEST_TMPDIR/dump"
	wait_for 20 cp "$BATS_TEST_TMPDIR/dump" "$at/state/import"
	[ "$(holders 1 named)" = "$(peer_id 2)" ]
	sed -i '1i {"import":{"allocations":["host1"]}}' "$BATS_TEST_TMPDIR/dump"
	cp "$BATS_TEST_TMPDIR/dump" "$at/state/import"
	[ "$(holders 1 named)" = "$(peer_id 1)" ]
	refused "Invalid argument" bash -c "echo '{$once,\"allocations\":[\"host9\"]}' >$at/pins/$(cid_of named).json"
	why_says '"host9" is neither a peer ID nor the name of a peer' "$at"
	rm "$at/pins/$(cid_of named).json"

	stage "maintenance takes a name"
	echo host2 1h >"$at/peers/maintenance"
	jq -e '.maintenance != ""' "$at/peers/$(peer_id 2).json"

	stage "a member that is down is removed by its name after a restart"
	restart_alone 1 2
	wait_for 30 jq -e '.alive and .peername == "host2"' "$at/peers/$(peer_id 3).json"
	refused "Invalid argument" bash -c "echo host9 >$at/peers/remove"
	why_says "the known names are: host2, host1" "$at"
	echo host2 >"$at/peers/remove"
	removed 1 2

	stage "peers/add takes it back"
	ours_start 2
	wait_for 20 test -e "$at/peers/host2.json"
	echo host2 >"$at/peers/add"
	echo "/ip4/$(host_ip 2)/tcp/9096/p2p/host2" >"$at/peers/add"

	stage "trusted_peers needs an ID, and says where to find it"
	pinfs_stop "$(mnt 3)"
	config_set "$(cfg 3)" '.consensus.crdt.trusted_peers = ["host1"]'
	run -78 "$PINFS" --check -o "config=$(cfg 3)"
	[[ $output == *'write the "id" in identity.json of that peer'* ]]
}

@test "in raft mode, a member leaves the peerset by its name" {
	skip_without_raft
	host_add 4
	host_add 5
	raft_cluster 4 5
	wait_for 20 test -e "$(mnt 4)/peers/host5.json"
	[[ $(on 4 curl -s -m 20 -X DELETE http://127.0.0.1:9094/peers/host9) == *'"code":400'*"the known names are"* ]]
	echo host5 >"$(mnt 4)/peers/remove"
	wait_for 20 jq -e '.peerset | length == 1' "$(mnt 4)/state/info.json"
}

@test "the name of a peer that has joined just before a stop is still known at the next start" {
	local n
	for n in 7 8; do
		host_add "$n"
		ours_init "$n"
	done
	peers_know 8 7
	ours_start 7
	ours_start 8
	wait_for 20 test -e "$(mnt 7)/peers/host8.json"
	pinfs_stop "$(mnt 7)"
	pinfs_stop "$(mnt 8)"
	ours_start 7
	echo host8 >"$(mnt 7)/peers/remove"
	removed 7 8
}

# "Rename a machine" in docs/machines.md
@test "a peer with a new peername keeps its ID and its pins, and the others take its new name" {
	local at n id
	for n in 6 9; do
		host_add "$n"
		ours_init "$n"
	done
	at=$(mnt 6) id=$(peer_id 9)
	peers_know 9 6
	ours_start 6
	ours_start 9
	wait_for 20 test -e "$at/peers/host9.json"
	echo "{\"cid\":\"$(cid_of kept)\",\"replication\":1,\"allocations\":[\"host9\"]}" >"$BATS_TEST_TMPDIR/dump"
	wait_for 20 cp "$BATS_TEST_TMPDIR/dump" "$at/state/import"

	config_set "$(cfg 9)" '.cluster.peername = "kitchen"'
	pinfs_stop "$(mnt 9)"
	ours_start 9
	wait_for 60 grep "^kitchen  *up.*$id" "$at/peers/list"
	wait_for 20 fails test -e "$at/peers/host9.json"
	[ "$(jq -r .id "$at/peers/kitchen.json")" = "$id" ]
	[ "$(holders 6 kept)" = "$id" ]
}
