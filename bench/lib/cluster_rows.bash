# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with who sources it and the files beside this one
# Sourced by bench/cluster: one function per row of the table.

# ---- joining ----

join_rounds=3
join_settle_s=160 # a Go peer announces its heads for the first time within two periods
wait_pairs=16
wait_pause_s=120 # two of its periods

# The time until a joining peer hears an announcement is random, and most of the total for pinfs: uses the
# mean of many such waits and of a few complete joins.
row_join() {
	local round kind took waits_file=$work/waits
	local -A waited span all cpu mb
	kubo_start # without Kubo a Go peer publishes nothing but its heads
	say "waits for the first pin"
	waits_all >"$waits_file"
	for kind in go ours; do
		waited[$kind]=$(sed -n "s/^$kind //p" "$waits_file" | mean)
	done
	source_full go
	sleep "$join_settle_s"
	for ((round = 0; round < join_rounds; round++)); do
		for kind in ours go; do
			joined "$kind"
			took=$(span "${first_s:-0}" "${all_s:-$limit}")
			span[$kind]+="$took " cpu[$kind]+="$cpu_s " mb[$kind]+="$peak_mb "
		done
	done
	for kind in go ours; do
		span[$kind]=$(mean <<<"${span[$kind]}") cpu[$kind]=$(mean <<<"${cpu[$kind]}")
		mb[$kind]=$(highest <<<"${mb[$kind]}")
		all[$kind]=$(calc "${waited[$kind]} + ${span[$kind]}")
	done
	joined_row "a peer joins a Go peer: from its start until it has all" "${all[go]}" "${all[ours]}" 5
	joined_row "part of it: until the joining peer has its first pin (in $(grep -c go "$waits_file") and $(
		grep -c ours "$waits_file"
	) joins)" "${waited[go]}" "${waited[ours]}" 1
	joined_row "the rest" "${span[go]}" "${span[ours]}" 5
	joined_row "CPU meanwhile" "${cpu[go]}" "${cpu[ours]}" 5
	kubo_stop
	table_row "anonymous memory meanwhile, the peak" "$(short "${mb[go]}") MB" \
		"$(short "${mb[ours]}") MB" "$(short "$(calc "${mb[go]} / ${mb[ours]}")")x less" \
		"≤ 96 MB" "${mb[ours]} <= 96"
}

# In parallel, since it is mostly waiting. The sources are prepared first, so that a failure ends the run at once.
waits_all() {
	local i n source_host pids=()
	head -n 1 "$work/dump" >"$work/one"
	for ((i = 0; i < wait_pairs; i++)); do
		source_host=$((5 + 2 * i))
		for n in "$source_host" $((source_host + 1)); do
			host_add "$n"
			mkdir "$work/m$n"
		done
		member_init go "$source_host"
		import_go "$work/one" >>"$work/init.log" 2>&1
	done
	for ((i = 0; i < wait_pairs; i++)); do
		waits $((5 + 2 * i)) ours go ours ours go ours &
		pids+=($!)
	done
	for i in "${pids[@]}"; do
		wait "$i"
	done
}

# The mean of the numbers on standard input.
mean() {
	tr -s ' ' '\n' | awk 'NF { sum += $1; n++ } END { printf "%.6f", sum / n }'
}

highest() {
	tr -s ' ' '\n' | sort -g | tail -n 1
}

# How fast pinfs serves its history: a Go peer joins it.
row_serve() {
	local from_ours
	source_full ours
	joined go
	from_ours=$(span "${first_s:-0}" "$all_s")
	source_full go
	joined go
	joined_row "a Go peer joins: from a Go peer, from ours; from its first pin" \
		"$(span "${first_s:-0}" "$all_s")" "$from_ours" 0.9
}

