#!/usr/bin/env bats
# Who may do what: each person has the same rights in the mount and at each HTTP interface.
load lib/common
load lib/http

# The users are in a group for one option each, and have to be in that of access= as well.
people='owner root reader writer keeper stranger'
options=allow_other,access=readers,write=writers,backup=keepers

setup_file() {
	journey_begin
	[ "$(id -u)" -eq 0 ] && accounts_there || return 0
	cat >>/etc/passwd <<-'END'
		reader:x:1101:1101::/:/bin/sh
		writer:x:1102:1102::/:/bin/sh
		keeper:x:1103:1103::/:/bin/sh
		stranger:x:1104:1104::/:/bin/sh
	END
	cat >>/etc/group <<-'END'
		readers:x:1201:reader,writer,keeper
		writers:x:1202:writer
		keepers:x:1203:keeper
	END
	peer_of user
	pinfs_init "$C"
	cp "$C/service.json" "$BATS_FILE_TMPDIR"
}

setup() {
	accounts_there || skip "there is only one user here"
	cat "$BATS_FILE_TMPDIR/service.json" >"$C/service.json"
	cid=$(cid_of "$BATS_TEST_NAME")
}

teardown() {
	journey_log
	[ ! -p /etc/group ] || umount -l /etc/group
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
}

# person NAME CMD...: runs CMD as this user.
person() {
	local name=$1
	shift
	case $name in
	owner) as user "$@" ;;
	root) "$@" ;;
	*) setpriv --reuid "$name" --regid "$(id -g "$name")" --init-groups --inh-caps=-all -- "$@" ;;
	esac
}

# port SECTION: prints the port of an interface.
port() {
	jq_remembered -r ".api.$1 | [.http_listen_multiaddress // .listen_multiaddress] | flatten[0] / \"/\" | .[4]" "$C/service.json"
}

# request NAME METHOD SECTION PATH [curl options]: as this user; prints the status.
request() {
	local name=$1 method=$2 section=$3 path=$4
	shift 4
	person "$name" curl -s -m $((20 * PINFS_SLOW)) -o /dev/null -w '%{http_code}' -X "$method" "$@" \
		"http://127.0.0.1:$(port "$section")$path"
}

# verdict STATUS: prints yes for a success, and no if the user lacks the right.
verdict() {
	case $1 in
	2??) echo yes ;;
	403) echo no ;;
	*) echo "status $1" ;;
	esac
}

# attempt CMD...: prints yes or no; any other error than a missing permission is printed.
attempt() {
	local text
	if text=$("$@" 2>&1 >/dev/null); then
		echo yes
	elif [[ $text == *"Permission denied"* ]]; then
		echo no
	else
		echo "$text"
	fi
}

# row EXPECTED WHAT CMD...: runs CMD for each person, who is in $who, and compares what it prints.
row() {
	local expected=$1 what=$2 who got=''
	shift 2
	for who in $people; do
		got+="$("$@") "
	done
	[ "$got" = "$expected " ] || {
		echo "$what: $got, not $expected"
		wrong=1
	}
}

file() { attempt person "$who" "$@"; }
http() { verdict "$(request "$who" "$@")"; }

