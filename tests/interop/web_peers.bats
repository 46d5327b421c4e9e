#!/usr/bin/env bats
# GET /web/peers in clusters: members that are up and down, with the space in their Kubos.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/raft

setup_file() {
	journey_begin
	for n in 1 2 3 4 5; do
		host_add "$n"
	done
	for n in 1 2 3; do # without Kubo, a host does not know its free space
		ours_init "$n" '.allocator.balanced.allocate_by = ["tag:group"]'
	done
	peers_know 1 2 3
	peers_know 2 3
	host_kubo 2
	for n in 1 2 3; do
		ours_start "$n"
	done
	for n in 1 2 3; do
		wait_for 20 peers "$n" 'map(.name) == ["host1", "host2", "host3"] and all(.up)'
	done
	wait_for 20 jq -e 'length == 3' "$(mnt 1)/health/metrics/tag:group.json"
	wait_for 20 rest 1 'web/pins?cids=true' # it has the pins of the others
}

# peers N FILTER: whether the filter is true for the peers that host N shows, which are ordered by their names.
peers() {
	rest "$1" web/peers | jq -e "sort_by(.name) | $2"
}

# is_like_list N: whether host N shows the members of its peers/list, and the free space that they have published.
is_like_list() {
	diff <(awk 'NR > 1 { print $NF, $2 ~ /^up/ ? "true" : "false" }' "$(mnt "$1")/peers/list" | sort) \
		<(rest "$1" web/peers | jq -r '.[] | "\(.id) \(.up)"' | sort) &&
		diff <(jq -r '.[] | "\(.peer) \(.value)"' "$(mnt "$1")/health/metrics/freespace.json" | sort) \
			<(rest "$1" web/peers | jq -r '.[] | select(.free) | "\(.id) \(.free)"' | sort)
}

@test "members are shown with their names, versions, connections and Kubo's space" {
	wait_for 20 peers 1 'map(.name) == ["host1", "host2", "host3"] and all(.up and .since == "" and .version != "")'
	wait_for 20 peers 1 '.[1].free > 0 and .[1].error == "" and (.[2].error | test("Kubo|refused"))'
	peers 1 'map(.self) == [true, false, false] and .[2].free == null
		and (.[0].connected | sort) == (map(.id) | sort)'
	wait_for 20 peers 2 '.[1].self and .[1].free > 0'
	wait_for 20 is_like_list 1
}

# known FILTER: whether the answers of all members are in the list of pins by status, and the filter is true for it.
known() {
	rest 1 'web/pins?sort=status' | jq -e ".known and ($1)"
}

@test "the page shows what is known while a member does not answer, and the rest later" {
	local pid status=0
	wait_for 20 peers 1 '.[1].free > 0'
	pid=$(pid_of "$(mnt 3)")
	kill -STOP "$pid"
	rest 1 'web/pins?sort=status' | jq -e '.known == false and .of == 0' || status=1
	peers 1 'length == 3 and .[1].free > 0' && rest 1 web/pins && rest 1 web/state | jq -e '.pins.of == 0' || status=1
	kill -CONT "$pid"
	[ "$status" = 0 ]
	wait_for 20 known '.of == 0'
}

@test "any host begins and ends the maintenance of another one, and all hosts know" {
	stage "a host is put into maintenance from another one, and all hosts know"
	rest 1 "peers/maintenance/$(peer_id 2)%201h" -X POST
	for n in 1 2 3; do
		wait_for 20 peers "$n" '.[1].maintenance | fromdate > now'
	done
	fails grep -x 0 "$(mnt 2)/peers/maintenance"

	stage "any host ends the maintenance of another one early, and a later one can be shorter"
	echo "$(peer_id 2) 0" >"$(mnt 3)/peers/maintenance"
	for n in 1 2 3; do
		wait_for 20 peers "$n" '.[1] | has("maintenance") | not'
	done
	echo "$(peer_id 2) 10m" >"$(mnt 1)/peers/maintenance"
	for n in 1 2 3; do
		wait_for 20 peers "$n" '.[1].maintenance | fromdate | . > now and . < now + 700'
	done
	echo 0 >"$(mnt 2)/peers/maintenance"
	for n in 1 2 3; do
		wait_for 20 peers "$n" '.[1] | has("maintenance") | not'
	done
}

# is_lost CID: whether the filters for failed pins and for too few copies find the pin.
is_lost() {
	rest 1 "web/pins?status=error" | jq -e --arg cid "$1" '.pins | map(select(.cid == $cid)) | .[0].status == "cluster_error"' &&
		rest 1 "web/pins?status=too_few" | jq -e --arg cid "$1" '.pins | map(select(.cid == $cid)) | .[0].copies == [0, 1]'
}

