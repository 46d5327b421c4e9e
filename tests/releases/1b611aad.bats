#!/usr/bin/env bats
# The examples in the README and the manual of release 1b611aad work with this build, as they were printed.
# Examples that an earlier release had printed already, such as the session of the README, are in 5374e95.bats,
# which also says what is replaced, and in abaefe0d.bats. The last tests follow the advice of
# docs/early-builds.md for three changes that scripts of this release can notice.
#
# Not typed:
# - ./run, ./test, meson, package managers and systemctl: tests/package runs them.
# - The options of `docker run` in operating.md, which need Docker, and the lines for nginx and Apache in http.md.
# - The lists of Pinata and nft.storage in input.md, of which the page prints no example.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # variables of the libraries, and of one test
# shellcheck disable=SC2016,SC2079 # commands and placeholders are text
load ../bats/lib/common
load ../interop/lib/hosts
load ../interop/lib/raft
load lib/released

release=1b611aad

@test "pinfs-tree(7): status/errors and status/missing" {
	kubo_at 1
	one_peer
	printf '#!/bin/sh\n{ echo "$2 to $3"; cat; } >~/mail\n' >"$H/bin/mail"
	chmod +x "$H/bin/mail"
	cid=$(kubo_add 1 one)
	touch "$M/pins/$cid.json"
	typed '$ until test ! -s status/missing; do sleep 10; done'
	kubo_pins 1 "$cid"
	typed '$ test -s status/errors && mail -s "pins failed" root < status/errors' '[1]'
	[ ! -e "$H/mail" ]
	broken=$(broken_block)
	touch "$M/pins/$broken.json"
	wait_for 30 typed '$ test -s status/errors && mail -s "pins failed" root < status/errors' \
		'$ cat ~/mail' "pins failed to root...$broken..."
}

@test "pinfs-tree(7): peers/maintenance; operating.md: Stop a host for a while" {
	one_peer
	for command in 'echo 1h > peers/maintenance' 'echo 2h > ~/pinfs/peers/maintenance'; do
		begun=$EPOCHSECONDS
		typed "\$ $command"
		[ $((($(date -f "$M/peers/maintenance" +%s) - begun + 60) / 3600)) = "${command:5:1}" ]
	done
}

@test "input.md: the forms in the table" {
	one_peer
	cid=$(cid_of one)
	pin=$M/pins/$cid.json
	placeholder["FILE"]=$H/file placeholder["CID"]=$cid
	for line in CID /ipfs/CID ipfs://CID https://ipfs.io/ipfs/CID https://CID.ipfs.dweb.link ' "CID" ' +CID \
		'+CID {"name":"site"}' '["CID"]'; do
		echo "${line/CID/$cid}" | cat >"$M/batch"
		pins_are_those "$cid"
		echo "-$cid" | cat >"$M/batch"
		pins_are 0
	done
	for option in '"shard_size":"1.5 GiB"' '"Shard Size":"100MB"' '"expire_in":"1h30m"' '"expire-in":"90d"' \
		'"expire_in":"2 weeks"' '"replication":1'; do
		echo "{$option}" >"$pin"
		jq -e '.shard_size > 0 or .expire_at > "2" or .replication_factor_max == 1' "$pin"
		rm "$pin"
	done
	typed '$ echo "- CID" | cat > batch' '[1]' "\$ echo '{\"expires_at\":\"2999-01-01T00:00:00Z\"}' > pins/CID.json" '[1]'

	printf 'cid,name,expire_at,meta-owner\n%s,café,2999-01-01T00:00:00Z,web\n' "$cid" | iconv -f UTF-8 -t WINDOWS-1252 >"$H/file"
	typed '$ iconv -f WINDOWS-1252 -t UTF-8 FILE > batch'
	jq -e '.name == "café" and .expire_at == "2999-01-01T00:00:00Z" and .metadata.owner == "web"' "$pin"
	cid_of two | gzip >"$H/file"
	typed '$ gzip -dc FILE > batch'
	pins_are_those "$cid" "$(cid_of two)"
}

