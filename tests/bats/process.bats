#!/usr/bin/env bats
# Starting and stopping: exit codes, locks, dead mounts.
# bats file_tags=brief
load lib/common

setup_file() {
	journey_begin
	pinfs_init "$C"
}

setup() {
	D=$BATS_TEST_TMPDIR/config
	mkdir -p "$M"
}

teardown() {
	journey_log
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	detach_all
}

config_copy() {
	cp -a "$C" "$D"
}

@test "--version and --help exit with 0" {
	try 5 --version
	[ "$status" -eq 0 ]
	[[ $output == *pinfs* ]]
	try 5 --help
	[ "$status" -eq 0 ]
	[[ $output == *MOUNTPOINT* || $output == *mountpoint* ]]
}

@test "a wrong option exits with 2" {
	for args in --nonsense "-o nonsense=1 $M" "--check far too many"; do
		# shellcheck disable=SC2086 # several arguments
		try 5 $args
		[ "$status" -eq 2 ]
	done
}

@test "--init creates the folder with the modes of ipfs-cluster-service" {
	IPFS_CLUSTER_PATH=$D try 10 --init
	[ "$status" -eq 0 ]
	[ "$(stat -c %a "$D")" = 700 ]
	[ "$(stat -c %a "$D/service.json")" = 600 ]
	[ "$(stat -c %a "$D/identity.json")" = 600 ]
	[ "$(stat -c %a "$D/peerstore")" = 644 ]
	jq -e '.consensus | has("crdt")' "$D/service.json"
	[[ $(jq -r .id "$D/identity.json") == 12D3KooW* ]]
	[[ $(jq -r .cluster.secret "$D/service.json") =~ ^[0-9a-f]{64}$ ]]
}

@test "--init does not overwrite files, and names the option that does" {
	config_copy
	before=$(sha256sum <"$D/service.json")
	IPFS_CLUSTER_PATH=$D try 10 --init
	[ "$status" -eq 1 ]
	[[ $output == *--force* ]]
	[ "$(sha256sum <"$D/service.json")" = "$before" ]
}

@test "--init --force keeps a copy of the old configuration, the identity and the pins" {
	IPFS_CLUSTER_PATH=$D try 10 --init
	config_local "$D"
	cp "$D/service.json" "$D/identity.json" "$BATS_TEST_TMPDIR"
	pinfs_start "$M" "$D"
	touch "$M/pins/$(cid_of one).json"
	IPFS_CLUSTER_PATH=$D try 10 --init --force # refused while the peer is running
	[ "$status" -eq 75 ]
	pinfs_stop "$M"
	cmp "$D/service.json" "$BATS_TEST_TMPDIR/service.json"
	IPFS_CLUSTER_PATH=$D try 10 --init --force
	[ "$status" -eq 0 ]
	cmp "$D"/service.json.2* "$BATS_TEST_TMPDIR/service.json"
	[[ $output == *"$(echo "$D"/service.json.2*)"* ]]
	cmp "$D/identity.json" "$BATS_TEST_TMPDIR/identity.json"
	run ! cmp "$D/service.json" "$BATS_TEST_TMPDIR/service.json"
	config_local "$D"
	pinfs_start "$M" "$D"
	pins_are 1
}

@test "--init --peers writes the peerstore, and trusts only those peers" {
	local a=/ip4/127.0.0.1/tcp/9096/p2p/12D3KooWC7LBFfAHYchqUWwzTyjTiMac4AtVmSvqMoEWUA1pQbkk
	local b=/dns4/example.org/tcp/9096/p2p/12D3KooWKCuiYfRSDeKx13qBkgVaYeGKZMZxTzWbAT4NrEoVwW1p
	IPFS_CLUSTER_PATH=$D try 10 --init --peers "$a, $b"
	[ "$status" -eq 0 ]
	[ "$(cat "$D/peerstore")" = "$a"$'\n'"$b" ]
	[ "$(jq -r '.consensus.crdt.trusted_peers[]' "$D/service.json")" = "${a##*/}"$'\n'"${b##*/}" ]
	IPFS_CLUSTER_PATH=$D try 10 --init --force --peers "$b,foo"
	[ "$status" -eq 78 ]
	[[ $output == *foo* ]]
	IPFS_CLUSTER_PATH=$D try 10 --init --force --peers "$b"
	[ "$status" -eq 0 ]
	[ "$(cat "$D/peerstore")" = "$b" ]
	[ "$(cat "$D"/peerstore.2*)" = "$a"$'\n'"$b" ]
}

