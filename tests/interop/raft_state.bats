#!/usr/bin/env bats
# The data of raft peers: restored after a loss, read and replaced while the peer is offline, and moved
# to crdt mode and back. The tests with a single peer come first, and the last test takes the cluster apart.
# bats file_tags=root,tsan-release
load ../bats/lib/common
load lib/hosts
load lib/raft

setup_file() {
	journey_begin
	dump_lines 40 state >"$BATS_FILE_TMPDIR/dump"
	for n in 1 2 3; do
		host_add "$n"
	done
}

# restart N [options]
restart() {
	pinfs_stop "$(mnt "$1")"
	ours_start "$@"
}

@test "a lost pinset is restored from the snapshot and the log" {
	raft_cluster 1
	import_dump "$BATS_FILE_TMPDIR/dump" "$(mnt 1)"
	touch "$(mnt 1)/pins/$(cid_of later).json"
	cp "$(mnt 1)/state/export" "$BATS_TEST_TMPDIR/before"
	pinfs_stop "$(mnt 1)"
	rm -r "$(cfg 1)/lmdb"
	ours_start 1
	wait_for 10 ours_has 1 "$(cid_of later)"
	wait_for 10 cmp "$BATS_TEST_TMPDIR/before" "$(mnt 1)/state/export"
}

# Otherwise, the entries with the import would stay in memory, and be sent to each new member.
@test "an imported pinset is soon compacted into a snapshot" {
	local i
	raft_cluster 1
	for i in 1 2 3; do
		touch "$(mnt 1)/pins/$(cid_of "in the log $i").json"
	done
	dump_lines 60 state >"$BATS_TEST_TMPDIR/dump"
	import_dump "$BATS_TEST_TMPDIR/dump" "$(mnt 1)"
	wait_for 10 log_is_short 1
}

log_is_short() {
	[ "$(info "$1" 'commit_index - .snapshot_index')" -lt 3 ]
}

@test "ipfs-cluster-service in raft mode takes our dump, and exports it as we do" {
	skip_without_go
	raft_cluster 1
	allow_all "$(mnt 1)"
	import_dump "$BATS_FILE_TMPDIR/dump" "$(mnt 1)"
	touch "$(mnt 1)/pins/$(cid_of "for Go").json"
	go_service "$BATS_TEST_TMPDIR/go" init --consensus raft
	cp "$(mnt 1)/state/export" "$BATS_TEST_TMPDIR/ours"
	go_import "$BATS_TEST_TMPDIR/go" "$BATS_TEST_TMPDIR/ours"
	go_dump "$BATS_TEST_TMPDIR/go" "$BATS_TEST_TMPDIR/theirs"
	diff <(sort "$BATS_TEST_TMPDIR/ours") <(sort "$BATS_TEST_TMPDIR/theirs")
	cp "$BATS_TEST_TMPDIR/theirs" "$(mnt 1)/state/import"
	cmp "$BATS_TEST_TMPDIR/ours" "$(mnt 1)/state/export"
}

# three_with_a_pin: makes hosts 1 to 3 a cluster whose pinset is not empty.
three_with_a_pin() {
	raft_cluster 1 2 3
	touch "$(mnt 1)/pins/$(cid_of "$BATS_TEST_NAME").json"
	wait_for 10 agree 1 2 3
}

@test "an offline member shows its pins, and refuses changes of single pins" {
	three_with_a_pin
	cp "$(mnt 1)/state/export" "$BATS_TEST_TMPDIR/before"
	restart 2 -o offline
	cmp "$BATS_TEST_TMPDIR/before" "$(mnt 2)/state/export"
	run touch "$(mnt 2)/pins/$(cid_of offline).json"
	[[ $output == *"Read-only file system"* ]]
	why_says "only the running cluster can change" "$(mnt 2)"
	restart 2
	wait_for 10 has_vote 2
}

# import_kept N COUNT: imports a dump offline on host N, for all members of its cluster.
import_kept() {
	restart "$1" -o offline
	{
		echo '{"import":{"peerset":"keep"}}'
		dump_lines "$2" kept
	} >"$BATS_TEST_TMPDIR/dump"
	allow_all "$(mnt "$1")"
	cp "$BATS_TEST_TMPDIR/dump" "$(mnt "$1")/state/import"
	[ "$(info "$1" pins)" = "$2" ]
}

# displaced N: prints the name of the dump with the pinset that the latest import replaced on host N.
displaced() {
	find "$(cfg "$1")/raft" -name 'pinset.*.json' | sort -V | tail -n 1
}

@test "a dump imported offline with its peerset is adopted by the other members" {
	three_with_a_pin
	pinfs_stop "$(mnt 2)"
	pinfs_stop "$(mnt 3)"
	import_kept 1 7
	ours_start 2
	ours_start 3
	wait_for 20 leader 2 3 # the leader has the old pins, and will step down
	cp "$(mnt 2)/state/export" "$BATS_TEST_TMPDIR/before"
	restart 1
	wait_for 30 agree 1 2 3
	[ "$(info 3 'peerset | length')" = 3 ]
	[ "$(info 3 pins)" = 7 ]
	cmp "$BATS_TEST_TMPDIR/before" "$(displaced 3)"
	touch "$(mnt 3)/pins/$(cid_of "kept and changed").json"
}

@test "a member that joined while the importing peer was offline learns that it is no member" {
	three_with_a_pin
	restart 1 -o offline
	host_add 4
	raft_join 4 2
	import_kept 1 8
	restart 1
	wait_for 30 agree 1 2 3
	wait_for 20 is_blank 4
	peer_address 1 >"$(mnt 4)/peers/add"
	wait_for 10 agree 1 4
	peer_id 4 >"$(mnt 1)/peers/remove"
	pinfs_stop "$(mnt 4)"
	[ "$(info 1 'peerset | length')" = 3 ]
}

