#!/usr/bin/env bats
# One cluster of a real ipfs-cluster-service (host 1) and two pinfs peers (hosts 2 and 3). It has
# eleven pins at the start.
# bats file_tags=root,tsan,asan
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_peers || return 0
	for n in 1 2 3; do
		host_add "$n"
	done
	go_init 1
	ours_init 2
	ours_init 3
	peers_know 2 1
	peers_know 3 1 2
	host_kubo 1
	go_start 1
	ours_start 2
	ours_start 3
	for n in $(seq 11); do
		go_pin 1 "$(cid_of "at the start $n")"
	done
	for n in 2 3; do
		wait_for 30 pins_are 11 "$(mnt "$n")"
		wait_for 30 grep -x 1 "$(mnt "$n")/health/ready"
	done
}

setup() {
	skip_without_go
}

everybody_has() {
	go_has 1 "$1" && ours_has 2 "$1" && ours_has 3 "$1"
}

nobody_has() {
	! go_has 1 "$1" && ! ours_has 2 "$1" && ! ours_has 3 "$1"
}

# Prints the pins of the running Go peer in the form of an export.
go_live_dump() {
	rest 1 allocations | jq -c . | sort
}

same_everywhere() {
	local ours
	ours=$(jq -c . "$(mnt 2)/state/export" | sort)
	[ "$ours" = "$(jq -c . "$(mnt 3)/state/export" | sort)" ] &&
		[ "$ours" = "$(go_live_dump)" ]
}

@test "a pin made on a Go peer is a file in every mount" {
	cid=$(cid_of "from go")
	go_pin 1 "$cid" name=hello
	wait_for 20 everybody_has "$cid"
	[ "$(jq -r .name "$(mnt 2)/pins/$cid.json")" = hello ]
	cmp "$(mnt 2)/pins/$cid.json" "$(mnt 3)/pins/$cid.json"
}

@test "a pin made in a mount is a pin on every peer" {
	cid=$(cid_of "from ours")
	echo '{"name":"written","metadata":{"k":"v"}}' >"$(mnt 2)/pins/$cid.json"
	wait_for 20 everybody_has "$cid"
	[ "$(rest 1 "allocations/$cid" | jq -r .name,.metadata.k)" = "$(printf 'written\nv')" ]
}

@test "an unpin reaches every peer, too" {
	first=$(cid_of "goes on go") second=$(cid_of "goes on ours")
	go_pin 1 "$first"
	touch "$(mnt 3)/pins/$second.json"
	wait_for 20 everybody_has "$first"
	wait_for 20 everybody_has "$second"
	rm "$(mnt 2)/pins/$first.json"
	go_unpin 1 "$second"
	wait_for 20 nobody_has "$first"
	wait_for 20 nobody_has "$second"
}

@test "simultaneous changes on all peers lead to the same pins everywhere" {
	local writers=()
	for i in $(seq 12); do
		go_pin 1 "$(cid_of "both$i")" "name=go$i" 3>&- &
		writers+=($!)
		echo "{\"name\":\"ours$i\"}" >"$(mnt 2)/pins/$(cid_of "both$i").json" 3>&- &
		writers+=($!)
		touch "$(mnt 3)/pins/$(cid_of "three$i").json"
	done
	wait "${writers[@]}"
	wait_for 30 same_everywhere
}

@test "after a partition all peers have the changes of both sides" {
	host_unplug 2
	touch "$(mnt 2)/pins/$(cid_of alone).json"
	go_pin 1 "$(cid_of together)"
	wait_for 20 ours_has 3 "$(cid_of together)"
	fails ours_has 2 "$(cid_of together)"
	host_plug 2
	wait_for 60 everybody_has "$(cid_of alone)"
	wait_for 60 everybody_has "$(cid_of together)"
	wait_for 20 same_everywhere
}

@test "a killed peer catches up after its restart" {
	touch "$(mnt 3)/pins/$(cid_of "before the kill").json"
	pinfs_kill9 "$(mnt 3)"
	go_pin 1 "$(cid_of "during the kill")"
	ours_start 3
	wait_for 30 everybody_has "$(cid_of "before the kill")"
	wait_for 30 everybody_has "$(cid_of "during the kill")"
	wait_for 20 same_everywhere
}

@test "an emptied peer gets all pins again automatically" {
	pins=$(pins_count "$(mnt 3)")
	[ "$pins" -gt 10 ]
	rm -r "$(mnt 3)/state"
	wait_for 60 pins_are "$pins" "$(mnt 3)"
	wait_for 20 same_everywhere
}

@test "a dump that is imported into one mount becomes the pinset of all" {
	go_pin 1 "$(cid_of "not in the dump")"
	wait_for 20 everybody_has "$(cid_of "not in the dump")"
	{
		dump_lines 60 imported
		grep -v "$(cid_of "not in the dump")" "$(mnt 2)/state/export"
	} >"$BATS_TEST_TMPDIR/dump"
	import_dump "$BATS_TEST_TMPDIR/dump" "$(mnt 2)"
	[ "$(jq -r .method "$(mnt 2)/state/import.result")" = update ]
	wait_for 30 everybody_has "$(cid_of imported60)"
	wait_for 30 nobody_has "$(cid_of "not in the dump")"
	wait_for 30 same_everywhere
}

