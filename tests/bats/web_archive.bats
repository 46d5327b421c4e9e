#!/usr/bin/env bats
# Looking into the daily archives over HTTP, and with the web page in Chromium. Screenshots are in the folder
# $PINFS_SHOTS, if that is set.
# bats file_tags=asan,tsan-release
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
	A=$(archive_folder "secret place") F=$M/files
	rm -rf "$C" "$M.log"
	pinfs_init "$C"
}

teardown() {
	[ ! -e "$(mnt 2).pid" ] || kill -CONT "$(pid_of "$(mnt 2)")"
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

# start [OPTIONS]: starts the peer, and gives it the file docs/tax.txt.
start() {
	pinfs_start "$M" "$C" "$@"
	mkdir "$F/docs"
	echo "first return" >"$F/docs/tax.txt"
}

# daily [FOLDER]: turns daily backups on, waits for the end of the first run, and sets $S to its snapshot.
daily() {
	local folder=${1:-$A}
	archive_do daily "$folder"
	wait_for 30 has_daily_run "$folder"
	S=$(basename "$(archive_snapshots "$folder" | tail -n 1)" .car)
}

has_daily_run() {
	compgen -G "$1/daily-*/*.car" >/dev/null && [ "$(archive_value command)" = prune ] && archive_is "done"
}

# get STATUS QUERY [curl options]: the reply must have this status, and no path. It is left in head and body.
get() {
	api GET "/web/archive?$2" -D head "${@:3}" >body
	[ "$(code)" = "$1" ] || { cat head body && return 1; }
	fails grep -a -e "secret place" -e "$BATS_TEST_TMPDIR" head body
}

names() {
	jq -r '.entries[].name' body
}

has_open_files() {
	find "/proc/$(pid_of "$M")/fd" -lname "$A*" | grep -q . || grep -q "$A" "/proc/$(pid_of "$M")/maps"
}

readers_are() {
	[ "$(cat "/proc/$(pid_of "$M")"/task/*/comm | grep -cx 'web archive')" = "$1" ]
}

# damage TEXT: changes the first byte of this text in the packs.
damage() {
	local pack at
	pack=$(grep -alr "$1" "$A/packs")
	at=$(grep -abo "$1" "$pack" | cut -d : -f 1)
	printf '#' | dd of="$pack" bs=1 seek="$at" conv=notrunc status=none
}

# damaged_film: saves the file docs/film, of which a block near the end is then damaged in the archive.
damaged_film() {
	{ head -c 3000000 /dev/urandom && echo "the last scene"; } >"$F/docs/film"
	daily
	damage "the last scene"
}

browse() {
	command -v chromium >/dev/null || skip "chromium is not installed"
	timeout $((90 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/lib/browse.py" "$(api_url)" "$PWD/chromium"
}

@test "the snapshots of a daily archive are listed, and their files are sent like other downloads" {
	local odd=$'50% \xff<b>' result
	start
	get 404 ""
	grep archive/daily body
	head -c 2000000 /dev/urandom | tee film >"$F/docs/film"
	echo odd >"$F/docs/$odd"
	: >"$F/docs/empty"
	ln -s /etc/passwd "$F/docs/link"
	touch -d 2026-03-04T05:06:07Z "$F/docs/tax.txt"
	daily
	result=$(<"$M/archive/result")
	api GET /web/saves | jq -e '.daily == 1 and .complete'
	get 200 "n=0&path="
	[ "$(names)" = "$S" ]
	get 200 "path=$S/files/docs"
	[ "$(names | paste -sd /)" = "50%25 %FF<b>/empty/film/link/tax.txt" ]
	jq -e '.entries[4] == {name: "tax.txt", type: "file", size: 13, time: "2026-03-04T05:06:07Z"}
		and .entries[3].type == "link" and .next == null' body

	stage "files"
	get 200 "path=$S/files/docs/film"
	cmp body film
	get 206 "path=$S/files/docs/film" -r 1500000- -H "If-Range: $(sed -n 's/^ETag: \(.*\)\r/\1/p' head)"
	cmp body <(tail -c +1500001 film)
	get 200 "path=$S/files/docs/50%2525+%25FF%3Cb%3E"
	[ "$(<body)" = odd ]
	get 200 "path=$S/files/docs/empty"
	[ ! -s body ]
	get 200 "path=$S/files/docs/link"
	[ "$(<body)" = /etc/passwd ]
	get 200 "path=$S/files/docs/tax.txt"
	api GET "/web/files/content?path=docs/tax.txt" -D present
	grep 'Content-Security-Policy: sandbox' head
	diff <(grep -v '^Date\|^ETag' head) <(grep -v '^Date\|^ETag' present)
	get 403 "path=$S/files/docs/tax.txt" -H "Sec-Fetch-Dest: script"

	stage "wrong requests"
	get 404 "path=$S/files/docs/absent"
	get 404 "n=1"
	get 404 "n=99999999999999999999999"
	get 400 "n=-1"
	get 400 "path=$S/../packs"
	get 404 "path=packs"
	get 409 "path=$S/files/docs/link/x"
	get 409 "path=$S/files/docs/tax.txt&list=true"
	[ "$(<"$M/archive/result")" = "$result" ]
}

@test "a large folder of an archive is listed in sorted pages, and can be filtered by words" {
	local after=
	start
	mkdir "$F/many"
	(cd "$F/many" && touch {a,B,c}{100..169} "Letter to Müller 12")
	daily
	for remaining in 111 11 0; do
		get 200 "path=$S/files/many&after=$after"
		names >>listed
		[ "$(jq .remaining body)" = "$remaining" ]
		after=$(jq -r .next body)
	done
	[ "$after" = null ]
	diff listed <(printf '%s\n' {a,B,c}{100..169} "Letter to Müller 12")
	get 200 "path=$S/files/many&text=12+muller"
	[ "$(names)" = "Letter to Müller 12" ]
}

# bats test_tags=root
@test "only the owner on the same machine, or a client with a password, can look into an archive" {
	accounts_there || skip "there is only one user here"
	# status_for USER [curl options]
	status_for() {
		as "$1" curl -s -m $((10 * PINFS_SLOW)) -o /dev/null -w '%{http_code}' "${@:2}" "$url/web/archive?path=$S/files/docs/tax.txt"
	}
	local url
	url=$(api_url)
	start -o allow_other,write=pinners,backup=pinners
	daily
	[ "$(status_for root)" = 200 ]
	as other curl -sf "$url/web/backups"
	[ "$(status_for other) $(status_for other -I)" = "403 403" ]
	get 403 "" -H "X-Forwarded-For: 192.0.2.1"
	get 403 "" -H "Host: nas.local" -H "X-Pinfs-Page: 1"
	grep "IP address" body

	stage "rights for all users do not include it"
	pinfs_stop "$M"
	config_set "$C" '.fuse.http_rights = "all"'
	pinfs_start "$M" "$C"
	as other curl -sf "$url/web/backups"
	[ "$(status_for other) $(status_for root)" = "403 200" ]

	stage "passwords"
	pinfs_stop "$M"
	config_set "$C" '.api.restapi.basic_auth_credentials = {ann: "secret"}'
	pinfs_start "$M" "$C"
	[ "$(status_for other -u ann:secret -H "Host: nas.local" -H "X-Pinfs-Page: 1")" = 200 ]
	[ "$(status_for other -u ann:wrong) $(status_for root)" = "401 401" ]
}

@test "an archive that nobody reads has no open files, and its disk can leave and return" {
	timers web_archive_keep=2s
	start
	daily
	get 200 "path=$S/files/docs/tax.txt"
	wait_for 10 readers_are 0
	pinfs_stop "$M"
	timers web_archive_keep=1h
	pinfs_start "$M" "$C"
	get 200 "path=$S/files/docs/tax.txt"
	wait_for 10 fails has_open_files
	readers_are 1
	mv "$A" away
	get 503 ""
	grep "not plugged in" body
	mkdir "$A"
	get 503 "path=$S/files/docs/tax.txt"
	mv -T away "$A"
	get 200 "path=$S/files/docs/tax.txt"
	chmod 0 "$A"
	[ "$EUID" = 0 ] || get 500 ""
	chmod 700 "$A"
}

@test "a download from an archive breaks off at damaged bytes, and other files stay readable" {
	start
	echo "a damaged note" >"$F/docs/note"
	damaged_film
	damage "a damaged note"
	run api GET "/web/archive?path=$S/files/docs/film" -o film
	[ "$status" = 18 ] # curl has got fewer bytes than were announced
	get 500 "path=$S/files/docs/note"
	grep damaged body
	get 200 "path=$S/files/docs"
	jq -e '[.entries[] | [.name, .missing]] == [["film", null], ["note", true], ["tax.txt", null]]' body
	get 200 "path=$S/files/docs/tax.txt"
	echo "no snapshot" >"$A/2026-12-01T09-30-00Z.car"
	get 200 ""
	jq -e '[.entries[].missing] == [true, null]' body
	get 500 "path=2026-12-01T09-30-00Z/files"
}

@test "if the disk of an archive hangs, its requests fail, and nothing else waits, not even a stop" {
	local other peer
	local -a waiting
	other=$(archive_folder other)
	timers web_archive_patience=1h
	# The search for leaks at the exit must suspend each thread, which one that waits for the disk prevents.
	export ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0
	start
	daily
	daily "$other"
	pinfs_init "$(cfg 2)"
	pinfs_start "$(mnt 2)" "$(cfg 2)" -o offline
	kill -STOP "$(pid_of "$(mnt 2)")"
	mv "$A" away
	ln -s "$(mnt 2)/backup" "$A"
	for i in {1..13}; do
		curl -s -m $((60 * PINFS_SLOW)) -o "reply$i" "$(api_url)/web/archive" 3>&- &
		waiting+=($!)
	done
	wait_for 10 grep -r --include='reply*' "Too many requests" .
	readers_are 1
	get 200 "n=1&path=$S/files/docs/tax.txt"
	[ "$(api GET "/web/files/content?path=docs/tax.txt")" = "first return" ]
	peer=$(pid_of "$M")
	pinfs_stop "$M"
	wait "$peer" "${waiting[@]}"
	[ "$(grep -l "shutting down" reply* | wc -l)" = 12 ]

	stage "a request does not wait for ever, and the archive is readable when its disk answers again"
	timers web_archive_patience=500ms
	pinfs_start "$M" "$C"
	get 504 ""
	get 504 ""
	grep "does not answer" body
	readers_are 1
	rm "$A"
	mv away "$A"
	kill -CONT "$(pid_of "$(mnt 2)")"
	wait_for 10 get 200 ""
}

@test "the page says how to turn daily backups on, shows their age, and finds a file of an unknown date" {
	start
	echo "first letter" >"$F/docs/letter.txt"
	archive_do save "$A"
	echo "second, longer return" >"$F/docs/tax.txt"
	archive_do save "$A"
	mv "$(archive_snapshots "$A" | tail -n 1)" "$A/2026-12-02T09-30-00Z.incomplete.car"
	mv "$(archive_snapshots "$A" | tail -n 1)" "$A/2026-12-01T09-30-00Z.car"
	rm "$F/docs/tax.txt"
	mkdir saved "$F/later"
	TZ=UTC browse <<-EOF
		open overview
		wait Last complete backup by this machine
		wait Daily backups are off.
		click link Turn them on
		wait echo /mnt/usb/pinfs > ~/pinfs/archive/daily
		shots backup-off
		run echo "$A" >"$M/archive/daily"
		wait Daily backups are on.
		check [...document.querySelectorAll('.snapshots .state')].map((one) => one.textContent).join() === 'complete,incomplete,complete'
		wait link Dec 2, 2026, 9:30
		check !document.documentElement.outerHTML.includes('secret place')
		shots backup-on
		click link Browse all snapshots
		click link docs
		wait 3 items in 3 snapshots
		click searchbox Filter by name
		type TAX
		wait 2 items in 3 snapshots
		shots backup-find
		save $PWD/saved
		click link Download tax.txt of Dec 1, 2026
		poll grep -x "first return" saved/tax.txt
		click link Dec 2, 2026
		wait This snapshot is incomplete
		wait cell 22 B
		click button Older
		wait cell 13 B
		gone letter.txt
		reload
		wait cell 13 B
		reach button Newer
		press Enter
		wait cell 22 B
		press Enter
		wait No name in this folder contains "TAX".
		click link Saved files
		click link later
		wait This folder is empty.
		click button Older
		wait This snapshot does not have this folder.
		back
		wait This folder is empty.
		run mv "$A" away
		click link Backup
		wait not plugged in
		shots backup-absent
		run echo "$PWD/away/2026-12-01T09-30-00Z.car" >"$M/archive/restore"
		click link Overview
		wait has not brought everything back
		check !document.querySelector('.problems').textContent.includes('\u0060')
	EOF
}

@test "the browser does not keep a download from an archive that has broken off, and the overview reports the damage" {
	start
	damaged_film
	mkdir saved
	browse <<-EOF
		open backup?n=0&snapshot=$S&path=files/docs
		wait link Download film
		save $PWD/saved
		click link Download film
		downloaded canceled
		click link Download tax.txt
		downloaded completed
		run ! echo "$A" >"$M/archive/check"
		click link Overview
		wait has found damage in the archive
		check !document.documentElement.outerHTML.includes('secret place')
		click button Dismiss
		gone has found damage in the archive
	EOF
	[ ! -e saved/film ]
}
