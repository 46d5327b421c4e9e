#!/usr/bin/env bats
# Hosts with the Kubo that ./run sets up: who can read its content, and how it follows the mode of the cluster. Each
# test has hosts of its own.
# bats file_tags=root,long
# shellcheck disable=SC2154 # what the libraries set
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	mkdir "$BATS_FILE_TMPDIR/programs"
	ln -s "$PINFS" "$BATS_FILE_TMPDIR/programs/pinfs"
	export PATH=$BATS_FILE_TMPDIR/programs:$peers_bin:$PATH
}

setup() {
	skip_without_kubo
}

teardown() {
	local file
	journey_log
	[ -n "${BATS_TEST_COMPLETED:-}" ] || timeout 10 grep -Hs . "$BATS_FILE_TMPDIR"/m*/health/problems || true
	for file in "$BATS_FILE_TMPDIR"/{m,go,kubo}[0-9]*.pid; do
		[ ! -e "$file" ] || { stop_pid "$(cat "$file")" && rm "$file"; }
	done
	rm -f "$BATS_FILE_TMPDIR"/*.log
}

repository() {
	echo "$BATS_FILE_TMPDIR/kubo$1"
}

# script N ARGUMENTS...: becomes pinfs-kubo on host N.
script() {
	IPFS_PATH=$(repository "$1") XDG_DATA_HOME=$BATS_FILE_TMPDIR/data$1 become "$1" "$project/packages/pinfs-kubo" "${@:2}"
}

# run_both N [OPTIONS]: runs pinfs and Kubo on host N as ./run does.
run_both() {
	local at
	at=$(mnt "$1")
	mkdir -p "$at"
	PINFS_CREATE=1 script "$1" run "$PINFS" -f -o "config=$(cfg "$1")" "${@:2}" "$at" >>"$at.log" 2>&1 3>&- &
	echo $! >"$at.pid"
	wait_for 60 ready_or_dead "$at"
}

# switch N public|private
switch() {
	(script "$1" "$2" -o "config=$(cfg "$1")" 2>&1)
}

# new_member N [FILTER]: adds host N with a configuration.
new_member() {
	host_add "$1"
	ours_init "$@"
	rm "$(cfg "$1")/kubo-public"
}

# founder N: starts a new cluster on host N, which has a pin.
founder() {
	new_member "$1"
	run_both "$1"
	echo '{}' >"$(mnt "$1")/pins/$(kubo_add "$1" "the first content").json"
	wait_for 10 grep -x private "$(cfg "$1")/kubo-network"
}

# exchange FROM TO: new content of one host arrives in the Kubo of the other one.
exchange() {
	local cid
	cid=$(kubo_add "$1" "content $RANDOM of host $1")
	wait_for 60 kubo_on "$2" "cat?arg=$cid&timeout=2s"
}

has_problem() {
	grep -E "$2" "$(mnt "$1")/health/problems"
}

# outsider N: starts a Kubo without a key on a new host N.
outsider() {
	host_add "$1"
	kubo_in_reach "$1"
	host_kubo "$1"
}

# connects FROM TO: whether one Kubo can connect to the other one.
connects() {
	kubo_on "$1" "swarm/connect?timeout=3s&arg=/ip4/$(host_ip "$2")/tcp/4001/p2p/$(kubo_on "$2" id | jq -r .ID)"
}

@test "members read the content of a new cluster, others do not, and the key follows the secret" {
	local secret=00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff
	founder 1
	new_member 2
	run_both 2 --bootstrap "$(peer_address 1)"
	exchange 1 2
	[ "$(stat -c %a "$(repository 1)/swarm.key")" = 600 ]
	fails grep -F "$cluster_secret" "$(repository 1)/swarm.key"
	fails grep -F -e "$(tail -n 1 "$(repository 1)/swarm.key")" -e ERROR "$(mnt 1).log" "$BATS_FILE_TMPDIR/data1/pinfs/kubo.log"

	stage "a Kubo outside cannot connect"
	outsider 3
	fails connects 3 1

	stage "a new secret in service.json, and in the environment"
	cp "$(repository 1)/swarm.key" "$BATS_TEST_TMPDIR/old.key"
	pinfs_stop "$(mnt 1)"
	pinfs_stop "$(mnt 2)"
	config_set "$(cfg 1)" ".cluster.secret = \"$secret\""
	run_both 1
	fails cmp "$(repository 1)/swarm.key" "$BATS_TEST_TMPDIR/old.key"

	stage "a Kubo that has kept the revoked key is blamed on both sides, and only the new key is offered"
	rm "$(repository 2)/created-by-pinfs"
	CLUSTER_SECRET=$secret run_both 2
	wait_for 30 has_problem 1 "Kubo of peer $(peer_id 2).* has another key.* copy $(repository 1)/swarm.key"
	wait_for 30 has_problem 2 "^the Kubo of this peer runs with the revoked key.* steps that it prints: pinfs-kubo private$"
	fails has_problem 2 "Kubo of peer"
	run -1 switch 2 private
	[[ $output == *"cp -b $(cfg 2)/swarm.key $(repository 2)/"* ]]
	cmp "$(cfg 2)/swarm.key" "$(repository 1)/swarm.key"

	stage "its repository follows the secret if pinfs has created it"
	pinfs_stop "$(mnt 2)"
	touch "$(repository 2)/created-by-pinfs"
	CLUSTER_SECRET=$secret run_both 2
	exchange 2 1
}

@test "pins of outside content say that the cluster is private, and arrive when it is opened" {
	local cid process version
	new_member 4 '.ipfs_connector.ipfshttp.pin_timeout = "8s"'
	run_both 4
	process=$(pgrep -P "$(pid_of "$(mnt 4)")" -x pinfs)
	outsider 5
	cid=$(kubo_add 5 "content outside")
	echo "{\"origins\": [\"/ip4/$(host_ip 5)/tcp/4001/p2p/$(kubo_on 5 id | jq -r .ID)\"]}" >"$(mnt 4)/pins/$cid.json"
	# One is a version whose CID was damaged, and the other one is the first state of an edited pin.
	local -a versions=("$(cid_of damaged)" "$(cid_of earlier)")
	cat >"$(mnt 4)/batch" <<-EOF
		{"cid":"${versions[0]}","name":"a","metadata":{"pinfs.cid":"$cid","pinfs.writer":"$(peer_id 4)"}}
		{"cid":"${versions[1]}","name":"b","expire_at":"$(date -ud tomorrow +%FT%TZ)","metadata":{"replaced":"$(date -u +%FT%TZ)"}}
	EOF
	wait_for 30 has_problem 4 "^pins wait .* the cluster is private.* lets anyone read .*: pinfs-kubo public$"
	wait_for 30 grep "content not found within .* the cluster is private.*: pinfs-kubo public" "$(mnt 4)/status/errors"

	stage "a version of files/ never gets that advice"
	for version in "${versions[@]}"; do
		wait_for 30 grep "$version.*content not found" "$(mnt 4)/status/errors"
		fails grep "$version.*public" "$(mnt 4)/status/errors"
		rm "$(mnt 4)/pins/$version.json"
	done
	fails grep "context canceled" "$(mnt 4)/status/errors"

	switch 4 public | grep "On each of the others, run: pinfs-kubo public"
	[ ! -e "$(repository 4)/swarm.key" ]
	wait_for 60 kubo_pins 4 "$cid"

	switch 4 private | grep "^Kubo is private"
	fails kubo_meets 4
	fails connects 5 4
	alive "$process"
}

@test "a peer that joins takes the mode of the cluster, and a member never takes that of a newcomer" {
	founder 6
	switch 6 public

	stage "a new peer joins an open cluster"
	new_member 7
	run_both 7 --bootstrap "$(peer_address 6)"
	wait_for 30 grep "the cluster is open" "$(mnt 7).log"
	exchange 6 7

	stage "a member that has not switched yet is reported on both sides"
	switch 6 private
	wait_for 30 has_problem 6 "Kubo of peer $(peer_id 7).* lacks the key.* copy $(repository 6)/swarm.key"
	wait_for 30 has_problem 7 "Kubo of peer $(peer_id 6).* is in a private network.* run here: pinfs-kubo private"
	switch 7 private
	exchange 7 6
	wait_for 30 fails has_problem 6 key

	stage "a public peer that has run alone joins a private cluster"
	new_member 8
	run_both 8
	switch 8 public
	peer_address 6 >"$(mnt 8)/peers/add"
	wait_for 30 grep "the cluster is private" "$(mnt 8).log"
	exchange 6 8
	[ "$(jq -r .Routing.Type "$(repository 8)/config")" = none ]
	grep -x private "$(cfg 6)/kubo-network"
}

@test "a Go peer that joins is reported with the file to copy, and the cluster stays private" {
	skip_without_go
	timers privacy_wait=1s privacy_unconnected=2s
	founder 9
	outsider 10
	go_init 10
	go_start 10 --bootstrap "$(peer_address 9)"
	wait_for 60 has_problem 9 "Kubo of peer $(peer_id 10).* lacks the key.* copy $(repository 9)/swarm.key"
	grep -x private "$(cfg 9)/kubo-network"
	stop_pid "$(cat "$BATS_FILE_TMPDIR/kubo10.pid")"
	cp "$(repository 9)/swarm.key" "$(repository 10)"
	host_kubo 10
	exchange 9 10
	wait_for 30 fails has_problem 9 key
}

@test "a cluster of Go peers counts as open, also for a new repository of an old member" {
	skip_without_go
	timers privacy_wait=3s
	outsider 11
	go_init 11
	go_start 11
	go_pin 11 "$(kubo_add 11 "content of the Go peer")"
	new_member 12
	run_both 12 --bootstrap "$(peer_address 11)"
	wait_for 60 grep -x open "$(cfg 12)/kubo-network"
	exchange 11 12

	stage "the gateway stays off"
	jq -e '.Addresses.Gateway == []' "$(repository 12)/config"

	stage "a member has lost its repository and its mode"
	pinfs_stop "$(mnt 12)"
	rm -r "$(repository 12)" "$BATS_FILE_TMPDIR/data12" "$(cfg 12)/kubo-network"
	run_both 12
	wait_for 60 grep -x open "$(cfg 12)/kubo-network"
	exchange 11 12
}

@test "an invitation gives Kubo the key before its first start, and does not stay in ps" {
	local invitation
	founder 13
	invitation=$(grep -o 'pinfs1[a-z0-9]*' "$(mnt 13)/peers/invite")
	host_add 14

	stage "nothing is created if the handshake fails"
	mkdir "$(mnt 14)"
	PINFS_CREATE=1 run script 14 run "$PINFS" -f -o "config=$(cfg 14)" --join "${invitation%?????}" "$(mnt 14)"
	[ "$status" -ne 0 ]
	[ ! -e "$(repository 14)" ]
	[ ! -e "$(cfg 14)/service.json" ]

	stage "a chat has broken the invitation in two"
	run_both 14 --join "${invitation:0:40}" "${invitation:40}"
	fails grep -F -e "${invitation:10:20}" -e "${invitation:50:20}" <<<"$(ps -eww -o args)"
	exchange 13 14
	fails grep "Restarting Kubo" "$(mnt 14).log"
}
