#!/usr/bin/env bats
# Host 1 saves a cluster to an archive. Each test has new peers on two hosts with a real Kubo each.
# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # what the libraries set and read
# bats file_tags=root,tsan-release,asan,btrfs-release
load ../bats/lib/common
load ../bats/lib/archive
load lib/hosts
load lib/merge
load lib/healing
load lib/restoring

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
}

setup() {
	restoring_setup
}

teardown() {
	! have_kubo || signal_kubo CONT 2
	restoring_log
	! mounted "$B" || umount -l "$B"
}

signal_kubo() {
	kill "-$1" "$(<"$(repository "$2").pid")"
}

# pin_elsewhere NAME BYTES: pins the new file $D/NAME on host 2 alone, and prints its CID.
pin_elsewhere() {
	local cid
	noise "$D/$1" "$2"
	cid=$(kubo_on 2 'add?pin=false' -F "file=@$D/$1" | cut -d '"' -f 8)
	echo "{\"replication_factor_min\":1,\"replication_factor_max\":1,\"user_allocations\":[\"$(peer_id 2)\"]}" >"$M/pins/$cid.json"
	wait_for 60 counts 2 "$cid" >&2
	echo "$cid"
}

# plain ARGUMENT...: runs a Kubo that has no daemon, and knows nothing of the cluster.
plain() {
	[ -d "$D/plain" ] || (kubo_init_at "$D/plain" 5002) >&2
	IPFS_PATH=$D/plain timeout $((60 * PINFS_SLOW)) "$peers_bin/ipfs" "$@"
}

size() {
	du -sb "$B" | cut -f 1
}

is_fetching() {
	[ "$(archive_value step)" = "fetching content" ]
}

