#!/usr/bin/env bats
# An ordinary user keeps an archive on exFAT, which has no links, modes or owners, and forbids some characters in names.
# bats file_tags=root
load lib/common
load lib/archive

setup() {
	skip_without_kubo
	accounts_there || skip "this namespace has no ordinary users"
	PATH=$PATH:/usr/sbin:/sbin
	type mkfs.exfat mount.exfat-fuse >/dev/null || skip "exfatprogs and exfat-fuse are not installed"
	losetup --find >/dev/null || skip "this machine has no loop devices"
	disk=$BATS_FILE_TMPDIR/usb archive="$BATS_FILE_TMPDIR/usb/My Backup"
	mkdir "$disk"
	truncate -s 64M "$disk.image"
	mkfs.exfat "$disk.image"
	peer_of user
}

# disk_mount rw|ro: mounts the disk for the user, as a desktop does. Its loop device ends with the mount.
disk_mount() {
	mount -t exfat-fuse -o "loop,uid=1000,gid=1000,umask=022,$1" "$disk.image" "$disk" 3>&-
}

# in_mount COMMANDS: runs the commands as the user in the mount of pinfs.
in_mount() {
	as user timeout $((60 * PINFS_SLOW)) bash -ec "cd '$M'; $1"
}

# give COMMAND: runs that command of archive/.
give() {
	in_mount "echo '$archive' >archive/$1"
}

kibibytes() {
	du -sk --apparent-size "$archive" | cut -f 1
}

# content: prints the CIDs of all pins, and the names, modes, links and bytes of the folder.
content() {
	in_mount 'jq .cid state/export; find files/ -mindepth 1 -printf "%p %m %l\n" -type f -exec sha256sum {} + | sort'
}

@test "an archive on exFAT is saved, checked, repaired, pruned and restored" {
	local size saved
	kubo_start
	daemon_fresh
	disk_mount rw
	fails touch "$disk/a:b"
	fails ln -s a "$disk/link"
	as user mkdir "$archive"

	stage "the first save has names, links and modes that exFAT cannot store"
	in_mount 'head -c 1M /dev/urandom >files/brief; mkdir "files/a:b?"; cd "files/a:b?"
		head -c 2M /dev/urandom >large; echo upper >LARGE; chmod 750 large; ln -s large link'
	give save
	size=$(kibibytes)

	stage "the second save writes only the change"
	in_mount 'echo changed >"files/a:b?/LARGE"; rm files/brief; sync files/; rm -r files/brief~versions'
	give save
	[ "$(kibibytes)" -lt $((size + 100)) ]
	give check
	rm "$(archive_snapshots "$archive" | head -n 1)"

	stage "a check finds damage, and a save repairs it"
	printf 'bit rot!' | dd of="$(archive_largest_pack "$archive")" bs=1 seek=1500000 conv=notrunc status=none
	refused "Input/output error" give check
	compgen -G "$archive/packs/*.damaged"
	give save
	give check

	stage "a prune frees the damaged pack, and the file that only the first snapshot had"
	give prune
	fails compgen -G "$archive/packs/*.damaged"
	[ "$(kibibytes)" -lt $((size - 900)) ]

	stage "a new peer restores from the disk, which is read-only now"
	saved=$(content)
	umount "$disk"
	pinfs_stop "$M"
	kubo_stop
	rm -r "$BATS_FILE_TMPDIR/kubo"
	kubo_start
	daemon_fresh
	disk_mount ro
	give restore
	diff <(echo "$saved") <(content)
}
