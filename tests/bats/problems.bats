#!/usr/bin/env bats
# Problems for scripts, and the alarms about removed folders in a shell and on the web page: docs/problems.md.
# Screenshots are in the folder $PINFS_SHOTS, if that is set.
load lib/common
load lib/http
load lib/ipfs

names=("Scans 20240101" letters "write to ipfs gc")

setup_file() {
	journey_begin
	timers files_quiet=1h
	! have_kubo || kubo_start
}

setup() {
	skip_without_kubo
	daemon_fresh
}

# make_folders NAME...: stores a folder for each name, with its name in the file "text".
make_folders() {
	local name
	for name; do
		mkdir "$M/files/$name"
		echo "$name" >"$M/files/$name/text"
	done
	sync "$M/files/"
}

# Unpins all folders without earlier versions, as rm -rf of a whole mount does.
vanish() {
	rm "$M"/pins/*.json
	wait_for 20 reports ".kind == \"folders_vanished\" and .facts.name_count == $1"
}

# unpin NAME...: removes all pins with these names, once this peer has a record of their present versions.
unpin() {
	wait_for 20 jq -e '.pins == .status.pinned' "$M/status/summary"
	jq -r 'select(.name | IN($ARGS.positional[])) | "-" + .cid' --args "$@" <"$M/state/export" >"$BATS_TEST_TMPDIR/cids"
	cp "$BATS_TEST_TMPDIR/cids" "$M/batch"
}

# reports FILTER: whether the filter is true of a problem.
reports() {
	jq -e "any($1)" "$M/health/problems.json"
}

# have_texts FOLDER: whether that folder has all names with their content.
have_texts() {
	local name
	for name in "${names[@]}"; do
		[ "$(<"$1/$name/text")" = "$name" ] || return
	done
}

overview() {
	command -v chromium >/dev/null || skip "chromium is not installed"
	{ echo "open overview" && cat; } |
		timeout $((60 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/lib/browse.py" "$(api_url)" "$BATS_TEST_TMPDIR/chromium"
}

@test "scripts get the problems as values, in a file that copies of the mount leave out" {
	[ "$(<"$M/health/problems.json")" = '[]' ]
	make_folders "${names[@]}"
	vanish 3
	reports '.severity == "alarm" and (.facts.names | index("Scans 20240101")) and all(.remedies[]; .effect == "safe")'
	grep -x 'pinfs_problem{kind="folders_vanished",severity="alarm"} 1' "$M/health/pinfs.prom"
	grep -x 'pinfs_problems 1' "$M/health/pinfs.prom"
	cp -r "$M/health" "$BATS_TEST_TMPDIR/copy"
	[ -s "$BATS_TEST_TMPDIR/copy/problems" ]
	[ ! -e "$BATS_TEST_TMPDIR/copy/problems.json" ]
	[ ! -e "$BATS_TEST_TMPDIR/copy/dismiss" ]

	(cd "$M" && eval "$(jq -r '.[].remedies[] | select(.kind == "rewind") | .command' health/problems.json)")
	wait_for 20 have_texts "$M/files"
	wait_for 20 test ! -s "$M/health/problems"
}

@test "the remedy brings back the last state of each vanished folder, and changes no other one" {
	local odd=$'$(touch x) \'50%\'\n"b' command
	make_folders early docs remains scratch "$odd" {1..5}
	unpin early
	rm -r "$M/files/scratch"
	sync "$M/files/"
	echo thesis >"$M/files/docs/text"
	make_folders invoices anew
	unpin scratch docs invoices anew "$odd" {1..5}

	stage "the work continues"
	echo later >"$M/files/remains/text"
	wait_for 20 mkdir "$M/files/anew"
	echo new >"$M/files/anew/text"
	sync "$M/files/"
	wait_for 20 reports '.facts | .name_count == 10 and .more and .made_anew == 1 and .deleted_names == ["scratch"]'
	command=$(jq -r '.[].remedies[] | select(.kind == "rewind") | .command' "$M/health/problems.json")
	env -C "$M" sh -c "$command"
	wait_for 20 test ! -s "$M/health/problems"
	[ "$(cd "$M/files" && cat {early,docs,invoices,remains,anew,anew.restored,1,2,3,4,5}/text | xargs)" = \
		"early thesis invoices later new anew 1 2 3 4 5" ]
	[ "$(<"$M/files/$odd/text")" = "$odd" ]
	[ ! -e "$M/files/scratch" ]

	stage "a folder that has returned can be changed and removed, and the command then leaves it alone"
	echo more >>"$M/files/anew.restored/text"
	rm -r "$M/files/invoices"
	sync "$M/files/"
	unpin 1
	env -C "$M" sh -c "$command"
	wait_for 20 grep -x 1 "$M/files/1/text"
	grep -x more "$M/files/anew.restored/text"
	grep -x invoices "$M"/files/invoices~versions/*/text
	[ ! -e "$M/files/invoices" ]
}

@test "the remedy fails with the reason if this machine has deleted its copies meanwhile" {
	local version
	make_folders "${names[@]}"
	vanish 3
	version=$(jq -r '.[].facts.version' "$M/health/problems.json")
	api GET "/web/files/vanished?time=$version" | jq -e '.folders | length == 3'
	wait_for 20 jq -e '.unpins == 0 and .recorded == 3' "$M/status/summary"
	wait_for 30 sh -c "echo 1 >'$M/ipfs/gc'"
	fails cp "$M/files/~versions/$version.vanished.json" "$M/state/import"
	why_says "has deleted its copies"
	api POST "/web/files/vanished?time=$version" -H 'X-Pinfs-Page: 1' | jq -e '.code == 404'
}

