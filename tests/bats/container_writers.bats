#!/usr/bin/env bats
# bats file_tags=root
# Writers outside of the container in which pinfs runs, so that it cannot inspect them: their exit status
# is correct, and their changes are made when they exit.
load lib/common

setup_file() {
	journey_begin
	# On a slow disk, an import can take longer than the mount waits for it.
	mkdir "$BATS_FILE_TMPDIR/disk"
	mount -t tmpfs disk "$BATS_FILE_TMPDIR/disk"
	export C=$BATS_FILE_TMPDIR/disk/config
	pinfs_init "$C"
	printf '#!/bin/sh\nexec unshare --pid --fork --kill-child "%s" "$@"\n' "$PINFS" \
		>"$BATS_FILE_TMPDIR/contained"
	chmod +x "$BATS_FILE_TMPDIR/contained"
	PINFS=$BATS_FILE_TMPDIR/contained pinfs_start "$M" "$C" -o allow_other
	# unshare exits with its child, and forwards no signals.
	local unshare
	unshare=$(pid_of "$M")
	cat "/proc/$unshare/task/$unshare/children" >"$M.pid"
	# A bind mount, as with docker -v and BindPaths of systemd.
	export T=$BATS_FILE_TMPDIR/volume
	mkdir "$T"
	mount --bind "$M" "$T"
}

teardown_file() {
	umount "$T"
	journey_end
}

setup() {
	one=$BATS_TEST_TMPDIR/one two=$BATS_TEST_TMPDIR/two
	dump_lines 40 one >"$one"
	{
		head -n 20 "$one"
		dump_lines 30 "$BATS_TEST_NAME"
	} >"$two"
	import_dump "$one"
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
}

# holds FILE: succeeds if the pinset is that of the dump.
holds() {
	cmp <(sort "$1") <(sort "$M/state/export")
}

unchanged() {
	cmp "$BATS_TEST_TMPDIR/before" "$M/state/export"
}

# brings CMD...: succeeds if CMD writes $two to $to, and that is the pinset when CMD exits.
brings() {
	echo "$*"
	"$@" && holds "$two" && import_dump "$one" && holds "$one"
}

@test "a dump has become the pinset when its program exits" {
	to=$T/state/import
	brings cp "$two" "$to"
	brings cp -a --sparse=always "$two" "$to"
	brings install -m 640 "$two" "$to"
	brings dd "if=$two" "of=$to" bs=300 status=none
	brings dd "if=$two" "of=$to" bs=300 conv=fsync status=none
	brings bash -c 'cat "$1" >"$2"' _ "$two" "$to"
	brings bash -c 'tee "$2" <"$1" >/dev/null' _ "$two" "$to"
	brings dash -c 'cat "$1" >"$2"; true' _ "$two" "$to"
	brings bash -c '{ head -n 25 "$1"; tail -n +26 "$1"; } >"$2"' _ "$two" "$to"
	brings python3 -c '
import pathlib, sys
pathlib.Path(sys.argv[2]).write_bytes(pathlib.Path(sys.argv[1]).read_bytes())' "$two" "$to"
	for how in --times --inplace --partial "--temp-dir=$BATS_TEST_TMPDIR"; do
		touch "$two" # a new time, or rsync knows it already
		brings rsync -a --ignore-times "$how" "$two" "$to"
	done
	cp "$two" "$BATS_TEST_TMPDIR/moved"
	brings mv "$BATS_TEST_TMPDIR/moved" "$to"
	mkdir "$BATS_TEST_TMPDIR/state"
	cp "$two" "$BATS_TEST_TMPDIR/state/import"
	tar -C "$BATS_TEST_TMPDIR" -cf "$BATS_TEST_TMPDIR/tar" state/import
	brings tar -C "$T" -xf "$BATS_TEST_TMPDIR/tar"
	! command -v curl || brings curl -s -o "$to" "file://$two"
}

@test "a dump written in parts, through copies of a descriptor, is one import" {
	python3 - "$T/state" "$two" <<-'END'
		import os, sys

		state, dump = sys.argv[1:]
		lines = open(dump, "rb").readlines()
		before = open(state + "/export", "rb").read()
		f = open(state + "/import", "wb", buffering=0)
		for part in lines[:5], lines[5:25], lines[25:]:
		    with os.fdopen(os.dup(f.fileno()), "wb") as g:
		        g.writelines(part)
		    assert open(state + "/export", "rb").read() == before
		f.close()
		assert set(open(state + "/export", "rb").readlines()) == set(lines)
	END
}

