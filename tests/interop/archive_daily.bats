#!/usr/bin/env bats
# Daily backups, and the problems of backups, on a peer whose date jumps. test_daily_sim.c has the retention.
# bats file_tags=asan,tsan
# shellcheck disable=SC2016,SC2034,SC2154 # inner shells expand their arguments; what the libraries use and set
load ../bats/lib/common
load ../bats/lib/archive
load lib/trouble
load lib/daily

setup_file() {
	journey_begin
	! have_kubo || kubo_start
}

setup() {
	skip_without_kubo
	cd "$BATS_TEST_TMPDIR" || return
	A=$(archive_folder "secret place")
	rm -rf "$C" "$M.log"
	pinfs_init "$C"
	program=$(troubled)
	# The days of the test begin at noon, far from 03:00.
	export TZ=UTC0
	noon=$(($(date -ud 'tomorrow 12:00' +%s) - EPOCHSECONDS))
	set_day 0
}

teardown() {
	[ ! -e "$(mnt 2).pid" ] || kill -CONT "$(pid_of "$(mnt 2)")"
	! have_kubo || kill -CONT "$(<"$BATS_FILE_TMPDIR/kubo.pid")"
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

start() {
	PINFS=$program pinfs_start "$M" "$C"
}

write_note() {
	echo "$1" >"$M/files/note"
	sync "$M/files/"
}

# is_done [FOLDER]: whether the folder has a snapshot of today, and no run goes on.
is_done() {
	compgen -G "${1:-$A}/${today}T*.car" && grep -Fx -A 1 "${1:-$A}" "$M/archive/daily" | grep "done for today"
}

# has_retried_at HOUR: whether a retry has ended in that hour without a snapshot.
has_retried_at() {
	jq -e --arg hour "T$1:" '.state == "incomplete" and .snapshot == null and (.started | contains($hour))' \
		"$M/archive/result" && daily_says "tried each hour"
}

# hide FOLDER, show FOLDER: leave only the mount point of a disk, and bring the disk back.
hide() {
	mv "$1" "$1.away" && mkdir "$1"
}

show() {
	rmdir "$1" && mv "$1.away" "$1"
}

# relink LINK TARGET: ln -f would look at the target, which may hang.
relink() {
	rm "$1" && ln -sT "$2" "$1"
}

@test "one line turns daily backups on, they wait for their disk, and off ends them" {
	start
	refused "No such file" archive_do daily "$A/typo"
	refused "Invalid" archive_do daily "$M/files"
	[ -z "$(<"$M/archive/daily")" ]
	archive_do daily "$A"
	write_note one
	wait_for 20 is_done
	compgen -G "$A/daily-*/checked-${today%-*}"
	is_calm

	stage "a machine that was off catches up, but saves only once a day"
	pinfs_stop "$M"
	start
	is_done "$A"
	pinfs_stop "$M"
	set_day 3
	start
	wait_for 20 is_done
	[ "$(archive_snapshots "$A" | wc -l)" = 2 ]
	daily_says "snapshots: 2"

	stage "an absent disk is no failure, until the backup is late"
	hide "$A"
	set_day 9
	wait_for 20 daily_says "waiting for the disk"
	is_calm
	[ "$(archive_value command)" = prune ]
	set_day 14
	wait_for 20 reported backup_late '.daily and .days == 10 or .days == 11'
	show "$A"
	set_day 14 120
	wait_for 20 is_done
	is_calm

	stage "a user's command keeps its result for an hour"
	set_day 14 50400 # 02:00
	archive_do save "$A"
	set_day 14 53900
	archive_do check "$A"
	set_day 15 -32000 # 03:06
	wait_for 20 daily_says "until an hour after"
	[ "$(archive_value command)" = check ]
	set_day 15
	wait_for 20 is_done
	daily_says "kept until you remove them: [1-9]"

	stage "they continue after the data folder was replaced"
	pinfs_stop "$M"
	rm -r "$C/lmdb" "$C/store-id"
	set_day 16
	start
	write_note two
	wait_for 20 is_done
	is_calm

	stage "off ends the backups and their reports"
	archive_do daily off
	set_day 100
	pinfs_stop "$M"
	start
	[ -z "$(<"$M/archive/daily")" ]
	is_calm
	cat "$M"/{audit,events,config/service.json} "$M.log" >seen
	grep '"command":"prune","daily":true' seen
	fails grep "secret place" seen
}

@test "after folders were emptied, a restore names the snapshot that was kept from before that loss" {
	local before
	start
	mkdir "$M/files/docs"
	seq 20000 >"$M/files/docs/thesis"
	archive_do daily "$A"
	wait_for 20 is_done
	before=$(basename "$A"/*.car)
	rm "$M/files/docs/thesis"
	set_day 1
	wait_for 20 is_done
	daily_says "before a mass loss: ${before%.car}"
	archive_do restore "$A"
	reported restore_partial ".before_loss == \"$before\""
	jq -r '.[].remedies[].command | strings | select(contains("archive/restore"))' "$M/health/problems.json" >pasted
	(cd "$M" && ARCHIVE=$A bash -e "$OLDPWD/pasted")
	jq -r '.earlier[].command' "$M/archive/result" | bash -e
	seq 20000 | cmp - "$M/files/docs/thesis"
}

@test "a user's command cancels a daily run, which is no failure" {
	start
	write_note one
	kill -STOP "$(<"$BATS_FILE_TMPDIR/kubo.pid")"
	echo "the save waits for this" >"$M/files/note"
	archive_do daily "$A"
	wait_for 20 daily_says saving
	refused "No such file" archive_do check "$A"
	why_says "has no snapshot"
	daily_says "until an hour after"
	fails reported save_failed
	kill -CONT "$(<"$BATS_FILE_TMPDIR/kubo.pid")"
	set_day 0 3700
	wait_for 30 is_done
}

@test "an incomplete daily save says that it removes nothing, and names the pin" {
	local pin
	start
	write_note one
	pin=$M/pins/$(cid_of lost).json
	echo '{"name":"lost film"}' >"$pin"
	archive_do daily "$A"
	wait_for 60 is_done
	pinfs_stop "$M"
	start
	reported save_failed '.daily and .incomplete and .pins_missing == 1'
	grep "remove no old snapshots.*'lost film'.*archive/heal" "$M/health/problems"
	daily_says incomplete

	stage "a retry adds nothing while the content is missing, and does not undo a dismissal"
	wait_for 60 has_retried_at 12
	echo save_failed >"$M/health/dismiss"
	set_day 0 3900
	wait_for 60 has_retried_at 13
	[ "$(archive_snapshots "$A" | wc -l)" = 1 ]
	is_calm

	stage "a retry adds a complete snapshot on the same day, and keeps the incomplete one"
	rm "$pin"
	set_day 0 7800
	wait_for 60 daily_says "done for today$"
	[ "$(archive_snapshots "$A" | wc -l)" = 2 ]
	compgen -G "$A/${today}T14*Z.car"
	[ "$(archive_value command)" = prune ]
	is_calm
}

@test "a path that is gone is late after 45 days although another one works, until off names it" {
	local nas
	nas=$(archive_folder "secret nas")
	start
	write_note one
	archive_do daily "$A"
	archive_do daily "$nas"
	wait_for 20 is_done
	wait_for 20 is_done "$nas"
	hide "$nas"
	set_day 44
	wait_for 20 is_done
	is_calm
	set_day 46
	wait_for 20 is_done
	reported backup_late '.one_path and .days >= 45'
	daily_says "last complete backup: $(jq -r '.[].facts.last_complete | strings[:19]' "$M/health/problems.json")"
	fails grep secret "$M/health/problems"
	refused "No such file" archive_do daily "off $nas/typo"
	archive_do daily "OFF  $nas/"
	is_calm
	fails daily_says "secret nas"
	set_day 47
	wait_for 20 is_done
}

# continues_plan COMMIT: checks that this build continues the daily backups that that release has made on two days.
continues_plan() {
	local day first
	zstd -dcq "$project/tests/stores/schema3-$1/daily.tzst" | tar --warning=no-timestamp -xf -
	rm -r "$A" "$C"
	mkdir "$A"
	mv peer "$C"
	config_local "$C"
	jq -c --arg path "$A" '.archives[0].path = $path' "$C/daily-archives" >plan
	cp plan "$C/daily-archives"
	kubo_add daily
	first=$(basename "$(archive_snapshots archive | head -n 1)")
	noon=$(($(date -ud "${first%T*} 12:00" +%s) - EPOCHSECONDS))

	stage "without its disk, the plan knows the last backup"
	set_day 1 600
	start
	wait_for 20 daily_says "last complete backup: $today"
	pinfs_stop "$M"

	stage "the disk gets further snapshots"
	mv -T archive "$A"
	for day in 2 3; do
		set_day "$day"
		start
		wait_for 30 is_done
		daily_says "last complete backup: $today"
		daily_says "snapshots: $((day + 1))$"
		fails daily_says "another disk"
		archive_do check "$A"
		is_calm
		pinfs_stop "$M"
	done
}

@test "the plan and the archive of the daily backups of 0.4.0 continue" {
	continues_plan 9f3f00cb
}

@test "the plan and the archive of the daily backups of 0.5.0 continue" {
	continues_plan c70519e6
}

@test "damage stays reported after a restart and a save, until a check or a prune passes" {
	start
	seq 20000 >"$M/files/photo"
	archive_do save "$A"
	printf X | dd of="$(archive_largest_pack "$A")" bs=1 seek=50000 conv=notrunc status=none
	fails archive_do check "$A"
	pinfs_stop "$M"
	start
	archive_do save "$A"
	archive_do check "$(archive_value snapshot)"
	reported archive_damaged
	fails grep "secret place" "$M/health/problems" "$C/lmdb/last-save"
	archive_do prune "$A"
	is_calm
}

@test "a timer of one's own that has stopped is reported, also after a restart" {
	local day
	start
	write_note one
	for day in 0 1 2; do
		set_day "$day"
		archive_do save "$A"
	done
	pinfs_stop "$M"
	set_day 13
	start
	reported backup_late '.daily | not'
	echo backup_late >"$M/health/dismiss"
	set_day 100
	is_calm
}

@test "a daily disk that hangs stops neither other disks, nor commands, nor off, nor a stop" {
	local hanging second peer
	timers archive_cancel=100ms archive_ending=1s
	# The search for leaks at the exit must suspend each thread, which one that waits for the disk prevents.
	ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0 start
	write_note one
	hanging=$BATS_TEST_TMPDIR/nas second=$(archive_folder second)
	ln -s "$A" "$hanging"
	archive_do daily "$hanging"
	archive_do daily "$second"
	wait_for 20 is_done "$hanging"
	wait_for 20 is_done "$second"
	# The mount of a suspended peer is a file system that does not answer.
	pinfs_init "$(cfg 2)"
	pinfs_start "$(mnt 2)" "$(cfg 2)" -o offline
	kill -STOP "$(pid_of "$(mnt 2)")"
	relink "$hanging" "$(mnt 2)/backup"
	set_day 1
	wait_for 20 is_done "$second"
	wait_for 20 daily_says "does not answer"
	archive_do check "$second"
	refused busy archive_do save "$hanging/"
	why_says "does not answer"

	stage "the backups continue when the disk answers"
	relink "$hanging" "$A"
	kill -CONT "$(pid_of "$(mnt 2)")"
	wait_for 20 archive_do check "$hanging"
	set_day 2
	wait_for 20 is_done "$hanging"
	wait_for 20 is_done "$second"

	stage "off and a stop do not wait for the disk"
	kill -STOP "$(pid_of "$(mnt 2)")"
	relink "$hanging" "$(mnt 2)/other"
	set_day 3
	wait_for 20 daily_says "looking for the disk\|does not answer"
	archive_do daily off
	peer=$(pid_of "$M")
	pinfs_stop "$M"
	wait "$peer"
}

@test "the setting makes daily backups without a mount, and a path that it cannot use is a problem" {
	local peer
	start
	write_note one
	pinfs_stop "$M"
	CLUSTER_FUSE_DAILYARCHIVES=$A "$PINFS" -f --no-mount -o "config=$C" >>"$M.log" 2>&1 3>&- &
	peer=$!
	wait_for 20 compgen -G "$A/daily-*/*Z.car" || { stop_pid "$peer" && false; }
	stop_pid "$peer"

	config_set "$C" '.fuse.daily_archives = [$a, $a + "/typo"]' --arg a "$A"
	start
	wait_for 20 reported daily_failed .refused
	daily_says "error: .*typo"
	wait_for 20 is_done
	fails grep "secret place" "$M/health/problems" "$M/config/service.json" "$M.log"
}
