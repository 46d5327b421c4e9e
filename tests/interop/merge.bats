#!/usr/bin/env bats
# Two hosts with a real Kubo each change one folder in files/, and end with the same folder that has all changes.
# merge_apart.bats and merge_mixed.bats have the folders that are not merged.
# bats file_tags=root,long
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
	D=$BATS_TEST_TMPDIR
	host_plug 2
	wait_for 60 are_connected 1 2
}

@test "new files, deletions, renamed files and modes of members that were apart are merged" {
	share family letters/{anna,bert,carl}:old photos/{a,b}:old trash/{a,b}:old script:old
	host_unplug 2
	put "$F1/family" photos/c:new letters/anna:new
	rm "$F1/family/photos/a"
	mv "$F1/family/letters/bert" "$F1/family/letters/berta"
	chmod 755 "$F1/family/script"
	put "$F2/family" photos/d:new music/song:new
	rm -r "$F2/family/trash" "$F2/family/photos/b"
	chmod 600 "$F2/family/letters/carl"
	sync "$F1/family" "$F2/family"
	host_plug 2
	becomes family letters/{anna:new,berta:old,carl:old} photos/{c,d}:new music/song:new script:old
	for at in "$F1" "$F2"; do
		[ "$(stat -c %a "$at/family/script" "$at/family/letters/carl")" = $'755\n600' ]
		[ ! -e "$at/family/trash" ]
	done
}

# write_apart PATH: each host writes its number into the file while they are apart, with a time that has this number too.
write_apart() {
	local n
	host_unplug 2
	for n in 1 2; do
		echo "$n" >"$(files "$n")/$1"
		touch -d "2026-12-26T09:30:0${n}Z" "$(files "$n")/$1"
	done
	sync "$F1/" "$F2/"
	host_plug 2
}

# has_copy STEM: whether both hosts have one text in STEM.odt, and the other one in a conflict copy with the host and the
# time of that text. Leaves the path of the copy in $copy.
has_copy() {
	local kept other at
	kept=$(cat "$F1/$1.odt") || return
	other=$((3 - kept))
	copy=$1.conflict-host$other-2026-12-26T09-30-0${other}Z.odt
	for at in "$F1" "$F2"; do
		[ "$(cat "$at/$1.odt" "$at/$copy")" = "$kept"$'\n'"$other" ] || return
		[ "$(compgen -G "$at/$1*" | wc -l)" = 2 ] || return
	done
}

is_listed() {
	grep -Fx "files/$2" "$(mnt "$1")/status/conflicts"
}

# conflict_events N: prints the number of such lines in the events of host N.
conflict_events() {
	jq -s 'map(select(.event == "conflict")) | length' "$(mnt "$1")/events"
}

has_more_events() {
	[ "$(conflict_events "$1")" -gt "$2" ]
}

# conflict_in STEM: both hosts change STEM.odt, and report the conflict copy, whose path is left in $copy.
conflict_in() {
	local n before=(- "$(conflict_events 1)" "$(conflict_events 2)")
	write_apart "$1.odt"
	wait_for 60 has_copy "$1"
	for n in 1 2; do
		wait_for 10 is_listed "$n" "$copy"
		wait_for 10 has_more_events "$n" "${before[n]}"
	done
}

# remove_copy: removes $copy on host 2, and waits until no host shows or lists it.
remove_copy() {
	local n
	rm "$F2/$copy"
	sync "$F2/"
	for n in 1 2; do
		wait_for 20 fails test -e "$(files "$n")/$copy"
		wait_for 10 fails is_listed "$n" "$copy"
	done
}

@test "a file that two members have changed gets a conflict copy, which status/conflicts lists until it is removed" {
	share office out/letter.odt:0 notes:old
	conflict_in office/out/letter

	stage "the copy stays listed after other changes"
	change 1 office notes:new
	wait_for 20 grep -x new "$F2/office/notes"
	is_listed 1 "$copy"
	is_listed 2 "$copy"

	remove_copy
	becomes office "out/letter.odt:$(cat "$F1/office/out/letter.odt")" notes:new
}

