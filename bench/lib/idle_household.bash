# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/idle and the files that it sources
# The machines of bench/idle. Each runs pinfs and Kubo as ./run does, with the home folder $work/diskN, and Syncthing,
# which has $work/diskN-syncthing. All get the same folders, except that the second laptop declines "films".

server=1 laptop=2 second_laptop=3
machines=("$server" "$laptop" "$second_laptop")
machine_names=([server]=server [laptop]=laptop [second_laptop]="second laptop")
shared_folders=(docs photos music films)
has_syncthing=   # This is not empty if Syncthing is installed.
meter_options=() # These tell idle_meter.py the lines, processes and disks of all machines.

mount_of() {
	echo "$work/disk$1/pinfs"
}

# folders_of HOST: prints the folder in which each system has the shared folders.
folders_of() {
	echo "$(mount_of "$1")/files"
	[ -z "$has_syncthing" ] || echo "$work/disk$1-syncthing"
}

# meter_add OPTION HOST VALUE...
meter_add() {
	meter_options+=("$1" "${machine_names[$2]}" "${@:3}")
}

# ---- networks, disks and data ----

networks_make() {
	local host
	host_add "$server"
	meter_add --line "$server" "veth$server"
	for host in "$laptop" "$second_laptop"; do
		host_behind_nat "$host"
		meter_add --line "$host" "veth$(router_of "$host")"
	done
}

# disk_make HOST PROGRAM NAME: makes $work/diskNAME, on a disk of its own if that is possible.
disk_make() {
	mkdir "$work/disk$3"
	if disk_format "$3" 2>/dev/null && disk_mount "$3" 2>/dev/null; then
		meter_add --disk "$1" "$2" "$work/disk$3"
	else
		say "the writes of $2 on the ${machine_names[$1]} are not counted: image files need root and mkfs.ext4"
	fi
}

household_sync_disks() {
	sync -f "$work"/disk*
}

data_make() {
	make_files "$work/data/docs" 400 200 40
	make_files "$work/data/photos" "$(scaled 20 "$scale")" 100000
	make_files "$work/data/music" "$(scaled 10 "$scale")" 20000
	make_files "$work/data/films" 1 "$(scaled 1000000 "$scale")"
}

# has_documents HOST: whether both systems show the present documents on this host.
has_documents() {
	local folder
	nap 0.3
	while read -r folder; do
		diff -r -x .stfolder "$work/data/docs" "$folder/docs" || return 1
	done < <(folders_of "$1")
}

# ---- pinfs ----

# pinfs_launch HOST [OPTIONS...]
pinfs_launch() {
	disk_make "$1" pinfs "$1"
	daemon_start "$1" env PINFS_CREATE=1 CLUSTER_PEERNAME="host$1" "$root/packages/pinfs-kubo" run "$pinfs" -f "${@:2}"
	wait_for 90 pinfs_is_ready "$1"
	meter_add --process "$1" pinfs "$(pgrep -P "$daemon" -f -- "^$pinfs ")"
	meter_add --process "$1" Kubo "$(pgrep -P "$daemon" -x ipfs)"
	meter_add --process "$1" pinfs-kubo "$daemon"
}

pinfs_is_ready() {
	nap 0.1
	grep -x 1 "$(mount_of "$1")/health/ready" && jq -e .up "$(mount_of "$1")/ipfs/id.json"
}

has_both_members() {
	nap 0.3
	jq -se 'map(select(.alive and .connected)) | length == 3' "$(mount_of "$1")"/peers/*.json
}

pinfs_has_stored() {
	nap 0.3
	[ ! -s "$(mount_of "$1")/status/files" ]
}

pinfs_share() {
	local host
	pinfs_launch "$server"
	for host in "$laptop" "$second_laptop"; do
		pinfs_launch "$host" --join "$(sed -n 's/.*--join //p' "$(mount_of "$server")/peers/invite")"
	done
	wait_for 90 has_both_members "$laptop"
	printf 'no films\nyes docs\n' >"$(mount_of "$second_laptop")/status/keep"
	echo 'yes docs' >"$(mount_of "$laptop")/status/keep"
	cp -r "$work"/data/* "$(mount_of "$laptop")/files/"
	timeout 120 sync "$(mount_of "$laptop")/files/"
}

# ---- Syncthing. The laptops know each other's IDs, and the address of the server. ----

syncthing_configure() {
	local host=$1 other name address devices
	for other in "${machines[@]}"; do
		address=dynamic
		[ "$other" != "$server" ] || address=tcp://$(host_ip "$server"):22000
		[ "$other" = "$host" ] ||
			syncthing_call "$host" config/devices -d "{\"deviceID\": \"${syncthing_ids[other]}\", \"addresses\": [\"$address\"]}"
	done
	for name in "${shared_folders[@]}"; do
		[[ $name != films || $host != "$second_laptop" ]] || continue
		devices=
		for other in "${machines[@]}"; do
			[[ $name = films && $other = "$second_laptop" ]] ||
				devices+="${devices:+, }{\"deviceID\": \"${syncthing_ids[other]}\"}"
		done
		syncthing_call "$host" config/folders \
			-d "{\"id\": \"$name\", \"path\": \"$work/disk$host-syncthing/$name\", \"devices\": [$devices]}"
	done
}

syncthing_share() {
	local host
	for host in "${machines[@]}"; do
		disk_make "$host" Syncthing "$host-syncthing"
		syncthing_launch "$host" "$work/disk$host-syncthing/home" >>"$work/daemons.log" 2>&1
		meter_add --process "$host" Syncthing "$daemon"
	done
	cp -r "$work"/data/* "$work/disk$laptop-syncthing/"
	for host in "${machines[@]}"; do
		wait_for 90 syncthing_is_ready "$host"
		syncthing_configure "$host"
	done
}

# ---- start and end ----

household_end() {
	trap - EXIT
	trap '' INT TERM HUP
	daemons_stop
	umount -l "$work"/disk* 2>/dev/null || true
	rm -rf --one-file-system "$work"
}

# household_begin: starts the machines, and returns when all have the files.
household_begin() {
	local host
	work=$(mktemp -d "${TMPDIR:-/tmp}/pinfs-bench.XXXXXX")
	hosts_folder=$work
	export HOME=$work
	trap household_end EXIT
	trap 'exit 130' INT
	trap 'exit 143' TERM HUP
	mkfifo "$work/silent"
	exec {silent}<>"$work/silent"
	networks_make
	data_make
	pinfs_share
	if command -v syncthing >/dev/null; then
		has_syncthing=1
		syncthing_share
	else
		say "Syncthing is left out, because it is not installed; packages/debian-bench has the packages"
	fi
	for host in "${machines[@]}"; do
		wait_for 180 has_documents "$host"
		wait_for 120 pinfs_has_stored "$host"
	done
}
