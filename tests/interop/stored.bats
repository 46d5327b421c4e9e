#!/usr/bin/env bats
# files/ on two hosts with a real Kubo each: what is written on one of them is stored in the cluster, also
# while the other host, Kubo or pinfs is away. Their changes are not merged; merge.bats has that.
# bats file_tags=root,long
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_kubo || return 0
	export CLUSTER_FUSE_MERGE=false
	two_hosts
}

setup() {
	skip_without_kubo
	F1=$(mnt 1)/files
	F2=$(mnt 2)/files
	D=$BATS_TEST_TMPDIR
}

kubo_end() {
	stop_pid "$(cat "$BATS_FILE_TMPDIR/kubo$1.pid")"
}

# pins_of NAME [N]: prints the documents of the present pins with this name on host N.
pins_of() {
	jq -c --arg name "$1" 'select(.name == $name and .metadata.replaced == null)' "$(mnt "${2:-1}")/state/export"
}

# shows PATH TEXT: whether the file has this text.
shows() {
	[ "$(timeout 5 cat "$1")" = "$2" ]
}

make_site() {
	mkdir -p "$1/photos"
	echo '<html>' >"$1/index.html"
	seq 200000 >"$1/photos/numbers"
}

@test "what one member writes can be read and changed on the other" {
	make_site "$D/site"
	cp -r "$D/site" "$F1/"
	sync "$F1/site"
	wait_for 20 diff -r "$D/site" "$F2/site"

	echo more >>"$D/site/index.html"
	rm -r "$D/site/photos"
	rsync -r --delete "$D/site/" "$F2/site/"
	sync "$F2/site"
	wait_for 20 diff -r "$D/site" "$F1/site"

	rm -r "$F1/site"
	sync "$F1/"
	wait_for 20 fails test -e "$F2/site"
}

# has_copies NAME COPIES: whether both members show this number for the present pin.
has_copies() {
	local n line
	line="$2 $(pins_of "$1" | jq -r .cid) $1"
	for n in 1 2; do
		[ "$(grep " $1\$" "$(mnt "$n")/status/copies")" = "$line" ] || return
	done
}

@test "status/copies says how many members have the present version of a folder" {
	mkdir "$F1/my copies"
	sync "$F1/my copies"
	wait_for 30 has_copies "my copies" 2/2
	kubo_end 2
	echo new >"$F1/my copies/text"
	sync "$F1/my copies"
	grep -x '1/2 .* my copies' "$(mnt 1)/status/copies"
	wait_for 20 has_copies "my copies" 1/2
	host_kubo 2
	wait_for 60 has_copies "my copies" 2/2
}

@test "random system calls on members that take turns have the same results as in a local folder" {
	timeout $((120 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/../bats/lib/same-calls.py" "$D" 800 "$(mnt 1)" "$(mnt 2)"
}

@test "a change on a member that does not hold the folder does not fetch the other files" {
	local cid before after
	mkdir "$D/films"
	echo one >"$D/films/list"
	for i in 1 2 3 4 5 6; do
		head -c 10000000 /dev/urandom >"$D/films/$i"
	done
	# shellcheck disable=SC2154 # set by common.bash
	cid=$(on 1 env IPFS_PATH="$BATS_FILE_TMPDIR/kubo1" "$peers_bin/ipfs" add -r -Q "$D/films")
	jq -nc --arg peer "$(peer_id 1)" '{name: "films", replication_factor_min: 1, replication_factor_max: 1,
		user_allocations: [$peer]}' >"$(mnt 1)/pins/$cid.json"
	wait_for 20 shows "$F2/films/list" one

	before=$(kubo_on 2 repo/stat | jq .RepoSize)
	echo two >>"$F2/films/list"
	sync "$F2/films"
	after=$(kubo_on 2 repo/stat | jq .RepoSize)
	[ $((after - before)) -lt 2000000 ]

	wait_for 20 shows "$F1/films/list" $'one\ntwo'
	cid=$(pins_of films | jq -r .cid)
	kubo_pins 1 "$cid"
	run ! kubo_pins 2 "$cid"
	[ "$(pins_of films | jq -r '.allocations[]')" = "$(peer_id 1)" ]
	cmp "$F2/films/3" "$D/films/3"
}

# pin_on N NAME: pins a folder with one file on host N alone, from the Kubo of host 1, and prints the CID.
pin_on() {
	local cid
	mkdir "$D/$2"
	echo one >"$D/$2/text"
	# shellcheck disable=SC2154 # set by common.bash
	cid=$(on 1 env IPFS_PATH="$BATS_FILE_TMPDIR/kubo1" "$peers_bin/ipfs" add -r -Q "$D/$2")
	jq -nc --arg peer "$(peer_id "$1")" --arg name "$2" '{name: $name, replication_factor_min: 1,
		replication_factor_max: 1, user_allocations: [$peer]}' >"$(mnt 1)/pins/$cid.json"
	echo "$cid"
}

