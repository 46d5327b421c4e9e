#!/usr/bin/env bats
# files/: when a file that a program writes from scratch gets into versions, and how a user learns that it has not.
# bats file_tags=asan,btrfs-release
load lib/common
load lib/ipfs

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
	daemon_fresh
}

setup() {
	skip_without_kubo
	F=$M/files D=$BATS_TEST_TMPDIR
}

# stored NAME PATH: stores the name, and prints that file of its version.
stored() {
	kubo_rpc "cat?arg=$(<"$F/$1~stored")/$2"
}

# entries NAME[/FOLDER]: stores the name, and prints the entries of that folder of its version in one line.
entries() {
	kubo_rpc "ls?arg=$(<"$F/${1%%/*}~stored")${1#"${1%%/*}"}" | jq -r '[.Objects[0].Links[].Name] | join(" ")'
}

@test "the line of a name in status/files says which files its versions leave out" {
	mkdir -p "$F/named/sub"
	echo good >"$F/named/dump"
	exec 5>"$F/named/dump" 6>>"$F/named/log" 7>"$F/named/sub/download"
	echo half | tee /dev/fd/6 >&5
	sync "$F/named"
	grep -E '^named: stored, .*; its versions leave out what is being written to named/[a-z/]+, named/[a-z/]+$' "$M/status/files"
	grep 'named/dump' "$M/status/files" | grep 'named/sub/download'
	[ "$(stored named dump)" = good ]
	exec 5>&- 7>&-
	sync "$F/named"
	grep -x 'named: stored, but a program has a file open for writing' "$M/status/files"
	exec 6>&-
}

@test "a draft ends with the last close of the open file that began it, whoever else writes to the file" {
	mkdir "$F/owners"
	echo old | tee "$F/owners/log" >"$F/owners/dump"

	stage "a log that is emptied under its writer is stored"
	exec 5>>"$F/owners/log"
	: >"$F/owners/log"
	echo new >&5
	[ "$(stored owners log)" = new ]
	exec 5>&-

	stage "the close of another writer, or of a copy of the descriptor, ends nothing"
	exec 5>"$F/owners/dump"
	/bin/echo half >&5
	touch "$F/owners/dump"
	: >"$F/owners/dump"
	[ "$(stored owners dump)" = old ]
	exec 5>&-
	[ "$(stat -c %s "$F/owners/dump")" = 0 ]
	[ "$(stored owners dump)" = "" ]
}

@test "the exit of a child is no close, so half a dump never replaces the good one after a crash" {
	local good
	mkdir "$F/dumps"
	echo good >"$F/dumps/all.sql"
	good=$(<"$F/dumps~stored")
	exec 5>"$F/dumps/all.sql"
	/bin/echo half >&5
	pinfs_kill9 "$M"
	exec 5>&-
	pinfs_start "$M" "$C"
	refused "Input/output error" sync "$F/dumps"
	wait_for 10 grep '^files/dumps/all.sql is unfinished' "$M/health/problems"
	[ "$(jq -r 'select(.name == "dumps" and .metadata.replaced == null) | .cid' "$M/state/export")" = "$good" ]
	touch "$F/dumps/all.sql"
	[ "$(stored dumps all.sql)" = half ]
}

@test "a new file stops being a draft when its writer has synced another file in that folder" {
	local writer
	mkdir -p "$F/app/db"
	echo good >"$F/app/db/replaced"
	exec 5>"$F/app/db/download"
	echo half >&5
	mkfifo "$D/end"
	python3 - "$F/app" "$D" 3>&- 5>&- <<-'END' &
		import os, sys, threading
		os.chdir(sys.argv[1])
		def write(path):
		    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
		    os.write(descriptor, b"records")
		    return descriptor
		for path in "db/log", "db/replaced", "elsewhere":
		    thread = threading.Thread(target=write, args=[path])
		    thread.start()
		    thread.join()
		os.fsync(write("db/index"))
		write("db/later")
		open(sys.argv[2] + "/written", "w").close()
		open(sys.argv[2] + "/end").read()
	END
	writer=$!
	wait_for 20 test -e "$D/written"
	[ "$(entries app)" = db ]
	[ "$(entries app/db)" = "index log replaced" ]
	[ "$(stored app db/log)" = records ]
	[ "$(stored app db/replaced)" = good ]
	: >"$D/end"
	wait "$writer"
	exec 5>&-
}
