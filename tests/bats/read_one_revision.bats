#!/usr/bin/env bats
# An open file shows one revision to every way of reading, while other programs change pins.

# bats file_tags=tsan-release
load lib/common

setup_file() {
	journey_begin
	pinfs_init "$C"
	pinfs_start "$M" "$C"
	batch_lines 300 >"$BATS_FILE_TMPDIR/batch"
	cp "$BATS_FILE_TMPDIR/batch" "$M/batch"
}

setup() {
	pin=$M/pins/$(dump_lines 1 | cids).json
	echo '{"name":"first"}' >"$pin"
}

teardown() {
	changes_end
	journey_log
}

# changes_begin: keeps changing the length of one pin's name, until changes_end.
changes_begin() {
	(
		n=0
		while n=$((n + 1)); do
			printf '{"name":"%*s"}\n' $((n * 3701 % 3000 + 1)) x >"$pin" || exit 1
		done
	) 3>&- &
	echo $! >"$BATS_FILE_TMPDIR/changer"
}

changes_end() {
	[ -e "$BATS_FILE_TMPDIR/changer" ] || return 0
	local pid
	pid=$(cat "$BATS_FILE_TMPDIR/changer")
	rm "$BATS_FILE_TMPDIR/changer"
	kill "$pid"
	wait "$pid" || true
}

