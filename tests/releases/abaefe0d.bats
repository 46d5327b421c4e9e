#!/usr/bin/env bats
# The examples in the README and the manual of release abaefe0d work with this build, as they were printed.
# Examples that 5374e95 had printed already are in 5374e95.bats, which also says what is replaced.
#
# Not typed:
# - ./run, ./test, packages/build-deb, meson, package managers and systemctl: tests/package runs them.
# - The options of `docker run` in operating.md, which need Docker, and the lines for nginx and Apache in http.md.
# - sshfs and rclone in pinfs-tree(7), which need an SSH server, and the web page, which needs a browser.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # variables of the libraries, and of one test
# shellcheck disable=SC2016,SC2079 # commands and placeholders are text
# bats file_tags=long
load ../bats/lib/common
load ../interop/lib/hosts
load ../interop/lib/raft
load lib/released

release=abaefe0d

@test "README: the first session" {
	kubo_at 1
	peer_init 1
	peer_start 1
	mkdir "$H/site"
	echo hello >"$H/site/index.html"
	typed <<'EOF'
$ cd ~/pinfs; cid=$(ipfs add -r -Q ~/site)
$ echo '{"name":"site"}' > pins/$cid.json      # pin; without options: touch pins/$cid.json
EOF
	cid=$(cids <"$M/state/export")
	wait_for 30 status_is "$cid" pinned
	typed '$ ls status/by/pinned                          # what has been pinned' "$cid.json"
	typed <<'EOF'
$ cp state/export ~/pins.json                  # back up the pinset
$ rm pins/$cid.json                            # unpin
EOF
	pins_are 0
	typed '$ cp ~/pins.json state/import                  # restore' '$ cat ~/pinfs/README' '...pins...'
	[ -e "$M/by-name/site/$cid.json" ]
	rest 1 '' -H 'Accept: text/html' | grep -i '<title'
}

# bats test_tags=root
@test "README: Clusters; joining.md: A new peer in a running cluster" {
	cluster crdt . 1
	machines 2
	touch "$M/pins/$(cid_of one).json"
	placeholder["12D3KooWFXzr1PQ6Uyv6DGVs67ZZN8DkRrceemyKFwEsWjswM3cR"]=$(peer_id 1)
	typed 'alice$ (umask 077; jq -r .cluster.secret ~/.ipfs-cluster/service.json > secret)      # copy this file to bob'
	cp "$H/secret" "$(home 2)"
	typed <<'EOF'
bob$ pinfs --init --custom-secret < secret
bob$ pinfs --bootstrap /ip4/10.77.0.1/tcp/9096/p2p/12D3KooWFXzr1PQ6Uyv6DGVs67ZZN8DkRrceemyKFwEsWjswM3cR ~/pinfs
EOF
	wait_for 30 ours_has 2 "$(cid_of one)"
	wait_for 30 typed "bob\$ jq -r '[.peername, .version, .alive] | @tsv' ~/pinfs/peers/*.json" $'...host1\t0...\ttrue...'
}

@test "joining.md: a second peer on the same machine" {
	peer_init 1
	peer_init 2
	peer_start 1
	typed 'bob$ pinfs --init --randomports'
	peer_start 2
	[ "$(json_value peername "$(mnt 2)/peers/self")" = host2 ]
	fails grep -i 'in use' "$(mnt 2)/health/problems"
	fails grep /9096/ "$(mnt 2)/peers/self"
}