@test "operating.md: Commands for scripts" {
	kubo_at 1
	peer_init 1
	peer_start 1
	one=$(kubo_add 1 one) two=$(kubo_add 1 two)
	placeholder["bafkreiOne"]=$one placeholder["bafkreiTwo"]=$two
	touch "$M/pins/$one.json" "$M/pins/$two.json"
	typed <<'EOF'
alice$ until jq -es 'all(.[]; [.peer_map[].status] - ["remote"] | unique == ["pinned"])' ~/pinfs/status/{bafkreiOne,bafkreiTwo}.json; do sleep 2; done
EOF
	kubo_pins 1 "$one"
	kubo_pins 1 "$two"

	# This command never ends, and diff fails in it whenever there are new events.
	cat >"$H/follow" <<'EOF'
while sleep 2; do tail -n 10000 ~/pinfs/events > ~/events.new && diff -N ~/events.old ~/events.new | sed -n 's/^> //p' && mv ~/events.new ~/events.old; done
EOF
	at 1 bash "$H/follow" >"$H/printed" 2>/dev/null 3>&- &
	wait_for 20 grep "$two" "$H/printed"
	peer_stop 1
	peer_start 1
	touch "$M/pins/$(cid_of three).json"
	wait_for 20 grep "$(cid_of three)" "$H/printed"
	[ "$(grep '"event":"pin"' "$H/printed" | cids)" = "$one"$'\n'"$two"$'\n'"$(cid_of three)" ]
}

# bats test_tags=root
@test "operating.md: Take a host out of service" {
	cluster crdt '.allocator.balanced.allocate_by = ["tag:group"]' 1 3
	wait_for 30 pin_on 1 "$(cid_of one)" 3
	wait_for 30 ours_has 3 "$(cid_of one)"
	typed <<'EOF'
alice$ echo 12D3KooWCarol > ~/pinfs/peers/remove
carol$ until sleep 10 && ! grep -q 12D3KooWCarol ~/pinfs/state/export && [ "$(jq .kept ~/pinfs/status/summary)" = 0 ]; do :; done
carol$ fusermount3 -u ~/pinfs
EOF
	[ "$(jq -r '.allocations[]' "$M/state/export")" = "$(peer_id 1)" ]
}

# bats test_tags=root
@test "recovery.md: Backup" {
	peer_init 1
	mkdir "$M" "$T/backup"
	peer_start 1
	pins_fill 3
	placeholder["/mnt/pinfs"]=$M placeholder["/backup"]=$T/backup
	backup='root# mountpoint -q /mnt/pinfs && rsync -a --delete /mnt/pinfs/ /backup/pinfs/'
	typed 'alice$ cp ~/pinfs/state/export ~/pins.json' "$backup"
	peer_stop 1
	typed 'alice$ cp ~/pinfs/state/export ~/pins.json' '[1]' "$backup" '[32]'
	cmp "$exported" "$H/pins.json"
	cmp "$exported" "$T/backup/pinfs/state/export"
}

@test "recovery.md: A peer that does not start; http.md: GET /web/backup" {
	peer_init 1
	peer_start 1
	pins_fill 3
	wait_for 20 rest 1 id
	rest 1 web/backup | cmp - "$exported"
	peer_stop 1
	chmod -R a-w "$C"
	placeholder["FOLDER"]=$C
	typed '$ pinfs --export > pins.json' '$ pinfs --export FOLDER | cmp - pins.json'
	cmp "$exported" "$H/pins.json"
}

@test "joining.md: Replacing a Go peer, and the way back" {
	go_peer 1
	go_pin 1 "$(cid_of one)"
	go_end 1
	mkdir "$M"
	placeholder["FOLDER"]=$C placeholder["MOUNTPOINT"]=$M
	typed '$ pinfs -o config=FOLDER MOUNTPOINT'
	wait_for 30 typed '$ cat MOUNTPOINT/health/ready' 1
	pins_are_those "$(cid_of one)"
	touch "$M/pins/$(cid_of two).json"
	peer_stop 1
	typed '$ pinfs --export > pins.json'
	typed '$ echo y | ipfs-cluster-service state import pins.json' # it asks for a confirmation
	go_run 1
	go_has 1 "$(cid_of two)"
}

@test "joining.md: Replacing Go peers in raft mode" {
	skip_without_raft
	kubo_at 1 # without it, the Go peer does not become ready
	go_peer 1 --consensus raft
	wait_for 30 go_pin 1 "$(cid_of one)"
	go_end 1
	mkdir "$M"
	placeholder["MOUNTPOINT"]=$M
	typed '$ pinfs MOUNTPOINT'
	wait_for 30 is_ready 1
	pins_are_those "$(cid_of one)"
}

