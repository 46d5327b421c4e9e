#!/usr/bin/env bats
# Saves and restores with unusual peers and blocks. Each test has new peers on two hosts with a real Kubo each.
# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # what the libraries set and use
# bats file_tags=root,btrfs-release
load ../bats/lib/common
load ../bats/lib/archive
load lib/hosts
load lib/merge
load lib/healing
load lib/restoring
load lib/raft

setup_file() {
	journey_begin
	have_kubo || return 0
	timers heal=1s
	kubo_hosts 1 2
}

setup() {
	restoring_setup
}

teardown() {
	restoring_log
}

# pin_big_block BYTES: pins the new file $D/block as a single block, and sets $block to its CID.
pin_big_block() {
	noise "$D/block" "$1"
	block=$(kubo_on 1 'block/put?allow-big-block=true' -F "file=@$D/block" | cut -d '"' -f 4)
	touch "$M/pins/$block.json"
}

# start_on_demand: starts host 1 as a peer that holds no copies, and host 2.
start_on_demand() {
	config_set "$(cfg 1)" '.fuse.on_demand = true'
	cluster_start
}

@test "an archive moves from crdt to raft and back, also to fewer peers and a Kubo that has only its RPC" {
	skip_without_raft
	cluster_start
	share photos text:crdt
	twice=$(pin_noise twice 600000 '{"replication_factor_min":2,"replication_factor_max":2}')
	save_all
	lose_all
	peers_remove 1 2
	raft_init 1 "$connect_soon"
	raft_init 2 "$connect_soon"
	raft_cluster 2 1
	archive_do restore "$B"
	becomes photos text:crdt
	change 1 photos text:raft
	save_all

	stage "one crdt peer, which cannot read the files of its Kubo"
	lose_all
	ours_start 1
	archive_do restore "$B"
	diff <(options_in "$D/saved") <(options_in "$M/state/export")
	counts 1 "$twice"
	kubo_holds 1 "$twice" twice
	holds "$F1/photos" text:raft
}

@test "a Go peer gets restored and healed content from a peer that holds no copies" {
	skip_without_go
	members=(1)
	holders_start
	once=$(pin_noise once 600000 '{"replication_factor_min":1,"replication_factor_max":1}')
	all=$(pin_noise all 100)
	save_all
	lose_all
	peers_remove 2
	go_init 2 "$connect_soon"' | .cluster.pin_recover_interval = "1h"'
	config_set "$(cfg 1)" '.fuse.on_demand = true'
	peers_know 1 2
	go_start 2
	holders_start
	archive_do restore "$B"
	kubo_pins 2 "$all"
	kubo_holds 2 "$once" once

	stage "the Kubo of the Go peer loses everything"
	wait_for 30 has_only_pins 1
	empty_kubo 1
	empty_kubo 2
	archive_do heal "$B"
	kubo_pins 2 "$all"
	kubo_holds 2 "$once" once
}

@test "content that a Go peer has sharded returns to a new cluster by its name" {
	skip_without_go
	members=(1)
	peers_remove 2
	go_init 2 "$connect_soon"
	peers_know 1 2
	go_start 2
	holders_start
	noise "$D/file" 2500000
	options="shard=true&shard-size=1000000&name=big&replication-min=1&replication-max=1&user-allocations=$(peer_id 2)"
	wait_for 30 rest 2 "add?$options" -F "file=@$D/file"
	wait_for 30 grep meta-pin "$M/state/export"
	cid=$(jq -r 'select(.type == "meta-pin").cid' "$M/state/export")
	archive_do save "$B"
	snapshot=$(archive_value snapshot)
	cp "$M/archive/dump" "$D/saved"
	[ "$(grep -c shard-pin "$D/saved")" -gt 2 ]
	members=(1 2)
	lose_all
	members=(1)
	holders_start
	archive_do restore "$snapshot/big"
	diff <(options_in "$D/saved") <(options_in "$M/state/export")
	wait_for 30 has_only_pins 1
	kubo_on 1 repo/gc >/dev/null
	kubo_holds 1 "$cid" file
	cmp "$F1/big" "$D/file"
}

