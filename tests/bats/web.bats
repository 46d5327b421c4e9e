#!/usr/bin/env bats
# Daily work with nothing but a browser: the web page in Chromium, with a real Kubo. Screenshots are in the
# folder $PINFS_SHOTS, if that is set.
# bats file_tags=long
load lib/common
load lib/http

setup_file() {
	journey_begin
	! have_kubo || kubo_start
	pinfs_init "$C"
	config_set "$C" '.ipfs_connector.ipfshttp.pin_timeout = "2s" | .cluster.pin_recover_interval = "1h"'
	timers pin_retry=1h # only a button of the page starts another attempt
	pinfs_start "$M" "$C"
}

setup() {
	skip_without_kubo
	command -v chromium >/dev/null || skip "chromium is not installed"
	rm -f "$M"/pins/*.json
	rm -rf "$M"/files/site~versions
	shots=${PINFS_SHOTS:-$BATS_TEST_TMPDIR}
	shown=$BATS_TEST_TMPDIR/shown
}

# browse: runs the commands on standard input in Chromium (see browse.py).
browse() {
	timeout $((60 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/lib/browse.py" "$(api_url)" "$BATS_TEST_TMPDIR/chromium"
}

# pins NAME...: pins the content NAME under this name.
pins() {
	local name
	for name; do
		kubo_add "$name" >/dev/null
		jq -nc --arg name "$name" '{$name}' >"$M/pins/$(cid_of "$name").json"
	done
}

# make_public: lets the page offer links. Kubo itself stays offline.
make_public() {
	kubo_rpc 'config?arg=Routing.Type&arg=auto' >/dev/null
}

names() {
	jq -r .name "$M/state/export" | sort
}

@test "CIDs, links and paths are pinned with a name, copies and an expiry" {
	local a b folder
	a=$(cid_of a) b=$(cid_of b)
	folder=$(printf c | kubo_rpc 'add?cid-version=1&wrap-with-directory=true' -F 'file=@-;filename=c.txt' | tail -n 1 | jq -r .Hash)
	browse <<-EOF
		open pins
		click button Add
		wait textbox CIDs and links
		type https://ipfs.io/ipfs/$a?filename=a.txt
		press Enter
		type ipfs://$b
		press Enter
		type https://$folder.ipfs.dweb.link/c.txt
		click textbox Name
		type from the browser
		choose Copies 1
		choose Expires in a week
		shot $shots/add.png
		click button Add
		wait link from the browser
	EOF
	wait_for 10 test -e "$M/pins/$a.json"
	jq -e '.name == "from the browser" and .replication_factor_max == 1 and (.expire_at > "2026")' "$M/pins/$a.json"
	[ -e "$M/pins/$b.json" ]
	[ "$(pins_count)" = 3 ]
}

@test "files and folders are added by drag and drop, and can be opened" {
	mkdir -p "$BATS_TEST_TMPDIR/photos/2026"
	echo text >"$BATS_TEST_TMPDIR/photos/2026/a.txt"
	echo text >"$BATS_TEST_TMPDIR/photos/c++ 50%25.txt"
	echo "hello from a file" >"$BATS_TEST_TMPDIR/hello.txt"
	browse <<-EOF
		open overview
		wait rowheader alpha
		drop $BATS_TEST_TMPDIR/photos $BATS_TEST_TMPDIR/hello.txt
		wait 3 files
		shot $shots/drop.png
		click button Add
		wait Added hello.txt, photos.
		open pins
		wait link hello.txt
		wait cell 18 B
		click button Copy CID
		wait Copied CID.
		click link hello.txt
		wait link Open (18 B)
		shot $shots/details.png
	EOF
	[ "$(names)" = $'hello.txt\nphotos' ]
	[ "$(api GET "/web/content/$(jq -r 'select(.name == "hello.txt") | .cid' "$M/state/export")")" = "hello from a file" ]
	kubo_rpc "ls?arg=$(jq -r 'select(.name == "photos") | .cid' "$M/state/export")" |
		jq -e '.Objects[0].Links | map(.Name) == ["2026", "c++ 50%25.txt"]'
}

@test "a folder can be looked into, and others get a link to it" {
	mkdir -p "$BATS_TEST_TMPDIR/photos/2026"
	echo picture >"$BATS_TEST_TMPDIR/photos/2026/a b.txt"
	echo readme >"$BATS_TEST_TMPDIR/photos/readme.txt"
	make_public
	browse >"$shown" <<-EOF
		open pins
		wait 0 pins
		drop $BATS_TEST_TMPDIR/photos
		wait 2 files
		click button Add
		click link photos
		wait link readme.txt
		shot $shots/folder.png
		click button 2026/
		wait link a b.txt
		tree
		click button Share a link
		wait https://dweb.link/ipfs/
		shot $shots/share.png
		click textbox Gateway
		press Backspace
		click button Copy link
		wait Copied the link.
	EOF
	[ "$(api GET "/web/content/$(jq -r .cid "$M/state/export")?path=2026/a%20b.txt")" = picture ]
	api GET "/web/content/$(jq -r .cid "$M/state/export")?path=../$(kubo_add other)"
	[ "$(code)" -ge 400 ]
}

# undo_latest: undoes the latest change.
undo_latest() {
	api POST "/web/undo?change=$(api GET '/web/changes?limit=1' | jq -r '.changes[0].id')"
}

@test "a folder in files/ is shown with its earlier versions" {
	mkdir "$M/files/site"
	echo one >"$M/files/site/index.html"
	sync "$M/files/site"
	echo two >"$M/files/site/news.html"
	sync "$M/files/site"
	api GET '/web/changes?limit=1' | jq -e '.changes[0].can_undo'
	browse <<-EOF
		open pins
		click button Show 1 earlier version
		wait earlier version, replaced
		wait 2 pins
		shot $shots/versions.png
		open pins?cid=$(jq -r 'select(.metadata.replaced == null).cid' "$M/state/export")
		wait link news.html
		wait strong
		shot $shots/version.png
		click link earlier version, replaced on
		wait term Earlier version
		wait link index.html
	EOF
	echo three >"$M/files/site/news.html"
	sync "$M/files/site"
	api GET '/web/changes?limit=2' | jq -e '.changes | map(.can_undo) == [true, false]'
	undo_latest
	wait_for 20 grep -x two "$M/files/site/news.html"
	rm -r "$M/files/site"
	sync "$M/files/"
	undo_latest
	wait_for 20 grep -x two "$M/files/site/news.html"
}

@test "a form says what is missing, and uses the names that links have" {
	browse <<-EOF
		open pins
		click button Add
		wait textbox CIDs and links
		type https://ipfs.io/ipfs/$(cid_of a)?filename=Satzung%202026.pdf
		choose Expires on a date
		click button Add
		wait Expires on
		choose Expires in a week
		click button Add
		wait link Satzung 2026.pdf
	EOF
	[ "$(names)" = "Satzung 2026.pdf" ]
	jq -e '.expire_at > "2026"' "$M"/pins/*.json
}

@test "with the keyboard alone, a change is undone, and a removed pin leaves its dialog" {
	local commands=$BATS_TEST_TMPDIR/commands browser
	pins one two
	mkfifo "$commands"
	browse <"$commands" >"$shown" &
	browser=$!
	exec 5>"$commands"
	printf '%s\n' "open pins?cid=$(cid_of one)" "wait dialog one" focus >&5
	wait_for 20 test -s "$shown"
	rm "$M/pins/$(cid_of one).json"
	printf '%s\n' "wait one is not pinned any more." "open overview" "wait button Undo: Removed one" \
		"reach button Undo: Removed one" "press Enter" "wait Undone." >&5
	exec 5>&-
	wait "$browser"
	[ "$(names)" = $'one\ntwo' ]
}

@test "with the keyboard alone, a folder and its earlier version are looked into, and others get a link" {
	mkdir -p "$M/files/site/news"
	echo one >"$M/files/site/news/first.txt"
	sync "$M/files/site"
	echo two >"$M/files/site/index.html"
	sync "$M/files/site"
	make_public
	browse <<-EOF
		open pins
		wait button Show 1 earlier version
		reach link site
		press Enter
		wait link index.html
		reach button news/
		press Enter
		wait link first.txt
		reach button Share a link
		press Enter
		wait dialog Share a link
		reach button Copy link
		press Enter
		wait Copied the link.
		press Escape
		reach link earlier version, replaced on
		press Enter
		wait term Earlier version
	EOF
	rm -r "$M/files/site"
}

@test "with the keyboard alone, pins are selected, edited, filtered, and restored from a backup" {
	pins one two
	echo '{"name":"lost"}' >"$M/pins/$(cid_of lost).json"
	wait_for 20 test -e "$M/status/by/error/$(cid_of lost).json"
	api POST /web/backups
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	browse <<-EOF
		open pins?sort=name
		wait link two
		reach checkbox Select lost
		press Space
		reach checkbox Select two
		press Shift+Space
		wait 3 selected
		reach button Edit
		press Enter
		wait dialog Edit 3 pins
		type renamed
		press Enter
		wait Changed 3 pins.
		reach radio All
		press ArrowLeft
		wait 1 of 3 pins
		wait cell 0 of 1
		reach link Backup
		press Enter
		reach Saved pin lists
		press Enter
		reach button Check and restore
		press Enter
		wait 3 changed
		wait StaticText lost
		reach button Restore
		press Enter
		wait Restored: 0 added, 3 changed, 0 removed.
	EOF
	diff "$BATS_TEST_TMPDIR/before" "$M/state/export"
}

@test "the page says so if content that is added keeps its name or expiry" {
	echo "a live site" >"$BATS_TEST_TMPDIR/site.txt"
	pin=$M/pins/$(api POST '/add?cid-version=1&name=live' -F "file=@$BATS_TEST_TMPDIR/site.txt" | jq -r .cid).json
	cp "$pin" "$BATS_TEST_TMPDIR/before"
	browse <<-EOF
		open overview
		wait rowheader alpha
		drop $BATS_TEST_TMPDIR/site.txt
		wait 1 file
		choose Expires in a day
		click button Add
		wait Added site.txt. site.txt: the content is pinned already: its pin is called "live", has no expiry, and this stays.
		open pins
		click button Add
		wait textbox CIDs and links
		type $(basename "$pin" .json)
		choose Expires in a day
		click button Add
		wait 1 pin there already. The name, expiry or copies of 1 pin stay as they were.
	EOF
	diff "$BATS_TEST_TMPDIR/before" "$pin"
}

@test "selected pins are edited, unpinned and pinned again, and each change can be undone" {
	pins one two three
	echo '{"name":"one","metadata":{"owner":"web"}}' >"$M/pins/$(cid_of one).json"
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	browse <<-EOF
		open pins?sort=name
		click checkbox Select one
		range checkbox Select two
		wait 3 selected
		click checkbox Select three
		wait 2 selected
		shot $shots/selected.png
		click button Edit
		wait dialog Edit 2 pins
		choose Expires in 30 days
		click button Save
		wait Changed 2 pins.
		wait cell in 30 days
		click link one
		wait term owner
		press Escape
		click button Undo
		wait Undone.
		click checkbox Select all
		wait 3 selected
		click button Unpin
		wait Unpinned 3 pins.
		wait 0 pins
		shot $shots/undo.png
		click button Undo
		wait Undone.
		wait link three
		click checkbox Select two
		click button Unpin
		wait Unpinned two.
		click button Copy CID
		wait Copied CID.
		open overview
		wait Removed two
		shot $shots/latest.png
		reach button Show older changes
		press Enter
		wait by the program jq on this machine
		reach button Undo: Removed two
		press Enter
		wait Undone.
	EOF
	diff "$BATS_TEST_TMPDIR/before" "$M/state/export"
}

@test "all failed pins are retried at once" {
	local i
	for i in 1 2 3; do
		echo "{\"name\":\"lost $i\"}" >"$M/pins/$(cid_of "lost $i").json"
	done
	for i in 1 2 3; do
		wait_for 30 test -e "$M/status/by/error/$(cid_of "lost $i").json"
		kubo_add "lost $i"
	done
	browse <<-EOF
		open pins?status=error
		wait link lost 3
		shot $shots/failed.png
		click button Retry all failed pins
		wait All machines try again
		open pins?status=pinned
		wait link lost 1
		wait link lost 2
		wait link lost 3
	EOF
}

@test "search, filter, order and the open pin are in the address, also after a reload and Back" {
	pins Österreich Zebra apple
	browse >"$shown" <<-EOF
		open pins
		click searchbox
		type österreich
		wait 1 of 3 pins
		reload
		wait 1 of 3 pins
		wait link Österreich
		open pins?search=$(cid_of apple | tr '[:lower:]' '[:upper:]')
		wait 1 of 3 pins
		wait link apple
		open pins
		wait 3 pins
		click button Name
		wait columnheader Name
		order link apple, link Österreich, link Zebra
		click radio Pinned
		wait 3 of 3 pins
		click link Zebra
		wait dialog Zebra
		reload
		wait dialog Zebra
		press Escape
		wait link Zebra
		address
		back
		wait radio All
		shot $shots/sorted.png
	EOF
	grep -q 'sort=name' "$shown"
}

@test "lists are live: pins, problems and events of others appear by themselves" {
	local browser
	mkfifo "$BATS_TEST_TMPDIR/commands"
	browse <"$BATS_TEST_TMPDIR/commands" >"$shown" &
	browser=$!
	exec 5>"$BATS_TEST_TMPDIR/commands"
	printf '%s\n' "open pins" "wait 0 pins" address >&5
	wait_for 20 test -s "$shown"
	pins late
	printf '%s\n' "wait link late" "wait pinned" "open overview" "wait link Pins: 1" "reach Event log" "press Enter" "wait cell pin added" >&5
	exec 5>&-
	wait "$browser"
}

@test "backups are checked and restored, and warnings of the peer are shown" {
	pins kept
	echo "$(cid_of kept) recursive kept" | gzip >"$BATS_TEST_TMPDIR/list.txt.gz"
	echo '{"name":"kept","metadata":{"owner":"web"}}' >"$M/pins/$(cid_of kept).json"
	browse <<-EOF
		open backup
		wait Saved pin lists
		gone button Save the pin list now
		click Saved pin lists
		click button Save the pin list now
		wait The pin list was saved
		wait cell 1 pin
		shot $shots/backup.png
		attach $BATS_TEST_TMPDIR/list.txt.gz
		wait dialog Restore list.txt.gz?
		wait metadata
		shot $shots/restore.png
		click button Restore
		wait Restored: 0 added, 1 changed, 0 removed.
		reload
		click Saved pin lists
		click button Check and restore
		wait 1 changed
		click button Restore
		wait Restored: 0 added, 1 changed, 0 removed.
	EOF
	[ "$(jq -r .metadata.owner "$M/pins/$(cid_of kept).json")" = web ]
}

@test "the page first offers to add the missing pins of a list, which leaves the other pins as they are" {
	local renewed
	pins lost renewed
	renewed=$(cid_of renewed)
	echo "$renewed"' {"expire_in":"1d"}' >"$M/batch"
	cp "$M/state/export" "$BATS_TEST_TMPDIR/night.json"
	rm "$M/pins/$(cid_of lost).json"
	echo "$renewed"' {"expire_at":"2100-01-01T00:00:00Z"}' >"$M/batch"
	pins newer
	browse <<-EOF
		open backup
		click Saved pin lists
		attach $BATS_TEST_TMPDIR/night.json
		wait dialog Restore night.json?
		wait The cluster lacks 1 pin of this list
		wait get an earlier expiry from this list: 1
		order button Add the missing pins, button Restore
		shots add-first
		click button Add the missing pins
		wait Restored: 1 added, 0 changed, 0 removed.
	EOF
	[ "$(names | xargs)" = "lost newer renewed" ]
	jq -e '.expire_at == "2100-01-01T00:00:00Z"' "$M/pins/$renewed.json"
	api POST '/web/restore?method=merge' --data-binary "@$BATS_TEST_TMPDIR/night.json" | jq -e '.code == 400'
}

@test "a pin list without pins is not offered for a restore, and a file without pins is explained calmly" {
	rm -r "${M:?}/state" # The README resets a machine that has no pins.
	wait_for 20 grep -x 1 "$M/health/ready"
	pins kept
	: >"$BATS_TEST_TMPDIR/empty.json"
	echo '[]' >"$BATS_TEST_TMPDIR/none.json"
	browse <<-EOF
		open overview
		wait rowheader Removed all pins
		check ![...document.querySelectorAll('tr')].find((row) => row.textContent.includes('Removed all pins')).querySelector('button')
		open backup
		click Saved pin lists
		wait cell There were no pins then, so there is nothing to restore.
		check ![...document.querySelectorAll('tr')].some((row) => row.querySelector('.size')?.textContent === '0 B' && row.querySelector('button'))
		attach $BATS_TEST_TMPDIR/empty.json
		wait dialog Nothing to restore
		wait Your pins and folders stay as they are.
		shots empty-list
		press Escape
		gone dialog
		attach $BATS_TEST_TMPDIR/none.json
		wait dialog Nothing to restore
		gone rm -r
		check !document.querySelector('.failure')
	EOF
	[ -e "$M/pins/$(cid_of kept).json" ]

	stage "scripts get the refusal for a shell"
	api POST /web/restore --data-binary '' | jq -e '.code == 400 and (has("remedy") | not) and (.message | test("empty dump"))'
}

@test "screen readers get numbers, problems, events, pins and connections in words" {
	pins first '<img src=x onerror="document.title=1">'
	browse >"$shown" <<-EOF
		open overview
		wait link Pins: 2
		reach Event log
		press Enter
		wait link first
		wait Every pin has its copies.
		open pins
		wait rowheader <img src=x onerror=
		open pins?cid=$(cid_of first)
		wait dialog first
		wait cell pinned
		tree
		open machines
		wait rowheader alpha (this machine)
		tree
		click button Details of alpha
		wait dialog alpha
		tree
	EOF
	grep -qx "rowheader alpha (this machine)" "$shown"
	grep -q '^cell pinned' "$shown"
	grep -qx 'StaticText none' "$shown" # the machines to which it is connected
	grep -qx 'main Overview' "$shown"
	run ! grep -q '^image <img' "$shown"
}

@test "marks that change the direction of text are visible in the names of pins" {
	pins $'report\xe2\x80\xaefdp.exe' $'mark\xe2\x80\x8f\xd8\x9c.txt'
	browse <<-EOF
		open pins
		wait link report�fdp.exe
		wait link mark��.txt
		click checkbox Select report�fdp.exe
		click button Unpin
		wait Unpinned report�fdp.exe.
		open overview
		wait button Undo: Removed report�fdp.exe
		check !/\\p{Bidi_Control}/u.test(document.body.innerText)
	EOF
}

@test "the keyboard reaches everything, and keeps its place when a dialog closes" {
	pins leaf root
	browse >"$shown" <<-EOF
		open pins
		wait link root
		press Tab
		focus
		press Enter Tab
		focus
		press Tab
		focus
		type leaf
		wait 1 of 2 pins
		press Tab Tab Tab Tab Tab Tab Tab Enter
		wait dialog leaf
		press Escape
		focus
	EOF
	diff - "$shown" <<-EOF
		link Skip to content
		button Add
		searchbox Search for a name, CID or link
		link leaf
	EOF
}

@test "the page fits on a phone, in dark mode, too" {
	pins "a long name of a file that somebody has given it without thinking about phones.tar.gz"
	browse >"$shown" <<-EOF
		screen 360x740
		dark
		open overview
		wait link Pins: 1
		shot $shots/phone-overview.png
		overflow
		open pins
		wait link a long name
		shot $shots/phone-pins.png
		overflow
		open machines
		click button Details of alpha
		wait dialog alpha
		shot $shots/phone-machine.png
		overflow
		open backup
		click Saved pin lists
		wait button Save the pin list now
		shot $shots/phone-backup.png
		overflow
	EOF
	[ "$(sort -u "$shown")" = 0 ]
}

@test "other sites cannot show the page in a frame" {
	api GET / -D "$BATS_TEST_TMPDIR/head" >/dev/null
	grep -qi "^content-security-policy: default-src 'none';.* frame-ancestors 'none'" "$BATS_TEST_TMPDIR/head"
}

@test "a text that is no list is read for its CIDs and their names" {
	browse <<-EOF
		open pins
		click button Add
		wait textbox CIDs and links
		type Titel;Fundort;Datum
		press Enter
		type Akte 7;https://ipfs.io/ipfs/$(cid_of "file 7");3.4.2026
		press Enter
		type Akte 8;$(cid_of "file 8");4.4.2026
		click button Add
		click button Use just the 2 CIDs and names
		wait link Akte 8
	EOF
	[ "$(names)" = $'Akte 7\nAkte 8' ]
}

@test "names with a slash are names, and paths and links may have a percent sign or a comma" {
	local folder
	folder=$(printf c | kubo_rpc 'add?cid-version=1&wrap-with-directory=true' -F 'file=@-;filename=50%25.txt' -F 'file=d;filename=a%2Cb.txt' | tail -n 1 | jq -r .Hash)
	browse <<-EOF
		open pins
		click button Add
		wait textbox CIDs and links
		type name,cid
		press Enter
		type site/v2,$(cid_of table)
		click button Add
		wait link site/v2
		click button Add
		wait textbox CIDs and links
		type /ipfs/$folder/50%.txt
		press Enter
		type https://ipfs.io/ipfs/$folder/a,b.txt
		press Enter
		type https://ipfs.io/ipfs/$(cid_of link)?filename=100%.txt
		click button Add
		wait link 50%.txt
		wait link a,b.txt
		wait link 100%.txt
	EOF
	[ "$(names)" = $'100%.txt\n50%.txt\na,b.txt\nsite/v2' ]
	[ -e "$M/pins/$(cid_of c).json" ]
}

@test "selected pins that do not match any more are not unpinned" {
	local i
	for i in 1 2 3; do
		echo "{\"name\":\"away $i\"}" >"$M/pins/$(cid_of "away $i").json"
	done
	wait_for 20 test -e "$M/status/by/error/$(cid_of "away 3").json"
	# shellcheck disable=SC2094 # it waits for the output
	{
		printf '%s\n' "open pins?status=error" "wait link away "{1,2,3} "click checkbox Select all" "wait 3 selected" address
		wait_for 20 test -s "$shown"
		kubo_add "away 1" >&2
		api POST "/pins/$(cid_of "away 1")/recover" >&2
		wait_for 20 test -e "$M/status/by/pinned/$(cid_of "away 1").json" >&2
		echo '{"name":"away 4"}' >"$M/pins/$(cid_of "away 4").json"
		printf '%s\n' "wait link away 4" "click button Unpin" "wait Not selected any more, because the list has changed: 1 pin." \
			"click button Unpin" "wait Unpinned 2 pins."
	} | browse >"$shown"
	[ "$(names)" = $'away 1\naway 4' ]
}

@test "the consent to remove many pins holds for these pins alone" {
	pins_fill 300
	browse <<-EOF
		open pins?search=pin
		wait 300 of 300 pins
		click checkbox Select all
		click button Select all 300
		wait 300 selected
		click button Unpin
		wait button Remove 300 pins
		click searchbox
		type 1
		wait 111 of 300 pins
		click checkbox Select all
		click button Select all 111
		wait 111 selected
		click button Remove 300 pins
		wait button Remove 111 pins
	EOF
	[ "$(pins_count)" = 300 ]
	allow_all
	rm "$M"/pins/*.json
}
