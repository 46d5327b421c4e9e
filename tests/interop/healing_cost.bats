#!/usr/bin/env bats
# What a copy costs its holder, and what a garbage collection delays. Each test has new peers on two hosts with a real
# Kubo each.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/healing

# shellcheck disable=SC2034 # for the libraries
members=(1 2)

LARGE=8000000 # the bytes of the files that do not change
LITTLE=1000000

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	D=$BATS_TEST_TMPDIR F1=$(files 1) M1=$(mnt 1) M2=$(mnt 2)
	holders_init
}

teardown() {
	[ -z "${endless:-}" ] || stop_pid "$endless"
	on 1 tc qdisc del dev eth0 root 2>/dev/null || true
	healing_log
}

# edit COUNT: stores that many versions of the folder "home", and appends their CIDs to $versions.
edit() {
	local i
	for ((i = 0; i < $1; i++)); do
		echo "${#versions[@]}" >"$F1/home/photos/index"
		versions+=("$(store home)")
	done
}

# costs_little: stores the changes of "home", and checks that neither holder has read much since $before was set.
costs_little() {
	local n
	versions+=("$(store home)")
	await_copies "${versions[-1]}"
	for n in 1 2; do
		has_read_less "$n" "${before[n]}" "$LITTLE"
		before[n]=$(bytes_read "$n")
	done
}

@test "a holder reads only what has changed, and shared blocks once when it joins or scrubs" {
	local versions=() before=() unique

	stage "it joins when the folder has 20 versions"
	holder_start 1
	noise "$F1/home/photos/2025/film" "$LARGE"
	edit 20
	before[2]=$(kubo_read 2)
	holder_start 2
	await_copies "${versions[@]}"
	# Kubo receives the blocks, and pinfs hashes their files.
	has_read_less 2 "${before[2]}" $((LARGE * 5 / 2))

	stage "a new file, and an edit in a sibling folder"
	before=([1]=$(bytes_read 1) [2]=$(bytes_read 2))
	put "$F1/home" letter:new photos/index:edited
	costs_little

	stage "a move"
	mkdir "$F1/home/archive"
	mv "$F1/home/photos/2025" "$F1/home/archive/old"
	costs_little

	stage "20 missed edits"
	pinfs_stop "$M2"
	edit 20
	before[2]=$(kubo_read 2)
	holder_start 2
	await_copies "${versions[@]}"
	has_read_less 2 "${before[2]}" $((LITTLE * 3 / 2)) # This includes what pinfs and the sanitizers read at the start.

	stage "a scrub of all versions"
	unique=$(tree_of "${versions[@]}" | blocks size "$(repository 2)")
	before[2]=$(bytes_read 2)
	scrub 2
	has_read_less 2 "${before[2]}" $((unique * 11 / 10))
	[ "$(scrub_value 2 pins)" = "${#versions[@]}" ]
	[ "$(scrub_value 2 bytes)" -ge "$unique" ]

	stage "a move to another top-level name"
	before=([1]=$(bytes_read 1) [2]=$(bytes_read 2))
	mkdir "$F1/attic"
	mv "$F1/home/archive/old" "$F1/attic/"
	await_copies "$(store attic)"
	costs_little
}

# checked_bytes N: prints the bytes that the checks on host N have hashed since its start.
checked_bytes() {
	sed -n 's/^pinfs_checked_bytes_total //p' "$(mnt "$1")/health/pinfs.prom"
}

scrub_has_read() {
	[ "$(scrub_value 1 bytes)" -ge "$1" ]
}

@test "a scrub reads the blocks that ordinary pins share once, also if its limit makes it outlast a restart" {
	local i releases=() unique before
	noise "$D/site/log" $((3 * LARGE))
	for i in 0 1 2 3; do # The files share only their leaves, and not even the version of their CIDs.
		echo "$i" >>"$D/site/log"
		releases+=("$(ipfs_on 1 add -rQ --pin=false --raw-leaves=false --cid-version=$((i % 2)) "$D/site")")
	done
	unique=$((3 * LARGE))
	CLUSTER_STATELESS_SCRUBBYTESPERSECOND=10000 holder_start 1
	printf '%s\n' "${releases[@]}" >"$M1/batch"
	wait_for 60 counts 1 "${releases[@]}"

	stage "a fast scrub has no limit"
	before=$(bytes_read 1)
	scrub 1
	has_read_less 1 "$before" $((unique * 11 / 10))

	stage "the limit makes the other one rest"
	echo 1 >"$M1/ipfs/scrub"
	wait_for 30 scrub_has_read "$LITTLE"
	before=$(scrub_value 1 bytes)
	[ "$before" -lt "$unique" ]
	pinfs_stop "$M1"
	holder_start 1
	wait_for 60 scrub_has_ended 1
	[ "$(scrub_value 1 pins)" = 4 ]
	scrub_has_read "$unique"
	[ $((before + $(checked_bytes 1))) -lt $((unique * 11 / 10)) ]
}

