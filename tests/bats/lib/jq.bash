# shellcheck shell=bash
# jq 1.6 takes 30 ms to start, and a test that waits asks it the same question about the same text again and again.

# Waits put these words before their condition. The jq of tests/peers/build.sh is faster than a remembered answer.
jq_wrapper=(jq_remembering)
[[ $PATH != */peers/bin/jq/bin:* ]] || jq_wrapper=()

# jq_remembering CMD...: runs CMD, in which jq stands for jq_remembered.
jq_remembering() {
	local result_of_command=0
	# shellcheck disable=SC2317 # CMD calls it
	jq() { jq_remembered "$@"; }
	"$@" || result_of_command=$?
	unset -f jq
	return "$result_of_command"
}

# jq_remembered ARGUMENT...: answers as jq does. It reads the whole input each time, but starts jq only for a new input
# or a new question.
jq_remembered() {
	local words input kept status
	if ! jq_question "$@" || ! input=$(cat -- "${@:words+1}" 2>/dev/null); then
		command jq "$@" || return $?
		return 0
	fi
	set -- "${@:1:words}"
	kept=$(sha1sum <<<"${*@Q}"$'\n'"$input")
	kept=$BATS_FILE_TMPDIR/.jq-${kept%% *}
	for status in 0 1; do # Other statuses are errors, whose messages are not kept.
		[ -e "$kept.$status" ] || continue
		cat "$kept.$status"
		return "$status"
	done
	local new=$kept.new$BASHPID
	status=0
	command jq "$@" <<<"$input" >"$new" || status=$?
	cat "$new"
	mv "$new" "$kept.$status"
	return "$status"
}

# jq_question ARGUMENT...: sets $words to the number of arguments before the files. Fails unless the answer depends only
# on these and on the input.
jq_question() {
	local all=$#
	while [[ ${1:-} == -* ]]; do
		case $1 in
		--arg | --argjson) shift 3 || return 1 ;;
		-*[!cerSs]*) return 1 ;;
		*) shift ;;
		esac
	done
	case ${1:-} in
	'' | *now* | *env* | *ENV* | *input_*) return 1 ;;
	esac
	words=$((all - $# + 1))
	[[ " ${*:2}" != *" -"* ]]
}
