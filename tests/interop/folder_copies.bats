#!/usr/bin/env bats
# Writing to status/copies. Each test has new peers on two hosts with a real Kubo each.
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
	host_plug 2
	peers_remove 1 2
	ours_init 1 "$connect_soon"
	ours_init 2 "$connect_soon"
	peers_know 2 1
}

# set_copies N TEXT: writes the text, with its escapes, to status/copies of host N.
set_copies() {
	printf '%b' "$2" | cat >"$(mnt "$1")/status/copies"
}

# is_refused N TEXT ERROR REASON
is_refused() {
	run ! set_copies "$1" "$2"
	[[ $output == *"$3"* ]]
	grep -F "$4" "$(mnt "$1")/why"
}

# has_copies N COPIES NAME: whether status/copies of host N has these numbers for the name.
has_copies() {
	grep -x "$2 [a-z0-9]* $3" "$(mnt "$1")/status/copies"
}

# has_factors N NUMBER NAME: whether the only present pin of the name has these replication factors on host N.
has_factors() {
	[ "$(present "$1" "$3" '[.replication_factor_min, .replication_factor_max]')" = "[$2,$2]" ]
}

has_default() {
	jq -e ".default_copies == $2" "$(mnt "$1")/status/summary"
}

# is_in_kubos COUNT CID: whether that many Kubo nodes pin the CID.
is_in_kubos() {
	[ "$({
		kubo_pins 1 "$2" || true
		kubo_pins 2 "$2" || true
	} | grep -c recursive)" = "$1" ]
}

@test "a number and a name set the copies of a folder, and later versions keep them" {
	local cid
	ours_start 1
	ours_start 2
	share photos a:1
	share "my site" a:2
	cid=$(present 1 photos .cid)
	wait_for 20 test -s "$(mnt 1)/health/metrics/freespace.json"
	echo 1 photos >"$(mnt 1)/status/copies"
	wait_for 30 has_copies 2 1/1 photos
	wait_for 60 jq -se 'any(.recorded == 1)' "$(mnt 1)/status/summary" "$(mnt 2)/status/summary"
	is_in_kubos 2 "$cid"
	echo 1 | tee "$(mnt 1)/ipfs/gc" "$(mnt 2)/ipfs/gc"
	is_in_kubos 1 "$cid"
	change 2 photos b:2
	wait_for 30 holds "$(files 1)/photos" a:1 b:2
	has_factors 1 1 photos

	stage "several lines from Windows"
	set_copies 2 '\xef\xbb\xbfall photos\r\n2 my site\r\n'
	wait_for 30 has_copies 1 2/2 photos
	wait_for 30 has_factors 1 -1 photos
	has_factors 1 2 "my site"
	wait_for 30 has_copies 1 2/2 "my site"
	jq -se 'any(.op == "copies" and .name == "my site" and .copies == 2 and .program == "cat")' "$(mnt 2)/audit"

	stage "refused lines change nothing"
	is_refused 1 '1 photos\n3 my site\n' "No space" "files/my site cannot have 3 copies: 2 of the peers"
	is_refused 1 '1 photos\n1 potos\n' "No such file" "files/potos does not exist"
	is_refused 1 '0 photos\n' "Invalid argument" "at least 1"
	cp "$(mnt 1)/status/copies" "$BATS_TEST_TMPDIR/copies"
	run ! cp "$BATS_TEST_TMPDIR/copies" "$(mnt 1)/status/copies"
	[[ $output == *"Permission denied"* ]]
	[ "$(wc -l <"$(mnt 1)/status/copies")" = 2 ]
	cp "$(mnt 1)/status/copies" "$BATS_TEST_TMPDIR/again"
	cmp "$BATS_TEST_TMPDIR"/{copies,again}
	has_factors 1 -1 photos
}

@test "a number alone is the default for new folders on all members, and a folder that is not stored yet takes its own" {
	timers files_quiet=1h
	ours_start 1
	echo 2 >"$(mnt 1)/status/copies"
	change 1 early a:1
	has_copies 1 1/2 early
	put "$(files 1)/unstored" a:2
	printf '1 unstored' >"$(mnt 1)/status/copies"
	pinfs_kill9 "$(mnt 1)"
	ours_start 1
	sync "$(files 1)/"
	has_factors 1 1 unstored

	stage "a newcomer takes the default of the cluster, although its own is later"
	mv "$(cfg 2)/peerstore" "$BATS_TEST_TMPDIR/"
	ours_start 2
	echo 1 >"$(mnt 2)/status/copies"
	peer_address 1 >"$(mnt 2)/peers/add"
	wait_for 30 has_default 2 2
	has_default 1 2
	change 2 late a:3
	has_factors 2 2 late
	wait_for 30 grep -F peers/repin "$(mnt 1)/health/problems"
	echo 1 >"$(mnt 1)/peers/repin"
	wait_for 60 has_copies 1 2/2 early

	stage "the latest default counts"
	echo all >"$(mnt 2)/status/copies"
	wait_for 30 has_default 1 -1
}

@test "the number stays if another member has changed the folder meanwhile" {
	ours_start 1
	ours_start 2
	share photos a:1
	host_unplug 2
	echo 1 photos >"$(mnt 1)/status/copies"
	change 2 photos b:2
	change 2 photos c:3
	host_plug 2
	wait_for 90 holds "$(files 1)/photos" a:1 b:2 c:3
	wait_for 30 has_factors 1 1 photos
	wait_for 30 has_factors 2 1 photos
}

@test "a follower refuses a number of copies" {
	config_set "$(cfg 1)" '.cluster.follower_mode = true'
	ours_start 1
	is_refused 1 '2\n' "Read-only file system" "follower mode"
	has_default 1 null
}

@test "a choice follows a rename, and a folder with a number waits for a taker" {
	ours_start 1
	ours_start 2
	share photos a:1
	wait_for 20 set_copies 1 '2 photos\n'
	wait_for 30 has_factors 2 2 photos
	# With all 256 choices in use, the old name gives its place to the new one.
	seq -f 'no unused%g' 255 >"$(mnt 2)/status/keep"
	echo no photos >"$(mnt 2)/status/keep"
	wait_for 30 grep -F 'echo all photos > status/copies' "$(mnt 2)/health/problems"
	cp -r "$(mnt 1)/files/photos" "$(mnt 1)/files/copy"
	mv "$(mnt 1)/files/photos" "$(mnt 1)/files/pictures"
	wait_for 30 grep -x 'no pictures' "$(mnt 2)/status/keep"
	wait_for 30 has_copies 1 2/2 copy
	[ "$(grep -v -e unused -e '^#' "$(mnt 2)/status/keep")" = 'no pictures' ]
	has_factors 2 2 pictures
	echo 1 pictures >"$(mnt 2)/status/copies"
	wait_for 30 has_copies 2 1/1 pictures
	kubo_pins 1 "$(present 2 pictures .cid)"
}
