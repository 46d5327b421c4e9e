# shellcheck shell=bash disable=SC2154 # what test sets
# Sourced by test: lets ./test --release continue where it has stopped. A part is a step with tests, such as one file of
# journeys. Its result is kept only if it has ended without a failure or a missed deadline, and is used only while
# parts_key stays the same.

parts= # the folder with the results, or nothing if this run keeps none

# parts_key: prints a hash of what the results depend on: the sources, the commit that the test of the package clones,
# the programs without which tests are skipped, and the variables that choose seeds and rounds.
parts_key() {
	local -a files
	mapfile -t files < <(project_files '*')
	{
		sha1sum "${files[@]}"
		stat -c %a "${files[@]}"
		git rev-parse HEAD 2>/dev/null || true
		ls tests/peers/bin/
		echo "$parts_variables"
	} | sha1sum | cut -c 1-40
}

parts_begin() {
	parts_variables=$(env | sed -n '/^PINFS_/p' | sort)
	parts=$root/build-parts/$(parts_key)
	mkdir -p "$parts"
}

# part NAME CMD...: runs CMD, which counts its tests, unless an earlier run has passed this part. Prints the whole
# output at once, since parts run in parallel.
part() {
	local name=$1 kept=$parts/${1//\//:} result passed failed skipped
	shift
	if [ -n "$parts" ] && [ -d "$kept" ]; then
		result=$kept
		printf '%-42s ok (in an earlier run)\n' "$name"
		grep '^    skipped: ' "$result/output" || true
	else
		result=$(mktemp -d "$work/part.XXXXXX")
		tally=$result "$@" >"$result/output" 2>&1 || tally=$result count_add 0 1 0
		cat "$result/output"
	fi
	read -r passed failed skipped < <(tally=$result count_sum)
	count_add "$passed" "$failed" "$skipped"

	[ -n "$parts" ] && [ "$result" != "$kept" ] || return 0
	[ "$passed" -gt 0 ] && [ "$failed" -eq 0 ] && [ ! -e "$result/was-late" ] || return 0
	# After a change, even one that is undone later, the builds may no longer be those of these sources.
	parts_are_current || return 0
	cp -rT "$result" "$kept.new"
	mv -T "$kept.new" "$kept"
}

# parts_are_current: whether each check of this run has found the key with which it began.
parts_are_current() {
	[ "$(parts_key)" = "${parts##*/}" ] || touch "$work/sources-changed"
	[ ! -e "$work/sources-changed" ]
}

parts_end() {
	! parts_are_current || return 0
	red_add "the sources have changed during the run, so its results do not belong together: ./test --release"
	count_add 0 1 0
}
