#!/usr/bin/env bats
# Runs the commands with which an operator upgrades, watches and drains the peers of a cluster of pins. They are read
# from the manual. Hosts 1 to 3 are a cluster, hosts 4 and 5 a new one.
# shellcheck disable=SC2154,SC2034 # what common sets, and what typed reads
# bats file_tags=root,brief
load ../bats/lib/common
load lib/hosts
load lib/typed

page=$project/docs/machines.md
declare -gA host_of=([alice]=1 [bob]=2 [carol]=3)

setup_file() {
	journey_begin
	local n
	for n in 1 2 3 4 5; do
		host_add "$n"
		ours_init "$n" '.allocator.balanced.allocate_by = ["tag:group"]'
	done
	peers_know 2 1
	peers_know 3 1 2
	peers_know 5 4
	for n in 1 2 3; do
		ours_start "$n"
	done
	wait_for 20 see_each_other 1 2 3
}

# see_each_other N...: whether each of these hosts lists all of them as alive.
see_each_other() {
	local n
	for n; do
		[ "$(jq -r 'select(.alive) | .id' "$(mnt "$n")"/peers/*.json | wc -l)" = $# ] || return 1
	done
}

@test "a peer is upgraded while the others run" {
	mkdir "$(home_of 1)/downloads"
	cp "$PINFS" "$(home_of 1)/downloads/pinfs"
	touch "$(mnt 2)/pins/$(cid_of before).json"
	wait_for 10 ours_has 1 "$(cid_of before)"
	page=$project/docs/installing.md commands "Upgrade the program" | type_as alice
	ours_has 1 "$(cid_of before)"
	[ "$(stat -Lc %i "/proc/$(cat "$(mnt 1).pid")/exe")" = "$(stat -c %i "$(home_of 1)/bin/pinfs")" ]
}

@test "the cluster secret is changed on one peer after the other" {
	local page=$project/docs/replacing.md heading="Change the secret without invitations" old new n
	old=$(jq -r .cluster.secret "$(cfg 1)/service.json")
	commands "$heading" | type_as alice >"$BATS_TEST_TMPDIR/printed"
	new=$(grep '"secret":' "$BATS_TEST_TMPDIR/printed" | grep -oE '[0-9a-f]{64}')
	touch "$(mnt 1)/pins/$(cid_of "secret 1").json"
	for n in 2 3; do
		host_of[bob]=$n
		commands "$heading" | sed "s/--custom-secret/& <<<$new/" | type_as bob
		touch "$(mnt "$n")/pins/$(cid_of "secret $n").json"
	done
	wait_for 30 see_each_other 1 2 3
	wait_for 30 grep "^host3 *up" "$(mnt 1)/peers/list"
	for n in 1 2 3; do
		wait_for 30 ours_has 1 "$(cid_of "secret $n")"
		[ "$(jq -r .cluster.secret "$(cfg "$n")/service.json")" != "$old" ]
		[ "$(jq -r .cluster.peername "$(cfg "$n")/service.json")" = "host$n" ]
	done
}

# script_of HEADING: prints that script of docs/monitoring.md, for the mount of host 1.
script_of() {
	page=$project/docs/monitoring.md commands "$1" | sed "s,~/pinfs,$(mnt 1),g" | grep .
}

# run_script TEXT
run_script() {
	HOME=$(home_of 1) timeout 60 bash -c "$1"
}

# knows_groups N M: whether host N can allocate pins to M peers.
knows_groups() {
	[ "$(jq length "$(mnt "$1")/health/metrics/tag:group.json")" = "$2" ]
}

@test "a script waits until pins with one and two copies are pinned" {
	local one two content script waiting
	have_kubo || skip "Kubo is not installed"
	one=$(cid_of "one copy") two=$(cid_of "two copies")
	wait_for 20 knows_groups 1 3
	echo '{"replication_factor_min":1,"replication_factor_max":1,"user_allocations":["'"$(peer_id 2)"'"]}' \
		>"$(mnt 1)/pins/$one.json"
	echo '{"replication_factor_min":2,"replication_factor_max":2,"user_allocations":["'"$(peer_id 1)"'","'"$(
		peer_id 2
	)"'"]}' >"$(mnt 1)/pins/$two.json"
	script=$(script_of "Wait for pins")
	run_script "$(sed "s/bafkreiOne/$one/; s/bafkreiTwo/$two/" <<<"$script")" >"$BATS_TEST_TMPDIR/waiting" 2>&1 3>&- &
	waiting=$!
	host_kubo 1
	host_kubo 2
	for content in "one copy" "two copies"; do
		kubo_add 2 "$content"
	done
	wait_for 30 kubo_pins 2 "$two"
	alive "$waiting" # the second copy is missing
	kubo_add 1 "two copies"
	wait "$waiting"
	kubo_pins 1 "$two"
	kubo_pins 2 "$one"
}

