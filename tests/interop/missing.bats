#!/usr/bin/env bats
# An empty status/missing was verified. Each host has a real Kubo. The simulation judges the timing (rule 8).
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load ../bats/lib/archive
load lib/hosts
load lib/merge

setup_file() {
	journey_begin
	have_kubo || return 0
	timers copies_grace=1s copies_check=1s go_kubo_check=1s
	kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	[ ! -e "$BATS_FILE_TMPDIR/go2.pid" ] || go_stop 2
	peers_remove 1 2
	kubo_on 2 id >/dev/null || host_kubo 2
	M=$(mnt 1)
}

# content TEXT: prints the CID of content that both Kubos have.
content() {
	kubo_add 2 "$BATS_TEST_NAME $1" >/dev/null
	kubo_add 1 "$BATS_TEST_NAME $1"
}

# pin_on N TEXT: pins such content with its only copy on host N.
pin_on() {
	echo "{\"replication\":1,\"user_allocations\":[\"$(peer_id "$1")\"]}" >"$M/pins/$(content "$2").json"
}

# all_exist [N]: whether status/missing of that host can be read, and is empty.
all_exist() {
	local text
	text=$(cat "$(mnt "${1:-1}")/status/missing") && echo "$text" && [ -z "$text" ]
}

has_lines() {
	test -s "$M/status/missing"
}

# says FILTER: whether a line of status/missing passes the filter.
says() {
	jq -es "any($1)" "$M/status/missing"
}

is_ready() {
	grep -x 1 "$(mnt "${1:-1}")/health/ready"
}

# reported KIND [N]
reported() {
	jq -e "any(.kind == \"$1\")" "$(mnt "${2:-1}")/health/problems.json"
}

can_take_pins() {
	jq -e --arg id "$(peer_id 2)" 'any(.peer == $id and .valid)' "$M/health/metrics/freespace.json"
}

# pair [FILTER]: starts pinfs on both hosts, with this filter for the configuration of host 2.
pair() {
	ours_init 1
	ours_init 2 "${1:-.}"
	peers_know 2 1
	ours_start 1
	ours_start 2
	wait_for 30 are_connected 1 2
}

