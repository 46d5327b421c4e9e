# shellcheck shell=bash disable=SC2154 # what test sets
# Sourced by test: lets ./test --release continue where it has stopped. A part is a step with tests, such as one file of
# journeys. Its result is kept only if it has ended without a failure or a missed deadline. It then counts for later
# commits too, until build-parts/ is deleted.

parts= # the folder with the results, or nothing if this run keeps none

parts_begin() {
	parts=$root/build-parts
	parts_commit=$(git describe --always --dirty --exclude='*' 2>/dev/null) || parts_commit="sources without git"
	mkdir -p "$parts"
}

# part NAME CMD...: runs CMD, which counts its tests, unless an earlier run has passed this part. Prints the whole
# output at once, since parts run in parallel.
part() {
	local name=$1 kept=$parts/${1//\//:} result passed failed skipped
	shift
	if [ -n "$parts" ] && [ -d "$kept" ]; then
		result=$kept
		printf '%-42s ok (in an earlier run, on %s)\n' "$name" "$(<"$kept/commit")"
		grep '^    skipped: ' "$result/output" || true
	else
		result=$(mktemp -d "$work/part.XXXXXX")
		tally=$result "$@" >"$result/output" 2>&1 || tally=$result count_add 0 1 0
		cat "$result/output"
	fi
	read -r passed failed skipped < <(tally=$result count_sum)
	count_add "$passed" "$failed" "$skipped"

	[ -n "$parts" ] && [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ] && [ ! -e "$result/was-late" ] || return 0
	if [ "$result" != "$kept" ]; then
		echo "$parts_commit" >"$result/commit"
		cp -rT "$result" "$kept.new"
		mv -T "$kept.new" "$kept"
	fi
	cat "$kept/commit" >>"$work/commits"
}

# parts_summary: prints the commits on which the parts of this run have passed.
parts_summary() {
	[ -s "$work/commits" ] || return 0
	echo "The number of parts that have passed on each commit. To run all of them again, delete build-parts/."
	sort "$work/commits" | uniq -c
}
