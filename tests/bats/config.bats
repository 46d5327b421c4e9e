#!/usr/bin/env bats
# The configuration as people and tools write it: variables, files and the command line.
load lib/common

setup() {
	D=$BATS_TEST_TMPDIR/config
	M=$BATS_TEST_TMPDIR/mnt
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	detach_all
}

@test "an empty CLUSTER_SECRET counts as unset, and the secret of the file stays in force" {
	local empty
	for empty in "" $'\r'; do
		rm -rf "$D"
		pinfs_init "$D"
		CLUSTER_SECRET=$empty pinfs_start "$M" "$D"
		[ "$(jq -r .cluster.secret "$M/config/service.json")" = XXX_hidden_XXX ]
		pinfs_stop "$M"
	done
}

@test "a peer without a secret warns at every start that any host can join" {
	pinfs_init "$D"
	config_set "$D" '.cluster.secret = ""'
	pinfs_start "$M" "$D"
	grep -q 'cluster.secret is empty: any machine' "$M.log"
	pinfs_stop "$M"
	: >"$M.log"
	pinfs_start "$M" "$D" -o offline
	grep -q 'cluster.secret is empty: any machine' "$M.log"
}

@test "settings without effect are listed once at the start" {
	pinfs_init "$D"
	config_set "$D" '.cluster.listen_multiaddress += ["/ip4/0.0.0.0/udp/9096/quic"]' # a default
	pinfs_start "$M" "$D" -o offline
	fails grep 'settings without effect' "$M.log"
	pinfs_stop "$M"
	config_set "$D" '.cluster.pubsub.seen_messages_ttl = "1h"'
	pinfs_start "$M" "$D" -o offline
	[ "$(grep -c 'settings without effect' "$M.log")" = 1 ]
	grep 'settings without effect' "$M.log" | grep -qF cluster.pubsub.seen_messages_ttl
}

peer_a=/ip4/127.0.0.9/tcp/9096/p2p/12D3KooWC7LBFfAHYchqUWwzTyjTiMac4AtVmSvqMoEWUA1pQbkk
peer_b=/dns4/example.org/tcp/9096/p2p/12D3KooWKCuiYfRSDeKx13qBkgVaYeGKZMZxTzWbAT4NrEoVwW1p

@test "lines that a user added to peerstore stay, beside the addresses found by the peer" {
	pinfs_init "$D"
	printf '\xef\xbb\xbf# beta, down until May\r\n/ip4/slip of the pen\r\n' >"$D/peerstore"
	chmod 600 "$D/peerstore"
	pinfs_start "$M" "$D" --bootstrap "$peer_a"
	wait_for 10 grep -qF "$peer_a" "$D/peerstore"
	pinfs_stop "$M"
	[ "$(head -n 2 "$D/peerstore")" = "# beta, down until May"$'\n'"/ip4/slip of the pen" ]
	[ "$(stat -c %a "$D/peerstore")" = 600 ]
}

# bats test_tags=root
@test "a peerstore and a service.json that are mounted as single files are written in place" {
	pinfs_init "$D"
	touch "$BATS_TEST_TMPDIR/peerstore"
	cp "$D/service.json" "$BATS_TEST_TMPDIR/service.json"
	mount --bind "$BATS_TEST_TMPDIR/peerstore" "$D/peerstore"
	mount --bind "$BATS_TEST_TMPDIR/service.json" "$D/service.json"
	pinfs_start "$M" "$D" --bootstrap "$peer_a"
	wait_for 10 grep -qF "$peer_a" "$BATS_TEST_TMPDIR/peerstore"
	pinfs_stop "$M"
	run -0 "$PINFS" --init --force --peers "$peer_b" -o "config=$D"
	[ "$(cat "$BATS_TEST_TMPDIR/peerstore")" = "$peer_b" ]
	grep -qF "$peer_a" "$D"/peerstore.2*
	run ! cmp "$BATS_TEST_TMPDIR/service.json" "$D"/service.json.2*
	run ! grep -qF "${peer_b##*/}" "$D"/service.json.2*
	grep -qF "${peer_b##*/}" "$BATS_TEST_TMPDIR/service.json"
	umount "$D/peerstore" "$D/service.json"
}

