# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/archive and the files that it sources
# The rows of bench/archive. Each has its data three times: in memory to verify the results, in the cluster, and as
# ordinary files for restic and sha256sum.

mount=$work/m1 plain=$work/disk1/plain archive=$work/disk2/archive car=$work/disk2/export.car
export RESTIC_REPOSITORY=$work/disk2/restic RESTIC_PASSWORD=bench RESTIC_CACHE_DIR=$work/disk1/restic-cache

# ---- the programs ----

# archive_run COMMAND
archive_run() {
	mkdir -p "$archive"
	echo "$archive" >"$mount/archive/$1" || {
		cat "$mount/archive/result"
		return 1
	}
}

# restic_prepare: makes the ordinary files, and an empty repository.
restic_prepare() {
	cp -a "$data" "$plain"
	restic -q init
}

# car_export CID
car_export() {
	kubo_on 1 dag export --progress=false "$1" >"$car"
}

# machine_replace: continues with a new peer and an empty Kubo. The backups stay.
machine_replace() {
	daemons_stop
	if [ -n "$has_own_disks" ]; then
		wait_for 20 umount "$work/disk1"
		disk_format 1
		disk_mount 1
	else
		find "$work/disk1" -mindepth 1 -delete
	fi
	system start
}

# ---- the steps that several rows have ----

# first_saves CID [LIMIT]: The CID is that of all data, and the limit is for the time against restic.
first_saves() {
	restic_prepare
	step save archive_run save
	step restic-backup restic -q backup "$plain"
	step export car_export "$1"
	compare_times "first save" restic save restic-backup "${2:-}"
	compare_times "first save" "\`dag export\`" save export
}

# second_saves WRITTEN READ CPU: The arguments are the budgets in bytes and seconds. The dump may be read in addition.
second_saves() {
	step second archive_run save
	step restic-second restic -q backup "$plain"
	compare_times "second save" restic second restic-second
	compare "... written" restic MB "${written_by[second]} / 1e6" "${written_by["restic-second"]} / 1e6"
	compare "... written" budget MB "${written_by[second]} / 1e6" "($1) / 1e6" 1.5
	compare "... read" budget MB "${read_by[second]} / 1e6" "($2 + $(wc -c <"$mount/state/export")) / 1e6" 1.5
	compare "... CPU" budget s "${cpu_of[second]}" "$3" 1
}

checks() {
	step check archive_run check
	step restic-check restic -q check --read-data
	compare_times check restic check restic-check
}

pinset_cids() {
	jq -r .cid "$mount/state/export" | sort
}

# restore_on_new_machine: fails unless all CIDs come back.
restore_on_new_machine() {
	pinset_cids >"$scratch/pinset"
	machine_replace
	step restore archive_run restore
	pinset_cids | cmp - "$scratch/pinset"
}

restores() {
	restore_on_new_machine
	step restic-restore restic -q restore latest --target "$work/disk1/restored"
	diff -rq "$data" "$work/disk1/restored$plain"
	compare_times restore restic restore restic-restore
}

# ---- large files ----

