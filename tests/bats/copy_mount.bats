#!/usr/bin/env bats
# Copying the whole mount and single files of it, repeatedly.

load lib/common

setup_file() {
	journey_begin
	pinfs_init "$C"
	pinfs_start "$M" "$C"
	batch_lines 20 >"$BATS_FILE_TMPDIR/batch"
	cp "$BATS_FILE_TMPDIR/batch" "$M/batch"
	touch "$M/backups/mine.json"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return 1
}

@test "find, ls, cp, tar, rsync, zip and grep read the whole tree without an error" {
	find "$M" >/dev/null
	ls -lR "$M" >/dev/null
	cp -a "$M" copy
	[ "$(find copy/pins -type f | wc -l)" -eq 20 ]
	tar cf t.tar -C "$M" .
	rsync -a "$M/" copy2/
	zip -qr t.zip "$M"
	run -1 grep -r "no pin has these words" "$M"
}

@test "tar copies folders that change meanwhile without an error" {
	new=$M/pins/$(cid_of "$BATS_TEST_NAME").json
	tar cf t.tar --checkpoint=1 --checkpoint-action=exec="touch $new" -C "$M" pins status by-name
	[ -e "$new" ]
}

# found PIN: incremental copies of the tree made since `full` have the present content of the pin.
found() {
	local name=${1##*/}
	[ "$(find "$M/pins" -newer stamp -name "$name")" = "$1" ]
	run ! make -q
	tar --no-check-device -cf incremental.tar -g list -C "$M" pins
	tar -xOf incremental.tar "pins/$name" | cmp - "$1"
	rsync -a "$M/pins/" by-rsync/
	cmp "by-rsync/$name" "$1"
	cp -pu "$1" by-cp/
	cmp "by-cp/$name" "$1"
}

# A second change within a second advances the modification time into the next one.
made() {
	make -s && make -q
}

# full: copies the pins in several ways.
full() {
	printf 'report: $(wildcard %s/*.json)\n\ttouch report\n' "$M/pins" >Makefile
	wait_for 5 made
	tar -cf full.tar -g list -C "$M" pins
	rsync -a "$M/pins/" by-rsync/
	mkdir -p by-cp
	cp -pu "$M/pins/"*.json by-cp/
	touch stamp
}

@test "incremental copies have each pin that was changed, restored, or edited in a dump" {
	pin=$M/pins/$(cid_of "$BATS_TEST_NAME").json
	full
	echo '{"name":"first"}' >"$pin"
	full
	cp "$pin" yesterday
	echo '{"name":"other"}' >"$pin"
	found "$pin"
	full
	cp yesterday "$pin"
	found "$pin"
	full
	sed 's/"first"/"third"/' "$M/state/export" >dump
	cp dump "$M/state/import"
	grep third "$pin"
	found "$pin"
}

# is_settled FILE TIME: whether its time has changed and is past. The kernel can show the old time for a second after an
# import, and the time of an edited pin can be up to a second in the future, so that it differs from the last one.
is_settled() {
	touch now
	[ "$(stat -c %y "$1")" != "$2" ] && [ now -nt "$1" ]
}

# copied_again N: the next incremental copies have N pins.
copied_again() {
	tar --no-check-device -cf incremental.tar -g list -C "$M" pins
	[ "$(tar -tf incremental.tar | grep -c json)" = "$1" ]
	run -0 rsync -ai "$M/pins/" by-rsync/
	[ "$(grep -c '^>f' <<<"$output")" = "$1" ]
}

@test "incremental copies leave out unchanged pins, also after an import and a restart" {
	full
	sed '1s/"name":"[^"]*"/"name":"the only edited pin"/' "$M/state/export" >dump
	pin=$M/pins/$(jq -r .cid dump | head -n 1).json
	time=$(stat -c %y "$pin")
	cp dump "$M/state/import"
	wait_for 3 is_settled "$pin" "$time"
	copied_again 1
	stat -c %i "$M/pins/"* >numbers
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	copied_again 0
	stat -c %i "$M/pins/"* | cmp numbers - # programs such as restic read a file again if its number changes
}

@test "write-only files read as empty" {
	for file in batch peers/add peers/repin ipfs/gc ipfs/free; do
		[ -z "$(cat "$M/$file")" ]
	done
}

@test "a copy of a file can be overwritten by the next copy" {
	for file in state/export backups/mine.json health/pinfs.prom state/info.json README audit; do
		cp "$M/$file" copy
		[ -w copy ]
		[ "$(stat -c %a copy)" != 444 ]
		cp "$M/$file" copy
	done
}

@test "writing to a read-only file is refused with a reason" {
	for file in state/export health/metrics/ping.json "peers/$(readlink "$M/peers/self")"; do
		refused "Permission denied" cp /etc/hostname "$M/$file"
		why_says " $file: Permission denied: this file is read-only"
	done
	refused "Permission denied" bash -c 'echo x >> "$1"' _ "$M/state/export"
}

@test "df reports type, size and free inodes" {
	run -0 df --output=fstype,size "$M"
	[[ ${lines[1]} == fuse.pinfs* ]]
	[ "$(awk '{ print $2 }' <<<"${lines[1]}")" -gt 0 ]
	[ "$(df --output=iavail "$M" | tail -n 1)" -gt 1000 ]
}
