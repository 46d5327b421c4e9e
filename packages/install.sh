# shellcheck shell=bash
# Installs packages, and never removes one. Sourced by run, test, build-deb and pinfs-kubo.
#
# A list has one package a line. ./run can do without the packages below its line "# Optional".

# packages_listed FILE...: prints the names in the lists, without comments. The file "-" is standard input.
packages_listed() {
	sed -e 's/#.*//' -e 's/[[:space:]]//g' -e '/^$/d' "$@"
}

# packages_system: prints debian, fedora, opensuse, arch, alpine or other. Other systems can have apt as a mere tool.
packages_system() {
	local file=${OS_RELEASE:-/etc/os-release} names name
	[ -e "$file" ] || file=/usr/lib/os-release
	# shellcheck disable=SC1090 # the file of any system
	names=$(unset ID ID_LIKE && . "$file" 2>/dev/null && echo "${ID:-} ${ID_LIKE:-}") || true
	for name in $names; do
		case $name in
		fedora | arch | alpine) echo "$name" && return ;;
		suse | opensuse*) echo opensuse && return ;;
		esac
	done
	if command -v apt-get >/dev/null && command -v dpkg-query >/dev/null; then
		echo debian
	else
		echo other
	fi
}

# packages_command SYSTEM: prints the command that shows what it would install, and asks.
packages_command() {
	case $1 in
	debian) echo apt-get install ;;
	fedora) echo dnf install ;;
	opensuse) echo zypper install ;;
	arch) echo pacman -S --needed ;;
	alpine) echo apk add --interactive ;;
	esac
}

# debian_installed: prints the names that the installed packages have or provide. A package that would replace an
# equally good one counts as installed too.
debian_installed() {
	dpkg-query -W -f '${db:Status-Abbrev} ${Package},${Provides}\n' | sed -n 's/^.i. *//p' | tr , '\n' |
		sed -e 's/([^)]*)//' -e 's/ //g' -e '/^$/d' \
			-e 's/^libcurl-dev$/libcurl4-openssl-dev/' -e 's/^pkg-config$/pkgconf/' -e 's/^emacs-\(gtk\|pgtk\|lucid\)$/emacs-nox/'
}

# packages_missing SYSTEM: prints the packages on standard input that are not installed.
packages_missing() {
	local package
	if [ "$1" = debian ]; then
		grep -vxFf <(debian_installed) || true
		return
	fi
	while read -r package; do
		case $1 in
		fedora | opensuse) rpm -q --whatprovides "$package" ;;
		arch) pacman -T "$package" ;;
		alpine) apk info -e "$package" ;;
		*) false ;;
		esac &>/dev/null </dev/null || echo "$package"
	done
}

# build_lacks: prints the programs, libraries and headers that a build lacks, however they might have been installed.
build_lacks() {
	local name
	for name in cc meson ninja pkg-config fusermount3; do
		command -v "$name" >/dev/null || echo "$name"
	done
	for name in fuse3 gnutls jansson libcurl libmicrohttpd libsodium libuv lmdb; do
		pkg-config --exists "$name" 2>/dev/null || echo "$name"
	done
	for name in unicase.h fts.h linux/magic.h; do
		cc -E - <<<"#include <$name>" &>/dev/null || echo "$name"
	done
}

