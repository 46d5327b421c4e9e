#!/usr/bin/env bats
# What ./test runs, counts and keeps: CONTRIBUTING.md, "Build and test". It runs in a small project with two files of
# journeys, in which stand-ins take the place of the builds, the downloads and the tests.
# shellcheck disable=SC2154,SC2016 # what the library sets; the stand-ins expand their own variables
load lib/common

# stand_in PATH SCRIPT
stand_in() {
	mkdir -p "${1%/*}"
	printf '#!/bin/bash\n%s\n' "$2" >"$1"
	chmod +x "$1"
}

setup() {
	export S=$BATS_TEST_TMPDIR PINFS_SIM_SEEDS=1 XDG_CACHE_HOME=$BATS_TEST_TMPDIR/cache
	mkdir -p "$S"/project/tests/{lib,peers/bin}
	cd "$S/project" || return
	cp "$project/test" .
	cp "$project"/tests/lib/*.sh tests/lib/
	for program in "$S"/bin/{ninja,unshare,go} packages/cross.sh tests/{fuzz/run,package/musl}.sh; do
		stand_in "$program" :
	done
	stand_in packages/install.sh 'packages_install() { :; }'
	stand_in packages/root.sh 'root_unable() { :; }; root_keep() { return 77; }'
	stand_in "$S/bin/bats" 'echo ok 1'
	stand_in "$S/bin/meson" '[ "$1" != setup ] || mkdir "${@: -2:1}"'
	stand_in tests/peers/build.sh '[ "$1" != kubo ] || [ ! -e "$S/offline" ]'
	stand_in tests/bats/run-file.sh 'name=$(basename "$1" .bats)
		echo "$name" >>"$S/ran"
		[ ! -e "$S/$name" ] || { mv "$S/$name" "$S/$name.now" && . "$S/$name.now"; }
		echo "ok 1 it works"'
	echo '# bats file_tags=brief' | tee tests/bats/{first,second}.bats
	PATH=$S/bin:$PATH
}

# once NAME SCRIPT: the next run of that file of journeys begins with this script.
once() {
	echo "$2" >"$S/$1"
}

is_late='echo "not ok it was not finished within 1 s"; exit 1'

# tests STATUS SUM ARGUMENT...: ./test ends with that status and sum. Sets $ran to the files that it has run.
tests() {
	: >"$S/ran"
	run ./test "${@:3}" 3>&-
	echo "$output"
	[ "$status" -eq "$1" ]
	[[ ${lines[-1]} == "$2, "* ]]
	ran=$(sort "$S/ran" | paste -sd ' ')
}

# commit_all: commits the project, and prints the short ID of the commit.
commit_all() {
	git init -q
	git add test tests packages
	git -c user.name=test -c user.email=test@pinfs.invalid commit -qm test
	git rev-parse --short HEAD
}

@test "./test --release continues with the parts that have not passed, until build-parts/ is deleted" {
	once first 'echo "ok 2 it flies # skip there are no wings"'
	once second 'echo "not ok 1 it works"; exit 1'
	tests 1 "4 passed, 1 failed" --release
	tests 0 "5 passed, 0 failed" --release
	[ "$ran" = second ]
	[[ $output == *"skipped: it flies: there are no wings"* ]]

	stage "--all uses no kept result"
	tests 0 "3 passed, 0 failed" --all
	[ "$ran" = "first second" ]

	stage "without build-parts/, everything runs again"
	rm -r build-parts
	tests 0 "5 passed, 0 failed" --release
	[ "$ran" = "first second smoke" ]
}

# bats test_tags=extended
@test "./test --release continues after an interruption" {
	once smoke 'touch "$S/reached"; exec sleep infinity'
	bash test --release 3>&- &
	wait_for 60 test -e "$S/reached"
	stop_pid $!
	tests 0 "5 passed, 0 failed" --release
	[ "$ran" = smoke ]
}

@test "./test --release keeps its results after a repair, and names the commit of each" {
	local candidate repair
	command -v git >/dev/null || skip "git is not installed"
	candidate=$(commit_all)
	once second 'echo "not ok 1 it works"; exit 1'
	tests 1 "4 passed, 1 failed" --release
	echo >>tests/bats/second.bats
	repair=$(commit_all)
	tests 0 "5 passed, 0 failed" --release
	[ "$ran" = second ]
	grep "first.bats .*(in an earlier run, on $candidate)" <<<"$output"
	grep -x " *4 $candidate" <<<"$output"
	grep -x " *1 $repair" <<<"$output"

	stage "a result of changed files is marked"
	rm -r build-parts
	echo >>tests/bats/second.bats
	tests 0 "5 passed, 0 failed" --release
	grep -x " *5 $repair-dirty" <<<"$output"
}

@test "a test that passes only when it is repeated fails ./test --release, but not ./test --all" {
	once second "$is_late"
	tests 0 "3 passed, 0 failed" --all
	[ "$ran" = "first second second" ]
	once second "echo ok 1; $is_late"
	tests 1 "5 passed, 1 failed" --release
	[[ $output == *"second.bats (asan) has passed only when it was repeated"* ]]
	tests 0 "5 passed, 0 failed" --release
	[ "$ran" = second ]
}

@test "without Kubo, ./test --all and ./test --release fail at once, and ./test continues" {
	touch "$S/offline"
	for option in --all --release; do
		tests 1 "0 passed, 1 failed" "$option"
		[[ $output == *"Kubo cannot be installed"* ]]
	done
	tests 0 "2 passed, 0 failed"
}

# bats test_tags=extended
@test "./test --release and ./test kubo run journeys with each supported Kubo, and fail if one cannot be built" {
	stand_in tests/peers/build.sh '[ "$1" != kubo-versions ] || echo 1.0 2.0; [ ! -e "$S/no-${2:-}" ]'
	echo 'echo "$name ${JOURNEY_KUBO##*/}" >>"$S/kubos"' >>tests/bats/run-file.sh
	run -0 ./test --release 3>&-
	[ "$(grep '^small_disk ' "$S/kubos")" = $'small_disk ipfs-1.0\nsmall_disk ipfs-2.0' ]

	once first 'echo "not ok 1 it works"; exit 1'
	tests 1 "0 passed, 1 failed" kubo 3.0 first.bats
	[[ $output == *"(asan, Kubo 3.0): ./test --build asan kubo 3.0 tests/bats/first.bats"* ]]

	touch "$S/no-1.0"
	run -1 ./test --release 3>&-
	[[ $output == *"tests/peers/build.sh kubo-module 1.0"* ]]
}

