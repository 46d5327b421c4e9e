#!/usr/bin/env bats
# files/: the blocks that Kubo gets before their version, and a disk that does not answer. No version is due by itself here.
# bats file_tags=tsan
load lib/common
load lib/ipfs

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
}

setup() {
	skip_without_kubo
	F=$M/files D=$BATS_TEST_TMPDIR
	timers files_quiet=1h files_busy=1h
	daemon_fresh
	kubo_pins >"$D/pins"
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

kubo_pins() {
	kubo_rpc 'pin/ls?type=recursive' | jq -r '.Keys // {} | keys[]' | sort
}

# kubo_has_start FILE: whether Kubo has the first leaf of the file.
kubo_has_start() {
	kubo_rpc "block/stat?offline=true&arg=$(head -c 262144 "$1" | ipfs add -Qn --cid-version=1 --raw-leaves=false)"
}

# kubo_pins_only CID...: whether Kubo pins these, and what it did when the test began.
kubo_pins_only() {
	[ "$(kubo_pins | comm -13 "$D/pins" -)" = "$(printf '%s\n' "$@" | sort)" ]
}

has_new_pins() {
	! kubo_pins_only
}

# is_stored_as_by_kubo NAME: stores the name, and compares it with what Kubo makes of the same name in $D.
is_stored_as_by_kubo() {
	local cid
	cid=$(<"$F/$1~stored")
	kubo_rpc "dag/stat?offline=true&arg=$cid" >/dev/null
	ipfs get -o "$D/copy" "$cid" >/dev/null
	diff -r "$D/$1" "$D/copy"
	[ "$cid" = "$(ipfs add -rQ --pin=false --hidden --cid-version=1 --raw-leaves=false --preserve-mode --preserve-mtime "$D/$1")" ]
	wait_for 30 kubo_pins_only "$cid"
}

@test "Kubo gets the finished parts of a file while it is written, and keeps them through a garbage collection" {
	head -c 9000000 /dev/urandom >"$D/film"
	exec {writer}>"$F/film"
	cat "$D/film" >&"$writer"
	wait_for 30 has_new_pins
	kubo_rpc repo/gc >/dev/null
	kubo_has_start "$D/film"
	[ -z "$(ls "$M/pins")" ]
	exec {writer}>&-
	touch -r "$D/film" "$F/film"
	is_stored_as_by_kubo film
}

@test "a version has the last content of files that were changed after Kubo got them" {
	local at
	mkdir "$D/site"
	for at in film cut removed; do
		head -c 5000000 /dev/urandom >"$D/site/$at"
	done
	cp -a "$D/site" "$F/"
	wait_for 30 has_new_pins
	for at in "$D" "$F"; do
		rm "$at/site/removed"
		truncate -s 100000 "$at/site/cut"
		cat "$D/site/film" >>"$at/site/cut"
	done
	for at in "$D" "$F"; do
		printf changed | dd of="$at/site/film" bs=1 seek=300000 conv=notrunc status=none
		touch -d 2026-01-01 "$at/site"/{cut,film,}
	done
	is_stored_as_by_kubo site
}

@test "Kubo does not keep the parts of a file that was removed before its version" {
	head -c 9000000 /dev/urandom >"$F/temporary"
	wait_for 30 has_new_pins
	rm "$F/temporary"
	wait_for 30 kubo_pins_only
}

# is_blocked PID: whether the process has begun to write, and sleeps.
is_blocked() {
	[ -e "$D/writes" ] && grep -qE '^State:\s+[SD]' "/proc/$1/status"
}

@test "pins/ and state/ answer while a write to files/ waits for the disk" {
	local log writer cid
	: >"$F/note"
	log=$(find "$C" -name 00000001.records)
	mkfifo "${log%records}data" # The peer cannot open it until it has a reader.
	{ : >"$D/writes" && echo text; } >>"$F/note" 3>&- &
	writer=$!
	wait_for 10 is_blocked "$writer"
	cid=$(cid_of meanwhile)
	timeout $((10 * PINFS_SLOW)) touch "$M/pins/$cid.json"
	[ "$(timeout $((10 * PINFS_SLOW)) jq -r .cid "$M/state/export")" = "$cid" ]
	is_blocked "$writer"
	exec {reader}<>"${log%records}data"
	rm "${log%records}data"
	wait "$writer" || true
	exec {reader}<&-
}