# bats test_tags=root
@test "each person has the same rights in the mount and at each HTTP interface" {
	#              owner root reader writer keeper stranger
	local readers='yes yes yes yes yes no'
	local writers='yes yes no yes no no'
	local keepers='yes yes no no yes no'
	local only_owner='yes yes no no no no'
	local gone=12D3KooWFXzr1PQ6Uyv6DGVs67ZZN8DkRrceemyKFwEsWjswM3cR
	local pin=$M/pins/$cid.json dump=$BATS_FILE_TMPDIR/dump wrong=0 saved
	pinfs_start "$M" "$C" -o "$options"
	person owner touch "$pin"
	person owner cat "$M/state/export" >"$dump"

	row "$readers" 'a pin in the mount' file cat "$pin"
	row "$readers" 'the configuration in the mount' file cat "$M/config/service.json"
	row "$readers" 'a pin by REST' http GET restapi "/allocations/$cid"
	row "$readers" 'pins of the web page' http GET restapi /web/pins
	row "$readers" 'pins by the proxy' http POST ipfsproxy /api/v0/pin/ls

	row "$writers" 'changing a pin in the mount' file touch "$pin"
	row "$writers" 'changing a pin by REST' http POST restapi "/pins/$cid"
	row "$writers" 'changing a pin on the web page' http POST restapi /web/batch -d "+$cid"
	row "$writers" 'changing a pin by the proxy' http POST ipfsproxy "/api/v0/pin/add?arg=$cid"
	row "$writers" 'reallocation in the mount' file sh -c "echo 1 >'$M/peers/repin'"
	row "$writers" 'reallocation by REST' http POST restapi /peers/repin
	row "$writers" 'removing a member in the mount' file sh -c "echo $gone >'$M/peers/remove'"
	row "$writers" 'removing a member by REST' http POST restapi "/peers/remove/$gone"
	row "$writers" 'garbage collection in the mount' file sh -c ": >>'$M/ipfs/gc'"
	row "$writers" 'garbage collection by REST' http POST restapi /ipfs/gc
	row "$only_owner" 'freeing space in the mount' file sh -c ": >>'$M/ipfs/free'"
	row "$readers" 'copying ipfs/free' file cat "$M/ipfs/free"
	row 'status 404 no no no no no' 'freeing space by HTTP' http POST restapi '/web/free?name=none'
	row "$writers" 'a scrub in the mount' file sh -c ": >>'$M/ipfs/scrub'"

	row "$readers" 'the dump in the mount' file cat "$M/state/export"
	row "$readers" 'the dump by HTTP' http GET restapi /web/backup
	saved=$(person owner curl -s -X POST "$(api_url)/web/backups" | jq -er .name)
	row "$keepers" 'a saved dump in the mount' file cat "$M/backups/$saved"
	row "$keepers" 'a saved dump by HTTP' http GET restapi "/web/backup?name=$saved"
	row "$keepers" 'backups in the mount' file ls "$M/backups"
	row "$keepers" 'backups by HTTP' http GET restapi /web/backups
	row "$keepers" 'the audit in the mount' file cat "$M/audit"
	row "$keepers" 'latest changes on the web page' http GET restapi /web/changes
	row "$keepers" 'the mass-removal limit in the mount' file sh -c "echo 5 >'$M/state/allow'"
	row "$keepers" 'the mass-removal limit by REST' http POST restapi /state/allow/5
	row "$only_owner" 'a change beyond the limit' http POST restapi '/web/batch?allow=5' -d "+$cid"
	row "$keepers" 'an import in the mount' file sh -c "cat '$dump' >'$M/state/import'"
	row "$keepers" 'an import by HTTP' http POST restapi /web/restore --data-binary "@$dump"
	[ "$wrong" = 0 ]
}

# bats test_tags=root
@test "those who may only read see no content that is not pinned" {
	local other
	other=$(cid_of other)
	pinfs_start "$M" "$C" -o "$options"
	person owner touch "$M/pins/$cid.json"
	# 502: there is no Kubo
	[ "$(request reader GET restapi "/web/content/$cid") $(request reader GET restapi "/web/content/$other")" = '502 403' ]
	[ "$(request reader GET restapi "/web/content/$other/info")" = 403 ]
	[ "$(request writer GET restapi "/web/content/$other")" = 502 ]
	for path in "cat?arg=$cid" "get?arg=$cid" "ls/$cid"; do
		[ "$(request reader POST ipfsproxy "/api/v0/$path") $(request writer POST ipfsproxy "/api/v0/$path")" = '403 502' ]
	done
}

