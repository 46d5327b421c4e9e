#!/usr/bin/env bats
# pinfs -o archive=PATH DIR shows the snapshots of a backup to ordinary programs, without a peer.
# bats file_tags=asan
load lib/common
load lib/archive
load lib/listing
load lib/source

sample=$project/tests/stores/archive1
complete=2027-01-01T04-02-37Z
incomplete=2027-01-01T04-02-34Z.incomplete

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	export HOME=$PWD/home
	mkdir "$HOME"
	A="$PWD/my backup" V=$PWD/old
	cp -r "$sample/archive" "$A"
}

teardown() {
	journey_log
	[ ! -e "$V.log" ] || cat "$V.log"
	! view_is_mounted || fusermount3 -uz "$V"
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

view_is_mounted() {
	grep -qF " $V fuse.pinfs-archive ro," /proc/self/mounts
}

# view_start COMMAND...: runs the command, which mounts a view at $V in the foreground. Sets $view to its process ID.
view_start() {
	"$@" >"$V.log" 2>&1 3>&- &
	view=$!
	wait_for 20 view_is_mounted
}

# view_end: unmounts the view, whose process must then succeed.
view_end() {
	fusermount3 -u "$V"
	wait_for 10 gone "$view"
	wait "$view"
}

# facts FOLDER: prints the name, the type, the mode, the size and the time of all in it.
facts() {
	find "$1/" -mindepth 1 -printf '%P %y %m %s %T@ %l\n' | sort
}

@test "a machine without a peer, a configuration and Kubo copies files out of a backup" {
	local before
	before=$(facts "$A")
	try 20 -o "archive=my backup" old
	[ "$status" -eq 0 ]
	[ -z "$output" ]
	[ "$(ls old)" = "$incomplete"$'\n'"$complete" ]
	cp -a "old/$complete/files/notes" .
	diff "$sample/files.listing" <(listing notes)
	cmp "$sample/export.json" "old/$complete/pins.json"
	[ "$(cat old/*/files/inline)" = hellohello ]
	[ "$(cat "old/$complete/files/blake3")" = blake3 ]

	stage "by-cid/ lists the unnamed pins, and also has the earlier versions"
	diff <(ls "old/$complete/by-cid") <(grep '"name":""' "$sample/export.json" | cids | sort)
	seq 500 | cmp - "old/$complete"/by-cid/Qm*
	[ "$(grep '"replaced"' "$sample/export.json" | cids | xargs -I{} cat "old/$complete/by-cid/{}/plan.txt" | sort)" = $'first\nsecond' ]

	stage "nothing can be changed, and nothing stays behind"
	refused "Read-only file system" touch "old/$complete/files/new"
	refused "Read-only file system" rm "old/$complete/files/notes/plan.txt"
	fusermount3 -u old
	wait_for 10 test ! -e old
	[ "$(facts "$A")" = "$before" ]
	[ -z "$(ls -A "$HOME")" ]
}

@test "the view has the names, modes and times of files/, and follows saves and prunes" {
	local first second kept text junk
	skip_without_kubo
	kubo_start
	daemon_fresh
	A=$(archive_folder new)
	mkdir -p docs/{many,empty}
	(cd docs && seq -f "many/%0200g" 1200 | xargs touch && ln -s many link && seq 200000 >large)
	install -m 710 /dev/null "docs/zéro size"
	truncate -s 16M docs/image
	echo data | dd of=docs/image bs=1M seek=5 conv=notrunc status=none
	cp -a docs "$M/files/"
	for text in one two; do
		echo '{"name":"same/name"}' >"$M/pins/$(kubo_add "$text").json"
	done
	seq 300000 | sed s/^/junk/ >junk
	junk=$(kubo_rpc 'add?pin=false' -F file=@junk | jq -r .Hash)
	echo '{"name":"junk"}' >"$M/pins/$junk.json"
	sync "$M/files/docs"
	archive_do save "$A"
	first=$(basename "$(archive_value snapshot)" .car)
	view_start "$PINFS" -f -o "archive=$A" "$V"
	diff <(facts "$M/files") <(facts "old/$first/files")
	[ "$(cat "old/$first"/files/same%2Fname*)" = "$(cat "$M"/files/same%2Fname*)" ]

	stage "cp --sparse=always restores the holes of an image"
	cp --sparse=always "old/$first/files/docs/image" image
	cmp docs/image image
	[ "$(du -k image | cut -f 1)" -le 2048 ]

	stage "an open file survives a prune, and the removal of its snapshot"
	exec {kept}<"old/$first/files/docs/large"
	rm "$M/pins/$junk.json"
	archive_do save "$A"
	second=$(basename "$(archive_value snapshot)" .car)
	rm "$A/$first.car"
	archive_do prune "$A"
	[ "$(archive_value bytes_freed)" -gt 1000000 ]
	cmp - docs/large <&"$kept"
	exec {kept}<&-
	[ "$(ls old)" = "$second" ]
	wait_for 5 test ! -e "old/$first"

	stage "a renamed snapshot shows under its new name"
	mv "$A/$second.car" "$A/before the move.car"
	diff -r --no-dereference docs "old/before the move/files/docs"
	view_end
	kubo_stop
}

@test "a flipped byte fails only its own file, and the log names the block" {
	local pack
	pack=$(grep -la 'small 20' "$A"/packs/*)
	chmod u+w "$pack"
	printf S | dd of="$pack" bs=1 seek="$(grep -abo 'small 20' "$pack" | cut -d : -f 1)" conv=notrunc status=none
	view_start "$PINFS" -f -o "archive=$A" "$V"
	refused "Input/output error" cat "old/$complete/by-cid/$(cid_of 'small 20')"
	grep -F "no intact copy of the block $(cid_of 'small 20')" "$V.log"
	[ "$(cat "old/$complete/by-cid/$(cid_of 'small 19')")" = "small 19" ]

	stage "a good copy of the pack helps at once"
	cp "$sample/archive/packs/${pack##*/}" "$pack"
	[ "$(cat "old/$complete/by-cid/$(cid_of 'small 20')")" = "small 20" ]
	view_end

	stage "a damaged dump lists its readable names, and then fails"
	LC_ALL=C sed -i 's/"name":"inline"/"name":"Inline"/g' "$A"/packs/*
	view_start "$PINFS" -f -o "archive=$A" "$V"
	refused "Input/output error" ls "old/$complete/files"
	[[ $output == *notes* && $output != *nline* ]]
	view_end
}

# mistake STATUS TEXT ARGUMENTS...: pinfs refuses these arguments with that status and text, and leaves nothing.
mistake() {
	try 20 "${@:3}"
	echo "${*:3}: $output"
	[ "$status" -eq "$1" ] && [[ $output == *"$2"* ]] && [ ! -e old ] && [ -z "$(ls -A "$HOME")" ]
}

@test "a wrong path or option of the view is explained" {
	mistake 1 "that its disk is mounted" -o archive=missing old
	mistake 1 "lacks packs/" -o archive=. "$BATS_FILE_TMPDIR/old"
	mistake 2 "name its folder $A" -o "archive=$A/$complete.car" old
	mistake 2 "requires a mount point" -o "archive=$A"
	mistake 2 "requires the folder of a backup" -o archive "$A" old
	mistake 2 "no option of a peer" -o "archive=$A" --on-demand old
	mistake 2 "no other command" -o "archive=$A" --check old
	mistake 2 "libfuse rejected" -o "archive=$A,nonsense" old
	mistake 2 "is in the archive" -o "archive=$A" "$A"
	mistake 2 "is in the archive" -o "archive=$A" "$A/old"
	mistake 2 "no empty folder" -o "archive=$A" .
	diff -r "$sample/archive" "$A"
}

@test "a signal ends the view, and a new one replaces a killed one" {
	view_start "$PINFS" -f -o "archive=$A" "$V"
	try 20 -o "archive=$A" old
	[[ $status -ne 0 && $output == *"already mounted"* ]]
	kill -KILL "$view"
	wait_for 10 gone "$view"
	try 20 -o "archive=$A" old
	[ "$status" -eq 0 ]
	[ -d "old/$complete" ]
	fusermount3 -u old
	rmdir old

	view_start "$PINFS" -f -o "archive=$A" "$V"
	kill -TERM "$view"
	wait_for 10 gone "$view"
	wait "$view"
	[ ! -e old ]
}

@test "./run and pinfs-kubo show a backup without starting a peer or Kubo" {
	source_folder "$PWD/source"
	# shellcheck disable=SC2016 # the script expands it
	printf '#!/bin/sh\ntouch "$HOME/kubo-was-run"\nexit 1\n' >bin/ipfs
	view_start source/run -o "archive=my backup" old
	[ "$(cat "old/$complete/files/inline")" = hello ]
	view_end
	[[ $(<"$V.log") == *"fusermount3 -u $V" && $(<"$V.log") != *"Starting"* ]]
	view_start source/packages/pinfs-kubo run "$PINFS" -f "-oro,archive=$A" "$V"
	view_end
	[ -z "$(ls -A "$HOME")" ]
}

# bats test_tags=root
@test "the disk of an idle view can be unmounted, and the view works again when it is back" {
	mkdir usb
	mount --bind -o ro "$A" usb
	view_start env -C usb "$PINFS" -f -o "archive=$PWD/usb" "$V"
	[ "$(cat "old/$complete/files/blake3")" = blake3 ]
	wait_for 10 umount usb
	fails findmnt "$PWD/usb"
	refused "Input/output error" ls old
	refused "Input/output error" cat "old/$complete/files/notes/plan.txt"
	mount --bind -o ro "$A" usb
	diff "$sample/files.listing" <(cd "old/$complete/files" && listing notes)
	view_end
	umount usb
}
