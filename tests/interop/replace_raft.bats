#!/usr/bin/env bats
# Three Go peers in raft mode are killed under load, and pinfs takes their place on their folders, as
# docs/replacing.md says; then they run again. None of them needs Kubo here.
# shellcheck disable=SC2154 # what common sets
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/raft

setup_file() {
	journey_begin
	has_go || return 0
	for n in 1 2 3; do
		host_add "$n"
		go_raft_init "$n"
	done
	# A Go peer that is killed leaves no addresses, and there is no mDNS here.
	peers_know 1 2 3
	peers_know 2 1 3
	peers_know 3 1 2
	go_raft_start 1
	go_raft_start 2 --bootstrap "$(peer_address 1)"
	go_raft_start 3 --bootstrap "$(peer_address 1)"
	kill_under_load
}

setup() {
	has_go || skip "ipfs-cluster-service is not built (tests/peers/build.sh needs Go)"
}

has_go() {
	[ -x "$peers_bin/ipfs-cluster-service" ]
}

go_raft_init() {
	seeded go_service "$(cfg "$1")" init --consensus raft >>"$BATS_FILE_TMPDIR/init.log" 2>&1
	raft_config "$1" '.consensus.raft.wait_for_leader_timeout = "30s"'
}

# go_raft_start N [options]: without Kubo, the peer waits for it at the end of its start.
go_raft_start() {
	local n=$1 log=$BATS_FILE_TMPDIR/go$1.log
	shift
	rm -f "$log"
	become "$n" "$peers_bin/ipfs-cluster-service" -c "$(cfg "$n")" daemon "$@" >>"$log" 2>&1 3>&- &
	echo $! >"$BATS_FILE_TMPDIR/go$n.pid"
	wait_for 60 grep -E "Waiting for IPFS|Cluster Peers" "$log"
	wait_for 20 rest "$n" id
}

# write_pins N: pins until the Go peer on host N is killed, and notes what it has acknowledged. Every other
# pin has options, which the Go program gives to the next ones by mistake.
write_pins() {
	local i cid query
	for ((i = 0; ; i++)); do
		cid=$(cid_of "$1.$i")
		query=name=
		[ $((i % 2)) -eq 0 ] || query="name=$1.$i&expire-at=2091-02-03T04:05:06Z"
		go_pin "$1" "$cid" "$query" || return 0
		echo "$cid ${query//[^0-9.]/}" >>"$BATS_FILE_TMPDIR/acked$1"
	done
}

# has_acked N: whether the peer on host N has every acknowledged pin.
has_acked() {
	sort "$BATS_FILE_TMPDIR"/acked? | cut -d ' ' -f 1 >"$BATS_TEST_TMPDIR/acked"
	cids <"$(mnt "$1")/state/export" | sort >"$BATS_TEST_TMPDIR/cids" || return 1
	[ -z "$(comm -23 "$BATS_TEST_TMPDIR/acked" "$BATS_TEST_TMPDIR/cids")" ]
}

# go_files: prints the files of the three Go stores with their content and times.
go_files() {
	local n
	for n in 1 2 3; do
		find "$(cfg "$n")/raft" -type f -printf '%p %s %m %T@\n' -exec sha256sum {} + | sort
	done
}

acked_at_least() {
	[ "$(wc -l <"$BATS_FILE_TMPDIR/acked$1")" -ge "$2" ]
}

# kill_under_load: kills the Go peers while they pin, so that their logs end at different entries, and keeps a copy
# of their folders.
kill_under_load() {
	local n pids=()
	for n in 1 2 3; do
		write_pins "$n" 2>/dev/null 3>&- &
		pids+=($!)
	done
	for n in 1 2 3; do
		wait_for 60 acked_at_least "$n" 50
	done
	for n in 1 2 3; do
		kill -KILL "$(cat "$BATS_FILE_TMPDIR/go$n.pid")"
	done
	wait "${pids[@]}"
	wc -l "$BATS_FILE_TMPDIR"/acked?
	go_files >"$BATS_FILE_TMPDIR/before"
	for n in 1 2 3; do
		cp -a "$(cfg "$n")" "$BATS_FILE_TMPDIR/left$n"
	done
}

