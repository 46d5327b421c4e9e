#!/usr/bin/env bats
# `cp state/removed batch` undoes a mistaken removal of pins.
# shellcheck disable=SC2154 # The libraries set these variables.
# bats file_tags=asan
load lib/common
load lib/http
load lib/ipfs

setup() {
	D=$BATS_TEST_TMPDIR
	daemon_fresh
}

undo() {
	timeout $((60 * PINFS_SLOW)) cp "$M/state/removed" "$M/batch"
}

# listed [FILE]: prints the CIDs in state/removed, or in that file of state/.
listed() {
	sed -n 's/^?\([^ ]*\) .*/\1/p' "$M/state/${1:-removed}"
}

pin_file() {
	echo "$M/pins/$(cid_of "pin$1").json"
}

# removed_ago SECONDS...: restarts the peer with a log in which the first removal is that old, the second one, and so on.
removed_ago() {
	pinfs_stop "$M"
	awk -F '\t' -v OFS='\t' -v now="$EPOCHSECONDS" -v ages="$*" 'BEGIN { split(ages, age, " ") }
		NR in age { $1 = now - age[NR] } 1' "$C/lmdb/removed" >"$D/log"
	cat "$D/log" >"$C/lmdb/removed"
	pinfs_start "$M" "$C"
}