@test "joining.md: The last Go peer, and Pins left in Kubo" {
	kubo_at 1
	go_peer 1
	cid=$(kubo_add 1 one) left=$(kubo_add 1 left)
	go_pin 1 "$cid"
	kubo_on 1 "pin/add?arg=$left"
	wait_for 30 kubo_pins 1 "$cid"
	typed '$ ipfs-cluster-ctl pin ls | wc -l' 1
	go_end 1
	typed '$ ipfs-cluster-service state export -f pins.json'
	mkdir "$M"
	placeholder["FOLDER"]=$C placeholder["MOUNTPOINT"]=$M
	typed <<'EOF'
$ pinfs -o fresh -o config=FOLDER MOUNTPOINT
$ cp pins.json MOUNTPOINT/state/check
$ jq .added MOUNTPOINT/state/check.result
1
$ cp pins.json MOUNTPOINT/state/import
$ ipfs pin ls --type=recursive --quiet | sort > kubo.txt
$ ls -U MOUNTPOINT/pins | sed 's/\.json$//' | sort > cluster.txt
$ comm -23 kubo.txt cluster.txt
EOF
	[ "$(grep -v QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn <<<"$output")" = "$left" ]
}

@test "pinfs(1): EXAMPLES, mount, pin, unmount" {
	peer_init 1
	typed <<'EOF'
$ pinfs
$ touch ~/pinfs/pins/bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee.json
$ fusermount3 -u ~/pinfs
EOF
	wait_for 12 stopped
	peer_start 1
	pins_are_those bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee
}

@test "pinfs-tree(7): READING AND COPYING" {
	one_peer
	pins_fill 3
	placeholder["host:"]=$H/remote
	mkdir "$H/remote"
	printf '#!/bin/sh\necho 2026-12-24\n' >"$H/bin/date" # the day must not change between the commands
	chmod +x "$H/bin/date"
	typed <<'EOF'
$ touch backups/$(date +%F).json
$ scp backups/$(date +%F).json host:
EOF
	pins_same "$H/remote/2026-12-24.json"
	typed '$ cd' '$ cp -a ~/pinfs copy'
	rm "$M/pins/$(cid_of pin1).json"
	typed '$ cp copy/state/import ~/pinfs/state/import'
	pins_same "$exported"
}

@test "pinfs-tree(7): batch and state/import" {
	one_peer
	export OLD1 OLD2
	OLD1=$(cid_of pin1) OLD2=$(cid_of pin2)
	placeholder["cids.txt"]=$H/cids.txt placeholder["old.txt"]=$H/old.txt placeholder["backup.json"]=$H/backup.json
	dump_lines 4 | cids >"$H/cids.txt"
	cid_of pin3 >"$H/old.txt"
	typed '$ cp cids.txt batch'
	pins_are 4
	cp "$M/state/export" "$H/backup.json"
	typed <<'EOF'
$ printf -- '-%s\n' $OLD1 $OLD2 | cat > batch
$ sed 's/^/-/' old.txt | tee batch > /dev/null
EOF
	pins_are_those "$(cid_of pin4)"
	zstd -q "$H/backup.json"
	for command in 'rsync -a backup.json state/import' 'zstd -dc backup.json.zst > state/import'; do
		touch "$M/pins/$(cid_of extra).json"
		typed "\$ $command"
		pins_same "$H/backup.json"
	done
}

@test "input.md: Encodings" {
	one_peer
	placeholder["site.json"]=$H/site.json
	printf '{\n  "name": "café"\n}\n' | iconv -f UTF-8 -t WINDOWS-1252 >"$H/site.json"
	typed <<'EOF'
$ cp site.json pins/QmYwAPJzv5CZsnA625s3Xf2nemtYgPpHdWEz79ojWKPbdG.json
cp: error writing 'pins/QmYw....json': Invalid argument
[1]
$ head -n 1 why
... line 2, column ...0xe9 is not UTF-8...iconv...
$ iconv -f WINDOWS-1252 -t UTF-8 site.json > pins/QmYwAPJzv5CZsnA625s3Xf2nemtYgPpHdWEz79ojWKPbdG.json
EOF
	[ -d "$M/by-name/café" ]
}

