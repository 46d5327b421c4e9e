#!/usr/bin/env bash
# Checks the sources with clang-tidy, as configured in .clang-tidy. The tests and benchmarks in tidy-exempt are
# older than this check; do not add to them. Skips a file that was clean before with the same key (tidy-keys.py).
set -euo pipefail
. tests/lib/files.sh
need clang-tidy

# Prints what the results of all files depend on.
settings() {
	clang-tidy --version
	project_files '*.clang-tidy' | xargs -r -d '\n' cat "${BASH_SOURCE[0]}"
	find /usr/include -type f -printf '%p %s %T@\n' | sort
}

# check KEY FILE [KEY FILE...]: checks these files, and records their keys if all are clean.
check() {
	local -a keys=() files=()
	while [ $# -gt 0 ]; do
		keys+=("$cache/$1") files+=("$2")
		shift 2
	done
	# Removes gcc's own warning options from the compile commands. Optimisation would turn functions of libc into macros.
	clang-tidy -p "$BUILD_ROOT" --quiet --extra-arg={-Wno-unknown-warning-option,-O0,-U_FORTIFY_SOURCE} "${files[@]}" &&
		lint_record "$start" "${keys[@]}"
}

cache=$(lint_cache tidy)
start=$EPOCHSECONDS
export cache start
export -f check lint_record project_files
keyed=$(project_files '*.c' | grep -vxFf tests/lint/tidy-exempt |
	python3 tests/lint/tidy-keys.py "$BUILD_ROOT" "$(settings | sha256sum)")
findings=$(
	while read -r key file; do
		[ -e "$cache/$key" ] || printf '%s\n' "$key" "$file"
	done <<<"$keyed" | xargs -r -d '\n' -n 16 -P "$(nproc)" bash -c 'check "$@"' _ 2>&1
) || {
	grep -vE '^[0-9]+ warnings? generated\.$|Processing file ' <<<"$findings"
	exit 1
}
