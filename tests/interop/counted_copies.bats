#!/usr/bin/env bats
# Which copies count in the reports of host 1, whatever runs on host 2. Each host has a real Kubo.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/raft

setup_file() {
	journey_begin
	have_kubo || return 0
	timers copies_grace=1s copies_check=1s
	kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	[ ! -e "$BATS_FILE_TMPDIR/go2.pid" ] || stop_pid "$(<"$BATS_FILE_TMPDIR/go2.pid")"
	peers_remove 1 2
	kubo_on 2 id >/dev/null || host_kubo 2
}

# add NAME: pins content that both Kubos have.
add() {
	kubo_add 2 "$BATS_TEST_NAME $1" >/dev/null
	echo "{\"name\":\"$1\"}" >"$(mnt 1)/pins/$(kubo_add 1 "$BATS_TEST_NAME $1").json"
}

# reports N NAME [REASON]: whether all reports of host N count both copies, or for this reason not that of host 2.
reports() {
	local missing=$(($# - 2)) at
	at=$(mnt "$1")
	grep "^$((2 - missing))/2 .* $2\$" "$at/status/copies" &&
		jq -es --arg id "$(peer_id 2)" --arg why "${3:-}" \
			"length == $missing and all(.peer == \$id and (.error | test(\$why)))" "$at/status/missing" &&
		grep -x "pinfs_missing_copies $missing" "$at/health/pinfs.prom" &&
		rest "$1" web/machines | jq -e --arg id "$(peer_id 2)" "(.machines[\$id].lacking.count > 0) == ($missing > 0)"
}

# loses_kubo: stops the Kubo of host 2, which holds the pin "old".
loses_kubo() {
	add old
	wait_for 30 reports 1 old
	stop_pid "$(<"$BATS_FILE_TMPDIR/kubo2.pid")"
	wait_for 30 reports 1 old 'Kubo|5001'
}

# With another cluster_name, a peer answers calls, but gets no pins.
apart='.consensus.crdt.cluster_name = "other"'

# loses_kubo_and_pins PROGRAM: runs this pinfs on host 2.
loses_kubo_and_pins() {
	ours_init 1
	PINFS=$1 ours_init 2
	peers_know 2 1
	ours_start 1
	PINFS=$1 ours_start 2
	loses_kubo
	rest 1 web/pins | jq -e '.pins[0].copies == [1, 2]'
	rest 1 "web/pins/$(cids <"$(mnt 1)/state/export")/copies" | jq -e '.copies == 1'
	[ "$1" != "$PINFS" ] || reports 2 old Kubo

	stage "the REST API keeps the status"
	rest 1 pins | jq -e '[.peer_map[].status] == ["pinned", "pinned"]'

	stage "the copy counts again with its Kubo"
	host_kubo 2
	wait_for 30 reports 1 old

	if [ "$1" = "$PINFS" ]; then
		stage "Kubo keeps running without its disk"
		mv "$BATS_FILE_TMPDIR/kubo2"{,.away}
		run wait_for 30 reports 1 old Kubo
		cp "$(mnt 2)/health/problems" "$BATS_TEST_TMPDIR"
		mv "$BATS_FILE_TMPDIR/kubo2"{.away,}
		[ "$status" = 0 ]
		grep '^Kubo cannot read its repository' "$BATS_TEST_TMPDIR/problems"
	fi

	stage "the holder does not receive a pin"
	pinfs_stop "$(mnt 2)"
	config_set "$(cfg 2)" "$apart"
	PINFS=$1 ours_start 2
	add new
	wait_for 30 reports 1 new 'not received'
}

@test "a copy does not count if its holder has no working Kubo, or has not received the pin" {
	loses_kubo_and_pins "$PINFS"
}

# bats test_tags=extended
@test "such a copy does not count on a peer of the latest release either" {
	skip_without_release
	loses_kubo_and_pins "$(release_program)"
}

# bats test_tags=extended
@test "in raft mode, a copy does not count while its Kubo hangs" {
	skip_without_raft
	raft_init 1
	raft_found 1
	raft_init 2
	raft_join 2 1
	wait_for 30 are_ready 1 2
	add old
	wait_for 30 reports 1 old
	kill -STOP "$(<"$BATS_FILE_TMPDIR/kubo2.pid")"
	run wait_for 40 reports 1 old Kubo
	kill -CONT "$(<"$BATS_FILE_TMPDIR/kubo2.pid")"
	[ "$status" = 0 ]
	wait_for 30 reports 1 old
}

@test "the copy of a Go peer counts by the same rule" {
	skip_without_go
	ours_init 1
	go_init 2 '.cluster.pin_recover_interval = "1h"' # A recovery would hide the lost pin.
	peers_know 1 2
	go_start 2
	ours_start 1
	direct=$(kubo_add 1 direct)
	kubo_add 2 direct >/dev/null
	echo '{"name":"root","mode":"direct"}' >"$(mnt 1)/pins/$direct.json"

	stage "a direct pin counts, although the list of the Go peer has it as lost"
	wait_for 30 kubo_on 2 "pin/ls?type=direct&arg=$direct"
	wait_for 30 reports 1 root
	rest 2 'pins?local=true' | jq -e '[.peer_map[].status] == ["unexpectedly_unpinned"]'
	for query in '' '?filter=pinned'; do
		rest 1 "pins$query" | jq -e '[.peer_map[].status] == ["pinned", "pinned"]'
	done

	stage "a direct pin that its Kubo has lost is missing"
	kubo_on 2 "pin/rm?arg=$direct"
	jq -es --arg cid "$direct" 'any(.cid == $cid and .status == "unexpectedly_unpinned")' "$(mnt 1)/status/missing"
	rm "$(mnt 1)/pins/$direct.json"

	stage "the holder loses its Kubo"
	loses_kubo

	stage "the holder does not receive a pin"
	stop_pid "$(<"$BATS_FILE_TMPDIR/go2.pid")"
	config_set "$(cfg 2)" "$apart"
	host_kubo 2
	go_start 2
	add new
	wait_for 30 reports 1 new 'not received'
}
