# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/files and the files that it sources
# Prints the results of bench/files as Markdown. files_turns.bash describes the lines of $results.

declare -A field_number=([seconds]=4 [cpu]=5 [memory]=6)
chosen_tasks=()

# result FIELD TASK LABEL [SIZE]: prints the median, "failed" if any round failed, or nothing without a measurement.
result() {
	local size
	local -a values
	size=$(task_size "$2" "$(kind_of "$3")" "${4:-$scale}")
	mapfile -t values < <(awk -F '\t' -v field="${field_number[$1]}" -v task="$2" -v label="$3" -v size="$size" \
		'$1 == task && $2 == label && $3 == size { print $4 == "failed" ? $4 : $field }' "$results")
	if [[ ${values[*]} == *failed* ]]; then
		echo failed
	elif [ ${#values[@]} -gt 0 ]; then
		median "${values[@]}"
	fi
}

# quotient DIVIDEND DIVISOR: divides two results, and gives a result.
quotient() {
	if [[ $1 = failed || $2 = failed ]]; then
		echo failed
	elif [[ -n $1 && -n $2 ]]; then
		calc "$1 / $2"
		echo
	fi
}

is_number() {
	[[ -n $1 && $1 != failed ]]
}

# with_unit RESULT UNIT
with_unit() {
	if is_number "$1"; then
		echo "$(short "$1")$2"
	else
		echo "$1"
	fi
}

# verdict RESULT UNIT LIMIT: prints the result, and whether it is within the limit.
verdict() {
	if ! is_number "$1"; then
		echo "${1:-not measured}"
	elif holds "$1 <= $3"; then
		echo "$(with_unit "$1" "$2"): met"
	else
		echo "$(with_unit "$1" "$2"): **missed**"
	fi
}

# print_line CELL..., print_head CELL...
print_line() {
	printf '| %s ' "$@"
	echo '|'
}

print_head() {
	print_line "$@"
	printf '|---%.0s' "$@"
	echo '|'
}

# print_systems_head: begins a table that has a column for each system.
print_systems_head() {
	local label
	local -a titles=()
	for label in "${systems[@]}"; do
		titles+=("${system_title[$label]}")
	done
	print_head work "${titles[@]}"
}

# ---- times ----

# has_share TASK LABEL: whether the system does the task at a smaller size than the others.
has_share() {
	[ "$(task_size "$1" "$(kind_of "$2")" 1)" != 1 ]
}

# fastest_of TASK: prints the label of the fastest system. The local disk is the yardstick, and does not compete.
fastest_of() {
	local label seconds
	for label in "${systems[@]}"; do
		seconds=$(result seconds "$1" "$label")
		if [ "$label" != disk ] && is_number "$seconds" && ! has_share "$1" "$label"; then
			echo "$seconds $label"
		fi
	done | sort -g | awk 'NR == 1 { print $2 }'
}

report_times() {
	local task label fastest cell any_share=
	local -a cells
	printf '\n%s\n\n' "Seconds. Apart from the local disk, the fastest system is bold:"
	print_systems_head
	for task in "${chosen_tasks[@]}"; do
		cells=()
		fastest=$(fastest_of "$task")
		for label in "${systems[@]}"; do
			cell=$(with_unit "$(result seconds "$task" "$label")" "")
			[ "$label" != "$fastest" ] || cell="**$cell**"
			if is_number "$cell" && has_share "$task" "$label"; then
				cell+=" †" any_share=1
			fi
			cells+=("$cell")
		done
		print_line "${task_title[$task]}" "${cells[@]}"
	done
	echo
	echo "An empty cell was not measured: the system is not made for that work, or is far behind in it."
	[ -z "$any_share" ] ||
		echo "† rclone had only $(scaled "$small_files * $rclone_share" "$scale") of the files, because all would take minutes."
	for label in "${!system_lacks[@]}"; do
		echo "${system_title[$label]} was left out, because \`${system_lacks[$label]}\` is not installed."
	done
}

# ---- targets ----

report_targets() {
	local task target other label ratio
	local -a cells
	printf '\n%s\n\n' "The time of pinfs, divided by that of another system:"
	print_head work target "${builds[@]}"
	for task in "${chosen_tasks[@]}"; do
		for target in ${task_targets[$task]}; do
			other=${target%:*} cells=()
			for label in "${builds[@]}"; do
				ratio=$(quotient "$(result seconds "$task" "$label")" "$(result seconds "$task" "$other")")
				cells+=("$(verdict "$ratio" x "${target#*:}")")
			done
			print_line "${task_title[$task]}" "≤ ${target#*:}x of ${system_title[$other]}" "${cells[@]}"
		done
	done
}

report_growth_targets() {
	report_worst "any of these at ten times the size: CPU time" growth_of x "$growth_target"
	report_worst "... and the peak memory of pinfs" memory_of " MiB" "$memory_target"
}

# report_worst TITLE FUNCTION UNIT LIMIT: prints the line with the largest result of FUNCTION TASK LABEL.
report_worst() {
	local label task worst
	local -a cells=()
	for label in "${builds[@]}"; do
		worst=$(for task in "${chosen_tasks[@]}"; do
			"$2" "$task" "$label"
		done | sort -g)
		[[ $worst != *failed* ]] || worst=failed
		cells+=("$(verdict "${worst##*$'\n'}" "$3" "$4")")
	done
	print_line "$1" "≤ $4$3" "${cells[@]}"
}

# ---- growth ----

# result_of_tenth FIELD TASK LABEL
result_of_tenth() {
	result "$@" "$(size_times "$scale" 0.1)"
}

# growth_of TASK LABEL, memory_of TASK LABEL
growth_of() {
	quotient "$(result cpu "$@")" "$(result_of_tenth cpu "$@")"
}

memory_of() {
	result memory "$@"
}

# report_tenth: prints the targets and times for the smaller $scale. A subshell gets the titles for that size.
report_tenth() (
	tasks_define
	printf '\n%s\n' "The next two tables are for a tenth of the size."
	report_targets
	report_times
)

# report_growth LABEL
report_growth() {
	local task
	printf '\n%s\n\n' "The CPU time of $1, Kubo and the command, and the peak memory of $1, at two sizes:"
	print_head work "CPU, a tenth" "CPU, the whole" "ratio, ≤ ${growth_target}x" "memory, a tenth" \
		"memory, the whole, ≤ $memory_target MiB"
	for task in "${chosen_tasks[@]}"; do
		print_line "${task_title[$task]}" \
			"$(with_unit "$(result_of_tenth cpu "$task" "$1")" " s")" \
			"$(with_unit "$(result cpu "$task" "$1")" " s")" \
			"$(verdict "$(growth_of "$task" "$1")" x "$growth_target")" \
			"$(with_unit "$(result_of_tenth memory "$task" "$1")" " MiB")" \
			"$(verdict "$(memory_of "$task" "$1")" " MiB" "$memory_target")"
	done
}

# ---- all tables ----

# report_own_rows LABEL
report_own_rows() {
	[ -e "$work/table-$1" ] || return 0
	printf '\n%s\n\n' "Changes, merges and copies of stored content:"
	print_head work against "$1" ratio target
	cat "$work/table-$1"
}

# rounds_measured: prints the largest number of results that one cell has.
rounds_measured() {
	awk -F '\t' -v most="$rounds" '++count[$1, $2, $3] > most { most = count[$1, $2, $3] } END { print most }' "$results"
}

report_print() {
	local task label
	for task in "${tasks[@]}"; do
		! row_is_chosen "${task_row[$task]}" || chosen_tasks+=("$task")
	done
	echo "Medians by \`bench/files\`. Rounds: $(rounds_measured); scale: $scale; CPUs: $(nproc); Linux $(uname -r)."
	[ -n "$has_own_disks" ] || echo "The disks were plain folders, so \"cold\" only means that the programs were restarted."
	if [ ${#chosen_tasks[@]} -gt 0 ]; then
		report_targets
		! row_is_chosen growth || report_growth_targets
		report_times
		! row_is_chosen growth || scale=$(size_times "$scale" 0.1) report_tenth
	fi
	for label in "${builds[@]}"; do
		if [ ${#chosen_tasks[@]} -gt 0 ] && row_is_chosen growth; then
			report_growth "$label"
		fi
		report_own_rows "$label"
	done
}
