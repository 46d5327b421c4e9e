# shellcheck shell=bash disable=SC2154 # what test sets
# Sourced by test: tells a test that has only missed a deadline from one that has failed, and repeats it alone.
# tests/bats/lib/common.bash, run-file.sh and deadline.sh write the evidence.

# If more tests than this miss a deadline, that is not chance, and the further ones fail without a repetition.
repeats_max=5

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

# late_add TITLE REPEAT CMD...: notes a test that has only missed a deadline, and keeps $log, which has the stacks.
# repeat_late runs CMD when nothing else runs.
late_add() {
	local kept
	mkdir -p "$root/build-flaky"
	kept=$(mktemp "$root/build-flaky/XXXXXX.log")
	cat "$log" >"$kept"
	echo "    missed a deadline, and is repeated alone at the end: $1"
	touch "${tally:-$work}/was-late"
	echo "${kept@Q} ${*@Q}" >>"$work/late"
}

repeat_late() {
	local line number=0
	[ -e "$work/late" ] || return 0
	while IFS= read -r line; do
		number=$((number + 1))
		eval "repeat_one $line"
	done <"$work/late"
}

# repeat_one LOG TITLE REPEAT CMD...: for repeat_late, which sets $number.
repeat_one() {
	local first=$1 title=$2 repeat=$3
	shift 3
	if [ "$number" -gt "$repeats_max" ]; then
		log=$first
	elif timed "again: $title" 2000 "$@" && grep -qE '^(ok |Ok: +[1-9])' "$log"; then
		if [ -n "$strict" ]; then
			red_add "$title has passed only when it was repeated: $repeat"
			count_add 0 1 0
		else
			count_add 1 0 0
		fi
		log=$first
		echo "$title; the stacks are in ${first#"$root"/}"$'\n'"$(what_failed)" >>"$work/flaky"
		return 0
	fi
	red_add "$title: $repeat"$'\n'"$(what_failed)"
	show_log 150
	count_add 0 1 0
}

# late_programs BUILD: prints the names of the failed tests of meson. Fails unless deadline.sh has ended each one before
# a check had failed or a sanitizer had reported.
late_programs() {
	local name program
	jq -r 'select(.result | IN("OK", "SKIP", "EXPECTEDFAIL") | not)
		| [(.name | sub("^[^ ]* / "; "")),
			if .stdout + .stderr // "" | test("(^|\n)not ok|Sanitizer") then "-" else .command[3] end]
		| @tsv' "$(results_of "$1")" | {
		while IFS=$'\t' read -r name program; do
			cat "$work/${program##*/}.stacks" >>"$log" 2>/dev/null || return 1
			echo "$name"
		done
	} | grep .
}