@test "a configuration behind symbolic links is read and rewritten at their targets, and the links stay" {
	local name elsewhere=$BATS_TEST_TMPDIR/elsewhere
	pinfs_init "$D"
	mkdir "$elsewhere"
	touch "$D/peerstore"
	for name in service.json identity.json peerstore; do
		mv "$D/$name" "$elsewhere/$name"
		ln -s "$elsewhere/$name" "$D/$name"
	done
	mkdir "$elsewhere/lmdb"
	ln -s "$elsewhere/lmdb" "$D/lmdb"
	pinfs_start "$M" "$D" --bootstrap "$peer_a"
	wait_for 10 grep -qF "$peer_a" "$elsewhere/peerstore"
	pinfs_stop "$M"
	[ -s "$elsewhere/lmdb/data.mdb" ]
	cp "$elsewhere/service.json" "$BATS_TEST_TMPDIR/before.json"
	run -0 "$PINFS" --init --force --peers "$peer_b" -o "config=$D"
	cmp "$BATS_TEST_TMPDIR/before.json" "$D"/service.json.20*
	grep -qF "${peer_b##*/}" "$elsewhere/service.json"
	for name in service.json peerstore; do
		[ -L "$D/$name" ]
	done
}

@test "a symbolic link in place of a file that only pinfs writes is refused by name, and its target stays unchanged" {
	local name
	pinfs_init "$D"
	pinfs_start "$M" "$D" -o offline
	pinfs_stop "$M"
	echo mine >"$BATS_TEST_TMPDIR/mine"
	for name in cluster.lock lmdb/audit lmdb/events lmdb/lock.mdb; do
		rm -f "$D/$name"
		ln -s "$BATS_TEST_TMPDIR/mine" "$D/$name"
		run ! "$PINFS" -o "config=$D,offline" "$M"
		[[ $output == *"$D/$name is a symbolic link"* ]]
		run ! "$PINFS" --check -o "config=$D,offline" "$M"
		[[ $output == *"BAD "*"$D/$name is a symbolic link"* ]]
		rm "$D/$name"
	done
	ln -s "$BATS_TEST_TMPDIR/mine" "$D/lmdb/mounted.tmp"
	ln -s "$BATS_TEST_TMPDIR/mine" "$D/lmdb/audit.kept.new"
	pinfs_start "$M" "$D"
	pinfs_stop "$M"
	[ "$(cat "$BATS_TEST_TMPDIR/mine")" = mine ]
}

# agree VERDICT OPTIONS: succeeds if --check and a start agree about the data folder.
agree() {
	run "$PINFS" --check -o "config=$D,$2"
	[[ $output == *"$1 "*" data folder:"* ]]
	if [ "$1" = BAD ]; then
		run ! timeout 20 "$PINFS" -o "config=$D,$2" "$M" 3>&-
	else
		pinfs_start "$M" "$D" -o "$2"
		pinfs_stop "$M"
	fi
}

@test "--check accepts a read-only folder only if a start does" {
	[ "$(id -u)" -ne 0 ] || skip "root can write everywhere"
	pinfs_init "$D"
	pinfs_start "$M" "$D" -o offline
	pinfs_stop "$M"
	agree ok offline
	agree ok ro
	chmod 400 "$D/lmdb/data.mdb"
	agree BAD offline,ro # it writes to the folder if possible
	chmod 600 "$D/lmdb/data.mdb"
	chmod 500 "$D" "$D/lmdb"
	agree BAD offline
	agree BAD ro
	agree ok offline,ro
	chmod 000 "$D/lmdb/data.mdb"
	agree BAD offline,ro
	chmod 700 "$D" "$D/lmdb"
}

# refused_twice REASON [MOUNTPOINT]: --check and a start name the same reason.
refused_twice() {
	run ! "$PINFS" --check -o "config=$D,offline" "${2:-$M}"
	[[ $output == *"BAD "*"$1"* ]]
	run ! timeout 20 "$PINFS" -o "config=$D,offline" "${2:-$M}" 3>&-
	[[ $output == *"pinfs: "*"$1"* ]]
}

