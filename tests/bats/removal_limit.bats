#!/usr/bin/env bats
# The mass-removal limit: a command that removes many pins by mistake is refused, with the reason
# in why and the previous pinset in backups/.
load lib/common
load lib/http

setup() {
	daemon_fresh
	pins_fill 150
}

# saved: succeeds if the latest backup has all pins.
saved() {
	cmp "$exported" "$M/backups/$(backups | tail -n 1)"
}

# braked: succeeds if at most 100 of the 150 pins are removed, and a backup has all of them.
braked() {
	[ "$(pins_count)" -ge 50 ]
	wait_for 10 saved
	grep -F "state/allow" "$M/why" >/dev/null
	cp "$M/backups/$(backups | tail -n 1)" "$M/state/import"
	pins_same "$exported"
}

@test "rm -rf of the whole mount stops at 100 pins, and all of them are in backups" {
	run ! rm -rf "${M:?}"/*
	[[ $output == *"not permitted"* ]]
	[ "$(pins_count)" = 50 ]
	braked
}

@test "rm -r of pins stops at 100 pins, and all of them are in backups" {
	run ! rm -r "${M:?}/pins"
	[ "$(pins_count)" = 50 ]
	braked
}

@test "a client of the REST API is stopped, too, and health/problems has the command that allows its removals" {
	local cid allow
	for cid in $(find "$M/pins" -name '*.json' -printf '%f\n' | sed 's/\.json//' | head -n 101); do
		api DELETE "/pins/$cid" >/dev/null
	done
	[ "$(code)" = 500 ]
	allow=$(sed -n 's/^a mass removal was refused: .*: echo \([0-9]*\) > state\/allow$/\1/p' "$M/health/problems")
	echo "$allow" >"$M/state/allow"
	api DELETE "/pins/$cid" >/dev/null
	[ "$(code)" = 200 ]
	[ "$(pins_count)" = 49 ]
}

@test "git clean around the mount removes at most 100 pins" {
	git init -q "$BATS_FILE_TMPDIR"
	run git -C "$BATS_FILE_TMPDIR" clean -ffdxq -- "${M##*/}"
	rm -rf "$BATS_FILE_TMPDIR/.git"
	braked
}

@test "rsync --delete from an empty folder removes at most 100 pins" {
	mkdir "$BATS_TEST_TMPDIR/empty"
	run ! rsync -a --delete "$BATS_TEST_TMPDIR/empty/" "$M/pins/"
	braked
}

@test "a dump of other pins is refused: Operation not permitted" {
	dump_lines 40 wrong >"$BATS_TEST_TMPDIR/wrong"
	refused "Operation not permitted" import_dump "$BATS_TEST_TMPDIR/wrong"
	pins_same "$exported"
	grep -F "state/allow" "$M/why" >/dev/null
}

@test "a dump truncated at the end of a line is refused: Operation not permitted" {
	head -n 60 "$exported" >"$BATS_TEST_TMPDIR/cut"
	refused "Operation not permitted" import_dump "$BATS_TEST_TMPDIR/cut"
	pins_same "$exported"
}

@test "a batch that removes nearly all pins is refused as a whole: Operation not permitted" {
	cids <"$exported" | sed 's/^/-/' >"$BATS_TEST_TMPDIR/batch"
	refused "Operation not permitted" cp "$BATS_TEST_TMPDIR/batch" "$M/batch"
	pins_same "$exported"
}

@test "a reset is refused while a mass removal is being refused" {
	run ! rm -r "${M:?}/pins"
	refused "Operation not permitted" rm -rf "${M:?}/state"
	braked
}

@test "removing 100 of 150 pins is allowed" {
	head -n 100 "$exported" | cids | while read -r cid; do
		rm "${M:?}/pins/$cid.json"
	done
	pins_are 50
}

@test "echo 30 > state/allow allows 30 more removals" {
	run ! rm -r "${M:?}/pins"
	pins_are 50
	echo 30 >"$M/state/allow"
	run ! rm -r "${M:?}/pins"
	pins_are 20
	[ "$(cat "$M/state/allow")" = 0 ]
}

@test "a number in state/allow also allows a dump that removes more than half of the pins" {
	dump_lines 40 wrong >"$BATS_TEST_TMPDIR/wrong"
	echo 150 >"$M/state/allow"
	import_dump "$BATS_TEST_TMPDIR/wrong"
	pins_are 40
	[ "$(cat "$M/state/allow")" = 0 ]
}

