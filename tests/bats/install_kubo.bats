#!/usr/bin/env bats
# pinfs-kubo, by which ./run and the service bring Kubo: from where it is installed, which repository and node are
# used, and that only what it has started ends with pinfs.
# bats file_tags=long
load lib/common

setup() {
	export HOME=$BATS_TEST_TMPDIR/home TMPDIR=$BATS_TEST_TMPDIR
	log=$BATS_TEST_TMPDIR/log programs=$BATS_TEST_TMPDIR/programs repository=$HOME/.ipfs
	mkdir "$HOME" "$programs"
	# Without the clients of conda-forge that may be installed.
	for program in micromamba mamba conda; do
		while type -P "$program" >/dev/null; do
			PATH=$(without_folder "$(dirname "$(type -P "$program")")")
		done
	done
	PATH=$programs:$PATH
	hash -r
}

teardown() {
	journey_log
	cat "$log" 2>/dev/null || true
	[ ! -e "$log.pid" ] || stop_pid "$(cat "$log.pid")"
	[ ! -e "$log.other" ] || stop_pid "$(cat "$log.other")"
}

# without_folder FOLDER: prints PATH with a copy of that folder that lacks the clients of conda-forge.
without_folder() {
	local copy=$BATS_TEST_TMPDIR/path${1//\//-}
	mkdir "$copy"
	ln -s "$1"/* "$copy"
	rm -f "$copy"/{micromamba,mamba,conda}
	tr : '\n' <<<"$PATH" | sed "s,^$1\$,$copy," | paste -sd :
}

# --- where it comes from -----------------------------------------------------------------

# site: makes a copy of the script with an archive of a program that prints its version, and serves it.
site() {
	local at=$BATS_TEST_TMPDIR/site name port
	port=$(next_port)
	cp -r "$project/packages" "$BATS_TEST_TMPDIR/packages"
	name=$(sed -n 's/.*  \(kubo_v.*amd64.*\)/\1/p' "$project/packages/kubo.sha512")
	version=${name#kubo_v} version=${version%%_*}
	archive=$at/kubo/v$version/$name
	mkdir -p "${archive%/*}" "$BATS_TEST_TMPDIR/kubo"
	printf '#!/bin/sh\n# %s\necho %s\n' "$(head -c 30000 /dev/urandom | base64 -w 0)" "$version" >"$BATS_TEST_TMPDIR/kubo/ipfs"
	chmod +x "$BATS_TEST_TMPDIR/kubo/ipfs"
	tar -czf "$archive" -C "$BATS_TEST_TMPDIR" kubo/ipfs
	(cd "${archive%/*}" && sha512sum "$name" >"$BATS_TEST_TMPDIR/packages/kubo.sha512")
	export PINFS_KUBO_SITE=http://127.0.0.1:$port
	printf '#!/bin/sh\necho x86_64\n' >"$programs/uname"
	chmod +x "$programs/uname"
	python3 -m http.server --bind 127.0.0.1 --directory "$at" "$port" >/dev/null 2>&1 3>&- &
	echo $! >"$log.other"
	wait_for 10 curl -sf "$PINFS_KUBO_SITE"
}

install() {
	run "$BATS_TEST_TMPDIR/packages/pinfs-kubo" install "$HOME/new/ipfs"
}

@test "the archive of Kubo's site is installed if it has the right checksum" {
	site
	install
	[ "$status" -eq 0 ]
	[ "$("$HOME/new/ipfs")" = "$version" ]
	[ "$(ls "$HOME/new")" = ipfs ]
	rm "$archive"
	install # again, without a download
	[ "$status" -eq 0 ]
}

@test "the program is stored in a file of the working folder, too" {
	site
	cd "$HOME"
	"$BATS_TEST_TMPDIR/packages/pinfs-kubo" install kubo
	[ "$(./kubo)" = "$version" ]
}

@test "an archive that was changed or cut off is not used, and a later start tries again" {
	site
	cp "$archive" "$archive.right"
	head -c 20000 "$archive.right" >"$archive"
	install
	[ "$status" -eq 1 ]
	[[ $output == *"has a wrong checksum"* ]]
	[ -z "$(ls "$HOME/new")" ]
	cp "$archive.right" "$archive"
	install
	[ "$status" -eq 0 ]
}

@test "the archive comes from Kubo's site if GitHub fails, or has another one" {
	site
	cat >"$programs/curl" <<-END
		#!/bin/bash
		set -- "\${@/#https:\/\/dist.ipfs.tech/$PINFS_KUBO_SITE}"
		exec $(type -P curl) "\${@/#https:\/\/github.com\/ipfs\/kubo\/releases\/download/$PINFS_KUBO_SITE/first/kubo}"
	END
	chmod +x "$programs/curl"
	PINFS_KUBO_SITE='' install
	[ "$("$HOME/new/ipfs")" = "$version" ]
	rm "$HOME/new/ipfs"
	mkdir -p "$BATS_TEST_TMPDIR/site/first/kubo/v$version"
	echo forged >"$BATS_TEST_TMPDIR/site/first/kubo/v$version/${archive##*/}"
	PINFS_KUBO_SITE='' install
	[[ $output == "Downloading https://github.com/"*"has a wrong checksum"*"Downloading https://dist.ipfs.tech/"* ]]
	[ "$("$HOME/new/ipfs")" = "$version" ]
}

