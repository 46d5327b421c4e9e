# shellcheck shell=bash
# Before each command, bats builds the stack trace that it would print if the command failed. That takes up to a quarter
# of the CPU time of a journey. These functions only note the position, and build the same trace after a failure. They
# replace those of bats, and so are used only with the version whose tracing.bash they follow. No result depends on them.
[ "${BATS_VERSION:-}" = 1.8.2 ] && [ "${BATS_TRACE_LEVEL:-0}" -eq 0 ] || return 0

# A position has three lines, with the line numbers, the files and the functions of the stack. It takes the place of a
# trace in the variables of bats, whose other functions decide which of the last two commands has failed.
# shellcheck disable=SC2034
bats_debug_trap() {
	local IFS=$'\t'
	[[ $BASH_SUBSHELL != 0 || $1 == */bats-core/* || -v BATS_INTERRUPTED ]] ||
		BATS_DEBUG_LASTLAST_STACK_TRACE=${BATS_DEBUG_LAST_STACK_TRACE:-} \
			BATS_DEBUG_LAST_STACK_TRACE="${BASH_LINENO[*]}"$'\n'"${BASH_SOURCE[*]}"$'\n'"${FUNCNAME[*]}" \
			BATS_DEBUG_LAST_LINENO=("${BASH_LINENO[@]}") \
			BATS_DEBUG_LAST_SOURCE=("$BATS_ROOT/lib/bats-core/tracing.bash" "${BASH_SOURCE[@]:1}")
}

# bats_get_failure_stack_trace ARRAY: stores "LINE FUNCTION FILE" for each frame of the command that has failed.
bats_get_failure_stack_trace() {
	local -n frames=$1
	local -a numbers files functions
	local i position=$BATS_DEBUG_LASTLAST_STACK_TRACE IFS=$'\t'
	[ -z "${BATS_DEBUG_LAST_STACK_TRACE_IS_VALID:-}" ] || position=$BATS_DEBUG_LAST_STACK_TRACE
	{ read -ra numbers && read -ra files && read -ra functions; } <<<"$position" || true
	frames=()
	for ((i = 1; i < ${#functions[@]}; i++)); do
		[[ ${files[i]} != */bats-exec-* ]] || break
		frames+=("${numbers[i - 1]} ${functions[i]} ${files[i]}")
	done
}
