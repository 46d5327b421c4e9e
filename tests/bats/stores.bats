#!/usr/bin/env bats
# Data folders written by earlier versions (tests/stores) open with the same pins.
load lib/common
load lib/ipfs
load lib/listing

stores=$project/tests/stores

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

# each_store CMD...: runs CMD for each version, with its dump in $export and its folder in $C.
each_store() {
	local archive
	for archive in "$stores"/schema*/*.tar.zst; do
		export=${archive%.tar.zst}.export.json
		[[ $archive != *raft* ]] || has_raft || continue
		rm -rf "${C:?}"
		mkdir "$C"
		zstd -dcq "$archive" | tar -C "$C" --strip-components=1 -xf -
		config_local "$C"
		echo "${archive#"$stores"/}:"
		"$@" # not in a condition, where bash would go on after an error in it
	done
}

exports_the_same() {
	pinfs_start "$M" "$C" "$@"
	wait_for 20 pins_same "$export" # raft chooses a leader first
	pinfs_stop "$M"
}

@test "a folder of an earlier version exports the same bytes, also after a restart" {
	twice() {
		exports_the_same
		exports_the_same
	}
	each_store twice
}

@test "a folder of an earlier version accepts a new pin and keeps the others" {
	one_more() {
		local new
		new=$(cid_of "one more")
		pinfs_start "$M" "$C"
		wait_for 20 touch "$M/pins/$new.json"
		cmp "$export" <(grep -vF "$new" "$M/state/export")
		pinfs_stop "$M"
		pinfs_start "$M" "$C"
		[ -s "$M/pins/$new.json" ]
		cmp "$export" <(grep -vF "$new" "$M/state/export")
		rm "$M/pins/$new.json"
		pins_same "$export"
		pinfs_stop "$M"
	}
	each_store one_more
}

@test "a folder of an earlier version can be read with -o offline,ro, which does not change its pins" {
	read_only() {
		exports_the_same -o offline,ro
		exports_the_same
	}
	each_store read_only
}

@test "the backups of an earlier version can be read" {
	kept() {
		pinfs_start "$M" "$C" -o offline
		cmp "$export" "$M/backups/kept.json"
		pinfs_stop "$M"
	}
	each_store kept
}

# bats test_tags=root,extended
@test "root can open a folder of an earlier version too" {
	each_store exports_the_same
}

# unpack_files [RELEASE]: starts the Kubo of the folder with files/ of that release, by default 8444df97, and puts its
# peer at $peer.
unpack_files() {
	skip_without_kubo
	local at=$BATS_FILE_TMPDIR
	store=$stores/schema3-${1:-8444df97} peer=$at/peer
	kubo_stop
	rm -rf "$at/kubo" "$peer"
	zstd -dcq "$store/files.tzst" | tar -C "$at" -xf -
	ipfs config Addresses.API "/ip4/127.0.0.1/tcp/$kubo_port"
	config_local "$peer"
	# A peer that has not heard a known member lets nothing expire, whatever the date is.
	config_set "$peer" '.consensus.crdt.trusted_peers = ["12D3KooWGr4zVmGwkmBDSKBzKH5SB3NEsDYzAMtg6Lv36YWnkMk4"]'
	kubo_start
}

# stores_converted: checks that files/ has the unstored changes of the release, and stores them.
stores_converted() {
	shows_files "$store/files.listing"
	sync "$M/files/"
	wait_for 20 test ! -s "$M/status/files"
	[ ! -e "$peer/lmdb/files/names" ]
}

@test "files/ of an earlier version opens with its versions and its unstored changes, which are then stored" {
	local release
	for release in 8444df97 87ba3579 d61bf9fc 32364e88 9f3f00cb c70519e6; do
		stage "release $release"
		unpack_files "$release"
		pinfs_start "$M" "$peer"
		stores_converted
		pinfs_stop "$M"
		kubo_rpc repo/gc >"$BATS_TEST_TMPDIR/collected"
		pinfs_start "$M" "$peer"
		shows_files "$store/files.listing"
		[ -d "$M/files/gone~versions" ]
		pinfs_stop "$M"
	done
}

# start_killed_at CALL PATH N: starts the peer, and kills it before its Nth such system call on lmdb/files/PATH.
start_killed_at() {
	mkdir -p "$M"
	run -137 timeout $((20 * PINFS_SLOW)) strace -f -o "$BATS_TEST_TMPDIR/calls" -P "$peer/lmdb/files/$2" \
		-e "trace=/^$1" -e "inject=/^$1:signal=KILL:when=$3" "$PINFS" -f -o "config=$peer" "$M" 3>&-
	detach_all
}

# pin_names: prints the CID and the name of each pin, and whether it is an earlier version.
pin_names() {
	jq -c '[.cid, .name, .metadata.replaced != null]' "$M/state/export" | sort
}

# bats test_tags=root
@test "unstored changes of an earlier version are converted also if the first start is interrupted" {
	local log=log/00000001 expected point
	# A traced fusermount3 is not setuid, so this test needs root.
	unpack_files
	cp -a "$peer" "$BATS_TEST_TMPDIR/peer"
	pinfs_start "$M" "$peer"
	stores_converted
	expected=$(pin_names)
	for point in "pwrite $log.records 2" "pwrite $log.data 2" "fdatasync $log.records 3" "rename names/site 1" \
		"fsync names 1" "fsync names 5" "(unlink|rmdir) tmp/now/index.html 1"; do
		stage "the peer is killed at $point"
		pinfs_stop "$M"
		rm -r "$peer"
		cp -a "$BATS_TEST_TMPDIR/peer" "$peer"
		# shellcheck disable=SC2086 # three arguments
		start_killed_at $point
		if [ "$point" = "rename names/site 1" ]; then
			stage "the next start is killed while it discards the first conversion"
			start_killed_at pwrite "$log.records" 4
		fi
		pinfs_start "$M" "$peer"
		stores_converted
		[ "$(pin_names)" = "$expected" ]
	done
}

@test "an import keeps a folder that an earlier version has stored without metadata" {
	unpack_files
	pinfs_start "$M" "$peer"
	stores_converted
	jq -c 'select(.name != "photos")' "$M/state/export" >"$BATS_TEST_TMPDIR/dump"
	cp "$BATS_TEST_TMPDIR/dump" "$M/state/import"
	wait_for 20 test ! -e "$M/files/photos"
	jq -se 'any(.name == "photos" and .metadata.replaced)' "$M/state/export"
	cat "$M"/files/photos~versions/*/p.jpg >/dev/null
}

