#!/usr/bin/env bats
# The recipes of docs/backup.md that need other programs work as they are printed. lib/examples.bash reads them from the
# page, and procedures.bats follows the rest of it.
# shellcheck disable=SC2154,SC2016,SC2034 # The libraries set and read these variables, and the user's shell expands the commands.
# bats file_tags=root
load ../bats/lib/common
load ../bats/lib/source
load lib/hosts
load lib/examples
load lib/trouble

machine_of=([alice]=1)

setup_file() {
	journey_begin
	host_add 1
	PINFS=$(troubled)
	chmod a+rx "$PINFS"
}

setup() {
	skip_without_kubo
	accounts_there || skip "there are no ordinary users"
	users_make
	# The days of a test begin at noon, far from 03:00.
	noon=$(($(date -d 'tomorrow 12:00' +%s) - EPOCHSECONDS))
}

teardown() {
	journey_log
	stop alice
	detach_all
}

# set_day DAYS [SECONDS]: sets the peer's date, which is then $today.
set_day() {
	local file offset=$((noon + $1 * 86400 + ${2:-0}))
	file=$(home alice)/pinfs.trouble
	echo "$offset 0 0" >"$file.new"
	mv "$file.new" "$file"
	today=$(date -d "$offset seconds" +%F)
}

# start_peer: names the mount point, beside which the peer looks for its date.
start_peer() {
	start alice './run ~/pinfs' ''
}

# start_with_files: starts a peer whose files/ equals ~/expected.
start_with_files() {
	start_peer
	at alice 'mkdir -p ~/expected/photos/{empty,2026}; cd ~/expected
		echo account-4711 >photos/2026/tax-return.txt; head -c 3M /dev/urandom >photos/film; ln -s film photos/link
		echo single >"-a single file"; cd
		cp -a ~/expected/. ~/pinfs/files/; sync ~/pinfs/files/'
}

# --- an encrypted archive ----------------------------------------------------------------

# is_saved: whether the archive has a snapshot of today, and the daily run has ended.
is_saved() {
	at alice "ls ~/vault/pinfs/${today}T*Z.car; grep 'done for today' ~/pinfs/archive/daily"
}

# is_encrypted: whether the other disk has the data, but no name and no text of the archive or of the files.
is_encrypted() {
	local plain='account-4711|tax-return|photos'
	at alice "grep -rq account-4711 ~/vault/pinfs/packs; grep -rq tax-return ~/vault/pinfs/packs"
	[ "$(du -sb "$disks/nas/vault" | cut -f 1)" -gt 3000000 ]
	run -1 grep -rlE "$plain" "$disks/nas/vault"
	run -1 grep -E "$plain|pinfs|packs|daily-|\.car" <(find "$disks/nas/vault" -printf '%P\n')
}

# vault_works COMMAND...: tests the daily backups to ~/vault/pinfs, which are on. The command mounts ~/vault.
vault_works() {
	wait_for 60 is_saved
	at alice 'echo ~/vault/pinfs >~/pinfs/archive/check'

	stage "daily backups wait while nothing is mounted, and continue afterwards"
	at alice 'fusermount3 -uz ~/vault; echo later | tee ~/expected/photos/later >~/pinfs/files/photos/later; sync ~/pinfs/files/'
	set_day 1
	wait_for 60 at alice 'grep "waiting for the disk" ~/pinfs/archive/daily'
	refused "No such file" at alice 'echo ~/vault/pinfs >~/pinfs/archive/daily'
	refused "No such file" at alice 'echo ~/vault/pinfs >~/pinfs/archive/save'
	prints alice 'ls -A ~/vault' ''
	"$@"
	set_day 1 7200 # A run waits for an hour after a command of the user.
	wait_for 60 is_saved
	is_encrypted

	stage "a new peer restores the files"
	stop alice
	at alice 'fusermount3 -uz ~/vault; rmdir ~/vault; rm -r ~/.ipfs-cluster ~/.ipfs ~/.local/share/pinfs; mkdir ~/vault'
	start_peer
	prints alice 'ls -A ~/pinfs/files/' ''
	"$@"
	at alice 'echo ~/vault/pinfs >~/pinfs/archive/restore; diff -r --no-dereference ~/expected ~/pinfs/files/'
}

