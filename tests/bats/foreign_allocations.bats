#!/usr/bin/env bats
# Pins allocated to peers of another cluster, as after restoring a dump from there.
load lib/common

setup_file() {
	journey_begin
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

# lacking N: succeeds if health/problems reports N pins with too few copies.
lacking() {
	grep -F "pins with fewer live copies than replication_factor_min: $1;" "$M/health/problems"
}

# metrics_say METRIC VALUE...: whether the metrics have these values.
metrics_say() {
	local file
	file=$(cat "$M/health/pinfs.prom")
	while [ $# -gt 0 ]; do
		grep -qx "pinfs_$1 $2" <<<"$file" || return 1
		shift 2
	done
}

# queued_here N: whether status/missing has just N pins that this peer has not pinned yet.
queued_here() {
	jq -es --argjson n "$1" 'length == $n and all(.cid and .status == "pin_queued")' "$M/status/missing"
}

@test "pins of missing peers are reported, and peers/repin reallocates them" {
	other=12D3KooWFXzr1PQ6Uyv6DGVs67ZZN8DkRrceemyKFwEsWjswM3cR
	for i in 1 2 3; do
		printf '{"cid":"%s","replication_factor_min":1,"replication_factor_max":1,"allocations":["%s"]}\n' \
			"$(cid_of "gone$i")" "$other"
	done >"$BATS_TEST_TMPDIR/dump"
	import_dump "$BATS_TEST_TMPDIR/dump"
	wait_for 10 lacking 3
	grep -F "$other" "$M/health/problems"
	metrics_say ready 1 problems "$(wc -l <"$M/health/problems")" pins_lacking_copies 3 missing_copies 3
	[ "$(jq -r '"\(.peer) \(.error)"' "$M/status/missing")" = "$other down or unknown; pins allocated to it: 3" ]
	echo 1 >"$M/peers/repin"
	fails lacking 3
	metrics_say pins_lacking_copies 0
	# The missing peer may run ipfs-cluster-service, so its pins leave it when this peer has the content.
	run -0 jq -r '.allocations[0]' "$M"/pins/*.json
	[ "$(sort -u <<<"$output")" = "$(jq -r .id "$M/peers/self")" ]
	wait_for 10 queued_here 3
	[ "$(jq -r 'select(.op == "repin") | .cid' "$M/audit" | wc -l)" -eq 3 ]
}

@test "a removal fails until the pins can be reallocated, and a peer that was never heard is not reported" {
	other=12D3KooWFXzr1PQ6Uyv6DGVs67ZZN8DkRrceemyKFwEsWjswM3cR
	pin=$M/pins/$(cid_of both).json
	printf '{"cid":"%s","name":"photos","replication_factor_min":2,"replication_factor_max":2,"allocations":["%s","%s"]}\n' \
		"$(cid_of both)" "$other" "$(jq -r .id "$M/peers/self")" >"$BATS_TEST_TMPDIR/dump"
	import_dump "$BATS_TEST_TMPDIR/dump"
	run ! bash -c "echo $other >'$M/peers/remove'"
	why_says "1 were not, such as photos: there are not enough live peers"
	jq -es 'any(.name == "photos" and .earlier_version == false)' "$M/status/missing"
	rm "$pin"
	echo "$other" >"$M/peers/remove"
	echo "$other" >"$M/peers/remove"
	fails grep -F 'was removed, but can still change all pins' "$M/health/problems"
}

@test "status/missing shows an import at once, also to a shell that has just found it empty" {
	printf '{"cid":"%s","replication_factor_min":1,"replication_factor_max":1,"allocations":["%s"]}\n' \
		"$(cid_of gone)" 12D3KooWGbmjg3MDUYFosLNPbE1jKkv5fzKHD7wyGDa1P95iKMjF >"$BATS_TEST_TMPDIR/dump"
	for _ in 1 2 3 4 5; do
		rm -f "$M"/pins/*.json
		# shellcheck disable=SC2016 # The inner shell is faster without the traps of bats.
		timeout $((30 * PINFS_SLOW)) bash -ec 'until [ ! -s "$1/status/missing" ]; do :; done
			cp "$2" "$1/state/import"
			[ -s "$1/status/missing" ] && [ -n "$(<"$1/status/missing")" ]' - "$M" "$BATS_TEST_TMPDIR/dump"
	done
}