@test "beside a log that keeps growing, other files arrive and leave" {
	share logs todo:old
	cat "$F1/logs/todo" # The kernel caches the name.
	(until [ -e "$D/enough" ]; do echo line && sleep 0.2; done) >>"$F1/logs/app.log" 3>&- &
	writer=$!
	wait_for 10 test -s "$F1/logs/app.log"
	change 2 logs todo:new
	wait_for 60 grep -x new "$F1/logs/todo"
	put "$F1/logs" answer:done
	wait_for 60 grep -x 'done' "$F2/logs/answer"
	touch "$D/enough"
	wait "$writer"
	wait_for 60 cmp "$F1/logs/app.log" "$F2/logs/app.log"
	wait_for 60 is_settled logs 1 2
	[ "$(cd "$F2/logs" && echo *)" = 'answer app.log todo' ]
}

@test "the conflict copy of a file directly in files/ is a pin of its own" {
	echo 0 >"$F1/letter.odt"
	sync "$F1/letter.odt"
	wait_for 60 is_settled letter.odt 1 2
	conflict_in letter
	wait_for 20 is_settled letter.odt 1 2
	wait_for 20 is_settled "$copy" 1 2
	remove_copy
}

@test "the commands of the manual get the commits out of a conflict copy of .git" {
	local n
	export GIT_AUTHOR_NAME=test GIT_AUTHOR_EMAIL=test@example.org GIT_COMMITTER_NAME=test GIT_COMMITTER_EMAIL=test@example.org
	git init -q -b main --template= "$F1/code"
	git -C "$F1/code" commit -q --allow-empty -m first
	sync "$F1/code"
	wait_for 60 is_settled code 1 2
	host_unplug 2
	for n in 1 2; do
		put "$(files "$n")/code" "file$n:$n"
		git -C "$(files "$n")/code" add "file$n"
		git -C "$(files "$n")/code" commit -q -m "work $n"
	done
	sync "$F1/code" "$F2/code"
	host_plug 2
	wait_for 60 compgen -G "$F1/code/.git.conflict-*"
	# shellcheck disable=SC2154 # common.bash sets project.
	sed -n '/^## Conflicts in git/,/^## Merging/s/^\$ //p' "$project/docs/man/pinfs-files.7.scd" >"$D/commands"
	[ "$(wc -l <"$D/commands")" = 7 ]
	(cd "$F1/code" && bash -e "$D/commands")
	[ "$(git -C "$F1/code" log --format=%s | grep -c '^work')" = 2 ]
	[ -z "$(git -C "$F1/code" status --short)" ]
	[ "$(git -C "$F1/code" ls-files | xargs)" = "file1 file2" ]
	git -C "$F1/code" fsck
}

# example PROGRAM: prints the commands of this program under EXAMPLES in pinfs-files(7).
example() {
	sed -n "/^# EXAMPLES/,/^# COMPATIBILITY/s/^# \($1 \)/\1/p" "$project/docs/man/pinfs-files.7.scd"
}

@test "the examples of pinfs-files(7) pause all transfers, and limit their rate" {
	command -v nft >/dev/null || skip "nft is not installed"
	share paused a:0
	on 2 bash -ec "$(example nft)"
	change 2 paused b:0
	wait_for 30 grep "^paused: .*no other peer has it" "$(mnt 2)/status/files"
	[ ! -e "$F1/paused/b" ]
	on 2 nft delete table inet pause
	becomes paused {a,b}:0

	on 2 bash -ec "$(example tc)" || skip "tc cannot limit a link"
	on 2 tc qdisc show dev eth0 | grep "tbf .* rate 2Mbit"
	change 2 paused c:0
	becomes paused {a,b,c}:0
	on 2 tc qdisc del dev eth0 root
}