@test "--init --custom-secret reads the secret from a pipe, or without echo from a terminal" {
	local secret
	secret=$(printf 'Ab%.0s' {1..32})
	IPFS_CLUSTER_PATH=$D run -0 "$PINFS" --init --custom-secret <<<"$secret"
	[ "$(jq -r .cluster.secret "$D/service.json")" = "${secret,,}" ]
	[[ $output != *"$secret"* ]]
	for wrong in 1234 ""; do
		IPFS_CLUSTER_PATH=$D run -78 "$PINFS" --init --force --custom-secret <<<"$wrong"
	done
	IPFS_CLUSTER_PATH=$D run -78 "$PINFS" --init --force --custom-secret </dev/null
	[ "$(jq -r .cluster.secret "$D/service.json")" = "${secret,,}" ]

	secret=$(printf 'cd%.0s' {1..32})
	# Type only after the prompt: before it, the terminal would echo the secret.
	perl -e '
		use strict;
		use IPC::Open2;
		my ($secret, @cmd) = @ARGV;
		my $pid = open2(my $out, my $in, qw(timeout 20 script -qec), "@cmd", "/dev/null");
		my $said = "";
		while (sysread($out, my $piece, 4096)) {
			my $asked = $said =~ /string\): /;
			$said .= $piece;
			syswrite($in, "$secret\n") if !$asked && $said =~ /string\): /;
		}
		waitpid($pid, 0);
		print $said;
		exit($? >> 8);
	' "$secret" "IPFS_CLUSTER_PATH=$D '$PINFS' --init --force --custom-secret" \
		>"$BATS_TEST_TMPDIR/typed"
	[ "$(jq -r .cluster.secret "$D/service.json")" = "$secret" ]
	grep -F "Enter cluster secret" "$BATS_TEST_TMPDIR/typed"
	run ! grep -F cdcd "$BATS_TEST_TMPDIR/typed"
}

@test "--init --custom-secret can be repeated, and keeps a copy only if the secret changes" {
	local secret
	for secret in "$(printf 'ab%.0s' {1..32})" "$(printf 'cd%.0s' {1..32})"; do
		for _ in 1 2 3; do
			IPFS_CLUSTER_PATH=$D "$PINFS" --init --custom-secret <<<"$secret"
		done
	done
	[ "$(jq -r .cluster.secret "$D/service.json")" = "$secret" ]
	[ "$(find "$D" -name 'service.json.*' | wc -l)" = 1 ]
}

@test "--init --new-secret replaces only the secret, and refuses if that would have no effect" {
	IPFS_CLUSTER_PATH=$D run -78 "$PINFS" --init --new-secret
	[[ $output == *"service.json does not exist"* && ! -e $D/service.json ]]
	IPFS_CLUSTER_PATH=$D "$PINFS" --init
	cp "$D/service.json" "$BATS_TEST_TMPDIR/old"
	CLUSTER_SECRET=$(printf %064d 1) IPFS_CLUSTER_PATH=$D run -78 "$PINFS" --init --new-secret
	[[ $output == *"CLUSTER_SECRET would override"* ]]
	for other in --force --custom-secret --join=pinfs1; do
		IPFS_CLUSTER_PATH=$D run -2 "$PINFS" --init --new-secret "$other"
		[[ $output == *"--new-secret cannot be used with"* ]]
	done

	IPFS_CLUSTER_PATH=$D run -0 "$PINFS" --init --new-secret
	cmp "$BATS_TEST_TMPDIR/old" "$D"/service.json.2*
	[[ $output != *"$(jq -r .cluster.secret "$D/service.json")"* ]]
	jq -es '.[0].cluster.secret != .[1].cluster.secret and (map(del(.cluster.secret)) | .[0] == .[1])' \
		"$BATS_TEST_TMPDIR/old" "$D/service.json"
}

