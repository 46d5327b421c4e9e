#!/usr/bin/env bats
# The examples in the README and the manual of release 8444df97 work with this build, as they were printed.
# Examples that an earlier release had printed already, such as the session with pins in the README, are in
# 5374e95.bats, which also says what is replaced, in abaefe0d.bats and in 1b611aad.bats.
#
# Not typed:
# - ./run, ./test, pinfs-kubo, meson, package managers and systemctl: tests/package runs them.
# - The options of `docker run` in operating.md, which need Docker, and the line for nginx in http.md.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # variables of the libraries, and of one test
# shellcheck disable=SC2016,SC2079 # commands and placeholders are text
load ../bats/lib/common
load ../interop/lib/hosts
load ../interop/lib/raft
load lib/released

release=8444df97

# site TEXT: creates or changes alice's folder ~/site.
site() {
	mkdir -p "$H/site"
	echo "$1" >"$H/site/index.html"
}

# bats test_tags=root
@test "README: files, also on other members of the cluster" {
	machines 1 2
	kubo_at 1 2
	cluster crdt . 1 2
	wait_for 60 kubo_meets 2
	site hello
	typed '$ cp -r ~/site ~/pinfs/files/                      # stored in the cluster, as the pin "site"'
	for me in alice bob; do
		wait_for 60 typed '$ cat ~/pinfs/files/site/index.html' hello
	done
	[ -d "$(mnt 2)/by-name/site" ]
	site "hello again"
	typed 'alice$ rsync -a --delete ~/site/ ~/pinfs/files/site/    # a new version; the earlier ones stay for a week'
	wait_for 60 typed 'bob$ cat ~/pinfs/files/site/index.html' "hello again"
	wait_for 60 typed 'bob$ cat ~/pinfs/files/site~versions/*/index.html' hello
	typed 'alice$ rm -r ~/pinfs/files/site'
	wait_for 60 fails test -e "$(mnt 2)/files/site"
}

@test "pinfs-tree(7): files/ and status/copies; operating.md: Monitor" {
	kubo_at 1
	one_peer
	site hello
	typed '$ cp -r ~/site files/' '$ sync files/site'
	cid=$(cids <"$M/state/export")
	wait_for 30 typed '$ cat status/copies' "1/1 $cid site"
	typed '$ ipfs add -r -Q --cid-version=1 --raw-leaves=false --preserve-mode --preserve-mtime --pin=false files/site/' "$cid"

	site "hello again"
	typed '$ cp -r ~/site files/' '$ sync files/site'
	placeholder["2026-12-24T09-30-00Z"]=$(ls "$M/files/site~versions")
	typed '$ rm -r files/site && mv files/site~versions/2026-12-24T09-30-00Z files/site' '$ cat files/site/index.html' hello
	wait_for 30 typed '$ jq .space ~/pinfs/status/summary' '{...}'
}

@test "pinfs-tree(7): Other files" {
	one_peer
	export CID
	CID=$(cid_of one)
	echo '{"name":"site"}' >"$M/pins/$CID.json"
	typed '$ mv pins/$CID.json pins/$CID.json.disabled'
	pins_are 0
	mv "$M/pins/$CID.json.disabled" "$M/pins/$CID.json"
	[ -e "$M/by-name/site/$CID.json" ]
}

# bats test_tags=root
@test "pinfs-tree(7): peers/balance and peers/maintenance; operating.md: Add a host" {
	machines 1 2
	kubo_at 1 2
	cluster crdt . 1 2
	placeholder["12D3KooW..."]=$(peer_id 2)
	wait_for 30 typed '$ cd ~/pinfs' '$ cat peers/balance' '{"running":false,"bytes":...}'
	# There are no pins that could move. Even empty repositories can differ in size, so the bytes need not be 0.
	typed '$ echo 1 > peers/balance' 'alice$ echo 1 > ~/pinfs/peers/balance' '$ echo 0 > peers/balance'
	wait_for 30 typed 'alice$ cat ~/pinfs/peers/balance' '{"running":false,"bytes":...}'
	typed '$ echo 12D3KooW... 1h > peers/maintenance'
	wait_for 30 grep -vx 0 "$(mnt 2)/peers/maintenance"
	[ "$(date -f "$(mnt 2)/peers/maintenance" +%s)" -gt $((EPOCHSECONDS + 3000)) ]
}

