#!/usr/bin/env bats
# files/ for the programs of a desktop and a shell: what works in a local folder also works there, with a
# real Kubo. Each test ends with what the cluster has stored.
load lib/common

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

setup() {
	skip_without_kubo
	D=$BATS_TEST_TMPDIR W=$M/files/$BATS_TEST_NUMBER
	mkdir "$W"
	cd "$W" || return
}

# details FOLDER: prints each entry with type, mode, size, time and target.
details() {
	(cd "$1" && find . ! -type d -printf '%P %y %m %s %T@ %l\n' -o -printf '%P/ %m %T@\n' | sort)
}

# same FOLDER FOLDER: equal in content and details.
same() {
	diff -r --no-dereference "$1" "$2"
	diff <(details "$1") <(details "$2")
}

make_tree() {
	mkdir -p "$1/sub/deep" "$1/read-only"
	seq 1000 >"$1/text"
	printf '#!/bin/sh\necho hi\n' >"$1/script"
	echo secret >"$1/sub/secret"
	ln -s ../text "$1/sub/link"
	chmod 755 "$1/script"
	chmod 600 "$1/sub/secret"
	chmod 444 "$1/text"
	touch "$1/read-only/file"
	chmod 555 "$1/read-only"
	find "$1" -exec touch -h -d '2019-05-06 07:08:09.5 UTC' {} +
}

@test "modes stay, also those that forbid to write" {
	make_tree "$D/tree"
	cp -a "$D/tree" .
	same "$D/tree" tree
	refused "Permission denied" sh -c 'echo >>tree/text'
	refused "Permission denied" touch tree/read-only/new
	sync .
	same "$D/tree" tree
	[ "$(rsync -ai "$D/tree/" tree/)" = "" ]
	chmod -R u+w tree "$D/tree"
	echo more >>tree/text
	touch tree/read-only/new
	rm -r tree
}

@test "scripts and programs in files/ can be run" {
	make_tree tree
	cp /bin/echo .
	[ "$(tree/script) $(./echo there)" = "hi there" ]
	sync .
	[ "$(tree/script) $(./echo there)" = "hi there" ]
	refused "Permission denied" tree/text
	findmnt -no OPTIONS "$M" | grep nosuid,nodev
}

@test "a hard link is a copy" {
	seq 1000 >"$D/one"
	ln "$D/one" "$D/two"
	cp -a "$D" tree
	ln tree/one tree/three
	rm tree/one
	echo more >>tree/two
	seq 1000 | cmp - tree/three
	[ "$(tail -n 1 tree/two)" = more ]
	sync .
	ln tree/three four
	echo more >>four
	seq 1000 | cmp - tree/three
	tar c -C "$D" . | tar x
	cmp one two
	ln -s one link
	touch -h -d '2020-01-02 03:04:05.5 UTC' link
	cp -al link copied
	[ "$(readlink copied) $(stat -c %.9Y copied)" = "one 1577934245.500000000" ]
	rm link
	[ "$(cat copied)" = "$(cat one)" ]
	refused "Invalid cross-device link" ln "$M/README" .
}

@test "space can be allocated before a file is written" {
	fallocate -l 100000 file
	[ "$(stat -c %s file)" = 100000 ]
	seq 1000 >"$D/numbers"
	rsync -a --preallocate "$D/numbers" .
	cmp numbers "$D/numbers"
}

@test "changes of the group are ignored, so that rsync -a reports no error" {
	groups=$(id -G)
	echo 1 >"$D/file"
	chgrp "${groups##* }" "$D/file"
	rsync -a "$D/file" .
	cp -a "$D/file" copy
	[ "$(stat -c %g file)" = "$(id -g)" ]
}

@test "the reason of each refusal is in why" {
	refused "Operation not permitted" mkfifo pipe
	why_says "no pipes, sockets or devices"
	why_says "files/$BATS_TEST_NUMBER/pipe"
}

