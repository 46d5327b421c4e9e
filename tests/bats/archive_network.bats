#!/usr/bin/env bats
# An ordinary user keeps an archive on a network disk: an rclone mount with its defaults, or an sshfs that reconnects.
# shellcheck disable=SC2154 # variables of the library
load lib/common
load lib/archive

setup() {
	skip_without_kubo
	cd "$BATS_TEST_TMPDIR" || return
	disk=$BATS_FILE_TMPDIR/disk$BATS_TEST_NUMBER
	A=$disk/pinfs
	mkdir -p "$disk" server/pinfs
	new_peer
	mkdir "$M/files/photos"
	head -c 4M /dev/urandom | tee large >"$M/files/photos/large"
}

teardown() {
	journey_log
	fusermount3 -uz "$disk" || true
}

# new_peer: starts a peer and a Kubo that have nothing. It detaches all mounts.
new_peer() {
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	[ ! -e "$BATS_FILE_TMPDIR/kubo.pid" ] || kubo_stop
	rm -rf "$BATS_FILE_TMPDIR/kubo"
	kubo_start
	daemon_fresh
}

rclone_mount() {
	rclone mount server "$disk" 3>&- &
	wait_for 30 test -d "$A"
}

# sshfs_mount: lib/dropping_sftp.py says how files in the working folder steer the server.
sshfs_mount() {
	SFTP_CONTROL=$PWD sshfs -f -o "reconnect,ssh_command=$project/tests/bats/lib/dropping_sftp.py" \
		"server:$PWD/server" "$disk" 3>&- &
	wait_for 30 test -d "$A"
}

# finds_no_damage: whether the last command has left no verdict of damage, in its result or on the disk.
finds_no_damage() {
	jq -e '.packs_damaged == 0 and .broken == [] and .missing == []' "$M/archive/result"
	fails compgen -G 'server/pinfs/packs/*.damaged'
}

# rot: changes some bytes of the largest pack on the server.
rot() {
	printf 'bit rot!' | dd of="$(archive_largest_pack server/pinfs)" bs=1 seek=1500000 conv=notrunc status=none
}

@test "an archive on an rclone mount is saved, checked, repaired, pruned and restored" {
	type rclone >/dev/null || skip "rclone is not installed"
	rclone_mount
	archive_do save "$A"
	echo second >"$M/files/photos/note"
	archive_do save "$A"
	archive_do check "$A"
	finds_no_damage

	stage "a held lock stops a prune"
	exec {lock}<"$A/lock"
	flock "$lock"
	refused "Device or resource busy" archive_do prune "$A"
	exec {lock}<&-

	stage "a check finds damage, a save repairs it, and a prune frees the damaged pack"
	rot
	refused "Input/output error" archive_do check "$A"
	compgen -G 'server/pinfs/packs/*.damaged'
	archive_do save "$A"
	rm "$(archive_snapshots "$A" | head -n 1)"
	archive_do prune "$A"
	archive_do check "$A"
	finds_no_damage

	stage "a new peer restores"
	new_peer
	rclone_mount
	archive_do restore "$A"
	cmp large "$M/files/photos/large"
	[ "$(<"$M/files/photos/note")" = second ]
}

@test "a connection of sshfs that drops is no damage, and an intact pack gets its name back" {
	local pack
	type sshfs /usr/lib/openssh/sftp-server >/dev/null || skip "sshfs and openssh-sftp-server are not installed"
	sshfs_mount

	stage "a save that loses its connection fails, and the next one succeeds"
	touch drop
	refused "Input/output error" archive_do save "$A"
	[ -z "$(archive_snapshots server/pinfs)" ]
	archive_do save "$A"

	stage "a check continues after a reconnect"
	touch drop
	archive_do check "$A"
	[ ! -e drop ]
	finds_no_damage

	stage "a check fails without a verdict while the server is offline"
	touch fail
	refused "No such device or address" archive_do check "$A"
	why_says "the disk or its connection has failed"
	finds_no_damage
	rm offline

	stage "a pack that was taken for damaged gets its name back"
	pack=$(archive_largest_pack "$A")
	mv "$pack" "${pack%.car}.damaged"
	archive_do check "$A"
	finds_no_damage

	stage "a restore continues after a reconnect"
	new_peer
	sshfs_mount
	touch drop
	archive_do restore "$A"
	[ ! -e drop ]
	cmp large "$M/files/photos/large"

	stage "lasting damage is found despite a reconnect"
	rot
	touch drop
	refused "Input/output error" archive_do check "$A"
	[ "$(archive_value packs_damaged)" = 1 ]
}
