#!/usr/bin/env bats
# Machines that nobody uses write nothing, and seldom wake up. Each runs Kubo and pinfs as ./run does.
# bats file_tags=root,long
# shellcheck disable=SC2154 # what the libraries set
load ../bats/lib/common
load lib/hosts
load lib/merge

# So many seconds cover two ticks of a resting peer, two checks of its disk, and a comparison of the pins with Kubo.
period=21

setup_file() {
	journey_begin
}

setup() {
	skip_without_kubo
}

teardown() {
	local file
	journey_log
	cat "$BATS_TEST_TMPDIR/counts" 2>/dev/null || true
	for file in "$BATS_FILE_TMPDIR"/m[0-9]*.pid; do
		[ ! -e "$file" ] || { stop_pid "$(cat "$file")" && rm "$file"; }
	done
}

# run_both N [OPTIONS]: runs pinfs and Kubo on the new host N, with the default intervals except that of the comparisons.
run_both() {
	local at
	at=$(mnt "$1")
	host_add "$1"
	ours_init "$1" '.cluster.pin_recover_interval = "20s" | .cluster.monitor_ping_interval = "15s"
		| .cluster.pubsub.heartbeat_interval = "10s" | .consensus.crdt.rebroadcast_interval = "1m"
		| .informer[].metric_ttl = "30s"'
	mkdir -p "$at"
	IPFS_PATH=$BATS_FILE_TMPDIR/kubo$1 XDG_DATA_HOME=$BATS_FILE_TMPDIR/data$1 PATH=$peers_bin:$PATH become "$1" \
		"$project/packages/pinfs-kubo" run "$PINFS" -f -o "config=$(cfg "$1")" "${@:2}" "$at" >>"$at.log" 2>&1 3>&- &
	echo $! >"$at.pid"
	wait_for 60 ready_or_dead "$at"
}

# wakeups STATUS...: prints how often these threads have gone to sleep.
wakeups() {
	awk '/^voluntary_ctxt_switches/ { n += $2 } END { print n }' "$@"
}

# counters SCRIPT: prints the wakeups of that pinfs-kubo and of its pinfs, and the bytes that pinfs
# has made dirty. These bytes include mapped files, and files without a name.
counters() {
	local peer
	peer=$(pgrep -P "$1" -x pinfs)
	echo "$(wakeups "/proc/$1/status") $(wakeups "/proc/$peer"/task/*/status) $(awk '/^write_bytes/ { print $2 }' "/proc/$peer/io")"
}

# rests N WAKEUPS: whether host N writes nothing for a period, while pinfs-kubo wakes up once a second and pinfs at
# most so often.
rests() {
	local script since=$BATS_TEST_TMPDIR/since began=$SECONDS changed seconds
	local -a before after
	script=$(pid_of "$(mnt "$1")")
	sync "$(cfg "$1")/lmdb/lock.mdb" # Only a write to a clean page of a mapping counts.
	touch "$since"
	read -ra before < <(counters "$script")
	sleep "$period"
	read -ra after < <(counters "$script")
	seconds=$((SECONDS - began + 1))
	changed=$(find "$(cfg "$1")" "$BATS_FILE_TMPDIR"/{kubo,data}"$1" "$(mnt "$1").log" -newer "$since")
	echo "in $seconds s: ${before[*]} became ${after[*]}; changed: $changed" >>"$BATS_TEST_TMPDIR/counts"
	[ -z "$changed" ] && ((after[2] == before[2] && after[0] - before[0] <= seconds && after[1] - before[1] <= $2 * seconds))
}

@test "an idle machine with earlier versions and a connected member writes nothing, and seldom wakes up" {
	local text
	run_both 1
	run_both 2 --bootstrap "$(peer_address 1)"
	mkdir "$(files 1)/notes"
	for text in first second; do
		echo "$text" >"$(files 1)/notes/todo"
		sync "$(files 1)/notes"
	done
	wait_for 60 grep -x second "$(files 2)/notes/todo"
	# The member, the comparisons and the sanitizers add wakeups. A peer that does not rest has more than four a second.
	wait_for 180 rests 1 3

	stage "a change of the member ends the rest"
	echo third >"$(files 2)/notes/todo"
	sync "$(files 2)/notes"
	wait_for 30 grep -x third "$(files 1)/notes/todo"
}