@test "a dismissed alarm deletes nothing and stays away after a restart, but the next removal raises a new one" {
	local version kind
	for kind in folders_vanished:"nothing to dismiss" kubo_down:"ends with its cause" vanished:"no kind of problem"; do
		fails tee "$M/health/dismiss" <<<"${kind%:*}"
		why_says "${kind#*:}"
	done
	api POST /health/dismiss/folders_vanished | jq -e '.code == 404'
	api POST /health/dismiss/kubo_down | jq -e '.code == 400'
	make_folders "${names[@]}"
	vanish 3
	version=$(jq -r '.[].facts.version' "$M/health/problems.json")
	echo folders_vanished >"$M/health/dismiss"
	[ ! -s "$M/health/problems" ]

	pinfs_kill9 "$M"
	pinfs_start "$M" "$C"
	make_folders later
	vanish 1
	reports '.facts.names == ["later"]'
	kubo_rpc repo/gc >/dev/null
	have_texts "$M/files/~versions/$version"
}

@test "each view of the web page shows the verdict, and the title of the tab and an empty Files show an alarm" {
	local view
	make_folders "${names[@]}"
	{
		printf '%s\n' "click link Files" "wait link letters" "wait link Your files are stored, but only on" "check document.title.startsWith('Files')" \
			"run rm $M/pins/*.json" "wait heading All folders have been removed." reload "wait heading All folders have been removed." \
			"gone no files yet" "shots alarm-files"
		for view in Pins Space Backup Files; do
			printf '%s\n' "click link $view" "check document.title.startsWith('⚠ 1 problem needs your attention – $view')" \
				"wait link 1 problem needs your attention."
		done
		printf '%s\n' "click link 1 problem" "click button Dismiss" "check document.title.startsWith('Overview')" "click link Files" \
			"wait heading There are no files now."
	} | overview
}

@test "on the web page, an alarm offers to bring the folders back, and a collection first names what would go" {
	make_folders "${names[@]}"
	head -c 2MB /dev/urandom | kubo_rpc 'add?pin=false' -F file=@- >/dev/null # The page offers no collection for less.
	vanish 3
	overview <<-EOF
		wait Scans 20240101
		order button Bring them back, button Dismiss
		gone button Free
		shots alarm-vanished
		click button Details of
		click button Free up space
		click button Delete unused content
		wait 3 deleted folders can then no longer be brought back
		wait Scans 20240101
		shots collection
		press Escape
		open overview
		click button Bring them back
		wait No other folder changes.
		shots alarm-vanished-list
		run mkdir "$M/files/later"; sync "$M/files/"
		click button Restore 3 items
		wait Brought back
		gone vanished
		poll [ -d "$M/files/later" ] && [ \$(cat "$M"/files/*/text | wc -l) = 3 ]
		click button Undo
		wait The change was undone.
	EOF

	stage "that has removed the folders with their earlier versions in place"
	overview <<-EOF
		run sync "$M/files/"
		wait folders or files were removed since
		shots alarm-removed
		click button Bring them back
		click button Restore 3 items
		poll [ \$(cat "$M"/files/*/text | wc -l) = 3 ]
		run sync "$M/files/"
		gone attention
	EOF
	have_texts "$M/files"

	stage "they are removed on purpose"
	rm -r "$M"/files/*
	sync "$M/files/"
	wait_for 20 reports '.kind == "names_removed"'
	overview <<-EOF
		click button Dismiss
		wait Nothing was deleted.
		gone attention
	EOF
	[ ! -s "$M/health/problems" ]
	grep -x letters "$M"/files/letters~versions/*/text
}

@test "the web page asks before it allows a mass removal, and explains a refused file in its own words" {
	local answer input
	pins_fill 150
	cids <"$M/state/export" | sed 's/^/-/' >"$BATS_TEST_TMPDIR/cids"
	fails cp "$BATS_TEST_TMPDIR/cids" "$M/batch"
	overview <<-EOF
		click button Allow the removal …
		wait This lets any program remove up to
		shots allow
		run [ \$(cat "$M/state/allow") = 0 ]
		check document.querySelector('dialog .danger').click() ?? true
		poll [ \$(cat "$M/state/allow") = 150 ]
	EOF

	for input in '\x28\xb5\x2f\xfd:unpack' 'caf\xe9\n:save_as_utf8' 'ab\0\0\n:choose_text'; do
		printf %b "${input%:*}" >"$BATS_TEST_TMPDIR/input"
		for answer in check batch; do
			api POST "/web/$answer" -H 'X-Pinfs-Page: 1' --data-binary "@$BATS_TEST_TMPDIR/input" |
				jq -e ".remedy == \"${input#*:}\""
		done
	done
	api POST "/web/batch?replication=3" -H 'X-Pinfs-Page: 1' --data-binary "$(cid_of new)" |
		jq -e '.remedy == "add_peers" and .amount == 2'
	api POST "/pins/$(cid_of new)?replication=3" | jq -e 'keys == ["code", "message"]'
}
