#!/usr/bin/env bats
# The view "Files" of the web page in Chromium, with a real Kubo. Each test has a new peer. Screenshots are in the folder
# $PINFS_SHOTS, if that is set. tests/interop/web_files.bats has what needs two machines.
# bats file_tags=long
load lib/common
load lib/http
load lib/web_files

pictures() {
	python3 "$BATS_TEST_DIRNAME/lib/picture.py" "$@"
}

photos() {
	python3 "$BATS_TEST_DIRNAME/lib/photo.py" "$@"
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
		wait cell only here
		wait cell 2 B
		gone StaticText being
		gone 1 of 1
		gone StaticText stored
		shots folders
		run exec 7>>$F/site/log; echo open >&7; tail -f /dev/null >/dev/null 2>&1 3>&- & echo \$! >$D/writer
		wait StaticText being
		run kill \$(cat $D/writer)
		gone StaticText being
		click link Overview
		wait Your files are stored, but only on alpha.
		gone link Pins: 3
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
	store "office/2026 #1?/Zebra.txt:z" "office/2026 #1?/file10.txt:a longer text" "office/2026 #1?/file9.txt:medium" "office/2026 #1?/Äpfel/a:a"
	browse <<-EOF
		open files
		click link office
		click link 2026 #1?
		order link Äpfel, link file9.txt, link file10.txt, link Zebra.txt
		check document.title.startsWith('2026 #1? – Files')
		click button Size
		order link Äpfel, link file10.txt, link file9.txt, link Zebra.txt
		click searchbox Search
		type FILE
		wait 2 of 4 items
		reload
		wait 2 of 4 items
		order link file10.txt, link file9.txt
		back
		wait heading office
		focused link 2026 #1?
		forward
		wait heading 2026 #1?
		click checkbox Select file9.txt
		run echo 'the longest text of all' >"$F/office/2026 #1?/file1.txt"
		order link file1.txt, link file10.txt, link file9.txt
		focused checkbox Select file9.txt
		wait 1 selected
		click link office
		wait heading office
		gone 1 selected
		run rm -r $F/office
		wait This folder does not exist.
	EOF
}

