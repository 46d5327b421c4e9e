# shellcheck shell=bash
# Sourced by test: tells a journey that has only missed a deadline, and may be repeated, from one that has failed.
# tests/bats/lib/common.bash and run-file.sh write the lines that this reads.

# late_tests LOG: prints the names of the failed tests in that TAP stream, or one empty line if the whole file has
# to be repeated. Fails unless each failure is a missed deadline, and no daemon has crashed or left a report.
late_tests() {
	awk '
		function end_of_failure() {
			if (failure && !(missed && waiting))
				other = 1
			failure = missed = waiting = 0
		}
		/sanitizer\.[0-9]|Sanitizer|runtime error:|^# daemon ended: |^Bail out!/ { other = 1 }
		/^(not )?ok / { end_of_failure() }
		/^not ok .* was not finished within [0-9]+ s$/ { whole_file = 1; next }
		/^not ok [0-9]+ (setup|teardown)_file failed$/ { whole_file = 1 }
		/^not ok / { failure = 1; name = $0; sub(/^not ok [0-9]+ /, "", name); names = names name "\n" }
		/^# deadline missed: / { missed = 1 }
		# The command that failed must be the one that waited, since a test can continue after a deadline.
		/^# \(from function `(wait_for|stop_pid|journey_end). / || /^#   .* failed with status 124$/ { waiting = 1 }
		END {
			end_of_failure()
			if (other || (!whole_file && names == ""))
				exit 1
			printf "%s", whole_file ? "\n" : names
		}' "$1"
}

# name_filter NAME: prints the regular expression for bats -f. bats compares it with the name as the file spells
# it, which can have backslashes.
name_filter() {
	LC_ALL=C sed -E 's/[^A-Za-z0-9 ,:_-]+/.+/g; s/.*/^&$/' <<<"$1"
}
