# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/files and the files that it sources
# The two hosts of bench/files: their network, their disks, and the daemons on them. Host N has the disk $work/diskN,
# which is also the home folder of its programs, and the mount point $work/mN.

. "$root/tests/lib/netns.bash"

has_own_disks= # This is not empty if each disk is a file system in an image file.
daemons=()     # These are the processes that daemon_start has started, the latest first.
measured=()    # These are the processes whose CPU time counts.

hosts_begin() {
	local host
	work=$(mktemp -d "${TMPDIR:-/tmp}/pinfs-bench.XXXXXX")
	export HOME=$work/home TMPDIR=$work
	hosts_folder=$work
	mkdir "$work"/{home,tmpfs,m1,m2,disk1,disk2}
	trap hosts_end EXIT
	trap 'exit 130' INT
	trap 'exit 143' TERM HUP
	mount -t tmpfs -o mode=0700,size=80% tmpfs "$work/tmpfs"
	mkfifo "$work/silent"
	exec {silent}<>"$work/silent"
	for host in 1 2; do
		host_add "$host"
	done
	if disk_format 1 2>/dev/null && disk_mount 1 2>/dev/null; then
		has_own_disks=1
		umount "$work/disk1"
	else
		say "the disks are plain folders, and \"cold\" leaves their caches filled: image files need root and mkfs.ext4"
	fi
}

hosts_end() {
	trap - EXIT
	trap '' INT TERM HUP
	turn_cancel
	umount -l "$work"/{m1,m2,disk1,disk2,tmpfs} 2>/dev/null || true
	rm -rf --one-file-system "$work"
}

# nap SECONDS: sleeps without starting a process, which would take CPU time from the measured programs.
nap() {
	read -rt "$1" -u "$silent" || true
}

# poll COMMAND...: waits until a command succeeds that starts no process. The deadline is that of the turn.
poll() {
	until "$@"; do
		nap 0.003
	done
}

# ---- disks ----

# disk_format HOST: A new sparse file reads as zeros, so mkfs has little to write, and the kernel nothing to initialise.
disk_format() {
	rm -f "$work/image$1" &&
		truncate -s "$((20 + $(scaled 20 "$scale")))G" "$work/image$1" &&
		PATH=$PATH:/usr/sbin mkfs.ext4 -q -J size=128 -E assume_storage_prezeroed=1 "$work/image$1"
}

# disk_mount HOST: With direct I/O, the image has no second cache that would outlast the mount.
disk_mount() {
	mount -o loop,noatime "$work/image$1" "$work/disk$1" &&
		losetup --direct-io=on "$(findmnt -no SOURCE "$work/disk$1")"
}

disks_unmount() {
	local host
	for host in 1 2; do
		! mountpoint -q "$work/disk$host" || wait_for 20 umount "$work/disk$host"
	done
}

# disks_renew: gives both hosts empty disks.
disks_renew() {
	local host
	disks_unmount
	for host in 1 2; do
		if [ -n "$has_own_disks" ]; then
			disk_format "$host"
			disk_mount "$host"
		else
			find "$work/disk$host" -mindepth 1 -delete
		fi
	done
	sync -f "$work"
}

disks_empty_caches() {
	[ -n "$has_own_disks" ] || return 0
	disks_unmount
	disk_mount 1
	disk_mount 2
}

# ---- daemons ----

# daemon_start HOST COMMAND...: starts a process on the host, and sets $daemon to its ID.
daemon_start() {
	HOME=$work/disk$1 TMPDIR=$work/disk$1 become "$@" >>"$work/daemons.log" 2>&1 </dev/null &
	daemon=$!
	daemons=("$daemon" "${daemons[@]}")
	measured+=("$daemon")
}

# daemons_stop: ends one after the other, so that none loses its server.
daemons_stop() {
	local pid
	for pid in "${daemons[@]}"; do
		kill -TERM "$pid" 2>/dev/null || true
		wait_for 60 gone "$pid" || kill -KILL "$pid"
	done
	umount -cl "$work"/m[12] 2>/dev/null || true
	daemons=() measured=()
}

# daemons_are_idle: whether the daemons use less than a tenth of a CPU for a moment.
daemons_are_idle() {
	local before
	[ ${#measured[@]} -gt 0 ] || return 0
	before=$(cpu_seconds "${measured[@]}")
	nap 0.1
	holds "$(cpu_seconds "${measured[@]}") - $before < 0.01"
}

# listens HOST PORT: whether a program of the host accepts connections at this TCP port.
listens() {
	[ -n "$(on "$1" ss -Hltn "sport = $2")" ]
}
