#!/usr/bin/env bats
# A cluster in the middle of an upgrade from the release that tests/peers/latest-release names. With two hosts, host 1 runs
# this build, and host 2 the release. Each host has a real Kubo.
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
	skip_without_release
	host_plug 2
	peers_remove 1 2
}

# start_both [FILTER]: starts the release on host 2, and this build with that filter for its configuration.
start_both() {
	ours_init 1 "$connect_soon | ${1:-.}"
	PINFS=$(release_program) ours_init 2 "$connect_soon"
	peers_know 2 1
	ours_start 1
	PINFS=$(release_program) ours_start 2
	wait_for 60 are_connected 1 2
}

# pins_reach_both: a pin that one host adds reaches the other one, which removes it.
pins_reach_both() {
	local n cid
	for n in 1 2; do
		cid=$(kubo_add "$n" "$BATS_TEST_NAME $n")
		echo "{\"name\":\"from $n\"}" >"$(mnt "$n")/pins/$cid.json"
		wait_for 60 status_is "$cid" pinned "$(mnt $((3 - n)))"
		wait_for 30 agree 1 2
		rm "$(mnt $((3 - n)))/pins/$cid.json"
		wait_for 30 fails ours_has "$n" "$cid"
	done
}

@test "this build and the latest release share pins and merge a folder, which stays after the upgrade" {
	start_both
	share team plan:old
	pins_reach_both

	stage "both hosts change the folder while they are apart"
	host_unplug 2
	change 1 team plan:new
	change 2 team notes:2
	host_plug 2
	becomes team plan:new notes:2

	stage "host 2 is upgraded"
	pinfs_stop "$(mnt 2)"
	ours_start 2
	becomes team plan:new notes:2
	change 2 team notes:upgraded
	becomes team plan:new notes:upgraded
}

@test "the latest release reads and merges a folder that has forgotten actors" {
	start_both '.fuse.merge = false' # so that only the release merges
	share team plan:old
	change 2 team plan:stamped
	becomes team plan:stamped
	fill_actors team
	change 1 team forgets:1
	becomes team plan:stamped forgets:1
	[ "$(actors_of 2 team | wc -l)" = 128 ]
	host_unplug 2
	change 1 team plan:new
	change 2 team notes:2
	host_plug 2
	becomes team plan:new forgets:1 notes:2
}

@test "a removed peer of this build hands over to the latest release" {
	start_both
	share team plan:old
	peer_id 1 >"$(mnt 1)/peers/remove"
	wait_for 60 jq -e .handed_over "$(mnt 1)/status/summary"
}

@test "the latest release joins a raft cluster of this build, and both change pins" {
	skip_without_raft
	raft_init 1 "$connect_soon"
	raft_found 1
	PINFS=$(release_program) raft_init 2 "$connect_soon"
	PINFS=$(release_program) raft_join 2 1
	wait_for 30 are_ready 1 2
	wait_for 60 are_connected 1 2
	pins_reach_both
}

# write_to PATH TEXT [CONVERSION]: writes a line. Unlike a redirection, dd reports the errors of fsync and close.
write_to() {
	timeout $((60 * PINFS_SLOW)) dd of="$1" status=none ${3:+"conv=$3"} <<<"$2"
}

# keep_writing N: until the file $D/stop exists, adds pins and files on host N, also while its peer stops and starts.
# Each acknowledged write gets a line in $D/pinsN or $D/filesN. Every other file is stored at once.
keep_writing() {
	local i name cid at
	trap - DEBUG # bats would record a stack trace for each command
	at=$(mnt "$1")
	for ((i = 1; ; i++)); do
		[ ! -e "$D/stop" ] || return 0
		name=host$1-$i
		cid=$(kubo_add "$1" "$name")
		! write_to "$at/pins/$cid.json" "{\"name\":\"$name\"}" || echo "$cid $name" >>"$D/pins$1"
		! write_to "$at/files/team/$name" "text of $name" fsync || echo "$name:text of $name" >>"$D/files$1"
		((i % 2)) || timeout $((60 * PINFS_SLOW)) sync "$at/files/team" || true
		poll_pause 0.5
	done
}

# has_lines COUNT FILE
has_lines() {
	[ "$(wc -l <"$2")" -ge "$1" ]
}

# await_writes N...: waits until these hosts have acknowledged further pins and files, and show those of each other.
await_writes() {
	local n other log cid file
	local -A before
	for n; do
		for log in pins files; do
			before[$log$n]=$(wc -l <"$D/$log$n")
		done
	done
	for log in "${!before[@]}"; do
		wait_for 60 has_lines $((${before[$log]} + 2)) "$D/$log"
	done
	for n; do
		cid=$(tail -n 1 "$D/pins$n") file=$(tail -n 1 "$D/files$n")
		for other; do
			wait_for 60 ours_has "$other" "${cid% *}"
			wait_for 60 test -e "$(files "$other")/team/${file%:*}"
		done
	done
}

# has_all_writes N: whether host N has each acknowledged write, with its content in its own Kubo. Prints what it lacks.
has_all_writes() {
	local cid copy=$D/team$1
	! sort "$D"/pins? | comm -23 - <(jq -r '"\(.cid) \(.name)"' "$(mnt "$1")/state/export" | sort) | grep . || return
	! sort "$D"/files? | comm -23 - <(lines_in "$(files "$1")/team") | grep . || return
	kubo_on "$1" 'pin/ls?type=recursive' >"$D/pinned" || return
	while read -r cid _; do
		grep -qF "$cid" "$D/pinned" || { echo "$cid is not pinned" && return 1; }
	done < <(cat "$D"/pins?)
	rm -rf "$copy"
	ipfs_on "$1" --offline get -o "$copy" "$(present "$1" team .cid)" && diff -r "$copy" "$(files "$1")/team"
}

@test "three peers of the latest release are upgraded one by one under writes, and lose nothing" {
	local n running
	local -a writers=()
	members=(1 2 3) D=$BATS_TEST_TMPDIR
	kubo_hosts 3
	for n in "${members[@]}"; do
		PINFS=$(release_program) ours_init "$n" "$connect_soon"
		[ "$n" = 1 ] || peers_know "$n" 1
		PINFS=$(release_program) ours_start "$n"
	done
	wait_for 60 are_connected 1 2 3
	share team plan:old
	for n in "${members[@]}"; do
		touch "$D/pins$n" "$D/files$n"
		keep_writing "$n" >"$BATS_FILE_TMPDIR/writer$n.log" 2>&1 3>&- &
		writers+=($!)
		echo $! >"$BATS_FILE_TMPDIR/writer$n.pid"
	done
	await_writes 1 2 3

	for n in "${members[@]}"; do
		stage "host $n is stopped, and the other hosts continue"
		pinfs_stop "$(mnt "$n")"
		read -ra running <<<"${members[*]/$n/}"
		await_writes "${running[@]}"

		stage "host $n starts with this build"
		ours_start "$n"
		await_writes 1 2 3
	done

	stage "each host has all acknowledged writes"
	touch "$D/stop"
	wait "${writers[@]}"
	rm "$BATS_FILE_TMPDIR"/writer?.pid
	for n in "${members[@]}"; do
		timeout $((60 * PINFS_SLOW)) sync "$(files "$n")/team"
	done
	wait_for 120 is_settled team 1 2 3
	for n in "${members[@]}"; do
		wait_for 60 has_all_writes "$n" || has_all_writes "$n"
		[ "$(<"$(files "$n")/team/plan")" = old ]
		[ ! -s "$(mnt "$n")/status/conflicts" ]
	done
}
