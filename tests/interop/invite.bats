#!/usr/bin/env bats
# pinfs --join, peers/invite, and what the terminal says about joining. second_machine.bats adds Kubo and NAT.
# shellcheck disable=SC2154 # The libraries set these variables.
# bats file_tags=root,asan
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	for n in 1 2 3; do
		host_add "$n"
	done
}

setup() {
	ours_init 1
	ours_start 1
}

teardown() {
	local n
	journey_log
	for n in 1 2 3; do
		[ ! -e "$(mnt "$n").pid" ] || pinfs_stop "$(mnt "$n")"
		rm -rf "$(cfg "$n")" "$(mnt "$n").log"
	done
	ports_open 1 2>/dev/null || true
}

# invitation N: prints the word that invites to the cluster of host N.
invitation() {
	sed -n 's/.*--join //p' "$(mnt "$1")/peers/invite"
}

# configure N ARGUMENTS...: runs pinfs --init with these on host N, and sets $output and $status.
configure() {
	run on "$1" timeout $((30 * PINFS_SLOW)) "$PINFS" --init -o "config=$(cfg "$1")" "${@:2}" 3>&-
}

# alone N: makes host N a peer with a secret and a pin of its own, and stops it.
alone() {
	ours_init "$1" ".cluster.secret = \"$1\" * 64 | .cluster.dial_peer_timeout = \"1s\""
	ours_start "$1"
	touch "$(mnt "$1")/pins/$(cid_of "of host $1").json"
	pinfs_stop "$(mnt "$1")"
}

# snapshot N: prints the checksums of the configuration folder of host N.
snapshot() {
	find "$(cfg "$1")" -maxdepth 1 -type f -exec sha256sum {} + | sort
}

says() {
	wait_for 30 grep -F "$2" "$(mnt "$1").log"
}

