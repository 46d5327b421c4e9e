#!/usr/bin/env bats
# Pins and content return from an archive. Each test has new peers on two hosts with a real Kubo each.
# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # what the libraries set and use
# bats file_tags=root
load ../bats/lib/common
load ../bats/lib/archive
load lib/hosts
load lib/merge
load lib/healing
load lib/restoring
load lib/trouble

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

# days_later DAYS: sets the clocks of the peers that start from now on.
days_later() {
	PINFS=$(troubled)
	disturb 1 $(($1 * 86400)) 0
	disturb 2 $(($1 * 86400)) 0
}

# forget_versions NAME...: removes the earlier versions of these folders, with their content.
forget_versions() {
	local name
	sync "$F1"
	for name in "$@"; do
		rm -r "$F1/$name~versions"
	done
	wait_for 60 is_complete
}

# collects CID: starts collections, and succeeds if no Kubo has that block any more.
collects() {
	local n
	for n in "${members[@]}"; do
		! kubo_on "$n" "block/stat?offline=true&arg=$1" || {
			echo 1 >"$(mnt "$n")/ipfs/gc"
			return 1
		}
	done
}

@test "after a restore on one machine, status/missing becomes empty, also with a folder of two copies" {
	cluster_start
	noise "$F1/notes/a" 1000
	store notes
	wait_for 30 sh -c "echo 2 notes >'$M/status/copies'"
	noise "$F1/notes/b" 1000
	store notes
	save_all
	lose_all
	members=(1)
	holder_start 1
	archive_do restore "$B"
	wait_for 60 is_complete
	jq -es 'any(.name == "notes" and .replication_factor_min == 2 and (.allocations | length) == 1)' "$M/state/export"
	[ "$(cat "$F1"/notes/* | wc -c)" = 2000 ]
}

@test "heal supplies blocks that all peers have lost, also to a newer version, and changes no pin" {
	cluster_start
	noise "$F1/notes/lost" 1000
	noise "$F1/notes/wrong" 1000
	noise "$F1/notes/intact" 300000
	store notes
	removed=$(pin_noise removed 100)
	save_all
	rm "$M/pins/$removed.json"
	noise "$F1/notes/new" 1000
	newer=$(store notes)
	forget_versions notes
	lost=$(block_at "$newer/lost") wrong=$(block_at "$newer/wrong")
	for n in 1 2; do
		damage "$n" missing "$lost"
		damage "$n" flipped "$wrong"
	done
	scrub 1 2
	wait_for 30 fails counts 1 "$newer"
	wait_for 30 fails counts 2 "$newer"
	cp "$M/state/export" "$D/before"

	archive_do heal "$B"
	counts 1 "$newer" || counts 2 "$newer"
	[ "$(archive_value bytes_done)" -lt 3000 ]
	await_copies "$newer"
	is_intact 1 "$lost" "$wrong"
	is_intact 2 "$lost" "$wrong"
	cmp "$D/before" "$M/state/export"
}