row_large() {
	local number cid
	column_begin "large files" "$(scaled 500) MB"
	for number in {1..10}; do
		make_file "$data/$number" 50
	done
	# A copy into files/ could make several versions, which the other programs would not have to save.
	cid=$(kubo_on 1 add -rQ --pin=false --cid-version=1 "$data")
	await_pins
	echo '{"name":"large"}' >"$mount/pins/$cid.json"
	await_pins

	first_saves "$cid" 1
	step sha256sum sha256sum "$plain"/*
	compare "... CPU" "\`sha256sum\`" s "${cpu_of[save]}" "${cpu_of[sha256sum]}" 3
	checks
	compare_times check "\`sha256sum\`" check sha256sum
	restores
	diff -rq "$data" "$folder/large"

	machine_replace
	step import kubo_on 1 dag import "$car"
	kubo_on 1 cat "$cid"/{1..10} | cmp - <(cat "$data"/{1..10})
	compare_times restore "\`dag import\`" restore import 2
	compare_heap save check restore
}

# ---- many small pins ----

# pins_add NAME COUNT: makes files of 4 KiB on average in $data/NAME, and pins each. $scratch/NAME gets a line with the
# CID and the path of each file, and $tree the CID of their folder.
pins_add() {
	make_files "$data/$1" "$2" 745 100
	kubo_on 1 add -r --progress=false --pin=false --cid-version=1 "$data/$1" >"$scratch/added"
	tree=$(awk 'END { print $2 }' "$scratch/added")
	awk '$3 ~ /file-/ { print $2, $3 }' "$scratch/added" >"$scratch/$1"
	await_pins
	cut -d ' ' -f 1 "$scratch/$1" | cat >"$mount/batch"
	await_pins
}

# kubo_for_each LIST ARGUMENTS...: runs a command of Kubo for the CIDs of that list, with many in each call.
kubo_for_each() {
	cut -d ' ' -f 1 "$1" | IPFS_PATH=$work/disk1/.ipfs on 1 xargs -n 1000 ipfs "${@:2}"
}

# pins_verify LIST: fails unless Kubo has pinned each CID of the list, and has the content of its file.
pins_verify() {
	kubo_on 1 pin ls -qt recursive | sort >"$scratch/pinned"
	[ -z "$(cut -d ' ' -f 1 "$1" | sort | comm -23 - "$scratch/pinned")" ]
	kubo_for_each "$1" --offline cat | cmp - <(cut -d ' ' -f 2 "$1" | env -C "$data" xargs cat)
}

import_and_pin() {
	kubo_on 1 dag import --pin-roots=false "$car"
	kubo_for_each "$scratch/first" pin add >/dev/null
}

# The budgets are in proportion to those for a million pins, of which 500 are replaced: 17 MB written, 100 MB of the
# archive read, and 20 CPU seconds.
row_pins() {
	local pins replaced tree cid path
	pins=$(scaled 5000) replaced=$(scaled 2.5)
	column_begin "small pins" "$pins pins"
	pins_add first "$pins"
	first_saves "$tree"

	head -n "$replaced" "$scratch/first" | while read -r cid path; do
		rm "$mount/pins/$cid.json" "$data/$path" "$plain/$path"
	done
	pins_add later "$replaced"
	cp -a "$data/later" "$plain"
	tail -n "+$((replaced + 1))" "$scratch/first" >"$scratch/kept"
	second_saves "17e6 * $replaced / 500" "100 * $pins + 4096 * $replaced" "20 * $pins / 1e6"
	checks
	restores
	pins_verify "$scratch/kept"
	pins_verify "$scratch/later"

	has_old_repository=yes machine_replace
	step old-restore archive_run restore
	pins_verify "$scratch/kept"
	compare_times restore "a repository of 0.4.0" restore old-restore 0.65

	machine_replace
	step import import_and_pin
	pins_verify "$scratch/kept"
	compare_times restore "\`dag import\`" restore import
	compare_heap save second check restore
}

# ---- a folder with versions ----

# versions_add COUNT: makes versions, in each of which 4 KiB of one of the $files files have changed.
versions_add() {
	local version file offset top
	for ((version = 0; version < $1; version++)); do
		file=$((RANDOM % files)) offset=$((RANDOM % 900))
		head -c 4096 /dev/urandom >"$scratch/edit"
		for top in "$data" "$plain" "$folder/edited"; do
			dd if="$scratch/edit" of="$top/$file" bs=4096 seek="$offset" conv=notrunc status=none
		done
		sync "$folder/edited"
	done
	await_pins
}

# The budgets of bytes are in proportion to those for 1 TB with 240 edits: 71 MB written, and 500 MB of the archive
# read. The new content is read too.
row_folder() {
	local files versions edits file
	files=$(scaled 100) versions=$(scaled 168) edits=$(scaled 24) RANDOM=1
	column_begin "a folder" "$((4 * files)) MB, $versions versions"
	for ((file = 0; file < files; file++)); do
		head -c 4000000 /dev/urandom >"$data/$file"
	done
	restic_prepare
	cp -r "$data" "$folder/edited"
	sync "$folder/edited"
	versions_add $((versions - 1))
	step save archive_run save
	restic -q backup "$plain"

	versions_add "$edits"
	second_saves "71e6 * $edits / 240" "500e6 * $files * 4e6 / 1e12 + 71e6 * $edits / 240" 20
	restore_on_new_machine
	diff -rq "$data" "$folder/edited"
	compare_heap save second restore
}

# ---- many blocks ----

# With a single pin, the dump is small, so that the temporary files are those of the table of blocks.
row_blocks() {
	local cid blocks name
	head -c $((64 * $(scaled 50000))) /dev/urandom >"$data/file"
	cid=$(kubo_on 1 add -Q --pin=false --cid-version=1 --chunker=size-64 "$data/file")
	blocks=$(($(kubo_on 1 refs -ru "$cid" | wc -l) + 1))
	column_begin "one pin" "$blocks blocks"
	await_pins
	touch "$mount/pins/$cid.json"
	await_pins
	for name in save check; do
		step "$name" archive_run "$name"
		if [ "${temporary_of[$name]}" -gt 0 ]; then
			compare "table of $name" budget B/block "${temporary_of[$name]} / $blocks" 64 1
		else
			line_add "table of $name, B/block" budget "no file seen" ""
		fi
	done
	compare_heap save check
}

# ---- looking into a backup ----

# in_view pinfs|restic COMMAND...: mounts that backup, and runs the command in the folder of its snapshots, with $top as
# the path from a snapshot to the data. The mount is a child of the step, so that all its CPU time counts.
in_view() {
	local view=$work/m2 snapshots=$work/m2 top=files/docs server
	if [ "$1" = pinfs ]; then
		TMPDIR=$work/disk1 "$pinfs" -f -o "archive=$archive" "$view" &
	else
		restic -q mount --no-lock "$view" &
		snapshots=$view/snapshots top=plain
	fi
	server=$!
	poll is_mounted "$view"
	(cd "$snapshots" && "${@:2}")
	umount "$view"
	wait "$server"
}

is_mounted() {
	local mounts
	IFS= read -rd '' mounts </proc/self/mounts || true
	[[ $mounts == *" $1 fuse"* ]]
}

search_all() {
	cat 2*/"$top/0/wanted" >"$output"
}

