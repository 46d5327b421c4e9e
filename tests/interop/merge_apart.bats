#!/usr/bin/env bats
# Folders in files/ that are not merged: those of a machine that was alone, and all without fuse.merge. Each test has
# new peers on two hosts with a real Kubo each.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root,asan
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2 3
}

setup() {
	skip_without_kubo
	D=$BATS_TEST_TMPDIR
	host_plug 2
	peers_remove 1 2 3
}

# two_members [FILTER]: starts a cluster on hosts 1 and 2.
two_members() {
	ours_init 1 "$connect_soon | ${1:-.}"
	ours_init 2 "$connect_soon | ${1:-.}"
	peers_know 2 1
	ours_start 1
	ours_start 2
	wait_for 60 are_connected 1 2
}

# has_cid_of_add N NAME: whether the folder on host N has the CID that the manual promises.
has_cid_of_add() {
	rm -rf "$D/copy"
	cp -a "$(files "$1")/$2" "$D/copy"
	[ "$(present "$1" "$2" .cid)" = "$(ipfs_on "$1" add -r -Q --pin=false --hidden --cid-version=1 --raw-leaves=false \
		--preserve-mode --preserve-mtime "$D/copy")" ]
}

@test "a folder that a machine made while it was alone is not merged with one of the same name, but renamed" {
	two_members
	share site index:cluster
	ours_init 3 "$connect_soon"
	ours_start 3
	change 3 site trial:newcomer .hidden:newcomer
	has_cid_of_add 3 site

	peer_address 1 >"$(mnt 3)/peers/add"
	wait_for 60 are_connected 1 2 3
	# shellcheck disable=SC2034 # for lib/merge
	members=(1 2 3)
	becomes site.host3 trial:newcomer .hidden:newcomer
	becomes site index:cluster
	has_cid_of_add 3 site.host3
}

# turn_on N: runs the command from health/problems of host N, and restarts the peer as that line says.
turn_on() {
	reports "$1" plan
	(cd "$(mnt "$1")" && eval "$(reports "$1" plan | sed -n 's/.*and restart its peer: \(.*\); to keep one.*/\1/p')")
	jq -e .fuse.merge "$(cfg "$1")/service.json"
	pinfs_stop "$(mnt "$1")"
	ours_start "$1"
}

@test "without fuse.merge, a folder has the CID of ipfs add, a split stays, and health/problems says how to turn merging on" {
	local n cid
	two_members '.fuse.merge = false'
	share idea text:old .hidden:old
	change 2 idea sub/more:old
	becomes idea text:old .hidden:old sub/more:old
	has_cid_of_add 2 idea
	cid=$(present 2 idea .cid)
	mv "$(files 2)/idea" "$(files 2)/plan"
	sync "$(files 2)/"
	becomes plan text:old .hidden:old sub/more:old
	[ "$(present 1 plan .cid)" = "$cid" ]

	stage "both versions stay"
	host_unplug 2
	change 1 plan a:1
	change 2 plan b:2
	host_plug 2
	wait_for 60 has_versions 2 plan 1 2
	for n in 1 2; do
		wait_for 20 one_has "$n" plan text:old .hidden:old sub/more:old a:1
		wait_for 20 one_has "$n" plan text:old .hidden:old sub/more:old b:2
		wait_for 20 reports "$n" plan
	done

	stage "after the command, new changes are merged, and the earlier split stays"
	for n in 1 2; do
		turn_on "$n"
	done
	wait_for 60 are_connected 1 2
	merge_another witness
	has_versions 2 plan 1 2
}
