#!/usr/bin/env bash
# Refuses text that does not belong into the project: paths of development machines, hosts of package
# registries, and notes about unfinished work. The bracketed letters keep this file from matching itself.
set -euo pipefail
. tests/lib/files.sh

bad=0
mapfile -t files < <(project_files '*' | grep -vE '^tests/(vectors|fuzz/corpus|stores)/|go\.sum$')

# refuse REASON GREP-OPTIONS...: prints every matching line outside of recorded bytes.
refuse() {
	local reason=$1
	shift
	if printf '%s\0' "${files[@]}" | xargs -0 grep -nIH "$@"; then
		echo "^ $reason"
		bad=1
	fi
}

refuse "a path of one machine" -E '(^|[^A-Za-z0-9_.])/([r]oot|[w]ork|[t]mp/w)(/|$)'
case ${HOME:-/} in
/ | /root) ;;
*) refuse "a path below the home of whoever runs this" -F -e "$HOME/" ;;
esac

hosts() {
	{
		go env GOPROXY || true
		npm config get registry || true
	} 2>/dev/null |
		tr -s ',|' '\n' | sed -n 's#^https\{0,1\}://\([^/]*\).*#\1#p' | sort -u
}
for host in $(hosts); do
	refuse "a host of a package registry" -F -e "$host"
done

# Messages get these commands from util/program.h. The usage in daemon/options.c has lines that begin with spaces.
if project_files '*.c' | grep -vE '^(tests|bench)/|^util/program\.c$' |
	xargs grep -nHE '^[^"]*"([^ "][^"]*| [^ "][^"]*)?\b(pinfs (--[a-z]|-o )|pinfs-kubo|man pinfs)'; then
	echo "^ a command that does not exist after ./run: use util/program.h"
	bad=1
fi

refuse "work left for later: do it, or put it in an issue" -E '\b([T]ODO|[F]IXME)\b'
exit "$bad"