@test "an import uses up what state/allow permits" {
	dump_lines 150 other >"$BATS_TEST_TMPDIR/other"
	echo 200 >"$M/state/allow"
	import_dump "$BATS_TEST_TMPDIR/other"
	[ "$(cat "$M/state/allow")" = 50 ]
	dump_lines 150 third >"$BATS_TEST_TMPDIR/third"
	refused "Operation not permitted" import_dump "$BATS_TEST_TMPDIR/third"
	pins_are 150
	[ "$(cat "$M/state/allow")" = 50 ]
}

@test "a dump from backups/ is never refused" {
	dump_lines 150 other >"$BATS_TEST_TMPDIR/other"
	echo 200 >"$M/state/allow"
	import_dump "$BATS_TEST_TMPDIR/other"
	import_dump "$M/backups/$(backups | tail -n 1)"
	pins_same "$exported"
}

@test "state/allow accepts only a number" {
	refused "Invalid argument" bash -c 'echo many > "$1"' _ "$M/state/allow"
	refused "Invalid argument" bash -c 'echo -5 > "$1"' _ "$M/state/allow"
}

@test "state/allow accepts a number from a program that inherited the descriptor" {
	python3 -c '
import os, sys
fd = os.open(sys.argv[1], os.O_WRONLY)
gone, mine = os.pipe()
if os.fork() == 0:
    os.close(mine)
    os.read(gone, 1)
    os.write(fd, b"250")
	' "$M/state/allow"
	wait_for 10 grep -qx 250 "$M/state/allow"
}

@test "rsync transfers changed files, even if their size is the same" {
	local copy=$BATS_TEST_TMPDIR/copy
	for n in 25 26; do
		echo "$n" >"$M/state/allow"
		rsync -a --modify-window=-1 "$M/state/allow" "$copy"
		[ "$(cat "$copy")" = "$n" ]
	done
	[ -z "$(rsync -ai --modify-window=-1 "$M/state/allow" "$copy")" ]
	[ "$(stat -Lc %.9Y "$M/peers/self")" = "$(stat -Lc %.9Y "$M/peers/self")" ]
}

@test "fuse.max_unpins sets the mass-removal limit" {
	pinfs_stop "$M"
	config_set "$C" '.fuse.max_unpins = 10'
	pinfs_start "$M" "$C"
	run ! rm -r "${M:?}/pins"
	pins_are 140
}

@test "a pin that cannot be renamed to an ordinary file stays, and so does the file of that name" {
	local pins=("$M"/pins/*.json)
	rm "${pins[@]:0:100}"
	echo mine >"${pins[120]}.bak"
	refused "not permitted" mv "${pins[120]}" "${pins[120]}.bak"
	[ -e "${pins[120]}" ]
	[ "$(cat "${pins[120]}.bak")" = mine ]
}

@test "a loop that renames each pin to .bak and writes it again edits all pins" {
	local p
	for p in "$M"/pins/*.json; do
		mv "$p" "$p.bak"
		sed 's/"name": *"[^"]*"/"name":"checked"/' "$p.bak" >"$p"
		rm "$p.bak"
	done
	[ "$(grep -c '"name":"checked"' "$M/state/export")" = 150 ]
	run ! rm "$M"/pins/*.json
	pins_are 50
}

@test "a loop that only renames pins away stops at 100 pins" {
	local p
	for p in "$M"/pins/*.json; do
		mv "$p" "$p.bak" || break
	done
	pins_are 50
	braked
}

@test "pins that a batch or the REST API removes and writes again do not count" {
	local cid
	pinfs_stop "$M"
	config_set "$C" '.fuse.max_unpins = 2'
	pinfs_start "$M" "$C"
	for cid in $(head -n 3 "$exported" | cids); do
		api DELETE "/pins/$cid" >/dev/null
		[ "$(code)" = 200 ]
		api POST "/pins/$cid" >/dev/null
		echo "-$cid" | cat >"$M/batch"
		echo "+$cid" | cat >"$M/batch"
	done
	run ! rm "$M"/pins/*.json
	pins_are 148
}

@test "steady pins and unpins pass without a dump, and audit brings the removed pins back" {
	local before
	before=$(backups)
	paste <(cids <"$exported") <(dump_lines 150 new | cids) | while read -r old new; do
		touch "$M/pins/$new.json"
		rm "${M:?}/pins/$old.json"
	done
	pins_are 150
	[ "$(backups)" = "$before" ]
	jq -c 'select(.op == "change" and .after == null).before' "$M/audit" | tail -n 150 | cat >"$M/batch"
	grep -v '"name":""' "$M/state/export" | cmp - "$exported"
}
