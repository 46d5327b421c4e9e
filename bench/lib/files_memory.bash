# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/files and the files that it sources
# The row of bench/files for a small machine: pinfs, a slow Kubo and cp share a memory cgroup. The cgroup is a new child
# of the benchmark's own one. Where that is not possible, pinfs only sees the files of such a limit.

crowd_files=200000 # This is the size at scale 1. The memory is the same at each scale.
machine_megabytes=512
machine_group= # This is the folder of the new cgroup, if there is one.

make_crowd() {
	make_files "$1" "$(scaled $crowd_files)" 400 50
}

# machine_enter: gives the limit to this process, and to those that it starts. A cgroup v2 that has processes cannot
# limit its children, so only v1 is tried.
machine_enter() {
	local own bytes=$((machine_megabytes * 1000000))
	own=$(sed -n 's,^[0-9]*:memory:,/sys/fs/cgroup/memory,p' /proc/self/cgroup)
	if [ -n "$own" ] && machine_group=$(mktemp -d "$own/pinfs-bench.XXXXXX"); then
		trap machine_leave EXIT
		echo $bytes >"$machine_group/memory.limit_in_bytes"
		echo 0 >"$machine_group/memory.swappiness"
		echo 0 >"$machine_group/cgroup.procs"
		return
	fi
	mount -t tmpfs limits /sys/fs/cgroup
	trap machine_leave EXIT
	mkdir /sys/fs/cgroup/memory
	echo $bytes | tee /sys/fs/cgroup/memory.max >/sys/fs/cgroup/memory/memory.limit_in_bytes
}

machine_leave() {
	kill -CONT "${kubo_pids[1]}" || true
	daemons_stop
	if [ -n "$machine_group" ]; then
		echo 0 >"$machine_group/../cgroup.procs"
		wait_for 20 rmdir "$machine_group"
	else
		umount /sys/fs/cgroup
	fi
}

# anonymous_sample: prints the KiB of anonymous memory of pinfs and of Kubo, and fails if one of them was killed.
anonymous_sample() {
	awk '$1 == "RssAnon:" { printf "%s ", $2; n++ } END { print ""; exit n != 2 }' \
		"/proc/${pinfs_pids[1]}/status" "/proc/${kubo_pids[1]}/status"
}

# store_with_slow_kubo NAME: lets Kubo run for only a third of the time, and prints samples of the memory.
store_with_slow_kubo() {
	local writer
	system store "$1" &
	writer=$!
	until gone "$writer"; do
		kill -STOP "${kubo_pids[1]}"
		nap 0.2
		kill -CONT "${kubo_pids[1]}"
		nap 0.1
		anonymous_sample
	done
	wait "$writer"
}

# peak_of FIELDS: prints the largest sum of these fields of the samples, in MB.
peak_of() {
	cut -d ' ' -f "$1" "$output" | awk '$1 + $2 > most { most = $1 + $2 } END { printf "%.0f", most * 1024 / 1e6 }'
}

row_memory() {
	local limit="a pretended limit"
	data_need crowd
	daemons_stop
	machine_enter
	[ -z "$machine_group" ] || limit="a cgroup"
	system start
	store_with_slow_kubo crowd >"$output"
	table_row "store $(scaled $crowd_files) small files with a slow Kubo: anonymous memory" \
		"$limit of $machine_megabytes MB" "$(peak_of 1) MB, and Kubo $(peak_of 2) MB" "$(peak_of 1,2) MB together" \
		"≤ $machine_megabytes MB" "$(peak_of 1,2) <= $machine_megabytes"
	find "$folder/crowd/" -name 'file-*' >"$output"
	check_listing crowd
	diff -r "$data/crowd/0" "$folder/crowd/0"
}