@test "--init --randomports chooses free ports" {
	IPFS_CLUSTER_PATH=$D try 10 --init --randomports
	[ "$status" -eq 0 ]
	jq -r '.cluster.listen_multiaddress[], .api[].listen_multiaddress, .api[].http_listen_multiaddress
		| select(.)' "$D/service.json" >"$BATS_TEST_TMPDIR/addresses"
	[ "$(wc -l <"$BATS_TEST_TMPDIR/addresses")" = 6 ]
	run ! grep -E '/909[4-7](/|$)' "$BATS_TEST_TMPDIR/addresses"
	[ "$(grep tcp "$BATS_TEST_TMPDIR/addresses" | grep -Eo '[0-9]+$' | sort -u | wc -l)" = 4 ]
}

@test "--init --consensus raft creates a peer that creates its own cluster" {
	skip_without_raft
	IPFS_CLUSTER_PATH=$D try 10 --init --consensus raft
	[ "$status" -eq 0 ]
	jq -e '.consensus | has("raft")' "$D/service.json"
	config_local "$D"
	config_set "$D" '.consensus.raft.commit_retries = 3'
	pinfs_start "$M" "$D"
	touch "$M/pins/$(cid_of raft).json"
	[ "$(jq -r .role "$M/state/info.json")" = leader ]
	grep "without effect.*commit_retries" "$M.log"
	pinfs_stop "$M"
}

# init_as MODE: configures the folder for that mode, also if it has data of the other one.
init_as() {
	IPFS_CLUSTER_PATH=$D try 10 --init --force --consensus "$1"
	config_local "$D"
}

@test "a single raft peer accepts pins again after rm -r state" {
	skip_without_raft
	init_as raft
	pinfs_start "$M" "$D"
	touch "$M/pins/$(cid_of first).json"
	rm -r "${M:?}/state"
	[ "$(jq .pins "$M/state/info.json")" = 0 ]
	wait_for 10 grep -qx 1 "$M/health/ready"
	touch "$M/pins/$(cid_of again).json"
	pinfs_stop "$M"
	pinfs_start "$M" "$D" -o offline
	rm -r "${M:?}/state"
	pinfs_stop "$M"
	pinfs_start "$M" "$D"
	touch "$M/pins/$(cid_of "and again").json"
	[ "$(jq .pins "$M/state/info.json")" = 1 ]
}

@test "a folder of a crdt peer can be used by a raft peer" {
	skip_without_raft
	local kind
	for kind in crdt raft; do
		init_as "$kind"
		pinfs_start "$M" "$D"
		touch "$M/pins/$(cid_of "$kind").json"
		[ "$(jq .pins "$M/state/info.json")" = 1 ]
		pinfs_stop "$M"
	done
}

@test "--check of a valid folder reports that Kubo does not answer" {
	try 20 --check -o "config=$C"
	[[ $output == *[Kk]ubo* ]]
}

@test "a missing configuration exits with 78 and says how to create one" {
	try 10 -f -o "config=$D" "$M"
	[ "$status" -eq 78 ]
	[[ $output == *--init* ]]
}

@test "every wrong value exits with 78 and is reported with file, section and key" {
	while read -r key filter; do
		rm -rf "${D:?}"
		config_copy
		config_set "$D" "$filter"
		try 10 -f -o "config=$D" "$M"
		[ "$status" -eq 78 ] || {
			echo "$filter: status $status"
			false
		}
		[[ $output == *service.json* && $output == *"$key"* ]] || {
			echo "$filter: $output"
			false
		}
		run ! mounted "$M"
	done <<-'EOF'
		secret .cluster.secret="zz"
		replication_factor_min .cluster.replication_factor_min=-2
		replication_factor_min .cluster.replication_factor_min=3|.cluster.replication_factor_max=2
		pin_recover_interval .cluster.pin_recover_interval="soon"
		listen_multiaddress .cluster.listen_multiaddress=["foo"]
		trusted_peers .consensus.crdt.trusted_peers=["foo"]
		node_multiaddress .ipfs_connector.ipfshttp.node_multiaddress="foo"
		concurrent_pins .pin_tracker.stateless.concurrent_pins="many"
		consensus del(.consensus.crdt)
	EOF
}

