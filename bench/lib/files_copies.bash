# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/files and the files that it sources
# The rows of bench/files about copies: what a change costs the other holder, scrubs, healing, collections and slow
# links. Rows beside Syncthing run it after pinfs, on the same disks.

# These are the sizes at scale 1: a folder has this many photos of 2 MB, and this many small files.
copies_photos=200
copies_notes=20000
copies_pins=10000
slow_link=5mbit

# make_library FOLDER
make_library() {
	local i
	make_files "$1/notes" "$(scaled $copies_notes)" 100 100
	mkdir -p "$1/photos/2025" "$1/archive"
	for ((i = 0; i < $(scaled $copies_photos); i++)); do
		head -c 2000000 /dev/urandom >"$1/photos/2025/$i.jpg"
	done
	echo first >"$1/photos/index"
}

# library_share: stores the folder "library", and waits until the second host has it.
library_share() {
	data_need library
	system replicate library library
	settle
}

# second_pids: prints the processes of the second host. That of Syncthing was started last.
second_pids() {
	if [ "$kind" = pinfs ]; then
		echo "${kubo_pids[2]} ${pinfs_pids[2]}"
	else
		echo "${daemons[0]}"
	fi
}

# second_read: prints the bytes that the programs of the second host have read so far, from files and sockets.
second_read() {
	local pid
	for pid in $(second_pids); do
		cat "/proc/$pid/io"
	done | awk '$1 == "rchar:" { n += $2 } END { printf "%.0f\n", n }'
}

# first_stores NAME: has the first host store its changes, without waiting for the second one.
first_stores() {
	if [ "$kind" = pinfs ]; then
		sync "$folder/$1"
	else
		syncthing_call 1 "db/scan?folder=shared&sub=$1" -X POST
	fi
}

# second_gets NAME FILE: waits until the second host has the changes of the folder, of which FILE was the last.
second_gets() {
	if [ "$kind" = pinfs ]; then
		pinfs_send "$1"
	else
		first_stores "$1"
		wait_for 600 cmp "$folder/$1/$2" "$second_folder/$1/$2"
	fi
}

# beside_syncthing COMMAND...: runs the command for pinfs, and then for Syncthing if that is installed.
beside_syncthing() {
	"$@"
	[ -x "$(type -P syncthing)" ] || return 0
	daemons_stop
	local kind=syncthing
	system start
	"$@"
}

# syncthing_has KEY UNIT: prints what Syncthing has measured.
syncthing_has() {
	if [ -n "${figures["syncthing,$1"]:-}" ]; then
		echo "Syncthing: $(short "${figures["syncthing,$1"]}") $2"
	else
		echo -
	fi
}

# ---- what a change costs ----

edit_index() {
	echo "$EPOCHREALTIME" >"$folder/library/photos/index"
}

shape_edit() {
	echo new >"$folder/library/letter"
	edit_index
}

shape_move() {
	mv "$folder/library/photos/2025" "$folder/library/archive/old"
	edit_index
}

shape_absence() {
	local i
	# shellcheck disable=SC2046 # a list of numbers
	kill -STOP $(second_pids)
	for i in $(seq 20); do
		edit_index
		first_stores library
	done
	# shellcheck disable=SC2046
	kill -CONT $(second_pids)
}

measure_shapes() {
	local shape before
	library_share
	for shape in edit move absence; do
		before=$(second_read)
		"shape_$shape"
		second_gets library photos/index
		nap 1
		settle
		figures["$kind,$shape"]=$(calc "($(second_read) - $before) / 1000000")
	done
	diff -rq "$folder/library/photos" "$second_folder/library/photos"
	[ "$(find "$second_folder/library/archive/" -type f | wc -l)" = "$(scaled $copies_photos)" ]
}

# cost_row SHAPE MEGABYTES WORK
cost_row() {
	table_row "read by the other holder: $3" "$(syncthing_has "$1" MB)" "$(short "${figures["pinfs,$1"]}") MB" - \
		"< $2 MB" "${figures["pinfs,$1"]} < $2"
}

row_cost() {
	local -A figures=()
	local photos
	photos="$((2 * $(scaled $copies_photos))) MB"
	beside_syncthing measure_shapes
	cost_row edit 3 "a new file, and an edit beside $photos"
	cost_row move 3 "a move of $photos"
	cost_row absence 1 "20 edits while it was suspended"
}

# ---- scrubs and healing ----

second_scrubs() {
	(echo fast >"$work/m2/ipfs/scrub") # 0.2.0 shows process 1 the text from before its own write.
	poll scrub_has_ended
}

