#!/usr/bin/env bats
# The peer is killed at random moments, PINFS_CRASH_ROUNDS times for each kind of work: acknowledged
# changes survive, others are made completely or not at all.
# bats file_tags=tsan-release,btrfs
load lib/common

setup_file() {
	journey_begin
	export rounds=${PINFS_CRASH_ROUNDS:-5}
}

setup() {
	daemon_fresh
	ledger=$BATS_TEST_TMPDIR/ledger
	: >"$ledger"
}

# crash MILLISECONDS PID...: kills the peer at a random moment within that time, waits for the
# processes that were writing, and starts the peer again, which detaches the dead mount. The last
# writer's status is left in wrote.
crash() {
	sleep "0.$(printf %03d $((RANDOM % $1)))"
	pinfs_kill9 "$M"
	wrote=0
	wait "${@:2}" || wrote=$?
	pinfs_start "$M" "$C"
}

# writer NAME: adds up to 2000 pins and removes every third, until the peer is killed; prints "+CID" and
# "-CID" for acknowledged changes, and "?CID" before each attempt.
writer() {
	local i=0 cid
	dump_lines 2000 "$1 " | cids | while read -r cid; do
		i=$((i + 1))
		echo "?$cid"
		touch "$M/pins/$cid.json" 2>/dev/null || return 0
		echo "+$cid"
		[ $((i % 3)) -eq 0 ] || continue
		echo "?$cid"
		rm "${M:?}/pins/$cid.json" 2>/dev/null || return 0
		echo "-$cid"
	done
}

# ledger_holds: succeeds if the pinset matches the last entry of the ledger for each CID; a CID whose
# last entry is "?" may be pinned or not.
ledger_holds() {
	cids <"$M/state/export" | sort >"$BATS_TEST_TMPDIR/there"
	awk '{ last[substr($0, 2)] = substr($0, 1, 1) }
		END { for (cid in last) if (last[cid] != "?") print last[cid] cid }' "$ledger" |
		sort >"$BATS_TEST_TMPDIR/last"
	grep '^+' "$BATS_TEST_TMPDIR/last" | cut -c 2- | sort | comm -23 - "$BATS_TEST_TMPDIR/there" \
		>"$BATS_TEST_TMPDIR/lost"
	grep '^-' "$BATS_TEST_TMPDIR/last" | cut -c 2- | sort | comm -12 - "$BATS_TEST_TMPDIR/there" \
		>"$BATS_TEST_TMPDIR/back"
	[ ! -s "$BATS_TEST_TMPDIR/lost" ] || {
		echo "acknowledged and lost:"
		cat "$BATS_TEST_TMPDIR/lost"
		return 1
	}
	[ ! -s "$BATS_TEST_TMPDIR/back" ] || {
		echo "removed and back:"
		cat "$BATS_TEST_TMPDIR/back"
		return 1
	}
	[ "$(pins_count)" = "$(wc -l <"$M/state/export")" ]
	[ "$(stat -c %s "$M/state/export")" = "$(wc -c <"$M/state/export")" ]
}

# on_small_disk SIZE: stops the peer and moves its folder to a file system of that size at $small.
on_small_disk() {
	pinfs_stop "$M"
	small=$BATS_FILE_TMPDIR/small
	mkdir -p "$small"
	small_disk_mount "$small" "$1" || skip "a small file system cannot be mounted here"
	cp -a "$C" "$small/c"
}

@test "every acknowledged pin and unpin survives SIGKILL" {
	for round in $(seq "$rounds"); do
		rm -f "$BATS_TEST_TMPDIR"/[ab]
		writer "a$round" >"$BATS_TEST_TMPDIR/a" 3>&- &
		a=$!
		writer "b$round" >"$BATS_TEST_TMPDIR/b" 3>&- &
		wait_for 20 grep -q '^+' "$BATS_TEST_TMPDIR/a"
		crash 300 "$a" $!
		cat "$BATS_TEST_TMPDIR"/[ab] >>"$ledger"
		ledger_holds
	done
}

@test "after SIGKILL during an import the pinset is the old or the new one" {
	dump_lines 3000 old >"$BATS_TEST_TMPDIR/old"
	dump_lines 3000 new >"$BATS_TEST_TMPDIR/new"
	allow_all
	import_dump "$BATS_TEST_TMPDIR/new"
	cp "$M/state/export" "$BATS_TEST_TMPDIR/new.export"
	import_dump "$BATS_TEST_TMPDIR/old"
	cp "$M/state/export" "$BATS_TEST_TMPDIR/old.export"
	next=new now=old
	for round in $(seq "$rounds"); do
		rm -f "$BATS_TEST_TMPDIR/acknowledged"
		allow_all
		{
			! cp "$BATS_TEST_TMPDIR/$next" "$M/state/import" 2>/dev/null ||
				: >"$BATS_TEST_TMPDIR/acknowledged"
		} 3>&- &
		crash 300 $!
		if [ -e "$BATS_TEST_TMPDIR/acknowledged" ]; then
			pins_same "$BATS_TEST_TMPDIR/$next.export"
		fi
		if cmp -s "$BATS_TEST_TMPDIR/$next.export" "$M/state/export"; then
			read -r next now <<<"$now $next"
		else
			pins_same "$BATS_TEST_TMPDIR/$now.export"
		fi
	done
}

