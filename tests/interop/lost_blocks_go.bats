#!/usr/bin/env bats
# A block that no machine has, in a cluster of pinfs on host 1 and a Go peer on host 2. Each has a real Kubo.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1)

setup_file() {
	journey_begin
	have_peers || return 0
	kubo_hosts 1 2
}

@test "a lost block does not stop sync beside a Go peer, which denies it by not sending it" {
	local settings="$connect_soon"' | .ipfs_connector.ipfshttp.pin_timeout = "6s"'
	skip_without_go
	ours_init 1 "$settings"
	go_init 2 "$settings"
	peers_know 2 1
	ours_start 1
	go_start 2
	wait_for 30 grep '"alive": *true' "$(mnt 1)/peers/$(peer_id 2).json"
	share team photo:LOST-PHOTO plan:old
	wait_for 30 grep -rlF LOST-PHOTO "$BATS_FILE_TMPDIR/kubo2/blocks"

	grep -rlFZ LOST-PHOTO "$BATS_FILE_TMPDIR"/kubo[12]/blocks | xargs -0 rm
	echo fast >"$(mnt 1)/ipfs/scrub"
	wait_for 30 grep photo "$(mnt 1)/status/damaged"
	change 1 team notes:NEW-NOTES
	wait_for 60 grep -i "no machine has" "$(mnt 1)/health/problems"

	stage "without the lost file, the Go peer pins the folder again"
	rm "$(files 1)/team/photo"
	sync "$(files 1)/team"
	wait_for 60 fails grep team "$(mnt 1)/status/files"
	grep -rlF NEW-NOTES "$BATS_FILE_TMPDIR/kubo2/blocks"
}
