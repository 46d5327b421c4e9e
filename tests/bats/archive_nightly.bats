#!/usr/bin/env bats
# The script for nightly backups that the manual of 0.3.0 printed keeps working, because users have installed it.
load lib/common
load lib/archive

# nightly_script: prints that script.
nightly_script() {
	cat <<'EOF'
#!/bin/bash
# Usage: pinfs-backup ARCHIVE MOUNT
set -euo pipefail
shopt -s extglob
archive=$1 mount=$2 days=30 months=12

fail() { echo "pinfs-backup: $1" >&2; exit 1; }
run() { echo "$archive" > "$mount/archive/$1" || fail "$(head -n 1 "$mount/why")"; }

test -d "$archive/packs" || fail "$archive has no packs/; is its disk mounted?"
test -e "$mount/health/ready" || fail "pinfs does not run at $mount"
run save

cd "$archive"
snapshots=(????-??-??T??-??-??Z?(.incomplete).car)
first_day=$(printf '%.10s\n' "${snapshots[@]}" | uniq | tail -n "$days" | sed -n 1p)
first_month=$(printf '%.7s\n' "${snapshots[@]}" | uniq | tail -n "$months" | sed -n 1p)
kept_month=
for name in "${snapshots[@]}"; do
    day=${name:0:10} month=${name:0:7}
    [[ $day < $first_day ]] || break
    if [[ $month < $first_month || $month == "$kept_month" ]]; then
        rm -v "$name"
    elif [[ $name != *.incomplete.car ]]; then
        kept_month=$month
    fi
done
run prune
EOF
}

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
	daemon_fresh
	nightly_script >"$BATS_FILE_TMPDIR/pinfs-backup"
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
