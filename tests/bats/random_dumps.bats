#!/usr/bin/env bats
# Dumps of random pins that are large enough for several transactions.
load lib/common

setup_file() {
	journey_begin
}

# restore DUMP NAME: restores DUMP on a new peer, and writes what that peer shows to the folder NAME.
restore() {
	local out=$BATS_TEST_TMPDIR/$2
	mkdir "$out"
	pinfs_init "$out.config"
	pinfs_start "$M" "$out.config"
	cp "$1" "$M/state/import"
	ls -f "$M/by-name" >"$out/names"
	cp "$M/state/export" "$out/dump"
	jq -e .head "$M/state/import.result" >"$out/head"
	cmp "$1" "$M/state/import"
	pinfs_stop "$M"
}

@test "random pins get the same dump, names and history as with the latest release" {
	skip_without_release
	cd "$BATS_TEST_TMPDIR"
	python3 "$project/tests/bats/lib/random-pins.py" 20000 >unsorted
	PINFS=$(release_program) restore unsorted release
	[ "$(wc -l <release/dump)" -gt 19000 ]
	restore unsorted ours
	diff -rq release ours

	stage "the sorted dump is restored byte for byte"
	restore release/dump again
	cmp release/dump again/dump
	cmp release/names again/names
}
