# shellcheck shell=bash
# Small disks, and disks with btrfs, for journeys of root. Sourced by test, run-file.sh and common.bash.

# btrfs_unable: prints why no btrfs can be mounted here, or nothing if it can.
btrfs_unable() {
	if ! PATH=$PATH:/usr/sbin:/sbin type mkfs.btrfs >/dev/null 2>&1; then
		echo "btrfs-progs is not installed"
	elif ! grep -qw btrfs /proc/filesystems; then
		echo "this kernel has not loaded btrfs"
	elif ! PATH=$PATH:/usr/sbin:/sbin losetup --find >/dev/null 2>&1 || ! setpriv --reuid 1000 true 2>/dev/null; then
		echo "no loop device can be used here"
	fi
}

# image_mount TYPE FOLDER SIZE [OPTIONS OF MKFS]: mounts a new file system. Its image and its loop device end with the mount.
image_mount() {
	local image status=0
	image=$(mktemp "${JOURNEY_IMAGES:?}/image.XXXXXX")
	truncate -s "$3" "$image" && PATH=$PATH:/usr/sbin:/sbin "mkfs.$1" -q "${@:4}" "$image" >/dev/null &&
		mount -o loop "$image" "$2" || status=$?
	rm "$image"
	return "$status"
}

# is_on_image FOLDER: whether the folder is the mount of FOLDER.image. Otherwise a simulated power failure would stop the
# file system below it.
is_on_image() {
	local device
	device=$(findmnt -no SOURCE --mountpoint "$1") && [ "$(losetup -nO BACK-FILE "$device")" -ef "$1.image" ]
}

# small_disk_mount FOLDER SIZE: mounts a disk with room for SIZE, such as 24m. It is a tmpfs, or with JOURNEY_DISKS=btrfs a
# btrfs, which takes 12 MiB more. The smallest btrfs has 46 MiB, and gets the file .padding if that is too much.
small_disk_mount() {
	local bytes
	bytes=$(numfmt --from=iec "${2^^}")
	if [ "${JOURNEY_DISKS:-}" != btrfs ]; then
		mount -t tmpfs -o "size=$2" disk "$1"
	elif [ "$bytes" -ge $((34 << 20)) ]; then
		image_mount btrfs "$1" $((bytes + (12 << 20))) --metadata single --nodesize 4096
	else
		small_disk_mount "$1" 34m && filler_write "$1/.padding" && truncate -s "-$bytes" "$1/.padding" && sync -f "$1"
	fi
}

# filler_write FILE: appends to the file until its disk is full. btrfs reserves more than a write needs, and gives that
# back at a sync.
filler_write() {
	local size before=-1
	cat /dev/zero >>"$1" 2>/dev/null || true
	while size=$(stat -c %s "$1") && [ "$size" -gt "$before" ]; do
		before=$size
		sync -f "$1" 2>/dev/null || true
		dd if=/dev/zero bs=4k >>"$1" 2>/dev/null || true
	done
}

# filler_remove FILE: returns when the disk has the space of the file again.
filler_remove() {
	rm "$1"
	sync -f "${1%/*}"
}
