#!/usr/bin/env bash
# Runs one bats file in mount, network and process namespaces of its own: loopback only, no mount is
# seen outside, and no process outlives it. TAP on standard output.
#
#   PINFS=path/to/pinfs [JOURNEY_AS=user|root] [JOURNEY_WITHOUT=tag] [BATS_DEADLINE=seconds] \
#       [JOURNEY_KUBO=path/to/ipfs] [JOURNEY_DISKS=btrfs] tests/bats/run-file.sh FILE [bats options]
#
# The tests run as an ordinary user with a home folder of its own; those with the tag "root" follow as
# root, in new namespaces. JOURNEY_AS=user runs the first alone, JOURNEY_AS=root runs all as root.
# JOURNEY_WITHOUT leaves out the tests with that tag. JOURNEY_KUBO takes the place of tests/peers/bin/ipfs.
# JOURNEY_QUICK_JQ=yes prefers the jq of tests/peers/build.sh to that of the system.
# JOURNEY_DISKS=btrfs keeps all files of the tests, and their small disks, on btrfs. It needs root.
# If the caller is not root, there is only one user ID, and all tests run as root of a user namespace.
set -euo pipefail

here=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
deadline=${BATS_DEADLINE:-240}

# part NAME FILE [bats options]: runs the tests of one part in new namespaces.
part() {
	local -a namespaces=(--mount --propagation private --net --pid --fork --kill-child --mount-proc)
	[ "$(id -u)" -eq 0 ] || namespaces+=(--user --map-root-user)
	JOURNEY_ACCOUNTS=$accounts/$1
	mkdir -m 755 "$JOURNEY_ACCOUNTS"
	timeout --kill-after=5 $((deadline + 30)) \
		unshare "${namespaces[@]}" "${BASH_SOURCE[0]}" --inside "$@" || status=$?
}

# tagged KIND FILE: whether a test (KIND test) or the file (KIND file) has the tag "root".
tagged() {
	grep -qE "^# bats $1_tags=(.*,)? *root *(,|\$)" "$2"
}

run_parts() {
	local as=${JOURNEY_AS:-} without=${JOURNEY_WITHOUT:+!$JOURNEY_WITHOUT}
	[ "$(id -u)" -eq 0 ] || as=root
	if [ "$as" = root ]; then
		part root "$@" ${without:+--filter-tags "$without"}
		return
	fi
	tagged file "$1" || part user "$@" --filter-tags "!root${without:+,$without}"
	[ "$as" != user ] || return 0
	! tagged '(file|test)' "$1" || part root "$@" --filter-tags "root${without:+,$without}"
}

# show_project: if the users cannot read the project folder, mounts all its content at another path, and
# changes the paths that the tests and the sanitizers inherit.
show_project() {
	local entry name at=$JOURNEY_ACCOUNTS/project
	project=$(cd "$here/../.." && pwd)
	! as user test -r "$file" -a -x "$PINFS" || return 0
	mkdir "$at"
	shopt -s dotglob
	for entry in "$project"/*; do
		[ ! -d "$entry" ] || mkdir "$at/${entry##*/}"
		[ ! -f "$entry" ] || touch "$at/${entry##*/}"
		mount --rbind "$entry" "$at/${entry##*/}"
	done
	shopt -u dotglob
	file=${file/#"$project"/"$at"} PINFS=${PINFS/#"$project"/"$at"}
	for name in TSAN_OPTIONS LSAN_OPTIONS; do
		[ -z "${!name:-}" ] || export "$name=${!name//"=$project/"/"=$at/"}"
	done
	cd "$at"
	as user test -r "$file" -a -x "$PINFS" || {
		echo "Bail out! an ordinary user cannot read $file or run $PINFS"
		exit 1
	}
}

if [ "${1:-}" != --inside ]; then
	[ -f "${1:-}" ] || {
		sed -n '2,13s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
		exit 2
	}
	status=0
	PINFS=$(realpath "${PINFS:-build/daemon/pinfs}")
	if grep -q '^load lib/raft$' "$1" && "$PINFS" --version | grep -q 'without raft'; then
		echo "1..0 # SKIP pinfs was built without raft"
		exit 0
	fi
	accounts=$(mktemp -d "${TMPDIR:-/tmp}/journey.XXXXXX")
	chmod 755 "$accounts"
	# A failed test can leave files there. Unlike a clone that CI has made, this folder outlasts the run.
	JOURNEY_FAILURES=${XDG_CACHE_HOME:-~/.cache}/pinfs/failures
	# The system's programs come first: the wrapper of a version manager, such as pyenv, makes each start slow.
	# The coreutils remain those of the caller.
	PATH=$(dirname "$(type -P cp)"):/usr/bin:$PATH
	JOURNEY_IMAGES=$accounts
	export PINFS JOURNEY_ACCOUNTS JOURNEY_FAILURES JOURNEY_IMAGES
	# The files of the tests are removed when the namespaces have ended, so that no process writes there.
	as_root=()
	[ "$(id -u)" -eq 0 ] || as_root=(unshare --user --map-root-user)
	trap '"${as_root[@]}" rm -rf --one-file-system "$accounts"' EXIT
	run_parts "$(realpath "$1")" "${@:2}"
	exit "$status"
fi

as=$2 file=$3
shift 3
ip link set lo up
[ -z "${JOURNEY_KUBO:-}" ] || mount --bind "$JOURNEY_KUBO" "$here/../peers/bin/ipfs"
# shellcheck source=tests/lib/disks.sh
. "$here/../lib/disks.sh"
[ "${JOURNEY_DISKS:-}" != btrfs ] || image_mount btrfs "$JOURNEY_ACCOUNTS" 16G
# shellcheck source=tests/bats/lib/accounts.bash
. "$here/lib/accounts.bash"
becoming=()
if accounts_make; then
	show_project
	[ "$as" = root ] || becoming user
fi
if [[ -n ${JOURNEY_QUICK_JQ:-} && -x $here/../peers/bin/jq/bin/jq ]]; then
	PATH=${file%/*/*}/peers/bin/jq/bin:$PATH
fi
# shellcheck source=tests/bats/lib/stacks.bash
. "$here/lib/stacks.bash"
stacks_serve >/dev/null 2>&1 &
status=0
# At the deadline only bats itself is killed, so that the daemons can still be inspected.
TMPDIR=$JOURNEY_ACCOUNTS timeout --foreground --signal=KILL "$deadline" "${becoming[@]}" \
	bats --tap --no-tempdir-cleanup "$@" "$file" || status=$?
if [ "$status" -eq 124 ] || [ "$status" -eq 137 ]; then
	echo "not ok $(basename "$file") was not finished within $deadline s"
	{
		stacks_print
		grep -Hsv 'False leaks are possible' "$JOURNEY_ACCOUNTS"/{,home/user/tmp/}bats-run-*/file/*/reports/* || true
	} | sed 's/^/# /'
fi
exit "$status"
