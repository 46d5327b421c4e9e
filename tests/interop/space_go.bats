#!/usr/bin/env bats
# The limit that follows the disk, and ipfs/free, in a cluster with ipfs-cluster-service on host 2.
# shellcheck disable=SC2154 # The libraries set these variables.
# bats file_tags=root,extended
load ../bats/lib/common
load lib/hosts
load lib/merge

setup_file() {
	journey_begin
	have_peers || return 0
	kubo_disk 1 1000g
	kubo_hosts 1 2
	ours_init 1 "$connect_soon"
	go_init 2 "$connect_soon"
	peers_know 2 1
	ours_start 1
	go_start 2
}

setup() {
	skip_without_go
	wait_for 60 kubo_meets 2
}

# go_sees_free MIN MAX: whether the Go peer has heard that host 1 has so many free GB.
go_sees_free() {
	rest 2 monitor/metrics/freespace |
		jq -e --arg peer "$(peer_id 1)" "any(.peer == \$peer and (.value | tonumber / 1e9 | . >= $1 and . <= $2))"
}

@test "a Go peer learns the limit that follows the disk" {
	wait_for 60 go_sees_free 1 10
	IPFS_PATH=$BATS_FILE_TMPDIR/kubo1 PATH=$peers_bin:$PATH on 1 "$BATS_TEST_DIRNAME/../../packages/pinfs-kubo" limit auto
	wait_for 90 go_sees_free 1053 1054
}

@test "the versions that ipfs/free gives up leave the pinset of a Go peer, and the present one stays" {
	local earlier
	put "$(files 1)/films" note:kept
	head -c 3000000 /dev/urandom >"$(files 1)/films/film"
	sync "$(files 1)/films"
	earlier=$(present 1 films .cid)
	wait_for 60 kubo_pins 2 "$earlier"
	rm "$(files 1)/films/film"
	sync "$(files 1)/films"
	wait_for 60 kubo_pins 2 "$(present 1 films .cid)"

	echo films >"$(mnt 1)/ipfs/free"
	jq -e '.peer_map[].freed_bytes > 2900000' "$(mnt 1)/ipfs/gc.result"
	wait_for 60 fails go_has 2 "$earlier"
	wait_for 60 fails kubo_pins 2 "$earlier"
	[ "$(ipfs_on 2 cat --offline "$(present 1 films .cid)/note")" = kept ]
}
