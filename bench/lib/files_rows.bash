# shellcheck shell=bash
# shellcheck disable=SC2154 # set by bench/files and the files that it sources
# The rows of bench/files.

kubo_pid=

files_begin() {
	peers_begin
	trap files_end EXIT
	kubo_repo "$work/kubo" 127.0.0.1 "$kubo_port" >>"$work/log" 2>&1
	"$peers_bin/ipfs" daemon --offline >>"$work/kubo.log" 2>&1 &
	kubo_pid=$!
	wait_until curl -sf -X POST "http://127.0.0.1:$kubo_port/api/v0/id"
	ours_init files
	ours_start files
}

files_end() {
	pair_end
	peers_end
	kill "$kubo_pid" || true
}

# add NAME: adds $work/NAME to Kubo and pins it with this name; sets $cid.
add() {
	cid=$("$peers_bin/ipfs" add -r -Q "$work/$1")
	echo "{\"name\":\"$1\"}" >"$M/pins/$cid.json"
}

# compare WORK MUST KUBO-COMMAND OUR-COMMAND [PREPARE]: measures the two functions in turns, each after PREPARE, and
# prints a row that says how much time pinfs needs in comparison.
compare() {
	local i theirs=() ours=() ratio
	for ((i = 0; i < rounds; i++)); do
		${5:+"$5"}
		theirs+=("$(timed "$3")")
		rm -rf "$work/out"
		ours_stop
		ours_start files
		${5:+"$5"}
		ours+=("$(timed "$4")")
		rm -rf "$work/out"
	done
	ratio=$(calc "$(median "${ours[@]}") / $(median "${theirs[@]}")")
	table_row "$1" "$(short "$(median "${theirs[@]}")") s" "$(short "$(median "${ours[@]}")") s" \
		"$(short "$ratio")x" "≤ $2x" "$ratio <= $2"
}

row_large() {
	make_large
	add large
	rm "$work/large"
	compare "copy a file of 1 GB: \`ipfs get\`, \`cp\`" 1.5 kubo_gets ours_copies_large
	compare "read a file of 1 GB: Kubo's gateway, \`cat\`" 1 gateway_reads ours_reads
}

# make_files NAME FILES FOLDERS: small files with new content in folders.
make_files() {
	local i folder
	rm -rf "${work:?}/$1"
	for ((i = 0; i < $2; i++)); do
		folder=$work/$1/$((i % $3))
		[ -d "$folder" ] || mkdir -p "$folder"
		printf "$RANDOM %0$((1000 + i % 9000))d" "$i" >"$folder/$i"
	done
	sync -f "$work"
}

make_small() {
	make_files small 10000 50
}

make_large() {
	head -c 1000000000 /dev/urandom >"$work/large"
	sync -f "$work"
}

row_store_small() {
	compare "store 10 000 small files: \`ipfs add -r\`, \`cp -r\`, both with \`sync\`" 1.5 kubo_adds_small ours_store_small make_small
}

row_store_large() {
	compare "store a file of 1 GB: \`ipfs add\`, \`cp\`, both with \`sync\`" 1.5 kubo_adds_large ours_store_large make_large
}

row_small() {
	make_small
	add small
	compare "copy 10 000 small files: \`ipfs get\`, \`cp -r\`" 1.5 kubo_gets ours_copies
}

row_folder() {
	mkdir "$work/folder"
	(cd "$work/folder" && seq 100000 | split -l 1 -a 6 - file-)
	add folder
	compare "list a folder of 100 000 files: \`ipfs ls\`, \`ls\`" 1.5 kubo_lists ours_lists
}

row_tree() {
	make_files tree 20000 200
	add tree
	compare "list 20 000 files in 200 folders: \`ipfs ls\`, \`ls -lR\`" 1.5 kubo_lists_tree ours_lists_tree
}