@test "only the owner reads peers/invite, and neither copies of the mount nor logs have it" {
	local word
	pinfs_stop "$(mnt 1)"
	ours_start 1 -d -o allow_other,access=pinners,write=pinners,backup=pinners
	word=$(invitation 1)
	[[ $word =~ ^pinfs1[a-z2-7]+$ ]]
	as user cat "$(mnt 1)/README" >/dev/null
	refused "Permission denied" as user cat "$(mnt 1)/peers/invite"
	cp -r "$(mnt 1)" "$BATS_TEST_TMPDIR/copy"
	[ ! -e "$BATS_TEST_TMPDIR/copy/peers/invite" ]

	ours_start 2 -d --join "$word"
	says 2 "Joined: 2 machines"
	run ! grep -rF "${word:10:30}" "$BATS_TEST_TMPDIR/copy" "$BATS_FILE_TMPDIR"/*.log "/proc/$(pid_of "$(mnt 2)")/cmdline"
}

@test "a new machine joins with the invitation alone, and is still a member after a plain start" {
	touch "$(mnt 1)/pins/$(cid_of first).json"
	ours_start 2 --join "$(invitation 1)"
	says 2 "Reached host1 at $(host_ip 1): pins (port 9096) yes, content no."
	says 2 "Joined: 2 machines, 0 folders."
	ours_has 2 "$(cid_of first)"
	jq -e '.consensus.crdt.cluster_name == "interop" and .fuse.merge' "$(cfg 2)/service.json"

	pinfs_stop "$(mnt 2)"
	[ ! -e "$(cfg 2)/joining" ]
	touch "$(mnt 1)/pins/$(cid_of second).json"
	ours_start 2
	wait_for 30 ours_has 2 "$(cid_of second)"

	stage "the same command starts a member, also while the inviting peer is off"
	pinfs_stop "$(mnt 2)"
	word=$(invitation 1) before=$(snapshot 2)
	pinfs_stop "$(mnt 1)"
	configure 2 --join "$word"
	[[ $status -eq 0 && $output == *"belongs to that cluster already"* ]]
	[ "$(snapshot 2)" = "$before" ]
}

@test "without -f, the command ends when the peer has joined" {
	echo '{"name":"site"}' >"$(mnt 1)/pins/$(cid_of first).json"
	run -0 on 2 "$PINFS" -o "config=$(cfg 2)" --join "$(invitation 1)" --on-demand "$(mnt 2)" 3>&-
	pgrep -f -- "config=$(cfg 2)" >"$(mnt 2).pid"
	# A busy machine can need longer than the command waits.
	[[ $output == *"Joined: 2 machines, 1 folder."* ]] || [ "$PINFS_SLOW" -gt 1 ]
	wait_for 30 ours_has 2 "$(cid_of first)"
	jq -e .fuse.on_demand "$(cfg 2)/service.json"
}

@test "an invitation survives line breaks and quotes, on standard input and in arguments" {
	local -a pieces
	{
		printf 'Hi Bob,\r\n\r\n'
		fold -w 60 "$(mnt 1)/peers/invite" | sed 's/^/> /; s/$/\r/'
		printf '\r\nAlice\r\n'
	} | iconv -t UTF-16 >"$BATS_TEST_TMPDIR/mail"
	configure 2 --join - <"$BATS_TEST_TMPDIR/mail"
	[ "$status" -eq 0 ]
	jq -e --arg secret "$cluster_secret" '.cluster.secret == $secret' "$(cfg 2)/service.json"

	mapfile -t pieces < <(echo '“'"$(invitation 1)"'”' | fold -w 50)
	configure 3 --join "${pieces[@]}"
	[ "$status" -eq 0 ]
	jq -e --arg secret "$cluster_secret" '.cluster.secret == $secret' "$(cfg 3)/service.json"
}

@test "a failed join says why, and changes nothing" {
	local word before
	word=$(invitation 1)
	alone 2
	before=$(snapshot 2)

	configure 2 --join "${word:0:100}"
	[[ $status -eq 2 && $output == *"end of the invitation is missing"* ]]
	configure 2 --join "${word:0:50}0${word:51}"
	[[ $status -eq 2 && $output == *"is damaged"* ]]
	CLUSTER_SECRET=$(printf '%064d' 7) configure 2 --join "$word"
	[[ $status -eq 78 && $output == *"CLUSTER_SECRET differs"* ]]
	configure 1 --join "$word"
	[[ $status -eq 1 && $output == *"made the invitation itself"* ]]

	port_close 1 9096
	configure 2 --join "$word"
	[[ $status -eq 1 && $output == *"$(host_ip 1):9096"*"firewall"* ]]
	ports_open 1

	pinfs_stop "$(mnt 1)"
	config_set "$(cfg 1)" '.cluster.secret = "a" * 64'
	ours_start 1
	configure 2 --join "$word"
	[[ $status -eq 1 && $output == *"The secret differs"* ]]
	[ "$(snapshot 2)" = "$before" ]
	configure 3 --join "$word"
	[[ $status -eq 1 && ! -e $(cfg 3) ]]

	stage "a peer that runs has to be stopped first"
	ours_start 2
	configure 2 --join "$(invitation 1)"
	[[ $status -eq 75 && $output == *"first stop this peer"* ]]
}

@test "a member of another cluster is refused, and one of the same cluster gets the new secret" {
	local before
	ours_start 2 --join "$(invitation 1)"
	says 2 "Joined: 2 machines"
	wait_for 10 test -s "$(cfg 2)/lmdb/seen"
	pinfs_stop "$(mnt 2)"
	alone 3
	ours_start 3
	before=$(snapshot 2)
	configure 2 --join "$(invitation 3)"
	[[ $status -eq 1 && $output == *"belongs to another cluster, with $(peer_id 1)"* ]]
	[ "$(snapshot 2)" = "$before" ]

	pinfs_stop "$(mnt 1)"
	config_set "$(cfg 1)" '.cluster.secret = "a" * 64'
	ours_start 1
	touch "$(mnt 1)/pins/$(cid_of later).json"
	ours_start 2 --join "$(invitation 1)"
	wait_for 30 ours_has 2 "$(cid_of later)"
}

@test "a peer that has run alone brings its pins, and keeps its settings and a copy of the old ones" {
	alone 2
	cp "$(cfg 2)/service.json" "$BATS_TEST_TMPDIR/old"
	ours_start 2 --join "$(invitation 1)"
	wait_for 30 ours_has 1 "$(cid_of "of host 2")"
	cmp "$BATS_TEST_TMPDIR/old" "$(cfg 2)"/service.json.2*
	jq -e '.cluster.peername == "host2" and .cluster.dial_peer_timeout == "1s"' "$(cfg 2)/service.json"
}

@test "if trusted_peers is a list, the terminal says what to add where" {
	pinfs_stop "$(mnt 1)"
	config_set "$(cfg 1)" '.consensus.crdt.trusted_peers = []'
	ours_start 1
	ours_start 2 --join "$(invitation 1)"
	says 2 "until you add \"$(peer_id 2)\" to consensus.crdt.trusted_peers in service.json on each other peer"
	jq -e --arg id "$(peer_id 1)" '.consensus.crdt.trusted_peers == [$id]' "$(cfg 2)/service.json"

	ours_init 3
	ours_start 3 --bootstrap "$(peer_address 1)"
	says 3 "add $(peer_id 3)"
}

@test "--bootstrap says which address failed, or that the secret differs, and does not prevent a later --join" {
	alone 2
	ours_start 2 --bootstrap "$(peer_address 1 | sed s/9096/9000/)"
	says 2 "$(host_ip 1):9000"
	pinfs_stop "$(mnt 2)"
	ours_start 2 --bootstrap "$(peer_address 1)"
	says 2 "The secret differs"
	pinfs_stop "$(mnt 2)"
	ours_start 2 --join "$(invitation 1)"
	says 2 "Joined: 2 machines"
}

@test "--on-demand is stored in an existing configuration, once" {
	alone 2
	ours_start 2 --on-demand
	pinfs_stop "$(mnt 2)"
	jq -e .fuse.on_demand "$(cfg 2)/service.json"
	before=$(snapshot 2)
	configure 2 --on-demand
	[[ $status -eq 0 && $(snapshot 2) = "$before" ]]
}