@test "without an archive, the newest Kubo of conda-forge is used, and an upgrade is tried once a week" {
	local own=$HOME/.local/share/pinfs/ipfs
	site
	ln -s "$PINFS" "$programs/pinfs"
	mv "$archive" "$archive.away"
	cat >"$programs/conda" <<-'END'
		#!/bin/bash
		echo "$*" >"${0%/*}/arguments"
		while [ "$1" != -p ]; do shift; done
		mkdir -p "$2/bin"
		printf '#!/bin/sh\necho 0.0.1\n' >"$2/bin/ipfs"
		chmod +x "$2/bin/ipfs"
	END
	chmod +x "$programs/conda"
	"$BATS_TEST_TMPDIR/packages/pinfs-kubo" install
	[ "$("$own")" = 0.0.1 ]
	[[ $(<"$programs/arguments") == *"--override-channels -c conda-forge "*" kubo" ]]
	sed -i s/0.0.1/0.0.2/ "$own"
	"$BATS_TEST_TMPDIR/packages/pinfs-kubo" install "$own"
	[ "$("$own")" = 0.0.2 ]

	printf '#!/bin/sh\necho Error: offline\nexit 1\n' >"$programs/conda"
	install
	[ "$status" -eq 1 ]
	[[ $output == *"conda failed: Error: offline"* ]]

	mv "$archive.away" "$archive"
	"$BATS_TEST_TMPDIR/packages/pinfs-kubo" install
	[ "$("$own")" = 0.0.2 ]
	touch -d '8 days ago' "$own"
	"$BATS_TEST_TMPDIR/packages/pinfs-kubo" install
	[ "$("$own")" = "$version" ]
}

# --- with pinfs --------------------------------------------------------------------------

# run_both [ARGUMENTS]: runs pinfs as ./run does, and waits for the mount.
run_both() {
	PINFS_CREATE=1 "$project/packages/pinfs-kubo" run "$PINFS" -f "$@" </dev/null >"$log" 2>&1 3>&- &
	echo $! >"$log.pid"
	wait_for 60 test -e "$HOME/pinfs/README"
}

stop_both() {
	stop_pid "$(cat "$log.pid")"
	rm "$log.pid"
}

# real_kubo: lets pinfs-kubo find the Kubo of the tests.
real_kubo() {
	skip_without_kubo
	ln -s "$peers_bin/ipfs" "$programs/ipfs"
}

# own_kubo: creates a repository as a user does, without a network, and starts Kubo with it.
own_kubo() {
	kubo_repo "$repository" 127.0.0.1 "${1:-5001}"
	unset IPFS_PATH
	start_kubo
}

# start_kubo: starts Kubo as its user does.
start_kubo() {
	rm -f "$log.kubo"
	ipfs daemon --offline >"$log.kubo" 2>&1 3>&- &
	echo $! >"$log.other"
	wait_for 30 grep "Daemon is ready" "$log.kubo"
}

# kubo_address: prints the address in the configuration of pinfs.
kubo_address() {
	jq -r .ipfs_connector.ipfshttp.node_multiaddress "$HOME/.ipfs-cluster/service.json"
}

