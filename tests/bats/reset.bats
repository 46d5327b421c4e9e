#!/usr/bin/env bats
# Resetting a peer, and undoing a reset.
# bats file_tags=tsan-release,asan
load lib/common

setup() {
	daemon_fresh
	pins_fill 30
}

blank() {
	pins_are 0
	[ -z "$(ls "$M/pins")" ]
	[ "$(jq -c .heads "$M/state/info.json")" = "[]" ]
}

@test "rm -r state resets the peer and leaves a dump in backups/" {
	rm -r "${M:?}/state"
	blank
	[ -e "$M/state/export" ]
	cmp "$exported" "$M/backups/$(backups | tail -n 1)"
}

@test "copying the newest backup to state/import undoes a reset" {
	rm -rf "${M:?}/state"
	cp "$M/backups/$(backups | tail -n 1)" "$M/state/import"
	pins_same "$exported"
}

@test "find -delete and python's rmtree reset the peer too" {
	find "$M/state" -delete
	blank
	import_dump "$dump"
	python3 -c 'import shutil, sys; shutil.rmtree(sys.argv[1])' "$M/state"
	blank
}

@test "a reset keeps service.json, identity.json and peerstore" {
	before=$(cat "$C/service.json" "$C/identity.json" "$C/peerstore" | sha256sum)
	rm -rf "${M:?}/state"
	[ "$(cat "$C/service.json" "$C/identity.json" "$C/peerstore" | sha256sum)" = "$before" ]
}

@test "a single peer can be reset after an address in peers/add could not be reached" {
	nobody=/ip4/127.0.0.1/tcp/1/p2p/12D3KooWQYhTNQdmr3ArTeUHRYzFg94BKyTkoWBDWez9kSCVe2Xo
	refused "No route to host" bash -c "echo $nobody >'$M/peers/add'"
	rm -r "${M:?}/state"
	blank
}

@test "rmdir of state fails with: Directory not empty" {
	refused "Directory not empty" rmdir "$M/state"
	why_says "state/ is not empty"
	pins_same "$exported"
}

