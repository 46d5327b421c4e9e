#!/usr/bin/env bats
# A peer that has run alone joins with an invitation while the old or the new mode is raft.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/raft

setup_file() {
	journey_begin
	for n in 1 2; do
		host_add "$n"
	done
}

teardown() {
	local n
	journey_log
	for n in 1 2; do
		[ ! -e "$(mnt "$n").pid" ] || pinfs_stop "$(mnt "$n")"
		rm -rf "$(cfg "$n")" "$(mnt "$n").log"
	done
}

# prepare INIT1 INIT2: starts host 1 with two pins, and leaves host 2 stopped with 1000 pins, of which host 1 has one.
prepare() {
	"$1" 1
	"$2" 2 '.cluster.secret = "2" * 64'
	ours_start 1
	ours_start 2
	wait_for 20 grep -x 1 "$(mnt 1)/health/ready"
	wait_for 20 grep -x 1 "$(mnt 2)/health/ready"
	touch "$(mnt 1)/pins/$(cid_of first).json"
	echo '{"name":"of the cluster"}' >"$(mnt 1)/pins/$(cid_of both).json"
	echo '{"name":"of the newcomer"}' >"$(mnt 2)/pins/$(cid_of both).json"
	batch_lines 999 >"$BATS_TEST_TMPDIR/batch"
	cp "$BATS_TEST_TMPDIR/batch" "$(mnt 2)/batch" # Unlike a redirection, cp waits however slow the disk is.
	grep -vF "$(cid_of both)" "$(mnt 2)/state/export" | cat - "$(mnt 1)/state/export" | sort >"$BATS_TEST_TMPDIR/expected"
	pinfs_stop "$(mnt 2)"
	on 2 "$PINFS" --init -o "config=$(cfg 2)" --join - <"$(mnt 1)/peers/invite"
}

has_all_pins() {
	sort "$(mnt "$1")/state/export" | cmp - "$BATS_TEST_TMPDIR/expected"
}

joins_with_its_pins() {
	ours_start 2
	wait_for 30 grep "Joined: 2 machines" "$(mnt 2).log"
	wait_for 30 has_all_pins 1
	wait_for 30 has_all_pins 2
	run ! compgen -G "$(cfg 2)/joining*"
}

@test "a crdt peer brings its pins into a raft cluster, and replaces none" {
	prepare raft_init ours_init
	joins_with_its_pins
	wait_for 10 has_vote 2
}

@test "a raft peer brings its pins into a crdt cluster" {
	prepare ours_init raft_init
	joins_with_its_pins
}

@test "a raft peer brings its pins into another raft cluster, also if it is killed before it has joined" {
	prepare raft_init raft_init
	pinfs_stop "$(mnt 1)"
	ours_start 2
	wait_for 30 grep "cannot join .*$(host_ip 1):9096" "$(mnt 2).log"
	pinfs_kill9 "$(mnt 2)"
	ours_start 1
	joins_with_its_pins
	wait_for 10 has_vote 2
}
