#!/usr/bin/env bats
# How long records last on peers with a real Kubo, whose clocks are wrong, or which are switched off or suspended.
# shellcheck disable=SC2154,SC2034 # what the libraries set and use
# bats file_tags=root
load ../bats/lib/common
load ../bats/lib/archive
load lib/hosts
load lib/merge
load lib/healing
load lib/restoring
load lib/trouble

DAY=86400

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
}

setup() {
	restoring_setup
	program=$(troubled)
	set_clocks 0 0
}

teardown() {
	healing_log
}

# set_clocks DAYS DAYS: advances the dates of both hosts, and the times since their boots. With a recording, the dates
# count from its time.
set_clocks() {
	local n
	for n in 1 2; do
		disturb "$n" $(($1 * DAY - ${since_recording:-0})) 0 0 $(($2 * DAY))
	done
}

stop_both() {
	pinfs_stop "$M"
	pinfs_stop "$M2"
}

has_record() {
	grep -x chapter "$F1"/~versions/*Z/thesis/text
}

leave_only_a_record() {
	share thesis text:chapter
	cid=$(store thesis)
	await_copies "$cid"
	rm "$M/pins/$cid.json"
	wait_for 30 has_record
}

# The change of a folder makes the peer look at its records at once. It gives up a copy only when it has read all new
# versions, so the changes stop when the record has ended.
ends_record() {
	if has_record; then
		put "$F1/other" "text$RANDOM:new"
		sync "$F1/other"
	fi
	fails has_record && fails kubo_pins 1 "$cid"
}

@test "the time switched off counts if another peer's clock has agreed before and afterwards" {
	PINFS=$program cluster_start
	leave_only_a_record
	stays 3 has_record # A ping and a tick confirm the date meanwhile.
	stop_both
	set_clocks 8 0
	PINFS=$program cluster_start
	wait_for 60 ends_record
}

@test "a record of release 0.2.0 survives a start with a wrong date, and ends after a week of suspension" {
	holders_unpack schema3-d61bf9fc/record.tzst
	cid=$(pins_in_kubo 1)
	kubo_pins 1 "$cid"
	set_clocks 365 0
	PINFS=$program cluster_start
	share notes text:first
	change 1 notes text:second
	has_record
	set_clocks 372 7
	wait_for 60 ends_record
}
