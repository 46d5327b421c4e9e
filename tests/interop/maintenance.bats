#!/usr/bin/env bats
# Hosts that are stopped for a while: their pins stay, and nobody reports missing copies.
# bats file_tags=root,long
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	for n in 1 2 3 4; do
		host_add "$n"
		ours_init "$n" '.cluster.disable_repinning = false
			| .cluster.monitor_ping_interval = "1s" | .monitor.pubsubmon.check_interval = "1s"
			| .allocator.balanced.allocate_by = ["tag:group"]'
	done
	peers_know 2 1
	peers_know 3 1 2
	peers_know 4 1 2
	for n in 1 2 3; do
		ours_start "$n"
	done
	for n in 1 2 3; do
		wait_for 30 knows_of "$n" 3
	done
	for i in $(seq 8); do
		echo '{"replication_factor_min":2,"replication_factor_max":2,"user_allocations":["'"$(peer_id 2)"'","'"$(peer_id 3)"'"]}' \
			>"$(mnt 1)/pins/$(cid_of "$i").json"
	done
	wait_for 20 holds 3 8 # a new peer refuses lists until it knows that it has all pins
}

# knows_of N M: whether host N can allocate pins to M peers.
knows_of() {
	[ "$(jq length "$(mnt "$1")/health/metrics/tag:group.json")" = "$2" ]
}

# hears N M: whether host N has a ping of host M. The one that it notes for a new connection has no value.
hears() {
	jq -e --arg peer "$(peer_id "$2")" 'any(.peer == $peer and .value != "")' "$(mnt "$1")/health/metrics/ping.json"
}

# held_by N [M]: prints how many pins are allocated to host N, as host M (1) sees it.
held_by() {
	grep -cF "$(peer_id "$1")" "$(mnt "${2:-1}")/state/export" || true
}

holds() {
	[ "$(held_by "$1" "${3:-1}")" -eq "$2" ]
}

# is_away N TEXT: whether host 1 lists the missing copies of host N with this text.
is_away() {
	jq -r 'select(.peer == "'"$(peer_id "$1")"'") | .error' "$(mnt 1)/status/missing" | grep "$2"
}

# page_shows_away N: whether the page of host 1 shows host N as down, and in maintenance.
page_shows_away() {
	rest 1 web/peers | jq -e "any(.name == \"host$1\" and (.up | not) and (.maintenance | fromdate > now))"
}

@test "a host in maintenance keeps its pins until it is back or its time has ended" {
	stage "the pins of a host in maintenance stay, also for a peer that starts meanwhile"
	echo 1h >"$(mnt 3)/peers/maintenance"
	grep -x "20..-.*Z" "$(mnt 3)/peers/maintenance"
	pinfs_stop "$(mnt 3)"
	wait_for 20 is_away 3 "in maintenance until 20..-.*Z; pins allocated to it: 8"
	ours_start 4
	wait_for 30 knows_of 4 3
	wait_for 20 holds 3 8 4
	wait_for 20 page_shows_away 3
	stays 45 holds 3 8
	for n in 1 2 4; do
		fails grep -F "fewer live copies" "$(mnt "$n")/health/problems"
		[ "$(jq -c . "$(mnt "$n")/health/alerts.json")" = "[]" ]
	done

	stage "when another host is lost, only its pins move"
	lost=$(held_by 2)
	pinfs_kill9 "$(mnt 2)"
	wait_for 60 holds 2 0
	[ "$lost" -gt 0 ]
	holds 3 8

	stage "a host that is back ends its maintenance"
	started=$SECONDS
	ours_start 3
	wait_for 20 knows_of 1 3
	holds 3 8
	# The maintenance lasts for 20 pings after the start, and the steps above can take longer.
	fails grep -x 0 "$(mnt 3)/peers/maintenance" || [ $((SECONDS - started)) -ge 20 ]
	wait_for 40 grep -x 0 "$(mnt 3)/peers/maintenance"
	wait_for 10 grep -F '"maintenance": ""' "$(mnt 1)/peers/$(peer_id 3).json"

	stage "a host that does not return in time loses its pins"
	echo 15s >"$(mnt 3)/peers/maintenance"
	end=$(date -d "$(cat "$(mnt 3)/peers/maintenance")" +%s)
	pinfs_stop "$(mnt 3)"
	wait_for 70 fails holds 3 8
	[ "$(date +%s)" -ge "$end" ]
	wait_for 60 holds 3 0
}

@test "a start ends a maintenance that another host has announced before it, but not one that it announces later" {
	local n
	for n in 2 3; do
		[ ! -e "$(mnt "$n").pid" ] || pinfs_stop "$(mnt "$n")"
	done
	echo "$(peer_id 2) 1h" >"$(mnt 1)/peers/maintenance"
	ours_start 3
	wait_for 20 hears 3 1
	echo "$(peer_id 3) 1h" >"$(mnt 1)/peers/maintenance"
	ours_start 2
	wait_for 20 grep -x "20..-.*Z" "$(mnt 2)/peers/maintenance"
	wait_for 40 grep -x 0 "$(mnt 2)/peers/maintenance"
	# Host 3 has started before host 2, so it has now run for 20 pings too.
	grep -x "20..-.*Z" "$(mnt 3)/peers/maintenance"
}