# bats test_tags=root
@test "the pinning service needs a password, because Kubo calls it for other users" {
	pinfs_start "$M" "$C" -o "$options"
	[ "$(request owner GET pinsvcapi /pins) $(request root GET pinsvcapi /pins)" = '403 403' ]
	pinfs_stop "$M"
	config_set "$C" '.api.pinsvcapi.basic_auth_credentials = { ann: "a long password" }'
	pinfs_start "$M" "$C" -o "$options"
	[ "$(request stranger GET pinsvcapi /pins -u "ann:a long password")" = 200 ]
}

# bats test_tags=root
@test "with allow_other alone, others read in the mount and by HTTP; without it, they do not" {
	local who=stranger
	pinfs_start "$M" "$C" -o allow_other
	[ "$(file ls "$M/pins") $(http GET restapi /web/pins) $(http POST restapi "/pins/$cid")" = 'yes yes no' ]
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	[ "$(file ls "$M/pins") $(http GET restapi /web/pins)" = 'no no' ]
	pinfs_stop "$M"
	pinfs_start "$M" "$C" -o access=readers,write=readers
	who=reader
	[ "$(file ls "$M/pins") $(http GET restapi /web/pins) $(http POST restapi "/pins/$cid")" = 'no no no' ]
	person stranger curl -s "$(api_url)/pins" | jq -e '.message | contains("-o allow_other,access=GROUP") and contains("password")'
	[ "$(request stranger GET restapi /health)" = 204 ]
}

# bats test_tags=root
@test "a user database that does not answer delays neither other users nor the end" {
	local pid url group=$BATS_TEST_TMPDIR/group
	# setpriv would read the groups, too
	local -a reader=(perl -e '$( = 1101; $) = "1101 1101"; $< = $> = 1101; exec @ARGV' --)
	pinfs_start "$M" "$C" -o "$options"
	pid=$(pid_of "$M") url=$(api_url)
	mkfifo -m 644 "$group" # opening it blocks, because nothing writes
	mount --bind "$group" /etc/group
	run -28 "${reader[@]}" curl -s -m 2 "$url/id" # curl: the time is over
	[ "$(curl -s -m $((5 * PINFS_SLOW)) "$url/id" | jq -r .peername)" = alpha ]
	kill -TERM "$pid"
	wait_for 5 gone "$pid"
	rm "$M.pid"
	[ "$(grep -c 'shutdown timed out' "$M.log")" = 0 ]
}

# bats test_tags=root
@test "a password replaces the rights of users at its interface" {
	config_set "$C" '.api.restapi.basic_auth_credentials = { ann: "a long password" }'
	pinfs_start "$M" "$C"
	[ "$(request owner GET restapi /pins)" = 401 ]
	[ "$(request stranger POST restapi "/pins/$cid" -u "ann:a long password")" = 200 ]
	[ "$(request stranger GET pinsvcapi /pins)" = 403 ]
}

# bats test_tags=root
@test "a request that a proxy forwards for somebody else has no rights" {
	pinfs_start "$M" "$C"
	[ "$(request owner GET restapi /id)" = 200 ]
	[ "$(request owner GET restapi /id -H 'X-Forwarded-For: 192.0.2.1')" = 403 ]
}

# bats test_tags=root
@test "the rights also apply to Unix sockets, and without a mount" {
	local socket becoming
	socket=$(home_of user)/http
	config_set "$C" '.api.restapi.http_listen_multiaddress |= [ ., "/unix\($socket)" ]' --arg socket "$socket"
	becoming user
	"${becoming[@]}" "$PINFS" -f --no-mount -o "config=$C,access=readers" >>"$M.log" 2>&1 3>&- &
	echo $! >"$M.pid"
	wait_for 10 curl -sf -m 10 --unix-socket "$socket" http://localhost/health # the file exists before the peer listens
	chmod 777 "$socket"
	[ "$(request owner GET restapi /id --unix-socket "$socket")" = 200 ]
	[ "$(request reader GET restapi /id --unix-socket "$socket")" = 200 ]
	[ "$(request stranger GET restapi /id --unix-socket "$socket")" = 403 ]
}

