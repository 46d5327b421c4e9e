#!/usr/bin/env bats
# Files that were saved below the mount point while pinfs was stopped: "Files that the mount hides" in docs/repair.md.
load lib/common
load lib/ipfs

setup_file() {
	journey_begin
	! have_kubo || kubo_start
}

setup() {
	M="$BATS_TEST_TMPDIR/Ann's\$files"
	rm -rf "$C"
	pinfs_init "$C"
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	detach_all
}

# save PATH TEXT: writes a file below the mount point, and makes its folders.
save() {
	mkdir -p "$M/${1%/*}"
	echo "$2" >"$M/$1"
}

# hidden FILTER: prints that part of the problem, or fails if it is false or absent.
hidden() {
	jq -er ".[] | select(.kind == \"files_hidden\") | $1" "$M/health/problems.json"
}

is_reported() {
	grep '^the mount .*hide' "$M/health/problems"
}

@test "files that were saved while pinfs was stopped are a problem, whose steps get them in and overwrite nothing" {
	local move copy folder
	skip_without_kubo
	pinfs_start "$M" "$C"
	save files/docs/scan.txt present
	sync "$M/files/"
	pinfs_stop "$M"
	save files/docs/scan.txt hidden
	save .files/docs/scan.txt dotted
	save $'files/caf\xe9\n' odd
	pinfs_start "$M" "$C"
	hidden '.facts | .files == 3 and (.incomplete | not)'
	move=$(hidden '.remedies[0].command')
	copy=$(hidden '.remedies[1].command')
	folder=$(hidden .facts.folder)

	stage "the first step does nothing while pinfs runs, nor the second one while it is stopped"
	fails sh -c "$move"
	pinfs_stop "$M"
	sh -c "$move"
	fails sh -c "$copy"

	stage "the second step stores the files, and cannot overwrite them later"
	pinfs_start "$M" "$C"
	fails is_reported
	sh -c "$copy"
	[ "$(cd "$M/files" && cat docs/scan.txt "$folder"/{files,dot-files}/docs/scan.txt "$folder"/files/caf* | xargs)" = "present hidden dotted odd" ]
	pin_named "$folder"
	save "files/$folder/files/docs/scan.txt" edited
	fails sh -c "$copy"
	grep -x edited "$M/files/$folder/files/docs/scan.txt"
}

@test "empty folders and other files are no problem, and a dismissed one returns only with further files" {
	mkdir -p "$M/files/docs" "$M/.files"
	save src/run script
	echo old >"$BATS_TEST_TMPDIR/old.txt"
	touch -d 2001-01-01 "$BATS_TEST_TMPDIR/old.txt"
	pinfs_start "$M" "$C"
	fails is_reported
	pinfs_stop "$M"

	save files/docs/scan.txt scan
	pinfs_start "$M" "$C"
	hidden '.facts | .files == 1 and .path == "files/docs/scan.txt"'
	echo files_hidden >"$M/health/dismiss"
	fails is_reported
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	fails is_reported
	pinfs_stop "$M"

	mv "$BATS_TEST_TMPDIR/old.txt" "$M/files/docs/"
	pinfs_start "$M" "$C"
	hidden '.facts.files == 2'
}

@test "a hidden folder that pinfs cannot read does not count as empty" {
	[ "$(id -u)" -ne 0 ] || skip "root can read every folder"
	mkdir -p "$M/files"
	mkdir -m 0 "$M/files/private"
	pinfs_start "$M" "$C"
	hidden '.facts | .files == 0 and .incomplete'
	pinfs_stop "$M"
	rmdir "$M/files/private"
}
