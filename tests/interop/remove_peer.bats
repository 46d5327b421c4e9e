#!/usr/bin/env bats
# A peer is written to peers/remove. It waits only for pins that it may have pinned, also while its Kubo does not answer.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/raft

setup_file() {
	journey_begin
	host_add 1
	host_add 2
}

teardown() {
	local n
	journey_log
	for n in 2 1; do
		[ ! -e "$(mnt "$n").pid" ] || pinfs_stop "$(mnt "$n")"
		[ ! -e "$BATS_FILE_TMPDIR/kubo$n.pid" ] || stop_kubo "$n"
		rm -rf "$(cfg "$n")"
	done
}

stop_kubo() {
	stop_pid "$(cat "$BATS_FILE_TMPDIR/kubo$1.pid")"
	rm "$BATS_FILE_TMPDIR/kubo$1.pid"
}

crdt_cluster() {
	ours_init 1
	ours_init 2
	peers_know 2 1
	ours_start 1
	ours_start 2
	wait_for 30 are_ready 1 2
}

# summary_has FILTER: whether the filter is true for status/summary of host 2.
summary_has() {
	jq -e "$1" "$(mnt 2)/status/summary"
}

# pin_again: pins that the cluster has removed return, while their unpins still wait for Kubo.
pin_again() {
	touch "$(mnt 2)/pins/$(cid_of removed).json"
	rm "$(mnt 2)/pins/$(cid_of removed).json"
	touch "$(mnt 2)/pins/$(cid_of displaced).json"
	{
		echo '{"import":{"method":"'"$1"'"}}'
		dump_lines 1 imported
	} | cat >"$(mnt 2)/state/import"
	touch "$(mnt 2)"/pins/{"$(cid_of removed)","$(cid_of displaced)"}.json
	summary_has '.pins == 3 and .unpins >= 2'
}

@test "a raft peer without Kubo leaves, although it has pins that were removed and pinned again" {
	skip_without_raft
	raft_cluster 1 2
	pin_again replace
	peer_id 2 >"$(mnt 1)/peers/remove"
	wait_for 20 is_blank 2
}

@test "a crdt peer without Kubo has nothing to hand over, also after a reset" {
	crdt_cluster
	touch "$(mnt 1)/pins/$(cid_of first).json"
	wait_for 20 ours_has 2 "$(cid_of first)"
	rm -r "$(mnt 2)/state"
	wait_for 20 is_ready 2
	pin_again update
	peer_id 2 >"$(mnt 2)/peers/remove"
	wait_for 20 summary_has .handed_over
}

@test "a peer that has lost its statuses keeps each pin until its Kubo or the holders answer" {
	skip_without_kubo
	local cid=bafkqablimvwgy3y # Any Kubo can pin it, since the CID contains the content.
	host_kubo 2
	crdt_cluster
	touch "$(mnt 2)/pins/$cid.json"
	wait_for 20 status_is "$cid" pinned "$(mnt 2)"
	wait_for 20 ours_has 1 "$cid"
	stop_kubo 2

	stage "after a reset"
	rm -r "$(mnt 2)/state"
	wait_for 20 is_ready 2
	peer_id 2 >"$(mnt 2)/peers/remove"
	wait_for 20 summary_has '.kept == 1 and .status.remote == 1 and (.handed_over | not)'

	stage "with a new store"
	pinfs_stop "$(mnt 2)"
	rm -r "$(cfg 2)/lmdb"
	ours_start 2
	wait_for 20 is_ready 2
	peer_id 2 >"$(mnt 2)/peers/remove"
	wait_for 20 summary_has '.kept == 1 and .status.remote == 1 and (.handed_over | not)'

	stage "the holder confirms"
	host_kubo 1
	wait_for 60 summary_has .handed_over
}

@test "a reset peer hands over a copy that only it has, although its Kubo has answered since the reset" {
	skip_without_kubo
	local cid=bafkqablimvwgy3y
	host_kubo 2
	crdt_cluster
	touch "$(mnt 2)/pins/$cid.json"
	wait_for 20 status_is "$cid" pinned "$(mnt 2)"
	wait_for 20 ours_has 1 "$cid"
	pinfs_stop "$(mnt 2)"
	config_set "$(cfg 2)" '.fuse.on_demand = true'
	ours_start 2
	wait_for 20 summary_has '.kept == 1'
	rm -r "$(mnt 2)/state"
	wait_for 20 status_is "$cid" remote "$(mnt 2)"
	wait_for 20 is_ready 2
	stays 3 is_ready 2
	peer_id 2 >"$(mnt 2)/peers/remove"
	wait_for 20 summary_has '.kept == 1 and (.handed_over | not)'
}

@test "a peer whose copy has lost a block fetches it again before the removed peer gives its copy up" {
	skip_without_kubo
	local n cid block
	for n in 1 2; do
		kubo_in_reach "$n"
		host_kubo "$n"
	done
	crdt_cluster
	seq 100000 >"$BATS_TEST_TMPDIR/numbers"
	echo "the last line" >>"$BATS_TEST_TMPDIR/numbers"
	cid=$(kubo_on 2 'add?pin=false' -F file=@- <"$BATS_TEST_TMPDIR/numbers" | jq -r .Hash)
	touch "$(mnt 2)/pins/$cid.json"
	wait_for 60 status_is "$cid" pinned "$(mnt 1)"
	wait_for 20 status_is "$cid" pinned "$(mnt 2)"
	block=$(grep -rl "the last line" "$BATS_FILE_TMPDIR/kubo1/blocks")
	rm "$block"

	peer_id 2 >"$(mnt 2)/peers/remove"
	wait_for 60 summary_has .handed_over
	stop_kubo 2
	kubo_on 1 "cat?offline=true&arg=$cid" | cmp - "$BATS_TEST_TMPDIR/numbers"
}
