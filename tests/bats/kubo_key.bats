#!/usr/bin/env bats
# Which repositories of Kubo get the key of the cluster, and which ones pinfs-kubo leaves alone.
# tests/interop/private_kubo.bats has the clusters.
load lib/common

setup() {
	skip_without_kubo
	export HOME=$BATS_TEST_TMPDIR/home
	log=$BATS_TEST_TMPDIR/log repository=$HOME/.ipfs folder=$HOME/.ipfs-cluster script=$project/packages/pinfs-kubo
	mkdir -p "$HOME/bin"
	ln -s "$PINFS" "$HOME/bin/pinfs"
	PATH=$HOME/bin:$peers_bin:$PATH
}

teardown() {
	journey_log
	cat "$log" 2>/dev/null || true
	[ ! -e "$log.pid" ] || stop_pid "$(cat "$log.pid")"
	[ ! -e "$log.kubo" ] || stop_pid "$(cat "$log.kubo")"
}

# run_both: runs pinfs as ./run does, and waits until it has compared its Kubo with the mode.
run_both() {
	PINFS_CREATE=1 "$script" run "$PINFS" -f </dev/null >"$log" 2>&1 3>&- &
	echo $! >"$log.pid"
	wait_for 60 grep -rs ipfs_key "$HOME/pinfs/health/metrics"
}

stop_both() {
	stop_pid "$(cat "$log.pid")"
	rm "$log.pid"
}

# old_repository: leaves a repository and a configuration as an earlier release has created them.
old_repository() {
	"$script" prepare /ip4/127.0.0.1/tcp/5001
	rm "$repository"/{swarm.key,keys-by-pinfs}
	old_access
	pinfs --init --no-owner-only
}

default_gateway=/ip4/127.0.0.1/tcp/8080

# old_access [ADDRESS]: gives the repository the mode and the gateway that earlier releases left it.
old_access() {
	IPFS_PATH=$repository kubo_config ".Addresses.Gateway = \"${1:-$default_gateway}\""
	rm -f "$repository/gateway-by-pinfs"
	chmod 755 "$repository"
}

# has_gateway ADDRESS|none: whether the configuration of Kubo has this address.
has_gateway() {
	[ "$(jq -r '[.Addresses.Gateway] | flatten | .[0] // "none"' "$repository/config")" = "$1" ]
}

prepare() {
	"$script" prepare /ip4/127.0.0.1/tcp/5001
}

is_before_0_43() {
	printf '%s\n' "$(ipfs version --number)" 0.42.999 | sort -CV
}

@test "an open repository loses only its gateway, and the start and --check name its risks and how to make it private" {
	old_repository
	jq '.Addresses.Gateway = []' "$repository/config" >"$BATS_TEST_TMPDIR/config"
	run_both
	grep "^To turn it on again, .* config Addresses.Gateway $default_gateway$" "$log"
	fails curl -s -m 20 127.0.0.1:8080
	run -0 pinfs --check
	[[ $output == *"warn  privacy: "*"pinfs-kubo private"* && $output != *"warn  gateway"* ]]
	if is_before_0_43; then
		[[ $output == *"warn  version: "*CVE-2026-57497* ]]
		wait_for 20 grep "warning.* can exhaust its memory.*: pinfs-kubo private$" "$log"
	else
		[[ $output != *CVE* ]]
	fi
	stop_both
	grep "^Kubo is open: .* run on every machine: pinfs-kubo private$" "$log"
	diff <(jq -S . "$repository/config") <(jq -S . "$BATS_TEST_TMPDIR/config")
	[ ! -e "$repository/swarm.key" ]
	[ ! -e "$folder/kubo-network" ]

	stage "public turns the gateway on, and private undoes what public has done"
	"$script" public
	fails diff <(jq -S . "$repository/config") <(jq -S . "$BATS_TEST_TMPDIR/config")
	run pinfs --check
	[[ $output == *"warn  gateway: "*"ipfs config --json Addresses.Gateway '[]'"* && $output != *"warn  privacy"* ]]

	stage "the choice that 0.5.0 has recorded only in the repository counts"
	rm "$folder/kubo-public"
	run_both
	mkdir "$HOME/pinfs/files/notes"
	stop_both
	has_gateway "$default_gateway"
	"$script" private
	[ ! -e "$folder/kubo-public" ]
	diff <(jq -S . "$repository/config") <(jq -S . "$BATS_TEST_TMPDIR/config")
	cmp "$repository/swarm.key" "$folder/swarm.key"
	[ "$(stat -c %a "$repository")" = 700 ]

	stage "--check says that the stopped Kubo starts with the peer"
	PINFS_RUN=/src/run run -1 pinfs --check
	[[ $output == *"BAD   Kubo: "*"; /src/run starts Kubo with the peer, so this is not why a start fails" ]]
	[[ $output != *"warn  gateway"* ]]
	run -1 pinfs --check
	[[ $output == *"BAD   Kubo: "*"; the service pinfs-kubo starts Kubo with the peer"* ]]
	mv "$repository" "$HOME/unmounted"
	run -1 pinfs --check
	[[ $output == *"BAD   Kubo: "* && $output != *"with the peer"* ]]
}

