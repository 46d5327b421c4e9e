#!/usr/bin/env bats
# A program has files of files/ open, while another host changes their attributes, their names and their folders.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_kubo || return 0
	two_hosts
}

setup() {
	skip_without_kubo
	F1=$(files 1)
	F2=$(files 2)
	wait_for 60 are_connected 1 2
}

# both_have NAME PATH:TEXT...: whether both hosts have one version of the folder, with these files. Unlike is_everywhere,
# it accepts that status/files names an open file.
both_have() {
	has_versions 1 "$1" 1 2 && holds "$F1/$1" "${@:2}" && holds "$F2/$1" "${@:2}"
}

shows() {
	wait_for 30 both_have "$@"
}

# arrives NAME: stores the changes of host 2, and waits until host 1 has this folder in the same version.
arrives() {
	sync "$F2/"
	wait_for 30 has_versions 1 "$1" 1 2
	wait_for 30 status_is "$(present 1 "$1" .cid)" pinned "$(mnt 1)"
}

has_mode() {
	[ "$(stat -c %a "$2")" = "$1" ]
}

@test "a file stays open after a touch or a chmod on another member" {
	local inode
	share attributes log:1 text:1
	exec 5>>"$F1/attributes/log" 6<"$F1/attributes/text"
	inode=$(stat -c %i "$F1/attributes/text")
	touch "$F2/attributes/"{log,text}
	arrives attributes
	echo 2 >&5
	shows attributes log:{1,2} text:1
	chmod 600 "$F2/attributes/"{log,text}
	arrives attributes
	wait_for 10 has_mode 600 "$F1/attributes/text"
	[ "$(stat -Lc '%i %h' /dev/fd/6)" = "$inode 1" ]
	[ "$(cat <&6)" = 1 ]
	echo 3 >&5
	shows attributes log:{1,2,3} text:1
	has_mode 600 "$F2/attributes/log"
	exec 5>&- 6<&-
}

@test "an open file follows when another member renames it or one of its folders" {
	share project out/logs/{log,text}:1 old/keep:1
	exec 5>>"$F1/project/out/logs/log" 6<"$F1/project/out/logs/text"
	mv "$F2/project/out" "$F2/project/old/build"
	arrives project
	echo 2 >&5
	shows project old/keep:1 old/build/logs/{log:1,log:2,text:1}

	stage "the folder directly in files/"
	mv "$F2/project" "$F2/archive"
	arrives archive
	wait_for 20 test ! -e "$F1/project"
	echo 3 >&5
	shows archive old/keep:1 old/build/logs/{log:{1,2,3},text:1}
	[ ! -e "$F2/project" ]

	stage "the file itself"
	mv "$F2/archive/old/build/logs/log"{,.1}
	arrives archive
	echo 4 >&5
	shows archive old/keep:1 old/build/logs/{log.1:{1,2,3,4},text:1}
	chmod 600 /dev/fd/6
	[ "$(cat <&6)" = 1 ]
	wait_for 20 has_mode 600 "$F2/archive/old/build/logs/text"
	exec 5>&- 6<&-
}

@test "a write fails if another member has changed or removed the file, and never goes to a copy" {
	share runs {first,second}/log:1
	cp -a "$F1/runs/first" "$F1/runs/backup"
	shows runs {backup,first,second}/log:1
	exec 5>>"$F1/runs/first/log" 6>>"$F1/runs/second/log"
	rm -r "$F2/runs/first"
	put "$F2/runs" second/log:2 backup/more:1
	arrives runs
	refused "Stale file handle" eval 'echo 3 >&5'
	refused "Stale file handle" eval 'echo 3 >&6'
	exec 5>&- 6>&-
	shows runs backup/{log,more}:1 second/log:2
}

@test "an open file does not follow while its old path has a file, nor after that is removed" {
	share copies src/log:1 db:2
	exec 5>>"$F1/copies/src/log" 6>>"$F1/copies/db"
	cp -r "$F2/copies/"{src,backup}
	cp -p "$F2/copies/db"{,.bak}
	echo 3 | tee -a "$F2/copies/"{src/log,db}
	arrives copies
	refused "Stale file handle" eval 'echo 4 >&5'
	refused "Stale file handle" eval 'echo 4 >&6'
	rm "$F2/copies/db"
	arrives copies
	refused "Stale file handle" eval 'echo 4 >&6'
	exec 5>&- 6>&-
	shows copies src/log:{1,3} backup/log:1 db.bak:2
}

@test "an open file does not follow to a file with another time or mode" {
	share jobs run1/log:header key:1
	exec 5>>"$F1/jobs/run1/log" 6>>"$F1/jobs/key"
	put "$F2/jobs" run2/log:header
	cp -p "$F2/jobs/key"{,.bak}
	chmod 600 "$F2/jobs/key.bak"
	rm -r "$F2/jobs/"{run1,key}
	arrives jobs
	refused "Stale file handle" eval 'echo 2 >&5'
	refused "Stale file handle" eval 'echo 2 >&6'
	exec 5>&- 6>&-
	shows jobs run2/log:header key.bak:1
}

@test "the journal of a database that was renamed without it cannot be written" {
	share rotated db:1 db-wal:2 plain:3
	exec 5<>"$F1/rotated/db" 6<>"$F1/rotated/db-wal" 7<>"$F1/rotated/plain"
	mv "$F2/rotated/db"{,.old}
	mv "$F2/rotated/plain"{,.old}
	arrives rotated
	echo 4 >&5
	echo 5 >&7
	shows rotated db.old:4 db-wal:2 plain.old:5
	put "$F2/rotated" db:new plain:new
	arrives rotated
	refused "Stale file handle" eval 'echo 6 >&6'
	refused "Stale file handle" eval ": <>'$F1/rotated/plain-journal'"
	exec 5>&- 6>&- 7>&-
	shows rotated db.old:4 db-wal:2 plain.old:5 {db,plain}:new
}

@test "a journal follows a renamed folder only together with its database" {
	share data old/{kept:1,kept-wal:2,replaced:3,replaced-wal:4}
	exec 5<>"$F1/data/old/kept" 6<>"$F1/data/old/kept-wal" 7<>"$F1/data/old/replaced" 8<>"$F1/data/old/replaced-wal"
	mv "$F2/data/"{old,new}
	put "$F2/data" new/replaced:new
	arrives data
	echo 5 >&6
	refused "Stale file handle" eval 'echo 6 >&8'
	refused "Stale file handle" python3 -c 'import os; os.ftruncate(8, 0)'
	exec 5>&- 6>&- 7>&- 8>&-
	shows data new/{kept:1,kept-wal:5,replaced:new,replaced-wal:4}
}

@test "an open file follows a rename that is merged with its writes" {
	share service log:1
	exec 5>>"$F1/service/log"
	host_unplug 2
	echo 2 >&5
	chmod 600 "$F2/service/log"
	mv "$F2/service" "$F2/server"
	sync "$F1/" "$F2/"
	host_plug 2
	wait_for 60 both_have server log:{1,2}
	wait_for 20 test ! -e "$F1/service"
	echo 3 >&5
	exec 5>&-
	becomes server log:{1,2,3}
}
