# shellcheck shell=bash
# Sourced by run, test and build-deb. $root or the working directory is the root of the project.

# packages_listed FILE...: prints the names in the lists, without comments.
packages_listed() {
	sed -e 's/#.*//' -e 's/[[:space:]]//g' -e '/^$/d' "$@"
}

# packages_missing FILE...: prints the listed packages that are not installed.
packages_missing() {
	local installed
	installed=$(dpkg-query -W -f '${db:Status-Abbrev} ${Package}\n' | sed -n 's/^.i. *//p')
	packages_listed "$@" | grep -vxF -e "$installed" || true
}

# packages_install FILE...: announces and installs missing packages. Without apt, fails if a build would.
packages_install() {
	local -a missing as_root=()
	if ! command -v apt-get >/dev/null; then
		packages_explain "${1%/*}"
		return
	fi
	mapfile -t missing < <(packages_missing "$@")
	[ ${#missing[@]} -gt 0 ] || return 0
	echo "Installing ${#missing[@]} packages by apt-get: ${missing[*]}" >&2
	if [ "$(id -u)" -ne 0 ]; then
		if ! command -v sudo >/dev/null; then
			echo "Not root, and there is no sudo. As root, run:" >&2
			echo "  apt-get install ${missing[*]}" >&2
			return 1
		fi
		as_root=(sudo)
	fi
	local -a apt=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=300
		-o Acquire::Retries=5)
	"${apt[@]}" update >&2
	"${apt[@]}" install --no-install-recommends "${missing[@]}" >&2
}

# programs_missing, libraries_missing: print what a build lacks, by the names of programs and of pkg-config.
programs_missing() {
	local program
	for program in cc meson ninja pkg-config fusermount3; do
		command -v "$program" >/dev/null || echo "$program"
	done
}

libraries_missing() {
	local library
	for library in fuse3 gnutls jansson libcurl libmicrohttpd libsodium libuv lmdb; do
		pkg-config --exists "$library" 2>/dev/null || echo "$library"
	done
	echo '#include <unicase.h>' | cc -E - >/dev/null 2>&1 || echo libunistring
}

# packages_explain FOLDER: prints how to install the packages on systems without apt. FOLDER has their lists.
packages_explain() {
	local -a missing
	local system install
	mapfile -t missing < <(programs_missing && libraries_missing)
	[ ${#missing[@]} -gt 0 ] || return 0
	echo "Missing programs and libraries: ${missing[*]}" >&2
	# shellcheck disable=SC1090,SC1091 # the file of any system
	system=$(. "${OS_RELEASE:-/etc/os-release}" 2>/dev/null && echo " ${ID:-} ${ID_LIKE:-} ")
	case $system in
	*" fedora "*) install="dnf install" system=fedora ;;
	*" alpine "*) install="apk add" system=alpine ;;
	*" arch "*) install="pacman -S --needed" system=arch ;;
	*)
		echo "Install them with their development files; docs/installing.md says where they are listed for some distributions." >&2
		return 1
		;;
	esac
	echo "As root, run:" >&2
	echo "  $install $(packages_listed "$1/$system" | paste -sd ' ')" >&2
	return 1
}
