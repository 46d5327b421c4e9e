#!/usr/bin/env bats
# Restoring dumps: all or nothing, with a clear error if nothing.
# bats file_tags=brief,tsan-release
load lib/common

setup_file() {
	journey_begin
	daemon_fresh
}

setup() {
	new=$BATS_TEST_TMPDIR/new
	dump_lines 50 "$BATS_TEST_NAME" >"$new"
	dump_lines 40 before >"$BATS_FILE_TMPDIR/before"
	import_dump "$BATS_FILE_TMPDIR/before"
	pins_are 40
	cat "$M/state/export" >"$BATS_FILE_TMPDIR/before.export"
}

restored() {
	pins_are 50
	cmp <(sort "$new") <(sort "$M/state/export")
}

unchanged() {
	pins_same "$BATS_FILE_TMPDIR/before.export"
}

result() {
	jq -c ".$1" "$M/state/import.result"
}

# bad_import FILE: succeeds if importing FILE fails and changes nothing.
bad_import() {
	use_gnu cp
	refused "Invalid argument" import_dump "$1"
	unchanged
}

@test "copying a dump to state/import replaces the pinset" {
	import_dump "$new"
	restored
	[ "$(result state)" = '"done"' ]
	[ "$(result method)" = '"replace"' ]
	[ "$(result lines)" = 50 ]
	[ "$(result added)" = 50 ]
	[ "$(result removed)" = 40 ]
}

@test "state/import reads as the last accepted dump until pins change" {
	import_dump "$new"
	cmp "$new" "$M/state/import"
	touch "$M/pins/$(cid_of "$BATS_TEST_NAME").json"
	cmp "$M/state/export" "$M/state/import"
	[ "$(stat -c '%s %Y' "$M/state/export")" = "$(stat -c '%s %Y' "$M/state/import")" ]
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	cmp "$M/state/export" "$M/state/import"
	import_dump "$new"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	cmp "$new" "$M/state/import"
}

@test "state/import does not read as a dump that contained only a part of the pinset" {
	{
		echo '{"import":{"method":"merge"}}'
		cat "$new"
	} >"$new.merge"
	import_dump "$new.merge"
	cmp "$M/state/export" "$M/state/import"
}

@test "rsync restores a dump after later changes" {
	rsync -a "$new" "$M/state/import"
	rm "$M/pins/$(cid_of "${BATS_TEST_NAME}1").json"
	rsync -a "$new" "$M/state/import"
	restored
}

# back CMD...: copies the tree back with CMD, over other pins and into an empty peer. Most files of
# the tree are read-only, so its exit status is ignored.
back() {
	import_dump "$BATS_FILE_TMPDIR/before"
	cp "$new" "$M/state/check" # so that the other files of state/ have changed, too
	echo 7 >"$M/state/allow"
	"$@" 2>/dev/null || true
	pins_are 90
	rm -r "${M:?}/state"
	"$@" 2>/dev/null || true
	restored
}

@test "a copy of the tree that is written back adds pins, and removes none" {
	use_gnu cp # That of the Rust coreutils stops with an error at the first file that is refused.
	copy=$BATS_TEST_TMPDIR/copy
	for made in batch import; do # also while state/import reads as the last accepted dump
		rm -rf "$copy"
		import_dump "$new"
		[ "$made" = import ] || {
			rm "${M:?}/pins/$(cid_of "${BATS_TEST_NAME}1").json"
			cp "$new" "$M/batch"
		}
		cp -a "$M" "$copy" 2>/dev/null || true
		back cp -a "$copy/." "$M/"
		back rsync -a "$copy/" "$M/"
		back cp "$copy/state/import" "$M/state/import"
		tar -C "$M" -cf "$copy.tar" . 2>/dev/null || true
		back tar -C "$M" -xf "$copy.tar"
	done
}

# expired DOCUMENT
expired() {
	jq -e '(.expire_at | fromdate) < now' "$1"
}

# copy_and_extend: copies the tree to $copy while $pin is about to expire, and then removes its expiry.
copy_and_extend() {
	copy=$(mktemp -d -p "$BATS_TEST_TMPDIR")/copy
	expires_soon "$M/$pin" || return
	cp -a "$M" "$copy" 2>/dev/null || true
	echo '{"name":"extended"}' >"$M/$pin"
}

