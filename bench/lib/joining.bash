# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with who sources it and the files beside this one
# Sourced by bench/cluster: how long a peer takes to get the pins of another one.
#
# Counting the pins of a Go peer lists its pinset, so one pin tells whether it has everything: the history is
# a chain that a joining peer merges from the newest block to the oldest, so that it is complete when it has
# the first pin that the source ever made. pinfs merges a large block in parts, and reports the number of its
# pins cheaply.

source_host=1 joiner=2 # hosts; there are no others
join_args=()           # arguments of the joining program
source_address=        # if it is set, the joining peer dials this address in place of that of the source
join_awaits_history=   # if it is set, a pinfs has all pins only when it has merged the whole history

# join JOINER COUNT OLDEST [NEWEST]: starts an empty peer of that kind beside the running source, which has
# COUNT pins. Sets first_s and all_s, the seconds from its start until it had the NEWEST pin (or any) and all
# pins; all_s is empty if that took longer than the limit. Sets peak_mb, its peak of anonymous memory, and
# cpu_s.
join() {
	local begin end
	member_init "$1" "$joiner" "$source_host"
	[ -z "$source_address" ] || echo "$source_address" >"$work/c$joiner/peerstore"
	first_s='' all_s='' peak_kib=0
	begin=$EPOCHREALTIME
	end=$((SECONDS + limit))
	member_launch "$1" "$joiner" "${join_args[@]}"
	while [ -z "$all_s" ] && [ "$SECONDS" -lt "$end" ]; do
		sleep 0.1
		look "$2" "$3" "${4:-}"
	done
	cpu_s=$(cpu_seconds "${pid[$joiner]}")
	[ -z "$all_s" ] || [ "$(member_count "$joiner")" = "$2" ] || {
		echo "bench/cluster: not $2 pins, but $(member_count "$joiner")" >&2
		return 1
	}
	peak_mb=$(calc "$peak_kib * 1024 / 1e6")
	member_stop "$joiner"
}

look() {
	local kib n=0 now
	kib=$(anonymous_kib "${pid[$joiner]}")
	peak_kib=$((kib > peak_kib ? kib : peak_kib))
	now=$(calc "$EPOCHREALTIME - $begin")
	if [ "${kind[$joiner]}" = ours ]; then
		n=$(member_count "$joiner" 2>/dev/null) || n=0
	elif [ -z "$first_s" ]; then
		! member_has "$joiner" "${3:-$2}" || n=1
	else
		! member_has "$joiner" "$2" || n=$1
	fi
	[ "${n:-0}" -eq 0 ] || first_s=${first_s:-$now}
	[ -z "$join_awaits_history" ] || grep -q "this peer has its pinset" "$work/ours$joiner.log" || n=0
	[ "${n:-0}" -lt "$1" ] || all_s=$now
}

# source_full KIND: restarts host 1 with the pins of the dump.
source_full() {
	members_stop
	if [ "$(cat "$work/full" 2>/dev/null)" != "$1" ]; then
		rm -f "$work/full"
		member_init "$1" 1
		say "$1 imports $pins pins"
		"import_$1" >>"$work/init.log" 2>&1
		echo "$1" >"$work/full"
	fi
	say "the source: $1"
	member_start "$1" 1
}

# import_go [DUMP]
import_go() {
	"$go" -c "$work/c$source_host" state import -f "${1:-$work/dump}"
}

import_ours() {
	member_start ours 1
	cp "$work/dump" "$work/m1/state/import"
	member_stop 1
}

# dumped LINE-OPTION: prints the CID of a line of the dump (head or tail -n 1).
dumped() {
	"$@" -n 1 "$work/dump" | jq -r .cid
}

# joined JOINER: joins the source that has the dump.
joined() {
	say "$1 joins"
	join "$1" "$pins" "$(dumped head)" "$(dumped tail)"
	say "$1: first after ${first_s:--} s, all after ${all_s:-more than $limit} s, peak $peak_mb MB, CPU $cpu_s s"
}

# waits HOST KIND...: peers of these kinds join the Go peer on HOST one after the other, each on the next free
# host and at a random moment between two announcements. Prints the kind of each, and the seconds until it had
# the only pin, the first line of the dump.
waits() {
	local source_host=$1 joiner=$(($1 + 1)) k
	member_start go "$1"
	sleep "$join_settle_s"
	for k in "${@:2}"; do
		sleep $((RANDOM % wait_pause_s))
		join "$k" 1 "$(dumped head)"
		echo "$k ${all_s:-$limit}"
	done
	member_stop "$1"
}

# joined_row WORK THEIRS OURS MUST: times in seconds; THEIRS empty: more than the limit.
joined_row() {
	local ratio more=
	[ -n "$3" ] || {
		echo "bench/cluster: $1: not within $limit s" >&2
		return 1
	}
	[ -n "$2" ] || more="> "
	ratio=$(calc "${2:-$limit} / $3")
	table_row "$1" "$more$(short "${2:-$limit}") s" "$(short "$3") s" "$more$(short "$ratio")x" \
		"≥ $4x" "$ratio >= $4"
}

# span FIRST ALL: prints the seconds between them, or nothing.
span() {
	[ -z "$2" ] || calc "$2 - $1"
}