@test "a member that was offline during such an import learns that it is no member" {
	three_with_a_pin
	restart 1 -o offline
	host_add 5
	raft_join 5 2
	pinfs_stop "$(mnt 5)"
	import_kept 1 10
	restart 1
	wait_for 30 agree 1 2 3
	ours_start 5
	wait_for 20 is_blank 5
	pinfs_stop "$(mnt 5)"
	[ "$(info 1 'peerset | length')" = 3 ]
}

# term_is_beyond TERM N...: whether one of these hosts has a later term.
term_is_beyond() {
	local term=$1 n
	shift
	for n in "$@"; do
		[ "$(info "$n" term)" -le "$term" ] || return 0
	done
	return 1
}

# nobody_leads_without PINS N...
nobody_leads_without() {
	local pins=$1 n
	shift
	for n in "$@"; do
		! leads "$n" || [ "$(info "$n" pins)" = "$pins" ] || return 1
	done
}

# Otherwise they would elect one of themselves, whose log would then be newer than the import.
@test "members that learned of such an import wait for it, even if its peer goes offline at once" {
	local pid before
	three_with_a_pin
	import_kept 1 9
	wait_for 20 leader 2 3
	before=$(info 2 term)
	restart 1
	pid=$(pid_of "$(mnt 1)")
	wait_for 20 term_is_beyond "$((before + 1000))" 2 3
	kill -STOP "$pid"
	run stays 4 nobody_leads_without 9 2 3
	kill -CONT "$pid"
	[ "$status" -eq 0 ]
	wait_for 30 agree 1 2 3
	[ "$(info 3 pins)" = 9 ]
}

@test "when the peer of such an import is lost, the dump can be given to another one" {
	local before
	three_with_a_pin
	import_kept 1 11
	wait_for 20 leader 2 3
	before=$(info 2 term)
	restart 1
	wait_for 20 term_is_beyond "$((before + 1000))" 2 3
	pinfs_stop "$(mnt 1)"
	import_kept 2 12
	restart 2
	wait_for 30 agree 2 3
	[ "$(info 3 pins)" = 12 ]
	ours_start 1
	wait_for 30 agree 1 2 3
	[ "$(info 1 pins)" = 12 ]
}

@test "of two such imports the cluster adopts one, and keeps the other as a dump" {
	three_with_a_pin
	import_kept 1 5
	import_kept 2 6
	restart 1
	restart 2
	wait_for 30 agree 1 2 3
	case $(info 3 pins) in
	5) [ "$(wc -l <"$(displaced 2)")" = 6 ] ;;
	6) [ "$(wc -l <"$(displaced 1)")" = 5 ] ;;
	*) false ;;
	esac
	touch "$(mnt 3)/pins/$(cid_of "after two").json"
	wait_for 10 agree 1 2 3
}

@test "a peer leaves its cluster with a dump, and starts new ones in either mode" {
	local before kind
	three_with_a_pin

	stage "a dump imported offline for one peer starts a new cluster"
	before=$(info 2 pins)
	restart 1 -o offline
	cp "$BATS_FILE_TMPDIR/dump" "$(mnt 1)/state/import"
	restart 1
	wait_for 10 leads 1
	[ "$(info 1 'peerset | length')" = 1 ]
	[ "$(info 1 pins)" = 40 ]
	touch "$(mnt 1)/pins/$(cid_of "alone").json"
	[ "$(info 2 pins)" = "$before" ]

	stage "a dump cannot be imported for members that the peer no longer knows"
	pinfs_stop "$(mnt 1)"
	mv "$(cfg 1)/raft/engine" "$BATS_TEST_TMPDIR/engine"
	ours_start 1 -o offline
	run import_kept 1 3
	[ "$status" -ne 0 ]
	[ "$(info 1 pins)" = 41 ]
	pinfs_stop "$(mnt 1)"
	rm -rf "$(cfg 1)/raft/engine"
	mv "$BATS_TEST_TMPDIR/engine" "$(cfg 1)/raft/engine"
	ours_start 1

	stage "a peer emptied offline starts from a dump"
	restart 1 -o offline
	rm -r "$(mnt 1)/state"
	[ "$(info 1 pins)" = 0 ]
	cp "$BATS_FILE_TMPDIR/dump" "$(mnt 1)/state/import"
	restart 1
	wait_for 10 leads 1
	[ "$(info 1 pins)" = 40 ]
	touch "$(mnt 1)/pins/$(cid_of "anew").json"

	stage "a dump carries the pins from raft to crdt and back"
	for kind in crdt raft; do
		cp "$(mnt 1)/state/export" "$BATS_TEST_TMPDIR/$kind"
		pinfs_stop "$(mnt 1)"
		IPFS_CLUSTER_PATH=$(cfg 1) "$PINFS" --init --force --consensus $kind
		config_set "$(cfg 1)" ".cluster.listen_multiaddress = [\"/ip4/$(host_ip 1)/tcp/9096\"]
			| .cluster.mdns_interval = \"0s\""
		ours_start 1
		[ "$(info 1 consensus)" = $kind ]
		[ "$(info 1 pins)" = 0 ]
		cmp "$BATS_TEST_TMPDIR/$kind" "$(cfg 1)/raft.old.0/pinset.json"
		allow_all "$(mnt 1)"
		cp "$BATS_TEST_TMPDIR/$kind" "$(mnt 1)/state/import"
		cmp "$BATS_TEST_TMPDIR/$kind" "$(mnt 1)/state/export"
	done
}
