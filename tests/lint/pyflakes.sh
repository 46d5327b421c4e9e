#!/usr/bin/env bash
# Checks all Python with pyflakes.
set -euo pipefail
. tests/lib/files.sh
need pyflakes3

project_files '*.py' | xargs -r -d '\n' pyflakes3
