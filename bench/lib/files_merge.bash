# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/files and the files that it sources
# The rows of bench/files that merge. Two members change one folder at the same time.

# pair_rests NAME: whether both members have all content of the only version of the folder.
pair_rests() {
	local n
	for n in 1 2; do
		[ ! -s "$work/m$n/status/files" ] && [ "$(grep " $1\$" "$work/m$n/status/copies" | cut -d ' ' -f 1)" = 2/2 ] || return
	done
}

# pair_await_rest NAME: asks only once a second, since each question goes to the other member.
pair_await_rest() {
	wait_for 3600 pair_rests_later "$1"
}

pair_rests_later() {
	sleep 1
	pair_rests "$1"
}

# pair_folder FILES: stores a folder of so many files, whose name is that number.
pair_folder() {
	mkdir "$work/m1/files/$1"
	(cd "$work/m1/files/$1" && seq "$1" | split -l 1 -a 6 - file-)
	sync "$work/m1/files/$1"
	pair_await_rest "$1"
	sync -f "$work"/disk[12]
}

# pair_changes NAME BYTES: each member adds a file of this size to the folder. Sets $added to the start of their names.
pair_changes() {
	local n
	added=added-$EPOCHREALTIME
	head -c "$2" /dev/urandom >"$work/tmpfs/1"
	head -c "$2" /dev/urandom >"$work/tmpfs/2"
	for n in 1 2; do
		cp "$work/tmpfs/$n" "$work/m$n/files/$1/$added-$n"
	done
}

# pair_stores NAME: both members store the folder at the same time.
pair_stores() {
	sync "$work/m1/files/$1" &
	sync "$work/m2/files/$1"
	wait $!
}

pair_shows_both() {
	local file
	for file in "$work"/m{1,2}/files/"$1/$added"-{1,2}; do
		[ -e "$file" ] || return
	done
}

# pair_merges NAME: prints the seconds until both members show both changes.
pair_merges() {
	timed wait_for 120 pair_shows_both "$1" && pair_await_rest "$1"
}

# pair_read: prints the bytes that both pinfs have read so far, from files, sockets and the kernel.
pair_read() {
	awk '$1 == "rchar:" { n += $2 } END { printf "%.0f\n", n }' "/proc/${pinfs_pids[1]}/io" "/proc/${pinfs_pids[2]}/io"
}

row_merge() {
	local i name before ratio megabytes few many
	local -A times=() medians=()
	few=$(scaled 1000) many=$(scaled "$folder_files")
	pair_folder "$few"
	pair_folder "$many"
	for ((i = 0; i < 3 * rounds; i++)); do
		for name in "$few" "$many"; do
			pair_changes "$name" 10
			pair_stores "$name"
			times[$name]+=" $(pair_merges "$name")"
		done
	done
	for name in "$few" "$many"; do
		# shellcheck disable=SC2086 # a list of numbers
		medians[$name]=$(median ${times[$name]})
	done
	ratio=$(calc "${medians[$many]} / ${medians[$few]}")
	table_row "merge one stored change of each of two members in a folder of $many" \
		"$few files: $(short "${medians[$few]}") s" "$(short "${medians[$many]}") s" "$(short "$ratio")x" \
		"≤ 1.5x" "$ratio <= 1.5"

	pair_changes "$many" 20000000
	pair_stores "$many"
	before=$(pair_read)
	pair_merges "$many" >/dev/null
	megabytes=$(calc "($(pair_read) - $before) / 1000000")
	# Each member hashes the change of the other one, and then the merge against one of the two versions.
	table_row "... read by both pinfs, if each change is a file of 20 MB" - "$(short "$megabytes") MB" - "< 85 MB" \
		"$megabytes < 85"
}

row_merge_online() {
	local i most few seconds=()
	few=$(scaled 1000)
	pair_folder "$few"
	for ((i = 0; i < 3 * rounds; i++)); do
		pair_changes "$few" 10
		seconds+=("$(pair_merges "$few")")
	done
	most=$(printf '%s\n' "${seconds[@]}" | sort -g | tail -n 1)
	table_row "two members each add a file, without \`sync\`: the longest time until both show both" - \
		"$(short "$most") s" - "≤ 10 s" "$most <= 10"
}