@test "folders and files in files/ keep their names" {
	mkdir "$D/names"
	for name in 'a%20b.pdf' '100%' '%2F' .hidden '...' ' spaces ' $'new\nline' 'a*?\b"'\' =x 'a~b2345678' _unnamed ä; do
		echo "$name" >"$D/names/$name"
		mkdir "$D/names/$name d"
		echo "$name" >"$D/names/$name d/"$'\xe4'"$(printf '%0249d' 0)"
	done
	cp -r "$D/names/." "$M/files/"
	cp -r "$D/names" .
	sync "$M/files/"
	diff -r "$D/names" names
	[ "$(diff -r "$D/names" "$M/files/" | grep -v "^Only in $M/files/: ")" = "" ]
	refused "Invalid or incomplete multibyte" mkdir "$M/files/"$'latin-1 \xe4'
	why_says "this is the name of a pin: UTF-8"
	refused "File name too long" touch "$M/files/$(printf '%0255d' 0)"
}

@test "tail -f follows a file while its versions are stored" {
	echo 1 >log
	sync .
	tail -f log >"$D/seen" 3>&- &
	tail=$!
	for line in 2 3 4; do
		wait_for 10 grep -x $((line - 1)) "$D/seen"
		echo $line >>log
		sync .
	done
	wait_for 10 grep -x 4 "$D/seen"
	kill "$tail"
	cmp log "$D/seen"
}

@test "rsync works with all options that concern a local folder" {
	make_tree "$D/tree"
	for options in --inplace --append -HAXS --delay-updates "--partial --fuzzy"; do
		# shellcheck disable=SC2086 # several options
		rsync -a $options "$D/tree/" copy/
		same "$D/tree" copy
		chmod -R u+w copy
		rm -r copy
	done
	chmod -R u+w "$D/tree"
}

@test "archives are unpacked there" {
	make_tree "$D/tree"
	(cd "$D/tree" && zip -qyr ../tree.zip . && tar cz --format=posix -f ../tree.tgz .)
	mkdir tar
	tar xzf "$D/tree.tgz" -C tar
	same "$D/tree" tar
	unzip -q "$D/tree.zip" -d zip
	diff -r --no-dereference "$D/tree" zip
	chmod -R u+w "$D/tree" tar zip
}

@test "editors save files, and leave nothing else" {
	echo old >text
	vim_ex %s/old/new/ text
	sync .
	vim_ex %s/new/newer/ text
	perl -pi -e s/newer/newest/ text
	[ "$(cat text)" = newest ]
	[ "$(ls -A)" = text ]
}

@test "several programs append to a file, and no line is lost" {
	for program in 1 2 3 4; do
		(for i in $(seq 200); do echo "$program $i" >>log; done) 3>&- &
		programs+=($!)
	done
	sync .
	wait "${programs[@]}"
	[ "$(sort -u log | wc -l)" = 800 ]
	[ "$(wc -l <log)" = 800 ]
}

@test "what is written through mmap is stored, also while the file stays open" {
	python3 - <<-'EOF'
		import mmap, os
		with open("map", "wb") as f:
		    f.truncate(10000)
		fd = os.open("map", os.O_RDWR)
		m = mmap.mmap(fd, 10000)
		os.close(fd)
		m[0:5] = b"first"
		m.flush()
		folder = os.open(".", os.O_RDONLY)
		os.fsync(folder)
		m[5000:5006] = b"second"
		m.close()
	EOF
	sync .
	[ "$(tr -d '\0' <map)" = firstsecond ]
}

@test "a removed file can be read and written as long as it is open" {
	seq 1000 >stored
	sync .
	exec 5<stored 6>new
	exec 7<new 8>>stored
	rm stored new
	sync .
	echo text >&6
	[ "$(cat <&7)" = text ]
	seq 1000 | cmp - /dev/fd/5
	echo 1001 >&8
	[ "$(tail -n 1 /dev/fd/5)" = 1001 ]
	exec 5<&- 6>&- 7<&- 8>&-
	[ "$(ls -A)" = "" ]
}

