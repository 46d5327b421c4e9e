#!/usr/bin/env bats
# The view "Files" of the web page in Chromium, with a real Kubo. Each test has a new peer. Screenshots are in the folder
# $PINFS_SHOTS, if that is set. tests/interop/web_files.bats has what needs two machines.
# bats file_tags=long
load lib/common
load lib/http

setup() {
	skip_without_kubo
	command -v chromium >/dev/null || skip "chromium is not installed"
	kubo_init # tells the peer where the repository is
	[ -e "$BATS_FILE_TMPDIR/kubo.pid" ] || kubo_start
	daemon_fresh
	F=$M/files D=$BATS_TEST_TMPDIR
}

# browse: runs the commands on standard input in Chromium (see browse.py).
browse() {
	timeout $((90 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/lib/browse.py" "$(api_url)" "$D/chromium"
}

# put FOLDER PATH:TEXT...: writes these files of one line, and creates their folders.
put() {
	local file path
	for file in "${@:2}"; do
		path=$1/${file%%:*}
		mkdir -p "${path%/*}"
		echo "${file#*:}" >"$path"
	done
}

# store PATH:TEXT...: does the same in files/, and waits until the files are stored.
store() {
	put "$F" "$@"
	sync "$F/"
}

# holds FOLDER PATH:TEXT...: whether the folder has exactly these files.
holds() {
	diff <(printf '%s\n' "${@:2}" | sort) <(cd "$1" && grep -r '' | sort)
}

pictures() {
	python3 "$BATS_TEST_DIRNAME/lib/picture.py" "$@"
}

@test "Files has one row for each name, and is the first view when there are folders" {
	browse <<-EOF
		open
		wait main Overview
		check document.querySelector('nav a').text === 'Overview'
		click link Files
		wait There are no files yet.
		shots empty
		run mkdir $F/site $F/photos; echo one >$F/site/index.html; sync $F/; echo two >$F/site/index.html; echo a >$F/notes.txt; sync $F/
		order link photos, link site, link notes.txt
		open
		reload
		wait main Files
		check document.querySelector('nav a').text === 'Files'
		wait 3 items
		wait cell just now by alpha
		wait cell 1 of 1
		wait cell 2 B
		wait cell stored
		shots folders
		run exec 7>>$F/site/log; echo open >&7; tail -f /dev/null >/dev/null 2>&1 3>&- & echo \$! >$D/writer
		wait cell being
		run kill \$(cat $D/writer)
		gone cell being
		click link Overview
		check /Pins3and [0-9] earlier version/.test(document.querySelector('dl').textContent)
		wait Changed site
		click link Pins
		wait 3 pins
		gone earlier version, replaced
		click button Show
		wait earlier version, replaced
		reload
		wait earlier version, replaced
		shots pins
		click button Hide earlier versions
		gone earlier version, replaced
	EOF
}

@test "each folder has an address, and its list can be sorted and filtered, and follows changes" {
	store "work/2026 #1?/Zebra.txt:z" "work/2026 #1?/file10.txt:a longer text" "work/2026 #1?/file9.txt:medium" "work/2026 #1?/Äpfel/a:a"
	browse <<-EOF
		open files
		click link work
		click link 2026 #1?
		order link Äpfel, link file9.txt, link file10.txt, link Zebra.txt
		check document.title.startsWith('2026 #1? – Files')
		click button Size
		order link Äpfel, link file10.txt, link file9.txt, link Zebra.txt
		click searchbox Filter
		type FILE
		wait 2 of 4 items
		reload
		wait 2 of 4 items
		order link file10.txt, link file9.txt
		back
		wait heading work
		focused link 2026 #1?
		forward
		wait heading 2026 #1?
		click checkbox Select file9.txt
		run echo 'the longest text of all' >"$F/work/2026 #1?/file1.txt"
		order link file1.txt, link file10.txt, link file9.txt
		focused checkbox Select file9.txt
		wait 1 selected
		click link work
		wait heading work
		gone 1 selected
		run rm -r $F/work
		wait This folder does not exist.
	EOF
}

@test "pictures have small previews, and a large one with Next and Previous" {
	mkdir "$F/photos"
	pictures "$F"/photos/{beach,forest,hills}.png
	store photos/broken.jpg:text photos/notes.txt:text photos/2025/a:a
	browse <<-EOF
		open files?path=photos
		check document.querySelectorAll('canvas').length === 3
		shots browse
		click link forest.png
		wait dialog forest.png
		wait 3 of 4
		check document.querySelector('dialog img').naturalWidth === 480
		shots preview
		press ArrowLeft
		wait This picture cannot be shown.
		click button Previous
		wait image beach.png
		press Escape
		focused link beach.png
		forward
		wait dialog beach.png
		reload
		wait 1 of 4
		click button Next
		wait dialog broken.jpg
		click button Close
		check location.hash === '#files?path=photos'
	EOF
}

@test "a folder of 100 000 entries has rows only for what is in view, and keeps its place when it changes" {
	local cid
	cid=$(python3 "$BATS_TEST_DIRNAME/lib/wide-folder.py" 100000 | kubo_rpc 'dag/import?pin-roots=true' -m $((120 * PINFS_SLOW)) -F file=@- | jq -r '.Root.Cid["/"]')
	echo '{"name":"wide"}' >"$M/pins/$cid.json"
	browse <<-EOF
		open files?path=wide
		wait 100,000 items
		wait cell 5 B
		reach link file0
		press End
		focused link file99999
		check document.querySelector('[data-name=file99999] .size').textContent === '5 B'
		check document.querySelectorAll('tbody tr').length < 100
		check scrollTo(0, document.body.scrollHeight / 2) || document.querySelector('[data-name=file50010] .size').textContent
		check window.place = document.querySelector('[data-name=file50010]').getBoundingClientRect().top
		run echo new >$F/wide/added
		check dispatchEvent(new Event('focus'))
		wait 100,001 items
		check Math.abs(document.querySelector('[data-name=file50010]').getBoundingClientRect().top - window.place) < 2
		focused link file99999
		check history.state.scroll === scrollY
		reload
		wait link file50010
		shots large
		click searchbox Filter
		type 7777
		wait 19 of 100,001 items
	EOF
}

@test "files and folders are dropped into the shown folder or onto a row, with one question about those that exist" {
	store work/old.txt:old work/sub/a.txt:old work/inbox/first:first
	put "$D/up" old.txt:new sub/a.txt:new sub/deep/b.txt:b "sub/50%25 +#.txt:c" letter.txt:letter
	mkdir "$D/up/sub/empty"
	touch -d 2020-02-03T04:05:06Z "$D/up/letter.txt"
	browse <<-EOF
		open files?path=work
		wait cell 4 B
		aim link inbox
		drag $D/up/letter.txt
		wait Drop to upload to inbox.
		shots drag
		drop $D/up/letter.txt
		wait Uploaded letter.txt to inbox.
		aim heading work
		drop $D/up/old.txt $D/up/sub
		wait dialog Replace 2 files?
		shots replace
		click button Upload only the others
		wait Uploaded sub to work.
		run grep -x old $F/work/old.txt; grep -x old $F/work/sub/a.txt; test -d $F/work/sub/empty
		drop $D/up/old.txt $D/up/sub
		wait dialog Replace 4 files?
		click button Replace
		wait Uploaded old.txt, sub to work.
		click link Files
		wait heading Files
		wait button Upload a folder
		attach $D/up/sub
		wait Uploaded sub to Files.
		attach $D/up/letter.txt
		wait link letter.txt
	EOF
	holds "$F/work" old.txt:new sub/a.txt:new sub/deep/b.txt:b "sub/50%25 +#.txt:c" inbox/first:first inbox/letter.txt:letter
	[ "$(date -r "$F/work/inbox/letter.txt" +%FT%T)" = 2020-02-03T04:05:06 ]
	sync "$F/"
	[ "$(jq -r 'select(.metadata.replaced == null).name' "$M/state/export" | sort)" = $'letter.txt\nsub\nwork' ]
}

@test "an upload shows its progress and can be cancelled, and each file that fails is named with its reason" {
	store work/film.bin:old work/taken/a:a
	put "$D/up" taken:file fine.txt:fine
	head -c 20M /dev/urandom >"$D/up/film.bin"
	browse <<-EOF
		open files?path=work
		wait link film.bin
		aim heading work
		throttle 300000
		drop $D/up/film.bin
		click button Replace
		wait Uploading film.bin
		check document.querySelector('progress').value > 500000
		shots upload
		click button Cancel the upload
		wait The upload was cancelled.
		throttle -1
		poll test "\$(ls -A $F/work | wc -l)" = 2
		run grep -x old $F/work/film.bin
		drop $D/up/taken $D/up/fine.txt
		wait 1 of 2 files was not uploaded.
		wait StaticText taken:
		shots failures
		run rm -r $F/work/taken
		click button Try again
		wait Uploaded taken to work.
	EOF
	holds "$F/work" film.bin:old taken:file fine.txt:fine
}

@test "folders are created, renamed, deleted and downloaded, and Undo takes a change back" {
	store work/{a,b,c}.txt:text work/sub/d.txt:d
	browse <<-EOF
		save $D/saved
		open files?path=work
		click button New folder
		wait dialog New folder
		type sub
		press Enter
		wait The name sub exists already.
		type /x
		press Enter
		wait A name cannot contain a slash.
		press Backspace Backspace
		type 100%
		press Enter
		focused link sub100%
		click button Actions for a.txt
		wait menuitem Rename
		shots menu
		click menuitem Rename
		wait dialog Rename a.txt
		type first
		press Enter
		wait Renamed a.txt to first.txt.
		run test -e $F/work/first.txt
		click button Undo
		order link a.txt, link b.txt, link c.txt
		click checkbox Select sub100%
		range checkbox Select b.txt
		wait 3 selected
		shots selected
		click button Delete
		wait Deleted sub100%, a.txt, b.txt.
		wait 2 items
		run test ! -e $F/work/a.txt
		click button Undo
		wait The change was undone.
		wait 5 items
		click link Download
		poll test -e $D/saved/work.tar
		click button Actions for c.txt
		click menuitem Download
		poll grep -x text $D/saved/c.txt
	EOF
	holds "$F/work" {a,b,c}.txt:text sub/d.txt:d
	tar -C "$D" -xf "$D/saved/work.tar"
	diff -r "$D/work" "$F/work"
}

@test "the history of a file or folder shows earlier states, which can be looked into and restored" {
	store site/index.html:one site/news/first.txt:first site/logo.txt:logo
	rm "$F/site/logo.txt"
	store site/index.html:two site/later.txt:later
	browse <<-EOF
		open files?path=site
		wait link later.txt
		click button Actions for index.html
		click menuitem History
		wait dialog History of index.html
		wait This is the present state.
		wait cell alpha
		click button Restore the state of
		wait Restored index.html.
		run grep -x one $F/site/index.html
		click button Undo
		wait The change was undone.
		run grep -x two $F/site/index.html; sync $F/
		click button History
		wait link Look inside
		shots history
		check [...document.querySelectorAll('dialog a')].filter((link) => link.text === 'Look inside').at(-1).focus() || true
		press Enter
		wait This is an earlier state.
		wait link logo.txt
		gone link later.txt
		gone button New folder
		shots earlier
		aim heading site
		drop $F/site/later.txt
		wait An earlier state cannot be changed.
		click link news
		wait You see news as it was on
		click link site
		click button Actions for logo.txt
		gone menuitem Delete
		click menuitem Restore
		wait Restored logo.txt.
		run grep -x logo $F/site/logo.txt; test -e $F/site/later.txt
		click button Undo
		wait The change was undone.
		run test ! -e $F/site/logo.txt
		click button Restore this folder
		wait Restored site.
		gone This is an earlier state.
		wait link logo.txt
		run grep -x one $F/site/index.html; test ! -e $F/site/later.txt
		click button Undo
		wait link later.txt
	EOF
	holds "$F/site" index.html:two news/first.txt:first later.txt:later
}

@test "with the keyboard alone, a folder is deleted, and brought back from the list of removed ones" {
	store site/index.html:one work/a:a
	browse <<-EOF
		open files
		wait cell stored
		reach link site
		press ArrowDown
		focused link work
		press ArrowUp Tab Enter
		wait menu site
		press End
		focused menuitem Delete
		press Enter
		wait Deleted site.
		focused link work
		reload
		wait heading Removed
		wait You can restore it until
		shots removed
		reach link Show the removed site
		press Enter
		wait This is an earlier state.
		wait link index.html
		back
		wait heading Removed
		reach button Restore site
		press Enter
		wait Restored site.
		gone heading Removed
		order link site, link work
	EOF
	holds "$F/site" index.html:one
}

@test "many items are deleted after a question, and a removed file can be opened and restored" {
	store work/file{1..101}:text notes.txt:note
	rm "$F/notes.txt"
	sync "$F/"
	browse <<-EOF
		open files?path=work
		wait 101 items
		click checkbox Select all
		click button Delete
		wait dialog Delete 101 items?
		click button Delete
		wait This folder is empty.
		click button Undo
		wait The change was undone.
		click link Files
		click link Show the removed notes.txt
		wait notes.txt is a file.
		wait link Open
		shots removed-file
		click button Restore this file
		wait Restored notes.txt.
	EOF
	holds "$F" work/file{1..101}:text notes.txt:note
}

@test "a link is offered only in a public cluster, and otherwise the page says why not" {
	store site/index.html:one
	browse <<-EOF
		open files?path=site
		wait cell 4 B
		click button Share a link
		wait this cluster does not announce its content
		gone textbox
		press Escape
		run curl -sf -X POST 'http://127.0.0.1:$kubo_port/api/v0/config?arg=Routing.Type&arg=auto'
		click button Actions for index.html
		click menuitem Share a link
		wait https://dweb.link/ipfs/$(kubo_rpc "ls?arg=$(cat "$F/site~stored")" | jq -r '.Objects[0].Links[0].Hash')?filename=index.html
		shots share
		run echo private >$C/kubo-network
		poll curl -s $(api_url)/web/sharing | grep private
		open pins
		click link site
		wait link index.html
		reach button Share a link
		press Enter
		wait because this cluster is private
		wait link download it
		gone textbox Link
		shots share-private
	EOF
}

@test "changes that cannot be stored are named with the reason, and are deleted only after a question" {
	kubo_stop
	put "$F" draft/letter.txt:text
	browse <<-EOF
		open files
		wait The last changes of draft are only on this machine.
		wait cell not stored
		shots not-stored
		click button Actions for draft
		click menuitem Share a link
		wait so no gateway can fetch the content
		press Escape
		click button Actions for draft
		click menuitem Delete
		wait they cannot be brought back
		run test -e $F/draft/letter.txt
		click button Delete
		wait Deleted draft. This cannot be undone
	EOF
}

@test "names and content of files are never run, and every name can be opened, renamed and deleted" {
	local name long attack="localStorage.ran=1"
	long=$(printf 'ä%.0s' {1..127})x
	mkdir "$F/odd"
	for name in "<img src=x onerror=$attack>" '50% %41 #a ?b +c &d' "'single' \"double\"" $'two\nlines' $'latin\xe9' "$long"; do
		mkdir "$F/odd/$name"
		echo inside >"$F/odd/$name/$name"
	done
	echo "<!DOCTYPE html><p>a page</p><script>$attack; window.ran = 1</script>" >"$F/odd/page.html"
	echo "<svg xmlns='http://www.w3.org/2000/svg' width='90' height='90' onload='$attack; window.ran = 1'><text y='50'>a drawing</text></svg>" >"$F/odd/drawing.svg"
	sync "$F/"
	{
		printf '%s\n' "open files?path=odd" "wait image Preview" "shots names" "screen 360x740" \
			"check document.documentElement.scrollWidth === 360" "screen 1280x900"
		for name in "<img src=x onerror=$attack>" '50% %41 #a ?b +c &d' "'single' \"double\"" 'two↵lines' $'latin\ufffd' "$long"; do
			printf '%s\n' "click link $name" "wait heading $name" reload "wait cell 7 B" "follow link $name" "wait StaticText inside" back \
				"wait cell 7 B" "click button Actions for $name" "click menuitem Delete" "wait Deleted $name." "click button Undo" "wait cell 7 B" \
				"click link odd" "wait heading odd"
		done
		cat <<-EOF
			click button Actions for latin
			click menuitem Rename
			wait dialog Rename latin
			type <b>latin
			press Enter
			wait Renamed latin� to <b>latin.
			click link drawing.svg
			check document.querySelector('dialog img').naturalWidth === 90
			press Escape
			check !location.hash.includes('picture') && !window.ran
			follow link page.html
			wait a page
			check window.origin === 'null' && !window.ran
			check location.href = '/web/files/content?path=odd/drawing.svg'
			wait a drawing
			check window.origin === 'null' && !window.ran
			open files?path=odd
			wait link <img
			check !localStorage.ran && !document.querySelector('main img, main b')
		EOF
	} | browse
	grep -x inside "$F/odd/<b>latin/"$'latin\xe9'
	[ "$(grep -rhx inside "$F/odd" | wc -l)" = 6 ]
}

@test "a read-only peer shows the files and their history, without controls that would change them" {
	store site/index.html:one
	ln -s index.html "$F/site/shortcut"
	store site/index.html:two
	pinfs_stop "$M"
	config_set "$C" '.cluster.follower_mode = true'
	pinfs_start "$M" "$C"
	browse <<-EOF
		open files?path=site
		wait cell 4 B
		wait but not change them
		gone button Upload
		gone button New folder
		gone checkbox
		wait link to index.html
		gone link shortcut
		shots read-only
		aim heading site
		drop $F/site/index.html
		wait You cannot add files to site.
		click button Actions for index.html
		wait menuitem History
		gone menuitem Rename
		gone menuitem Delete
		click menuitem History
		wait link Open the state of
		gone button Restore
	EOF
}

@test "a peer without a mount stores what is uploaded, and keeps its history" {
	pinfs_stop "$M"
	"$PINFS" -f -o "config=$C" --no-mount >>"$M.log" 2>&1 3>&- &
	echo $! >"$M.pid"
	wait_for 20 api GET /id
	put "$D/up" site/index.html:one
	browse <<-EOF
		open files
		wait button Upload files
		drop $D/up/site
		wait Uploaded site to Files.
		wait cell stored
		click link site
		wait cell 4 B
		run echo second >$D/up/site/index.html
		attach $D/up/site/index.html
		click button Replace
		wait cell 7 B
		click button History
		click button Restore the state of
		wait Restored site.
		follow link index.html
		wait StaticText one
	EOF
}
