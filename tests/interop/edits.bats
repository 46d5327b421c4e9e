#!/usr/bin/env bats
# Changing one option of a pin changes that option, and nothing else: in each way to write it, in both modes, and beside
# a real ipfs-cluster-service. Each host has a real Kubo.
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root,long
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/raft

rich='{"name":"site","expire_at":"2100-01-01T00:00:00Z","metadata":{"customer":"acme","plan":"free"}}'

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	host_plug 2
	[ ! -e "$BATS_FILE_TMPDIR/go2.pid" ] || go_stop 2
	peers_remove 1 2
	cid=$(cid_of "$BATS_TEST_NAME")
}

# start_both crdt|raft: starts two peers, and waits until both can pin.
start_both() {
	if [ "$1" = raft ]; then
		raft_cluster 1 2
	else
		ours_init 1
		ours_init 2
		peers_know 2 1
		ours_start 1
		ours_start 2
	fi
	wait_for 30 write_to 1 "+$cid {\"replication\":2}"
	write_to 1 "+$cid $rich"
	wait_for 30 shows 2 '.name == "site"'
}

# write_to N LINE...: writes a batch on host N.
write_to() {
	printf '%s\n' "${@:2}" >"$BATS_TEST_TMPDIR/batch$1"
	cp "$BATS_TEST_TMPDIR/batch$1" "$(mnt "$1")/batch"
}

# shows N FILTER: whether the filter is true for the pin $cid on host N.
shows() {
	jq -e "$2" "$(mnt "$1")/pins/$cid.json"
}

go_shows() {
	rest 2 "allocations/$cid" | jq -e "$1"
}

# follows_the_model crdt|raft
follows_the_model() {
	start_both "$1"
	on 1 timeout $((150 * PINFS_SLOW)) python3 -B "$BATS_TEST_DIRNAME/lib/pin_model.py" "$project" "$(mnt 1)" \
		http://127.0.0.1:9094 "$BATS_TEST_TMPDIR/input" 3>&-
}

@test "a write gives the pin of the model, or it fails and changes nothing" {
	follows_the_model crdt
}

@test "in raft mode too, a write gives the pin of the model, or it fails and changes nothing" {
	follows_the_model raft
}

# set_labels N: gives the pin 20 labels, one at a time.
set_labels() {
	local i
	for i in {1..20}; do
		write_to "$1" "$cid {\"metadata\":{\"$1-$i\":\"x\"}}" || return
	done
}

@test "in raft mode, edits of one pin on two peers at once all stay, and a large edit reaches both" {
	start_both raft
	set_labels 2 3>&- &
	set_labels 1
	wait $!
	wait_for 30 shows 1 '.name == "site" and (.metadata | length) == 42'

	stage "a large edit on the follower"
	dump_lines 5000 | cids >"$BATS_TEST_TMPDIR/cids"
	write_to 1 "$(sed 's/$/ many/' "$BATS_TEST_TMPDIR/cids")"
	wait_for 30 agree 1 2
	write_to 2 "$(sed 's/$/ {"expire_at":"2099-01-01T00:00:00Z"}/' "$BATS_TEST_TMPDIR/cids")"
	wait_for 30 agree 1 2
	[ "$(grep -c '"name":"many".*"expire_at":"2099' "$(mnt 1)/state/export")" = 5000 ]

	stage "the method add brings back a pin, and keeps a renewal"
	sed '1i {"import":{"method":"add"}}' "$(mnt 2)/state/export" >"$BATS_TEST_TMPDIR/dump"
	write_to 2 "-$cid" "$(head -n 1 "$BATS_TEST_TMPDIR/cids")"' {"expire_at":"2101-01-01T00:00:00Z"}'
	import_dump "$BATS_TEST_TMPDIR/dump" "$(mnt 2)"
	wait_for 30 agree 1 2
	shows 1 '(.metadata | length) == 42'
	[ "$(grep -c '"expire_at":"2101' "$(mnt 1)/state/export")" = 1 ]
}

@test "of two edits of one pin on crdt peers that are apart, one wins as a whole" {
	start_both crdt
	host_unplug 2
	write_to 1 "$cid"' {"expire_at":null}'
	write_to 2 "$cid"' {"metadata":{"plan":"pro"}}'
	host_plug 2
	wait_for 60 agree 1 2
	shows 1 '.name == "site" and ([.expire_at[:4], .metadata.plan] | IN(["0001", "free"], ["2100", "pro"]))'
}

@test "an edit keeps the options that a Go peer has set, and the Go peer gets the result" {
	skip_without_go
	ours_init 1
	go_init 2
	peers_know 1 2
	go_start 2
	ours_start 1
	go_pin 2 "$cid" 'name=theirs&meta-customer=acme&meta-trial=yes&expire-at=2100-01-01T00:00:00Z&replication=1'
	wait_for 30 ours_has 1 "$cid"
	write_to 1 "$cid"' {"expire_at":"2101-01-01T00:00:00Z","metadata":{"trial":null,"plan":"pro"}}'
	wait_for 30 go_shows '.name == "theirs" and .metadata == {customer: "acme", plan: "pro"}
		and .expire_at[:4] == "2101" and .replication_factor_max == 1 and (.allocations | length) == 1'

	stage "more copies reach the Go peer"
	wait_for 30 write_to 1 "$cid"' {"replication":2}'
	wait_for 30 go_shows '.metadata.plan == "pro" and (.allocations | length) == 2'

	stage "a pin that the Go peer has removed stays away, until the method add brings it back"
	cp "$(mnt 1)/state/export" "$BATS_TEST_TMPDIR/dump"
	go_unpin 2 "$cid"
	wait_for 30 fails ours_has 1 "$cid"
	refused "No such file or directory" write_to 1 "$cid"' {"expire_in":"1d"}'
	write_to 1 "=$cid"' {"expire_in":"1d"}'
	fails ours_has 1 "$cid"
	sed '1i {"import":{"method":"add"}}' "$BATS_TEST_TMPDIR/dump" | cat >"$(mnt 1)/state/import"
	wait_for 30 go_shows '.name == "theirs" and .metadata.plan == "pro"'
}