@test "invalid JSON in service.json, and a wrong key in identity.json, exit with 78" {
	config_copy
	echo '{' >"$D/service.json"
	try 10 -f -o "config=$D" "$M"
	[ "$status" -eq 78 ]
	[[ $output == *service.json* ]]
	rm -rf "${D:?}"
	config_copy
	jq '.private_key = "AAAA"' "$C/identity.json" >"$D/identity.json"
	try 10 -f -o "config=$D" "$M"
	[ "$status" -eq 78 ]
	[[ $output == *identity.json* ]]
	[[ $output != *AAAA* ]]
}

@test "an unknown key is ignored with a warning" {
	config_copy
	config_set "$D" '.cluster.colour = "red"'
	pinfs_start "$M" "$D"
	grep -F colour "$M.log"
}

@test "CLUSTER_ variables override the file" {
	CLUSTER_PEERNAME=from-the-environment pinfs_start "$M" "$C"
	[ "$(jq -r .peername "$M/peers/self")" = from-the-environment ]
	pinfs_stop "$M"
	CLUSTER_REPLICATIONFACTORMIN=abc try 10 -f -o "config=$C" "$M"
	[ "$status" -eq 78 ]
	[[ $output == *CLUSTER_REPLICATIONFACTORMIN* ]]
}

# bats test_tags=root
@test "without /dev/fuse the message says what to do" {
	unshare --mount bash -c 'mount -t tmpfs none /dev && exec "$@"' _ \
		timeout 20 "$PINFS" -f -o "config=$C" "$M" >"$BATS_TEST_TMPDIR/out" 2>&1 3>&- && false
	grep -F /dev/fuse "$BATS_TEST_TMPDIR/out"
}

# bats test_tags=root
@test "without the capability to mount the message names it" {
	run timeout 20 setpriv --bounding-set=-sys_admin "$PINFS" -f -o "config=$C" "$M" 3>&-
	[ "$status" -eq 1 ]
	[[ $output == *SYS_ADMIN* ]]
}

# bats test_tags=root
@test "if fusermount3 cannot mount, the error names its AppArmor profile" {
	local -a becoming
	[ -d /etc/apparmor.d ] || skip "this system has no folder for AppArmor profiles"
	accounts_there || skip "there is only one user here"
	peer_of user
	pinfs_init "$C"
	becoming user
	mkdir "$(home_of user)/of-root"
	run -1 unshare --mount bash -c 'mount -t tmpfs none "$1" && touch "$1/fusermount3" && exec "${@:2}"' _ \
		/etc/apparmor.d "${becoming[@]}" timeout 20 "$PINFS" -f -o "config=$C" "$(home_of user)/of-root" 3>&-
	[[ $output == *"AppArmor profile /etc/apparmor.d/fusermount3"* ]]
}

# bats test_tags=root
@test "the mount point can be the connection of a mount that the caller has made" {
	mkdir -p "$M"
	cat >"$BATS_TEST_TMPDIR/mount.py" <<-"END"
		import ctypes, os, sys
		fd = os.open("/dev/fuse", os.O_RDWR)
		os.set_inheritable(fd, True)
		options = f"fd={fd},rootmode=40000,user_id=0,group_id=0".encode()
		if ctypes.CDLL(None).mount(b"caller", sys.argv[2].encode(), b"fuse.pinfs", 6, options) < 0:
		    sys.exit("mount failed")
		os.execv(sys.argv[1], [sys.argv[1], "-f", "-o", "config=" + sys.argv[3], f"/dev/fd/{fd}"])
	END
	python3 "$BATS_TEST_TMPDIR/mount.py" "$PINFS" "$M" "$C" >"$M.log" 2>&1 3>&- &
	echo $! >"$M.pid"
	wait_for 20 ready_or_dead "$M"
	cid=$(cid_of "$BATS_TEST_NAME")
	echo '{"name":"x"}' >"$M/pins/$cid.json"
	[ "$(jq -r .name "$M/pins/$cid.json")" = x ]
	stop_pid "$(pid_of "$M")"
	rm -f "$M.pid"
	umount -l "$M"
}

@test "a second peer in the same folder exits with 75 and names the first" {
	pinfs_start "$M" "$C"
	mkdir -p "$(mnt 2)"
	try 10 -f -o "config=$C" "$(mnt 2)"
	[ "$status" -eq 75 ]
	[[ $output == *"$(pid_of "$M")"* ]]
	[[ $output == *"$M"* ]]
	[ -e "$M/README" ]
}

