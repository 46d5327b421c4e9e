#!/usr/bin/env bats
# A user of ./run loses ~/.ipfs-cluster, and recovers with the dump in ~/.ipfs.
# shellcheck disable=SC2154,SC2016,SC2034 # The libraries set and read these variables, and the shells of the users expand the commands.
# bats file_tags=root
load ../bats/lib/common
load ../bats/lib/source
load lib/hosts
load lib/examples

setup_file() {
	journey_begin
	host_add 1
	host_add 2
}

setup() {
	skip_without_kubo
	accounts_there || skip "there are no ordinary users"
	users_make
	start alice ./run 'Your files: ...'
}

teardown() {
	journey_log
	stop alice
	stop bob
}

# store NAME: alice makes a folder with one file.
store() {
	at alice "mkdir ~/pinfs/files/$1; echo $1 >~/pinfs/files/$1/file; sync ~/pinfs/files/"
}

# invite MEMBER NEWCOMER
invite() {
	start "$2" "$(at "$1" 'tail -n 1 ~/pinfs/peers/invite')" 'Joined: ...'
}

# lose_folder: alice loses her configuration folder, and starts again.
lose_folder() {
	stop alice
	at alice 'rm -rf ~/.ipfs-cluster'
	start alice ./run '...pins and folders of an earlier peer in .../.ipfs/pinfs-pins-....json. Their last change was ...s ago, at ...
...do not import the dump... --join INVITATION
Your files: ...'
}

follow_message() {
	at alice "$(sed -n 's/.*import the dump while pinfs runs: //p' "$(terminal alice)")"
}

# has_its_copy NAME: the folder has its file, and the one copy that it needs.
has_its_copy() {
	wait_for 20 prints alice "cat ~/pinfs/files/$1/file" "$1"
	wait_for 20 prints alice "grep ' $1\$' ~/pinfs/status/copies" "1/1 bafy... $1"
}

# is_back NAME...: each folder has its file and its copy, and there is no problem.
is_back() {
	local name
	for name; do
		has_its_copy "$name"
	done
	wait_for 20 prints alice 'cat ~/pinfs/{status/missing,health/problems}' ''
}

dump_is_current() {
	at alice 'cmp "$(ls -t ~/.ipfs/pinfs-pins-*.json | head -n 1)" ~/pinfs/state/export'
}

@test "if the configuration folder is lost, the next start says how to import the dump" {
	local cid pid
	fails grep "earlier peer" "$(terminal alice)"
	store photos
	store letters
	wait_for 20 at alice 'echo 1 letters >~/pinfs/status/copies'
	cid=$(at alice 'echo ordinary | ipfs add -Q --pin=false')
	at alice "echo '{\"replication\":1}' >~/pinfs/pins/$cid.json"
	wait_for 20 at alice "test -L ~/pinfs/status/by/pinned/$cid.json"
	at alice 'echo later >~/pinfs/files/photos/unsynced'

	stage "the dump has neither the secret nor a key"
	stop alice
	prints alice 'stat -c %a ~/.ipfs/pinfs-pins-*' 600
	at alice 'cd; { jq -r .cluster.secret .ipfs-cluster/service.json; jq -r .private_key .ipfs-cluster/identity.json
		jq -r .Identity.PrivKey .ipfs/config; tail -n 1 .ipfs/swarm.key; } >secrets'
	prints alice 'grep -cFf ~/secrets ~/.ipfs/pinfs-pins-* || true' 0

	stage "a stop has written the latest changes, and a garbage collection before the import does no harm"
	lose_folder
	wait_for 20 at alice 'ipfs repo gc'
	follow_message
	is_back photos letters
	prints alice 'cat ~/pinfs/files/photos/unsynced' later
	wait_for 20 at alice "test -L ~/pinfs/status/by/pinned/$cid.json"

	stage "after a crash and a second loss, the start names the newest dump"
	timers repo_dump_pause=100ms
	stop alice
	start alice ./run 'Your files: ...'
	fails grep "earlier peer" "$(terminal alice)"
	store notes
	wait_for 10 dump_is_current
	pid=$(pgrep -P "$(pid_of "$(home alice)")" -x pinfs)
	kill -KILL "$pid"
	wait_for 30 gone "$(pid_of "$(home alice)")"
	lose_folder
	grep "the newest of 2 dumps" "$(terminal alice)"
	page_open docs/repair.md "The configuration folder is lost"
	type_rest
	is_back photos letters notes
}

@test "the import keeps what was added to the new peer, and needs none of the other machines" {
	store photos
	invite alice bob
	wait_for 30 at alice 'echo 2 photos >~/pinfs/status/copies'
	stop bob
	export CLUSTER_STATESYNCINTERVAL=2s # health/problems learns of new pins that lack copies only this often
	lose_folder
	store new
	follow_message
	has_its_copy new
	prints alice 'cat ~/pinfs/files/photos/file' photos
	wait_for 20 prints alice 'grep photos ~/pinfs/status/copies' '1/2 bafy... photos'
	wait_for 20 prints alice 'cat ~/pinfs/{status/missing,health/problems}' \
		'pins with fewer live copies than replication_factor_min: 1; ...: start or add peers'
}

@test "a machine of a cluster that still runs joins again" {
	store photos
	invite alice bob
	lose_folder
	stop alice
	invite bob alice
	fails grep "earlier peer" "$(terminal alice)"
	wait_for 20 prints alice 'cat ~/pinfs/files/photos/file' photos
	wait_for 30 prints alice 'grep photos ~/pinfs/status/copies' '2/... photos'
}

@test "if the data folder is lost, the folders return from another machine, or else from store-copy" {
	local line
	timers store_copy_pause=1ms
	store photos
	invite alice bob

	stage "a peer that has gone back to its copy reports that only until it has caught up"
	stop alice
	at alice 'rm ~/.ipfs-cluster/lmdb/data.mdb'
	start alice ./run '...continuing with the copy...
Your files: ...'
	wait_for 30 at alice '! grep "gone back" ~/pinfs/health/problems'
	wait_for 20 at alice "'$PINFS' --export ~/.ipfs-cluster/store-copy | grep photos"

	stage "the report prefers the other machine"
	stop bob
	stop alice
	at alice 'rm -r ~/.ipfs-cluster/lmdb'
	start alice ./run 'Your files: ...'
	line=$(at alice 'grep "start the other peers.*only if they are all lost" ~/pinfs/health/problems')
	at alice "${line##*, run: }"
	wait_for 20 prints alice 'cat ~/pinfs/files/photos/file' photos
}