@test "a save names the cause if a block is too large, or if Kubo refuses it, and has all the rest" {
	members=(1)
	holders_start
	cid=$(pin_noise file 1000)
	pin_big_block 5000000
	refused "Input/output error" archive_do save "$B"
	why_says "cannot hold a block of more than 4 MiB"
	lists_missing "$block"
	archive_do check "$(archive_value snapshot)/$cid"
	rm "$M/pins/$block.json"

	stage "Kubo cannot list the links of a block"
	block=$(kubo_on 1 'block/put?cid-codec=dag-json' -F file=@- <<<'no JSON' | cut -d '"' -f 4)
	touch "$M/pins/$block.json"
	refused "Input/output error" archive_do save "$B"
	why_says "Kubo has refused a block"
	lists_missing "$block"
}

# bats test_tags=extended
@test "a holder that is down fails the restore, and an interrupted restore is repeated" {
	cluster_start
	cid=$(pin_noise file 1000)
	save_all
	lose_all
	(timers archive_retry=1s archive_stall=10s && start_on_demand)
	kubo_end 2
	refused "Input/output error" archive_do restore "$B"
	lists_missing "$cid"
	why_says "when a holder can take the content"

	stage "the peer is killed during a restore"
	wait_for 30 has_only_pins 1
	archive_do restore "$B" 3>&- &
	wait_for 30 fails has_only_pins 1
	kill -KILL "$(pid_of "$M")"
	fails wait $!
	host_kubo 2
	holder_start 1
	wait_for 60 are_connected 1 2
	archive_do restore "$B"
	counts 2 "$cid"
	wait_for 60 has_only_pins 1
}

# bats test_tags=extended
@test "a restore sends again what collections delete, and takes blocks of 3 MB" {
	members=(1)
	holders_start
	cid=$(pin_noise file 60000000)
	pin_big_block 3000000
	save_all
	lose_all
	holders_start
	archive_do restore "$B" 3>&- &
	wait_for 30 archive_is running
	while archive_is running; do
		kubo_on 1 repo/gc >/dev/null
	done
	wait $!
	kubo_holds 1 "$cid" file
	kubo_holds 1 "$block" block
}

# bats test_tags=extended
@test "a peer without copies heals a newer version on its holder" {
	start_on_demand
	noise "$F1/notes/lost" 1000
	store notes
	save_all
	noise "$F1/notes/new" 1000
	newer=$(store notes)
	rm -r "$F1/notes~versions"
	lost=$(block_at "$newer/lost")
	wait_for 30 has_only_pins 1
	empty_kubo 1
	damage 2 missing "$lost"
	scrub 2
	wait_for 30 fails counts 2 "$newer"
	archive_do heal "$B"
	counts 2 "$newer"
	is_intact 2 "$lost"
}

# bats test_tags=extended
@test "heal names the command for a damaged file that pinfs may not replace" {
	members=(1)
	rm "$(repository 1)/created-by-pinfs"
	holders_start
	cid=$(pin_noise file 1000)
	save_all
	damage 1 flipped "$cid"
	scrub 1
	wait_for 30 fails counts 1 "$cid"
	refused "Input/output error" archive_do heal "$B"
	why_says "ipfs repo verify --drop"
	ipfs_on 1 repo verify --drop
	archive_do heal "$B"
	is_intact 1 "$cid"
}

# bats test_tags=extended
@test "heal sends only the lost block to a Kubo that has only its RPC" {
	members=(1)
	ours_start 1
	cid=$(pin_noise file 600000)
	save_all
	lost=$(tree_of "$cid" | sed -n 2p)
	damage 1 missing "$lost"
	scrub 1
	wait_for 30 fails counts 1 "$cid"
	archive_do heal "$B"
	[ "$(archive_value bytes_done)" = 262144 ]
	is_intact 1 "$lost"
}

# restores_after_advice CID: checks that host 1 refuses a restore, and restores that pin after the advised command.
restores_after_advice() {
	local error
	refused "No data available" archive_do restore "$B"
	error=$(jq -r .error "$M/archive/result")
	bash -exc "${error##*: }"
	wait_for 30 is_ready 1
	archive_do restore "$B"
	counts 1 "$1"
}

# lose_store: restarts host 1 with nothing but its configuration.
lose_store() {
	pinfs_stop "$M"
	find "$(cfg 1)" -mindepth 1 -maxdepth 1 -type d -exec rm -r {} +
	empty_kubo 1
	holder_start 1
}

