#!/usr/bin/env bats
# The names that status/copies lists in a large pinset.
load lib/common

setup_file() {
	journey_begin
}

# add_pins FIRST LAST JSON: pins CIDs that contain these numbers.
add_pins() {
	python3 -c '
import base64, sys
for n in range(int(sys.argv[1]), int(sys.argv[2]) + 1):
	print("+b" + base64.b32encode(b"\x01\x55\x00\x06%06d" % n).decode().lower(), sys.argv[3])' "$@" >"$BATS_TEST_TMPDIR/batch"
	cp "$BATS_TEST_TMPDIR/batch" "$M/batch"
}

@test "status/copies finds folders among any number of other pins" {
	skip_without_kubo
	kubo_start
	pinfs_init "$C"
	pinfs_start "$M" "$C"
	mkdir "$M/files/photos"
	sync "$M/files/photos"
	kubo_stop # so that the other pins cost nothing
	add_pins 0 0 '{"name":"site"}'
	add_pins 1 2100 '{}'
	wait_for 20 grep ' photos$' "$M/status/copies"
	[ "$(cut -d ' ' -f 3 "$M/status/copies" | xargs)" = "site photos" ]

	stage "a folder that was made in files/ has precedence over newer names"
	add_pins 2101 2300 '{"name":"other"}'
	wait_for 20 grep ' photos$' "$M/status/copies"
	[ "$(wc -l <"$M/status/copies")" = 100 ]
}