# written: prints the bytes that pinfs and Kubo have written to their disks so far.
written() {
	awk '$1 == "write_bytes:" { n += $2 } END { printf "%.0f\n", n }' "/proc/$kubo_pid/io" "/proc/$(pgrep -o -x pinfs)/io"
}

# grows WORK COMMAND: measures COMMAND NAME for the stored names "tenth" and "whole". The first column has the time for
# the smaller one. A second row has what the larger one writes.
grows() {
	local i before small=() large=() bytes=() ratio most
	for ((i = 0; i < 5 * rounds; i++)); do
		small+=("$(timed "$2" tenth)")
		before=$(written)
		large+=("$(timed "$2" whole)")
		bytes+=($(($(written) - before)))
	done
	ratio=$(calc "$(median "${large[@]}") / $(median "${small[@]}")")
	most=$(calc "$(median "${bytes[@]}") / 1000000")
	table_row "$1, with \`sync\`" "pinfs, a tenth of the size: $(short "$(median "${small[@]}")") s" \
		"$(short "$(median "${large[@]}")") s" "$(short "$ratio")x" "≤ 1.5x" "$ratio <= 1.5"
	table_row "... written by pinfs and Kubo" - "$(short "$most") MB" - "< 1 MB" "$most < 1"
}

remove_both() {
	rm -rf "$M/files/"{tenth,whole}
	sync "$M/files/"
}

row_change_file() {
	remove_both
	mkdir "$M/files/"{tenth,whole}
	head -c 100000000 /dev/urandom >"$M/files/tenth/file"
	head -c 1000000000 /dev/urandom >"$M/files/whole/file"
	sync "$M/files/"
	sync -f "$work"
	grows "append to a stored file of 1 GB" ours_appends
	grows "touch it" ours_touches
	grows "move it" ours_moves
}

row_change_folder() {
	remove_both
	mkdir "$M/files/"{tenth,whole}
	(cd "$M/files/tenth" && seq 10000 | split -l 1 -a 6 - file-)
	(cd "$M/files/whole" && seq 100000 | split -l 1 -a 6 - file-)
	sync "$M/files/"
	sync -f "$work"
	grows "add a file to a folder of 100 000" ours_adds_one
}

# ---- what is measured ----

ours_appends() {
	echo line >>"$M/files/$1/file"
	sync "$M/files/$1"
}

ours_touches() {
	touch "$M/files/$1/file"
	sync "$M/files/$1"
}

ours_moves() {
	mv "$M/files/$1/file"* "$M/files/$1/file$EPOCHREALTIME"
	sync "$M/files/$1"
}

ours_adds_one() {
	echo new >"$M/files/$1/$EPOCHREALTIME"
	sync "$M/files/$1"
}

kubo_gets() {
	"$peers_bin/ipfs" get -o "$work/out" "$cid"
}

ours_copies_large() {
	cp "$M/files/large" "$work/out"
}

gateway_reads() {
	curl -sf -o /dev/null "http://127.0.0.1:$((kubo_port + 1))/ipfs/$cid"
}

ours_reads() {
	cat "$M/files/large" >/dev/null
}

ours_copies() {
	cp -r "$M/files/small/" "$work/out"
}

kubo_lists() {
	"$peers_bin/ipfs" ls "$cid"
}

kubo_lists_tree() {
	local folders=({0..199})
	"$peers_bin/ipfs" ls "$cid" "${folders[@]/#/$cid/}"
}

ours_lists_tree() {
	ls -lR "$M/files/tree/"
}

kubo_adds_small() {
	"$peers_bin/ipfs" add -r -Q "$work/small"
	sync -f "$work/kubo"
}

ours_store_small() {
	cp -r "$work/small" "$M/files/stored$RANDOM"
	sync "$M/files/"
}

kubo_adds_large() {
	"$peers_bin/ipfs" add -Q "$work/large"
	sync -f "$work/kubo"
}

ours_store_large() {
	cp "$work/large" "$M/files/"
	sync "$M/files/"
}

ours_lists() {
	ls "$M/files/folder/"
}
