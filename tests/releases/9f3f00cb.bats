#!/usr/bin/env bats
# The examples in the README and the manual of release 9f3f00cb (0.4.0) work with this build, as they were printed.
# Examples that an earlier release had printed already are in the other files; 87ba3579.bats also says what is replaced.
# Besides, `pinfs-kubo limit` is typed in place of ./run --limit, snapshots are renamed to the times that the pages print,
# and lines that end with a backslash are joined. There is no terminal, so a secret that is to be pasted comes from a
# file, and the password for curl follows the name of the user. Some comments are changed to those that `typed` knows.
#
# Not typed:
# - ./run without an option of pinfs, ./test, package managers and systemctl: tests/package runs them.
# - Commands with sudo, which are chown and ufw: they are not those of pinfs.
# - Commands that differ from those of an earlier release only in how they get a secret or a token: "Joining without an
#   invitation" in replacing.md, "From crdt to raft" in raft.md, and "Pin from another IPFS node" in http.md.
# - Settings without a command in kubo.md and network.md: the service.json of the release has these keys.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # variables of the libraries, and of one test
# shellcheck disable=SC2016,SC2079 # commands and placeholders are text
load ../bats/lib/common
load ../bats/lib/archive
load ../interop/lib/hosts
load ../interop/lib/raft
load lib/released

release=9f3f00cb
kept_variables='ADDRESS|CID|LIST|ROOT|SAVED|SSL_CERT_FILE|TIME'

# make_disks: creates the folders that stand for /mnt/usb and /mnt/nas. $A is the archive of the examples.
make_disks() {
	mkdir -p "$T"/disks/{usb,nas}
	placeholder["/mnt/"]=$T/disks/
	A=$T/disks/usb/pinfs
}

# store PATH TEXT: stores a version of alice's folder in which that file has the text.
store() {
	mkdir -p "$M/files/${1%/*}"
	echo "$2" >"$M/files/$1"
	sync "$M/files/${1%/*}"
}

# has_copies COPIES FOLDER [N]: whether machine N counts these copies of the folder.
has_copies() {
	grep "^$1 .* $2\$" "$(mnt "${3:-1}")/status/copies"
}

# take_time: sets alice's $TIME to the last time that the last command has printed.
take_time() {
	typed "alice\$ TIME=$(grep -o '20[0-9T-]*Z[^/]*' <<<"$output" | tail -n 1)"
}

# has_option DOCUMENT FILTER: writes this row of the table in pins.md to the pin $CID, which must then pass the jq filter.
has_option() {
	typed "alice\$ echo '$1' > pins/\$CID.json" "alice\$ jq -e '$2' pins/\$CID.json"
}

# daily_has_ended: whether the daily backup has reached the end of its run, whose last step is a prune.
daily_has_ended() {
	local result
	result=$(<"$M/archive/result")
	[[ $result == *'"command": "prune"'* && $result == *'"state": "done"'* && $result == *"$A"* ]]
}

# date_snapshot DAY: gives the only snapshot that pinfs has named the name that the pages have for that day of December.
date_snapshot() {
	mv "$(archive_snapshots "$A" | grep -v '/2026-12-2.T03-00-00Z')" "$A/2026-12-$1T03-00-00Z.car"
}

# machine_stop: stops alice's peer and her Kubo.
machine_stop() {
	local pid
	peer_stop 1
	for pid in $(started 1); do
		! runs "$pid" ipfs &>/dev/null || stop_pid "$pid"
	done
}

# run_start, run_stop: start and stop alice's peer together with a Kubo of pinfs, as ./run does.
run_start() {
	at 1 env PINFS_CREATE=1 pinfs-kubo run "$PINFS" -f "$M" </dev/null >>"$BATS_FILE_TMPDIR/peer1.log" 2>&1 3>&- &
	run_pid=$!
	wait_for 60 test -e "$M/README"
	wait_for 30 is_ready 1
}

run_stop() {
	peer_stop 1
	wait_for 30 gone "$run_pid"
}

