#!/usr/bin/env bats
# Data folders written by earlier versions (tests/stores) open with the same pins.
load lib/common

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

# bats test_tags=root
@test "root can open a folder of an earlier version too" {
	each_store exports_the_same
}

# listing PATH...: prints the paths in files/, their modes, and the times and hashes of files.
listing() {
	local path
	cd "$M/files" || return
	find "$@" | LC_ALL=C sort | while IFS= read -r path; do
		if [ -L "$path" ]; then
			echo "$path -> $(readlink "$path")"
		elif [ -d "$path" ]; then
			stat -c '%n %a' "$path"
		else
			echo "$(stat -c '%n %a %Y' "$path") $(sha256sum <"$path")"
		fi
	done
}

# shows_files FILE: whether files/ and the first version of "site" are as that listing says.
shows_files() {
	diff "$1" <(cd "$M/files" && listing -- * site~versions/2026-12-26T05-59-03Z/)
}

@test "files/ of an earlier version opens with its versions and its unstored changes, which are then stored" {
	skip_without_kubo
	local store=$stores/schema3-8444df97 at=$BATS_FILE_TMPDIR
	zstd -dcq "$store/files.tzst" | tar -C "$at" -xf -
	IPFS_PATH=$at/kubo "$peers_bin/ipfs" config Addresses.API "/ip4/127.0.0.1/tcp/$kubo_port"
	config_local "$at/peer"
	# A peer that has not heard a known member lets nothing expire, whatever the date is.
	config_set "$at/peer" '.consensus.crdt.trusted_peers = ["12D3KooWGr4zVmGwkmBDSKBzKH5SB3NEsDYzAMtg6Lv36YWnkMk4"]'
	kubo_start
	pinfs_start "$M" "$at/peer"
	shows_files "$store/files.listing"
	sync "$M/files/"
	wait_for 20 test ! -s "$M/status/files"
	[ ! -e "$at/peer/lmdb/files/names" ]
	pinfs_stop "$M"
	kubo_rpc repo/gc >"$BATS_TEST_TMPDIR/collected"
	pinfs_start "$M" "$at/peer"
	shows_files "$store/files.listing"
	[ -d "$M/files/gone~versions" ]
}
