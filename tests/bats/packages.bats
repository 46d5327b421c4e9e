#!/usr/bin/env bats
# "Packages that ./run installs" in docs/installing.md. apt is real, but only simulates, with a small archive and a list of
# installed packages of its own. The other package managers, sudo and the tools of the build are stand-ins.
# shellcheck disable=SC2016 # the stand-ins expand their own variables
load lib/common

systems=(fedora opensuse arch alpine)
declare -gA asking=([fedora]="dnf install" [opensuse]="zypper install" [arch]="pacman -S --needed" [alpine]="apk add --interactive")

# stand_in PATH SCRIPT
stand_in() {
	printf '#!/bin/bash\n%s\n' "$2" >"$1"
	chmod +x "$1"
}

setup() {
	local program
	export S=$BATS_TEST_TMPDIR OS_RELEASE=$BATS_TEST_TMPDIR/os-release
	mkdir "$S"/{bin,tools,source}
	cp -R "$project"/{run,packages} "$S/source"
	for program in bash cat cp dirname env grep mkdir rm sed tr; do
		ln -s "$(type -P "$program")" "$S/bin/$program"
	done
	stand_in "$S/bin/id" 'echo 1000'
	stand_in "$S/bin/sudo" 'AS_ROOT=yes exec "$@"'
	for program in cc ninja pkg-config fusermount3; do
		stand_in "$S/tools/$program" :
	done
	stand_in "$S/tools/meson" 'mkdir "${@: -2:1}" && echo "the build begins"'
	stand_in "$S/source/packages/pinfs-kubo" :
	touch "$S"/{calls,installed,unknown}
}

# listed LIST required|optional: prints these packages.
listed() {
	local part='/^# Optional/,$d'
	[ "$2" = required ] || part='1,/^# Optional/d'
	sed -e "$part" -e '/^#/d' -e '/^$/d' "$project/packages/$1"
}

# unattended COMMAND...: runs the command with the stand-ins, and without a terminal.
unattended() {
	run env PATH="$S/bin" "$@" </dev/null
}