@test "a script gets each event once, also after a restart of the peer" {
	local events=$BATS_TEST_TMPDIR/events script
	run_script "$(script_of "Follow events")" >"$events" 2>&1 3>&- &
	script=$!
	touch "$(mnt 1)/pins/$(cid_of "event 1").json"
	wait_for 10 grep "$(cid_of "event 1")" "$events"
	pinfs_stop "$(mnt 1)"
	ours_start 1
	touch "$(mnt 1)/pins/$(cid_of "event 2").json"
	wait_for 10 grep "$(cid_of "event 2")" "$events"
	pkill -P "$script" # the loop has no end
	wait "$script" || true
	[ "$(grep '^{' "$events" | sort | uniq -d)" = "" ]
}

@test "a backup is restored to a new cluster, and its pins are allocated there" {
	local i
	wait_for 20 knows_groups 1 3
	for i in 1 2 3 4; do
		echo '{"replication_factor_min":2,"replication_factor_max":2}' >"$(mnt 1)/pins/$(cid_of "two $i").json"
	done
	cp "$(mnt 1)/state/export" "$(home_of 4)/pins.json"
	for i in 4 5; do
		ours_start "$i"
	done
	wait_for 20 see_each_other 4 5
	wait_for 20 knows_groups 4 2
	host_of[alice]=4
	page=$project/docs/pins.md commands "Restore to a new cluster" | type_as alice
	[ "$(jq .pins "$(mnt 4)/state/info.json")" = "$(wc -l <"$(home_of 4)/pins.json")" ]
	[ "$(jq -r '.allocations[]' "$(mnt 4)/pins/$(cid_of "two 1").json" | sort)" = "$({
		peer_id 4
		peer_id 5
	} | sort)" ]
	wait_for 20 cmp "$(mnt 4)/state/export" "$(mnt 5)/state/export"
}

@test "a host is drained and stopped" {
	local drained
	wait_for 20 knows_groups 1 3
	drained=$(peer_id 3)
	echo '{"replication_factor_min":2,"replication_factor_max":2,"user_allocations":["'"$drained"'"]}' \
		>"$(mnt 1)/pins/$(cid_of "drained").json"
	wait_for 20 grep "$drained" "$(mnt 3)/state/export"
	host_of[alice]=1
	commands "Remove a machine" | sed "s/echo carol-pc/echo host3/" | type_as carol
	fails grep "$drained" "$(mnt 1)/state/export"
	ours_start 3
	wait_for 20 see_each_other 1 2 3
	echo host3 >"$(mnt 1)/peers/add" # it gets pins again
}

@test "the pins of a lost host are reallocated" {
	wait_for 20 knows_groups 1 3
	echo '{"replication_factor_min":2,"replication_factor_max":2,"user_allocations":["'"$(peer_id 3)"'"]}' \
		>"$(mnt 1)/pins/$(cid_of "on 3").json"
	grep "$(peer_id 3)" "$(mnt 1)/state/export"
	pinfs_kill9 "$(mnt 3)"
	wait_for 30 grep "fewer live copies" "$(mnt 1)/health/problems"
	echo 1 >"$(mnt 1)/peers/repin"
	fails grep "$(peer_id 3)" "$(mnt 1)/state/export"
	wait_for 10 fails grep "fewer live copies" "$(mnt 1)/health/problems"
}
