#!/usr/bin/env bats
# shellcheck disable=SC2154 # what the libraries set
# Hostile input to a raft cluster, from a peer that has the cluster secret but has not joined. Host 2 is
# the leader and is attacked; hosts 3 and 4 are the other members.
# bats file_tags=root,asan
load ../bats/lib/common
load lib/hosts
load lib/raft
load lib/hostile

setup_file() {
	journey_begin
	local n
	for n in 2 3 4; do
		host_add "$n"
		raft_init "$n" '.consensus.raft.heartbeat_timeout = "5s" | .consensus.raft.election_timeout = "5s"'
	done
	config_set "$(cfg 2)" '.cluster.listen_multiaddress += ["/ip4/127.0.0.1/tcp/9096"]'
	ours_start 2 -d
	wait_for 10 has_vote 2
	raft_join 3 2
	raft_join 4 2
	attacked_begin
}

setup() {
	attacked_look
}

# unharmed: whether leader and members are the same, and a pin made on one member reaches the others.
unharmed() {
	local text="$BATS_TEST_NUMBER" n
	leads 2
	[ "$(jq '.peerset | length' "$(mnt 2)/state/info.json")" = 3 ]
	touch "$(mnt 3)/pins/$(cid_of "$text").json"
	for n in 2 4; do
		wait_for 10 ours_has "$n" "$(cid_of "$text")"
	done
	little_changed
}

@test "streams without a greeting, or of another cluster, are refused" {
	attack raft_hellos
	log_says "another raft cluster"
	unharmed
}

@test "oversized frames and surplus streams are cut off" {
	attack raft_frames
	unharmed
}

@test "a peer that is no member can neither pin nor remove members" {
	attack raft_outsider
	fails ours_has 2 "$(cid_of "made by an outsider")"
	unharmed
	fails ours_has 2 "$(cid_of "made by an outsider")"
}

@test "random frames have no effect" {
	attack raft_garbage
	unharmed
}

@test "many unknown peers occupy little memory, and lock no member out" {
	hold raft_crowd
	memory_within "$held_kib"
	pinfs_stop "$(mnt 3)"
	ours_start 3 7>&- # descriptor 7 keeps the connections of the attack open
	wait_for 20 has_vote 3
	touch "$(mnt 3)/pins/$(cid_of "in the crowd").json"
	wait_for 10 ours_has 2 "$(cid_of "in the crowd")"
	let_go
	lines_max=$((lines_max + 2 * 64)) # one line each for connecting and disconnecting
	unharmed
}
