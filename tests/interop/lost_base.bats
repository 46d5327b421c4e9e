#!/usr/bin/env bats
# A laptop without copies (host 2) changes a folder of which blocks are gone. Host 1 holds it. Each has a real Kubo.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root,long
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/raft

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	F1=$(files 1)
	F2=$(files 2)
	peers_remove 1 2
	ours_init 1 "$connect_soon"
	ours_init 2 "$connect_soon | .fuse.on_demand = true"
	peers_know 2 1
	ours_start 1
	ours_start 2
	wait_for 60 are_connected 1 2
	wait_for 30 is_ready 2
}

# destroy TEXT: deletes the blocks with this text on both hosts.
destroy() {
	local n
	for n in 1 2; do
		grep -rlZ "$1" "$(ipfs_on "$n" repo stat --enc json | jq -r .RepoPath)/blocks" | xargs -0r rm
	done
}

@test "changes outlive the version on which they were made" {
	change 1 site plan:old both:old junk:old ONLY-IN-BASE:old
	wait_for 20 cat "$F2"/site/{plan,both,junk}
	put "$F2/site" plan:laptop both:laptop
	rm "$F2/site/junk"
	pinfs_kill9 "$(mnt 2)"
	rm "$F1/site/ONLY-IN-BASE"
	change 1 site both:server
	destroy ONLY-IN-BASE
	ours_start 2
	wait_for 90 sync "$F2/site"
	wait_for 20 grep -x server "$F2/site/both"
	wait_for 20 grep -x laptop "$F1/site/plan"
	[ "$(cat "$F1"/site/both.conflict-host2-*)" = laptop ]
	[ ! -e "$F1/site/junk" ]
	wait_for 20 grep both.conflict "$(mnt 1)/status/conflicts"
}

@test "a laptop stores changes beside a lost file, and heals it with cp -p of a backup" {
	put "$F1/photos" lost:LOST-BYTES
	head -c 400k /dev/urandom >>"$F1/photos/lost"
	change 1 photos other:fine
	cp -p "$F1/photos/lost" "$BATS_TEST_TMPDIR/backup"
	destroy LOST-BYTES
	echo 1 >"$(mnt 1)/ipfs/scrub"
	wait_for 40 grep lost "$(mnt 1)/status/damaged"
	wait_for 20 cat "$F2/photos/other"
	change 2 photos new:laptop
	cp -p "$BATS_TEST_TMPDIR/backup" "$F2/photos/lost"
	sync "$F2/photos"
	wait_for 40 grep '^1/1 .* photos$' "$(mnt 1)/status/copies"
	cmp "$BATS_TEST_TMPDIR/backup" "$F1/photos/lost"
}

@test "a laptop names the missing files, leaves their backups alone, and removes them" {
	local cid command name
	cd "$BATS_TEST_TMPDIR"
	mkdir -p good/tax
	echo 1 >good/tax/GONE-BYTES
	echo fine >good/other
	# With small chunks, the lost leaf is below a block that the laptop has not read.
	{ head -c 200k /dev/urandom && echo GONE-BYTES; } >good/film
	cp -a good backup
	cid=$(ipfs_on 1 add -rQ --pin=false --cid-version 1 --chunker size-1024 "$PWD/good")
	echo '{"name":"docs"}' >"$(mnt 1)/pins/$cid.json"
	wait_for 40 grep '^1/1 .* docs$' "$(mnt 1)/status/copies"
	change 1 docs new:server
	wait_for 20 cat "$F2/docs/new"
	stat "$F2/docs/film" # The kernel may now cache that.
	destroy GONE-BYTES
	echo fast >"$(mnt 1)/ipfs/scrub"
	wait_for 60 grep 'docs/film.* no machine has them. The other files of docs are on 1 machine' "$(mnt 2)/health/problems"
	for command in 'cp --remove-destination -r' 'cp -a' mv; do
		for name in film tax; do
			# shellcheck disable=SC2086
			refused "Input/output error" $command "$F2/docs/$name" backup/
			diff -r good backup
		done
	done
	[ "$(<"$F2/docs/other")" = fine ]
	rm -r "$F2"/docs/{film,tax}
	sync "$F2/docs"
	wait_for 20 cmp /dev/null "$(mnt 2)/status/damaged"
}