# applied PROFILE...: prints the configuration as these profiles of Kubo would leave it, without the defaults that they write.
applied() {
	local profile
	rm -rf "$HOME/copy"
	cp -r "$repository" "$HOME/copy"
	for profile; do
		IPFS_PATH=$HOME/copy ipfs config profile apply "$profile" >/dev/null
	done
	jq -S 'del(.AutoConf.URL, .Plugins.Plugins.telemetry.Disabled, (.Internal | .. | nulls))' "$HOME/copy/config"
}

@test "a private repository has the mode 0700 and no gateway, unless the user has chosen an address" {
	prepare
	pinfs --init
	has_gateway none
	[ "$(stat -c %a "$repository")" = 700 ]

	stage "the repository is of an earlier release, which has moved the port of the gateway"
	old_access /ip4/127.0.0.1/tcp/8081
	echo 's,/tcp/8081,/tcp/8080,' >"$repository/moved-ports"
	prepare 2>&1 | grep "config Addresses.Gateway $default_gateway"
	has_gateway none
	[ "$(stat -c %a "$repository")" = 700 ]

	stage "a public Kubo gets the gateway back, and the settings of Kubo's profiles"
	run -0 "$script" public
	[[ $output == *"Kubo's gateway is now on"* ]]
	has_gateway "$default_gateway"
	diff <(jq -S 'del(.Internal | .. | nulls)' "$repository/config") <(applied autoconf-on announce-on)
	"$script" private
	has_gateway none

	stage "an open Kubo gets no gateway, regardless of fuse.owner_only"
	rm "$repository/swarm.key"
	CLUSTER_FUSE_OWNERONLY=false prepare
	has_gateway none

	stage "the user turns it on at the default address"
	ipfs config Addresses.Gateway "$default_gateway"
	prepare
	"$script" public
	"$script" private
	has_gateway "$default_gateway"

	stage "the user had chosen an address before the upgrade"
	old_access /ip4/127.0.0.1/tcp/8081
	prepare
	has_gateway /ip4/127.0.0.1/tcp/8081
}

@test "a private Kubo asks all connected nodes for blocks, unless the user has chosen otherwise" {
	local setting=.Internal.Bitswap.BroadcastControl.Enable
	prepare
	jq -e "$setting == false" "$repository/config"

	stage "the repository is of an earlier release"
	IPFS_PATH=$repository kubo_config '.Internal = {}'
	run_both
	stop_both
	jq -e "$setting == false" "$repository/config"

	stage "the user has a value"
	IPFS_PATH=$repository kubo_config "$setting = true"
	run_both
	stop_both
	jq -e "$setting" "$repository/config"

	stage "a public Kubo has the default"
	"$script" public
	jq -e "$setting == null" "$repository/config"
}

@test "the mode and the limit can be changed on NFS 4, which locks a file exclusively only if it is open for writing" {
	prepare
	pinfs --init
	cat >"$HOME/bin/flock" <<-EOF
		#!/bin/bash
		descriptor=\${*: -1}
		if [[ \$1 != -s && -f /dev/fd/\$descriptor ]] && grep -q '^flags:.*0\$' "/proc/self/fdinfo/\$descriptor"; then
			echo "flock: \$descriptor: Bad file descriptor" >&2
			exit 65
		fi
		exec $(type -P flock) "\$@"
	EOF
	chmod +x "$HOME/bin/flock"
	run -65 bash -c 'flock 9 9<"$1"' - "$repository/version"
	"$script" limit 5GB
	"$script" private
	jq -e '.Datastore.StorageMax == "5GB"' "$repository/config"
	cmp "$repository/swarm.key" "$folder/swarm.key"
}