# One block per pin: the history of a peer without batching, merged by a peer that was offline.
row_deltas() {
	local count=20000 oldest newest ours_s
	members_stop
	rm -f "$work/full"
	member_init go 1
	member_start go 1
	oldest=$(dumped head) newest=$(dumped tail)
	say "the source makes $count pins"
	first_number "$count"
	rest 1 "pins/$oldest" -X POST >/dev/null
	"$bench_writers" 1 "$first" "$((count - 2))" "$(member_target 1)" >/dev/null
	rest 1 "pins/$newest" -X POST >/dev/null
	join ours "$count" "$oldest"
	ours_s=$(span "$first_s" "$all_s")
	say "ours: first after $first_s s, all after $all_s s, CPU $cpu_s s"
	join go "$count" "$oldest" "$newest"
	say "go: first after ${first_s:--} s, all after ${all_s:--} s, CPU $cpu_s s"
	joined_row "$count deltas of one pin: from the first, $(rate "$count" "$ours_s")" \
		"$(span "${first_s:-0}" "$all_s")" "$ours_s" 1
}

round_trip_ms=40
distant_go_blocks=1000 # a Go peer would need more than an hour for 100000

# A peer joins a pinfs through a link with a delay. The history is like that of many versions of folders.
row_distant() {
	local go_blocks=$((blocks < distant_go_blocks ? blocks : distant_go_blocks)) go_s ratio link
	members_stop
	rm -f "$work/full"
	host_apart "$joiner" # the delayed link is its only way to the source
	ip route add "$(host_ip "$joiner")" dev cluster1
	rm -f "$work/delay.log"
	python3 "$root/bench/lib/delay.py" "$bridge_ip" 19096 "$(host_ip "$source_host")" 9096 "$round_trip_ms" \
		>"$work/delay.log" 2>&1 &
	link=$!
	wait_for 10 grep listening "$work/delay.log"
	join_distant go "$go_blocks"
	go_s=$(span "${first_s:-0}" "${all_s:-$limit}")
	[ -z "$store" ] || join_stored
	join_distant ours "$blocks"
	kill "$link"
	ip route del "$(host_ip "$joiner")" dev cluster1
	host_together "$joiner"
	[ -n "$all_s" ] || {
		echo "bench/cluster: the distant join did not end within $limit s" >&2
		return 1
	}
	ratio=$(calc "($blocks / $all_s) / ($go_blocks / $go_s)")
	table_row "a peer joins $blocks blocks at a round trip of $round_trip_ms ms: from its start until it has all" \
		"$(rate "$go_blocks" "$go_s") from the first of $go_blocks blocks" \
		"$(short "$all_s") s, $(rate "$blocks" "$all_s"), CPU $(short "$cpu_s") s, $(short "$peak_mb") MB" \
		"$(short "$ratio")x" "≤ 60 s" "$all_s <= 60"
}

# join_distant JOINER BLOCKS: sets the variables of join.
join_distant() {
	local made count oldest newest source_address
	member_init ours "$source_host"
	say "writing a history of $2 blocks"
	made=$("$bench_versions" "$work/c$source_host/lmdb" "$2")
	read -r count oldest newest <<<"$made"
	member_start ours "$source_host"
	source_address=/ip4/$bridge_ip/tcp/19096/p2p/$(jq -r .id "$work/c$source_host/identity.json")
	join "$1" "$count" "$oldest" "$newest"
	say "$1: first after ${first_s:--} s, all after ${all_s:-more than $limit} s, peak $peak_mb MB, CPU $cpu_s s"
	say "CPU of the source: $(cpu_seconds "${pid[$source_host]}") s"
	member_stop "$source_host"
}

# The living pins arrive first, so the join is complete only when the peer logs that it has its pinset.
join_stored() {
	local source_address join_awaits_history=1 count
	member_init ours "$source_host"
	mkdir -p "$work/c$source_host/lmdb"
	cp "$store" "$work/c$source_host/lmdb/data.mdb"
	member_start ours "$source_host"
	count=$(member_count "$source_host")
	source_address=/ip4/$bridge_ip/tcp/19096/p2p/$(jq -r .id "$work/c$source_host/identity.json")
	rm -f "$work/ours$joiner.log"
	join ours "$count" ''
	member_stop "$source_host"
	table_row "a peer joins a store of $(($(stat -c %s "$store") / 1000000)) MB with $count pins at that round trip" "" \
		"${all_s:+$(short "$all_s") s, }CPU $(short "$cpu_s") s, $(short "$peak_mb") MB" "-" "within the limit" "${all_s:-0} > 0"
}

