#!/usr/bin/env bats
# bats file_tags=asan,tsan
# The count of what fills the disk, with a real Kubo: pinfs-tree(7), "ipfs/".
load lib/common
load lib/http

setup_file() {
	journey_begin
	timers count_changes=1h
	export IPFS_PATH=$BATS_FILE_TMPDIR/kubo
	have_kubo || return 0
	kubo_start
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

setup() {
	skip_without_kubo
	cd "$BATS_TEST_TMPDIR" || return
}

ipfs() {
	"$peers_bin/ipfs" "$@"
}

count() {
	echo count >"$M/ipfs/space"
}

# column NUMBER NAME [FILE]: prints that column of the row with this folder or CID.
column() {
	awk -v column="$1" -v name="$2" '!/^#/ && $5 == name { print $column }' "$M/ipfs/${3:-space}"
}

block_bytes() {
	find "$IPFS_PATH/blocks" -name '*.data' -printf '%s\n' | awk '{ sum += $1 } END { printf "%d", sum }'
}

# pin CID [DOCUMENT]: pins it, and waits for Kubo.
pin() {
	echo "${2:-"{}"}" >"$M/pins/$1.json"
	wait_for 30 status_is "$1" pinned
}

# shows_count FILE: whether ipfs/space has the same count as this copy of it, and no other one runs.
shows_count() {
	diff -I "out of date" "$1" "$M/ipfs/space"
}

is_counting() {
	grep '^# Counting' "$M/ipfs/space"
}

# change_something: changes a random file in one of the $folders, in one of the ways that share blocks.
change_something() {
	local from=${folders[RANDOM % 4]}/$((RANDOM % 4)) to=${folders[RANDOM % 4]}/$((RANDOM % 4))
	local content=$RANDOM size=$((RANDOM * (RANDOM % 2 * 60 + 1)))
	[ -e "$from" ] && [ "$from" != "$to" ] || from=
	case $((RANDOM % 6)),${from:+file} in
	0,file) mv "$from" "$to" ;;
	1,file) cat "$from" >"$to" ;;
	2,file) rm "$from" ;;
	3,file) echo "$content" >>"$from" ;;
	*) seq -f "$content %.0f" $((size / 10)) >"$to" ;;
	esac
}

# Freeing one folder can leave blocks to another one alone, so each one is counted anew.
@test "after moves, duplicates and overwritten files, the count equals what Kubo frees" {
	RANDOM=${PINFS_SEED:-1}
	cd "$M/files"
	folders=(one two three four)
	mkdir "${folders[@]}"
	for ((step = 1; step <= 100; step++)); do
		change_something
		((step % 8 > 0)) || cat ./~stored
	done
	rm -r four
	total=0
	for folder in "${folders[@]}"; do
		count
		promised=$(column 2 "$folder")
		wait_for 30 jq -e '.unpins == 0' "$M/status/summary" # Temporary pins leave garbage too.
		ipfs repo gc >/dev/null
		before=$(block_bytes)
		echo "$folder" >"$M/ipfs/free"
		echo "$folder: $promised were promised, and $((before - $(block_bytes))) freed"
		[ "$((before - $(block_bytes)))" = "$promised" ]
		total=$((total + promised))
	done
	[ "$total" -gt 1000000 ]
	count
	awk '!/^#/ && $2 > 0 && $2 != "-" { exit 1 }' "$M/ipfs/space"
}

@test "a pin is shown with what only it uses, also if it is sharded, direct, incomplete or states false sizes" {
	mkdir many
	for i in {1..300}; do
		echo "file $i" >"many/$i$(printf %0240d 0)"
	done
	for i in {1..700}; do
		: >"many/empty-$i$(printf %0230d 0)"
	done
	ipfs repo gc >/dev/null
	before=$(block_bytes)
	sharded=$(ipfs add -Qr --pin=false many)
	ipfs dag get "$sharded" | jq -e '.Data["/"].bytes | startswith("CAU")' # the type HAMTShard
	added=$(($(block_bytes) - before))
	pin "$sharded" '{"name":"two\nlines"}'
	leaf=$(kubo_add "twelve bytes")
	liar=$(printf '{"Data":{"/":{"bytes":"CAE"}},"Links":[{"Hash":{"/":"%s"},"Name":"a","Tsize":9000000000000000}]}' "$leaf" |
		ipfs dag put --store-codec dag-pb)
	pin "$liar"
	direct=$(seq 200000 | ipfs add -Q --pin=false)
	pin "$direct" '{"mode":"direct"}'
	holey=$(seq 300000 400000 | ipfs add -Q --pin=false --raw-leaves)
	hole=$(ipfs refs "$holey" | head -n 1)
	ipfs block rm "$hole"
	echo {} >"$M/pins/$holey.json"

	count
	cat "$M/ipfs/space"
	[ "$(column 1 "$sharded")" = "$added" ]
	grep -F "$sharded two\\nlines" "$M/ipfs/space"
	[ "$(column 1 "$liar")" = $(($(ipfs block get "$liar" | wc -c) + 12)) ]
	[ "$(column 1 "$direct")" = "$(ipfs block get "$direct" | wc -c)" ]
	[ "$(column 1 "$holey")" = $(($(column 3 "$holey") - 262144)) ]
	[ "$(awk '$4 == "rest" { print $1 }' "$M/ipfs/space")" -gt 1200000 ] # the blocks below the direct pin
	rm "$M/pins/$holey.json"
}

