#!/usr/bin/env bats
# The daily backups of an ordinary user go to ext4 images, which are swapped, damaged, filled and automounted.
# If the kernel lacks autofs, tests/bats/run-in-guest.sh runs the tests of automounts.
# bats file_tags=root
# shellcheck disable=SC2030,SC2031,SC2034,SC2154 # setup sets $A for each test; what the libraries use and set
load ../bats/lib/common
load ../bats/lib/archive
load lib/trouble
load lib/daily

# Kubo runs as the user too. A peer that cannot read the repository would sync all file systems for each pin.
setup_file() {
	journey_begin
	have_kubo && accounts_there || return 0
	kubo_init
	chown -R user: "$IPFS_PATH"
	becoming user
	"${becoming[@]}" "$peers_bin/ipfs" daemon --offline >>"$BATS_FILE_TMPDIR/kubo.log" 2>&1 3>&- &
	echo $! >"$BATS_FILE_TMPDIR/kubo.pid"
	wait_for 30 kubo_rpc id
}

setup() {
	skip_without_kubo
	accounts_there || skip "this namespace has no ordinary users"
	PATH=$PATH:/usr/sbin:/sbin
	type mkfs.ext4 >/dev/null || skip "e2fsprogs is not installed"
	losetup --find >/dev/null || skip "this machine has no loop devices"
	chmod a+x "${BATS_TEST_TMPDIR%/*}" "$BATS_TEST_TMPDIR"
	cd "$BATS_TEST_TMPDIR" || return
	point="$PWD/usb disk" A="$PWD/usb disk/pinfs"
	install -d -o user "$point"
	peer_of user
	# The days of the test begin at noon, far from 03:00.
	export TZ=UTC0
	noon=$(($(date -ud 'tomorrow 12:00' +%s) - EPOCHSECONDS))
	set_day 0
}

