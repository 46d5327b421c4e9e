#!/usr/bin/env bats
# The files of archive/: who may use them, what they accept, how a command ends, and where the last save shows.
# bats file_tags=asan
# shellcheck disable=SC2016 # inner shells expand their arguments
load lib/common
load lib/http
load lib/archive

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
}

teardown() {
	local disk
	disk=$(mnt 2)
	[ ! -e "$disk.pid" ] || disk_answers
	! have_kubo || kill -CONT "$(<"$BATS_FILE_TMPDIR/kubo.pid")"
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

# start [OPTIONS]: starts the peer, and gives it a pin.
start() {
	pinfs_start "$M" "$C" "$@"
	pin one
}

pin() {
	touch "$M/pins/$(kubo_add "$1").json"
	wait_for 20 status_is "$(cid_of "$1")" pinned
}

restart() {
	pinfs_stop "$M"
	pinfs_start "$M" "$C" "$@"
}

# disk_hangs: sets $hanging to a path on a file system that does not answer, the mount of a suspended peer.
disk_hangs() {
	if [ ! -e "$(mnt 2).pid" ]; then
		pinfs_init "$(cfg 2)"
		pinfs_start "$(mnt 2)" "$(cfg 2)" -o offline
	fi
	kill -STOP "$(pid_of "$(mnt 2)")"
	hanging=$(mnt 2)/backup
}

disk_answers() {
	kill -CONT "$(pid_of "$(mnt 2)")"
}

# save_begins PATH: starts a save in the background, as the process $saving, whose errors go to the file `errors`.
save_begins() {
	env --default-signal=INT bash -c 'echo "$1" >"$2"' - "$1" "$M/archive/save" 2>errors 3>&- &
	saving=$!
	wait_for 10 archive_is running
}

# save_fails: waits for the failure of that save.
save_fails() {
	wait_for 5 gone "$saving"
	fails wait "$saving"
}

metric() {
	sed -n "s/^pinfs_save_$1 //p" "$M/health/pinfs.prom"
}

# reported [FILTER]: whether there is the problem of a failed save, with such facts.
reported() {
	jq -e "any(.kind == \"save_failed\" and (.facts | ${1:-true}))" "$M/health/problems.json"
}

@test "archive/ is in no listing, and the README names it" {
	start
	[ -z "$(find "$M" -name 'archive*')" ]
	grep -F 'archive/save' "$M/README"
	[ "$(cd "$M/archive" && echo *)" = "check daily heal prune restore result save" ]
	archive_is none
	refused "No such file" cp "$M/archive/dump" .
	why_says "only after a command"
}

@test "a path is one line in any usual form, and the exit status is the verdict" {
	local how
	start
	for how in 'echo "$1" >"$2"' 'printf %s "$1" >"$2"' 'printf "\357\273\277%s\r\n\r\n" "$1" >>"$2"' \
		'echo "$1" | iconv -t UTF-16 | tee "$2" >/dev/null' \
		'python3 -Suc "import sys; print(sys.argv[1])" "$1" >"$2"' \
		'python3 -Sc "import sys, pathlib; pathlib.Path(sys.argv[2]).write_text(sys.argv[1])" "$1" "$2"'; do
		for shell in bash dash; do
			stage "$shell: $how"
			fails "$shell" -c "$how" - "$A/absent" "$M/archive/save"
			archive_is failed
			"$shell" -c "$how" - "$A" "$M/archive/save"
			archive_is "done"
		done
	done
	[ "$(archive_snapshots "$A" | wc -l)" = 12 ]
}

@test "anything but the absolute path of an archive or an empty folder is refused with the reason" {
	start
	refused "Invalid argument" archive_do save "secret place"
	why_says absolute
	refused "Invalid argument" archive_do save ""
	refused "No such file" archive_do save "$A/absent"
	why_says "$A/absent"
	ln -s "$M/pins" inside
	refused "Invalid argument" archive_do save "$PWD/inside"
	refused "not empty" archive_do save "$PWD"
	printf '%s\n' "$A" "$A" >two
	refused "Invalid argument" cp two "$M/archive/save"
	why_says "several lines"
	printf '/%05000d\n' 0 >long
	refused "too long" dd if=long of="$M/archive/save" bs=64k
	refused "Invalid argument" cp "$PINFS" "$M/archive/restore"
	refused "Invalid argument" cp /dev/null "$M/archive/save"
	why_says empty
	[ -z "$(ls "$A")" ]
}

@test "archive/dump has its true size, and an open one outlasts the next command" {
	start
	archive_do save "$A"
	cp "$M/archive/dump" first
	pins_same first
	exec 4<"$M/archive/dump"
	pin two
	archive_do save "$A"
	rsync "$M/archive/dump" second
	pins_same second
	[ "$(stat -L --cached=never -c %s /dev/fd/4)" = "$(stat -c %s first)" ]
	cmp first - <&4
	exec 4<&-
	archive_do check "$(archive_snapshots "$A" | head -n 1)"
	cp "$M/archive/dump" "$M/state/import"
	pins_same first
}

# bats test_tags=root
@test "no mount option lets other users use archive/, or learn a path" {
	accounts_there || skip "there is only one user here"
	start -o allow_other,write=pinners,backup=pinners
	archive_do save "$A"
	[ "$(stat -c %a "$M"/archive/* | sort -u)" = 600 ]
	for file in save restore check heal prune; do
		refused "Permission denied" as other bash -c 'echo "$1" >"$2"' - "$A" "$M/archive/$file"
	done
	refused "Permission denied" as other cat "$M/archive/result"
	refused "Permission denied" as other cat "$M/archive/dump"
	rm "$M"/pins/*.json
	archive_do restore "$A"
	fails archive_do save "$A/absent"
	why_says "secret place"
	as other cat "$M"/{why,audit,events,state/import.result,health/{problems,problems.json,pinfs.prom}} >seen
	api GET /web/saves >>seen
	api GET /web/state >>seen
	grep '"op":"archive".*"command":"save","error"' seen
	fails grep "secret place" seen "$C/lmdb/last-save"
}

@test "one command runs at a time, and the next one can follow Ctrl-C at once" {
	start
	archive_do save "$A"
	kill -STOP "$(<"$BATS_FILE_TMPDIR/kubo.pid")"
	echo "the save waits for this" >"$M/files/note"
	save_begins "$A"
	refused busy archive_do save "$A"
	refused busy archive_do prune "$A"
	why_says "archive/save is running"
	fails reported
	kill -INT "$saving"
	archive_do check "$A"
	save_fails
	reported .interrupted
	[ "$(archive_snapshots "$A" | wc -l)" = 1 ]
}

@test "a signal that the program blocks does not cancel its command" {
	start
	kill -STOP "$(<"$BATS_FILE_TMPDIR/kubo.pid")"
	echo "the save waits for this" >"$M/files/note"
	env --block-signal=TERM echo "$A" >"$M/archive/save" 3>&- &
	saving=$!
	wait_for 10 archive_is running
	kill -TERM "$saving"
	refused busy archive_do check "$A"
	kill -CONT "$(<"$BATS_FILE_TMPDIR/kubo.pid")"
	wait "$saving"
	archive_is "done"
}

@test "if the disk of the archive hangs, the mount works, and Ctrl-C and a stop end the command" {
	# The search for leaks at the exit must suspend each thread, which one that waits for the disk prevents.
	ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0 start
	disk_hangs
	save_begins "$hanging"
	pin two
	kill -INT "$saving"
	save_fails
	why_says interrupted
	disk_answers
	archive_do save "$A"

	stage "a stop does not wait for the disk"
	disk_hangs
	save_begins "$hanging"
	peer=$(pid_of "$M")
	pinfs_stop "$M"
	wait "$peer"
	save_fails
	grep "Operation canceled" errors
	pinfs_start "$M" "$C"
	reported '.interrupted and .last_complete'
}

@test "a command without progress times out, and blocks only the commands for its own archive" {
	timers archive_idle=500ms archive_cancel=100ms archive_ending=200ms
	start
	disk_hangs
	refused "timed out" archive_do save "$hanging"
	why_says "without progress"
	reported .reason
	refused busy archive_do save "$hanging"
	why_says "does not answer"
	archive_do save "$A"
	disk_answers
}

@test "an offline peer only checks and prunes, a follower cannot restore, and a read-only mount runs nothing" {
	start
	archive_do save "$A"
	restart -o offline
	for command in save restore heal; do
		refused "Read-only" archive_do "$command" "$A"
		why_says offline
	done
	archive_do check "$A"
	archive_do prune "$A"
	CLUSTER_FOLLOWERMODE=true restart
	refused "Read-only" archive_do restore "$A"
	why_says follower
	restart -o ro
	refused "Read-only" archive_do save "$A"
	archive_is none
}

@test "the metrics and the problems have the last save, also after a restart" {
	local began=$EPOCHSECONDS complete port
	port=$(next_port)
	timers archive_patience=1s
	config_set "$C" ".observations.metrics += {enable_stats: true, prometheus_endpoint: \"/ip4/127.0.0.1/tcp/$port\"}"
	start
	[ "$(metric last_complete_seconds) $(metric failed)" = "0 0" ]
	archive_do save "$A"
	complete=$(metric last_complete_seconds)
	[ "$complete" -ge "$began" ]
	restart
	[ "$(metric last_attempt_seconds) $(metric failed)" = "$complete 0" ]
	curl -sm 10 "127.0.0.1:$port/metrics" | grep -x "pinfs_save_last_complete_seconds $complete"

	stage "the report of a mistyped path can be dismissed"
	wait_for 2 is_later "$complete"
	fails archive_do save "$A/typo"
	grep 'No such file.*echo save_failed > health/dismiss$' "$M/health/problems"
	echo save_failed >"$M/health/dismiss"
	fails reported

	stage "an incomplete save is reported until a save succeeds"
	touch "$M/pins/$(cid_of nowhere).json"
	refused "Input/output" archive_do save "$A"
	restart
	reported .incomplete
	[ "$(metric last_complete_seconds) $(metric failed)" = "$complete 1" ]
	rm "$M/pins/$(cid_of nowhere).json"
	archive_do save "$A"
	fails reported

	stage "a save that was killed has failed"
	disk_hangs
	save_begins "$hanging"
	wait_for 10 grep failed "$C/lmdb/last-save"
	pinfs_kill9 "$M"
	save_fails
	pinfs_start "$M" "$C"
	reported .interrupted
}

@test "a record of the last save that is damaged or cannot be written stops neither the peer nor a save" {
	start
	echo '{"complete_ms":1' >"$C/lmdb/last-save"
	restart
	grep 'last-save: invalid JSON' "$M.log"
	[ "$(metric last_complete_seconds)" = 0 ]
	chmod a-w "$C/lmdb"
	run archive_do save "$A"
	chmod u+w "$C/lmdb"
	[ "$status" = 0 ]
	[ "$(metric last_complete_seconds)" -gt 0 ]
	grep 'will not know of this save' "$M.log"
}

@test "a CAR file in place of a list of pins is refused with the command that restores it" {
	start
	archive_do save "$A"
	printf '\x0a\xa1\x67version\x02\0\0\0\0' >v2.car
	for car in "$A"/*.car "$(archive_largest_pack "$A")" v2.car; do
		for file in batch state/import state/check; do
			refused "Invalid argument" cp "$car" "$M/$file"
			head -n 1 "$M/why" | grep "$file: .*echo FOLDER > archive/restore"
		done
	done
	pins_are 1
}

@test "the page shows the last save and its command, and refuses a snapshot as a list of pins" {
	command -v chromium >/dev/null || skip "chromium is not installed"
	start
	timeout $((60 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/lib/browse.py" "$(api_url)" "$PWD/chromium" <<-EOF
		open backup
		wait knows of no complete backup
		click Save or restore in a terminal
		wait ~/pinfs/archive/save
		run echo "$A" >"$M/archive/save" && cp "$A"/*.car snapshot.car
		run ! echo "$A/typo" >"$M/archive/save"
		reload
		wait Last complete backup by this machine
		wait has failed. Save again.
		attach $PWD/snapshot.car
		wait This is a CAR file
		shots archive
	EOF
}
