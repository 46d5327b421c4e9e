#!/usr/bin/env bats
# Full and damaged disks in a cluster in raft mode.
# bats file_tags=root,btrfs-release
load ../bats/lib/common
load lib/hosts
load lib/raft

setup_file() {
	journey_begin
	for n in 1 2 3; do
		host_add "$n"
	done
	mkdir "$(cfg 3)"
	small_disk_mount "$(cfg 3)" 24m
	raft_cluster 1 2 3
	touch "$(mnt 2)/pins/$(cid_of first).json"
}

setup() {
	wait_for 30 are_ready 1 2 3
	wait_for 10 agree 1 2 3
}

@test "a member with a full disk does not stop the others, and resumes once there is free space" {
	stage "a member with a full disk reports it, and the others continue"
	filler_write "$(cfg 3)/filler"
	for i in $(seq 20); do
		touch "$(mnt 1)/pins/$(cid_of "full $i").json"
	done
	# The reason depends on whether the store or the log fails first. On btrfs, that can be either.
	wait_for 20 grep -E "cannot be changed: .*(No space left|less than 1 MiB is free)" "$(mnt 3)/health/problems"
	wait_for 20 grep "cannot write to .*/lmdb (No space left" "$(mnt 3)/health/problems"
	refused "No space left on device" touch "$(mnt 3)/pins/$(cid_of "not here").json"
	wait_for 10 grep "$(peer_id 3) (host3) cannot write to its disk: No space left" "$(mnt 1)/health/problems"

	stage "it resumes automatically once there is free space"
	filler_remove "$(cfg 3)/filler"
	wait_for 60 ours_has 3 "$(cid_of "full 20")"
	touch "$(mnt 3)/pins/$(cid_of "here again").json"
	wait_for 10 ours_has 1 "$(cid_of "here again")"
	wait_for 10 agree 1 2 3
}

@test "a member restored from an older copy of its disk gets the later changes at once" {
	pinfs_stop "$(mnt 2)"
	cp -a "$(cfg 2)" "$BATS_TEST_TMPDIR/copy"
	ours_start 2
	for i in $(seq 5); do
		touch "$(mnt 1)/pins/$(cid_of "after the copy $i").json"
	done
	wait_for 10 agree 1 2
	pinfs_stop "$(mnt 2)"
	rm -r "$(cfg 2)"
	cp -a "$BATS_TEST_TMPDIR/copy" "$(cfg 2)"
	ours_start 2
	wait_for 10 is_ready 2
	agree 1 2
}

# without FOLDER...: starts member 2 again after these folders were moved to the folder "away".
without() {
	pinfs_stop "$(mnt 2)"
	rm -rf "$BATS_TEST_TMPDIR/away"
	mkdir "$BATS_TEST_TMPDIR/away"
	(cd "$(cfg 2)" && mv "$@" "$BATS_TEST_TMPDIR/away")
	ours_start 2
}

@test "a member that has lost folders gets all pins again" {
	local lost
	stage "a member without its log, its pinset or both is readmitted, and has all pins again"
	for lost in raft lmdb "raft lmdb"; do
		sort "$(mnt 1)/state/export" >"$BATS_TEST_TMPDIR/before"
		# shellcheck disable=SC2086 # one or two folders
		without $lost
		touch "$(mnt 1)/pins/$(cid_of "without $lost").json"
		wait_for 20 is_ready 2
		[ -z "$(sort "$(mnt 2)/state/export" | comm -13 - "$BATS_TEST_TMPDIR/before")" ]
		wait_for 10 agree 1 2 3 # the other members apply the new pin later than host 1
		[ "$(info 1 'peerset | length')" = 3 ]
	done

	stage "a member of which only identity.json and service.json were restored has all pins again"
	pinfs_stop "$(mnt 2)"
	find "$(cfg 2)" -mindepth 1 -maxdepth 1 ! -name service.json ! -name identity.json -exec rm -r {} +
	ours_start 2
	refused "No data available" cat "$(mnt 2)/state/export"
	wait_for 30 is_ready 2
	agree 1 2 3

	stage "it has all pins also when the missing disk is mounted again"
	pinfs_stop "$(mnt 2)"
	rm -r "$(cfg 2)/raft" "$(cfg 2)/lmdb"
	mv "$BATS_TEST_TMPDIR"/away/* "$(cfg 2)"
	ours_start 2
	wait_for 20 is_ready 2
	agree 1 2 3
}

@test "without a leader such a member refuses changes, and names the reason" {
	pinfs_stop "$(mnt 1)"
	without raft lmdb
	refused "" touch "$(mnt 2)/pins/$(cid_of nowhere).json"
	grep "its raft log is missing" "$(mnt 2)/health/problems"
	ours_start 1
	wait_for 20 is_ready 2
	agree 1 2 3
}

# damage FILE: overwrites a byte in the middle.
damage() {
	local at=$(($(stat -c %s "$1") / 2))
	printf '\xff' | dd of="$1" bs=1 seek="$at" conv=notrunc status=none
}

# starts_without FILE: starts member 2, which cannot use this file of its log, and waits until it has all pins.
starts_without() {
	ours_start 2
	[ -e "$(cfg 2)/raft.old.0/engine/$(basename "$1")" ]
	ours_has 2 "$(cid_of first)"
	wait_for 30 has_vote 2
	wait_for 10 agree 1 2 3
}

@test "a member with a damaged snapshot shows its pins, and is readmitted" {
	local snapshot
	pinfs_stop "$(mnt 2)"
	snapshot=$(find "$(cfg 2)/raft/engine" -type f -name 'snapshot*' | sort | tail -n 1)
	damage "$snapshot"
	starts_without "$snapshot"
}

@test "a member with a truncated log shows its pins, and is readmitted" {
	local i log
	for i in $(seq 20); do
		touch "$(mnt 1)/pins/$(cid_of "cut $i").json"
	done
	wait_for 10 agree 1 2 3
	pinfs_stop "$(mnt 2)"
	log=$(find "$(cfg 2)/raft/engine" -type f -name 'log-*' | sort | tail -n 1)
	truncate -s 200 "$log"
	starts_without "$log"
}

@test "a member restored from a copy that was made while pins changed has all pins" {
	local copy=$BATS_TEST_TMPDIR/copy
	mkdir "$copy"
	cp -a "$(cfg 2)/raft" "$copy"
	touch "$(mnt 2)/pins/$(cid_of "during the copy").json"
	pinfs_stop "$(mnt 2)"
	find "$(cfg 2)" -mindepth 1 -maxdepth 1 ! -name raft -exec cp -a -t "$copy" {} +
	rm -r "$(cfg 2)"
	cp -a "$copy" "$(cfg 2)"
	ours_start 2
	wait_for 30 has_vote 2
	wait_for 10 agree 1 2 3
}