@test "pinfs takes over the folders of killed Go peers with every acknowledged pin" {
	stage "a peer waits for the others, and says so"
	"$PINFS" --check -o "config=$(cfg 3)" | grep "takes over"
	ours_start 3
	stays 5 is_blank 3
	[ "$(cat "$(mnt 3)/health/ready")" = 0 ]
	refused "No data available" ls "$(mnt 3)/pins"
	grep "$(peer_id 1)" "$(mnt 3)/health/problems" | grep "$(peer_id 2)"

	stage "with the last one, all three are one cluster with every acknowledged pin"
	ours_start 1
	ours_start 2
	for n in 1 2 3; do
		wait_for 60 is_ready "$n"
		has_acked "$n"
	done
	wait_for 20 agree 1 2 3
	[ "$(info 1 'peerset | length')" = 3 ]
	[ "$(for n in 1 2 3; do info "$n" lineage; done | sort -u | wc -l)" = 1 ]
	[ "$(cat "$(mnt)".log "$(mnt 2).log" "$(mnt 3).log" | grep -c "took over .* pins")" = 1 ]

	stage "pins have the options that were requested"
	jq -r '"\(.cid) \(.name)\(if .expire_at[:4] == "2091" then "20910203040506" else "" end)"' \
		"$(mnt 1)/state/export" | sort >"$BATS_TEST_TMPDIR/ours"
	sort "$BATS_FILE_TMPDIR"/acked? | comm -23 - "$BATS_TEST_TMPDIR/ours" >"$BATS_TEST_TMPDIR/wrong"
	head "$BATS_TEST_TMPDIR/wrong"
	[ ! -s "$BATS_TEST_TMPDIR/wrong" ]

	stage "the cluster works as any other, also after a restart"
	touch "$(mnt 2)/pins/$(cid_of new).json"
	wait_for 10 ours_has 1 "$(cid_of new)"
	for n in 1 2 3; do
		pinfs_stop "$(mnt "$n")"
	done
	for n in 1 2 3; do
		ours_start "$n"
	done
	wait_for 30 is_ready 3
	ours_has 3 "$(cid_of new)"
	has_acked 3

	stage "the Go stores are unchanged"
	for n in 1 2 3; do
		pinfs_stop "$(mnt "$n")"
	done
	go_files | diff "$BATS_FILE_TMPDIR/before" -
}

# restore: puts the folders back as the Go peers left them.
restore() {
	local n
	for n in 1 2 3; do
		rm -rf "$(cfg "$n")"
		cp -a "$BATS_FILE_TMPDIR/left$n" "$(cfg "$n")"
	done
}

# one_cluster: whether the three peers are ready members of the same cluster.
one_cluster() {
	local n
	for n in 1 2 3; do
		is_ready "$n" && [ "$(info "$n" 'peerset | length')" = 3 ] || return 1
	done
	[ "$(info 1 lineage)" = "$(info 2 lineage)" ] && [ "$(info 1 lineage)" = "$(info 3 lineage)" ]
}

# bats test_tags=extended
@test "whichever peer is killed while they take over, they become one cluster" {
	local round n victim
	for round in 1 2 3 4 5 6; do
		restore
		victim=$((round % 3 + 1))
		for n in 1 2 3; do
			ours_start "$n"
		done
		sleep "0.$((round / 2))"
		pinfs_kill9 "$(mnt "$victim")"
		ours_start "$victim"
		wait_for 60 one_cluster
		for n in 1 2 3; do
			has_acked "$n"
			pinfs_stop "$(mnt "$n")"
		done
	done
}

@test "pinfs takes over without a lost machine, and the Go peers can return afterwards" {
	local n at cid starts
	stage "if a machine is lost, the commands in health/problems start the cluster without it"
	restore
	for n in 1 2 3; do
		: >"$(cfg "$n")/peerstore"
	done
	ours_start 1
	ours_start 2
	peer_address 1 >"$(mnt 2)/peers/add" # as health/problems says
	wait_for 20 grep "has later changes" "$(mnt 1)/health/problems" "$(mnt 2)/health/problems"
	for n in 1 2; do
		! grep -F "pinfs --export > ~/pins.json" "$(mnt "$n")/health/problems" || at=$n
	done
	pinfs_stop "$(mnt "$at")"
	IPFS_CLUSTER_PATH=$(cfg "$at") "$PINFS" --export >"$BATS_TEST_TMPDIR/pins.json"
	ours_start "$at"
	cp "$BATS_TEST_TMPDIR/pins.json" "$(mnt "$at")/state/import"
	for n in 1 2; do
		wait_for 60 is_ready "$n"
		has_acked "$n"
	done
	ours_start 3 # it was not lost
	peer_address 2 >"$(mnt 3)/peers/add"
	wait_for 60 one_cluster
	has_acked 3
	touch "$(mnt 2)/pins/$(cid_of new).json"
	for n in 1 2 3; do
		pinfs_stop "$(mnt "$n")"
	done

	stage "the Go peers run again on their folders, with their pins of that time"
	starts=()
	for n in 1 2 3; do
		go_raft_start "$n" &
		starts+=($!)
	done
	wait "${starts[@]}"
	cid=$(head -n 1 "$BATS_FILE_TMPDIR/acked1" | cut -d ' ' -f 1)
	wait_for 60 go_has 2 "$cid"
	fails go_has 2 "$(cid_of new)"

	stage "pinfs does not continue beside a Go store that has changed since, unless it is told to"
	go_pin 1 "$(cid_of "in the Go cluster")"
	for n in 1 2 3; do
		go_stop "$n"
	done
	run on 1 timeout 20 "$PINFS" -f -o "config=$(cfg 1)" "$(mnt 1)"
	[ "$status" -ne 0 ]
	[[ $output == *"-o fresh"* ]]
}
