#!/usr/bin/env bats
# The examples of docs/http.md, SECURITY.md, the manual pages, and some short sections of other pages work as they are
# printed. lib/examples.bash reads them from the pages, and the tests check their effects. The examples of a page are
# one test, so that they share their peers.
# shellcheck disable=SC2154,SC2016,SC2034 # The libraries set and read these variables, and the shells of the users expand the commands.
# bats file_tags=root
load ../bats/lib/common
load ../bats/lib/source
load lib/hosts
load lib/examples

setup_file() {
	journey_begin
	host_add 1
	host_add 2
}

setup() {
	skip_without_kubo
	accounts_there || skip "there are no ordinary users"
	users_make
	H=$(home alice)
}

teardown() {
	journey_log
	stop bob
	stop alice
	unmount alice
	[ ! -e "$H.kubo.pid" ] || stop_pid "$(pid_of "$H.kubo")"
}

# store PATH TEXT: stores a file below alice's files/.
store() {
	at alice "mkdir -p ~/pinfs/files/${1%/*}; echo $2 >~/pinfs/files/$1; sync ~/pinfs/files/"
}

# snapshot: prints the name of the first snapshot in the archive of the examples.
snapshot() {
	local files=("$disks"/usb/pinfs/*Z.car)
	basename "${files[0]}" .car
}

# pin_has CID FILTER: whether alice has that pin, and it passes the jq filter.
pin_has() {
	at alice "jq -e '$2' ~/pinfs/pins/$1.json"
}

# lacks_pin CID
lacks_pin() {
	at alice "test -e ~/pinfs/README -a ! -e ~/pinfs/pins/$1.json"
}

@test "the examples of docs/http.md work" {
	local page=docs/http.md cid password=(' -u ann ' " -u 'ann:a long password' ")
	skip_without_go
	ln -s "$peers_bin/ipfs-cluster-ctl" "$H/bin"
	start alice ./run ''
	cid=$(at alice 'mkdir photos; echo hello >photos/hello.txt; echo report >report.pdf; echo one | ipfs add -Q --pin=false')

	type_section $page "Use ipfs-cluster-ctl" CID "$cid"
	[[ $printed == "$cid | photos:"*alice-pc* ]]
	pin_has "$cid" '.name == "photos"'
	at alice "rm ~/pinfs/pins/$cid.json"
	type_section $page "Add content"
	wait_for 30 at alice 'diff -r ~/photos ~/pinfs/files/photos'
	at alice 'rm ~/pinfs/pins/*.json' # A later example removes a pin by that name.

	type_section $page "IPFS proxy"
	grep -x "$(at alice 'ipfs add -Qn report.pdf') recursive" <<<"$printed"
	pin_has "$(at alice 'ipfs add -Qn report.pdf')" .cid

	store docs/tax.txt final
	at alice "mkdir $disks/usb/pinfs; echo $disks/usb/pinfs >~/pinfs/archive/daily"
	wait_for 30 at alice 'grep "done for today" ~/pinfs/archive/daily'
	section_open $page "Upload and download files" 2026-12-24T03-00-00Z "$(snapshot)"
	type_until tax.txt
	[[ $printed == *"$(snapshot)"* ]]
	type_rest
	prints alice 'cat ~/pinfs/files/papers/report.pdf; tar -xOf papers.tar; cat tax.txt' $'report\nreport\nfinal'

	stop alice
	at alice "$(block_of docs/web-page.md "From a phone" 1); cd"
	config_set "$H/.ipfs-cluster" '. * $page | .api.pinsvcapi.basic_auth_credentials = .api.restapi.basic_auth_credentials' \
		--argjson page "{$(block_of $page "Secure it" 1)}"
	start alice ./run ''
	section_open $page "Secure it" "${password[@]}"
	type_until ipfs-cluster-ctl
	[[ $printed == *'"peername":"alice-pc"'* ]]
	type_rest
	[[ $printed == "12D3KooW"*" | alice-pc | "* ]]
	prints alice 'curl -s -o /dev/null -w "%{http_code}" --cacert ~/.ipfs-cluster/server.pem https://127.0.0.1:9094/id' 401

	section_open $page "Pin from another IPFS node" "${password[@]}" 'curl ' 'curl -s ' '"TOKEN"' '"..."' CID "$cid"
	type_until 'service add'
	fill_in TOKEN "$(jq -r .token <<<"$printed")"
	type_until 'remote rm'
	grep -x "$cid.pinned.holiday" <<<"$printed"
	pin_has "$cid" '.name == "holiday"'
	type_rest
	lacks_pin "$cid"
}

@test "the examples of pinfs-tree(7) work in the mount" {
	# These CIDs contain their content. That of the last one is no valid block, so Kubo cannot pin it.
	local page=docs/man/pinfs-tree.7.scd one=bafkqaa3pnzsq two=bafkqaa3uo5xq broken=bafyaablimvwgy3y
	start alice ./run ''
	start bob "$(at alice 'tail -n 1 ~/pinfs/peers/invite')" 'Joined: ...'
	# No file can be created in the root of the mount, so the files of the examples are in the home folder.
	at alice "cd ~/pinfs; CID=$one; printf '%s\n' $one $two >~/cids.txt"

	section_open $page pins/
	type_next
	pin_has $one '.name == ""'
	type_until 'rm '
	pin_has $one '.name == "site"'
	type_rest
	lacks_pin $one

	at alice "touch pins/$two.json; rm pins/$two.json"
	section_open $page "state/removed, state/removed.all"
	type_next
	pin_has $two .cid
	at alice "rm pins/$one.json pins/$two.json"
	type_rest
	pin_has $one '.name == "site"'
	lacks_pin $two

	section_open $page batch
	type_next
	pin_has $two '.expire_at < "2000"'
	at alice "touch pins/$broken.json"
	wait_for 30 at alice "test -L status/by/error/$broken.json"
	type_rest
	pin_has $two '.expire_at > (now + 364 * 86400 | todate)'
	lacks_pin $broken

	section_open $page 'status/<cid>.json'
	wait_for 30 prints alice "${commands[0]} | sort" $'alice-pc pinned\nbob-pc pinned'

	section_open $page Encodings FILE "$H/list"
	printf '%s caf\xe9\n' $one >"$H/list"
	type_next
	pin_has $one '.name == "café"'
	gzip <<<"$one packed" >"$H/list"
	type_rest
	pin_has $one '.name == "packed"'

	section_open $page state/import
	type_next
	at alice "rm pins/$one.json"
	type_rest
	pin_has $one '.name == "packed"'
	block_of $page state/import 2 >"$H/options"
	at alice "grep $two ~/backup.json | cat ~/options - >state/import"
	pin_has $two '.replication_factor_min == 1'
	pin_has $one .cid
	at alice 'rm pins/*.json'

	store photos/hello.txt hello
	section_open $page status/copies
	fill_in "$(grep -o 'bafy[a-z0-9]*' <<<"${outputs[*]}")" bafy...
	type_next
	at alice 'jq -e ".replication_factor_min == 2" by-name/photos/*.json'
	wait_for 30 at alice 'grep ^2/2 status/copies'
	type_rest

	section_open $page archive/
	type_until archive/restore
	at alice 'rm -r files/photos; sync files/; rm -r files/photos~versions'
	type_rest
	wait_for 30 prints bob 'cat ~/pinfs/files/photos/hello.txt' hello

	type_section $page peers/maintenance
	wait_for 30 prints alice 'cat peers/maintenance' 20...Z
	wait_for 30 prints bob 'cat ~/pinfs/peers/maintenance' 20...Z
	at alice 'echo 0 >peers/maintenance'
	section_open docs/machines.md "Stop a machine for a while"
	at alice "${commands[0]}"
	prints alice 'cat peers/maintenance' 20...Z

	type_section docs/machines.md "Spread copies over a new machine"
	wait_for 30 at alice 'grep balance audit'

	# The third peer has no address of the others, and no mDNS.
	host_add 3
	ours_init 3 '.consensus.crdt.cluster_name = "ipfs-cluster"'
	config_set "$(cfg 3)" '.cluster.secret = $alice[0].cluster.secret' --slurpfile alice "$H/.ipfs-cluster/service.json"
	ours_start 3
	type_section $page peers/add 192.0.2.7 "$(host_ip 3)" 12D3KooW... "$(peer_id 3)"
	wait_for 30 at alice "grep -F $(peer_address 3) config/peerstore"
	pinfs_stop "$(mnt 3)"
}

@test "the examples of pinfs(1) work with a Kubo of your own that has the password of SECURITY.md" {
	local page=docs/man/pinfs.1.scd section=(SECURITY.md "Give Kubo a password")
	(kubo_repo "$H/.ipfs" 127.0.0.1 5001)
	printf '%s\n' /key/swarm/psk/1.0.0/ /base16/ "$cluster_secret" >"$H/.ipfs/swarm.key"
	chown -R user: "$H/.ipfs"
	chmod 755 "$H/.ipfs"
	install_pinfs alice
	at alice 'pinfs --init; mkdir site; echo hello >site/index.html'

	stage "SECURITY.md: the commands need one shell, and the table has further ones"
	page_open "${section[@]}"
	at alice "$(printf '%s\n' "${commands[@]}")"
	at alice "$(section_of "${section[@]}" | sed -n 's/^|.*| `\(.*\)` |$/\1/p')"
	entering alice
	"${becoming[@]}" IPFS_TELEMETRY=off ipfs daemon >"$H.kubo.log" 2>&1 3>&- &
	echo $! >"$H.kubo.pid"
	wait_for 30 grep 'Daemon is ready' "$H.kubo.log"
	prints alice 'curl -s -o /dev/null -w "%{http_code}" -X POST http://127.0.0.1:5001/api/v0/id' 403
	run -7 on 1 curl -s -m 20 http://127.0.0.1:5002/ # The gateway was there.
	[ "$(stat -c %a "$H/.ipfs")" = 700 ]

	section_open $page EXAMPLES
	type_until fusermount3
	[[ $printed == ?/1\ bafy*\ site ]]
	store docs/tax.txt final
	at alice "mkdir $disks/usb/pinfs; echo $disks/usb/pinfs >~/pinfs/archive/save"
	type_rest
	fails mounted "$H/pinfs"

	type_section $page "LOOKING INTO A BACKUP" 2027-01-03T02-00-00Z "$(snapshot)"
	prints alice 'cat tax.txt' final
	fails has_view alice
}

@test "the lines for fstab in pinfs(1) mount a peer with the example of pinfs.json(5)" {
	local line lines
	pinfs_init "$C"
	block_of docs/man/pinfs.json.5.scd EXAMPLES 1 |
		sed "s/<64 hexadecimal digits>/$cluster_secret/; s,/var/lib/pinfs,$H/data," >"$C/service.json"
	install_pinfs alice
	mount --bind "$H/bin" /usr/local/sbin # This is the path of the system.
	mkdir "$M"
	lines=$(block_of docs/man/pinfs.1.scd "FSTAB AND SYSTEMD" 1)
	while read -r line; do
		sed "s,/etc/pinfs,$C,; s,/mnt/pinfs,$M," <<<"$line" >"$H/fstab"
		timeout $((30 * PINFS_SLOW)) mount --fstab "$H/fstab" "$M" 3>&-
		[ "$(json_value id "$M/peers/self")" = "$(peer_id 1)" ]
		as other touch "$M/pins/$(cid_of "$line").json"
		umount "$M"
		wait_for 30 fails pgrep -x pinfs
	done <<<"$lines"
	umount /usr/local/sbin
	[ -s "$H/data/data.mdb" ]
}

# lose TEXT PATH: deletes the blocks with the text from alice's Kubo, and waits until the path is known as damaged.
lose() {
	grep -rlF "$1" "$H/.ipfs/blocks" | xargs rm
	at alice 'echo fast >~/pinfs/ipfs/scrub'
	wait_for 30 at alice "grep ' $2\$' ~/pinfs/status/damaged"
}

@test "the examples of docs/repair.md and pinfs-files(7) bring files back, and the peer then starts afresh" {
	local page=docs/repair.md id
	timers heal=1s disk_check=1s
	start alice ./run ''
	store thesis/chapter.txt first
	wait_for 30 at alice 'grep "^1/1 .* thesis$" ~/pinfs/status/copies'
	moment
	at alice 'rm ~/pinfs/pins/*.json'
	wait_for 30 at alice 'grep folders_vanished ~/pinfs/health/problems.json'
	type_section docs/problems.md "Problems for scripts"
	[ "$printed" = folders_vanished ]
	type_section docs/monitoring.md "Dismiss a report"
	wait_for 30 prints alice "cat ~/pinfs/health/problems" ''

	section_open $page "A wrong date"
	type_until '$TIME'
	at alice "TIME=$(basename "${printed%/thesis}")"
	type_rest
	prints alice 'cat ~/pinfs/files/thesis/chapter.txt' first

	store site/index.html good
	store site/index.html bad
	type_section docs/man/pinfs-files.7.scd "EARLIER VERSIONS" 2026-12-24T09-30-00Z "$(at alice 'cd pinfs; ls files/site~versions')"
	prints alice 'cat files/site/index.html' good

	store films/holiday.mp4 "a long holiday"
	wait_for 30 at alice 'grep "^1/1 .* films$" status/copies'
	type_section docs/man/pinfs-files.7.scd "Freeing the space of one name"
	run -1 grep -rF "a long holiday" "$H/.ipfs/blocks"
	at alice cd

	at alice 'mkdir -p files-backup/photos/2024; echo water >files-backup/photos/2024/lake.txt
		{ head -c 1M /dev/urandom; echo the end of the film; } >files-backup/photos/film.mp4
		cp -a files-backup/photos pinfs/files/'
	type_section docs/monitoring.md "Wait for files"
	prints alice 'cat ~/pinfs/status/files; ls ~/pinfs/by-name/photos' bafy...json
	stop alice # The caches would still have the lost content.
	start alice ./run ''
	lose lake.txt 2024
	type_section $page "Bring them back, or remove them"
	wait_for 30 at alice 'diff -r {files-backup,pinfs/files}/photos/2024'

	lose "the end of the film" film.mp4
	type_section $page "Your backups stay intact"
	[[ $printed == *"Input/output error"* ]]
	cmp -n 1M "$H/files-backup/photos/film.mp4" "$H/rescued.mp4"
	section_open docs/monitoring.md "Which copies count"
	wait_for 30 at alice "${commands[0]} | grep '^0/1 .* photos\$' && ${commands[1]} | grep photos"

	id=$(json_value id "$H/.ipfs-cluster/identity.json")
	stop alice
	type_section docs/installing.md "Start afresh"
	start alice ./run ''
	[ "$(json_value id "$H/.ipfs-cluster/identity.json")" != "$id" ]
	store notes/list.txt milk
	prints alice 'ls ~/pinfs/files/' notes
}

@test "a peer changes from crdt to raft as docs/raft.md says, and keeps its identity and its secret" {
	local identity='jq -r ".id // .cluster.secret" ~/.ipfs-cluster/{identity,service}.json' before
	skip_without_raft
	install_pinfs alice
	at alice "pinfs --init; pinfs ~/pinfs; touch pinfs/pins/$(cid_of one).json; cp pinfs/state/export pins.json"
	before=$(at alice "$identity")
	unmount alice
	section_open docs/raft.md "From crdt to raft, and back"
	type_next
	fill_in --custom-secret "--custom-secret <<<$(grep -oE '[0-9a-f]{64}' <<<"$printed")"
	type_rest
	at alice 'pinfs ~/pinfs; cp pins.json pinfs/state/import'
	prints alice "jq -r .consensus pinfs/state/info.json; $identity" "raft  $before"
	pin_has "$(cid_of one)" .cid
}
