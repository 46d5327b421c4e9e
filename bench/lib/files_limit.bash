# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/files and the files that it sources
# The row of bench/files about a lone holder near the limit of its Kubo, where pinfs collects garbage by itself.

# These are the sizes at scale 1. A collection of the blocks with links takes about a minute.
limit_megabytes=500
limit_link_blocks=300

# restart_near_limit: restarts with a limit of which the repository takes 92 %, and waits for a collection to begin.
restart_near_limit() {
	local before
	before=$(collections_begun)
	kubo_on 1 config Datastore.StorageMax "$(kubo_call 1 repo/stat | jq '.RepoSize / 0.92 | floor')B"
	restart warm
	wait_for 60 has_collected_since "$before"
}

collections_begun() {
	grep -c 'collecting garbage' "$work/daemons.log" || true
}

has_collected_since() {
	[ "$(collections_begun)" -gt "$1" ]
}

collection_has_ended() {
	! grep -q '"running"' "$work/m1/ipfs/gc.result"
}

measure_restart() {
	local megabytes read
	megabytes=$(scaled $limit_megabytes)
	mkdir "$folder/films"
	head -c "${megabytes}MB" /dev/urandom >"$folder/films/film"
	sync "$folder/films"
	restart_near_limit
	wait_for 600 collection_has_ended
	restart warm
	nap 10 # A collection that the start causes has begun by then.
	wait_for 600 collection_has_ended
	read=$(awk '$1 == "rchar:" { print $2 / 1000000 }' "/proc/${kubo_pids[1]}/io")
	table_row "read by Kubo after a restart near its limit" "stored: $megabytes MB" "$(short "$read") MB" - "< 2 MB" \
		"$read < 2"
}

measure_early_collection() {
	local alone seconds
	python3 "$root/tests/bats/lib/many_links.py" "$scratch" "$(scaled $limit_link_blocks)"
	kubo_on 1 block put --cid-codec=dag-pb --pin "$scratch"/*.pb
	alone=$(timed kubo_on 1 repo gc)
	restart_near_limit
	mkdir "$folder/notes"
	echo milk >"$folder/notes/list"
	seconds=$(timed sync "$folder/notes")
	table_row "a lone holder's \`sync\` during an early collection" "\`ipfs repo gc\`: $(short "$alone") s" \
		"$(short "$seconds") s" - "≤ 10 s" "$seconds <= 10"
}

row_near_limit() {
	measure_restart
	daemons_stop
	disks_renew
	system start
	measure_early_collection
}
