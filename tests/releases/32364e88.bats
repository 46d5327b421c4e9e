#!/usr/bin/env bats
# The examples in the README and the manual of release 32364e88 (0.3.0) work with this build, as they were printed.
# Examples that an earlier release had printed already are in the other files; 87ba3579.bats also says what is replaced,
# and what is not typed. Neither systemd nor Prometheus runs here: the commands of pinfs-backup.service are typed, and
# the metric of the rule in monitoring.md is read from the mount.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # variables of the libraries, and of one test
# shellcheck disable=SC2016,SC2079 # commands and placeholders are text
load ../bats/lib/common
load ../bats/lib/archive
load ../interop/lib/hosts
load ../interop/lib/raft
load lib/released

release=32364e88
kept_variables='ARCHIVE|CID|MOUNT|ROOT|SNAPSHOT'

# make_disks: creates the folders that stand for /mnt/usb and /mnt/nas. $A is the archive of the examples.
make_disks() {
	mkdir -p "$T"/disks/{usb,nas}
	placeholder["/mnt/"]=$T/disks/
	A=$T/disks/usb/pinfs
}

# store FOLDER TEXT: stores a version of alice's folder in which hello.txt has that text.
store() {
	mkdir -p "$M/files/$1"
	echo "$2" >"$M/files/$1/hello.txt"
	sync "$M/files/$1"
}

# blocks_with N TEXT: prints the files of the blocks on machine N that contain the text. Fails if there is none.
blocks_with() {
	grep -rlF "$2" "$(home "$1")/.ipfs/blocks"
}

# lose TEXT PATH: deletes alice's blocks with that text, and waits until a scrub has reported the path.
lose() {
	blocks_with 1 "$1" | xargs rm
	echo fast >"$M/ipfs/scrub"
	wait_for 30 grep " $2\$" "$M/status/damaged"
}

# reports KIND: whether alice's peer reports that problem.
reports() {
	grep -F "\"$1\"" "$M/health/problems.json"
}

# kubo_end: stops alice's Kubo. Her peer must not run.
kubo_end() {
	local pid
	for pid in $(started 1); do
		stop_pid "$pid"
	done
}

# nightly_script: prints the script of "A nightly backup" in recovery.md.
nightly_script() {
	cat <<'EOF'
#!/bin/bash
# Usage: pinfs-backup ARCHIVE MOUNT
set -euo pipefail
shopt -s extglob
archive=$1 mount=$2 days=30 months=12

fail() { echo "pinfs-backup: $1" >&2; exit 1; }
run() { echo "$archive" > "$mount/archive/$1" || fail "$(head -n 1 "$mount/why")"; }

test -d "$archive/packs" || fail "$archive has no packs/; is its disk mounted?"
test -e "$mount/health/ready" || fail "pinfs does not run at $mount"
run save

cd "$archive"
snapshots=(????-??-??T??-??-??Z?(.incomplete).car)
first_day=$(printf '%.10s\n' "${snapshots[@]}" | uniq | tail -n "$days" | sed -n 1p)
first_month=$(printf '%.7s\n' "${snapshots[@]}" | uniq | tail -n "$months" | sed -n 1p)
kept_month=
for name in "${snapshots[@]}"; do
    day=${name:0:10} month=${name:0:7}
    [[ $day < $first_day ]] || break
    if [[ $month < $first_month || $month == "$kept_month" ]]; then
        rm -v "$name"
    elif [[ $name != *.incomplete.car ]]; then
        kept_month=$month
    fi
done
run prune
EOF
}

