#!/usr/bin/env bats
# Who can use the Kubo of pinfs-kubo: "Keep other users out of Kubo" in docs/kubo.md, and PRIVACY in pinfs(1).
# bats file_tags=asan,tsan,long
load lib/common

setup() {
	skip_without_kubo
	homes=$(mktemp -u /tmp/pinfs-homes.XXXXXX) # The folder of the test can have too long a path for a socket.
	ln -s "$BATS_TEST_TMPDIR" "$homes"
	export HOME="$homes/my home é"
	log=$BATS_TEST_TMPDIR/log repository=$HOME/.ipfs folder=$HOME/.ipfs-cluster script=$project/packages/pinfs-kubo
	mkdir -p "$HOME" "$BATS_TEST_TMPDIR/bin"
	ln -s "$PINFS" "$BATS_TEST_TMPDIR/bin/pinfs"
	PATH=$BATS_TEST_TMPDIR/bin:$peers_bin:$PATH
}

teardown() {
	local file
	journey_log
	tail -n 30 "$log" "$log".*.log 2>/dev/null || true
	for file in "$log".*pid; do
		[ ! -e "$file" ] || stop_pid "$(<"$file")"
	done
	rm -f "${homes:-}"
}

# run_both: runs pinfs and Kubo as ./run does.
run_both() {
	PINFS_CREATE=1 "$script" run "$PINFS" -f </dev/null >"$log" 2>&1 3>&- &
	echo $! >"$log.pid"
	wait_for 60 test -e "$HOME/pinfs/README"
}

# start NAME COMMAND...: runs the command in the background.
start() {
	: >"$log.$1.log" # The caller must not read the log of an earlier start.
	"${@:2}" </dev/null >"$log.$1.log" 2>&1 3>&- &
	echo $! >"$log.$1.pid"
}

start_kubo() {
	start kubo "$script"
	wait_for 60 grep "^Kubo is private" "$log.kubo.log"
}

start_pinfs() {
	start pinfs "$PINFS" -f
	wait_for 60 test -e "$HOME/pinfs/README"
}

# stop [NAME]
stop() {
	local file=$log.${1:+$1.}pid
	stop_pid "$(<"$file")"
	rm "$file"
}

# stores: the peer stores a new file in Kubo, and still has the earlier ones.
stores() {
	mkdir -p "$HOME/pinfs/files/notes"
	date +%N | tee -a "$BATS_TEST_TMPDIR/lines" >>"$HOME/pinfs/files/notes/lines"
	wait_for 60 sync "$HOME/pinfs/files/notes"
	ipfs cat "$(awk '$3 == "notes" { print $2 }' "$HOME/pinfs/status/copies")/lines" | cmp - "$BATS_TEST_TMPDIR/lines"
}

