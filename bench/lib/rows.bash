# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/run and the files beside this one
# Sourced by bench/run: one function per row of the table.

# ---- state ----

row_restore() {
	local ours=() i
	for ((i = 0; i < rounds; i++)); do
		ours_stop
		go_import
		rm -rf "${work:?}/full"
		ours_init full
		ours_start full
		sync -f "$work"
		ours+=("$(timed ours_import)")
		ours_has "$pins"
	done
	go_full
	faster "restore: \`cp dump M/state/import\`, durable" "$(median "${go_imports[@]}")" \
		"$(median "${ours[@]}")" 20 "\`state import\`"
}

row_dump() {
	local theirs=() ours=() i
	go_full
	ours_full
	for ((i = 0; i < rounds; i++)); do
		theirs+=("$(timed "$go" -c "$work/go-full" state export -f "$work/out")")
		ours+=("$(timed cp "$work/m/state/export" "$work/ours")")
	done
	cmp "$work/out" "$work/ours"
	rm -f "$work/out" "$work/ours"
	faster "dump: \`cp M/state/export\`" "$(median "${theirs[@]}")" "$(median "${ours[@]}")" 10 \
		"\`state export\`"
}

# anonymous_most FILE: writes the most anonymous memory in MiB that pinfs has, until the file is removed.
anonymous_most() {
	local most=0 now pid
	while [ -e "$1" ]; do
		for pid in $(pgrep -x pinfs); do
			now=$(anonymous "$pid" 2>/dev/null) || continue
			most=$(calc "(($now > $most) ? $now : $most)")
			[ ! -e "$1" ] || echo "$most" >"$1"
			cp "$1" "$1.most" 2>/dev/null || true
		done
		sleep 0.05
	done
}

# The store of the reference is not changed, so it can be linked.
row_takeover() {
	local theirs=() ours=() i most
	ours_stop
	while [ "${#go_imports[@]}" -lt "$rounds" ]; do
		go_import
	done
	go_full
	for ((i = 0; i < rounds; i++)); do
		theirs+=("$(calc "$(timed "$go" -c "$work/go-full" state export -f "$work/out") + ${go_imports[i]}")")
	done
	: >"$work/memory"
	anonymous_most "$work/memory" &
	for ((i = 0; i < rounds; i++)); do
		rm -rf "${work:?}/taken"
		cp -al "$work/go-full" "$work/taken"
		sync -f "$work"
		ours+=("$(timed ours_start taken)")
		ours_has "$pins"
		((i + 1 == rounds)) || ours_stop
	done
	rm "$work/memory"
	wait $!
	most=$(<"$work/memory.most")
	cmp "$work/out" "$work/m/state/export"
	ours_stop
	faster "take over a stopped Go peer: \`pinfs M\`" "$(median "${theirs[@]}")" \
		"$(median "${ours[@]}")" 10 "\`state export\` and \`state import\`"
	table_row "most anonymous memory meanwhile" "-" "$(short "$most") MiB" "-" "≤ 96 MiB" "$most <= 96"
}

# memory_row WHEN THEIRS
memory_row() {
	local ours
	ours=$(ours_memory)
	table_row "anonymous memory $1" "$2 MiB" "$ours MiB" "$(short "$(calc "$2 / $ours")")x less" \
		"≤ 64 MiB" "$ours <= 64"
}

row_memory() {
	local theirs
	go_full
	go_start go-full
	theirs=$(anonymous "$go_pid")
	go_has "$pins"
	go_stop
	ours_full
	ours_has "$pins"
	ours_stop
	ours_start full
	memory_row "after the start" "$theirs"
	ls -l "$work/m/pins" >/dev/null
	cat "$work/m/state/export" >/dev/null
	memory_row "after a listing and a dump" "$theirs"
	ours_import
	memory_row "after a listing, a dump and a restore" "$theirs"
}

# ---- listing ----

list_names() {
	# shellcheck disable=SC2012 # the time of ls is what is measured
	# the time of ls is measured
	[ "$(ls -f "$1" | wc -l)" -ge "$pins" ]
}

