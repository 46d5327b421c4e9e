#!/usr/bin/env bats
# A peer that could never store a change of files/ refuses it at once, in the mount and over HTTP.
load lib/common
load lib/http
load lib/ipfs

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
}

setup() {
	skip_without_kubo
	F=$M/files D=$BATS_TEST_TMPDIR
	daemon_fresh
	mkdir "$F/docs"
	echo one >"$F/docs/letter"
	sync "$F/docs"
}

# refuses_new_names REASON: checks the changes that need no existing name.
refuses_new_names() {
	refused "Read-only file system" mkdir "$F/new"
	why_says "$1"
	refused "Read-only file system" touch "$F/new"
	refused "Read-only file system" ln -s letter "$F/new"
	api PUT '/web/files/content?path=new' -d text | grep "$1"
	[ "$(code)" = 403 ]
	api POST '/web/files/folder?path=new' | grep "$1"
	[ "$(code)" = 403 ]
	api POST /add -F file=text | grep "$1"
	[ "$(code)" = 500 ]
	[ ! -s "$M/status/files" ]
}

@test "a follower refuses each change in files/ with: Read-only file system" {
	echo two >"$F/docs/letter"
	sync "$F/docs"
	pinfs_stop "$M"
	CLUSTER_FOLLOWERMODE=true pinfs_start "$M" "$C"
	refused "Read-only file system" touch "$F/docs/.letter.swp"
	refused "Read-only file system" tee -a "$F/docs/letter" </dev/null
	refused "Read-only file system" truncate -s 0 "$F/docs/letter"
	refused "Read-only file system" chmod 600 "$F/docs/letter"
	refused "Read-only file system" ln "$F/docs/letter" "$F/docs/copy"
	refused "Read-only file system" mv "$F/docs" "$F/moved"
	refused "Read-only file system" rm "$F/docs/letter"
	refused "Read-only file system" rm -r "$F/docs~versions"
	refuses_new_names "follower mode"
	sync "$F/docs" "$F/docs/letter"
	[ "$(<"$F/docs/letter")" = two ]
}

@test "files/ refuses changes while the data disk is missing, and writes nothing in its place" {
	wait_for 10 test -s "$C/store-id"
	pinfs_stop "$M"
	mv "$C/lmdb" "$D/disk"
	pinfs_start "$M" "$C"
	refuses_new_names "the pinset of this peer is missing"
	[ ! -e "$C/lmdb/files" ]

	stage "an import ends that"
	pinfs_stop "$M"
	"$PINFS" --export "$D/disk" >"$D/dump"
	pinfs_start "$M" "$C"
	cp "$D/dump" "$M/state/import"
	echo two >>"$F/docs/letter"
	sync "$F/docs"
}

@test "a follower with changes of its own says how to copy them out and discard them, and then follows again" {
	local command
	pinfs_stop "$M"
	timers files_quiet=1h
	pinfs_start "$M" "$C"
	echo mine >>"$F/docs/letter"
	pinfs_kill9 "$M"
	CLUSTER_FOLLOWERMODE=true pinfs_start "$M" "$C"
	wait_for 10 grep '^this peer is a follower, so it cannot store its own changes' "$M/health/problems"
	grep '^docs: not stored yet' "$M/status/files"
	command=$(sed -n 's/^this peer is a follower.*start pinfs: //p' "$M/health/problems")
	cp -a "$F/docs" "$D/saved"
	[ "$(<"$D/saved/letter")" = $'one\nmine' ]
	pinfs_stop "$M"
	eval "$command"
	CLUSTER_FOLLOWERMODE=true pinfs_start "$M" "$C"
	[ "$(<"$F/docs/letter")" = one ]
	[ ! -s "$M/status/files" ]
	fails grep follower "$M/health/problems"
}
