#!/usr/bin/env bats
# ./run --install and --uninstall for an ordinary user. Each test has an empty /run, so that it cannot reach the systemd of
# the machine. The user's instance of systemd is real; loginctl, which needs a booted system, is a script.
# bats file_tags=root
load lib/common
load lib/source

setup() {
	accounts_there || skip "this namespace has no ordinary users"
	home=$(home_of user) source=$BATS_TEST_TMPDIR/source group=/sys/fs/cgroup/pinfs-test.$RANDOM$RANDOM
	chmod a+x "$BATS_TEST_TMPDIR" "${BATS_TEST_TMPDIR%/*}"
	find "$home" -mindepth 1 -maxdepth 1 ! -name tmp -exec rm -rf {} +
	mount -t tmpfs -o mode=755 none /run
	install -d -m 700 -o user /run/user/1000
	source_folder "$source"
	cat >"$BATS_TEST_TMPDIR/bin/loginctl" <<-'END'
		#!/bin/sh
		case $* in
		show-user*) [ -e /run/user/1000/linger ] && echo yes ;;
		*enable-linger*) [ ! -e /run/no-linger ] && touch /run/user/1000/linger ;;
		*disable-linger*) rm /run/user/1000/linger ;;
		esac
	END
	chmod +x "$BATS_TEST_TMPDIR/bin/loginctl"
	export XDG_RUNTIME_DIR=/run/user/1000
	unset XDG_{CONFIG,DATA,CACHE}_HOME DBUS_SESSION_BUS_ADDRESS
	cd /
}

teardown() {
	journey_log
	[ -z "${foreground:-}" ] || stop_pid "$foreground"
	[ -z "${manager:-}" ] || stop_pid "$manager"
	if [ -d "${group:-}" ]; then
		wait_for 10 find "$group" -depth -type d -delete
		umount -l /sys/fs/cgroup
	fi
	[ -z "${group:-}" ] || umount -l /run
}

# boot: starts the user's instance of systemd, as a boot does for a user who lingers.
boot() {
	local -a becoming
	mkdir -p /run/systemd/system
	if [ ! -d "$group" ]; then
		[ -x /lib/systemd/systemd ] || skip "systemd is not installed"
		mount -t cgroup2 none /sys/fs/cgroup || skip "control groups cannot be mounted here"
		mkdir "$group" || skip "no control group can be created here"
		chown -R user "$group"
		as user mkdir -p /run/user/1000/systemd/user/service.d
		install -o user /dev/null "$BATS_FILE_TMPDIR/services.log"
		printf '[Service]\nStandardOutput=append:%s\nStandardError=inherit\n' "$BATS_FILE_TMPDIR/services.log" \
			>/run/user/1000/systemd/user/service.d/log.conf
	fi
	find "$group" -mindepth 1 -depth -type d -delete
	becoming user
	(echo 0 >"$group/cgroup.procs" && exec "${becoming[@]}" /lib/systemd/systemd --user) >>"$BATS_FILE_TMPDIR/systemd.log" 2>&1 3>&- &
	manager=$!
	wait_for 30 as user systemctl --user is-active basic.target
}

# installed: prints all that is in the home folder, except for the data.
installed() {
	find "$home" -mindepth 1 \( -name tmp -o -name '.ipfs*' -o -path '*/share/pinfs' -o -path '*/.config/pinfs' \) -prune -o \
		! -type d -print
}

main_pid() {
	as user systemctl --user show --property=MainPID --value "$1"
}

@test "./run --install starts Kubo and pinfs at boot, also without the source folder, and an uninstall keeps the data" {
	local at="$home/my files" before
	skip_without_kubo
	ln -sf "$peers_bin/ipfs" "$BATS_TEST_TMPDIR/bin/ipfs"
	boot

	stage "the services run, and the user sees the mount"
	run -0 as user "$source/run" --install "$at"
	[[ $output == *"is not in PATH"*"start at boot."*"Your files: $at/files/"* ]]
	[ -e /run/user/1000/linger ]
	as user sh -c "mkdir '$at/files/site' && echo hello >'$at/files/site/index.html'"
	as user timeout $((30 * PINFS_SLOW)) sync "$at/files/site"
	as user grep -F "Manual: pinfs(1)" "$at/README"
	! command -v man >/dev/null || [ "$(PATH=$home/.local/bin:$PATH as user man -w pinfs-tree)" = "$home/.local/share/man/man7/pinfs-tree.7" ]

	stage "the installed command sets the limit"
	as user "$home/.local/bin/pinfs-kubo" limit 70MB
	[ "$(jq -r .Datastore.StorageMax "$home/.ipfs/config")" = 70MB ]

	stage "./run says that the service runs"
	run -75 as user "$source/run"
	[[ $output == *"runs already"*"systemctl --user stop pinfs"* ]]

	stage "a second installation upgrades, and keeps the mount point"
	before=$(main_pid pinfs)
	rm "$source/build-release/docs/man/pinfs.json.5"
	echo "# the upgrade" >>"$source/packages/pinfs-kubo"
	run -0 as user "$source/run" --install
	[ "$(main_pid pinfs)" != "$before" ]
	grep -x "# the upgrade" "$home/.local/bin/pinfs-kubo"
	[ ! -e "$home/.local/share/man/man5/pinfs.json.5" ]
	as user test -e "$at/files/site"

	stage "the next boot needs no source folder"
	rm -r "$source"
	stop_pid "$manager"
	fails mounted "$at"
	boot
	wait_for 60 as user grep hello "$at/files/site/index.html"
	[ "$(main_pid pinfs-kubo)" != 0 ]

	stage "the uninstall stops and removes everything but the data"
	run -0 as user "$home/.local/lib/pinfs/uninstall"
	[[ $output == *"Your data stays:"*"$home/.ipfs-cluster: "*"$home/.ipfs: "* ]]
	fails pgrep -u user 'pinfs|ipfs'
	[ -z "$(installed)" ]
	[ ! -e /run/user/1000/linger ]
	[ -e "$home/.ipfs-cluster/identity.json" ]
	[ -d "$home/.ipfs/blocks" ]
}

