#!/usr/bin/env bash
# shellcheck disable=SC2016 # the program is of awk
# call_order.sh LIBRARY [PREFIX]: checks that the object files of a static library, or those whose names begin with
# PREFIX, can be put into an order in which each file uses only symbols of earlier ones. It prints that order, or else
# the files of a cycle. A callback that a later file passes down is no such use.
set -euo pipefail
. tests/lib/files.sh
need nm

# nm prints a line "FILE:" or "LIBRARY[FILE]:" before the symbols of each file. tsort gets pairs "PROVIDER USER".
uses=$(nm --extern-only --portability "$1" | awk -v prefix="${2:-}" '
	/:$/ {
		file = $0
		sub(/\.o\]?:$/, "", file)
		sub(/.*(\/|\[)/, "", file)
		next
	}
	substr(file, 1, length(prefix)) != prefix { next }
	$2 == "U" { user[++n] = file; symbol[n] = $1 }
	$2 ~ /^[BDRT]$/ { provider[$1] = file }
	END {
		for (i = 1; i <= n; i++)
			if (symbol[i] in provider)
				print provider[symbol[i]], user[i]
	}')
if [ -z "$uses" ]; then
	echo "$1 has no files ${2:-}* that use each other: correct the arguments in tests/lint/meson.build"
	exit 1
fi
tsort <<<"$uses"