@test "the lists of pins and members follow a member that is up, down, and then removed" {
	stage "the list of pins has their status in the whole cluster"
	local empty=QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn waiting n
	waiting=$(cid_of waiting)
	for n in 2 3; do # host 3 has no Kubo
		jq -nc --arg id "$(rest "$n" id | jq -r .id)" '{replication_factor_min: 1, replication_factor_max: 1, user_allocations: [$id]}' \
			>"$(mnt 1)/pins/$([ "$n" = 2 ] && echo "$empty" || echo "$waiting").json"
	done
	listed() {
		rest 1 "web/pins?$1" | jq -e "$2"
	}
	wait_for 20 listed status=pinned ".pins | map(.cid) == [\"$empty\"]"
	wait_for 20 listed status=queued ".pins | length == 1 and (.[0] | .cid == \"$waiting\" and (.error | startswith(\"host3: \")))"
	listed sort=status '.matches == 2 and .pinned == 1 and .pin_queued == 1 and .pin_error == 0'

	stage "a member that is down is shown since when, also after a restart of this peer"
	pinfs_stop "$(mnt 3)"
	wait_for 40 is_lost "$(cid_of waiting)" # its only holder is down
	wait_for 20 peers 1 'length == 3 and (.[2] | .up == false and .connected == [] and (.since | .[:19] + "Z" | fromdate > now - 60))'
	pinfs_stop "$(mnt 1)"
	ours_start 1
	peers 1 '.[2] | .name == "host3" and .up == false and .since != ""'
	ours_start 3
	wait_for 20 peers 1 'length == 3 and all(.up and .since == "")'

	stage "a removed member is not shown while it is down, and its pins are on other peers"
	pinfs_stop "$(mnt 3)"
	wait_for 20 peers 1 '.[2].up == false'
	rest 1 "peers/remove/$(peer_id 3)" -X POST
	wait_for 20 peers 1 'map(.name) == ["host1", "host2"]'
	grep -L "$(peer_id 3)" "$(mnt 1)"/pins/*.json | grep -c . | grep -Fx 2
	ours_start 3
	wait_for 20 peers 1 'length == 3 and all(.up)'
	echo "/p2p/$(peer_id 3)" >"$(mnt 1)/peers/add"
}

@test "the page has one list of machines, with their space, their details, and since when one is offline" {
	command -v chromium >/dev/null || skip "chromium is not installed"
	wait_for 20 peers 1 'map(.name) == ["host1", "host2", "host3"]'
	pinfs_stop "$(mnt 3)"
	wait_for 20 peers 1 '.[2].up == false'
	on 1 timeout $((60 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/../bats/lib/browse.py" http://127.0.0.1:9094 "$BATS_TEST_TMPDIR/chromium" <<-EOF
		open peers
		focused heading Machines
		gone link Peers
		order rowheader host1 (this machine), rowheader host2, rowheader host3
		wait cell offline since
		wait B free
		click Connections
		wait image 3 machines, 1 connection.
		shots machines
		click button Details of host2
		wait term Free space
		wait all others
		wait $(rest 1 web/peers | jq -r '.[] | select(.name == "host2").version')
		wait button Copy the ID
		shots machine
		open pins
		wait main Pins
		open machines
		focused heading Machines
	EOF
	ours_start 3
}

@test "hosts are put into maintenance, balanced and taken out of service, by mouse and by keyboard" {
	command -v chromium >/dev/null || skip "chromium is not installed"
	wait_for 20 peers 1 'length == 3 and all(.up)'
	on 1 timeout $((60 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/../bats/lib/browse.py" http://127.0.0.1:9094 "$BATS_TEST_TMPDIR/chromium" <<-EOF
		open machines
		click button Details of host2
		click button Maintenance
		wait dialog Maintenance of host2
		click button 4 hours
		wait host2 can be stopped now.
		wait It is in maintenance until
		click button Details of host2
		click button Maintenance
		click button End it
		wait The maintenance has ended.
		reach button Details of host3
		press Enter
		reach button Maintenance
		press Enter
		wait dialog Maintenance of host3
		reach button 1 day
		press Enter
		wait host3 can be stopped now.
		click button Balance disks
		wait dialog Balance the disks?
		press Escape
		reach button Balance disks
		press Enter
		reach button Balance
		press Enter
		wait Content moves to emptier disks.
		click button Details of host3
		click button Take out of service
		wait dialog Take host3 out of service?
		press Escape
		reach button Details of host3
		press Enter
		reach button Take out of service
		press Enter
		wait dialog Take host3 out of service?
		reach button Take out of service
		press Enter
		wait The content of host3 moves to other machines.
	EOF
	wait_for 20 peers 2 '.[2].maintenance | fromdate > now + 36000'
}

@test "the dialog of a host shows what others have changed since the page was opened" {
	command -v chromium >/dev/null || skip "chromium is not installed"
	local shown=$BATS_TEST_TMPDIR/shown
	echo "$(peer_id 2) 0" >"$(mnt 1)/peers/maintenance"
	wait_for 20 peers 1 '.[1] | has("maintenance") | not'
	# shellcheck disable=SC2094 # it waits for the output
	{
		printf '%s\n' "open machines" "wait button Details of host2" address
		wait_for 20 test -s "$shown"
		echo "$(peer_id 2) 1h" >"$(mnt 1)/peers/maintenance"
		printf '%s\n' "wait in maintenance until" "click button Details of host2" "click button Maintenance" "click button End it" "wait The maintenance has ended."
	} | on 1 timeout $((60 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/../bats/lib/browse.py" http://127.0.0.1:9094 "$BATS_TEST_TMPDIR/chromium" >"$shown"
	wait_for 20 peers 2 '.[1] | has("maintenance") | not'
}

@test "a machine that was shut out is neither in peers/list nor on the page" {
	wait_for 20 peers 1 'any(.name == "host2")'
	pinfs_stop "$(mnt 2)"
	wait_for 20 peers 1 'any(.name == "host2" and .up == false)'
	pinfs_stop "$(mnt 1)"
	CLUSTER_CRDT_TRUSTEDPEERS=$(peer_id 3) ours_start 1
	wait_for 20 peers 1 'map([.name, .up]) == [["host1", true], ["host3", true]]'
	wait_for 20 is_like_list 1

	pinfs_stop "$(mnt 1)"
	ours_start 1
	ours_start 2
	wait_for 20 peers 1 'length == 3 and all(.up)'
}

@test "in raft, the peerset says who is a member" {
	raft_found 4
	raft_join 5 4
	pinfs_kill9 "$(mnt 5)"
	wait_for 20 peers 4 'map(.up) == [true, false] and .[1].since != ""'
}
