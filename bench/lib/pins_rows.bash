# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/pins and the files that it sources
# The rows of bench/pins, and their turns (files_turns.bash).
#
# $results has a line for each measurement, with tabs between these fields: row, system, pins, seconds, CPU seconds of
# the peer and Kubo, CPU seconds of the peer, and calls to Kubo per pin. A failure has the word "failed" in place of the
# last four.

parts=(far trees near batch)
declare -A part_pins=([far]=1000 [trees]=400 [near]=2000 [batch]=2000) # These are the sizes at scale 1.

chosen_rows=()
declare -A row_part=() row_target=() row_title=()

# row NAME PART TARGET TITLE: defines a row. The target is the largest share of the Go peer's time.
row() {
	! row_is_chosen "$1" || chosen_rows+=("$1")
	row_part[$1]=$2 row_target[$1]=$3 row_title[$1]=$4
}

row far far 0.3 "import, round trip of $round_trip_ms ms"
row trees trees 0.3 "import, four blocks each, $round_trip_ms ms"
row near near 0.7 "import, same machine"
row refill near 0.8 "refill an emptied Kubo"
row unpin near 0.8 "unpin, one by one"
row batch batch 0.8 "unpin, as a list"

# task_size ROW KIND SIZE: prints the number of pins, which is the same for all kinds. files_report.bash needs this name.
task_size() {
	scaled "${part_pins[${row_part[$1]}]}" "$3"
}

# sizes_chosen: prints the scale, after its tenth if the row "growth" is chosen.
sizes_chosen() {
	! row_is_chosen growth || echo "$(size_times "$scale" 0.1) "
	echo "$scale"
}

# ---- measuring ----

# pins_measure ROW ACTION [OPTIONS...]: measures an action of pins_client.py, checks its result, and notes the figures if
# the row is chosen. The CPU time and the calls include the work that the programs do afterwards, until they are idle.
pins_measure() {
	local calls_before cpu_before peer_cpu_before seconds polls cpu peer_cpu calls
	local -a peer=(${peer_pid:+"$peer_pid"}) profiler=()
	if [[ -n $profiles && $kind = pins_pinfs ]] && row_is_chosen "$1"; then
		mkdir -p "$profiles"
		profiler=(perf record -q -g -o "$profiles/$1-$label-$pins.data" -p "$peer_pid" --)
	fi
	rm -f "$scratch/measurement"
	settle
	calls_before=$(kubo_calls)
	cpu_before=$(cpu_seconds "${measured[@]}")
	peer_cpu_before=$(cpu_seconds "${peer[@]}")
	on 1 "${profiler[@]}" python3 "$root/bench/lib/pins_client.py" measure "$scratch" "${@:2}" ${peer_pid:+--peer "$peer_pid"}
	read -r seconds polls <"$scratch/measurement"
	wait_for 120 daemons_are_idle
	cpu=$(calc "$(cpu_seconds "${measured[@]}") - $cpu_before")
	peer_cpu=$(calc "$(cpu_seconds "${peer[@]}") - $peer_cpu_before")
	calls=$(calc "($(kubo_calls) - 1 - $calls_before - $polls) / $pins")
	client verify "$scratch" "$2" ${peer_pid:+--peer "$peer_pid"}
	source_is_only_connection
	row_is_chosen "$1" || return 0
	printf '%s\t%s\t%s\t%s\t%s\t%s\t%s\n' "$1" "$label" "$pins" "$seconds" "$cpu" "$peer_cpu" "$calls" >>"$work/turn"
}

# ---- the parts ----

# import_from near|far ROW LEAVES
import_from() {
	source_fill "$pins" "$3"
	source_place "$1"
	source_connect
	system prepare
	system import "$2"
}

part_far() {
	import_from far far 0
}

part_trees() {
	import_from far trees 3
}

part_near() {
	import_from near near 0
	if row_is_chosen refill; then
		kubo_empty
		system refill refill
	fi
	! row_is_chosen unpin || system unpin unpin
}

part_batch() {
	import_from near unrecorded 0
	system batch batch
}

# ---- the turns ----

# pins_part_run PART LABEL SIZE: gives the system a turn, if the part has a chosen row.
pins_part_run() {
	local label=$2 size=$3 kind pins row has_old_repository=
	local -a chosen=()
	for row in "${chosen_rows[@]}"; do
		[ "${row_part[$row]}" != "$1" ] || chosen+=("$row")
	done
	[ ${#chosen[@]} -gt 0 ] || return 0
	kind=pins_$(kind_of "$label")
	[ "$label" != old-repository ] || has_old_repository=yes
	pins=$(scaled "${part_pins[$1]}")
	turn_run $((120 + $(scaled 600))) 2 "part_$1"
	turn_record "$pins" "$pins pins" "${chosen[@]}"
}

pins_turns_run() {
	local round part size label
	: "${results:=$work/results}"
	: >>"$results"
	for ((round = 1; round <= rounds; round++)); do
		say "round $round of $rounds"
		for part in "${parts[@]}"; do
			for size in $(sizes_chosen); do
				for label in "${systems[@]}"; do
					pins_part_run "$part" "$label" "$size"
				done
			done
		done
	done
}