# rate COUNT SECONDS
rate() {
	echo "$(short "$(calc "$1 / $2")")/s"
}

# ---- a cluster of four ----

four_up() {
	local n
	members_stop
	kubo_start
	rm -f "$work/full"
	member_init go 1
	for n in 2 3; do
		member_init go "$n" 1
	done
	member_init ours 4 1
	for n in 1 2 3; do
		member_start go "$n"
	done
	member_start ours 4
	for n in 1 2 3; do
		wait_for 180 sees_four "$n"
	done
}

sees_four() {
	[ "$(rest "$1" peers | grep -c '^{')" = 4 ]
}

row_idle() {
	local n seconds=60 before=() used=()
	four_up
	say "settling"
	sleep 60
	for n in 1 2 3 4; do
		before[n]=$(cpu_seconds "${pid[$n]}")
	done
	sleep "$seconds"
	for n in 1 2 3 4; do
		used[n]=$(calc "1000 * ($(cpu_seconds "${pid[$n]}") - ${before[n]})")
	done
	members_stop
	kubo_stop
	say "CPU in ms: ${used[*]}"
	cpu_row "$seconds" "$(median "${used[@]:1:3}")" "${used[4]}"
}

# cpu_row SECONDS THEIRS OURS
cpu_row() {
	table_row "CPU of an idle member beside three, in $1 s" "$(short "$2") ms" "$(short "$3") ms" \
		"$(short "$(calc "$2 / $3")")x less" "≥ 1x less" "$3 <= $2"
}

# Pins made on one Go peer, and seen on another one and on pinfs in turns. The first ones are not counted.
row_arrival() {
	local medians
	four_up
	arrivals 3 >/dev/null
	medians=$(arrivals 50)
	members_stop
	kubo_stop
	arrival_row "${medians% *}" "${medians#* }"
}

# arrivals COUNT
arrivals() {
	first_number "$((2 * $1))"
	"$bench_arrival" "$first" "$1" "$(member_target 1)" "$(member_target 2)" "$(member_target 4)"
}

# arrival_row THEIRS OURS: times in milliseconds.
arrival_row() {
	table_row "from \`POST /pins\` on a Go peer until the measured peer lists the pin" "on a Go peer $(short "$1") ms" \
		"$(short "$2") ms" "$(short "$(calc "$2 / $1")")x" "≤ 1x" "$2 <= $1"
}

# ---- pins made on pinfs, received by a Go peer ----

# pinned_by KIND COUNT: 32 writers pin on that peer. Sets made_s, the seconds until all pins are accepted, and
# all_s, until the Go peer has them.
pinned_by() {
	local begin
	members_stop
	rm -f "$work/full"
	member_init "$1" 1
	member_init go 2 1
	member_start "$1" 1
	member_start go 2
	first_number 1
	"$bench_writers" 1 "$first" 1 "$(member_target 1)" >/dev/null
	wait_for 180 received 1
	first_number "$2"
	begin=$EPOCHREALTIME
	made_s=$("$bench_writers" 32 "$first" "$2" "$(member_target 1)")
	wait_for "$limit" received "$(($2 + 1))"
	all_s=$(calc "$EPOCHREALTIME - $begin")
	say "$1: accepted in $made_s s, received in $all_s s"
}

received() {
	[ "$(member_count 2)" = "$1" ]
}

row_accept() {
	local count=16000 made theirs
	pinned_by go "$count"
	made=$made_s theirs=$all_s
	pinned_by ours "$count"
	joined_row "$count pins by 32 writers: accepted, $(rate "$count" "$made_s")" "$made" "$made_s" 1
	joined_row "the same, until a Go peer has them, $(rate "$count" "$all_s")" "$theirs" "$all_s" 1
}