@test "http.md: Secure it" {
	release=1b611aad peer_init 1
	typed '$ pinfs --init --http-rights mount'
	[ "$(jq -r '.fuse.http_rights + .cluster.peername' "$C/service.json")" = mounthost1 ]
	peer_start 1
	wait_for 20 rest 1 id
	for path in state/allow/250 peers/repin peers/balance/1 peers/maintenance/1h; do
		rest 1 "$path" -X POST
	done
	[ "$(<"$M/state/allow")" = 250 ]
	[ "$(<"$M/peers/maintenance")" != 0 ]
}

@test "operating.md: Upgrade the program, with a busy mount" {
	one_peer
	at 1 env -C "$M" sleep infinity 3>&- &
	wait_for 10 fuser -m "$M"
	typed '$ cd' '$ fusermount3 -u ~/pinfs' '...busy' '[1]' '$ fusermount3 -uz ~/pinfs'
	wait_for 12 stopped
}

# bats test_tags=root
@test "operating.md: Keep copies in different racks" {
	machines 1 2 3
	kubo_at 1 2 3
	for n in 1 2 3; do
		peer_init "$n" crdt '. + {
"informer": { "disk": {}, "tags": { "tags": { "rack": "north" } } },
"allocator": { "balanced": { "allocate_by": ["tag:rack", "freespace"] } }
}'
	done
	config_set "$(cfg 3)" '.informer.tags.tags.rack = "south"'
	peer_start 1
	peer_start 2 --bootstrap "$(peer_address 1)"
	peer_start 3 --bootstrap "$(peer_address 1)"
	wait_for 60 jq -se 'map(length) == [3, 3]' "$M"/health/metrics/{tag:rack,freespace}.json
	batch_lines 10 | sed 's/$/ {"replication":2}/' | cat >"$M/batch"
	[ "$(grep -c "$(peer_id 3)" "$M/state/export")" = 10 ]
}

# bats test_tags=root
@test "operating.md: Shut out a host" {
	cluster crdt . 1 2 3
	for me in alice bob; do
		typed <<'EOF'
$ fusermount3 -u ~/pinfs
$ cd ~/.ipfs-cluster
$ jq '.consensus.crdt.trusted_peers = ["12D3KooWAlice", "12D3KooWBob"]' service.json > new && cat new > service.json; rm new
$ pinfs ~/pinfs
EOF
	done
	wait_for 60 grep '"trusted": false' "$M/peers/$(peer_id 3).json"
	touch "$(mnt 3)/pins/$(cid_of carol).json" "$(mnt 2)/pins/$(cid_of bob).json"
	wait_for 60 ours_has 1 "$(cid_of bob)"
	wait_for 60 ours_has 3 "$(cid_of bob)"
	pins_are_those "$(cid_of bob)"
}

@test "recovery.md: Backup" {
	peer_init 1
	mkdir "$M" "$T/backup"
	peer_start 1
	echo '{"name":"site"}' >"$M/pins/$(cid_of one).json"
	touch "$M/pins/$(cid_of two).json"
	rm "$M/pins/$(cid_of one).json"
	typed <<'EOF'
alice$ jq -nc 'INDEX(inputs | select(.op == "change" and .time > (now - 3600 | todate)); .cid)[] | select(.after == null).before' ~/pinfs/audit | cat > ~/pinfs/batch
EOF
	[ -e "$M/by-name/site/$(cid_of one).json" ]

	placeholder["/mnt/pinfs"]=$M placeholder["/backup"]=$T/backup
	backup='$ test -e /mnt/pinfs/health/ready && rsync -a --delete /mnt/pinfs/ /backup/pinfs/'
	typed "$backup"
	peer_stop 1
	typed "$backup" '[1]'
	[ "$(wc -l <"$T/backup/pinfs/state/export")" = 2 ]
}