# answering ANSWER...: runs ./run --setup at a terminal, at which these lines are typed.
answering() {
	run timeout $((30 * PINFS_SLOW)) script -qec "PATH='$S/bin' '$S/source/run' --setup" /dev/null < <(printf '%s\n' "$@") 3>&-
	output=${output//$'\r'/}
}

# fresh_system ID [ID_LIKE]: a system without the tools of the build. Its package managers know all packages except those in
# $S/unknown, ask on the terminal, and note each installation in $S/calls. The package meson brings all tools.
fresh_system() {
	local program
	printf 'ID=%s\nID_LIKE="%s"\n' "$1" "${2:-}" >"$OS_RELEASE"
	rm -rf "$S"/bin/{cc,meson,ninja,pkg-config,fusermount3} "$S/source/build-release"
	: >"$S/calls"
	: >"$S/installed"
	for program in rpm dnf zypper pacman apk; do
		stand_in "$S/bin/$program" 'case "${0##*/} $*" in
			"rpm -q --whatprovides "* | "pacman -T "* | "apk info -e "*) exec grep -qxF "${@: -1}" "$S/installed" ;;
			esac
			echo "${0##*/} $*" >>"$S/calls"
			[ -n "$AS_ROOT" ] && [ -t 0 ] && ! printf "%s\n" "$@" | grep -xFf "$S/unknown" || exit 1
			read -r answer && [ "$answer" = y ] || exit 1
			printf "%s\n" "$@" >>"$S/installed"
			[[ " $* " != *" meson "* ]] || cp "$S"/tools/* "$S/bin"'
	done
}

@test "on Fedora, openSUSE, Arch and Alpine, ./run lets the package manager ask, and installs only what is missing" {
	local system
	for system in "${systems[@]}"; do
		fresh_system "$system"
		printf '%s\n' fuse3 jq >"$S/installed"
		answering y y y y
		[ "$status" -eq 0 ]
		[[ $output == *"the build begins"* ]]
		diff "$S/calls" <({
			listed "$system" required | grep -vx fuse3 | paste -sd ' '
			listed "$system" optional | grep -vx jq
		} | sed "s/^/${asking[$system]} /")
	done
}

@test "os-release chooses the package manager, also on a derived system that has apt as a tool" {
	local line id system like
	stand_in "$S/bin/apt-get" 'exit 1'
	stand_in "$S/bin/dpkg-query" :
	for line in "rocky fedora rhel centos fedora" "opensuse-tumbleweed opensuse opensuse suse" "sles opensuse suse" \
		"manjaro arch arch" "postmarketos alpine alpine"; do
		read -r id system like <<<"$line"
		fresh_system "$id" "$like"
		answering n
		[[ $(<"$S/calls") == "${asking[$system]} "* ]]
	done
}

@test "after the answer no, ./run does not ask again, and builds nothing" {
	fresh_system fedora
	answering n y y y y y
	[ "$status" -eq 1 ]
	[[ $output == *"were not installed"*"  dnf install curl "* ]]
	[ "$(wc -l <"$S/calls")" -eq 1 ]
	[ ! -e "$S/source/build-release" ]
}

@test "without a terminal, ./run installs nothing, and prints a command that works" {
	local system command
	for system in "${systems[@]}"; do
		fresh_system "$system"
		unattended "$S/source/run" --setup
		[ "$status" -eq 1 ]
		[[ $output == "Missing programs and libraries: cc meson ninja pkg-config "*" libuv lmdb "*"there is no terminal"* ]]
		[ ! -s "$S/calls" ]
		command=${lines[-1]}
		echo y | script -qec "PATH='$S/bin' sudo $command" /dev/null 3>&-
		[ "$(<"$S/calls")" = "${asking[$system]} $(listed "$system" required | paste -sd ' ')" ]
		unattended "$S/source/run" --setup
		[ "$status" -eq 0 ]
		[[ $output == *"without some optional packages"*"the build begins"* ]]
		grep -F "\`${asking[$system]% --interactive} \$(grep -v '^#' packages/$system)\`" "$project/docs/installing.md"
	done
}

@test "an optional package that cannot be had is named, does not stop the build, and is not tried again" {
	fresh_system arch
	echo raft >"$S/unknown"
	answering y y y
	[ "$status" -eq 0 ]
	[[ $output == *"without some optional packages"*$'\n'"  pacman -S --needed raft"$'\n'*"the build begins"* ]]
	grep -x scdoc "$S/installed"
	: >"$S/calls"
	answering y
	[ "$status" -eq 0 ]
	[ ! -s "$S/calls" ]
}

@test "./run uses doas where there is no sudo, and prints the command where there is neither" {
	fresh_system alpine
	mv "$S/bin/sudo" "$S/doas"
	answering y
	[ "$status" -eq 1 ]
	[[ $output == *"there is no sudo. As root, run:"$'\n'"  apk add "* ]]
	mv "$S/doas" "$S/bin"
	answering y y y y
	[ "$status" -eq 0 ]
}

@test "./run says what a build still lacks when all packages are installed, and on an unknown system" {
	fresh_system fedora
	listed fedora required >"$S/installed"
	answering y
	[ "$status" -eq 1 ]
	[[ $output == *"a build still lacks: cc meson "* ]]
	fresh_system gentoo
	answering y
	[ "$status" -eq 1 ]
	[[ $output == *"Missing programs and libraries: cc meson "*"Install them with their development files"* ]]
	cp "$S"/tools/* "$S/bin"
	answering y
	[ "$status" -eq 0 ]
	[ ! -s "$S/calls" ]
}

@test "curl is installed for the download of Kubo also where the build lacks nothing" {
	fresh_system arch
	cp "$S"/tools/* "$S/bin"
	echo ca-certificates >"$S/installed"
	stand_in "$S/source/packages/pinfs-kubo" '. "${0%/*}/install.sh" && packages_install "${0%/*}/debian-kubo"'
	answering n n n y
	[ "$status" -eq 0 ]
	[ "$(tail -n 1 "$S/calls")" = "pacman -S --needed curl" ]
}

# package NAME [FIELD...]: prints its description for apt and dpkg.
package() {
	printf '%s\n' "Package: $1" "Version: 1" "Architecture: all" "Maintainer: nobody" "Description: a package" "${@:2}" ""
}

# has NAME [FIELD...]: marks a package as installed.
has() {
	package "$@" "Status: install ok installed" >>"$S/dpkg/status"
}

# debian_system: a system whose archive has the packages of ./run and ./test except libraft-dev. None is installed.
debian_system() {
	local name
	type -P apt-get dpkg-query >/dev/null || skip "this system has no apt"
	echo ID=debian >"$OS_RELEASE"
	cp "$S"/tools/* "$S/bin"
	mkdir -p "$S"/{archive,dpkg/updates,apt/{etc/apt/{apt.conf,preferences,sources.list}.d,var/{lib/apt/lists,cache/apt/archives}/partial}}
	for name in $(listed debian-run required) jq libsystemd-dev scdoc $(listed debian-test required); do
		package "$name" "Filename: $name.deb" "Size: 1"
	done >"$S/archive/Packages"
	: >"$S/dpkg/status"
	echo "deb [trusted=yes] file:$S/archive ./" >"$S/apt/etc/apt/sources.list"
	export APT_CONFIG=$S/apt.conf DPKG_ADMINDIR=$S/dpkg
	echo "Dir \"$S/apt\"; Dir::State::status \"$S/dpkg/status\"; APT::Sandbox::User \"$(id -un)\";" >"$APT_CONFIG"
	ln -s "$(type -P dpkg-query)" "$S/bin"
	stand_in "$S/bin/apt-get" '[ -n "$AS_ROOT" ] || exit 1
		[[ " $* " == *" update "* ]] || set -- --simulate "$@"
		PATH=/usr/bin:/bin LC_ALL=C exec apt-get "$@"'
}

@test "with apt, ./run installs without a question or a terminal, and builds without a libraft that cannot be had" {
	debian_system
	unattended "$S/source/run" --setup
	[ "$status" -eq 0 ]
	diff <(sed -n 's/^Inst \([^ ]*\) .*/\1/p' <<<"$output" | sort) \
		<({ listed debian-run required && listed debian-run optional; } | grep -vx libraft-dev | sort)
	[[ $output == *"  apt-get install libraft-dev"$'\n'*"the build begins"* ]]
}

