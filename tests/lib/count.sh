# shellcheck shell=bash disable=SC2154 # work.sh has set work
# Sourced by test: adds up the results of the test runners. Steps run in parallel processes, so each adds its
# results to a file in $work, or in $tally while a part runs (parts.sh).

unset tally # A part can start another ./test, which counts for itself.

# count_add PASSED FAILED SKIPPED
count_add() {
	echo "$1 $2 $3" >>"${tally:-$work}/counts"
}

# count_sum: prints the totals as "PASSED FAILED SKIPPED".
count_sum() {
	touch "${tally:-$work}/counts"
	awk '{ p += $1; f += $2; s += $3 } END { print p + 0, f + 0, s + 0 }' "${tally:-$work}/counts"
}

# count_tap FILE: prints the results in a TAP stream as "PASSED FAILED SKIPPED".
count_tap() {
	awk '
		/^not ok/ { failed++; next }
		/^ok/ && /# *[Ss][Kk][Ii][Pp]/ { skipped++; next }
		/^ok/ { passed++ }
		END { print passed + 0, failed + 0, skipped + 0 }' "$1"
}

# count_meson TESTLOG: prints the same for meson's testlog.json. A program that prints TAP counts by its
# subtests, others count as one test. A failure outside the subtests (a sanitizer report, a crash, a timeout)
# counts as one more.
count_meson() {
	jq -rs '
		def tap: (.stdout // "") | split("\n") | map(select(test("^(not )?ok\\b")));
		def good: .result | IN("OK", "EXPECTEDFAIL");
		map(
			. as $test | tap as $lines
			| ($lines | map(select(startswith("not ok"))) | length) as $bad
			| ($lines | map(select(startswith("ok") and test("# *skip"; "i"))) | length) as $skip
			| if .result == "SKIP" then { p: 0, f: 0, s: ([1, $skip] | max) }
			  elif ($lines | length) == 0 then
				{ p: (if good then 1 else 0 end), f: (if good then 0 else 1 end), s: 0 }
			  else
				{ p: (($lines | length) - $bad - $skip), s: $skip,
				  f: (if (good | not) and $bad == 0 then 1 else $bad end) }
			  end)
		| "\(map(.p) | add // 0) \(map(.f) | add // 0) \(map(.s) | add // 0)"' "$1"
}