has_socket() {
	[[ $(<"$repository/api") == /unix/*/api.sock ]]
}

# has_port PORT
has_port() {
	[ "$(<"$repository/api")" = "/ip4/127.0.0.1/tcp/$1" ]
}

# rpc PORT COMMAND [OPTIONS OF CURL]
rpc() {
	curl -sfm 60 -X POST "http://127.0.0.1:$1/api/v0/$2" "${@:3}"
}

# other_rpc PORT COMMAND: prints the status with which that port answers another account.
other_rpc() {
	as other curl -sm 20 -o /dev/null -w '%{http_code}' -X POST "http://127.0.0.1:$1/api/v0/$2"
}

is_checked_without_warning() {
	run -0 "$PINFS" --check
	[[ $output != *warn* ]]
}

# warns TEXT: --check has a warning with this text.
warns() {
	run "$PINFS" --check
	[[ $output == *"warn  access: "*"$1"* ]]
}

@test "in a new installation, Kubo's API is a socket, and the owner's programs keep the port while pinfs runs" {
	local cid big=$BATS_TEST_TMPDIR/big
	run_both
	stores
	has_socket
	[ "$(stat -c %a "$repository")" = 700 ]
	jq -e '.fuse.owner_only and .ipfs_connector.ipfshttp.node_multiaddress == "/ip4/127.0.0.1/tcp/5001"
		and .api.restapi.cors_allowed_origins == []' "$folder/service.json"
	is_checked_without_warning

	stage "large transfers in both directions, and the proxy"
	head -c 20M /dev/urandom >"$big"
	cid=$(rpc 5001 'add?quieter=true' -F "file=@$big" | jq -r .Hash)
	rpc 5001 "cat?arg=$cid" | cmp - "$big"
	ipfs --api /ip4/127.0.0.1/tcp/5001 cat "$cid" | cmp - "$big"
	[ ! -e "$HOME/pinfs/pins/$cid.json" ]
	rpc 9095 version

	stage "a client that hangs up, and one that reads nothing, disturb neither others nor the stop"
	rpc 5001 "cat?arg=$cid" | head -c 1 >/dev/null
	exec 4<>/dev/tcp/127.0.0.1/5001
	printf 'POST /api/v0/cat?arg=%s HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n' "$cid" >&4
	rpc 5001 id

	stage "clients that leak connections leave pinfs most of its descriptors"
	prlimit --pid "$(pgrep -o -x pinfs)" --nofile=256:
	python3 -S -c 'import socket, subprocess, sys
held = [socket.socket() for _ in range(200)]
for client in held:
    client.settimeout(0.01)
    client.connect_ex(("127.0.0.1", 5001))
subprocess.run(["bash", "-ec", "for n in 1 2 3; do echo $n >leak; sync .; done"], cwd=sys.argv[1], check=True)' "$HOME/pinfs/files/notes"
	wait_for 60 rpc 5001 id

	stage "Kubo crashes, and leaves its socket behind"
	kill -KILL "$(pgrep -x -P "$(<"$log.pid")" ipfs)"
	wait_for 60 grep "^Kubo has crashed" "$log"
	wait_for 60 rpc 5001 id
	stores
	stop
	exec 4>&-
	fails rpc 5001 id

	stage "the home folder moves"
	mv "$HOME" "$homes/moved"
	HOME=$homes/moved repository=$homes/moved/.ipfs
	run_both
	stores
	[ "$(<"$repository/api")" = "/unix$repository/api.sock" ]
}

@test "plain pinfs finds the socket, also before Kubo has started, and without the IPFS_PATH of the services" {
	repository=$HOME/elsewhere
	"$PINFS" --init
	IPFS_PATH=$repository start_kubo
	has_socket
	start_pinfs
	IPFS_PATH=$repository stores
	stop pinfs
	stop kubo
	start_pinfs
	wait_for 20 grep "dial unix $repository/api.sock" "$HOME/pinfs/health/problems"
	IPFS_PATH=$repository start_kubo
	IPFS_PATH=$repository stores
	has_socket

	stage "a stopped Kubo has no socket, and changes wait for it"
	stop kubo
	echo waiting >"$HOME/pinfs/files/waiting"
	wait_for 20 grep "files/waiting is not stored .* No such file" "$log.pinfs.log"
	IPFS_PATH=$repository start_kubo
	wait_for 60 sync "$HOME/pinfs/files/waiting"

	stage "the repository is replaced while the peer runs"
	stop kubo
	wait_for 60 grep "^Kubo does not answer" "$HOME/pinfs/health/problems" # Until then, the peer writes kubo-id again.
	rm -r "$repository" "$HOME/.local/share/pinfs/repository" "$folder/kubo-id"
	IPFS_PATH=$repository start_kubo
	has_socket
	wait_for 60 jq -e --arg id "$(jq -r .Identity.PeerID "$repository/config")" '.up and .id == $id' "$HOME/pinfs/ipfs/id.json"
}

@test "a peer that was started before its first Kubo keeps the port until the next start of both" {
	"$PINFS" --init
	start_pinfs
	start_kubo
	stores
	has_port 5001
	grep "^Warning: other accounts .* until it gets its socket" "$log.kubo.log"
	warns "until it gets its socket"
	stop pinfs
	stop kubo
	run_both
	stores
	has_socket

	stage "a typing error in service.json does not open the port"
	stop
	echo , >>"$folder/service.json"
	start_kubo
	has_socket
}

@test "an installation of 0.3.0 gets the socket at its next start, and one command opts out or in" {
	local recorded
	zstd -dcq "$project/tests/stores/schema3-32364e88/installation.tzst" | tar -C "$HOME" -xf - --no-same-owner
	recorded=$(dirname "$(<"$HOME/.local/share/pinfs/repository")")
	sed -i "s|$recorded|$HOME|" "$HOME"/{.local/share/pinfs/repository,.ipfs-cluster/{kubo-id,store-id,lmdb/mounted}}
	echo "written by 0.3.0" >"$BATS_TEST_TMPDIR/lines"
	jq -e '.fuse | has("owner_only") | not' "$folder/service.json"
	run_both
	stores
	has_socket
	rpc 5001 id
	is_checked_without_warning
	run -75 "$PINFS" --init --no-owner-only
	stop

	stage "opting out"
	run -0 "$PINFS" --init --no-owner-only
	[[ $output == *"at port 5001 again"* ]]
	warns "--init --owner-only"

	stage "a Kubo that runs meanwhile keeps its port, and the peer says so"
	start kubo ipfs daemon
	wait_for 60 rpc 5001 id
	run -0 "$PINFS" --init --owner-only
	[[ $output == *"Kubo must restart too"* ]]
	start_pinfs
	grep "warning.* until it gets its socket" "$log.pinfs.log"
	stop pinfs
	stop kubo

	stage "opting in"
	config_set "$folder" '.fuse.http_rights = "all"'
	run -0 "$PINFS" --init --owner-only
	[[ $output == *"previous version is kept"*"its API is the socket"* && $output != *"still open"* ]]
	jq -e '.fuse.http_rights == "mount" and .api.restapi.cors_allowed_origins == ["*"]' "$folder/service.json"
	start_pinfs
	start kubo ipfs daemon
	wait_for 60 rpc 5001 id
	stores
	has_socket
	stop pinfs
	stop kubo

	stage "if the user has put the former address back, opting in gives Kubo the socket again"
	ipfs config Addresses.API "$(cat ~/.ipfs/api-before-pinfs)"
	warns "Addresses.API stays"
	run -0 "$PINFS" --init --owner-only
	[[ $output == *"its API is the socket"* && $output != *"still open"* ]]

	stage "after opting out, pinfs and a Kubo of the user find each other"
	run -0 "$PINFS" --init --no-owner-only
	[[ $output == *"at port 5001 again"* ]]
	start kubo ipfs daemon
	wait_for 60 rpc 5001 id
	start_pinfs
	stores
	stop pinfs
	stop kubo

	stage "the variable opts in and out for one start"
	CLUSTER_FUSE_OWNERONLY=true run_both
	has_socket
	stop
	run_both
	stores
	has_port 5001
}

@test "an address that the user has set in Kubo stays, until the advised command replaces it" {
	run_both
	stores
	stop
	ipfs config Addresses.API /ip4/127.0.0.1/tcp/5002
	run_both
	stores
	has_port 5002
	fails rpc 5001 id
	stop
	warns "Addresses.API stays"
	run -0 "$PINFS" --init --owner-only
	eval "${output##*run: }"
	run_both
	stores
	has_socket
}

@test "a repository of the user, and a Kubo whose address the user has set, keep their ports" {
	kubo_repo "$repository" 127.0.0.1 5001
	unset IPFS_PATH
	cp "$repository/config" "$BATS_TEST_TMPDIR/config"
	run_both
	"$script" public
	stores
	stop
	cmp "$repository/config" "$BATS_TEST_TMPDIR/config"
	run -0 "$PINFS" --init --owner-only
	[[ $output == *"still open: pinfs changes nothing in a Kubo that it has not set up"* ]]
	[[ $output == *'"Give Kubo a password" in SECURITY.md'* ]]
	grep -x '## Give Kubo a password' "$project/SECURITY.md"

	rm -r "$repository" "$folder" "$HOME/.local/share/pinfs/repository" "$BATS_TEST_TMPDIR/lines"
	CLUSTER_IPFSHTTP_NODEMULTIADDRESS=/ip4/127.0.0.1/tcp/5002 "$PINFS" --init
	run_both
	stores
	has_port 5002
	warns "whose address you have set"
}

@test "if the path is too long for a socket, Kubo has the port, and the start and --check say so" {
	printf -v repository '%s/%0100d' "$BATS_TEST_TMPDIR" 0
	export IPFS_PATH=$repository
	run_both
	stores
	has_port 5001
	grep "^Warning: the repository .* cannot have a socket, because its path is longer than 98 bytes" "$log"
	warns "cannot have a socket"
}

@test "pinfs-kubo sleeps while nothing happens, and still notices a new mode, a crash and the end of pinfs" {
	local script_pid
	run_both
	script_pid=$(<"$log.pid")
	wait_for 60 pgrep -x -P "$script_pid" kubo-waiter
	"$script" public
	grep "^Restarting Kubo" "$log"
	wait_for 60 pgrep -x -P "$script_pid" kubo-waiter
	kill -KILL "$(pgrep -x -P "$script_pid" ipfs)"
	wait_for 10 grep "^Kubo has crashed" "$log"
	wait_for 60 pgrep -x -P "$script_pid" kubo-waiter
	fusermount3 -u "$HOME/pinfs"
	wait_for 15 gone "$script_pid"
	fails pgrep -x 'kubo-waiter|ipfs'
}

# run_as USER: runs pinfs and Kubo for this user, with a home folder of this test, and stores a file.
run_as() {
	local -a becoming
	local home=$homes/$1
	chmod a+x "$BATS_RUN_TMPDIR" "${BATS_TEST_TMPDIR%/*}" "$BATS_TEST_TMPDIR"
	install -d -o "$1" "$home"
	becoming "$1"
	becoming+=(env HOME="$home")
	[ "$1" = user ] || [ -e "$home/.ipfs-cluster" ] || "${becoming[@]}" "$PINFS" --init --randomports
	start "$1" "${becoming[@]}" PINFS_CREATE=1 "$script" run "$PINFS" -f
	wait_for 60 "${becoming[@]}" test -e "$home/pinfs/README"
	"${becoming[@]}" mkdir "$home/pinfs/files/folder$RANDOM"
	wait_for 60 "${becoming[@]}" sync "$home/pinfs/files/"
}

# bats test_tags=root
@test "the port admits only the owner and root, regardless of http_rights, and two users each get their own" {
	local id
	CLUSTER_FUSE_HTTPRIGHTS=all run_as user
	id=$(jq -r .Identity.PeerID "$homes/user/.ipfs/config")
	[ "$(as user curl -sfm 20 -X POST http://127.0.0.1:5001/api/v0/id | jq -r .ID)" = "$id" ]
	[ "$(rpc 5001 id | jq -r .ID)" = "$id" ]
	[ "$(other_rpc 5001 id)" = 403 ]
	[ "$(other_rpc 5001 shutdown)" = 403 ]
	fails as other curl -sm 20 --unix-socket "$homes/user/.ipfs/api.sock" -X POST http://localhost/api/v0/id

	stage "idle connections of another account keep nobody out"
	as other bash -c 'for _ in {1..40}; do exec {fd}<>/dev/tcp/127.0.0.1/5001; done; curl -sm 20 127.0.0.1:5001' |
		grep "belongs to the pinfs peer of another user"
	rpc 5001 id

	stage "the second user"
	run_as other
	[ "$(other_rpc 5002 id)" = 200 ]
	[ "$(rpc 5002 id | jq -r .ID)" != "$id" ]
	fails as user curl -sfm 20 -X POST http://127.0.0.1:5002/api/v0/id

	stage "a port that is taken is only logged"
	stop user
	stop other
	echo /ip4/127.0.0.1/tcp/5001 >"$homes/other/.ipfs/api-before-pinfs"
	run_as other
	run_as user
	grep "cannot offer Kubo's API at port 5001" "$log.user.log"
}

# bats test_tags=root
@test "a second user keeps the next port after opting out and in, and is warned of the Kubo of the first" {
	local home=$homes/other
	CLUSTER_FUSE_OWNERONLY=false run_as user
	as other "$PINFS" --init
	run as other "$PINFS" --check
	[[ $output == *"warn  access: port 5001 belongs to the user user"* ]]
	run_as other
	stop other
	as other env HOME="$home" "$PINFS" --init --no-owner-only
	jq -e '[.ipfs_connector.ipfshttp, .api.ipfsproxy] | all(.node_multiaddress == "/ip4/127.0.0.1/tcp/5002")' \
		"$home/.ipfs-cluster/service.json"
	run_as other
	repository=$home/.ipfs has_port 5002
	stop other
	as other env HOME="$home" "$PINFS" --init --owner-only
	run_as other
	repository=$home/.ipfs has_socket
	[ "$(other_rpc 5002 id)" = 200 ]
	fails as user curl -sfm 20 -X POST http://127.0.0.1:5002/api/v0/id
}
