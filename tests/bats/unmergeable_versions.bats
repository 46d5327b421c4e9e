#!/usr/bin/env bats
# Versions of one name in files/ that cannot be merged, on one peer with a real Kubo.
load lib/common
load lib/ipfs

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
}

setup() {
	skip_without_kubo
	F=$M/files
	D=$BATS_TEST_TMPDIR
	daemon_fresh
}

# two_versions NAME: stores a folder in files/, and pins an older one with its name, as another program does.
two_versions() {
	local cid
	mkdir -p "$F/$1" "$D/other"
	echo ours >"$F/$1/text"
	sync "$F/$1"
	echo theirs >"$D/other/text"
	cid=$(ipfs add -r -Q --pin=false "$D/other")
	jq -nc --arg name "$1" '{$name, timestamp: "2020-01-01T00:00:00Z"}' >"$M/pins/$cid.json"
	wait_for 20 grep -F "files/$1 has 2 versions that cannot be merged" "$M/health/problems"
}

# run_advice SCRIPT: runs the command that this sed script takes from health/problems.
run_advice() {
	(cd "$M" && eval "$(sed -n "$1" health/problems)")
}

@test "health/problems has the command that gives one of two versions another name" {
	two_versions "my site"
	run_advice 's/.*under another name: \(.*\); to remove it.*/\1/p'
	wait_for 20 fails grep 'has 2 versions' "$M/health/problems"
	[ "$(cat "$F/my site/text" "$F/my site"-????????/text)" = $'ours\ntheirs' ]
}

@test "health/problems has the command that removes one of two versions" {
	two_versions site
	run_advice 's/.*to remove it: \(rm -r [^ .]*\).*/\1/p'
	wait_for 20 fails grep 'has 2 versions' "$M/health/problems"
	[ "$(ls "$F/") $(cat "$F/site/text")" = "site ours" ]
}

@test "without fuse.merge, health/problems also has the command that turns it on" {
	pinfs_stop "$M"
	config_set "$(cfg)" '.fuse.merge = false'
	pinfs_start "$M" "$(cfg)"
	two_versions site
	run_advice 's/.*and restart its peer: \(.*\); to keep one.*/\1/p'
	jq -e .fuse.merge "$(cfg)/service.json"
	[ "$(stat -c %a "$(cfg)/service.json")" = 600 ]
}

@test "a version names the host that has made it, and status/conflicts is empty without conflicts" {
	echo text >"$F/letter"
	sync "$F/letter"
	[ "$(jq -r '.metadata["pinfs.host"]' "$M/state/export")" = "$(jq -r .cluster.peername "$M/config/service.json")" ]
	[ -z "$(cat "$M/status/conflicts")" ]
}

# pin_older NAME TEXT [FILTER]: pins a folder with this name and text by hand, with a time long ago.
pin_older() {
	mkdir -p "$D/other"
	echo "$2" >"$D/other/text"
	jq -nc --arg name "$1" "{\$name, timestamp: \"2020-01-01T00:00:00Z\"} | ${3:-.}" \
		>"$M/pins/$(ipfs add -r -Q --pin=false "$D/other").json"
}

@test "older pins by hand with the name of an edited one are no problem, but an update of that one is" {
	local origin
	pin_older nightly monday
	pin_older nightly tuesday
	origin=$(cat "$F/nightly~stored")
	echo edited >"$F/nightly/text"
	sync "$F/nightly"
	two_versions witness
	fails grep -F files/nightly "$M/health/problems"

	ORIGIN=$origin pin_older nightly updated '.pin_update = env.ORIGIN'
	wait_for 20 grep -F "files/nightly has 2 versions" "$M/health/problems"
}