@test "an archive has all kinds of pins, opens without pinfs, and grows only by what has changed" {
	cluster_start
	noise "$F1/photos/large" 3000000
	: >"$F1/photos/empty"
	earlier=$(store photos)
	echo later >"$F1/photos/text"
	store photos
	remote=$(pin_elsewhere remote 1000000)
	direct=$(pin_noise direct 600000 '{"mode":"direct"}')
	cbor=$(add_node dag-cbor "{\"x\":{\"/\":\"$(add_noise inline 10 inline=true)\"}}")
	json=$(add_node dag-json "{\"x\":{\"/\":\"$(add_noise blake3 300000 hash=blake3)\"}}")
	touch "$M/pins/$cbor.json" "$M/pins/$json.json"
	save_all
	cmp "$M/state/export" "$D/saved"
	jq -e '.pins == .pins_done and .bytes_done > 4300000 and .bytes_per_second > 0 and .blocks_unhashed == 3' "$M/archive/result"
	[ "$(size)" -lt 4400000 ]
	has_no_damage 1

	stage "sha256sum checks it, and Kubo restores it"
	(cd "$B/packs" && for pack in *; do echo "${pack%.car}  $pack"; done | sha256sum -c)
	root=$(plain dag import "$B"/packs/*.car "$snapshot" | awk '/success/ { print $3 }')
	plain repo gc
	plain cat "$root/pins.json" "$remote" "$cbor/x" "$json/x" "$earlier/large" |
		cmp - <(cat "$D"/{saved,remote,inline,blake3} "$F1/photos/large")
	plain cat "$root/info.json" | jq -e '.format == 1 and .missing == []'
	plain block stat "$direct"

	stage "the next save includes unstored changes, and needs no holder of saved content"
	echo 1 >"$M/ipfs/gc"
	wait_for 30 fails kubo_on 1 "block/stat?offline=true&arg=$remote"
	signal_kubo STOP 2
	sha256sum "$B"/*.car "$B"/packs/* >"$D/sums"
	saved=$(size) before=$(bytes_read 1)
	mv "$F1/photos/large" "$F1/photos/moved"
	archive_do save "$B"
	has_read_less 1 "$before" 1000000
	[ $(($(size) - saved)) -lt 20000 ]
	grep -q "$(store photos)" "$M/archive/dump"
	sha256sum -c "$D/sums"
	archive_do check "$B"
}

@test "a save that cannot get a pin fails, names it, and has all the rest" {
	timers archive_patience=5s
	cluster_start
	share photos text:saved
	late=$(pin_elsewhere late 1000)
	signal_kubo STOP 2
	refused 'Input/output error' archive_do save "$B"
	why_says "$late"
	lists_missing "$late"
	partial=$(archive_value snapshot)
	[[ $partial = *.incomplete.car ]]
	refused 'Input/output error' archive_do check "$B"
	archive_do check "$partial/photos"
	fails plain dag import "$B"/packs/*.car "$partial"

	stage "the next save is complete when the holder has returned"
	signal_kubo CONT 2
	wait_for 90 archive_do save "$B"
	archive_do check "$B"
	archive_do prune "$B"
}

@test "pins change during a save, and a save that is killed leaves no snapshot" {
	timers archive_patience=1h
	cluster_start
	share photos text:saved
	save_all
	pin_noise local 1000000
	leaving=$(pin_elsewhere leaving 1000)
	signal_kubo STOP 2
	archive_do save "$B" &
	saving=$!
	wait_for 30 is_fetching
	refused busy archive_do prune "$B"
	rm "$M/pins/$leaving.json"
	echo 1 >"$M/ipfs/gc"
	archive_is running
	kill -KILL "$(<"$M.pid")"
	fails wait "$saving"
	wait_for 30 fails alive "$(<"$M.pid")"
	[ "$(archive_snapshots "$B")" = "$snapshot" ]
	ls "$B"/packs/*.tmp

	holder_start 1
	archive_do check "$B"
	archive_do save "$B"
	fails ls "$B"/packs/*.tmp
}

@test "a check finds damage, the next save repairs it, and a prune frees only what no snapshot needs" {
	members=(1)
	holders_start
	mount -t tmpfs -o size=1m none "$B"
	pin_noise kept 2000000
	wait_for 60 is_complete
	refused 'No space left' archive_do save "$B"
	[ -z "$(archive_snapshots "$B")" ]
	mount -o remount,size=20m "$B"
	save_all

	printf 'bit rot!' | dd of="$(archive_largest_pack "$B")" bs=1 seek=1000000 conv=notrunc status=none
	refused 'Input/output error' archive_do check "$B"
	ls "$B"/packs/*.damaged
	archive_do save "$B"
	archive_do check "$B"
	archive_do prune "$B"
	fails ls "$B"/packs/*.damaged

	stage "a prune refuses while a pack is lost or a snapshot is unreadable"
	rm "$(archive_largest_pack "$B")"
	refused 'Input/output error' archive_do prune "$B"
	archive_do save "$B"
	archive_do check "$B"
	brief=$(pin_noise brief 1500000)
	save_all
	rm "$M/pins/$brief.json"
	archive_do save "$B"
	truncate -s 100 "$snapshot"
	refused 'Input/output error' archive_do prune "$B"
	[ "$(jq -r '.broken[]' "$M/archive/result")" = "$snapshot" ]
	[ "$(size)" -gt 3500000 ]

	stage "it works on a full disk"
	rm "$snapshot"
	fails cp /dev/zero "$B/ballast"
	archive_do prune "$B"
	rm "$B/ballast"
	[ "$(size)" -lt 2100000 ]
	archive_do check "$B"
}

@test "a save reads the files of a Kubo that is stopped, and otherwise blames Kubo" {
	members=(1)
	holders_start
	cid=$(pin_noise file 600000)
	wait_for 60 is_complete
	kubo_end 1
	archive_do save "$B"
	pinfs_stop "$M"
	ours_start 1 # It does not know the repository.
	other=$(archive_folder other)
	refused 'Input/output error' archive_do save "$other"
	why_says 'make Kubo work'
	lists_missing "$cid"
	host_kubo 1
	archive_do save "$other"
	archive_do check "$other"
}

# is_over_limit: whether host 1 knows that its Kubo has more than Datastore.StorageMax.
is_over_limit() {
	jq -e '.repo_size > .storage_max' "$M/ipfs/repo.json"
}

@test "no version ends because a save has filled Kubo with the content of other peers" {
	rm "$(repository 1)/created-by-pinfs" # Nobody collects its garbage.
	size=$(kubo_on 1 repo/stat | jq .RepoSize)
	kubo_on 1 "config?arg=Datastore.StorageMax&arg=$((size + 3000000))B"
	cluster_start
	share photos text:earlier
	change 1 photos text:present
	pin_elsewhere remote 4000000
	save_all
	wait_for 30 is_over_limit
	fails grep versions_evicted "$M/health/problems.json"

	stage "its own pins still count"
	pin_noise own 4000000
	wait_for 30 grep versions_evicted "$M/health/problems.json"
	kubo_on 1 'config?arg=Datastore.StorageMax&arg=10GB'
}

# bats test_tags=extended
@test "thousands of pins that wait for content do not hold up a save" {
	timers archive_patience=$((2 * PINFS_SLOW))s
	cluster_start
	remote=$(pin_elsewhere remote 1000)
	batch_lines 4000 >"$D/batch"
	cp "$D/batch" "$M/batch"
	refused 'Input/output error' archive_do save "$B"
	[ "$(archive_value pins_missing)" = 4000 ]
	archive_do check "$(archive_value snapshot)/$remote"
}
