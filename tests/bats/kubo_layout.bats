#!/usr/bin/env bats
# "The layout of a new repository" in docs/kubo.md. ./test kubo runs this file with each supported version of Kubo.
# PINFS_POWER_ROUNDS sets the number of power failures.
load lib/common

setup() {
	skip_without_kubo
	export HOME=$BATS_TEST_TMPDIR/home
	export IPFS_PATH=$HOME/.ipfs
	log=$BATS_TEST_TMPDIR/log calls=$BATS_TEST_TMPDIR/calls mount=$HOME/pinfs supervisor=
	script=$project/packages/pinfs-kubo
	mkdir -p "$HOME/bin"
	use_kubo "$peers_bin/ipfs"
	ln -s "$PINFS" "$HOME/bin/pinfs"
	PATH=$HOME/bin:$PATH
}

teardown() {
	journey_log
	cat "$log" 2>/dev/null || true
	[ -z "$supervisor" ] || stop_pid "$supervisor"
	detach_all
}

# use_kubo PROGRAM [CODE]: makes this the command ipfs. The code for sh runs before it, and may change its arguments.
use_kubo() {
	printf '#!/bin/sh\n%s\nexec "%s" "$@"\n' "${2:-}" "$1" >"$HOME/bin/ipfs"
	chmod +x "$HOME/bin/ipfs"
}

create() {
	"$script" prepare /ip4/127.0.0.1/tcp/5001
}

start_both() {
	PINFS_CREATE=1 "$script" run "$PINFS" -f </dev/null >>"$log" 2>&1 3>&- &
	supervisor=$!
	wait_for 60 grep -x 1 "$mount/health/ready"
}

has_flag_in_memory() {
	jq -e '[.Datastore.Spec | .. | objects | select(.type == "mem").mountpoint] == ["/pins/state"]' "$IPFS_PATH/config"
}

# store NAME: stores a folder with a file of that name, and sets $root to its CID.
store() {
	mkdir "$mount/files/$1"
	echo "text of $1" >"$mount/files/$1/$1"
	wait_for 60 sync "$mount/files/$1"
	root=$(<"$mount/files/$1~stored")
	wait_for 30 status_is "$root" pinned "$mount"
}

# is_in_kubo NAME CID: whether Kubo has pinned that folder of store, and has its file.
is_in_kubo() {
	ipfs pin ls -t recursive "$2" && [ "$(ipfs --offline cat "$2/$1")" = "text of $1" ]
}