# packages_advise SYSTEM PACKAGE...: prints the command for a person.
packages_advise() {
	local package line
	line="  $(packages_command "$1")"
	for package in "${@:2}"; do
		[[ $package != *\(* ]] || package=${package@Q}
		line+=" $package"
	done
	echo "$line"
}

# packages_obstacle SYSTEM: prints why this script cannot install packages; nothing if it can.
packages_obstacle() {
	local command
	command=$(packages_command "$1")
	if ! command -v "${command%% *}" >/dev/null; then
		echo "${command%% *} is not in PATH"
	elif [ "$1" != debian ] && [[ ! -t 0 || ! -t 2 ]]; then
		echo "there is no terminal on which ${command%% *} could ask you"
	elif [ "$(id -u)" -ne 0 ] && ! command -v sudo >/dev/null && ! command -v doas >/dev/null; then
		echo "this user is not root, and there is no sudo"
	fi
}

packages_as_root() {
	if [ "$(id -u)" -eq 0 ]; then
		"$@"
	elif command -v sudo >/dev/null; then
		sudo "$@"
	else
		doas "$@"
	fi
}

# packages_run_manager SYSTEM PACKAGE...: installs all of the packages, or none. Only apt does not ask.
packages_run_manager() {
	local -a command
	read -ra command < <(packages_command "$1")
	echo "Installing by ${command[0]}: ${*:2}"
	if [ "$1" = debian ]; then
		command=(env DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=300 -o Acquire::Retries=5)
		# One broken source fails the update, and the others may still have the packages.
		[ -n "${packages_updated:-}" ] || packages_as_root "${command[@]}" update </dev/null || true
		packages_updated=yes
		packages_as_root "${command[@]}" install --no-remove --no-install-recommends "${@:2}" </dev/null
	else
		packages_as_root "${command[@]}" "${@:2}"
	fi
}

# packages_require SYSTEM PACKAGE...: installs these packages, or fails with an explanation.
packages_require() {
	local obstacle
	[ $# -gt 1 ] || return 0
	if [ "$1" = other ]; then
		echo "The package manager of this system is unknown. Install these packages yourself: ${*:2}"
		return 1
	fi
	obstacle=$(packages_obstacle "$1")
	if [ -n "$obstacle" ]; then
		echo "The missing packages were not installed, because $obstacle. As root, run:"
	elif packages_run_manager "$@"; then
		return 0
	elif [ "$1" = debian ]; then
		echo "The missing packages were not installed; the reason is above. This script never lets apt-get remove a package."
		echo "If one is in the way, this command names it, and asks. As root, run:"
	else
		echo "The missing packages were not installed; the reason is above. If one was not found, update the system."
		echo "Then repeat this command, or as root, run:"
	fi
	packages_advise "$@"
	return 1
} >&2

# packages_list_for_run FOLDER SYSTEM: prints the path of the list that ./run uses.
packages_list_for_run() {
	echo "$1/${2/debian/debian-run}"
}

# packages_for_build FOLDER: installs what a build cannot do without, or fails with an explanation. FOLDER has the lists.
packages_for_build() {
	local -a lacking=() missing
	local system
	system=$(packages_system)
	if [ "$system" != debian ]; then
		mapfile -t lacking < <(build_lacks)
		[ ${#lacking[@]} -gt 0 ] || return 0
		echo "Missing programs and libraries: ${lacking[*]}"
	fi
	if [ "$system" = other ]; then
		echo 'Install them with their development files. "From sources" in docs/installing.md has lists for some systems.'
		return 1
	fi
	mapfile -t missing < <(sed '/^# Optional/,$d' "$(packages_list_for_run "$1" "$system")" | packages_listed - |
		packages_missing "$system")
	packages_require "$system" "${missing[@]}" || return
	[ ${#lacking[@]} -eq 0 ] || mapfile -t lacking < <(build_lacks)
	[ ${#lacking[@]} -gt 0 ] || return 0
	echo "The packages of $1/$system are installed, but a build still lacks: ${lacking[*]}"
	echo "Check PATH and PKG_CONFIG_PATH, or install the packages that have these files."
	return 1
} >&2

# packages_optional FOLDER: installs each optional package that can be had, and fails with the command for the others.
packages_optional() {
	local -a missing failed=()
	local system package obstacle
	system=$(packages_system)
	[ "$system" != other ] || return 0
	mapfile -t missing < <(sed -n '/^# Optional/,$p' "$(packages_list_for_run "$1" "$system")" | packages_listed - |
		packages_missing "$system")
	obstacle=$(packages_obstacle "$system")
	for package in "${missing[@]}"; do
		[ -z "$obstacle" ] && packages_run_manager "$system" "$package" || failed+=("$package")
	done
	[ ${#failed[@]} -gt 0 ] || return 0
	echo "pinfs is built without some optional packages${obstacle:+, because $obstacle}. To add them, run as root:"
	packages_advise "$system" "${failed[@]}"
	return 1
} >&2

# packages_install LIST...: installs all packages of these lists for Debian, or fails with an explanation. Other systems get
# what a build needs, except that the names in debian-kubo are valid for all of them.
packages_install() {
	local -a missing
	local system
	system=$(packages_system)
	if [[ $system != debian && $1 != */debian-kubo ]]; then
		packages_for_build "${1%/*}"
		return
	fi
	mapfile -t missing < <(packages_listed "$@" | packages_missing "$system")
	packages_require "$system" "${missing[@]}"
}
