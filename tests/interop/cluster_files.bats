#!/usr/bin/env bats
# The files about a cluster, compared with the REST API of a Go peer (host 1). Host 2 is a pinfs with a
# Kubo, host 3 a pinfs without one.
# bats file_tags=root,tsan-release
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_peers || return 0
	for n in 1 2 3; do
		host_add "$n"
	done
	local by_size='.informer.disk.metric_type = "reposize"
		| .allocator.balanced.allocate_by = ["reposize"]'
	# The Go peer reports no alert after the first one for a ping, so none may expire before that test.
	local pings='.cluster.monitor_ping_interval = "10s"'
	local numpin=".informer.numpin.metric_ttl = \"6s\" | $pings"
	go_init 1 "$by_size | $pings"
	ours_init 2 "$by_size | $numpin | .ipfs_connector.ipfshttp.pin_timeout = \"10m\"
		| .ipfs_connector.ipfshttp.connect_swarms_delay = \"0s\"" # the Kubo nodes listen on loopback only
	ours_init 3 "$numpin | .allocator.balanced.allocate_by = [\"numpin\"]"
	peers_know 2 1
	peers_know 3 1 2
	host_kubo 1
	host_kubo 2
	seq 100000 | kubo_on 2 'add?pin=false' -F file=@- >/dev/null # the larger repository
	go_start 1
	ours_start 2
	ours_start 3
	go_pin 1 QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn # the empty folder, which each Kubo has
	for n in 2 3; do
		wait_for 30 answered "$n" 1
		wait_for 30 jq -e 'length == 3' "$(mnt "$n")/health/metrics/ping.json"
		wait_for 30 has_pinset "$n"
	done
	wait_for 30 jq -e 'length == 2' "$(mnt 2)/health/metrics/reposize.json"
	wait_for 30 jq -e 'length == 2' "$(mnt 3)/health/metrics/numpin.json"
	wait_for 30 go_has_metrics ping 3
	wait_for 30 go_has_metrics reposize 2
}

# has_pinset N: whether host N has the pins of the others. Before that, it refuses to list status/.
has_pinset() {
	ls "$(mnt "$1")/status"
}

# go_has_metrics NAME COUNT: whether the Go peer has this metric of so many peers.
go_has_metrics() {
	rest 1 "monitor/metrics/$1" | jq -e "length == $2"
}

setup() {
	skip_without_go
}

# peer_file N M: prints the name of the file for the peer of host M in the mount of host N.
peer_file() {
	echo "$(mnt "$1")/peers/$(peer_id "$2").json"
}

answered() {
	[ -n "$(jq -r '.asked | select(. != "")' "$(peer_file "$1" "$2")")" ]
}

# id_keys: the parts of an ID that are equal in each reply.
id_keys='{id,version,commit,rpc_protocol_version,peername,error}
	+ {ipfs: .ipfs.id, addresses: (.addresses | sort), cluster_peers: (.cluster_peers | sort)}'

# same_id N: whether the Go peer and host 3 show the same ID of the peer on host N.
same_id() {
	rest 1 peers | jq -S --arg id "$(peer_id "$1")" "select(.id == \$id) | $id_keys" >"$BATS_TEST_TMPDIR/go"
	jq -S "$id_keys" "$(peer_file 3 "$1")" | diff "$BATS_TEST_TMPDIR/go" -
}

# lists FILE KEY TEXT: whether the list under KEY contains the text.
lists() {
	jq -r ".$2[]" "$1" | grep -Fx -- "$3"
}

@test "there is a file for every member, and each is listed once" {
	wait_for 30 answered 3 1
	wait_for 30 answered 2 1
	for n in 2 3; do
		find "$(mnt "$n")/peers" -mindepth 1 -printf '%f\n' | sort >"$BATS_TEST_TMPDIR/names"
		{
			printf '%s\n' add balance list maintenance remove repin self
			for m in 1 2 3; do
				echo "$(peer_id "$m").json"
			done
		} | sort | diff - "$BATS_TEST_TMPDIR/names"
	done
}

@test "the file of a Go peer is its entry in the reference's peers ls" {
	wait_for 40 same_id 1 || same_id 1
	wait_for 10 jq -e '.alive and .connected and .trusted and .agent != ""' "$(peer_file 3 1)"
	[ "$(stat -c %s "$(peer_file 3 1)")" = "$(wc -c <"$(peer_file 3 1)")" ]
}

# in_step N M: whether host N has merged all heads that host M announced last.
in_step() {
	jq -e '.in_step and (.heads | length) > 0 and .heads_heard != ""' "$(peer_file "$1" "$2")"
}

