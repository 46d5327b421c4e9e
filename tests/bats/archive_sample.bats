#!/usr/bin/env bats
# The archive of tests/stores/archive1 can be restored, whatever the date is.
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
