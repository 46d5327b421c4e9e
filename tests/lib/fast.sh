# shellcheck shell=bash
# Sourced by test and tests/package: the build "fast", the Debian package, the tarball and the clone all compile with the
# same commands, so that ccache compiles each file only once.

# fast_package_environment: exports the variables for packages/build-deb. -g1 has only what stack traces need.
fast_package_environment() {
	export CC="ccache gcc" DEB_CFLAGS_APPEND=-g1
}

# fast_environment: exports the flags that debian/rules then gives to meson, whose buildtype must be plain.
fast_environment() {
	fast_package_environment
	export CFLAGS='-O2 -g1' # for other systems
	! command -v dpkg-buildflags >/dev/null || eval "$(DEB_BUILD_MAINT_OPTIONS=hardening=+all dpkg-buildflags --export=sh)"
}