@test "daily backups to a mount of gocryptfs are encrypted, wait for the mount, and restore a new peer" {
	type gocryptfs >/dev/null || skip "gocryptfs is not installed"
	# The messages of gocryptfs belong in the log of the test, and not in the syslog of the machine.
	install -m 666 /dev/null "$BATS_FILE_TMPDIR/gocryptfs.log"
	install /dev/stdin "$(home alice)/bin/gocryptfs" <<-EOF
		#!/bin/sh
		exec $(type -P gocryptfs) -nosyslog "\$@" >>"$BATS_FILE_TMPDIR/gocryptfs.log" 2>&1
	EOF
	set_day 0
	start_with_files
	page_open docs/backup.md "Encrypt the copy"
	type_until "password $disks/nas/vault ~/vault"
	local mount=${commands[next]}
	type_rest
	prints alice 'stat -c %a ~/.vault-password' 600
	# A repetition of the recipe must not replace the password.
	refused "cannot overwrite" at alice "${commands[0]}"
	vault_works at alice "$mount"
}

rclone_mount() {
	at alice "rclone mount vault: ~/vault >>~/rclone.log 2>&1 &"
	wait_for 30 grep -F " $(home alice)/vault fuse.rclone " /proc/self/mounts
}

@test "a mount of rclone crypt works in the same way" {
	type rclone >/dev/null || skip "rclone is not installed"
	set_day 0
	start_with_files
	at alice "mkdir $disks/nas/vault ~/vault; rclone config create vault crypt remote=$disks/nas/vault password=secret"
	rclone_mount
	at alice 'mkdir ~/vault/pinfs; echo ~/vault/pinfs >~/pinfs/archive/daily'
	vault_works rclone_mount
}

# --- tar, restic and borg ----------------------------------------------------------------

# command_of PROGRAM: prints the command of the page for that program.
command_of() {
	page_open docs/backup.md "With tar, restic or borg"
	printf '%s\n' "${commands[@]}" | grep -F "&& $1 "
}

# restores PROGRAM NAME EXPECTED: whether files/ or .files/ in the last backup equals that folder of alice.
restores() {
	local -A extract=(
		[tar]="tar -xf $disks/usb/files.tar"
		[restic]="restic -r $disks/usb/restic restore --target . latest"
		[borg]="borg extract $disks/usb/borg::\$(borg list --short --last 1 $disks/usb/borg)"
	)
	at alice "cd \$(mktemp -d); ${extract[$1]}; mkdir -p .\$HOME/pinfs/$2; diff -r --no-dereference ~/$3 .\$HOME/pinfs/$2; cd"
}

# stored: prints the checksums of all backups.
stored() {
	find "$disks/usb" -type f -exec sha256sum {} + | sort
}

@test "tar, restic and borg save the files despite an exclusion of hidden ones, and fail while pinfs is stopped" {
	local program command before
	type restic borg >/dev/null || skip "restic and borgbackup are not installed"
	start_with_files
	at alice 'cp -a ~/expected ~/visible; mkdir ~/nothing; echo hidden | tee ~/{expected,pinfs/files}/{,photos/}.hidden
		sync ~/pinfs/files/'
	at alice "RESTIC_PASSWORD=secret; restic -r $disks/usb/restic init; borg init -e none $disks/usb/borg"
	for program in tar restic borg; do
		stage "$program: as printed"
		command=$(command_of "$program")
		at alice "$command"
		restores "$program" files visible

		stage "$program: without the exclusion"
		command=${command/\{now\}/all} # Borg refuses a second backup within the second of {now}.
		at alice "shopt -s dotglob; ${command/--exclude \'*\'/}"
		restores "$program" files expected

		stage "$program: .files, which earlier manuals recommended"
		command=${command/::all/::dotted} command=${command/files\/\*/.files}
		at alice "${command/--exclude \'*\'/}"
		restores "$program" .files expected
	done

	stage "an exclusion empties the backup of .files"
	command=$(command_of tar)
	at alice "${command/files\/\*/.files}"
	restores tar .files nothing

	stage "pinfs is stopped, and a program has written to the bare mount point"
	stop alice
	at alice 'mkdir -p ~/pinfs/files; echo stray >~/pinfs/files/stray'
	before=$(stored)
	for program in tar restic borg; do
		run -1 at alice "$(command_of "$program")"
	done
	[ "$(stored)" = "$before" ]
}
