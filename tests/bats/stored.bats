#!/usr/bin/env bats
# files/: what ordinary programs write there is stored in the cluster, with a real Kubo.
# bats file_tags=long,asan,btrfs-release
load lib/common
load lib/ipfs

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

setup() {
	skip_without_kubo
	F=$M/files
	D=$BATS_TEST_TMPDIR
}

# cid_of NAME: the CID of the pin with this name.
cid_of() {
	pin_named "$1"
}

# stored NAME FOLDER: the cluster has the folder under this name, and Kubo's copy is complete.
stored() {
	sync "$F/$1"
	rm -rf "$D/got"
	ipfs get -o "$D/got" "$(cid_of "$1")" >/dev/null
	diff -r --no-dereference "$2" "$D/got"
	diff -r --no-dereference "$2" "$F/$1"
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

@test "a folder that is copied to files/ is stored in the cluster, as the pin with its name" {
	make_site "$D/site"
	cp -r "$D/site" "$F/"
	stored site "$D/site"
}

@test "a name that Linux cannot hold is shown in a short form, and later versions keep the true one" {
	local long file cid
	long=$(printf '%0300d.pdf' 0)
	file=$(echo paper | ipfs add -Q --pin=false)
	cid=$(jq -n --arg file "$file" '{Data: {"/": {bytes: "CAE"}}, Links: [$ARGS.positional[] | {Name: ., Hash: {"/": $file}}]}' \
		--args .. "$long" a/b twice twice | ipfs dag put --store-codec=dag-pb)
	echo '{"name":"odd"}' >"$M/pins/$cid.json"
	cp -r "$F/odd" "$D/"
	[ "$(cat "$D"/odd/* | uniq -c | xargs)" = "4 paper" ]
	echo changed >>"$(echo "$F"/odd/000*~1.pdf)"
	mv "$F"/odd/a_b~*~1 "$F/odd/moved"
	sync "$F/odd"
	[ "$(ipfs dag get "$(cid_of odd)" | jq -r '.Links[].Name' | xargs)" = ".. $long moved twice" ]
	[ "$(ipfs cat "$(cid_of odd)/$long" | xargs)" = "paper changed" ]
	rm -r "$F/odd"
}

@test "a folder gets the CID of ipfs add" {
	make_site "$D/site"
	seq 8000000 >"$D/site/several blocks of blocks"
	ln -s 'nowhere "x"' "$D/site/dangling"
	chmod 640 "$D/site/index.html"
	touch -d @-1.5 "$D/site/index.html"
	touch -d @0 "$D/site/a folder/empty"
	touch -h -d @1577934245 "$D/site/dangling"
	cp -a "$D/site" "$F/added"
	sync "$F/added"
	[ "$(cid_of added)" = "$(ipfs add -r -Q --pin=false --cid-version=1 --raw-leaves=false --preserve-mode \
		--preserve-mtime "$D/site")" ]
}

@test "rsync --delete stores a new version, and a second run changes nothing" {
	make_site "$D/site"
	rsync -a "$D/site/" "$F/synced/"
	stored synced "$D/site"
	cid=$(cid_of synced)
	[ "$(rsync -ai --delete "$D/site/" "$F/synced/")" = "" ]
	sync "$F/synced"
	[ "$(cid_of synced)" = "$cid" ]
	rm "$D/site/big"
	echo more >>"$D/site/index.html"
	rsync -a --delete "$D/site/" "$F/synced/"
	stored synced "$D/site"
	[ "$(cid_of synced)" != "$cid" ]
}

@test "rsync -a and touch work with files/ itself" {
	mkdir -p "$D/all/entry"
	echo 1 >"$D/all/entry/file"
	rsync -a "$D/all/" "$F/"
	[ "$(cat "$F/entry/file")" = 1 ]
	touch "$F/"
}

@test "rm -r removes the pin" {
	mkdir -p "$D/x/y"
	echo 1 >"$D/x/y/z"
	cp -r "$D/x" "$F/removed"
	sync "$F/removed"
	rm -r "$F/removed"
	[ ! -e "$F/removed" ]
	sync "$F/"
	[ "$(cid_of removed)" = "" ]
	[ ! -e "$F/removed" ]
}

@test "a program sees its own changes at once, before and after they are stored" {
	mkdir "$F/own"
	cd "$F/own"
	echo 1 >a
	[ "$(cat a)" = 1 ]
	sync .
	[ "$(cat a)" = 1 ]
	echo 2 >>a
	[ "$(cat a)" = $'1\n2' ]
	mv a b
	[ "$(ls)" = b ]
	sync .
	[ "$(ls)" = b ]
	echo 3 >>b
	ln -s b link
	[ "$(cat link)" = $'1\n2\n3' ]
	mkdir sub
	mv b sub/
	[ "$(cat sub/b)" = $'1\n2\n3' ]
	sync .
	[ "$(cat sub/b)" = $'1\n2\n3' ]

	rm -r sub link
	[ "$(ls -A)" = "" ]
}

@test "git, tar and sed work there" {
	mkdir "$F/repository"
	cd "$F/repository"
	git init -q .
	seq 1000 >numbers
	git add numbers
	git -c user.name=a -c user.email=a@example.org commit -qm one
	sed -i 's/^7$/seven/' numbers
	git -c user.name=a -c user.email=a@example.org commit -qam two
	sync .
	[ "$(git log --format=%s | tr '\n' ,)" = two,one, ]
	[ "$(git status --short)" = "" ]
	git fsck --strict
	cd "$D"
	git clone -q "$F/repository" clone
	git clone -q clone "$F/cloned"
	tar c clone | tar x -C "$F/"
	stored clone "$D/clone"
	[ "$(git -C "$F/cloned" rev-parse HEAD)" = "$(git -C clone rev-parse HEAD)" ]
}

@test "times and modes stay" {
	echo 'echo hi' >"$D/script"
	chmod 755 "$D/script"
	touch -d '2020-01-02 03:04:05.123456789 UTC' "$D/script"
	mkdir "$F/times"
	cp -a "$D/script" "$F/times/"
	sync "$F/times"
	[ "$(stat -c '%a %.9Y' "$F/times/script")" = "$(stat -c '%a %.9Y' "$D/script")" ]
	[ "$(sh "$F/times/script")" = hi ]
}

@test "a single file is a pin, too" {
	seq 100000 >"$D/letter"
	cp "$D/letter" "$F/"
	sync "$F/letter"
	ipfs cat "$(cid_of letter)" | cmp - "$D/letter"
	exec 5>>"$F/letter"
	echo more >&5
	kubo_stop
	mkdir "$F/letters"
	echo 1 >"$F/letters/1"
	echo end >>"$F/letter"
	exec 5>&-
	refused "Connection refused" sync "$F/letter"
	refused "Connection refused" sync "$F/letters/1"
	stat "$F/letter~stored" # It neither waits nor fails.

	stage "a script of the user with the name sync still reads and writes"
	# shellcheck disable=SC2016 # The script expands them.
	printf '%s\n' '#!/bin/bash -e' 'for file in "$1"/*; do read -r line <"$file"; echo "$line" >>"$file"; done' >"$D/sync"
	chmod +x "$D/sync"
	"$D/sync" "$F/letters"
	[ "$(<"$F/letters/1")" = $'1\n1' ]
	kubo_start
	wait_for 20 sync "$F/letter"
	[ "$(ipfs cat "$(cid_of letter)" | tail -n 1)" = end ]
}

@test "splice and sendfile read the whole text that an open has made, also for several readers at once" {
	local -a spliced=(python3 "$project/tests/bats/lib/spliced.py")
	local cid
	for text in one two; do
		echo "$text" >"$F/spliced"
		cid=$("${spliced[@]}" "$F/spliced~stored")
		[ "$cid" = "$(cid_of spliced)" ]
	done
	"${spliced[@]}" "$M"/{README,status/{copies,errors,"$cid.json"},state/export} "$F/~versions/$(moment).json" | grep -F "$cid"
}

@test "equal content has two names" {
	mkdir "$D/same"
	echo 1 >"$D/same/file"
	cp -a "$D/same" "$F/same1"
	cp -a "$D/same" "$F/same2"
	sync "$F/"
	[ "$(cid_of same1)" != "" ]
	[ "$(cid_of same2)" != "" ]
	diff -r "$F/same1" "$F/same2"
	rm -r "$F/same1"
	sync "$F/"
	[ "$(cat "$F/same2/file")" = 1 ]
}

@test "mv gives content another name, and keeps its CID and options" {
	mkdir "$F/before"
	seq 10000 >"$F/before/file"
	sync "$F/before"
	cid=$(cid_of before)
	jq -c '.expire_at = "2100-01-01T00:00:00Z"' "$M/pins/$cid.json" >"$D/document"
	cat "$D/document" >"$M/pins/$cid.json"
	mv "$F/before" "$F/after"
	sync "$F/"
	[ "$(cid_of before)" = "" ]
	[ "$(cid_of after)" = "$cid" ]
	[ "$(jq -r .expire_at "$M/pins/$cid.json")" = "2100-01-01T00:00:00Z" ]
	mv "$F/after" "$F/before"
	sync "$F/"
	[ "$(cid_of before)" = "$cid" ]
	seq 10000 | cmp - "$F/before/file"
}

@test "mv gives content in another format another name, but no other CID" {
	local cid part
	part=$(echo part | ipfs add -Q --pin=false)
	cid=$(jq -nc --arg part "$part" '{link: {"/": $part}}' | ipfs dag put)
	jq -nc '{name: "data"}' >"$M/pins/$cid.json"
	mv "$F/data" "$F/moved data"
	sync "$F/"
	[ "$(cid_of "moved data")" = "$cid" ]
	[ "$(cid_of data)" = "" ]
	[ ! -e "$F/data" ]
}

@test "sync says why if the pin waits for Kubo, and succeeds when Kubo is back" {
	mkdir "$F/waits"
	echo 1 >"$F/waits/file"
	sync "$F/waits"
	wait_for 20 test ! -s "$M/status/files"
	kubo_stop
	mv "$F/waits" "$F/waited"
	refused "Input/output error" timeout $((20 * PINFS_SLOW)) sync "$F/"
	grep "sync files/: Input/output error: alpha: .*connection refused" "$M/why"
	kubo_start
	wait_for 20 sync "$F/waited"
	[ "$(cid_of waited)" != "" ]
}

# expire_soon CID: lets the pin expire in a minute.
expire_soon() {
	jq -c '.expire_at = (now + 60 | floor | todate)' "$M/pins/$1.json" >"$D/document"
	cat "$D/document" >"$M/pins/$1.json"
}

# stays_longer CID: whether the pin stays for half an hour or longer.
stays_longer() {
	jq -e '(.expire_at | fromdate) > now + 1800' "$M/pins/$1.json"
}

@test "what was moved to another folder stays in the cluster until its new place is stored" {
	local part
	mkdir "$F/part" "$F/whole"
	echo 1 >"$F/part/file"
	sync "$F/"
	wait_for 20 is_stored
	part=$(cid_of part)
	[ "$(cat "$F/part/file")$(ls "$F/whole")" = 1 ] # Kubo is not asked again
	kubo_stop
	mv "$F/part/file" "$F/whole/"
	rmdir "$F/part"
	wait_for 20 grep 'whole: not stored yet: .*connection refused' "$M/status/files"
	wait_for 20 stays_longer "$part"
	expire_soon "$part"
	wait_for 20 stays_longer "$part"
	kubo_start
	wait_for 20 sync "$F/"
	expire_soon "$part"
	stays 3 fails stays_longer "$part"
	[ "$(cid_of part)" = "" ]
	[ "$(ipfs cat "$(cid_of whole)/file")" = 1 ]
}

@test "sync returns the error of one name also if a removal has been stored" {
	mkdir "$F/old"
	echo 1 >"$F/old/file"
	sync "$F/"
	exec 5>>"$F/old/file"
	kubo_stop
	echo 2 >"$F/new"
	wait_for 20 grep 'new: not stored yet: .*connection refused' "$M/status/files"
	exec 5>&-
	rm -r "$F/old"
	refused "Connection refused" timeout $((10 * PINFS_SLOW)) sync "$F/"
	kubo_start
	sync "$F/"
	[ "$(cid_of old)" = "" ]
	[ "$(ipfs cat "$(cid_of new)")" = 2 ]
}

@test "a signal that a program handles does not end its wait for content" {
	local pid block
	jq -nc '{name: "awaited"}' >"$M/pins/$(echo "awaited content" | ipfs add -Q).json"
	block=$(grep -rlF "awaited content" "$BATS_FILE_TMPDIR/kubo/blocks")
	kill -STOP "$(cat "$BATS_FILE_TMPDIR/kubo.pid")"
	mv "$block" "$D/block" # Without the block's file, pinfs has to ask Kubo.
	perl -e '$SIG{ALRM} = sub {}; alarm 1; stat shift or die $!' "$F/awaited" 3>&- &
	pid=$!
	stays 2 alive "$pid"
	mv "$D/block" "$block"
	kill -CONT "$(cat "$BATS_FILE_TMPDIR/kubo.pid")"
	wait "$pid"
}

@test "a database directly in files/ does not wait for the cluster, but sync does" {
	kubo_stop
	mkdir "$F/unstored"
	exec 5>"$F/log"
	refused "Connection refused" sync "$F/"
	timeout $((10 * PINFS_SLOW)) perl -MIO::Handle -e '
		open my $database, ">", "$ARGV[0]/database" or die $!;
		open my $folder, "<", $ARGV[0] or die $!;
		$folder->sync or die $!' "$F"
	exec 5>&-
	kubo_start
	wait_for 20 sync "$F/"
}

@test "a file can be read after it was opened for writing and not changed" {
	local i
	mkdir "$F/opened"
	for i in {1..5}; do
		echo "$i" >"$F/opened/$i"
	done
	sync "$F/opened"
	for i in {1..5}; do
		: >>"$F/opened/$i"
		[ "$(cat "$F/opened/$i")" = "$i" ]
	done
}

# read_until_stored: compares the folder "read" without a pause until it is stored, and twice more.
read_until_stored() {
	local end=$((SECONDS + 20 * PINFS_SLOW))
	while ! is_stored && [ "$SECONDS" -lt "$end" ]; do
		diff -r "$D/read" "$F/read"
	done
	diff -r "$D/read" "$F/read"
	wait_for 1 is_stored
	diff -r "$D/read" "$F/read"
}

@test "a program can read a folder while it is being stored" {
	local i
	mkdir "$D/read"
	for i in {1..300}; do
		echo "$i" >"$D/read/$i"
	done
	cp -r "$D/read" "$F/"
	for i in {1..5}; do
		echo changed | tee "$D/read/$i" >"$F/read/$i"
		read_until_stored
	done
}

collect_garbage() {
	exec 3>&-
	until [ -e "$D/stored" ]; do
		kubo_rpc repo/gc
	done >"$D/collected"
}

# stores_during_collections ROUNDS
stores_during_collections() {
	local i
	mkdir "$D/many"
	for i in {1..300}; do
		echo "$i" >"$D/many/$i"
	done
	collect_garbage &
	for ((i = 1; i <= $1; i++)); do
		echo "$i" | tee "$D/many/new" >"$D/many/$i"
		rsync -r "$D/many" "$F/"
		timeout $((30 * PINFS_SLOW)) sync "$F/many"
	done
	touch "$D/stored"
	wait $!
	stored many "$D/many"
}

@test "folders are stored while Kubo collects garbage" {
	stores_during_collections 2
}

# bats test_tags=extended
@test "a folder is stored ten times in a row while Kubo collects garbage" {
	stores_during_collections 10
}

@test "earlier versions stay for some days, and mv brings one back" {
	mkdir "$F/doc"
	echo one >"$F/doc/text"
	sync "$F/doc"
	first=$(cid_of doc)
	echo two >"$F/doc/text"
	sync "$F/doc"
	version=$(ls "$F/doc~versions/")
	[ "$(cat "$F/doc~versions/$version/text")" = one ]
	refused "Read-only file system" touch "$F/doc~versions/$version/new"
	rm -r "$F/doc"
	mv "$F/doc~versions/$version" "$F/doc"
	[ "$(cat "$F/doc/text")" = one ]
	sync "$F/doc"
	[ "$(cid_of doc)" = "$first" ]
	[ "$(jq -r .expire_at "$M/pins/$first.json")" = 0001-01-01T00:00:00Z ]
	[ "$(cat "$F/doc~versions/"*/text)" = two ]
}

@test "status/files shows what is not stored yet, and why" {
	sync "$F/"
	wait_for 10 test ! -s "$M/status/files"
	mkdir "$F/open"
	exec 5>>"$F/open/log"
	echo 1 >&5
	wait_for 5 grep -x 'open: .*' "$M/status/files"
	wait_for 20 grep -x 'open: stored, but a program has a file open for writing' "$M/status/files"
	[ "$(ipfs cat "$(cid_of open)/log")" = 1 ]
	exec 5>&-
	wait_for 10 test ! -s "$M/status/files"
	mkdir "$F/no program"
	echo 1 >"$F/no program/log"
	sync "$F/no program"
	fails grep 'open for writing' "$M/status/files"
}

@test "a script finds its change in status/files at once, also if it has just found that file empty" {
	local change
	# The shell makes the first change itself, and starts a program for the second one.
	for change in 'echo 1 >script-file' 'mkdir script-folder'; do
		wait_for 20 is_stored
		kubo_stop # so that the change stays in status/files
		cd "$F"
		is_stored
		eval "$change"
		fails is_stored
		cd /
		kubo_start
	done
	wait_for 20 is_stored
}

@test "a name that is moved away and back stays" {
	mkdir "$F/here"
	echo 1 >"$F/here/file"
	sync "$F/here"
	wait_for 20 test ! -s "$M/status/files"
	mv "$F/here" "$F/there"
	sync "$F/there"
	mv "$F/there" "$F/here"
	sync "$F/"
	wait_for 20 test ! -s "$M/status/files"
	[ "$(cat "$F/here/file")" = 1 ]
	[ ! -e "$F/there" ]
}

@test "an earlier version can be moved into another folder" {
	mkdir "$F/draft" "$F/archive"
	echo 1 >"$F/draft/file"
	sync "$F/"
	wait_for 20 test ! -s "$M/status/files"
	rm -r "$F/draft"
	sync "$F/"
	mv "$F/draft~versions/"* "$F/archive/draft"
	[ "$(cat "$F/archive/draft/file")" = 1 ]
	sync "$F/archive"
	[ "$(ipfs cat "$(cid_of archive)/draft/file")" = 1 ]
}

@test "a file can be created in no folder that another member has removed" {
	mkdir "$F/gone"
	sync "$F/gone"
	wait_for 20 test ! -s "$M/status/files"
	cd "$F/gone"
	rm "$M/pins/$(cid_of gone).json"
	refused "Stale file handle" touch new
	[ ! -e "$F/gone" ]
}

@test "a pin that is moved into a folder keeps its size there" {
	local cid
	cid=$(seq 1000 | ipfs add -Q --raw-leaves --cid-version=1)
	jq -nc '{name: "single"}' >"$M/pins/$cid.json"
	mkdir "$F/collection"
	mv "$F/single" "$F/collection/"
	sync "$F/collection"
	[ "$(ipfs ls "$(cid_of collection)")" = "$cid 3893 single" ]
}

# copy_size: prints how many KiB the log of the changes in files/ takes.
copy_size() {
	du -sk --exclude ballast "$C/lmdb/files/log" | cut -f 1
}

is_stored() {
	[ ! -s "$M/status/files" ]
}

# attributes FOLDER: prints name, type, size, mode and time of each entry.
attributes() {
	(cd "$1" && stat -c '%n %F %s %a %.9Y' -- *)
}

# logged NAME TEXT: whether the cluster has this text in NAME/log.
logged() {
	[ "$(ipfs cat "$(cid_of "$1")/log")" = "$2" ]
}

@test "a file with a new mode stays when the version with the former one is removed" {
	mkdir "$F/modes"
	echo text >"$F/modes/file"
	sync "$F/modes"
	wait_for 20 is_stored
	former=$(cid_of modes)
	chmod 600 "$F/modes/file"
	exec 5>>"$F/modes/log"
	wait_for 20 grep -x 'modes: stored, but a program has a file open for writing' "$M/status/files"
	rm "$M/pins/$former.json"
	echo "$former" >"$M/ipfs/release"
	wait_for 20 is_unpinned "$former"
	ipfs repo gc >/dev/null
	echo 1 >&5
	wait_for 20 logged modes 1
	exec 5>&-
	[ "$(ipfs cat --offline "$(cid_of modes)/file")" = text ]
}

is_unpinned() {
	! ipfs pin ls --type recursive "$1" >/dev/null 2>&1
}

@test "chmod of content without a time keeps the time of its pin" {
	mkdir "$D/timeless"
	echo 1 >"$D/timeless/file"
	jq -nc '{name: "timeless"}' >"$M/pins/$(ipfs add -r -Q "$D/timeless").json"
	time=$(stat -c %Y "$F/timeless/file")
	chmod 600 "$F/timeless/file"
	[ "$(stat -c '%a %Y' "$F/timeless/file")" = "600 $time" ]
}

@test "an edit does not change the time of other files, also if they have none of their own" {
	local cid version
	mkdir -p "$D/album/photos"
	echo one | tee "$D/album/notes" >"$D/album/photos/1"
	cid=$(ipfs add -r -Q "$D/album")
	jq -nc '{name: "album", timestamp: "2020-01-02T03:04:05Z"}' >"$M/pins/$cid.json"
	for version in 2 3; do
		echo "$version" >>"$F/album/notes"
		sync "$F/album"
	done
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	[ "$(stat -c %Y "$F"/album{,~versions/*}/photos/1 | sort -u)" = 1577934245 ]
}

@test "touch and chmod of a stored file do not copy its content" {
	mkdir "$D/large"
	head -c 20000000 /dev/urandom >"$D/large/film"
	ln -s film "$D/large/link"
	echo 1 >"$D/large/text"
	cp -r "$D/large" "$F/"
	sync "$F/large"
	wait_for 20 eval '[ "$(copy_size)" -lt 1000 ]'
	time=$(stat -c %.9Y "$F/large")
	for folder in "$D/large" "$F/large"; do
		chmod 600 "$folder/film"
		touch -h -d '2020-01-02 03:04:05.5 UTC' "$folder/link"
		touch -d '2020-01-02 03:04:05.5 UTC' "$folder/film" "$folder/text"
		chmod 755 "$folder/text"
	done
	[ "$(copy_size)" -lt 1000 ]
	[ "$(attributes "$F/large")" = "$(attributes "$D/large")" ]
	[ "$(stat -c %.9Y "$F/large")" = "$time" ]
	sync "$F/large"
	wait_for 20 is_stored
	[ "$(attributes "$F/large")" = "$(attributes "$D/large")" ]
	stored large "$D/large"
}

# no_copy NAME: whether the name has left the overlay. Looks at the file, as programs do all the time.
no_copy() {
	stat "$F/$1"/* >"$D/stat"
	is_stored
}

@test "a line is not lost if it is written when the file has just been stored, and a program reads it" {
	mkdir "$F/read-on"
	echo 1 >"$F/read-on/log"
	exec 5<"$F/read-on/log"
	wait_for 20 no_copy read-on
	echo 2 >>"$F/read-on/log"
	[ "$(cat "$F/read-on/log")" = $'1\n2' ]
	[ "$(cat <&5)" = $'1\n2' ]
	exec 5<&-
	sync "$F/read-on"
	[ "$(ipfs cat "$(cid_of read-on)/log")" = $'1\n2' ]
}

@test "a program that has a file open reads what is added after it was stored, also if a folder was moved meanwhile" {
	mkdir "$F/followed" "$F/moves"
	echo 1 >"$F/followed/log"
	exec 5<"$F/followed/log"
	mv "$F/moves" "$F/moved"
	sync "$F/"
	wait_for 20 is_stored
	echo 2 >>"$F/followed/log"
	[ "$(cat <&5)" = $'1\n2' ]
	exec 5<&-
}

@test "the file of another member is read, also if it has the size and the time of the own one" {
	local cid own
	mkdir "$F/twins" "$D/twins"
	echo own >"$F/twins/text"
	echo new >"$D/twins/text"
	touch -d '2020-01-02 03:04:05 UTC' "$F/twins/text" "$D/twins/text"
	[ "$(cat "$F/twins/text")" = own ]
	sync "$F/twins"
	wait_for 20 is_stored
	own=$(cid_of twins)
	cid=$(ipfs add -r -Q --preserve-mtime "$D/twins")
	jq -nc '{name: "twins"}' >"$M/pins/$cid.json"
	rm "$M/pins/$own.json"
	[ "$(cat "$F/twins/text")" = new ]
}

@test "the change of another member is seen, also if the folder was changed here before anybody looked" {
	local cid own
	mkdir "$F/shared" "$D/shared"
	echo own >"$F/shared/text"
	ln -s own "$F/shared/link"
	exec 5<"$F/shared/text"
	[ "$(cat "$F/shared/text") $(readlink "$F/shared/link")" = "own own" ]
	sync "$F/shared"
	wait_for 20 is_stored
	own=$(cid_of shared)
	echo new >"$D/shared/text"
	ln -s new "$D/shared/link"
	cid=$(ipfs add -r -Q --cid-version=1 --raw-leaves=false "$D/shared")
	jq -nc '{name: "shared"}' >"$M/pins/$cid.json"
	rm "$M/pins/$own.json"
	mkdir "$F/shared/more"
	sync "$F/shared"
	# The kernel keeps names for a second.
	wait_for 5 eval '[ "$(cat "$F/shared/text") $(readlink "$F/shared/link")" = "new new" ]'
	exec 5<&-
}

@test "equal files have several names, also with equal times" {
	seq 1000 >"$F/letter1"
	sync "$F/"
	wait_for 20 is_stored
	ln "$F/letter1" "$F/letter2"
	ln "$F/letter1" "$F/letter3"
	touch -d '2020-01-02 03:04:05 UTC' "$F/letter"?
	sync "$F/"
	wait_for 20 is_stored
	for n in 1 2 3; do
		[ "$(cid_of "letter$n")" != "" ]
		seq 1000 | cmp - "$F/letter$n"
		[ "$(stat -c %Y "$F/letter$n")" = 1577934245 ]
	done
}

@test "a new version of direct and sharded pins is an ordinary pin" {
	local direct sharded
	mkdir "$D/direct" "$D/sharded"
	echo 1 >"$D/direct/file"
	echo 2 >"$D/sharded/file"
	direct=$(ipfs add -r -Q --cid-version=1 "$D/direct")
	sharded=$(ipfs add -r -Q --cid-version=1 "$D/sharded")
	{
		cat "$M/state/export"
		jq -nc --arg cid "$direct" '{name: "direct", mode: "direct", $cid}'
		jq -nc --arg cid "$sharded" --arg reference "$direct" \
			'{name: "sharded", type: "meta-pin", max_depth: 0, $cid, $reference}'
	} >"$D/dump"
	import_dump "$D/dump"
	for name in direct sharded; do
		echo 3 >"$F/$name/new"
		sync "$F/$name"
		[ "$(jq -r '.type + " " + .mode' "$M/pins/$(cid_of "$name").json")" = "pin recursive" ]
		[ "$(ipfs cat --offline "$(cid_of "$name")/new")" = 3 ]
	done
}

@test "equal content without a time is stored once, also while a program has it open" {
	local cid
	jq -nc '{name: "timeless file"}' >"$M/pins/$(echo 1 | ipfs add -Q).json"
	ln "$F/timeless file" "$F/copy"
	exec 5>>"$F/copy"
	wait_for 20 grep -x 'copy: stored, but a program has a file open for writing' "$M/status/files"
	cid=$(cid_of copy)
	stays 3 eval '[ "$(cid_of copy)" = "$cid" ]'
	exec 5>&-
}

@test "a folder that a program has not changed stays as it is after a crash" {
	local cid
	mkdir "$D/untouched"
	echo 1 >"$D/untouched/index.html"
	cid=$(ipfs add -r -Q "$D/untouched")
	jq -nc '{name: "untouched"}' >"$M/pins/$cid.json"
	exec 5<>"$F/untouched/index.html"
	pinfs_kill9 "$M"
	exec 5>&-
	pinfs_start "$M" "$C"
	wait_for 20 is_stored
	[ "$(cid_of untouched)" = "$cid" ]
}

@test "a file that is being written replaces the old one when it is closed, and is stored beside it if that takes long" {
	mkdir "$F/dumps"
	echo old >"$F/dumps/log"
	exec 5>"$F/dumps/log"
	echo new >&5
	sync "$F/dumps"
	logged dumps old
	truncate -s 200M "$F/dumps/log"
	echo more >&5
	sync "$F/dumps"
	logged dumps old
	ipfs ls "$(cid_of dumps)" | grep ' log.partial-'
	[ "$(ls "$F/dumps")" = log ]
	truncate -s 9 "$F/dumps/log"
	exec 5>&-
	[ "$(cat "$F/dumps~stored")" = "$(cid_of dumps)" ]
	logged dumps $'new\nmore'
	[ "$(ipfs ls "$(cid_of dumps)" | wc -l)" = 1 ]
}

@test "fsync of a folder does not need Kubo" {
	mkdir "$F/careful"
	kubo_stop
	echo data >"$F/careful/pack"
	perl -MIO::Handle -e 'open my $folder, "<", shift or die $!; $folder->sync or die $!' "$F/careful"
	refused "Connection refused" cat "$F/~stored"
	kubo_start
	wait_for 20 cat "$F/~stored"
	[ "$(ipfs cat "$(cid_of careful)/pack")" = data ]
}

@test "a damaged log does not prevent the start, and health/problems names the affected files" {
	local data
	mkdir "$F/damage"
	echo good >"$F/damage/log"
	sync "$F/"
	kubo_stop
	echo "this is damaged" >"$F/damage/log"
	echo other >"$F/damage/other"
	pinfs_stop "$M"
	data=$(grep -l "this is damaged" "$C"/lmdb/files/log/*.data)
	sed -i 's/this is damaged/THIS IS DAMAGED/' "$data"
	kubo_start
	pinfs_start "$M" "$C"
	wait_for 20 grep 'was damaged.*affected: files/damage/log\.' "$M/health/problems"
	grep -q "THIS IS DAMAGED" "$C"/lmdb/files/damaged/*.data
	wait_for 20 eval '[ "$(ipfs cat "$(cid_of damage)/other")" = other ]'
	logged damage good
	refused "Input/output error" sync "$F/damage"
	echo again >"$F/damage/log"
	sync "$F/damage"
	rm -r "$C/lmdb/files/damaged"
	wait_for 20 fails grep damaged "$M/health/problems"
}

@test "sync does not wait until Kubo has listed all its pins after a start" {
	local relay
	python3 "$BATS_TEST_DIRNAME/lib/slow-kubo.py" "$D/api" "$kubo_port" 'pin/ls(?!\S*arg=)' inf >"$D/stalled" 3>&- &
	relay=$!
	wait_for 10 test -S "$D/api"
	pinfs_init "$(cfg 9)"
	config_set "$(cfg 9)" ".ipfs_connector.ipfshttp.node_multiaddress = \"/unix$D/api\""
	pinfs_start "$(mnt 9)" "$(cfg 9)"
	wait_for 20 test -s "$D/stalled"
	echo early >"$(mnt 9)/files/early"
	timeout $((10 * PINFS_SLOW)) cat "$(mnt 9)/files/early~stored"
	pinfs_stop "$(mnt 9)"
	kill "$relay"
}
