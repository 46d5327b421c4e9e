#!/usr/bin/env bash
# Checks the manual with docs.py: the width of its lines, its links, and the pages that other files name.
set -euo pipefail
. tests/lib/files.sh
need python3

# The journeys of earlier releases name the pages of those releases.
project_files '*' | grep -vE '^tests/(releases|stores|vectors|fuzz/corpus)/' | python3 tests/lint/docs.py
