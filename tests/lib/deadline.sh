#!/usr/bin/env bash
# deadline.sh SECONDS FOLDER PROGRAM [ARGUMENTS]: runs a test of meson. If it is not finished in time, writes the stacks
# of its threads to FOLDER/PROGRAM.stacks, and kills it. A test that would keep its files in the build folder runs in
# FOLDER/scratch, if that exists.
set -euo pipefail
seconds=$1 stacks=$2/${3##*/}.stacks
[ ! -e build.ninja ] || [ ! -d "$2/scratch" ] || cd -P "$2/scratch"
shift 2

watch() {
	! timeout "$seconds" tail --pid=$$ -f /dev/null || return 0
	timeout -s KILL 20 eu-stack --inlines --source -p $$ >"$stacks" 2>&1 || true
	kill -KILL $$
}

# meson gives each test a session, and Linux can share the CPU between sessions first, whatever their processes' niceness.
nice 2>/dev/null >/proc/self/autogroup || true

(watch </dev/null >/dev/null 2>&1 &) # not a child of the test, which may wait for all of its children
exec "$@"