@test "a copy of the tree does not end a pin that was extended since" {
	local copy pin file
	pin=pins/$(cid_of "${BATS_TEST_NAME}1").json
	import_dump "$new"
	before_soon 4 copy_and_extend
	wait_for 70 expired "$copy/$pin"
	for file in state/import "$pin"; do
		cp "$copy/$file" "$M/$file"
		[ "$(jq -r .name "$M/$pin")" = extended ]
		pins_are 50
	done
	tar -C "$copy" -c "$pin" | tar -C "$M" -x
	[ "$(jq -r .name "$M/$pin")" = extended ]
}

@test "a program that has listed state/ reads the dump that it writes" {
	python3 - "$M/state" "$new" <<-'END'
		import os, sys

		state, dump = sys.argv[1:]
		with open(dump, "rb") as f:
		    text = f.read()
		os.listdir(state)
		with open(state + "/import", "wb") as f:
		    f.write(text)
		assert os.stat(state + "/import").st_size == len(text)
		with open(state + "/import", "rb") as f:
		    assert f.read() == text
	END
}

@test "files that can be read and written accept their own content" {
	for name in state/import state/check state/allow; do
		cat "$M/$name" >"$BATS_TEST_TMPDIR/text"
		cp "$BATS_TEST_TMPDIR/text" "$M/$name"
		unchanged
	done
}

@test "cat with a redirection restores a dump, in bash and dash" {
	bash -c 'cat "$1" > "$2"' _ "$new" "$M/state/import"
	restored
	import_dump "$BATS_FILE_TMPDIR/before"
	dash -c 'cat "$1" > "$2"' _ "$new" "$M/state/import"
	restored
}

@test "a program gets the error of a refused dump, whatever shell redirects it" {
	use_gnu cat head tail
	dump_lines 200 many >"$new.many"
	import_dump "$new.many"
	head -c -20 "$new" >"$new.cut"
	echo "[]" >"$new.none"
	# shellcheck disable=SC2016 # for the other shell
	echo 'cat "$1" >"$2" && echo restored' >"$new.sh"
	for shell in bash dash "busybox sh"; do
		for bad in "$new" "$new.cut" "$new.none"; do
			# shellcheck disable=SC2086 # two words
			run ! $shell "$new.sh" "$bad" "$M/state/import"
			[[ $output != *restored* ]]
			pins_are 200
		done
	done
	run ! dash -ec '{ head -n 90 "$1"; tail -n +91 "$1"; } >"$2"' _ "$new.many" "$M/state/import"
	why_says "without the lines of later commands: mass-removal limit"
	pins_are 200
	allow_all
	dash "$new.sh" "$new" "$M/state/import"
	restored
}

# problem: prints the line about a refused dump.
problem() {
	grep "^the dump written to state/$1" "$M/health/problems"
}

@test "a refusal that the user may not have seen is a line in health/problems" {
	use_gnu cp
	dump_lines 200 many >"$new.many"
	import_dump "$new.many"
	cp "$M/state/export" "$new.export"
	head -n 180 "$new.export" >"$new.cut"
	echo 0 >"$M/state/allow" # earlier tests may have left an allowance
	for file in check import; do
		refused "Operation not permitted" cp "$new.cut" "$M/state/$file"
		if [ "$file" = import ]; then
			problem import
			import_dump "$new.export"
		fi
		fails problem "$file"
		for command in 'cat "$1" >"$2"; true' '{ cat "$1"; } >"$2"' 'echo "$(cat "$1")" >"$2"' ': >"$2"'; do
			dash -c "$command" _ "$new.cut" "$M/state/$file" || true
			problem "$file"
			cp "$new.export" "$M/state/$file"
			fails problem "$file"
		done
		bash -ec '{ cat "$1"; } >"$2"' _ "$new.cut" "$M/state/$file"
		problem "$file" | grep -F "the dump seems to be cut"
	done
	import_dump "$new.export"
	fails problem "$file"
	pins_same "$new.export"
	allow_all
}

