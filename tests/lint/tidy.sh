#!/usr/bin/env bash
# Checks the sources with clang-tidy, as configured in .clang-tidy. The tests and benchmarks in tidy-exempt are
# older than this check; do not add to them.
set -euo pipefail
. tests/lib/files.sh
need clang-tidy

# Removes gcc's own warning options from the compile commands.
findings=$(project_files '*.c' | grep -vxFf tests/lint/tidy-exempt |
	xargs -r -d '\n' -n 8 -P "$(nproc)" clang-tidy -p "$BUILD_ROOT" --quiet \
		--extra-arg=-Wno-unknown-warning-option 2>&1) || {
	grep -vE '^[0-9]+ warnings? generated\.$|Processing file ' <<<"$findings"
	exit 1
}
