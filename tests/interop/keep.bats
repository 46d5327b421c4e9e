#!/usr/bin/env bats
# Machines that choose their folders in status/keep, each with a real Kubo. Host 1 is a server, and host 2 a laptop.
# shellcheck disable=SC2154 # The libraries set these variables.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	! have_kubo || kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	host_plug 2
	peers_remove 1 2
}

# start_both [FILTER]: starts the server, and the laptop with that filter for its configuration.
start_both() {
	ours_init 1 "$connect_soon"
	ours_init 2 "$connect_soon | ${1:-.}"
	peers_know 2 1
	ours_start 1
	ours_start 2
	wait_for 60 are_connected 1 2
	wait_for 30 grep -qx 1 "$(mnt 2)/health/ready"
}

# choose N CHOICE NAME
choose() {
	echo "$2 $3" >"$(mnt "$1")/status/keep"
}

# has_copies N COPIES NAME: whether status/copies of host N says so.
has_copies() {
	grep "^$2 .* $3\$" "$(mnt "$1")/status/copies"
}

# share_photos: gives both hosts two versions of photos, and sets $versions to their CIDs.
share_photos() {
	local text
	versions=()
	for text in old new; do
		share photos "film:$text $BATS_TEST_NUMBER"
		versions+=("$(present 1 photos .cid)")
	done
}

# has_photos COUNT N: whether the Kubo of host N has all blocks of that many of the $versions.
has_photos() {
	local cid count=0
	for cid in "${versions[@]}"; do
		! ipfs_on "$2" --offline cat "$cid/film" || count=$((count + 1))
	done
	[ "$count" = "$1" ]
}

# frees_photos: follows the manual to get the space back on the laptop.
frees_photos() {
	wait_for 90 test ! -s "$(mnt 2)/status/files"
	echo 1 >"$(mnt 2)/ipfs/gc"
	wait_for 20 has_photos 0 2
	has_photos 2 1
}

@test "no frees all versions of a folder, which stays readable and writable" {
	start_both
	share_photos
	cp "$(mnt 1)/state/export" "$BATS_TEST_TMPDIR/dump"
	choose 2 no photos
	frees_photos
	wait_for 20 has_copies 1 1/1 photos
	has_copies 2 1/1 photos
	refused "No space left" choose 1 no photos
	change 2 photos note:laptop
	wait_for 20 grep -x laptop "$(files 1)/photos/note"

	stage "an import leaves the choice, and auto ends it"
	cp "$BATS_TEST_TMPDIR/dump" "$(mnt 2)/state/import"
	[ "$(<"$(mnt 2)/status/keep")" = 'no photos' ]
	choose 2 auto photos
	wait_for 30 has_copies 1 2/2 photos
}

# is_allocated_to_all CID: pins the content as "report" in one to three copies, and says whether three hosts get it.
is_allocated_to_all() {
	echo '{"name":"report","replication_factor_min":1,"replication_factor_max":3}' >"$(mnt 1)/pins/$1.json"
	jq -e '.allocations | length == 3' "$(mnt 1)/pins/$1.json" || ! rm "$(mnt 1)/pins/$1.json"
}

# bats test_tags=extended
@test "a machine gives its copy away without waiting for a follower with no" {
	local n cid trust
	[ -e "$BATS_FILE_TMPDIR/kubo3" ] || kubo_hosts 3
	for n in 1 2 3; do
		ours_init "$n" "$connect_soon"
	done
	trust=".consensus.crdt.trusted_peers = [\"$(peer_id 1)\", \"$(peer_id 2)\"]"
	config_set "$(cfg 3)" '.cluster.follower_mode = true'
	peers_know 2 1
	peers_know 3 1 2
	for n in 1 2 3; do
		config_set "$(cfg "$n")" "$trust"
		ours_start "$n"
	done
	choose 3 no report
	cid=$(echo report | ipfs_on 1 add -Q --pin=false)
	wait_for 60 is_allocated_to_all "$cid"
	for n in 1 2; do
		wait_for 60 status_is "$cid" pinned "$(mnt "$n")"
	done
	wait_for 20 status_is "$cid" remote "$(mnt 3)"
	choose 1 no report
	wait_for 30 jq -e ".allocations | length == 2 and index(\"$(peer_id 3)\")" "$(mnt 1)/pins/$cid.json"
	wait_for 30 fails ipfs_on 1 pin ls --type=recursive "$cid"
}

@test "an offline machine says that a folder needs a machine that keeps it" {
	local waits='the changes wait here for a machine that keeps the folder'
	start_both
	choose 2 no photos
	change 1 photos film:unread
	echo 1 photos >"$(mnt 1)/status/copies"
	wait_for 30 has_copies 2 1/1 photos
	rest 2 web/machines | jq -e '.single.count == 0 and .given_up.names == ["photos"]'
	change 2 photos note:home
	host_unplug 2
	echo trip >"$(files 2)/photos/diary"
	wait_for 60 grep "^photos: stored, .*; $waits" "$(mnt 2)/status/files"
	refused "timed out" cat "$(files 2)/photos/film"
	grep 'too slow. This machine does not keep photos, and needs a connection' "$(mnt 2)/why"
	grep "^photos: .*$waits" "$(mnt 2)/status/files"
	host_plug 2
	wait_for 60 grep -x trip "$(files 1)/photos/diary"
}

@test "yes lets a machine with fuse.on_demand work on a folder offline" {
	start_both '.fuse.on_demand = true'
	change 1 docs letter:home
	wait_for 20 has_copies 2 1/1 docs
	choose 2 yes docs
	wait_for 30 test ! -s "$(mnt 2)/status/files"
	host_unplug 2
	holds "$(files 2)/docs" letter:home
	change 2 docs diary:trip
	change 1 docs list:home
	host_plug 2
	becomes docs letter:home diary:trip list:home
	wait_for 30 has_copies 1 2/2 docs
	rest 1 web/machines | jq -e '.single.count == 0 and all(.machines[]; .wanted == 1 and .lacking.count == 0)'
}

@test "the last copies stay if all machines give up a folder while they are apart" {
	local n
	start_both
	share_photos
	host_unplug 2
	choose 1 no photos
	choose 2 no photos
	host_plug 2
	for n in 1 2; do
		wait_for 60 grep "no machine is meant to keep files/photos" "$(mnt "$n")/health/problems"
		grep '^photos: ' "$(mnt "$n")/status/files"
		echo 1 >"$(mnt "$n")/ipfs/gc"
		ipfs_on "$n" repo gc
		has_photos 2 "$n"
	done
	choose 1 auto photos
	frees_photos
	fails reports 2 photos
}
