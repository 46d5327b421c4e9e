#!/usr/bin/env bats
# A cluster of three pinfs in raft mode, on hosts 1 to 3. The last test with that cluster takes it apart; the tests
# after it form clusters on other hosts.
# bats file_tags=root,brief,long,tsan-release
load ../bats/lib/common
load lib/hosts
load lib/raft

leading= # set by leader
# These peers apply thousands of changes at once, also under ThreadSanitizer, so their deadlines grow with ours.
change_seconds=$((change_seconds * PINFS_SLOW))
export CLUSTER_FUSE_COMMITDEADLINE=$((30 * PINFS_SLOW))s

setup_file() {
	journey_begin
	for n in 1 2 3; do
		host_add "$n"
	done
}

all_have() {
	ours_has 1 "$1" && ours_has 2 "$1" && ours_has 3 "$1"
}

none_has() {
	! ours_has 1 "$1" && ! ours_has 2 "$1" && ! ours_has 3 "$1"
}

# roles N: prints the roles of all members as host N shows them, sorted.
roles() {
	jq -r .raft.role "$(mnt "$1")"/peers/*.json | sort | xargs
}

roles_are() {
	[ "$(roles "$1")" = "$2" ]
}

# happened N EVENT [PEER]: whether the events of host N have such a line.
happened() {
	grep -F "\"event\":\"$2\"" "$(mnt "$1")/events" | grep -F "${3:-}"
}

@test "three peers form a cluster, in which each accepts changes and shows the others" {
	local n
	stage "the first peer bootstraps a cluster and leads it"
	raft_found 1
	leads 1
	touch "$(mnt 1)/pins/$(cid_of first).json"
	[ "$(info 1 consensus)" = raft ]
	[ "$(ls "$(mnt 1)/pins")" = "$(cid_of first).json" ]
	jq -e '.term >= 1 and .commit_index >= .snapshot_index and .guard.terms_led >= 1
		and (.lineage | test("^[0-9a-f]{32}$")) and .why == ""' "$(mnt 1)/state/info.json"

	stage "a peer started with --bootstrap gets the pins and becomes a voter"
	raft_join 2 1
	wait_for 10 ours_has 2 "$(cid_of first)"
	[ "$(info 2 'peerset | length')" = 2 ]

	stage "a single peer without pins joins by an address written to peers/add"
	raft_found 3
	peer_address 2 >"$(mnt 3)/peers/add"
	wait_for 30 is_ready 3
	has_vote 3
	ours_has 3 "$(cid_of first)"
	[ "$(info 1 'peerset | length')" = 3 ]

	stage "a change on any mount is visible on all, and committed when the command returns"
	for n in 1 2 3; do
		echo "{\"name\":\"from $n\"}" >"$(mnt "$n")/pins/$(cid_of "from $n").json"
		ours_has "$n" "$(cid_of "from $n")"
	done
	for n in 1 2 3; do
		wait_for 10 all_have "$(cid_of "from $n")"
	done
	rm "$(mnt 2)/pins/$(cid_of first).json"
	wait_for 10 none_has "$(cid_of first)"
	run rm "$(mnt 3)/pins/$(cid_of first).json"
	[ "$status" -ne 0 ]
	wait_for 5 agree 1 2 3

	stage "every peer shows the role of each member, and how far it is behind"
	for n in 1 2 3; do
		wait_for 10 roles_are "$n" "follower follower leader"
		[ "$(jq -s 'all(.raft.lag < 1000 and .raft.member == "voter")' "$(mnt "$n")"/peers/*.json)" = true ]
	done
	happened 2 leader "$(peer_id 1)"
	happened 1 member "$(peer_id 3)"
}

@test "when the leader is killed another member leads, and no acknowledged change is lost" {
	local i others
	raft_cluster 1 2 3
	wait_for 5 leader 1 2 3
	for i in $(seq 20); do
		touch "$(mnt "$leading")/pins/$(cid_of "kill $i").json"
	done
	killed=$leading
	pinfs_kill9 "$(mnt "$killed")"
	others=()
	for n in 1 2 3; do
		[ "$n" = "$killed" ] || others+=("$n")
	done
	wait_for 10 leader "${others[@]}"
	# A new leader may not have applied its whole log yet, but it has when a change returns.
	touch "$(mnt "$leading")/pins/$(cid_of "after the kill").json"
	for i in $(seq 20); do
		ours_has "$leading" "$(cid_of "kill $i")"
	done
	ours_start "$killed"
	wait_for 20 all_have "$(cid_of "after the kill")"
	wait_for 5 agree 1 2 3
}

@test "without a quorum reads work, and changes fail with the reason" {
	use_gnu touch
	raft_cluster 1 2 3
	touch "$(mnt 1)/pins/$(cid_of "with a majority").json"
	pinfs_stop "$(mnt 2)"
	pinfs_stop "$(mnt 3)"
	wait_for 10 fails leads 1
	wait_for 10 happened 1 no_leader
	cp "$(mnt 1)/state/export" "$BATS_TEST_TMPDIR/dump"
	grep "$(cid_of "with a majority")" "$BATS_TEST_TMPDIR/dump" >/dev/null
	run timeout $((20 * PINFS_SLOW)) touch "$(mnt 1)/pins/$(cid_of "no majority").json"
	[ "$status" -ne 0 ]
	[[ $output == *"No route to host"* ]]
	grep "no leader" "$(mnt 1)/why" >/dev/null
	run timeout $((5 * PINFS_SLOW)) rm "$(mnt 1)/pins/$(cid_of "with a majority").json"
	[[ $output == *"No route to host"* ]]
	ours_start 2
	ours_start 3
	wait_for 20 leader 1 2 3
}

@test "a peer that waits for the removal of a member can be stopped" {
	local writer
	raft_cluster 1 2 3
	# The wait must not end by itself, so host 1 runs with a long timeout until its next start.
	pinfs_stop "$(mnt 1)"
	config_set "$(cfg 1)" '.consensus.raft.wait_for_leader_timeout = "2m"'
	ours_start 1
	raft_config 1
	wait_for 30 are_ready 1 2 3
	pinfs_stop "$(mnt 2)"
	pinfs_stop "$(mnt 3)"
	wait_for 10 fails leads 1
	peer_id 3 >"$BATS_TEST_TMPDIR/member"
	cp "$BATS_TEST_TMPDIR/member" "$(mnt 1)/peers/remove" 2>"$BATS_TEST_TMPDIR/err" 3>&- &
	writer=$!
	stays 1 alive "$writer"
	pinfs_stop "$(mnt 1)"
	fails wait "$writer"
	for n in 1 2 3; do
		ours_start "$n"
	done
	wait_for 20 leader 1 2 3
	[ "$(info "$leading" 'peerset | length')" = 3 ]
}

# The disconnected peer does not have the pin yet, so the program opens a new file there.
@test "on a peer that is behind, rm of an open file does not report a missing pin" {
	local cid pin
	raft_cluster 1 2 3
	cid=$(cid_of "pinned meanwhile")
	pin=$(mnt 3)/pins/$cid.json
	host_unplug 3
	wait_for 10 touch "$(mnt 1)/pins/$cid.json"
	wait_for 10 knows_no_leader 3
	[ ! -e "$pin" ]
	exec 7>"$pin"
	refused "No route to host" rm "$pin"
	exec 7>&-
	host_plug 3
	wait_for 20 ours_has 3 "$cid"
	exec 7>"$(mnt 3)/pins/$(cid_of "never written").json"
	rm "$(mnt 3)/pins/$(cid_of "never written").json"
	exec 7>&-
	ours_has 1 "$cid"
	fails ours_has 3 "$(cid_of "never written")"
}

knows_no_leader() {
	[ "$(info "$1" leader)" = "" ]
}

# touch_each FILE: pins the CIDs in FILE on host 1 until FILE.end exists, and prints each CID that was accepted.
touch_each() {
	local cid
	while read -r cid && [ ! -e "$1.end" ]; do
		touch "$(mnt 1)/pins/$cid.json" && echo "$cid"
	done <"$1"
}

@test "imports and large batches change the pinset of all members, and lose no concurrent change" {
	use_gnu cp
	raft_cluster 1 2 3

	stage "a dump in state/import becomes the pinset of all members"
	dump_lines 3000 import >"$BATS_TEST_TMPDIR/dump"
	echo 1000000 >"$(mnt 2)/state/allow"
	{
		echo '{"import":{"peerset":"single"}}'
		cat "$BATS_TEST_TMPDIR/dump"
	} >"$BATS_TEST_TMPDIR/single"
	refused "Invalid argument" cp "$BATS_TEST_TMPDIR/single" "$(mnt 2)/state/import"
	why_says "this cluster has other peers" "$(mnt 2)"
	cp "$BATS_TEST_TMPDIR/dump" "$(mnt 2)/state/import"
	[ "$(jq -r .method "$(mnt 2)/state/import.result")" = replace ]
	[ "$(info 2 pins)" = 3000 ]
	wait_for 20 agree 1 2 3
	[ "$(info 1 'peerset | length')" = 3 ]

	stage "what other members change while a dump is written stays so"
	local dump=$BATS_TEST_TMPDIR/dump gone edited
	cp "$(mnt 2)/state/export" "$dump"
	gone=$(sed -n 1p "$dump" | jq -r .cid)
	edited=$(sed -n 2p "$dump" | jq -r .cid)
	{
		head -n 20 "$dump"
		echo '{"name":"during"}' >"$(mnt 1)/pins/$edited.json"
		rm "$(mnt 3)/pins/$gone.json"
		wait_for 10 agree 1 2 3
		tail -n +21 "$dump"
	} >"$(mnt 2)/state/import"
	wait_for 20 agree 1 2 3
	[ "$(info 2 pins)" = 2999 ]
	fails ls "$(mnt 2)/pins/$gone.json"
	[ "$(jq -r .name "$(mnt 2)/pins/$edited.json")" = during ]
	cp "$dump" "$(mnt 2)/state/import"
	[ "$(info 2 pins)" = 3000 ]

	stage "what another member accepts during an import is in the pinset or in the backup"
	local cids=$BATS_TEST_TMPDIR/cids accepted=$BATS_TEST_TMPDIR/accepted writer
	dump_lines 30000 import >"$BATS_TEST_TMPDIR/dump"
	dump_lines 500 during | cids >"$cids"
	echo 1000000 >"$(mnt 2)/state/allow"
	touch_each "$cids" >"$accepted" 2>/dev/null 3>&- &
	writer=$!
	wait_for 10 test -s "$accepted"
	cp "$BATS_TEST_TMPDIR/dump" "$(mnt 2)/state/import"
	touch "$cids.end"
	wait "$writer" || :
	wait_for 20 agree 1 2 3
	cat "$(mnt 2)/state/export" "$(mnt 2)"/backups/*.json | cids | sort -u >"$BATS_TEST_TMPDIR/kept"
	[ -z "$(sort "$accepted" | comm -23 - "$BATS_TEST_TMPDIR/kept")" ]
	head -3000 "$BATS_TEST_TMPDIR/dump" >"$BATS_TEST_TMPDIR/few"
	echo 1000000 >"$(mnt 2)/state/allow"
	cp "$BATS_TEST_TMPDIR/few" "$(mnt 2)/state/import"
	wait_for 20 agree 1 2 3

	stage "a large batch is applied completely or not at all on every member"
	echo 1000000 >"$(mnt 3)/state/allow"
	{ # more than BATCH_HELD_CHANGES, so that the batch is replicated in parts
		batch_lines 2500 batch
		dump_lines 2000 import | cids | sed 's/^/-/'
	} >"$BATS_TEST_TMPDIR/batch"
	cat "$BATS_TEST_TMPDIR/batch" >"$(mnt 3)/batch"
	[ "$(info 3 pins)" = 3500 ]
	wait_for 20 agree 1 2 3
}

@test "members are removed or emptied, and can join again" {
	use_gnu cp touch
	local n
	raft_cluster 1 2 3
	touch "$(mnt 3)/pins/$(cid_of "before the removal").json"

	stage "a dead peer is removed by rm, and can rejoin after it was emptied"
	pinfs_kill9 "$(mnt 3)"
	wait_for 20 peer_is_dead 1 3
	rm "$(mnt 1)/peers/$(peer_id 3).json"
	[ "$(info 1 'peerset | length')" = 2 ]
	ours_start 3
	wait_for 20 is_blank 3
	[ -e "$(cfg 3)/raft.old.0/pinset.json" ]
	[ "$(info 3 pins)" = 0 ]
	fails is_ready 3
	peer_address 1 >"$(mnt 3)/peers/add"
	wait_for 30 is_ready 3
	agree 1 2 3

	stage "rm -r state empties a peer, and prints how to continue"
	rm -r "$(mnt 3)/state"
	wait_for 10 is_blank 3
	[[ $(info 3 why) == *"peers/add"* ]]
	[ -e "$(cfg 3)/raft.old.1/pinset.json" ]
	run touch "$(mnt 3)/pins/$(cid_of blank).json"
	[[ $output == *"No route to host"* ]]

	stage "an emptied peer starts a new cluster without pins when an empty dump is imported"
	echo '{"import":{"peerset":"single"}}' >"$BATS_TEST_TMPDIR/single"
	cp "$BATS_TEST_TMPDIR/single" "$(mnt 3)/state/import"
	touch "$(mnt 3)/pins/$(cid_of single).json"
	refused "Invalid argument" cp "$BATS_TEST_TMPDIR/single" "$(mnt 3)/state/import"
	why_says "an empty dump" "$(mnt 3)"
	rm "$(mnt 3)/pins/$(cid_of single).json" # so that it can join again

	stage "an ID in peers/remove removes a running member, even the leader"
	peer_address 1 >"$(mnt 3)/peers/add"
	wait_for 30 has_vote 3
	wait_for 10 leader 1 2 3
	removed=$leading
	peer_id "$removed" >"$(mnt $((removed % 3 + 1)))/peers/remove"
	wait_for 20 is_blank "$removed"
	wait_for 10 leader 1 2 3
	[ "$(info "$leading" 'peerset | length')" = 2 ]
	happened "$leading" member_removed "$(peer_id "$removed")"
	wait_for 5 fails cat "$(mnt "$removed")/state/export" # an empty dump would replace the last one
	peer_address "$leading" >"$(mnt "$removed")/peers/add"
	wait_for 30 has_vote "$removed"

	stage "with leave_on_shutdown a stopped peer is no longer a member, even if it was the leader"
	for n in 1 2 3; do
		config_set "$(cfg "$n")" ".cluster.leave_on_shutdown = true"
		pinfs_stop "$(mnt "$n")"
		ours_start "$n"
		wait_for 20 has_vote "$n"
	done
	wait_for 10 leader 1 2 3
	left=$leading
	pinfs_stop "$(mnt "$left")"
	wait_for 10 leader $((left % 3 + 1)) $(((left + 1) % 3 + 1))
	[ "$(info "$leading" 'peerset | length')" = 2 ]
	ours_start "$left"
	wait_for 20 is_blank "$left"
}

@test "two new peers told to join each other form one cluster" {
	local n
	for n in 4 5; do
		host_add "$n"
		raft_found "$n"
	done
	join_each_other 4 5
	[ "$(info 4 'peerset | length')" = 2 ]
}

@test "new peers that name each other in init_peerset form one cluster" {
	local n
	for n in 6 7 8; do
		host_add "$n"
		raft_init "$n"
	done
	for n in 6 7 8; do
		peers_know "$n" $(((n - 5) % 3 + 6)) $(((n - 4) % 3 + 6))
		config_set "$(cfg "$n")" ".consensus.raft.init_peerset = \$others" --argjson others \
			"[\"$(peer_id $(((n - 5) % 3 + 6)))\",\"$(peer_id $(((n - 4) % 3 + 6)))\"]"
	done
	for n in 6 7 8; do
		ours_start "$n"
	done
	for n in 6 7 8; do
		wait_for 30 has_vote "$n"
	done
	[ "$(info 7 'peerset | length')" = 3 ]
}

@test "if another program has written their configuration, one of them has the command that starts the cluster" {
	local n
	for n in 11 12; do
		host_add "$n"
		raft_init "$n"
		rm "$(cfg "$n")/new-cluster"
	done
	for n in 11 12; do
		peers_know "$n" $((23 - n))
		config_set "$(cfg "$n")" ".consensus.raft.init_peerset = [\$other]" --arg other "$(peer_id $((23 - n)))"
		ours_start "$n"
	done
	sed -n 's/.* run: touch /touch /p' "$(mnt 11)/health/problems" "$(mnt 12)/health/problems" >"$BATS_TEST_TMPDIR/commands"
	[ "$(wc -l <"$BATS_TEST_TMPDIR/commands")" = 1 ]
	bash "$BATS_TEST_TMPDIR/commands"
	wait_for 30 has_vote 11
	wait_for 30 has_vote 12
	[ "$(info 11 lineage)" = "$(info 12 lineage)" ]
}

@test "two peers killed right after they formed a cluster find each other again" {
	host_add 9
	host_add 10
	raft_found 9
	raft_join 10 9
	pinfs_kill9 "$(mnt 10)"
	pinfs_kill9 "$(mnt 9)"
	ours_start 9
	ours_start 10
	wait_for 30 leader 9 10
	touch "$(mnt 10)/pins/$(cid_of "after both").json"
	wait_for 10 ours_has 9 "$(cid_of "after both")"
}
