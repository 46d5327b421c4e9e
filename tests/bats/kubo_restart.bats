#!/usr/bin/env bats
# pinfs-kubo starts a Kubo again that has crashed or cannot work, but not one that the user has stopped.
# bats file_tags=btrfs-release
load lib/common

setup() {
	skip_without_kubo
	export HOME=$BATS_TEST_TMPDIR/home
	log=$BATS_TEST_TMPDIR/log script=$project/packages/pinfs-kubo
	mkdir -p "$HOME/bin"
	ln -s "$PINFS" "$HOME/bin/pinfs"
	# While the file "broken" exists, this Kubo fails at its start.
	cat >"$HOME/bin/ipfs" <<-END
		#!/bin/sh
		[ "\$1" != daemon ] || [ ! -e "$HOME/broken" ] || exit 1
		exec "$peers_bin/ipfs" "\$@"
	END
	chmod +x "$HOME/bin/ipfs"
	PATH=$HOME/bin:$PATH
	supervisor='' peer=
}

teardown() {
	journey_log
	cat "$log" 2>/dev/null || true
	[ -z "$peer" ] || stop_pid "$peer"
	[ -z "$supervisor" ] || stop_pid "$supervisor"
	! mountpoint -q "$HOME/disk" || umount -l "$HOME/disk"
}

# supervise [ARGUMENTS...]: runs pinfs-kubo in the background.
supervise() {
	: >"$log"
	PINFS_CREATE=1 "$script" "$@" </dev/null >>"$log" 2>&1 3>&- &
	supervisor=$!
}

# said N PATTERN: whether the output has so many lines with the pattern.
said() {
	[ "$(grep -c "$2" "$log")" -eq "$1" ]
}

crash() {
	kill -KILL "$(pgrep -P "$supervisor" -x ipfs)"
}

# ends_with STATUS: waits for the end of pinfs-kubo.
ends_with() {
	local status=0
	wait_for 30 gone "$supervisor"
	wait "$supervisor" || status=$?
	supervisor=
	[ "$status" -eq "$1" ]
	fails pgrep -x ipfs
}

@test "a Kubo that has crashed starts again, after pauses that grow while it keeps failing" {
	supervise
	wait_for 60 said 1 "^Kubo is private"
	touch "$HOME/broken"
	crash
	wait_for 30 grep "^Kubo does not run; starting it again in 2 s$" "$log"
	grep "^Kubo has crashed with the status 137 .*; starting it again in 1 s$" "$log"
	rm "$HOME/broken"
	wait_for 60 said 2 "^Kubo is private"
	said 2 "^Swarm is limited to private network"
	grep "^Daemon is ready" "$HOME/.local/share/pinfs/kubo.log.crashed"

	stage "a signal during the pause ends the script"
	crash
	wait_for 30 said 2 "^Kubo has crashed"
	said 1 "again in 1 s$"
	kill -TERM "$supervisor"
	ends_with 0

	stage "a first start that fails is repeated too"
	touch "$HOME/broken"
	supervise
	wait_for 30 grep "^Kubo does not run; starting it again" "$log"
	rm "$HOME/broken"
	wait_for 60 said 1 "^Kubo is private"
}

@test "Kubo starts again with a repository of the user too, but not after an orderly stop" {
	kubo_repo "$HOME/.ipfs" 127.0.0.1 5001
	supervise
	wait_for 60 said 1 "^Daemon is ready"
	crash
	wait_for 60 said 2 "^Daemon is ready"
	ipfs shutdown
	ends_with 0
	said 1 "starting it again"
}

@test "a Kubo that the user has started after a crash ends the restarts" {
	local by_hand
	kubo_repo "$HOME/.ipfs" 127.0.0.1 5001
	supervise
	wait_for 60 said 1 "^Daemon is ready"
	touch "$HOME/broken"
	crash
	wait_for 30 said 1 "^Kubo has crashed"
	"$peers_bin/ipfs" daemon </dev/null >/dev/null 2>&1 3>&- &
	by_hand=$!
	wait_for 90 gone "$supervisor"
	supervisor=
	stop_pid "$by_hand"
	said 1 "^Somebody else has started Kubo"
}

@test "a Kubo that runs beside pinfs starts again, and pinfs uses it" {
	supervise run "$PINFS" -f
	wait_for 60 grep -rs ipfs_key "$HOME/pinfs/health/metrics"
	crash
	wait_for 60 said 2 "^Kubo is private"
	mkdir "$HOME/pinfs/files/notes"
	echo text >"$HOME/pinfs/files/notes/todo"
	sync "$HOME/pinfs/files/notes"

	stage "a Kubo that the user has stopped stays stopped"
	ipfs shutdown
	wait_for 30 fails grep '^[0-9]' "$HOME/.ipfs-cluster/kubo-start"
	kill -TERM "$supervisor"
	ends_with 0
	said 1 "starting it again"
}

# stores NAME: saves a new file.
stores() {
	wait_for 60 test -e "$HOME/pinfs/README"
	mkdir -p "$HOME/pinfs/files/notes"
	echo "$1" >"$HOME/pinfs/files/notes/$1"
	wait_for 60 timeout 20 sync "$HOME/pinfs/files/notes"
}

has_problem() {
	grep "$1" "$HOME/pinfs/health/problems"
}

# run_peer: runs pinfs as its service does, beside a pinfs-kubo that runs alone.
run_peer() {
	"$script" find pinfs -f </dev/null >>"$log" 2>&1 3>&- &
	peer=$!
}

