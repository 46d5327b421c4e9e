#!/usr/bin/env bats
# Host 3 is lost in the middle of an upload, while host 2 runs release 0.2.0. Each host has a real Kubo.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root,extended
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/healing

# shellcheck disable=SC2034 # for lib/merge
members=(1 2 3)

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2 3
}

@test "beside release 0.2.0, sync of an edit on top of a lost upload succeeds after pin_timeout" {
	skip_without_kubo
	skip_without_release d61bf9fc
	holders_init '.ipfs_connector.ipfshttp.pin_timeout = "10s"'
	holder_start 1
	PINFS=$(release_program d61bf9fc) holder_start 2
	holder_start 3
	wait_for 60 are_connected 1 2 3
	share team plan:old
	await_copies "$(store team)"
	on 3 tc qdisc add dev eth0 root tbf rate 2mbit burst 32kb latency 100ms || skip "tc cannot limit a link"
	noise "$(files 3)/team/film" 20000000
	sync "$(files 3)/team"
	wait_for 30 test -e "$(files 1)/team/film"
	put "$(files 1)/team" note:new
	pinfs_kill9 "$(mnt 3)"
	kubo_end 3
	store team
	grep ' film$' "$(mnt 1)/status/damaged"

	stage "the release copies the folder again when the lost file is removed"
	rm "$(files 1)/team/film"
	wait_for 90 counts 2 "$(store team)"
	wait_for 30 grep -x new "$(files 2)/team/note"
}