@test "--check refuses the folders and mount points that a start refuses" {
	pinfs_init "$D"
	mkdir "$M"
	refused_twice "must not contain each other" "$BATS_TEST_TMPDIR"
	touch "$D/lmdb"
	refused_twice "$D/lmdb is not a folder"
	rm "$D/lmdb"
	mkdir -m 1777 "$D/lmdb"
	refused_twice "the folder $D/lmdb is for all users"
	rmdir "$D/lmdb"
	ln -s "$BATS_TEST_TMPDIR/disk" "$D/lmdb"
	refused_twice "$D/lmdb is a symbolic link to $BATS_TEST_TMPDIR/disk, which does not exist"
	rm "$D/lmdb"
	if accounts_there; then
		chgrp pinners "$D"
		chmod g+w "$D"
		refused_twice "other members of its group can write to the folder $D: chmod g-w $D"
		chmod g-w "$D"
	fi
	pinfs_start "$M" "$D" -o offline
	cp -r "$D" "$D.2"
	D=$D.2 refused_twice "already mounted at $M"
}

# pasted COMMAND: runs what the last message suggests, from COMMAND to the end of the line, as a shell
# would where somebody pastes it.
pasted() {
	[[ $output == *"$1 "* ]]
	output=$1\ ${output##*"$1 "}
	eval "${output%%$'\n'*}"
}

@test "commands in messages can be pasted into a shell, also with a folder named it's \$(mine)" {
	D="$BATS_TEST_TMPDIR/it's \$(mine)"
	M="$BATS_TEST_TMPDIR/it's"
	pinfs_init "$D"
	chmod o+w "$D"
	run ! "$PINFS" -o "config=$D,offline" "$M"
	pasted chmod
	chmod 644 "$D/service.json"
	run "$PINFS" --check -o "config=$D,offline" "$M"
	pasted "chmod 600"
	[ "$(stat -c %a "$D" "$D/service.json")" = 700$'\n'600 ]

	pinfs_start "$M" "$D" -o offline
	touch "$M/pins/$(cid_of kept).json"
	wait_for 20 test -e "$D/store-id"
	pinfs_init "$D.2"
	run ! "$PINFS" -o "config=$D.2,offline" "$M"
	pasted "fusermount3 -u"
	wait_for 10 test ! -e "$D/cluster.lock"
	rm -r "$D/lmdb"
	pinfs_start "$M" "$D" -o offline
	output=$(grep -F "is missing" "$M/health/problems")
	pasted rm
	run ! grep -F "is missing" "$M/health/problems"
}

@test "a usage error names the option in one line, without printing the usage" {
	run -2 "$PINFS" --foreground "$M"
	[ "${#lines[@]}" -le 2 ]
	[[ ${lines[0]} == *--foreground* ]]
}

# bats test_tags=root
@test "an unreadable folder is not reported as missing" {
	pinfs_init "$D"
	chmod 700 "$D"
	cp "$PINFS" "$BATS_TEST_TMPDIR/pinfs"
	chmod 755 "$BATS_TEST_TMPDIR" "$BATS_FILE_TMPDIR" "$BATS_TEST_TMPDIR/pinfs"
	mkdir -m 777 "$M"
	run setpriv --reuid=65534 --regid=65534 --clear-groups \
		"$BATS_TEST_TMPDIR/pinfs" -f -o "config=$D" "$M"
	[ "$status" -ne 0 ]
	[[ $output == *"ermission denied"* ]]
}

@test "Kubo can be reached through a Unix socket" {
	local socket=$BATS_TEST_TMPDIR/api.sock
	pinfs_init "$D"
	config_set "$D" '.ipfs_connector.ipfshttp.node_multiaddress = $at' --arg at "/unix$socket"
	run "$PINFS" --check -o "config=$D"
	[[ $output == *"BAD "*Kubo*"dial unix $socket"*"o such file"* ]]
	python3 "${BATS_TEST_FILENAME%/*}/lib/unix-kubo.py" "$socket" 2>/dev/null 3>&- &
	wait_for 10 curl -sf -X POST --unix-socket "$socket" http://localhost/api/v0/id
	run "$PINFS" --check -o "config=$D"
	kill "$!"
	[[ $output == *"ok "*"Kubo: kubo/over-a-socket"* ]]
}

@test "a peer's name may contain commas, backslashes and newlines" {
	local name
	pinfs_init "$D"
	for name in 'store 1, Berlin' 'a\b' 'x,allow_other' $'two\nlines'; do
		config_set "$D" '.cluster.peername = $name' --arg name "$name"
		pinfs_start "$M" "$D" -o offline
		run ! grep -q "$M .*allow_other" /proc/self/mounts
		pinfs_stop "$M"
	done
}

@test "a refused mount option is named" {
	pinfs_init "$D"
	run -2 "$PINFS" -f -o "config=$D,nonsense=1" "$M"
	[[ $output == *"unknown option(s): "*nonsense=1* ]]
}

# bats test_tags=root
@test "the background process keeps no working directory, descriptor or lock of its caller" {
	local pid dir=$BATS_TEST_TMPDIR/caller
	pinfs_init "$D"
	mkdir "$dir" "$M"
	(
		cd "$dir"
		exec 9>../lock 200>../other
		flock 9
		# Relative paths must still be correct.
		timeout 20 "$PINFS" -o config=../config ../mnt 3>&-
	)
	pid=$(jq .pid "$M/state/info.json")
	[ "$(readlink "/proc/$pid/cwd")" = / ]
	flock --nonblock "$BATS_TEST_TMPDIR/lock" true
	run ! grep -F "$BATS_TEST_TMPDIR/other" <(readlink "/proc/$pid/fd"/*)
	fusermount3 -u "$M"
	wait_for 10 gone "$pid"
}

owned_by_root() {
	[ "$(stat -c %u "$1")" = 0 ]
}

# environ_of_root [OPTION]: whether /proc shows the memory of a pinfs of a user to root alone, as it does for
# processes that write no core file. The process waits for a secret meanwhile.
environ_of_root() {
	local status=0 pid pipe=$BATS_TEST_TMPDIR/pipe
	rm -f "$pipe"
	mkfifo "$pipe"
	exec 8<>"$pipe"
	setpriv --reuid=65534 --regid=65534 --clear-groups \
		"$BATS_TEST_TMPDIR/pinfs" "$@" --init --custom-secret -o "config=$BATS_TEST_TMPDIR/none" \
		<&8 8>&- 3>&- &
	pid=$!
	wait_for 5 runs "$pid" pinfs
	wait_for 5 grep -q '^State:.*sleeping' "/proc/$pid/status" # it reads
	wait_for 1 owned_by_root "/proc/$pid/environ" || status=1
	kill "$pid"
	exec 8>&-
	return "$status"
}

# bats test_tags=root
@test "no core file is written without -d, since it would contain the secret" {
	chmod 755 "$BATS_TEST_TMPDIR" "$BATS_FILE_TMPDIR"
	cp "$PINFS" "$BATS_TEST_TMPDIR/pinfs"
	chmod 755 "$BATS_TEST_TMPDIR/pinfs"
	environ_of_root
	run ! environ_of_root -d
}

@test "--check names everything that would prevent a start" {
	local port
	pinfs_init "$D"
	run "$PINFS" --check -o "config=$D"
	for what in configuration identity /dev/fuse "data folder" ports "mount options"; do
		[[ $output == *"ok    $what"* ]]
	done

	chmod 644 "$D/identity.json"
	mkdir -m 777 "$D/lmdb"
	run "$PINFS" --check -o "config=$D,write=no-such-group" "$D/service.json"
	[[ $output == *"warn  secrets: $D/identity.json"* ]]
	[[ $output == *"BAD   data folder: every user can write"* ]]
	[[ $output == *"BAD   mount options: "*no-such-group* ]]
	[[ $output == *"BAD   mount point: "*"$D/service.json is not a folder"* ]]
	[ "$status" -eq 1 ]
	run -78 "$PINFS" -f -o "config=$D" "$BATS_TEST_TMPDIR"
	[[ $output == *"chmod o-w $D/lmdb"* ]]
	rmdir "$D/lmdb"

	port=$(jq -r '.cluster.listen_multiaddress[0]' "$D/service.json")
	port=${port##*/}
	perl -MIO::Socket::INET -e 'my $s = IO::Socket::INET->new(LocalAddr => "127.0.0.1",
		LocalPort => shift, Listen => 1) or die; <STDIN>' "$port" < <(sleep 30) 3>&- &
	wait_for 5 grep -q "$(printf ':%04X 00000000:0000 0A' "$port")" /proc/net/tcp
	run "$PINFS" --check -o "config=$D"
	kill "$!"
	[[ $output == *"BAD   ports: "*"--randomports"* ]]
}