@test "input.md: Values" {
	one_peer
	pin=$M/pins/$(cid_of one).json
	# The times are given as timestamps, since a new expire_at must not be in the past.
	while read -r time; do
		echo "{\"timestamp\":\"$time\"}" >"$pin"
		expected=2026-12-31T23:59:59Z
		[ "$time" != "2026-12-31 23:59 +0100" ] || expected=2026-12-31T22:59:00Z
		[ "$(json_value timestamp "$pin")" = "$expected" ]
		rm "$pin"
	done <<'EOF'
2026-12-31T23:59:59Z
2026-12-31 23:59 +0100
Thu Dec 31 23:59:59 UTC 2026
Thu, 31 Dec 2026 23:59:59 GMT
2026-12-31 23:59:59 +0000 UTC
Fri Jan 01 2027 00:59:59 GMT+0100 (CET)
1798761599
1798761599000
/Date(1798761599000)/
EOF
	for number in 3 '"3"' 3.0 3e0; do
		echo "{\"shard_size\":$number,\"type\":\" Direct \"}" >"$pin"
		[ "$(json_value shard_size "$pin") $(json_value mode "$pin")" = "3 direct" ]
		rm "$pin"
	done
	for value in '"shard_size":"1,000"' '"expire_at":"01/02/2026"'; do
		typed "\$ echo '{$value}' > $pin" '[1]'
	done
}

@test "input.md: state/import, and Files to convert first" {
	skip_without_go
	kubo_at 1
	one_peer
	cid=$(kubo_add 1 one) extra=$M/pins/$(cid_of extra).json
	kubo_on 1 'pin/rm?arg=QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn' # the empty folder that Kubo pins
	touch "$M/pins/$cid.json"
	wait_for 30 status_is "$cid" pinned
	for command in 'ipfs-cluster-ctl --enc=json pin ls' 'ipfs-cluster-ctl --enc=json status' \
		'curl -sf http://127.0.0.1:9094/allocations' 'curl -sf http://127.0.0.1:9094/pins' \
		'ipfs pin ls' 'ipfs pin ls --names' 'ipfs pin ls --enc=json' 'ipfs pin ls --enc=json --stream'; do
		wait_for 30 status_is "$cid" pinned
		typed "\$ $command > ~/list" '$ cp ~/list state/import'
		pins_are_those "$cid"
	done
	typed '$ ipfs-cluster-ctl --enc=json pin ls > state/import' '$ jq -r .state state/import.result' 'done'
	pins_are_those "$cid"

	placeholder["FILE"]=$H/file
	for program in gzip zstd xz bzip2; do
		command -v "$program" >/dev/null || continue
		"$program" -c <"$M/state/export" >"$H/file"
		touch "$extra"
		typed "\$ $program -dc FILE > state/import"
		pins_are_those "$cid"
	done
	printf 'size,cid\n3,%s\n' "$(cid_of two)" >"$H/file"
	typed "\$ grep -owE '(Qm|baf)[0-9A-Za-z]{40,}' FILE > batch"
	pins_are_those "$cid" "$(cid_of two)"
}

@test "http.md: Pin from another IPFS node" {
	kubo_at 1
	peer_init 1 crdt '.api.pinsvcapi.basic_auth_credentials = {ann: "PASSWORD"}'
	peer_start 1
	placeholder["CID"]=$(kubo_add 1 one)
	wait_for 20 rest 1 id
	typed <<'EOF'
$ token=$(curl -s -u ann:PASSWORD -X POST http://127.0.0.1:9097/token | jq -r .token)
$ ipfs pin remote service add cluster http://127.0.0.1:9097 "$token"
$ ipfs pin remote add --service=cluster --name=photos CID
$ ipfs pin remote ls --service=cluster
CID...pinned...photos
EOF
	pins_are_those "$(cid_of one)"
	typed '$ ipfs pin remote rm --service=cluster --name=photos'
	pins_are 0
}

# bats test_tags=root
@test "http.md: Secure it, and Metrics" {
	machines 1 2
	peer_init 1 crdt '. + {
"api": { "restapi": {
  "http_listen_multiaddress": "/ip4/0.0.0.0/tcp/9094",
  "basic_auth_credentials": { "ann": "a long password" },
  "ssl_cert_file": "server.pem", "ssl_key_file": "server.key"
} },
"observations": {"metrics": {"enable_stats": true}}
}'
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=alice \
		-addext "subjectAltName=IP:$(host_ip 1)" -keyout "$C/server.key" -out "$C/server.pem"
	peer_start 1
	request=(at 2 curl -s -m 20 --cacert "$C/server.pem" -o /dev/null -w '%{http_code}' -X POST
		"https://$(host_ip 1):9094/pins/$(cid_of one)")
	wait_for 20 "${request[@]}"
	[ "$("${request[@]}")" = 401 ]
	[ "$("${request[@]}" -u 'ann:a long password')" = 200 ]
	pins_are_those "$(cid_of one)"
	wait_for 20 typed '$ curl -sf http://127.0.0.1:8888/metrics' '...ipfscluster_pins 1...'
	for name in pinfs_kubo_up ipfscluster_pins_pin_error pinfs_peers pinfs_store_free_bytes; do # those of operating.md
		grep -E "^${name}[ {]" <<<"$output"
	done
}