@test "a change that sync has acknowledged counts as stored, also if its member cannot be reached afterwards" {
	local cid
	cid=$(pin_on 1 away)
	wait_for 20 shows "$F2/away/text" one
	echo two >>"$F2/away/text"
	sync "$F2/away"
	host_unplug 2
	wait_for 5 test ! -s "$(mnt 2)/status/files"
	host_plug 2
}

# both_see NAME TEXT...: whether the versions of the file NAME/text on each host are these, in any order.
both_see() {
	local at texts name=$1
	shift
	for at in "$F1" "$F2"; do
		texts=$(timeout 10 cat "$at/$name"/text "$at/$name"~????????/text | sort)
		[ "$texts" = "$(printf '%s\n' "$@" | sort)" ] || return 1
	done
}

@test "if both members change a folder while they are apart, both versions stay" {
	mkdir "$F1/plan"
	echo draft >"$F1/plan/text"
	sync "$F1/plan"
	wait_for 20 shows "$F2/plan/text" draft
	host_unplug 2
	echo "from host 1" >"$F1/plan/text"
	echo "from host 2" >"$F2/plan/text"
	sync "$F1/plan" "$F2/plan"
	host_plug 2
	wait_for 60 both_see plan "from host 1" "from host 2"
	[ "$(ls "$F1/")" = "$(ls "$F2/")" ]
	shows "$F1/plan/text" "$(cat "$F2/plan/text")"

	# A change replaces only the version to which it was made.
	echo "agreed" >"$F1/plan/text"
	sync "$F1/plan"
	wait_for 20 shows "$F2/plan/text" agreed
	[ "$(pins_of plan | wc -l)" = 2 ]
}

# has_draft FOLDER: whether the new name or an earlier version has the draft.
has_draft() {
	timeout 10 grep -rqx draft "$1/project" "$1/idea~versions"
}

@test "a folder that one member renames can be brought back if the other one changes it meanwhile" {
	mkdir "$F1/idea"
	echo draft >"$F1/idea/text"
	sync "$F1/idea"
	wait_for 20 shows "$F2/idea/text" draft
	host_unplug 2
	mv "$F1/idea" "$F1/project"
	sync "$F1/"
	mkdir "$F2/more" # of two concurrent changes to a pin, that with the longer history wins
	sync "$F2/more"
	echo new >"$F2/idea/text"
	sync "$F2/idea"
	host_plug 2
	for at in "$F1" "$F2"; do
		wait_for 60 shows "$at/idea/text" new
		wait_for 20 has_draft "$at"
	done
}

@test "a version that is stored after that of another member has the options of the pin that it changed" {
	local cid
	mkdir "$F1/late"
	echo draft >"$F1/late/text"
	sync "$F1/late"
	cid=$(pins_of late | jq -r .cid)
	pins_of late | jq -c '.metadata.team = "blue"' >"$D/document"
	cat "$D/document" >"$(mnt 1)/pins/$cid.json"
	wait_for 20 shows "$F2/late/text" draft
	exec 5>"$F2/late/text"
	kubo_end 2
	echo "from host 2" >&5
	exec 5>&-
	echo "from host 1" >"$F1/late/text"
	sync "$F1/late"
	wait_for 20 ours_has 2 "$(pins_of late | jq -r .cid)"
	host_kubo 2
	wait_for 30 sync "$F2/late"
	wait_for 20 both_see late "from host 1" "from host 2"
	[ "$(pins_of late | jq -r .metadata.team)" = $'blue\nblue' ]
}