copy_newest() {
	local -a all=(2*)
	cp -a "${all[-1]}/$top" "$copy"
}

# compare_views WORK STEP: adds the lines for the steps pinfs-STEP and restic-STEP.
compare_views() {
	compare_times "$1" "\`restic mount\`" "pinfs-$2" "restic-$2" 1
	compare "... CPU" "\`restic mount\`" s "${cpu_of["pinfs-$2"]}" "${cpu_of["restic-$2"]}" 1
}

# Ten files change before each snapshot, and only the first three snapshots have the wanted file.
row_view() {
	local files day number program
	files=$(scaled 10000) RANDOM=1
	column_begin "37 snapshots" "$files files"
	make_files "$data" "$files" 2500 100
	make_file "$data/large" 50
	echo wanted >"$data/0/wanted"
	restic_prepare
	cp -a "$data" "$folder/docs"
	for day in {1..37}; do
		for number in {1..10}; do
			number=$(((RANDOM << 15 | RANDOM) % files))
			echo "$day" | tee -a {"$data","$plain","$folder/docs"}"/$((number / 100))/file-$number" >/dev/null
		done
		[ "$day" != 4 ] || rm {"$data","$plain","$folder/docs"}/0/wanted
		sync "$folder/docs"
		archive_run save
		env -C "${plain%/*}" restic -q backup plain
	done
	for program in pinfs restic; do
		step "$program-search" in_view "$program" search_all
		[ "$(grep -cx wanted "$output")" = 3 ]
		step "$program-copy" in_view "$program" copy_newest
		diff -rq "$data" "$copy"
		rm -rf "$copy"
	done
	compare_views "one path in all" search
	compare_views "copy one out" copy
}

list_names() {
	ls -f 2*/files >"$output"
}

row_names() {
	local pins
	pins=$(scaled 1000000)
	column_begin "one snapshot" "$pins names"
	mkdir "$archive"
	"$bench_snapshot" "$pins" "$archive"
	step names in_view pinfs list_names
	[ "$(grep '^pin ' "$output" | sort -u | wc -l)" = "$pins" ]
	compare "list all, CPU" budget s "${cpu_of[names]}" "10 * $pins / 1e6" 1
}