@test "http.md: Add content, and IPFS proxy" {
	skip_without_go
	one_peer
	placeholder["CID"]=$(cid_of one)
	wait_for 20 rest 1 id
	typed "\$ curl -X POST 'http://127.0.0.1:9095/api/v0/pin/add?arg=CID'" # without Kubo
	pins_are_those "$(cid_of one)"
	kubo_at 1
	echo two >"$H/two"
	echo three >"$H/three"
	wait_for 30 grep '"up": true' "$M/ipfs/id.json"
	typed <<'EOF'
$ ipfs --api /ip4/127.0.0.1/tcp/9095 pin ls
CID recursive...
$ ipfs --api /ip4/127.0.0.1/tcp/9095 pin rm CID
$ ipfs --api /ip4/127.0.0.1/tcp/9095 add ~/two
$ ipfs-cluster-ctl add ~/three
$ ipfs --api /ip4/127.0.0.1/tcp/9095 repo stat
...RepoSize...
$ ipfs --api /ip4/127.0.0.1/tcp/9095 repo gc
$ ipfs add -q --only-hash ~/two ~/three
EOF
	pins_are_those "$output"
}

@test "operating.md: Upgrade the program" {
	peer_init 1
	peer_start 1
	touch "$M/pins/$(cid_of one).json"
	mkdir "$H/downloads"
	ln -s "$PINFS" "$H/downloads/pinfs"
	typed <<'EOF'
alice$ install -m 755 ~/downloads/pinfs ~/bin/pinfs
alice$ fusermount3 -u ~/pinfs
alice$ pinfs ~/pinfs
alice$ until grep -qx 1 ~/pinfs/health/ready; do sleep 1; done
EOF
	pins_are_those "$(cid_of one)"
}

# bats test_tags=root
@test "operating.md: Change the cluster secret" {
	cluster crdt . 1 2
	typed <<'EOF'
alice$ (umask 077; head -c 32 /dev/urandom | od -An -v -tx1 | tr -d ' \n' > ~/secret)
EOF
	secret=$(<"$H/secret")
	cp "$H/secret" "$(home 2)"
	for me in alice bob; do
		typed <<'EOF'
$ fusermount3 -u ~/pinfs
$ pinfs --init --custom-secret < ~/secret
$ pinfs ~/pinfs
$ rm ~/secret
EOF
	done
	wait_for 60 typed "alice\$ jq -r 'select(.alive) | .id' ~/pinfs/peers/*.json" ...12D3KooWBob...
	[ "$(jq -r '.cluster | .secret + .peername' "$C/service.json")" = "${secret}host1" ]
}

# bats test_tags=root
@test "operating.md: Take a host out of service" {
	machines 1 3
	kubo_at 1 3
	cluster crdt . 1 3
	cid=$(kubo_add 3 one)
	kubo_add 1 one
	wait_for 30 pin_on 1 "$cid" 3
	wait_for 30 kubo_pins 3 "$cid"
	typed <<'EOF'
alice$ echo 12D3KooWCarol > ~/pinfs/peers/remove
carol$ until sleep 10 && ! grep -q 12D3KooWCarol ~/pinfs/state/export && [ "$(jq .kept ~/pinfs/status/summary.json)" = 0 ]; do :; done
carol$ fusermount3 -u ~/pinfs
EOF
	kubo_pins 1 "$cid"
}

