#!/usr/bin/env bats
# Which failed journeys ./test repeats: tests/README.md, "Flaky tests". Each test runs a small journey of its own.
# shellcheck disable=SC2154,SC2016 # what the library sets; the inner journey expands its own variables
# bats file_tags=root
load lib/common
# shellcheck source=tests/lib/flaky.sh
. "$project/tests/lib/flaky.sh"

# journey NAME BODY [NAME BODY]...: runs these tests with a peer. They must fail; their output is in $log.
journey() {
	file=$BATS_TEST_TMPDIR/inner.bats log=$BATS_TEST_TMPDIR/log
	printf 'load %s/tests/bats/lib/common\nsetup() { daemon_fresh; }\n' "$project" >"$file"
	printf '@test "%s" {\n%s\n}\n' "$@" >>"$file"
	run ! inner
	echo "$output" | tee "$log"
}

inner() {
	env -i PATH="${PATH#"$BATS_LIBEXEC":}" PINFS="$PINFS" PINFS_SLOW="$PINFS_SLOW" JOURNEY_AS=root \
		BATS_DEADLINE="${inner_deadline:-200}" "$project/tests/bats/run-file.sh" "$file" "$@" 3>&-
}

@test "a test that only missed a deadline has the stacks of all threads, and can be repeated by its name" {
	journey 'the \"first\" (of 3) waits' 'wait_for 0 false' 'it passes' true 'it times out' 'timeout 0.1 sleep 60'
	grep -E '^# #[0-9]+ .* uv_run$' "$log"
	[ "$(grep -c '^# TID ' "$log")" -gt 4 ]
	run -0 late_tests "$log"
	[ "$output" = $'the "first" (of 3) waits\nit times out' ]
	run -1 inner -f "$(name_filter "${lines[0]}")"
	[ "${lines[0]}" = 1..1 ]
}

@test "a wait in the browser can miss its deadline, but an exception of the page fails the run" {
	command -v chromium >/dev/null || skip "chromium is not installed"
	local browse='load "$project/tests/bats/lib/http"; PINFS_SLOW=0 python3 "$project/tests/bats/lib/browse.py" "$(api_url)" "$BATS_TEST_TMPDIR/chromium"'
	journey waits "$browse <<<'check false'"
	run -0 late_tests "$log"
	[ "$output" = waits ]
	journey throws "$browse <<<'check reportError(new Error())'"
	grep -F 'not shown: ' "$log"
	run -1 late_tests "$log"
}

@test "a file that hangs is repeated as a whole" {
	inner_deadline=3 journey hangs 'sleep 600'
	run -0 late_tests "$log"
	[ -z "$output" ]
}

@test "wrong data fails the run, also after a missed deadline" {
	journey waits 'wait_for 0 false' wrong 'wait_for 0 false || [ 1 = 2 ]'
	run -1 late_tests "$log"
}

@test "a crash fails the run, also if the test only sees a missed deadline" {
	journey crashes 'kill -ABRT "$(pid_of "$M")"; wait_for 20 gone "$(pid_of "$M")"; wait_for 0 false'
	run -1 late_tests "$log"
}

@test "the report of a sanitizer fails the run" {
	journey reports 'echo "ERROR: a leak" >"$BATS_FILE_TMPDIR/reports/sanitizer.7"; wait_for 0 false'
	run -1 late_tests "$log"
}
