#!/usr/bin/env bats
# Nothing that was written to files/ is lost: programs change folders on one of two hosts, while pinfs or
# Kubo is killed or stopped, Kubo collects garbage, or the host loses its power. The same commands change a
# plain copy, unless they failed. After each round, the mounts of both hosts and the content that
# Kubo has are equal to this copy. There is one copy of each pin in the cluster.
#
# Kubo and pinfs have a disk each. On a common disk, the sync of Kubo's repository would also write the files of
# pinfs, and so hide a missing fsync.
#
#   PINFS_SEED=N            the first seed; each round has the next one (default: 1)
#   PINFS_STORED_ROUNDS=N   rounds, one after the other on the same cluster (default: 3)
# bats file_tags=root,btrfs-release
load ../bats/lib/common
load lib/hosts
load lib/random

STEPS=8 # per round

setup_file() {
	journey_begin
	have_kubo || return 0
	local n name
	for n in 1 2; do
		host_add "$n"
		kubo_in_reach "$n"
		ours_init "$n" '.ipfs_connector.ipfshttp.connect_swarms_delay = "1s" | .fuse.max_unpins = -1
			| .cluster.replication_factor_min = 1 | .cluster.replication_factor_max = 1'
	done
	peers_know 1 2
	peers_know 2 1
	for name in {kubo,c}{1,2}; do
		disk_make "$name"
		mv "$BATS_FILE_TMPDIR/$name" "$(disk "$name")/"
		ln -s "disk-$name/$name" "$BATS_FILE_TMPDIR/"
	done
	disks_sync
}

setup() {
	skip_without_kubo
	start
	disks_sync # a power failure would empty the blocks that Kubo has fetched for readers of the last test
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || {
		cat "$BATS_FILE_TMPDIR/trace"
		echo "repeat with PINFS_SEED=${seed:-} PINFS_STORED_ROUNDS=1"
	}
	journey_log
}

say() {
	echo "$(date +%T) $*" >>"$BATS_FILE_TMPDIR/trace"
}

# --- the hosts ---------------------------------------------------------------------------

# disk NAME: prints the mount point of the disk for a folder: kuboN of Kubo, or cN of pinfs, on host N.
disk() {
	echo "$BATS_FILE_TMPDIR/disk-$1"
}

# disk_make NAME: creates a file system that can lose its power. Containers often cannot mount one: then no host
# loses its power.
disk_make() {
	mkdir "$(disk "$1")"
	truncate -s 2G "$(disk "$1").image"
	"mkfs.${JOURNEY_DISKS:-ext4}" -q "$(disk "$1").image"
	disk_mount "$1" || say "no power failures, since no image can be mounted here"
}

disk_mount() {
	mount -o loop,nobarrier "$(disk "$1").image" "$(disk "$1")"
}

# has_disks N: whether host N can lose its power.
has_disks() {
	mountpoint -q "$(disk "kubo$1")" && mountpoint -q "$(disk "c$1")"
}

# disks_sync: the kernel does this within half a minute.
disks_sync() {
	sync -f "$BATS_FILE_TMPDIR"/disk-*/
}

alive_file() {
	[ -e "$1" ] && alive "$(cat "$1")"
}

# start: starts what does not run.
start() {
	local n
	for n in 1 2; do
		alive_file "$BATS_FILE_TMPDIR/kubo$n.pid" || host_kubo "$n"
	done
	for n in 1 2; do
		alive_file "$(mnt "$n").pid" || ours_start "$n"
	done
	wait_for 60 kubo_meets 1
	for n in 1 2; do # for a second, pinfs still answers that Kubo is down
		wait_for 10 ls -R "$(mnt "$n")/files/"
	done
}

end() {
	local pid
	pid=$(cat "$2")
	kill "-$1" "$pid"
	wait_for 15 gone "$pid"
}