# bats test_tags=root
@test "operating.md: Take a host out of service, and release its copies" {
	machines 1 3
	kubo_at 3
	cluster crdt '.allocator.balanced.allocate_by = ["tag:group"]' 1 3 # alice has no Kubo, and confirms no copy
	cid=$(kubo_add 3 one)
	wait_for 30 pin_on 1 "$cid" 3
	wait_for 30 status_is "$cid" pinned "$(mnt 3)"
	typed 'alice$ echo 12D3KooWCarol > ~/pinfs/peers/remove'
	wait_for 30 grep "$cid" "$(mnt 3)/ipfs/kept"
	typed 'carol$ for cid in $(cat ~/pinfs/ipfs/kept); do echo $cid > ~/pinfs/ipfs/release; done'
	wait_for 30 fails kubo_pins 3 "$cid"
}

@test "operating.md: Restore a backup to a new cluster" {
	peer_init 1
	peer_init 2
	peer_start 1
	dump_lines 1 | jq -c --arg old "$(peer_id 2)" \
		'.replication_factor_min = 1 | .replication_factor_max = 1 | .allocations = [$old]' >"$H/pins.json"
	typed <<'EOF'
alice$ sed '1i {"import":{"allocations":[]}}' ~/pins.json > ~/restore.json
alice$ cp ~/restore.json ~/pinfs/state/import
EOF
	[ "$(jq -r '.allocations[]' "$M/state/export")" = "$(peer_id 1)" ]
}

# bats test_tags=root
@test "recovery.md: Copies of content after the loss of a host; pinfs-tree(7): peers/repin" {
	cluster crdt '.allocator.balanced.allocate_by = ["tag:group"]' 1 2
	wait_for 30 pin_on 1 "$(cid_of one)" 2
	peer_stop 2 KILL
	wait_for 60 grep "fewer live copies" "$M/health/problems"
	typed 'alice$ echo 1 > ~/pinfs/peers/repin'
	[ "$(jq -r '.allocations[]' "$M/state/export")" = "$(peer_id 1)" ]
}

# bats test_tags=root
@test "recovery.md: a repaired machine is ready when it has all pins" {
	cluster raft . 1
	machines 2
	pins_fill 50
	peer_init 2 raft
	typed <<'EOF'
bob$ pinfs --bootstrap /ip4/10.77.0.1/tcp/9096/p2p/12D3KooWAlice ~/pinfs
bob$ until grep -qx 1 ~/pinfs/health/ready; do sleep 1; done     # it has all pins
EOF
	agree 1 2
}

@test "recovery.md: A damaged disk, A disk that is full or read-only, and Another version of LMDB" {
	peer_init 1
	peer_start 1
	pins_fill 3
	typed '$ cp ~/pinfs/state/export ~/pins.json'
	peer_stop 1
	typed <<'EOF'
$ mv ~/.ipfs-cluster/lmdb/data.mdb ~/damaged.mdb
$ pinfs
$ cp ~/pins.json ~/pinfs/state/import
EOF
	pins_same "$exported"
	peer_stop 1

	typed '$ mv ~/.ipfs-cluster/lmdb ~/.ipfs-cluster/lmdb.old' '$ pinfs' '$ cp ~/pins.json ~/pinfs/state/import'
	pins_same "$exported"
	peer_stop 1

	chmod -R a-w "$C"
	mkdir "$T/usb"
	placeholder["/mnt/usb"]=$T/usb
	typed <<'EOF'
alice$ pinfs -o offline,ro ~/pinfs
alice$ cp ~/pinfs/state/export /mnt/usb/pins.json
EOF
	cmp "$exported" "$T/usb/pins.json"
}