@test "--randomports gives a second user free ports and keeps the secret" {
	local before
	pinfs_init "$D"
	config_set "$D" '.mine = "stays"'
	before=$(jq -S 'del(.. | .listen_multiaddress?, .http_listen_multiaddress?)' "$D/service.json")
	ports=$(jq -c .cluster.listen_multiaddress "$D/service.json")
	run -0 "$PINFS" --init --randomports -o "config=$D"
	[ "$(jq -S 'del(.. | .listen_multiaddress?, .http_listen_multiaddress?)' "$D/service.json")" = "$before" ]
	[ "$(jq -c .cluster.listen_multiaddress "$D/service.json")" != "$ports" ]
	[ "$(jq -c .cluster.listen_multiaddress "$D"/service.json.2*)" = "$ports" ]
}

# bats test_tags=root
@test "files that root creates in a user's folder belong to that user afterwards" {
	local data
	for data in lmdb "$BATS_TEST_TMPDIR/data"; do
		rm -rf "$D"
		pinfs_init "$D"
		config_set "$D" '.datastore = {lmdb: {folder: $data}}' --arg data "$data"
		chown -R 65534:65534 "$D"
		pinfs_start "$M" "$D"
		touch "$M/pins/$(cid_of one).json"
		mkdir -p "$M/files/site/folder/inner"
		ln -s target "$M/files/site/folder/link"
		echo text >"$M/files/site/folder/inner/file" # Kubo is missing, so it stays here
		pinfs_stop "$M"
		[ -n "$(find "$D" "$BATS_TEST_TMPDIR" -path '*/files/log/*.data')" ]
		[ -z "$(find "$D" ! -uid 65534)" ]
	done
	[ -z "$(find "$data" ! -uid 65534)" ]
}