@test "the metadata pinfs.host names the host that made a version, and no block has a host name" {
	local first cid
	share authors sub/a:0
	first=$(present 1 authors .cid)
	[ "$(present 2 authors '.metadata["pinfs.host"]')" = host1 ]
	change 2 authors sub/b:0
	becomes authors sub/{a,b}:0
	[ "$(present 1 authors '.metadata["pinfs.host"]')" = host2 ]
	jq -e '.metadata | .replaced and .["pinfs.host"] == "host1"' "$(mnt 1)/pins/$first.json"

	host_unplug 2
	change 1 authors sub/c:0
	change 2 authors sub/d:0
	host_plug 2
	becomes authors sub/{a,b,c,d}:0
	present 1 authors '.metadata["pinfs.host"]' | grep -x 'host[12]'
	cid=$(present 1 authors .cid)
	for cid in "$cid" $(kubo_on 1 "refs?arg=$cid&recursive=true" | jq -r .Ref); do
		kubo_on 1 "block/get?arg=$cid"
	done >"$D/blocks"
	grep -qa sub "$D/blocks"
	run ! grep -a 'host[12]' "$D/blocks"
}

has_options() {
	[ "$(present "$1" "$2" '[.replication_factor_min, .replication_factor_max, .metadata.team]')" = '[1,2,"blue"]' ]
}

@test "a folder that one member renames while another one changes it has the new name, its options and both changes" {
	local n
	share inbox bill:old
	echo '{"replication_factor_min": 1, "replication_factor_max": 2, "metadata": {"team": "blue"}}' \
		>"$(mnt 1)/pins/$(present 1 inbox .cid).json"
	wait_for 20 has_options 2 inbox
	host_unplug 2
	mv "$F1/inbox" "$F1/taxes"
	change 1 taxes form:new
	change 2 inbox receipt:new
	host_plug 2
	becomes taxes bill:old form:new receipt:new
	for n in 1 2; do
		has_options "$n" taxes
		wait_for 10 fails test -e "$(files "$n")/inbox"
	done
	has_versions 0 inbox 1 2
}

@test "a folder that one member removes while another one changes it stays, with all of its files" {
	share garden beds/roses:old plan:old
	host_unplug 2
	rm -r "$F1/garden"
	sync "$F1/"
	change 2 garden plan:new
	host_plug 2
	becomes garden beds/roses:old plan:new
}

# pin_by_hand N NAME PATH:TEXT...: adds a folder to the Kubo of host N, pins it there, and prints the CID.
pin_by_hand() {
	local folder cid
	folder=$(mktemp -d "$D/added.XXXXXX")
	put "$folder" "${@:3}"
	cid=$(ipfs_on "$1" add -r -Q "$folder")
	jq -nc --arg name "$2" '{name: $name}' >"$(mnt "$1")/pins/$cid.json"
	echo "$cid"
}

@test "pins that were made by hand with equal names are never merged or changed" {
	local n before
	pin_by_hand 1 nightly monday:1
	pin_by_hand 2 nightly tuesday:2
	wait_for 20 has_versions 2 nightly 1 2
	before=$(present 1 nightly)
	merge_another nightly-witness
	for n in 1 2; do
		[ "$(present "$n" nightly)" = "$before" ]
	done
}

@test "pins that were made by hand with equal names also stay apart after a change of each" {
	local n
	host_unplug 2
	for n in 1 2; do
		pin_by_hand "$n" weekly "build$n:old"
		wait_for 10 holds "$(files "$n")/weekly" "build$n:old"
		change "$n" weekly log:new
	done
	host_plug 2
	wait_for 60 has_versions 2 weekly 1 2
	merge_another weekly-witness
	has_versions 2 weekly 1 2
	for n in 1 2; do
		wait_for 20 one_has "$n" weekly build1:old log:new
		wait_for 20 one_has "$n" weekly build2:old log:new
	done
}

