#!/usr/bin/env bash
# Brings the real peers for the tests into tests/peers/bin: Kubo as ./run does, and ipfs-cluster-service in the version
# of go.mod, if Go is installed, and the earlier releases of pinfs that journeys need, if the git history has them.
# Does nothing if they are up to date.
#
#   tests/peers/build.sh [kubo|go|releases]
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
mkdir -p bin

# These settings shorten the build. The Go code stays optimised, because the benchmarks compare with it; the C code is
# zstd, which the default settings do not use.
go_build() {
	GOGC=400 CGO_CFLAGS=-O0 go build -mod=mod -gcflags=all=-dwarf=false -ldflags='-s -w' "$@"
}

# build PROGRAM PACKAGE
build() {
	if [ -x "bin/$1" ] && [ ! go.mod -nt "bin/$1" ]; then
		return 0
	fi
	echo "building $1"
	go_build -o "$PWD/.new" "$2"
	mv .new "bin/$1"
}

kubo() {
	[ bin/ipfs -nt ../../packages/kubo.sha512 ] && return
	rm -f bin/ipfs
	../../packages/pinfs-kubo install "$PWD/bin/ipfs"
	touch bin/ipfs
}

go_peers() {
	# Changes often and builds quickly, so it is always built.
	(cd ../linear && go_build -o ../peers/bin/linear .)
	build ipfs-cluster-service github.com/ipfs-cluster/ipfs-cluster/cmd/ipfs-cluster-service
	build ipfs-cluster-ctl github.com/ipfs-cluster/ipfs-cluster/cmd/ipfs-cluster-ctl
}

# compile_release COMMIT FILE: stores pinfs of that commit in FILE.
compile_release() (
	local source
	echo "building pinfs $1"
	source=$(mktemp -d)
	trap 'rm -rf "$source"' EXIT
	git -C ../.. archive "$1" | tar -x -C "$source"
	# Without ccache, which would only slow down the one build of each release.
	CC=gcc meson setup -Doptimization=0 -Ddebug=false -Dtests=disabled "$source/build" "$source"
	ninja -C "$source/build" daemon/pinfs
	install -D "$source/build/daemon/pinfs" "$2.$$"
	mv "$2.$$" "$2"
)

# The cache lets other clones reuse a build. A program that no longer starts has lost its libraries in an upgrade.
releases() {
	local commit kept
	for commit in 8444df97 87ba3579 "$(<latest-release)"; do
		kept=${XDG_CACHE_HOME:-$HOME/.cache}/pinfs/releases/pinfs-$commit
		if ! "$kept" --version >/dev/null 2>&1; then
			git cat-file -e "$commit^{commit}" 2>/dev/null || {
				echo "skipped: the git history lacks the release $commit"
				continue
			}
			compile_release "$commit" "$kept"
		fi
		cmp -s "$kept" "bin/pinfs-$commit" || install "$kept" bin/
	done
}

case ${1:-} in
kubo) kubo ;;
go) go_peers ;;
releases) releases ;;
'')
	kubo
	! command -v go >/dev/null || go_peers
	releases
	;;
esac