# pins_content: pins new content.
pins_content() {
	local cid
	cid=$(date +%N | ipfs add -Q --pin=false --cid-version=1)
	touch "$HOME/pinfs/pins/$cid.json"
	wait_for 30 test -e "$HOME/pinfs/status/by/pinned/$cid.json"
}

kubo_ended() {
	! pgrep -x ipfs
}

@test "without a network, pinfs starts all the same, and the output says why there is no Kubo" {
	PINFS_KUBO_SITE=http://127.0.0.1:$(next_port) run_both
	stop_both
	grep "^Kubo is not installed, and could not be downloaded" "$log"
	grep "^Pins are stored and stay queued until a node runs. To install and start one: pinfs-kubo" "$log"
}

@test "a missing repository is created, with a limit, and without access to the public network" {
	real_kubo
	run_both
	grep "^Created the Kubo repository $repository" "$log"
	pins_content
	[ "$(ipfs swarm peers | wc -l)" -eq 0 ]
	stop_both
	kubo_ended
	[ "$(ipfs config Routing.Type)" = none ]
	[ "$(ipfs config Provide.Enabled)" = false ]
	[ "$(ipfs config --json Bootstrap)" = null ]
	[[ $(ipfs config Datastore.StorageMax) == *MB ]]
	"$project/packages/pinfs-kubo" public
	[ "$(ipfs config Routing.Type)" = auto ]
	[ "$(ipfs config Provide.Enabled)" = true ]
	ipfs config Bootstrap | grep auto
}

@test "no repository is created if one of the tools for that fails" {
	local tool
	real_kubo
	for tool in df od sha256sum; do
		printf '#!/bin/sh\nexit 1\n' >"$programs/$tool"
		chmod +x "$programs/$tool"
		run -1 "$project/packages/pinfs-kubo" prepare /ip4/127.0.0.1/tcp/5001
		[ ! -e "$repository" ]
		rm "$programs/$tool"
	done
	"$project/packages/pinfs-kubo" prepare /ip4/127.0.0.1/tcp/5001
	[ -s "$repository/swarm.key" ]
}

prepare() {
	"$project/packages/pinfs-kubo" prepare /ip4/127.0.0.1/tcp/5001
}

@test "a repository is created in an empty folder, also after interruptions, and no file of the user is deleted" {
	local step
	real_kubo
	mkdir -p "$HOME/disk/lost+found" "$repository.new"
	ln -s disk "$repository"
	touch "$HOME/disk/letter" "$repository.new/letter"
	run -1 prepare
	[ "$(ls -A "$HOME/disk")" = $'letter\nlost+found' ]
	rm "$HOME/disk/letter"

	stage "the script is killed before the repository is complete, and before two of its entries move"
	for step in "-T *" "*/datastore *" "*/.drafted-by-pinfs/config *"; do
		printf '#!/bin/bash\n[[ $* != %s ]] || exec kill -KILL $PPID\nexec %s "$@"\n' "${step// /\\ }" "$(PATH=${PATH#*:} type -P mv)" >"$programs/mv"
		chmod +x "$programs/mv"
		run -137 prepare
		[ ! -e "$repository/config" ]
	done
	rm "$programs/mv"
	prepare
	ipfs repo stat
	[ -z "$(find "$HOME/disk" -mindepth 1 -maxdepth 1 -name '.*')" ]
	[ -L "$repository" ]
	[ -e "$repository.new/letter" ]
}

limit() {
	"$project/packages/pinfs-kubo" limit "$@"
}

storage_max() {
	jq -r .Datastore.StorageMax "$repository/config"
}

