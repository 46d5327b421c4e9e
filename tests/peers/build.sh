#!/usr/bin/env bash
# Brings the real peers for the tests into tests/peers/bin: Kubo as ./run does, and ipfs-cluster-service in the version
# of go.mod, if Go is installed, and the latest release of pinfs, if the git history has it.
# Does nothing if they are up to date.
#
#   tests/peers/build.sh [kubo|release]
#   tests/peers/build.sh go                     builds the Go programs faster, without inlining; benchmarks build them again
#   tests/peers/build.sh jq                     takes a later jq than 1.6 from conda-forge, if micromamba is installed
#   tests/peers/build.sh kubo-module VERSION    builds that Kubo from its Go module, as bin/ipfs-VERSION
#   tests/peers/build.sh kubo-versions          prints the oldest supported version of Kubo, the downloaded and the newest one
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
mkdir -p bin
cache=${XDG_CACHE_HOME:-$HOME/.cache}/pinfs/releases # It lets other clones reuse a build.

# These settings shorten the build. The C code is zstd, which the default settings do not use.
go_flags=-dwarf=false
go_build() {
	GOGC=400 CGO_CFLAGS=-O0 go build -mod=mod "-gcflags=all=$go_flags" -ldflags='-s -w' "$@"
}

# build PROGRAM PACKAGE
build() {
	if [ -x "bin/$1" ] && [ ! go.mod -nt "bin/$1" ] && cmp -s "bin/$1.flags" <<<"$go_flags"; then
		return 0
	fi
	echo "building $1"
	go_build -o "$PWD/.new" "$2"
	mv .new "bin/$1"
	echo "$go_flags" >"bin/$1.flags"
}

# Each start of jq 1.6 takes six times as long as that of jq 1.8, and journeys start it thousands of times.
quick_jq() {
	[ ! -x bin/jq/bin/jq ] && [ "$(jq --version)" = jq-1.6 ] && command -v micromamba >/dev/null || return 0
	rm -rf bin/jq
	micromamba create -q -y --override-channels -c conda-forge -p "$PWD/bin/jq" 'jq=1.8'
}

# The time of the file counts, and not the version, which is an older one if only conda-forge is reachable.
kubo() {
	[ bin/ipfs -nt ../../packages/kubo.sha512 ] && return
	rm -f bin/ipfs
	../../packages/pinfs-kubo install "$PWD/bin/ipfs"
	touch bin/ipfs
}

kubo_versions() {
	local oldest downloaded newest=0.43.2
	oldest=$(sed -n 's/^#define KUBO_VERSION_OLDEST "\(.*\)"$/\1/p' ../../ipfs/kubo_version.h | grep .)
	downloaded=$(sed -n 's/^[0-9a-f]*  kubo_v\(.*\)_linux-amd64.*/\1/p' ../../packages/kubo.sha512 | grep .)
	printf '%s\n' "$oldest" "$downloaded" "$newest" | sort -uV
}

# compile_kubo VERSION FILE: stores Kubo in FILE. Without the tag, a dependency refuses a Go that is newer than it.
compile_kubo() (
	local module=github.com/ipfs/kubo@v$1 libp2p=github.com/libp2p/go-libp2p source work
	echo "building Kubo $1"
	work=$(mktemp -d)
	trap 'rm -rf "$work"' EXIT
	cd "$work"
	go mod download "$module"
	source=$(go env GOMODCACHE)/$module
	install -m 644 "$source"/go.{mod,sum} .
	# This version uses a fork of go-libp2p 0.49 for a newer QUIC. Not every module proxy has the fork, so the build takes
	# the first release with that QUIC.
	[ "$1" != 0.43.1 ] || go mod edit -dropreplace="$libp2p" -require="$libp2p@v0.50.0"
	cd "$source"
	CGO_ENABLED=0 go_build -modfile="$work/go.mod" -buildvcs=false -tags untested_go_version -o "$2.$$" ./cmd/ipfs
	mv "$2.$$" "$2"
)

# kubo_module VERSION
kubo_module() {
	local cached=$cache/ipfs-$1
	[ "$("$cached" version --number 2>/dev/null)" = "$1" ] || compile_kubo "$1" "$cached"
	cmp -s "$cached" "bin/ipfs-$1" || install "$cached" bin/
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
	# Without ccache, which would only slow down the one build of a release.
	CC=gcc meson setup -Doptimization=0 -Ddebug=false -Dtests=disabled "$source/build" "$source"
	ninja -C "$source/build" daemon/pinfs
	install -D "$source/build/daemon/pinfs" "$2.$$"
	mv "$2.$$" "$2"
)

# A program that no longer starts has lost its libraries in an upgrade.
latest_release() {
	local commit cached
	commit=$(<latest-release)
	cached=$cache/pinfs-$commit
	if ! "$cached" --version >/dev/null 2>&1; then
		git cat-file -e "$commit^{commit}" 2>/dev/null || {
			echo "skipped: the git history lacks the release $commit"
			return 0
		}
		compile_release "$commit" "$cached"
	fi
	cmp -s "$cached" "bin/pinfs-$commit" || install "$cached" bin/
}

case ${1:-} in
kubo) kubo ;;
kubo-module) kubo_module "${2:?kubo-module needs a version, such as 0.42.0}" ;;
kubo-versions) kubo_versions ;;
go) go_flags+=' -l' go_peers ;;
jq) quick_jq ;;
release) latest_release ;;
'')
	kubo
	! command -v go >/dev/null || go_peers
	latest_release
	;;
esac
