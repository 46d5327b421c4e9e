#!/usr/bin/env bats
# Single damaged rows of the pinset. tests/unit/store/test_pinset_repair.c flips each bit.
# bats file_tags=btrfs-release
load lib/common

setup() {
	M=$BATS_TEST_TMPDIR/mnt C=$BATS_TEST_TMPDIR/cfg
	other=$BATS_TEST_TMPDIR/other
	victim=$(cid_of pin3)
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	[ ! -e "$other.pid" ] || pinfs_stop "$other"
}

is_ready() {
	grep -qx 1 "${1:-$M}/health/ready"
}

# peer_with CONSENSUS N: starts a peer with N pins.
peer_with() {
	pinfs_init "$C" --consensus "$1"
	pinfs_start "$M" "$C"
	wait_for 20 is_ready
	pins_fill "$2"
}

# flip WHAT [FILE]: a running peer pauses meanwhile, because its commits move rows and reuse pages.
flip() {
	local pid="" status=0
	[ ! -e "$M.pid" ] || pid=$(cat "$M.pid")
	[ -z "$pid" ] || kill -STOP "$pid"
	python3 "$project/tests/bats/lib/flip-row.py" "${2:-$C/lmdb/data.mdb}" "$victim" "$1" || status=$?
	[ -z "$pid" ] || kill -CONT "$pid"
	return "$status"
}

# check_says PATTERN: whether pinfs --check prints such a line. It fails in any case without Kubo.
check_says() {
	try 20 --check -o "config=$C" "$M"
	echo "$output"
	grep -q "$1" <<<"$output"
}

reports_damage() {
	grep -q "has lost 1 pin .*$victim" "$M/health/problems"
}

# restores_while_running CONSENSUS SOURCE
restores_while_running() {
	peer_with "$1" 20
	flip name
	echo fast >"$M/ipfs/scrub"
	wait_for 20 grep -q "pin $victim was restored from $2" "$M.log"
	stage "A dump fails and causes the repair, unless another reader has caused it"
	flip cid
	if cat "$M/state/export" >"$BATS_TEST_TMPDIR/read"; then
		cmp "$exported" "$BATS_TEST_TMPDIR/read"
	else
		why_says "a pin in the store is damaged"
	fi
	wait_for 20 pins_same "$exported"
	rm "$M/pins/$victim.json"
	pins_are 19
}

@test "a scrub restores a damaged pin from the history, even without Kubo" {
	restores_while_running crdt "the history"
}

@test "in raft mode, a scrub restores a damaged pin from the log" {
	skip_without_raft
	restores_while_running raft "$C/raft"
}

# bats test_tags=root
@test "--check finds a damaged pin, --export prints it right, and a start after a crash repairs it" {
	peer_with crdt 4000
	pinfs_kill9 "$M"
	check_says '^ok  *pinset'
	victim=$(tail -n 1 "$exported" | cids) # A part of the dump is printed before the damage is found.
	flip name
	check_says '^BAD  *pinset: .*has damaged pins'
	timeout 60 "$PINFS" --export "$C" >"$BATS_TEST_TMPDIR/printed"
	cmp "$exported" "$BATS_TEST_TMPDIR/printed"
	pinfs_start "$M" "$C"
	pins_same "$exported"
	[ ! -e "$C/lmdb/data.mdb.damaged" ]
	pinfs_stop "$M"
	check_says '^ok  *pinset'
}

@test "a pin that no source has is reported, keeps its content, and can be pinned again" {
	skip_without_kubo
	kubo_start
	kubo_add pin3
	peer_with crdt 5
	wait_for 30 status_is "$victim" pinned
	pinfs_stop "$M"
	rm -rf "$C/store-copy"
	flip all
	try 20 --export "$C"
	[ "$status" -eq 1 ]
	[[ $output == *"the dump lacks the pin $victim"* ]]
	[ "$(grep -c '^{' <<<"$output")" -eq 4 ]
	pinfs_start "$M" "$C"
	reports_damage
	pins_are 4
	echo fast >"$M/ipfs/scrub"
	wait_for 30 grep -q "the scrub has checked" "$M.log"
	kubo_pinned "$victim"
	touch "$M/pins/$victim.json"
	pins_are 5
	wait_for 10 fails reports_damage
	kubo_stop
}

saves_to() {
	echo "$1" >"$M/archive/save"
}

@test "a damaged pin does not get into an archive" {
	local archive=$BATS_TEST_TMPDIR/archive
	skip_without_kubo
	kubo_start
	for i in 0 1 2 3 4 5; do
		kubo_add "pin$i"
	done
	peer_with crdt 5
	flip name
	mkdir "$archive"
	wait_for 30 saves_to "$archive"
	grep -rqF "$(grep "$victim" "$exported")" "$archive/packs"
	kubo_stop
}

