#!/usr/bin/env bats
# A peer whose address space is limited.
# bats file_tags=plain
load lib/common

setup() {
	! has_sanitizer || skip "sanitizers need all of the address space"
	D=$BATS_TEST_TMPDIR/config
	pinfs_init "$D"
	mkdir -p "$M"
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

@test "with little address space (ulimit -v), the store uses the largest possible size" {
	printf '#!/bin/bash\nulimit -v 6000000\nexec "%s" "$@"\n' "$PINFS" >"$BATS_TEST_TMPDIR/pinfs"
	chmod +x "$BATS_TEST_TMPDIR/pinfs"
	PINFS=$BATS_TEST_TMPDIR/pinfs pinfs_start "$M" "$D"
	grep -E 'data.mdb can only grow to [34][0-9]{3} MiB' "$M.log"
	dump_lines 20000 >"$BATS_TEST_TMPDIR/dump"
	import_dump "$BATS_TEST_TMPDIR/dump"
	# Many threads at once, each with a stack.
	find "$M/pins" -name '*.json' | head -n 2000 | xargs -P 16 -n 50 cat >"$BATS_TEST_TMPDIR/read"
	[ "$(jq -s length "$BATS_TEST_TMPDIR/read")" = 2000 ]
	pins_are 20000
}

@test "a peer that may not create all of its threads says so and does not start" {
	# shellcheck disable=SC2016 # of the other shell
	run -1 bash -c 'ulimit -v 2000000; UV_THREADPOOL_SIZE=1000 exec "$@"' _ \
		timeout 20 "$PINFS" -o "config=$D,offline" "$M" 3>&-
	[[ $output == *"cannot start 1000 threads"*"ulimit"* ]]
	run ! mounted "$M"
}
