#!/usr/bin/env bash
# Checks the manual with docs.py: the width of its lines, its links, and the pages that other files name.
# kinds.py checks the section that is generated from the tables of problems.
set -euo pipefail
. tests/lib/files.sh
need python3

bad=0
tests/lint/kinds.py || bad=1
project_files '*' | grep -vE '^tests/(stores|vectors|fuzz/corpus)/' | python3 tests/lint/docs.py || bad=1
exit "$bad"