# reads_alike FILE: succeeds if all ways of reading give the same content while pins change.
reads_alike() {
	run -0 timeout $((60 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/lib/read-ways.py" "$1" 1
	[ "$output" -gt 1 ]
}

@test "an open dump is one revision for read, sendfile, splice, copy_file_range and mmap" {
	changes_begin
	reads_alike "$M/state/export"
}

@test "an open import is one revision for all of them during other imports" {
	cp "$M/state/export" "$BATS_TEST_TMPDIR/long"
	sed 3~3d "$BATS_TEST_TMPDIR/long" >"$BATS_TEST_TMPDIR/short"
	cp "$BATS_TEST_TMPDIR/long" "$M/state/import"
	(
		while cp "$BATS_TEST_TMPDIR/short" "$M/state/import"; do
			cp "$BATS_TEST_TMPDIR/long" "$M/state/import" || exit 1
		done
	) 3>&- &
	echo $! >"$BATS_FILE_TMPDIR/changer"
	reads_alike "$M/state/import"
	changes_end
	wait_for 10 cp "$BATS_TEST_TMPDIR/long" "$M/state/import" # the previous cp may still be importing
}

@test "an open pin is one revision for all of them" {
	changes_begin
	reads_alike "$pin"
}

@test "an open status is one revision for all of them" {
	changes_begin
	reads_alike "$M/status/${pin##*/}"
}

@test "an open info.json is one revision for all of them" {
	changes_begin
	reads_alike "$M/state/info.json"
}

@test "a program that reads the size before it opens the dump gets as many bytes" {
	changes_begin
	timeout $((60 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/lib/tar-sizes.py" "$M/state/export" 100
}

@test "bsdtar, which opens a file twice, archives one revision of the dump" {
	changes_begin
	for _ in {1..40}; do
		bsdtar -cf "$BATS_TEST_TMPDIR/t.tar" -C "$M/state" export
		bsdtar -xOf "$BATS_TEST_TMPDIR/t.tar" | jq -se 'length == 300' >/dev/null
	done
}

@test "a program that changes a pin reads the new dump at once" {
	python3 - "$M" "$pin" <<-'END'
		import os, subprocess, sys
		export, pin = sys.argv[1] + "/state/export", sys.argv[2]
		for i in range(20):
		    os.stat(export)
		    name = b'"itself%d"' % i
		    with open(pin, "wb") as f:
		        f.write(b'{"name":%s}' % name)
		    assert name in open(export, "rb").read(), name
		    os.stat(export)
		    name = b'"child%d"' % i
		    subprocess.run(["sh", "-c", "echo '{\"name\":%s}' >\"$0\"" % name.decode(), pin], check=True)
		    assert name in open(export, "rb").read(), name
	END
}

@test "a program that looked at the dump while it was writing another one reads the new one" {
	dump_lines 3 looked | sort >"$BATS_TEST_TMPDIR/dump"
	sort "$M/state/export" >"$BATS_TEST_TMPDIR/before"
	allow_all
	cd "$BATS_TEST_TMPDIR"
	for shell in bash dash; do
		# shellcheck disable=SC2016 # for the other shell
		$shell -ec 'exec 3>"$1/import"; cat "$2" >&3; [ -e "$1/export" ]; exec 3>&-
			while read -r line; do echo "$line"; done <"$1/export" >read; sort read | cmp - "$2"
			cp "$3" "$1/import" & while kill -0 $!; do [ -e "$1/export" ]; done 2>/dev/null
			while read -r line; do echo "$line"; done <"$1/export" >read; sort read | cmp - "$3"' \
			_ "$M/state" "$BATS_TEST_TMPDIR/dump" "$BATS_TEST_TMPDIR/before"
	done
}

@test "a pin can be written while other programs list its folder" {
	python3 - "$pin" <<-'END'
		import os, subprocess, sys
		pin = sys.argv[1]
		look = "import os, sys\nwhile True: [e.stat() for e in os.scandir(sys.argv[1])]"
		others = [subprocess.Popen([sys.executable, "-c", look, os.path.dirname(pin)]) for _ in range(2)]
		try:
		    for i in range(200):
		        with open(pin, "w") as f:
		            f.write('{"name":"n%d"}' % i)
		    assert all(other.poll() is None for other in others)
		finally:
		    for other in others:
		        other.kill()
	END
}

@test "a pin can be written right after an import" {
	cp "$M/state/export" "$BATS_TEST_TMPDIR/dump"
	for i in 1 2 3; do
		ls -l "$M/pins" >/dev/null
		cp "$BATS_TEST_TMPDIR/dump" "$M/state/import"
		echo "{\"name\":\"after import $i\"}" >"$pin"
		[ "$(jq -r .name "$pin")" = "after import $i" ]
	done
}

@test "the size of an open pin is that of its bytes, also after a change" {
	exec 5<"$pin"
	echo '{"name":"a much longer name than the first one"}' >"$pin"
	[ "$(stat -L -c %s /proc/self/fd/5)" -eq "$(wc -c <&5)" ]
	exec 5<&-
}

@test "after a refused write the pin reads as before, by sendfile too" {
	before=$(stat -c %s "$pin")
	run ! bash -c 'echo "{\"nam\":1}" >"$1"' _ "$pin"
	[ "$(busybox cat "$pin" | wc -c)" -eq "$before" ]
	echo '{"name":"first"}' >"$pin" # changes nothing
	[ "$(busybox cat "$pin" | wc -c)" -eq "$before" ]
}

@test "nothing can be appended to a pin" {
	before=$(cat "$pin")
	run ! bash -c 'echo "{\"name\":\"x\"}" >>"$1"' _ "$pin"
	[ "$(cat "$pin")" = "$before" ]
}

@test "hundreds of threads can open pins for writing at the same time" {
	timeout $((60 * PINFS_SLOW)) python3 - "$M/pins" <<-'END'
		import os, sys, threading
		paths = [e.path for e in os.scandir(sys.argv[1])][:250]
		begin = threading.Barrier(len(paths))
		refused = []

		def open_one(path):
		    begin.wait()
		    try:
		        os.close(os.open(path, os.O_WRONLY))
		    except OSError as e:
		        refused.append(e)

		threads = [threading.Thread(target=open_one, args=(p,)) for p in paths]
		for t in threads:
		    t.start()
		for t in threads:
		    t.join()
		sys.exit(refused[0] if refused else 0)
	END
}

@test "a program with hundreds of open folders does not prevent others from reading" {
	python3 - "$M" <<-'END'
		import os, subprocess, sys
		folders = [os.scandir(sys.argv[1] + "/pins") for _ in range(600)]
		for folder in folders:
		    next(folder)
		subprocess.run(["cp", sys.argv[1] + "/state/export", "/dev/null"], check=True)
		assert {len(list(folder)) for folder in folders} == {len(os.listdir(sys.argv[1] + "/pins")) - 1}
	END
}

@test "the inode number of a file is the same in all revisions" {
	before=$(stat -c %i "$pin" "$M/state/export" "$M/state/info.json")
	echo '{"name":"second"}' >"$pin"
	[ "$(stat -c %i "$pin" "$M/state/export" "$M/state/info.json")" = "$before" ]
	cp "$M/state/export" "$BATS_TEST_TMPDIR/dump"
	cp "$BATS_TEST_TMPDIR/dump" "$M/state/import"
	cp "$pin" "$BATS_TEST_TMPDIR/copy" # fails if the number changes while it copies
	[ "$(stat -c %i "$pin")" = "$(head -n 1 <<<"$before")" ]
}

# event_followed: changes the pin once more, and succeeds if tail has shown an event of it.
event_followed() {
	echo "{\"name\":\"followed$RANDOM\"}" >"$pin"
	grep -F "$(basename "$pin" .json)" "$BATS_TEST_TMPDIR/events"
}

@test "tail follows the events" {
	tail -n 0 -f "$M/events" >"$BATS_TEST_TMPDIR/events" 3>&- &
	wait_for 5 runs $! tail
	wait_for 20 event_followed
	kill $!
}

@test "a listing has every pin exactly once while an import replaces the pinset" {
	cp "$M/state/export" "$BATS_TEST_TMPDIR/dump"
	(
		for _ in $(seq 20); do
			cp "$BATS_TEST_TMPDIR/dump" "$M/state/import"
		done
	) 3>&- &
	while alive $!; do
		find "$M/pins" -type f -printf "%f\n" | sort >"$BATS_TEST_TMPDIR/names"
		[ "$(wc -l <"$BATS_TEST_TMPDIR/names")" -eq 300 ]
		[ -z "$(uniq -d "$BATS_TEST_TMPDIR/names")" ]
	done
	wait $!
}

@test "other programs can read and write while thousands of files are open for writing" {
	batch_lines 8000 many >"$BATS_TEST_TMPDIR/batch"
	cp "$BATS_TEST_TMPDIR/batch" "$M/batch"
	timeout $((60 * PINFS_SLOW)) python3 - "$M/pins" <<-'END'
		import os, resource, subprocess, sys

		# Started first: a child of a program with many open files closes a copy of each.
		other = subprocess.Popen(["bash", "-e"], stdin=subprocess.PIPE, cwd=sys.argv[1])
		hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
		resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
		names = os.listdir(sys.argv[1])
		files = [os.open(f"{sys.argv[1]}/{name}", os.O_WRONLY) for name in names[:hard - 100]]
		assert len(files) > 1000
		other.communicate(f"""
		    [ "$(ls -l | grep -c json)" = {len(names)} ]
		    for name in {" ".join(names[:20])}; do
		        echo '{{"name":"other"}}' >$name
		        grep -q '"name": "other"' $name
		    done
		""".encode())
		assert other.returncode == 0
	END
}

sends_present_dump() {
	busybox cat "$1" >"$1.copy" && pins_same "$1.copy"
}

# bats test_tags=root
@test "sendfile reads the whole present dump from a state/export that is mounted by itself" {
	local single=$BATS_TEST_TMPDIR/single
	touch "$single"
	mount --bind "$M/state/export" "$single"
	batch_lines 50 more | cat >"$M/batch"
	wait_for 10 sends_present_dump "$single"
	umount "$single"
}
