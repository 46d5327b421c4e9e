#!/usr/bin/env bats
# The script of "A nightly backup" in docs/recovery.md works as it is printed. user_install.bats runs it by its timer.
load lib/common
load lib/archive
load lib/manual

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
	daemon_fresh
	printed_file docs/recovery.md .local/bin/pinfs-backup >"$BATS_FILE_TMPDIR/pinfs-backup"
	chmod +x "$BATS_FILE_TMPDIR/pinfs-backup"
	echo hello >"$M/files/note"
	sync "$M/files/"
}

setup() {
	skip_without_kubo
	archive="$BATS_TEST_TMPDIR/usb disk" mount="$BATS_TEST_TMPDIR/my files"
	mkdir "$archive"
	ln -s "$M" "$mount"
}

nightly() {
	timeout $((60 * PINFS_SLOW)) "$BATS_FILE_TMPDIR/pinfs-backup" "$archive" "$mount"
}

# saved_on DAY...: saves, and puts a copy of the snapshot for each day in its place. Their files are all new.
saved_on() {
	local snapshot day suffix
	archive_do save "$archive" || archive_is incomplete
	snapshot=$(archive_value snapshot)
	suffix=${snapshot##*Z}
	for day; do
		cp "$snapshot" "$archive/${day}T03-00-00Z$suffix"
	done
	rm "$snapshot"
}

# days: prints the day of each snapshot.
days() {
	(cd "$archive" && printf '%.10s\n' *.car)
}

@test "the nightly script writes nothing into the folder of a disk that is not mounted" {
	run -1 nightly
	[[ $output == *"is its disk mounted?"* ]]
	[ -z "$(ls -A "$archive")" ]
}

@test "the nightly script removes nothing if pinfs does not run, or if the save fails or is incomplete" {
	local before lost
	saved_on 2020-{01,02}-{01..20}
	before=$(days)
	mount=$BATS_TEST_TMPDIR run -1 nightly
	[[ $output == *"pinfs does not run"* ]]

	run -1 flock "$archive/lock" "$BATS_FILE_TMPDIR/pinfs-backup" "$archive" "$mount"
	[[ $output == *busy* ]]
	[ "$(days)" = "$before" ]

	lost=$(cid_of lost)
	touch "$M/pins/$lost.json"
	run -1 nightly
	rm "$M/pins/$lost.json"
	[[ $output == *"pinfs-backup: "*"$lost"* ]]
	rm "$archive"/*.incomplete.car
	[ "$(days)" = "$before" ]
}

@test "the nightly script keeps 30 days and the first complete snapshot of 12 months, and frees the rest" {
	local pin
	pin=$M/pins/$(kubo_add "only in the oldest snapshot").json
	touch "$pin"
	saved_on 2019-12-31
	rm "$pin"
	saved_on 2020-{01..11}-{05,20} 2020-12-{01..31}
	pin=$M/pins/$(cid_of lost).json
	touch "$pin"
	saved_on 2020-06-{01,10}
	rm "$pin"
	[ -e "$archive/2020-06-01T03-00-00Z.incomplete.car" ]
	grep -rq "only in the oldest snapshot" "$archive"
	cp "$archive"/2020-01-20T03-00-00Z{,-renamed}.car

	nightly
	rm "$archive/2020-01-20T03-00-00Z-renamed.car"
	# The last line is today, which is one of the days and one of the months.
	diff <(days | head -n -1) <(printf '%s\n' 2020-{02..05}-05 2020-06-01 2020-{06..11}-05 2020-12-{01,{03..31}})
	fails grep -rq "only in the oldest snapshot" "$archive"
	archive_do check "$archive"
}