@test "after SIGKILL during a reset the pinset is unchanged or empty, and saved in backups/" {
	pins_fill 500
	for round in $(seq "$rounds"); do
		rm -rf "${M:?}/state" 2>/dev/null 3>&- &
		crash 60 $!
		if [ "$(pins_count)" = 0 ]; then
			cmp "$exported" "$M/backups/$(backups | tail -n 1)"
			import_dump "$dump"
		fi
		pins_same "$exported"
	done
}

@test "after SIGKILL during a batch, all or none of its changes are made" {
	for round in $(seq "$rounds"); do
		before=$(pins_count)
		batch_lines 300 "batch $round " >"$BATS_TEST_TMPDIR/batch"
		cp "$BATS_TEST_TMPDIR/batch" "$M/batch" 2>/dev/null 3>&- &
		crash 60 $!
		pins_are "$before" || pins_are $((before + 300))
	done
}

# settled N: changes a pin. Other changes wait until a batch that had started is finished.
settled() {
	echo "{\"name\":\"$1\"}" >"$M/pins/$(cid_of settled).json"
}

@test "after SIGKILL during a large batch, all or none of its changes are made" {
	settled 0
	for round in $(seq 3); do
		before=$(pins_count)
		batch_lines 6000 "large $round " >"$BATS_TEST_TMPDIR/batch"
		cp "$BATS_TEST_TMPDIR/batch" "$M/batch" 2>/dev/null 3>&- &
		crash 600 $!
		wait_for 10 settled "$round"
		pins_are $((before + 6000)) || { [ "$wrote" -ne 0 ] && pins_are "$before"; }
	done
}

# edited_in ROUND: prints how many pins have the label of that round, and still have their name and their other label.
edited_in() {
	grep '"name":"kept"' "$M/state/export" | grep '"owner":"sales"' | grep -c "\"round\":\"$1\"" || true
}

@test "after SIGKILL during a large batch of edits, all or none are made, and the pins keep their other options" {
	local last=0
	dump_lines 6000 | cids >"$BATS_TEST_TMPDIR/cids"
	sed 's/.*/+& {"name":"kept","metadata":{"owner":"sales","round":"0"}}/' "$BATS_TEST_TMPDIR/cids" \
		>"$BATS_TEST_TMPDIR/batch"
	cp "$BATS_TEST_TMPDIR/batch" "$M/batch"
	for round in $(seq "$rounds"); do
		sed "s/\$/ {\"metadata\":{\"round\":\"$round\"}}/" "$BATS_TEST_TMPDIR/cids" >"$BATS_TEST_TMPDIR/batch"
		cp "$BATS_TEST_TMPDIR/batch" "$M/batch" 2>/dev/null 3>&- &
		crash 300 $!
		wait_for 10 settled "$round"
		if [ "$wrote" -eq 0 ] || [ "$(edited_in "$round")" -gt 0 ]; then
			last=$round
		fi
		[ "$(edited_in "$last")" -eq 6000 ]
		[ "$(find "$M/by-name/kept" -mindepth 1 | wc -l)" -eq 6000 ]
	done
}

@test "after SIGKILL the last written document is complete" {
	cid=$(cid_of whole)
	for round in $(seq "$rounds"); do
		(
			for i in $(seq 100000); do
				bash -c 'echo "{\"name\":\"$1\"}" > "$2"' _ "$i" "$M/pins/$cid.json" 2>/dev/null || exit 0
				echo "$i" >"$BATS_TEST_TMPDIR/last"
			done
		) 3>&- &
		wait_for 20 test -s "$BATS_TEST_TMPDIR/last"
		crash 300 $!
		last=$(cat "$BATS_TEST_TMPDIR/last")
		name=$(jq -r .name "$M/pins/$cid.json")
		[ "$name" = "$last" ] || [ "$name" = $((last + 1)) ]
		rm "$BATS_TEST_TMPDIR/last"
	done
}

# bats test_tags=root
@test "changes on a full disk fail with: No space left on device, and no pin is lost" {
	on_small_disk 12m
	pinfs_start "$(mnt 3)" "$small/c"
	third=$(mnt 3)
	touch "$third/pins/$(cid_of kept).json"
	filler_write "$small/filler"
	dump_lines 20000 >"$BATS_TEST_TMPDIR/dump"
	refused "No space left on device" import_dump "$BATS_TEST_TMPDIR/dump" "$third"
	[ -e "$third/pins/$(cid_of kept).json" ]
	filler_remove "$small/filler"
	touch "$third/pins/$(cid_of after).json"
	pins_are 2 "$third"
	pinfs_stop "$third"
	pinfs_start "$third" "$small/c"
	pins_are 2 "$third"
	pinfs_stop "$third"
	umount "$small"
}