# bats test_tags=root
@test "without http_rights, all can use the routes of ipfs-cluster-service, and pinfs says how to close them" {
	local all='yes yes yes yes yes yes' wrong=0 path
	config_set "$C" 'del(.fuse)'
	pinfs_start "$M" "$C"
	row "$all" 'changing a pin by REST' http POST restapi "/pins/$cid"
	for path in /id /version /peers /allocations "/allocations/$cid" /pins "/pins/$cid" \
		/health/{graph,alerts,bandwidth} /monitor/metrics{,/ping}; do
		[ "$(verdict "$(request stranger GET restapi "$path")")" = yes ]
	done
	row "$all" 'pins by the proxy' http POST ipfsproxy /api/v0/pin/ls
	row "$all" 'the pinning service' http GET pinsvcapi /pins
	[ "$wrong" = 0 ]
	[ "$(request stranger POST ipfsproxy "/api/v0/cat?arg=$cid")" = 502 ] # there is no Kubo
	[ "$(request stranger DELETE restapi "/pins/$cid" -H 'X-Forwarded-For: 192.0.2.1')" = 200 ]
	[ "$(as user grep -c http-rights "$M/health/problems")" = 0 ]
	grep 'pinfs --init --http-rights mount' "$M.log"
	pinfs_stop "$M"
	run as user "$PINFS" --check -o "config=$C"
	[[ $output == *"warn  HTTP: "*"pinfs --init --http-rights mount"* ]]

	IPFS_CLUSTER_PATH=$C as user "$PINFS" --init --http-rights mount
	pinfs_start "$M" "$C"
	[ "$(request stranger POST restapi "/pins/$cid")" = 403 ]
	run as user "$PINFS" --check -o "config=$C"
	[[ $output != *http-rights* ]]
}