@test "space has the 200 largest rows, and space.all has all" {
	batch_lines 300 >"$M/batch"
	count
	[ "$(grep -cE '^ .* (pin|folder) ' "$M/ipfs/space")" = 200 ]
	rows=$(grep -cE '^ .* (pin|folder) ' "$M/ipfs/space.all")
	grep " others $((rows - 200)) rows in ipfs/space.all" "$M/ipfs/space"
	[ "$(grep -cFf <(batch_lines 300 | grep -o 'baf[a-z0-9]*') "$M/ipfs/space.all")" = 300 ]
	[ "$(find "$M/ipfs" -name 'space*' -printf %f)" = space ]

	stage "an open file stays readable after the next count"
	cp "$M/ipfs/space.all" before
	exec 5<"$M/ipfs/space.all"
	echo 1000 >"$M/state/allow"
	batch_lines 300 | grep -o 'baf[a-z0-9]*' | sed 's/^/-/' | cat >"$M/batch"
	count
	cmp before - <&5
	exec 5<&-
	fails grep others "$M/ipfs/space"
}

@test "only the word count starts a count, and a copy of the mount starts nothing" {
	count
	cp -r "$M/ipfs" copy
	new=$(kubo_add "$BATS_TEST_NAME")
	pin "$new"
	fails cp -r copy/. "$M/ipfs/"
	refused "Invalid argument" bash -c 'echo 1 >"$1"' - "$M/ipfs/space"
	why_says "echo count > ipfs/space"
	: >"$M/ipfs/space"
	shows_count copy/space
	grep "may be out of date" "$M/ipfs/space"
	[ "$(json_value began "$M/ipfs/scrub")" = "$(json_value began copy/scrub)" ]
	printf 'Count\r\n' | iconv -t UTF-16 >"$M/ipfs/space"
	grep "$new" "$M/ipfs/space.all"
}

@test "a count shows its progress, and stops at Ctrl-C or when its HTTP client leaves" {
	count
	cp "$M/ipfs/space" before
	kill -STOP "$(<"$BATS_FILE_TMPDIR/kubo.pid")"
	echo "the count waits for this" >"$M/files/note"
	env --default-signal=INT bash -c 'echo count >"$1"' - "$M/ipfs/space" 3>&- &
	writer=$!
	wait_for 10 is_counting
	kill -INT "$writer"
	wait_for 5 gone "$writer"
	wait_for 5 shows_count before

	curl -s -X POST "$(api_url)/web/space/count" 3>&- &
	client=$!
	wait_for 10 is_counting
	curl -s "$(api_url)/web/space" | jq -e '.counting.stage == "storing"'
	kill "$client"
	wait_for 10 shows_count before

	kill -CONT "$(<"$BATS_FILE_TMPDIR/kubo.pid")"
	curl -s -X POST "$(api_url)/web/space/count" | jq -e '.count.rows | any(.name == "note" and .present > 0)'
}

# bats test_tags=extended
@test "ipfs/free frees a file that was open until just before, also if Kubo unpins slowly" {
	local fd relay
	python3 "$BATS_TEST_DIRNAME/lib/slow-kubo.py" "$PWD/api" "$kubo_port" pin/rm 5 >/dev/null 3>&- &
	relay=$!
	wait_for 10 test -S api
	pinfs_stop "$M"
	CLUSTER_IPFSHTTP_NODEMULTIADDRESS=/unix$PWD/api pinfs_start "$M" "$C"
	head -c 3000000 /dev/urandom >"$M/files/played"
	sync "$M/files/played"
	exec {fd}<"$M/files/played"
	rm "$M/files/played"
	# shellcheck disable=SC2016 # the inner shell expands it
	refused "Device or resource busy" bash -c 'echo played >"$1/ipfs/free"' _ "$M"
	why_says 'still has the removed file "played" open'
	exec {fd}<&-
	echo played >"$M/ipfs/free"
	jq -e '.peer_map[] | .freed_bytes > 2900000' "$M/ipfs/gc.result"
	pinfs_stop "$M"
	kill "$relay"
	pinfs_start "$M" "$C"
}

@test "a count works while Kubo is stopped, and says why if it cannot read the repository" {
	cid=$(kubo_add "$BATS_TEST_NAME")
	pin "$cid"
	pinfs_stop "$M"
	kubo_stop
	pinfs_start "$M" "$C"
	grep "Not counted yet" "$M/ipfs/space"
	count
	[ "$(column 1 "$cid" space.all)" = "${#BATS_TEST_NAME}" ]

	sed -i s/next-to-last/prefix/ "$IPFS_PATH/datastore_spec"
	refused "not supported" count
	grep "The last count has failed: .*default layout" "$M/ipfs/space"
	sed -i s/prefix/next-to-last/ "$IPFS_PATH/datastore_spec"

	pinfs_stop "$M"
	IPFS_PATH=$PWD/elsewhere pinfs_start "$M" "$C"
	refused "not supported" count
	why_says "cannot read Kubo's repository"
}
