#!/usr/bin/env bats
# The archives in tests/stores can be restored, whatever the date is.
# bats file_tags=asan
load lib/common
load lib/archive
load lib/ipfs
load lib/listing

sample=$project/tests/stores/archive1
complete=2027-01-01T04-02-37Z.car
incomplete=2027-01-01T04-02-34Z.incomplete.car
unnamed=QmX1iqyS38ciCMbAgq3YAZZMY4SkXDY48s47SF77V8o9az

setup() {
	skip_without_kubo
	rm -rf "$BATS_FILE_TMPDIR/kubo"
	A=$BATS_TEST_TMPDIR/archive
	cp -r "$sample/archive" "$A"
	kubo_start
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	kubo_stop
}

# cid_named NAME: prints the CID of that pin of the sample.
cid_named() {
	grep "\"name\":\"$1\"" "$sample/export.json" | cids
}

# lasting_options DUMP: prints what a restore keeps of each pin at any date.
lasting_options() {
	jq -c '[.cid, .name, .mode, .metadata.owner, .metadata.replaced != null]' "$1" | sort
}

# kubo_keeps_content: checks the pins that are no folders, after a garbage collection.
kubo_keeps_content() {
	kubo_rpc repo/gc >"$BATS_TEST_TMPDIR/collected"
	[ "$(kubo_rpc "cat?arg=$unnamed")" = "$(seq 500)" ]
	[ "$(kubo_rpc "cat?arg=$(cid_named cbor)/child")" = "below dag-cbor" ]
	[ "$(kubo_rpc "cat?arg=$(cid_named json)/child")" = "below dag-json" ]
	[ "$(kubo_rpc "cat?arg=$(cid_named blake3)")" = blake3 ]
	[ "$(kubo_rpc "cat?arg=$(cid_of 'small 20')")" = "small 20" ]
	kubo_has "$(cid_named direct)"
}

@test "an archive of the format 1 is restored with its CIDs, options, content and earlier versions" {
	rm -rf "$C"
	pinfs_init "$C"
	pinfs_start "$M" "$C"
	archive_do restore "$A"
	cmp "$sample/export.json" "$M/archive/dump"
	diff <(lasting_options "$sample/export.json") <(lasting_options "$M/state/export")
	kubo_keeps_content
	diff "$sample/files.listing" <(cd "$M/files" && listing notes)
	[ "$(cat "$M/files/notes~versions"/*/plan.txt)" = $'first\nsecond' ]
	[ "$(cat "$M/files/inline")" = hello ]

	stage "its incomplete snapshot names the pin that it lacks"
	refused "Input/output error" archive_do restore "$A/$incomplete"
	[ "$(jq -c '[.missing[].name]' "$M/archive/result")" = '["nowhere"]' ]
}

@test "an archive of the format 1 opens with sha256sum and Kubo alone" {
	local pack root
	for pack in "$A"/packs/*; do
		[ "$(sha256sum <"$pack")" = "$(basename "$pack" .car)  -" ]
	done
	root=$(ipfs dag import "$A"/packs/*.car "$A/$complete" | cut -f 2)
	kubo_keeps_content
	kubo_rpc "cat?arg=$root/pins.json" | cmp - "$sample/export.json"
	[ "$(kubo_rpc "cat?arg=$root/info.json" | jq -c '[.format, .pins, .missing]')" = '[1,29,[]]' ]
}

# block_listing CID MODE: prints the number of blocks of that pin, and the hash of their bytes in the order of their CIDs.
block_listing() {
	local -a urls
	mapfile -t urls < <({
		echo "$1"
		[ "$2" = direct ] || kubo_rpc "refs?arg=$1&recursive=true" | cut -d '"' -f 4
	} | LC_ALL=C sort -u | sed "s,^,http://127.0.0.1:$kubo_port/api/v0/block/get?arg=,")
	echo "$1 blocks=${#urls[@]} $(curl -sf -m $((20 * PINFS_SLOW)) -X POST "${urls[@]}" | sha256sum)"
}

# restored_listing: prints the pins, their blocks and the folder "site" in the form of archive.listing. It leaves out
# the expiry and pinfs.dated of an earlier version, which depend on the date of the restore.
restored_listing() {
	local cid mode
	jq -cS '{cid, expire_at, max_depth, metadata: (.metadata // {}), mode, name, replication_factor_max,
		replication_factor_min} | if .metadata.replaced then del(.expire_at, .metadata."pinfs.dated") else . end' \
		"$M/state/export" | LC_ALL=C sort
	jq -r '"\(.cid) \(.mode)"' "$M/state/export" | LC_ALL=C sort | while read -r cid mode; do
		block_listing "$cid" "$mode"
	done
	(cd "$M/files" && listing site site~versions/*/)
}

# restores_its_listing COMMIT
restores_its_listing() {
	local snapshot store=$project/tests/stores/schema3-$1 restored=$BATS_TEST_TMPDIR/restored
	rm -r "$A"
	cp -r "$store/archive" "$A"
	for snapshot in "$A"/*.car; do
		stage "a new peer with an empty Kubo restores ${snapshot##*/}"
		[ -d "$BATS_FILE_TMPDIR/kubo" ] || kubo_start
		daemon_fresh
		archive_do check "$A"
		archive_do restore "$snapshot"
		kubo_rpc repo/gc >"$BATS_TEST_TMPDIR/collected"
		restored_listing | sed "s/^/${snapshot##*/} /" >>"$restored"
		pinfs_stop "$M"
		kubo_stop
		rm -r "$BATS_FILE_TMPDIR/kubo"
	done
	diff "$store/archive.listing" "$restored"
	diff -r "$store/archive" "$A"
}

@test "the archive of release 32364e88 passes a check, and each snapshot restores exactly its listing" {
	restores_its_listing 32364e88
}

@test "the archive of release 9f3f00cb passes a check, and each snapshot restores exactly its listing" {
	restores_its_listing 9f3f00cb
}

@test "the archive of release c70519e6 passes a check, and each snapshot restores exactly its listing" {
	restores_its_listing c70519e6
}
