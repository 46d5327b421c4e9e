#!/usr/bin/env bats
# Histories and the rewind in the view "Files" of the web page. web_files.bats has the rest of that view.
# bats file_tags=long
load lib/common
load lib/http
load lib/web_files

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
		poll grep -x one $F/site/index.html
		click button Undo
		wait The change was undone.
		poll grep -x two $F/site/index.html; sync $F/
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
		poll grep -x logo $F/site/logo.txt; test -e $F/site/later.txt
		click button Undo
		wait The change was undone.
		poll test ! -e $F/site/logo.txt
		click button Restore this folder
		wait Restored site.
		gone This is an earlier state.
		wait link logo.txt
		poll grep -x one $F/site/index.html; test ! -e $F/site/later.txt
		click button Undo
		wait link later.txt
	EOF
	holds "$F/site" index.html:two news/first.txt:first later.txt:later
}

@test "the history of a folder says what has changed, and deleted files below it are restored" {
	store site/{index.html,logo.txt,news/first.txt,drafts/a.txt}:one
	rm -r "$F"/site/{logo.txt,news/first.txt,drafts}
	store site/index.html:two "site/<b>"{1..5}.txt:new
	browse <<-EOF
		open files?path=site
		click button History
		wait Added 5: <b>1.txt, <b>2.txt, <b>3.txt and 2 more
		check /Changed index.htmlDeleted drafts\/, logo.txt, news\/first.txt/.test(document.querySelector('dialog tbody tr').textContent)
		wait This is the oldest state that is kept.
		shots changes
		click DisclosureTriangle Added 5
		wait StaticText <b>5.txt
		press Escape
		reach button Deleted files
		press Enter
		wait button Restore all 3
		reach button Restore news/first.txt
		press Enter
		wait Restored first.txt.
		wait button Restore all 2
		shots deleted
		poll grep -x one $F/site/news/first.txt
		click button Undo
		click button Restore all 3
		wait No deleted file was found
	EOF
	holds "$F/site" index.html:two {logo.txt,news/first.txt,drafts/a.txt}:one "<b>"{1..5}.txt:new
}

