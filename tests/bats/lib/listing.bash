# shellcheck shell=bash
# Compares files/ with a listing that was recorded together with a data folder in tests/stores.

# listing PATH...: prints the paths, their modes, and the times and hashes of files.
listing() {
	local path
	find "$@" | LC_ALL=C sort | while IFS= read -r path; do
		if [ -L "$path" ]; then
			echo "$path -> $(readlink "$path")"
		elif [ -d "$path" ]; then
			stat -c '%n %a' "$path"
		else
			echo "$(stat -c '%n %a %Y' "$path") $(sha256sum <"$path")"
		fi
	done
}

# shows_files FILE [MOUNT]: whether files/, and the earlier versions that the listing in FILE has, are as it says.
shows_files() {
	local -a versions
	mapfile -t versions < <(grep -o '^[^/]*~versions/[^/]*/' "$1" | sort -u)
	diff "$1" <(cd "${2:-$M}/files" && listing -- * "${versions[@]}")
}