@test "pins.md; files.md: Get back files and folders; the README of the mount" {
	local cid keep text
	kubo_at 1
	peer_init 1 crdt '.cluster.peername = "alice-pc"'
	peer_start 1
	typed <<'EOF'
alice$ cd ~/pinfs
alice$ echo "Annual report" > ~/report.txt
alice$ CID=$(ipfs add -Q ~/report.txt)
alice$ echo '{"name":"report"}' > pins/$CID.json
alice$ ls status/by/pinned/                # after a few seconds
Qm...json
EOF
	cid=${output%.json}

	stage "Options"
	has_option '{}' '.name == "" and .replication_factor_min == -1 and .expire_at[:4] == "0001"'
	has_option '{"expire_in":"90d"}' '((.expire_at[:19] + "Z" | fromdate) - now) / 86400 | round == 90'
	has_option '{"metadata":{"owner":"sales"}}' '.metadata.owner == "sales" and .expire_at[:4] == "0001"'
	typed "alice\$ echo '{\"replication\":2}' > pins/\$CID.json" '[1]'
	why_says "not enough peers"
	has_option '{"name":"report"}' '.name == "report" and .metadata == null'

	stage "Browse, When a pin fails, Many pins"
	typed <<'EOF'
alice$ ls by-name/
report
alice$ ls by-name/report/
Qm...json
alice$ cat files/report
Annual report
EOF
	wait_for 30 typed 'alice$ grep -w -e peername -e status status/$CID.json' \
		'            "peername": "alice-pc",' '            "status": "pinned",'
	typed <<'EOF'
alice$ cat status/missing                  # prints nothing after a few seconds
alice$ cat status/errors                   # prints nothing
alice$ echo 1 > status/$CID.json
alice$ echo cid,name,meta-owner > ~/new.csv
alice$ echo bafkqaa3pnzsq,one,sales >> ~/new.csv
alice$ echo bafkqaa3uo5xq,two,support >> ~/new.csv
alice$ cp ~/new.csv batch
EOF
	pins_are_those "$cid" bafkqaa3pnzsq bafkqaa3uo5xq
	typed <<'EOF'
alice$ jq -r 'select(.metadata.owner == "sales") | "-" + .cid' state/export > ~/old.txt
alice$ cp ~/old.txt batch
alice$ ls by-name/
report
two
alice$ until jq -e 'any(.peer_map[]; .status == "pinned")' status/$CID.json; do sleep 1; done
...true
alice$ echo 5000 > state/allow
EOF
	[ "$(<"$M/state/allow")" = 5000 ]

	stage "Restore the pin list"
	store photos/cat.jpg old
	typed 'alice$ cp ~/pinfs/state/export ~/pins.json' 'alice$ rm pins/$CID.json'
	store photos/cat.jpg new
	typed <<'EOF'
alice$ cp ~/pins.json ~/pinfs/state/check
alice$ grep -E 'added|removed|displaced|warning' ~/pinfs/state/check.result
    "added": 1,
    "removed": 0,
    "displaced": 1,
alice$ cp ~/pins.json ~/pinfs/state/import
alice$ grep -w state ~/pinfs/state/import.result
    "state": "done",
alice$ cat ~/pinfs/status/missing          # prints nothing after a few seconds
EOF
	ours_has 1 "$cid"
	wait_for 30 grep -x old "$M/files/photos/cat.jpg"

	stage "Restore without removing pins"
	typed <<'EOF'
alice$ rm pins/$CID.json
alice$ echo {} > pins/bafkqaaa.json
alice$ echo '{"import":{"method":"merge"}}' | cat - ~/pins.json > ~/pinfs/state/import
EOF
	ours_has 1 "$cid"
	ours_has 1 bafkqaaa

	stage "Bring back removed pins; pinfs-tree(7): state/removed"
	typed 'alice$ cp state/removed batch' 'alice$ cp pins/$CID.json ~/removed.json'
	typed <<'EOF'
alice$ rm pins/$CID.json
alice$ cat ~/pinfs/state/removed
...# ... removed by rm (uid ... pid ...)
?Qm... {..."name":"report",...}
alice$ cp ~/pinfs/state/removed ~/pinfs/batch
alice$ cat ~/pinfs/status/missing          # prints nothing after a few seconds
EOF
	cmp "$H/removed.json" "$M/pins/$cid.json"
	echo '{"name":"site"}' >"$M/pins/bafkqaaa.json"
	rm "$M"/pins/{bafkqaaa,bafkqaa3pnzsq}.json
	typed "\$ grep '\"name\":\"site\"' state/removed > batch"
	ours_has 1 bafkqaaa
	fails ours_has 1 bafkqaa3pnzsq
	typed '$ cp state/removed.all ~/older' '$ cp ~/older batch'
	ours_has 1 bafkqaa3pnzsq

	stage "Reset a machine, Undo an import or a reset"
	cp "$M/state/export" "$T/before"
	typed <<'EOF'
alice$ rm -r ~/pinfs/state
alice$ cat ~/pinfs/health/ready            # after a few seconds
1
alice$ ls ~/pinfs/backups/ | tail -n 1
...json
EOF
	pins_are 0
	typed "alice\$ SAVED=$output" 'alice$ cp ~/pinfs/backups/$SAVED ~/pinfs/state/import'
	pins_same "$T/before"

	stage "files.md"
	store trip/plan.txt "Leave on Monday"
	store trip/ticket.txt "Seat 12"
	rm "$M/files/trip/ticket.txt"
	sync "$M/files/trip"
	typed 'alice$ ls -d files/trip~versions/*/ticket.txt' 'files/trip~versions/20...Z/ticket.txt'
	take_time
	typed 'alice$ cp -a files/trip~versions/$TIME/ticket.txt files/trip/' 'alice$ cat files/trip/ticket.txt' 'Seat 12'
	sync "$M/files/trip"
	store trip/ticket.txt oops
	typed 'alice$ grep -l Seat files/trip~versions/*/ticket.txt' 'files/trip~versions/20...Z/ticket.txt' \
		'files/trip~versions/20...Z/ticket.txt'
	take_time
	typed <<'EOF'
alice$ cp -a files/trip~versions/$TIME/ticket.txt files/trip/
alice$ cat files/trip/ticket.txt
Seat 12
alice$ sync files/trip
alice$ rm -r files/trip
alice$ sync files/
alice$ ls files/trip~versions | tail -n 1
20...Z
EOF
	take_time
	typed 'alice$ mv files/trip~versions/$TIME files/trip' 'alice$ ls files/trip' plan.txt ticket.txt
	sync "$M/files/trip"
	wait_for 30 typed 'alice$ TIME=$(date -u +%FT%H-%M-%S)' 'alice$ ls files/~versions/$TIME/trip' plan.txt ticket.txt
	for text in first second; do
		echo "$text" >"$M/files/note.txt"
		sync "$M/files/"
	done
	typed 'alice$ ls files/note.txt~versions' '20...Z'
	take_time
	typed 'alice$ cp -a files/note.txt~versions/$TIME files/note.txt' 'alice$ cat files/note.txt' first

	stage "the README of the mount"
	mkdir "$H/photos"
	echo first >"$H/photos/cat.jpg"
	typed '$ cp -r ~/photos files/' '$ sync files/'
	store photos/cat.jpg second
	typed '$ ls files/photos~versions/*/cat.jpg' '...files/photos~versions/20...Z/cat.jpg'
	typed '$ grep -l first files/photos~versions/*/cat.jpg'
	take_time
	typed <<'EOF'
$ cp -a files/photos~versions/$TIME/cat.jpg files/photos/
$ sync files/
$ cat health/problems status/files        # prints nothing after a few seconds
$ echo count > ipfs/space; cat ipfs/space ipfs/repo.json
...folder photos...
EOF
	[ "$(<"$M/files/photos/cat.jpg")" = first ]

	stage "pins.md: Restore to a new cluster, Restore without the folders"
	echo '{"name":"hello"}' >"$M/pins/bafkqablimvwgy3y.json"
	moment # The copy gets the plain name only if it is newer than the pin, by whole seconds.
	wait_for 30 typed 'alice$ echo 1 photos > status/copies'
	typed 'alice$ cp ~/pinfs/state/export ~/pins.json' 'alice$ rsync -a ~/pinfs/files/ ~/files-backup/'
	peer_stop 1
	rm -r "$C"
	one_peer
	wait_for 30 is_ready 1
	typed <<'EOF'
alice$ echo '{"import":{"allocations":[]}}' | cat - ~/pins.json > ~/pinfs/state/import
alice$ cat ~/pinfs/status/missing          # prints nothing after a few seconds
EOF
	diff <(cids <"$H/pins.json" | sort) <(cids <"$M/state/export" | sort)
	diff -r "$H/files-backup/" "$M/files/"
	for keep in copy pin; do
		typed <<'EOF'
alice$ rm -r ~/pinfs/state
alice$ cat ~/pinfs/health/ready            # after a few seconds
1
alice$ rsync -a ~/files-backup/hello ~/pinfs/files/
alice$ sync ~/pinfs/files/
alice$ echo '{"import":{"method":"merge","allocations":[]}}' > ~/rest.json
alice$ grep -v -e '"pinfs.writer":' -e '"replaced":' ~/pins.json >> ~/rest.json
alice$ cp ~/rest.json ~/pinfs/state/import
alice$ ls files/                           # after a few seconds
hello
hello~imvwgy3y
...
EOF
		ours_has 1 "$cid"
		[ ! -e "$M/files/photos" ]
		if [ "$keep" = copy ]; then
			typed 'alice$ rm -r files/hello~imvwgy3y' 'alice$ sync files/'
			wait_for 30 fails grep -x '1/1 bafkqablimvwgy3y hello' "$M/status/copies"
		else
			wait_for 30 grep -x '1/1 bafkqablimvwgy3y hello' "$M/status/copies"
			typed 'alice$ rm -r files/hello' 'alice$ sync files/' 'alice$ mv files/hello~imvwgy3y files/hello' 'alice$ sync files/'
		fi
		[ "$(<"$M/files/hello")" = hello ]
	done
}