@test "a dump brings a pin back that the cluster has removed since the same dump was imported on the same history" {
	local cid
	cid=$(cid_of again1)
	dump_lines 1 again >"$BATS_TEST_TMPDIR/dump"
	for _ in 1 2; do
		host_unplug 3
		rm -r "$(mnt 3)/state"
		import_dump "$BATS_TEST_TMPDIR/dump" "$(mnt 3)"
		host_plug 3
		wait_for 60 everybody_has "$cid"
		wait_for 60 same_everywhere
		rm "$(mnt 2)/pins/$cid.json"
		wait_for 30 nobody_has "$cid"
	done
}

@test "many pins that one peer removes are in a dump on the others" {
	batch_lines 400 many >"$BATS_TEST_TMPDIR/batch"
	cp "$BATS_TEST_TMPDIR/batch" "$(mnt 3)/batch"
	wait_for 30 ours_has 2 "$(cid_of many400)"
	echo 400 >"$(mnt 3)/state/allow"
	sed -i 's/^+/-/' "$BATS_TEST_TMPDIR/batch"
	cp "$BATS_TEST_TMPDIR/batch" "$(mnt 3)/batch"
	wait_for 30 nobody_has "$(cid_of many400)"
	wait_for 20 grep -q "$(cid_of many400)" -r "$(mnt 2)/backups"
}

# named_are KEY N M...: whether KEY in the result of the last import on host N lists exactly the peers of
# hosts M.
named_are() {
	local key=$1 n=$2 other
	shift 2
	for other in "$@"; do
		peer_id "$other"
	done | sort >"$BATS_TEST_TMPDIR/apart"
	jq -r --arg key "$key" '.[$key][]' "$(mnt "$n")/state/import.result" | sort |
		cmp -s - "$BATS_TEST_TMPDIR/apart"
}

apart_are() {
	named_are peers_apart "$@"
}

@test "an import that replaces the history names the peers that still have the old history" {
	touch "$(mnt 3)/pins/$(cid_of "announced by host 3").json"
	wait_for 20 everybody_has "$(cid_of "announced by host 3")"
	wait_for 20 same_everywhere
	cp "$(mnt 2)/state/export" "$BATS_TEST_TMPDIR/dump"
	import_dump "$BATS_TEST_TMPDIR/dump" "$(mnt 2)"
	wait_for 20 apart_are 2
	host_unplug 2
	{
		echo '{"import":{"method":"replace"}}'
		cat "$(mnt 2)/state/export"
		dump_lines 3 replaced
	} >"$BATS_TEST_TMPDIR/dump"
	import_dump "$BATS_TEST_TMPDIR/dump" "$(mnt 2)"
	[ "$(jq -r .method "$(mnt 2)/state/import.result")" = replace ]
	apart_are 2 1 3
	named_are peers_unknown 2
	pinfs_stop "$(mnt 2)"
	ours_start 2 # it knows the addresses of the others, and has received nothing from them
	import_dump "$BATS_TEST_TMPDIR/dump" "$(mnt 2)"
	named_are peers_unknown 2 1 3
	host_plug 2
	wait_for 60 everybody_has "$(cid_of replaced3)"
	wait_for 60 apart_are 2
	wait_for 30 same_everywhere
}

@test "the Go peer, stopped, exports the dump of the mount byte for byte" {
	wait_for 20 same_everywhere
	go_stop 1
	go_dump "$(cfg 1)" "$BATS_TEST_TMPDIR/go"
	cmp "$BATS_TEST_TMPDIR/go" "$(mnt 2)/state/export"
	go_start 1
}

@test "the peerstore has all connected peers after a stop" {
	pinfs_stop "$(mnt 3)"
	grep -F "$(peer_address 1)" "$(cfg 3)/peerstore"
	grep -F "$(peer_address 2)" "$(cfg 3)/peerstore"
	ours_start 3
	touch "$(mnt 3)/pins/$(cid_of "after the stop").json"
	wait_for 30 everybody_has "$(cid_of "after the stop")"
}

@test "a peer that is killed soon after its first start finds those of --bootstrap again" {
	host_add 4
	ours_init 4
	mkdir "$(cfg 4)/peerstore.tmp" # makes the first attempts to write the peerstore fail
	ours_start 4 --bootstrap "$(peer_address 2)"
	wait_for 20 grep -F "cannot write the peerstore" "$(mnt 4).log"
	rmdir "$(cfg 4)/peerstore.tmp"
	wait_for 20 grep -F "$(peer_address 2)" "$(cfg 4)/peerstore"
	pinfs_kill9 "$(mnt 4)"
	touch "$(mnt 2)/pins/$(cid_of "after the kill").json"
	ours_start 4
	wait_for 30 ours_has 4 "$(cid_of "after the kill")"
}
