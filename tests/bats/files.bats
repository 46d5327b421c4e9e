#!/usr/bin/env bats
# files/: the content of pins with a real Kubo, as ordinary programs read it.
# bats file_tags=brief,tsan
load lib/common
load lib/ipfs

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
	unset IPFS_PATH # pinfs gets all blocks by Kubo's RPC, except in one test
	pinfs_init "$C"
	pinfs_start "$M" "$C"
	export SITE=$BATS_FILE_TMPDIR/site
	make_site "$SITE"
	pin_as site "$(ipfs add -r -Q "$SITE")"
}

setup() {
	skip_without_kubo
	F=$M/files
}

# pin_as NAME CID: pins it with this name.
pin_as() {
	jq -nc --arg name "$1" '{$name}' >"$M/pins/$2.json"
}

# is_past SECOND: whether a new pin gets a later timestamp, which has whole seconds.
is_past() {
	[ "$EPOCHSECONDS" -gt "$1" ]
}

make_site() {
	mkdir -p "$1/a folder/empty"
	echo '<html>' >"$1/index.html"
	seq 200000 >"$1/big"
	echo small >"$1/a folder/ä & b"
	: >"$1/a folder/nothing"
	ln -s ../big "$1/a folder/link"
	printf x >"$1/a folder/"$'latin-1 \xe4'
}

@test "cat prints a file of a pin with a name" {
	[ "$(cat "$F/site/index.html")" = '<html>' ]
}

@test "programs that copy a folder get the same content" {
	for how in "cp -r" "rsync -a" "cp -a"; do
		$how "$F/site/" "$BATS_TEST_TMPDIR/copy"
		diff -r --no-dereference "$SITE" "$BATS_TEST_TMPDIR/copy"
		rm -r "$BATS_TEST_TMPDIR/copy"
	done
	tar c -C "$F/" site | tar x -C "$BATS_TEST_TMPDIR"
	diff -r --no-dereference "$SITE" "$BATS_TEST_TMPDIR/site"
	diff -r --no-dereference "$SITE" "$F/site"
	[ "$(grep -rlx 123456 "$F/site/")" = "$F/site/big" ]
}

@test "files/ is not listed before it is used, so that no copy of the whole mount reads content" {
	[ "$(readlink "$F")" = .files ]
	[ "$(find -L "$M" -name index.html)" = "" ]
	[ "$(find "$M" -maxdepth 1 -name '*files')" = "" ]
	cp -a "$M/files" "$BATS_TEST_TMPDIR/link"
	[ -L "$BATS_TEST_TMPDIR/link" ]
}

@test "a pin can be a single file" {
	pin_as 'letter' "$(kubo_add "dear reader")"
	[ "$(cat "$F/letter")" = "dear reader" ]
	[ -f "$F/letter" ]
	[ "$(stat -c %s "$F/letter")" = 11 ]
}

@test "parts of a large file are read in any order, and mapped" {
	head -c 30000000 /dev/urandom >"$BATS_TEST_TMPDIR/large"
	pin_as large "$(ipfs add -Q "$BATS_TEST_TMPDIR/large")"
	cmp "$F/large" "$BATS_TEST_TMPDIR/large"
	python3 - "$F/large" "$BATS_TEST_TMPDIR/large" <<-'PY'
		import mmap, os, random, sys
		random.seed(1)
		a, b = (os.open(p, os.O_RDONLY) for p in sys.argv[1:])
		size = os.fstat(a).st_size
		os.posix_fadvise(a, 0, 0, os.POSIX_FADV_DONTNEED)
		for _ in range(300):
		    at, n = random.randrange(size), random.randrange(1, 500000)
		    assert os.pread(a, n, at) == os.pread(b, n, at), (at, n)
		m = mmap.mmap(a, 0, prot=mmap.PROT_READ)
		assert m[12345678:12445678] == os.pread(b, 100000, 12345678)
	PY
}

@test "a name shows the new version when its pin has changed" {
	for i in 1 2 3 4 5; do
		mkdir -p "$BATS_TEST_TMPDIR/v"
		echo "version $i" >"$BATS_TEST_TMPDIR/v/file"
		cid=$(ipfs add -r -Q "$BATS_TEST_TMPDIR/v")
		pin_as versions "$cid"
		[ "$i" = 1 ] || rm "$M/pins/$old.json"
		wait_for 10 grep -qx "version $i" "$F/versions/file"
		old=$cid
	done
}

@test "of pins with the same name, the newest has it alone" {
	for i in 1 2; do
		cids[i]=$(kubo_add "same name $i")
		pin_as same "${cids[i]}"
		[ "$i" = 2 ] || wait_for 2 is_past "$EPOCHSECONDS"
	done
	[ "$(cat "$F/same")" = "same name 2" ]
	[ "$(cat "$F/same~${cids[1]: -8}")" = "same name 1" ]
	ls "$F/" >"$BATS_TEST_TMPDIR/names"
	grep -Fx "same~${cids[1]: -8}" "$BATS_TEST_TMPDIR/names"
}

@test "names of pins that cannot be names of files are encoded as in by-name/" {
	pin_as 'a/b' "$(kubo_add "slash")"
	pin_as '..' "$(kubo_add "dots")"
	[ "$(cat "$F/a%2Fb")" = slash ]
	[ "$(cat "$F/%2E.")" = dots ]
	touch "$M/pins/$(kubo_add "no name").json"
	[ "$(find "$F/" -maxdepth 1 -name '*unnamed*')" = "" ]
}