@test "README: Pins as files, A complete backup; backup.md; restore.md; http.md: the daily backups" {
	local saved
	# It is noon on this machine, so no other daily backup is due.
	export TZ=NOON$(($(date -u +%-H) - 12))
	placeholder["./run"]=pinfs
	kubo_at 1
	one_peer
	make_disks
	typed <<'EOF'
alice$ CID=bafkqablimvwgy3y                # the CID of the text "hello"
alice$ echo '{"name":"hello"}' > pins/$CID.json      # pin it
alice$ cp state/export ~/pins.json         # back up the pin list
alice$ rm pins/$CID.json                   # unpin it
alice$ rm -r state                         # reset this machine
alice$ cat health/ready                    # after a few seconds
1
alice$ cp ~/pins.json state/import         # restore it on all machines
alice$ grep '"state"' state/import.result  # some versions of cp hide a failure
    "state": "done",
alice$ mkdir /mnt/usb/pinfs
alice$ echo /mnt/usb/pinfs > archive/daily
alice$ ls /mnt/usb/pinfs/*.car             # after a few seconds
/mnt/usb/pinfs/20...Z.car
alice$ ./run -o archive=/mnt/usb/pinfs ~/old
alice$ cat ~/old/*/files/hello             # in another terminal
hello
alice$ fusermount3 -u ~/old
EOF
	wait_for 30 daily_has_ended
	typed 'alice$ cat ~/pinfs/archive/daily' '.../mnt/usb/pinfs...' 'alice$ echo off > ~/pinfs/archive/daily'
	fails grep -F "$A" "$M/archive/daily"

	stage "backup.md: Back up every day, Save by hand"
	rm -r "$A" "$M/pins/bafkqablimvwgy3y.json"
	store docs/tax.txt draft
	typed <<'EOF'
alice$ mkdir /mnt/usb/pinfs
alice$ echo /mnt/usb/pinfs > ~/pinfs/archive/daily
alice$ ls /mnt/usb/pinfs/*.car                 # after a few seconds, or hours for many files
/mnt/usb/pinfs/20...Z.car
EOF
	wait_for 30 daily_has_ended
	date_snapshot 23
	store docs/tax.txt final
	store photos/hello.txt hello
	typed <<'EOF'
alice$ echo /mnt/usb/pinfs > ~/pinfs/archive/save
alice$ grep -E '"(state|snapshot)"' ~/pinfs/archive/result
    "state": "done",
    "snapshot": "/mnt/usb/pinfs/20...Z.car",
EOF
	date_snapshot 24

	stage "http.md: Upload and download files"
	wait_for 30 typed "\$ curl 'http://127.0.0.1:9094/web/archive?n=0&path='" '...2026-12-24T03-00-00Z...'
	typed <<'EOF'
$ cd
$ curl -fo tax.txt 'http://127.0.0.1:9094/web/archive?n=0&path=2026-12-24T03-00-00Z/files/docs/tax.txt'
$ echo off > ~/pinfs/archive/daily
EOF
	[ "$(<"$H/tax.txt")" = final ]

	stage "restore.md: One file; pinfs(1): LOOKING INTO A BACKUP"
	rm -r "$H/tax.txt" "$M"/files/{docs,photos}
	sync "$M/files/"
	rm -r "$M"/files/{docs,photos}~versions
	typed <<'EOF'
alice$ pinfs -o archive=/mnt/usb/pinfs ~/old
alice$ ls ~/old/*/files/docs/tax.txt
.../old/2026-12-23T03-00-00Z/files/docs/tax.txt
.../old/2026-12-24T03-00-00Z/files/docs/tax.txt
alice$ cp -a ~/old/2026-12-24T03-00-00Z/files/docs/tax.txt ~/
alice$ fusermount3 -u ~/old
EOF
	[ "$(<"$H/tax.txt")" = final ]

	stage "A folder or a pin"
	typed <<'EOF'
alice$ echo /mnt/usb/pinfs/2026-12-24T03-00-00Z.car/photos > ~/pinfs/archive/restore
alice$ cat ~/pinfs/health/problems             # prints nothing after a few seconds
EOF
	[ "$(<"$M/files/photos/hello.txt")" = hello ]
	[ ! -e "$M/files/docs" ]

	stage "Ransomware that is noticed late"
	store photos/hello.txt "YOUR FILES ARE ENCRYPTED"
	rm -r "$M/files/photos~versions"
	archive_do save "$A"
	date_snapshot 25
	typed <<'EOF'
alice$ pinfs -o archive=/mnt/usb/pinfs ~/old
alice$ grep '' ~/old/*/files/photos/hello.txt
.../old/2026-12-24T03-00-00Z/files/photos/hello.txt:hello
.../old/2026-12-25T03-00-00Z/files/photos/hello.txt:YOUR FILES ARE ENCRYPTED
alice$ rsync -a --ignore-times --delete ~/old/2026-12-24T03-00-00Z/files/photos ~/pinfs/files/
alice$ fusermount3 -u ~/old
EOF
	[ "$(<"$M/files/photos/hello.txt")" = hello ]

	stage "Open an archive without pinfs"
	archive_do save "$A"
	date_snapshot 26
	rm "$A"/2026-12-2[345]T03-00-00Z.car
	saved=$(cids <"$M/state/export")
	machine_stop
	rm -r "$C" "$H/.ipfs"
	(kubo_init_at "$H/.ipfs" 5001)
	cp -a "$H/.ipfs" "$T/empty-kubo"
	typed 'alice$ ipfs dag import /mnt/usb/pinfs/packs/*.car /mnt/usb/pinfs/2026-12-26T03-00-00Z.car' \
		'Pinned root...bafy...success'
	typed "alice\$ ROOT=$(cut -f 2 <<<"$output")"
	typed <<'EOF'
alice$ ipfs cat $ROOT/pins.json | grep '"name":"photos"' | grep -v '"replaced"'
{..."name":"photos"..."cid":"bafy...}
EOF
	typed "alice\$ CID=$(cids <<<"$output")" 'alice$ ipfs get --progress=false -o photos $CID' 'Saving file(s) to photos'
	[ "$(<"$H/photos/hello.txt")" = hello ]

	stage "Everything"
	rm -r "$H/.ipfs"
	mv "$T/empty-kubo" "$H/.ipfs"
	kubo_at 1
	one_peer
	typed <<'EOF'
alice$ echo /mnt/usb/pinfs > ~/pinfs/archive/restore
alice$ ls ~/pinfs/files/
photos
alice$ cat ~/pinfs/status/missing              # prints nothing after a few seconds
alice$ cat ~/pinfs/health/problems             # prints nothing after a few seconds
EOF
	pins_are_those "$saved"
	diff -r "$H/photos" "$M/files/photos"

	stage "Ransomware that is noticed late: all folders at once"
	store photos/hello.txt "YOUR FILES ARE ENCRYPTED"
	typed '$ echo /mnt/usb/pinfs/2026-12-26T03-00-00Z.car > archive/restore' '$ cp archive/dump state/import'
	wait_for 30 diff -r "$H/photos" "$M/files/photos"

	stage "backup.md: a container without a mount"
	peer_stop 1
	CLUSTER_FUSE_DAILYARCHIVES=$A peer_start 1
	wait_for 60 daily_has_ended
	[ "$(archive_snapshots "$A" | wc -l)" = 2 ]
}

@test "space.md; kubo.md: Keep other users out of Kubo; repair.md; SECURITY.md: Give Kubo a password" {
	skip_without_kubo
	ln -s "$project/packages/pinfs-kubo" "$H/bin"
	placeholder["./run --limit"]="pinfs-kubo limit"
	make_disks
	typed 'alice$ mkdir /mnt/usb/ipfs && ln -sT /mnt/usb/ipfs ~/.ipfs'
	peer_init 1
	run_start
	[ -e "$T/disks/usb/ipfs/config" ]

	stage "Free the space of a folder"
	store photos/hello.txt hello
	mkdir "$M/files/films"
	head -c 5MB /dev/urandom >"$M/files/films/holiday.mp4"
	sync "$M/files/"
	wait_for 30 has_copies 1/1 films
	rm -r "$M/files/films"
	sync "$M/files/"
	typed <<'EOF'
alice$ cd ~/pinfs
alice$ df -h ~/pinfs
alice$ grep full status/summary
alice$ echo count > ipfs/space
alice$ head -n 4 ipfs/space
...# Counted at ..., in bytes. Again: echo count > ipfs/space
...# To give up what a folder has under EARLIER: echo NAME > ipfs/free
...#     PRESENT       EARLIER          SIZE KIND   NAME
            0       5001...             0 folder films
alice$ cat ipfs/space.all
...photos...
alice$ echo films > ipfs/free
alice$ grep -o 'freed_bytes":[0-9]*' ipfs/gc.result
freed_bytes":50...
EOF
	[ ! -e "$M/files/films~versions" ]

	stage "pinfs-files(7): Freeing the space of one name"
	store films/holiday.mp4 "the end of the film"
	wait_for 30 has_copies 1/1 films
	typed '$ rm -r files/films; echo films > ipfs/free'
	fails grep -rF "the end of the film" "$H/.ipfs/blocks"

	stage "The limit"
	typed 'alice$ ./run --limit 500GB' 'The limit of .../.ipfs is 500GB within half a minute'
	[ "$(jq -r .Datastore.StorageMax "$H/.ipfs/config")" = 500GB ]
	typed 'alice$ ./run --limit auto' 'The limit of .../.ipfs follows its disk within half a minute' 'alice$ cd'

	stage "Another disk; kubo.md: Open the port again"
	run_stop
	typed <<'EOF'
alice$ new=/mnt/nas/ipfs
alice$ cp -af ~/.ipfs/. $new && sync -f $new && mv -T ~/.ipfs ~/.ipfs.old && ln -s $new ~/.ipfs
$ pinfs --init --no-owner-only
EOF
	run_start
	[ "$(<"$H/.ipfs/api")" = /ip4/127.0.0.1/tcp/5001 ]
	wait_for 30 has_copies 1/1 photos
	typed <<'EOF'
alice$ echo fast > ~/pinfs/ipfs/scrub
alice$ grep -E 'running|damaged|unchecked' ~/pinfs/ipfs/scrub      # after a few seconds, or hours
    "running": false,
    "damaged": 0,
    "unchecked": 0,
alice$ grep running ~/pinfs/ipfs/scrub         # after a few seconds, or hours
    "running": false,
alice$ rm -r "$(realpath ~/.ipfs.old)" && rm -f ~/.ipfs.old
EOF
	[ ! -e "$T/disks/usb/ipfs" ]

	stage "repair.md: The configuration folder is lost; kubo.md: Keep other users out of Kubo; http.md: Without a password"
	run_stop
	rm -r "$C"
	peer_init 1 crdt 'del(.fuse.owner_only, .fuse.http_rights)' # as an early release has left it
	typed '$ pinfs --init --http-rights mount'
	jq -e '.fuse.http_rights == "mount"' "$C/service.json"
	typed '$ pinfs --init --owner-only'
	jq -e .fuse.owner_only "$C/service.json"
	run_start
	[ "${#H}" -gt 83 ] || [ -S "$H/.ipfs/api.sock" ] # The path of a socket has a limit.
	typed <<'EOF'
alice$ LIST=$(ls -t ~/.ipfs/pinfs-pins-*.json | head -n 1)
alice$ echo '{"import":{"method":"merge","allocations":[]}}' | cat - "$LIST" > ~/pinfs/state/import
alice$ cat ~/pinfs/status/missing              # prints nothing after a few seconds
EOF
	[ "$(<"$M/files/photos/hello.txt")" = hello ]

	stage "SECURITY.md"
	run_stop
	typed "\$ $(
		paste -sd ';' <<'EOF'
export PASSWORD=bearer:$(cat /proc/sys/kernel/random/uuid)
set_json() { j=$(jq "$2" "$1") && printf '%s\n' "$j" > "$1"; }
set_json ~/.ipfs/config '.API.Authorizations.pinfs.AuthSecret = env.PASSWORD'
set_json ~/.ipfs/config '.API.Authorizations.pinfs.AllowedPaths = ["/api/v0"]'
set_json ~/.ipfs-cluster/service.json '.ipfs_connector.ipfshttp.auth_secret = env.PASSWORD'
EOF
	)"
	run_start
	store photos/later.txt later
	wait_for 30 has_copies 1/1 photos
	fails at 1 ipfs pin ls
	run_stop
}

@test "http.md: Use ipfs-cluster-ctl, IPFS proxy, Secure it; web-page.md: From a phone" {
	skip_without_go
	kubo_at 1
	peer_init 1
	peer_start 1
	wait_for 20 rest 1 id
	wait_for 30 is_ready 1
	placeholder["CID"]=$(kubo_add 1 one)
	mkdir "$H/photos"
	echo hello >"$H/photos/hello.txt"
	echo report >"$H/report.pdf"
	typed '$ ipfs-cluster-ctl pin add --name photos CID'
	wait_for 30 typed '$ ipfs-cluster-ctl status CID' 'CID | photos:...PINNED...'
	rm "$M/pins/$(cid_of one).json"
	typed <<'EOF'
$ ipfs-cluster-ctl add -r --name photos ~/photos
$ ipfs --api /ip4/127.0.0.1/tcp/9095 add report.pdf
...added Qm... report.pdf...
$ ipfs --api /ip4/127.0.0.1/tcp/9095 pin ls
Qm... recursive
Qm... recursive
EOF
	pins_are 2
	diff -r "$H/photos" "$M/files/photos"

	stage "From a phone, Secure it"
	peer_stop 1
	typed <<'EOF'
$ ADDRESS=192.168.1.20
$ cd ~/.ipfs-cluster
$ openssl req -x509 -newkey rsa:2048 -nodes -days 800 -subj /CN=pinfs -addext "subjectAltName=IP:$ADDRESS,IP:127.0.0.1" -addext extendedKeyUsage=serverAuth -addext basicConstraints=CA:FALSE -keyout server.key -out server.pem
$ openssl x509 -in server.pem -noout -fingerprint -sha256
EOF
	config_set "$C" '.api.restapi += {
"http_listen_multiaddress": "/ip4/0.0.0.0/tcp/9094",
"basic_auth_credentials": { "alice": "a long password" },
"ssl_cert_file": "server.pem",
"ssl_key_file": "server.key",
} | .api.restapi.basic_auth_credentials += { "ann": "a long password" }'
	peer_start 1
	placeholder["-u ann"]="-u 'ann:a long password'"
	typed '$ export SSL_CERT_FILE=~/.ipfs-cluster/server.pem'
	wait_for 20 typed '$ curl --cacert $SSL_CERT_FILE -u ann https://127.0.0.1:9094/id' '...{"id":"12D3KooWAlice"...'
	typed "\$ CLUSTER_CREDENTIALS='ann:a long password' ipfs-cluster-ctl --https id" '12D3KooWAlice | host1...'
	curl -sf -m 20 --cacert "$C/server.pem" -u 'alice:a long password' -H 'Accept: text/html' https://127.0.0.1:9094/ |
		grep -i '<title>'
}

# invited N NAME: machine N joins with alice's invitation, under that name.
invited() {
	local log=$BATS_FILE_TMPDIR/peer$1.log
	wait_for 20 typed 'alice$ tail -n 1 ~/pinfs/peers/invite' '... --join pinfs1...'
	rm -f "$log"
	CLUSTER_PEERNAME=$2 seeded peer_start "$1" --join "${output##*--join }"
	wait_for 40 grep '^Reached alice-pc at ' "$log"
}

# bats test_tags=root
@test "machines.md: A stolen laptop, Remove a machine; space.md on a second machine; replacing.md: Change the secret" {
	local secret
	timers copies_check=1s copies_grace=1s
	placeholder["./run"]=pinfs
	machines 1 2 3
	kubo_at 1 2
	peer_init 1 crdt '.cluster.peername = "alice-pc"'
	peer_start 1
	store music/song tune
	store trip/plan.txt "Leave on Monday"
	invited 2 bob-pc
	wait_for 30 has_copies 2/2 music 2

	stage "space.md: Choose the folders of a machine, Free the rest"
	typed <<'EOF'
bob$ cd ~/pinfs
bob$ echo no music > status/keep
bob$ cat status/files                   # prints nothing after a few seconds
bob$ echo 1 > ipfs/gc
bob$ grep -o 'freed_bytes":[0-9]*' ipfs/gc.result      # after a few seconds, or hours
freed_bytes":...
bob$ echo yes trip > status/keep
bob$ cat status/files                   # prints nothing after a few seconds
bob$ cat status/keep
no music
yes trip
bob$ cd
EOF
	fails grep -rx tune "$(home 2)/.ipfs/blocks"
	typed 'bob$ echo auto music > ~/pinfs/status/keep' 'bob$ echo auto trip > ~/pinfs/status/keep'

	stage "A stolen laptop"
	invited 3 carol-pc
	wait_for 30 grep -r --include=peer_names ' carol-pc$' "$C" # Alice has stored that name for her next start.
	peer_stop 3
	secret=$(jq -r .cluster.secret "$C/service.json")
	typed 'alice$ fusermount3 -uz ~/pinfs' 'bob$ fusermount3 -uz ~/pinfs'
	wait_for 12 stopped
	typed <<'EOF'
alice$ ./run --init --new-secret
configuration written to ...
the previous version is kept as ...
peer ID 12D3KooW... (present identity)
The secret is new, and earlier invitations do not work here any more. Start this peer.
Each machine that is to stay must then join again, with the line in peers/invite.
This peer has known these members:
  12D3KooW...
  ...
EOF
	fails grep "$secret" "$C/service.json"
	peer_start 1
	invited 2 bob-pc
	typed <<'EOF'
alice$ echo carol-pc > ~/pinfs/peers/remove
alice$ cat ~/pinfs/peers/list                  # after a few seconds
NAME      STATE  ...
alice-pc  up     ...
bob-pc    up     ...
EOF
	fails grep carol-pc <<<"$output"

	stage "replacing.md: Change the secret without invitations"
	typed 'alice$ fusermount3 -u ~/pinfs' 'bob$ fusermount3 -u ~/pinfs'
	wait_for 12 stopped
	typed <<'EOF'
alice$ pinfs --init --new-secret
alice$ pinfs ~/pinfs
alice$ grep '"secret"' ~/.ipfs-cluster/service.json
EOF
	grep -oE '[0-9a-f]{64}' <<<"$output" >"$(home 2)/secret"
	typed 'bob$ pinfs --init --custom-secret < ~/secret' 'bob$ pinfs ~/pinfs'
	store letters/first dear
	wait_for 60 has_copies 2/2 letters 2

	stage "Remove a machine, for which bob's stands"
	placeholder["carol$"]=bob$ placeholder["carol-pc"]=bob-pc
	mkdir "$(mnt 2)/files/notes"
	echo milk >"$(mnt 2)/files/notes/list.txt"
	typed <<'EOF'
carol$ sync ~/pinfs/files/
carol$ echo carol-pc > ~/pinfs/peers/remove
carol$ until grep -q 'handed_over.*true' ~/pinfs/status/summary; do sleep 1; done
carol$ fusermount3 -u ~/pinfs
alice$ cat ~/pinfs/status/missing              # prints nothing after a few seconds
EOF
	[ "$(<"$M/files/notes/list.txt")" = milk ]
}