@test "one folder, one pin or everything returns to the same cluster, and nothing is set back" {
	cluster_start
	share "my notes" text:saved
	share photos text:saved
	share letters text:saved
	notes=$(store "my notes")
	single=$(pin_noise single 1000 '{"metadata":{"k":"saved"}}')
	save_all
	change 1 photos text:newer
	rm -r "$F1/my notes" "$F1/letters" "$M/pins/$single.json"
	forget_versions "my notes" photos
	wait_for 30 collects "$notes"
	wait_for 30 collects "$single"

	stage "one folder"
	archive_do restore "$snapshot/my notes"
	becomes "my notes" text:saved
	fails ours_has 1 "$single"

	stage "one pin"
	archive_do restore "$snapshot/$single"
	kubo_holds 1 "$single" single
	grep saved "$M/pins/$single.json"
	[ ! -e "$F1/letters" ]

	stage "everything, also a removed folder that is still an earlier version"
	echo '{"metadata":{"k":"newer"}}' >"$M/pins/$single.json"
	later=$(pin_noise later 100)
	archive_do restore "$B"
	becomes letters text:saved
	becomes photos text:newer
	grep -x saved "$F1"/photos~versions/*/text
	grep newer "$M/pins/$single.json"
	ours_has 1 "$later"
	[ "$(jq -r '.earlier[].name' "$M/archive/result")" = photos ]

	stage "the import of archive/dump then sets the cluster back"
	cp "$M/archive/dump" "$M/state/import"
	becomes photos text:saved
	grep saved "$M/pins/$single.json"
	fails grep "$later" "$M/state/export"
}

@test "ransomware that is noticed after the week of history is undone by the commands in the result" {
	cluster_start
	share "Ann's files" text:good sub/more:good
	share renamed text:good
	share lingering text:good
	good=$(store "Ann's files") lingering=$(store lingering)
	save_all
	rm "$F1/Ann's files/sub/more"
	change 1 "Ann's files" text:encrypted ransom:pay
	mv "$F1/renamed" "$F1/renamed.locked"
	change 1 renamed.locked text:encrypted
	change 1 lingering text:encrypted
	# After a jump of the clocks, versions would expire only within ten minutes.
	forget_versions "Ann's files" renamed
	wait_for 30 fails grep pinfs.pending "$M/state/export"
	pinfs_stop "$M"
	pinfs_stop "$M2"
	days_later 9
	cluster_start
	wait_for 60 collects "$good"

	archive_do restore "$B"
	holds "$F1/Ann's files" text:encrypted ransom:pay
	jq -e '.expire_at | fromdate > now + 15 * 86400' "$M/pins/$lingering.json"
	make_present "Ann's files" renamed lingering
	becomes lingering text:good
	becomes "Ann's files" text:good sub/more:good
	becomes renamed text:good
}

@test "a new cluster gets all kinds of pins and the versions from a read-only copy a month later" {
	cluster_start
	share photos text:first
	: >"$F1/photos/empty"
	change 1 photos text:second
	twice=$(pin_noise twice 600000 '{"replication_factor_min":2,"replication_factor_max":2,"expire_at":"2099-01-01T00:00:00Z"}')
	direct=$(pin_noise direct 600000 '{"mode":"direct"}')
	expired=$(pin_noise expired 100 '{"expire_in":"24h"}')
	old=$(add_noise old 600000) blake=$(add_noise blake 300000 hash=blake3)
	json=$(add_node dag-json "{\"x\":{\"/\":\"$(add_noise child 100)\"},\"y\":{\"/\":\"bafkqablimvwgy3y\"}}")
	printf '%s\n' "$old" "$blake" "$json" bafkqablimvwgy3y >"$D/batch"
	cp "$D/batch" "$M/batch"
	meta=$(add_noise sharded 1000)
	shard=$(add_node dag-cbor "{\"0\":{\"/\":\"$meta\"}}")
	dag=$(add_node dag-cbor "{\"0\":{\"/\":\"$shard\"}}")
	cat >"$D/dump" <<-X
		{"import":{"method":"merge"}}
		{"cid":"$meta","name":"big","type":"meta-pin","max_depth":0,"reference":"$dag"}
		{"cid":"$dag","name":"big-clusterDAG","type":"clusterdag-pin","max_depth":0,"reference":"$meta"}
		{"cid":"$shard","name":"big-shard-0","type":"shard-pin","max_depth":1,"replication_factor_min":1,"replication_factor_max":2,"allocations":["$(peer_id 2)"]}
	X
	cp "$D/dump" "$M/state/import"
	save_all
	mkdir "$D/copy"
	mount --bind -o ro "$B" "$D/copy"
	lose_all
	days_later 30
	cluster_start
	foreign=$(add_noise child 100)
	kubo_on 1 "pin/add?arg=$foreign"

	archive_do restore "$D/copy"
	umount "$D/copy"
	[ "$(archive_value pins_expired)" = 1 ]
	[ "$(archive_value pins_done)" = "$(wc -l <"$D/saved")" ]
	[ "$(archive_value blocks_unhashed)" -gt 0 ]
	wait_for 60 is_complete
	diff <(options_in "$D/saved" | grep -v "$expired") <(options_in "$M2/state/export")
	wait_for 30 has_only_pins 1 "$foreign"
	kubo_pins 1 "$foreign"
	kubo_on 2 repo/gc >/dev/null
	kubo_holds 2 "$twice" twice
	kubo_holds 2 "$old" old
	kubo_holds 2 "$blake" blake
	kubo_holds 2 "$json/x" child
	kubo_holds 2 "$meta" sharded
	kubo_on 2 "pin/ls?type=direct&arg=$direct"
	holds "$F2/photos" text:second
	grep -x first "$F2"/photos~versions/*/text

	stage "a second restore changes nothing"
	archive_do restore "$B"
	[ "$(archive_value pins_added) $(archive_value bytes_done)" = "0 0" ]

	stage "an expired pin returns if it is named"
	archive_do restore "$snapshot/$expired"
	kubo_holds 1 "$expired" expired

	stage "a restored folder can be changed"
	change 2 photos text:third
	becomes photos text:third
}

@test "all that is readable returns from a damaged archive, and the rest from another copy" {
	members=(1)
	timers archive_retry=500ms
	holders_start
	large=$(pin_noise large 2000000) small=$(pin_noise small 100)
	save_all
	cp -r "$B" "$D/copy"
	printf 'bit rot!' | dd of="$(archive_largest_pack "$B")" bs=1 seek=1000000 conv=notrunc status=none
	lose_all
	holders_start

	refused "Input/output error" archive_do restore "$B"
	lists_missing "$large"
	why_says "another copy of the archive"
	counts 1 "$small"
	archive_do restore "$D/copy"
	[ "$(archive_value bytes_done)" = 262144 ]
	counts 1 "$large"
	kubo_holds 1 "$large" large
}

