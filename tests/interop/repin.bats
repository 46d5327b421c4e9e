#!/usr/bin/env bats
# Tasks for which one member is responsible: reallocating pins, which a partitioned peer does not do, and
# removing expired pins. The cluster has a real ipfs-cluster-service (host 1) and three pinfs peers.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_peers || return 0
	local options='.cluster.disable_repinning = false
		| .allocator.balanced.allocate_by = ["tag:group"]'
	for n in 1 2 3 4; do
		host_add "$n"
	done
	go_init 1 "$options"
	for n in 2 3 4; do
		ours_init "$n" "$options"
	done
	peers_know 2 1
	peers_know 3 1 2
	peers_know 4 1 2 3
	host_kubo 1 # a Go peer announces nothing before its Kubo runs
	go_start 1
	for n in 2 3 4; do
		ours_start "$n"
	done
	for n in 1 2 3 4; do
		wait_for 30 knows_of "$n" 4
	done
}

setup() {
	skip_without_go
}

# knows_of N M: whether host N can allocate pins to M peers.
knows_of() {
	if [ "$1" -eq 1 ]; then
		[ "$(rest 1 monitor/metrics/tag:group | jq length)" = "$2" ]
	else
		[ "$(jq length "$(mnt "$1")/health/metrics/tag:group.json")" = "$2" ]
	fi
}

# dump N: prints the sorted pins of a pinfs; dump_of_go: those of the Go peer.
dump() {
	jq -c . "$(mnt "$1")/state/export" | sort
}

dump_of_go() {
	rest 1 allocations | jq -c . | sort
}

same_on() {
	local first
	first=$(dump_of_go)
	for n in "$@"; do
		[ "$first" = "$(dump "$n")" ] || return 1
	done
}

# allocations N PREFIX: prints the allocations of pins whose names begin with PREFIX, one pin per line.
allocations() {
	jq -c "select(.name | startswith(\"$2\")) | .allocations" "$(mnt "$1")/state/export"
}

moved_away() {
	[ "$(allocations 2 two | grep -c .)" -eq 12 ] && ! allocations 2 two | grep -F "$(peer_id 4)"
}

@test "the pins of a killed or removed member are reallocated, each by one peer" {
	local factors
	stage "the pins of a killed peer are reallocated, by pinfs and by Go peers"
	factors="replication-min=2&replication-max=2&user-allocations=$(peer_id 4)"
	for i in $(seq 12); do
		go_pin 1 "$(cid_of "two$i")" "name=two$i&$factors"
	done
	go_pin 1 "$(cid_of enough)" \
		"name=enough&replication-min=1&replication-max=2&user-allocations=$(peer_id 4)"
	wait_for 20 same_on 2 3 4
	[ "$(allocations 2 two | grep -cF "$(peer_id 4)")" -eq 12 ]
	pinfs_kill9 "$(mnt 4)"
	wait_for 60 moved_away
	[ "$(allocations 2 two | jq -c length | sort -u)" = 2 ]
	[ "$(allocations 2 two | jq -c '.[0] == .[1]' | sort -u)" = false ]
	wait_for 20 same_on 2 3
	allocations 2 enough | grep -F "$(peer_id 4)"

	stage "each pin is reallocated by one peer only, whose audit has it"
	for n in 2 3; do
		jq -r 'select(.op == "repin") | .cid' "$(mnt "$n")/audit"
	done | sort >"$BATS_TEST_TMPDIR/moved"
	[ -s "$BATS_TEST_TMPDIR/moved" ]
	[ -z "$(uniq -d "$BATS_TEST_TMPDIR/moved")" ]
	grep -E "reallocated [0-9]+ pins with too few live copies" "$(mnt 2).log" "$(mnt 3).log"

	stage "the pins of a running member are reallocated when its ID is written to peers/remove"
	allocations 2 two | grep -F "$(peer_id 3)"
	peer_id 3 >"$(mnt 2)/peers/remove"
	[ "$(allocations 2 two | grep -c .)" -eq 12 ]
	[ "$(allocations 2 two | jq -c length | sort -u)" = 2 ]
	allocations 2 two | fails grep -F "$(peer_id 3)"
	wait_for 20 same_on 2 3
	grep -F "$(peer_id 3) (" "$(mnt 2)/health/problems" | grep -F 'was removed, but can still change all pins'

	stage "the killed peer catches up after its restart"
	ours_start 4
	wait_for 30 same_on 2 3 4
	wait_for 30 knows_of 1 4
}

no_expired() {
	! dump 2 | grep -F '"short-lived' && ! dump 3 | grep -F '"short-lived'
}

# write_short_lived: writes each file in $files as a pin that expires at $soon. $written counts the accepted writes.
# A repeated call continues after them, because a pin that is written again could expire twice.
write_short_lived() {
	while [ "$written" -lt ${#files[@]} ]; do
		# shellcheck disable=SC2154 # set by before_soon
		echo "{\"name\":\"short-lived\",\"expire_at\":\"$soon\"}" >"${files[written]}" || return
		written=$((written + 1))
	done
}

@test "an expired pin is removed by the member responsible for it" {
	local files=() written=0
	for n in 2 3 4; do
		wait_for 30 grep -x 1 "$(mnt "$n")/health/ready" # a new peer refuses lists at first
	done
	for i in $(seq 24); do
		files+=("$(mnt 2)/pins/$(cid_of "short$i").json")
	done
	before_soon 12 write_short_lived
	wait_for 60 no_expired
	wait_for 20 same_on 2 3 4
	for n in 2 3 4; do
		jq -r 'select(.op == "expire") | .cid' "$(mnt "$n")/audit"
	done | sort >"$BATS_TEST_TMPDIR/expired"
	[ "$(wc -l <"$BATS_TEST_TMPDIR/expired")" -ge 2 ] # chance decides how many are left to the Go peer
	[ -z "$(uniq -d "$BATS_TEST_TMPDIR/expired")" ]
}

# cut_offs N: whether host 4 has noticed N partitions.
cut_offs() {
	[ "$(grep -cF '"event":"cut_off"' "$(mnt 4)/events")" = "$1" ]
}

@test "a partitioned peer does not reallocate the pins of the others" {
	for i in $(seq 12); do
		go_pin 1 "$(cid_of "cut$i")" \
			"name=cut$i&replication-min=1&replication-max=1&user-allocations=$(peer_id 2)"
	done
	wait_for 20 same_on 2 3 4
	before=$(grep -cF '"event":"cut_off"' "$(mnt 4)/events" || true)
	host_unplug 4
	wait_for 60 cut_offs $((before + 1))
	host_plug 4
	wait_for 90 knows_of 4 4
	wait_for 60 same_on 2 3 4
	[ "$(allocations 4 cut | grep -cF "$(peer_id 2)")" -eq 12 ]
	cut_offs $((before + 1))
}
