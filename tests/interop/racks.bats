#!/usr/bin/env bats
# Four hosts in two racks: the copies of a pin are in different ones, as in docs/machines.md.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_kubo || return 0
	local n rack
	for n in 1 2 3 4; do
		rack=$([ "$n" -le 2 ] && echo north || echo south)
		host_add "$n"
		ours_init "$n" '.informer = {disk: {metric_ttl: "6s"}, tags: {metric_ttl: "6s", tags: {rack: "'"$rack"'"}}}
			| .allocator.balanced.allocate_by = ["tag:rack", "freespace"]
			| .cluster *= {monitor_ping_interval: "2s", disable_repinning: false, state_sync_interval: "5s"}'
		[ "$n" = 1 ] || peers_know "$n" 1
		host_kubo "$n"
		ours_start "$n"
	done
}

setup() {
	skip_without_kubo
}

have_metrics() {
	[ "$(jq length "$(mnt 1)/health/metrics/freespace.json")" = "$1" ] &&
		[ "$(jq length "$(mnt 1)/health/metrics/tag:rack.json")" = "$1" ]
}

# in_both_racks COUNT: whether that many pins have one copy in each rack, and none is on host 4 if it is lost.
in_both_racks() {
	jq -se --argjson north "[\"$(peer_id 1)\",\"$(peer_id 2)\"]" --arg lost "${2-}" --argjson count "$1" \
		'map(.allocations | length == 2 and (map(select(IN($north[]))) | length == 1) and all(. != $lost))
		| length == $count and all' "$(mnt 1)"/pins/*.json
}

@test "copies of a pin are in different groups, also after a host was lost" {
	local i
	wait_for 40 have_metrics 4
	for i in $(seq 20); do
		echo '{"replication_factor_min":2,"replication_factor_max":2}' >"$(mnt 1)/pins/$(cid_of "in racks $i").json"
	done
	in_both_racks 20
	grep -qF "$(peer_id 4)" "$(mnt 1)/state/export"
	pinfs_stop "$(mnt 4)"
	wait_for 60 in_both_racks 20 "$(peer_id 4)"
}