same_heads() {
	[ "$(jq -c .heads "$(peer_file 3 1)")" = "$(jq -c .heads "$(peer_file 2 1)")" ]
}

@test "the file of a member has its latest heads, and whether they were merged here" {
	cid=$(cid_of "head of go")
	go_pin 1 "$cid"
	wait_for 20 ours_has 2 "$cid"
	wait_for 20 in_step 2 1
	host_unplug 2
	go_pin 1 "$(cid_of "not here")"
	wait_for 20 ours_has 3 "$(cid_of "not here")"
	wait_for 20 in_step 3 1
	host_plug 2
	wait_for 40 ours_has 2 "$(cid_of "not here")"
	wait_for 20 in_step 2 1
	# Host 2 may have missed the announcement, and the Go peer does not repeat heads that it hears from others.
	go_pin 1 "$(cid_of "heard by both")"
	wait_for 20 ours_has 2 "$(cid_of "heard by both")"
	wait_for 20 ours_has 3 "$(cid_of "heard by both")"
	wait_for 20 same_heads
}

@test "self has the addresses of this peer and of the others" {
	self=$(mnt 3)/peers/self
	lists "$self" addresses "$(peer_address 3)"
	wait_for 20 lists "$self" cluster_peers_addresses "$(peer_address 1)"
	wait_for 20 lists "$self" cluster_peers_addresses "$(peer_address 2)"
	[ "$(jq -c .cluster_peers "$self")" = \
		"$(rest 1 id | jq -c .cluster_peers)" ]
}

@test "an address written to peers/add is dialled, and a bad one is refused with the reason" {
	add=$(mnt 2)/peers/add
	peer_address 1 >"$add"
	printf %s "$(peer_address 1)" >"$add"
	refused "Invalid argument" bash -c "echo hello > $add"
	why_says 'it must begin with "/"' "$(mnt 2)"
	refused "Invalid argument" bash -c "echo /ip4/$(host_ip 1)/tcp/9096 > $add"
	why_says "must end in /p2p/" "$(mnt 2)"
	refused "Invalid argument" bash -c "echo $(peer_address 2) > $add"
	why_says "the address is that of this peer itself" "$(mnt 2)"
}

@test "adding an unreachable address fails within five seconds" {
	nobody=/ip4/10.77.0.99/tcp/9096/p2p/12D3KooWQYhTNQdmr3ArTeUHRYzFg94BKyTkoWBDWez9kSCVe2Xo
	from=$EPOCHREALTIME
	refused "No route to host" bash -c "echo $nobody > $(mnt 2)/peers/add"
	[ $(((${EPOCHREALTIME/./} - ${from/./}) / 1000)) -lt 6000 ]
	why_says "could not connect to the peer" "$(mnt 2)"
	refused "No route to host" \
		bash -c "echo /ip4/$(host_ip 3)/tcp/1/p2p/${nobody##*/} > $(mnt 2)/peers/add"
}

# same_metrics NAME: whether the Go peer and host 2 have the same values of this metric.
same_metrics() {
	local keys='[.[] | {name,peer,value,valid,weight,partitionable}] | sort_by(.peer)'
	rest 1 "monitor/metrics/$1" | jq -S "$keys" >"$BATS_TEST_TMPDIR/go"
	jq -S "$keys" "$(mnt 2)/health/metrics/$1.json" | diff "$BATS_TEST_TMPDIR/go" -
}

@test "the metrics of all peers are those that the Go peer has" {
	for name in ping tag:group pinqueue reposize numpin; do
		wait_for 20 same_metrics "$name" || same_metrics "$name"
	done
	[ "$(jq length "$(mnt 2)/health/metrics/ping.json")" = 3 ]
	rest 1 monitor/metrics | jq -r '.[] + ".json"' | sort >"$BATS_TEST_TMPDIR/go"
	find "$(mnt 2)/health/metrics" -type f -printf '%f\n' | sort | diff "$BATS_TEST_TMPDIR/go" -
}

# allocated N CID M...: whether host N shows exactly these hosts as the allocations of the pin.
allocated() {
	local file host
	file=$(mnt "$1")/pins/$2.json
	shift 2
	for host in "$@"; do
		peer_id "$host"
	done | sort | diff - <(jq -r '.allocations[]' "$file" | sort)
}

@test "with allocation by repository size a pin goes to peers that publish their size" {
	cid=$(cid_of "by go")
	go_pin 1 "$cid" "replication-min=1&replication-max=1"
	wait_for 20 allocated 2 "$cid" 1
	cid=$(cid_of "by ours")
	echo '{"replication_factor_min":1,"replication_factor_max":3}' >"$(mnt 2)/pins/$cid.json"
	allocated 2 "$cid" 1 2
}

