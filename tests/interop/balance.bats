#!/usr/bin/env bats
# A host is added to two that have content: pins are allocated to hosts by name, and content moves to the
# emptier disk by command.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_kubo || return 0
	local n
	for n in 1 2 3; do
		host_add "$n"
		kubo_in_reach "$n"
		IPFS_PATH=$BATS_FILE_TMPDIR/kubo$n "${peers_bin:?}/ipfs" config Datastore.StorageMax 100MB
		ours_init "$n" '.ipfs_connector.ipfshttp.connect_swarms_delay = "1s"'
	done
	peers_know 2 1
	peers_know 3 1 2
	for n in 1 2; do
		host_kubo "$n"
		ours_start "$n"
	done
	wait_for 40 have_space 2
}

setup() {
	skip_without_kubo
}

have_space() {
	[ "$(jq length "$(mnt 1)/health/metrics/freespace.json")" = "$1" ]
}

# held_by N: prints how many pins are allocated to host N.
held_by() {
	grep -cF "$(peer_id "$1")" "$(mnt 1)/state/export" || true
}

# holds_at_most N: whether no more pins are allocated to host 3.
holds_at_most() {
	[ "$(held_by 3)" -le "$1" ]
}

all_pinned() {
	[ "$(jq '.status.pinned' "$(mnt "$1")/status/summary")" = "$2" ]
}

touch_named() {
	echo '{"replication_factor_min":1,"replication_factor_max":1,"user_allocations":["'"$1"'"]}' >"$BATS_TEST_TMPDIR/pin"
	cp "$BATS_TEST_TMPDIR/pin" "$(mnt 1)/pins/$(cid_of "by name").json"
}

# to_move MIN MAX: whether that many bytes are to move.
to_move() {
	jq -e ".bytes >= $1 and .bytes <= $2" "$(mnt 1)/peers/balance"
}

is_balanced() {
	jq -e '.running | not' "$(mnt 1)/peers/balance" && [ "$(held_by 3)" -ge 9 ]
}

@test "content that was allocated by name moves to a new host on command, and the host can be removed and added again" {
	local i cid n names
	stage "pins are allocated to hosts by name"
	for i in $(seq 30); do
		n=$((i % 2 + 1))
		names='"host'$n'"'
		[ "$i" -gt 10 ] || names='"host1","host2"'
		cid=$(head -c 1000000 /dev/urandom | kubo_on "$n" 'add?cid-version=1&raw-leaves=true&pin=false' -F file=@- | jq -r .Hash)
		echo '{"replication_factor_min":1,"replication_factor_max":'$((i > 10 ? 1 : 2))',"user_allocations":['"$names"']}' \
			>"$(mnt 1)/pins/$cid.json"
	done
	[ "$(held_by 1) $(held_by 2)" = "20 20" ]
	wait_for 40 all_pinned 1 20
	wait_for 40 all_pinned 2 20
	refused "Invalid argument" touch_named nobody
	why_says '"nobody" is neither a peer ID nor the name of a peer' "$(mnt 1)"

	stage "moving content to a new host is stopped with 0"
	host_kubo 3
	ours_start 3
	wait_for 40 have_space 3
	wait_for 40 to_move 11000000 15000000
	stays 5 holds_at_most 0
	kill -STOP "$(cat "$BATS_FILE_TMPDIR/kubo1.pid")" "$(cat "$BATS_FILE_TMPDIR/kubo2.pid")" # they tell the sizes of pins
	echo 1 >"$(mnt 2)/peers/balance"
	jq -e .running "$(mnt 2)/peers/balance"
	echo 0 >"$(mnt 2)/peers/balance"
	jq -e '.running | not' "$(mnt 2)/peers/balance"
	kill -CONT "$(cat "$BATS_FILE_TMPDIR/kubo1.pid")" "$(cat "$BATS_FILE_TMPDIR/kubo2.pid")"
	stays 5 holds_at_most 2 # what was being moved

	stage "a third of the content moves to a new host, which was announced, and continues after a restart"
	if command -v chromium >/dev/null; then # the same by the web page
		on 2 timeout $((60 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/../bats/lib/browse.py" http://127.0.0.1:9094 "$BATS_TEST_TMPDIR/chromium" <<-EOF
			open machines
			wait rowheader host3
			shot ${PINFS_SHOTS:-$BATS_TEST_TMPDIR}/balance.png
			click button Balance disks
			wait dialog Balance the disks?
			click button Balance
			wait Content moves to emptier disks.
		EOF
	else
		echo 1 >"$(mnt 2)/peers/balance"
	fi
	pinfs_stop "$(mnt 1)"
	ours_start 1
	wait_for 90 is_balanced
	held=$(held_by 3)
	[ "$held" -le 15 ]
	wait_for 60 all_pinned 3 "$held"
	[ $(($(held_by 1) + $(held_by 2) + held)) = 40 ]
	wait_for 30 all_pinned 1 "$(held_by 1)"
	stays 10 holds_at_most "$held"

	stage "a host that was removed gets pins again after peers/add"
	peer_id 3 >"$(mnt 1)/peers/remove"
	[ "$(held_by 3)" = 0 ]
	wait_for 20 fails grep -F "$(peer_id 3)" "$(mnt 2)/state/export" # host 2 learns of the removal later
	for i in $(seq 10); do
		echo '{"replication_factor_min":1,"replication_factor_max":1}' >"$(mnt 2)/pins/$(cid_of "while removed $i").json"
	done
	[ "$(held_by 3)" = 0 ]
	grep 'was removed' "$(mnt 1)/health/problems"
	echo "/p2p/$(peer_id 3)" >"$(mnt 2)/peers/add"
	wait_for 40 have_space 3
	for i in $(seq 30); do
		echo '{"replication_factor_min":1,"replication_factor_max":1}' >"$(mnt 2)/pins/$(cid_of "used again $i").json"
	done
	wait_for 20 grep -F "$(peer_id 3)" "$(mnt 1)/state/export"
	wait_for 20 fails grep 'was removed' "$(mnt 1)/health/problems"
}