@test "programs that count the subfolders of a folder by its links find all files" {
	# As fts(3) does. Only a count of 1 says that the number is not known.
	# shellcheck disable=SC2016 # variables of Perl
	local list='$File::Find::dont_use_nlink = 0; find(sub { print "$File::Find::name\n" }, @ARGV)'
	make_tree tree
	perl -MFile::Find -e "$list" . | sort | diff - <(find . | sort)
	sync .
	perl -MFile::Find -e "$list" . | sort | diff - <(find . | sort)
	perl -MFile::Find -e "$list" "$M/by-name" | grep "/by-name/$BATS_TEST_NUMBER/.*json$"
}

@test "a symbolic link can be read while further versions are stored" {
	local i
	ln -s =target link
	[ "$(stat -c %s link)" = 7 ]
	for i in 1 2 3; do
		touch "$i"
		sync .
	done
	[ "$(readlink link)" = =target ]
}

@test "a removed file can get another mode as long as it is open" {
	echo text >file
	sync .
	wait_for 20 test ! -s "$M/status/files"
	python3 - <<-'PY'
		import os
		fd = os.open("file", os.O_RDONLY)
		os.unlink("file")
		os.fchmod(fd, 0o600)
		assert os.fstat(fd).st_mode == 0o100600 and os.read(fd, 9) == b"text\n"
	PY
}

@test "a file that a program has open stays the same if it is stored and then renamed" {
	echo 1 >log
	exec 5<log
	sync .
	touch other # with the second version, the local copy of the file ends
	sync .
	perl -e 'rename "log", "renamed" or die' # mv would ask for its attributes first
	echo 2 >>renamed
	[ "$(cat <&5)" = $'1\n2' ]
	exec 5<&-
}

@test "random system calls have the same results as in a local folder" {
	timeout $((120 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/lib/same-calls.py" "$D" 800 "$M"
}

@test "a time after the year 2262 becomes the last time that can be stored" {
	touch -d 2400-01-01 file
	[ "$(date -u -r file +%Y)" = 2262 ]
	cp -p file "$M/files/late"
	cp -p file "$M/files/equally late"
	sync "$M/files/"
	wait_for 20 test ! -s "$M/status/files"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	[ "$(stat -c %y "$W/file" "$M"/files/*late | grep -c ^2262)" = 3 ]
}

@test "a folder is stored also if mv has made its paths longer than a program can name" {
	local deep
	deep=$(printf '%0200d/' $(seq 12))
	mkdir -p "a/$deep" "b/$deep"
	mv b "a/$deep"
	sync .
	[ "$(find a -type d | wc -l)" = 26 ]
}

@test "git clones a repository within files/" {
	git init -q project
	echo hello >project/text
	git -C project add text
	git -C project -c user.name=a -c user.email=a@example.org commit -qm one
	git clone -q project before
	sync .
	git clone -q project after
	[ "$(cat {before,after}/text)" = $'hello\nhello' ]
}

@test "a file that is open for writing gets no hard link, which would lack the later lines" {
	exec 5>>log
	refused "Operation not permitted" ln log log.1
	why_says "a hard link in files/ is a copy"
	exec 5>&-
	ln log log.1
	[ "$(stat -c %i log)" != "$(stat -c %i log.1)" ]
}

@test "the ctime shows a change that keeps size and mtime" {
	echo one >file
	touch -d 2020-01-01 file
	sync .
	before=$(stat -c %.9Z file)
	echo two >file
	touch -d 2020-01-01 file
	sync .
	[[ $(stat -c %.9Z file) > $before ]]
}

@test "a file has an empty list of extended attributes, and setting one fails" {
	echo text >file
	[ "$(python3 -c 'import os, sys; print(*map(os.listxattr, sys.argv[1:]))' file . "$M/README")" = "[] [] []" ]
	refused "Operation not supported" setfattr -n user.colour -v red file
}

@test "a file manager that looks for a trash is told about the earlier versions" {
	refused "Operation not permitted" mkdir "$M/.Trash-$UID"
	why_says "files/NAME~versions/"
}