@test "README: Pins as files, A complete backup; recovery.md: Backup, Restore from an archive; monitoring.md" {
	local began saved
	kubo_at 1
	one_peer
	make_disks
	typed <<'EOF'
alice$ CID=bafkqablimvwgy3y                # the CID of the text "hello"
alice$ echo '{"name":"hello"}' > pins/$CID.json      # pin it
alice$ cp state/export ~/pins.json         # back up the list of all pins
alice$ rm pins/$CID.json                   # unpin it
alice$ rm -r state                         # reset this machine
alice$ cat health/ready                    # after a few seconds
1
alice$ cp ~/pins.json state/import         # restore the list on all machines
alice$ ls pins/
bafkqablimvwgy3y.json
alice$ cat files/hello                     # the content of the pin with that name
hello
alice$ mkdir /mnt/usb/pinfs
alice$ echo /mnt/usb/pinfs > archive/save      # fails if anything is missing
EOF
	rm "$M/pins/bafkqablimvwgy3y.json"
	typed 'alice$ echo /mnt/usb/pinfs > archive/restore   # on a new or the same cluster'
	[ "$(<"$M/files/hello")" = hello ]

	stage "Backup, Check an archive, Remove old snapshots"
	saved=$(archive_value snapshot)
	echo '{"name":""}' >"$M/pins/bafkqablimvwgy3y.json"
	store photos hello
	typed <<'EOF'
alice$ echo /mnt/usb/pinfs > ~/pinfs/archive/save
alice$ jq -c '{state, snapshot}' ~/pinfs/archive/result
{"state":"done","snapshot":"/mnt/usb/pinfs/20...Z.car"}
alice$ echo /mnt/usb/pinfs > ~/pinfs/archive/check
EOF
	rm "$saved"
	typed 'alice$ echo /mnt/usb/pinfs > ~/pinfs/archive/prune'
	[ "$(archive_value bytes_freed)" -gt 0 ]

	stage "Restore one folder or pin"
	rm "$M"/pins/*.json
	typed <<'EOF'
alice$ SNAPSHOT=$(ls /mnt/usb/pinfs/*Z.car | tail -n 1)
alice$ echo "$SNAPSHOT/photos" > ~/pinfs/archive/restore
EOF
	[ "$(<"$M/files/photos/hello.txt")" = hello ]
	fails ours_has 1 bafkqablimvwgy3y
	typed <<'EOF'
alice$ echo "$SNAPSHOT" > ~/pinfs/archive/check
alice$ jq -r 'select(.name == "").cid' ~/pinfs/archive/dump
bafkqablimvwgy3y
alice$ echo "$SNAPSHOT/bafkqablimvwgy3y" > ~/pinfs/archive/restore
EOF
	ours_has 1 bafkqablimvwgy3y

	stage "Ransomware that is noticed late"
	store photos "YOUR FILES ARE ENCRYPTED"
	rm -r "$M/files/photos~versions"
	typed <<'EOF'
alice$ echo "$SNAPSHOT" > ~/pinfs/archive/restore
alice$ jq -r '.earlier[].command' ~/pinfs/archive/result > ~/set-back
alice$ grep -h '' ~/pinfs/files/photos~versions/*/hello.txt
hello
EOF
	grep ENCRYPTED "$M/files/photos/hello.txt"
	typed <<'EOF'
alice$ bash ~/set-back
alice$ sync ~/pinfs/files/
alice$ cat ~/pinfs/files/photos/hello.txt
hello
EOF

	stage "A nightly backup; monitoring.md: Missed backups"
	mkdir -p "$H/.local/bin"
	nightly_script >"$H/.local/bin/pinfs-backup"
	saved=$(archive_snapshots "$A") began=$EPOCHSECONDS
	tee "$A"/2020-01-{01..31}T03-00-00Z.car <"$saved" >/dev/null
	rm "$saved"
	typed <<'EOF'
alice$ chmod +x ~/.local/bin/pinfs-backup
alice$ ARCHIVE=/mnt/usb/pinfs MOUNT=~/pinfs
alice$ timeout 300 sh -c 'until grep -qsx 1 "$MOUNT/health/ready"; do sleep 1; done'
alice$ ~/.local/bin/pinfs-backup ${ARCHIVE} ${MOUNT}
removed '2020-01-02T03-00-00Z.car'
EOF
	[ "$(archive_value command)" = prune ]
	[ "$(awk '$1 == "pinfs_save_last_complete_seconds" { print $2 }' "$M/health/pinfs.prom")" -ge "$began" ]
	rm "$A"/2020-*.car

	stage "Carry an archive further"
	typed <<'EOF'
alice$ rsync -rt /mnt/usb/pinfs/ /mnt/nas/pinfs/
alice$ echo /mnt/nas/pinfs > ~/pinfs/archive/check
EOF
	truncate -s -1 "$(archive_largest_pack "$T/disks/nas/pinfs")"
	typed 'alice$ echo /mnt/nas/pinfs > ~/pinfs/archive/check' '...Input/output error' '[1]' 'alice$ cd'

	stage "Open an archive without pinfs"
	saved=$(cids <"$M/state/export")
	peer_stop 1
	kubo_end
	rm -r "$C" "$H/.ipfs"
	(kubo_init_at "$H/.ipfs" 5001)
	cp -a "$H/.ipfs" "$T/empty-kubo"
	typed <<'EOF'
alice$ cd /mnt/usb/pinfs/packs
alice$ sha256sum *.car | awk '$1 ".car" != $2'       # prints nothing
alice$ SNAPSHOT=$(ls ../*Z.car | tail -n 1)
alice$ ROOT=$(ipfs dag import *.car "$SNAPSHOT" | awk '/success/ { print $3 }')
alice$ cd
alice$ ipfs cat "$ROOT/pins.json" > pins.json
alice$ CID=$(jq -r 'select(.name == "photos" and .metadata.replaced == null).cid' pins.json)
alice$ ipfs get --progress=false -o photos "$CID"
Saving file(s) to photos
EOF
	[ "$(<"$H/photos/hello.txt")" = hello ]

	stage "Restore to a new cluster"
	rm -r "$H/.ipfs"
	mv "$T/empty-kubo" "$H/.ipfs"
	kubo_at 1
	one_peer
	typed <<'EOF'
alice$ echo /mnt/usb/pinfs > ~/pinfs/archive/restore
alice$ cat ~/pinfs/status/missing              # prints nothing after a few seconds
EOF
	pins_are_those "$saved"
	diff -r "$H/photos" "$M/files/photos"
	grep -r ENCRYPTED "$M/files/photos~versions"
}

@test "problems.md; recovery.md: A wrong date, Kubo has lost its pins, Missing files, and healing from an archive" {
	local good=$H/files-backup/photos
	timers heal=1s disk_check=1s
	kubo_at 1
	touch "$H/.ipfs/created-by-pinfs" # as ./run does
	one_peer
	make_disks
	store thesis chapter
	wait_for 30 grep '^1/1 .* thesis$' "$M/status/copies"
	moment # The history has whole seconds.
	rm "$M"/pins/*.json
	wait_for 30 reports folders_vanished
	typed <<'EOF'
$ jq -r '.[] | select(.severity == "alarm") | .kind' ~/pinfs/health/problems.json
folders_vanished
$ echo folders_vanished > ~/pinfs/health/dismiss
EOF
	fails reports folders_vanished

	stage "A wrong date: only the history has the folder"
	typed '$ ls -d ~/pinfs/files/~versions/*/thesis' '.../pinfs/files/~versions/20...Z/thesis'
	export TIME
	TIME=$(basename "${output%/thesis}")
	typed '$ mv ~/pinfs/files/~versions/$TIME/thesis ~/pinfs/files/'
	[ "$(<"$M/files/thesis/hello.txt")" = chapter ]

	stage "Kubo has lost its pins"
	mkdir -p "$good/2024" "$A"
	echo "at the lake" >"$good/2024/lake.txt"
	{ head -c 1M <(seq 200000) && echo "the end of the film"; } >"$good/film.mp4"
	cp -a "$good" "$M/files/"
	archive_do save "$A"
	wait_for 30 grep '^1/1 .* photos$' "$M/status/copies"
	peer_stop 1
	kubo_end
	rm -r "$H/.ipfs/datastore"
	kubo_at 1
	peer_start 1
	wait_for 30 reports kubo_lost_pins
	wait_for 30 grep 'pins, which it now has again' "$BATS_FILE_TMPDIR/peer1.log"
	typed '$ echo kubo_lost_pins > ~/pinfs/health/dismiss'
	fails reports kubo_lost_pins

	stage "Your backups stay intact"
	lose "the end of the film" film.mp4
	refused "Input/output error" head -c 1 "$M/files/photos/film.mp4"
	typed <<'EOF'
$ cd
$ dd bs=64k conv=noerror,sync of=rescued.mp4 <> ~/pinfs/files/photos/film.mp4
...Input/output error...
EOF
	cmp -n 1M "$good/film.mp4" "$H/rescued.mp4"

	stage "Folders that have lost all copies, Damaged content"
	wait_for 30 grep '^0/1 .* photos$' "$M/status/copies"
	typed <<'EOF'
alice$ echo /mnt/usb/pinfs > ~/pinfs/archive/heal
alice$ cat ~/pinfs/status/missing              # prints nothing after a few seconds
alice$ cat ~/pinfs/status/damaged              # prints nothing after a few seconds
EOF
	cmp "$good/film.mp4" "$M/files/photos/film.mp4"

	stage "Bring them back, or remove them"
	lose lake.txt 2024
	typed <<'EOF'
$ rm -r ~/pinfs/files/photos/2024
$ cp -a ~/files-backup/photos/2024 ~/pinfs/files/photos/
$ sync ~/pinfs/files/
EOF
	blocks_with 1 lake.txt
	wait_for 30 grep '^1/1 .* photos$' "$M/status/copies"
	wait_for 30 diff -r "$good" "$M/files/photos"
}

# bats test_tags=root
@test "README: A shared folder; files.md: Choose the folders of a machine, Disk space; the README of the mount" {
	local invitation
	timers copies_check=1s copies_grace=1s
	machines 1 2
	kubo_at 1 2
	one_peer
	store trip "Leave on Monday"
	store site "Welcome to the site"
	wait_for 20 typed 'alice$ cat peers/invite' '...Run this on the other machine. ... --join pinfs1...'
	invitation=${output##*--join }
	CLUSTER_PEERNAME=bob-pc seeded peer_start 2 --join "$invitation"
	wait_for 40 grep -x 'Joined: 2 machines, 2 folders\.' "$BATS_FILE_TMPDIR/peer2.log"
	typed <<'EOF'
bob$ cd ~/pinfs
bob$ echo no films > status/keep
bob$ echo yes trip > status/keep
bob$ cat status/keep
yes trip
...# files/ lacks these names. To forget one, write: auto NAME
no films
bob$ cat status/files                   # prints nothing after a few seconds
EOF
	blocks_with 2 "Leave on Monday"

	stage "a machine gives up a folder, and gets the space back"
	wait_for 30 grep '^2/2 .* site$' "$M/status/copies"
	typed <<'EOF'
bob$ echo no site > status/keep
bob$ cat status/files                   # prints nothing after a few seconds
bob$ echo 1 > ipfs/gc
bob$ while grep -q '"running"' ipfs/gc.result; do sleep 1; done
EOF
	fails blocks_with 2 "Welcome to the site"
	[ "$(<"$(mnt 2)/files/site/hello.txt")" = "Welcome to the site" ]

	stage "with --on-demand, it keeps only the folders with yes"
	store music "a song"
	wait_for 30 grep '^2/2 .* music$' "$M/status/copies"
	peer_stop 2
	peer_start 2 --on-demand
	wait_for 30 status_is "$(awk '/ music$/ { print $2 }' "$M/status/copies")" remote "$(mnt 2)"
	wait_for 30 grep '^2/2 .* trip$' "$(mnt 2)/status/copies"
}