# syncs_for_pins COUNT: prints how often Kubo syncs its list of pins for so many new pins and their unpins.
syncs_for_pins() {
	local folder
	local -a cids
	folder=$(mktemp -d "$BATS_TEST_TMPDIR/files.XXXXXX")
	seq "$1" | split -l 1 - "$folder/"
	mapfile -t cids < <(ipfs add -q --pin=false "$folder"/*)
	strace -f -y -e trace=fsync,fdatasync -o "$calls" ipfs pin add "${cids[@]}" >&2
	strace -f -y -e trace=fsync,fdatasync -A -o "$calls" ipfs pin rm "${cids[@]}" >&2
	grep -c '/datastore/[0-9]*\.log>' "$calls"
}

@test "a new repository halves the syncs for each pin and unpin" {
	local usual halved
	usual=$(export IPFS_PATH=$HOME/usual && ipfs init >&2 && syncs_for_pins 50)
	create
	halved=$(syncs_for_pins 50)
	echo "syncs: $halved in place of $usual"
	((usual >= 400 && usual < 420 && halved >= 200 && halved < 220))
}

# A datastore on the disk takes the place of that in memory, and so shows all that Kubo would keep there.
@test "Kubo keeps nothing but the flag in memory" {
	local root first second config
	create
	has_flag_in_memory
	config=$(jq '(.Datastore.Spec | .. | objects | select(.type? == "mem")) += {type: "levelds", path: "memory"}' "$IPFS_PATH/config")
	echo "$config" >"$IPFS_PATH/config"
	sed -i 's|"/pins/state"|&,"path":"memory","type":"levelds"|' "$IPFS_PATH/datastore_spec"

	start_both
	store notes
	first=$(ipfs add -rQ --pin=false "$project/debian") second=$(ipfs add -rQ --pin=false "$project/packages")
	ipfs pin add --recursive=false "$first"
	ipfs pin add --name named "$first"
	ipfs pin update "$first" "$second"
	ipfs pin rm "$second"
	ipfs files cp "/ipfs/$root" /notes
	ipfs pin verify
	ipfs repo gc
	stop_pid "$supervisor"
	[ "$("$project/tests/bats/lib/leveldb-keys.py" "$IPFS_PATH/memory")" = /dirty ]
}

@test "a peer stores, counts and checks the blocks of a new repository" {
	local root
	start_both
	has_flag_in_memory
	store notes
	is_in_kubo notes "$root"
	echo count >"$mount/ipfs/space"
	grep -E '^ +[1-9][0-9]* .* folder notes$' "$mount/ipfs/space"

	stage "a scrub finds a damaged block on the disk"
	grep -rlF "text of notes" "$IPFS_PATH/blocks" | xargs sed -i 's/text/test/'
	echo fast >"$mount/ipfs/scrub"
	wait_for 60 grep notes "$mount/status/damaged"
}

# bats test_tags=root
@test "a peer syncs only the file system of a new repository" {
	local root tracer
	start_both
	trace_calls "$(pgrep -P "$supervisor" -x pinfs)" sync,syncfs
	store notes
	stop_pid "$tracer"
	grep -F "syncfs(" "$calls"
	run ! grep -F " sync(" "$calls"
}

@test "a repository of the user keeps its layout" {
	local root
	ipfs init --profile=test
	cp "$IPFS_PATH/datastore_spec" "$HOME/spec"
	ipfs config Addresses.API /ip4/127.0.0.1/tcp/5001
	start_both
	choose_public "$HOME/.ipfs-cluster"
	store notes
	cmp "$HOME/spec" "$IPFS_PATH/datastore_spec"
	run ! has_flag_in_memory
}

@test "a Kubo with other defaults keeps its own layout in a new repository" {
	local root
	# shellcheck disable=SC2016 # for sh
	use_kubo "$peers_bin/ipfs" '[ "$1" != init ] || set -- init "$2" "$3,pebbleds"'
	start_both
	store notes
	grep pebbleds "$IPFS_PATH/datastore_spec"
	run ! has_flag_in_memory
}

# bats test_tags=extended
@test "a repository that the oldest supported Kubo has made opens with this one" {
	local root oldest
	oldest=$peers_bin/ipfs-$("$project/tests/peers/build.sh" kubo-versions | awk 'NR == 1 { print $1 }')
	[ -x "$oldest" ] || skip "the oldest supported Kubo is not built (./test kubo builds it)"
	use_kubo "$oldest"
	start_both
	store notes
	stop_pid "$supervisor"

	use_kubo "$peers_bin/ipfs"
	start_both
	has_flag_in_memory
	is_in_kubo notes "$root"
	store later
	run ! grep "Kubo has lost pins" "$mount/health/problems"
}

@test "the commands of the manual give a Kubo that refuses the new layout the usual one" {
	local root commands
	start_both
	store notes
	stop_pid "$supervisor"
	# shellcheck disable=SC2016 # for sh
	use_kubo "$peers_bin/ipfs" '[ "$1" = version ] || ! grep -q \"mem\" "$IPFS_PATH/config" ||
		{ echo "Error: unknown datastore type: mem" >&2; exit 1; }'
	run ! ipfs pin ls

	commands=$(sed -n '/^## The layout of a new/,/^The content stays/ { s/^\$ //p; /^  /p }' "$project/docs/kubo.md")
	bash -c "$commands"
	IPFS_PATH=$HOME/usual "$peers_bin/ipfs" init
	[ "$(<"$IPFS_PATH/datastore_spec")" = "$(<"$HOME/usual/datastore_spec")" ]
	[ "$(stat -c %a "$IPFS_PATH/config")" = 600 ]
	start_both
	wait_for 30 is_in_kubo notes "$root"
	wait_for 30 grep "^Kubo has lost pins" "$mount/health/problems"
	store later
	run ! has_flag_in_memory
	stop_pid "$supervisor"

	stage "a second run changes nothing, and the change can be undone"
	run ! bash -c "$commands"
	[ -d "$IPFS_PATH/datastore" ]
	rm -r "$IPFS_PATH/datastore"
	mv "$IPFS_PATH"/before/* "$IPFS_PATH/"
	use_kubo "$peers_bin/ipfs"
	start_both
	has_flag_in_memory
	wait_for 30 is_in_kubo later "$root"
}

# start_kubo_alone: starts Kubo without pinfs-kubo, and sets $supervisor to its process.
start_kubo_alone() {
	rm -f "$IPFS_PATH"/api{,.sock} "$log"
	ipfs daemon --offline >"$log" 2>&1 3>&- &
	supervisor=$!
	wait_for 60 grep "^Daemon is ready" "$log"
}

# bats test_tags=root
@test "a power failure loses no answered pin or unpin, and a collection then deletes nothing that is pinned" {
	local round disk=$BATS_TEST_TMPDIR/disk client=$project/tests/bats/lib/pins-until-cut.py
	mkdir "$disk"
	truncate -s 1G "$disk.image"
	mkfs.ext4 -q "$disk.image"
	mount -o loop "$disk.image" "$disk" || skip "no image of a file system can be mounted here"
	IPFS_PATH=$disk/ipfs
	create
	ipfs config Addresses.API "/unix$IPFS_PATH/api.sock"
	has_flag_in_memory
	start_kubo_alone
	for round in $(seq "${PINFS_POWER_ROUNDS:-3}"); do
		is_on_image "$disk"
		"$client" cut "$disk" "$supervisor" "${PINFS_SEED:-1}.$round" "$disk.answered"
		wait_for 15 gone "$supervisor"
		wait_for 10 umount "$disk"
		mount -o loop "$disk.image" "$disk"
		start_kubo_alone
		"$client" check "$disk.answered"
	done
}