# bats test_tags=extended
@test "a damaged block that only Kubo can hash costs no other pin" {
	members=(1)
	timers archive_retry=500ms archive_stall=$((5 * PINFS_SLOW))s
	holders_start
	large=$(add_noise large 2000000 hash=blake3) small=$(add_noise small 100 hash=blake3)
	touch "$M/pins/$large.json" "$M/pins/$small.json"
	other=$(pin_noise other 100)
	save_all
	printf 'bit rot!' | dd of="$(archive_largest_pack "$B")" bs=1 seek=1000000 conv=notrunc status=none
	lose_all
	holders_start
	refused "Input/output error" archive_do restore "$B"
	lists_missing "$large"
	why_says "another copy of the archive"
	counts 1 "$small" "$other"
}

# bats test_tags=extended
@test "the restore of an incomplete snapshot fails, and names the newest complete one" {
	members=(1)
	holders_start
	small=$(pin_noise small 100)
	save_all
	touch "$M/pins/$(cid_of nowhere).json"
	refused "Input/output error" archive_do save "$B"
	lose_all
	holders_start
	refused "Input/output error" archive_do restore "$B"
	lists_missing "$(cid_of nowhere)"
	why_says "the newest complete snapshot is ${snapshot##*/}"
	counts 1 "$small"
	refused "Input/output error" archive_do heal "$B"
	lists_missing "$(cid_of nowhere)"
}

# bats test_tags=extended
@test "an unrelated folder keeps its name, and the saved one returns beside it" {
	cluster_start
	share photos old:saved
	save_all
	lose_all
	cluster_start
	share photos new:unrelated
	archive_do restore "$B"
	merge_another other
	holds "$F1/photos" new:unrelated
	holds "$F1"/photos~???????? old:saved
	make_present photos
	becomes photos old:saved
}

# bats test_tags=extended
@test "on a peer that has always been alone, the saved state of a folder becomes an earlier version" {
	members=(1)
	holders_start
	share photos text:good
	save_all
	change 1 photos text:bad
	forget_versions photos
	archive_do restore "$B"
	becomes photos text:bad
	make_present photos
	becomes photos text:good
}

@test "the versions of a folder get one holder, and another one when that is lost" {
	members=(1)
	holders_start
	share photos text:0
	echo "1 photos" >"$M/status/copies"
	for i in 1 2 3 4 5 6 7 8; do
		change 1 photos "text:$i"
	done
	save_all
	members=(1 2)
	lose_all
	cluster_start
	wait_for 30 grep -q "$(peer_id 2)" "$M/health/metrics/freespace.json"
	archive_do restore "$B"
	holder=$(jq -r '.allocations[]' "$M/state/export" | sort -u)
	[ "$(wc -w <<<"$holder")" = 1 ]

	stage "the holder is lost"
	wait_for 60 is_complete
	wait_for 30 has_only_pins 1
	lost=1 left=2
	[ "$holder" = "$(peer_id 1)" ] || lost=2 left=1
	pinfs_stop "$(mnt "$lost")"
	empty_kubo 1
	empty_kubo 2
	M=$(mnt "$left")
	wait_for 60 grep "^host$lost  *down" "$M/peers/list"
	refused "Input/output error" archive_do heal "$B"
	why_says peers/repin
	[ "$(archive_value bytes_done)" = 0 ]
	newest=$(present "$left" photos .cid)
	archive_do restore "$snapshot/$newest"
	counts "$left" "$newest"

	stage "heal works after the advised command"
	echo 1 >"$M/peers/repin"
	archive_do heal "$B"
	grep -x 3 "$M"/files/photos~versions/*/text
}

# bats test_tags=extended
@test "a pin that is removed while a restore is busy returns with its content" {
	members=(1)
	holders_start
	early=$(pin_noise early 100) late=$(pin_noise late 100)
	save_all
	rm "$M/pins/$early.json"
	wait_for 30 collects "$early"
	kill -STOP "$(<"$(repository 1).pid")"
	archive_do restore "$B" 3>&- &
	poll 30 grep "sending content" "$M/archive/result" && rm "$M/pins/$late.json" && damage 1 missing "$late"
	kill -CONT "$(<"$(repository 1).pid")"
	wait $!
	[ "$(archive_value pins_added)" = 2 ]
	is_intact 1 "$early" "$late"
}

# bats test_tags=extended
@test "an earlier version that is restored by its CID stays for a week" {
	members=(1)
	holders_start
	share photos text:first
	first=$(store photos)
	change 1 photos text:second
	jq '.expire_at = (now + 1800 | todate)' "$M/pins/$first.json" >"$D/pin"
	cp "$D/pin" "$M/pins/$first.json"
	save_all
	archive_do restore "$snapshot/$first"
	jq -e '.expire_at | fromdate > now + 6 * 86400' "$M/pins/$first.json"
	make_present photos
	becomes photos text:first
}
