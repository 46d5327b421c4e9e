#!/usr/bin/env bats
# Which raft peer without data starts a cluster.
# bats file_tags=btrfs-release
load lib/common

setup() {
	skip_without_raft
	M=$BATS_TEST_TMPDIR/mnt
	C="$BATS_TEST_TMPDIR/it's \$(mine)"
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	detach_all
}

is_ready() {
	grep -qx 1 "$M/health/ready"
}

# only_configuration: leaves what a minimal backup has, or what another program writes.
only_configuration() {
	find "$C" -mindepth 1 -maxdepth 1 ! -name service.json ! -name identity.json -exec rm -r {} +
}

# offered: prints the command in health/problems that starts a cluster.
offered() {
	sed -n 's/.* run: \(touch .*\)/\1/p' "$M/health/problems"
}

@test "the first start after --init begins a cluster, and a killed one is repeated" {
	pinfs_init "$C" --consensus raft
	pinfs_start "$M" "$C" -o offline # begins nothing
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	ls "$M/pins"
	pinfs_kill9 "$M"
	pinfs_start "$M" "$C"
	wait_for 10 is_ready
	touch "$M/pins/$(cid_of first).json"
	[ ! -e "$C/new-cluster" ]
}

@test "with another configuration, the command in health/problems begins a cluster" {
	pinfs_init "$C" --consensus raft
	only_configuration
	pinfs_start "$M" "$C"
	grep -qx 0 "$M/health/ready"
	refused "No data available" cat "$M/state/export" # no backup is replaced by an empty one
	eval "$(offered)"
	wait_for 10 is_ready
	touch "$M/pins/$(cid_of first).json"
	[ -z "$(offered)" ]
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	wait_for 10 is_ready
	pins_are 1
}

@test "--init that creates a missing identity makes a new peer, which begins a cluster" {
	pinfs_init "$C" --consensus raft
	only_configuration
	rm "$C/identity.json"
	IPFS_CLUSTER_PATH=$C as_peer "$PINFS" --init
	pinfs_start "$M" "$C"
	wait_for 10 is_ready
}

@test "deleting store-id does not begin a raft cluster" {
	pinfs_init "$C" --consensus raft
	pinfs_start "$M" "$C"
	wait_for 10 touch "$M/pins/$(cid_of first).json"
	wait_for 10 test -e "$C/store-id"
	pinfs_stop "$M"
	rm -r "$C/lmdb" "$C/raft" "$C/store-copy"
	pinfs_start "$M" "$C"
	grep -F "is missing" "$M/health/problems"
	run ! grep -F "run: rm" "$M/health/problems"
	rm "$C/store-id"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	grep -qx 0 "$M/health/ready"
	eval "$(offered)"
	wait_for 10 is_ready
}
