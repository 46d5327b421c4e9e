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

# two_peers CONSENSUS [PROGRAM OF THE OTHER PEER]
two_peers() {
	local address
	peer_with "$1" 5
	address=$(jq -r '.cluster.listen_multiaddress[0]' "$C/service.json")/p2p/$(jq -r .id "$C/identity.json")
	CLUSTER_SECRET=$(jq -r .cluster.secret "$C/service.json") pinfs_init "$other.cfg" --consensus "$1"
	PINFS=${2:-$PINFS} pinfs_start "$other" "$other.cfg" --bootstrap "$address"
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

@test "--export restores a damaged name in a store of the last release" {
	skip_without_release d61bf9fc
	PINFS=$(release_program d61bf9fc) peer_with crdt 5
	pinfs_stop "$M"
	flip name
	timeout 60 "$PINFS" --export "$C" | cmp "$exported" -
}

@test "in raft mode, a pin that no member can send is changed on another member, and store-copy is set aside" {
	skip_without_raft
	skip_without_release d61bf9fc
	timers store_copy_pause=1s
	two_peers raft "$(release_program d61bf9fc)"
	lose_victim
	wait_for 20 reports_damage
	wait_for 30 test -e "$C/store-copy.old.0/data.mdb"
	fails tee "$M/pins/$victim.json" <<<'{"name":"here"}'
	grep -q "Change it on another member" "$M/why"
	echo pinset_damaged >"$M/health/dismiss"
	fails reports_damage
	echo '{"name":"there"}' >"$other/pins/$victim.json"
	wait_for 20 grep -q there "$M/state/export"
}

# survives_downgrade CONSENSUS COMMIT
survives_downgrade() {
	skip_without_release "$2"
	rm -rf "$C" "$M.log"
	peer_with "$1" 40
	pinfs_kill9 "$M" # The earlier release then verifies the whole store.
	PINFS=$(release_program "$2") pinfs_start "$M" "$C"
	wait_for 20 pins_same "$exported"
	wait_for 20 touch "$M/pins/$(cid_of new).json"
	echo '{"name":"pinned again","expire_at":"2099-01-01T00:00:00Z"}' >"$M/pins/$victim.json"
	rm "$M/pins/$(cid_of pin4).json"
	cat "$M/state/export" >"$exported.later"
	pinfs_stop "$M"
	check_says '^ok  *pinset'
	pinfs_start "$M" "$C"
	wait_for 20 is_ready
	fails grep damaged "$M.log"
	flip name
	wait_for 20 pins_same "$exported.later"
	wait_for 10 grep -q "pin $victim was restored" "$M.log"
	pinfs_stop "$M"
}

@test "pins that the last release has changed after a downgrade are no damage, and are protected" {
	survives_downgrade crdt d61bf9fc
	! has_raft || survives_downgrade raft d61bf9fc
}

# bats test_tags=extended
@test "pins that older releases have changed after a downgrade are no damage, and are protected" {
	for release in 87ba3579 8444df97; do
		survives_downgrade crdt "$release"
		! has_raft || survives_downgrade raft "$release"
	done
}

@test "no recorded store of an earlier release has a damaged pin" {
	for archive in "$project"/tests/stores/schema*/*.tar.zst; do
		[[ $archive != *raft* ]] || has_raft || continue
		rm -rf "$C"
		mkdir "$C"
		zstd -dcq "$archive" | tar -C "$C" --strip-components=1 -xf -
		config_local "$C"
		check_says '^ok  *pinset'
	done
}
