#!/usr/bin/env bats
# Merges and salvages of folders in files/ that have lost blocks, on two hosts with a real Kubo each.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	timers files_apart=1s merge_turn=1s
	host_plug 2
	peers_remove 1 2
	ours_init 1 "$connect_soon"
	ours_init 2 "$connect_soon"
	peers_know 2 1
	ours_start 1
	ours_start 2
	wait_for 60 are_connected 1 2
}

# lose TEXT: deletes the blocks with this text on both hosts, and lets the peers notice that.
lose() {
	local n
	for n in 1 2; do
		pinfs_stop "$(mnt $n)"
	done
	grep -rlaZF --include='*.data' "$1" "$BATS_FILE_TMPDIR"/kubo[12]/blocks | xargs -0 rm
	for n in 1 2; do
		ours_start $n
		echo fast >"$(mnt $n)/ipfs/scrub"
	done
}

# shows N PATTERN TEXT: whether the files with this pattern in files/ of host N have just this text.
shows() {
	# shellcheck disable=SC2086 # The pattern is to be expanded.
	[ "$(cat "$(files "$1")"/$2)" = "$3" ]
}

@test "the earlier content of a lost file comes back as a conflict copy, and its folder is still merged" {
	share site letter.txt:first
	change 1 site letter.txt:rotten-letter
	becomes site letter.txt:rotten-letter
	lose rotten-letter
	wait_for 60 shows 1 'site/letter.conflict-*.txt' first
	wait_for 60 shows 2 'site/letter.conflict-*.txt' first
	wait_for 20 grep -F letter.conflict- "$(mnt 1)/status/conflicts"
	wait_for 20 grep -F letter.txt "$(mnt 1)/status/damaged"

	host_unplug 2
	change 1 site a:1
	change 2 site b:2
	host_plug 2
	wait_for 60 shows 1 'site/[ab]' $'1\n2'
	rm "$(files 1)/site/letter.txt"
	mv "$(files 1)"/site/letter.conflict-*.txt "$(files 1)/site/letter.txt"
	becomes site letter.txt:first a:1 b:2
}

@test "a version whose first block is lost stays apart from the kept one, and can be removed" {
	local kept
	share plan text:first
	kept=$(present 1 plan .cid)
	change 1 plan rotten-name:second
	becomes plan text:first rotten-name:second
	lose rotten-name
	wait_for 60 grep -F "$(present 1 plan .cid)" "$(mnt 1)/status/damaged"
	rm "$(mnt 1)/pins/$kept.json"
	wait_for 60 has_versions 2 plan 1 2
	wait_for 60 shows 2 plan/text first

	wait_for 20 grep 'files/plan has 2 versions.*no machine has the first block' "$(mnt 1)/health/problems"
	fails grep 'under another name' "$(mnt 1)/health/problems"
	(cd "$(mnt 1)" && eval "$(sed -n 's/.*has 2 versions.*to remove it: \(rm [^ ]*json\).*/\1/p' health/problems)")
	becomes plan text:first
}