@test "the first changes that two members make to a pin that was made by hand are merged" {
	local cid
	cid=$(pin_by_hand 1 archive docs/{a,b,c}:old)
	becomes archive docs/{a,b,c}:old
	host_unplug 2
	change 1 archive docs/a:new
	rm "$F2/archive/docs/b"
	change 2 archive docs/d:new
	host_plug 2
	becomes archive docs/{a:new,c:old,d:new}
	jq -e .metadata.replaced "$(mnt 1)/pins/$cid.json"
}

# spoil NAME: replaces a good version by a bad one. Host 2 then leaves, and adds a file to the bad one.
spoil() {
	rm "$F1/$1/lost"
	change 1 "$1" text:bad junk:bad
	becomes "$1" text:bad junk:bad
	host_unplug 2
	change 2 "$1" away:new
}

@test "the merge with a member that was away does not undo bringing back an earlier version" {
	local good
	share back text:good lost:good
	spoil back
	good=$(grep -lx good "$F1/back~versions"/*/text)
	rm -r "$F1/back"
	mv "${good%/text}" "$F1/back"
	sync "$F1/back"
	host_plug 2
	becomes back text:good lost:good away:new
}

# move_in_apart NAME KIND: each host puts another folder of repeating-folder.py at NAME/sub while they are apart.
move_in_apart() {
	local n cid
	share "$1" a:0
	host_unplug 2
	for n in 1 2; do
		cid=$(python3 "$BATS_TEST_DIRNAME/../bats/lib/repeating-folder.py" "$2" "$n" | ipfs_on "$n" dag import | grep -o 'bafy[a-z0-9]*')
		echo "{\"name\":\"$1$n\"}" >"$(mnt "$n")/pins/$cid.json"
		wait_for 20 test -d "$(files "$n")/$1$n/sub"
		mv "$(files "$n")/$1$n/sub" "$(files "$n")/$1/"
		sync "$(files "$n")/$1"
	done
	host_plug 2
}

# reports_limit NAME TEXT: whether health/problems of a host has a line about the folder with this text.
reports_limit() {
	{ reports 1 "$1" || reports 2 "$1"; } | grep -F "$2"
}

# keep_apart NAME: runs the command with which health/problems gives one version another name.
keep_apart() {
	local n line
	for n in 1 2; do
		line=$(reports "$n" "$1") && break
	done
	line=${line#*under another name: }
	(cd "$(mnt "$n")" && eval "${line%%;*}" && sync files/)
}

# bats test_tags=extended
@test "folders with trillions of paths are merged by their blocks, or refused with a remedy" {
	move_in_apart paths folders
	wait_for 60 grep -q '^files/paths/sub/0/0/.*conflict' "$(mnt 1)/status/conflicts"
	wait_for 60 is_settled paths 1 2

	stage "repeated shards are refused"
	move_in_apart shards shards
	wait_for 60 reports_limit shards 'link to the same subfolders'
	keep_apart shards
	wait_for 60 has_versions 1 shards 1 2
	wait_for 20 fails reports_limit shards merged
}

# bats test_tags=extended
@test "a folder that has had 500 actors forgets the old ones, and is still merged" {
	share full old:0 gone:0
	fill_actors full
	host_unplug 2
	change 1 full one:1
	rm "$F2/full/gone"
	change 2 full two:2
	[ "$(actors_of 2 full | wc -l)" = 128 ]
	host_plug 2
	becomes full old:0 one:1 two:2
}

# keeps_actor NAME: whether a change on host 1 adds no actor. On a busy machine, a round trip can be too slow for that.
keeps_actor() {
	local before
	before=$(actors_of 1 "$1")
	change 1 "$1" "tries:$RANDOM"
	[ "$(actors_of 1 "$1")" = "$before" ]
}

@test "a machine keeps its actor while it is connected, and takes one new actor when it is cut off" {
	local before
	share steady a:0
	wait_for 60 keeps_actor steady
	before=$(actors_of 1 steady | wc -l)
	host_unplug 2
	change 1 steady a:1
	change 1 steady a:2
	[ "$(actors_of 1 steady | wc -l)" = $((before + 1)) ]
}