scrub_has_ended() {
	nap 0.01
	[[ $(<"$work/m2/ipfs/scrub") =~ \"running\":\ ?false ]]
}

# second_blocks [ACTIONS OF FIND]: finds the block files of the second host.
second_blocks() {
	find "$work/disk2/.ipfs/blocks" -name '*.data' -not -path '*/.damaged/*' "$@"
}

# blocks_forget: drops the block files from the page cache, as a scrub does by itself.
blocks_forget() {
	second_blocks -print0 | python3 -c '
import os, sys
for path in sys.stdin.read().split("\0")[:-1]:
    file = os.open(path, os.O_RDONLY)
    os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)
    os.close(file)'
}

row_scrub() {
	local i before read unique block ratio ours=() theirs=()
	library_share
	for i in $(seq 20); do
		edit_index
		pinfs_send library
	done
	settle
	for ((i = 0; i < rounds; i++)); do
		blocks_forget
		theirs+=("$(timed into /dev/null second_blocks -exec sha256sum {} +)")
		blocks_forget
		before=$(second_read)
		ours+=("$(timed second_scrubs)")
		read=$(($(second_read) - before))
	done
	unique=$(second_blocks -printf '%s\n' | awk '{ n += $1 } END { printf "%.0f", n }')
	ratio=$(calc "$(median "${ours[@]}") / $(median "${theirs[@]}")")
	table_row "scrub $((unique / 1000000)) MB in $(second_blocks | wc -l) blocks and 21 versions, without rests" \
		"\`sha256sum\`: $(short "$(median "${theirs[@]}")") s" "$(short "$(median "${ours[@]}")") s" \
		"$(short "$ratio")x" "≤ 1.5x" "$ratio <= 1.5"
	ratio=$(calc "$read / $unique")
	table_row "... read" "its blocks: $((unique / 1000000)) MB" "$((read / 1000000)) MB" "$(short "$ratio")x" \
		"≤ 1.1x" "$ratio <= 1.1"

	block=$(second_blocks -size +200k -print -quit)
	cp "$block" "$scratch/block"
	echo rot 1<>"$block"
	ours=("$(timed second_scrubs)")
	cmp "$block" "$scratch/block"
	table_row "... if it also heals a block" - "$(short "${ours[0]}") s" - "≤ 60 s longer" \
		"${ours[0]} <= 60 + $(median "${theirs[@]}")"
}

# ---- shared blocks ----

# read_row WORK BYTES READ FACTOR: prints a row whose target is to read at most FACTOR times the distinct BYTES.
read_row() {
	local ratio
	ratio=$(calc "$3 / $2")
	table_row "$1" "distinct: $(($2 / 1000000)) MB" "$(($3 / 1000000)) MB" "$(short "$ratio")x" "≤ $4x" "$ratio >= 1 && $ratio <= $4"
}

measure_large_scrub() {
	local i bytes before ours=() theirs=() cpu=()
	bytes=$(scaled 500000000)
	head -c "$bytes" /dev/urandom | kubo_on 1 add -Q --pin=false >"$scratch/cids"
	pin_all 1
	settle
	for ((i = 0; i < rounds; i++)); do
		blocks_forget
		theirs+=("$(timed into /dev/null second_blocks -exec sha256sum {} +)")
		blocks_forget
		before=$(cpu_seconds "${pinfs_pids[2]}")
		ours+=("$(timed second_scrubs)")
		cpu+=("$(calc "$(cpu_seconds "${pinfs_pids[2]}") - $before")")
	done
	table_row "scrub a file of $((bytes / 1000000)) MB without rests" "\`sha256sum\`: $(short "$(median "${theirs[@]}")") s" \
		"$(short "$(median "${ours[@]}")") s; CPU $(short "$(median "${cpu[@]}")") s" - "half the time of 0.2.0" 1
}

# The releases share the file of measure_large_scrub.
measure_releases() {
	local i bytes before seconds
	bytes=$(scaled 500000000)
	kubo_on 1 files mkdir /site
	kubo_on 1 files cp "/ipfs/$(<"$scratch/cids")" /site/large
	for i in $(seq 30); do
		kubo_on 1 files write --create --truncate /site/index <<<"$i"
		kubo_call 1 'files/stat?arg=/site' | jq -r .Hash
	done >"$scratch/cids"
	pin_all 31
	settle
	before=$(second_read)
	seconds=$(timed second_scrubs)
	read_row "read by a scrub of 30 releases of a site, in $(short "$seconds") s" "$bytes" $(($(second_read) - before)) 1.2
}

second_has_no_queue() {
	[ -z "$(find "$work/m2/status/by/"{pin_queued,pinning,pin_error}/ -mindepth 1 -print -quit)" ]
}

measure_queued_versions() {
	local i bytes before
	bytes=$(scaled 5000000)
	mkdir "$folder/photos"
	echo first >"$folder/photos/index"
	pinfs_send photos
	before=$(second_read)
	on 1 tc qdisc add dev eth0 root tbf rate 1mbit burst 32kb latency 100ms
	for i in $(seq 40); do
		head -c "$bytes" /dev/urandom >"$folder/photos/$i.jpg"
		first_stores photos
	done
	on 1 tc qdisc del dev eth0 root
	pinfs_send photos
	wait_for 600 second_has_no_queue
	settle
	read_row "read by a holder behind a slow link, for 40 versions" $((40 * bytes)) $(($(second_read) - before)) 4
}

first_checked() {
	sed -n 's/^pinfs_checked_bytes_total //p' "$work/m1/health/pinfs.prom"
}

# A file of over 128 MiB is stored in several versions, so it has that size at each scale.
measure_large_check() {
	local bytes before
	bytes=$((150000000 + $(scaled 500000000)))
	head -c "$bytes" /dev/urandom >"$scratch/film"
	before=$(first_checked)
	cp "$scratch/film" "$folder/photos/"
	first_stores photos
	settle
	read_row "checked for \`cp\` and \`sync\` of a large file" "$bytes" $(($(first_checked) - before)) 1.1
}

row_shared() {
	measure_large_scrub
	measure_releases
	measure_queued_versions
	measure_large_check
}

# ---- a collection ----

# The collection waits for a pin whose block no node has. All other pins then wait for the collection.
row_collection() {
	local i blocker parent seconds=() absent=bafkreiaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
	library_share
	parent=$(echo "{\"child\": {\"/\": \"$absent\"}}" | kubo_on 1 dag put)
	become 1 curl -s -X POST "http://127.0.0.1:5001/api/v0/pin/add?arg=$parent" &
	blocker=$!
	wait_for 20 kubo_runs pin/add
	echo 1 >"$work/m1/ipfs/gc"
	wait_for 20 kubo_runs repo/gc
	for ((i = 0; i < rounds; i++)); do
		edit_index
		seconds+=("$(timed timeout 60 sync "$folder/library")")
	done
	kubo_runs repo/gc
	kill "$blocker"
	table_row "\`sync\` of an edit while Kubo collects garbage" - "$(short "$(median "${seconds[@]}")") s" - "< 5 s" \
		"$(median "${seconds[@]}") < 5"
}

# kubo_runs COMMAND: whether the Kubo of the first host is running that command.
kubo_runs() {
	kubo_call 1 diag/cmds | jq -e --arg name "$1" 'any(.Active and .Command == $name)'
}

# ---- a slow link ----

first_has_sent() {
	nap 0.1
	[ "$(on 1 tc -s qdisc show dev eth0 | awk '$1 == "Sent" { print $2; exit }')" -ge "$1" ]
}

# The large file is the same at each scale, since it only has to outlast the measurement.
measure_slow_link() {
	local i cid changes=() blocks=()
	mkdir "$folder/notes" "$folder/films"
	echo first >"$folder/notes/list"
	second_gets notes list
	on 1 tc qdisc add dev eth0 root tbf rate $slow_link burst 32kb latency 100ms
	head -c 200000000 /dev/urandom >"$folder/films/film"
	first_stores films
	wait_for 120 first_has_sent 3000000
	for ((i = 0; i < rounds; i++)); do
		echo "$EPOCHREALTIME" >"$folder/notes/list"
		changes+=("$(timed second_gets_within_a_minute)")
		[ "$kind" = pinfs ] || continue
		cid=$(echo "$EPOCHREALTIME" | kubo_on 1 block put)
		blocks+=("$(timed kubo_call 2 "block/get?arg=$cid")")
	done
	figures["$kind,change"]=$(median "${changes[@]}")
	[ "$kind" != pinfs ] || figures["pinfs,block"]=$(median "${blocks[@]}")
	on 1 tc qdisc del dev eth0 root
}

second_gets_within_a_minute() {
	local end=$((SECONDS + 60))
	first_stores notes
	until cmp -s "$folder/notes/list" "$second_folder/notes/list" || [ "$SECONDS" -ge "$end" ]; do
		nap 0.05
	done
}

row_slow_link() {
	local -A figures=()
	beside_syncthing measure_slow_link
	table_row "a small block passes a large file, at 5 Mbit/s" - "$(short "${figures["pinfs,block"]}") s" - "< 2 s" \
		"${figures["pinfs,block"]} < 2"
	table_row "... an edit in another folder; 60 s means longer" "$(syncthing_has change s)" \
		"$(short "${figures["pinfs,change"]}") s" - - 1
}

# ---- ordinary pins ----

# pins_make N: has the Kubo of the first host store N new small blocks, and prints their CIDs.
pins_make() {
	rm -rf "$scratch/pins"
	make_files "$scratch/pins" "$1" 100
	kubo_on 1 add -rq --pin=false --raw-leaves "$scratch/pins" | head -n -1
}

pins_are_pinned() {
	nap 0.1
	[[ $(<"$work/m2/status/summary") =~ \"pinned\":\ ?$1[^0-9] ]]
}

pin_all() {
	cat "$scratch/cids" >"$work/m1/batch"
	poll pins_are_pinned "$1"
}

row_pins() {
	local i count seconds=()
	count=$(scaled $copies_pins)
	for ((i = 1; i <= rounds; i++)); do
		pins_make "$count" >"$scratch/cids"
		settle
		seconds+=("$(timed pin_all $((i * count)))")
	done
	table_row "a second host pins $count small CIDs" - "$(short "$(median "${seconds[@]}")") s" - - 1
}