@test "all folders are set back to a time after a preview, also when their pins are gone, and Undo takes that back" {
	local cid
	store notes/{plan,list}.txt:precious photos/a.txt:precious
	for cid in $(jq -r .cid "$M/state/export"); do
		wait_for 20 status_is "$cid" pinned
	done
	local second=$EPOCHSECONDS
	wait_for 5 is_later "$second"
	rm -r "$F"/{photos,notes/list.txt}
	store notes/{plan,ransom}.txt:encrypted letters/new.txt:new
	local choose="check Object.assign(document.querySelector('dialog input'), { value: new Date(${second}000).toLocaleString('sv').replace(' ', 'T') }).dispatchEvent(new Event('input'))"
	browse <<-EOF
		open files
		wait link letters
		shots root
		open backup
		reach button Set all folders back
		press Enter
		wait heading What has changed
		${choose/$second/9999999999}
		wait Nothing would change
		$choose
		wait heading Newer than that time (1)
		check /Newer.*lettersGoing back.*notesBrings back list.txtSets back plan.txtDeletes ransom.txtComing back.*photos/.test(document.querySelector('dialog').textContent)
		shots rewind
		reach button Set back to
		press Enter
		wait Set all folders back to
		poll test ! -e $F/letters && grep -x new $F/letters~versions/*/new.txt
		poll grep -x precious $F/notes/plan.txt $F/photos/a.txt
		click button Undo
		wait dialog Restore the folders from before?
		click button Restore
		poll grep -x new $F/letters/new.txt
		poll grep -x encrypted $F/notes/plan.txt
		run rm $M/pins/*
		reload
		click button Set all folders back
		$choose
		wait heading Coming back (2)
		click button Set back to
		poll test -e $F/photos
		click button Undo
		wait The change was undone.
		poll test ! -e $F/photos
		click button Set all folders back
		$choose
		click button Set back to
		wait Set all folders back to
		open files
		wait link photos
	EOF
	holds "$F" notes/{plan,list}.txt:precious photos/a.txt:precious
}

# await_records NAME...: waits until this peer has a record of the present state of each folder.
await_records() {
	local name
	for name in "$@"; do
		wait_for 20 status_is "$(cat "$F/$name~stored")" pinned
	done
}

@test "the rewind says what has changed at each time, goes back to just before a change, and speaks of folders" {
	local no_pins="check !/\\bpins?\\b/i.test(document.querySelector('dialog').textContent)"
	echo '{"name":"ordinary"}' >"$M/pins/bafkqablimvwgy3y.json"
	store notes/{1..9}.txt:precious '<b>photos/a.txt:precious' drafts/a.txt:draft single.txt:one
	await_records notes '<b>photos' drafts single.txt
	mv "$F"/{drafts,letters}
	store single.txt:two
	await_records letters single.txt
	store notes/last.txt:precious
	await_records notes
	store notes/{{1..9},ransom}.txt:encrypted
	await_records notes
	rm -r "$F/<b>photos"
	sync "$F/"
	browse <<-EOF
		screen 1200x1400
		open backup
		click button Set all folders back
		check /<b>photos was deleted.*notes was changed on $(jq -r .cluster.peername "$C/service.json").*Added ransom.txtChanged 9: 1.txt.*Added last.txt/.test(document.querySelector('.times').textContent)
		wait The history begins here.
		gone Comparing
		gone cannot be listed
		check !document.querySelector('.times').textContent.includes('ordinary')
		$no_pins
		shots rewind-times
		reach button Go back to before this
		press Enter
		focused button Back to the list of changes
		press Enter
		focused button Go back to before this
		check ![...document.querySelectorAll('.times > li')].find((row) => row.textContent.includes('ransom')).querySelector('button').click()
		wait Sets back 9
		$no_pins
		shots rewind-before
		click button Set back to just before
		wait Set all folders back to just before
		poll grep -x precious $F/notes/1.txt && grep -x precious $F/notes/last.txt && test -e '$F/<b>photos'
		click button Set all folders back
		wait was set back to an earlier state
		press Escape
		run echo '{"name":"later"}' >$M/pins/bafkqaa3omv3q.json
		open overview
		wait rowheader Set all folders back to
		click button Undo …
		wait heading Folders that change (2)
		wait This also removes 1 item added outside "Files" since then: later.
		gone Also restored
		$no_pins
		shots rewind-undo
		click button Restore
		wait The folders are again as they were
		poll grep -x encrypted $F/notes/1.txt
	EOF
	[ "$(cat "$F/ordinary")" = hello ]
}

# bats test_tags=extended
@test "the rewind lists a long history in parts, and compares only the changes in view" {
	local text
	for text in {1..203}; do
		store "notes/a.txt:$text"
	done
	await_records notes
	browse <<-EOF
		open backup
		click button Set all folders back
		check document.querySelectorAll('.times > li').length === 200
		click button Show older changes
		check document.querySelectorAll('.times > li').length === 203
		gone button Show older changes
		check document.querySelectorAll('.times > li')[200].textContent.includes('Changed a.txt')
		check document.querySelectorAll('.times > li')[100].textContent.includes('Comparing')
	EOF
}

@test "a rewind shows a new preview if many folders have appeared since the first one" {
	store notes/a.txt:precious
	await_records notes
	store notes/a.txt:encrypted
	await_records notes
	browse <<-EOF
		open backup
		click button Set all folders back
		click button Go back to before this
		wait button Set back to
		run for i in {1..100}; do echo \$i >$F/new\$i; done; sync $F/
		click button Set back to
		wait more folders have changed meanwhile
		wait heading Newer than that time (100)
		click button Set back to
		wait Set all folders back to
	EOF
	wait_for 20 holds "$F" notes/a.txt:precious
}