@test "a folder stays if one member changes it while the other one removes it" {
	for name in kept1 kept2; do
		mkdir "$F1/$name"
		echo old >"$F1/$name/text"
	done
	sync "$F1/"
	wait_for 20 both_see kept2 old
	wait_for 20 both_see kept1 old
	host_unplug 2
	rm -r "$F1/kept1" "$F2/kept2"
	echo new >"$F2/kept1/text"
	echo new >"$F1/kept2/text"
	sync "$F1/" "$F2/"
	[ ! -e "$F1/kept1" ]
	[ ! -e "$F2/kept2" ]
	host_plug 2
	wait_for 60 both_see kept1 new
	wait_for 60 both_see kept2 new
}

few_attempts() {
	[ "$(grep -c "files/offline is not stored in the cluster yet" "$(mnt 1).log")" -le 2 ]
}

@test "what is written while Kubo is down is stored when it is back" {
	make_site "$D/offline"
	kubo_end 1
	cp -r "$D/offline" "$F1/"
	diff -r "$D/offline" "$F1/offline"
	refused "Connection refused" sync "$F1/offline"
	grep -F 'files/offline: Connection refused: ' "$(mnt 1)/why"
	diff -r "$D/offline" "$F1/offline"
	stays 2 few_attempts
	host_kubo 1
	sync "$F1/offline"
	wait_for 30 kubo_meets 2
	wait_for 20 diff -r "$D/offline" "$F2/offline"
}

# cid_changed NAME CID: whether the cluster has a version after this one.
cid_changed() {
	[ "$(pins_of "$1" | jq -r .cid)" != "$2" ]
}

# change_uncopied NAME: pins a folder on host 2 alone, stops the Kubo there, and changes the folder on host 1.
# The first version is left in cid.
change_uncopied() {
	cid=$(pin_on 2 "$1")
	wait_for 20 kubo_pins 2 "$cid"
	kill -STOP "$(cat "$BATS_FILE_TMPDIR/kubo2.pid")"
	echo two >>"$F1/$1/text"
	wait_for 20 cid_changed "$1" "$cid"
}

@test "sync says so if Kubo ends here before the member that is to hold the folder has it" {
	change_uncopied remote
	kubo_end 1
	kill -CONT "$(cat "$BATS_FILE_TMPDIR/kubo2.pid")"
	refused "Connection refused" timeout $((10 * PINFS_SLOW)) sync "$F1/remote"
	host_kubo 1
	wait_for 30 sync "$F1/remote"
	wait_for 20 shows "$F2/remote/text" $'one\ntwo'
}

# lose_held: removes from Kubo 1 what is no pin of the cluster.
lose_held() {
	local cid
	for cid in $(kubo_on 1 'pin/ls?type=recursive' | jq -r '.Keys | keys[]'); do
		ours_has 1 "$cid" || kubo_on 1 "pin/rm?arg=$cid"
	done
	kubo_on 1 repo/gc
}

@test "what the Kubo of a host has lost before other members have copied it is sent to Kubo again" {
	change_uncopied lost
	lose_held >"$D/collected"
	grep -F '"Key"' "$D/collected"
	# If Kubo 2 asked before the content is back, it would ask again only after 30 seconds.
	wait_for 20 kubo_on 1 "block/stat?arg=$(pins_of lost | jq -r .cid)&offline=true"
	kill -CONT "$(cat "$BATS_FILE_TMPDIR/kubo2.pid")"
	timeout $((20 * PINFS_SLOW)) sync "$F1/lost"
	wait_for 20 shows "$F2/lost/text" $'one\ntwo'
}

# expire_soon CID: lets the pin expire in a minute.
expire_soon() {
	jq -c '.expire_at = (now + 60 | floor | todate)' "$(mnt 1)/pins/$1.json" >"$D/document"
	cat "$D/document" >"$(mnt 1)/pins/$1.json"
}