@test "one cp brings back the pins of rm pins/* with all their options, also after a crash" {
	local self
	self=$(jq -r .id "$M/peers/self")
	dump_lines 6 | jq -c --arg self "$self" 'input_line_number as $n | . + [
		{name: "it'"'"'s \"new\",\"<é>\n\t", metadata: {"a, \"b\"": "c\nd", long: ("x" * 300000)}},
		{replication_factor_min: 1, replication_factor_max: 3, allocations: [$self]},
		{mode: "direct", max_depth: 0},
		{expire_at: "2999-01-01T00:00:00Z", shard_size: 7},
		{origins: ["/ip4/127.0.0.1/tcp/1/p2p/\($self)"], pin_update: "bafkqaaa"},
		{name: ""}][$n - 1]' >"$D/dump"
	import_dump "$D/dump"
	cp "$M/state/export" "$D/before"
	rm "${M:?}"/pins/*
	pins_are 0
	pinfs_kill9 "$M"
	pinfs_start "$M" "$C"
	head -n 1 "$M/state/removed" | grep -Ex "# 2.*Z removed by rm \(uid $(id -u) pid [0-9]+\)"
	undo
	pins_same "$D/before"

	stage "the list is then empty, and copying it again changes nothing"
	[ ! -s "$M/state/removed" ]
	undo
	pins_same "$D/before"
}

@test "the list has the removals of batch and of HTTP, the latest one first, but not those of an import" {
	pins_fill 5
	rm "$(pin_file 1)"
	echo "-$(cid_of pin2)" >"$M/batch"
	api DELETE "/pins/$(cid_of pin3)" >/dev/null
	grep -v "$(cid_of pin4)" "$M/state/export" >"$D/rest"
	import_dump "$D/rest"
	[ "$(listed)" = "$(for i in 3 2 1; do cid_of "pin$i"; done)" ]
	head -n 1 "$M/state/removed" | grep -F "(HTTP from 127.0.0.1"
	cat "$M/state/removed" >"$M/batch"
	pins_same <(grep -v "$(cid_of pin4)" "$exported")
}

@test "later changes stay, even if they were made after the list was copied" {
	pins_fill 4
	rm "$(pin_file 1)" "$(pin_file 2)" "$(pin_file 3)"
	echo '{"name":"again"}' >"$(pin_file 1)"
	echo '{"name":"second life"}' >"$(pin_file 3)"
	rm "$(pin_file 3)"
	cp "$M/state/removed" "$D/list"
	[ "$(grep -c '^?' "$D/list")" = 2 ]
	echo '{"name":"meanwhile"}' >"$(pin_file 2)"
	echo '{"name":"changed"}' >"$(pin_file 4)"
	echo '{"name":"new"}' >"$(pin_file 5)"
	cp "$D/list" "$M/batch"
	[ "$(for i in 1 2 3 4 5; do jq .name "$(pin_file "$i")"; done | paste -sd ' ')" = '"again" "meanwhile" "second life" "changed" "new"' ]
}

@test "grep or an editor chooses the pins that come back, and edited options are checked" {
	pins_fill 3
	rm "${M:?}"/pins/*
	grep '"pin2"' "$M/state/removed" >"$M/batch"
	pins_same <(grep '"pin2"' "$exported")
	sed 's/"replication_factor_min":-1/"replication_factor_min":2/' "$M/state/removed" >"$D/list"
	refused "Invalid argument" cp "$D/list" "$M/batch"
	pins_are 1
	echo "?$(cid_of pin1) {\"name\":\"short\"}" >"$M/batch"
	jq -e '.name == "short" and .replication_factor_min == -1 and .type == "pin"' "$(pin_file 1)"
}

@test "an import refuses the list, because it would remove all other pins" {
	pins_fill 3
	rm "$(pin_file 1)"
	refused "Invalid argument" cp "$M/state/removed" "$M/state/import"
	why_says "write the file to batch"
	pins_are 2
}

@test "a removal that is over an hour old is only in removed.all, unless its burst has lasted into the last hour" {
	pins_fill 5
	for i in 1 2 3 4 5; do
		rm "$(pin_file "$i")"
	done
	removed_ago 86400 3800 3620 3570 3530
	[ "$(listed)" = "$(for i in 5 4 3; do cid_of "pin$i"; done)" ]
	undo
	pins_are 3
	[ "$(listed removed.all)" = "$(for i in 2 1; do cid_of "pin$i"; done)" ]
	cp "$M/state/removed.all" "$M/batch"
	pins_same "$exported"
}

@test "after hours of steady removals, the list is refused in place of guessing where the mistake began" {
	pins_fill 300
	allow_all
	cids <"$dump" | head -n 150 | sed 's/^/-/' >"$M/batch"
	# shellcheck disable=SC2046 # one argument for each removal
	removed_ago $(seq 7500 -50 50)
	refused "File too large" undo
	why_says "copy state/removed.all"
	[ "$(listed removed.all | wc -l)" = 150 ]
}

@test "a pin that has expired stays removed, whether it expired before or after its removal" {
	pins_fill 3
	let_expire "$(pin_file 1)"
	wait_for 20 pins_are 2
	rm "$(pin_file 2)" "$(pin_file 3)"
	pinfs_stop "$M"
	sed -i '/"pin2"/s/"expire_at":"0001/"expire_at":"2001/' "$C/lmdb/removed"
	pinfs_start "$M" "$C"
	[ "$(listed removed.all)" = "$(cid_of pin3)" ]
}

@test "a damaged line of the log is reported, and the other pins come back" {
	pins_fill 3
	rm "$(pin_file 1)" "$(pin_file 2)" "$(pin_file 3)"
	pinfs_stop "$M"
	sed -i '2s/"mode".*//' "$C/lmdb/removed"
	pinfs_start "$M" "$C"
	grep -F "its line is damaged" "$M/state/removed"
	undo
	pins_same <(grep -v '"pin2"' "$exported")
}

