#!/usr/bin/env bats
# Runs the procedure in docs/replacing.md: the Go peers of a running cluster are replaced by pinfs one at a
# time, while pins change, and back.
# shellcheck disable=SC2154 # what common sets
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

page=$project/docs/replacing.md

setup_file() {
	journey_begin
	have_peers || return 0
	for n in 1 2 3; do
		host_add "$n"
		go_init "$n"
	done
	peers_know 1 2 3
	peers_know 2 1 3
	peers_know 3 1 2
	for n in 1 2 3; do
		host_kubo "$n"
		go_start "$n"
	done
}

setup() {
	skip_without_go
}

all_have() {
	"$1" 1 "$2" && go_has 2 "$2" && go_has 3 "$2"
}

# same_pins N: whether the pinfs on host N has the same pins as the remaining Go peer.
same_pins() {
	[ "$(jq -c . "$(mnt "$1")/state/export" | sort)" = "$(rest 3 allocations | jq -c . | sort)" ]
}

# typed N BEGINNING: runs the command on the page that begins with this text on host N.
typed() {
	local line
	line=$(grep -o -m 1 "\`$2[^\`]*" "$page" | head -n 1)
	line=${line#\`}
	line=${line/#pinfs /$PINFS }
	on "$1" timeout 20 bash -c "${line//\~\/pinfs/$(mnt "$1")}"
}

# may_go_on N: whether the condition on the page for continuing after host N is met.
may_go_on() {
	typed "$1" "cat ~/pinfs/health/ready" | grep -x 1
}

# replace N: what the page says, for one peer.
replace() {
	go_stop "$1"
	HOME=$BATS_FILE_TMPDIR IPFS_CLUSTER_PATH=$(cfg "$1") typed "$1" "pinfs --check"
	ours_start "$1"
	wait_for 60 may_go_on "$1"
}

# pin_often N...: pins through the first of these hosts whose peer answers, and notes the CIDs that were
# acknowledged, until the file "enough" exists. Both programs serve the same REST API.
pin_often() {
	local i=0 cid n
	until [ -e "$BATS_FILE_TMPDIR/enough" ]; do
		i=$((i + 1))
		cid=$(cid_of "load $i")
		for n in "$@"; do
			if rest "$n" "pins/$cid?name=load" -X POST >/dev/null; then
				echo "$cid" >>"$BATS_FILE_TMPDIR/acknowledged"
				break
			fi
		done
	done
}

@test "a Go peer is replaced by pinfs on the same folder, and pinfs by the Go peer again" {
	stage "a stopped Go peer continues as pinfs, with its ID and its pins, and fetches what changed meanwhile"
	for i in $(seq 8); do
		go_pin 1 "$(cid_of "before$i")" "name=before$i"
	done
	wait_for 20 go_has 3 "$(cid_of before8)"
	left=$(kubo_add 1 "removed during the replacement")
	go_pin 1 "$left"
	wait_for 20 kubo_pins 1 "$left"
	wait_for 20 go_has 2 "$left"
	go_stop 1
	go_unpin 2 "$left"
	go_pin 2 "$(cid_of meanwhile)"
	ours_start 1
	[ -e "$(mnt 1)/peers/$(peer_id 1).json" ]
	ours_has 1 "$(cid_of before1)" # at once
	wait_for 60 may_go_on 1
	ours_has 1 "$(cid_of meanwhile)"
	wait_for 90 same_pins 1
	wait_for 20 fails kubo_pins 1 "$left"

	stage "pins then travel in both directions"
	touch "$(mnt 1)/pins/$(cid_of "from the replacement").json"
	go_pin 2 "$(cid_of "to the replacement")"
	wait_for 20 all_have ours_has "$(cid_of "from the replacement")"
	wait_for 20 all_have ours_has "$(cid_of "to the replacement")"
	wait_for 20 same_pins 1

	stage "the Go program started again on the same folder catches up"
	pinfs_stop "$(mnt 1)"
	go_pin 2 "$(cid_of "while nobody was there")"
	go_start 1
	wait_for 90 all_have go_has "$(cid_of "from the replacement")"
	wait_for 90 all_have go_has "$(cid_of "while nobody was there")"
	go_pin 1 "$(cid_of "by the returned Go peer")"
	wait_for 20 all_have go_has "$(cid_of "by the returned Go peer")"
}

@test "all three are replaced while pins are made: none is missing, and no content moves" {
	go_pin 3 "$(cid_of "before all are replaced")"
	wait_for 20 all_have go_has "$(cid_of "before all are replaced")"
	rest 3 allocations | jq -c '[.cid, .allocations]' | sort >"$BATS_FILE_TMPDIR/allocated"
	pin_often 1 2 3 3>&- &
	load=$!
	wait_for 20 test -s "$BATS_FILE_TMPDIR/acknowledged"
	for n in 1 2 3; do
		replace "$n"
	done
	touch "$BATS_FILE_TMPDIR/enough"
	wait "$load"
	sort "$BATS_FILE_TMPDIR/acknowledged" >"$BATS_FILE_TMPDIR/made"
	all_here() {
		cids <"$(mnt "$1")/state/export" | sort | comm -13 - "$BATS_FILE_TMPDIR/made" | wc -l | grep -x 0
	}
	for n in 1 2 3; do
		wait_for 30 all_here "$n"
	done
	wait_for 30 cmp "$(mnt 1)/state/export" "$(mnt 2)/state/export"
	wait_for 30 cmp "$(mnt 1)/state/export" "$(mnt 3)/state/export"
	jq -c '[.cid, .allocations]' "$(mnt 1)/state/export" | sort |
		comm -13 - "$BATS_FILE_TMPDIR/allocated" | wc -l | grep -x 0
}
