#!/usr/bin/env bats
# An ordinary pin that has lost a block gets a new holder. Each of the two hosts has a real Kubo.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
}

# blocks_with N TEXT: prints the files of the blocks on host N that contain the text.
blocks_with() {
	grep -rlF "$2" "$BATS_FILE_TMPDIR/kubo$1/blocks"
}

@test "a pin with a hole is handed over to a repository that pinfs has created, and heals there" {
	# shellcheck disable=SC2154 # lib/merge sets it
	local cid settings="$connect_soon"' | .ipfs_connector.ipfshttp.pin_timeout = "2s"'
	skip_without_kubo
	ours_init 1 "$settings"
	ours_init 2 "$settings"
	ours_start 1
	cid=$(kubo_on 1 'add?cid-version=1&wrap-with-directory=true&pin=false' \
		-F 'file=LOST-PHOTO;filename=photo' -F 'file=GOOD-PLAN;filename=plan' | jq -rs 'last.Hash')
	touch "$(mnt 1)/pins/$cid.json"
	wait_for 30 jq -e '.status.pinned == 1' "$(mnt 1)/status/summary"
	rm "$(blocks_with 1 LOST-PHOTO)"
	echo fast >"$(mnt 1)/ipfs/scrub"
	wait_for 30 grep photo "$(mnt 1)/status/damaged"

	stage "with another repository, the new holder names the way out"
	peers_know 2 1
	ours_start 2
	wait_for 60 grep "copy the readable files" "$(mnt 2)/status/errors"
	fails kubo_pins 2 "$cid"

	stage "with its own, it protects the other files"
	pinfs_stop "$(mnt 2)"
	touch "$BATS_FILE_TMPDIR/kubo2/created-by-pinfs"
	ours_start 2
	wait_for 60 grep photo "$(mnt 2)/status/damaged"
	peer_id 1 >"$(mnt 1)/peers/remove"
	wait_for 60 jq -e .handed_over "$(mnt 1)/status/summary"
	pinfs_stop "$(mnt 1)"
	wait_for 30 grep status/damaged "$(mnt 2)/health/problems"
	kubo_add 2 SOME-GARBAGE
	kubo_on 2 repo/gc
	fails blocks_with 2 SOME-GARBAGE
	blocks_with 2 GOOD-PLAN

	stage "the block returns"
	kubo_add 2 LOST-PHOTO
	touch "$(mnt 2)/pins/$cid.json"
	wait_for 60 jq -e '.status.pinned == 1' "$(mnt 2)/status/summary"
}
