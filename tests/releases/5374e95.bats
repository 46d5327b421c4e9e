#!/usr/bin/env bats
# The examples in the README and the manual of release 5374e95 (0.1.0) work with this build, as they were printed.
# Only CIDs, peer IDs, addresses, and folders outside of the home folder are replaced; "host:" becomes a local folder.
# "..." is added to the output where it has times, versions, or texts of errors, which are allowed to change.
#
# Not typed:
# - ./run, ./test, meson and systemctl, which build and install: tests/package runs them.
# - bench/run, bench/cluster and bench/raft, which are measurements.
# - "A Go peer that lacks changes" in joining.md, which repairs ipfs-cluster-service with its own commands.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # variables of the libraries, and of one test
# shellcheck disable=SC2016,SC2079 # commands and placeholders are text
# bats file_tags=long
load ../bats/lib/common
load ../interop/lib/hosts
load ../interop/lib/raft
load lib/released

release=5374e95

@test "README: In a terminal" {
	kubo_at 1
	peer_init 1
	peer_start 1
	{ read -r first && read -r second; } < <({ kubo_add 1 one && kubo_add 1 two; } | sort)
	placeholder["bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee"]=$first
	placeholder["bafybeifu2sxttrxz535qegqfejrg7joxc2tfkiccppmzyhdm7wzhygatbe"]=$second
	placeholder["/home/alice"]=$H
	typed '$ cd ~/pinfs' '$ ls'
	for name in README audit backups batch by-name config events health ipfs peers pins state status why; do
		grep -qx "$name" <<<"$output" # later versions have more
	done
	typed <<'EOF'
$ touch pins/bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee.json
$ echo '{"name":"site"}' > pins/bafybeifu2sxttrxz535qegqfejrg7joxc2tfkiccppmzyhdm7wzhygatbe.json
$ ls pins
bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee.json
bafybeifu2sxttrxz535qegqfejrg7joxc2tfkiccppmzyhdm7wzhygatbe.json
$ cat by-name/site/*
{
    "replication_factor_min": -1,
    "replication_factor_max": -1,
    "name": "site",
    "mode": "recursive",
    "shard_size": 0,
    "user_allocations": null,
    "expire_at": "0001-01-01T00:00:00Z",
    "metadata": null,
    "pin_update": null,
    "origins": [],
    "cid": "bafybeifu2sxttrxz535qegqfejrg7joxc2tfkiccppmzyhdm7wzhygatbe",
    "type": "pin",
    "allocations": [],
    "max_depth": -1,
    "reference": null,
    "timestamp": "...Z"
}
EOF
	wait_for 30 status_is "$first" pinned
	wait_for 30 status_is "$second" pinned
	typed <<'EOF'
$ ls status/by/pinned
bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee.json
bafybeifu2sxttrxz535qegqfejrg7joxc2tfkiccppmzyhdm7wzhygatbe.json
$ cp state/export ~/backup.json; wc -lc ~/backup.json
  2 750 /home/alice/backup.json
$ rm pins/bafybeifu2sxttrxz535qegqfejrg7joxc2tfkiccppmzyhdm7wzhygatbe.json; ls pins
bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee.json
$ cp ~/backup.json state/import; ls pins
bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee.json
bafybeifu2sxttrxz535qegqfejrg7joxc2tfkiccppmzyhdm7wzhygatbe.json
$ echo '{"nam":"x"}' > pins/bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee.json
bash: echo: write error: Invalid argument
[1]
$ head -n 1 why
...Z bash pins/bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee.json: Invalid argument: ..."nam"..."name"...
$ ls backups
000001-...Z.json
$ cat health/ready health/problems
1
EOF
}

# bats test_tags=root
@test "README: In a cluster, beside two peers of ipfs-cluster-service" {
	machines 1 2 3
	kubo_at 1 2 3
	go_peer 1
	CLUSTER_PEERADDRESSES=$(peer_address 1) go_peer 2
	for n in 1 2 3; do
		cid=$(kubo_add "$n" report)
	done
	placeholder["12D3KooWFXzr1PQ6Uyv6DGVs67ZZN8DkRrceemyKFwEsWjswM3cR"]=$(peer_id 1)
	placeholder["12D3KooWQCxLwLb4eyQ9BQ7EE8RaXNwJGc4k5ryhDdcbXeQgfK6w"]=$(peer_id 2)
	placeholder["bafkreihqbznui5psddzvhesvk3vqz5a52f6y52bqdqxducqyxkmbvqheom"]=$cid
	placeholder["/home/alice"]=$(home 3)
	me=gamma
	export CLUSTER_PEERNAME=gamma
	typed 'alpha$ jq -r .cluster.secret ~/.ipfs-cluster/service.json > secret'
	cp "$H/secret" "$(home 3)"
	typed <<'EOF'
$ alpha=/ip4/10.77.0.1/tcp/9096/p2p/12D3KooWFXzr1PQ6Uyv6DGVs67ZZN8DkRrceemyKFwEsWjswM3cR
$ beta=/ip4/10.77.0.2/tcp/9096/p2p/12D3KooWQCxLwLb4eyQ9BQ7EE8RaXNwJGc4k5ryhDdcbXeQgfK6w
$ pinfs --init --custom-secret --peers $alpha,$beta < secret
configuration written to /home/alice/.ipfs-cluster/service.json
peerstore written with 2 entries
peer ID 12D3KooW... (new identity)
$ pinfs ~/pinfs; cd ~/pinfs
EOF
	members() {
		typed "\$ jq -r '[.peername, .version, .alive] | @tsv' peers/*.json" &&
			[[ $(sort <<<"$output") == $'alpha\t1.1.6\ttrue\nbeta\t1.1.6\ttrue\ngamma\t'*$'\ttrue' ]]
	}
	wait_for 60 members
	typed 'alpha$ ipfs-cluster-ctl pin add bafkreihqbznui5psddzvhesvk3vqz5a52f6y52bqdqxducqyxkmbvqheom --name report --no-status' \
		'bafkreihqbznui5psddzvhesvk3vqz5a52f6y52bqdqxducqyxkmbvqheom | report | PIN | Repl. Factor: -1 | Allocations: [everywhere] | ...'
	statuses() {
		typed "\$ jq -r '.peer_map[] | [.peername, .status] | @tsv' status/bafkreihqbznui5psddzvhesvk3vqz5a52f6y52bqdqxducqyxkmbvqheom.json" &&
			[ "$(sort <<<"$output")" = $'alpha\tpinned\nbeta\tpinned\ngamma\tpinned' ]
	}
	wait_for 60 statuses
	typed '$ rm pins/bafkreihqbznui5psddzvhesvk3vqz5a52f6y52bqdqxducqyxkmbvqheom.json'
	wait_for 30 fails go_has 1 "$cid"
	wait_for 30 fails go_has 2 "$cid"
}

# bats test_tags=root
@test "README: In a cluster, with --consensus raft" {
	skip_without_raft
	machines 1 2
	typed 'alice$ openssl rand -hex 32 > secret'
	cp "$H/secret" "$(home 2)"
	typed 'alice$ pinfs --init --consensus raft --custom-secret < secret; pinfs ~/pinfs'
	placeholder["12D3KooWFXzr1PQ6Uyv6DGVs67ZZN8DkRrceemyKFwEsWjswM3cR"]=$(peer_id 1)
	typed 'bob$ pinfs --init --consensus raft --custom-secret < secret; pinfs --bootstrap /ip4/10.77.0.1/tcp/9096/p2p/12D3KooWFXzr1PQ6Uyv6DGVs67ZZN8DkRrceemyKFwEsWjswM3cR ~/pinfs'
	wait_for 30 has_vote 2
	typed <<'EOF'
bob$ jq -r '.role, .peerset[].member' ~/pinfs/state/info.json
follower
voter
voter
EOF
}

@test "pinfs(1): EXAMPLES, join a cluster whose secret is known" {
	peer_init 2
	placeholder["example.org"]=localhost placeholder["12D3KooW..."]=$(peer_id 2)
	echo "$cluster_secret" >"$H/secret"
	typed '$ pinfs --init --custom-secret --peers /dns4/example.org/tcp/9096/p2p/12D3KooW... <secret'
	grep -x "/dns4/localhost/tcp/9096/p2p/$(peer_id 2)" "$C/peerstore"
	[ "$(jq -r '.cluster.secret, .consensus.crdt.trusted_peers[]' "$C/service.json")" = "$cluster_secret"$'\n'"$(peer_id 2)" ]
}

@test "pinfs(1): EXAMPLES, set up, mount, pin, look, unmount, and look into the state" {
	kubo_at 1
	cid=$(kubo_add 1 one)
	placeholder["bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee"]=$cid
	typed <<'EOF'
$ pinfs --init
$ pinfs --check
$ pinfs ~/pinfs
$ touch ~/pinfs/pins/bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee.json
EOF
	wait_for 30 status_is "$cid" pinned
	typed '$ ls -l ~/pinfs/status/by/pinned' "... $cid.json -> ../.../pins/$cid.json" '$ fusermount3 -u ~/pinfs'
	wait_for 12 stopped
	mv "$C" "$T/cluster"
	mkdir "$T/m"
	placeholder["config=/srv/cluster /mnt"]="config=$T/cluster $T/m" placeholder["cp /mnt"]="cp $T/m"
	typed <<'EOF'
$ pinfs -o offline,ro,config=/srv/cluster /mnt
$ cp /mnt/state/export pins.json
EOF
	[ "$(cids <"$H/pins.json")" = "$cid" ]
}

# bats test_tags=root
@test "pinfs(1): FSTAB" {
	peer_init 1
	mkdir "$M"
	mount --bind "$H/bin" /usr/local/sbin # pinfs must be in a folder of the system's path
	while read -r line; do
		line=${line/\/mnt\/pinfs/$M}
		echo "${line/\/etc\/pinfs/$C}" >"$H/fstab"
		typed "root# mount --fstab fstab $M"
		[ "$(json_value id "$M/peers/self")" = "$(peer_id 1)" ]
		typed "root# umount $M"
		wait_for 12 stopped
	done <<'EOF'
pinfs#/etc/pinfs  /mnt/pinfs  fuse        allow_other,nosuid,nodev,_netdev,nofail  0 0
/etc/pinfs        /mnt/pinfs  fuse.pinfs  allow_other,nosuid,nodev,_netdev,nofail  0 0
EOF
	umount /usr/local/sbin
}

@test "pinfs(1): MOVING, and the way back" {
	go_peer 1
	go_pin 1 "$(cid_of one)"
	go_end 1
	mkdir "$M"
	placeholder["MOUNTPOINT"]=$M
	typed '$ ipfs-cluster-service state export -f pins.json'
	typed '$ pinfs -o fresh MOUNTPOINT' '$ cp pins.json MOUNTPOINT/state/import'
	pins_are_those "$(cid_of one)"
	touch "$M/pins/$(cid_of two).json"
	typed '$ cp MOUNTPOINT/state/export pins.json'
	peer_stop 1
	typed '$ echo y | ipfs-cluster-service state import pins.json' # it asks for a confirmation
	go_run 1
	go_has 1 "$(cid_of two)"
}

# bats test_tags=root
@test "pinfs.json(5): EXAMPLES" {
	accounts_there || skip "there is no group pinners"
	kubo_at 1
	peer_init 1
	sed "s/<64 hexadecimal digits>/$cluster_secret/; s,/dns4/kubo,/dns4/localhost,; s,/var/lib/pinfs,$T/data," \
		>"$C/service.json" <<'EOF'
{
  "cluster": {
    "peername": "store1",
    "secret": "<64 hexadecimal digits>",
    "listen_multiaddress": ["/ip4/0.0.0.0/tcp/9096"],
    "pin_recover_interval": "1h"
  },
  "consensus": { "crdt": { "trusted_peers": ["*"] } },
  "ipfs_connector": { "ipfshttp": { "node_multiaddress": "/dns4/kubo/tcp/5001" } },
  "fuse": { "write": "pinners", "mount_options": ["allow_other"], "max_unpins": 1000 },
  "datastore": { "lmdb": { "folder": "/var/lib/pinfs" } }
}
EOF
	peer_start 1
	cid=$(kubo_add 1 one)
	as other touch "$M/pins/$cid.json"
	wait_for 30 kubo_pins 1 "$cid"
	[ "$(json_value peername "$M/peers/self")" = store1 ]
	[ -s "$T/data/data.mdb" ]
}

@test "pinfs-tree(7): README, why, pins/, by-name/, audit and config/" {
	one_peer
	export CID
	CID=$(cid_of one)
	typed <<'EOF'
$ cat README
...pins...
$ echo '{"nam":"x"}' > pins/$CID.json
bash: echo: write error: Invalid argument
[1]
$ head -n 1 why
...Z bash pins/baf....json: Invalid argument: ..."nam"..."name"...
$ touch pins/$CID.json
$ ls pins | wc -l
1
$ echo '{"name":"site","metadata":{"owner":"web"}}' > pins/$CID.json
$ jq -r .name pins/$CID.json
site
$ ls by-name
site
$ cat by-name/site/*.json
{..."owner": "web"...}
$ rm pins/$CID.json
$ jq .fuse config/service.json
{..."max_unpins": 0...}
EOF
	pins_are 0
	typed <<'EOF'
$ jq -r 'select(.op == "change" and .after == null) | .time + " " + .program + " " + .cid' audit
EOF
	[[ $output == 2*"Z rm $CID" ]]
}

# The pages name local files, such as cids.txt, as if the shell were in the mount, which takes no such files.
@test "pinfs-tree(7): batch" {
	one_peer
	export OLD1 OLD2
	OLD1=$(cid_of one) OLD2=$(cid_of two)
	placeholder["cids.txt"]=$H/cids.txt placeholder["changes"]=$H/changes
	printf '%s\n' "$OLD1" "$OLD2" "$(cid_of three)" >"$H/cids.txt"
	typed "\$ sed 's/^/+/' cids.txt > batch"
	pins_are 3
	typed "\$ printf -- '-%s\\n' \$OLD1 \$OLD2 > batch"
	pins_are_those "$(cid_of three)"
	printf '%s\n' "# a comment" "" "-$(cid_of three)" "+$OLD1 {\"name\":\"site\"}" >"$H/changes"
	typed '$ cp changes batch'
	pins_are_those "$OLD1"
	[ -e "$M/by-name/site/$OLD1.json" ]
}

@test "pinfs-tree(7): state/ and backups/" {
	one_peer
	cid=$(cid_of one) extra=$M/pins/$(cid_of two).json
	placeholder["backup.json"]=$H/backup.json placeholder["host:backup.json"]=$H/remote.json
	echo '{"name":"site"}' >"$M/pins/$cid.json"
	typed <<'EOF'
$ cp state/export backup.json
$ rsync -t state/export host:backup.json
$ jq -r 'select(.name == "site") | .cid' state/export
EOF
	[ "$output" = "$cid" ]
	pins_same "$H/backup.json"
	pins_same "$H/remote.json"
	zstd -q "$H/backup.json"
	for command in 'cp backup.json state/import' 'rsync backup.json state/import' \
		'zstd -dc backup.json.zst | tee state/import > /dev/null'; do
		touch "$extra"
		typed "\$ $command"
		pins_same "$H/backup.json"
	done

	touch "$extra"
	typed <<'EOF'
$ cp backup.json state/check && jq '{added, changed, removed}' state/check.result
{
  "added": 0,
  "changed": 0,
  "removed": 1
}
$ echo 250 > state/allow
$ cat state/allow
250
$ touch backups/before-upgrade.json
$ rm -r state
EOF
	pins_are 0
	placeholder["000003-2026-11-25T00:05:18Z.json"]=$(backups | grep ^000003-)
	typed '$ cp backups/000003-2026-11-25T00:05:18Z.json state/import'
	pins_are_those "$cid" "$(cid_of two)"
	[ "$(wc -l <"$M/backups/before-upgrade.json")" = 2 ]

	{
		echo '{"import":{"method":"merge","replication_factor_min":1,"replication_factor_max":3,"allocations":[]}}'
		dump_lines 1
	} >"$H/backup.json"
	typed '$ cp backup.json state/import'
	pins_are 3
	jq -e '.replication_factor_min == 1 and .replication_factor_max == 3' "$M/pins/$(cid_of pin1).json"
}

@test "pinfs-tree(7): status/, events, health/ and ipfs/" {
	kubo_at 1
	one_peer
	export CID
	CID=$(kubo_add 1 one) garbage=$(kubo_add 1 garbage)
	touch "$M/pins/$CID.json"
	wait_for 30 status_is "$CID" pinned
	mkdir "$T/textfile"
	placeholder["/var/lib/node_exporter"]=$T
	typed <<'EOF'
$ jq -r '.peer_map[].status' status/$CID.json
pinned
$ touch status/$CID.json
$ test ! -s health/problems || cat health/problems
$ cp health/pinfs.prom /var/lib/node_exporter/textfile/
$ echo 1 > ipfs/gc; cat ipfs/gc.result
EOF
	grep -x 'ipfscluster_pins 1' "$T/textfile/pinfs.prom"
	wait_for 30 fails kubo_on 1 "block/stat?arg=$garbage&offline=true"
	wait_for 30 grep "$garbage" "$M/ipfs/gc.result"

	broken=$(broken_block)
	touch "$M/pins/$broken.json"
	wait_for 30 status_is "$broken" pin_error
	wait_for 30 typed '$ ls status/by/error' "$broken.json" '$ jq .status.pin_error status/summary.json' 1 \
		"\$ jq -r 'select(.cid) | .cid + \" \" + .error' status/errors" "$broken ..." '$ ls -U status/by/queued | head'
	# The command never ends, and jq writes to a file only when its input ends.
	wait_for 30 typed "\$ timeout 1 tail -f events | jq -r 'select(.status == \"pin_error\") | .cid'" "$broken..." '[124]'
}

@test "pinfs-tree(7): health/graph.dot" {
	command -v dot >/dev/null || skip "Graphviz is not installed"
	one_peer
	placeholder["graph.svg"]=$H/graph.svg
	typed '$ dot -Tsvg health/graph.dot > graph.svg'
	[ -z "$output" ]
	grep host1 "$H/graph.svg"
}

# bats test_tags=root
@test "pinfs-tree(7): peers/ and peers/add" {
	machines 1 2
	one_peer
	peer_init 2
	peer_start 2
	placeholder["192.0.2.7"]=$(host_ip 2) placeholder["12D3KooW..."]=$(peer_id 2)
	typed '$ jq -r .peername peers/self' host1 '$ echo /ip4/192.0.2.7/tcp/9096/p2p/12D3KooW... > peers/add'
	wait_for 30 sees 1 2
	wait_for 30 grep "$(peer_id 2)" "$C/peerstore"
	typed "\$ jq -r 'select(.connected | not) | .id' peers/*.json"
	[ -z "$output" ]
}

@test "pinfs-tree(7): Brake" {
	one_peer
	pins_fill 130
	typed <<'EOF'
$ rm pins/*
rm: cannot remove 'pins/bafk....json': Operation not permitted
[1]
$ head -n 1 why
...echo 30 > state/allow...
EOF
	pins_are 30
	typed '$ echo 30 > state/allow; rm pins/*'
	pins_are 0
}

# bats test_tags=root
@test "joining.md: Replacing a Go peer" {
	machines 1 2
	go_peer 2
	go_pin 2 "$(cid_of one)"
	go_peer 1 --peers "$(peer_address 2)"
	go_end 1
	go_pin 2 "$(cid_of two)"
	mkdir "$M"
	placeholder["FOLDER"]=$C placeholder["MOUNTPOINT"]=$M
	typed '$ pinfs -o fresh -o config=FOLDER MOUNTPOINT'
	wait_for 60 typed '$ jq .in_step MOUNTPOINT/peers/*.json' '...true...' '$ jq .pins MOUNTPOINT/state/info.json' 2
	wait_for 30 is_ready 1 # as "When you upgrade" says for the lists of a new peer
	pins_are_those "$(cid_of one)" "$(cid_of two)"
}

# bats test_tags=root
@test "recovery.md: Backup, and Two of three are lost" {
	cluster raft . 1 2 3
	touch "$M/pins/$(cid_of one).json"
	typed 'alice$ cp ~/pinfs/state/export ~/pins.json'
	pins_same "$H/pins.json"
	peer_stop 2 KILL
	peer_stop 3 KILL
	wait_for 30 grep -i leader "$M/health/problems"
	typed <<'EOF'
alice$ cp ~/pinfs/state/export ~/pins.json
alice$ rm -r ~/pinfs/state
alice$ cp ~/pins.json ~/pinfs/state/import
alice$ jq -r '.addresses[]' ~/pinfs/peers/self
.../ip4/10.77.0.1/tcp/9096/p2p/12D3KooWAlice...
bob$ pinfs -o offline ~/pinfs
bob$ rm -r ~/pinfs/state
bob$ fusermount3 -u ~/pinfs
bob$ pinfs --bootstrap /ip4/10.77.0.1/tcp/9096/p2p/12D3KooWAlice ~/pinfs
EOF
	[ -d "$C/raft.old.0" ]
	wait_for 30 has_vote 2
	wait_for 30 agree 1 2
	pins_are_those "$(cid_of one)"
}

# bats test_tags=root
@test "recovery.md: One of three is lost; pinfs-tree(7): peers/remove" {
	cluster raft . 1 2 3
	peer_stop 3 KILL
	wait_for 30 peer_is_dead 1 3
	typed 'alice$ rm ~/pinfs/peers/12D3KooWCarol.json'
	[ "$(info 1 'peerset | length')" = 2 ]
	placeholder["12D3KooW..."]=$(peer_id 2)
	typed '$ cd ~/pinfs' '$ echo 12D3KooW... > peers/remove'
	wait_for 30 is_blank 2
	[ "$(info 1 'peerset | length')" = 1 ]
}

@test "recovery.md: From crdt to raft, and A peer that does not start" {
	skip_without_raft
	peer_init 1
	peer_start 1
	id=$(peer_id 1)
	touch "$M/pins/$(cid_of one).json"
	cp "$M/state/export" "$H/pins.json"
	peer_stop 1
	echo "$cluster_secret" >"$H/secret"
	typed '$ pinfs --init --force --consensus raft --custom-secret < secret'
	[ "$(peer_id 1)" = "$id" ]
	peer_start 1
	wait_for 30 is_ready 1
	import_dump "$H/pins.json"
	peer_stop 1

	placeholder["MOUNTPOINT"]=$M
	typed '$ pinfs -o offline MOUNTPOINT'
	pins_same "$H/pins.json"
	{
		echo '{"import":{"peerset":"keep"}}'
		dump_lines 1
	} >"$H/pins.json"
	import_dump "$H/pins.json"
	peer_stop 1
	peer_start 1
	wait_for 30 leads 1
	pins_are_those "$(cid_of pin1)"
}