# first_name: prints the seconds from opening the folder to the first name.
first_name() {
	perl -MTime::HiRes=time -e '
		$begin = time;
		opendir $folder, $ARGV[0] or die;
		do { $name = readdir $folder } while $name =~ /^\./;
		printf "%.6f", time - $begin' "$work/m/pins"
}

row_names() {
	local theirs=() ours=() first_s=() i rate
	go_full
	go_start go-full
	ours_full
	for ((i = 0; i < rounds; i++)); do
		theirs+=("$(timed go_lists)")
		ours+=("$(timed list_names "$work/m/pins")")
		first_s+=("$(first_name)")
	done
	go_has "$pins"
	go_stop
	rate=$(calc "$pins / $(median "${ours[@]}") / 1000")
	table_row "list names: \`ls -f M/pins\`" \
		"\`GET /allocations\` $(short "$(median "${theirs[@]}")") s" \
		"$(short "$(median "${ours[@]}")") s, $(short "$rate") k/s" \
		"$(short "$(calc "$(median "${theirs[@]}") / $(median "${ours[@]}")")")x" \
		"≥ 500 k/s" "$rate >= 500"
	table_row "until the first name is listed" "-" "$(short "$(calc "1000 * $(median "${first_s[@]}")")") ms" \
		"-" "< 10 ms" "$(median "${first_s[@]}") < 0.01"
}

# forget_names: drops the kernel's caches of names and inodes, if permitted.
forget_names() {
	sync
	echo 2 >/proc/sys/vm/drop_caches 2>/dev/null || true
}

list_long() {
	# shellcheck disable=SC2012
	[ "$(ls -l "$1" | wc -l)" -ge "$pins" ]
}

row_ls() {
	local ours=() theirs=() i rate
	ours_full
	mkdir "$work/tmpfs/names"
	"$bench_gen" "$pins" "$work/tmpfs/names"
	for ((i = 0; i < rounds; i++)); do
		theirs+=("$(timed list_long "$work/tmpfs/names")")
		forget_names
		ours+=("$(timed list_long "$work/m/pins")")
	done
	rm -rf "${work:?}/tmpfs/names"
	rate=$(calc "$pins / $(median "${ours[@]}") / 1000")
	table_row "\`ls -l M/pins\`" "tmpfs $(short "$(median "${theirs[@]}")") s" \
		"$(short "$(median "${ours[@]}")") s, $(short "$rate") k/s" \
		"$(short "$(calc "$(median "${ours[@]}") / $(median "${theirs[@]}")")")x tmpfs" \
		"≥ 100 k/s" "$rate >= 100"
}

# ---- start ----

row_start() {
	local ours=() theirs=() i begin
	go_full
	ours_full
	for ((i = 0; i < rounds; i++)); do
		ours_stop
		ours+=("$(timed ours_start full)")
		go_stop
		begin=$EPOCHREALTIME
		go_start go-full
		theirs+=("$(calc "$EPOCHREALTIME - $begin")")
		go_has "$pins"
		go_stop
	done
	ours_has "$pins"
	table_row "start to mounted, to the REST API" "$(short "$(median "${theirs[@]}")") s" \
		"$(short "$(median "${ours[@]}")") s" \
		"$(short "$(calc "$(median "${theirs[@]}") / $(median "${ours[@]}")")")x" "< 0.3 s" \
		"$(median "${ours[@]}") < 0.3"
}

# ---- pins ----

# pin_row WORK THREADS COUNT MUST GO-FOLDER OUR-FOLDER PINS: both sides have so many pins before, and $now after
# it. The side that is not being measured is stopped, since a Go peer keeps trying to reach Kubo.
pin_row() {
	local theirs=() ours=() i our_pid first
	now=$(($7 + rounds * $3))
	go_stop
	ours_stop
	go_start "$5"
	ours_start "$6"
	our_pid=$(pgrep -x pinfs)
	for ((i = 0; i < rounds; i++)); do
		first_number "$3"
		kill -STOP "$our_pid"
		theirs+=("$("$bench_writers" "$2" "$first" "$3" "http:127.0.0.1:$rest_port")")
		kill -STOP "$go_pid"
		kill -CONT "$our_pid"
		ours+=("$("$bench_writers" "$2" "$first" "$3" "$work/m/pins")")
		kill -CONT "$go_pid"
	done
	go_has "$now"
	ours_has "$now"
	go_stop
	ours_stop
	faster "$1" "$(median "${theirs[@]}")" "$(median "${ours[@]}")" "$4" "REST, not durable,"
}

