#!/usr/bin/env bats
# The first start: by a person at a terminal who has not read the manual, and by programs.
load lib/common
load lib/source

setup() {
	export HOME=$BATS_TEST_TMPDIR/home
	mkdir "$HOME"
}

teardown() {
	journey_log
	[ ! -e "$HOME/pinfs/pins" ] || fusermount3 -u "$HOME/pinfs"
	wait_for 10 test ! -e "$HOME/.ipfs-cluster/cluster.lock"
}

# typed COMMAND: runs COMMAND in a terminal; $output has what it printed.
typed() {
	run timeout $((30 * PINFS_SLOW)) script -qec "$1" /dev/null 3>&-
	output=${output//$'\r'/}
}

@test "pinfs at a terminal creates a missing configuration, reports it, and mounts" {
	typed "'$PINFS'"
	[ "$status" -eq 0 ]
	[[ $output == "First start:"*"configuration written to $HOME/.ipfs-cluster/service.json"* ]]
	[[ $output == *"peer ID 12D3KooW"* ]]
	touch "$HOME/pinfs/pins/$(cid_of first).json"
}

@test "without Kubo, the first lines say that pins stay queued, and how to install a node" {
	typed "'$PINFS'"
	[ "$status" -eq 0 ]
	head -n 8 <<<"$output" | grep -F "Pins are stored and stay queued until a node runs"
	head -n 8 <<<"$output" | grep -F "https://docs.ipfs.tech/install"
}

@test "the second start uses the same peer and does not report a new one" {
	"$PINFS" --init
	cp "$HOME/.ipfs-cluster/identity.json" "$BATS_TEST_TMPDIR/before"
	typed "'$PINFS'"
	[ "$status" -eq 0 ]
	[[ $output != *"First start"* ]]
	cmp "$BATS_TEST_TMPDIR/before" "$HOME/.ipfs-cluster/identity.json"
}

@test "a missing configuration is an error if a disk may not be mounted" {
	local start="'$PINFS'" m=$BATS_TEST_TMPDIR/m line
	mkdir "$m"
	for line in "$start -o config=$HOME/.ipfs-cluster" "IPFS_CLUSTER_PATH=$HOME/disk $start" \
		"$start pinfs $m -o rw" "$start $m -o rw,user" "$start -o ro" "$start -o offline" \
		"$start </dev/null" "NOTIFY_SOCKET=/none $start -f"; do
		typed "$line"
		[ "$status" -eq 78 ] || {
			echo "$line: status $status: $output"
			false
		}
		[[ $output == *"pinfs --init"* ]]
		[ -z "$(ls -A "$HOME")" ]
	done
}

@test "a default folder without service.json, or on a missing disk, is an error" {
	mkdir -p "$HOME/.ipfs-cluster/lmdb"
	typed "'$PINFS'"
	[ "$status" -eq 78 ]
	[ "$(ls "$HOME/.ipfs-cluster")" = lmdb ]
	rm -r "$HOME/.ipfs-cluster"
	ln -s "$HOME/disk" "$HOME/.ipfs-cluster"
	typed "'$PINFS'"
	[ "$status" -eq 78 ]
	[ ! -e "$HOME/disk" ]
	rm "$HOME/.ipfs-cluster"
}

@test "./run creates a missing configuration also without a terminal" {
	source_folder "$HOME/pinfs"
	"$HOME/pinfs/run" </dev/null >"$M.log" 2>&1 3>&- &
	wait_for 20 test -e "$HOME/pinfs/pins"
	grep -F "configuration written to $HOME/.ipfs-cluster/service.json" "$M.log"
	stop_pid $!
}

@test "./run in a clone at the mount point says in one line what deleting that folder would do" {
	source_folder "$HOME/pinfs"
	"$HOME/pinfs/run" </dev/null >"$M.log" 2>&1 3>&- &
	wait_for 20 test -e "$HOME/pinfs/pins"
	stop_pid $!
	[ "$(grep -c "$HOME/pinfs is the source folder .* deleting it .* removes all your folders on all machines$" "$M.log")" = 1 ]
	fails grep -E 'is not empty|move them away' "$M.log"
}

@test "the commands of messages and ./run itself work while the mount hides the source folder" {
	local command
	source_folder "$HOME/pinfs"
	cd "$HOME/pinfs"
	./run </dev/null >"$M.log" 2>&1 3>&- &
	wait_for 20 test -e "$HOME/pinfs/pins"
	command=$(sed -n 's/^Manual: \(.*\) --man PAGE,.*/\1/p' "$HOME/pinfs/README")
	[[ $("$command" --man pinfs-tree) == *"peers/remove"* ]]
	[[ $("$command" --man pinfs-http) == *"/web/backup"* ]]
	[ "$(./run --version)" = "$("$PINFS" --version)" ]
	run -1 ./run --install
	[[ $output == *"is hidden by the mount"* ]]
	stop_pid $!
	# Afterwards, the command runs the source folder, which may have changed.
	printf '#!/bin/sh\necho changed\n' >run
	[ "$("$command" --version)" = changed ]
}

@test "./run takes the options of pinfs(1) in any order, and creates a missing folder that is named" {
	local source=$BATS_TEST_TMPDIR/source line address=/ip4/127.0.0.1/tcp/1/p2p/12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN
	source_folder "$source"
	run -0 --separate-stderr "$source/run" --version
	[ "$output" = "$("$PINFS" --version)" ]
	mkdir "$M"
	run -78 "$source/run" "$M" --bootstrap "$address"
	[[ $output == *"--init --custom-secret"* ]]
	[ -z "$(ls -A "$HOME")" ]
	for line in "-o config=$HOME/disk $M" "$M -o config=$HOME/other" "$M -o config=$HOME/third --bootstrap $address"; do
		# shellcheck disable=SC2086 # several words
		CLUSTER_SECRET=$(printf '%064d' 7) "$source/run" $line </dev/null 3>&- &
		wait_for 20 test -e "$M/pins"
		stop_pid $!
	done
	rm "$HOME/disk/service.json"
	IPFS_CLUSTER_PATH=$HOME/disk "$source/run" "$M" </dev/null 3>&- &
	wait_for 20 test -e "$M/pins"
	stop_pid $!
	[ "$(echo "$HOME"/*/service.json)" = "$(echo "$HOME"/{disk,other,third}/service.json)" ]

	printf '%064d' 7 | "$source/run" --init --custom-secret
	[ "$(jq -r .cluster.secret "$HOME/.ipfs-cluster/service.json")" = "$(printf '%064d' 7)" ]
	PINFS=$source/run pinfs_start "$M" "$HOME/.ipfs-cluster"
	pinfs_stop "$M"
}

@test "after ./run, messages name commands that work from any folder" {
	local source="$BATS_TEST_TMPDIR/my source" command
	source_folder "$source"
	cd /
	run -1 "$source/run" --export
	[[ $output != *"Ctrl-C"* ]]
	run -2 "$source/run" --no-such-option
	command=$(sed -n "s/^Try '\(.*\)' for the options.$/\1/p" <<<"$output")
	[[ $(eval "$command") == *"./run --setup"*"--custom-secret"* ]]
	run -78 "$source/run" "$M" --bootstrap /ip4/127.0.0.1/tcp/1/p2p/12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN
	printf '%064d' 7 | eval "${output##*the secret of the cluster: }"
	[ "$(jq -r .cluster.secret "$HOME/.ipfs-cluster/service.json")" = "$(printf '%064d' 7)" ]

	"$source/run" "$M" </dev/null 3>&- &
	wait_for 20 test -e "$M/pins"
	touch "$M/pins/QmP63DkAFEnDYNjDYBpyNDfttu1fvUw99x1brscPzpqmmq.json"
	cp "$M/state/export" "$HOME/export"
	wait_for 20 grep -F "run '$source/run' --kubo" "$M/health/problems"
	grep -F "'$source/run' --kubo installs" "$M/README"
	command=$(sed -n 's/^Manual: \(.*\) PAGE,.*/\1/p' "$M/README")
	[[ $(eval "$command pinfs-tree") == *"peers/remove"* ]]
	stop_pid $!
	"$source/run" --export | cmp - "$HOME/export"
}

# completed WORD...: prints the completions of bash for the last word.
completed() {
	# shellcheck disable=SC2016 # for the shell inside
	bash -c '
		. "$1"
		shift
		COMP_WORDS=(pinfs "$@") COMP_CWORD=$#
		compopt() { :; }
		_pinfs
		printf "%s\n" "${COMPREPLY[@]}"' _ "$project/packages/completion/pinfs.bash" "$@"
}

@test "completion offers every option of --help, the values of options, and folders" {
	local option
	mkdir "$HOME/mountpoint"
	for option in $("$PINFS" --help | grep -oE -- '--[a-z-]+' | sort -u); do
		completed -- | grep -qx -e "$option"
		grep -q -e "$option\\[" "$project/packages/completion/_pinfs"
	done
	[ "$(completed --consensus r)" = raft ]
	[ "$(completed -o ro,off)" = ro,offline ]
	[ "$(completed -o config = "$HOME/mou")" = "$HOME/mountpoint" ]
	[ "$(completed "$HOME/mou")" = "$HOME/mountpoint" ]
}

@test "ps shows no invitation while ./run builds, and while it waits for the handshake" {
	local source=$BATS_TEST_TMPDIR/source first=pinfs1aaaaaaaaaaaaaaaaaaaaaaaa second=bbbbbbbbbbbbbbbbbbbbbbbb form
	source_folder "$source"
	rm "$source/build-release/daemon/pinfs"
	# Both stand-ins note the arguments of all other processes. pinfs overwrites its own.
	cat >"$BATS_TEST_TMPDIR/bin/ninja" <<-'EOF'
		#!/bin/sh
		for process in /proc/[0-9]*; do
			[ "$process" = /proc/$$ ] || cat "$process/cmdline"
		done >>~/seen 2>/dev/null
		printf '%s|' "$@" >~/arguments
	EOF
	cp "$BATS_TEST_TMPDIR/bin/ninja" "$source/build-release/daemon/pinfs"
	for form in "--join $first" "--join=$first" "--on-demand --jo $first $second"; do
		# shellcheck disable=SC2086 # several words
		"$source/run" $form "$HOME/it's \$here" </dev/null 3>&-
		[ "$(<~/arguments)" = "-f|${form// /|}|$HOME/it's \$here|" ]
	done
	grep -aqF "$source/run" ~/seen
	grep -aqF "$source/packages/pinfs-kubo" ~/seen
	fails grep -aF -e "$first" -e "$second" ~/seen
}
