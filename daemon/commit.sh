#!/bin/sh
# commit.sh SOURCES OUTPUT DEPFILE: writes the C file that defines build_commit (daemon/commit.h).
# DEPFILE names the files of git that change with the commit. ninja then runs this script again only
# after such a change, and ./run stays silent while the build is up to date.
set -eu
sources=$1 output=$2 depfile=$3

# git archive puts the commit here (.gitattributes), so that a release tarball has it too.
# shellcheck disable=SC2016 # no variable is meant
commit='$Format:%H$'
watched=

# Without .git, git would report the repository of a folder above the sources.
if [ -e "$sources/.git" ] && head=$(git -C "$sources" rev-parse HEAD 2>/dev/null); then
	commit=$head
	for name in HEAD logs/HEAD $(git -C "$sources" symbolic-ref -q HEAD); do
		path=$(git -C "$sources" rev-parse --path-format=absolute --git-path "$name")
		[ ! -e "$path" ] || watched="$watched $(printf '%s' "$path" | sed 's/[ #]/\\&/g; s/\$/$$/g')"
	done
fi
case $commit in
*[!0-9a-f]*) commit=unknown ;;
esac

printf '#include "daemon/commit.h"\n\nconst char build_commit[] = "%.12s";\n' "$commit" >"$output"
printf '%s:%s\n' "$output" "$watched" >"$depfile"
