#!/usr/bin/env bats
# "Who can read the content" in docs/kubo.md: files/ needs a private Kubo, or the user's choice of a public one.
# shellcheck disable=SC2154,SC2016 # The libraries set these variables, and the shells of the users expand the commands.
# bats file_tags=root,long,asan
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
	export IPFS_TELEMETRY=off
	at alice 'cd ~/src/pinfs'
	at bob 'cd ~/src/pinfs'
}

teardown() {
	journey_log
	stop alice
	stop bob
	[ ! -e "$BATS_TEST_TMPDIR/kubo.pid" ] || stop_pid "$(<"$BATS_TEST_TMPDIR/kubo.pid")"
}

write_tax='mkdir -p ~/pinfs/files/tax; echo income >~/pinfs/files/tax/return; sync ~/pinfs/files/tax'

# is_refused WHO COMMAND: the command fails, and why has the two commands to choose from.
is_refused() {
	run at "$1" "$2"
	[[ $status -ne 0 && $output == *"Read-only file system"* ]]
	at "$1" 'grep "Kubo is not private.*/run --private;.*/run --public" ~/pinfs/why'
}

has_problem() {
	at "$1" "grep -E '$2' ~/pinfs/health/problems"
}

tax_cid() {
	at "$1" 'jq -r "select(.name == \"tax\" and (.metadata.replaced | not)).cid" ~/pinfs/state/export'
}

# kubo_by_hand WHO: starts the Kubo of ~/.ipfs without pinfs.
kubo_by_hand() {
	local -a becoming
	entering "$1"
	"${becoming[@]}" ipfs daemon >"$BATS_TEST_TMPDIR/kubo.log" 2>&1 3>&- &
	echo $! >"$BATS_TEST_TMPDIR/kubo.pid"
	wait_for 60 grep "^Daemon is ready" "$BATS_TEST_TMPDIR/kubo.log"
}

# The three readers of the file CID/return on the machine of alice.
node_reads() {
	at bob "ipfs swarm connect --timeout 5s /ip4/$(host_ip 1)/tcp/4001/p2p/$(at alice 'ipfs id -f "<id>"')" &&
		prints bob "ipfs cat --timeout 20s $1/return" income
}

page_reads() {
	on 1 curl -sf -m 20 "http://127.0.0.1:8080/ipfs/$1/return" | grep -x income
}

# account_reads CID [PORT]
account_reads() {
	on 1 setpriv --reuid other --regid other --clear-groups curl -sf -m 20 -X POST \
		"http://127.0.0.1:${2:-5001}/api/v0/cat?arg=$1/return" | grep -x income
}

@test "a Kubo of ipfs init gets no files until the user chooses, and the steps for private keep all readers out" {
	local cid steps
	at alice 'ipfs init; cp ~/.ipfs/config ~/config'
	at bob 'ipfs init --profile=autoconf-off'
	kubo_by_hand bob
	start alice ./run $'Kubo is not private, so files/ takes no new content until you choose:\n... --private  ...\n... --public  ...'
	is_refused alice 'mkdir ~/pinfs/files/tax'
	is_refused alice 'echo income >~/pinfs/files/return'
	at alice './run --check' | grep '^warn  privacy: .*--private.*--public'
	at alice "curl -s -w ' %{http_code}' -X PUT -d income '127.0.0.1:9094/web/files/content?path=return'" |
		tr -d '\n' | grep -- '--private.* 403$'

	stage "pins need no choice, and cause no problem"
	prints alice "echo '{\"name\":\"hello\"}' >~/pinfs/pins/bafkqablimvwgy3y.json; cat ~/pinfs/files/hello" hello
	fails has_problem alice 'not private'

	stage "public counts at once"
	at alice "./run --public; $write_tax"
	cid=$(tax_cid alice)
	node_reads "$cid"
	page_reads "$cid"
	account_reads "$cid"

	stage "private takes that back, and changes no setting"
	run -1 at alice './run --private'
	steps=$(sed -n 's/^    //p' <<<"$output")
	wait_for 20 has_problem alice 'runs without the key.*steps that it prints: .*/run --private$'
	is_refused alice 'echo more >>~/pinfs/files/tax/return'
	at alice 'cmp ~/.ipfs/config ~/config'

	stage "the printed steps"
	stop alice
	at alice "$steps"
	start alice ./run 'Kubo is private: ...'
	at alice 'echo later >~/pinfs/files/tax/more; sync ~/pinfs/files/tax'
	cid=$(tax_cid alice)
	fails node_reads "$cid"
	fails page_reads "$cid"
	fails account_reads "$cid"
	prints alice "ipfs cat $cid/return; curl -sf -X POST '127.0.0.1:5001/api/v0/cat?arg=$cid/more'" $'income\nlater'
	prints alice './run --private' 'Kubo is private: ...'
	fails grep '^warn' <<<"$(at alice './run --check')"

	stage "Kubo starts again after a crash that leaves its socket behind"
	kill -KILL "$(pgrep -x -P "$(pid_of "$(home alice)")" ipfs)"
	wait_for 60 grep "^Kubo has crashed" "$(terminal alice)"
	wait_for 60 at alice "$write_tax"
}

