#!/usr/bin/env bash
# Checks every shell script and bats file with shellcheck. With BUILD_ROOT, skips files that were clean, in any
# clone, and have not changed since, nor any file that others source.
set -euo pipefail
. tests/lib/files.sh
need shellcheck

# unseen FOLDER: reads names, and prints those whose current text was not clean before.
unseen() {
	local common sum file
	common=$({
		shellcheck --version
		project_files '*.shellcheckrc' | xargs -r -d '\n' cat
		project_files '*.sh' '*.bash' | xargs -r -d '\n' cat
	} | sha256sum | cut -c 1-64)
	mkdir -p "$1/$common"
	xargs -r -d '\n' sha256sum | while read -r sum file; do
		[ -e "$1/$common/$sum" ] || printf '%s %s\n' "$1/$common/$sum" "$file"
	done
}

if [ -z "${BUILD_ROOT:-}" ]; then
	project_scripts | xargs -r -d '\n' -n 8 -P 2 shellcheck -x
	exit
fi
export start=$EPOCHSECONDS
export -f lint_record project_files
# shellcheck disable=SC2016 # it is expanded there
project_scripts | unseen "$(lint_cache shellcheck)" |
	xargs -r -d '\n' -n 1 -P 2 bash -c 'shellcheck -x "${1#* }" && lint_record "$start" "${1%% *}"' _
