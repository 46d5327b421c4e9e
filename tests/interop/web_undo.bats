#!/usr/bin/env bats
# "Undo" and "Unpin" of the web page for the folders of files/, on two machines.
# shellcheck disable=SC2154 # The libraries set these variables.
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
	two_hosts
}

setup() {
	skip_without_kubo
	wait_for 60 are_connected 1 2
}

# latest FILTER: whether the filter is true for the latest change that host 1 lists.
latest() {
	rest 1 'web/changes?limit=1' | jq -e ".changes[0] | $1"
}

# undo ID: undoes this change on host 1, and prints the reply.
undo() {
	rest 1 "web/undo?change=$1" -X POST
}

# undo_latest: undoes the latest change on host 1, and prints the reply.
undo_latest() {
	undo "$(latest .id | jq -r .)"
}

# unpin CID...: unpins as the page of host 1 does, and prints the reply.
unpin() {
	printf -- '-%s\n' "$@" | rest 1 web/batch --data-binary @-
}

# keeps NAME PATH:TEXT: whether both hosts have an earlier version of the folder with this file.
keeps() {
	local n
	for n in 1 2; do
		grep -x "${2#*:}" "$(files "$n")/$1~versions"/*/"${2%%:*}" || return
	done
}

# restore_removed NAME: restores a folder that the page of host 1 lists under "Deleted".
restore_removed() {
	local path
	wait_for 20 has_versions 0 "$1" 1 2
	path=$(rest 1 web/files/removed | jq -er --arg name "$1" '.removed[] | select(.name == $name).path')
	rest 1 "web/files/restore?path=$path" -X POST
}

# edit_on_2 NAME PATH:TEXT...: shares a folder with the file one:draft, to which host 2 then adds these files.
edit_on_2() {
	share "$1" one:draft
	change 2 "$@"
	becomes "$1" one:draft "${@:2}"
}

@test "Undo of a change of a folder leaves the undone state as an earlier version for a week" {
	local cid reply
	edit_on_2 thesis two:work
	cid=$(present 1 thesis .cid)
	reply=$(undo_latest)
	becomes thesis one:draft
	keeps thesis two:work
	jq -e '.pinned == 1 and .unpinned == 1 and .retained == 1' <<<"$reply"
	jq -e '(.expire_at | fromdate) - now > 6.9 * 86400' "$(mnt 2)/pins/$cid.json"
	rest 1 'web/files/history?path=thesis/two' | jq -e '.versions[0].machine == "host2"'

	stage "Redo brings the change back, and can be undone too"
	reply=$(undo "$(jq -r .change <<<"$reply")")
	becomes thesis one:draft two:work
	undo "$(jq -r .change <<<"$reply")"
	becomes thesis one:draft

	stage "later edits are merged without the undone change"
	host_unplug 2
	change 1 thesis three:1
	change 2 thesis four:2
	host_plug 2
	becomes thesis one:draft three:1 four:2
	keeps thesis two:work
}

@test "a folder that is removed after an Undo is restored without the undone change" {
	local undone
	edit_on_2 letters two:mistake
	undo_latest
	undone=$EPOCHSECONDS
	becomes letters one:draft
	wait_for 5 is_later $((undone + 1)) # Pins record the time of their removal in seconds.
	unpin "$(present 1 letters .cid)"
	restore_removed letters
	becomes letters one:draft
}

@test "Undo of a new folder lists it under Deleted, where it can be restored" {
	touch "$(mnt 1)/pins/$(cid_of "before photos").json" # Changes of a program within a second are one.
	share photos a:picture
	undo_latest | jq -e '.pinned == 0 and .unpinned == 1'
	latest '.removed == 1 and .names == ["photos"] and .can_undo'
	restore_removed photos
	becomes photos a:picture
}

@test "Unpin leaves an earlier version of a folder, and removes other pins and earlier versions" {
	local cid plain reply
	share music a:song
	cid=$(present 1 music .cid) plain=$(cid_of plain)
	touch "$(mnt 1)/pins/$plain.json"
	reply=$(unpin "$cid" "$plain")
	wait_for 20 has_versions 0 music 1 2
	keeps music a:song
	jq -e '.pinned == 0 and .unpinned == 2 and .retained == 1' <<<"$reply"
	[ ! -e "$(mnt 1)/pins/$plain.json" ]

	stage "Undo brings the folder back, although another pin of the change was pinned again"
	touch "$(mnt 1)/pins/$plain.json"
	undo "$(jq -r .change <<<"$reply")" | jq -e '.pinned == 1 and .skipped == 1'
	becomes music a:song
	jq -e '.expire_at < "0002"' "$(mnt 2)/pins/$cid.json"

	stage "a second Unpin removes the earlier version"
	unpin "$cid" | jq -e '.retained == 1'
	unpin "$cid" | jq -e '.unpinned == 1 and .retained == 0'
	[ ! -e "$(mnt 1)/pins/$cid.json" ]
}

@test "rm of a pin, batch and DELETE leave no earlier version of a folder" {
	local name
	for name in by-rm by-batch by-delete; do
		share "$name" "a:$name"
	done
	rm "$(mnt 1)/pins/$(present 1 by-rm .cid).json"
	echo "-$(present 1 by-batch .cid)" >"$(mnt 1)/batch"
	rest 1 "pins/$(present 1 by-delete .cid)" -X DELETE
	jq -se 'all(.name | startswith("by-") | not)' "$(mnt 1)/state/export"
}

@test "Undo says whose change it undoes" {
	command -v chromium >/dev/null || skip "chromium is not installed"
	edit_on_2 report two:theirs
	latest '.machine == "host2"'
	on 1 timeout $((90 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/../bats/lib/browse.py" http://127.0.0.1:9094 "$BATS_TEST_TMPDIR/chromium" <<-EOF
		open overview
		wait cell host2
		reach button Undo: Changed report, by host2
		press Enter
		wait Undone. The change was made by host2. What was deleted stays in the history in "Files".
		wait button Undo: Changed report, by the web page on this machine
		run echo '{"name":"<b>bold</b>"}' >$(mnt 2)/pins/$(cid_of bold).json
		reach button Undo: Added <b>bold</b>, by another machine
		press Enter
		wait Undone. The change was made by another machine.
	EOF
	becomes report one:draft
}

# unpin_many NAME: unpins the folder in a batch that is too large for one transaction, and checks what is left.
unpin_many() {
	local -a absent
	share "$1" "a:$1"
	mapfile -t absent < <(dump_lines 5000 absent | cids)
	unpin "$(present 1 "$1" .cid)" "${absent[@]}" | jq -e '.unpinned == 1 and .retained == 1 and .backup != null'
	restore_removed "$1"
	becomes "$1" "a:$1"
}

@test "Unpin of thousands of pins leaves an earlier version of a folder among them" {
	unpin_many archive
}

@test "the backup from before a mass removal on the page has a folder as a present version" {
	local -a all
	peers_remove 1 2 # The removals of other tests would belong to the same burst.
	ours_init 1 "$connect_soon"
	ours_init 2 "$connect_soon"
	peers_know 2 1
	ours_start 1
	ours_start 2
	wait_for 60 are_connected 1 2
	share site index.html:one
	dump_lines 50 filler | cids | rest 1 web/batch --data-binary @-
	mapfile -t all < <(cids <"$(mnt 1)/state/export")
	unpin "${all[@]}" | jq -e '.unpinned == 51 and .retained == 1'
	wait_for 20 grep -r '"name":"site"' "$(mnt 1)/backups"
	jq -se 'map(select(.name == "site")) | all(.metadata.replaced == null)' "$(mnt 1)"/backups/*
}

@test "in raft mode, Undo and Unpin leave an earlier version too" {
	peers_remove 1 2
	raft_init 1 "$connect_soon"
	raft_init 2 "$connect_soon"
	raft_cluster 2 1
	wait_for 60 are_connected 1 2
	edit_on_2 minutes two:work
	latest '.machine == "host2"'
	undo_latest | jq -e '.retained == 1'
	becomes minutes one:draft
	keeps minutes two:work
	unpin_many ledger
}