@test "the limit takes sizes as people write them, and only in a repository of pinfs" {
	local size
	real_kubo
	run -1 limit auto
	[[ $output == "There is no Kubo repository"* ]]
	prepare
	for size in "500 GB=500GB" 1,5t=1.5t 200GiB=200GiB; do
		limit "${size%=*}"
		[ "$(storage_max)" = "${size#*=}" ]
	done
	for size in "500=needs a unit" "80%=needs a unit" "1,500GB=thousands" "0GB=above 0" "-1GB=above 0" "99999999TB=below" "=missing"; do
		run -2 limit "${size%=*}"
		[[ $output == *"${size#*=}"* ]]
	done

	stage "auto keeps the size, and a user's later number differs from the noted one"
	limit 10MB
	limit auto
	[ "$(storage_max) $(<"$repository/limit-by-pinfs")" = "10000001B 10000001" ]
	limit 10000001B
	[ ! -e "$repository/limit-by-pinfs" ]

	rm "$repository/created-by-pinfs"
	run -1 limit 1TB
	[[ $output == *"its settings are yours"* ]]
}

@test "a repository that is missing because its disk is not mounted is not replaced by a new one" {
	real_kubo
	run_both
	wait_for 30 test -e "$HOME/.ipfs-cluster/kubo-id"
	stop_both
	mv "$repository" "$repository.disk"
	mkdir "$repository"
	run_both
	stop_both
	[ -z "$(ls "$repository")" ]
	grep "^The Kubo repository $repository is missing" "$log"

	stage "the peer remembers it, whatever the account has used last"
	ln -s "$PINFS" "$programs/pinfs"
	echo /elsewhere >"$HOME/.local/share/pinfs/repository"
	run timeout 30 "$project/packages/pinfs-kubo"
	[ "$status" -eq 1 ]
	[[ $output == *"$repository is missing"*"first run: rm "*/kubo-id* ]]
	[ -z "$(ls "$repository")" ]

	stage "the file of the first message is removed"
	grep "first run: rm .*/pinfs/repository" "$log"
	eval "$(sed -n 's/^To create a new repository, first run: //p' "$log")"
	run_both
	pins_content
	stop_both
}

@test "Ctrl-C at a terminal ends pinfs and Kubo" {
	real_kubo
	mkfifo "$BATS_TEST_TMPDIR/keys"
	PINFS_CREATE=1 script -qec "'$project/packages/pinfs-kubo' run '$PINFS' -f" /dev/null \
		<"$BATS_TEST_TMPDIR/keys" >"$log" 2>&1 3>&- &
	echo $! >"$log.pid"
	exec 5>"$BATS_TEST_TMPDIR/keys"
	wait_for 60 test -e "$HOME/pinfs/README"
	printf '\003' >&5
	wait_for 20 gone "$(cat "$log.pid")"
	exec 5>&-
	kubo_ended
	[ ! -e "$HOME/pinfs" ]
}

# signal_at_end SCRIPT CHILD: sends SIGTERM to the script when its child has ended, usually before the script runs again.
# For that, it keeps the script's processor busy, and the script gets the lowest priority.
signal_at_end() {
	local processor
	processor=$(ps -o psr= -p "$1")
	taskset -pc "${processor// /}" "$1"
	chrt --idle -p 0 "$1"
	# shellcheck disable=SC2016
	timeout $((20 * PINFS_SLOW)) taskset -c "${processor// /}" bash -c "$(declare -f alive)"'
		kill -CONT "$2"
		while alive "$2"; do :; done
		kill -TERM "$1" || true' bash "$1" "$2"
	chrt --other -p 0 "$1" || true # The root of a user namespace may not do that.
}

