#!/usr/bin/env bats
# Two hosts with a Kubo each: what Kubo keeps because other members need it, or may have pinned it again.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_kubo || return 0
	two_hosts
}

setup() {
	skip_without_kubo
}

# allocated_to CID N: whether host N alone is to hold the pin.
allocated_to() {
	[ "$(jq -c .allocations "$(mnt 1)/pins/$1.json")" = "[\"$(peer_id "$2")\"]" ]
}

@test "a member that was down does not unpin what others have pinned again meanwhile" {
	local cid stopped_at
	cid=$(kubo_add 2 again)
	touch "$(mnt 2)/pins/$cid.json"
	wait_for 20 kubo_pins 1 "$cid"
	wait_for 20 status_is "$cid" pinned "$(mnt 2)"
	stop_pid "$(cat "$BATS_FILE_TMPDIR/kubo2.pid")"
	rm "$(mnt 2)/pins/$cid.json"
	wait_for 20 fails ours_has 1 "$cid"
	pinfs_stop "$(mnt 2)"
	stopped_at=$(date -u +%FT%T.%NZ)
	touch "$(mnt 1)/pins/$cid.json"
	host_kubo 2
	ours_start 2
	wait_for 30 status_is "$cid" pinned "$(mnt 2)"
	kubo_pins 2 "$cid"
	jq -c --arg since "$stopped_at" 'select(.time > $since)' "$(mnt 2)/events" >"$BATS_TEST_TMPDIR/events"
	grep "$cid.*pinned" "$BATS_TEST_TMPDIR/events"
	fails grep "$cid.*unpinn" "$BATS_TEST_TMPDIR/events"
}

@test "a new version of a pin moves to another host, and the old one is unpinned after that" {
	local old new
	old=$(kubo_add 1 old)
	new=$(kubo_add 1 new)
	echo "{\"replication_factor_min\":1,\"replication_factor_max\":1,\"user_allocations\":[\"$(peer_id 1)\"]}" \
		>"$(mnt 1)/pins/$old.json"
	wait_for 20 kubo_pins 1 "$old"
	echo "{\"pin_update\":\"$old\",\"user_allocations\":[\"$(peer_id 2)\"]}" >"$(mnt 1)/pins/$new.json"
	rm "$(mnt 1)/pins/$old.json"
	wait_for 40 allocated_to "$new" 2
	kubo_pins 2 "$new"
	wait_for 40 fails kubo_pins 1 "$old"
	wait_for 40 fails kubo_pins 1 "$new"
}
