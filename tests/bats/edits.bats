#!/usr/bin/env bats
# Edits of pins as a script makes them on one machine. tests/interop/edits.bats compares each way to write an option
# with a model.
# shellcheck disable=SC2154 # The libraries set these variables.
# bats file_tags=asan
load lib/common

setup() {
	D=$BATS_TEST_TMPDIR
	daemon_fresh
	dump_lines 3 | cids >"$D/cids"
	sed 's/.*/+& {"name":"my site","metadata":{"owner":"sales"}}/' "$D/cids" >"$D/pins"
	cp "$D/pins" "$M/batch"
	cd "$M" || return
}

# to_batch SED_SCRIPT <LINES: writes the changed lines as one batch, and fails if that is refused.
to_batch() {
	sed "$1" >"$D/batch"
	cp "$D/batch" "$M/batch"
}

# all_have FILTER: whether the three pins have kept their name and label, and the filter is true for each.
all_have() {
	jq -se "length == 3 and all(.name == \"my site\" and .metadata.owner == \"sales\" and ($1))" "$M/state/export"
}

@test "batch takes what ls, find and grep -l print for pins" {
	local lister round=0
	for lister in 'ls pins' 'ls pins/*' 'ls "by-name/my site"' 'find pins -type f' "find $M/pins -name '*.json'" \
		'find by-name -name "*.json"' 'grep -l sales pins/*' 'grep -rl sales ./pins'; do
		round=$((round + 1))
		bash -c "$lister" | to_batch "s/\$/ {\"metadata\":{\"round\":\"$round\"}}/"
		all_have ".metadata.round == \"$round\""
	done
	grep -l sales pins/* | to_batch 's/^/-/'
	pins_are 0
}

@test "an edit of an absent pin changes nothing, and the line that the message shows skips it" {
	local edit='s/$/ {"expire_at":"2100-01-01T00:00:00Z"}/'
	cp state/export "$D/before"
	cid_of absent >>"$D/cids"
	refused "No such file or directory" to_batch "$edit" <"$D/cids"
	why_says "write =CID {options}"
	pins_same "$D/before"
	to_batch "$edit; s/^/=/" <"$D/cids"
	all_have '.expire_at[:4] == "2100"'
}

@test "the edit in the README of the mount changes only the expiry" {
	local cid
	while read -r cid; do
		bash -ec "$(sed -n "s/^  change one option *//p" README | sed "s/CID/$cid/")"
	done <"$D/cids"
	all_have '((.expire_at | fromdate) - now) / 86400 | round == 90'
}

@test "the changes of one batch have the same time in audit, by which an edit is undone" {
	local time
	to_batch 's/$/ {"metadata":{"plan":"pro"}}/' <"$D/cids"
	cp state/export "$D/before"
	to_batch 's/$/ {"expire_in":"1d","metadata":{"plan":null}}/' <"$D/cids"
	time=$(tail -n 1 audit | jq -r .time)
	jq -c "select(.time == \"$time\").before" audit | to_batch ''
	pins_same "$D/before"
}
