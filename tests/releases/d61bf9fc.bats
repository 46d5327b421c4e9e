#!/usr/bin/env bats
# The examples in the README and the manual of release d61bf9fc (0.2.0) work with this build, as they were printed.
# Examples that an earlier release had printed already are in the other files; 87ba3579.bats also says what is replaced,
# and what is not typed. A variable is set in the line that uses it, because each line has a shell of its own.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # variables of the libraries, and of one test
# shellcheck disable=SC2016,SC2079 # commands and placeholders are text
load ../bats/lib/common
load ../interop/lib/hosts
load ../interop/lib/raft
load lib/released

release=d61bf9fc

# store_photos TEXT: stores a version of the folder "photos" in which hello.txt has that text.
store_photos() {
	mkdir -p "$M/files/photos"
	echo "$1" >"$M/files/photos/hello.txt"
	sync "$M/files/photos"
}

@test "README: Pins as files; pinfs-tree(7): batch; monitoring.md; recovery.md: Bring back removed pins" {
	local one two
	kubo_at 1
	one_peer
	one=$(kubo_add 1 one) two=$(kubo_add 1 two)
	placeholder+=([bafkreiOne]=$one [bafkreiTwo]=$two [old.txt]=$H/old.txt)
	touch "$M/pins/"{"$one","$two"}.json
	echo "$one" >"$H/old.txt"
	typed <<'EOF'
$ pinned='all(.[]; [.peer_map[].status] - ["remote"] | unique == ["pinned"])'
$ until jq -es "$pinned" ~/pinfs/status/{bafkreiOne,bafkreiTwo}.json; do sleep 2; done
$ sed 's/^/-/' old.txt | cat > batch
EOF
	pins_are_those "$two"
	wait_for 10 grep '"after":null' "$M/audit"
	typed <<'EOF'
alice$ jq 'select(.op == "change" and .time > (now - 3600 | todate))' ~/pinfs/audit > ~/changes
alice$ jq -sc 'INDEX(.cid)[] | select(.after == null).before' ~/changes | cat > ~/pinfs/batch
alice$ cp state/export ~/pins.json         # back up the list of pins
alice$ rm -r state                         # reset this machine
alice$ cat health/ready                    # after a few seconds
1
alice$ cp ~/pins.json state/import         # restore the list on all machines
EOF
	pins_are_those "$one" "$two"
}

