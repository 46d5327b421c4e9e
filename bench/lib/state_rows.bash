# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/run and the files beside this one
# Sourced by bench/run: restores and dumps of allocated pins, and the comparison with another build of pinfs.

# is_idle PID: the process uses less than a twentieth of a core for a second.
is_idle() {
	local begin
	begin=$(cpu_seconds "$1")
	sleep 1
	holds "$(cpu_seconds "$1") - $begin < 0.05"
}

# state_round PROGRAM DUMP: restores DUMP on a new peer, and reads it back when the peer is idle. The kernel has not
# cached that dump yet. Sets $restore_s and $dump_s.
state_round() {
	local pinfs=$work/pinfs # The process is found by this name.
	ours_stop
	ln -sf "$1" "$pinfs"
	ours_init round
	ours_start round
	sync -f "$work"
	restore_s=$(timed cp "$2" "$work/m/state/import")
	wait_for 900 is_idle "$(pgrep -x pinfs)"
	sync -f "$work"
	dump_s=$(timed cp "$work/m/state/export" "$work/ours")
	cmp "$2" "$work/ours"
	ours_stop
	rm -r "$work/ours" "${work:?}/round"
}

row_allocated() {
	local their_restores=() their_dumps=() restores=() dumps=() i
	go_stop
	"$bench_gen" --allocated "$pins" >"$work/allocated"
	for ((i = 0; i < rounds; i++)); do
		state_round "$(realpath "$pinfs")" "$work/allocated"
		restores+=("$restore_s")
		dumps+=("$dump_s")
		go_init go-allocated
		sync -f "$work"
		their_restores+=("$(timed "$go" -c "$work/go-allocated" state import -f "$work/allocated")")
		sync -f "$work"
		their_dumps+=("$(timed "$go" -c "$work/go-allocated" state export -f "$work/out")")
		cmp "$work/allocated" "$work/out"
	done
	faster "restore, with allocations and metadata" "$(median "${their_restores[@]}")" "$(median "${restores[@]}")" \
		20 "\`state import\`"
	faster "dump, with allocations and metadata" "$(median "${their_dumps[@]}")" "$(median "${dumps[@]}")" \
		10 "\`state export\`"
	rm -r "$work/out" "$work/allocated" "${work:?}/go-allocated"
}

# compare_builds WHAT ARGUMENT...: adds two rows for the dump that bench-gen prints with these arguments.
compare_builds() {
	local their_restores=() their_dumps=() restores=() dumps=() i
	"$bench_gen" "${@:2}" >"$work/dump"
	for ((i = 0; i < rounds; i++)); do
		state_round "$before" "$work/dump"
		their_restores+=("$restore_s")
		their_dumps+=("$dump_s")
		state_round "$(realpath "$pinfs")" "$work/dump"
		restores+=("$restore_s")
		dumps+=("$dump_s")
	done
	faster "restore $1" "$(median "${their_restores[@]}")" "$(median "${restores[@]}")" 1.3 "${before##*/}"
	faster "dump $1" "$(median "${their_dumps[@]}")" "$(median "${dumps[@]}")" 1.5 "${before##*/}"
}

# rows_before: compares pinfs with the build $before. The targets apply to 0.2.0.
rows_before() {
	local n
	for n in $((pins / 10)) "$pins"; do
		compare_builds "$n pins" "$n"
		compare_builds "$n pins with allocations and metadata" --allocated "$n"
	done
}
