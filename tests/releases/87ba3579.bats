#!/usr/bin/env bats
# The examples in the README and the manual of release 87ba3579 work with this build, as they were printed.
# Examples that an earlier release had printed already are in the other files; 5374e95.bats also says what is replaced.
# Besides, `pinfs` is typed in place of ./run, and ls prints one name per line. The pages share one cluster, in which
# bob's machine can stand for that of carol.
#
# Not typed:
# - ./run without an option of pinfs, pinfs-kubo, meson, package managers, systemctl, and the removal of an
#   installation: tests/package runs them.
# - The commands of Kubo in installing.md, and the wait for a Go peer in replacing.md, which ends when pins have moved.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # variables of the libraries, and of one test
# shellcheck disable=SC2016,SC2079 # commands and placeholders are text
load ../bats/lib/common
load ../interop/lib/hosts
load ../interop/lib/raft
load lib/released

release=87ba3579

# invited N NAME: machine N joins with the invitation in $output, under that name.
invited() {
	local log=$BATS_FILE_TMPDIR/peer$1.log
	rm -f "$log"
	CLUSTER_PEERNAME=$2 peer_start "$1" --join "${output##*--join }"
	wait_for 40 grep '^Joined: ' "$log"
}

# invite: prints alice's invitation.
invite() {
	typed 'alice$ cat ~/pinfs/peers/invite' '...Run this on the other machine. ... --join pinfs1...'
}

@test "README: files, pins and a reset; pinfs-tree(7): files/; http.md: Files" {
	kubo_at 1
	one_peer
	export CID=bafkqablimvwgy3y # The shells keep only variables with lower-case names.
	typed <<'EOF'
alice$ mkdir files/notes
alice$ echo milk > files/notes/list.txt
alice$ sync files/notes                              # store it now, not after 2 seconds
alice$ echo bread >> files/notes/list.txt
alice$ sync files/notes
alice$ cat files/notes~versions/*/list.txt           # read the earlier version
milk
alice$ cp -a files/. ~/files-backup                  # back up the files
alice$ CID=bafkqablimvwgy3y                          # the address of the text "hello"
alice$ echo '{"name":"hello"}' > pins/$CID.json      # pin it; without a name: touch pins/$CID.json
alice$ cp state/export ~/pins.json                   # back up the list of pins, not their content
alice$ rm pins/$CID.json                             # unpin it
alice$ rm -r state                                   # reset: this machine forgets all pins and folders
alice$ cp ~/pins.json state/import                   # restore the list
alice$ ls files/                                     # shows each pin that has a name
hello
notes
EOF
	diff -r "$H/files-backup/notes" "$M/files/notes"

	stage "pinfs(1) and pinfs-tree(7)"
	mkdir "$H/site"
	for text in first second; do
		echo "$text" >"$H/site/index.html"
		typed '$ cp -r ~/site ~/pinfs/files/' '$ sync ~/pinfs/files/site'
	done
	wait_for 30 typed '$ cat ~/pinfs/status/copies' '...1/1 bafy... site...'
	typed '$ until test ! -s status/files; do sleep 1; done' '$ ls files/site~versions/' '20...Z' \
		'$ rm -r files/site~versions'
	[ ! -e "$M/files/site~versions" ]
	typed '$ sleep 3; echo 1 > ipfs/gc'

	stage "http.md"
	echo report >"$H/report.pdf"
	mkdir "$M/files/papers"
	typed <<'EOF'
$ cd
$ curl -T report.pdf 'http://127.0.0.1:9094/web/files/content?path=papers/report.pdf'
$ curl -o papers.tar 'http://127.0.0.1:9094/web/files/content?path=papers'
$ tar -xOf papers.tar papers/report.pdf
report
EOF
}

@test "pinfs-tree(7): batch, peers/repin and the loop that edits pins; replacing.md: If pinfs cannot read the store" {
	one_peer
	export OLD1 OLD2
	OLD1=$(cid_of one) OLD2=$(cid_of two)
	touch "$M/pins/"{"$OLD1","$OLD2","$(cid_of three)"}.json
	typed <<'EOF'
$ printf -- '-%s\n' $OLD1 $OLD2 | cat > batch
$ echo 1 > peers/repin
$ for p in pins/*.json; do mv $p $p.bak && jq '.name = "new"' $p.bak > $p && rm $p.bak; done
$ cd
EOF
	pins_are_those "$(cid_of three)"
	[ -e "$M/by-name/new/$(cid_of three).json" ]

	peer_stop 1
	rm -r "$C"
	go_peer 1
	go_pin 1 "$OLD1"
	go_end 1
	typed '$ ipfs-cluster-service state export -f pins.json' '$ pinfs -o fresh ~/pinfs' '$ cp pins.json ~/pinfs/state/import'
	pins_are_those "$OLD1"
}

same_pinsets() {
	diff <(sort "$M/state/export") <(sort "$(mnt 2)/state/export")
}

# bats test_tags=root
@test "joining.md, files.md, recovery.md and operating.md, on two machines" {
	machines 1 2
	kubo_at 1 2
	peer_init 1 crdt '.cluster.peername = "alice-pc"'
	peer_start 1

	stage "joining.md: A second machine"
	wait_for 20 invite
	invited 2 bob-pc
	typed <<'EOF'
bob$ cat ~/pinfs/peers/list                    # after a few seconds
NAME      STATE  FREE ... DOWN-SINCE  UNREACHABLE  FROM  ID
bob-pc    up     ...B  ...-           -            -     12D3KooW...
alice-pc  up     ...B  ...-           -            -     12D3KooW...
alice$ mkdir -p ~/pinfs/files/photos
alice$ echo hello > ~/pinfs/files/photos/hello.txt
bob$ cat ~/pinfs/files/photos/hello.txt        # after a few seconds
hello
bob$ grep photos ~/pinfs/status/copies         # after a few seconds
2/2 bafy... photos
EOF

	stage "files.md: Store a folder, Keep it in two copies, Get back files and folders"
	typed <<'EOF'
alice$ cd ~/pinfs
alice$ mkdir files/trip
alice$ echo "Leave on Monday" > files/trip/plan.txt
alice$ echo "Seat 12" > files/trip/ticket.txt
alice$ sync files/trip
bob$ cd ~/pinfs
bob$ cat files/trip/plan.txt                   # after a few seconds
Leave on Monday
alice$ cat status/files                        # prints nothing after a few seconds
alice$ echo 2 trip > status/copies
alice$ grep trip status/copies                 # after a few seconds
2/2 bafy... trip
EOF
	export CID
	CID=$(awk '/ trip$/ { print $2 }' "$M/status/copies")
	typed <<'EOF'
alice$ jq -r '.peer_map[] | "\(.peername) \(.status)"' status/$CID.json | sort # after a few seconds
alice-pc pinned
bob-pc pinned
alice$ rm files/trip/ticket.txt
alice$ sync files/trip
alice$ ls -d files/trip~versions/*/ticket.txt
files/trip~versions/20...Z/ticket.txt
alice$ cp -a "$(ls -d files/trip~versions/*/ticket.txt | tail -n 1)" files/trip/
alice$ cat files/trip/ticket.txt
Seat 12
alice$ sync files/trip
alice$ echo "oops" > files/trip/ticket.txt
alice$ sync files/trip
alice$ grep '' files/trip~versions/*/ticket.txt
files/trip~versions/20...Z/ticket.txt:Seat 12
files/trip~versions/20...Z/ticket.txt:Seat 12
alice$ cp -a "$(grep -l Seat files/trip~versions/*/ticket.txt | tail -n 1)" files/trip/
alice$ cat files/trip/ticket.txt
Seat 12
alice$ sync files/trip
alice$ rm -r files/trip
alice$ sync files/
alice$ mv "$(ls -d files/trip~versions/* | tail -n 1)" files/trip
alice$ ls files/trip
plan.txt
ticket.txt
alice$ sync files/trip
EOF

	stage "files.md: Work offline, Resolve a conflict"
	wait_for 30 same_pinsets
	typed <<'EOF'