@test "any flavour of libcurl will do, and so will other packages that take the place of a listed one" {
	debian_system
	has libcurl4-gnutls-dev "Provides: libcurl-dev, libcurl4-dev" "Conflicts: libcurl4-openssl-dev"
	has pkg-config "Conflicts: pkgconf"
	has other-meson "Provides: meson (= 1)" "Conflicts: meson"
	unattended "$S/source/run" --setup
	[ "$status" -eq 0 ]
	[[ $output == *"Inst fuse3 "*"the build begins"* ]]
	fails grep -E '^(Remv|Inst (libcurl|pkgconf|meson))' <<<"$output"
}

@test "./run and ./test never remove a package, and print the command with which the user can decide" {
	local script
	debian_system
	has fuse "Conflicts: fuse3"
	mkdir "$S/source/tests"
	cp "$project/test" "$S/source"
	cp -R "$project/tests/lib" "$S/source/tests"
	sed -i '/^libraft-dev$/d' "$S/source/packages/debian-run"
	for script in run test; do
		run env PATH="$S/bin:$PATH" timeout $((30 * PINFS_SLOW)) "$S/source/$script" </dev/null 3>&-
		[ "$status" -eq 1 ]
		[[ $output == *"remove is disabled"*"never lets apt-get remove a package"*"  apt-get install "*" fuse3 "* ]]
		fails grep -E '^(Remv|Inst) |the build begins' <<<"$output"
	done
}
