#!/usr/bin/env bash
# Checks every shell script and bats file with shellcheck. With BUILD_ROOT, skips files that were clean, in any
# clone, and have not changed since, nor any file that others source.
set -euo pipefail
. tests/lib/files.sh
need shellcheck

# unseen FOLDER: reads names, and prints the entry of the cache and the name of each file that was not clean before.
unseen() {
	local common sum file
	common=$({
		shellcheck --version
		project_files '*.shellcheckrc' | xargs -r -d '\n' cat
		project_files '*.sh' '*.bash' | xargs -r -d '\n' cat
	} | sha256sum | cut -c 1-64)
	mkdir -p "$1/$common"
	xargs -r -d '\n' sha256sum | while read -r sum file; do
		[ -e "$1/$common/$sum" ] || printf '%s\n' "$1/$common/$sum" "$file"
	done
}

# check ENTRY FILE [ENTRY FILE...]: checks these files, and records their entries if all are clean.
check() {
	local -a entries=() files=()
	while [ $# -gt 0 ]; do
		entries+=("$1") files+=("$2")
		shift 2
	done
	shellcheck -x "${files[@]}" && lint_record "$start" "${entries[@]}"
}

if [ -z "${BUILD_ROOT:-}" ]; then
	project_scripts | xargs -r -d '\n' -n 8 -P 2 shellcheck -x
	exit
fi
export start=$EPOCHSECONDS
export -f check lint_record project_files
project_scripts | unseen "$(lint_cache shellcheck)" |
	xargs -r -d '\n' -n 16 -P 2 bash -c 'check "$@"' _
