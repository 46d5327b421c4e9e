#!/usr/bin/env bats
# files/: the versions that are stored while programs still write, and sync for a program that pinfs cannot see.
# Each test has a peer of its own, with a real Kubo.
load lib/common
load lib/ipfs

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
}

setup() {
	skip_without_kubo
	F=$M/files D=$BATS_TEST_TMPDIR
}

# present PATTERN: prints the CIDs of the present pins whose whole name matches. Unlike sync, it stores nothing.
present() {
	jq -r --arg name "^$1\$" 'select((.name | test($name)) and .metadata.replaced == null) | .cid' "$M/state/export"
}

# has PATTERN PATH TEXT: whether the present pin with such a name has this text at the path.
has() {
	[ "$(kubo_rpc "cat?arg=$(present "$1")$2")" = "$3" ]
}

# entries NAME: prints the names in the present version of a folder.
entries() {
	kubo_rpc "ls?arg=$(present "$1")" | jq -r '.Objects[0].Links[].Name'
}

bank() {
	python3 "$BATS_TEST_DIRNAME/lib/bank.py" "$@"
}

# check_versions: fetches each version of "bank" from Kubo once, and appends the result of its check to $D/results.
check_versions() {
	local cid
	for cid in $(jq -r 'select(.name == "bank") | .cid' "$M/state/export"); do
		[ ! -e "$D/$cid" ] || continue
		ipfs get -o "$D/$cid" "$cid" >/dev/null 2>&1
		echo "$cid $(bank check "$D/$cid/db" 2>&1 | tail -n 1)" >>"$D/results"
	done
}

# states_are_at_least N: whether so many versions with a journal differ in their number of transactions.
states_are_at_least() {
	check_versions
	[ "$(awk '$3 == "journal" { print $4 }' "$D/results" | sort -u | wc -l)" -ge "$1" ]
}

# versions_are_sound MODE: checks the versions of a database that is written without a pause in this journal mode.
versions_are_sound() {
	local writer
	timers files_busy=500ms
	daemon_fresh
	mkdir "$F/new"
	bank create "$F/new/db" "$1"
	mv "$F/new" "$F/bank"
	bank transfer "$F/bank/db" "$D/enough" >"$D/transactions" 3>&- &
	writer=$!
	wait_for 60 states_are_at_least 6
	touch "$D/enough"
	wait "$writer"
	sync "$F/bank"
	check_versions
	cat "$D/results"
	fails grep -v '^[a-z0-9]* ok ' "$D/results"
	grep -x "$(present bank) ok alone $(<"$D/transactions")" "$D/results"
}

# bats test_tags=extended
@test "a version shows one moment, also while SQLite writes with a rollback journal" {
	versions_are_sound delete
}

@test "a version shows one moment, also while SQLite writes with a write-ahead log" {
	versions_are_sound wal
}

has_partial() {
	has dumps "/$(entries dumps | grep -x 'db\.partial-[0-9a-f]\{8\}')" "$1"
}

@test "after 5 minutes, versions have a draft as NAME.partial-ID beside its former content, until it is closed" {
	timers files_busy=500ms
	daemon_fresh
	mkdir "$F/dumps"
	echo good | tee "$F/dumps/db" >"$F/dump"
	sync "$F/"

	stage "the drafts appear without a further write, also directly in files/"
	exec 5>"$F/dumps/db" 6>"$F/dump"
	echo 1 >&5
	echo 1 >&6
	wait_for 20 has_partial 1
	wait_for 20 has 'dump\.partial-[0-9a-f]{8}' "" 1

	stage "later versions have what is added"
	echo 2 >&5
	echo 2 >&6
	wait_for 20 has_partial $'1\n2'
	wait_for 20 has 'dump\.partial-[0-9a-f]{8}' "" $'1\n2'
	has dumps /db good
	has dump "" good
	[ "$(ls "$F/dumps")" = db ]
	[ "$(ls "$F/")" = $'dump\ndumps' ]

	stage "the finished files replace the former ones"
	echo 3 >&5
	echo 3 >&6
	exec 5>&- 6>&-
	wait_for 20 has dumps /db $'1\n2\n3'
	[ "$(entries dumps)" = db ]
	wait_for 20 has dump "" $'1\n2\n3'
	wait_for 20 test ! -s "$M/status/files"
	[ "$(present '.*partial.*')" = "" ]
	[ "$(ls "$F/")" = $'dump\ndumps' ]
}

# start_in_container: starts a new peer in a PID namespace of its own, in which it sees no caller.
start_in_container() {
	local unshare
	printf '#!/bin/sh\nexec unshare --pid --fork --kill-child "%s" "$@"\n' "$PINFS" >"$D/pinfs"
	chmod +x "$D/pinfs"
	daemon_fresh
	pinfs_stop "$M"
	PINFS=$D/pinfs pinfs_start "$M" "$C"
	unshare=$(pid_of "$M") # it exits with its child, and forwards no signals
	cat "/proc/$unshare/task/$unshare/children" >"$M.pid"
}

# bats test_tags=root
@test "sync NAME waits for the cluster also if pinfs cannot see the name of the program, as in another container" {
	local i
	timers files_quiet=1h files_busy=1h # only sync stores a version
	start_in_container
	mkdir -p "$F/site/sub"
	for i in {1..5}; do
		echo "$i" >"$F/site/page"
		sync "$F/site"
		has site /page "$i"
		echo "$i" >"$F/letter"
		sync "$F/letter"
		has letter "" "$i"
	done
	echo all | tee "$F/site/page" >"$F/letter"
	sync "$F/"
	has site /page all
	has letter "" all

	stage "sync returns the reason why a name cannot be stored"
	echo last >"$F/site/page"
	kubo_stop
	refused "Connection refused" sync "$F/site"
	why_says " ? files/site: " # the program has no name

	stage "fsync below a name, or of a name with a file that is open for writing, waits only for the disk"
	sync "$F/site/sub" "$F/site/page"
	exec 5>>"$F/site/database"
	sync "$F/site" "$F/"
	exec 5>&-
	kubo_start
	wait_for 20 sync "$F/site"
	has site /page last
}
