#!/usr/bin/env bats
# What happens to the folders of a machine that joins a cluster. Each test has new peers on two hosts with a real Kubo each.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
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
	peers_remove 1 2
	ours_init 1 "$connect_soon"
	ours_init 2 "$connect_soon"
}

# names N: prints the names in files/ of host N on one line.
names() (
	cd "$(files "$1")/" && LC_ALL=C && echo *
)

# earlier N NAME: prints the lines of all earlier versions of the folder on host N.
earlier() {
	cat "$(files "$1")/$2~versions"/*/* | sort | xargs
}

is_ready() {
	grep -qx 1 "$(mnt "$1")/health/ready"
}

has_joined() {
	grep -q "this peer has joined the cluster" "$(mnt "$1").log"
}

@test "the folders of a newcomer get its name if the cluster has theirs, with earlier versions and unstored changes" {
	local name
	ours_start 1
	timers files_quiet=1h
	IPFS_PATH=$BATS_FILE_TMPDIR/kubo2 ours_start 2
	change 1 site index:alice-1
	change 1 site index:alice-2
	for name in gone fresh site.host2; do
		change 1 "$name" index:alice
	done
	echo alice >"$(files 1)/notes.txt"
	change 2 site index:bob-1
	change 2 site index:bob-2
	change 2 gone index:bob
	change 2 own index:bob
	rm -r "$(files 2)/gone"
	echo bob >"$(files 2)/notes.txt"
	sync "$(files 1)/" "$(files 2)/"
	put "$(files 2)/site" more:unstored
	put "$(files 2)/fresh" index:unstored
	exec 7>"$(files 2)/site/open"

	peer_address 1 >"$(mnt 2)/peers/add"
	wait_for 30 has_joined 2
	jq -se 'any(.event == "rename" and .name == "site" and .new_name == "site.host2-2")' "$(mnt 2)/events"
	grep -F 'The cluster has a folder "site", so yours is now "site.host2-2".' "$(mnt 2).log"
	jq -se 'map(select(.op == "rename")) | length == 4' "$(mnt 2)/audit"

	stage "the changes keep their new names after a kill"
	echo draft >&7
	exec 7>&-
	pinfs_kill9 "$(mnt 2)"
	ours_start 2
	sync "$(files 2)/"
	becomes site.host2-2 index:bob-2 more:unstored open:draft
	becomes fresh.host2 index:unstored
	becomes site index:alice-2
	becomes fresh index:alice
	[ "$(names 1)" = "fresh fresh.host2 gone notes.host2.txt notes.txt own site site.host2 site.host2-2" ]
	[ "$(names 2)" = "$(names 1)" ]
	[ "$(cat "$(files 1)"/notes{,.host2}.txt | xargs)" = "alice bob" ]
	[ "$(earlier 1 site)" = alice-1 ]
	[ "$(earlier 1 site.host2-2)" = "bob-1 bob-2" ]
	[ "$(earlier 1 gone.host2)" = bob ]
	[ ! -e "$(files 1)/gone~versions" ]

	stage "the founder has never had the newcomer's pins under its own names"
	jq -se 'map(select(.op == "merge") | .after.name) | length > 0 and . - ["site", "gone", "fresh", "notes.txt"] == .' "$(mnt 1)/audit"

	stage "the peer is now a member, whose changes go to the cluster's folder"
	change 2 site second:bob
	becomes site index:alice-2 second:bob
	becomes site.host2-2 index:bob-2 more:unstored open:draft
}

# store_copy N FOLDER NAME: stores the folder on host N, so that it has the same CID on each host.
store_copy() {
	cp -a "$BATS_TEST_TMPDIR/$2" "$(files "$1")/$3"
	sync "$(files "$1")/$3"
}

@test "the cluster keeps its pins and their names if the newcomer has the same CIDs" {
	local name before
	ours_start 1
	ours_start 2
	for name in same other removed saved; do
		put "$BATS_TEST_TMPDIR/$name" "index:$name"
		store_copy 1 "$name" "$name"
	done
	rm -r "$(files 1)/saved"
	sync "$(files 1)/"
	for name in 1 2 3 4 5 6; do # A longer history wins in a plain merge.
		change 2 own "index:$name"
	done
	store_copy 2 same same
	store_copy 2 other mine
	store_copy 2 removed removed
	store_copy 2 saved saved
	rm -r "$(files 2)/removed"
	sync "$(files 2)/"
	before=$(jq -c 'select(.name != "saved")' "$(mnt 1)/state/export")

	pinfs_stop "$(mnt 2)"
	ours_start 2 --bootstrap "$(peer_address 1)"
	becomes own index:6
	[ "$(names 1)" = "other own removed same saved" ]
	[ "$(names 2)" = "$(names 1)" ]
	[ "$(jq -c 'select(.name != "saved" and .name != "own")' "$(mnt 1)/state/export")" = "$before" ]
	grep -F 'The cluster already has your "mine", with the name "other".' "$(mnt 2).log"
}

@test "the file joining decides who joins, also if the other peer dials, and after a kill" {
	ours_start 2
	change 2 site index:bob
	pinfs_stop "$(mnt 2)"
	touch "$(cfg 2)/joining"
	ours_start 2
	run ! is_ready 2
	pinfs_kill9 "$(mnt 2)"
	rm "$(cfg 2)/joining"
	ours_start 2
	ours_start 1
	change 1 site index:alice
	peer_address 2 >"$(mnt 1)/peers/add"
	becomes site.host2 index:bob
	becomes site index:alice
	wait_for 10 is_ready 2
}

@test "a member of an earlier release is no newcomer" {
	peers_know 2 1
	ours_start 1
	ours_start 2
	share site index:1
	wait_for 20 test -s "$(cfg 2)/lmdb/seen"
	pinfs_stop "$(mnt 2)"
	rm "$(cfg 2)"/lmdb/{seen,membership}
	change 1 site index:2
	rm "$(mnt 2).log"
	ours_start 2
	becomes site index:2
	run ! grep "joins the cluster" "$(mnt 2).log"
	[ "$(earlier 1 site)" = 1 ]
}

@test "a member that has kept only its ID joins again, and the folders that it wrote keep their names" {
	local stored
	peers_know 2 1
	ours_start 1
	ours_start 2
	share site index:1
	change 2 site index:2
	becomes site index:2
	stored=$(present 1 site '.timestamp | fromdate')
	pinfs_stop "$(mnt 2)"
	rm -r "$(cfg 2)"/{lmdb,store-id} "$(mnt 2).log"
	change 1 site index:3
	wait_for 10 is_later "$stored"
	ours_start 2
	wait_for 30 has_joined 2
	becomes site index:3
	[ "$(earlier 2 site)" = "1 2" ]
}

@test "a founder without pins lists them all the time while another peer joins" {
	ours_start 1
	ours_start 2 --bootstrap "$(peer_address 1)"
	wait_for 30 has_joined 2
	cat "$(mnt 2)/state/export"
	share site index:1
	run ! grep "this peer has its pinset" "$(mnt 1).log"
}

@test "in raft mode too, a founder without pins never counts as new" {
	peers_remove 1 2
	raft_found 1
	raft_join 2 1
	wait_for 30 grep -qv '^0* ' "$(cfg 1)/store-id"
	pinfs_stop "$(mnt 1)"
	run ! grep "this peer has its pinset" "$(mnt 1).log"
}

has_names() {
	[ "$(names "$1")" = "$2" ]
}

# has_partial N NAME: succeeds if NAME.partial-ID is the only partial copy that host N shows.
has_partial() {
	[[ $(cd "$(files "$1")/" && echo *.partial-*) == "$2".partial-???????? ]]
}

@test "a file that is still being written while its machine joins gets a new name, and so does its partial copy" {
	ours_start 1
	timers files_busy=500ms
	IPFS_PATH=$BATS_FILE_TMPDIR/kubo2 ours_start 2
	echo alice >"$(files 1)/dump"
	echo bob >"$(files 2)/dump"
	sync "$(files 1)/" "$(files 2)/"
	exec 7>"$(files 2)/dump"
	echo 1 >&7
	wait_for 20 grep -q 'dump\.partial-' "$(mnt 2)/state/export"

	peer_address 1 >"$(mnt 2)/peers/add"
	wait_for 30 has_joined 2
	wait_for 30 has_partial 1 dump.host2

	stage "the finished file replaces its partial copy"
	echo 2 >&7
	exec 7>&-
	sync "$(files 2)/"
	wait_for 30 grep -qx 2 "$(files 1)/dump.host2"
	wait_for 30 has_names 1 "dump dump.host2"
	[ "$(cat "$(files 1)"/dump{,.host2} | xargs)" = "alice 1 2" ]
}
