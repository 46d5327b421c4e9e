# shellcheck shell=bash
# Sourced by test: the temporary folder of a run, its processes, and the cleanup at the end. $work/running has
# an empty file for each process to end: 1.PID for those that start others, 2.PID for the rest.

work=
in_memory=

work_begin() {
	work=$(mktemp -d "${TMPDIR:-/tmp}/pinfs-test.XXXXXX")
	chmod 711 "$work" # journeys access mounts below it as other users
	mkdir "$work/running"
	export TMPDIR=$work
	# Unit tests would wait for syncs during half of their time. A container often has only a small /dev/shm.
	if [ -w /dev/shm ] && [ "$(df -Pk /dev/shm | awk 'NR == 2 { print $4 }')" -ge $((4 << 20)) ]; then
		in_memory=$(mktemp -d /dev/shm/pinfs-test.XXXXXX)
		ln -s "$in_memory" "$work/scratch"
	fi
	trap work_end EXIT
	trap 'exit 130' INT
	trap 'exit 143' TERM HUP
}

# Ends the remaining processes by their IDs, and detaches mounts in our folder.
work_end() {
	trap - EXIT
	work_stop 1
	work_stop 2
	local mount
	while IFS= read -r mount; do
		fusermount3 -uz "$mount" 2>/dev/null || umount -l "$mount" || true
	done < <(awk -v below="$work/" 'index($2, below) == 1 { print $2 }' /proc/self/mounts)
	rm -rf "$work" ${in_memory:+"$in_memory"}
}

# work_stop KIND: signals all processes of that kind, then waits for them.
work_stop() {
	local file
	for file in "$work/running/$1".*; do
		[ ! -e "$file" ] || kill -TERM "${file##*.}" 2>/dev/null || rm -f "$file"
	done
	for file in "$work/running/$1".*; do
		[ ! -e "$file" ] || timeout 30 tail --pid="${file##*.}" -f /dev/null || true
	done
}

# work_start FUNCTION ARGS...: runs FUNCTION in the background; its process ID is in $!.
work_start() {
	(
		touch "$work/running/1.$BASHPID"
		trap 'rm -f "$work/running/1.$BASHPID"' EXIT
		"$@"
	) &
}

# work_run SECONDS LOG CMD...: runs a command with a timeout.
work_run() {
	local seconds=$1 log=$2 status=0 child
	shift 2
	timeout --kill-after=20 "$seconds" "$@" </dev/null >"$log" 2>&1 &
	child=$!
	touch "$work/running/2.$child"
	wait "$child" || status=$?
	rm -f "$work/running/2.$child"
	[ "$status" -ne 124 ] || echo "not finished within $seconds s" >>"$log"
	return "$status"
}
