#!/usr/bin/env bats
# A peer whose copies have holes goes back to release 0.2.0, and is upgraded again. It has a real Kubo.
# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # what the libraries set and use
# bats file_tags=root,extended
load ../bats/lib/common
load ../bats/lib/archive
load lib/hosts
load lib/merge
load lib/healing
load lib/restoring

members=(1)

setup_file() {
	journey_begin
	have_kubo || return 0
	timers heal=1s
	kubo_hosts 1
}

setup() {
	skip_without_release d61bf9fc
	restoring_setup
}

teardown() {
	restoring_log
}

# write_files PATH...: writes these files to $D/files, and to the log of files/.
write_files() {
	local path
	for path in "$@"; do
		noise "$D/files/$path" 1000
		dd if="$D/files/$path" of="$F1/$path" conv=fsync status=none
	done
}

# are_framed CID...: whether frames have replaced Kubo's pins of these copies.
are_framed() {
	! pins_in_kubo 1 | grep -xFf <(printf '%s\n' "$@")
}

# The frames are the only pins of dag-cbor.
has_no_frames() {
	! pins_in_kubo 1 | grep ^bafyrei
}

@test "a downgrade with holes, frames, records and unstored changes loses nothing, also in a collection" {
	local name hole photos mended thesis pin time
	holders_start
	noise "$D/film" 300000
	for name in photos mended thesis; do
		mkdir "$F1/$name"
		cp "$D/film" "$F1/$name/"
		write_files "$name/first"
	done
	photos=$(store photos) mended=$(store mended) thesis=$(store thesis)
	noise "$D/tree/lost" 1000
	noise "$D/tree/kept" 1000
	pin=$(ipfs_on 1 add -rQ --cid-version 1 --pin=false "$D/tree")
	touch "$M/pins/$pin.json"
	await_copies "$photos" "$mended" "$thesis" "$pin"
	hole=$(ipfs_on 1 refs "$photos/film" | tail -n 1)
	kubo_on 1 "block/get?arg=$hole" >"$D/block"
	lose_blocks "$hole" "$(block_at "$pin/lost")"
	wait_for 60 are_framed "$photos" "$mended" "$thesis" "$pin"

	stage "one version has never been whole, one has only its record, and one is only in the log"
	write_files photos/second
	photos=$(store photos)
	wait_for 30 are_framed "$photos"
	time=$(date -u +%FT%T.%3NZ)
	rm "$M/pins/$thesis.json"
	wait_for 30 fails test -e "$F1/thesis"
	write_files photos/logged mended/logged
	pinfs_kill9 "$M"

	stage "the release works, and collects garbage"
	PINFS=$(release_program d61bf9fc) holders_start
	write_files photos/third mended/third
	rm "$F1/mended/film"
	store mended
	wait_for 30 grep '^photos: stored' "$M/status/files"
	garbage=$(kubo_add 1 garbage)
	# A collection that the owner requests from pinfs would end the record.
	kubo_on 1 repo/gc
	fails has_blocks 1 "$garbage"
	write_files photos/last
	pinfs_kill9 "$M"

	stage "after the upgrade, only the lost files are missing"
	holders_start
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
