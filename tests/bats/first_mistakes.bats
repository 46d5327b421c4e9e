#!/usr/bin/env bats
# What a new user guesses: places for files, names of commands in the mount, and subcommands of pinfs.
# bats file_tags=asan
# shellcheck disable=SC2154,SC2016 # The library sets these variables, and a shell of the test expands the commands.
load lib/common

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

# advises TEXT: whether the last refusal has the text, and says where files and backups go.
advises() {
	why_says "$1" && why_says "go into files/" && why_says "> archive/save"
}

# write_to PATH: writes a line to that path in the mount.
write_to() {
	echo /mnt/usb >"$M/$1"
}

@test "a refused name says what can be written in its folder, and where files and backups go" {
	daemon_fresh
	mkdir Documents
	echo hello >Documents/letter.txt
	for command in 'cp -r Documents' 'cp Documents/letter.txt' 'rsync Documents/letter.txt' 'ln -s Documents'; do
		refused "Operation not permitted" bash -c "$command \"\$1/\"" _ "$M"
		advises "write only to batch."
		fails why_says "all pins"
	done
	refused "Operation not permitted" write_to archive/backup
	advises "write only to save, restore, check, heal, prune, daily."
	refused "Operation not permitted" write_to backups/save
	advises "touch creates one"
	refused "No such file or directory" write_to status/copy
	advises "write only to copies, keep."
	refused "Operation not permitted" write_to state/restore
	advises "write only to import, check, allow;"
	refused "Operation not permitted" mkdir "$M/config/new"
	advises "nothing can be written"

	stage "the status of a CID that is not pinned has the error of ipfs-cluster-service"
	refused "No such file or directory" write_to status/bafkqaaa.json
	why_says "pin is not part of the pinset"
}

@test "a mount point that holds an archive is refused, with the commands that show and restore it" {
	cp -r "$project/tests/stores/archive1/archive" "my backup"
	for label in restore ''; do
		PINFS_CREATE=1 IPFS_CLUSTER_PATH=$PWD/new try 20 -f $label "./my backup"
		[ "$status" -eq 2 ]
		[[ $output == *"holds a backup"*"-o archive='$PWD/my backup' ~/old"*"echo '$PWD/my backup' > ~/pinfs/archive/restore"* ]]
		[ ! -e new ]
	done
	pinfs_init "$PWD/new"
	try 20 --check -o "config=$PWD/new" "./my backup"
	[ "$status" -ne 0 ]
	[[ $output == *"holds a backup"* ]]
}

# bats test_tags=root
@test "an archive at the top of its disk is no mount point either" {
	mkdir usb
	mount --bind "$project/tests/stores/archive1/archive" usb
	try 20 -f restore "$PWD/usb"
	umount usb
	[ "$status" -eq 2 ]
	[[ $output == *"holds a backup"* ]]
}

@test "a guessed subcommand is a label, and mounts with a hint" {
	pinfs_init "$PWD/config"
	mkdir -p "$M/packs"
	pinfs_start "$M" "$PWD/config" backup
	grep -F 'no subcommand "backup"' "$M.log" | grep -F '> ~/pinfs/archive/save'
	grep -F "fusermount3 -u $M" "$M.log"
	pinfs_stop "$M"
	rm "$M.log"
	pinfs_start "$M" "$PWD/config" cluster1
	fails grep subcommand "$M.log"

	stage "without a path, it is an error with the same hint"
	for argument in '' usb; do
		try 20 restore $argument
		[ "$status" -eq 2 ]
		[[ $output == *"> ~/pinfs/archive/restore"* ]]
	done
}