bob$ grep trip status/copies                   # after a few seconds
2/2 bafy... trip
bob$ ls files/trip                             # after a few seconds
plan.txt
ticket.txt
EOF
	host_unplug 2
	typed 'alice$ echo "Leave on Tuesday" > files/trip/plan.txt' 'alice$ sync files/trip'
	# Bob's file must get the later stamp. Each version can have put the stamps a second ahead of the clock.
	wait_for 30 is_later $((EPOCHSECONDS + $(find "$M/by-name/trip" -name '*.json' | wc -l)))
	typed <<'EOF'
bob$ echo "Leave on Friday" > files/trip/plan.txt
bob$ echo "Hotel Adler" > files/trip/hotel.txt
bob$ sync files/trip
bob$ cat status/files
trip: stored on this peer, but no other peer has it yet
EOF
	host_plug 2
	typed <<'EOF'
alice$ cat files/trip/hotel.txt                # after a few seconds
Hotel Adler
alice$ cat status/conflicts                    # after a few seconds
files/trip/plan.conflict-alice-pc-20...Z.txt
alice$ cat files/trip/plan.txt
Leave on Friday
alice$ cat files/trip/plan.conflict-*.txt
Leave on Tuesday
alice$ mv files/trip/plan.conflict-*.txt files/trip/plan.txt
alice$ sync files/trip
bob$ cat files/trip/plan.txt                   # after a few seconds
Leave on Tuesday
bob$ cat status/conflicts                      # prints nothing after a few seconds
EOF

	stage "files.md: Back up and restore the files"
	typed <<'EOF'
alice$ rsync -a ~/pinfs/files/ ~/files-backup/
alice$ rm -r files/trip
alice$ sync files/
alice$ rm -r files/trip~versions
alice$ rsync -a ~/files-backup/trip files/
alice$ sync files/trip
bob$ ls files/trip                             # after a few seconds
hotel.txt
plan.txt
ticket.txt
EOF

	stage "recovery.md: Backup, Restore files, Restore the pinset, Folders that have lost all copies"
	touch "$M/pins/bafkqablimvwgy3y.json"
	typed 'alice$ sync ~/pinfs/files/' 'alice$ cp ~/pinfs/state/export ~/pins.json' \
		'alice$ echo new > files/photos/new' 'alice$ sync files/photos'
	typed <<'EOF'