@test "a command of a group does not fail because the next one writes the rest of the dump" {
	dump_lines 200 many >"$new.many"
	import_dump "$new.many"
	cp "$M/state/export" "$new.export"
	for file in check import; do
		bash -ec '{ head -n 50 "$1"; tail -n +51 "$1"; } >"$2"' _ "$new.export" "$M/state/$file"
		bash -ec '{ head -c 5000 "$1"; tail -c +5001 "$1"; } >"$2"' _ "$new.export" "$M/state/$file"
		dash -ec '{ head -n 150 "$1"; tail -n +151 "$1"; } >"$2"' _ "$new.export" "$M/state/$file"
	done
	pins_same "$new.export"
	allow_all
}

@test "a dump by several commands is all or nothing, in every shell" {
	sed '3s/.*/garbage/' "$new" >"$new.bad"
	for shell in bash dash "busybox sh"; do
		# shellcheck disable=SC2086 # two words
		$shell -c '{ cat "$2" "$3"; cat "$4"; } >"$1"; true' _ "$M/state/import" "$BATS_FILE_TMPDIR/before" \
			<(dump_lines 3 more) "$new.bad"
		unchanged
	done
}

@test "lines written by many programs through one redirection are one import" {
	for shell in bash dash; do
		$shell -c 'while IFS= read -r line; do env printf "%s\n" "$line"; done <"$1" >"$2"' \
			_ "$new" "$M/state/import"
		restored
		import_dump "$BATS_FILE_TMPDIR/before"
	done
}

@test "a dump in two parts through one redirection is one import" {
	bash -c '{ head -n 20 "$1"; tail -n +21 "$1"; } > "$2"' _ "$new" "$M/state/import"
	restored
}

@test "one program may write the options of a dump, and another one its pins" {
	for shell in bash dash; do
		$shell -ec '{ env echo "{\"import\":{\"method\":\"merge\"}}"; cat "$1"; } >"$2"' _ "$new" "$M/state/import"
		pins_are 90
		import_dump "$BATS_FILE_TMPDIR/before"
	done
}

@test "lines that a shell writes one by one to an open descriptor are one import" {
	bash -c '
		exec 3> "$2"
		while IFS= read -r line; do echo "$line" >&3; done < "$1"
		exec 3>&-
	' _ "$new" "$M/state/import"
	restored
}

# in_two_parts FOLDER: writes a dump in two parts, and closes a copy of the descriptor in between.
in_two_parts() {
	python3 - "$1/state/import" "$new" <<-'END'
		import os, sys

		lines = open(sys.argv[2], "rb").readlines()
		f = open(sys.argv[1], "wb", buffering=0)
		for part in lines[:20], lines[20:]:
		    with os.fdopen(os.dup(f.fileno()), "wb") as g:
		        g.writelines(part)
		f.close()
	END
}

# bats test_tags=root
@test "a dump is imported when its writer has finished, also through a bind mount" {
	in_two_parts "$M"
	restored
	import_dump "$BATS_FILE_TMPDIR/before"
	mkdir "$BATS_TEST_TMPDIR/there"
	mount --bind "$M" "$BATS_TEST_TMPDIR/there"
	in_two_parts "$BATS_TEST_TMPDIR/there"
	umount "$BATS_TEST_TMPDIR/there"
	restored
	[ "$(result removed)" = 40 ]
}

@test "a program that has opened the file twice, or another file of that name, gets its error" {
	mkdir "$BATS_TEST_TMPDIR/state"
	python3 -c '
import os, sys
for other in sys.argv[1:]:
    held = os.open(other, os.O_WRONLY | os.O_CREAT)
    fd = os.open(sys.argv[1], os.O_WRONLY | os.O_TRUNC)
    os.write(fd, b"{\"cid\":\"Qm")
    try:
        os.close(fd)
        sys.exit("the close said nothing")
    except OSError:
        os.close(held)
	' "$M/state/import" "$BATS_TEST_TMPDIR/state/import"
	unchanged
}

@test "a program that exits with running threads and an open descriptor restores a dump" {
	python3 -c '
import os, sys, threading, time
for _ in range(8):
    threading.Thread(target=time.sleep, args=(60,), daemon=True).start()
text = open(sys.argv[1], "rb").read()
while text:
    text = text[os.write(1, text):]
os._exit(0)
	' "$new" >"$M/state/import"
	restored
}

