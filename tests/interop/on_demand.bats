#!/usr/bin/env bats
# Members without copies, each with a real Kubo: host 1 holds copies, and host 2 has fuse.on_demand, or is removed.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root,long
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/raft

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	F1=$(files 1)
	F2=$(files 2)
	host_plug 2
	peers_remove 1 2
}

# start_both FILTER: starts a crdt cluster, with this filter for the configuration of host 2.
start_both() {
	ours_init 1 "$connect_soon"
	ours_init 2 "$connect_soon | $1"
	peers_know 2 1
	ours_start 1
	ours_start 2
	wait_for 60 are_connected 1 2
	wait_for 30 is_ready 2
}

# has_copies N COPIES NAME: whether status/copies of host N says so.
has_copies() {
	grep "^$2 [a-zA-Z0-9]* $3\$" "$(mnt "$1")/status/copies"
}

# pins_nothing N: whether the Kubo of host N has no pin of the present pinset, and its peer keeps no copy.
pins_nothing() {
	[ "$(json_value kept "$(mnt "$1")/status/summary")" = 0 ] || return
	! ipfs_on "$1" pin ls -q --type recursive | grep -Ff <(jq -r .cid "$(mnt "$1")/state/export")
}

# frees_recorded N: waits until only records keep a version on host N, and ends them.
frees_recorded() {
	wait_for 90 jq -e '.recorded > 0 and .kept == 0 and .unpins == 0' "$(mnt "$1")/status/summary"
	echo 1 >"$(mnt "$1")/ipfs/gc"
}

# misses_nothing N: whether host N reports no missing copy.
misses_nothing() {
	[ -z "$(cat "$(mnt "$1")"/status/{missing,errors,files})" ] &&
		grep -qx 'pinfs_missing_copies 0' "$(mnt "$1")/health/pinfs.prom"
}

@test "a member with fuse.on_demand fetches only what is read, and is no missing copy" {
	local cid
	start_both '.fuse.on_demand = true'
	change 1 site read:one unread:two
	cid=$(present 1 site .cid)
	wait_for 20 status_is "$cid" remote "$(mnt 2)"
	[ "$(cat "$F2/site/read")" = one ]
	pins_nothing 2
	wait_for 20 has_copies 1 1/1 site
	has_copies 2 1/1 site
	[ "$(jq length "$(mnt 1)/health/metrics/freespace.json")" = 1 ]
	refused "No space left" bash -c "echo '{\"replication_factor_min\":1,\"replication_factor_max\":1,\"user_allocations\":[\"host2\"]}' \
		>'$(mnt 1)/pins/$(cid_of named).json'"
	why_says "it holds no copies" "$(mnt 1)"

	stage "it is no missing copy while it is down, also after a crash of the other member"
	pinfs_stop "$(mnt 2)"
	pinfs_kill9 "$(mnt 1)"
	ours_start 1
	change 1 site later:three
	wait_for 20 has_copies 1 1/1 site
	wait_for 20 misses_nothing 1

	stage "without the key, it pins everything"
	config_set "$(cfg 2)" '.fuse.on_demand = false'
	ours_start 2
	becomes site read:one unread:two later:three
	wait_for 20 kubo_pins 2 "$cid"
	wait_for 20 has_copies 1 2/2 site
}

@test "a member with fuse.on_demand keeps what it wrote until others have it, and its changes are merged" {
	local cid
	start_both '.fuse.on_demand = true'
	change 1 team plan:old unread:old
	wait_for 20 grep -qx old "$F2/team/plan"
	host_unplug 2
	wait_for 30 peer_is_dead 2 1
	change 1 team server:new
	put "$F2/team" laptop:new
	change 2 diary monday:rain
	cid=$(present 2 diary .cid)
	grep -x "$cid" "$(mnt 2)/ipfs/kept"
	wait_for 20 grep '^diary.*no other peer has it yet' "$(mnt 2)/status/files"
	run ! sync "$F2/team"
	why_says "has only a part of the folder" "$(mnt 2)"

	stage "a restart and a garbage collection lose nothing"
	pinfs_kill9 "$(mnt 2)"
	ours_start 2
	ipfs_on 2 repo gc >/dev/null
	kubo_pins 2 "$cid"
	holds "$F2/diary" monday:rain

	stage "when the other member has everything, nothing stays pinned"
	host_plug 2
	wait_for 90 holds "$F1/team" plan:old unread:old server:new laptop:new
	wait_for 30 kubo_pins 1 "$cid"
	wait_for 60 pins_nothing 2
	wait_for 60 misses_nothing 2
	wait_for 30 holds "$F2/team" plan:old unread:old server:new laptop:new
}

@test "a host in peers/remove gives up pins for all peers, until it is added again" {
	local before after
	start_both .
	share before a:1
	before=$(present 1 before .cid)
	peer_id 2 >"$(mnt 1)/peers/remove"
	frees_recorded 2
	wait_for 30 fails kubo_pins 2 "$before"
	change 1 after b:2
	after=$(present 1 after .cid)
	wait_for 20 status_is "$after" remote "$(mnt 2)"
	pins_nothing 2
	has_copies 1 1/1 after
	peer_address 2 >"$(mnt 1)/peers/add"
	becomes before a:1
	becomes after b:2
}

# has_handed_over N
has_handed_over() {
	jq -e .handed_over "$(mnt "$1")/status/summary"
}

@test "a removed peer has handed over only when the other peers have all its pins and changes" {
	local cid
	start_both .
	fails has_handed_over 2
	host_unplug 2
	cid=$(kubo_add 2 "only on host 2")
	touch "$(mnt 2)/pins/$cid.json"
	wait_for 20 status_is "$cid" pinned "$(mnt 2)"
	echo host2 >"$(mnt 2)/peers/remove"
	fails has_handed_over 2
	wait_for 20 grep -x "$cid" "$(mnt 2)/ipfs/kept"
	fails has_handed_over 2
	host_plug 2
	wait_for 120 has_handed_over 2
	kubo_pins 1 "$cid"

	stage "a later change has to be handed over too"
	put "$F2/late" note:new
	fails has_handed_over 2
	wait_for 60 has_handed_over 2
	kubo_pins 1 "$(present 1 late .cid)"
	fails has_handed_over 1
}

@test "in raft mode, a member that gets fuse.on_demand hands over what it held, and stays" {
	local all one
	has_raft || skip "pinfs was built without libraft"
	raft_init 1 "$connect_soon"
	raft_init 2 "$connect_soon | .monitor.pubsubmon.check_interval = \"1s\" | .cluster.monitor_ping_interval = \"1s\""
	raft_found 2
	change 2 held a:raft
	all=$(present 2 held .cid) one=$(kubo_add 2 "one copy")
	echo '{"replication_factor_min":1,"replication_factor_max":1}' >"$(mnt 2)/pins/$one.json"
	wait_for 20 kubo_pins 2 "$one"
	pinfs_stop "$(mnt 2)"
	config_set "$(cfg 2)" '.fuse.on_demand = true'
	ours_start 2

	stage "as the only member, it keeps everything"
	wait_for 20 grep -x "$all" "$(mnt 2)/ipfs/kept"
	change 2 alone b:raft
	grep 'knows no peer that does' "$(mnt 2)/health/problems"
	ipfs_on 2 repo gc >/dev/null
	holds "$F2/held" a:raft

	stage "a new member takes it over"
	raft_join 1 2
	frees_recorded 2
	wait_for 90 pins_nothing 2
	kubo_pins 1 "$all"
	kubo_pins 1 "$one"
	holds "$F1/alone" b:raft
	stays 3 has_vote 2
}
