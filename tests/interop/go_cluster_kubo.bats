#!/usr/bin/env bats
# Two Go peers (hosts 1 and 2) and a pinfs (host 3), each with a real Kubo: a change on any peer is
# visible on all, and content is in the Kubos of the allocated peers.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_peers || return 0
	local n
	for n in 1 2 3; do
		host_add "$n"
		kubo_in_reach "$n"
		host_kubo "$n"
	done
	kubo_connect 2 1
	kubo_connect 3 1
	kubo_connect 3 2
	go_init 1
	go_init 2
	ours_init 3
	peers_know 2 1
	peers_know 3 1 2
	go_start 1
	go_start 2
	ours_start 3
	for n in 1 2 3; do
		wait_for 30 can_allocate_all "$n"
	done
}

setup() {
	skip_without_go
}

# kubo_connect N M: connects the two Kubos at once, which the peers would do later.
kubo_connect() {
	kubo_on "$1" "swarm/connect?arg=/ip4/$(host_ip "$2")/tcp/4001/p2p/$(kubo_on "$2" id | jq -r .ID)"
}

# can_allocate_all N: whether host N can allocate pins to all three peers.
can_allocate_all() {
	case $1 in
	3) jq . "$(mnt 3)/health/metrics/freespace.json" ;;
	*) rest "$1" monitor/metrics/freespace ;;
	esac | jq -e 'length == 3'
}

pin_file() {
	echo "$(mnt 3)/pins/$1.json"
}

# all_say CID FILTER: whether the pin matches the jq filter on all three peers.
all_say() {
	ctl 1 pin ls "$1" | jq -e "$2" && ctl 2 pin ls "$1" | jq -e "$2" &&
		jq -e "$2" "$(pin_file "$1")"
}

none_has() {
	fails go_has 1 "$1" && fails go_has 2 "$1" && fails ours_has 3 "$1"
}

# kubos_with CID: prints the hosts whose Kubo has pinned it.
kubos_with() {
	local n
	for n in 1 2 3; do
		! kubo_pins "$n" "$1" >/dev/null || printf %s "$n"
	done
}

# pinned_by HOSTS CID: whether exactly these Kubos have pinned it.
pinned_by() {
	[ "$(kubos_with "$2")" = "$1" ]
}

# on_hosts N...: prints a pin document that allocates the pin to exactly these hosts.
on_hosts() {
	local n
	for n in "$@"; do
		peer_id "$n"
	done | jq -nRc '[inputs] | {replication_factor_min: length, replication_factor_max: length,
		user_allocations: .}'
}

# no_error_of_ours N: whether host N lists the pinfs peer and its pins without an error.
no_error_of_ours() {
	local peers pins
	peers=$(ctl_all "$1" peers ls)
	jq -e --arg id "$(peer_id 3)" 'length == 3 and any(.[]; .id == $id)' <<<"$peers"
	pins=$(ctl_all "$1" status)
	jq -e --arg id "$(peer_id 3)" 'length == 7
		and all(.[]; .peer_map[$id].status | IN("pinned", "remote"))' <<<"$pins"
}

@test "a pin is made, changed, reallocated and removed on any of the three, and all peers and Kubos follow" {
	local one two three copied cid both ours theirs
	stage "a pin made on any of the three is seen on all, and its content is in all Kubos"
	one=$(kubo_add 2 one) two=$(kubo_add 3 two) three=$(kubo_add 1 three) copied=$(kubo_add 2 copied)
	ctl_all 1 pin add --name one "$one"
	ctl_all 2 pin add --name two "$two"
	touch "$(pin_file "$three")"
	echo '{"name":"copied"}' >"$BATS_TEST_TMPDIR/pin"
	cp "$BATS_TEST_TMPDIR/pin" "$(pin_file "$copied")"
	wait_for 20 all_say "$one" '.name == "one"'
	wait_for 20 all_say "$two" '.name == "two"'
	wait_for 20 all_say "$three" '.name == ""'
	wait_for 20 all_say "$copied" '.name == "copied"'
	for cid in "$one" "$two" "$three" "$copied"; do
		wait_for 20 pinned_by 123 "$cid"
	done

	stage "a pin changed on any of the three is changed on all"
	ctl_all 2 pin add --name "by two" "$(cid_of one)"
	sed '/"name"/s/: ".*"/: "by ours"/' "$(pin_file "$(cid_of two)")" >"$BATS_TEST_TMPDIR/pin"
	cp "$BATS_TEST_TMPDIR/pin" "$(pin_file "$(cid_of two)")"
	ctl_all 1 pin add --name "by one" "$(cid_of three)"
	wait_for 20 all_say "$(cid_of one)" '.name == "by two"'
	wait_for 20 all_say "$(cid_of two)" '.name == "by ours"'
	wait_for 20 all_say "$(cid_of three)" '.name == "by one"'

	stage "content is in the Kubos of the allocated peers, and in no others"
	both=$(kubo_add 1 "on two") ours=$(kubo_add 2 "on ours") theirs=$(kubo_add 3 "on one")
	ctl_all 1 pin add --replication 2 --allocations "$(peer_id 2),$(peer_id 3)" "$both"
	ctl_all 2 pin add --replication 1 --allocations "$(peer_id 3)" "$ours"
	on_hosts 1 >"$(pin_file "$theirs")"
	wait_for 20 pinned_by 23 "$both"
	wait_for 20 pinned_by 3 "$ours"
	wait_for 20 pinned_by 1 "$theirs"
	wait_for 20 all_say "$theirs" ".allocations == [\"$(peer_id 1)\"]"

	stage "a reallocated pin leaves the Kubos of its former holders"
	ctl_all 1 pin add --replication 1 --allocations "$(peer_id 2)" "$(cid_of one)"
	on_hosts 1 3 >"$(pin_file "$(cid_of two)")"
	wait_for 20 pinned_by 2 "$(cid_of one)"
	wait_for 20 pinned_by 13 "$(cid_of two)"

	stage "peers ls and status of both Go peers have our peer without an error"
	no_error_of_ours 1
	no_error_of_ours 2

	stage "a pin removed on any of the three is gone from all, and from all Kubos"
	ctl 1 pin rm --no-status "$(cid_of two)"
	ctl 2 pin rm --no-status "$(cid_of three)"
	rm "$(pin_file "$(cid_of copied)")" "$(pin_file "$(cid_of "on one")")"
	for cid in "$(cid_of two)" "$(cid_of three)" "$(cid_of copied)" "$(cid_of "on one")"; do
		wait_for 20 none_has "$cid"
		wait_for 20 pinned_by "" "$cid"
	done
	all_say "$(cid_of one)" '.name == ""'
}
