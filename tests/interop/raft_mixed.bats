#!/usr/bin/env bats
# shellcheck disable=SC2154 # what the libraries set
# A cluster of two builds of pinfs with different versions of libraft; machines are upgraded one after
# the other.
#
#   PINFS_OTHER=PROGRAM   the other build, or the system in which ./test --on RELEASE has built it
# bats file_tags=root,release
load ../bats/lib/common
load lib/hosts
load lib/raft

setup_file() {
	journey_begin
	other=$(other_build)
	export other
	[ -n "$other" ] || return 0
	"$other" --version
	local n
	for n in 1 2 3; do
		host_add "$n"
	done
	raft_found 1
	PINFS=$other raft_join 2 1
	raft_join 3 2
	wait_for 30 are_ready 1 2 3
}

setup() {
	[ -n "$other" ] || skip "it needs another build of pinfs in PINFS_OTHER"
}

# other_build: prints the name of the program. A program in another Debian system runs with the libraries
# of that system.
other_build() {
	local system=${PINFS_OTHER:-} file=$BATS_FILE_TMPDIR/other
	if [ -d "$system" ]; then
		cat >"$file" <<-EOF
			#!/bin/sh
			exec $(echo "$system"/lib64/ld-linux-*) --library-path $(echo "$system"/usr/lib/*-linux-gnu) \\
				$system/usr/src/pinfs/build-plain/daemon/pinfs "\$@"
		EOF
		chmod +x "$file"
		echo "$file"
	elif [ -n "$system" ]; then
		realpath "$system"
	fi
}

# restart N PROGRAM: stops the peer, changes pins on the others, and starts the other build.
restart() {
	local n=$1 next=$(($1 % 3 + 1))
	pinfs_stop "$(mnt "$n")"
	wait_for 15 leader "$next" $((next % 3 + 1))
	touch "$(mnt "$next")/pins/$(cid_of "while $n is down for $2").json"
	PINFS=$2 ours_start "$n"
	wait_for 15 ours_has "$n" "$(cid_of "while $n is down for $2")"
	wait_for 15 has_vote "$n"
	touch "$(mnt "$n")/pins/$(cid_of "from $n as $2").json"
}

@test "two new peers with different versions told to join each other form one cluster" {
	local n
	for n in 5 6; do
		host_add "$n"
	done
	raft_found 5
	PINFS=$other raft_found 6
	join_each_other 5 6
	[ "$(info 5 'peerset | length')" = 2 ]
}

@test "a cluster works while its machines change between two builds" {
	local n
	stage "peers with both versions of libraft form one cluster"
	for n in 1 2 3; do
		touch "$(mnt "$n")/pins/$(cid_of "of $n").json"
	done
	wait_for 10 agree 1 2 3
	pins_are 3 "$(mnt 2)"

	stage "machines are upgraded one after the other while the cluster works"
	for n in 1 3; do
		restart "$n" "$other"
	done
	wait_for 10 agree 1 2 3
	pins_are 7 "$(mnt 2)"

	stage "machines can be downgraded again"
	for n in 1 2; do
		restart "$n" "$PINFS"
	done
	wait_for 10 agree 1 2 3
	pins_are 11 "$(mnt 3)"

	stage "a new peer gets the pinset from a leader with the other version"
	host_add 4
	wait_for 10 leader 1 2 3
	dump_lines 500 import >"$BATS_TEST_TMPDIR/dump"
	echo 1000 >"$(mnt 1)/state/allow"
	cp "$BATS_TEST_TMPDIR/dump" "$(mnt 1)/state/import"
	PINFS=$other raft_join 4 "$leading"
	wait_for 20 is_ready 4
	agree "$leading" 4

	stage "imports and large batches of either build are the same on all members"
	for n in 1 3; do
		dump_lines 2000 "import of $n" >"$BATS_TEST_TMPDIR/dump"
		batch_lines 1500 "batch of $n" >"$BATS_TEST_TMPDIR/batch"
		echo 1000000 >"$(mnt "$n")/state/allow"
		cp "$BATS_TEST_TMPDIR/dump" "$(mnt "$n")/state/import"
		cat "$BATS_TEST_TMPDIR/batch" >"$(mnt "$n")/batch"
		wait_for 20 agree 1 2 3 4
		touch "$(mnt 2)/pins/$(cid_of "after both of $n").json"
	done
	wait_for 10 agree 1 2 3 4
}
