#!/usr/bin/env bats
# An import that sets a folder of files/ back marks its pin, so that no merge undoes the import. The pins are
# made by hand, so no Kubo is needed.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/raft

setup_file() {
	journey_begin
	for n in 1 2 3 4 5; do
		host_add "$n"
	done
}

setup() {
	D=$BATS_TEST_TMPDIR
}

# cid_of_version NUMBER: prints the CID that contains this digit.
cid_of_version() {
	printf '\x01\x55\x00\x01%s' "$1" | base32 | tr -d = | tr '[:upper:]' '[:lower:]' | sed 's/^/b/'
}

# version NUMBER NAME: prints a stamped pin whose only actor, 4, has this number.
version() {
	local stamp="\\x04\\x08\\x0$1\\x10\\x04" vector
	vector=$(printf %b "\\x0a\\x05\\x01\\x55\\x00\\x01$1\\x12\\x0${#2}$2" \
		"\\x1a$stamp\\x22$stamp\\x2a$stamp\\x32$stamp" | base64 -w 0)
	jq -nc --arg cid "$(cid_of_version "$1")" --arg name "$2" --arg vector "$vector" \
		'{$cid, $name, metadata: {"pinfs.cid": $cid, "pinfs.version": $vector}}'
}

# has_seen N VERSION NUMBER: whether the pin of VERSION on host N has seen this number of the actor. The
# length of that entry depends on its optional fields.
has_seen() {
	jq -r '.metadata["pinfs.version"]' "$(mnt "$1")/pins/$(cid_of_version "$2").json" | base64 -d |
		od -An -v -tx1 -w4096 | grep -E "1a .. 08 0$3 10 04"
}

# restore N: host N gets version 2, which was renamed, and then a dump with version 1.
restore() {
	local m
	m=$(mnt "$1")
	version 2 www >"$D/new"
	version 1 site >"$D/old"
	import_dump "$D/new" "$m"
	has_seen "$1" 2 2
	import_dump "$D/old" "$m"
	has_seen "$1" 1 2
	jq -e '.warning == null' "$m/state/import.result"
	cp "$m/state/export" "$D/restored"
}

@test "all members in crdt mode get the mark of a restore, and a second import changes nothing" {
	ours_init 1
	ours_init 2
	peers_know 2 1
	ours_start 1
	ours_start 2
	wait_for 30 grep -x 1 "$(mnt 2)/health/ready"
	wait_for 30 test -e "$(mnt 1)/peers/$(peer_id 2).json"
	wait_for 30 grep -x 1 "$(mnt 1)/health/ready"
	restore 1
	wait_for 30 pins_same "$D/restored" "$(mnt 2)"
	import_dump "$D/restored" "$(mnt 2)"
	pins_same "$D/restored" "$(mnt 2)"
	import_dump "$D/old" "$(mnt 2)"
	diff <(jq .metadata "$D/restored") <(jq .metadata "$(mnt 2)/state/export")
}

@test "all members in raft mode get the mark of a restore, and a second import changes nothing" {
	skip_without_raft
	raft_cluster 3 4
	restore 4
	wait_for 30 pins_same "$D/restored" "$(mnt 3)"
	import_dump "$D/old" "$(mnt 3)"
	diff <(jq .metadata "$D/restored") <(jq .metadata "$(mnt 3)/state/export")
}

@test "an offline peer marks a restore too" {
	skip_without_raft
	raft_cluster 5
	pinfs_stop "$(mnt 5)"
	ours_start 5 -o offline
	restore 5
}
