#!/usr/bin/env bash
# Refuses the calls that make it easy to take an error of a disk for the end of a folder, or for a missing file.
set -euo pipefail
. tests/lib/files.sh

bad=0

# refuse REASON PATTERN EXEMPT-FILES: prints every matching line of the product's other sources.
refuse() {
	if project_files '*.c' | grep -vE "^(tests/|bench/|util/path\.c$|$3)" | xargs grep -nHE "$2"; then
		echo "^ $1"
		bad=1
	fi
}

# These two files list only /proc and the mount point.
refuse "a listing must tell an error from the end: use path_list" \
	'\b(readdir|scandir|glob|nftw|path_next_entry)\(' 'fs/(caller|session)\.c$'
refuse "a failed lookup does not prove that a file is missing: use path_lacks or path_find" '!path_has\(' '$'
exit "$bad"
