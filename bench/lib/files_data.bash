# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/files and the files that it sources
# The data of bench/files. It is random, and is in memory, so that reading it costs all systems little and the same.
# Each set is made once for each size, and serves all rounds, since each turn has new disks.

# These are the sizes at scale 1.
small_files=5000
tree_files=20000
folder_files=100000
large_megabytes=500
second_files=1000
second_megabytes=100

# scaled NUMBER [FACTOR]: prints the number at the size of the turn, or times FACTOR. The result is at least 1.
scaled() {
	awk "BEGIN { number = $1 * ${2:-$size}; printf \"%.0f\", number < 1 ? 1 : number }"
}

# size_times SIZE FACTOR: prints the product in one form, by which results and data are found.
size_times() {
	awk "BEGIN { printf \"%g\", $1 * $2 }"
}

# data_need NAME...: makes these sets in $data, unless they exist.
data_need() {
	local name
	for name; do
		[ ! -e "$data/$name" ] || continue
		rm -rf "$data/unfinished"
		"make_${name//-/_}" "$data/unfinished"
		mv "$data/unfinished" "$data/$name"
	done
}

# make_files FOLDER FILES BYTES [PER-SUBFOLDER]: makes files of BYTES to ten times as many. Their time is an hour ago,
# because git reads all files that are not older than its index.
make_files() {
	python3 - "$@" <<-'END'
		import os, random, sys, time
		top, files, least = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
		random.seed(1)
		modified = int(time.time()) - 3600
		for number in range(files):
		    folder = f"{top}/{number // int(sys.argv[4])}" if len(sys.argv) > 4 else top
		    os.makedirs(folder, exist_ok=True)
		    path = f"{folder}/file-{number}"
		    with open(path, "wb") as file:
		        file.write(os.urandom(random.randint(least, 10 * least)))
		    os.utime(path, (modified, modified))
	END
}

# make_file FILE MEGABYTES
make_file() {
	head -c "$(scaled "$2 * 1000000")" /dev/urandom >"$1"
}

make_small() {
	make_files "$1" "$(scaled $small_files)" 1000 100
}

make_flat() {
	make_files "$1" "$(scaled $small_files)" 100
}

make_folder() {
	make_files "$1" "$(scaled $folder_files)" 4
}

make_tree() {
	make_files "$1" "$(scaled $tree_files)" 100 100
}

# make_repository FOLDER: Git compares only sizes and times, since a copy has other inode numbers than the index.
make_repository() {
	make_tree "$1"
	git init -q "$1"
	git -C "$1" config core.checkStat minimal
	git -C "$1" config gc.auto 0
	git -C "$1" add .
	git -C "$1" -c user.name=bench -c user.email=bench@example.invalid commit -qm files
	git -C "$1" repack -adq --window=0
}

make_large() {
	make_file "$1" $large_megabytes
}

# ---- for the second host ----

make_greeting() {
	make_files "$1" 1 100
}

make_new_files() {
	make_files "$1" "$(scaled $second_files)" 1000 100
}

make_changed_files() {
	make_files "$1" "$(scaled "$second_files / 10")" 1000 100
}

make_files_after_change() {
	cp -r "$data/new-files" "$1"
	cp -rT "$data/changed-files" "$1"
}

make_new_file() {
	mkdir "$1"
	make_file "$1/file" $second_megabytes
}

make_replaced_file() {
	make_new_file "$1"
}