@test "lines written by a shell are one import" {
	bash -c '
		exec 3>"$2"
		echo "{\"import\":{\"method\":\"update\"}}" >&3
		while IFS= read -r line; do echo "$line" >&3; done <"$1"
		exec 3>&-
	' _ <(head -n 25 "$two") "$T/state/import"
	holds <(head -n 25 "$two")
}

@test "a shell pins without leaving a refusal in why" {
	local nothing
	nothing=$T/pins/$(cid_of nothing).json
	cp "$M/why" "$BATS_TEST_TMPDIR/why"
	bash -c 'echo "{\"name\":\"shell\"}" >"$1"' _ "$T/pins/$(cid_of shell).json"
	cmp "$M/why" "$BATS_TEST_TMPDIR/why"
	bash -c ': >"$1"' _ "$nothing"
	[ ! -e "$nothing" ]
	why_says "empty file ignored"
}

@test "a truncated, empty or invalid dump is an error of its program" {
	head -c -20 "$two" >"$two.cut"
	refused "Invalid argument" cp "$two.cut" "$T/state/import"
	why_says "the dump ends within this object"
	jq -cs . "$two" | head -c -2 >"$two.cut"
	refused "Invalid argument" cp "$two.cut" "$T/state/import"
	why_says "its closing bracket is missing"
	[ "$(jq -r .state "$M/state/import.result")" = failed ]
	refused "Invalid argument" cp "$two.cut" "$T/state/check"
	refused "Invalid argument" cp /dev/null "$T/state/import"
	refused "Invalid argument" cp "$PINFS" "$T/state/import"
	unchanged
	import_dump "$two"
	holds "$two"
}

@test "a dump refused by the mass-removal limit is an error of its program, and adds nothing" {
	dump_lines 300 many >"$two"
	import_dump "$two"
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	refused "Operation not permitted" cp "$one" "$T/state/import"
	why_says "state/allow"
	unchanged
	allow_all "$T"
	import_dump "$one"
}

@test "state/check changes nothing and has the same result" {
	cp "$two" "$T/state/check"
	[ "$(jq -c '[.state, .added, .removed]' "$M/state/check.result")" = '["done",30,20]' ]
	unchanged
}

@test "a dump that removes pins leaves one backup of the previous pinset" {
	import_dump "$two"
	import_dump "$one"
	last=$(backups | tail -n 1)
	import_dump "$two" "$T"
	[ "$(backups | sed -n "/^$last\$/,\$p" | wc -l)" = 2 ]
	cmp "$BATS_TEST_TMPDIR/before" "$M/backups/$(backups | tail -n 1)"
	[ "$(jq -c '[.added, .removed]' "$M/state/import.result")" = '[30,20]' ]
}

@test "each close of batch commits the lines before it, and returns their error" {
	dump_lines 10 batch | cids | sed 's/^/+/' >"$two"
	cp "$two" "$T/batch"
	pins_are 50
	sed 's/^+/-/' "$two" >"$T/batch"
	unchanged
	python3 - "$T/batch" "$two" <<-'END'
		import os, sys

		lines = open(sys.argv[2], "rb").readlines()
		f = open(sys.argv[1], "wb", buffering=0)
		for part in lines[:5], lines[5:]:
		    with os.fdopen(os.dup(f.fileno()), "wb") as g:
		        g.writelines(part)
		f.close()
	END
	pins_are 50
	echo "-$(cid_of nothing)" >"$two"
	refused "No such file" cp "$two" "$T/batch"
}

@test "users who read why at the same time see only their own refusals" {
	setpriv --reuid 65534 true 2>/dev/null || skip "there is only one user here"
	run ! bash -c 'echo "{\"secret\":1}" >"$1"' _ "$T/pins/$(cid_of refused).json"
	grep -F secret "$T/why"
	stat "$T/why"
	run ! setpriv --reuid 3007 --regid 3007 --clear-groups grep -F secret "$T/why"
}