@test "a program may close a dump of which another one has written a part" {
	cat >"$BATS_TEST_TMPDIR/writer.py" <<-'END'
		import os, sys
		lines = open(sys.argv[1], "rb").readlines()
		os.write(1, b"".join(lines[:20]))
		os.write(2, b"begun\n")
		sys.stdin.readline()
		os.write(1, b"".join(lines[20:]))
	END
	python3 - "$M/state/import" "$BATS_TEST_TMPDIR/writer.py" "$new" <<-'END'
		import subprocess, sys
		with open(sys.argv[1], "w") as f:
		    p = subprocess.Popen([sys.executable] + sys.argv[2:], stdin=subprocess.PIPE, stdout=f, stderr=subprocess.PIPE)
		    p.stderr.readline()
		p.communicate(b"\n")
		sys.exit(p.returncode)
	END
	wait_for 5 restored
}

@test "tee, dd, python and install restore a dump" {
	tee "$M/state/import" <"$new" >/dev/null
	restored
	import_dump "$BATS_FILE_TMPDIR/before"
	dd if="$new" of="$M/state/import" bs=300 conv=fsync status=none
	restored
	import_dump "$BATS_FILE_TMPDIR/before"
	python3 -c 'import shutil, sys; shutil.copyfile(sys.argv[1], sys.argv[2])' "$new" "$M/state/import"
	restored
	import_dump "$BATS_FILE_TMPDIR/before"
	install -m 640 "$new" "$M/state/import"
	restored
}

@test "after a refused fsync, the next one and the close fail too, unless more data follows" {
	dump_lines 200 many >"$new.many"
	import_dump "$new.many"
	echo 0 >"$M/state/allow" # earlier tests may have left an allowance
	cat >"$BATS_TEST_TMPDIR/write.py" <<-'END'
		import os, sys

		def fails(call, fd):
		    try:
		        call(fd)
		    except OSError as e:
		        return e.errno
		    sys.exit(call.__name__ + " succeeded")

		with open(sys.argv[2], "rb") as f:
		    text = f.read()
		fd = os.open(sys.argv[1], os.O_WRONLY | os.O_TRUNC)
		os.write(fd, text[:-20])
		fails(os.fsync, fd)
		if len(sys.argv) > 3:
		    os.write(fd, text[-20:])
		    os.close(fd)
		else:
		    fails(os.fsync, fd)
		    fails(os.close, fd)
	END
	python3 "$BATS_TEST_TMPDIR/write.py" "$M/state/import" "$new" # the dump is truncated
	pins_are 200
	{
		cat "$new"
		printf '%20s' ""
	} >"$new.fewer"
	python3 "$BATS_TEST_TMPDIR/write.py" "$M/state/import" "$new.fewer" # it removes too many pins
	pins_are 200
	allow_all
	python3 "$BATS_TEST_TMPDIR/write.py" "$M/state/import" "$new" on
	restored
}

@test "a dump can be synced or closed while another close is still checking it" {
	dump_lines 5000 many >"$new.many"
	cat >"$BATS_TEST_TMPDIR/write.py" <<-'END'
		import errno, json, os, sys, threading

		path, dump, call = sys.argv[1:]
		fd = os.open(path, os.O_WRONLY | os.O_TRUNC)
		other = os.open(path, os.O_WRONLY)  # With a second open file, a close only checks the dump.
		with open(dump, "rb") as f:
		    os.write(fd, f.read())
		checker = threading.Thread(target=os.close, args=[os.dup(fd)])
		checker.start()
		while checker.is_alive():
		    with open(path + ".result") as f:
		        if json.load(f)["state"] == "running":
		            break
		try:
		    os.close(other)
		    if call == "fsync":
		        os.fsync(fd)
		    os.close(fd)
		    print("imported")
		except OSError as e:  # The check took longer than such a call may wait.
		    assert e.errno == errno.EBUSY, e
		    print("refused")
		checker.join()
	END
	for call in fsync close; do
		outcome=$(python3 "$BATS_TEST_TMPDIR/write.py" "$M/state/import" "$new.many" "$call")
		if [ "$outcome" = imported ]; then
			pins_are 5000
			allow_all
			import_dump "$BATS_FILE_TMPDIR/before"
		else
			unchanged
		fi
	done
}

