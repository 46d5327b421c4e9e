#!/usr/bin/env bats
# A restore says what it has not brought back, and gives commands that do.
# bats file_tags=asan
# shellcheck disable=SC2016 # the commands of the reports expand their variables
load lib/common
load lib/archive

setup_file() {
	journey_begin
	! have_kubo || kubo_start
}

setup() {
	skip_without_kubo
	cd "$BATS_TEST_TMPDIR" || return
	A=$(archive_folder "Ann's secret place, 2027") F=$M/files
	mkdir bin
	ln -s "$PINFS" bin/pinfs
	PATH=$PWD/bin:$PATH
	rm -rf "$C" "$M.log"
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || timeout 10 cat "$M/archive/result" || true
	journey_log
	! mounted "$BATS_TEST_TMPDIR/old" || fusermount3 -uz "$BATS_TEST_TMPDIR/old"
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

# make_folders NAME...: makes folders whose file `text` has their name.
make_folders() {
	local name
	for name in "$@"; do
		mkdir "$F/$name"
		echo "$name" >"$F/$name/text"
	done
}

# are_back NAME...
are_back() {
	local name
	for name in "$@"; do
		[ "$(<"$F/$name/text")" = "$name" ] || return
	done
}

# report [FILTER]: prints the problem restore_partial, or that part of it. Fails if there is none.
report() {
	jq -er ".[] | select(.kind == \"restore_partial\") | ${1:-.}" "$M/health/problems.json"
}

warning() {
	jq -er .warning "$M/archive/result"
}

# paste_remedy PATTERN: runs the matching command of health/problems, as a user who has set ARCHIVE.
paste_remedy() {
	grep -o '`[^`]*`' "$M/health/problems" | tr -d '`' | grep -e "$1" >pasted
	(cd "$M" && ARCHIVE=$A bash -ex "$BATS_TEST_TMPDIR/pasted" 3>&-)
}

# paste_warning PATTERN: runs the matching commands of the warning.
paste_warning() {
	warning | grep "^  .*$1" >pasted
	bash -ex pasted 3>&-
}

# view_has_docs: checks the view in ~/old, and ends it.
view_has_docs() {
	grep -x docs "$HOME"/old/*/files/docs/text
	fusermount3 -uz "$HOME/old"
}

@test "a restore after a save of the loss names the missing folders, and its commands bring them back" {
	local names=(docs "Ann's \$(touch run) <b>" $'two\n  lines')
	make_folders "${names[@]}"
	archive_do save "$A"
	rm -r "${F:?}"/*
	archive_do save "$A"
	archive_do restore "$A"
	archive_is "done"
	report '.facts.older | length == 3 and any(. == "docs")'
	warning | grep 'Only older snapshots have .*docs'
	warning | grep -F 'two\n  lines'

	stage "only the warning has the path of the archive"
	warning | grep -F "secret place"
	fails grep "secret place" "$M/health/problems" "$M/health/problems.json" "$M/audit" "$M.log"

	stage "both give the command for the view"
	export HOME=$PWD
	paste_remedy archive=
	view_has_docs
	paste_warning archive=
	view_has_docs

	stage "other commands, and a restore that cannot begin, leave the report"
	archive_do save "$A"
	fails warning
	fails archive_do restore "$A/mistyped"
	paste_remedy archive/restore
	are_back "${names[@]}"
	fails report
	fails warning

	stage "the commands of the warning work from any folder"
	rm -r "${F:?}"/*
	archive_do restore "$A"
	paste_warning archive/restore
	are_back "${names[@]}"
	[ ! -e run ]
	[ ! -e "$M/run" ]
}

@test "a restore does not miss a folder that was renamed or moved, and has changed since" {
	make_folders photos letters home removed
	archive_do save "$A"
	mv "$F/photos" "$F/pictures"
	mv "$F/letters" "$F/home/"
	echo new >"$F/pictures/new"
	rm -r "${F:?}/removed"
	archive_do save "$A"
	archive_do restore "$A"
	report .facts | jq -e '.older == ["removed"]'
}

@test "a report of many missing folders gives the command for their whole snapshot" {
	make_folders {1..7}
	archive_do save "$A"
	rm -r "${F:?}"/*
	archive_do save "$A"
	archive_do restore "$A"
	grep 'and 2 more' "$M/health/problems"
	paste_remedy '^echo .*archive/restore'
	are_back {1..7}
	archive_do restore "$A"
	fails report
}

@test "a folder that returns only as an earlier version is a problem until a dismissal or a restart" {
	make_folders "my photos"
	archive_do save "$A"
	rm "$F/my photos/text"
	archive_do restore "$A"
	report '.facts.earlier == ["my photos"]'
	fails grep -F "$M" "$M/health/problems"
	[ "$(paste_remedy '^ls ')" = text ]
	[ "$(paste_warning 'ls ')" = text ]

	stage "a dismissal ends only the report of that restore"
	paste_remedy health/dismiss
	fails report
	archive_do restore "$A"
	paste_remedy 'mv -T'
	are_back "my photos"
	report
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	fails report
}

@test "a restore that changes nothing, and unnamed pins or damage in older snapshots, are only warnings" {
	local unnamed older
	unnamed=$(kubo_add unnamed)
	touch "$M/pins/$unnamed.json"
	make_folders docs
	archive_do save "$A"
	older=$(archive_value snapshot)
	wait_for 20 status_is "$unnamed" pinned
	archive_do restore "$A"
	warning | grep -F "already has all of ${older##*/}"
	fails report

	stage "a repeated restore is expected to change nothing"
	archive_do restore "$A"
	fails warning

	stage "older snapshots are compared only if none was named"
	rm "$M/pins/$unnamed.json"
	archive_do save "$A"
	archive_do restore "$(archive_value snapshot)"
	[[ $(warning) != *"$unnamed"* ]]
	echo damaged >"$A/2020-01-01T00-00-00Z.car"
	archive_do restore "$A"
	warning | grep 'not all could be read, such as 2020-01-01T00-00-00Z.car'
	fails report
	paste_warning archive/restore
	[ -e "$M/pins/$unnamed.json" ]
}