@test "unstored changes of an earlier version that cannot be converted stay, and health/problems names them" {
	[ "$(id -u)" -ne 0 ] || skip "root can read any file"
	unpack_files
	local page=$peer/lmdb/files/names/site/now/index.html
	chmod 0 "$page"
	pinfs_start "$M" "$peer"
	wait_for 20 grep 'files/site lacks the changes .* cannot be converted (Permission denied)' "$M/health/problems"
	[ -e "$M/files/site/removed" ]
	[ -e "$M/files/new/n" ]
	pinfs_stop "$M"
	chmod 644 "$page"
	pinfs_start "$M" "$peer"
	stores_converted
}

# leave_copy NAME CID: writes the changes that 8444df97 leaves after it has made this pin a folder with the file "old".
leave_copy() {
	local copy=$C/lmdb/files/names/$1 base
	mkdir -p "$copy/now"
	echo "$1" >"$copy/now/old"
	base=$({ printf '\0' && tr '[:lower:]' '[:upper:]' <<<"${2#b}======" | base32 -d; } | base64 -w 0)
	ln -s "=$base" "$copy/base"
}

@test "after a return to an earlier version, its unstored changes get another name only if the log has some too" {
	unpack_files
	local stored unstored
	C=$peer
	timers files_quiet=1h
	pinfs_start "$M" "$C"
	mkdir "$M/files/"{stored,unstored}
	stored=$(cat "$M/files/stored~stored") unstored=$(cat "$M/files/unstored~stored")
	touch "$M/files/stored/swap" # the log keeps only the new time of the folder
	rm "$M/files/stored/swap"
	sync "$M/files/"
	echo new >>"$M/files/unstored/new" # A draft would stay unfinished if the kill overtook its close.
	pinfs_kill9 "$M"
	leave_copy stored "$stored"
	leave_copy unstored "$unstored"
	pinfs_start "$M" "$C"
	sync "$M/files/"
	[ "$(cd "$M/files" && echo *stored/*)" = "converted-1-unstored/old stored/old unstored/new" ]
}