@test "an rm that the mass-removal limit has stopped is undone, and a refused batch adds nothing" {
	pins_fill 150
	run ! rm "${M:?}"/pins/*
	pins_are 50
	cids <"$M/state/export" | sed 's/^/-/' >"$D/rest"
	refused "not permitted" cp "$D/rest" "$M/batch"
	[ "$(listed | wc -l)" = 100 ]
	undo
	pins_same "$exported"
}

# many_come_back N: removes N pins by a large batch and an rm, and undoes that. An open list stays as it was.
many_come_back() {
	pins_fill "$1"
	allow_all
	cids <"$dump" | tail -n +21 | sed 's/^/-/' >"$D/most"
	cp "$D/most" "$M/batch"
	rm "${M:?}"/pins/*
	pins_are 0
	exec 5<"$M/state/removed"
	undo
	pins_same "$exported"
	[ ! -s "$M/state/removed" ]
	[ "$(grep -c '^?' <&5)" = "$1" ]
	exec 5<&-
}

@test "the pins of a large batch come back" {
	many_come_back 5000
}

# bats test_tags=extended
@test "100000 pins come back" {
	many_come_back 100000
}

@test "the list can be copied while an rm is running" {
	local pid
	pins_fill 300
	allow_all
	rm "${M:?}"/pins/* 3>&- &
	pid=$!
	until gone "$pid"; do
		undo
	done
	wait "$pid"
	undo
	pins_same "$exported"
}

# A descriptor of O_PATH stands for the moment between the lookup and the open of one system call.
@test "a list that a program has looked up can be opened, although pins change and others look up the next one" {
	pins_fill 3
	rm "$(pin_file 1)"
	cp "$M/state/removed" "$D/before"
	python3 - "$M/state/removed" "$(pin_file 2)" >"$D/opened" <<-'END'
		import os, subprocess, sys
		found = os.open(sys.argv[1], os.O_PATH)
		os.unlink(sys.argv[2])
		subprocess.run(['stat', sys.argv[1]], stdout=sys.stderr, start_new_session=True, check=True)
		sys.stdout.write(open(f'/proc/self/fd/{found}').read())
	END
	cmp "$D/before" "$D/opened"
	[ "$(listed | wc -l)" = 2 ]
}

@test "the list is read-only and private, copies of the mount lack it, and it outlasts a reset" {
	pins_fill 3
	rm "$(pin_file 1)"
	[ "$(stat -c %a "$M"/state/removed{,.all})" = $'600\n600' ]
	refused "Permission denied" cp "$dump" "$M/state/removed"
	cp -r "$M/state" "$D/copy"
	[ -s "$D/copy/export" ]
	run ! compgen -G "$D/copy/removed*"
	rm -r "${M:?}/state"
	pins_are 0
	undo
	pins_same <(grep '"pin1"' "$exported")
}

# ---- with Kubo ----

# save NAME TEXT: stores the folder with this text in NAME/text.
save() {
	mkdir -p "$M/files/$1"
	echo "$2" >"$M/files/$1/text"
	sync "$M/files/$1"
}

with_kubo() {
	skip_without_kubo
	[ -e "$BATS_FILE_TMPDIR/kubo.pid" ] || kubo_start
	daemon_fresh
}

@test "after rm pins/*, folders come back with their versions, and Kubo pins the content again" {
	local cid
	with_kubo
	cid=$(kubo_add content)
	echo '{"name":"content"}' >"$M/pins/$cid.json"
	save doc first
	save doc second
	wait_for 20 kubo_pinned "$cid"
	rm "${M:?}"/pins/*
	wait_for 20 fails kubo_pinned "$cid"
	wait_for 10 fails test -e "$M/files/doc"
	undo
	wait_for 20 kubo_pinned "$cid"
	wait_for 10 grep -x second "$M/files/doc/text"
	grep -rx first "$M/files/doc~versions"
	wait_for 20 test ! -s "$M/status/missing"
	wait_for 20 fails grep -E 'doc|vanished' "$M/health/problems"
	save doc third
	[ "$(ls "$M/files")" = $'content\ndoc' ]
}

@test "a folder that was made again keeps its new files, and the removed one returns beside it" {
	with_kubo
	save doc old
	rm "${M:?}"/pins/*
	wait_for 10 fails test -e "$M/files/doc"
	save doc new
	undo
	wait_for 10 grep -rx old "$M/files/"
	grep -x new "$M/files/doc/text"
}

@test "the list has the versions that rm has purged, but not those of a name that was written to ipfs/free" {
	with_kubo
	save doc first
	save doc second
	save film first
	save film second
	echo film >"$M/ipfs/free"
	rm -r "$M/files/doc~versions"
	[ "$(listed | wc -l)" = 1 ]
	grep -F '"name":"doc"' "$M/state/removed"
}
