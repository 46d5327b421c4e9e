# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/archive and the files that it sources
# The row "losses" of bench/archive: what it costs to recognise routine rewrites and renamed folders. The builds "pinfs"
# and "before" take turns with the same peer and the same archive.

folders=32 # This is the most that a restore compares.

# ---- daily backups ----

daily_is_done() {
	local text
	IFS= read -rd '' text <"$mount/archive/daily" || true
	[[ $text == *"done for today"* ]]
}

# daily_run: makes one daily backup now. They are off otherwise, so that a restart begins none.
daily_run() {
	echo "$archive" >"$mount/archive/daily"
	poll daily_is_done
	echo off >"$mount/archive/daily"
}

count_kept() {
	find "$archive" -name '*.kept' | wc -l
}

# ---- a year ----

# clock_use: restarts the peer with a clock that clock_set moves.
clock_use() {
	build_program[moved]=$scratch/pinfs-moved
	cat >"${build_program[moved]}" <<-END
		#!/bin/sh
		LD_PRELOAD='$faketime' FAKETIME_TIMESTAMP_FILE='$scratch/clock' FAKETIME_CACHE_DURATION=1 NO_FAKE_STAT=1 \\
			FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 exec '${build_program[pinfs]}' "\$@"
	END
	chmod +x "${build_program[moved]}"
	label=moved restart warm
}

# clock_set DAYS-AGO: libfaketime reads the file once a second.
clock_set() {
	echo "-$1d" >"$scratch/clock.new"
	mv "$scratch/clock.new" "$scratch/clock"
	nap 1.1
}

# rewrite NAME PERCENT: replaces the file of that folder by one with so many percent of the small files' $bytes.
rewrite() {
	mkdir -p "$folder/$1"
	head -c $((bytes * $2 / 100)) /dev/urandom >"$folder/$1/file"
	sync "$folder/"
}

# edit_some: changes a thousandth of the small files, at random places.
edit_some() {
	local edit number
	for ((edit = 0; edit < folders * per_folder / 1000; edit++)); do
		number=$(((RANDOM << 15 | RANDOM) % per_folder))
		echo "$RANDOM" >>"$folder/old-$((RANDOM % folders))/$((number / 100))/file-$number"
	done
	sync "$folder/"
}

# year_make: makes what retention leaves of a year. The backup of a phone is rewritten weekly, and an import is ten days
# old. The year ends today, so that the measured runs need no moved clock, and no monthly check is due.
year_make() {
	local ago number
	clock_set 366
	clock_use
	for ((number = 0; number < folders; number++)); do
		make_files "$data/old-$number" "$per_folder" 250 100
		cp -r "$data/old-$number" "$folder/"
	done
	bytes=$(find "$data" -type f -printf '%s\n' | awk '{ sum += $1 } END { print sum }')
	mkdir "$archive"
	for ago in {365..35..30} {29..0}; do
		clock_set "$ago"
		((ago < 30 && ago % 7 != 6)) || rewrite phone 30
		((ago != 10)) || rewrite import 70
		edit_some
		daily_run
	done
	say "  $(find "$archive" -maxdepth 1 -name '*.car' | wc -l) snapshots" 2>&"$progress"
}

# ---- measuring ----

# compare_builds WORK STEP ROUNDS: adds the lines for the medians of the steps BUILD-STEP-ROUND.
compare_builds() {
	local build round
	local -a seconds cpu
	for build in pinfs before; do
		seconds=() cpu=()
		for round in $(seq "$3"); do
			seconds+=("${seconds_of["$build-$2-$round"]}") cpu+=("${cpu_of["$build-$2-$round"]}")
		done
		seconds_of["$build-$2"]=$(median "${seconds[@]}") cpu_of["$build-$2"]=$(median "${cpu[@]}")
	done
	compare_times "$1" before "pinfs-$2" "before-$2" 2
	compare "... CPU" before s "${cpu_of["pinfs-$2"]}" "${cpu_of["before-$2"]}" 2
}

# daily_runs WORK STEP KEPT: measures the next daily run. With pinfs, it must make so many snapshots permanent. The files
# of an archive never change, so hard links preserve its state.
daily_runs() {
	local round label kept
	kept=$(count_kept)
	cp -al "$archive" "$archive.start"
	for round in {1..5}; do
		for label in before pinfs; do
			rm -r "$archive"
			cp -al "$archive.start" "$archive"
			step "$label-$2-$round" daily_run
		done
		[ "$(count_kept)" = $((kept + $3)) ]
	done
	rm -r "$archive.start"
	compare_builds "$1" "$2" 5
}

# restores_of_renamed: renames and changes all folders of small files, and measures the restore of that.
restores_of_renamed() {
	local number round label
	for ((number = 0; number < folders; number++)); do
		mv "$folder/old-$number" "$folder/new-$number"
		echo changed >"$folder/new-$number/added"
	done
	sync "$folder/"
	archive_run save
	pinset_cids >"$scratch/pinset"
	for label in before pinfs; do
		machine_replace
		step "$label-restore-1" archive_run restore
		pinset_cids | cmp - "$scratch/pinset"
	done
	jq -e 'all(.facts.older | length == 0)' "$mount/health/problems.json"
	compare_builds "restore $folders renamed folders" restore 1
	for round in {1..5}; do
		for label in before pinfs; do
			step "$label-again-$round" archive_run restore
		done
	done
	compare_builds "repeat that restore" again 5
}

# The import is the costliest loss. It is young, and less than half of all, so each snapshot of two months is compared.
row_losses() {
	local per_folder bytes
	per_folder=$(scaled "100000 / $folders") RANDOM=1
	column_begin "a year of snapshots" "$((folders * per_folder)) files"
	year_make
	restart warm
	edit_some
	rewrite phone 30
	daily_runs "daily run, weekly rewrite" weekly 0
	edit_some
	rewrite import 70
	daily_runs "daily run, mass loss" loss 1
	restores_of_renamed
}