# power_failure N: only what was written to disk stays, since EXT4_IOC_SHUTDOWN does not write the journal. The
# programs are stopped first, so that neither of them runs while only one disk has failed.
# One process does all of this, since a child that closes a file of the stopped mount would wait for it.
power_failure() {
	local name pinfs kubo
	pinfs=$(cat "$(mnt "$1").pid") kubo=$(cat "$BATS_FILE_TMPDIR/kubo$1.pid")
	perl -e 'my @pids = splice @ARGV, 0, 2; kill STOP => @pids;
		for (@ARGV) { open my $disk, "<", $_ or die; my $how = pack "L", 2; ioctl $disk, 0x8004587d, $how or die $! }
		kill KILL => @pids' "$pinfs" "$kubo" "$(disk "c$1")" "$(disk "kubo$1")"
	wait_for 15 gone "$pinfs"
	wait_for 15 gone "$kubo"
	fusermount3 -uz "$(mnt "$1")"
	for name in "kubo$1" "c$1"; do
		wait_for 10 umount "$(disk "$name")"
		disk_mount "$name"
	done
}

# disturb TENTHS KIND: does this after some time, in the background.
disturb() {
	sleep "$(($1 / 10)).$(($1 % 10))"
	case $2 in
	pinfs*) end "${2#pinfs }" "$(mnt "$at").pid" ;;
	kubo*) end "${2#kubo }" "$BATS_FILE_TMPDIR/kubo$at.pid" ;;
	garbage)
		until [ -e "$D/quiet" ]; do
			kubo_on "$at" repo/gc
			sleep 0.5
		done
		;;
	esac >/dev/null 2>&1 3>&-
}

# --- changes -----------------------------------------------------------------------------

# change NAME... -- COMMAND...: runs the command in files/, then in the copy. NAME: what it changes. If it
# fails, its changes are unknown.
change() {
	local -a names=()
	while [ "$1" != -- ]; do
		names+=("$1")
		shift
	done
	shift
	say "$*"
	unsynced+=("${names[@]}")
	if (cd "$F" && timeout 100 "$@") >>"$BATS_FILE_TMPDIR/trace" 2>&1; then
		(cd "$copy" && "$@")
	else
		unknown+=("${names[@]}")
	fi
}

# choose TYPE: sets $chosen to a path in the copy; fails if there is none.
choose() {
	local -a all
	mapfile -t all < <(cd "$copy" && find . -mindepth 1 -type "$1" -printf '%P\n' | sort)
	[ ${#all[@]} -gt 0 ] || return 1
	roll ${#all[@]}
	chosen=${all[rolled]}
}

# No two files ever have the same name, so that diff can leave out names.
new_name() {
	made=$((made + 1))
	new=n$seed.$made
}

# make_tree FOLDER: a folder with some files, of which a few are large.
make_tree() {
	local i n
	mkdir -p "$1"
	roll 30
	n=$rolled
	for ((i = 0; i < n; i++)); do
		new_name
		roll 5000
		[ "$i" -ne 7 ] || rolled=$((rolled * 300))
		seq "$made" $((made + rolled)) >"$1/$new"
	done
	new_name
	mkdir "$1/$new"
	echo "$new" >"$1/$new/$new.txt"
}

a_change() {
	local from
	new_name
	pick add add add edit edit edit empty replace rsync move move_up remove
	choose f || picked=add
	case $picked in
	add)
		from=$new
		make_tree "$D/$from"
		choose d && [ $((made % 2)) = 0 ] || chosen=.
		change "$from" -- cp -r "$D/$from" "$chosen/"
		;;
	edit) change "${chosen##*/}" -- sh -c "echo $new >>$chosen" ;;
	empty) change "${chosen##*/}" -- sh -c ": >$chosen" ;;
	replace) change "${chosen##*/}" -- sed -i "1s/.*/$new/" "$chosen" ;;
	rsync)
		choose d || return 0
		from=$new
		cp -r "$copy/$chosen" "$D/$from"
		find "$D/$from" -type f | sort | head -n 2 | xargs -r rm
		make_tree "$D/$from"
		change "${chosen##*/}" -- rsync -r --delete "$D/$from/" "$chosen/"
		;;
	move) change "${chosen##*/}" "$new" -- mv "$chosen" "${chosen%/*}/$new" ;;
	move_up)
		choose d || return 0
		change "${chosen##*/}" "$new" -- mv "$chosen" "$new"
		;;
	remove)
		choose d || return 0
		change "${chosen##*/}" -- rm -r "$chosen"
		;;
	esac
}

# a_sync: after it, a power failure loses nothing.
a_sync() {
	if timeout 100 sync "$F/" 2>>"$BATS_FILE_TMPDIR/trace"; then
		say "synced"
		unsynced=()
	else
		say "sync failed"
	fi
}

# --- comparing ---------------------------------------------------------------------------

