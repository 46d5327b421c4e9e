#!/usr/bin/env bash
# Checks that every shell script and bats file is formatted by shfmt. To format one: shfmt -w FILE.
set -euo pipefail
. tests/lib/files.sh
need shfmt
# Other versions format and parse differently.
shfmt --version | grep -qE '^v?3\.[678]\.' || {
	echo "skipped: only shfmt 3.6 to 3.8 counts"
	exit 77
}

project_scripts | xargs -r -d '\n' shfmt -d
