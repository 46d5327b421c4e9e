# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/files and the files that it sources
# The systems that bench/files compares, and how a system does its work unless it has a way of its own.
#
# A system has a label and a kind. They differ only for builds of pinfs. The functions of a kind are KIND_ACTION, in
# files_ipfs.bash and files_others.bash. KIND_start sets $folder, where programs on the first host find the files, and
# $second_folder, where the second host has them. NAME is a file or folder in $data, and its name in the system.

other_systems=disk,kubo,sshfs,rclone,syncthing
own_systems=pinfs # These use the program $pinfs.
declare -A system_title=([disk]="local disk" [kubo]=Kubo [sshfs]=sshfs [rclone]=rclone [syncthing]=Syncthing)
declare -A system_needs=([sshfs]="sshfs socat sftp-server" [rclone]=rclone [syncthing]=syncthing)

systems=()                  # These are the labels of the chosen systems, in the order of the columns.
builds=()                   # These are the labels of the builds of pinfs.
declare -A build_program=() # A build has its program here, by its label.
declare -A system_lacks=()  # A system that cannot run has the missing program here.

# systems_choose LIST: reads the value of --systems.
systems_choose() {
	local entry label
	local -a entries
	IFS=, read -ra entries <<<"$1"
	for entry in "${entries[@]}"; do
		[[ ,$own_systems, != *,"$entry",* ]] || entry=$entry=$pinfs
		label=${entry%%=*}
		if [ "$entry" = others ]; then
			systems_choose "$other_systems"
			continue
		elif [[ $entry =~ ^[[:alnum:]][[:alnum:]_.-]*=. && ,$other_systems, != *,"$label",* ]]; then
			builds+=("$label")
			build_program[$label]=$(realpath -m "${entry#*=}")
			system_title[$label]=$label
		elif [[ -z $entry || ,$other_systems, != *,"$entry",* ]]; then
			usage_error "no system '$entry'; there are $other_systems, $own_systems, and LABEL=PROGRAM with a label of its own"
		fi
		! system_is_chosen "$label" || usage_error "the system $label is chosen twice"
		systems+=("$label")
	done
}

# system_is_chosen LABEL
system_is_chosen() {
	[[ " ${systems[*]} " == *" $1 "* ]]
}

# systems_find: notes which programs are not installed, and puts Kubo and a build of pinfs where pinfs-kubo finds them.
systems_find() {
	local label program
	mkdir "$work/bin"
	PATH=$work/bin:$PATH:/usr/lib/openssh:/usr/libexec/openssh
	ln -s "$peers_bin/ipfs" "$work/bin/ipfs"
	for label in "${systems[@]}"; do
		for program in ${system_needs[$label]:-}; do
			[ -x "$(type -P "$program")" ] || system_lacks[$label]=$program
		done
		[ -z "${system_lacks[$label]:-}" ] ||
			say "$label is left out, because ${system_lacks[$label]} is not installed; packages/debian-bench has the packages"
	done
	[ ${#builds[@]} -gt 0 ] || usage_error "--systems has no build of pinfs; add pinfs or LABEL=PROGRAM"
	for label in "${builds[@]}"; do
		program=${build_program[$label]}
		[[ -x $program || $rounds = 0 ]] || usage_error "the program $program of the system $label cannot be executed"
	done
	ln -s "${build_program[${builds[0]}]}" "$work/bin/pinfs"
}

# kind_of LABEL
kind_of() {
	if [ -n "${build_program[$1]:-}" ]; then
		echo pinfs
	else
		echo "$1"
	fi
}

# system ACTION [ARGUMENTS...]: lets the system of the turn do something.
system() {
	if declare -F "${kind}_$1" >/dev/null; then
		"${kind}_$1" "${@:2}"
	else
		"default_$1" "${@:2}"
	fi
}

# default_is_done: whether the system has no more work to do in the background.
default_is_done() {
	true
}

# default_store NAME: copies it into the system, and waits until it is on a disk.
default_store() {
	cp -r "$data/$1" "$folder/"
	system sync "$1"
}

# default_prepare NAME: does the same for a row that does not measure it, and keeps the times of the files.
default_prepare() {
	cp -a "$data/$1" "$folder/"
	system sync "$1"
}

# default_copy NAME: copies it out of the system, to $copy.
default_copy() {
	cp -r "$folder/$1" "$copy"
}

default_read() {
	cat "$folder/$1"
}

# default_stream NAME: reads a file in the fastest way that the system has.
default_stream() {
	system read "$1"
}

# default_names NAME, default_list NAME: print a line for each file, without and with attributes and subfolders.
default_names() {
	ls "$folder/$1/"
}

default_list() {
	ls -lR "$folder/$1/"
}

# default_replicate NAME SOURCE: copies the files of the folder SOURCE over those of the folder NAME, and waits until
# the second host has them on its disk.
default_replicate() {
	cp -rT "$data/$2" "$folder/$1"
	system send "$1" "$2"
	sync -f "$work/disk2"
}

# default_send NAME SOURCE: waits until the second host has those files. A server has them when cp ends.
default_send() {
	true
}

# default_second_has NAME EXPECTED: whether the second host has the same files as the folder EXPECTED.
default_second_has() {
	diff -rq "$data/$2" "$second_folder/$1"
}