# same FOLDER [NAME...]: whether the folder is equal to the copy, except for these names and temporary files
# of programs that were interrupted.
same() {
	local folder=$1 name
	local -a except=()
	shift
	for name; do
		except+=(-x "$name" -x 'sed??????' -x '.*.??????')
	done
	timeout 100 diff -r "${except[@]}" "$copy" "$folder" >"$D/different" 2>&1
}

check() {
	same "$@" && return
	say "different: $(head -n 20 "$D/different")"
	return 1
}

# kubo_same: whether the pins have the content of the copy.
kubo_same() {
	local name cid
	rm -rf "$D/got"
	mkdir "$D/got"
	while read -r cid name; do
		kubo_on "$at" "get?arg=$cid" | tar x -C "$D/got"
		mv "$D/got/$cid" "$D/got/$name"
	done < <(jq -r 'select(.metadata.replaced == null) | "\(.cid) \(.name)"' "$(mnt "$at")/state/export")
	same "$D/got"
}

is_empty() {
	[ "$(ls "$1")" = "" ]
}

a_round() {
	local i from=$SECONDS other disturbing
	local -a unknown=() unsynced=()
	# shellcheck disable=SC2034 # for lib/random
	chance=$1
	seed=$1 made=0 D=$BATS_TEST_TMPDIR/$1 copy=$D/copy
	mkdir -p "$copy"
	pick 1 2
	at=$picked F=$(mnt "$at")/files other=$((3 - at))
	pick "pinfs KILL" "pinfs KILL" "pinfs TERM" "kubo KILL" "kubo KILL" "kubo TERM" garbage garbage power power
	[ "$picked" != power ] || has_disks "$at" || picked=garbage
	trouble=$picked
	roll 30
	say "--- seed $seed: $trouble on host $at after $rolled/10 s"
	disturb "$rolled" "$trouble" &
	disturbing=$!
	for ((i = 0; i < STEPS && ${#unknown[@]} == 0; i++)); do
		a_change
		roll 3
		[ "$rolled" != 0 ] || a_sync
	done
	if [ "$trouble" = power ]; then
		say "power failure"
		power_failure "$at"
		unknown+=("${unsynced[@]}")
	fi
	touch "$D/quiet"
	wait "$disturbing"
	start
	check "$F/" "${unknown[@]}"
	# A file that is complete but was not closed has to be written again, too.
	[ ${#unknown[@]} = 0 ] || rsync -rI --delete "$copy/" "$F/"
	wait_for 90 sync "$F/" # Kubo sometimes needs a second attempt to get blocks from another one
	check "$F/"
	kubo_on 1 repo/gc >/dev/null
	kubo_on 2 repo/gc >/dev/null
	kubo_same || check "$D/got"
	wait_for 60 same "$(mnt "$other")/files/" || check "$(mnt "$other")/files/"
	echo "# ... seed $seed: $trouble, $(find "$copy" | wc -l) files, $((SECONDS - from)) s" >&3
	rm -rf "$D" "${F:?}"/*
	wait_for 90 sync "$F/"
	wait_for 20 is_empty "$(mnt "$other")/files/"
	disks_sync
}

@test "what programs write to files/ is not lost while pinfs, Kubo and hosts fail" {
	local first=${PINFS_SEED:-1} s
	for ((s = first; s < first + ${PINFS_STORED_ROUNDS:-3}; s++)); do
		a_round "$s"
	done
}

@test "what sync acknowledged stays after a power failure while a file is open" {
	has_disks 1 || skip "no image can be mounted here"
	F=$(mnt 1)/files
	mkdir "$F/open"
	exec 5>"$F/open/log"
	echo 1 >&5
	echo text >"$F/open/text"
	sync "$F/open"
	power_failure 1
	exec 5>&-
	start
	[ "$(cat "$F/open/log" "$F/open/text")" = $'1\ntext' ]
	# The shell never closed the file, so it is a draft that the user has to accept.
	grep 'log is unfinished' "$(mnt 1)/status/files"
	touch "$F/open/log"
	sync "$F/open"
}

@test "a version that was replaced while its host had no power does not come back" {
	has_disks 1 || skip "no image can be mounted here"
	local cid f2
	F=$(mnt 1)/files f2=$(mnt 2)/files
	mkdir "$F/doc"
	echo first >"$F/doc/text"
	sync "$F/doc"
	cid=$(jq -r 'select(.name == "doc") | .cid' "$(mnt 1)/state/export")
	wait_for 20 ours_has 2 "$cid"
	power_failure 1
	host_kubo 1
	kubo_on 1 "swarm/connect?arg=/ip4/$(host_ip 2)/tcp/4001/p2p/$(kubo_on 2 id | jq -r .ID)" # pinfs would do this
	wait_for 60 cat "$f2/doc/text"
	echo second >"$f2/doc/text"
	wait_for 20 jq -e .metadata.replaced "$(mnt 2)/pins/$cid.json"
	rm "$(mnt 2)/pins/$cid.json"
	start
	sync "$F/"
	[ "$(cat "$F/doc"*/text)" = second ]
	[ "$(cat "$f2/doc"*/text)" = second ]
}

# fsync_as_writer FILE: unlike sync(1), which waits for the cluster.
fsync_as_writer() {
	perl -MIO::Handle -e 'open my $file, "+<", shift or die $!; $file->sync or die $!' "$1"
}

@test "a hard link to a file that was synced has its content after a power failure" {
	has_disks 1 || skip "no image can be mounted here"
	F=$(mnt 1)/files
	mkdir "$F/objects"
	exec 5>"$F/objects/log"
	echo 1 >&5
	seq 100000 >"$F/objects/new"
	fsync_as_writer "$F/objects/new"
	ln "$F/objects/new" "$F/objects/pack"
	rm "$F/objects/new"
	echo 2 >&5                       # otherwise the log may be on disk already, and its fsync does nothing
	fsync_as_writer "$F/objects/log" # which writes the names to disk, but no content
	power_failure 1
	exec 5>&-
	start
	seq 100000 | cmp - "$F/objects/pack"
}

@test "a version that only another member has pinned can be read after a power failure of the host that wrote it" {
	has_disks 1 || skip "no image can be mounted here"
	local cid
	F=$(mnt 1)/files
	mkdir "$F/away"
	echo first >"$F/away/text"
	sync "$F/away"
	cid=$(jq -r 'select(.name == "away") | .cid' "$(mnt 1)/state/export")
	jq --arg peer "$(peer_id 2)" '.user_allocations = [$peer] | .allocations = [$peer]' "$(mnt 1)/pins/$cid.json" \
		>"$BATS_TEST_TMPDIR/$cid.json"
	cp "$BATS_TEST_TMPDIR/$cid.json" "$(mnt 1)/pins/"
	wait_for 20 has_pinned 2 "$cid"
	seq 1000 >"$F/away/text"
	sync "$F/away"
	echo 1 | dd of="$(disk kubo1)/other" conv=fsync # which writes the names of the blocks to disk, but no content
	power_failure 1
	start
	seq 1000 | cmp - "$F/away/text"
	# The mount may have used its log.
	cid=$(pin_named away "$(mnt 1)")
	kubo_on 1 "cat?arg=$cid/text&offline=true" | cmp - <(seq 1000)
}

# has_pinned N CID: whether host N says so.
has_pinned() {
	[ "$(ls "$(mnt "$1")/status/by/pinned/$2.json")" ]
}

@test "content that is pinned stays after a power failure" {
	has_disks 2 || skip "no image can be mounted here"
	local cid i
	mkdir "$BATS_TEST_TMPDIR/many"
	for i in {1..300}; do
		echo "$i" >"$BATS_TEST_TMPDIR/many/$i"
	done
	# shellcheck disable=SC2154 # set by common.bash
	cid=$(on 2 env IPFS_PATH="$BATS_FILE_TMPDIR/kubo2" "$peers_bin/ipfs" add -r -Q --pin=false "$BATS_TEST_TMPDIR/many")
	jq -nc --arg peer "$(peer_id 2)" '{name: "many", user_allocations: [$peer]}' >"$(mnt 2)/pins/$cid.json"
	wait_for 20 has_pinned 2 "$cid"
	power_failure 2
	stop_pid "$(cat "$BATS_FILE_TMPDIR/kubo1.pid")"
	host_kubo 2
	on 2 env IPFS_PATH="$BATS_FILE_TMPDIR/kubo2" "$peers_bin/ipfs" get -o "$BATS_TEST_TMPDIR/got" "$cid"
	diff -r "$BATS_TEST_TMPDIR/many" "$BATS_TEST_TMPDIR/got"
}