@test "the service makes daily backups and remembers them after a boot, and the services of a new peer restore them" {
	local archive="$BATS_TEST_TMPDIR/usb disk"
	skip_without_kubo
	ln -sf "$peers_bin/ipfs" "$BATS_TEST_TMPDIR/bin/ipfs"
	install -d -o user "$archive"
	boot
	as user "$source/run" --install
	as user sh -ec "echo first >~/pinfs/files/note; echo '$archive' >~/pinfs/archive/daily"
	wait_for 60 compgen -G "$archive/*Z.car"

	stage "the machine is restarted"
	stop_pid "$manager"
	boot
	wait_for 60 as user grep -F "$archive" "$home/pinfs/archive/daily"

	stage "the peer and its content are lost"
	as user systemctl --user stop pinfs pinfs-kubo
	rm -r "$home"/{.ipfs-cluster,.ipfs,.local/share/pinfs}
	as user "$home/.local/bin/pinfs" --init
	as user systemctl --user start pinfs
	as user sh -ec "echo '$archive' >~/pinfs/archive/restore; grep -x first ~/pinfs/files/note"
}

@test "./run --install leaves a running ./run alone, and names the commands for what it could not do" {
	local -a becoming
	boot
	touch /run/no-linger
	becoming user
	"${becoming[@]}" "$source/run" </dev/null >"$M.log" 2>&1 3>&- &
	foreground=$!
	wait_for 20 as user test -e "$home/pinfs/pins"
	run -0 as user "$source/run" --install
	[[ $output == *"sudo loginctl enable-linger user"*"pinfs runs already"*"run: systemctl --user start pinfs" ]]
	[ "$(main_pid pinfs)" = 0 ]
	stop_pid "$foreground"
	as user systemctl --user start pinfs
	as user test -e "$home/pinfs/pins"
	as user "$source/run" --uninstall
	[ -z "$(installed)" ]
	[ ! -e "$home/pinfs" ]
}

@test "without systemd, ./run --install installs the files, and replaces or removes none of the user" {
	as user mkdir -p "$home/.local/bin"
	as user touch "$home/.local/bin/pinfs"
	run -1 as user "$source/run" --install
	[[ $output == *"Nothing was installed, because $home/.local/bin/pinfs exists"* ]]
	as user mv "$home/.local/bin/pinfs" "$home/.local/bin/mine"
	[ "$(installed)" = "$home/.local/bin/mine" ]
	run -1 as user "$source/run" --uninstall

	XDG_DATA_HOME=$home/data run -0 as user "$source/run" --install
	[[ $output == *"this system does not run systemd"* ]]
	[ "$(as user "$home/.local/bin/pinfs" --version)" = "$("$PINFS" --version)" ]
	[ -e "$home/data/bash-completion/completions/pinfs" ]
	[ ! -e "$home/.config/systemd" ]
	as user "$source/run" --uninstall
	[ "$(installed)" = "$home/.local/bin/mine" ]
	[ ! -e "$home/data" ]
	[ ! -e "$home/.local/lib" ]
}

@test "./run --install in a clone at the mount point says in one line what deleting that folder would do" {
	local line="is the source folder and the mount point: deleting it while pinfs runs removes all your folders on all machines"
	run -0 as user "$source/run" --install
	[[ $output != *"source folder"* ]]
	source_folder "$home/pinfs"
	run -0 as user "$home/pinfs/run" --install
	[ "$(grep "source folder" <<<"$output")" = "$home/pinfs $line" ]
	ln -s pinfs "$home/link"
	run -0 as user "$home/pinfs/run" --install "$home/link/"
	[ "$(grep "source folder" <<<"$output")" = "$home/pinfs $line" ]
}