@test "status/missing is never empty while a holder is off, and its line says what to do" {
	pair
	wait_for 30 can_take_pins
	pin_on 2 only
	wait_for 30 all_exist
	pinfs_stop "$(mnt 2)"
	until says '.error == "down or unknown; pins allocated to it: 1" and (.remedy | test("peers/remove"))'; do
		has_lines
		[ $((polls += 1)) -lt 3000 ]
	done
	stays 2 has_lines

	stage "that also holds from the start of the reader"
	pinfs_stop "$M"
	ours_start 1
	stays 4 has_lines

	stage "an import of pins whose holder only sleeps has no warning"
	wait_for 30 is_ready
	cp "$M/state/export" "$BATS_TEST_TMPDIR/dump"
	import_dump "$BATS_TEST_TMPDIR/dump"
	jq -e '.state == "done" and .warning == null' "$M/state/import.result"

	stage "a sleeping machine needs no copy of a pin for all peers"
	rm "$M"/pins/*.json
	touch "$M/pins/$(content all).json"
	wait_for 30 all_exist
}

@test "a pin with too few holders has a line as soon as a member could take the copy" {
	ours_init 1
	ours_init 2
	ours_start 1
	wait_for 30 is_ready
	echo "{\"cid\":\"$(content two)\",\"replication_factor_min\":2,\"replication_factor_max\":2}" >"$BATS_TEST_TMPDIR/dump"
	import_dump "$BATS_TEST_TMPDIR/dump"
	jq -e '.warning | test("fewer holders than replication_factor_min: 1;")' "$M/state/import.result"
	wait_for 30 all_exist

	stage "a second machine joins"
	peers_know 2 1
	ours_start 2
	wait_for 30 says '(.error | test("fewer holders than replication_factor_min: 1,")) and (.remedy | test("peers/repin"))'
	echo 1 >"$M/peers/repin"
	wait_for 30 all_exist
	wait_for 30 kubo_pins 2 "$(content two)"
}

@test "pins whose holders do not exist are reported by the import, and then by each peer" {
	local n slow='.cluster.state_sync_interval = "1h"' old=12D3KooWGbmjg3MDUYFosLNPbE1jKkv5fzKHD7wyGDa1P95iKMjF
	ours_init 1 "$slow"
	ours_init 2 "$slow"
	peers_know 2 1
	ours_start 1
	ours_start 2
	touch "$M/pins/$(content first).json"
	wait_for 30 can_take_pins
	wait_for 30 all_exist 2
	printf '{"import":{"method":"add"}}\n{"cid":"%s","replication_factor_min":1,"replication_factor_max":1,"allocations":["%s"]}\n' \
		"$(content old)" "$old" >"$BATS_TEST_TMPDIR/dump"
	cp "$BATS_TEST_TMPDIR/dump" "$M/state/check"
	import_dump "$BATS_TEST_TMPDIR/dump"
	says ".peer == \"$old\""
	jq -es 'all(.warning | test("no holder in this cluster.*: 1; .*peers/repin"))' "$M"/state/{check,import}.result
	for n in 1 2; do
		wait_for 30 reported too_few_copies "$n"
		wait_for 30 grep -x 'pinfs_missing_copies 1' "$(mnt "$n")/health/pinfs.prom"
	done
}

@test "a follower has no lines about the peers that it follows" {
	pair '.cluster.follower_mode = true'
	pinfs_stop "$M"
	config_set "$(cfg 1)" '.consensus.crdt.trusted_peers = []'
	ours_start 1
	wait_for 30 pin_on 1 only
	wait_for 30 ours_has 2 "$(content only)"
	wait_for 30 all_exist 2
	pinfs_stop "$M"
	wait_for 30 all_exist 2
}

@test "a laptop that keeps only chosen folders causes no line while it sleeps" {
	pair '.fuse.on_demand = true'
	put "$(files 1)" notes/a.txt:a photos/b.txt:b
	sync "$(files 1)"
	wait_for 30 test -e "$(files 2)/notes"
	echo 'yes notes' >"$(mnt 2)/status/keep"
	wait_for 60 grep '^2/2 .* notes$' "$M/status/copies"
	wait_for 30 all_exist
	wait_for 30 all_exist 2
	pinfs_stop "$(mnt 2)"
	wait_for 30 fails grep -q 'host2 *up' "$M/peers/list"
	wait_for 30 all_exist
}

@test "a peer that lacks its pinset does not say that all copies exist, and its import has a warning" {
	pair
	touch "$M/pins/$(content one).json"
	cp "$M/state/export" "$BATS_TEST_TMPDIR/dump"
	pinfs_stop "$(mnt 2)"
	rm -r "$M/state"
	wait_for 30 says '.error | test("may lack pins")'
	grep -x 0 "$M/health/ready"
	import_dump "$BATS_TEST_TMPDIR/dump"
	jq -e '.warning | test("health/ready was 0")' "$M/state/import.result"
	wait_for 30 all_exist

	stage "an offline peer cannot know it either, but a read-only mount can"
	pinfs_stop "$M"
	ours_start 1 -o offline
	says '.error | test("may lack pins")'
	pinfs_stop "$M"
	ours_start 1 -o ro
	wait_for 30 all_exist
}

# go_pair [FILTER]: starts pinfs on host 1, which can wait long for an announcement, and a Go peer on host 2.
go_pair() {
	ours_init 1 '.consensus.crdt.rebroadcast_interval = "10m"'
	go_init 2 "${1:-.}"
	peers_know 1 2
	go_start 2
	ours_start 1
	wait_for 30 can_take_pins
}

@test "after a start, a peer is ready when it has the changes that a Go peer has made meanwhile" {
	skip_without_go
	go_pair
	kept=$(content kept) removed=$(content removed)
	touch "$M/pins/$kept.json" "$M/pins/$removed.json"
	wait_for 30 go_has 2 "$removed"
	pinfs_stop "$M"
	go_unpin 2 "$removed"
	ours_start 1
	wait_for 30 jq -e .connected "$M/peers/$(peer_id 2).json"
	wait_for 60 is_ready
	[ "$(cids <"$M/state/export")" = "$kept" ]
}

@test "a daily save waits until the peer is ready, but then saves what the peer has" {
	skip_without_go
	timers archive_ready=3s
	go_pair '.consensus.crdt.rebroadcast_interval = "1h"'
	wait_for 30 is_ready
	touch "$M/pins/$(content one).json"
	wait_for 30 go_has 2 "$(content one)"
	wait_for 60 all_exist
	pinfs_stop "$M"
	ours_start 1
	wait_for 30 can_take_pins
	grep -x 0 "$M/health/ready"
	archive=$(archive_folder) began=$SECONDS
	echo "$archive" >"$M/archive/daily"
	wait_for 60 compgen -G "$archive/2*.car"
	[ $((SECONDS - began)) -ge 2 ]
	grep -x 0 "$M/health/ready"
}

@test "a Go peer whose Kubo stays stopped is a problem" {
	skip_without_go
	go_pair
	pin_on 2 only
	wait_for 60 all_exist
	stop_pid "$(<"$BATS_FILE_TMPDIR/kubo2.pid")"
	wait_for 60 reported peer_kubo_down
	grep '^the copies on .*host2.* do not count' "$M/health/problems"
	host_kubo 2
	wait_for 60 fails reported peer_kubo_down
}
