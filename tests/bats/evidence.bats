#!/usr/bin/env bats
# What makes a copy damaged, and what only fails its check: pinfs(1), DURABILITY. Each test has a new Kubo, which may
# have any version from 0.29 on.
# shellcheck disable=SC2154 # what common.bash sets
load lib/common
load lib/ipfs

setup_file() {
	journey_begin
	timers heal=1s disk_check=1s
}

setup() {
	skip_without_kubo
	R=$BATS_FILE_TMPDIR/kubo
	FILE=$BATS_FILE_TMPDIR/mirror/file
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	kubo_stop
	rm -rf "$R" "${C:?}"
	kubo_init
	pinfs_init "$C"
	mkdir -p "${FILE%/*}"
	printf intact >"$FILE"
	block=$(cid_of intact)
}

# start FILTER: changes Kubo's configuration, and starts Kubo and the peer.
start() {
	kubo_config "$1"
	kubo_start
	pinfs_start "$M" "$C"
}

# without_flatfs: moves the blocks of the new repository to LevelDB, so that pinfs can read them only by RPC.
without_flatfs() {
	kubo_config '.Datastore.Spec = {type: "levelds", path: "all", compression: "none"}'
	echo '{"path":"all","type":"levelds"}' >"$R/datastore_spec"
}

allow_healing() {
	config_set "$C" '.ipfs_connector.ipfshttp.heal_with_repo_verify = true'
}

# pin CID: pins it as files/mirror, and sets $cid.
pin() {
	cid=$1
	echo '{"name":"mirror"}' >"$M/pins/$cid.json"
	wait_for 20 status_is "$cid" pinned
}

pin_mirror() {
	pin "$(ipfs add -rQ --raw-leaves "$@" "${FILE%/*}")"
}

scrub() {
	echo fast >"$M/ipfs/scrub"
	wait_for 30 jq -e '.running | not' "$M/ipfs/scrub"
}

break_block() {
	printf broken >"$(grep -rlx intact "$R/blocks")"
}

is_listed() {
	wait_for 20 grep -x "$cid $block file" "$M/status/damaged"
}

kubo_lacks_block() {
	[[ $(ipfs block stat "$block" 2>&1) == *"not found locally"* ]]
}

# follow_advice: runs the command that the report of damaged blocks has.
follow_advice() {
	local command
	command=$(jq -er '.[] | select(.kind == "blocks_damaged") | .remedies[].command // empty' "$M/health/problems.json")
	# An offline Kubo cannot fetch.
	(cd "$M" && PATH=$peers_bin:$PATH sh -c "${command/--heal/--drop}") || true
	kubo_lacks_block
}

is_healed() {
	wait_for 30 status_is "$cid" pinned
	wait_for 10 fails grep . "$M/status/damaged" "$M/health/problems"
}

@test "a check that Kubo refuses is a problem of the scrub, and the pin stays pinned" {
	without_flatfs
	ipfs add -Q --raw-leaves "$FILE"
	config_set "$C" '.ipfs_connector.ipfshttp.auth_secret = "bearer:test"'
	kubo_config '.API.Authorizations.cluster = {AuthSecret: "bearer:test", AllowedPaths: (["id", "pin", "repo"] | map("/api/v0/" + .))}'
	echo 'header = "Authorization: Bearer test"' >"$BATS_TEST_TMPDIR/.curlrc"
	CURL_HOME=$BATS_TEST_TMPDIR start .
	pin "$block"
	scrub
	jq -e '.pins == 0 and .unchecked == 1 and .damaged == 0 and .ended == "" and (.error | test("403"))' "$M/ipfs/scrub"
	jq -e 'map(.kind) == ["scrub_failed"]' "$M/health/problems.json"
	status_is "$cid" pinned
}

@test "a changed file of --nocopy is listed, and heals with its former content or by the advised command" {
	start '.Experimental.FilestoreEnabled = true'
	pin_mirror --nocopy
	printf broken >"$FILE"
	refused "Input/output error" cat "$M/files/mirror/file"
	is_listed
	grep 'Kubo says: .*mirror/file' "$M/health/problems"
	printf intact >"$FILE"
	is_healed

	rm "$FILE"
	scrub
	is_listed
	follow_advice
	kubo_add intact
	is_healed
}

@test "with heal_with_repo_verify, Kubo forgets a changed file of --nocopy, which stays as it is" {
	allow_healing
	start '.Experimental.FilestoreEnabled = true'
	pin_mirror --nocopy
	printf broken >"$FILE"
	scrub
	wait_for 20 kubo_lacks_block
	kubo_add intact
	is_healed
	[ "$(<"$FILE")" = broken ]
}

@test "a wrong block is healed although HashOnRead hides its bytes" {
	allow_healing
	start '.Datastore.HashOnRead = true'
	pin_mirror
	break_block
	scrub
	is_listed
	wait_for 20 kubo_lacks_block
	kubo_add intact
	is_healed
}

@test "the advised repair of a wrong block exists in this version of Kubo" {
	start .
	pin_mirror
	is_healed
	break_block
	scrub
	is_listed
	follow_advice
	kubo_add intact
	is_healed
}

@test "a block that only Kubo can decode is no damage, and the blocks below it are checked" {
	start .
	kubo_add intact
	# This is a list of indefinite length with one link.
	cid=$(basenc -d --base16 <<<"9FD82A58250001551220$(sha256sum <"$FILE" | cut -c -64 | tr a-f A-F)FF" |
		ipfs block put --cid-codec dag-cbor)
	ipfs refs "$cid" || skip "this Kubo rejects such a list too, as 0.43 does"
	pin "$cid"
	scrub
	jq -e '.pins == 1 and .unchecked == 0 and .damaged == 0' "$M/ipfs/scrub"
	break_block
	scrub
	wait_for 20 grep "^$cid $block" "$M/status/damaged"
}