@test "times and modes that Kubo has stored are shown, otherwise the time of the pin" {
	mkdir "$BATS_TEST_TMPDIR/timed"
	echo x >"$BATS_TEST_TMPDIR/timed/script"
	chmod 750 "$BATS_TEST_TMPDIR/timed/script"
	touch -d '2020-01-02 03:04:05.25 UTC' "$BATS_TEST_TMPDIR/timed/script"
	pin_as timed "$(ipfs add -r -Q --preserve-mode --preserve-mtime "$BATS_TEST_TMPDIR/timed")"
	[ "$(stat -c '%a %.2Y' "$F/timed/script")" = "750 1577934245.25" ]
	[ "$(($(date +%s) - $(stat -c %Y "$F/site/index.html")))" -lt 3600 ]
}

@test "a folder that consists of many blocks is listed, and its files are found" {
	mkdir "$BATS_TEST_TMPDIR/many"
	(cd "$BATS_TEST_TMPDIR/many" && seq 3000 | while read -r i; do echo "$i" >"a file with a long name, to fill the block of its folder $i"; done)
	cid=$(ipfs add -r -Q "$BATS_TEST_TMPDIR/many")
	[ "$(ipfs dag get "$cid" | jq -r .Data[].bytes | base64 -d 2>/dev/null | head -c 2 | od -An -tx1)" = " 08 05" ]
	pin_as many "$cid"
	[ "$(cat "$F/many/a file with a long name, to fill the block of its folder 1234")" = 1234 ]
	[ ! -e "$F/many/a" ]
	diff -r "$F/many" "$BATS_TEST_TMPDIR/many"
}

@test "content of other formats is a file with the bytes of its block" {
	cid=$(echo '{"a":1}' | ipfs dag put --store-codec dag-cbor)
	pin_as cbor "$cid"
	ipfs block get "$cid" | cmp - "$F/cbor"
}

@test "a name without content is listed and removed, and read when its content arrives" {
	cd "$BATS_TEST_TMPDIR"
	echo 'late content' >late
	pin_as late "$(ipfs add -Qn --cid-version=1 late)"
	pin_as lost-file "$(cid_of lost)"
	pin_as lost-folder "$(echo lost | ipfs add -Qn)"
	[ "$(stat -c %F "$F/"{late,lost-file,lost-folder})" = $'regular file\nregular file\ndirectory' ]
	refused "Is a directory" rm "$F/lost-folder"
	rm "$F/lost-file"
	rm -r "$F/lost-folder"
	[ "$(find "$F/" -maxdepth 1 -name 'lost-*')" = "" ]
	run ! tar cf late.tar -C "$F/" late
	ipfs add -Q --cid-version=1 late
	wait_for 10 cmp late "$F/late"
	[ "$(stat -c %s "$F/late")" = 13 ]
}

@test "a file is copied whole, whatever size its folder states" {
	local file
	file=$(echo 'hello world' | ipfs add -Q --cid-version=1)
	pin_as understated "$(jq -nc --arg file "$file" '{Data: {"/": {bytes: "CAE"}}, Links: [{Hash: {"/": $file}, Name: "a", Tsize: 1}]}' |
		ipfs dag put --store-codec=dag-pb)"
	[ "$(tar c -C "$F/understated" a | tar xO)" = 'hello world' ]
}

@test "blocks are read from the repository of a Kubo on this machine, unless they are damaged" {
	local text='a text that only one block has' kubo file
	pin_as intact "$(kubo_add "$text")"
	pinfs_stop "$M"
	IPFS_PATH=$BATS_FILE_TMPDIR/kubo pinfs_start "$M" "$C"
	kubo=$(cat "$BATS_FILE_TMPDIR/kubo.pid")
	kill -STOP "$kubo"
	run diff -r --no-dereference "$SITE" "$F/site"
	kill -CONT "$kubo"
	[ "$status" = 0 ]
	file=$(grep -rlx "$text" "$BATS_FILE_TMPDIR/kubo/blocks")
	: >"$file"
	run ! cat "$F/intact"
	grep -F 'ipfs repo verify --heal' "$M/why"
}

@test "status/copies has the 100 newest names, with their copies and CIDs" {
	local i cid
	cid=$(kubo_add "two lines")
	pin_as $'two\nlines' "$cid"
	wait_for 20 grep -Fx "1/1 $cid two\\nlines" "$M/status/copies"
	wait_for 2 is_past "$EPOCHSECONDS"
	for i in $(seq 101); do
		echo "+$(cid_of "copies $i") {\"name\":\"lost/$i\"}"
	done >"$BATS_TEST_TMPDIR/batch"
	cp "$BATS_TEST_TMPDIR/batch" "$M/batch"
	[ "$(grep -c '^0/1 .* lost%2F' "$M/status/copies")" = 100 ]
	[ "$(wc -l <"$M/status/copies")" = 100 ]
}

# bats test_tags=root
@test "those who may read the mount may read files/" {
	setpriv --reuid 65534 true 2>/dev/null || skip "there is only one user here"
	chmod a+x "$BATS_RUN_TMPDIR" "${BATS_FILE_TMPDIR%/*}" "$BATS_FILE_TMPDIR"
	pinfs_stop "$M"
	pinfs_start "$M" "$C" -o allow_other,access=70001
	[ "$(setpriv --reuid 65534 --regid 65534 --groups 70001 -- cat "$F/site/index.html")" = '<html>' ]
	refused "Permission denied" setpriv --reuid 65534 --regid 65534 --groups 70002 -- cat "$F/site/index.html"
}
