#!/usr/bin/env bats
# Damaged blocks are found, reported and healed. Each test has new peers on two hosts with a real Kubo each.
# shellcheck disable=SC2154,SC2030,SC2031 # what the libraries and share_letter set
# bats file_tags=root,asan
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/healing

# shellcheck disable=SC2034 # for the libraries
members=(1 2)

setup_file() {
	journey_begin
	have_kubo || return 0
	timers disk_check=1s
	kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	D=$BATS_TEST_TMPDIR F1=$(files 1) F2=$(files 2) M2=$(mnt 2)
	holders_init
	for n in 1 2; do
		[ -e "$(repository "$n").pid" ] || host_kubo "$n"
	done
	rm -rf "$(repository 2)/blocks/.damaged"
}

teardown() {
	[ ! -e "$(repository 2).pid" ] || kill -CONT "$(<"$(repository 2).pid")"
	healing_log
}

# share_letter: stores the folder "office" with the file sub/letter, and sets $version, and $block to the first leaf of
# that file.
share_letter() {
	noise "$D/letter" 300000
	mkdir -p "$F1/office/sub"
	cp -p "$D/letter" "$F1/office/sub/"
	version=$(store office)
	await_copies "$version"
	block=$(kubo_on 1 "refs?arg=$version/sub/letter" | jq -rs '.[0].Ref')
}

# has_copies N COPIES CID: whether status/copies of host N has these numbers for the pin.
has_copies() {
	grep "^$2 $3" "$(mnt "$1")/status/copies"
}

# is_named N LINE...: whether status/damaged of host N has exactly these lines.
is_named() {
	diff <(printf '%s\n' "${@:2}" | sort) <(sort "$(mnt "$1")/status/damaged")
}

# is_healed: waits until host 2 has the block of share_letter, and counts the version.
is_healed() {
	wait_for 30 is_intact 2 "$block"
	wait_for 30 counts 2 "$version"
	wait_for 30 has_no_damage 2
}

@test "a read that meets a damaged block gets the right bytes, and heals the copy" {
	holders_start
	share_letter
	damage 2 flipped "$block"
	cmp "$D/letter" "$F2/office/sub/letter"
	is_intact 2 "$block"
	is_healed
	[ "$(find "$(repository 2)/blocks/.damaged" -type f | wc -l)" = 1 ]
}

@test "damage that no peer can heal is named, and its versions do not count until the other holder returns" {
	local unaffected older
	timers heal=1s
	holders_start
	put "$F1/office" note:first
	unaffected=$(store office)
	await_copies "$unaffected"
	share_letter
	older=$version
	put "$F1/office" note:second
	mv "$F1/office/sub" "$F1/office/moved"
	version=$(store office)
	await_copies "$version"
	wait_for 30 has_copies 1 2/2 "$version"

	stage "a read of the present version finds the damage while the other Kubo is stopped"
	kubo_end 1
	damage 2 truncated "$block"
	refused "Input/output error" sha256sum "$F2/office/moved/letter"
	wait_for 30 is_named 2 "$version $block moved/letter" "$older $block sub/letter"
	wait_for 10 status_is "$version" pin_error "$M2"
	wait_for 10 status_is "$older" pin_error "$M2"
	wait_for 30 counts 2 "$unaffected"
	grep -F 'damaged: moved/letter' "$M2/status/$version.json"
	grep -F 'status/damaged' "$M2/health/problems"
	run ! has_copies 2 2/2 "$version"
	wait_for 30 ipfs_on 2 repo gc # It works once the copies have their frames.
	[ "$(ipfs_on 2 --offline cat "$version/note")" = second ]

	stage "it heals without a person"
	host_kubo 1
	is_healed
	wait_for 30 counts 2 "$older"
	wait_for 60 has_copies 2 2/2 "$version"
}

# lose_letter: damages the block of share_letter on both hosts, and lets them find that.
lose_letter() {
	local n
	for n in 1 2; do
		damage "$n" flipped "$block"
	done
	scrub 1 2
	for n in 1 2; do
		wait_for 30 grep -F "$version $block sub/letter" "$(mnt "$n")/status/damaged"
		wait_for 30 has_copies "$n" 0/2 "$version"
	done
}

