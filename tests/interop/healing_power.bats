#!/usr/bin/env bats
# A holder with a real Kubo on a real ext4 loses its power while it fetches: pinfs(1), DURABILITY.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root,btrfs-release
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/healing

# shellcheck disable=SC2034 # for the libraries
members=(1 2)

setup() {
	skip_without_kubo
	D=$BATS_TEST_TMPDIR
	disk=$BATS_FILE_TMPDIR/disk
	for n in 1 2; do
		host_add "$n"
		kubo_in_reach "$n"
	done
	holders_init # It detaches all mounts.
	mkdir "$disk"
	truncate -s 2G "$disk.image"
	"mkfs.${JOURNEY_DISKS:-ext4}" -q "$disk.image"
	disk_mount || skip "no image of a file system can be mounted here"
	for name in kubo2 c2; do
		mv "$BATS_FILE_TMPDIR/$name" "$disk/"
		ln -s "disk/$name" "$BATS_FILE_TMPDIR/"
	done
	host_kubo 1
	host_kubo 2
	holders_start
}

teardown() {
	healing_log
}

disk_mount() {
	mount -o loop,nobarrier "$disk.image" "$disk"
}

# power_failure: cuts off the disk of host 2 by EXT4_IOC_SHUTDOWN. Its journal has just been committed, as happens every
# 5 s, so new files have their names, but not their bytes. One process does all of this, since a child that closes a
# file of the stopped mount would wait for it.
power_failure() {
	local pinfs kubo how=1
	[ -z "${JOURNEY_DISKS:-}" ] || how=2 # btrfs cannot commit without the bytes, so it loses the names too.
	is_on_image "$disk" || return
	pinfs=$(pid_of "$(mnt 2)") kubo=$(<"$(repository 2).pid")
	perl -e 'my @pids = splice @ARGV, 0, 2; kill STOP => @pids;
		open my $disk, "<", $ARGV[0] or die; my $how = pack "L", $ARGV[1]; ioctl $disk, 0x8004587d, $how or die $!;
		kill KILL => @pids' "$pinfs" "$kubo" "$disk" "$how"
	wait_for 15 gone "$pinfs"
	wait_for 15 gone "$kubo"
	fusermount3 -uz "$(mnt 2)"
	wait_for 10 umount "$disk"
	disk_mount
}

# make_folder PATH: the file "last" of the folder is one block.
make_folder() {
	noise "$1/film" 2000000
	noise "$1/last" 100
}

@test "a version or an ordinary pin whose fetch a power failure has interrupted counts only when it is whole" {
	local version v0 raw cid last all=() withheld=() films=()

	stage "host 1 has a version and two ordinary pins, and withholds one block of each"
	pinfs_stop "$(mnt 2)"
	make_folder "$(files 1)/photos"
	make_folder "$D/v0"
	make_folder "$D/raw"
	version=$(store photos)
	v0=$(ipfs_on 1 add -rQ --pin=false "$D/v0")
	raw=$(ipfs_on 1 add -rQ --pin=false --cid-version=1 --chunker=size-262144 "$D/raw")
	touch "$(mnt 1)"/pins/{"$v0","$raw"}.json
	wait_for 30 counts 1 "$version" "$v0" "$raw"
	mapfile -t all < <(tree_of "$version" "$v0" "$raw")
	for cid in "$version" "$v0" "$raw"; do
		mapfile -t -O "${#films[@]}" films < <(tree_of "$(block_at "$cid/film")")
		last=$(block_at "$cid/last")
		withheld+=("$last")
		mv "$(blocks file "$(repository 1)" "$last")" "$D/$last"
	done

	stage "host 2 fetches the rest, and loses its power"
	# Kubo reads no raw leaf, so it finds nothing wrong with empty ones below blocks that were on the disk in time.
	ipfs_on 2 block stat "$(block_at "$raw/film")"
	ipfs_on 2 block stat "$raw"
	sync -f "$disk"
	holder_start 2
	wait_for 60 is_intact 2 "${films[@]}"
	power_failure
	run ! is_intact 2 "${films[@]}"
	echo "${#lines[@]} of ${#films[@]} blocks are lost"
	[[ ${JOURNEY_DISKS:-} || $(find "$(repository 2)/blocks/" -name '*.data' -empty) ]]

	stage "when the copies count, they are on the disk"
	for last in "${withheld[@]}"; do
		cp "$D/$last" "$(blocks file "$(repository 1)" "$last")"
		kubo_on 1 block/put -F "file=@$D/$last" # Kubo may remember that the block was missing
	done
	timers pin_retry=1s
	host_kubo 2
	holder_start 2
	wait_for 60 counts 2 "$version" "$v0" "$raw"
	power_failure
	is_intact 2 "${all[@]}"
}
