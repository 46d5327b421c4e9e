# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/archive and the files that it sources
# The measurements and tables of bench/archive. A row has one turn (files_turns.bash) at each of two sizes, which writes
# one column of its table. Disk 1 has the peer and the ordinary files, and disk 2 has the backups.

label=pinfs kind=pinfs rounds=1

# These are the figures of the turn, by the name of the step. The last four are bytes.
declare -A seconds_of cpu_of written_by read_by heap_of temporary_of

# bytes_read: prints how much pinfs and Kubo have read by system calls.
bytes_read() {
	local pid
	for pid in "${measured[@]}"; do
		cat "/proc/$pid/io"
	done | awk '$1 == "rchar:" { sum += $2 } END { printf "%.0f", sum }'
}

backup_bytes() {
	find "$work/disk2" -type f -printf '%s\n' | awk '{ sum += $1 } END { printf "%.0f", sum }'
}

# durably COMMAND...: runs the command, and waits until its output is on the disks.
durably() {
	"$@"
	sync -f "$work"/disk[12]
}

# step NAME COMMAND...: measures the command with empty caches. The CPU time is that of the command and of the daemons.
step() {
	local name=$1 size_before read_before cpu_before samples user_seconds system_seconds TIMEFORMAT='%3R %3U %3S'
	size_before=$(backup_bytes)
	restart cold
	await_pins
	settle
	coproc sampler { python3 "$root/bench/lib/memory.py" "${pinfs_pids[1]}"; }
	exec {samples}<&"${sampler[0]}" # bash closes its own descriptor when the sampler ends.
	read -ru "$samples"
	read_before=$(bytes_read)
	cpu_before=$(cpu_seconds "${measured[@]}")
	{ time durably "${@:2}" 2>&1; } 2>"$scratch/times"
	read -r "seconds_of[$name]" user_seconds system_seconds <"$scratch/times"
	cpu_of[$name]=$(calc "$(cpu_seconds "${measured[@]}") - $cpu_before + $user_seconds + $system_seconds")
	read_by[$name]=$(($(bytes_read) - read_before))
	echo >&"${sampler[1]}"
	read -ru "$samples" "heap_of[$name]" "temporary_of[$name]"
	exec {samples}<&-
	written_by[$name]=$(($(backup_bytes) - size_before))
	say "  $name: $(short "${seconds_of[$name]}") s; CPU $(short "${cpu_of[$name]}") s" 2>&"$progress"
}

# await_pins: waits until the peer is ready, and Kubo has exactly its pins. The deadline is that of the turn.
await_pins() {
	until grep -qx 1 "$work/m1/health/ready" &&
		jq -e '(.status.pinned // 0) == .pins and .unpins == 0' "$work/m1/status/summary" >/dev/null; do
		nap 0.2
	done
}

# ---- the table ----

# line_add WORK AGAINST FIGURES TARGET
line_add() {
	printf '%s\t%s\t%s\t%s\n' "$@" >>"$work/turn"
}

# column_begin TITLE SIZE: gives the table and the column of this turn their headings.
column_begin() {
	line_add "$1" against "$2" must
	line_add --- --- --- ---
}

# compare WORK AGAINST UNIT OURS THEIRS [LIMIT]: adds a line with both figures, which are expressions of awk, and their
# ratio. The target is a ratio of at most LIMIT.
compare() {
	local ours theirs ratio must=${6:+≤ $6}
	ours=$(calc "$4") theirs=$(calc "$5")
	ratio=$(calc "$ours / $theirs")
	[ -z "$must" ] || holds "$ratio <= $6" || must+=": missed"
	line_add "$1, $3" "$2" "$(short "$ours") / $(short "$theirs") = **$(short "$ratio")**" "$must"
}

# compare_times WORK AGAINST OUR-STEP THEIR-STEP [LIMIT]
compare_times() {
	compare "$1" "$2" s "${seconds_of[$3]}" "${seconds_of[$4]}" "${5:-}"
}

# compare_heap STEP...: adds a line with the largest growth of the heap in these steps.
compare_heap() {
	local name most=0
	for name; do
		[ "${heap_of[$name]}" -le "$most" ] || most=${heap_of[$name]}
	done
	compare "heap growth" budget MB "$most / 1e6" 100 1
}

# row_print ROW: runs the row at both sizes, and prints its table. The verdicts are those of the larger size.
row_print() {
	local size progress
	local -a columns=()
	for size in "$(calc "$scale / 10")" "$scale"; do
		say "$1, scale $(short "$size")"
		turn_run $((600 + $(scaled 2400))) 1 "row_$1" {progress}>&2
		exec {progress}>&-
		rm -rf "$work/tmpfs/size-$size"
		[ -z "$turn_failed" ] || return 0
		columns+=("$work/column-$size")
		mv "$work/turn" "${columns[-1]}"
	done
	paste "${columns[@]}" | cut -f 1-3,7,8 | sed 's/\t/ | /g; s/.*/| & |/; s/|  |/| |/; 2s/ //g'
	echo
}
