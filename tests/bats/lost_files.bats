#!/usr/bin/env bats
# Files whose blocks are gone from the only Kubo: docs/repair.md, "Missing files".
load lib/common
load lib/http
load lib/ipfs

setup_file() {
	journey_begin
	have_kubo || return 0
	timers heal=1s disk_check=1s
	kubo_start
	touch "$BATS_FILE_TMPDIR/kubo/created-by-pinfs"
}

setup() {
	skip_without_kubo
	F=$M/files
	D=$F/docs
	MARK=marked-$BATS_TEST_NUMBER-$RANDOM
	export IPFS_PATH=$BATS_FILE_TMPDIR/kubo
	daemon_fresh
	cd "$BATS_TEST_TMPDIR" || return
	mkdir -p good/docs/tax taken
	echo 1 >"good/docs/tax/$MARK"
	echo "$MARK, in a file of one block" >good/docs/letter
	echo fine >good/docs/other
	{ head -c 2M /dev/urandom && echo "$MARK"; } >good/docs/film
}

# restart [OPTION...]: starts the peer again, with empty caches.
restart() {
	pinfs_stop "$M"
	pinfs_start "$M" "$C" "$@"
}

store() {
	cp -a good/* "$F/"
	sync "$F/"
	restart
}

# lose PATH...: moves the blocks with $MARK to taken/, and waits until status/damaged has the paths.
lose() {
	local path
	(cd "$IPFS_PATH" && grep -rlF "$MARK" blocks | tar -cf - --remove-files -T -) | tar -xC taken
	echo fast >"$M/ipfs/scrub"
	for path; do
		wait_for 30 grep " $path\$" "$M/status/damaged"
	done
}

# problems_are KINDS: whether these are the kinds of all problems.
problems_are() {
	[ "$(jq -r 'map(.kind) | join(" ")' "$M/health/problems.json")" = "$1" ]
}

@test "rsync, cp and mv fail for a missing file, and leave its good copy alone" {
	local command name
	echo "$MARK at the top" >good/top
	store
	cp -a good backup
	cp -al backup snapshot # cp -a removes a target that has several links
	stat "$D/film"         # The kernel may now cache that for a day.
	lose film letter tax '\.'
	for command in 'cp --remove-destination -r' 'cp -a' 'cp -r' mv install 'rsync -aI --inplace'; do
		for name in docs/film docs/letter docs/tax top; do
			stage "$command $name"
			rm -i "$F/$name" <<<n # It sees attributes that the next program must not get.
			# shellcheck disable=SC2086
			refused "Input/output error" $command "$F/$name" "backup/$(dirname "$name")/"
			diff -r good backup
		done
	done
	refused "Input/output error" rsync -a --delete "$F/" backup/
	refused "Input/output error" cp -a --remove-destination "$D" backup/
	refused "Input/output error" cp --remove-destination "$D/film" "$D/other"
	diff -r good backup

	stage "the rest can be read"
	refused "Input/output error" cat "$D/tax/$MARK"
	why_says "rm -r"
	[ "$(ls "$D")" = "$(ls good/docs)" ]
	[ "$(<"$D/other")" = fine ]
	run dd bs=64k conv=noerror,sync of=rescued <>"$D/film"
	cmp -n 2M rescued good/docs/film
}

@test "cp leaves its target alone at damage that nothing has found yet" {
	store
	cp -a good backup
	ln -s "$D" Documents
	cp -a good/docs backup/Documents
	grep -rlF "$MARK" "$IPFS_PATH/blocks" | xargs truncate -s 5
	refused "Input/output error" cp -a Documents/film backup/docs/
	refused "Input/output error" cp -a Documents/ backup
	diff -r good/docs backup/docs
	diff -r good/docs backup/Documents
}

@test "all files that share a missing block are named, here and on the web page" {
	local path paths=(film longer same tax/film tax2/film)
	rm good/docs/{letter,tax/*}
	cp -a good/docs/{film,same}
	cp -a good/docs/{film,tax/}
	cp -a good/docs/{tax,tax2}
	head -c 1M /dev/urandom | cat - good/docs/film >good/docs/longer
	store
	lose "${paths[@]}"
	[ "$(wc -l <"$M/status/damaged")" = 5 ]
	cp -a good backup
	for path in "${paths[@]}"; do
		refused "Input/output error" mv "$D/$path" "backup/docs/$path"
	done
	diff -r good backup
	wait_for 30 grep 'no machine has them' "$M/health/problems"
	command -v chromium >/dev/null || return 0
	timeout $((60 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/lib/browse.py" "$(api_url)" "$BATS_TEST_TMPDIR/chromium" <<-EOF
		open overview
		wait docs/tax2/film
		wait The other files of docs are on 1 machine
		wait archive/heal
		wait Commands are for a terminal
		shots missing-overview
		open files
		wait lacks files
		shots missing-top
		click link docs
		wait incomplete
		shots missing-files
	EOF
}

@test "one problem names the missing files, and its command ends it" {
	local name
	store
	lose film letter tax
	wait_for 30 grep 'are missing: no machine has them. The other files of docs are on 1 machine,' "$M/health/problems"
	wait_for 20 problems_are "files_missing collection_waits"
	jq -e '.[0].facts.paths | sort == ["files/docs/film", "files/docs/letter", "files/docs/tax"]' "$M/health/problems.json"
	cp "$M/status/damaged" damaged
	restart -o offline
	diff <(sort damaged) <(sort "$M/status/damaged") # Each check lists the holes as it finds them.
	restart
	for name in 3 2 1; do
		wait_for 30 jq -e ".[].facts | select(.files == $name).path" "$M/health/problems.json"
		(cd "$M" && eval "$(jq -r '.[] | select(.kind == "files_missing").remedies[-1].command' health/problems.json)")
		sync "$D"
	done
	wait_for 30 grep '^1/1 .* docs$' "$M/status/copies"
	wait_for 20 problems_are earlier_files_missing
	cp -a good/docs/{film,letter,tax} "$D/"
	sync "$D"
	diff -r good/docs "$D"
}

@test "the report says how to go on from an earlier version if the first block of a folder is lost" {
	local versions
	mkdir "$D"
	echo fine >"$D/other"
	sync "$D"
	touch "$D/$MARK"
	sync "$D"
	restart
	lose '\.'
	wait_for 30 grep 'an earlier version in files/docs~versions' "$M/health/problems"
	(cd "$M" && eval "$(jq -r '.[] | select(.kind == "files_missing").remedies[-1].command' health/problems.json)")
	versions=("$D"~versions/*/other)
	cp -a "${versions[0]%/other}" "$D"
	echo new >"$D/new"
	sync "$D"
	[ "$(<"$D/other")" = fine ]
	wait_for 30 grep '^1/1 .* docs$' "$M/status/copies"
}

