#!/usr/bin/env bats
# Host 3 is lost in the middle of an upload, while host 2 runs a Go peer, which knows no holes. Each host has a real Kubo.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root,extended
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/healing

# shellcheck disable=SC2034 # for lib/merge
members=(1 3)

setup_file() {
	journey_begin
	have_peers || return 0
	kubo_hosts 1 2 3
}

@test "beside a Go peer, sync of an edit on top of a lost upload succeeds after pin_timeout" {
	local cid settings='.ipfs_connector.ipfshttp.pin_timeout = "10s"'
	skip_without_go
	holders_init "$settings"
	go_init 2 "$connect_soon | $settings"
	peers_know 2 1 3
	holders_start
	go_start 2
	wait_for 60 are_connected 1 3
	wait_for 30 grep '"alive": *true' "$(mnt 1)/peers/$(peer_id 2).json"
	share team plan:old
	wait_for 60 kubo_pins 2 "$(store team)"
	on 3 tc qdisc add dev eth0 root tbf rate 2mbit burst 32kb latency 100ms || skip "tc cannot limit a link"
	noise "$(files 3)/team/film" 20000000
	sync "$(files 3)/team"
	wait_for 30 test -e "$(files 1)/team/film"
	put "$(files 1)/team" note:new
	pinfs_kill9 "$(mnt 3)"
	kubo_end 3
	store team
	grep ' film$' "$(mnt 1)/status/damaged"

	stage "the Go peer pins the folder again when the lost file is removed"
	rm "$(files 1)/team/film"
	cid=$(store team)
	wait_for 90 kubo_pins 2 "$cid"
	[ "$(ipfs_on 2 --offline cat "$cid/note")" = new ]
}