@test "warnings of the compiler are errors with --all and --strict, but not in a plain ./test" {
	tests 0 "3 passed, 0 failed" --all
	grep -e -Dwerror=true build-asan/options
	tests 0 "2 passed, 0 failed"
	grep -e -Dwerror=false build-asan/options
	tests 0 "2 passed, 0 failed" --strict
	grep -e -Dwerror=true build-asan/options
}

@test "no more journeys run on tsan at a time than there are cores" {
	local name
	stand_in "$S/bin/nproc" 'echo 1'
	for name in first second; do
		once "$name" 'mkdir "$S/core" || exit 1; timeout 1 tail -f /dev/null; rmdir "$S/core"'
	done
	tests 0 "2 passed, 0 failed" --build tsan bats
}

@test "a simulation that fails beside the journeys fails the run" {
	echo '[[ $* != *--no-rebuild*"--suite sim" ]]' >>"$S/bin/meson"
	tests 1 "3 passed, 1 failed" --all
	[[ $output == *"simulations (asan): meson test"* ]]
}

@test "a test that waits gets the answers of jq to the present input" {
	for _ in asked remembered; do
		echo '{"a":1}' >file
		run -0 jq_remembering jq -e --argjson n 1 '.a == $n' file
		[ "$output" = true ]
		run -1 jq_remembering jq -e --argjson n 2 '.a == $n' file
		echo '{"a":2}' >file
		run -1 jq_remembering jq -e --argjson n 1 '.a == $n' file
		run -2 jq_remembering jq . missing
		[ "$(jq_remembering jq .a <file)" = 2 ]
	done
	[ "$(jq_remembering jq now file)" != "$(jq_remembering jq now file)" ]
}
