#!/usr/bin/env bats
# The folder of a peer whose copies have holes, and in which release 0.2.0 has run last, opens with its real Kubo.
# tests/stores/README.md describes the recording.
# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # what the libraries set and use
# bats file_tags=root
load ../bats/lib/common
load ../bats/lib/archive
load lib/hosts
load lib/merge
load lib/healing
load lib/restoring
load lib/trouble

members=(1)

setup_file() {
	journey_begin
	have_kubo || return 0
	timers heal=1s
	kubo_hosts 1
}

setup() {
	restoring_setup
}

teardown() {
	restoring_log
}

# are_framed CID...: whether frames have replaced Kubo's pins of these copies.
are_framed() {
	! pins_in_kubo 1 | grep -xFf <(printf '%s\n' "$@")
}

# The frames are the only pins of dag-cbor.
has_no_frames() {
	! pins_in_kubo 1 | grep ^bafyrei
}

@test "a folder with holes, frames, records and unstored changes, in which 0.2.0 has run, lacks only the lost files" {
	local photos pin time
	holders_unpack schema3-d61bf9fc/holes.tzst
	D=$D/expected
	pin=$(<"$D/pin") time=$(<"$D/time")
	disturb 1 $((60 - since_recording)) 0
	PINFS=$(troubled) holders_start
	photos=$(store photos)
	wait_for 30 has_holes 1 "$photos" film
	wait_for 30 are_framed "$photos"
	wait_for 30 fails grep . "$M/status/files"
	diff -r -x film "$D/files/photos" "$F1/photos"
	diff -r "$D/files/mended" "$F1/mended"
	diff -r -x film "$D/files/thesis" "$F1/~versions/$time/thesis"
	kubo_holds 1 "$pin/kept" tree/kept

	stage "the copies heal when their content returns, and the frames end"
	kubo_on 1 block/put -F "file=@$D/block"
	kubo_on 1 block/put -F "file=@$D/tree/lost"
	scrub 1
	await_copies "$photos" "$pin"
	wait_for 60 has_no_damage 1
	wait_for 30 has_no_frames
	cmp "$D/film" "$F1/~versions/$time/thesis/film"
	wait_for 30 collects 1
	cmp "$D/film" "$F1/photos/film"
}
