#!/usr/bin/env bats
# Programs that remove a file and write it again edit the pin: all or nothing, and it is never unpinned.

# bats file_tags=long
load lib/common

setup_file() {
	journey_begin
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

setup() {
	cid=$(cid_of "$BATS_TEST_NAME")
	pin=$M/pins/$cid.json
	echo '{"name":"old","metadata":{"k":"v"}}' >"$pin"
	cp "$pin" "$BATS_TEST_TMPDIR/before"
	cd "$BATS_TEST_TMPDIR" || return 1
}

# replaces CMD...: succeeds if CMD changes the pin's name to `new` with a valid document in $cid.json, and with
# an invalid one fails and keeps the pin. An empty file, which a failed command may have left, keeps it, too.
replaces() {
	echo '{"nam":"new"}' >"$cid.json"
	run ! "$@"
	wait_for 5 cmp "$pin" before
	: >"$cid.json"
	"$@" || echo "refused"
	wait_for 5 cmp "$pin" before
	echo '{"name":"new"}' >"$cid.json"
	"$@"
	[ "$(jq -r .name "$pin")" = new ]
}

tar_through() {
	tar cf t "$cid.json" && tar -C "$M/pins" -xf t
}

bsdtar_through() {
	bsdtar cf t "$cid.json" && bsdtar -C "$M/pins" -xf t
}

unzip_over() {
	rm -f t.zip
	zip -q t.zip "$cid.json" && unzip -qo -d "$M/pins" t.zip
}

cpio_over() {
	echo "$cid.json" | cpio -o >t && (cd "$M/pins" && cpio -iu <"$BATS_TEST_TMPDIR/t")
}

@test "cp --remove-destination replaces a pin, or keeps it" {
	replaces cp --remove-destination "$cid.json" "$pin"
}

@test "cp -b replaces a pin, or keeps it" {
	replaces cp -b "$cid.json" "$pin"
}

@test "a pin that is renamed to an ordinary file is unpinned, and its file outlives a restart" {
	mv "$pin" "$pin.disabled"
	[ ! -e "$pin" ]
	run ! grep -F "$cid" "$M/state/export"
	cp "$pin.disabled" copy
	cat copy >"$pin.disabled" # it is an ordinary file at once
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	cmp "$pin.disabled" before
	mv "$pin.disabled" "$pin"
	cmp "$pin" before
}

@test "an edit during a rename to an ordinary file is not lost" {
	local i edit
	for i in {1..40}; do
		echo '{"name":"old"}' >"$pin"
		echo "{\"name\":\"edit $i\"}" >"$pin" &
		edit=$!
		mv "$pin" "$pin.$i" || true # Device or resource busy
		! wait "$edit" || cat "$pin" "$pin.$i" 2>/dev/null | grep -q "edit $i"
	done
}

@test "a symbolic link does not become a pin" {
	ln -s before "$M/pins/link"
	refused "not permitted" mv "$M/pins/link" "$pin"
	cmp "$pin" before
}

@test "install replaces a pin, or keeps it" {
	replaces install "$cid.json" "$pin"
}

@test "mv from another file system replaces a pin, or keeps it" {
	replaces mv -f "$cid.json" "$pin"
}

@test "tar replaces a pin, or keeps it" {
	replaces tar_through
}

@test "bsdtar replaces a pin, or keeps it" {
	replaces bsdtar_through
}

@test "unzip replaces a pin, or keeps it" {
	replaces unzip_over
}

@test "cpio replaces a pin, or keeps it" {
	replaces cpio_over
}

@test "rclone replaces a pin, or keeps it" {
	replaces rclone --config /dev/null --retries 1 --ignore-size --ignore-checksum copyto "$cid.json" "$pin"
}

@test "a pin is restored if its writer is killed after removing it" {
	python3 - "$pin" <<-'END' &
		import os, signal, sys
		os.remove(sys.argv[1])
		f = os.open(sys.argv[1], os.O_CREAT | os.O_EXCL | os.O_WRONLY)
		os.write(f, b'{"name":')
		os.kill(os.getpid(), signal.SIGKILL)
	END
	wait $! || true
	wait_for 5 cmp "$pin" before
}

# The program may also be killed between the removal and its next action: then the pin is removed,
# as on any file system. On a busy machine, 3 of 40 attempts ended so; without the restoration, 20 pins are lost.
@test "a pin stays when its program is killed in the middle of removing it" {
	python3 - "$pin" <<-'END'
		import os, signal, sys, time
		pin, lost, inside = sys.argv[1], 0, 0
		for i in range(400):
		    if i >= 40 and inside >= 5: # on a busy machine, most signals come after the removal
		        break
		    ready, told = os.pipe(), os.pipe()
		    child = os.fork()
		    if child == 0:
		        signal.signal(signal.SIGINT, signal.SIG_DFL)
		        os.write(ready[1], b"x")
		        os.remove(pin)
		        os.write(told[1], b"x")
		        signal.pause()
		    os.close(told[1])
		    os.read(ready[0], 1)
		    time.sleep(i % 10 * 0.0005)
		    os.kill(child, signal.SIGINT if i % 2 else signal.SIGKILL)
		    os.waitpid(child, 0)
		    removed = os.read(told[0], 1) == b"x"
		    for fd in ready + told[:1]:
		        os.close(fd)
		    end = time.monotonic() + 3
		    while not removed and not os.path.exists(pin) and time.monotonic() < end:
		        time.sleep(0.01)
		    inside += not removed
		    lost += not removed and not os.path.exists(pin)
		    with open(pin, "w") as f:
		        f.write('{"name":"again"}')
		print(inside, "killed inside,", lost, "lost")
		sys.exit(lost > 12 or inside < 5)
	END
}

# While the disk does not respond, a program writes the pin, and another one removes it and fails to write it again.
@test "a refused edit restores the document that it removed, also one that was written just before" {
	[ -s "$C/lmdb/lock.mdb" ] || skip "no other program can reach the lock table of a store on this disk"
	python3 "$BATS_TEST_DIRNAME/lib/hold-writer.py" "$C/lmdb" >held 3>&- &
	wait_for 5 grep -q held held
	timeout $((20 * PINFS_SLOW)) python3 - "$pin" $! "$M/README" <<-'END'
		import os, signal, sys
		pin, holder, readme = sys.argv[1], int(sys.argv[2]), sys.argv[3]

		def write(document):
		    with open(pin, "w") as f:
		        f.write(document)

		def edit():
		    os.remove(pin)
		    try:
		        write('{"nam":1}')
		    except OSError:
		        return
		    os._exit(1)

		def asleep(child):
		    """The number of times that the child has fallen asleep, or None if it is awake."""
		    with open(f"/proc/{child}/status") as f:
		        status = dict(line.split(":", 1) for line in f)
		    if status["State"].split()[0] in "SD":
		        return status["voluntary_ctxt_switches"]

		def start(action, *values):
		    """Returns when the child waits for the disk: the peer answers all earlier requests before it opens README,
		    except for those that wait for the disk."""
		    child = os.fork()
		    if child == 0:
		        action(*values)
		        os._exit(0)
		    before = None
		    while before is None or asleep(child) != before:
		        before = asleep(child)
		        open(readme).close()
		    return child

		children = [start(write, '{"name":"latest"}'), start(edit)]
		os.kill(holder, signal.SIGTERM)
		sys.exit(any(os.waitpid(child, 0)[1] for child in children))
	END
	wait_for 5 grep -F '"name": "latest"' "$pin"
}

@test "a pin removed before a rename to its name is restored if the new document is refused" {
	python3 - "$pin" <<-'END'
		import os, sys
		part = sys.argv[1] + ".partial"
		with open(part, "w") as f:
		    f.write('{"nam":1}')
		os.remove(sys.argv[1])
		try:
		    os.rename(part, sys.argv[1])
		    sys.exit("accepted")
		except OSError:
		    os.remove(part)
	END
	cmp "$pin" before
}

@test "an edit by mv is judged like one by cat" {
	jq '.expire_at = "2025-12-31T00:00:00Z"' before >"$cid.json"
	refused "Invalid argument" cp "$cid.json" "$pin"
	refused "Invalid argument" mv -f "$cid.json" "$pin"
	wait_for 5 cmp "$pin" before
	time=$(stat -c %Y "$pin")
	cp before "$cid.json"
	mv -f "$cid.json" "$pin"
	cmp "$pin" before
	jq '.name = "new"' before >"$cid.json" # of the same length
	mv -f "$cid.json" "$pin"
	[ "$(jq -r .name "$pin")" = new ]
	[ "$(stat -c %Y "$pin")" -gt "$time" ]
}

# A restored dump can contain pins that need more peers than are live. Their other options can change.
@test "a pin that needs more peers keeps existing when its edit is refused" {
	jq -c 'if .cid == $c then .replication_factor_min = 2 | .replication_factor_max = 3 else . end' \
		--arg c "$cid" "$M/state/export" >dump
	import_dump dump
	cp "$pin" before
	jq '.replication_factor_min = 3' before >"$cid.json"
	refused "No space left on device" cp "$cid.json" "$pin"
	refused "No space left on device" mv -f "$cid.json" "$pin"
	wait_for 5 cmp "$pin" before
	jq '.name = "renamed"' before >"$cid.json"
	cp "$cid.json" "$pin"
	[ "$(jq -r .name "$pin")" = renamed ]
}

# tar sets the time of a file also when it could not write it, which must not count as a touch.
@test "tar does not pin with the defaults what it could not write" {
	echo '{"replication_factor_min":5,"replication_factor_max":5}' >"$cid.json"
	run ! tar_through
	wait_for 5 cmp "$pin" before
	rm "$pin"
	run ! tar_through
	[ ! -e "$pin" ]
}

# Threads of one program may act on their own, so only a refused document shows that the removal was an edit.
@test "a program that removes a pin in another thread keeps it when the new document is refused or incomplete" {
	cat >edit.py <<-'END'
		import os, sys, threading
		pin, way, text = sys.argv[1:]
		part = pin + ".partial"
		if way == "rename":
		    with open(part, "w") as f:
		        f.write(text)
		remover = threading.Thread(target=os.remove, args=(pin,))
		remover.start()
		remover.join()
		try:
		    if way == "rename":
		        os.rename(part, pin)
		    else:
		        f = os.open(pin, os.O_CREAT | os.O_EXCL | os.O_WRONLY)
		        os.write(f, text.encode())
		        os.close(f)
		    sys.exit("accepted")
		except OSError:
		    pass
	END
	for way in write rename; do
		python3 edit.py "$pin" "$way" '{"name":'
		wait_for 5 cmp "$pin" before
		python3 edit.py "$pin" "$way" '{"replication_factor_min":5,"replication_factor_max":5}'
		wait_for 5 cmp "$pin" before
		python3 edit.py "$pin" "$way" '{"replication_factor_min":2,"replication_factor_max":1}'
		wait_for 5 cmp "$pin" before
	done
}

# Another program is writing the pin, so the new file is refused, but not for its content.
@test "a removed pin returns if the same thread could not write it again, otherwise not" {
	cat >edit.py <<-'END'
		import errno, os, subprocess, sys, threading
		pin, way = sys.argv[1:]
		threading.Thread(target=threading.Event().wait, daemon=True).start()
		remover = threading.Thread(target=os.remove, args=(pin,))
		if way == "same":
		    os.remove(pin)
		else:
		    remover.start()
		    remover.join()
		f = os.open(pin, os.O_CREAT | os.O_TRUNC | os.O_WRONLY)
		other = subprocess.Popen(["sh", "-c", 'exec >"$1"; printf {; echo begun >&2; read -r _', "_", pin],
		                         stdin=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True)
		other.stderr.readline()
		try:
		    os.write(f, b"{}")
		    sys.exit("accepted")
		except OSError as e:
		    assert e.errno == errno.EBUSY, e
		os.close(f)
		other.kill()
		other.wait()
	END
	python3 edit.py "$pin" same
	wait_for 5 cmp "$pin" before
	python3 edit.py "$pin" other
	stays 2 fails test -e "$pin"
}

@test "a pin that two threads removed does not return" {
	cat >edit.py <<-'END'
		import os, sys, threading
		pin, first = sys.argv[1:]
		def remove(here):
		    if here:
		        return os.remove(pin)
		    remover = threading.Thread(target=os.remove, args=(pin,))
		    remover.start()
		    remover.join()
		remove(first == "creator")
		f = os.open(pin, os.O_CREAT | os.O_TRUNC | os.O_WRONLY)
		try:
		    remove(first != "creator")
		    os.write(f, b"{}")
		    sys.exit("accepted")
		except OSError:
		    pass
		os._exit(0)
	END
	for first in creator other; do
		python3 edit.py "$pin" "$first"
		stays 2 fails test -e "$pin"
		cp before "$pin"
	done
}

@test "a pin that others have changed and removed since does not return when an edit is refused" {
	cat >edit.py <<-'END'
		import os, subprocess, sys

		pin, order = sys.argv[1:]
		os.unlink(pin)
		if order == "created before":
		    f = os.open(pin, os.O_CREAT | os.O_WRONLY)
		subprocess.run(["bash", "-c", 'echo "{}" >"$1"', "_", pin], check=True)
		subprocess.run(["rm", pin], check=True)
		if order == "created after":
		    f = os.open(pin, os.O_CREAT | os.O_WRONLY)
		os.write(f, b'{"nam":"new"}')
	END
	for order in "created before" "created after"; do
		run ! python3 edit.py "$pin" "$order"
		stays 1 fails test -e "$pin"
		cp before "$pin"
	done
}

@test "a program that cannot create links in place of pins removes none" {
	local other
	ln -s elsewhere "$cid.json"
	refused "Operation not permitted" cp -r "$cid.json" "$M/pins/"
	wait_for 5 cmp "$pin" before
	rm "$cid.json"
	other=$(cid_of "$BATS_TEST_NAME other").json
	echo '{"name":"other"}' >"$M/pins/$other"
	echo '{"name":"new"}' >"$cid.json"
	ln "$cid.json" "$other"
	tar cf links.tar "$cid.json" "$other"
	refused "Operation not permitted" tar -C "$M/pins" -xf links.tar
	wait_for 5 grep other "$M/pins/$other"
	grep new "$pin"
}

@test "a program that replaces several pins in parallel loses none" {
	other=$M/pins/$(cid_of side).json
	echo '{"name":"side"}' >"$other"
	cp "$other" other
	python3 - "$pin" "$other" <<-'END'
		import os, sys
		for path in sys.argv[1:]:
		    os.remove(path)
		for path in sys.argv[1:]:
		    f = os.open(path, os.O_CREAT | os.O_EXCL | os.O_WRONLY)
		    try:
		        os.write(f, b'{"nam":1}')
		        sys.exit("accepted")
		    except OSError:
		        os.close(f)
	END
	wait_for 5 cmp "$pin" before
	wait_for 5 cmp "$other" other
}

# replace_half: starts program $!, which removes the pin and has written half of the new one.
replace_half() {
	python3 - "$pin" <<-'END' 3>&- &
		import os, sys, time
		os.remove(sys.argv[1])
		f = os.open(sys.argv[1], os.O_CREAT | os.O_EXCL | os.O_WRONLY)
		os.write(f, b'{"name":')
		open("written", "w").close()
		time.sleep(600)
	END
	wait_for 5 test -e written
}

@test "a pin that is being replaced during a stop exists after the next start" {
	replace_half
	pinfs_stop "$M"
	kill $!
	wait $! || true
	pinfs_start "$M" "$C"
	cmp "$pin" before
}

# It cannot be distinguished from a program that wants to unpin: so it gets an error, and may repeat the removal.
@test "a program that deletes the remains of its refused file keeps the old pin, and is told so" {
	cat >edit.py <<-'END'
		import errno, os, sys, time
		pin, text = sys.argv[1:3]
		if "replace" in sys.argv:
		    os.remove(pin)
		try:
		    with open(pin, "w") as f:
		        f.write(text)
		    sys.exit("accepted")
		except OSError:
		    pass
		end = time.monotonic() + 5 # the close does not wait longer than 1.5 s for a slow disk
		while not os.path.exists(pin) and time.monotonic() < end:
		    time.sleep(0.01)
		try:
		    os.remove(pin)
		    sys.exit("removed" if not os.path.exists(pin) else "not removed, without an error")
		except OSError as e:
		    if e.errno != errno.EBUSY:
		        raise
		if "twice" in sys.argv:
		    os.remove(pin)
	END
	for text in '{"nam":1}' '{"name":' '{"replication_factor_min":5,"replication_factor_max":5}'; do
		python3 edit.py "$pin" "$text" replace
		cmp "$pin" before
		why_says "remove it again to unpin"
		python3 edit.py "$pin" "$text"
		cmp "$pin" before
	done
	python3 edit.py "$pin" "$text" twice
	[ ! -e "$pin" ]
}

@test "rm of a pin that another program is replacing is final" {
	replace_half
	rm "$pin"
	kill $!
	wait $! || true
	stays 1 fails test -e "$pin"
}

@test "a program that removes its own unfinished file before it closes it keeps the old pin" {
	python3 - "$pin" <<-'END'
		import os, sys
		os.remove(sys.argv[1])
		with open(sys.argv[1], "wb", buffering=0) as f:
		    f.write(b'{"name":')
		    os.remove(sys.argv[1])
		    os.close(os.dup(f.fileno()))
		    os._exit(0)
	END
	wait_for 5 cmp "$pin" before
}

@test "rm of a pin is final" {
	rm "$pin"
	[ ! -e "$pin" ]
	python3 -c 'import os, sys; os.remove(sys.argv[1])' "$M/pins/$(cid_of other).json" && return 1
	touch "$pin"
	[ "$(jq -r .name "$pin")" = "" ]
}

@test "edits by mv do not count as removals" {
	batch_lines 150 >lines
	cp lines "$M/batch"
	for c in $(dump_lines 110 | cids); do
		echo '{"name":"edited"}' >t
		mv -f t "$M/pins/$c.json"
	done
	[ "$(grep -c '"name":"edited"' "$M/state/export")" -eq 110 ]
}

@test "touch pins also with busybox, python and sftp, and with explicit times" {
	local -a cids
	mapfile -t cids < <(dump_lines 6 touched | cids)
	touch "$M/pins/${cids[0]}.json"
	busybox touch "$M/pins/${cids[1]}.json"
	python3 -c 'import pathlib, sys; pathlib.Path(sys.argv[1]).touch()' "$M/pins/${cids[2]}.json"
	touch -d 2026-01-01 "$M/pins/${cids[3]}.json"
	touch -r /etc/passwd "$M/pins/${cids[4]}.json"
	python3 -c 'import os, sys, time
fd = os.open(sys.argv[1], os.O_CREAT | os.O_WRONLY)
os.utime(sys.argv[1], (time.time(),) * 2)
os.close(fd)' "$M/pins/${cids[5]}.json"
	for c in "${cids[@]}"; do
		[ -s "$M/pins/$c.json" ]
	done
}

@test "a command that writes nothing into a new file pins nothing" {
	other=$M/pins/$(cid_of nothing).json
	bash -c 'false >"$1"' _ "$other" || true
	[ ! -e "$other" ]
}

@test "a program that writes nothing into a new file is told that nothing was pinned" {
	other=$M/pins/$(cid_of empty).json
	: >empty
	refused "Invalid argument" busybox cp empty "$other"
	refused "Invalid argument" bash -c 'cat empty >"$1"' _ "$other"
	refused "Invalid argument" bash -c 'echo "$nothing" >"$1"' _ "$other"
	refused "Invalid argument" bash -c 'echo "$nothing" >>"$1"' _ "$other"
	refused "Invalid argument" python3 -c 'import sys; open(sys.argv[1], "w").close()' "$other"
	refused "Invalid argument" truncate -s 100 "$other"
	[ ! -e "$other" ]
}

@test "a new pin without room for its text is refused for that reason alone" {
	dump_lines 65 full | cids >list
	python3 - "$M" <<-'END'
		import errno, os, sys
		mnt = sys.argv[1]
		files = [open(f"{mnt}/pins/{c.strip()}.json", "wb", buffering=0) for c in open("list")]
		for f in files[1:]:
		    f.write(b"{" + b" " * ((1 << 20) - 1))
		try:
		    files[0].write(b"{}")
		    sys.exit("accepted")
		except OSError as e:
		    assert e.errno == errno.ENOSPC, e
		files[0].close()
		with open(mnt + "/why") as why:
		    assert "too many unsaved bytes" in why.readline()
		os._exit(0)
	END
}

# The kernel closes it within execve, when some files of /proc cannot be read.
@test "a program may start another one while it has a new file open" {
	python3 - "$M/pins/$(cid_of inherited).json" <<-'END'
		import os, sys
		f = os.open(sys.argv[1], os.O_CREAT | os.O_TRUNC | os.O_WRONLY | os.O_CLOEXEC)
		if os.fork() == 0:
		    os.execvp("true", ["true"])
		os.wait()
		os.write(f, b"{}")
		os.execvp("true", ["true"])
	END
	[ -s "$M/pins/$(cid_of inherited).json" ]
	python3 - "$M/pins/$(cid_of executed).json" <<-'END'
		import os, sys
		os.open(sys.argv[1], os.O_CREAT | os.O_TRUNC | os.O_WRONLY | os.O_CLOEXEC)
		os.execvp("true", ["true"])
	END
	python3 - "$pin" <<-'END'
		import os, sys
		f = os.open(sys.argv[1], os.O_RDWR | os.O_CLOEXEC)
		text = os.read(f, 1 << 20)
		os.pwrite(f, text.replace(b'"old"', b'"new"'), 0)
		os.execvp("true", ["true"])
	END
	[ "$(jq -r .name "$pin")" = new ]
}

@test "a program may close a new file that it has passed to another one as its output" {
	python3 - "$M/pins/$(cid_of passed).json" "$M/pins/$(cid_of unused).json" <<-'END'
		import os, subprocess, sys, threading

		def run(path, mode, text):
		    with open(path, mode) as f:
		        p = subprocess.Popen(["sh", "-c", 'read -r line; printf %s "$line"'], stdin=subprocess.PIPE, stdout=f)
		    assert os.stat(path).st_size == 0
		    p.communicate(text)
		    assert p.returncode == 0

		for mode in "wa":
		    run(sys.argv[1], mode, b'{"name":"passed"}\n')
		    assert "passed" in open(sys.argv[1]).read()
		    os.remove(sys.argv[1])
		run(sys.argv[2], "w", b"\n")
		assert not os.path.exists(sys.argv[2])
	END
	why_says "empty file ignored"
}

@test "a program may close its file while the one that will write it is starting" {
	python3 - "$M/pins/$(cid_of starting).json" <<-'END'
		import os, sys
		for i in range(50):
		    f = os.open(sys.argv[1], os.O_CREAT | os.O_TRUNC | os.O_WRONLY)
		    child = os.posix_spawn("/bin/sh", ["sh", "-c", "echo {}"], os.environ, file_actions=[(os.POSIX_SPAWN_DUP2, f, 1)])
		    os.close(f)
		    assert os.waitpid(child, 0)[1] == 0
		    os.remove(sys.argv[1])
	END
}

# On Linux 6.18 and other recent kernels, the open files of a program cannot be listed while execve waits for the close of one of them.
@test "the mount does not hang if a program closes a file while its child executes another program" {
	timeout $((60 * PINFS_SLOW)) python3 - "$M/pins/$(cid_of executing).json" <<-'END'
		import os, sys
		for i in range(300):
		    f = os.open(sys.argv[1], os.O_CREAT | os.O_TRUNC | os.O_WRONLY)
		    child = os.fork()
		    if child == 0:
		        os.dup2(f, 1)
		        os.execv("/bin/true", ["true"])
		    for _ in range(i % 100 * 100):
		        pass
		    try:
		        os.close(f)
		    except OSError: # the child has already ended
		        pass
		    os.waitpid(child, 0)
	END
}

@test "a program sees the size of its new pin, also if another one has opened the file" {
	python3 - "$M/pins/$(cid_of opened).json" <<-'END'
		import os, sys
		first = os.open(sys.argv[1], os.O_CREAT | os.O_WRONLY)
		second = os.open(sys.argv[1], os.O_WRONLY)
		os.write(first, b"{}")
		assert os.fstat(first).st_size > 0
		os.close(first)
		assert os.fstat(second).st_size >= 0
	END
}

@test "a program may remove a new file before it closes it" {
	python3 - "$M/pins/$(cid_of dropped).json" <<-'END'
		import os, sys
		with open(sys.argv[1], "w"):
		    os.remove(sys.argv[1])
	END
	[ ! -e "$M/pins/$(cid_of dropped).json" ]
}

@test "resizing a pin is refused with a reason" {
	run ! truncate -s 1G "$pin"
	run ! python3 -c 'import os, sys; os.truncate(sys.argv[1], 1 << 30)' "$pin"
	run ! truncate -s 10 "$pin"
	cmp "$pin" before
}

@test "tools can keep temporary files beside the pins" {
	for name in "tmp1a2b3c4d" ".tmpX" "#$cid.json#" "$cid.json~" d2utmpAbCdEf gawk.AbCdEf 4913 "$cid.json.bak"; do
		echo text >"$M/pins/$name"
		[ "$(cat "$M/pins/$name")" = text ]
		rm "$M/pins/$name"
	done
	python3 -c 'import sys, tempfile; tempfile.NamedTemporaryFile(dir=sys.argv[1]).write(b"x")' "$M/pins"
	printf '{"name":"dos"}\r\n' >"$cid.json"
	dos2unix -q "$pin"
	[ "$(jq -r .name "$pin")" = old ]
}

# bats test_tags=extended
@test "sed -i.bak edits thousands of pins" {
	batch_lines 5000 many >lines
	cp lines "$M/batch"
	(cd "$M/pins" && dump_lines 5000 many | cids | sed 's/$/.json/' | xargs sed -i.bak 's/"name": ""/"name": "edited"/')
	[ "$(grep -c '"name":"edited"' "$M/state/export")" -ge 5000 ]
	find "$M/pins" -name '*.bak' -delete
}