@test "with allocation by number of pins a pin goes to peers that publish their number" {
	cid=$(cid_of "by the number")
	echo '{"replication_factor_min":1,"replication_factor_max":3}' >"$(mnt 3)/pins/$cid.json"
	allocated 3 "$cid" 2 3
}

# same_graph: whether both graphs are complete and equal, apart from the reporting peer, the connections
# between Kubos, which pinfs omits, and the order of the links.
same_graph() {
	local keys='del(.cluster_id) | .cluster_links |= map_values(sort) | .ipfs_links |= keys'
	rest 1 health/graph | jq -S "$keys" >"$BATS_TEST_TMPDIR/go"
	jq -S "$keys" "$(mnt 3)/health/graph.json" | diff "$BATS_TEST_TMPDIR/go" - || return 1
	jq -e '[.cluster_to_ipfs, .cluster_links[]] | map(length) == [2, 2, 2, 2]' \
		"$(mnt 3)/health/graph.json"
}

@test "the connection graph has the same links as that of the Go peer" {
	wait_for 40 same_graph || same_graph
	graph=$(mnt 3)/health/graph.json dot=$(mnt 3)/health/graph.dot
	[ "$(jq -r .cluster_id "$graph")" = "$(peer_id 3)" ]
	[ "$(grep -c 'C[0-9] -> C[0-9]' "$dot")" -eq 6 ]
	[ "$(grep -c 'C[0-9] -> I[0-9]$' "$dot")" -eq 2 ]
	[ "$(grep -c 'style="dotted"' "$dot")" -eq 1 ]
}

@test "a peer that has merged all heads is ready, and reports its progress" {
	cid=$(cid_of "in step")
	go_pin 1 "$cid"
	wait_for 20 ours_has 2 "$cid"
	wait_for 10 grep -Fx 1 "$(mnt 2)/health/ready"
	info=$(mnt 2)/state/info.json
	jq -e '(.dirty | not) and .wanted == 0 and .merged > 0 and .failed == 0' "$info"
	age=$(($(date +%s) - $(date -d "$(jq -r .last_heard "$info")" +%s)))
	[ "$age" -ge 0 ]
	[ "$age" -lt 60 ]
	[ ! -s "$(mnt 2)/health/problems" ]
	grep -F "Kubo does not answer" "$(mnt 3)/health/problems"
}

@test "peers, connections and messages are counted" {
	prom=$(mnt 2)/health/pinfs.prom
	grep -Fx "pinfs_peers 3" "$prom"
	grep -Fx "pinfs_peers_connected 2" "$prom"
	grep -Fx "pinfs_crdt_wanted_blocks 0" "$prom"
	grep -E '^pinfs_gossip_delivered_total [1-9]' "$prom"
	grep -E '^pinfs_net_in_bytes_total [1-9]' "$prom"
	[ -z "$(grep -E '^[a-z_]+ -?[0-9]+$' "$prom" | cut -d ' ' -f 1 | sort | uniq -d)" ]
}

# status_of N CID M: prints the status of the pin on host M as host N reports it.
status_of() {
	jq -r ".peer_map[\"$(peer_id "$3")\"].status" "$(mnt "$1")/status/$2.json"
}

has_status() {
	[ "$(status_of "$1" "$2" "$3")" = "$4" ]
}

# said_by_go CID: whether our file has the same entry for the Go peer as the Go peer itself.
said_by_go() {
	local key
	key=".peer_map[\"$(peer_id 1)\"]"
	[ "$(rest 1 "pins/$1?local=true" | jq -S "$key")" = \
		"$(jq -S "$key" "$(mnt 3)/status/$1.json")" ]
}

@test "the status of a pin has the state on every member" {
	cid=$(cid_of "everywhere")
	kubo_on 1 "block/put?cid-codec=raw" -F "data=@-" <<<"" >/dev/null
	printf everywhere >"$BATS_TEST_TMPDIR/block"
	for n in 1 2; do
		kubo_on "$n" "block/put?cid-codec=raw" -F "data=@$BATS_TEST_TMPDIR/block" >/dev/null
	done
	go_pin 1 "$cid" name=everywhere
	wait_for 20 has_status 3 "$cid" 1 pinned
	wait_for 20 has_status 3 "$cid" 2 pinned
	said_by_go "$cid"
	has_status 3 "$cid" 3 pin_queued
	file=$(mnt 3)/status/$cid.json
	[ "$(jq -c '.peer_map | keys_unsorted' "$file")" = "$(jq -c '.peer_map | keys' "$file")" ]
	[ "$(jq '.peer_map | length' "$file")" = 3 ]
	jq --indent 4 . "$file" | cmp - "$file"
	cmp "$file" "$file"
	exec 4<"$file"
	[ "$(stat -L -c %s /proc/self/fd/4)" -le "$(wc -c <&4)" ]
	exec 4<&-
}