@test "writing the good file again heals all holders, also if the folder stays the same" {
	timers heal=1s
	holders_start
	share_letter

	stage "cp -p makes no new version"
	lose_letter
	cp -p "$D/letter" "$F1/office/sub/"
	[ "$(store office)" = "$version" ]
	is_healed
	await_copies "$version"

	stage "cp makes one, and the earlier version is healed too"
	lose_letter
	cp "$D/letter" "$F1/office/sub/"
	await_copies "$(store office)"
	is_healed
	await_copies "$version"
	wait_for 30 has_no_damage 1
}

@test "in a repository that pinfs has not created, it moves no file, collects no garbage, and names the command that heals" {
	local file command
	rm "$(repository 2)/created-by-pinfs"
	holders_start
	share_letter
	damage 2 flipped "$block"
	file=$(blocks file "$(repository 2)" "$block")
	cp "$file" "$D/bad"
	scrub 2
	wait_for 30 is_named 2 "$version $block sub/letter"
	wait_for 30 has_copies 1 1/2 "$version"
	refused "Input/output error" sha256sum "$F2/office/sub/letter"
	run ! cp <(echo 1) "$M2/ipfs/gc"
	why_says "Kubo has damaged blocks" "$M2"
	cmp "$D/bad" "$file"
	[ ! -e "$(repository 2)/blocks/.damaged" ]

	# shellcheck disable=SC2016 # the backticks are text
	read -ra command < <(sed -n 's/^damaged blocks.*run `ipfs \([^`]*\)`.*/\1/p' "$M2/health/problems")
	ipfs_on 2 "${command[@]}"
	is_healed
	cmp "$D/letter" "$F2/office/sub/letter"
	cp <(echo 1) "$M2/ipfs/gc"
}

has_scrubbed() {
	[ "$(scrub_value 2 bytes)" -ge "$1" ]
}

@test "a scrub continues after a restart of pinfs, also inside a pin" {
	local first second last began before
	holders_start
	noise "$D/first" 3000000
	noise "$D/second/film" 3000000
	noise "$D/second/last" 100
	first=$(ipfs_on 1 add -Q --pin=false "$D/first")
	second=$(ipfs_on 1 add -rQ --pin=false "$D/second")
	last=$(block_at "$second/last")
	touch "$M2/pins/$first.json" "$M2/pins/$second.json"
	await_copies "$first" "$second"

	stage "the scrub waits at its last block, which it has to get from a suspended Kubo"
	damage 2 missing "$last"
	kill -STOP "$(<"$(repository 2).pid")"
	echo 1 >"$M2/ipfs/scrub"
	wait_for 30 has_scrubbed 6000000
	began=$(scrub_value 2 began)
	pinfs_stop "$M2"
	kill -CONT "$(<"$(repository 2).pid")"
	run ! is_intact 2 "$last"

	stage "after the restart, it reads only the rest"
	before=$(kubo_read 2)
	holder_start 2
	wait_for 60 scrub_has_ended 2
	is_intact 2 "$last"
	[ "$(scrub_value 2 began)" = "$began" ]
	[ "$(scrub_value 2 pins)" = 2 ]
	has_read_less 2 "$before" 1500000
}

# hidden_kubo: starts the Kubo of host 2 as in a container, with its repository at a path that is empty for pinfs.
hidden_kubo() {
	mkdir "$D/container"
	# shellcheck disable=SC2016 # for the inner shell
	IPFS_PATH=$D/container IPFS_TELEMETRY=off become 2 unshare --mount sh -c 'mount --bind "$1" "$IPFS_PATH" && exec "$2" daemon' - \
		"$(repository 2)" "$peers_bin/ipfs" >>"$(repository 2).log" 2>&1 3>&- &
	echo $! >"$(repository 2).pid"
	wait_for 30 kubo_on 2 id
}

@test "with heal_with_repo_verify, a Kubo that pinfs reaches only by RPC is healed, and the bad bytes are saved" {
	kubo_end 2
	hidden_kubo
	config_set "$(cfg 2)" '.ipfs_connector.ipfshttp.heal_with_repo_verify = true'
	holder_start 1
	ours_start 2
	share_letter
	damage 2 flipped "$block"
	cp "$(blocks file "$(repository 2)" "$block")" "$D/bad"
	scrub 2
	is_healed
	cmp "$D/bad" "$(cfg 2)/lmdb/damaged-blocks/$block"
	[ ! -e "$(repository 2)/blocks/.damaged" ]
	cmp "$D/letter" "$F2/office/sub/letter"
	kubo_end 2
}