# stays_longer CID: whether the pin stays for half an hour or longer.
stays_longer() {
	jq -e '(.expire_at | fromdate) > now + 1800' "$(mnt 1)/pins/$1.json"
}

@test "an earlier version does not expire before a member has all content of the next one, also after a restart" {
	local cid
	change_uncopied copied
	stop_pid "$(cat "$(mnt 1).pid")"
	ours_start 1
	expire_soon "$cid"
	wait_for 20 stays_longer "$cid"
	kill -CONT "$(cat "$BATS_FILE_TMPDIR/kubo2.pid")"
	wait_for 20 sync "$F1/copied"
	expire_soon "$cid"
	stays 3 fails stays_longer "$cid"
}

@test "a version that was replaced while its member was down does not come back" {
	mkdir "$F1/doc"
	echo first >"$F1/doc/text"
	exec 5>>"$F1/doc/text"
	wait_for 20 shows "$F2/doc/text" first
	wait_for 20 kubo_pins 2 "$(pins_of doc 2 | jq -r .cid)"
	kill -KILL "$(cat "$(mnt 1).pid")"
	wait_for 5 gone "$(cat "$(mnt 1).pid")"
	exec 5>&-
	echo second >"$F2/doc/text"
	sync "$F2/doc"
	kubo_end 1
	ours_start 1
	wait_for 20 ours_has 1 "$(pins_of doc 2 | jq -r .cid)"
	host_kubo 1
	sync "$F1/"
	wait_for 30 kubo_meets 2
	wait_for 20 both_see doc second
	[ "$(pins_of doc 2 | wc -l)" = 1 ]
}

@test "a program that has a file open changes the present version, also if that is of another member" {
	local i
	mkdir "$F1/open"
	echo first | tee "$F1/open/text" >"$F1/open/replaced"
	exec 5>>"$F1/open/log" 6>>"$F1/open/replaced" 7>>"$F1/open/other" 8>"$F1/open/unlinked"
	rm "$F1/open/unlinked"
	for i in 5 6 7; do
		echo 1 >&"$i"
	done
	wait_for 20 grep -x 'open: stored, but a program has a file open for writing' "$(mnt 1)/status/files"
	wait_for 20 shows "$F2/open/log" 1
	echo second >"$F2/open/text"
	echo second >"$F2/open/replaced"
	sync "$F2/open"
	wait_for 20 shows "$F1/open/text" second
	echo 2 >&5
	refused "Stale file handle" eval 'echo 2 >&6'
	[ "$(stat -Lc %s /dev/fd/7)" = 2 ]
	echo 2 >&7
	echo 2 >&8
	wait_for 20 shows "$F2/open/log" $'1\n2'
	wait_for 20 shows "$F2/open/other" $'1\n2'
	for at in "$F1" "$F2"; do
		[ "$(cat "$at/open/text" "$at/open/replaced")" = $'second\nsecond' ]
	done
	[ "$(pins_of open | wc -l)" = 1 ]

	rm -r "$F2/open"
	sync "$F2/"
	wait_for 20 fails test -e "$F1/open"
	refused "Stale file handle" eval 'echo 3 >&5'
	exec 5>&- 6>&- 7>&- 8>&-
	wait_for 20 test ! -s "$(mnt 1)/status/files"
	[ ! -e "$F1/open" ]
	[ ! -e "$F2/open" ]
}

# copies_below KIB: whether host 1's log of the changes in files/ takes less.
copies_below() {
	[ "$(du -sk --exclude ballast "$(cfg 1)/lmdb/files/log" | cut -f 1)" -lt "$1" ]
}

@test "a file that did not change is stored once, also if the kernel has forgotten it" {
	mkdir "$F1/forgotten"
	head -c 20000000 /dev/urandom >"$F1/forgotten/film"
	exec 5>"$F1/forgotten/log"
	mount -i -o remount "$(mnt 1)"
	wait_for 20 copies_below 1000
	exec 5>&-
}