@test "rsync restores a dump, and does nothing the second time" {
	rsync -a "$new" "$M/state/import"
	restored
	before=$(jq .revision "$M/state/info.json")
	started=$(jq .started "$M/state/import.result")
	rsync -a "$new" "$M/state/import"
	[ "$(jq .revision "$M/state/info.json")" = "$before" ]
	# rsync does not read the file, since size and time are those of the dump.
	[ "$(jq .started "$M/state/import.result")" = "$started" ]
	[ "$(stat -c %Y "$M/state/import")" = "$(stat -c %Y "$new")" ]
}

@test "the time of a dump written by cp -p, mv or rsync --inplace is kept" {
	use_gnu mv # That of the Rust coreutils keeps no time between file systems.
	for how in "cp -p" mv "rsync -a --inplace"; do
		cp "$new" "$BATS_TEST_TMPDIR/dump"
		touch -d 2026-01-02T03:04:05Z "$BATS_TEST_TMPDIR/dump"
		allow_all
		$how "$BATS_TEST_TMPDIR/dump" "$M/state/import"
		[ "$(stat -c %Y "$M/state/import")" = "$(date -d 2026-01-02T03:04:05Z +%s)" ]
		allow_all
		head -n 2 "$new" >"$BATS_TEST_TMPDIR/part"
		cp "$BATS_TEST_TMPDIR/part" "$M/state/import"
	done
}

# As by a file server, which does not pass the open file.
@test "a time that is set by path while a dump is written is that of the new dump" {
	exec 5>"$M/state/import"
	cat "$new" >&5
	touch -c -d 2026-01-02T03:04:05Z "$M/state/import"
	exec 5>&-
	restored
	[ "$(stat -c %Y "$M/state/import")" = "$(date -d 2026-01-02T03:04:05Z +%s)" ]
}

@test "rsync --delay-updates restores a dump, and reports a refused one" {
	rsync -a --delay-updates "$new" "$M/state/import"
	restored
	head -c -20 "$new" >"$new.bad"
	refused "Invalid argument" rsync -a --delay-updates "$new.bad" "$M/state/import"
	restored
	mkdir "$BATS_TEST_TMPDIR/pins"
	cp "$M/pins/"*.json "$BATS_TEST_TMPDIR/pins"
	import_dump "$BATS_FILE_TMPDIR/before"
	rsync -a --delay-updates "$BATS_TEST_TMPDIR/pins" "$M/"
	pins_are 90
}

# GLib saves a file like this: in gio, gedit and file managers.
@test "a dump may be renamed to import before it is closed" {
	cat >"$BATS_TEST_TMPDIR/save.py" <<-'END'
		import os, sys

		state, dump = sys.argv[1:]
		with open(dump, "rb") as f:
		    text = f.read()
		with open(state + "/.part", "wb", buffering=0) as f:
		    f.write(text)
		    os.rename(state + "/.part", state + "/import")
		    os.fstat(f.fileno())
		    try:
		        f.write(b"more")
		        sys.exit("what follows the rename was accepted")
		    except OSError:
		        pass
	END
	python3 "$BATS_TEST_TMPDIR/save.py" "$M/state" "$new"
	restored
	head -c -20 "$new" >"$new.bad"
	refused "Invalid argument" python3 "$BATS_TEST_TMPDIR/save.py" "$M/state" "$new.bad"
	why_says "state/import: Invalid argument"
	restored
	: >"$new.empty"
	refused "Invalid argument" python3 "$BATS_TEST_TMPDIR/save.py" "$M/state" "$new.empty"
	restored
}

@test "rsync --inplace restores a dump" {
	rsync -a --inplace --ignore-times "$new" "$M/state/import"
	restored
}

@test "mv restores a dump, and keeps the file if the dump is refused" {
	use_gnu mv
	cp "$new" "$new.moved"
	mv "$new.moved" "$M/state/import"
	restored
	import_dump "$BATS_FILE_TMPDIR/before"
	echo garbage >"$new.bad"
	run ! mv "$new.bad" "$M/state/import"
	[ -e "$new.bad" ]
	unchanged
}

