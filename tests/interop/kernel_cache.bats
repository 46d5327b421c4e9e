#!/usr/bin/env bats
# The kernel of host 2 keeps the names and attributes of files, and still shows what host 1 changes.
# bats file_tags=root,tsan-release
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_kubo || return 0
	two_hosts
	wait_for 60 are_connected 1 2
}

setup() {
	skip_without_kubo
	F1=$(files 1) F2=$(files 2)
}

# says FILE TEXT: whether the file has this line and its size.
says() {
	[ "$(stat -c %s "$1")" = $((${#2} + 1)) ] && [ "$(cat "$1")" = "$2" ]
}

# requests_of COMMAND...: prints how many reads the FUSE threads of host 2 have made while the command ran.
requests_of() {
	local before
	before=$(reads_of_fuse)
	"$@" >/dev/null
	echo $(($(reads_of_fuse) - before))
}

reads_of_fuse() {
	local thread
	for thread in "/proc/$(<"$(mnt 2).pid")"/task/*; do
		[ "$(cat "$thread/comm" 2>/dev/null)" != fuse ] || cat "$thread/io"
	done | awk '$1 == "syscr:" { reads += $2 } END { print reads }'
}

is_past() {
	[ "$EPOCHSECONDS" -gt "$1" ]
}

@test "stat of unchanged files needs no requests, also after an own change has been stored" {
	local numbers=({1..500})
	printf '6.2\n%s\n' "$(uname -r)" | sort -CV || skip "needs Linux 6.2"
	[ -e /proc/self/io ] || skip "the kernel does not count reads"
	mkdir "$F2/many"
	(cd "$F2/many" && touch "${numbers[@]}")
	sync "$F2/many"
	wait_for 60 is_settled many 1 2
	cd "$F2/many"
	wait_for 10 is_past $((EPOCHSECONDS + 1)) # The kernel keeps new names for a second in any case.
	stat "${numbers[@]}" >/dev/null
	change 2 many new:1
	wait_for 10 is_past $((EPOCHSECONDS + 1))
	[ "$(requests_of stat "${numbers[@]}")" -lt 100 ]
}

@test "a program in a folder sees the files that another member has replaced, removed, or made folders" {
	share inside a/{replaced,open,removed,folder,kept}:old
	cd "$F2/inside/a"
	exec {open}<open
	rm "$F1/inside/a/"{removed,folder}
	change 1 inside a/{replaced,open,folder/file}:newer
	wait_for 30 test -e folder/file
	wait_for 10 says replaced newer
	wait_for 10 says open newer
	wait_for 10 test ! -e removed
	says kept old
	[ "$(cat <&"$open")" = old ]
	exec {open}<&-
	[ "$(/bin/pwd)" = "$(mnt 2)/.files/inside/a" ]
}

@test "files that were moved to another name follow the changes there" {
	share from folder/file:old file:old
	share to other:old
	mv "$F2/from/"{folder,file} "$F2/to/"
	sync "$F2/"
	becomes to other:old folder/file:old file:old
	change 1 to folder/file:newer file:newer
	wait_for 30 says "$F2/to/folder/file" newer
	wait_for 10 says "$F2/to/file" newer
}

@test "the files of a name that was renamed follow its changes" {
	share before file:old
	cd "$F2/before"
	mv "$F2/before" "$F2/after"
	sync "$F2/"
	wait_for 60 is_settled after 1 2
	change 1 after file:newer
	wait_for 30 says file newer
}

@test "a member has all blocks of a version with many changed files and a replaced large one" {
	local round cid
	mkdir "$F1/mixed"
	for round in 1 2; do
		seq "$round" 300 | (cd "$F1/mixed" && split -l 1)
		head -c 6000000 /dev/urandom >"$F1/mixed/large"
		sync "$F1/mixed"
		wait_for 60 is_settled mixed 1 2
	done
	cid=$(present 2 mixed .cid)
	kubo_on 2 "dag/stat?offline=true&arg=$cid"
	diff -r "$F1/mixed" "$F2/mixed"
}
