# shellcheck shell=bash
# Helpers for the journeys of archive/. Load common.bash first. MNT is $M unless it is given.

# archive_do COMMAND PATH [MNT]: writes the path to archive/COMMAND, and returns the verdict.
archive_do() {
	# shellcheck disable=SC2016 # the inner shell expands them
	timeout $((60 * PINFS_SLOW)) bash -c 'echo "$1" >"$2"' - "$2" "${3:-$M}/archive/$1" 3>&-
}

# archive_value KEY [MNT]: prints a text or number of archive/result.
archive_value() {
	json_value "$1" "${2:-$M}/archive/result"
}

# archive_is STATE [MNT]: whether the running or last command has this state.
archive_is() {
	[ "$(archive_value state "${2:-$M}")" = "$1" ]
}

# archive_folder [NAME]: creates an empty folder for an archive of this test, and prints its path.
archive_folder() {
	mkdir "$BATS_TEST_TMPDIR/${1:-archive}" && echo "$BATS_TEST_TMPDIR/${1:-archive}"
}

# archive_snapshots FOLDER: prints the paths of its snapshots, with the newest last.
archive_snapshots() {
	find "$1" -maxdepth 1 -name '*.car' | sort
}

# archive_largest_pack FOLDER: prints the path of its largest pack.
archive_largest_pack() {
	find "$1/packs" -name '*.car' -printf '%s %p\n' | sort -n | tail -n 1 | cut -d ' ' -f 2-
}
