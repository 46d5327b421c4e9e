# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/files and the files that it sources
# The rows of bench/files that compare systems: their tasks and targets, and the parts that measure them. A task is a
# line of the tables. A part is what one system does on new disks; it fails as a whole if a command or a check fails.

parts=(small large repository tree folder second)
tasks=()
declare -A task_part=() task_row=() task_kinds=() task_targets=() task_title=()

# rclone needs so long for a small file that it gets only this share of them, in the part "small".
rclone_share=0.01

# From a tenth of the size to the whole, the CPU time may grow by this factor. pinfs may use so many MiB at either size.
growth_target=12
memory_target=256

# task NAME PART ROW KINDS TARGETS TITLE: defines a task. A target KIND:FACTOR allows pinfs so many times the time of
# that system.
task() {
	tasks+=("$1")
	task_part[$1]=$2 task_row[$1]=$3 task_kinds[$1]=$4 task_targets[$1]=$5 task_title[$1]=$6
}

tasks_define() {
	local size=$scale mounts="disk sshfs pinfs" all="disk kubo sshfs rclone pinfs" pairs="kubo sshfs syncthing pinfs"
	local small large tree
	small=$(scaled "$small_files") large="$(scaled "$large_megabytes") MB" tree=$(scaled "$tree_files")
	task store-small small store-small "$all" "kubo:0.8 sshfs:1" "store $small small files, with \`sync\`"
	task copy-small-cold small small "$all" "disk:1.5 kubo:1.5" "copy $small small files out, cold"
	task copy-small-warm small small "$all" disk:1.5 "copy $small small files out, warm"
	task list-flat small flat "kubo $mounts" "" "\`ls -l\` of one folder of $small files, cold"
	task store-large large store-large "$all" kubo:1 "store a file of $large, with \`sync\`"
	task read-large large read-large "$all" kubo:0.4 "read a file of $large, cold"
	task copy-large large large "$all" kubo:1.5 "copy a file of $large out, after a restart"
	task stream-large large large "$all" kubo:1 "read a file of $large after a restart; Kubo by its gateway"
	task git repository git "$mounts" disk:3 "\`git status\` in $tree files"
	task rsync repository rsync "$mounts" disk:1.5 "\`rsync -a\` with nothing to do, in $tree files"
	task list-tree tree tree "kubo $mounts" kubo:1.5 "\`ls -lR\` of $tree files, after a restart"
	task list-folder folder folder "kubo $mounts" kubo:1.5 \
		"\`ls\` of one folder of $(scaled "$folder_files") files, after a restart"
	task new-files second second-small "$pairs" syncthing:0.5 "a second host has $(scaled "$second_files") new small files"
	task changed-files second second-small "$pairs" syncthing:0.5 \
		"a second host has $(scaled "$second_files / 10") of them changed"
	task new-file second second-large "$pairs" syncthing:1.4 \
		"a second host has a new file of $(scaled "$second_megabytes") MB"
	task replaced-file second second-large "$pairs" syncthing:0.5 "a second host has that file replaced"
}

# task_applies TASK KIND: whether the task is chosen, and systems of this kind do it.
task_applies() {
	row_is_chosen "${task_row[$1]}" && [[ " ${task_kinds[$1]} " == *" $2 "* ]]
}

# task_size TASK KIND SIZE: prints the size at which that kind does the task, if the other systems have SIZE.
task_size() {
	if [[ $2 = rclone && ${task_part[$1]} = small ]]; then
		size_times "$3" $rclone_share
	else
		size_times "$3" 1
	fi
}

# ---- checks ----

# check_copy NAME: fails unless $copy has the bytes of NAME.
check_copy() {
	diff -rq "$data/$1" "$copy"
	rm -r "$copy"
}

# check_listing NAME: fails unless $output names exactly the files of NAME.
check_listing() {
	diff <(find "$data/$1" -type f -printf '%f\n' | sort) <(grep -o 'file-[0-9]*$' "$output" | sort)
}

# check_no_output: fails if $output has text, and shows its beginning.
check_no_output() {
	head "$output"
	[ ! -s "$output" ]
}

# ---- parts ----

# into FILE COMMAND...
into() {
	"${@:2}" >"$1"
}

part_small() {
	data_need small flat
	measure store-small system store small
	! task_applies list-flat "$kind" || system prepare flat
	restart cold
	measure copy-small-cold system copy small
	check_copy small
	if task_applies copy-small-warm "$kind"; then
		pause
		measure copy-small-warm system copy small
		check_copy small
	fi
	if task_applies list-flat "$kind"; then
		measure list-flat into "$output" system list flat
		check_listing flat
	fi
}

part_large() {
	data_need large
	measure store-large system store large
	restart cold
	measure read-large into /dev/null system read large
	system read large | cmp - "$data/large"
	row_is_chosen large || return 0
	restart warm
	measure copy-large system copy large
	check_copy large
	restart warm
	measure stream-large into /dev/null system stream large
	system stream large | cmp - "$data/large"
}

git_status() {
	git -C "$folder/repository" status --porcelain >"$output"
}

rsync_again() {
	rsync -a --itemize-changes --exclude .git "$data/repository/" "$folder/repository/" >"$output"
}

# part_repository: The first runs fill the caches, and may write the index and the times of folders.
part_repository() {
	data_need repository
	system prepare repository
	restart cold
	git_status
	rsync_again
	system sync repository
	pause
	measure git git_status
	check_no_output
	pause
	measure rsync rsync_again
	check_no_output
}

part_tree() {
	data_need tree
	system prepare tree
	restart warm
	measure list-tree into "$output" system list tree
	check_listing tree
}

part_folder() {
	data_need folder
	system prepare folder
	restart warm
	measure list-folder into "$output" system names folder
	check_listing folder
}

# replicate TASK NAME [EXPECTED]: measures the copy of the data with the name of the task into the folder NAME.
replicate() {
	nap 0.25 # Syncthing pauses for so long after it has announced a change.
	measure "$1" system replicate "$2" "$1"
	system second_has "$2" "${3:-$1}"
}

part_second() {
	data_need greeting new-files changed-files files-after-change new-file replaced-file
	system replicate greeting greeting # This proves that all connections are ready.
	if row_is_chosen second-small; then
		replicate new-files small
		replicate changed-files small files-after-change
	fi
	if row_is_chosen second-large; then
		replicate new-file large
		replicate replaced-file large
	fi
}
