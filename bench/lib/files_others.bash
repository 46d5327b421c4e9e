# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # shared with bench/files, bench/idle and the files that they source
# The local disk, sshfs, rclone and Syncthing as systems of bench/files (see files_systems.bash). Each has its default
# settings, except where another one makes it faster here.

# ---- the local disk ----

disk_start() {
	folder=$work/disk1
}

disk_sync() {
	sync -f "$work/disk1"
}

# ---- sshfs, whose server is on the second host. It needs no ssh, so that it pays for no encryption. ----

sshfs_start() {
	folder=$work/m1 second_folder=$work/disk2/served
	mkdir -p "$second_folder"
	daemon_start 2 socat TCP-LISTEN:2222,reuseaddr,nodelay "EXEC:$(command -v sftp-server),nofork"
	wait_for 20 listens 2 2222
	daemon_start 1 sshfs -f -o directport=2222 "$(host_ip 2):$second_folder" "$folder"
	wait_for 20 mountpoint -q "$folder"
}

sshfs_sync() {
	sync -f "$work/disk2"
}

sshfs_prepare() {
	cp -a "$data/$1" "$second_folder/"
}

# ---- rclone mount, with its own WebDAV server on the second host, also without encryption ----

rclone_start() {
	folder=$work/m1 second_folder=$work/disk2/served
	mkdir -p "$second_folder"
	daemon_start 2 rclone serve webdav "$second_folder" --addr "$(host_ip 2):8081"
	wait_for 20 listens 2 8081
	daemon_start 1 rclone mount :webdav: "$folder" --webdav-url "http://$(host_ip 2):8081"
	wait_for 20 mountpoint -q "$folder"
}

# rclone_sync: Without a cache, which is the default, closing a file waits for its upload.
rclone_sync() {
	sync -f "$work/disk2"
}

rclone_prepare() {
	sshfs_prepare "$1"
}

# ---- Syncthing. It is told to scan at once, as pinfs is told to store; by itself, it would wait for 10 seconds. ----

syncthing_ids=() # These are the device IDs, by host.

# syncthing_call HOST PATH [OPTIONS OF CURL]
syncthing_call() {
	on "$1" curl -sf -H 'X-API-Key: bench' "http://127.0.0.1:8384/rest/$2" "${@:3}"
}

# syncthing_launch HOST HOME [SETTING]: starts a new Syncthing without the public services, and without SETTING. It sets
# syncthing_ids[HOST].
syncthing_launch() {
	local services="globalAnnounceEnabled|relaysEnabled|natEnabled|crashReportingEnabled${3:+|$3}"
	syncthing generate --home "$2" --no-default-folder --skip-port-probing
	sed -i -E "s/($services)>true/\\1>false/" "$2/config.xml"
	syncthing_ids[$1]=$(syncthing serve --home "$2" --device-id)
	# With STMONITORED, this process does the work, and starts no child for it.
	daemon_start "$1" env STNOUPGRADE=1 STMONITORED=1 syncthing serve --home "$2" --no-browser --gui-apikey bench
}

syncthing_start() {
	local host other
	folder=$work/disk1/shared second_folder=$work/disk2/shared
	for host in 1 2; do
		mkdir "$work/disk$host/shared"
		syncthing_launch "$host" "$work/disk$host/syncthing" localAnnounceEnabled
	done
	for host in 1 2; do
		other=$((3 - host))
		wait_for 60 syncthing_is_ready "$host"
		syncthing_call "$host" config/devices -d "{\"deviceID\": \"${syncthing_ids[other]}\",
			\"addresses\": [\"tcp://$(host_ip "$other"):22000\"]}"
		syncthing_call "$host" config/folders -d "{\"id\": \"shared\", \"path\": \"$work/disk$host/shared\",
			\"fsWatcherEnabled\": false, \"devices\": [{\"deviceID\": \"${syncthing_ids[other]}\"}]}"
	done
	wait_for 120 syncthing_is_connected
}

syncthing_is_ready() {
	nap 0.1
	syncthing_call "$1" system/ping
}

syncthing_is_connected() {
	nap 0.1
	syncthing_call 1 system/connections | grep -q '"connected": true'
}

# syncthing_send NAME SOURCE: watches the files themselves, because the first host learns later that they have arrived.
# Syncthing gives a file its name when it is complete.
syncthing_send() {
	local file
	syncthing_call 1 "db/scan?folder=shared&sub=$1" -X POST
	while read -r file; do
		poll test ! "$folder/$1/$file" -nt "$second_folder/$1/$file"
	done < <(find "$data/$2" -type f -printf '%P\n')
}