alice$ cp ~/pins.json ~/pinfs/state/check
alice$ jq -c '{folders_set_back, warning}' ~/pinfs/state/check.result
{"folders_set_back":["photos"],"warning":null}
alice$ cp ~/pins.json ~/pinfs/state/import
alice$ awk '/^0\//' ~/pinfs/status/copies      # prints nothing after a few seconds
alice$ echo newer > files/photos/new
alice$ rsync -a --delete ~/files-backup/photos/ ~/pinfs/files/photos/
alice$ ls files/photos
hello.txt
alice$ rm -r ~/pinfs/files/photos
alice$ rsync -a ~/files-backup/photos ~/pinfs/files/
alice$ sync ~/pinfs/files/
alice$ rm -r ~/pinfs/files/photos~versions
alice$ cat ~/pinfs/status/missing              # prints nothing after a few seconds
EOF

	stage "recovery.md: From the backup of the files"
	typed <<'EOF'
alice$ rsync -a ~/files-backup/ ~/pinfs/files/
alice$ sync ~/pinfs/files/
alice$ diff -r ~/files-backup/ ~/pinfs/files/  # prints nothing
alice$ jq -r 'select(.metadata["pinfs.writer"] and .metadata.replaced == null) | "\(.replication_factor_max) \(.name)"' ~/pins.json > ~/copies.txt
alice$ while read -r line; do echo "$line" > ~/pinfs/status/copies || echo "not set: $line"; done < ~/copies.txt # prints nothing
alice$ echo '{"import":{"method":"merge","allocations":[]}}' > ~/restore.json
alice$ jq -c 'select(.metadata["pinfs.writer"] == null and .metadata.replaced == null)' ~/pins.json >> ~/restore.json
alice$ cp ~/restore.json ~/pinfs/state/import
EOF

	stage "pinfs-tree(7): status/copies; operating.md: If too few machines remain, Remove a machine"
	placeholder["carol$"]=bob$ placeholder["carol-pc"]=bob-pc
	typed 'alice$ echo 2 photos > status/copies' 'alice$ echo 2 > status/copies' 'alice$ echo all > status/copies'
	wait_for 30 same_pinsets
	typed <<'EOF'
carol$ echo all photos > ~/pinfs/status/copies
carol$ jq -c 'select(.replication_factor_min > 1) + {replication_factor_min: -1, replication_factor_max: -1, allocations: []}' ~/pinfs/state/export > ~/fewer.json
carol$ test ! -s ~/fewer.json || cp ~/fewer.json ~/pinfs/batch
carol$ sync ~/pinfs/files/
carol$ echo carol-pc > ~/pinfs/peers/remove
carol$ until jq -e .handed_over ~/pinfs/status/summary > /dev/null; do sleep 1; done
carol$ cd
carol$ fusermount3 -u ~/pinfs
alice$ cat ~/pinfs/status/missing              # prints nothing after a few seconds
alice$ sync ~/pinfs/files/ && until test ! -s ~/pinfs/status/files; do sleep 1; done
EOF
	diff -r "$H/files-backup/" "$M/files/"
}

# lose_carol: carol's machine joins, and is then lost with its data.
lose_carol() {
	invite
	invited 3 carol-pc
	wait_for 30 sees 1 3
	peer_stop 3
	rm -r "$(cfg 3)"
	typed 'alice$ grep carol-pc ~/pinfs/peers/list        # after a few seconds' 'carol-pc  down  ...'
}

# bats test_tags=root
@test "operating.md: Change the cluster secret; recovery.md: One of three peers is lost, Replace a lost machine" {
	local n
	machines 1 2 3
	peer_init 1 raft
	peer_start 1
	wait_for 20 invite
	invited 2 bob-pc
	lose_carol
	typed <<'EOF'
alice$ cd ~/pinfs
alice$ awk '$2 ~ /^down/ { print $1 }' peers/list
carol-pc
alice$ cd
alice$ rm ~/pinfs/peers/carol-pc.json          # repeat it after a few seconds if the file is busy
EOF
	[ "$(info 1 'peerset | length')" = 2 ]

	for n in 2 1; do
		peer_stop "$n"
	done
	typed <<'EOF'
alice$ head -c 32 /dev/urandom | od -An -v -tx1 | tr -d ' \n' | pinfs --init --custom-secret
configuration written to ...
the previous version is kept as ...
peer ID 12D3KooW... (present identity)
EOF
	peer_start 1
	wait_for 20 invite
	peer_start 2 --join "${output##*--join }"
	wait_for 30 are_ready 1 2

	lose_carol
	typed <<'EOF'
alice$ awk '$1 == "carol-pc" && $2 ~ /^down/ { print $7 }' ~/pinfs/peers/list | cat > ~/pinfs/peers/remove
EOF
	[ "$(info 1 'peerset | length')" = 2 ]
}
