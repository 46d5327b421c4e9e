#!/usr/bin/env bats
# shellcheck disable=SC2154,SC2034 # what the libraries set and read
# Random faults in a cluster of five pinfs in raft mode, while many clients change pins on all mounts:
# peers are killed, disconnected, suspended, and get full disks, slow disks and jumping clocks. The
# results that the clients saw must be linearizable (tests/linear), every acknowledged pin must be in the
# final pinset, and all peers must have the same dump. After a failure, the histories of all rounds, the faults and
# the logs are kept in a folder that the output names; `tests/peers/bin/linear -history FILE` checks one again.
#
#   PINFS_SEED=N           the first seed; each round has the next one (default: 1)
#   PINFS_CHAOS_ROUNDS=N   rounds, one after the other on the same cluster (default: 4)
#   PINFS_CHAOS_MEMBERS=N  peers, at least 3 (default: 5)
#   PINFS_OTHER=PROGRAM    another pinfs, as one with another libraft: whenever a peer starts, chance
#                          decides which of the two it is
# bats file_tags=root,btrfs-release
load ../bats/lib/common
load lib/hosts
load lib/raft
load lib/chaos
load lib/trouble

mapfile -t members < <(seq "${PINFS_CHAOS_MEMBERS:-5}")
DISK_SIZE=192m # of each, in memory, to be filled at once
SECONDS_OF_A_ROUND=8

setup_file() {
	journey_begin
	have_linear || return 0
	local n
	PINFS=$(troubled)
	[ -z "${PINFS_OTHER:-}" ] || PINFS_OTHER=$(troubled "$PINFS_OTHER")
	export PINFS PINFS_OTHER
	for n in "${members[@]}"; do
		host_add "$n"
		mkdir "$(cfg "$n")"
		small_disk_mount "$(cfg "$n")" "$DISK_SIZE"
		raft_init "$n" '.fuse.max_unpins = -1'
	done
	raft_found 1
	for n in "${members[@]:1}"; do
		program "$n"
		PINFS=$picked raft_join "$n" 1
	done
}

# program I: sets $picked to the program to start; I is a random number.
program() {
	picked=$PINFS
	[ -z "${PINFS_OTHER:-}" ] || [ $(($1 % 2)) -eq 1 ] || picked=$PINFS_OTHER
}

setup() {
	have_linear || skip "Go is not there"
}

have_linear() {
	[ -x "$peers_bin/linear" ]
}

teardown() {
	local folder
	journey_log
	[ -z "${BATS_TEST_COMPLETED:-}" ] && [ -n "${seed:-}" ] || return 0
	# The verdict comes last, because ./test shows only the end of the output.
	cat "$trace" "$BATS_TEST_TMPDIR/saw.$seed" || true
	mkdir -p "$JOURNEY_FAILURES"
	folder=$(mktemp -d "$JOURNEY_FAILURES/raft_chaos.XXXXXX")
	cp "$BATS_TEST_TMPDIR"/* "$BATS_FILE_TMPDIR"/*.log "$folder"
	echo "kept in $folder: histories, faults and logs"
	echo "repeat with PINFS_SEED=$seed PINFS_CHAOS_ROUNDS=1"
}

# halt N SECONDS: suspends the process for that time.
halt() {
	local pid
	pid=$(cat "$(mnt "$1").pid")
	kill -STOP "$pid"
	sleep "$2"
	kill -CONT "$pid"
}

# fill N: fills the disk of host N completely.
fill() {
	filler_write "$(cfg "$1")/filler"
}

# one_fault: disturbs one member, and ends the fault before the function returns.
one_fault() {
	local n
	pick "${members[@]}"
	n=$picked
	if likely 30 && leader "${members[@]}"; then
		n=$leading
	fi
	pick kill kill unplug apart halt full slow jump
	say "$picked $n at $(date -u +%T.%3N)"
	case $picked in
	kill)
		pinfs_kill9 "$(mnt "$n")"
		roll 3
		sleep "0.$rolled"
		roll 2
		program "$rolled"
		say "program $rolled"
		PINFS=$picked ours_start "$n"
		;;
	unplug)
		host_unplug "$n"
		roll 3
		sleep "$rolled.5"
		host_plug "$n"
		;;
	apart) # two members form a partition of their own
		host_apart "$n"
		host_apart $((n % ${#members[@]} + 1))
		roll 3
		sleep "$rolled.5"
		host_together "$n"
		host_together $((n % ${#members[@]} + 1))
		;;
	full)
		fill "$n"
		roll 3
		sleep "$rolled.5"
		filler_remove "$(cfg "$n")/filler"
		;;
	slow)
		pick 20 200 1000
		disturb "$n" 0 "$picked"
		sleep 1.5
		calm "$n"
		;;
	jump)
		pick -86400 -60 -2 2 60 86400
		disturb "$n" "$picked" 0
		roll 2
		sleep "$rolled.5"
		calm "$n" # this makes the clock jump back
		;;
	halt)
		roll 2
		halt "$n" "$rolled.7"
		;;
	esac
}

everyone_has() {
	local n
	for n in "${members[@]}"; do
		[ "$(grep -cFf "$1" "$(mnt "$n")/state/export")" = "$(wc -l <"$1")" ] || return 1
	done
}

# a_round SEED
a_round() {
	local clients until mounts=() n
	seed=$1 chance=$1
	trace=$BATS_TEST_TMPDIR/trace.$1
	kept=$BATS_TEST_TMPDIR/kept.$1
	for n in "${members[@]}"; do
		mounts+=("$(mnt "$n")")
	done
	"$peers_bin/linear" -seconds "$SECONDS_OF_A_ROUND" -seed "$1" -kept "$kept" \
		-history "$BATS_TEST_TMPDIR/history.$1" "${mounts[@]}" >"$BATS_TEST_TMPDIR/saw.$1" 2>&1 3>&- &
	clients=$!
	until=$((SECONDS + SECONDS_OF_A_ROUND))
	while [ "$SECONDS" -lt "$until" ]; do
		one_fault
	done
	wait "$clients"
	echo "# seed $1: $(cat "$BATS_TEST_TMPDIR/saw.$1"); $(wc -l <"$kept") pins are kept;" \
		"$(cut -d' ' -f1 "$trace" | sort | uniq -c | tr -s ' \n' ' ')" >&3
	wait_for 30 leader "${members[@]}"
	touch "$(mnt "$leading")/pins/$(cid_of "end of $1").json"
	wait_for 30 all_have_it "$(cid_of "end of $1")"
	wait_for 30 agree "${members[@]}"
	everyone_has "$kept"
}

all_have_it() {
	local n
	for n in "${members[@]}"; do
		ours_has "$n" "$1" || return 1
	done
}

# agree N...: whether these peers have the same dump.
agree() {
	local n
	for n in "$@"; do
		cmp "$(mnt "$1")/state/export" "$(mnt "$n")/state/export" || return 1
	done
}

@test "under random faults clients see one pinset, and acknowledged changes persist" {
	local first=${PINFS_SEED:-1} s
	for ((s = first; s < first + ${PINFS_CHAOS_ROUNDS:-4}; s++)); do
		a_round "$s"
	done
}
