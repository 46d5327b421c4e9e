#!/usr/bin/env bats
# What the web page does with two machines, in Chromium: conflicts, choices and "Add a machine". Screenshots are in the folder
# $PINFS_SHOTS, if that is set.
# shellcheck disable=SC2154 # The libraries set these variables.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	! have_kubo || kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	command -v chromium >/dev/null || skip "chromium is not installed"
	peers_remove 1 2
	ours_init 1 "$connect_soon"
	ours_start 1 -o allow_other
	D=$BATS_TEST_TMPDIR
}

# browse [USER]: runs the commands on standard input in Chromium on machine 1 (see browse.py).
browse() {
	local -a becoming=()
	local profile=$D/chromium
	if [ $# -gt 0 ]; then
		becoming "$1"
		profile=$(home_of "$1")/chromium
	fi
	on 1 "${becoming[@]}" timeout $((90 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/../bats/lib/browse.py" http://127.0.0.1:9094 "$profile"
}

@test "Add a machine shows the invitation, and the new peer when it arrives" {
	# shellcheck disable=SC2094 # it waits for the output
	{
		printf '%s\n' "open overview" "wait Nothing is stored yet" "click button Add a machine" "wait can read and change all files" "press Escape" \
			"open machines" "wait rowheader host1" "click button Add a machine" "wait The new machine will appear here" \
			"click button Copy the command" "wait Copied the command." "shots invitation" tree address
		wait_for 30 grep -x '#machines' "$D/shown"
		CLUSTER_PEERNAME=laptop ours_start 2 --join "$(sed -n 's/^StaticText .*--join //p' "$D/shown")" >"$D/start" 2>&1
		printf '%s\n' "wait has joined the cluster." "shots joined" "press Escape" "click button Details of laptop" "wait all others" "shots machine"
	} | browse >"$D/shown"
	[ "$(rest 1 web/peers | jq length)" = 2 ]
}

@test "another user gets the reason in place of the invitation, and cannot change files" {
	accounts_there || skip "there is only one user"
	change 1 site index.html:one secret.txt:secret
	chmod 600 "$(files 1)/site/secret.txt"
	browse user <<-EOF
		open machines
		click button Add a machine
		wait The invitation cannot be shown.
		gone --join
		open files?path=site
		wait link index.html
		wait no permission
		gone link secret.txt
		gone button Upload
		gone checkbox
	EOF
}

@test "a conflict is listed in the overview with both files, and Keep this one resolves it" {
	local copy before
	ours_init 2 "$connect_soon"
	peers_know 2 1
	ours_start 2
	wait_for 60 are_connected 1 2
	share family letters/anna.txt:old list.txt:old
	pinfs_stop "$(mnt 2)"
	change 1 family "letters/anna.txt:from 1" "list.txt:from 1"
	pinfs_stop "$(mnt 1)"
	ours_start 2
	change 2 family "letters/anna.txt:from 2" "list.txt:from 2"
	peers_know 1 2
	ours_start 1
	wait_for 60 grep -q list.conflict "$(mnt 1)/status/conflicts"
	wait_for 60 is_settled family 1 2
	copy=$(cat "$(files 1)"/family/letters/anna.conflict-*)
	mapfile -t before < <(lines_in "$(files 1)/family" | grep -v list.conflict)
	browse <<-EOF
		open files
		wait cell here and on host2
		gone of 2
		wait There are 2 conflicts here
		click link family
		wait conflict copy
		wait link Show the conflicts
		shots conflict-hint
		click link Show the conflicts
		wait link anna.txt
		wait by host
		shots conflicts
		follow link anna.conflict-host
		wait StaticText $copy
		back
		wait Your files are safe
		reach button Keep this one: list.txt
		press Enter
		wait Kept list.txt, and deleted its conflict copy.
		gone link list.conflict-host
		reach button Keep this one: anna.conflict-host
		press Enter
		wait Kept the conflict copy, which is now anna.txt.
		gone heading Conflicts
		run cd $(files 1)/family; grep -rx '$copy' letters/anna.txt; test "\$(find . -type f | wc -l)" = 2
		click button Undo
		wait The change was undone.
		open files?path=family
		click button History
		wait cell host1
	EOF
	becomes family "${before[@]}"
}

@test "copies of folders, their number of copies and a rewind reach the other machine" {
	local time
	ours_init 2 "$connect_soon"
	peers_know 2 1
	ours_start 2
	wait_for 60 are_connected 1 2
	share family letters/anna.txt:old
	change 2 family letters/bob.txt:old
	becomes family letters/{anna,bob}.txt:old
	wait_for 60 is_settled family 1 2
	wait_for 60 grep -q '^2/2 .* family' "$(mnt 1)/status/copies"
	time=$(moment %FT%T)
	rest 1 'web/files/copy?path=family&to=second' -X POST
	rest 1 'web/files/copy?path=family/letters&to=family/more' -X POST
	becomes second letters/{anna,bob}.txt:old
	change 2 second letters/anna.txt:new
	becomes second letters/anna.txt:new letters/bob.txt:old
	becomes family {letters,more}/{anna,bob}.txt:old
	rest 1 'web/files/copies?path=second&copies=1' -X POST
	wait_for 60 grep -q '/1 .* second' "$(mnt 2)/status/copies"
	rest 1 web/files/rewind/times |
		jq -e '[.times[].folders[] | select(.name == "family") | [.change, .machine]][-2:] == [["changed", "host2"], ["added", "host1"]]'
	rest 1 "web/files/rewind?time=$time" -X POST
	becomes family letters/{anna,bob}.txt:old
	wait_for 60 test ! -e "$(files 2)/second"
}

@test "the menu of a row chooses whether this machine keeps a folder, and asks before only one would" {
	ours_init 2 "$connect_soon"
	peers_know 2 1
	ours_start 2
	wait_for 60 are_connected 1 2
	share '<b>photos' a:1
	head -c 2MB /dev/urandom >"$(files 1)/<b>photos/film" # The page offers to free no smaller folder.
	sync "$(files 1)/<b>photos"
	wait_for 30 grep -q '^2/2 .* <b>photos' "$(mnt 1)/status/copies"
	share documents a:2
	echo no documents >"$(mnt 2)/status/keep"
	wait_for 30 grep -q '^1/1 .* documents' "$(mnt 1)/status/copies"
	browse <<-EOF
		open files
		wait button here and on host2
		shots choice
		click button Actions for documents
		click menuitem Do not keep on this machine
		wait documents stays here, because no other machine would keep it.
		shots choice-refused
		reach button Actions for <b>photos
		press Enter
		reach menuitem Do not keep on this machine
		press Enter
		wait Only host2 would keep <b>photos.
		shots choice-question
		run test ! -s $(mnt 1)/status/keep
		click button Do not keep it here
		wait button on host2
		focused button Actions for <b>photos
		run grep -x 'no <b>photos' $(mnt 1)/status/keep
		poll test ! -s $(mnt 1)/status/files
		gone handing over
		shots choice-made
		click button on host2
		wait button Free up space
		shots choice-holders
		click button Free up space
		click button Delete unused content
		wait heading Delete unused content?
		wait former copies or purged versions of <b>photos
		shots choice-collect
		click button Delete unused content
		wait unused block
		open files
		click button on host2
		wait button Always keep here
		gone button Free up space
		press Escape
		open overview
		wait It keeps 1 of 2 folders.
		wait No second machine keeps
		shots choice-overview
		open files
		screen 360x640
		wait button on host2
		check document.documentElement.scrollWidth <= innerWidth
		click button Actions for <b>photos
		click menuitem Keep on this machine
		click button here and on host2
		wait You have chosen to always keep it here.
		click button Forget the choice
		poll test ! -s $(mnt 1)/status/keep
		reload
		click button here and on host2
		wait keeps it only by default
		shots choice-default
		click button Always keep here
		wait This machine will always keep
		run grep -x 'yes <b>photos' $(mnt 1)/status/keep
	EOF

	stage "a folder that nobody wants is a problem with a button"
	echo 'no 50%' | tee "$(mnt 1)/status/keep" >"$(mnt 2)/status/keep"
	change 1 50% a:3
	browse <<-EOF
		open overview
		wait No machine is meant to keep 50%
		shots choice-problem
		click button Keep it on this machine
		gone No machine is meant to keep
		run grep -x 'yes 50%' $(mnt 1)/status/keep
	EOF

	stage "another user is told who can free the space"
	wait_for 60 fails grep photos "$(mnt 1)/status/files"
	echo 'no <b>photos' >"$(mnt 1)/status/keep"
	wait_for 60 fails grep photos "$(mnt 1)/status/files"
	browse other <<-EOF
		open files
		click button on host2
		wait as the user who runs pinfs
		gone button Free up space
	EOF

	stage "a folder that was given up does not look lost while its holders are offline"
	rest 1 'ipfs/gc?local=true' -X POST
	pinfs_stop "$(mnt 2)"
	browse <<-EOF
		open files
		wait button on host2 (offline)
		wait kept elsewhere
		gone 0 of 1
		shots choice-offline
	EOF
}
