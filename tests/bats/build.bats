#!/usr/bin/env bats
# Systems for which a build is refused, because the program would not work there.
load lib/common

setup() {
	D=$BATS_TEST_TMPDIR/build
}

# configure [meson options]: configures a build and stops at the first error, which is in $output.
configure() {
	run timeout $((60 * PINFS_SLOW)) meson setup "$@" "$D" "$project"
	[ "$status" -ne 0 ]
	[ "$status" -ne 124 ]
}

@test "a build with LMDB 1.0 is refused, with the way to migrate" {
	local include
	include=$(pkg-config --variable=includedir lmdb)
	sed 's/^\(#define MDB_VERSION_MAJOR\).*/\1 1/' "${include:-/usr/include}/lmdb.h" >"$BATS_TEST_TMPDIR/lmdb.h"
	grep -qx '#define MDB_VERSION_MAJOR 1' "$BATS_TEST_TMPDIR/lmdb.h"
	printf '%s\n' 'Name: lmdb' 'Description: a later one' 'Version: 1.0.0' 'Libs: -llmdb' \
		"Cflags: -I$BATS_TEST_TMPDIR" >"$BATS_TEST_TMPDIR/lmdb.pc"
	PKG_CONFIG_PATH=$BATS_TEST_TMPDIR configure
	[[ $output == *"pinfs needs LMDB 0.9"*'"Another version of LMDB" in docs/repair.md'* ]]
	grep -q '^#.*Another version of LMDB' "$project/docs/repair.md"
}

@test "only invalid C stops the build of a user, and no warning" {
	meson setup --buildtype=release -Dtests=disabled "$D" "$project"
	run -0 grep -oh -- '-Werror[^ ]*' "$D/build.ninja"
	[ "$(sort -u <<<"$output")" = "$(printf -- '-Werror=%s\n' implicit-function-declaration incompatible-pointer-types int-conversion)" ]
}

@test "a build for 32 bits is refused with the reason" {
	local system
	[ "$(uname -m)" = x86_64 ] || skip "the compiler of this machine builds nothing for 32 bits"
	# The 32-bit headers of glibc are rarely installed; the 64-bit ones lack only this file.
	mkdir -p "$BATS_TEST_TMPDIR/include/gnu"
	: >"$BATS_TEST_TMPDIR/include/gnu/stubs-32.h"
	system="'-isystem', '$BATS_TEST_TMPDIR/include', '-isystem', '/usr/include/$(cc -print-multiarch)'"
	cat >"$BATS_TEST_TMPDIR/cross" <<-END
		[binaries]
		c = ['cc', '-m32', $system]
		[host_machine]
		system = 'linux'
		cpu_family = 'x86'
		cpu = 'i686'
		endian = 'little'
	END
	configure --cross-file "$BATS_TEST_TMPDIR/cross"
	[[ $output == *'size of "void *" : 4'*"build it for a 64-bit processor"* ]]
}
