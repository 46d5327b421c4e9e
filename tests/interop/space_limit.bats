#!/usr/bin/env bats
# The sections of docs/space.md on the limit and on another disk work as they are printed, with real Kubo and real mounts.
# shellcheck disable=SC2154,SC2016 # The libraries set these variables, and the shell of the user expands the commands.
# bats file_tags=root
load ../bats/lib/common
load ../bats/lib/source
load lib/hosts
load lib/examples

setup_file() {
	journey_begin
	host_add 1
}

setup() {
	skip_without_kubo
	accounts_there || skip "there are no ordinary users"
	users_make
	add_disk usb 200m
	add_disk nas 1000g
}

teardown() {
	journey_log
	[ -n "${BATS_TEST_COMPLETED:-}" ] || at alice 'cat ~/pinfs/{health/problems,ipfs/repo.json} ~/.ipfs-cluster/kubo-id' || true
	stop alice
	umount -l "$disks"/{usb,nas}{,.device} 2>/dev/null || true
}

# add_disk NAME SIZE: makes a disk that keeps its files while it is unplugged, and plugs it in.
add_disk() {
	mkdir "$disks/$1.device"
	mount -t tmpfs -o "size=$2" none "$disks/$1.device"
	plug "$1"
}

plug() {
	mount --bind "$disks/$1.device" "$disks/$1"
}

unplug() {
	umount -l "$disks/$1"
}

# offers MIN MAX: whether df has so many free MB.
offers() {
	at alice "free=\$((\$(stat -f -c '%a * %S' ~/pinfs) / 1000000)); ((free >= $1 && free <= $2))"
}

problems_say() {
	at alice 'cat ~/pinfs/health/problems' | grep -- "$1"
}

# stores NAME: stores a new folder.
stores() {
	wait_for 60 at alice 'jq -e .up ~/pinfs/ipfs/id.json'
	at alice "mkdir ~/pinfs/files/$1; echo $1 >~/pinfs/files/$1/file; sync ~/pinfs/files/$1"
}

# waits_for_disk NAME: checks the report of the missing disk, and that pinfs continues when it is back.
waits_for_disk() {
	wait_for 30 problems_say "^the disk with the content seems to be missing.* link to $disks/$1/ipfs"
	fails problems_say install
	grep "^Kubo starts as soon as the disk" "$(terminal alice)"
	[ -z "$(ls -A "$disks/$1")" ]
	plug "$1"
	wait_for 60 fails problems_say Kubo
}

@test "the content begins on another disk and moves to a larger one, whose space the limit follows" {
	stage "the first start waits for the disk"
	page_open docs/space.md "Begin on another disk"
	type_rest
	unplug usb
	start alice ./run 'The Kubo repository ... is missing. It is a link to .../usb/ipfs, so mount that disk.'
	waits_for_disk usb
	stores first
	offers 150 170

	stage "the content moves, and a later start waits for its disk"
	stop alice
	page_open docs/space.md "Another disk"
	type_until 'cp -af'
	at alice 'new="$new with spaces"'
	type_until scrub
	[ -e "$disks/nas/ipfs with spaces/config" ]
	unplug nas
	start alice ./run 'The Kubo repository ... is missing...'
	waits_for_disk nas
	type_rest
	[ ! -e "$disks/usb/ipfs" ]
	at alice 'grep first ~/pinfs/files/first/file'
	offers 1053000 1054000

	stage "the disk goes and comes while pinfs runs"
	unplug nas
	waits_for_disk nas
	stores second

	stage "a number of the user wins, and the problem names the command that ends that"
	at alice 'ipfs config Datastore.StorageMax 1kB'
	wait_for 40 problems_say "^Kubo's repository is full.* ipfs/space.*/run --limit auto.* ipfs/free.* ipfs/gc"
	offers 0 0
	at alice 'cd ~/src/pinfs; ./run --limit 10B 2>&1' | grep "^Warning: the content already takes"
	page_open docs/space.md "The limit"
	type_next
	at alice '[ "$(ipfs config Datastore.StorageMax)" = 500GB ]'
	type_rest
	wait_for 40 offers 1053000 1054000
	fails problems_say full
}