@test "a dump can be prepared in temporary files beside state/import" {
	local temp
	temp=$(mktemp "$M/state/import.XXXX")
	cp "$BATS_FILE_TMPDIR/before" "$temp"
	cp "$new" "$temp"
	cmp "$new" "$temp"
	mv "$temp" "$temp.2"
	mv -f "$temp.2" "$M/state/import"
	restored
	fails ls "$temp.2"
	# the module copy of Ansible
	python3 - "$BATS_FILE_TMPDIR/before" "$M/state/import" <<-'END'
		import os, shutil, sys, tempfile
		fd, name = tempfile.mkstemp(prefix=".ansible_tmp", suffix="import", dir=os.path.dirname(sys.argv[2]))
		os.close(fd)
		shutil.copy2(sys.argv[1], name)
		os.replace(name, sys.argv[2])
	END
	unchanged
	cp "$new" "$M/state/check.new"
	mv "$M/state/check.new" "$M/state/check"
	[ "$(jq .added "$M/state/check.result")" = 50 ]
	unchanged
	refused "Operation not permitted" cp "$new" "$M/state/import.json"
}

@test "a temporary file stays until its dump is accepted" {
	echo garbage >>"$new"
	cp "$new" "$M/state/import.new"
	run ! mv "$M/state/import.new" "$M/state/import"
	why_says "state/import: Invalid argument: line 51"
	unchanged
	sed -i '$d' "$M/state/import.new"
	mv "$M/state/import.new" "$M/state/import"
	sed -i '$d' "$new"
	restored
	fails ls "$M/state/import.new"
}

@test "a compressed backup is restored through a pipe" {
	zstd -q "$new" -o "$new.zst"
	zstd -dcq "$new.zst" >"$M/state/import"
	restored
}

@test "indented JSON and several objects on one line are valid dumps" {
	jq . "$new" >"$new.indented"
	import_dump "$new.indented"
	restored
	import_dump "$BATS_FILE_TMPDIR/before"
	tr -d '\n' <"$new" >"$new.line"
	import_dump "$new.line"
	restored
}

@test "of two lines with the same CID, the last one wins" {
	{
		cat "$new"
		head -n 1 "$new" | jq -c '.name = "last"'
	} >"$new.twice"
	import_dump "$new.twice"
	pins_are 50
	cid=$(cid_of "${BATS_TEST_NAME}1")
	[ "$(jq -r .name "$M/pins/$cid.json")" = last ]
	# The first line needs an allocation, which is chosen at the end.
	local one
	one='"cid":"'$(cid_of twice)'","replication_factor_min":1,"replication_factor_max":1'
	echo "{$one,\"name\":\"first\"}{$one,\"name\":\"last\",\"allocations\":[\"$(jq -r .id "$M/peers/self")\"]}" >"$M/state/import"
	[ "$(jq -r .name "$M/pins/$(cid_of twice).json")" = last ]
}

@test "keys in other letter case and unknown keys are accepted" {
	jq -c '.CID = .cid | del(.cid) | .later = 1' "$new" >"$new.keys"
	import_dump "$new.keys"
	restored
}

@test "a line with only a cid gets the defaults" {
	cid=$(cid_of "$BATS_TEST_NAME")
	echo "{\"cid\":\"$cid\"}" >"$new"
	import_dump "$new"
	pins_are 1
	[ "$(jq -r .mode "$M/pins/$cid.json")" = recursive ]
	[ "$(jq -r .type "$M/pins/$cid.json")" = pin ]
}

@test "a dump of a version before 1.0 is accepted" {
	cid=$(cid_of "$BATS_TEST_NAME")
	echo "{\"cid\":{\"/\":\"$cid\"},\"type\":2,\"name\":\"x\",\"allocations\":[]}" >"$new"
	import_dump "$new"
	pins_are 1
	[ "$(jq -r .type "$M/pins/$cid.json")" = pin ]
}