@test "files.md and recovery.md: all folders at one time, Leave with ordinary files, From the backup of the files" {
	kubo_at 1
	one_peer
	store_photos hello
	export TIME
	TIME=$(moment)
	store_photos "YOUR FILES ARE ENCRYPTED"
	placeholder["/trip"]=/photos
	typed <<'EOF'
alice$ ls files/~versions/$(date -u +%FT%T.%3NZ)/trip
hello.txt
alice$ grep '' ~/pinfs/files/~versions/*/photos/hello.txt # after a few seconds
.../pinfs/files/~versions/20...Z/photos/hello.txt:hello
.../pinfs/files/~versions/20...Z/photos/hello.txt:YOUR FILES ARE ENCRYPTED
alice$ grep -r '' ~/pinfs/files/~versions/$TIME/photos
.../photos/hello.txt:hello
alice$ cp ~/pinfs/files/~versions/$TIME.json ~/pinfs/state/import
EOF
	wait_for 20 grep -x hello "$M/files/photos/hello.txt"

	stage "Leave with ordinary files"
	typed <<'EOF'
alice$ sync ~/pinfs/files/
alice$ cat ~/pinfs/status/files                # prints nothing after a few seconds
alice$ cat ~/pinfs/status/{missing,conflicts}  # prints nothing after a few seconds
alice$ rsync -a ~/pinfs/files/ ~/my-files/
alice$ rsync -a --checksum --delete --dry-run --itemize-changes ~/pinfs/files/ ~/my-files/
EOF
	# files/ itself has the time of the last change of the pinset, such as a new expiry of an earlier version.
	[[ -z $output || $output == ".d..t...... ./" ]]
	typed 'alice$ cp -a ~/pinfs/files/photos~versions ~/photos-versions'
	grep -r ENCRYPTED "$H/photos-versions"

	stage "From the backup of the files"
	touch "$M/pins/bafkqablimvwgy3y.json"
	cp "$M/state/export" "$H/pins.json"
	rm "$M/pins/bafkqablimvwgy3y.json"
	typed <<'EOF'
alice$ jq 'select(.metadata | ."pinfs.writer" and .replaced == null)' ~/pins.json > ~/folders.json
alice$ jq -r '"\(.replication_factor_max) \(.name)"' ~/folders.json > ~/copies
alice$ while read -r n; do echo "$n" > ~/pinfs/status/copies || echo "not set: $n"; done < ~/copies # prints nothing
alice$ echo '{"import":{"method":"merge","allocations":[]}}' > ~/rest.json
alice$ jq -c 'select(.metadata | ."pinfs.writer" or .replaced | not)' ~/pins.json >> ~/rest.json
alice$ cp ~/rest.json ~/pinfs/state/import
EOF
	[ "$(<"$H/copies")" = "-1 photos" ]
	ours_has 1 bafkqablimvwgy3y
}

@test "recovery.md: Damaged content, The configuration folder is lost, From the repository of an old Kubo" {
	kubo_at 1
	touch "$H/.ipfs/created-by-pinfs" # as ./run does
	one_peer
	store_photos "hello from the lake"
	wait_for 30 grep '^1/1 .* photos$' "$M/status/copies"
	typed 'alice$ rsync -a ~/pinfs/files/ ~/files-backup/'
	grep -rl "hello from the lake" "$H/.ipfs/blocks" | xargs sed -i s/lake/fake/
	typed <<'EOF'
alice$ echo fast > ~/pinfs/ipfs/scrub
alice$ until jq -e '.running | not' ~/pinfs/ipfs/scrub > /dev/null; do sleep 1; done
alice$ cat ~/pinfs/status/damaged              # after a few seconds
bafy... bafy... hello.txt
alice$ jq -c 'select(.cid) | {name, earlier_version}' ~/pinfs/status/errors # after a few seconds
{"name":"photos","earlier_version":false}
alice$ cp -p ~/files-backup/photos/hello.txt ~/pinfs/files/photos/
alice$ sync ~/pinfs/files/
alice$ cat ~/pinfs/status/damaged              # prints nothing after a few seconds
alice$ grep photos ~/pinfs/status/copies       # after a few seconds
1/1 bafy... photos
alice$ cp ~/pinfs/state/export ~/pins.json
EOF

	stage "The configuration folder is lost"
	peer_stop 1
	rm -r "$C"
	one_peer
	typed <<'EOF'
alice$ DUMP=$(ls -t ~/.ipfs/pinfs-pins-*.json | head -n 1); sed '1i {"import":{"method":"merge","allocations":[]}}' "$DUMP" > ~/pinfs/state/import
alice$ cat ~/pinfs/status/missing              # prints nothing after a few seconds
EOF
	wait_for 20 diff -r "$H/files-backup/" "$M/files/"

	stage "From the repository of an old Kubo"
	peer_stop 1
	rm -r "$C"
	one_peer
	typed <<'EOF'
alice$ sed '1i {"import":{"allocations":[]}}' ~/pins.json > ~/restore.json
alice$ cp ~/restore.json ~/pinfs/state/import
EOF
	wait_for 20 diff -r "$H/files-backup/" "$M/files/"
}

@test "installing.md: Keep other users out of Kubo" {
	skip_without_kubo
	(kubo_init_at "$H/.ipfs" 5001)
	peer_init 1
	typed "\$ $(
		paste -sd ';' <<'EOF'
export PASSWORD=bearer:$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
set_json() { j=$(jq "$2" "$1") && printf '%s\n' "$j" > "$1"; }
set_json ~/.ipfs/config '.API.Authorizations.pinfs.AuthSecret = env.PASSWORD'
set_json ~/.ipfs/config '.API.Authorizations.pinfs.AllowedPaths = ["/api/v0"]'
set_json ~/.ipfs-cluster/service.json '.ipfs_connector.ipfshttp.auth_secret = env.PASSWORD'
EOF
	)"
	at 1 ipfs daemon >"$BATS_FILE_TMPDIR/kubo1.log" 2>&1 3>&- &
	wait_for 30 grep 'Daemon is ready' "$BATS_FILE_TMPDIR/kubo1.log"
	run -22 kubo_on 1 id
	peer_start 1
	touch "$M/pins/bafkqablimvwgy3y.json"
	wait_for 30 status_is bafkqablimvwgy3y pinned
}

# bats test_tags=root
@test "machines.md: Spread copies, If too few machines remain, Stop a machine, Replace a lost machine" {
	local cid
	machines 1 3
	kubo_at 1 3
	cluster crdt '.cluster.peername |= {host1: "alice-pc", host3: "carol-pc"}[.]' 1 3
	cid=$(kubo_add 1 twice)
	wait_for 30 typed "\$ echo '{\"replication_factor_min\":2,\"replication_factor_max\":2}' > ~/pinfs/pins/$cid.json"
	wait_for 30 ours_has 3 "$cid"
	placeholder["bob-pc"]=carol-pc
	typed <<'EOF'
alice$ cat ~/pinfs/peers/balance
{"running":false,"bytes":...}
alice$ echo 1 > ~/pinfs/peers/balance
carol$ ALL='{replication_factor_min: -1, replication_factor_max: -1, allocations: []}'; jq -c "select(.replication_factor_min > 1) + $ALL" ~/pinfs/state/export > ~/fewer.json
carol$ test ! -s ~/fewer.json || cp ~/fewer.json ~/pinfs/batch
EOF
	wait_for 30 grep '"replication_factor_min":-1' "$M/state/export"
	typed 'carol$ echo 2h > ~/pinfs/peers/maintenance' '$ cd ~/pinfs' '$ echo bob-pc 1h > peers/maintenance' \
		'$ echo bob-pc 0 > peers/maintenance'

	peer_stop 3
	typed <<'EOF'
alice$ grep carol-pc ~/pinfs/peers/list        # after a few seconds
carol-pc  down...
alice$ tail -n 1 ~/pinfs/peers/invite
... --join pinfs1...
alice$ ID=$(awk '$1 == "carol-pc" && $2 ~ /^down/ { print $7 }' ~/pinfs/peers/list); echo $ID > ~/pinfs/peers/remove
alice$ cat ~/pinfs/status/missing              # prints nothing after a few seconds, or the transfer
alice$ cd
alice$ fusermount3 -uz ~/pinfs
EOF
	wait_for 12 stopped
}
