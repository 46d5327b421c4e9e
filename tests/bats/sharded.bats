#!/usr/bin/env bats
# Sharded content of older clusters: a meta-pin, its cluster DAG and the shards.
load lib/common

setup_file() {
	journey_begin
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

setup() {
	meta=$(cid_of meta) dag=$(cid_of dag) shard=$(cid_of shard) other=$(cid_of other)
	cat >"$BATS_TEST_TMPDIR/dump" <<-X
		{"cid":"$meta","name":"big","type":"meta-pin","max_depth":0,"reference":"$dag"}
		{"cid":"$dag","name":"big-clusterDAG","type":"clusterdag-pin","max_depth":0,"reference":"$meta"}
		{"cid":"$shard","name":"big-shard-0","type":"shard-pin","max_depth":1}
		{"cid":"$other","name":"other"}
	X
	import_dump "$BATS_TEST_TMPDIR/dump"
	wait_for 5 eval '[ "$(jq .status.sharded "$M/status/summary")" = 1 ]'
}

@test "a part cannot be removed by itself, and is removed with its meta-pin" {
	refused "Device or resource busy" rm "$M/pins/$shard.json"
	why_says "unpin $meta"
	rm "$M/pins/$meta.json"
	[ "$(ls "$M/pins")" = "$other.json" ]
}

@test "an import that removes a meta-pin removes its parts" {
	grep -v '"meta-pin"' "$BATS_TEST_TMPDIR/dump" >"$BATS_TEST_TMPDIR/without"
	import_dump "$BATS_TEST_TMPDIR/without"
	[ "$(ls "$M/pins")" = "$other.json" ]
}

@test "parts that an import contains as ordinary pins stay pinned" {
	for cid in "$dag" "$shard"; do # as listed by: ipfs pin ls
		echo "$cid recursive"
	done >"$BATS_TEST_TMPDIR/listing"
	import_dump "$BATS_TEST_TMPDIR/listing"
	[ "$(ls "$M/pins")" = "$(printf '%s.json\n' "$dag" "$shard" | sort)" ]
}

@test "a refused edit by mv keeps a meta-pin and its parts" {
	cp -r "$M/pins" "$BATS_TEST_TMPDIR/before"
	jq '.replication_factor_min = 5 | .replication_factor_max = 5' "$M/pins/$meta.json" >"$BATS_TEST_TMPDIR/new"
	refused "No space left on device" mv -f "$BATS_TEST_TMPDIR/new" "$M/pins/$meta.json"
	wait_for 5 diff -r "$BATS_TEST_TMPDIR/before" "$M/pins"
}