# bats test_tags=root
@test "a damaged pin on a full disk is repaired when there is room again" {
	mkdir "$BATS_TEST_TMPDIR/disk"
	small_disk_mount "$BATS_TEST_TMPDIR/disk" 20m
	C=$BATS_TEST_TMPDIR/disk/cfg
	peer_with crdt 5
	pinfs_stop "$M"
	flip name
	filler_write "$BATS_TEST_TMPDIR/disk/junk"
	pinfs_start "$M" "$C"
	filler_remove "$BATS_TEST_TMPDIR/disk/junk"
	wait_for 60 pins_same "$exported"
	pinfs_stop "$M"
	umount "$BATS_TEST_TMPDIR/disk"
}

# two_peers CONSENSUS
two_peers() {
	local address
	peer_with "$1" 5
	address=$(jq -r '.cluster.listen_multiaddress[0]' "$C/service.json")/p2p/$(jq -r .id "$C/identity.json")
	CLUSTER_SECRET=$(jq -r .cluster.secret "$C/service.json") pinfs_init "$other.cfg" --consensus "$1"
	pinfs_start "$other" "$other.cfg" --bootstrap "$address"
	wait_for 30 pins_same "$exported" "$other"
	wait_for 20 is_ready "$other"
}

lose_victim() {
	wait_for 20 grep -q pin3 "$C/store-copy/data.mdb" # A later copy would be an intact source.
	for file in "$C"/store-copy/* "$C"/raft/engine/*; do
		[ ! -f "$file" ] || flip all "$file" || true # Not every file has the pin.
	done
	flip all
	echo fast >"$M/ipfs/scrub"
}

# restores_from_peer CONSENSUS
restores_from_peer() {
	two_peers "$1"
	lose_victim
	wait_for 30 grep -q "pin $victim was restored from another peer" "$M.log"
	wait_for 10 pins_same "$exported"
	fails reports_damage
	stage "A change by another peer that meets a damaged row waits for its repair"
	flip cid
	rm "$other/pins/$victim.json"
	wait_for 20 pins_are 4
}

@test "a pin that this peer has lost is restored from another peer" {
	restores_from_peer crdt
}

@test "in raft mode, a pin that this peer has lost is restored from another peer" {
	skip_without_raft
	restores_from_peer raft
}

@test "in raft mode, a lost pin is reported until a member can send it, and store-copy is set aside" {
	skip_without_raft
	timers store_copy_pause=1s
	two_peers raft
	pinfs_stop "$other"
	lose_victim
	wait_for 20 reports_damage
	wait_for 30 test -e "$C/store-copy.old.0/data.mdb"
	pinfs_start "$other" "$other.cfg"
	wait_for 60 pins_same "$exported"
	wait_for 10 fails reports_damage
}

# unpack ARCHIVE: makes this folder of tests/stores that of the peer.
unpack() {
	rm -rf "$C"
	mkdir "$C"
	zstd -dcq "$1" | tar -C "$C" --strip-components=1 -xf -
	config_local "$C"
}

# unpack_without_checksums CONSENSUS: does so with a folder of 0.2.0, whose rows have no checksums.
unpack_without_checksums() {
	local store=$project/tests/stores/schema3-d61bf9fc
	unpack "$store/$1.tar.zst"
	exported=$store/$1.export.json
	victim=$(grep -F '"name":"pin-10"' "$exported" | cids)
}

@test "--export restores a damaged name in a row without checksums" {
	unpack_without_checksums crdt
	flip name
	timeout 60 "$PINFS" --export "$C" | cmp "$exported" -
}

# protects_old_rows CONSENSUS
protects_old_rows() {
	unpack_without_checksums "$1"
	rm -f "$M.log"
	pinfs_start "$M" "$C"
	wait_for 20 pins_same "$exported"
	fails grep damaged "$M.log"
	flip name
	wait_for 20 pins_same "$exported"
	wait_for 10 grep -q "pin $victim was restored" "$M.log"
	pinfs_stop "$M"
}

@test "rows without checksums are no damage, and are protected after a start" {
	protects_old_rows crdt
	! has_raft || protects_old_rows raft
}

@test "no recorded store of an earlier release has a damaged pin" {
	for archive in "$project"/tests/stores/schema*/*.tar.zst; do
		[[ $archive != *raft* ]] || has_raft || continue
		unpack "$archive"
		check_says '^ok  *pinset'
	done
}
