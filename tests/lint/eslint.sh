#!/usr/bin/env bash
# Checks all JavaScript with ESLint, as configured in .eslintrc.json.
set -euo pipefail
. tests/lib/files.sh
need eslint

export NODE_PATH=/usr/share/nodejs # Debian's modules, which a Node.js from elsewhere does not find
project_files '*.js' '*.mjs' | xargs -r -d '\n' eslint --format unix --max-warnings 0
