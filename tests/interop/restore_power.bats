#!/usr/bin/env bats
# A peer loses its power while its real Kubo fetches many small pins: pinfs(1), DURABILITY. Host 1 has only a Kubo with
# the content. On host 2, the peer and its Kubo have an ext4 each, so that no sync of one disk writes the other.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root,btrfs-release
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/healing

SINGLE_BLOCKS=200 TREES=100
PINS=$((SINGLE_BLOCKS + TREES))

# shellcheck disable=SC2034 # for the libraries
members=(2)

setup() {
	local name
	skip_without_kubo
	D=$BATS_TEST_TMPDIR M=$(mnt 2)
	disks=("$BATS_FILE_TMPDIR"/disk-{kubo2,c2})
	timers pin_retry=1s
	kubo_hosts 1
	host_add 2
	kubo_in_reach 2
	touch "$(repository 2)/created-by-pinfs" # pinfs may replace the blocks that a power failure has emptied.
	cp -a "$(repository 2)" "$D/empty-repository"
	ours_init 2
	for name in kubo2 c2; do
		disk_make "$BATS_FILE_TMPDIR/disk-$name" || skip "no image of a file system can be mounted here"
		mv "$BATS_FILE_TMPDIR/$name" "$BATS_FILE_TMPDIR/disk-$name/"
		ln -s "disk-$name/$name" "$BATS_FILE_TMPDIR/"
	done
}

teardown() {
	healing_log
}

disk_make() {
	mkdir "$1"
	truncate -s 256M "$1.image"
	"mkfs.${JOURNEY_DISKS:-ext4}" -q "$1.image"
	disk_mount "$1"
}

disk_mount() {
	mount -o loop,nobarrier "$1.image" "$1"
}

# make_content: gives the Kubo of host 1 the content. Writes the dump to $D/dump, and a line "PIN BLOCK" for each block
# to $D/blocks.
make_content() {
	mkdir "$D/content"
	seq "$SINGLE_BLOCKS" | split -l 1 - "$D/content/block-"
	seq -f "$D/content/tree-%g" "$TREES" | xargs mkdir
	seq "$TREES" | awk -v at="$D/content" '{
		for (i = 1; i <= 3; i++) { file = at "/tree-" $1 "/" i; print $1, i >file; close(file) } }'
	ipfs_on 1 add -r --pin=false --cid-version=1 --progress=false "$D/content" | awk '
		{ depth = split($3, names, "/") }
		depth == 2 { root[names[2]] = $2 }
		depth >= 2 { owner[$2] = names[2] }
		END { for (block in owner) print root[owner[block]], block }' >"$D/blocks"
	cut -d ' ' -f 1 "$D/blocks" | sort -u |
		jq -Rc '{cid: ., replication_factor_min: -1, replication_factor_max: -1}' >"$D/dump"
	[ "$(wc -l <"$D/dump")" = "$PINS" ]
}

connect_kubos() {
	local id
	id=$(jq -r .Identity.PeerID "$(repository 1)/config")
	kubo_on 2 "swarm/connect?arg=/ip4/$(host_ip 1)/tcp/4001/p2p/$id"
}

# pinned: prints the CIDs that have the status pinned.
pinned() {
	find "$M/status/by/pinned/" -name '*.json' -printf '%f\n' | sed 's/\.json$//'
}

pinned_are() {
	[ "$(pinned | wc -l)" = "$1" ]
}

# power_failure_at COUNT: cuts off both disks by EXT4_IOC_SHUTDOWN as soon as COUNT pins are reported as pinned, and
# writes their CIDs to $D/claimed. The journals have just been committed, so new files have their names, but not their
# bytes. One process does all of this, so that no later sync has the time to hide an early report.
power_failure_at() {
	local pinfs kubo disk
	for disk in "${disks[@]}"; do
		mountpoint -q "$disk" # Otherwise the file system below it would be stopped.
	done
	pinfs=$(pid_of "$M") kubo=$(<"$(repository 2).pid")
	# shellcheck disable=SC2016 # for perl
	timeout $((40 * PINFS_SLOW)) perl -le 'my ($count, $folder, @pids) = splice @ARGV, 0, 4; my @pinned;
		while (@pinned < $count) {
			select undef, undef, undef, 0.005;
			opendir my $listing, $folder or die $!;
			@pinned = map /(.*)\.json$/, readdir $listing;
		}
		kill STOP => @pids;
		for (@ARGV) { open my $disk, "<", $_ or die; my $how = pack "L", $ENV{JOURNEY_DISKS} ? 2 : 1; ioctl $disk, 0x8004587d, $how or die $! }
		kill KILL => @pids;
		print for @pinned' "$1" "$M/status/by/pinned" "$pinfs" "$kubo" "${disks[@]}" >"$D/claimed"
	wait_for 15 gone "$pinfs"
	wait_for 15 gone "$kubo"
	fusermount3 -uz "$M"
	for disk in "${disks[@]}"; do
		wait_for 10 umount "$disk"
		disk_mount "$disk"
	done
}

# claims_are_true: whether the stopped Kubo of host 2 has a pin and intact blocks for each CID in $D/claimed.
claims_are_true() {
	echo "$(sort -u "$D/claimed" | wc -l) of $PINS pins count as pinned"
	awk 'NR == FNR { claimed[$1]; next } $1 in claimed { print $2 }' "$D/claimed" "$D/blocks" |
		blocks check "$(repository 2)" || return
	ipfs_on 2 pin ls --offline --type=recursive --quiet >"$D/kubo-pins" || return
	! grep -vxFf "$D/kubo-pins" "$D/claimed"
}

# survives_power_failure: cuts the power when a third of the pins is pinned, and checks the statuses. Then it lets the
# peer finish, and checks them again after another power failure.
survives_power_failure() {
	power_failure_at $((PINS / 3))
	holder_start 2 # Without Kubo, the peer shows the stored statuses, and nothing is fetched.
	pinned >"$D/stored"
	run ! grep -vxFf "$D/stored" "$D/claimed" # No reported status is lost.
	cp "$D/stored" "$D/claimed"
	claims_are_true

	host_kubo 2
	connect_kubos
	power_failure_at "$PINS"
	claims_are_true
}

@test "a power failure during a restore, or while an emptied Kubo is refilled, leaves no false status pinned" {
	make_content

	stage "a dump is imported"
	host_kubo 2
	connect_kubos
	holders_start
	sync -f "${disks[@]}"
	import_dump "$D/dump"
	survives_power_failure

	stage "Kubo is emptied, and gets its source only when the peer has noticed the loss"
	find "$(repository 2)/" -mindepth 1 -delete
	cp -a "$D/empty-repository/." "$(repository 2)/"
	host_kubo 2
	sync -f "${disks[@]}"
	holder_start 2
	wait_for 60 pinned_are 0
	connect_kubos
	survives_power_failure
}