# bats test_tags=extended
@test "a peer that lacks its pinset refuses a restore, and names the next step" {
	members=(1)
	holders_start
	cid=$(pin_noise file 1000)
	save_all
	timers archive_catch_up=1s
	lose_store
	restores_after_advice "$cid"

	stage "a new peer whose others are gone"
	lose_all
	peers_know 1 2
	holder_start 1
	restores_after_advice "$cid"

	stage "a follower can only heal"
	pinfs_stop "$M"
	empty_kubo 1
	config_set "$(cfg 1)" '.cluster.follower_mode = true'
	holder_start 1
	refused "Read-only file system" archive_do restore "$B"
	archive_do heal "$B"
	kubo_holds 1 "$cid" file

	has_raft || return 0
	stage "a raft peer"
	peers_remove 1
	raft_cluster 1
	archive_do restore "$B"
	lose_store
	restores_after_advice "$cid"
}

# bats test_tags=extended
@test "a holder that is full fails the restore with its own error" {
	cluster_start
	cid=$(pin_noise file 1000)
	save_all
	lose_all
	ipfs_on 2 config Datastore.StorageMax 1kB
	timers archive_retry=200ms
	start_on_demand
	refused "Input/output error" archive_do restore "$B"
	lists_missing "$cid"
	why_says "host2: not enough space"
}

# limit_kubo BYTES: lets the Kubo of host 1 grow by that much.
limit_kubo() {
	kubo_on 1 "config?arg=Datastore.StorageMax&arg=$(($(kubo_on 1 repo/stat | jq .RepoSize) + $1))B"
}

# bats test_tags=extended
@test "what many versions share is read once, also if it is damaged or does not fit" {
	members=(1)
	timers archive_retry=200ms
	holders_start
	noise "$F1/films/film" 12000000
	for i in 1 2 3 4 5 6; do
		change 1 films "text:$i"
	done
	save_all
	lose_all
	limit_kubo 6000000
	holders_start
	refused "Input/output error" archive_do restore "$B"
	why_says Datastore.StorageMax
	[ "$(archive_value bytes_done)" -lt 14000000 ]

	stage "a damaged block"
	printf 'bit rot!' | dd of="$(archive_largest_pack "$B")" bs=1 seek=1000000 conv=notrunc status=none
	lose_all
	rm "$(repository 1)/created-by-pinfs"
	holders_start
	refused "Input/output error" archive_do restore "$B"
	# The film is read from the archive, from the crowded Kubo before it is added, and by the check of the copy.
	bytes=$(process_read "$(pid_of "$M")")
	echo "pinfs has read $bytes bytes"
	[ "$bytes" -lt 44000000 ]
}

# bats test_tags=extended
@test "no version ends because content has passed through, and no hold stays with unpin_disable" {
	cluster_start
	share photos text:earlier
	change 1 photos text:present
	remote=$(pin_noise remote 4000000 '{"replication_factor_min":1,"replication_factor_max":1,"user_allocations":["host2"]}')
	save_all
	wait_for 30 has_only_pins 1
	pinfs_stop "$M"
	pinfs_stop "$M2"
	kubo_on 1 repo/gc >/dev/null
	empty_kubo 2
	rm "$(repository 1)/created-by-pinfs" # Nobody collects its garbage.
	limit_kubo 3000000
	config_set "$(cfg 1)" '.ipfs_connector.ipfshttp.unpin_disable = true'
	config_set "$(cfg 2)" '.ipfs_connector.ipfshttp.pin_timeout = "5s"'
	cluster_start
	archive_do heal "$B"
	counts 2 "$remote"
	wait_for 30 jq -e '.repo_size > .storage_max' "$M/ipfs/repo.json"
	fails grep versions_evicted "$M/health/problems.json"
	has_only_pins 1
}

# This test is the last one, because it leaves host 1 with a small disk.
@test "a small peer waits for room, and restores each pin that fits on its disk" {
	cluster_start
	for name in a b c d; do
		pin_noise "$name" 3000000
	done >"$D/cids"
	large=$(pin_noise large 9000000)
	save_all
	lose_all
	kubo_end 1
	mv "$(repository 1)" "$D/kubo"
	mkdir "$(repository 1)"
	mount -t tmpfs -o size=8m none "$(repository 1)" # No btrfs is so small.
	cp -a "$D/kubo/." "$(repository 1)"
	host_kubo 1
	start_on_demand

	refused "Input/output error" archive_do restore "$B"
	lists_missing "$large"
	why_says "Kubo is too full"
	mapfile -t cids <"$D/cids"
	counts 2 "${cids[@]}"
	wait_for 30 has_only_pins 1
}
