# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/files and the files that it sources
# Runs the turns of bench/files, and measures. In a turn, one system does one part at one size, alone and on new disks.
# A turn is a process of its own, which ends at the first command that fails, or at its deadline.
#
# $results has a line for each measurement, with tabs between these fields: task, system, size, seconds, CPU seconds,
# and the peak memory of pinfs in MiB. A failure has the word "failed" in place of the three numbers.

turn_pid=
any_turn_failed=

# settle: waits until the work of earlier steps is over.
settle() {
	wait_for 120 system is_done
	wait_for 120 daemons_are_idle
	sync -f "$work"/disk[12]
}

# pause: lets a warm row begin as a user's next command would: when what FUSE caches for its default second has expired.
pause() {
	nap 1.1
}

# restart cold|warm: restarts the programs of the system. "Cold" also empties the caches of the disks.
restart() {
	settle
	daemons_stop
	[ "$1" = warm ] || disks_empty_caches
	system start
}

# peak_mebibytes: prints the most resident memory that one pinfs has had since peak_reset, or 0 for other systems.
peak_mebibytes() {
	local pid
	for pid in "${pinfs_pids[@]}"; do
		cat "/proc/$pid/status"
	done | awk '$1 == "VmHWM:" && $2 > most { most = $2 } END { printf "%.1f", most / 1024 }'
}

peak_reset() {
	local pid
	for pid in "${pinfs_pids[@]}"; do
		echo 5 >"/proc/$pid/clear_refs"
	done
}

# measure TASK COMMAND...: runs the command, and notes a result if the task is chosen. The CPU time is that of the
# command and of the daemons.
measure() {
	local daemons_before began ended user_seconds system_seconds cpu TIMEFORMAT='%3U %3S'
	settle
	peak_reset
	daemons_before=$(cpu_seconds "${measured[@]}")
	began=$EPOCHREALTIME
	{ time "${@:2}" 2>&1; } 2>"$work/tmpfs/times"
	ended=$EPOCHREALTIME
	task_applies "$1" "$kind" || return 0
	read -r user_seconds system_seconds <"$work/tmpfs/times"
	cpu=$(calc "$(cpu_seconds "${measured[@]}") - $daemons_before + $user_seconds + $system_seconds")
	printf '%s\t%s\t%s\t%s\t%s\t%s\n' "$1" "$label" "$size" "$(calc "$ended - $began")" "$cpu" "$(peak_mebibytes)" \
		>>"$work/turn"
}

# turn_body HOSTS COMMAND...: is the process of a turn.
turn_body() {
	local -a hosts
	mapfile -t hosts < <(seq "$1")
	set -E
	trap 'echo "failed: $BASH_COMMAND" >&2' ERR
	trap daemons_stop EXIT
	data=$work/tmpfs/size-$size scratch=$work/tmpfs/scratch
	copy=$scratch/copy output=$scratch/output
	rm -rf "$scratch"
	mkdir -p "$data" "$scratch"
	disks_renew
	system start
	"${@:2}"
}

turn_cancel() {
	[ -n "$turn_pid" ] || return 0
	kill -TERM "$turn_pid" 2>/dev/null || true
	wait "$turn_pid" || true
}

# turn_run SECONDS HOSTS COMMAND...: runs the command for $label at $size, and sets $turn_failed. It has no exit code for
# that, because bash would ignore failures within the turn if the caller tested one.
turn_run() {
	local timer first
	turn_failed=
	: >"$work/turn"
	: >"$work/daemons.log"
	turn_body "${@:2}" >"$work/log" 2>&1 &
	turn_pid=$!
	sleep "$1" &
	timer=$!
	wait -n -p first "$turn_pid" "$timer" || turn_failed=1
	if [ "$first" = "$timer" ]; then
		echo "the turn did not end within $1 s" >>"$work/log"
		turn_failed=1
		turn_cancel
	else
		kill "$timer"
		wait "$timer" || true
	fi
	turn_pid=
	[ -n "$turn_failed" ] || return 0
	any_turn_failed=1
	say "$label failed in ${*:3} at scale $size; the ends of the logs:"
	tail -n 12 "$work/daemons.log" "$work/log" >&2
}

# turn_record SIZE SIZE-IN-WORDS TASK...: adds the measurements of the turn to $results, or the failure of these tasks.
turn_record() {
	local task seconds cpu
	if [ -n "$turn_failed" ]; then
		printf "%s\t$label\t$1\tfailed\n" "${@:3}" >>"$results"
		return
	fi
	cat "$work/turn" >>"$results"
	while read -r task _ _ seconds cpu _; do
		say "$task, $label, $2: $(short "$seconds") s; CPU $(short "$cpu") s"
	done <"$work/turn"
}

# part_run PART LABEL SIZE: gives the system a turn, if it has a chosen task in the part.
part_run() {
	local label=$2 kind size task host_count=1
	local -a chosen=()
	kind=$(kind_of "$label")
	for task in "${tasks[@]}"; do
		if [ "${task_part[$task]}" = "$1" ] && task_applies "$task" "$kind"; then
			chosen+=("$task")
		fi
	done
	[[ ${#chosen[@]} -gt 0 && -z ${system_lacks[$label]:-} ]] || return 0
	size=$(task_size "${chosen[0]}" "$kind" "$3")
	[ "$1" != second ] || host_count=2
	turn_run $((300 + $(scaled 600))) "$host_count" "part_$1"
	turn_record "$size" "scale $size" "${chosen[@]}"
}

# own_row ROW: runs a row that has its own rounds, and its own lines in the table.
own_row() {
	table_begin
	"row_${1//-/_}"
	printf '%s\n' "${table[@]}" >>"$work/table-$label"
}

own_rows_run() {
	local row label host_count kind=pinfs size=$scale
	for row in change-file change-folder memory merge merge-online near-limit ${copies_rows//,/ }; do
		row_is_chosen "$row" || continue
		host_count=1
		[[ $row == change-* || $row == near-limit || $row == memory ]] || host_count=2
		for label in "${builds[@]}"; do
			say "$row, $label"
			turn_run $((300 + $(scaled 3600))) "$host_count" own_row "$row"
			[ -z "$turn_failed" ] || echo "| $row | | failed | | |" >>"$work/table-$label"
		done
	done
}

turns_run() {
	local round part label
	: "${results:=$work/results}"
	: >>"$results"
	tasks_define
	for ((round = 1; round <= rounds; round++)); do
		say "round $round of $rounds"
		for part in "${parts[@]}"; do
			for label in "${systems[@]}"; do
				part_run "$part" "$label" "$scale"
			done
			row_is_chosen growth || continue
			for label in "${systems[@]}"; do
				part_run "$part" "$label" "$(size_times "$scale" 0.1)"
			done
		done
	done
	[ "$rounds" = 0 ] || own_rows_run
}
