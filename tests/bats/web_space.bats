#!/usr/bin/env bats
# The view "Space" of the web page: docs/web-page.md. Screenshots are in the folder $PINFS_SHOTS, if that is set.
load lib/common
load lib/http
load lib/web_files

@test "three clicks free the space of a deleted folder, other folders keep their history, and no button frees under a megabyte" {
	local films=$'<b>films\n50%'
	mkdir "$F/$films"
	head -c 8MB /dev/urandom >"$F/$films/film"
	mkdir "$F/taxes"
	head -c 1200kB /dev/urandom >"$F/taxes/scan"
	store taxes/2025:paid taxes/2026:due notes/{old,new}:text
	rm -r "${F:?}/$films" "$F"/taxes/{2025,scan} "$F/notes/old"
	sync "$F/"
	browse <<-EOF
		open
		click link Space
		wait image The disk.
		wait 8 MB of earlier versions
		wait rowheader notes
		gone earlier versions of notes
		shots space
		click button Free 8 MB: earlier versions of <b>films↵50%
		wait itself was deleted or renamed
		wait link Deleted files
		shots space-question
		click button Delete and free 8 MB
		wait Freed 8 MB on this machine.
		gone films
		focused main Space
		reach earlier versions of taxes
		press Enter
		wait Its present files stay.
		click button Deleted files
		click button Restore 2025
		wait Restored 2025.
	EOF
	holds "$F/taxes" 2025:paid 2026:due
	[ "$(du -sb "$BATS_FILE_TMPDIR/kubo/blocks" | cut -f1)" -lt 2000000 ] # Only the scan is left.
}