# bats test_tags=root
@test "an interrupted start by root leaves no files of root in a user's folder" {
	local peer
	rm -rf "$D"
	pinfs_init "$D"
	chown -R 65534:65534 "$D"
	mkdir -p "$M"
	"$PINFS" -f -o "config=$D" "$M" >"$M.log" 2>&1 3>&- &
	peer=$!
	while [ ! -e "$D/lmdb/data.mdb" ]; do
		kill -0 "$peer"
	done
	kill "$peer"
	wait "$peer" || :
	[ -z "$(find "$D" ! -uid 65534)" ]
}

# bats test_tags=root
@test "a data folder of root stays one, also if another user's service.json names it" {
	local data=$BATS_TEST_TMPDIR/system
	pinfs_init "$D"
	config_set "$D" '.datastore = {lmdb: {folder: $data}}' --arg data "$data"
	chown -R 65534:65534 "$D"
	mkdir "$data"
	touch "$data/secret"
	pinfs_start "$M" "$D" -o offline
	pinfs_stop "$M"
	[ "$(stat -c %u "$data" "$data/secret")" = $'0\n0' ]
}

# bats test_tags=root
@test "after a killed peer of root, the message has the command that gives the folder back" {
	peer_of user
	D=$(home_of user)/taken
	pinfs_init "$D"
	PEER_OF='' pinfs_start "$M" "$D" -o offline
	pinfs_kill9 "$M"
	umount -l "$M"
	run ! pinfs_start "$M" "$D" -o offline
	[[ $output == *"sudo chown -R 1000 $D"* ]]
	chown -R 1000 "$D"
	config_set "$D" '.datastore = {lmdb: {folder: "/"}}'
	: >"$M.log"
	run ! pinfs_start "$M" "$D" -o offline
	[[ $output == *"cannot write to /: "* && $output != *chown* ]]
	config_set "$D" 'del(.datastore)'
	pinfs_start "$M" "$D" -o offline
}

# tells METRIC: succeeds if this peer has published it.
tells() {
	[ "$(jq -s 'flatten | length' "$M/health/metrics/$1.json" 2>/dev/null)" -gt 0 ]
}

@test "a peer without the informer sections publishes no metrics for allocations" {
	local socket=$BATS_TEST_TMPDIR/api.sock server
	python3 "${BATS_TEST_FILENAME%/*}/lib/unix-kubo.py" "$socket" 2>/dev/null 3>&- &
	server=$!
	wait_for 10 test -S "$socket"
	pinfs_init "$D"
	config_set "$D" '.ipfs_connector.ipfshttp.node_multiaddress = $at' --arg at "/unix$socket"
	pinfs_start "$M" "$D"
	wait_for 20 tells freespace
	wait_for 10 tells tag:group
	pinfs_stop "$M"

	config_set "$D" 'del(.informer)'
	: >"$M.log"
	pinfs_start "$M" "$D"
	wait_for 10 tells ping
	wait_for 10 grep -F "Kubo is available" "$M.log"
	stays 1 fails tells freespace
	[ "$(ls "$M/health/metrics")" = ping.json ]
	kill "$server"
}