@test "a mount point that contains the configuration or the data is refused" {
	local at=$BATS_TEST_TMPDIR/at
	config_copy
	mkdir "$at"
	try 10 -f -o "config=$D" "$(dirname "$D")"
	[ "$status" -eq 2 ]
	config_set "$D" ".datastore.lmdb.folder = \"$at/data\""
	try 10 -f -o "config=$D" "$at"
	[ "$status" -eq 2 ]
	[[ $output == *"$at/data"*"must not contain each other"* ]]
}

@test "mounting over a live mount is refused" {
	pinfs_start "$M" "$C"
	IPFS_CLUSTER_PATH=$D try 10 --init
	try 10 -f -o "config=$D" "$M"
	[ "$status" -ne 0 ]
	[ -e "$M/README" ]
}

@test "pinfs and ipfs-cluster-service cannot use a folder at the same time" {
	skip_without_go
	pinfs_start "$M" "$C"
	run go_service "$C" state export
	[ "$status" -ne 0 ]
	[[ $output == *lock* ]]
	pinfs_stop "$M"

	go_service "$D" init
	config_local "$D"
	go_daemon "$D"
	go=$!
	wait_for 20 grep -F "listening on:" "$BATS_FILE_TMPDIR/go.log" # cluster.lock exists before it is locked
	try 10 -f -o "config=$D" "$M"
	[ "$status" -eq 75 ]
	[[ $output == *"$go"* ]]
	stop_pid "$go"
}

@test "after SIGTERM, SIGINT, umount and fusermount3 -u, pinfs exits with 0" {
	for way in "kill -TERM" "kill -INT" umount "fusermount3 -u"; do
		# Background processes of a script ignore SIGINT unless it is restored.
		env --default-signal=INT "$PINFS" -f -o "config=$C" "$M" >>"$M.log" 2>&1 3>&- &
		pid=$!
		wait_for 20 test -e "$M/README"
		case $way in
		kill*) $way "$pid" ;;
		*) $way "$M" ;;
		esac
		code=0
		wait "$pid" || code=$?
		[ "$code" -eq 0 ] || {
			echo "$way: $code"
			false
		}
		run ! mounted "$M"
	done
}

@test "a peer that was unmounted can be mounted again at once" {
	local pid
	for _ in 1 2 3; do
		"$PINFS" -f -o "config=$C" "$M" >>"$M.log" 2>&1 3>&- &
		pid=$!
		wait_for 20 test -e "$M/README"
		fusermount3 -u "$M"
	done
	pinfs_start "$M" "$C"
	wait_for 5 gone "$pid"
}

# init_waits DATA: --init waits while the peer with that data folder, which was unmounted, exits.
init_waits() {
	local pid init
	config_set "$D" ".datastore.lmdb.folder = \"$1\""
	rm -f "$BATS_TEST_TMPDIR/log"
	"$PINFS" -f -o "config=$D" "$M" >"$BATS_TEST_TMPDIR/log" 2>&1 3>&- &
	pid=$!
	wait_for 20 grep "mounted at" "$BATS_TEST_TMPDIR/log"
	kill -STOP "$pid" # it exits late
	fusermount3 -uz "$M"
	IPFS_CLUSTER_PATH=$D "$PINFS" --init --randomports 3>&- &
	init=$!
	run -124 timeout 0.5 tail --pid="$init" -f /dev/null
	kill -CONT "$pid"
	wait "$init"
	wait_for 5 gone "$pid"
}

@test "--init waits for a peer that was unmounted and has not exited yet" {
	config_copy
	init_waits lmdb
	rm -r "$D/lmdb"
	init_waits "$BATS_TEST_TMPDIR/elsewhere"
}

@test "a start that is interrupted leaves no mount" {
	local old starting
	config_copy
	"$PINFS" -f -o "config=$D" "$M" >"$BATS_TEST_TMPDIR/log" 2>&1 3>&- &
	old=$!
	wait_for 20 grep "mounted at" "$BATS_TEST_TMPDIR/log"
	kill -STOP "$old" # the next start waits for it
	fusermount3 -uz "$M"
	"$PINFS" -o "config=$D" "$M" 3>&- &
	starting=$!
	run -124 timeout 0.5 tail --pid="$starting" -f /dev/null
	kill "$starting"
	kill -CONT "$old"
	wait_for 10 gone "$old"
	wait_for 10 fails pgrep -x pinfs
	fails mounted "$M"
	[ ! -e "$D/cluster.lock" ]
}

