# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with who sources it and the files beside this one
# Sourced by the benchmarks: builds the measured programs and the measuring tools.

pinfs=${PINFS:-$root/build-release/daemon/pinfs}
bench_gen=$root/build-release/bench/bench-gen
bench_writers=$root/build-release/bench/bench-writers
bench_arrival=$root/build-release/bench/bench-arrival
bench_versions=$root/build-release/bench/bench-versions
peers_bin=$root/tests/peers/bin
go=$peers_bin/ipfs-cluster-service

# begin SCRIPT ARGS...: builds them, then runs SCRIPT --inside ARGS in new namespaces.
begin() {
	install_packages
	"$root/tests/peers/build.sh" >&2
	build_release bench
	run_inside "$@"
}

install_packages() {
	. "$root/packages/install.sh"
	packages_install "$root"/packages/debian-{run,test}
}

# build_release [TARGET]: builds pinfs, and that target of ninja.
build_release() {
	if [ ! -e "$root/build-release/build.ninja" ]; then
		meson setup --buildtype=release -Dtests=disabled "$root/build-release" "$root" >&2
	fi
	ninja -C "$root/build-release" all "$@" >&2
}

# run_inside SCRIPT ARGS...: replaces this process by SCRIPT --inside ARGS in new namespaces.
run_inside() {
	local namespaces=(--mount --propagation private --net --pid --fork --kill-child --mount-proc)
	[ "$(id -u)" -eq 0 ] || namespaces+=(--user --map-root-user)
	exec unshare "${namespaces[@]}" "$1" --inside "${@:2}"
}

# scale_check, rounds_check: check $scale and $rounds. The benchmark defines usage_error.
scale_check() {
	[[ $scale =~ ^[0-9]*\.?[0-9]+$ && $scale =~ [1-9] ]] || usage_error "the scale $scale is not a positive number"
}

rounds_check() {
	[[ $rounds =~ ^(0|[1-9][0-9]*)$ ]] || usage_error "the rounds $rounds are not a whole number"
}

# rows_check SCRIPT: checks that each of $rows is one of $all_rows.
rows_check() {
	local row
	for row in ${rows//,/ }; do
		case ,$all_rows, in
		*,"$row",*) ;;
		*)
			echo "$1: no row $row; there are $all_rows" >&2
			exit 2
			;;
		esac
	done
}

# row_is_chosen ROW
row_is_chosen() {
	[[ ,$rows, == *,"$1",* ]]
}

# rows_run: runs the function of each selected row, in the order of $all_rows.
rows_run() {
	local row
	for row in ${all_rows//,/ }; do
		row_is_chosen "$row" || continue
		say "$row"
		"row_${row//-/_}"
	done
}
