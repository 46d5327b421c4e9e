#!/usr/bin/env bash
# Builds pinfs with Debian's musl in build-musl/, as ./test --release does. The other libraries are those of this machine,
# which need glibc, so the program is linked, and not run.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

build=$PWD/build-musl
machine=$(cc -print-multiarch)
compiler=${machine%-gnu}-musl-gcc
if ! command -v "$compiler" >/dev/null; then
	echo "$compiler is not installed. Run: sudo apt install musl-dev" >&2
	exit 1
fi

# link_except_glibc FOLDER PATH...: links the paths in that folder, except for those of glibc.
link_except_glibc() {
	mkdir -p "$1"
	printf '%s\n' "${@:2}" | grep -vxFf <(dpkg -L libc6-dev) | xargs -d '\n' ln -sf -t "$1"
}

rm -rf "$build"
link_except_glibc "$build/others/include" /usr/include/* "/usr/include/$machine"/*
link_except_glibc "$build/others/lib" "/usr/lib/$machine"/*.so
! command -v ccache >/dev/null || compiler="ccache $compiler"
export PKG_CONFIG_SYSTEM_INCLUDE_PATH=/usr/include:/usr/include/$machine # pkg-config omits these folders of glibc.
CC=$compiler CFLAGS="-idirafter $build/others/include" LDFLAGS="-L$build/others/lib -Wl,--allow-shlib-undefined" \
	meson setup -Doptimization=0 -Ddebug=false -Dtests=disabled "$build"
ninja -C "$build" daemon/pinfs

# musl 1.2.3 still declares this function in string.h, and later versions do not.
if nm -u "$build/daemon/pinfs" | grep -w basename; then
	echo "basename of musl may change its argument, and needs libgen.h: use path_name" >&2
	exit 1
fi
if ! readelf -lW "$build/daemon/pinfs" | grep -E 'GNU_STACK.* 0x0*800000 '; then
	echo "The program does not ask for stacks of 8 MiB, so musl gives its threads only 128 KiB" >&2
	exit 1
fi