@test "a first line may override the replication factors" {
	{
		echo '{"import":{"replication_factor_min":1,"replication_factor_max":1}}'
		cat "$new"
	} >"$new.factors"
	import_dump "$new.factors"
	pins_are 50
	[ "$(jq .replication_factor_max "$M/state/export" | sort -u)" = 1 ]
}

@test "an import with the method merge adds and overwrites, and removes nothing" {
	{
		echo '{"import":{"method":"merge"}}'
		cat "$new"
	} >"$new.merge"
	import_dump "$new.merge"
	pins_are 90
	[ "$(result method)" = '"merge"' ]
}

@test "a dump truncated within a line changes nothing" {
	head -c -20 "$new" >"$new.bad"
	bad_import "$new.bad"
}

@test "an error in line 3 is reported with line and column" {
	sed '3s/.*/garbage/' "$new" >"$new.bad"
	bad_import "$new.bad"
	[ "$(result state)" = '"failed"' ]
	[[ $(result error) == *"line 3"*"column 1"* ]]
	why_says "line 3"
}

@test "a wrong type, an invalid CID or peer ID, a missing cid and a truncated array are refused" {
	sed '7s/"replication_factor_min":-1/"replication_factor_min":"two"/' "$new" >"$new.type"
	sed '7s/"cid":"[^"]*"/"cid":"foo"/' "$new" >"$new.cid"
	sed '7s/"allocations":\[\]/"allocations":["foo"]/' "$new" >"$new.peer"
	sed '7s/"cid":"[^"]*",//' "$new" >"$new.nocid"
	jq -sc . "$new" | head -c -2 >"$new.array"
	for bad in type cid peer nocid array; do
		bad_import "$new.$bad"
	done
}

@test "a dump with binary data is refused, and import.result is still valid JSON" {
	printf '{"import":{"m\351thode":"merge"}}\n' >"$new"
	bad_import "$new"
	[[ $(result error) = *"byte 0xe9 is not UTF-8"* ]]
	ls "$M/state"
}

@test "a line longer than any pin is refused without using memory" {
	{
		head -n 5 "$new"
		printf '{"name":"'
		head -c 50000000 /dev/zero | tr '\0' x
		printf '"}\n'
	} >"$new.long"
	run ! import_dump "$new.long"
	unchanged
}

@test "an empty dump is refused" {
	use_gnu cp
	refused "Invalid argument" import_dump /dev/null
	unchanged
	[ "$(result state)" = '"failed"' ]
	import_dump "$BATS_FILE_TMPDIR/before"
	run bash -c ': > "$1"' _ "$M/state/import"
	unchanged
	[[ $(result error) == *"empty dump"* ]]
}

@test "an empty dump restores an empty pinset" {
	rm -r "${M:?}/state"
	cp "$M/state/export" "$new.none"
	import_dump "$new.none"
	pins_are 0
}

@test "touch of state/import does nothing" {
	touch "$M/state/import"
	unchanged
}

@test "a killed writer imports nothing" {
	for signal in TERM INT KILL; do
		# bash makes background processes ignore SIGINT.
		env --default-signal=INT bash -c 'exec cat "$1" - > "$2"' _ "$new" "$M/state/import" \
			< <(exec sleep 60 3>&-) 3>&- &
		writer=$!
		wait_for 5 grep '"state": "receiving"' "$M/state/import.result"
		kill "-$signal" "$writer"
		wait "$writer" || true
		unchanged
	done
}

@test "several programs can write a dump at the same time" {
	exec 5>"$M/state/import"
	head -n 1 "$new" >&5
	import_dump "$new"
	restored
	tail -n +2 "$new" >&5
	exec 5>&-
	restored
}

@test "after a refused write, later commands of the same redirection import nothing" {
	exec 6>"$M/state/import"
	refused "Invalid argument" bash -c 'echo "{\"cid\":1}" >&6'
	refused "Invalid argument" bash -c 'cat "$1" >&6' _ "$new"
	exec 6>&-
	unchanged
}