@test "a missing file can be removed, renamed and replaced, and heals under its new name" {
	local name
	for name in a b c d e f g; do
		echo "$MARK, in the file $name" >"good/docs/$name"
	done
	store
	lose film letter tax
	rm "$D/a"
	unlink "$D/b"
	mv "$D/other" "$D/c"
	ln -s "$D" link
	cp -p good/docs/{d,film} link/
	mv "$D/tax" "$D/taxes"
	mv "$D/letter" "$D/note"

	stage "the web page"
	api POST '/web/files/entries?path=docs' -d '["e"]' | jq -e '.entries[0].missing'
	api POST '/web/files/remove?path=docs' -d '["e"]' --fail-with-body
	api POST '/web/files/rename?path=docs/f&to=docs/h' --fail-with-body
	api PUT '/web/files/content?path=docs/g&replace=true' -d new --fail-with-body
	sync "$D"

	stage "the blocks return"
	cp -a taken/blocks "$IPFS_PATH/"
	(cd good/docs && rm a b e && mv other c && mv tax taxes && mv letter note && mv f h && printf new >g)
	wait_for 20 diff -r good/docs "$D"
	wait_for 60 problems_are ""
}

@test "cp and mv into a missing folder do not replace that folder" {
	store
	lose film tax
	echo 1 >bill.pdf
	refused "Input/output error" cp bill.pdf "$D/tax"
	refused "Input/output error" mv bill.pdf "$D/tax"
	cp bill.pdf "$D/film" # This is known to be a file.
	cp -a taken/blocks "$IPFS_PATH/"
	wait_for 20 diff -r good/docs/tax "$D/tax"
}

@test "the path of a missing file has the names that the mount shows" {
	local cid name
	cid=$(ipfs add -Q --pin=false good/docs/letter)
	cid=$(jq -n --arg cid "$cid" '{Data: {"/": {bytes: "CAE"}}, Links: [{Name: "..", Hash: {"/": $cid}}]}' |
		ipfs dag put --store-codec dag-pb)
	echo '{"name":"odd"}' >"$M/pins/$cid.json"
	wait_for 20 status_is "$cid" pinned
	name=$(ls "$F/odd")
	lose "$name"
}

@test "a large folder lists the names that it still has, and ends with the error" {
	local cid
	mkdir many
	(cd many && seq -f "%0240.0f" 1200 | xargs touch)
	cid=$(ipfs add -rQ --pin=false many)
	echo '{"name":"many"}' >"$M/pins/$cid.json"
	wait_for 20 status_is "$cid" pinned
	MARK=$(printf %0240d 7)
	lose '\.'
	# Two blocks have that text, and the scrub itself lists only the first.
	wait_for 30 awk 'END { exit NR != 2 }' "$M/status/damaged"
	refused "Input/output error" ls "$F/many"
	((${#lines[@]} > 1150))
	cat "$F/many/${lines[9]}"
	api GET '/web/files/list?path=many' | jq -e '.partial and (.names | length > 1150)'
}
