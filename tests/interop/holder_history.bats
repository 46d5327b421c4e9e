#!/usr/bin/env bats
# No other machine can remove what host 2 has held. Host 1 runs this build too, and host 3 runs ipfs-cluster-service.
# shellcheck disable=SC2154 # The libraries set these variables.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_peers || return 0
	kubo_hosts 1 2 3
	ours_init 1 "$connect_soon"
	ours_init 2 "$connect_soon"
	go_init 3 "$connect_soon"
	peers_know 2 1
	peers_know 3 1 2
	ours_start 1
	ours_start 2
	go_start 3
}

setup() {
	skip_without_go
	wait_for 60 are_connected 1 2
}

# precious NAME: shares a folder, and sets $cid to its version.
precious() {
	share "$1" "file:$1"
	cid=$(present 1 "$1" .cid)
	wait_for 30 go_has 3 "$cid"
}

# edit CID FILTER: changes the pin in the mount of host 1.
edit() {
	jq -c "$2" "$(mnt 1)/pins/$1.json" | cat >"$(mnt 1)/batch"
}

# has_recorded N: whether the unpins of host 2 have ended, and only its records keep at least that many versions.
has_recorded() {
	jq -e ".unpins == 0 and .recorded >= $1" "$(mnt 2)/status/summary"
}

# is_kept NAME CID: whether host 2 shows the folder in files/~versions, and its Kubo has the whole version pinned.
is_kept() {
	grep -x "$1" "$(files 2)/~versions"/*/"$1/file" && kubo_pins 2 "$2" && ipfs_on 2 refs -r --offline "$2"
}

# forget_removed: frees the space of what earlier tests have removed on host 2.
forget_removed() {
	wait_for 30 sh -c "echo 1 >'$(mnt 2)/ipfs/gc'"
	wait_for 30 jq -e '.unpins == 0 and .recorded == 0' "$(mnt 2)/status/summary"
}

@test "no way in of another machine, and no collection that it starts, removes a version from its holder" {
	local name
	local -A was
	forget_removed
	for name in mount rest versions expiry renamed moved go relabelled; do
		precious "$name"
		was[$name]=$cid
	done
	rm "$(mnt 1)/pins/${was[mount]}.json"
	rest 1 "pins/${was[rest]}" -X DELETE
	change 1 versions file:encrypted
	change 1 expiry file:encrypted
	becomes versions file:encrypted
	becomes expiry file:encrypted
	rm -r "$(files 1)/versions~versions"
	edit "${was[expiry]}" '.expire_at = (now + 3 | todate)'
	edit "${was[renamed]}" '.name = "other"'
	wait_for 30 test -e "$(files 2)/other"
	rm "$(mnt 1)/pins/${was[renamed]}.json"
	edit "${was[moved]}" ".replication_factor_min = 1 | .replication_factor_max = 1 | .allocations = [\"$(peer_id 1)\"]"
	go_unpin 3 "${was[go]}"
	go_pin 3 "${was[relabelled]}" name=elsewhere
	wait_for 30 test -e "$(files 2)/elsewhere"
	go_unpin 3 "${was[relabelled]}"
	wait_for 90 has_recorded "${#was[@]}"

	rest 1 ipfs/gc -X POST
	rest 3 ipfs/gc -X POST
	on 1 curl -sf -m 60 -X POST http://127.0.0.1:9095/api/v0/repo/gc
	for name in "${!was[@]}"; do
		is_kept "$name" "${was[$name]}"
	done
	jq -e '.kept == 0' "$(mnt 2)/status/summary"
}

@test "the holder reports folders that have vanished, with the command that brings them back" {
	local name command
	local -a cids=()
	forget_removed
	for name in one two three; do
		precious "$name"
		cids+=("-$cid")
	done
	printf '%s\n' "${cids[@]}" >"$(mnt 1)/batch"
	wait_for 30 grep '^3 folders have vanished from files/ without earlier versions: ' "$(mnt 2)/health/problems"
	wait_for 30 test ! -e "$(files 1)/three"
	share three file:new
	wait_for 30 grep '^3 folders have vanished.* returns as NAME.restored' "$(mnt 2)/health/problems"
	command=$(sed -n 's/^3 folders have vanished.*: \(cp files.*\)$/\1/p' "$(mnt 2)/health/problems")
	env -C "$(mnt 2)" sh -c "$command"
	for name in one two; do
		becomes "$name" "file:$name"
	done
	becomes three.restored file:three
	change 1 three.restored file:edited
	becomes three.restored file:edited
	becomes three file:new
	wait_for 30 fails grep vanished "$(mnt 2)/health/problems"
}

@test "POST /ipfs/gc ends the records only if the owner of the peer sends it on that machine" {
	forget_removed
	precious scans
	rm "$(mnt 1)/pins/$cid.json"
	wait_for 30 has_recorded 1
	run rest 2 'ipfs/gc?local=true' -X POST -H 'X-Forwarded-For: 10.77.0.1' # A reverse proxy of the owner sends this.
	rest 3 ipfs/gc -X POST
	is_kept scans "$cid"
	rest 2 ipfs/gc -X POST
	run ! ipfs_on 2 block stat --offline "$cid"
	kubo_pins 1 "$cid"
}