@test "after a takeover, the steps for private also close the IPFS proxy to other accounts" {
	local cid
	skip_without_go
	at alice "ipfs init; $peers_bin/ipfs-cluster-service init"
	start alice ./run ''
	at alice "./run --public; $write_tax"
	cid=$(tax_cid alice)
	account_reads "$cid" 9095
	run -1 at alice './run --private'
	stop alice
	at alice "$(sed -n 's/^    //p' <<<"$output")"
	start alice ./run ''
	prints alice "curl -sf -X POST '127.0.0.1:9095/api/v0/cat?arg=$cid/return'" income
	fails account_reads "$cid" 9095
	fails account_reads "$cid"
	fails page_reads "$cid"
}

@test "without a choice, existing folders can be read, removed and freed, but not extended or restored" {
	at alice 'ipfs init'
	start alice ./run ''
	at alice "./run --public; $write_tax; echo old >~/pinfs/files/tax/old; touch ~/pinfs/pins/bafkqablimvwgy3y.json
		echo $disks/usb >~/pinfs/archive/save"
	stop alice
	at alice 'rm ~/.ipfs-cluster/kubo-public' # That is the state after an upgrade, or after joining.
	start alice ./run ''
	has_problem alice '^Kubo is not private.*--private;.*--public$'
	is_refused alice 'echo new >~/pinfs/files/tax/return'
	is_refused alice 'mv ~/pinfs/files/tax/{return,secret-name}'
	is_refused alice 'ln -s secret ~/pinfs/files/tax/link'
	prints alice 'cat ~/pinfs/files/tax/return' income
	at alice 'rm ~/pinfs/files/tax/old; sync ~/pinfs/files/tax'
	fails at alice "ipfs cat $(tax_cid alice)/old"
	is_refused alice "echo $disks/usb >~/pinfs/archive/heal"

	stage "a restore gives Kubo no block"
	at alice 'rm -r ~/pinfs/files/tax; echo tax >~/pinfs/ipfs/free; ipfs refs local | sort >~/before'
	wait_for 20 fails has_problem alice 'not private'
	is_refused alice "echo $disks/usb >~/pinfs/archive/restore"
	prints alice 'ipfs refs local | sort | comm -13 ~/before -' ''
	at alice "./run --public; echo $disks/usb >~/pinfs/archive/restore"
	prints alice 'cat ~/pinfs/files/tax/old' old
}

@test "if pinfs cannot read the repository, the addresses of Kubo decide, also while Kubo is stopped" {
	at alice 'ipfs init --profile=autoconf-off; ./run --init'
	kubo_by_hand alice
	start alice "env IPFS_PATH=/nonexistent ./run" ''
	wait_for 20 at alice 'jq -e .up ~/pinfs/ipfs/id.json'
	is_refused alice "$write_tax"
	run -1 at alice 'IPFS_PATH=/nonexistent ./run --private'
	[[ $output == *"cannot read the repository"*Addresses.Gateway*"Give Kubo a password"* ]]
	at alice "IPFS_PATH=/nonexistent ./run --public; $write_tax; rm ~/.ipfs-cluster/kubo-{network,public}"
	wait_for 20 at alice 'grep -x open ~/.ipfs-cluster/kubo-network'
	stop alice
	stop_pid "$(<"$BATS_TEST_TMPDIR/kubo.pid")"
	start alice "env IPFS_PATH=/nonexistent PINFS_RUN=/run $PINFS -f" ''
	is_refused alice 'mkdir ~/pinfs/files/more'
}

# public_cluster: alice founds a public cluster, to which $invitation invites.
public_cluster() {
	start alice ./run ''
	at alice './run --public; mkdir ~/pinfs/files/photos; echo sun >~/pinfs/files/photos/sky; sync ~/pinfs/files/'
	wait_for 60 at alice 'jq -e .up ~/pinfs/ipfs/id.json'
	invitation=$(at alice "sed -n 's/.*--join //p' ~/pinfs/peers/invite")
}

@test "a new machine that joins a public cluster reads its folders, and writes only after its own choice" {
	public_cluster
	start bob "./run --join $invitation" $'Kubo is not private, ...\nJoined: ...'
	wait_for 60 prints bob 'cat ~/pinfs/files/photos/sky' sun
	is_refused bob "$write_tax"
	at bob "./run --public; $write_tax"
	wait_for 60 prints alice 'cat ~/pinfs/files/tax/return' income
}

@test "a machine with private folders joins a public cluster only after --public" {
	public_cluster
	start bob ./run ''
	at bob "$write_tax"
	stop bob
	run -1 at bob "./run --join $invitation"
	[[ $output == *"Kubo of alice-pc is not private"*"first run here: "*"/run --public"*"Nothing was changed"* ]]

	stage "without an invitation, the peer joins, and its Kubo keeps the key"
	at alice 'jq -r .cluster.secret ~/.ipfs-cluster/service.json' >"$(home bob)/secret"
	at bob './run --init --custom-secret <~/secret'
	start bob "./run --bootstrap /ip4/$(host_ip 1)/tcp/9096/p2p/$(at alice 'jq -r .id ~/.ipfs-cluster/identity.json')" ''
	wait_for 60 grep "Kubo stays private.*--public$" "$(terminal bob)"
	wait_for 60 has_problem bob 'lacks the key.*run here: .*--public$'
	at bob "grep -x private ~/.ipfs-cluster/kubo-network; test -s ~/.ipfs/swarm.key; $write_tax"
	at bob './run --public'
	wait_for 60 prints alice 'cat ~/pinfs/files/tax/return' income
}
