#!/usr/bin/env bats
# The examples of docs/replacing.md that need a Go peer work as they are printed. lib/examples.bash reads them from the
# page. replace.bats follows the replacement itself.
# shellcheck disable=SC2154,SC2016,SC2034 # The libraries set and read these variables, and the shells of the users expand the commands.
# bats file_tags=root
load ../bats/lib/common
load ../bats/lib/source
load lib/hosts
load lib/examples

setup() {
	skip_without_go
	accounts_there || skip "there are no ordinary users"
	users_make
	for who in alice bob; do
		host_add "${machine_of[$who]}"
		host_kubo "${machine_of[$who]}"
		install_pinfs "$who"
	done
	ln -s "$peers_bin/ipfs-cluster-service" "$(home alice)/bin"
}

teardown() {
	journey_log
	unmount alice
	unmount bob
}

# type_for_store [INPUT]: runs the next command, in which ipfs-cluster-service opens its store. The program sometimes
# crashes then (see go_dump), so the command is repeated.
type_for_store() {
	wait_for 30 at alice "${commands[next]} <<<'${1:-}'"
	next=$((next + 1))
}

@test "pins are carried over from a Go peer and back, and a pinfs joins that peer and removes it" {
	local page=docs/replacing.md one two
	one=$(kubo_add 1 one) two=$(kubo_add 1 two)
	mkdir "$(home alice)/.ipfs-cluster"
	ln -s "$(home alice)/.ipfs-cluster" "$(cfg 1)"
	go_init 1 '.consensus.crdt.cluster_name = "ipfs-cluster"'
	go_start 1
	wait_for 30 go_pin 1 "$one" 'replication-min=1&replication-max=1'
	go_stop 1
	chown -R user: "$(home alice)/.ipfs-cluster"

	section_open $page "If pinfs cannot read the store"
	type_for_store
	type_until state/import
	prints alice 'jq .pins ~/pinfs/state/info.json' 0
	type_rest
	prints alice 'ls ~/pinfs/pins' "$one.json"

	at alice "touch ~/pinfs/pins/$two.json"
	unmount alice
	section_open $page "Going back"
	type_until ipfs-cluster-service
	type_for_store y # The command asks for a confirmation.
	type_rest
	go_start 1
	go_has 1 "$two"

	section_open $page "Joining without an invitation" /ip4/10.0.0.1/tcp/9096/p2p/12D3KooW... "$(peer_address 1)"
	type_until --custom-secret
	fill_in --custom-secret "--custom-secret <<<$(grep -oE '[0-9a-f]{64}' <<<"$printed")"
	type_rest
	wait_for 60 at bob "ls ~/pinfs/pins/{$one,$two}.json"

	kubo_add 2 one
	wait_for 30 at bob 'grep "^host1 *up" ~/pinfs/peers/list'
	at bob "jq -e '.allocations == [\"$(peer_id 1)\"]' ~/pinfs/pins/$one.json"
	section_open $page "Removing a Go peer" carol-pc host1 12D3KooWCarol "$(peer_id 1)" 'sleep 10' 'sleep 0.2'
	typists=("${typists[@]/alice/bob}")
	type_rest
	at bob "jq -e --slurpfile self ~/pinfs/peers/self '.allocations == [\$self[0].id]' ~/pinfs/pins/$one.json"
	wait_for 30 kubo_pins 2 "$one"
}
