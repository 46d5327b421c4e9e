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
	pinfs --init
}

@test "an upgrade changes no repository, and the start says how to make an open one private" {
	old_repository
	cp "$repository/config" "$BATS_TEST_TMPDIR/config"
	run_both
	stop_both
	grep "^Kubo is open: .* run on every machine: pinfs-kubo private$" "$log"
	cmp "$repository/config" "$BATS_TEST_TMPDIR/config"
	[ ! -e "$repository/swarm.key" ]
	[ ! -e "$folder/kubo-network" ]

	stage "private undoes what public has done"
	"$script" public
	fails cmp "$repository/config" "$BATS_TEST_TMPDIR/config"
	"$script" private
	# Kubo's profiles write these two defaults.
	diff <(jq -S 'del(.AutoConf.URL, .Plugins.Plugins.telemetry.Disabled)' "$repository/config") <(jq -S . "$BATS_TEST_TMPDIR/config")
	cmp "$repository/swarm.key" "$folder/swarm.key"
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
	[[ $output == *"cp -b '$folder'/swarm.key"* ]]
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
