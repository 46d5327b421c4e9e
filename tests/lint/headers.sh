#!/usr/bin/env bash
# Checks that every header compiles by itself. Headers that are included first in their own C file are covered
# by the build.
set -euo pipefail
. tests/lib/files.sh
need pkg-config

cc=${CC:-cc}
read -ra flags < <(pkg-config --cflags fuse3 lmdb jansson libcurl libsodium libuv)
flags+=(-std=gnu17 -D_GNU_SOURCE -DPINFS_VERSION='"0"' -Wall -Wextra -Wno-unused-parameter -I.)
flags+=(-DCMOCKA_DISABLE_DEPRECATION_WARNINGS)      # as in tests/meson.build
[ "${PINFS_WERROR:-}" != true ] || flags+=(-Werror) # ./test sets that variable.

# shown HEADER: whether the build covers it.
shown() {
	[ -f "${1%.h}.c" ] && [ "$(grep -m 1 '^#include' "${1%.h}.c")" = "#include \"$1\"" ]
}

bad=0
while IFS= read -r header; do
	! shown "$header" || continue
	if ! pkg-config --exists raft && [[ $header = *raft/* || $header = tests/sim/rsim* ]]; then
		continue
	fi
	if ! errors=$({
		[[ $header != tests/* ]] || echo '#include "tests/lib/unit.h"' # Test files include cmocka before our headers.
		printf '#include "%s"\n' "$header"
	} | "$cc" "${flags[@]}" -fsyntax-only -x c - 2>&1); then
		printf '%s does not compile alone:\n%s\n' "$header" "$errors"
		bad=1
	fi
done < <(project_files '*.h')
exit "$bad"
