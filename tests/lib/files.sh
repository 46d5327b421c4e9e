# shellcheck shell=bash
# Sourced by the checks in tests/lint, which run at the root of the project.

# project_files PATHSPEC...: prints the project's files, one per line: those that git tracks or would track;
# without git (in a release tarball), all files outside of build folders.
project_files() {
	if git rev-parse --is-inside-work-tree >/dev/null 2>&1; then
		git ls-files --cached --others --exclude-standard -- "$@" | while IFS= read -r f; do
			[ ! -f "$f" ] || printf '%s\n' "$f"
		done
	else
		local pattern
		for pattern in "$@"; do
			case $pattern in
			*/*) pattern=./$pattern ;;
			*) pattern="./*$pattern" ;;
			esac
			find . \( -path './build*' -o -path ./.git -o -path ./tests/peers/bin \) -prune -o \
				-type f -path "$pattern" -printf '%P\n'
		done
	fi | sort -u
}

# project_scripts: prints every shell script and bats file.
project_scripts() {
	{
		project_files '*.sh' '*.bash' '*.bats'
		# Scripts without a suffix have a shell in their first line.
		project_files '*' | grep -v '\.' |
			xargs -r -d '\n' awk 'FNR == 1 && /^#!.*\/(env )?(ba|da)?sh$/ { print FILENAME } { nextfile }'
		[ ! -f .ci/run ] || echo .ci/run
	} | sort -u
}

# lint_cache CHECK: prints the folder in which that check keeps an empty file for each input that was clean. All clones
# share it. Files that are older than a month are removed.
lint_cache() {
	local folder=${XDG_CACHE_HOME:-$HOME/.cache}/pinfs/lint/$1
	mkdir -p "$folder"
	find "$folder" -mindepth 1 -mtime +30 -empty -delete 2>/dev/null || true # another run may remove them, too
	echo "$folder"
}

# lint_record START ENTRY...: adds these entries to the cache, unless a file of the project has changed since the Unix
# time START. The entries would then stand for other content than the check has read.
lint_record() {
	local latest
	latest=$(project_files '*' | xargs -r -d '\n' stat -c %Z | sort -n | tail -n 1)
	[ "$latest" -ge "$1" ] || touch "${@:2}"
}

# need PROGRAM: ends the check as skipped (status 77 for meson) if PROGRAM is not installed.
need() {
	command -v "$1" >/dev/null || {
		echo "skipped: $1 is not installed"
		exit 77
	}
}