# kubo_by_hand: starts Kubo without the script.
kubo_by_hand() {
	rm -f "$log.daemon"
	ipfs daemon >"$log.daemon" 2>&1 3>&- &
	echo $! >"$log.kubo"
	wait_for 60 grep "^Daemon is ready" "$log.daemon"
}

@test "if Kubo was started by hand, the start names its open gateway, and health/problems its revoked key" {
	prepare
	pinfs --init
	"$script" private
	old_access
	kubo_by_hand
	printf %064d 1 | pinfs --init --custom-secret
	run_both
	grep "^The running Kubo still shows all files at http://127.0.0.1:8080" "$log"
	pinfs --check | grep "^warn  gateway: .* restart Kubo$"
	[ "$(stat -c %a "$repository")" = 700 ]
	wait_for 30 grep "^the Kubo of this peer runs with the revoked key.* run here: pinfs-kubo private, and restart Kubo" \
		"$HOME/pinfs/health/problems"

	stage "the advice is followed"
	"$script" private
	stop_pid "$(cat "$log.kubo")"
	kubo_by_hand
	cmp "$repository/swarm.key" "$folder/swarm.key"
	fails grep Gateway "$log.daemon"
	wait_for 30 fails grep Kubo "$HOME/pinfs/health/problems"
}

@test "a key of the user stays in every mode, and a command that replaces it keeps a copy" {
	local mode own=$BATS_TEST_TMPDIR/own.key
	old_repository
	printf '/key/swarm/psk/1.0.0/\n/base16/\n%064d\n' 7 | tee "$own" >"$repository/swarm.key"
	for mode in private open; do
		echo "$mode" >"$folder/kubo-network"
		run_both
		stop_both
		cmp "$repository/swarm.key" "$own"
	done
	"$script" public
	[ ! -e "$repository/swarm.key" ]
	cmp "$repository"/swarm.key.2* "$own"
}

@test "a repository that pinfs has not created gets no key" {
	(kubo_repo "$repository" 127.0.0.1 5001)
	pinfs --init
	echo private >"$folder/kubo-network"
	run_both
	stop_both
	run "$script" private
	[ "$status" -eq 1 ]
	[[ $output == *"cp -b $folder/swarm.key $repository/"* ]]
	[ ! -e "$repository/swarm.key" ]
	fails grep "is private" "$log"
}

@test "without a secret, Kubo is not private, and the start says so" {
	pinfs --init
	config_set "$folder" '.cluster.secret = ""'
	run_both
	grep "^Kubo is not private, because cluster.secret is empty" "$log"
	[ ! -e "$repository/swarm.key" ]
	fails "$script" private
}

@test "a mistake in service.json does not remove the key" {
	run_both
	stop_both
	cp "$repository/swarm.key" "$BATS_TEST_TMPDIR/key"
	config_set "$folder" '.cluster.secret = "mistake"'
	run timeout 60 "$script" run "$PINFS" -f
	[ "$status" -eq 78 ]
	cmp "$repository/swarm.key" "$BATS_TEST_TMPDIR/key"
}

# has_started N: whether Kubo has started so many times, and has the key of pinfs.
has_started() {
	[ "$(grep -c '^Kubo is private' "$log")" -eq "$1" ] && cmp "$repository/swarm.key" "$folder/swarm.key"
}

@test "a Kubo that runs alone is private from its start, and follows the secret of pinfs" {
	"$script" >>"$log" 2>&1 3>&- &
	echo $! >"$log.kubo"
	wait_for 60 grep "^Kubo is private" "$log"
	grep "^Swarm is limited to private network" "$log"
	pinfs --init
	wait_for 60 has_started 2
	CLUSTER_SECRET=$(printf %064d 1) pinfs -f >>"$log" 2>&1 3>&- &
	echo $! >"$log.pid"
	wait_for 60 has_started 3
	stop_pid "$(cat "$log.kubo")"
	fails pgrep -x ipfs
}