row_one_empty() {
	go_init go-empty
	ours_init empty
	pin_row "2000 durable pins one at a time, empty peer" 1 2000 1.2 go-empty empty 0
}

row_many_empty() {
	go_init go-empty
	ours_init empty
	pin_row "16000 durable pins, 32 writers, empty peer" 32 16000 4 go-empty empty 0
}

row_one_full() {
	go_full
	ours_full
	pin_row "2000 durable pins one at a time, at $pins" 1 2000 0.8 go-full full "$in_full"
	in_full=$now
}

row_many_full() {
	go_full
	ours_full
	pin_row "16000 durable pins, 32 writers, at $pins" 32 16000 2.5 go-full full "$in_full"
	in_full=$now
}

# timed_batch FILE: prints the seconds that the batch takes in a peer that has just imported the dump.
timed_batch() {
	ours_stop
	ours_init edits
	ours_start edits
	timed ours_import >/dev/null
	sync -f "$work"
	timed cp "$1" "$work/m/batch"
}

# A tenth of the pins gets an expiry, or as many new pins with that expiry are added.
row_edits() {
	local added=() edited=() i n=$((pins / 10)) options='{"expire_at":"2100-01-01T00:00:00Z"}'
	jq -r .cid "$work/dump" >"$work/cids"
	shuf -n "$n" --random-source="$work/dump" "$work/cids" | sed "s/\$/ $options/" >"$work/edits.txt"
	"$bench_gen" $((pins + n)) | jq -r .cid | grep -vxFf "$work/cids" |
		shuf --random-source="$work/dump" | sed "s/.*/+& $options/" >"$work/new.txt"
	for ((i = 0; i < rounds; i++)); do
		added+=("$(timed_batch "$work/new.txt")")
		ours_has $((pins + n))
		edited+=("$(timed_batch "$work/edits.txt")")
		ours_has "$pins"
		[ "$(grep -c '"expire_at":"2100' "$work/m/state/export")" = "$n" ]
	done
	ours_stop
	rm -r "${work:?}"/{edits,edits.txt,new.txt,cids}
	table_row "edit $n pins: \`CID {options}\` in \`batch\`" \
		"pinning as many new ones $(short "$(median "${added[@]}")") s" \
		"$(short "$(median "${edited[@]}")") s" \
		"$(short "$(calc "$(median "${edited[@]}") / $(median "${added[@]}")")")x" "≤ 1.5x" \
		"$(median "${edited[@]}") <= 1.5 * $(median "${added[@]}")"
}

# ---- rsync ----

row_rsync() {
	local ours=() theirs=() i n=100000
	ours_stop
	ours_init rsync
	ours_start rsync
	"$bench_gen" "$n" >"$work/small"
	cp "$work/small" "$work/m/state/import"
	mkdir "$work/tmpfs/copy"
	rsync -a "$work/m/pins/" "$work/tmpfs/copy/"
	cp -a "$work/tmpfs/copy" "$work/tmpfs/pins"
	for ((i = 0; i < rounds; i++)); do
		theirs+=("$(timed rsync -a "$work/tmpfs/pins/" "$work/tmpfs/copy/")")
		ours+=("$(timed rsync -a "$work/m/pins/" "$work/tmpfs/copy/")")
	done
	rm -rf "${work:?}/tmpfs/copy" "$work/tmpfs/pins"
	ours_stop
	table_row "unchanged second \`rsync -a\` of $n pins" "from tmpfs $(short "$(median "${theirs[@]}")") s" \
		"$(short "$(median "${ours[@]}")") s" \
		"$(short "$(calc "$(median "${ours[@]}") / $(median "${theirs[@]}")")")x tmpfs" "≤ 1.3x" \
		"$(median "${ours[@]}") <= 1.3 * $(median "${theirs[@]}")"
}