@test "a holder behind a slow link reads little more than the new files, however many versions are on their way" {
	local i versions=() before
	holders_start
	put "$F1/photos" readme:first
	await_copies "$(store photos)"
	before=$(bytes_read 2)
	on 1 tc qdisc add dev eth0 root tbf rate 1mbit burst 32kb latency 100ms || skip "the speed of a link cannot be limited here"
	for i in $(seq 16); do
		noise "$F1/photos/$i.jpg" "$LITTLE"
		versions+=("$(store photos)")
	done
	on 1 tc qdisc del dev eth0 root
	await_copies "${versions[@]}"
	# The present version does not wait for the check of an earlier one, so two checks can overlap.
	checked_bytes 2
	[ "$(checked_bytes 2)" -lt $((2 * 16 * LITTLE)) ]
	has_read_less 2 "$before" $((4 * 16 * LITTLE))
}

# bats test_tags=extended
@test "cp and sync of a file that is stored in several versions check it once" {
	local bytes=200000000
	holder_start 1
	put "$F1/films" readme:first
	sync "$F1/films"
	noise "$D/film" "$bytes"
	cp "$D/film" "$F1/films/"
	sync "$F1/films"
	checked_bytes 1
	[ "$(checked_bytes 1)" -ge "$bytes" ]
	[ "$(checked_bytes 1)" -lt $((bytes * 11 / 10)) ]
}

@test "Kubo pins a tree without reading it, so an ordinary pin with pin_update costs only its change, also as CIDv0" {
	local cid_version old new before
	holders_start
	for cid_version in 0 1; do
		noise "$D/$cid_version/sub/film" $((LARGE / 2))
		old=$(ipfs_on 1 add -rQ --pin=false --raw-leaves=false --cid-version="$cid_version" "$D/$cid_version")
		touch "$M1/pins/$old.json"
		await_copies "$old"
		mv "$D/$cid_version/sub" "$D/$cid_version/renamed"
		put "$D/$cid_version" a:new renamed/b:new
		new=$(ipfs_on 1 add -rQ --pin=false --raw-leaves=false --cid-version="$cid_version" "$D/$cid_version")
		before=$(bytes_read 2)
		echo "{\"pin_update\":\"$old\"}" >"$M1/pins/$new.json"
		await_copies "$new"
		has_read_less 2 "$before" "$LITTLE"
		kubo_on 2 'pin/ls?type=recursive' | grep -F "\"$new\""
		tree_of "$new" | blocks check "$(repository 2)"
	done
}

# is_locked: whether the Kubo of host 1 does not answer a change of pins; otherwise it refuses this one.
is_locked() {
	local status=0
	kubo_on 1 'pin/update?arg=bafkqaaa&arg=bafkqaaa' -m 1 || status=$?
	[ "$status" = 28 ]
}

@test "while a collection on the writer is blocked, another holder stores the changes, and health/problems names the collection" {
	local root version
	timers files_gc=1s
	holders_start
	put "$F1/notes" today:one
	await_copies "$(store notes)"

	stage "the collection waits for another program, which pins content that nobody has"
	root=$(jq -n --arg cid "$(cid_of "which nobody has")" '{link: {"/": $cid}}' | kubo_on 1 dag/put -F file=@- | jq -r '.Cid."/"')
	become 1 curl -sN -X POST "http://127.0.0.1:5001/api/v0/pin/add?arg=$root&progress=true" >"$D/progress" 3>&- &
	endless=$!
	wait_for 10 grep Progress "$D/progress"
	echo 1 >"$M1/ipfs/gc"
	wait_for 20 is_locked

	stage "sync returns"
	put "$F1/notes" today:two
	timeout $((10 * PINFS_SLOW)) sync "$F1/notes"
	version=$(<"$F1/notes~stored")
	counts 2 "$version"
	wait_for 20 grep "Kubo has been collecting garbage" "$M1/health/problems"
	is_locked

	stage "afterwards, the writer has a whole copy too"
	stop_pid "$endless"
	wait_for 60 counts 1 "$version"
	tree_of "$version" | blocks check "$(repository 1)"
	wait_for 10 fails grep garbage "$M1/health/problems"
}

@test "a collection that a user starts does not wait for a long fetch, which continues afterwards" {
	local cid garbage first
	holders_start
	noise "$D/film" "$LARGE"
	cid=$(ipfs_on 1 add -Q --pin=false --chunker=size-16384 "$D/film")
	first=$(ipfs_on 1 refs "$cid" | sed -n 1p)
	garbage=$(blocks file "$(repository 2)" "$(kubo_add 2 "$BATS_TEST_NAME")")
	[ -e "$garbage" ]
	on 1 tc qdisc add dev eth0 root tbf rate 400kbit burst 64kbit latency 400ms || skip "the speed of a link cannot be limited here"
	touch "$M2/pins/$cid.json"
	wait_for 30 is_intact 2 "$first"
	echo 1 >"$M2/ipfs/gc"
	wait_for 10 test ! -e "$garbage"
	run ! counts 2 "$cid"
	on 1 tc qdisc del dev eth0 root
	wait_for 60 counts 2 "$cid"
	tree_of "$cid" | blocks check "$(repository 2)"
}
