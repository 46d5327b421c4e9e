#!/usr/bin/env bats
# The file README of the mount begins with the most common tasks, whose commands work as they are printed.
load lib/common

setup() {
	daemon_fresh
}

# first_screen: prints the lines of the tasks in the first 24 lines.
first_screen() {
	head -n 24 "$M/README" | sed -n '/most common tasks/,/^More commands/p' | sed '1d; $d; /^$/d'
}

# task NAME [N]: runs the commands of the task, or only its command number N.
task() {
	local commands
	commands=$(first_screen | awk -v name="$1" '/^[^ ]/ { on = index($0, name) == 1 } on { print substr($0, 22) }' |
		sed -n "s,/mnt/usb,$BATS_TEST_TMPDIR,; s/TIME/${time:-}/; s/CID/${cid:-}/; ${2:-}p")
	[ -n "$commands" ] || return
	(cd "$M" && HOME=$BATS_TEST_TMPDIR timeout $((60 * PINFS_SLOW)) bash -ec "$commands")
}

all_is_well() {
	local text
	text=$(task "is all well") && [ -z "$text" ]
}

@test "the first screen of README has ten tasks" {
	[ "$(head -n 24 "$M/README" | wc -L)" -le 80 ]
	head -n 24 "$M/README" | grep '^More commands'
	[ "$(first_screen | grep -c '^[^ ]')" = 10 ]
}

@test "the commands of the ten tasks work" {
	local time cid
	skip_without_kubo
	kubo_start
	daemon_fresh
	mkdir "$BATS_TEST_TMPDIR"/{photos,pinfs}
	echo cat >"$BATS_TEST_TMPDIR/photos/cat.jpg"

	stage "files"
	task "store a folder"
	sync "$M/files/photos"
	rm "$M/files/photos/cat.jpg"
	sync "$M/files/photos"
	time=$(task "get a file back" 1 | tail -n 1 | cut -d / -f 3)
	task "get a file back" 2
	echo dog >"$M/files/photos/dog.jpg"
	sync "$M/files/photos"
	grep -x cat "$M/files/photos/cat.jpg"
	wait_for 30 all_is_well
	task "add a machine" | grep -F -- --join
	task "free space"
	run ! grep -rx cat "$M/files/photos~versions"

	stage "pins"
	cid=$(kubo_add content)
	task "pin and unpin" 1
	task "save the pin list" 1
	task "pin and unpin" 2
	[ ! -e "$M/pins/$cid.json" ]
	task "undo rm" | grep -F "$cid"
	rm "$M/pins/$cid.json"
	task "save the pin list" 2
	wait_for 20 kubo_pinned "$cid"

	stage "backups"
	task "back up every day"
	wait_for 60 compgen -G "$BATS_TEST_TMPDIR/pinfs/*.car"
	rm "$M/pins/$cid.json"
	task "restore a backup"
	[ -e "$M/pins/$cid.json" ]
}
