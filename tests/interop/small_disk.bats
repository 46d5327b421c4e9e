#!/usr/bin/env bats
# Host 2 has a disk of 60 MiB for its data folder and for a Kubo repository that pinfs created. Host 1 has enough space.
# bats file_tags=root,long,btrfs-release
load ../bats/lib/common
load ../bats/lib/archive
load lib/hosts
load lib/merge
load lib/raft

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_disk 2 60m
	mkdir "$(cfg 2)"
	mkdir -m 700 "$BATS_FILE_TMPDIR/disk/peer"
	mount --bind "$BATS_FILE_TMPDIR/disk/peer" "$(cfg 2)"
	kubo_hosts 1 2
}

setup() {
	local cid n
	skip_without_kubo
	F1=$(files 1)
	F2=$(files 2)
	disk=$BATS_FILE_TMPDIR/disk
	for n in 1 2; do # peers_remove would also detach the disk
		[ ! -e "$(mnt "$n").pid" ] || pinfs_stop "$(mnt "$n")"
	done
	rm -rf "$(cfg 1)" "$disk"/peer/* "$disk"/own "$(mnt 2).log"
	for cid in $(ipfs_on 2 pin ls -q --type recursive); do
		ipfs_on 2 pin rm "$cid"
	done
	ipfs_on 2 repo gc >/dev/null
	touch "$disk/kubo/created-by-pinfs"
	timers pin_retry=1s
}

# start_crdt [FILTER [FILTER]]: starts a cluster, with these filters for the configurations of host 2 and of host 1.
start_crdt() {
	ours_init 1 "${2:-.}"
	ours_init 2 "${1:-.}"
	peers_know 2 1
	ours_start 1
	ours_start 2
	wait_for 60 are_connected 1 2
	wait_for 30 is_ready 2
}

# video NAME MIB: stores a folder with a file of random bytes on host 1.
video() {
	mkdir "$F1/$1"
	head -c "$2M" /dev/urandom >"$F1/$1/film"
	sync "$F1/$1"
}

# has_status NAME STATUS: whether the folder has this status on host 2.
has_status() {
	status_is "$(present 1 "$1" .cid)" "$2" "$(mnt 2)"
}

free_mib() {
	df -Pm "$disk" | awk 'NR == 2 { print $4 }'
}

has_free() {
	[ "$(free_mib)" -ge "$1" ]
}

# delay_collection: keeps Kubo from collecting garbage until its disk has been nearly full for a second. A collection
# waits for the end of an upload.
delay_collection() {
	exec 3>&-
	{
		head -c 300000 /dev/zero
		wait_for 30 fails has_free 14 >&2
		stays 1 has_free 5
	} | ipfs_on 2 add -Q --chunker=size-1024
}

# while_free MIB CMD...: runs CMD, and fails if the disk has less free space at some moment.
while_free() {
	local pid least=$1
	"${@:2}" 3>&- &
	pid=$!
	python3 -S "$BATS_TEST_DIRNAME/lib/stays_free.py" "$disk" "$1" "$pid" || least=0
	wait "$pid" && [ "$least" = "$1" ]
}

stops() {
	grep -c 'stopped pinning' "$(mnt 2).log"
}

# has_attempts NAME N: whether host 2 has tried that often to pin the folder.
has_attempts() {
	jq -es --arg cid "$(present 1 "$1" .cid)" "any(.cid == \$cid and .attempts >= $2)" "$(mnt 2)/status/errors"
}

@test "pinning stops before the disk is full, says so, and resumes when there is room" {
	local before
	start_crdt
	head -c 25M /dev/zero >"$disk/own"
	video large 30
	while_free 2 wait_for 60 has_status large pin_error
	grep 'pinning has stopped for 1 pin: not enough space.*free space there' "$(mnt 2)/health/problems"
	grep 'not enough space' "$(mnt 2)/status/$(present 1 large .cid).json"

	stage "the partial download is collected, and is not repeated"
	wait_for 30 has_free 28
	wait_for 60 has_attempts large 4
	before=$(stops)
	wait_for 60 has_attempts large 6
	[ "$(stops)" = "$before" ]

	stage "small pins proceed"
	video small 2
	wait_for 30 has_status small pinned

	stage "with more room, the large one follows"
	rm "$disk/own"
	wait_for 60 has_status large pinned
	run ! grep 'pinning has stopped' "$(mnt 2)/health/problems"

	stage "its next version needs only the room for the change"
	change 1 large note:small
	wait_for 30 has_status large pinned
}

# On a slow machine, the empty folders are versions too, so the pins cannot be counted.
two_of_three_are_pinned() {
	[ "$(cut -d ' ' -f 1 "$(mnt 2)/status/copies" | sort | xargs)" = '1/2 2/2 2/2' ] &&
		grep 'pinning has stopped for 1 pin' "$(mnt 2)/health/problems"
}

# bats test_tags=extended
@test "in raft mode, of folders that only together are too large, those that fit are pinned" {
	has_raft || skip "pinfs was built without libraft"
	raft_init 1
	raft_init 2
	raft_found 1
	video one 18
	video two 18
	video three 18
	raft_join 2 1
	while_free 2 wait_for 120 two_of_three_are_pinned
	wait_for 30 has_free 18
	two_of_three_are_pinned
}

@test "a member without copies reads and writes files that are larger than its disk" {
	start_crdt '.fuse.on_demand = true'
	video large 70
	wait_for 30 test -e "$F2/large/film"
	while_free 2 cmp "$F1/large/film" "$F2/large/film"
	head -c 70M /dev/urandom >"$BATS_TEST_TMPDIR/film"
	mkdir "$F2/mine"
	while_free 2 cp "$BATS_TEST_TMPDIR/film" "$F2/mine/"
	while_free 2 sync "$F2/mine"
	wait_for 30 cmp "$BATS_TEST_TMPDIR/film" "$F1/mine/film"

	stage "without any room, reading fails with the reason"
	video unread 1
	wait_for 30 test -e "$F2/unread/film"
	wait_for 30 fails test -s "$(mnt 2)/status/files"
	ipfs_on 2 repo gc >/dev/null
	sync -f "$disk"
	head -c "$(($(free_mib) - 3))M" /dev/zero >"$disk/own"
	sync -f "$disk"
	refused "No space left" cat "$F2/unread/film"
	why_says "free space there" "$(mnt 2)"
}

# bats test_tags=extended
@test "a member without copies takes an upload of the web page that is larger than its disk" {
	start_crdt '.fuse.on_demand = true'
	head -c 70M /dev/urandom >"$BATS_TEST_TMPDIR/film"
	while_free 2 on 2 curl -sf -m 300 -T "$BATS_TEST_TMPDIR/film" 'http://127.0.0.1:9094/web/files/content?path=mine/film'
	while_free 2 sync "$F2/mine"
	wait_for 30 cmp "$BATS_TEST_TMPDIR/film" "$F1/mine/film"
	[ "$(ls -A "$F1/mine")" = film ]
}

@test "a file that no holder has room for fails, and the disk does not fill" {
	start_crdt . '.fuse.on_demand = true'
	mkdir "$F2/mine"
	while_free 2 refused "No space left" dd if=/dev/urandom of="$F2/mine/film" bs=1M count=70
	rm "$F2/mine/film"
	change 2 mine note:small
	wait_for 30 holds "$F1/mine" note:small
}

first_use() {
	change 2 mine note:first
	wait_for 30 test -s "$(cfg 2)/lmdb/reserve"
}

@test "pinfs takes its reserve on a small disk without filling that for a moment" {
	start_crdt
	sync -f "$disk"
	fallocate -l "$(($(free_mib) - 24))M" "$disk/own"
	while_free 14 first_use
}

is_filled() {
	filler_write "$disk/own"
	grep "cannot write to" "$(mnt 2)/health/problems"
}

# bats test_tags=extended
@test "sync does not wait without end for a copy that a full disk cannot record" {
	local waiter
	start_crdt '.fuse.on_demand = true'
	change 2 mine note:first
	kill -STOP "$(<"$BATS_FILE_TMPDIR/kubo1.pid")"
	echo second >"$F2/mine/note"
	timeout $((60 + 30 * PINFS_SLOW)) sync "$F2/mine" 2>"$BATS_TEST_TMPDIR/error" 3>&- &
	waiter=$!
	wait_for 30 grep "^mine: stored, but" "$(mnt 2)/status/files"
	wait_for 60 is_filled
	wait "$waiter" || true
	kill -CONT "$(<"$BATS_FILE_TMPDIR/kubo1.pid")"
	grep "No space left on device" "$BATS_TEST_TMPDIR/error"

	# If Kubo has failed to write its list of pins meanwhile, it needs a restart. No pinfs-kubo does that here.
	rm "$disk/own"
	stop_pid "$(<"$BATS_FILE_TMPDIR/kubo2.pid")"
	host_kubo 2
}

# copy_or_note FROM TO NOTE: copies and stores a file, and writes an error to the file NOTE in place of failing.
copy_or_note() {
	{ dd if="$1" of="$2" bs=1M status=none && sync "${2%/*}"; } 2>"$3" || [ -s "$3" ]
}

# The outcome depends on whether host 2 gives up its own copy before its disk is full.
# bats test_tags=extended
@test "a file that only another holder has room for either fails, or is stored there" {
	start_crdt
	head -c 70M /dev/urandom >"$BATS_TEST_TMPDIR/film"
	mkdir "$F2/mine"
	while_free 2 copy_or_note "$BATS_TEST_TMPDIR/film" "$F2/mine/film" "$BATS_TEST_TMPDIR/error"
	if [ -s "$BATS_TEST_TMPDIR/error" ]; then
		grep "No space left" "$BATS_TEST_TMPDIR/error"
	else
		wait_for 30 cmp "$BATS_TEST_TMPDIR/film" "$F1/mine/film"
		wait_for 30 grep 'pinning has stopped' "$(mnt 2)/health/problems"
	fi
	rm "$F2/mine/film"
	change 2 mine note:small
	wait_for 30 holds "$F1/mine" note:small
}

# rewrite N: replaces the large file of the folder "busy" on host N, and waits until host 2 has that version.
rewrite() {
	head -c 8M /dev/urandom >"$(files "$1")/busy/database" || return
	sync "$(files "$1")/busy" || return
	wait_for 60 is_settled busy 1 2
}

@test "the history makes room for a busy file, here or elsewhere, and keeps the week of other folders" {
	start_crdt
	change 1 thesis text:precious
	wait_for 30 has_status thesis pinned
	rm -r "$F1/thesis"
	mkdir "$F1/busy"
	sync "$F1/"
	wait_for 30 test -d "$F2/busy"
	for n in 1 1 1 1 1 1 1 2 2 2 2 2 2 2; do
		while_free 2 rewrite "$n"
	done
	grep -x precious "$F2/thesis~versions"/*/text
	grep -x precious "$F2/~versions"/*/thesis/text
}

# announces_its_disk: whether host 1 knows the free space of host 2 as that of its disk, within 2 MiB.
announces_its_disk() {
	jq -e --arg id "$(peer_id 2)" --argjson free "$(free_mib)" \
		'any(.peer == $id and (.weight / 1048576 - $free | fabs) < 2)' "$(mnt 1)/health/metrics/freespace.json"
}

@test "another repository announces the space of its disk, is not collected, and does not fill up with a larger folder" {
	local garbage
	rm "$disk/kubo/created-by-pinfs"
	garbage=$(kubo_add 2 garbage)
	start_crdt
	wait_for 20 announces_its_disk
	mkdir "$F1/sparse"
	truncate -s 100M "$F1/sparse/zeros"
	sync "$F1/sparse"
	wait_for 60 has_status sparse pinned
	video large 70
	while_free 2 wait_for 60 has_attempts large 3
	ipfs_on 2 block stat --offline "$garbage"
}

@test "content that is added over HTTP is refused before the disk is full" {
	start_crdt
	head -c 70M /dev/urandom >"$BATS_TEST_TMPDIR/film"
	while_free 2 on 2 curl -s -m 120 -o "$BATS_TEST_TMPDIR/reply" -F "file=@$BATS_TEST_TMPDIR/film" \
		'http://127.0.0.1:9094/add?stream-channels=false'
	grep "Kubo's disk" "$BATS_TEST_TMPDIR/reply"
	wait_for 30 has_free 40
}

@test "a save passes more than its disk holds through Kubo, stops before it fills that disk, and ends no version" {
	local cid elsewhere delay
	start_crdt
	video notes 1
	echo later >"$F1/notes/text"
	sync "$F1/notes"
	wait_for 30 has_status notes pinned
	cid=$(head -c 80M /dev/urandom | ipfs_on 1 add -Q --pin=false)
	echo "{\"replication_factor_min\":1,\"replication_factor_max\":1,\"user_allocations\":[\"$(peer_id 1)\"]}" >"$(mnt 2)/pins/$cid.json"
	wait_for 60 status_is "$cid" pinned "$(mnt 1)"
	cids <"$(mnt 2)/state/export" >"$BATS_TEST_TMPDIR/before"
	elsewhere=$(archive_folder)
	delay_collection >/dev/null &
	delay=$!
	while_free 5 archive_do save "$elsewhere" "$(mnt 2)"
	wait "$delay"
	archive_do check "$elsewhere" "$(mnt 2)"

	echo 1 >"$(mnt 2)/ipfs/gc"
	wait_for 30 has_free 50
	mkdir "$disk/own"
	refused 'No space left' archive_do save "$disk/own" "$(mnt 2)"
	why_says 'shares its disk with Kubo' "$(mnt 2)"
	[ -z "$(archive_snapshots "$disk/own")" ]
	cids <"$(mnt 2)/state/export" | cmp - "$BATS_TEST_TMPDIR/before"
}