# advice TEXT: prints the command in docs/early-builds.md that begins with the text, with a prompt.
advice() {
	grep -o "\`$1[^\`]*\`" "$project/docs/early-builds.md" | tr -d '`' | sed -n '1s/^/$ /p' | grep .
}

@test "early-builds.md: a backup of a stopped mount point keeps the last copy" {
	peer_init 1
	peer_start 1
	pins_fill 3
	peer_stop 1
	mkdir -m 0 "$M" # as 1b611aad left it, with its note
	printf %s "$M" >"$C/lmdb/mounted"
	peer_start 1
	peer_stop 1
	[ ! -e "$M" ]

	mkdir "$M" "$T/backup" # one that the user has created
	placeholder["/mnt/pinfs"]=$M placeholder["/backup"]=$T/backup
	backup=$(advice 'test -e /mnt/pinfs')
	peer_start 1
	typed "$backup"
	peer_stop 1
	typed '$ ls -A ~/pinfs | wc -l' 0 "$backup" '[1]'
	cmp "$exported" "$T/backup/pinfs/state/export"

	typed "$(advice 'rmdir ~/pinfs')"
	peer_start 1
	peer_stop 1
	typed '$ rsync -a --delete /mnt/pinfs/ /backup/pinfs/' '[23]'
	cmp "$exported" "$T/backup/pinfs/state/export"
}

@test "early-builds.md: an archive of the mount leaves out the content below files" {
	kubo_at 1
	peer_init 1
	peer_start 1
	mkdir "$M/files/site"
	echo hello >"$M/files/site/index.html"
	sync "$M/files/site"
	# The link of a CID that is being unpinned, such as a temporary folder of files/, leads nowhere.
	wait_for 30 jq -e '.unpins == 0 and .status.pinned == 1' "$M/status/summary"
	typed '$ zip -qr all.zip pinfs' '$ unzip -Z1 all.zip' ...pinfs/files/site/index.html...
	typed '$ tar -chf all.tar pinfs' '$ tar -tf all.tar' ...pinfs/files/site/index.html...
	typed '$ cp -rL pinfs all' '$ cat all/files/site/index.html' hello
	typed "$(advice 'zip -ry')" '$ unzip -p pins.zip pinfs/state/export | cmp - pinfs/state/export' '$ unzip -Z1 pins.zip'
	[[ $output != *index.html* ]]
	typed '$ cp -a pinfs copy; rsync -a pinfs/ synced/; tar -cf pins.tar pinfs' '$ find copy synced; tar -tf pins.tar'
	[[ $output != *index.html* ]]
}

# bats test_tags=root
@test "early-builds.md: other hosts and the pinning service get answers from a new configuration" {
	machines 1 2
	listen='.api.restapi.http_listen_multiaddress = "/ip4/0.0.0.0/tcp/9094"
		| .api.ipfsproxy.listen_multiaddress = "/ip4/0.0.0.0/tcp/9095"'
	# answers [curl options]: prints the statuses of the REST API and the proxy for bob, and of the pinning service.
	answers() {
		local -a curl=(curl -s -m 20 -o /dev/null -w '%{http_code} ' "$@")
		at 2 "${curl[@]}" "http://$(host_ip 1):9094/id" &&
			at 2 "${curl[@]}" -X POST "http://$(host_ip 1):9095/api/v0/pin/ls" &&
			at 1 "${curl[@]}" http://127.0.0.1:9097/pins
	}
	answers_are() {
		peer_start 1
		wait_for 20 answers
		run -0 answers "${@:2}"
		peer_stop 1
		[ "$output" = "$1 " ]
	}
	peer_init 1 crdt "$listen"
	answers_are "200 200 200" # the configuration of 1b611aad

	typed '$ pinfs --init --force'
	config_set "$C" "$listen"
	answers_are "403 403 403"
	cp "$C/service.json" "$T/new.json"
	config_set "$C" '(.api.restapi, .api.pinsvcapi).basic_auth_credentials = {ann: "secret"}'
	answers_are "200 403 200" -u ann:secret
	cp "$T/new.json" "$C/service.json"
	typed "$(advice 'pinfs --init --http-rights all')"
	answers_are "200 200 200"
}