@test "pictures have a large preview with Next and Previous" {
	mkdir "$F/photos"
	pictures "$F"/photos/{beach,forest,hills}.png
	store photos/broken.jpg:text photos/notes.txt:text photos/2025/a:a
	browse <<-EOF
		open files?path=photos
		wait link hills.png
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

@test "a photo shows its embedded thumbnail upright, and a plain icon if that is missing or damaged" {
	local kind files=()
	mkdir "$F/photos"
	for kind in {1..8} none large outside tags noise bomb; do
		files+=("$F/photos/$kind.jpg:$kind:400000")
	done
	photos "${files[@]}" "$F/photos/zz.JPEG:1:400000"
	browse <<-EOF
		screen 1280x1200
		open files?path=photos
		check document.querySelector('[data-name="zz.JPEG"] canvas')
		check document.querySelectorAll('canvas').length === 9
		check window.strongest = (canvas, x, y) => { const rgb = [...canvas.getContext('2d').getImageData(x, y, 1, 1).data].slice(0, 3); return 'rgb'[rgb.indexOf(Math.max(...rgb))]; }
		check [...document.querySelectorAll('canvas')].every((one) => strongest(one, 20, 20) + strongest(one, 76, 20) + strongest(one, 20, 76) === 'rbg')
		shots thumbnails
	EOF
}

# bats test_tags=extended
@test "scrolling through 300 photos loads at most a twentieth of the bytes of each kind of photo" {
	local kind kinds=(6:260000 1:150000 1:20000 none:70000 large:70000) i files=() loaded
	mkdir "$F/photos"
	for i in {0..299}; do
		kind=${kinds[i % 5]}
		files+=("$F/photos/$i-${kind/:/-}.jpg:$kind")
	done
	photos "${files[@]}" "$F/photos/300-last.jpg:1:260000"
	{
		printf '%s\n' "screen 1280x3000" count "open files?path=photos"
		for i in {0..300..50} 0; do # each row comes into view, and the first ones twice
			echo "check void scrollTo(0, $i * 48) || [$i, $((i < 300 ? i + 50 : i))].every((i) => document.querySelector(\`[data-name^='\${i}-'] canvas\`))"
		done
		for kind in "${kinds[@]}"; do
			echo "counted -${kind/:/-}.jpg"
		done
	} | browse >"$D/loaded"
	mapfile -t loaded <"$D/loaded"
	for i in "${!kinds[@]}"; do
		echo "# ${kinds[i]}: ${loaded[i]} of $((60 * ${kinds[i]#*:})) bytes" >&3
		[ $((20 * loaded[i])) -le $((60 * ${kinds[i]#*:})) ]
	done
	[ "${loaded[0]}" -gt $((60 * 6000)) ] # all thumbnails that fit
}

# bats test_tags=extended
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
		check void scrollTo(0, document.body.scrollHeight / 2) || document.querySelector('[data-name=file50010] .size').textContent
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
		click searchbox Search
		type 7777
		wait 19 of 100,001 items
	EOF
}

@test "files and folders are dropped into the shown folder or onto a row, with one question about those that exist" {
	store office/old.txt:old office/sub/a.txt:old office/inbox/first:first
	put "$D/up" old.txt:new sub/a.txt:new sub/deep/b.txt:b "sub/50%25 +#.txt:c" letter.txt:letter
	mkdir "$D/up/sub/empty"
	touch -d 2020-02-03T04:05:06Z "$D/up/letter.txt"
	browse <<-EOF
		open files?path=office
		wait cell 4 B
		aim link inbox
		drag $D/up/letter.txt
		wait Drop to upload to inbox.
		shots drag
		drop $D/up/letter.txt
		wait Uploaded letter.txt to inbox.
		aim heading office
		drop $D/up/old.txt $D/up/sub
		wait dialog 2 files exist already
		shots replace
		click button Upload only the others
		wait Uploaded sub to office.
		poll grep -x old $F/office/old.txt; grep -x old $F/office/sub/a.txt; test -d $F/office/sub/empty
		drop $D/up/old.txt $D/up/sub
		wait dialog 4 files exist already
		click button Replace
		wait Uploaded old.txt, sub to office.
		click link Files
		wait heading Files
		wait button Upload a folder
		attach $D/up/sub
		wait Uploaded sub to Files.
		attach $D/up/letter.txt
		wait link letter.txt
	EOF
	holds "$F/office" old.txt:new sub/a.txt:new sub/deep/b.txt:b "sub/50%25 +#.txt:c" inbox/first:first inbox/letter.txt:letter
	[ "$(date -r "$F/office/inbox/letter.txt" +%FT%T)" = 2020-02-03T04:05:06 ]
	sync "$F/"
	[ "$(jq -r 'select(.metadata.replaced == null).name' "$M/state/export" | sort)" = $'letter.txt\noffice\nsub' ]
}

@test "an upload can keep both files, and overwrites neither its own files nor those of another client" {
	store photos/image.jpg:old 'photos/image (2).jpg:older'
	put "$D/up" a/image.jpg:a b/image.jpg:b c/image.jpg:c d/image.jpg:d a/new.jpg:a b/new.jpg:b
	head -c 5M /dev/urandom >"$D/up/film"
	browse <<-EOF
		open files?path=photos
		wait link image.jpg
		aim heading photos
		drop $D/up/a/image.jpg
		focused button Keep both
		shots keep-both
		run echo 'during the question' >"$F/photos/image (3).jpg"
		press Enter
		wait Uploaded image.jpg to photos. The new name is image (4).jpg.
		attach $D/up/a/new.jpg $D/up/b/new.jpg
		wait The new name is new (2).jpg.
		poll grep -x old $F/photos/image.jpg
		attach $D/up/c/image.jpg $D/up/d/image.jpg
		click button Replace
		wait The new name is image (5).jpg.
		throttle 20000
		drop $D/up/film
		check document.querySelector('progress').value > 0
		drop $D/up/film
		wait This waits for another upload.
		run echo 'during the transfer' >$F/photos/film
		throttle -1
		wait The new name is film (3).
	EOF
	cmp "$D/up/film" "$F/photos/film (2)"
	cmp "$D/up/film" "$F/photos/film (3)"
	rm "$F/photos/film ("[23]")"
	wait_for 5 holds "$F/photos" image.jpg:c 'image ('{'2).jpg:older','3).jpg:during the question','4).jpg:a','5).jpg:d'} new.jpg:a 'new (2).jpg:b' \
		'film:during the transfer'
}

@test "an upload shows its progress and can be cancelled, and each file that fails is named with its reason" {
	store office/film.bin:old office/taken/a:a
	put "$D/up" taken:file fine.txt:fine
	head -c 20M /dev/urandom >"$D/up/film.bin"
	browse <<-EOF
		open files?path=office
		wait link film.bin
		aim heading office
		throttle 300000
		drop $D/up/film.bin
		click button Replace
		wait Uploading film.bin
		check document.querySelector('progress').value > 500000
		shots upload
		click button Cancel the upload
		wait The upload was cancelled.
		throttle -1
		poll test "\$(ls -A $F/office | wc -l)" = 2
		poll grep -x old $F/office/film.bin
		drop $D/up/taken $D/up/fine.txt
		wait 1 of 2 files was not uploaded.
		wait StaticText taken:
		shots failures
		run rm -r $F/office/taken
		click button Try again
		wait Uploaded taken to office.
	EOF
	holds "$F/office" film.bin:old taken:file fine.txt:fine
}

@test "folders are created, renamed, deleted and downloaded, and Undo takes a change back" {
	store office/{a,b,c}.txt:text office/sub/d.txt:d
	browse <<-EOF
		save $D/saved
		open files?path=office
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
		poll test -e $F/office/first.txt
		order link b.txt, link c.txt, link first.txt
		click button Undo
		wait The change was undone.
		order link a.txt, link b.txt, link c.txt
		click checkbox Select sub100%
		range checkbox Select b.txt
		wait 3 selected
		shots selected
		click button Delete
		wait Deleted sub100%, a.txt, b.txt.
		wait 2 items
		poll test ! -e $F/office/a.txt
		click button Undo
		wait The change was undone.
		wait 5 items
		click link Download
		poll test -e $D/saved/office.tar
		click button Actions for c.txt
		click menuitem Download
		poll grep -x text $D/saved/c.txt
	EOF
	holds "$F/office" {a,b,c}.txt:text sub/d.txt:d
	tar -C "$D" -xf "$D/saved/office.tar"
	diff -r "$D/office" "$F/office"
}

@test "one field finds a name by its words, in the folder and then in its subfolders" {
	store office/{,old/}'Letter to Müller 12.txt:a' office/{'Letter 13.txt',Straße.txt}:a
	browse <<-EOF
		open files?path=office&filter=txt+STRASSE
		wait link Straße.txt
		gone link Letter
		open files?path=office
		wait link Letter 13.txt
		reach searchbox Search
		type letter 12
		gone link Letter 13.txt
		wait link Letter to Müller 12.txt
		press Enter
		wait Found 2 items in this folder and its subfolders.
		shots search-words
	EOF
}

@test "with the keyboard alone, files are moved and copied to other folders, nothing is replaced, and Undo takes that back" {
	store office/{a.txt,b.txt,sub/c.txt}:office home/{inbox/a.txt,letters/x}:home
	browse <<-EOF
		open files?path=office
		wait cell 7 B
		reach checkbox Select all
		press Space
		reach button Move to
		shots marked
		press Enter
		wait This is the present folder.
		focused button Files
		press Enter
		focused button home
		press Enter
		focused button inbox
		press ArrowDown
		focused button letters
		shots move
		press ArrowUp Enter
		focused button Move to inbox
		press Enter
		wait inbox has a.txt already.
		shots taken
		focused button Keep both
		press Enter
		wait Moved sub, a.txt, b.txt to inbox. The new name is a (2).txt.
		wait This folder is empty.
		run cd $F/home/inbox; grep -x home a.txt; grep -x office 'a (2).txt'; grep -x office sub/c.txt
		reach button Undo
		press Enter
		wait The change was undone.
		wait 3 items
		reach button Actions for sub
		press Enter
		reach menuitem Copy to
		press Enter
		focused button Copy to office
		press Enter
		wait Copied sub to office. The new name is sub (2).
		focused button Actions for sub
		run diff -r $F/office/sub "$F/office/sub (2)"
		reach button Undo
		press Enter
		wait The change was undone.
		wait 3 items
		click checkbox Select a.txt
		click checkbox Select b.txt
		click button Copy to
		click button Files
		click button home
		click button inbox
		click button Copy to inbox
		click button Copy only the others
		wait Copied b.txt to inbox.
		gone 2 selected
	EOF
	holds "$F" office/{a.txt,b.txt,sub/c.txt}:office home/{inbox/a.txt,letters/x}:home home/inbox/b.txt:office
}

@test "with the keyboard alone, names are searched below a folder, and a long search says so or is stopped" {
	local cid
	store office/{2026/May/Report.txt,reports/a.txt,other.txt}:text home/report.txt:text
	cid=$(python3 "$BATS_TEST_DIRNAME/lib/repeating-folder.py" folders text | kubo_rpc 'dag/import?pin-roots=true' -F file=@- | jq -r '.Root.Cid["/"]')
	echo '{"name":"endless"}' >"$M/pins/$cid.json"
	browse <<-EOF
		open files?path=office
		reach searchbox Search
		type report
		press Enter
		wait Found 2 items in this folder and its subfolders.
		shots search
		reach link Show Report.txt in office/2026/May
		press Enter
		wait heading May
		wait link Report.txt
		back
		wait Found 2 items in this folder and its subfolders.
		check document.querySelectorAll('main input:not([type=checkbox], [type=file])').length === 1
		click searchbox Search
		press End Backspace
		wait 1 of 3 items
		gone Found
		check location.hash === '#files?path=office&filter=repor'
		open files?path=endless
		wait link sub
		reach searchbox Search
		type file
		reach button Search the subfolders too
		press Enter
		wait The search stopped early, because there are more.
		type -none
		press Enter
		reach button Stop
		press Enter
		wait The search was stopped.
		focused searchbox Search
	EOF
	wait_for 5 fails grep -x web "/proc/$(cat "$M.pid")"/task/*/comm
}

@test "with the keyboard alone, the number of copies of a folder is set, and Undo takes that back" {
	store site/index.html:one
	browse <<-EOF
		open files?path=site
		wait StaticText kept only here
		reach button Number of copies
		press Enter
		focused checkbox Keep a copy on every machine
		press Space Tab 2 Enter
		wait site cannot be kept on 2 machines
		shots copies
		press ArrowDown Enter
		wait site will be kept on 1 machine.
		run jq -e '.replication_factor_max == 1' $M/state/export
		reach button Undo
		press Enter
		wait The change was undone.
	EOF
	jq -e '.replication_factor_max == -1' "$M/state/export"
}

@test "with the keyboard alone, a folder is deleted, and brought back from the list of removed ones" {
	store blog/index.html:one office/a:a
	browse <<-EOF
		open files
		wait button only here
		reach link blog
		press ArrowDown
		focused link office
		press ArrowUp Tab Tab Enter
		wait menu blog
		press End
		focused menuitem Delete
		press Enter
		wait Deleted blog.
		focused link office
		reload
		wait heading Deleted
		wait You can restore it until
		shots removed
		reach link Show the deleted blog
		press Enter
		wait This is an earlier state.
		wait link index.html
		back
		wait heading Deleted
		reach button Restore blog
		press Enter
		wait Restored blog.
		gone heading Deleted
		order link blog, link office
	EOF
	holds "$F/blog" index.html:one
}

@test "many items are deleted after a question, and a removed file can be opened and restored" {
	store office/file{1..101}:text notes.txt:note
	rm "$F/notes.txt"
	sync "$F/"
	browse <<-EOF
		open files?path=office
		wait 101 items
		click checkbox Select all
		click button Delete
		wait dialog Delete 101 items?
		click button Delete
		wait This folder is empty.
		click button Undo
		wait The change was undone.
		click link Files
		click link Show the deleted notes.txt
		wait notes.txt is a file.
		wait link Open
		shots removed-file
		click button Restore this file
		wait Restored notes.txt.
	EOF
	holds "$F" office/file{1..101}:text notes.txt:note
}

@test "a link is offered only in a public cluster, also for an earlier state" {
	store site/index.html:one
	store site/index.html:two
	browse <<-EOF
		count
		open files?path=site
		wait cell 4 B
		counted web/sharing
		click button Actions for index.html
		wait menuitem History
		gone Share a link
		press Escape
		gone Share a link
		run curl -sf -X POST 'http://127.0.0.1:$kubo_port/api/v0/config?arg=Routing.Type&arg=auto'
		reload
		wait button Share a link
		click button Actions for index.html
		click menuitem Share a link
		wait https://dweb.link/ipfs/$(kubo_rpc "ls?arg=$(cat "$F/site~stored")" | jq -r '.Objects[0].Links[0].Hash')?filename=index.html
		shots share
		press Escape
		shots public
		click button History
		click link Look inside
		wait This is an earlier state.
		gone button Deleted files
		gone button Number of copies
		click button Share a link
		wait https://dweb.link/ipfs/$(jq -r 'select(.metadata.replaced).cid' "$M/state/export")
		run echo private >$C/kubo-network
		poll curl -s $(api_url)/web/sharing | grep private
		open pins
		click link site
		wait link index.html
		counted web/sharing
		wait button Unpin
		gone Share a link
	EOF
}

@test "changes that cannot be stored are named with the reason, and are deleted only after a question" {
	kubo_stop
	put "$F" draft/letter.txt:text
	browse <<-EOF
		open files
		wait The last changes of draft are only on this machine.
		wait StaticText not stored
		shots not-stored
		click button Actions for draft
		wait menuitem History
		gone Share a link
		click menuitem Delete
		wait they cannot be brought back
		poll test -e $F/draft/letter.txt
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
		printf '%s\n' "open files?path=odd" "wait link drawing.svg" "shots names" "screen 360x740" \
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
	store site/index.html:one site/gone.txt:gone
	rm "$F/site/gone.txt"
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
		gone menuitem Move
		gone menuitem Copy
		gone menuitem Delete
		click menuitem History
		wait link Open the state of
		gone button Restore
		press Escape
		wait button Deleted files
		gone button Number of copies
		click button Deleted files
		wait link Open gone.txt
		gone button Restore
		press Escape
		click link Files
		wait button only here
		click button Actions for site
		wait menuitem History
		gone menuitem Number of copies
		gone menuitem Do not keep
		press Escape
		open backup
		wait link Download all files
		gone button Set all folders back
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
		wait cell only here
		gone StaticText being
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
