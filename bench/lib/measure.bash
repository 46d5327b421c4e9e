# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with who sources it and the files beside this one
# Sourced by the benchmarks: waiting, times, medians, ratios and the table.

say() {
	echo "[$((SECONDS / 60))m$((SECONDS % 60))s] $*" >&2
}

# wait_for SECONDS CMD...: repeats CMD every few milliseconds until it succeeds.
wait_for() {
	local seconds=$1 end=$((SECONDS + $1))
	shift
	until "$@" >/dev/null 2>&1; do
		if [ "$SECONDS" -ge "$end" ]; then
			echo "bench: not within $seconds s: $*" >&2
			tail -n 5 "$work"/*log >&2
			return 1
		fi
		sleep 0.005
	done
}

gone() {
	! kill -0 "$1" 2>/dev/null
}

# anonymous_kib PID: prints the anonymous memory of a process.
anonymous_kib() {
	awk '$1 == "RssAnon:" { print $2 }' "/proc/$1/status"
}

# cpu_seconds PID...: prints the user and system time of these processes, including threads that have ended. It reads
# the clocks of clock_getcpuclockid(3), because /proc has that sum only in steps of 10 ms.
cpu_seconds() {
	perl -MTime::HiRes=clock_gettime -e '
		my $sum = 0;
		for my $pid (@ARGV) {
			my $seconds = clock_gettime(-8 * ($pid + 1) + 2);
			die "bench: the process $pid has ended\n" if $seconds < 0;
			$sum += $seconds;
		}
		printf "%.6f", $sum' "$@"
}

# timed CMD...: prints the seconds that CMD took. Its output goes to the log.
timed() {
	local begin=$EPOCHREALTIME
	"$@" >>"$work/log" 2>&1 || {
		echo "bench: failed: $*; the end of the log:" >&2
		tail -n 5 "$work/log" >&2
		return 1
	}
	calc "$EPOCHREALTIME - $begin"
}

# calc EXPRESSION
calc() {
	awk "BEGIN { printf \"%.6f\", $1 }"
}

# holds CONDITION: whether a condition of awk is true.
holds() {
	awk "BEGIN { exit !($1) }"
}

# median NUMBER...
median() {
	printf '%s\n' "$@" | sort -g | awk '
		{ v[NR] = $1 }
		END { print NR % 2 ? v[(NR + 1) / 2] : (v[NR / 2] + v[NR / 2 + 1]) / 2 }'
}

# short NUMBER: prints it with three significant digits.
short() {
	awk -v x="$1" 'BEGIN {
		if (x >= 100) printf "%.0f", x; else if (x >= 10) printf "%.1f", x
		else if (x >= 1) printf "%.2f", x; else printf "%.3f", x }'
}

table_begin() {
	table=()
}

# table_row WORK REFERENCE OURS RATIO MUST VERDICT(an awk condition)
table_row() {
	local must=$5
	holds "$6" || must+=": missed"
	table+=("| $1 | $2 | $3 | **$4** | $must |")
	say "$1: $2, $3: $4 (must: $5)"
}

# faster WORK THEIRS(seconds) OURS(seconds) MUST(times) NAME: prints a row that says how many times faster
# pinfs is.
faster() {
	local ratio
	ratio=$(calc "$2 / $3")
	table_row "$1" "$5 $(short "$2") s" "$(short "$3") s" "$(short "$ratio")x" "≥ $4x" \
		"$ratio >= $4"
}

table_print() {
	echo "| work, at $pins pins | against | pinfs | ratio | must |"
	echo "|---|---|---|---|---|"
	printf '%s\n' "${table[@]}"
}