@test "members to which a pin is not allocated are remote" {
	cid=$(cid_of "on go alone")
	go_pin 1 "$cid" "replication-min=1&replication-max=1&user-allocations=$(peer_id 1)"
	wait_for 20 ours_has 3 "$cid"
	wait_for 10 has_status 3 "$cid" 3 remote
	has_status 3 "$cid" 2 remote
	[ "$(jq -r ".peer_map[\"$(peer_id 2)\"].peername" "$(mnt 3)/status/$cid.json")" = host2 ]
	[[ $(status_of 3 "$cid" 1) = pin* ]]
}

# told_error N CID: whether status/errors on host 3 has the error of the Kubo on host N.
told_error() {
	jq -e --arg peer "$(peer_id "$1")" --arg name "host$1" --arg cid "$2" -n '
		any(inputs; .cid == $cid and .peer == $peer and .peername == $name
			and .status == "pin_error" and (.error | contains("protobuf")))' \
		"$(mnt 3)/status/errors"
}

# told_name N NAME EARLIER: whether status/errors on host 3 has a line of host N about a pin with this name. EARLIER is true for
# an earlier version, or else false.
told_name() {
	jq -es --arg peer "$(peer_id "$1")" --arg name "$2" --argjson earlier "$3" \
		'any(.peer == $peer and .name == $name and .earlier_version == $earlier)' "$(mnt 3)/status/errors"
}

# save_errors FILE: copies status/errors of host 3 to FILE, and fails if it is empty.
save_errors() {
	cat "$(mnt 3)/status/errors" >"$1" && [ -s "$1" ]
}

@test "errors has the lines of all members, and is empty without errors" {
	errors=$(mnt 3)/status/errors
	wait_for 20 fails test -s "$errors"
	for n in 1 2; do # a block whose content does not match the codec of its CID
		printf "no node" | kubo_on "$n" "block/put?cid-codec=raw" -F data=@- >/dev/null
	done
	cid=$(kubo_on 1 "cid/format?arg=$(cid_of "no node")&mc=dag-pb" | jq -r .Formatted)
	go_pin 1 "$cid"
	wait_for 20 told_error 1 "$cid"
	wait_for 20 told_error 2 "$cid"
	echo '{"name":"broken"}' >"$(mnt 3)/pins/$cid.json"
	wait_for 20 told_name 1 broken false
	jq -n '{name: "broken", metadata: {replaced: (now | todate)}, expire_at: (now + 3600 | todate)}' >"$(mnt 3)/pins/$cid.json"
	wait_for 20 told_name 1 broken true
	wait_for 20 told_error 1 "$cid"
	# A pin is not in error while its holder tries it again, so each read can find the file empty.
	wait_for 20 test -s "$errors"
	saved=$BATS_TEST_TMPDIR/saved
	wait_for 20 save_errors "$saved"
	grep -F "$cid" "$(mnt 3)/status/missing" | grep -F "$(peer_id 1)"
	jq -se 'all(.[:-1][]; .cid) and (.[-1] | .shown == .pins_in_error and (.answered | length) == 3)' "$saved"
	rm "$(mnt 3)/pins/$cid.json"
	wait_for 20 fails test -s "$errors"
}

@test "listing or copying the status files does not wait for other members" {
	touch "$(mnt 3)/pins/$(cid_of "a second status file").json"
	from=$SECONDS
	find "$(mnt 3)/status" -type f -printf '%s\n' >/dev/null
	[ $((SECONDS - from)) -le 2 ]
	rsync -a "$(mnt 3)/status/" "$BATS_TEST_TMPDIR/copy/"
	[ "$(find "$BATS_TEST_TMPDIR/copy" -name '*.json' -type f | wc -l)" -gt 1 ]
}

# event_of N EVENT CID: whether the events of host N have such a line.
event_of() {
	jq -e --arg event "$2" --arg cid "$3" -n 'any(inputs; .event == $event and .cid == $cid)' \
		"$(mnt "$1")/events"
}

@test "changes made on other peers are events" {
	cid=$(cid_of "an event")
	go_pin 1 "$cid"
	wait_for 20 event_of 2 pin "$cid"
	wait_for 20 event_of 3 pin "$cid"
	rm "$(mnt 2)/pins/$cid.json"
	wait_for 20 event_of 2 unpin "$cid"
	wait_for 20 event_of 3 unpin "$cid"
}

# alerted: whether the alerts on standard input include the ping of host 3.
alerted() {
	jq -e --arg peer "$(peer_id 3)" "any(.[]; .peer == \$peer and .name == \"ping\"
		and (.value | fromjson | .peer_name) == \"host3\")"
}

we_alert() {
	alerted <"$(mnt 2)/health/alerts.json"
}

go_alerts() {
	rest 1 health/alerts >"$BATS_TEST_TMPDIR/go" && alerted <"$BATS_TEST_TMPDIR/go"
}

# statuses N CID: the status of the pin on each peer, from the REST API of host N.
statuses() {
	rest "$1" "pins/$2" | jq -cS '.peer_map | map_values(.status)'
}

@test "an offline peer causes an alert and an event, its file disappears, and its pins have a cluster_error" {
	cid=$(cid_of "on the offline peer")
	echo "{\"replication_factor_min\":1,\"replication_factor_max\":1,\"user_allocations\":[\"$(peer_id 3)\"]}" \
		>"$(mnt 3)/pins/$cid.json"
	wait_for 20 go_has 1 "$cid"
	wait_for 20 ours_has 2 "$cid"
	pinfs_stop "$(mnt 3)"
	wait_for 40 we_alert
	wait_for 40 go_alerts
	[ "$(jq -c '.[0] | keys' "$BATS_TEST_TMPDIR/go")" = \
		"$(jq -c '.[0] | keys' "$(mnt 2)/health/alerts.json")" ]
	wait_for 20 fails test -e "$(peer_file 2 3)"
	grep -F '"event":"peer_down"' "$(mnt 2)/events" | grep -F "$(peer_id 3)"
	statuses 2 "$cid" | grep -F "\"$(peer_id 3)\":\"cluster_error\""
	[ "$(statuses 2 "$cid")" = "$(statuses 1 "$cid")" ]
	ours_start 3
	wait_for 30 answered 3 1
	wait_for 10 jq -e .alive "$(peer_file 2 3)"
	tail -n 20 "$(mnt 2)/events" | grep -F '"event":"peer_up"' | grep -F "$(peer_id 3)"
}

strangers_counted() {
	[ "$(sed -n 's/^pinfs_net_other_secret_total //p' "$(mnt "$1")/health/pinfs.prom")" -gt 0 ]
}

@test "a wrong secret and missing connections are reported by the peer that has the problem" {
	host_add 4
	ours_init 4 '.cluster.secret = "0000000000000000000000000000000000000000000000000000000000000001"'
	peers_know 4 2
	ours_start 4
	wait_for 20 grep -F "compare cluster.secret" "$(mnt 4)/health/problems"
	! grep -F "compare cluster.secret" "$(mnt 2)/health/problems" || false
	wait_for 10 strangers_counted 2
	wait_for 20 grep "^the other machines may be off: .* not connected to any of the 1 other trusted peers" "$(mnt 4)/health/problems"
	pinfs_stop "$(mnt 4)"
}

# This test is the last one, because the reference reports only its first alert (1.1.6,
# disable_repinning).
@test "a member that hangs is an error within five seconds, and does not delay later requests" {
	first=$(cid_of "hangs first") second=$(cid_of "hangs second")
	for cid in "$first" "$second"; do
		go_pin 1 "$cid" "replication-min=1&replication-max=1&user-allocations=$(peer_id 1)"
		wait_for 20 ours_has 3 "$cid"
	done
	kill -STOP "$(cat "$BATS_FILE_TMPDIR/go1.pid")"
	from=$SECONDS
	said=$(status_of 3 "$first" 1)
	took=$((SECONDS - from)) from=$SECONDS
	said_again=$(status_of 3 "$second" 1)
	took_again=$((SECONDS - from))
	silent=$(test -s "$(mnt 3)/status/errors" && jq -r 'select(.status == "cluster_error") | "\(.peer) \(.peername)"' "$(mnt 3)/status/errors")
	kill -CONT "$(cat "$BATS_FILE_TMPDIR/go1.pid")"
	[ "$said" = cluster_error ]
	[ "$took" -le $((5 + PINFS_SLOW)) ]
	[ "$said_again" = cluster_error ]
	[ "$silent" = "$(peer_id 1) host1" ]
	[ "$took_again" -le "$PINFS_SLOW" ] # less than another timeout
}
