#!/usr/bin/env bash
# shellcheck disable=SC2016 # the program is of awk
# Checks that each part of the tracker uses only its own fields of struct tracker, and only reads those of core/. The
# headings in tracker_internal.h name the owners. tracker.c connects the parts, and may read all fields.
set -euo pipefail
. tests/lib/files.sh

project_files 'tracker/*.[ch]' | xargs -r -d '\n' awk -v layout=tracker/tracker_internal.h '
	BEGIN {
		while ((getline line <layout) > 0) {
			if (line ~ /^\t\/\* ---- [a-z.\/]+ ---- \*\/$/) {
				split(line, word, " ")
				part = "tracker/" word[3]
			} else if (part != "" && match(line, /[a-z_]+;/)) {
				owner[substr(line, RSTART, RLENGTH - 1)] = part
			}
		}
		if (owner["ops"] != "tracker/core/") {
			print layout ": the headings that name the owners of the fields are missing"
			bad = 1
		}
	}
	function refuse(why) {
		printf "%s:%d: %s\n", FILENAME, FNR, why
		bad = 1
	}
	# A change is an assignment, an increment, an atomic write, or a pointer without const.
	function is_change(before, after) {
		return after ~ /^[]a-z_0-9.[]*( ?[-+*|&^]?= | =$|\+\+|--)/ ||
			before ~ /(\+\+|--|atomic_(store|exchange|fetch_[a-z]+)\(&)[a-z_>.-]*$/ ||
			(before ~ /^\t+struct [a-z_]+ \*[a-z_]+ = &[a-z_>.-]*$/)
	}
	{
		before = ""
		rest = $0
		while (match(rest, /(tracker->|tracker_of\([a-z]+\)->|struct tracker, )[a-z_]+/)) {
			field = substr(rest, RSTART, RLENGTH)
			sub(/.*[> ]/, "", field)
			before = before substr(rest, 1, RSTART - 1)
			use = substr(rest, RSTART, RLENGTH)
			rest = substr(rest, RSTART + RLENGTH)
			if (field in owner && index(FILENAME, owner[field]) != 1) {
				if (owner[field] != "tracker/core/" && FILENAME != "tracker/tracker.c")
					refuse("the field " field " is private to " owner[field] ": call a function of that part")
				else if (is_change(before, rest))
					refuse("only " owner[field] " may change the field " field ": call a function of that part")
			}
			before = before use
		}
	}
	END { exit bad }'