@test "SIGHUP does not stop a peer that nohup has started" {
	local pid
	config_copy
	nohup "$PINFS" -f -o "config=$D" "$M" >"$BATS_TEST_TMPDIR/log" 2>&1 3>&- &
	pid=$!
	wait_for 20 grep "mounted at" "$BATS_TEST_TMPDIR/log"
	kill -HUP "$pid"
	stays 1 test -e "$M/README"
	fusermount3 -u "$M"
	wait_for 10 gone "$pid"
}

@test "pinfs starts with closed standard streams" {
	config_copy
	"$PINFS" -o "config=$D" "$M" <&- >&- 2>&- 3>&-
	[ -e "$M/README" ]
	[ ! -s "$D/cluster.lock" ]
	try 20 -o "config=$D" "$BATS_TEST_TMPDIR"
	[ "$status" -eq 75 ]
	fusermount3 -u "$M"
	wait_for 10 test ! -e "$D/cluster.lock"
}

@test "the log has times unless it goes to the journal" {
	JOURNAL_STREAM=1:1 pinfs_start "$M" "$C" # of another process
	grep -E '^[0-9-]+T[0-9:]+Z info .*mounted at' "$M.log"
}

@test "the log of a start and state/info.json give the commit, and --version keeps its form" {
	local commit
	pinfs_start "$M" "$C"
	commit=$(jq -r .commit "$M/state/info.json")
	[[ $commit =~ ^([0-9a-f]{12}|unknown)$ ]]
	[ "$commit" != unknown ] || ! git -C "$project" rev-parse HEAD
	grep -F "pinfs $(jq -r .version "$M/state/info.json"), commit $commit, peer " "$M.log"
	[[ $("$PINFS" --version) =~ ^pinfs\ [0-9][0-9a-z.~]*(\ without\ raft)?$ ]]
}

@test "SIGTERM stops the peer within 10 s even if files are open" {
	pinfs_start "$M" "$C"
	exec 5<"$M/state/export"
	exec 6>"$M/pins/$(cid_of open).json"
	cd "$M/pins"
	pid=$(pid_of "$M")
	kill -TERM "$pid"
	wait_for 10 gone "$pid"
	rm "$M.pid"
	cd /
	exec 5<&- 6>&- || true
}

@test "SIGTERM during an import keeps the old pinset" {
	pinfs_start "$M" "$C"
	touch "$M/pins/$(cid_of old).json"
	before=$(cat "$M/state/export")
	dump_lines 1000 >"$BATS_TEST_TMPDIR/dump"
	exec 5>"$M/state/import"
	cat "$BATS_TEST_TMPDIR/dump" >&5
	pinfs_stop "$M"
	exec 5>&- || true
	pinfs_start "$M" "$C"
	[ "$(cat "$M/state/export")" = "$before" ]
}

@test "a dead mount is detached at the next start" {
	pinfs_start "$M" "$C"
	pinfs_kill9 "$M"
	wait_for 5 refused "Transport endpoint is not connected" ls "$M" # first: "Software caused connection abort"
	pinfs_start "$M" "$C"
	[ -e "$M/README" ]
	[ "$(grep -c " $M " /proc/self/mounts)" = 1 ]
}

@test "files that a mount hides are named at the start, and stay accessible afterwards" {
	local at=$BATS_TEST_TMPDIR/at
	config_copy
	mkdir "$at"
	touch "$at/batch"
	pinfs_start "$at" "$D"
	grep "$at is not empty.* such as batch" "$at.log"
	pinfs_stop "$at"
	rm "$at/batch"
}

@test "a lock file left by a killed peer does not prevent a start" {
	pinfs_start "$M" "$C"
	pinfs_kill9 "$M"
	[ -e "$C/cluster.lock" ]
	pinfs_start "$M" "$C"
}

