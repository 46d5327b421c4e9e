#!/usr/bin/env bats
# The latest changes on the web page: what other members change, and undoing it. Host 1 has a real ipfs-cluster-service.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/raft

setup_file() {
	journey_begin
	for n in 1 2 3 4; do
		host_add "$n"
	done
	have_peers || return 0
	go_init 1
	ours_init 2
	peers_know 2 1
	host_kubo 1 # a Go peer announces nothing before its Kubo runs
	go_start 1
	ours_start 2
}

# latest N FILTER: whether the filter is true for the latest change that host N lists.
latest() {
	rest "$1" 'web/changes?limit=1' | jq -e ".changes[0] | $2"
}

# revert N: undoes the latest change on host N.
revert() {
	rest "$1" "web/undo?change=$(latest "$1" .id | jq -r .)" -X POST
}

@test "a pin that a Go peer adds, changes and removes is listed, and returns" {
	skip_without_go
	local cid
	cid=$(cid_of theirs)
	go_pin 1 "$cid" name=first
	wait_for 20 latest 2 '.op == "merge" and .added == 1 and .names == ["first"] and .can_undo'
	go_pin 1 "$cid" name=second
	wait_for 20 latest 2 '.op == "merge" and .changed == 1 and .names == ["second"] and .can_undo'
	go_unpin 1 "$cid"
	wait_for 20 latest 2 '.op == "merge" and .removed == 1 and .names == ["second"] and .can_undo'
	revert 2 | jq -e '.pinned == 1 and .skipped == 0'
	wait_for 20 go_has 1 "$cid"
	[ "$(rest 1 "allocations/$cid" | jq -r .name)" = second ]
}

# shows_other_program: whether host 2 shows that host 1 runs another program than pinfs.
shows_other_program() {
	rest 2 web/peers | jq -e 'map(select(.name == "host1" and .other_program)) | length == 1'
}

@test "a Go peer has no maintenance, and the answer says so" {
	skip_without_go
	wait_for 20 shows_other_program
	on 2 curl -s -X POST "http://127.0.0.1:9094/peers/maintenance/$(peer_id 1)%201h" |
		jq -e '.message | test("another program, which has no maintenance")'
}

@test "in raft, each member lists each change once, and a change of many pins as one entry" {
	stage "in raft, each member lists the changes of the others, and its own ones once"
	local cid
	cid=$(cid_of "in raft")
	raft_found 3
	raft_join 4 3
	echo '{"name":"own"}' >"$(mnt 3)/pins/$cid.json"
	wait_for 20 latest 4 '.op == "merge" and .names == ["own"]'
	latest 3 '.op == "change" and .names == ["own"]'
	rm "$(mnt 4)/pins/$cid.json"
	wait_for 20 latest 3 '.op == "merge" and .removed == 1 and .can_undo'
	revert 3 | jq -e '.pinned == 1'
	wait_for 10 ours_has 4 "$cid"
	grep -c '"op":"merge"' "$(mnt 3)/audit" | grep -Fx 1

	stage "many pins that another member changes at once are one entry"
	{
		echo '{"import":{"method":"merge"}}'
		dump_lines 5000 many
	} >"$(mnt 3)/state/import"
	wait_for 20 latest 4 '.op == "merge" and .names == [] and (.can_undo | not)'
}