# Each loop device ends with its mount.
teardown() {
	[ ! -e "$M.pid" ] || kill -CONT "$(pid_of "$M")"
	[ -n "${BATS_TEST_COMPLETED:-}" ] || ! mounted "$M" || timeout 5 cat "$M"/{archive/daily,health/problems} || true
	journey_log
	local status=0 target
	[ ! -e "$M.pid" ] || pinfs_stop "$M" || status=1
	[ -z "${automounter:-}" ] || stop_pid "$automounter" || status=1
	while read -r target; do
		[[ $target != "$BATS_TEST_TMPDIR"/* ]] || umount -lc "$target" || status=1
	done < <(findmnt -lno TARGET | tac)
	rm -f "$BATS_TEST_TMPDIR"/*.image
	return "$status"
}

# begin: starts a new peer that has one file.
begin() {
	rm -rf "$C" "$M.log"
	pinfs_init "$C"
	program=$(troubled)
	chmod a+r "$program"
	start
	write_file photo 100K
}

start() {
	PINFS=$program pinfs_start "$M" "$C" -o allow_other
}

# write_file NAME SIZE
write_file() {
	as user dd if=/dev/urandom of="$M/files/$1" bs=1M count="$2" iflag=count_bytes status=none
	sync "$M/files/"
}

# format DISK [SIZE]: creates a disk that belongs to the user, and has the empty folder pinfs.
format() {
	install -d -o user empty/pinfs
	mkfs.ext4 -q -m 0 -b 4096 -N 256 -E root_owner=1000:1000 -d empty "$1.image" "${2:-16M}"
}

# plug DISK [MOUNT-POINT]
plug() {
	mount -o loop "$1.image" "${2:-$point}"
}

# swap DISK: replaces the disk between two ticks, so that the peer never sees the bare mount point. Linux then
# reuses the loop device and the ID of the mount, unless another program takes them.
swap() {
	kill -STOP "$(pid_of "$M")"
	moment >/dev/null # The peer tells disks apart by the second of their last snapshot.
	umount "$point"
	plug "$1"
	kill -CONT "$(pid_of "$M")"
}

# is_done: whether the disk that was last seen has a backup of today, and no run is due. It does not touch the disk.
is_done() {
	[[ $(<"$M/archive/daily") == *$'state: done for today\n  last complete backup: '"$today"* ]]
}

# has_snapshots N: whether the mounted disk has that many snapshots, and its run has ended.
has_snapshots() {
	[ "$(archive_snapshots "$A" | wc -l)" = "$1" ] && is_done
}

# is_saved: whether the mounted disk has a snapshot of today, and its run has ended.
is_saved() {
	compgen -G "$A/${today}T*Z.car" && is_done
}

# has_not_looked: whether the lock file, which each look creates, is still missing. The read keeps the peer from
# resting, so it ticks each second.
has_not_looked() {
	is_done && [ ! -e "$A/lock" ]
}

@test "two disks that share a path each get their backups, and each keep their own reports" {
	begin
	format home
	format office
	plug home
	archive_do daily "$A"
	wait_for 20 has_snapshots 1
	daily_says "mount point: $point$"
	fails daily_says "same disk"

	stage "an unrelated mount causes no look, but a new mount of the disk does"
	rm "$A/lock"
	mkdir elsewhere
	plug office elsewhere
	stays 2 has_not_looked
	swap home
	wait_for 20 test -e "$A/lock"
	wait_for 20 has_snapshots 1

	stage "a copy that replaces its original gets a snapshot on the same day"
	cp -a "$A" elsewhere/
	umount elsewhere
	set_day 1
	wait_for 20 has_snapshots 2
	swap office
	wait_for 20 has_snapshots 2
	daily_says "another disk at this path, last backed up: $today"

	stage "damage stays reported through a run on the other disk, and a restart"
	printf 'bit rot!' | dd of="$(archive_largest_pack "$A")" bs=1 seek=50000 conv=notrunc status=none
	refused "Input/output error" archive_do check "$A"
	reported archive_damaged
	swap home
	set_day 2
	wait_for 20 is_saved
	pinfs_stop "$M"
	start
	wait_for 20 is_done
	reported archive_damaged
	daily_says "another disk .*in need of repair"
	fails daily_says "damaged:"

	stage "the next run on the damaged disk repairs it, also after the mount point was bare for a while"
	umount "$point"
	set_day 3
	wait_for 20 daily_says "waiting for the disk"
	plug office
	set_day 3 120 # The peer looks for an absent disk each minute.
	wait_for 20 is_saved
	is_calm
	archive_do check "$A"

	stage "the disk that stays away is late after 45 days, and one dismissal forgets it"
	set_day 46
	wait_for 20 is_saved
	is_calm
	set_day 48
	wait_for 20 is_saved
	reported backup_late '.other_disk and .days >= 45'
	echo backup_late >"$M/health/dismiss"
	wait_for 20 fails daily_says "another disk"
	is_calm
}

@test "a swap of two disks with btrfs is noticed, although the mount table has no number of their device" {
	local disk
	type mkfs.btrfs >/dev/null || skip "btrfs-progs is not installed"
	grep -qw btrfs /proc/filesystems || skip "this kernel has not loaded btrfs"
	begin
	install -d -o user empty/pinfs
	for disk in home office; do
		truncate -s 128M "$disk.image"
		mkfs.btrfs -q --rootdir empty "$disk.image"
	done
	plug home
	chown user "$A"
	archive_do daily "$A"
	wait_for 20 has_snapshots 1
	swap office
	wait_for 20 daily_says "looking for another one" # That disk has no archive yet.
}

@test "no archive begins in the bare mount point of a daily disk, until its backups are turned off" {
	local command
	begin
	format first
	format second
	plug first
	rmdir "$A"
	A=$point
	archive_do daily "$A"
	wait_for 20 is_saved
	umount "$point"
	set_day 1
	wait_for 20 daily_says "waiting for the disk"
	for command in save daily; do
		refused "No such file" archive_do "$command" "$A"
		why_says "not mounted at $point;"
	done
	[ -z "$(ls -A "$point")" ]

	stage "a new disk at that mount point is accepted"
	plug second
	rmdir "$point/pinfs"
	archive_do daily "$A"
	wait_for 20 is_saved
	daily_says "another disk at this path"

	stage "the refusal outlasts a restart"
	pinfs_stop "$M"
	umount "$point"
	start
	refused "No such file" archive_do save "$A"
	[ -z "$(ls -A "$point")" ]

	stage "after off, the folder can have an archive, which lies on the disk of Kubo's repository"
	archive_do daily "off $A"
	archive_do save "$A"
	archive_do daily "$A"
	wait_for 20 has_snapshots 2
	daily_says "mount point: $(findmnt -no TARGET -T "$A" | tail -n 1)$"
	daily_says "on the same disk as the content"
}

# The film must fill a whole pack of 256 MiB, since a save that fails removes its unfinished pack.
@test "a disk that was full gets backups again when the large file is gone, and loses no snapshot" {
	local first
	begin
	format small 280M
	plug small
	archive_do daily "$A"
	wait_for 20 is_saved
	first=$(archive_snapshots "$A")
	write_file film 280M
	set_day 1
	wait_for 120 daily_says "waiting to try again"
	reported save_failed .daily
	daily_says "No space left"
	[ "$(df -BM --output=avail "$A" | tr -dc 0-9)" -lt 10 ]

	stage "the next save needs the space that the film has taken"
	rm "$M/files/film"
	sync "$M/files/"
	rm -r "$M/files/film~versions"
	write_file holiday 10M
	set_day 2
	wait_for 60 has_snapshots 2
	is_calm
	[ -e "$first" ]
	archive_do check "$A"
}

# automount_start direct|indirect: makes $point an automount of the disk that automount_connect has chosen.
automount_start() {
	local folder=$PWD/auto key=usb
	grep -qw autofs /proc/filesystems || modprobe --dry-run --quiet fs-autofs ||
		skip "this kernel has no autofs (tests/bats/run-in-guest.sh boots one that has it)"
	type automount >/dev/null || skip "autofs is not installed"
	point=$folder/usb A=$folder/usb/pinfs
	[ "$1" = indirect ] || folder=/- key=$point
	echo "$folder file:$PWD/map --timeout=1 --negative-timeout=1" >master
	echo "$key -fstype=ext4,loop :$PWD/connected" >map
	mount -t tmpfs none /run # The automounter of the machine has its files there.
	# The processes in the automounter's process group trigger no mounts.
	setsid automount --foreground --verbose --dont-check-daemon "$PWD/master" >"$BATS_FILE_TMPDIR/automount.log" 2>&1 3>&- &
	automounter=$!
	wait_for 20 grep -F " $PWD/auto" /proc/self/mounts
}

# automount_connect DISK
automount_connect() {
	ln -sf "$1.image" connected
}

# automount_count: prints how often the automounter has tried to mount the disk.
automount_count() {
	grep -c "attempting to mount" "$BATS_FILE_TMPDIR/automount.log"
}

is_unmounted() {
	! grep -F " $point ext4 " /proc/self/mounts
}

# has_expired: whether the disk is unmounted, and the peer is not about to look at it.
has_expired() {
	is_unmounted && is_done && is_unmounted
}

# is_idle COUNT: whether the disk has not been mounted again since automount_count printed COUNT.
is_idle() {
	is_done && [ "$(automount_count)" = "$1" ]
}

# snapshots_on DISK: prints the days of its snapshots, without mounting it.
snapshots_on() {
	debugfs -R "ls -p pinfs" "$1.image" 2>/dev/null | sed -n 's,.*/\([0-9-]*\)T.*Z\.car/.*,\1,p' | sort
}

# back_up_to_automount direct|indirect
back_up_to_automount() {
	local disk count inside command
	automount_start "$1"
	begin
	for disk in office home; do
		format "$disk"
		automount_connect "$disk"
		archive_do daily "$A"
		wait_for 30 has_expired
	done

	stage "the daily run mounts the disk"
	set_day 1
	wait_for 30 has_expired
	snapshots_on home | grep -x "$today"
	daily_says "mount point: $point$"

	stage "it stays unmounted while other things are mounted, and after a restart"
	count=$(automount_count)
	mkdir elsewhere
	mount -t tmpfs none elsewhere
	stays 3 is_idle "$count"
	pinfs_stop "$M"
	start
	stays 3 is_idle "$count"

	stage "a swapped disk gets its snapshot when another program opens the folder"
	automount_connect office
	exec {inside}<"$A"
	wait_for 30 is_saved
	exec {inside}<&-
	wait_for 30 has_expired

	stage "otherwise it gets one on the next day"
	automount_connect home
	set_day 2
	wait_for 30 has_expired
	snapshots_on home | grep -x "$today"

	stage "without the disk, the backup waits, and a save creates nothing"
	rm connected
	set_day 3
	wait_for 30 daily_says "waiting for the disk"
	is_calm
	for command in save daily; do
		refused "No such file" archive_do "$command" "$A"
		refused "No such file" archive_do "$command" "$point"
	done
	automount_connect office
	wait_for 30 test -d "$A" # The automounter remembers its failure for a second.
	set_day 3 3700           # A daily run waits for an hour after a user's command.
	wait_for 30 has_expired
	snapshots_on office | grep -x "$today"
	stop_pid "$automounter"
	[ ! -e "$point" ] || [ -z "$(ls -A "$point")" ]
}

@test "a direct automount is mounted for its daily backup, and otherwise rests" {
	back_up_to_automount direct
}

@test "an indirect automount is mounted for its daily backup, and otherwise rests" {
	back_up_to_automount indirect
}
