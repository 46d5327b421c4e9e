#!/usr/bin/env bats
# A block that no machine has, in a cluster of two hosts. Each has a real Kubo, and host 2 begins with release 0.2.0.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
}

# blocks_with N TEXT: prints the files of the blocks on host N that contain the text.
blocks_with() {
	grep -rlF "$2" "$BATS_FILE_TMPDIR/kubo$1/blocks"
}

@test "a lost block stops neither sync beside release 0.2.0, nor the handover after its upgrade" {
	local release settings="$connect_soon"' | .ipfs_connector.ipfshttp.pin_timeout = "6s"'
	skip_without_kubo
	skip_without_release d61bf9fc
	release=$(release_program d61bf9fc)
	ours_init 1 "$settings"
	PINFS=$release ours_init 2 "$settings"
	peers_know 2 1
	ours_start 1
	PINFS=$release ours_start 2
	wait_for 60 are_connected 1 2
	share team photo:LOST-PHOTO plan:old

	stage "the release denies the block by not sending it"
	rm "$(blocks_with 1 LOST-PHOTO)" "$(blocks_with 2 LOST-PHOTO)"
	echo fast >"$(mnt 1)/ipfs/scrub"
	echo fast >"$(mnt 2)/ipfs/scrub"
	wait_for 30 grep photo "$(mnt 1)/status/damaged"
	wait_for 30 grep "^0/2 .*team" "$(mnt 1)/status/copies"
	change 1 team notes:NEW-NOTES
	wait_for 60 grep -i "no machine has" "$(mnt 1)/health/problems"
	grep "^team.*no other peer has it yet" "$(mnt 1)/status/files"

	stage "after its upgrade, host 2 copies all around the hole"
	pinfs_stop "$(mnt 2)"
	ours_start 2
	wait_for 60 fails grep team "$(mnt 1)/status/files"
	blocks_with 2 NEW-NOTES
	grep '^0/2 .*team' "$(mnt 1)/status/copies"

	stage "host 1 hands over"
	peer_id 1 >"$(mnt 1)/peers/remove"
	wait_for 60 jq -e .handed_over "$(mnt 1)/status/summary"
}