# bats test_tags=root
@test "a signal that arrives just as pinfs ends does not keep the script and Kubo running" {
	local round script peer
	real_kubo
	for round in 1 2; do
		stage "round $round"
		run_both
		script=$(cat "$log.pid")
		peer=$(pgrep -P "$script" -x pinfs)
		kill -STOP "$peer"
		wait_for 10 fails grep -E '^State:\s[^T]' "/proc/$peer"/task/*/status
		kill -TERM "$script"
		wait_for 10 grep -E '^ShdPnd:.*4000$' "/proc/$peer/status" # The script has passed SIGTERM on.
		poll 3 grep -q do_wait "/proc/$script/wchan" || true       # Some kernels do not show that.
		signal_at_end "$script" "$peer"
		wait_for 20 gone "$script"
		wait "$script"
		kubo_ended
	done
}

@test "Kubo ends also if pinfs or the script is killed" {
	real_kubo
	run_both
	kill -KILL "$(pgrep -P "$(cat "$log.pid")" -x pinfs)"
	wait_for 20 gone "$(cat "$log.pid")"
	kubo_ended
	fusermount3 -uz "$HOME/pinfs"
	run_both
	kill -KILL "$(cat "$log.pid")"
	wait_for 20 kubo_ended
	wait_for 20 fails pgrep -x pinfs
}

@test "a Kubo that runs is used, and not stopped" {
	real_kubo
	own_kubo
	run_both
	pins_content
	stop_both
	alive "$(cat "$log.other")"
	[ ! -e "$repository/created-by-pinfs" ]
}

@test "a peer waits for the Kubo that has its content, reports a changed one, and gets a new one on request" {
	local problems=$HOME/pinfs/health/problems
	real_kubo
	ln -s "$PINFS" "$project/packages/pinfs-kubo" "$programs"
	(kubo_repo "$HOME/first" 127.0.0.1 5001)
	(kubo_repo "$HOME/second" 127.0.0.1 5001)
	IPFS_PATH=$HOME/first start_kubo
	run_both
	IPFS_PATH=$HOME/first pins_content
	stop_both
	stop_pid "$(cat "$log.other")"

	stage "that Kubo is late"
	fails pinfs-kubo needed
	fails pinfs-kubo
	run_both
	wait_for 30 grep "in the Kubo $(jq -r .Identity.PeerID "$HOME/first/config"), so start that one" "$problems"
	[ ! -e "$repository" ]

	stage "another one answers in its place"
	IPFS_PATH=$HOME/second start_kubo
	wait_for 30 grep "^Kubo has changed" "$problems"
	echo kubo_changed >"$HOME/pinfs/health/dismiss"
	fails grep "^Kubo has changed" "$problems"
	stop_pid "$(cat "$log.other")"

	stage "both are gone for good"
	wait_for 30 grep "gone for good" "$problems"
	bash -c "$(sed -n 's/.*gone for good.*, run //p' "$problems" | sed 's/&& /&exec /')" >"$log.kubo" 2>&1 3>&- &
	echo $! >"$log.other"
	wait_for 60 grep "^Kubo is private" "$log.kubo"
	wait_for 30 grep "$(jq -r .Identity.PeerID "$repository/config")" "$HOME/.ipfs-cluster/kubo-id"
}

# runs_for SECONDS PID: whether the process has been running for so long.
runs_for() {
	[ "$(ps -o etimes= -p "$2")" -ge "$1" ]
}

@test "a Kubo that needs some seconds for its first answer is not replaced" {
	real_kubo
	own_kubo
	ln -s "$PINFS" "$programs/pinfs"
	kill -STOP "$(cat "$log.other")"
	"$project/packages/pinfs-kubo" needed 3>&- &
	wait_for 10 runs_for 3 $!
	kill -CONT "$(cat "$log.other")"
	fails wait $!
}

@test "a running Kubo is found by its repository, also at another address" {
	real_kubo
	own_kubo 5077
	run_both
	[ "$(kubo_address)" = /ip4/127.0.0.1/tcp/5077 ]
	pins_content
	stop_both
	alive "$(cat "$log.other")"
}

@test "an existing repository is used without changes to its configuration" {
	real_kubo
	own_kubo 5078
	stop_pid "$(cat "$log.other")"
	cp "$repository/config" "$BATS_TEST_TMPDIR/config"
	run_both
	pins_content
	stop_both
	kubo_ended
	cmp "$repository/config" "$BATS_TEST_TMPDIR/config"
	[ "$(kubo_address)" = /ip4/127.0.0.1/tcp/5078 ]
}

@test "an existing repository is not migrated, and the output has the command for it" {
	real_kubo
	own_kubo
	stop_pid "$(cat "$log.other")"
	echo 15 >"$repository/version"
	run_both
	stop_both
	[ "$(cat "$repository/version")" = 15 ]
	grep "^To migrate it, run: $programs/ipfs daemon --migrate" "$log"
}

@test "a new repository without a socket gets free ports, and pinfs keeps the address" {
	real_kubo
	local port
	for port in 5001 4001 8080; do
		python3 -m http.server --bind 127.0.0.1 "$port" >/dev/null 2>&1 3>&- &
		echo $! >"$BATS_FILE_TMPDIR/port$port.pid"
		wait_for 10 curl -s "http://127.0.0.1:$port"
	done
	CLUSTER_FUSE_OWNERONLY=false run_both
	pins_content
	stop_both
	[ "$(kubo_address)" = /ip4/127.0.0.1/tcp/5002 ]
	"$PINFS" -f </dev/null >>"$log" 2>&1 3>&- & # without the script
	echo $! >"$log.pid"
	start_kubo
	wait_for 20 test -e "$HOME/pinfs/README"
	pins_content
	for port in 5001 4001 8080; do
		stop_pid "$(cat "$BATS_FILE_TMPDIR/port$port.pid")"
	done
}

@test "a port that another program uses is replaced until the next start, and only in the addresses of Kubo itself" {
	real_kubo
	run_both
	stop_both
	ipfs config --json Peering.Peers \
		"[{\"ID\": \"$(jq -r .Identity.PeerID "$repository/config")\", \"Addrs\": [\"/ip4/127.0.0.9/tcp/4001\"]}]"
	cp "$repository/config" "$BATS_TEST_TMPDIR/config"
	python3 -m http.server --bind 127.0.0.1 4001 >/dev/null 2>&1 3>&- &
	echo $! >"$log.other"
	wait_for 10 curl -s http://127.0.0.1:4001
	run_both
	ipfs config Addresses.Swarm | grep -F /tcp/4002
	cmp <(jq .Peering "$repository/config") <(jq .Peering "$BATS_TEST_TMPDIR/config")
	stop_both
	stop_pid "$(cat "$log.other")"
	run_both
	stop_both
	cmp "$repository/config" "$BATS_TEST_TMPDIR/config"
}

@test "the port of the API is replaced for good, since a pinfs that runs on uses it" {
	real_kubo
	local prepare=("$project/packages/pinfs-kubo" prepare /ip4/127.0.0.1/tcp/5001)
	"${prepare[@]}"
	python3 -m http.server --bind 127.0.0.1 5001 >/dev/null 2>&1 3>&- &
	echo $! >"$log.other"
	wait_for 10 curl -s http://127.0.0.1:5001
	"${prepare[@]}"
	stop_pid "$(cat "$log.other")"
	rm "$log.other"
	"${prepare[@]}"
	[ "$(ipfs config Addresses.API)" = /ip4/127.0.0.1/tcp/5002 ]
}

# other_kubo: starts the Kubo of another user.
other_kubo() {
	local -a becoming
	export IPFS_PATH
	IPFS_PATH=$(home_of other)/.ipfs
	rm -rf "$IPFS_PATH"
	as other "$peers_bin/ipfs" init --empty-repo --profile=server,test >/dev/null
	as other "$peers_bin/ipfs" config Addresses.API /ip4/127.0.0.1/tcp/5001
	becoming other
	rm -f "$log.kubo"
	"${becoming[@]}" "$peers_bin/ipfs" daemon --offline >"$log.kubo" 2>&1 3>&- & # $! is Kubo itself
	echo $! >"$log.other"
	unset IPFS_PATH
	wait_for 30 grep "Daemon is ready" "$log.kubo"
}

# bats test_tags=root
@test "the Kubo of another user is used only if the configuration of pinfs names it" {
	real_kubo
	other_kubo
	run_both
	pins_content
	stop_both
	grep "^The Kubo at /ip4/127.0.0.1/tcp/5001 belongs to the user other, and is not used" "$log"
	[ "$(kubo_address)" = /ip4/127.0.0.1/tcp/5001 ] # It stands for the socket.

	stage "without a socket, Kubo gets the next port"
	export CLUSTER_FUSE_OWNERONLY=false
	rm -r "$HOME/.ipfs" "$HOME/.ipfs-cluster" "$HOME/.local/share/pinfs/repository"
	run_both
	stop_both
	[ "$(kubo_address)" = /ip4/127.0.0.1/tcp/5002 ]

	stage "the default address of --init is no choice of the user"
	rm -r "$HOME/.ipfs" "$HOME/.ipfs-cluster" "$HOME/.local/share/pinfs/repository"
	"$PINFS" --init
	run_both
	pins_content
	stop_both
	grep "^pinfs expects Kubo at /ip4/127.0.0.1/tcp/5002" "$log"

	stage "the configuration is of an earlier release"
	rm -r "$HOME/.ipfs" "$HOME"/.ipfs-cluster/kubo-{id,by-default}
	run_both
	wait_for 30 grep "^Kubo belongs to the user other" "$HOME/pinfs/health/problems"
	echo kubo_of_other_user >"$HOME/pinfs/health/dismiss"
	fails grep "^Kubo belongs" "$HOME/pinfs/health/problems"
	stop_both
	grep "^Using the Kubo of the user other at /ip4/127.0.0.1/tcp/5001" "$log"
	[ ! -e "$HOME/.ipfs" ]
}

# bats test_tags=root
@test "the Kubo of another user is not used either if no other one can be started" {
	skip_without_kubo
	other_kubo
	PINFS_KUBO_SITE=http://127.0.0.1:$(next_port) run_both
	grep "^The Kubo at /ip4/127.0.0.1/tcp/5001 belongs to the user other, and is not used" "$log"
	grep "^No Kubo node found" "$log"
	stop_both
}

# bats test_tags=root
@test "a program of another user at Kubo's port does not get the password" {
	real_kubo
	local -a becoming
	"$PINFS" --init
	config_set "$HOME/.ipfs-cluster" '.ipfs_connector.ipfshttp.auth_secret = "bearer:sesame"'
	becoming other
	"${becoming[@]}" /usr/bin/python3 -uc 'import socket
server = socket.create_server(("127.0.0.1", 5001))
print("listening")
while True:
    print(server.accept()[0].recv(65536))' >"$log.requests" 3>&- &
	echo $! >"$log.other"
	wait_for 10 grep listening "$log.requests"
	run_both
	stop_both
	grep "POST /api/v0/id" "$log.requests"
	fails grep sesame "$log.requests"
}

# refuses_other: starts the Kubo of another user at port 5001, and checks that the running peer gives it nothing.
refuses_other() {
	local folder empty_folder=QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn # A new repository pins it.
	touch "$HOME/pinfs/pins/bafkqaalb.json"
	other_kubo
	wait_for 60 grep "port 5001 now belongs to the user other.* Restart pinfs" "$HOME/pinfs/health/problems"
	folder=$(mktemp -d "$HOME/pinfs/files/notesXXXXXX")
	date +%N >"$folder/secret"
	fails timeout 20 sync "$folder"
	curl -sf -X POST http://127.0.0.1:5001/api/v0/pin/ls | jq -e --arg cid "$empty_folder" '.Keys | del(.[$cid]) | length == 0'
	fails grep "^Kubo belongs" "$HOME/pinfs/health/problems"
}

# bats test_tags=root
@test "the Kubo of another user that takes the port later gets no content" {
	skip_without_kubo
	export CLUSTER_FUSE_OWNERONLY=false # A peer with a socket does not use the port.
	printf '#!/bin/sh\n[ "$*" != "daemon --migrate" ] && exec "%s" "$@"\n' "$peers_bin/ipfs" >"$programs/ipfs"
	chmod +x "$programs/ipfs"
	run_both
	grep "^Kubo did not start" "$log"
	refuses_other
	stop_both

	stage "the advised restart finds the own Kubo"
	ln -sf "$peers_bin/ipfs" "$programs/ipfs"
	run_both
	pins_content
	wait_for 30 test -e "$HOME/.ipfs-cluster/kubo-id"
	stop_both
	stop_pid "$(cat "$log.other")"

	stage "the peer waits for its Kubo"
	IPFS_PATH=$HOME/elsewhere run_both
	grep "pinfs waits for it" "$log"
	refuses_other
	stop_both
	stop_pid "$(cat "$log.other")"

	stage "pinfs-kubo has chosen the port, in place of the one that the user has named"
	ipfs config Addresses.API /ip4/127.0.0.1/tcp/5001
	CLUSTER_IPFSHTTP_NODEMULTIADDRESS=/ip4/127.0.0.1/tcp/5077 run_both
	grep "^pinfs expects Kubo at /ip4/127.0.0.1/tcp/5001" "$log"
	ipfs shutdown
	wait_for 30 kubo_ended
	refuses_other
}