# bats test_tags=root
@test "Kubo stores again when its full disk has room, whether it ran or could not start" {
	mkdir "$HOME/disk"
	small_disk_mount "$HOME/disk" 200m
	export IPFS_PATH=$HOME/disk/kubo
	pinfs --init
	supervise
	wait_for 60 said 1 "^Kubo is private"
	run_peer
	stores first

	stage "pins fill the last page of Kubo's journal"
	filler_write "$HOME/disk/junk"
	curl -sm 30 -X POST "http://127.0.0.1:5001/api/v0/pin/add?arg=bafkqaalb&name=[1-50]" >"$HOME/answers"
	grep -m 1 "no space left on device" "$HOME/answers"
	filler_remove "$HOME/disk/junk"
	stores second
	said 1 "^Kubo could not use its list of pins; starting it again"
	[ ! -e "$IPFS_PATH/pins-lost" ]

	stage "the disk is full at the start"
	stop_pid "$supervisor"
	filler_write "$HOME/disk/junk"
	supervise
	wait_for 60 has_problem "Its start has failed, and is repeated .* no space left on device"
	filler_remove "$HOME/disk/junk"
	stores third
}

@test "a failed start is no longer said to be repeated when pinfs-kubo has died" {
	touch "$HOME/broken"
	pinfs --init
	supervise
	run_peer
	wait_for 60 has_problem "Its start has failed, and is repeated"
	kill -KILL "$supervisor"
	wait_for 30 has_problem "to start or install it, run"
	[ -e "$HOME/.ipfs-cluster/kubo-start" ]
}

# damage_pins: changes a byte in each table of Kubo's list of pins.
damage_pins() {
	local table
	for table in "$HOME"/.ipfs/datastore/*.ldb; do
		printf '\377' | dd of="$table" bs=1 seek=20 conv=notrunc status=none
	done
}

@test "a damaged list of pins is set aside and rebuilt, but not while the pinset is missing" {
	local cid
	supervise run "$PINFS" -f
	stores first
	cid=$(basename "$(grep -l '"notes"' "$HOME"/pinfs/pins/*.json | tail -n 1)" .json)
	stop_pid "$supervisor"
	ipfs pin ls "$cid" # This also moves the journal into a table.
	damage_pins
	mkdir "$HOME/.ipfs/datastore.damaged.1"
	mv "$HOME/.ipfs-cluster/lmdb" "$HOME/lmdb"
	supervise run "$PINFS" -f
	wait_for 60 has_problem "list of pins in $HOME/.ipfs/datastore is damaged.* First bring back the pinset"
	wait_for 30 grep "starting it again in 4 s" "$log"
	stop_pid "$supervisor"
	[ ! -e "$HOME/.ipfs/pins-lost" ]

	stage "the pinset is back, and the two programs run as services"
	rm -r "$HOME/.ipfs-cluster/lmdb"
	mv "$HOME/lmdb" "$HOME/.ipfs-cluster/lmdb"
	supervise
	run_peer
	wait_for 60 said 1 "^Kubo is private"
	wait_for 60 ipfs pin ls "$cid"
	stores second
	ls "$HOME"/.ipfs/datastore.damaged.2/*.ldb "$HOME/.ipfs/pins-lost"
	wait_for 30 fails has_problem "is damaged"
}

# has_pinned N: whether Kubo pins so many CIDs that contain their content.
has_pinned() {
	[ "$(ipfs pin ls -t recursive | grep -c '^bafkqaa[i-n]')" -eq "$1" ]
}

@test "a list of pins is also set aside if Kubo finds the damage while it runs" {
	local size table
	supervise run "$PINFS" -f
	wait_for 60 test -e "$HOME/pinfs/README"
	touch "$HOME"/pinfs/pins/bafkqaa{i..n}{b..z}.json
	wait_for 60 has_pinned 150
	stop_pid "$supervisor"
	ipfs pin ls >/dev/null

	stage "the records of the pins follow their index, and a start reads only the first and the last keys"
	read -r size table < <(stat -c '%s %n' "$HOME"/.ipfs/datastore/*.ldb | sort -rn)
	printf '\377' | dd of="$table" bs=1 seek=$((size * 2 / 3)) conv=notrunc status=none
	supervise run "$PINFS" -f
	wait_for 60 test -e "$HOME/pinfs/README"
	rm "$HOME"/pinfs/pins/bafkqaa[i-k]?.json
	wait_for 60 said 2 "^Kubo is private"
	said 0 "^Kubo did not start"
	[ -e "$HOME/.ipfs/datastore.damaged.1" ]
	wait_for 60 has_pinned 75
}

@test "a damaged list of pins in a repository of the user stays, and the advised command repairs it" {
	kubo_repo "$HOME/.ipfs" 127.0.0.1 5001
	ipfs pin ls
	damage_pins
	supervise run "$PINFS" -f
	wait_for 60 has_problem "is damaged.* Stop Kubo, run"
	fails ls "$HOME"/.ipfs/datastore.*
	eval "$(jq -r '.[] | select(.kind == "kubo_pins_damaged").remedies[0].command' "$HOME/pinfs/health/problems.json")"
	choose_public "$HOME/.ipfs-cluster"
	stores first
}

@test "a Kubo that is too old to create a repository says how to get a later one" {
	printf '#!/bin/sh\necho Kubo version: 0.29.0\necho Repo version: 15\n' >"$HOME/bin/ipfs"
	supervise
	ends_with 1
	said 1 "has the version 0.29.0, which is too old"
	said 1 "run: pinfs-kubo install "
	fails ls -d "$HOME"/.ipfs*
}