# bats test_tags=root
@test "without http_rights, the routes that pinfs adds have the rights of the mount, and the refusal names the command" {
	local wrong=0 route command
	config_set "$C" 'del(.fuse)'
	pinfs_start "$M" "$C" -o "$options"
	row 'yes yes yes yes yes no' 'the web page' http GET restapi /
	row 'yes yes no yes no no' 'changing a pin there' http POST restapi /web/batch -d "+$cid"
	row 'yes yes no no yes no' 'the mass-removal limit' http POST restapi /state/allow/5
	[ "$wrong" = 0 ]
	for route in 'POST /peers/'{repin,balance/1,maintenance/1h,remove/alpha} 'GET /peers/balance' \
		'POST /health/dismiss/any' 'GET /web/'{state,pins,backup,"content/$cid"} \
		{GET,PUT}' /web/files/content?path=any' 'POST /web/restore'; do
		[ "$(request stranger "${route% *}" restapi "${route#* }")" = 403 ]
	done
	[ "$(request owner GET restapi /web/pins -H 'X-Forwarded-For: 192.0.2.1')" = 403 ]

	stage "the command of the refusal"
	command=$(person stranger curl -s "$(api_url)/web/pins" | jq -r '.message | capture("run pinfs (?<a>.*), and start").a')
	[ "$command" = "--init --http-rights all -o config=$C" ]
	pinfs_stop "$M"
	# shellcheck disable=SC2086 # several words
	as user "$PINFS" $command
	pinfs_start "$M" "$C"
	as user cat "$M/state/export" >"$BATS_TEST_TMPDIR/dump"
	[ "$(request stranger POST restapi /web/restore --data-binary "@$BATS_TEST_TMPDIR/dump")" = 200 ]
	[ "$(as user jq .uid "$M/state/import.result")" = 0 ] # the user is not known

	stage "a password"
	pinfs_stop "$M"
	config_set "$C" 'del(.fuse) | .api.restapi.basic_auth_credentials = { ann: "a long password" }'
	pinfs_start "$M" "$C"
	[ "$(request stranger GET restapi /web/pins -u "ann:a long password")" = 200 ]
}

# ---- files/ ----

# files_start: starts the peer with Kubo.
files_start() {
	skip_without_kubo
	[ -e "$BATS_FILE_TMPDIR/kubo.pid" ] || kubo_start
	F=$M/files
	pinfs_start "$M" "$C" -o "$options"
}

# present NAME: prints the CID of the present pin with this name.
present() {
	person owner jq -r --arg name "$1" 'select(.name == $name and .metadata.replaced == null).cid' "$M/state/export"
}

# bats test_tags=root
@test "a change in files/ needs the right to change pins, whatever the modes allow" {
	local wrong=0
	files_start
	person owner sh -c 'umask 0; mkdir "$1" && echo 1 >"$1/text"' _ "$F/open"
	row 'yes yes no yes no no' 'writing a file' file sh -c "echo 2 >>'$F/open/text'"
	row 'yes yes no yes no no' 'creating a file' file mktemp "$F/open/XXXXXX"
	row 'yes yes no yes no no' 'removing a file' file sh -c "touch '$F/open/new' && rm '$F/open/new'"
	row 'yes yes no yes no no' 'creating a name' file mktemp -d "$F/XXXXXX"
	[ "$wrong" = 0 ]
	person reader grep 'files.*: Permission denied: .*may not change pins' "$M/why"
}

# bats test_tags=root
@test "the modes in files/ restrict reading over HTTP, too" {
	local wrong=0 folder
	files_start
	person owner sh -c 'umask 022; mkdir -p "$1/closed" && cd "$1" && echo 1 | tee public private group >closed/text &&
		chmod 600 private && chmod 640 group && chmod 700 closed && sync .' _ "$F/modes"
	folder=/web/content/$(present modes)
	for rule in 'public:yes yes yes yes yes no' 'private:yes yes no no no no' 'group:yes yes no yes no no' \
		'closed/text:yes yes no no no no'; do
		row "${rule#*:}" "${rule%:*} in the mount" file cat "$F/modes/${rule%:*}"
		row "${rule#*:}" "${rule%:*} by HTTP" http GET restapi "$folder?path=${rule%:*}"
		row "${rule#*:}" "${rule%:*} in the view Files" http GET restapi "/web/files/content?path=modes/${rule%:*}"
	done
	row 'yes yes yes yes yes no' 'a listing by HTTP' http GET restapi "$folder?list=1"
	row 'yes yes no no no no' 'the listing of a closed folder' http GET restapi "$folder?path=closed&list=1"
	row 'yes yes no no no no' 'an archive with private files' http GET restapi "$folder"
	row 'yes yes yes yes yes no' 'a listing in the view Files' http GET restapi '/web/files/list?path=modes'
	row 'yes yes no no no no' 'a closed folder there' http GET restapi '/web/files/list?path=modes/closed'
	row 'yes yes no no no no' 'entries of a closed folder' http POST restapi '/web/files/entries?path=modes/closed' -d '["text"]'
	row 'yes yes no no no no' 'the history of a file in it' http GET restapi '/web/files/history?path=modes/closed/text'
	row 'yes yes no no no no' 'a search in it' http GET restapi '/web/files/search?path=modes/closed&text=t'
	row 'yes yes no no no no' 'its deleted files' http GET restapi '/web/files/deleted?path=modes/closed'
	row 'yes yes no no no no' 'its changes' http GET restapi '/web/files/changes?path=modes&from=modes/closed'
	person reader curl -s "$(api_url)/web/files/search?path=modes&text=text" | jq -e '.skipped > 0 and all(.found[]; .name != "closed/text")'
	[ "$(request writer POST restapi '/web/files/copy?path=modes&to=stolen')" = 403 ]
	row 'yes yes no no no no' 'an archive there' http GET restapi '/web/files/content?path=modes'
	[ "$wrong" = 0 ]
}

# bats test_tags=root
@test "the page changes files/ with the rights of the mount, and shows the invitation only to the owner" {
	local wrong=0 upload=(PUT restapi)
	files_start
	person owner sh -c 'umask 022; mkdir -p "$1/shared/tree/closed" "$1/own" && cd "$1" && echo 1 >shared/tree/closed/text &&
		chmod 775 shared shared/tree' _ "$F/page"
	row 'yes yes no yes no no' 'an upload' http "${upload[@]}" '/web/files/content?path=page/shared/new&replace=true' -d 1
	row 'yes yes no no no no' 'one that the modes forbid' http "${upload[@]}" '/web/files/content?path=page/own/new&replace=true' -d 1
	row 'yes yes no yes no no' 'the number of copies' http POST restapi '/web/files/copies?path=page&copies=all'
	row 'yes yes no yes no no' 'a choice' http POST restapi '/web/files/choice?path=page&choice=auto'
	person owner sync "$F/"
	row 'yes yes no no no no' 'the times for a rewind' http GET restapi /web/files/rewind/times
	row 'yes yes no no no no' 'the preview of a rewind' http POST restapi '/web/files/rewind/check?time=2999-01-01'
	row 'yes yes no no no no' 'a rewind' http POST restapi '/web/files/rewind?time=2999-01-01'
	[ "$(request reader POST restapi '/web/files/copy?path=page/own/new&to=page/shared/copy')" = 403 ]
	[ "$(request writer POST restapi '/web/files/copy?path=page/shared/new&to=page/own/copy')" = 403 ]
	[ "$(request writer POST restapi '/web/files/copy?path=page/own/new&to=page/shared/copy')" = 200 ]
	row 'yes no no no no no' 'the invitation' http POST restapi /web/invitation
	[ "$wrong" = 0 ]
	[ "$(request writer POST restapi '/web/files/remove?path=page/shared' -d '["tree"]')" = 403 ]
	[ "$(request writer POST restapi '/web/files/rename?path=page/own/new&to=page/shared/taken')" = 403 ]
	[ "$(request writer "${upload[@]}" '/web/files/content?path=guest/sub/file' -d 1)" = 200 ]
	[ "$(person owner stat -c %a "$F"/guest/sub{,/file} | xargs)" = '775 664' ]
	[ "$(request writer POST restapi /web/files/remove -d '["guest"]')" = 200 ]
	[ "$(request reader POST restapi '/web/files/restore/names?path=guest~versions' -d '["any"]')" = 403 ]
	[ "$(person owner jq -r 'select(.after.name == "guest").uid' "$M/audit" | sort -u)" = "$(id -u writer)" ]
}

# bats test_tags=root
@test "the group of write= can use what it creates in files/, and audit names the user" {
	local source=$BATS_FILE_TMPDIR/source
	files_start
	mkdir -p "$source/sub"
	echo 1 | tee "$source/text" >"$source/sub/script"
	chmod -R u=rwX,go=rX "$source"
	chmod 755 "$source/sub/script"
	touch -d '2020-01-02 03:04:05 UTC' "$source/text"
	chown -R writer:writers "$source"
	person writer cp -r "$source" "$F/copied"
	person writer cp -a "$source" "$F/archived"
	person writer rsync -a "$source/" "$F/synced/"
	person writer sync "$F/"
	wait_for 20 person owner test ! -s "$M/status/files"
	[ "$(person owner jq -r 'select(.after.name == "copied").uid' "$M/audit" | sort -u)" = "$(id -u writer)" ]
	pinfs_stop "$M"
	pinfs_start "$M" "$C" -o "$options"
	for name in copied archived synced; do
		person reader diff -r "$source" "$F/$name"
	done
	[ "$(person reader stat -c %Y "$F/archived/text" "$F/synced/text")" = $'1577934245\n1577934245' ]
	echo 2 >>"$source/sub/script"
	person writer rsync -a "$source/" "$F/synced/"
	person writer diff -r "$source" "$F/synced"
	person writer rm -r "$F/copied"
	person writer sync "$F/"
	person writer rm -r "$F/copied~versions"
}