@test "-o fresh starts empty beside a store of ipfs-cluster-service, until that store changes again" {
	skip_without_go
	go_service "$D" init
	config_local "$D"
	dump_lines 3 >"$BATS_TEST_TMPDIR/dump"
	go_import "$D" "$BATS_TEST_TMPDIR/dump"
	pinfs_start "$M" "$D" -o fresh
	refused "No data available" ls "$M/pins"
	rm "$D/store-id" # these pins are not wanted, and there are no other peers
	pins_are 0
	touch "$M/pins/$(cid_of fresh).json"
	pinfs_stop "$M"
	pinfs_start "$M" "$D"
	pins_are 1
	pinfs_stop "$M"
	go_import "$D" "$BATS_TEST_TMPDIR/dump"
	try 10 -f -o "config=$D" "$M"
	[ "$status" -ne 0 ]
	[[ $output == *"changed since the last start of pinfs"* ]]
}

@test "a folder created by ipfs-cluster-service can be used without changes" {
	skip_without_go
	go_service "$D" init
	config_local "$D"
	rm -rf "${D:?}/pebble"
	pinfs_start "$M" "$D"
	[ "$(jq -r .id "$M/peers/self")" = "$(jq -r .id "$D/identity.json")" ]
}

@test "a folder created by pinfs is accepted by ipfs-cluster-service" {
	skip_without_go
	IPFS_CLUSTER_PATH=$D try 10 --init
	dump_lines 3 >"$BATS_TEST_TMPDIR/dump"
	go_import "$D" "$BATS_TEST_TMPDIR/dump"
	go_dump "$D" "$BATS_TEST_TMPDIR/theirs"
	[ "$(wc -l <"$BATS_TEST_TMPDIR/theirs")" -eq 3 ]
}

@test "a folder recreated with all options of --init is accepted by ipfs-cluster-service, with its pins" {
	skip_without_go
	IPFS_CLUSTER_PATH=$D try 10 --init
	dump_lines 3 >"$BATS_TEST_TMPDIR/dump"
	go_import "$D" "$BATS_TEST_TMPDIR/dump"
	printf 'ab%.0s' {1..32} | IPFS_CLUSTER_PATH=$D "$PINFS" --init --force --randomports --custom-secret \
		--peers /ip4/127.0.0.1/tcp/1/p2p/12D3KooWC7LBFfAHYchqUWwzTyjTiMac4AtVmSvqMoEWUA1pQbkk
	go_dump "$D" "$BATS_TEST_TMPDIR/theirs"
	[ "$(wc -l <"$BATS_TEST_TMPDIR/theirs")" -eq 3 ]
	# The Go program listens on those ports.
	config_set "$D" '.cluster.mdns_interval = "0s"'
	go_daemon "$D"
	go=$!
	wait_for 20 grep -F "listening on:" "$BATS_FILE_TMPDIR/go.log"
	stop_pid "$go"
}

@test "the log has no secret" {
	pinfs_start "$M" "$C" -d
	ls -lR "$M" >/dev/null
	pinfs_stop "$M"
	run ! grep -F "$(jq -r .cluster.secret "$C/service.json")" "$M.log"
	run ! grep -F "$(jq -r .private_key "$C/identity.json")" "$M.log"
}

@test "config/ shows the files without the secrets" {
	pinfs_start "$M" "$C"
	jq -e . "$M/config/service.json" >/dev/null
	run ! grep -rF -e "$(jq -r .cluster.secret "$C/service.json")" \
		-e "$(jq -r .private_key "$C/identity.json")" "$M/config"
}

@test "systemctl status shows whether the peer is ready, its pins and problems" {
	ldd "$PINFS" | grep -q libsystemd || skip "pinfs was built without systemd"
	local socket=$BATS_TEST_TMPDIR/notify told=$BATS_TEST_TMPDIR/told
	pinfs_init "$D"
	python3 -c '
import socket, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(sys.argv[1])
while True:
    print(s.recv(4096).decode(), flush=True)' "$socket" >"$told" 3>&- &
	local listener=$!
	wait_for 10 test -S "$socket"
	NOTIFY_SOCKET=$socket pinfs_start "$M" "$D"
	wait_for 15 grep -xE 'STATUS=ready, 0 pins, [0-9]+ problems?' "$told"
	touch "$M/pins/$(cid_of one).json"
	wait_for 15 grep -E '^STATUS=ready, 1 pin, ' "$told"
	pinfs_stop "$M"
	wait_for 5 grep -x STATUS= "$told" # a stopped service is not shown as ready
	kill "$listener"
}
