#!/usr/bin/env bats
# Pins move away from a real ipfs-cluster-service (host 1), which unpins at once what is not allocated to
# it. Only its Kubo has the content, and that of pinfs (host 2) cannot fetch it at first.
# bats file_tags=root,long
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_peers || return 0
	local n options='.cluster.disable_repinning = false | .ipfs_connector.ipfshttp.connect_swarms_delay = "0s"'
	for n in 1 2; do
		host_add "$n"
		kubo_in_reach "$n"
		host_kubo "$n"
	done
	go_init 1 "$options"
	ours_init 2 "$options"
	peers_know 2 1
	go_start 1
	ours_start 2
}

setup() {
	skip_without_go
}

knows_all() {
	[ "$(jq length "$(mnt 2)/health/metrics/freespace.json")" = 2 ]
}

# pin_on_1 TEXT: sets $cid, which only the Go peer has pinned.
pin_on_1() {
	echo "/p2p/$(peer_id 1)" >"$(mnt 2)/peers/add" # ends an earlier removal
	wait_for 40 knows_all
	cid=$(kubo_add 1 "$1")
	echo "{\"replication_factor_min\":1,\"replication_factor_max\":1,\"user_allocations\":[\"$(peer_id 1)\"]}" \
		>"$(mnt 2)/pins/$cid.json"
	wait_for 20 kubo_pins 1 "$cid"
	wait_for 20 grep -F "$cid" "$(mnt 2)/state/export" # a new peer refuses lists at first
}

# allocated_to CID N...: to these hosts, in this order.
allocated_to() {
	local n
	[ "$(jq -c .allocations "$(mnt 2)/pins/$1.json")" = "$(for n in "${@:2}"; do
		peer_id "$n"
	done | jq -Rnc '[inputs]')" ]
}

restart_ours() {
	stop_pid "$(cat "$(mnt "$1").pid")"
	ours_start "$1"
}

# A power failure often concerns both hosts, and the disk of one.
@test "a Go peer that returns after its pins moved keeps the only copy, also if it was never connected" {
	pin_on_1 "moved while the host was down"
	go_kill9 1
	pinfs_stop "$(mnt 2)"
	ours_start 2
	wait_for 90 allocated_to "$cid" 2 1
	go_start 1
	wait_for 20 go_has 1 "$cid"
	stays 8 kubo_pins 1 "$cid" # longer than a pass of pinfs and a synchronisation of the Go peer
}

@test "a running Go peer that is drained keeps the only copy" {
	pin_on_1 "moved from a running peer"
	peer_id 1 >"$(mnt 2)/peers/remove"
	allocated_to "$cid" 2 1
	stays 8 kubo_pins 1 "$cid"
	peer_id 1 >"$(mnt 2)/peers/remove"
}

@test "a Go peer to which an imported dump does not allocate a pin keeps the only copy" {
	pin_on_1 "moved by an import"
	sed "/$cid/s/$(peer_id 1)/$(peer_id 2)/" "$(mnt 2)/state/export" >"$BATS_TEST_TMPDIR/dump"
	import_dump "$BATS_TEST_TMPDIR/dump" "$(mnt 2)"
	allocated_to "$cid" 2 1
	stays 8 kubo_pins 1 "$cid"
}

# Both programs write the same document, but mv removes the old file first.
@test "a Go peer keeps the only copy when a pin of all peers is given to another one" {
	local everywhere program document=$BATS_TEST_TMPDIR/pin.json
	wait_for 40 knows_all
	for program in cp mv; do
		everywhere=$(kubo_add 1 "pinned everywhere, then edited with $program")
		touch "$(mnt 2)/pins/$everywhere.json"
		wait_for 20 kubo_pins 1 "$everywhere"
		echo "{\"replication_factor_min\":1,\"replication_factor_max\":1,\"user_allocations\":[\"$(peer_id 2)\"]}" \
			>"$document"
		"$program" "$document" "$(mnt 2)/pins/$everywhere.json"
		allocated_to "$everywhere" 2 1
		if [ "$program" = cp ]; then
			stays 8 kubo_pins 1 "$everywhere"
		else # The Go peer unpins when it applies the removal, which can be after the new pin, and pins again.
			wait_for 20 grep -F "pin removed: $everywhere" "$BATS_FILE_TMPDIR/go1.log"
			wait_for 30 stays 8 kubo_pins 1 "$everywhere"
		fi
	done
}

@test "a drained Go peer unpins when pinfs has the content, and gets no pins after it was switched off and removed" {
	local cid pins
	stage "a drained Go peer unpins when pinfs has the content, also after a restart"
	pin_on_1 "one copy"
	pins=$cid
	# This pin may have as many copies as before, so that only pinfs knows that one of them is to go.
	cid=$(kubo_add 1 "one or two copies")
	echo "{\"replication_factor_min\":1,\"replication_factor_max\":2,\"user_allocations\":[\"$(peer_id 1)\"]}" \
		>"$(mnt 2)/pins/$cid.json"
	wait_for 20 kubo_pins 1 "$cid"
	pins+=" $cid"
	peer_id 1 >"$(mnt 2)/peers/remove"
	restart_ours 2
	kubo_on 2 "swarm/connect?arg=/ip4/$(host_ip 1)/tcp/4001/p2p/$(kubo_on 1 id | jq -r .ID)"
	for cid in $pins; do
		wait_for 60 allocated_to "$cid" 2
		kubo_pins 2 "$cid"
		wait_for 20 fails kubo_pins 1 "$cid"
	done

	stage "a Go peer that is removed after it was switched off gets no pins any more"
	cid=$(kubo_add 1 "pinned everywhere, also after the drain")
	touch "$(mnt 2)/pins/$cid.json"
	wait_for 20 kubo_pins 2 "$cid"
	wait_for 60 fails grep -q "$(peer_id 1)" "$(mnt 2)/state/export"
	go_stop 1
	wait_for 60 jq -e 'all(.[]; .peer != "'"$(peer_id 1)"'")' "$(mnt 2)/health/metrics/ping.json"
	peer_id 1 >"$(mnt 2)/peers/remove"
	echo '{"replication_factor_min":1,"replication_factor_max":3}' >"$(mnt 2)/pins/$cid.json"
	allocated_to "$cid" 2
}