@test "deleting the files in state/ without the folder changes nothing" {
	rm -f "${M:?}/state/export" "$M/state/import"
	pins_same "$exported"
	rm -f "${M:?}"/state/*
	refused "Directory not empty" rmdir "$M/state"
	pins_same "$exported"
}

@test "a file deleted from state/ is hidden only from the program that deleted it" {
	python3 - "$M/state" <<-'END'
		import os, subprocess, sys, threading

		state = sys.argv[1]
		export = state + "/export"

		def gone():
		    return "export" not in os.listdir(state) and not os.path.exists(export)

		def others_see_it():
		    names = subprocess.run(["ls", state], capture_output=True, text=True, check=True)
		    size = subprocess.run(["stat", "-c", "%s", export], capture_output=True, check=True)
		    return "export" in names.stdout.split() and int(size.stdout) > 0

		assert not gone()
		os.unlink(export)
		for _ in range(3):  # the answer to one program must not be cached for another
		    assert gone()
		    assert others_see_it()

		seen = []
		thread = threading.Thread(target=lambda: seen.append(gone()))
		thread.start()
		thread.join()
		assert seen == [True]

		try:
		    os.unlink(export)
		except FileNotFoundError:
		    pass
		else:
		    sys.exit("removed twice")
	END
	pins_same "$exported"
}

@test "of two programs that delete files in state/, each can remove the folder after deleting all of them" {
	python3 - "$M/state" <<-'END'
		import errno, os, subprocess, sys

		state = sys.argv[1]
		for name in os.listdir(state):
		    os.unlink(state + "/" + name)
		assert os.listdir(state) == []
		other = subprocess.run(["rmdir", state], capture_output=True, text=True)
		assert "Directory not empty" in other.stderr, other.stderr
		subprocess.run(["rm", state + "/export"], check=True)
		os.rmdir(state)
	END
	blank
	import_dump "$dump"
	python3 - "$M/state" <<-'END'
		import os, subprocess, sys

		os.unlink(sys.argv[1] + "/export")
		subprocess.run(["rm", "-r", sys.argv[1]], check=True)
	END
	blank
}

@test "a recreated file in state/ is visible again to the program that deleted it" {
	python3 - "$M/state" "$dump" <<-'END'
		import os, sys

		state, dump = sys.argv[1:]
		for name in os.listdir(state):
		    os.unlink(state + "/" + name)
		with open(state + "/import", "x") as new:
		    new.write("".join(open(dump).readlines()[:20]))
		assert os.listdir(state) == ["import"]
		try:
		    os.rmdir(state)
		except OSError:
		    pass
		else:
		    sys.exit("removed with a name in it")
	END
	pins_are 20
}

@test "state cannot be renamed" {
	refused "Operation not permitted" mv "$M/state" "$M/state.old"
	pins_same "$exported"
}

@test "deleting the data folder and store-id of a stopped peer has the same effect as a reset" {
	pinfs_stop "$M"
	rm -rf "${C:?}/lmdb" "$C/store-id"
	pinfs_start "$M" "$C"
	blank
	[ -s "$C/identity.json" ]
}

@test "a reset peer pins again, and is still reset after a restart" {
	rm -rf "${M:?}/state"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	blank
	touch "$M/pins/$(cid_of again).json"
	pins_are 1
}

@test "fuse.backups_rotate sets how many backups of imports and resets are kept" {
	pinfs_stop "$M"
	config_set "$C" '.fuse.backups_rotate = 3'
	pinfs_start "$M" "$C"
	for i in $(seq 6); do
		touch "$M/pins/$(cid_of "rotate $i").json"
		rm -rf "${M:?}/state"
		import_dump "$dump"
	done
	run -0 backups
	[ "${#lines[@]}" -le 4 ]
	[ "${#lines[@]}" -ge 3 ]
}

@test "touching a new name in backups/ creates a dump" {
	touch "$M/backups/mine.json"
	run -0 backups
	[[ $output == *mine* ]]
	cmp "$exported" "$M/backups/$(grep mine <<<"$output")"
}

@test "touch creates a dump also with busybox, python and explicit times" {
	new=$M/backups
	busybox touch "$new/busybox.json"
	busybox touch -d 2026-01-01 "$new/busybox-d.json"
	python3 -c 'import pathlib, sys; pathlib.Path(sys.argv[1]).touch()' "$new/python.json"
	touch -d 2026-01-01 "$new/explicit.json"
	touch -r /etc/passwd "$new/reference.json"
	for name in busybox busybox-d python explicit reference; do
		cmp "$exported" "$new/$name.json"
	done
}

@test "a backup cannot be created with content, also not with none" {
	for text in "" text; do
		refused "Operation not permitted" bash -c 'printf %s "$1" >"$2"' _ "$text" "$M/backups/new.json"
		why_says "touch creates one from the present pinset"
	done
	echo text >"$BATS_TEST_TMPDIR/new.json"
	run ! cp "$BATS_TEST_TMPDIR/new.json" "$M/backups/"
	tar -C "$BATS_TEST_TMPDIR" -cf "$BATS_TEST_TMPDIR/new.tar" new.json
	run ! tar -C "$M/backups" -xf "$BATS_TEST_TMPDIR/new.tar"
	[ ! -e "$M/backups/new.json" ]
}

@test "a backup younger than 24 h cannot be removed" {
	rm -rf "${M:?}/state"
	refused "Operation not permitted" rm -f "${M:?}/backups/$(backups | tail -n 1)"
}

@test "a reset works while state/ is the working directory of a program" {
	(cd "$M/state" && exec sleep 60) 3>&- &
	wait_for 5 runs $! sleep
	rm -r "${M:?}/state"
	ls "$M/state/export" "$M/state/import"
	import_dump "$dump"
	kill $!
	pins_same "$exported"
}

@test "a dump that is being written during a reset is imported after it" {
	exec 5>"$M/state/import"
	head -n 3 "$dump" >&5
	rm -r "${M:?}/state"
	exec 5>&-
	pins_are 3
}

# saved: whether the newest backup has all pins.
saved() {
	cmp "$exported" "$M/backups/$(backups | tail -n 1)"
}

@test "a burst that removes more than a tenth of the pins leaves a dump" {
	rm "${M:?}"/pins/*
	pins_are 0
	wait_for 10 saved
	cp "$M/backups/$(backups | tail -n 1)" "$M/state/import"
	pins_same "$exported"
}

@test "the README has the command that brings removed pins back" {
	local changed
	jq -c '.name = "it'"'"'s \"new\"\n\t" | .metadata = {"a \"b\"": "c\nd"}' "$dump" >"$dump.names"
	import_dump "$dump.names"
	cp "$M/state/export" "$exported"
	changed=$(cids <"$dump" | head -n 1)
	rm "${M:?}/pins/$changed.json"
	echo '{"name":"later"}' >"$M/pins/$changed.json"
	grep -v "$changed" "$exported" >"$exported.rest"
	cids <"$dump" | tail -n 2 | sed 's/^/-/' >"$M/batch"
	rm "${M:?}/pins/$(cids <"$dump" | sed -n 2p).json"
	grep -o 'cp state/removed batch' "$M/README" >"$BATS_TEST_TMPDIR/undo.sh"
	(cd "$M" && bash -e "$BATS_TEST_TMPDIR/undo.sh")
	pins_are 30
	cmp "$exported.rest" <(grep -v "$changed" "$M/state/export")
	[ "$(jq -r .name "$M/pins/$changed.json")" = later ]
}
