#!/usr/bin/env bats
# The REST API of peers in raft mode.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/raft

setup_file() {
	journey_begin
	host_add 1
	host_add 2
	raft_cluster 1 2
}

# answers N METHOD PATH [curl options]: prints the status and the body.
answers() {
	on "$1" curl -s -m 20 -X "$2" -w '%{stderr}%{http_code} ' "http://127.0.0.1:9094$3" "${@:4}" 2>&1
}

lists_members() {
	rest "$1" peers | jq -es --argjson n "$2" 'length == $n and all(.error == "")'
}

@test "a pin that is posted to any member is committed before the reply" {
	local n cid
	for n in 1 2; do
		cid=$(cid_of "posted to $n")
		rest "$n" "pins/$cid?name=http" -X POST | jq -e --arg cid "$cid" '.cid == $cid'
		ours_has "$n" "$cid"
		wait_for 10 ours_has $((3 - n)) "$cid"
		wait_for 10 rest $((3 - n)) "allocations/$cid"
		rest $((3 - n)) "pins/$cid" -X DELETE
		fails ours_has $((3 - n)) "$cid"
	done
}

@test "POST /peers returns the ID of a member, and names the reason if a peer cannot be added" {
	local other=12D3KooWC7LBFfAHYchqUWwzTyjTiMac4AtVmSvqMoEWUA1pQbkk
	wait_for 20 lists_members 1 2
	rest 1 peers -X POST -d "{\"peer_id\":\"$(peer_id 2)\"}" |
		jq -e --arg id "$(peer_id 2)" '.id == $id and (.cluster_peers | length == 2)'
	[[ $(answers 1 POST /peers -d "{\"peer_id\":\"$other\"}") == *'"code":500'*'could not connect'* ]]
	rest 1 peers -X POST -d '{"peer_id":"host2"}' | jq -e --arg id "$(peer_id 2)" '.id == $id'
	[[ $(answers 1 POST /peers -d "{\"peer_id\":7}") == *'"error decoding peer_id: '* ]]
	[[ $(answers 1 POST /peers -d "{") == *'"error decoding request body: '* ]]
}

# errors N: the members that host N lists with an error, and those on which the status of the pin is one.
errors() {
	rest "$1" peers | jq -r 'select(.error != "") | .id'
	rest "$1" "pins/$2" | jq -r '.peer_map | to_entries[] | select(.value.status == "cluster_error") | .key'
}

errors_are() {
	[ "$(errors "$1" "$2" | xargs)" = "$3" ]
}

@test "a member that is down is listed with an error, and so is its status of pins" {
	local cid
	cid=$(cid_of "on all members")
	touch "$(mnt 1)/pins/$cid.json"
	wait_for 10 errors_are 1 "$cid" ""
	pinfs_stop "$(mnt 2)"
	[ "$(rest 1 peers | jq -r 'select(.error != "") | .id')" = "$(peer_id 2)" ] # at once
	wait_for 20 peer_is_dead 1 2
	errors_are 1 "$cid" "$(peer_id 2) $(peer_id 2)"
	rest 1 id | jq -e '(.cluster_peers | length == 2) and (.cluster_peers_addresses | length == 1)'
	rest 1 pins | jq -e --arg id "$(peer_id 2)" '.peer_map[$id].status == "cluster_error"'
	ours_start 2
	wait_for 20 has_vote 2
	wait_for 20 errors_are 1 "$cid" ""
}

# adds N M: whether host N adds the peer of host M.
adds() {
	rest "$1" peers -X POST -d "{\"peer_id\":\"$(peer_id "$2")\"}" |
		jq -e --arg id "$(peer_id "$2")" --arg other "$(peer_id "$1")" \
			'.id == $id and (.cluster_peers | contains([$other]))' && has_vote "$2"
}

# counts_peers N M: the members that the entry of host M names in GET /peers of host N.
counts_peers() {
	rest "$1" peers | jq --arg id "$(peer_id "$2")" 'select(.id == $id) | .cluster_peers | length'
}

counts_peers_as() {
	[ "$(counts_peers "$1" "$2")" = "$3" ]
}

@test "members are removed and added by the REST API, and all of them name the new peerset" {
	stage "DELETE /peers removes a member"
	[ "$(answers 1 DELETE "/peers/$(peer_id 2)")" = "204 " ]
	[ "$(info 1 'peerset | length')" = 1 ]
	wait_for 20 is_blank 2
	[[ $(answers 1 DELETE "/peers/$(peer_id 1)") == *'"code":500'* ]]

	stage "POST /peers adds a removed member, and a peer that is alone in a cluster without pins"
	adds 1 2
	host_add 3
	raft_init 3
	peer_address 1 >"$(cfg 3)/peerstore"
	raft_found 3
	wait_for 20 test -e "$(mnt 1)/peers/$(peer_id 3).json"
	adds 1 3
	[ "$(info 1 'peerset | length')" = 3 ]

	stage "all members name the whole peerset while one of them is down"
	wait_for 30 counts_peers_as 1 2 3
	pinfs_stop "$(mnt 3)"
	wait_for 20 peer_is_dead 1 3
	wait_for 20 peer_is_dead 2 3
	touch "$BATS_TEST_TMPDIR/since"
	wait_for 60 test "$(mnt 1)/peers/$(peer_id 2).json" -nt "$BATS_TEST_TMPDIR/since"
	counts_peers_as 1 2 3
}

@test "POST /peers leaves a peer with pins in its cluster" {
	host_add 4
	raft_init 4
	peer_address 1 >"$(cfg 4)/peerstore"
	raft_found 4
	touch "$(mnt 4)/pins/$(cid_of own).json"
	wait_for 20 test -e "$(mnt 1)/peers/$(peer_id 4).json"
	[[ $(answers 1 POST /peers -d "{\"peer_id\":\"$(peer_id 4)\"}") == *'already belongs to a cluster'* ]]
	[ "$(info 4 'peerset | length')" = 1 ]
}
