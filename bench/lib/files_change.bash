# shellcheck shell=bash
# shellcheck disable=SC2154 # set by bench/files and the files that it sources
# The rows of bench/files that change stored content. They compare pinfs with itself at a tenth of the size.

repetitions=$((5 * rounds))
appended=$'line\n'

# written: prints the bytes that pinfs and Kubo have written to their disks so far.
written() {
	awk '$1 == "write_bytes:" { n += $2 } END { printf "%.0f\n", n }' "/proc/${kubo_pids[1]}/io" "/proc/${pinfs_pids[1]}/io"
}

# grows WORK COMMAND: measures COMMAND NAME for the stored names "tenth" and "whole". The first column has the time for
# the smaller one. A second row has what the larger one writes.
grows() {
	local i before small=() large=() bytes=() ratio most
	for ((i = 0; i < repetitions; i++)); do
		small+=("$(timed "$2" tenth)")
		before=$(written)
		large+=("$(timed "$2" whole)")
		bytes+=($(($(written) - before)))
	done
	ratio=$(calc "$(median "${large[@]}") / $(median "${small[@]}")")
	most=$(calc "$(median "${bytes[@]}") / 1000000")
	table_row "$1, with \`sync\`" "a tenth of the size: $(short "$(median "${small[@]}")") s" \
		"$(short "$(median "${large[@]}")") s" "$(short "$ratio")x" "≤ 1.5x" "$ratio <= 1.5"
	table_row "... written by pinfs and Kubo" - "$(short "$most") MB" - "< 1 MB" "$most < 1"
}

row_change_file() {
	mkdir "$folder/"{tenth,whole}
	make_file "$folder/tenth/file" 100
	make_file "$folder/whole/file" 1000
	sync "$folder/"
	settle
	grows "append to a stored file of $(scaled 1000) MB" ours_appends
	grows "touch it" ours_touches
	grows "move it" ours_moves
	[ "$(stat -c %s "$folder/whole/file"?*)" = $(($(scaled 1000000000) + repetitions * ${#appended})) ]
}

row_change_folder() {
	mkdir "$folder/"{tenth,whole}
	(cd "$folder/tenth" && seq "$(scaled "$folder_files / 10")" | split -l 1 -a 6 - file-)
	(cd "$folder/whole" && seq "$(scaled "$folder_files")" | split -l 1 -a 6 - file-)
	sync "$folder/"
	settle
	grows "add a file to a folder of $(scaled "$folder_files")" ours_adds_one
	[ "$(find "$folder/whole/" -type f | wc -l)" = $(($(scaled "$folder_files") + repetitions)) ]
}

# ---- what is measured ----

ours_appends() {
	printf %s "$appended" >>"$folder/$1/file" && sync "$folder/$1"
}

ours_touches() {
	touch "$folder/$1/file" && sync "$folder/$1"
}

ours_moves() {
	mv "$folder/$1/file"* "$folder/$1/file$EPOCHREALTIME" && sync "$folder/$1"
}

ours_adds_one() {
	echo new >"$folder/$1/$EPOCHREALTIME" && sync "$folder/$1"
}