@test "pins that are changed or removed while a dump is written stay so" {
	local old=$BATS_FILE_TMPDIR/before.export gone edited
	gone=$(sed -n 1p "$old" | jq -r .cid)
	edited=$(sed -n 2p "$old" | jq -r .cid)
	{
		head -n 20 "$old"
		rm "$M/pins/$gone.json"
		echo '{"name":"during"}' >"$M/pins/$edited.json"
		tail -n +21 "$old"
	} >"$M/state/import"
	pins_are 39
	fails ls "$M/pins/$gone.json"
	[ "$(jq -r .name "$M/pins/$edited.json")" = during ]
}

@test "every import leaves the previous pinset in backups/" {
	import_dump "$new"
	newest=$(backups | tail -n 1)
	cmp "$BATS_FILE_TMPDIR/before.export" "$M/backups/$newest"
	cp "$M/backups/$newest" "$M/state/import"
	unchanged
}

@test "a dump that ends between two kinds of CIDs is not cut" {
	use_gnu cp
	sed 's/bafkrei/bafybei/' "$new" >"$new.folders"
	cat "$new" "$new.folders" | tee "$M/state/import" >/dev/null
	pins_are 100
	head -n 90 "$M/state/export" >"$new.cut"
	echo 0 >"$M/state/allow" # earlier tests may have left an allowance
	refused "Operation not permitted" import_dump "$new.cut"
	why_says "the dump seems to be cut"
	grep -v bafybei "$M/state/export" >"$new.files"
	import_dump "$new.files"
	restored
}

@test "state/check tests an import: the same exit status, but nothing changes" {
	sed '3s/.*/garbage/' "$new" >"$new.bad"
	for copy in cp rsync; do
		"$copy" "$new" "$M/state/check"
		unchanged
		run -0 jq -c '[.added, .removed]' "$M/state/check.result"
		[ "$output" = "[50,40]" ]
		refused "Invalid argument" "$copy" "$new.bad" "$M/state/check"
		[[ $(jq -r .error "$M/state/check.result") == *"line 3"* ]]
		unchanged
	done
}

@test "a part of a backup can be restored through batch" {
	import_dump "$new"
	cp "$M/state/export" "$BATS_TEST_TMPDIR/backup.json"
	import_dump "$BATS_FILE_TMPDIR/before"
	jq -c 'select(.name | endswith("7"))' "$BATS_TEST_TMPDIR/backup.json" |
		jq -r '"+" + .cid + " " + tojson' >"$M/batch"
	pins_are 45
}

@test "a whole pinset can be copied to another cluster, and a single pin by cp -a" {
	pinfs_init "$(cfg 2)"
	pinfs_start "$(mnt 2)" "$(cfg 2)"
	cp "$M/state/export" "$(mnt 2)/state/import"
	pins_same "$BATS_FILE_TMPDIR/before.export" "$(mnt 2)"
	cid=$(cid_of "$BATS_TEST_NAME")
	echo '{"name":"moved","replication_factor_min":1,"replication_factor_max":1}' >"$M/pins/$cid.json"
	cp -a "$M/pins/$cid.json" "$(mnt 2)/pins/"
	there=$(mnt 2)/pins/$cid.json
	[ "$(jq -r .name "$there")" = moved ]
	[ "$(jq -r .timestamp "$there")" = "$(jq -r .timestamp "$M/pins/$cid.json")" ]
	# The pin must be allocated to a peer of the other cluster.
	[ "$(jq -r '.allocations[0]' "$there")" = "$(jq -r .id "$(cfg 2)/identity.json")" ]
	pinfs_stop "$(mnt 2)"
}

@test "an offline peer in raft mode refuses a copy of the tree, which would begin a new cluster" {
	use_gnu cp touch
	skip_without_raft
	local other copy=$BATS_TEST_TMPDIR/copy
	other=$(mnt 3)
	pinfs_init "$(cfg 3)" --consensus raft
	pinfs_start "$other" "$(cfg 3)"
	wait_for 10 touch "$other/pins/$(cid_of one).json"
	cp -a "$other" "$copy" 2>/dev/null || true
	touch "$other/pins/$(cid_of two).json"
	pinfs_stop "$other"
	pinfs_start "$other" "$(cfg 3)" -o offline
	refused "Read-only file system" cp "$copy/state/import" "$other/state/import"
	pins_are 2 "$other"
	pinfs_stop "$other"
}
