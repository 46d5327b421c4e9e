#!/usr/bin/env bats
# Two peers of release 87ba3579 open with their Kubo repositories (tests/stores/schema3-87ba3579/pair.tzst).
#
# The folder "trip" was changed on both hosts while they were apart, and was then merged. Both had written plan.txt,
# which left a conflict copy. Afterwards host 2 wrote packing.txt, and was killed before it had stored that change.
# pair.listing shows files/ of host 2 at that time.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root
load ../bats/lib/common
load ../bats/lib/listing
load lib/hosts
load lib/merge

members=(1 2)

@test "two peers of an earlier version keep a merged folder and its conflict copy, store a change, and merge again" {
	skip_without_kubo
	local n store=$project/tests/stores/schema3-87ba3579
	local -a merged
	zstd -dcq "$store/pair.tzst" | tar -C "$BATS_FILE_TMPDIR" -xf -
	for n in 1 2; do
		host_add "$n"
		mv "$BATS_FILE_TMPDIR/peer$n" "$(cfg "$n")"
		host_kubo "$n"
	done

	stage "each peer alone shows the files that it had"
	ours_start 1
	grep -v packing "$store/pair.listing" >"$BATS_TEST_TMPDIR/stored"
	shows_files "$BATS_TEST_TMPDIR/stored" "$(mnt 1)"
	wait_for 30 grep -x 'files/trip/plan.conflict-.*Z.txt' "$(mnt 1)/status/conflicts"
	host_unplug 2
	ours_start 2
	shows_files "$store/pair.listing" "$(mnt 2)"
	mapfile -t merged < <(lines_in "$(files 2)/trip" | grep -v '^ticket.txt:')

	stage "the unstored change is merged with new ones of both peers"
	change 1 trip ticket.txt:changed
	change 2 trip maps/bern:new
	host_plug 2
	becomes trip "${merged[@]}" ticket.txt:changed maps/bern:new

	stage "the conflict is resolved"
	rm "$(files 1)"/trip/plan.conflict-*
	sync "$(files 1)/trip"
	wait_for 30 test ! -s "$(mnt 2)/status/conflicts"
	for n in "${members[@]}"; do
		wait_for 30 fails reports "$n" trip
	done
}