# bats test_tags=root
@test "a peer starts on a full disk, shows its pins, and accepts changes once there is space" {
	on_small_disk 12m
	mkdir "$small/c/pebble" # a store of the Go program, which a start also checks
	echo data >"$small/c/pebble/000002.sst"
	fourth=$(mnt 4)
	pinfs_start "$fourth" "$small/c" -o fresh
	rm "$small/c/store-id"
	touch "$fourth/pins/$(cid_of kept).json"
	pinfs_stop "$fourth"
	python3 "$BATS_TEST_DIRNAME/lib/compact.py" "$small/c/lmdb"
	filler_write "$small/filler"

	pinfs_start "$fourth" "$small/c"
	pins_are 1 "$fourth"
	refused "No space left on device" touch "$fourth/pins/$(cid_of refused).json"
	why_says "No space left on device" "$fourth"
	# Each open folder that was listed is a reader of the store, with an entry in a file on that disk.
	python3 -c 'import os, sys
for folder in [os.open(sys.argv[1], os.O_RDONLY) for _ in range(64)]:
    assert len(os.listdir(folder)) == 1' "$fourth/pins"

	filler_remove "$small/filler"
	touch "$fourth/pins/$(cid_of after).json"
	pins_are 2 "$fourth"
	pinfs_kill9 "$fourth"
	pinfs_start "$fourth" "$small/c"
	pins_are 2 "$fourth"
	[ "$(jq .last_stop_orderly "$fourth/state/info.json")" = false ]
	pinfs_stop "$fourth"
	umount "$small"
}

@test "a failing disk stops the peer with the reason, and the next start has all acknowledged changes" {
	cc -shared -fPIC -o "$BATS_TEST_TMPDIR/meta-fails.so" "$BATS_TEST_DIRNAME/lib/meta-fails.c" ||
		skip "nothing here compiles C"
	pinfs_stop "$M"
	LD_PRELOAD=$BATS_TEST_TMPDIR/meta-fails.so META_FAILS=$BATS_TEST_TMPDIR/fails \
		ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 pinfs_start "$M" "$C"
	touch "$M/pins/$(cid_of kept).json"
	echo '{"name":"refused"}' >"$BATS_TEST_TMPDIR/document"
	: >"$BATS_TEST_TMPDIR/fails"
	# cp reports its first error, since the mount may be gone at the close.
	pid=$(pid_of "$M")
	refused "Input/output error" cp "$BATS_TEST_TMPDIR/document" "$M/pins/$(cid_of refused).json"
	wait_for 12 gone "$pid"
	wait "$pid" || code=$?
	[ "$code" = 1 ]
	wait_for 2 fails mounted "$M"
	grep -F "$C/lmdb/data.mdb could not be written (Input/output error)" "$M.log"
	pinfs_start "$M" "$C"
	pins_are 1
	[ -e "$M/pins/$(cid_of kept).json" ]
	touch "$M/pins/$(cid_of refused).json"
	pins_are 2
}

# bats test_tags=root
@test "a merge interrupted by a full disk is finished when there is space again" {
	local left pins
	on_small_disk 96m
	pinfs_start "$(mnt 3)" "$small/c"
	third=$(mnt 3)
	for left in 12 14 10 16 8; do # MiB; one of these sizes fills the disk while the merge is being applied
		pins=$(pins_count "$third")
		{
			echo '{"import":{"method":"merge"}}'
			dump_lines 20000 "left$left-" | sed 's/.*\("name":[^,]*\).*\("cid":[^,]*\).*/{\1,\2}/'
		} >"$BATS_TEST_TMPDIR/dump"
		head -c "$(($(df -m --output=avail "$small" | tail -n 1) - left))m" /dev/zero >"$small/filler"
		run import_dump "$BATS_TEST_TMPDIR/dump" "$third"
		if [[ $output == *"timed out"* ]]; then
			why_says "will be completed as soon as possible" "$third"
			# What the merge needed only for a moment; it may be finished before that is full.
			filler_write "$small/filler"
			! refused "Device or resource busy" touch "$third/pins/$(cid_of "later$left").json" || break
		fi
		filler_remove "$small/filler"
	done
	filler_remove "$small/filler" # which is there only if the merge had to wait
	wait_for 20 pins_are $((pins + 20000)) "$third"
	cmp "$third/state/export" "$third/state/import"
	touch "$third/pins/$(cid_of later).json"
	pinfs_stop "$third"
	umount "$small"
}
