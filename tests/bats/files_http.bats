#!/usr/bin/env bats
# The routes with which the web page reads and changes files/, with a real Kubo.
# bats file_tags=tsan,asan
load lib/common
load lib/http
load lib/ipfs

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

setup() {
	skip_without_kubo
	F=$M/files
	D=$BATS_TEST_TMPDIR
}

# files METHOD ROUTE PATH [curl options]: a request about a path, which is escaped already.
files() {
	local separator='?'
	[[ $2 != *\?* ]] || separator='&'
	api "$1" "/web/files/$2${separator}path=$(jq_remembered -r --arg path "$3" '$path | @uri' <<<null)" "${@:4}"
}

# answers STATUS METHOD ROUTE PATH [curl options]: the same, which must have this status.
answers() {
	files "${@:2}"
	[ "$(code)" = "$1" ]
}

# put PATH TEXT: uploads a file, or replaces it.
put() {
	answers 200 PUT 'content?replace=true' "$1" --data-binary "$2"
}

has_text() {
	[ "$(cat "$1")" = "$2" ]
}

# restore_all REPLY: undoes the change that had this reply.
restore_all() {
	local path
	jq -e '.undo | length > 0' <<<"$1"
	while read -r path; do
		answers 200 POST restore "$path"
	done < <(jq -r '.undo[]' <<<"$1")
}

# log_has_upload: whether the log of files/ has bytes that start_upload has sent.
log_has_upload() {
	grep -rqF "$(<"$D/mark")" "$C/lmdb/files/log"
}

# start_upload PATH: begins an upload that does not end until its process is killed, and waits until some of it has arrived.
start_upload() {
	echo "upload $SRANDOM" | tee "$D/mark" >"$D/slow"
	truncate -s 50000000 "$D/slow"
	curl -s -T "$D/slow" --limit-rate 200k "$(api_url)/web/files/content?replace=true&path=$1" 3>&- &
	wait_for 10 log_has_upload
}

@test "each name in files/ has its size, its copies, and the machine and time of its last change" {
	mkdir -p "$F/listed/sub"
	seq 1000 >"$F/listed/numbers"
	ln -s numbers "$F/listed/link"
	sync "$F/listed"
	api GET /web/state | jq -e .files
	files GET list '' | jq -e '.names | index("listed")'
	files POST entries '' -d '["listed", "none"]' | jq -e --arg machine "$(jq -r .cluster.peername "$C/service.json")" '
		.entries | length == 1 and (.[0] | .type == "folder" and .size > 3893 and .copies == [1, 1]
		and .machine == $machine and (now - (.changed | fromdate) | fabs) < 600)'
	files GET list listed | jq -e '(.names | sort) == ["link", "numbers", "sub"] and .writable'
	files POST entries listed -d '["numbers", "link", "sub"]' |
		jq -e '[.entries[] | [.type, .size, .target]] == [["file", 3893, null], ["link", null, "numbers"], ["folder", null, null]]'
	[ "$(files GET content listed/link)" = numbers ]
	answers 409 GET list listed/link/more
	answers 404 GET list listed/none
	answers 404 GET list 'listed~stored'
	answers 400 GET list listed/../listed
	answers 400 POST entries listed -d '["sub/x"]'
	answers 400 POST entries listed -d "$(seq 1001 | jq -Rsc 'split("\n")[:-1]')"
}

@test "an upload is a file in the mount, with its time, in folders that are made for it" {
	head -c 5000000 /dev/urandom >"$D/large"
	answers 200 PUT 'content?time=1577934245000' uploaded/a/b/large -T "$D/large"
	cmp "$D/large" "$F/uploaded/a/b/large"
	[ "$(stat -c '%Y %a' "$F/uploaded/a/b/large")" = '1577934245 644' ]
	put uploaded/empty ''
	put 'single file' text
	answers 409 PUT content uploaded/a/b/large -T "$D/large"
	answers 409 PUT 'content?replace=true' uploaded/a -d text
	answers 400 PUT 'content?time=noon' uploaded/late -d text
	sync "$F/"
	[ "$(ls -A "$F/uploaded")" = $'a\nempty' ]
	has_text "$F/single file" text
	files GET content uploaded/a/b/large | cmp - "$D/large"
	fails grep -F .upload- "$M/state/export"
	jq -se 'map(select(.after.name == "uploaded"))[0] | (.program | startswith("curl")) and (.address | startswith("127."))' "$M/audit"
}

@test "the mount shows at once what the page has replaced, renamed or deleted, although the kernel keeps names" {
	mkdir "$F/kept"
	echo old | tee "$F"/kept/{replaced,renamed,deleted}
	chmod 600 "$F/kept/replaced"
	sync "$F/kept"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	cat "$F"/kept/{replaced,renamed,deleted}
	put kept/replaced new
	answers 200 POST 'rename?to=kept/moved' kept/renamed
	answers 200 POST remove kept -d '["deleted"]'
	wait_for 5 has_text "$F/kept/replaced" new
	wait_for 5 test ! -e "$F/kept/renamed" -a ! -e "$F/kept/deleted"
	has_text "$F/kept/moved" old
	[ "$(stat -c %a "$F/kept/replaced")" = 600 ]
}

@test "an upload is in no version until it is complete, and nothing of it stays after a cancel, a stop or a crash" {
	local end version
	put broken/file old
	version=$(<"$F/broken~stored")
	pinfs_stop "$M"
	timers files_busy=1ms # a draft would be stored at once as NAME.partial-ID
	pinfs_start "$M" "$C"
	start_upload broken/file
	[ "$(<"$F/broken~stored")" = "$version" ]
	kill "$!"
	wait_for 20 fails log_has_upload
	for end in pinfs_stop pinfs_kill9; do
		start_upload broken/file
		"$end" "$M"
		unset PINFS_TEST_TIMERS
		pinfs_start "$M" "$C"
		wait_for 20 fails log_has_upload
		[ "$(<"$F/broken~stored")" = "$version" ]
		fails grep broken "$M/status/files" "$M/health/problems"
	done
	[ "$(ls -A "$F/broken")" = file ]
	has_text "$F/broken/file" old
}

@test "a folder is made, renamed and moved, but never takes the place of another one" {
	answers 200 POST folder made/one
	answers 200 POST folder made/two
	answers 409 POST folder made/one
	put made/one/file text
	answers 409 POST 'rename?to=made/two' made/one
	answers 400 POST 'rename?to=made/one/inside' made/one
	answers 404 POST 'rename?to=made/three' made/none
	answers 200 POST 'rename?to=made/two/one' made/one
	answers 200 POST 'rename?to=remade' made
	answers 400 POST folder '%E4'
	answers 400 POST folder ''
	sync "$F/"
	has_text "$F/remade/two/one/file" text
	[ ! -e "$F/made" ]
}

@test "names with any bytes are escaped, and an archive has all that tar would save" {
	local long
	long=$(printf '%0255d' 0)
	mkdir -p "$D/odd/$long/empty" "$D/got"
	echo 1 >"$D/odd/"$'latin-1 \xe4 100%'
	echo 2 >"$D/odd/"$'<b>line\nbreak'
	head -c 700001 /dev/urandom >"$D/odd/$long/$long"
	chmod 750 "$D/odd/$long/$long"
	ln -s "$long/$long" "$D/odd/link"
	touch -d '2020-01-02 03:04:05 UTC' "$D/odd/$long/$long"
	cp -a "$D/odd" "$F/"
	files GET list odd | jq -e '.names | index("latin-1 %E4 100%25") and index("<b>line\nbreak")'
	[ "$(files GET content 'odd/latin-1 %E4 100%25')" = 1 ]
	answers 400 GET content 'odd/100%'
	answers 400 GET content 'odd/a%00'
	sync "$F/odd"
	files GET content odd -D "$D/head" | tar -xp -C "$D/got"
	diff -r --no-dereference "$D/odd" "$D/got/odd"
	[ "$(stat -c '%Y %a' "$D/got/odd/$long/$long")" = '1577934245 750' ]
	grep -i "^content-disposition: attachment; filename\*=UTF-8''odd\.tar" "$D/head"
}

@test "a file of files/ is shown in a sandbox, and never as a script" {
	put active/page.html '<!doctype html><script>alert(1)</script>'
	files GET content active/page.html -D "$D/head"
	grep -i "^content-security-policy: sandbox; default-src 'none';" "$D/head"
	answers 403 GET content active/page.html -H 'Sec-Fetch-Dest: script'
	answers 403 GET content active/page.html -H 'Sec-Fetch-Dest: serviceworker'
	answers 403 PUT content active/other -d text -H 'Origin: http://example.com'
}

@test "a history has each state of a file once, and any of them can be restored" {
	local history reply
	for text in first second; do
		put past/letter "$text"
		sync "$F/past"
		put past/other "$text"
		sync "$F/past"
	done
	put past/letter third
	sync "$F/past"
	history=$(files GET history past/letter)
	jq -e '[.versions[] | [.size, .present]] == [[5, true], [6, null], [5, null]]
		and all(.versions[]; .changed and .machine) and .versions[1].kept_until' <<<"$history"
	[ "$(files GET content "$(jq -r '.versions[1].path' <<<"$history")")" = second ]
	reply=$(files POST restore "$(jq -r '.versions[2].path' <<<"$history")")
	jq -e '.path == "past/letter"' <<<"$reply"
	wait_for 5 has_text "$F/past/letter" first
	has_text "$F/past/other" second
	restore_all "$reply"
	wait_for 5 has_text "$F/past/letter" third
	answers 400 POST restore past/letter
	answers 400 GET history ''
}

@test "an earlier version cannot be changed" {
	local version
	put fixed/file old
	sync "$F/fixed"
	put fixed/file new
	sync "$F/fixed"
	version=$(files GET history fixed | jq -r '.versions[1].path')
	files GET list "$version" | jq -e '.names == ["file"] and (.writable | not)'
	answers 403 PUT content "$version/more" -d text
	answers 403 POST remove "$version" -d '["file"]'
	answers 403 POST remove 'fixed~versions' -d "[\"${version#*/}\"]"
	answers 403 POST remove '' -d '["fixed~versions"]'
	answers 403 POST 'rename?to=fixed/back' "$version/file"
	has_text "$F/$version/file" old
}

@test "what was deleted can be brought back, also if it was written a moment before" {
	local reply
	mkdir -p "$D/tree/sub/deep"
	echo 1 | tee "$D"/tree/{top,sub/file,sub/deep/file}
	cp -r "$D/tree" "$F/"
	reply=$(files POST remove tree -d '["sub", "top", "none"]')
	[ -z "$(ls -A "$F/tree")" ]
	restore_all "$reply"
	wait_for 5 diff -r "$D/tree" "$F/tree"
	answers 200 POST remove '' -d '["tree"]'
	wait_for 5 test ! -e "$F/tree"
	reply=$(api GET /web/files/removed | jq '.removed[] | select(.name == "tree")')
	jq -e '.removed and .kept_until and (.moved | not)' <<<"$reply"
	answers 200 POST restore "$(jq -r .path <<<"$reply")"
	sync "$F/tree"
	diff -r "$D/tree" "$F/tree"
	api GET /web/files/removed | jq -e 'all(.removed[]; .name != "tree")'
}

@test "one request restores many names of a folder, up to the first one that fails" {
	local version reply
	mkdir "$F/many"
	echo old | tee "$F"/many/{a,b,c,100%}
	version=$(files POST remove many -d '["a", "b", "c", "100%25"]' | jq -er '.undo[0] | rtrimstr("/a")')
	put many/a new
	reply=$(answers 200 POST restore/names "$version" -d '["a", "100%25"]')
	[ "$(files GET content many/a)" = old ]
	wait_for 5 has_text "$F/many/a" old
	has_text "$F/many/100%" old
	restore_all "$reply"
	[ "$(files GET content many/a)" = new ]
	wait_for 5 has_text "$F/many/a" new
	answers 400 POST restore/names "$version" -d '["c", "../c"]'
	answers 400 POST restore/names many -d '["a"]'
	answers 404 POST restore/names "$version" -d '["b", "none", "c"]'
	[ "$(cd "$F/many" && echo *)" = '100% a b' ]
}

@test "a database is restored together with its journals, and a text with such a name is not" {
	put base/data.db old
	put base/data.db-journal journal
	put base/travel old
	sync "$F/base"
	put base/data.db new
	put base/data.db-wal $'\x37\x7f\x06\x82'
	put base/travel new
	put base/travel-journal text
	rm "$F/base/data.db-journal"
	sync "$F/base"
	answers 200 POST restore "$(files GET history base/data.db | jq -r '.versions[-1].path')"
	answers 200 POST restore "$(files GET history base/travel | jq -r '.versions[-1].path')"
	[ "$(ls "$F/base")" = $'data.db\ndata.db-journal\ntravel\ntravel-journal' ]
}

@test "a journal that SQLite has removed is no deleted file, and comes back only with its database" {
	local earlier
	put journals/data.db old
	put journals/data.db-wal $'\x37\x7f\x06\x82'
	put journals/travel old
	put journals/travel-journal text
	sync "$F/journals"
	put journals/data.db new
	put journals/travel new
	rm "$F"/journals/{data.db-wal,travel-journal}
	sync "$F/journals"
	earlier=$(files GET deleted journals | jq -er '.deleted | select(map(.name) == ["travel-journal"])[0].path')
	answers 200 POST restore "$earlier"
	has_text "$F/journals/travel" new
	answers 200 POST restore "${earlier%/*}/data.db-wal"
	wait_for 5 has_text "$F/journals/data.db" old
	[ -e "$F/journals/data.db-wal" ]
}

@test "keeping one side of a conflict removes the other one, and can be undone" {
	local copy=sides/data.conflict-my-pc.lan-2026-12-26T09-30-00Z-2.db reply
	put sides/data.db original
	put sides/data.db-shm index
	put "$copy" copy
	put "$copy-wal" $'\x37\x7f\x06\x82'
	reply=$(files POST 'resolve?keep=copy' "$copy")
	[ "$(ls "$F/sides")" = $'data.db\ndata.db-wal' ]
	has_text "$F/sides/data.db" copy
	restore_all "$reply"
	answers 200 POST 'resolve?keep=original' "$copy"
	[ "$(ls "$F/sides")" = $'data.db\ndata.db-shm' ]
	wait_for 5 has_text "$F/sides/data.db" original
	answers 400 POST 'resolve?keep=copy' sides/data.db
	answers 400 POST 'resolve?keep=both' "$copy"
}

@test "the list of pins can leave out earlier versions" {
	for text in 1 2 3; do
		put counted/file "$text"
		sync "$F/counted"
	done
	api GET '/web/pins?search=counted' | jq -e '.matches == 3'
	api GET '/web/pins?search=counted&versions=hide' | jq -e '.matches == 1 and .hidden == 2 and .pins[0].replaced == null'
}

@test "the page gets the invitation of the mount, unless a proxy has forwarded the request" {
	[ "$(api POST /web/invitation | jq -r .command)" = "$(tail -n 1 "$M/peers/invite")" ]
	api POST /web/invitation -H 'X-Forwarded-For: 192.0.2.1' | jq -e '.code == 403'
	api POST /web/invitation -H 'Origin: http://example.com' | jq -e '.code == 403'
}

@test "a page at a name that others can claim gets no rights of an account, but programs can use that name" {
	local name
	for name in nas.local nas.lan nas; do
		api GET '/web/files/list?path=' -A Mozilla/5.0 -H "Host: $name:9094" |
			jq -e '.code == 403 and (.message | test("cors_allowed_origins"))'
		api PUT '/web/files/content?path=planted' -H "Host: $name:9094" -H "Origin: http://$name:9094" -d text |
			jq -e '.code == 403'
		api GET / -A Mozilla/5.0 -H "Host: $name:9094" | grep "This address is not allowed yet"
		api GET '/web/files/list?path=' -H "Host: $name:9094" | jq -e .names
	done
	[ ! -e "$M/files/planted" ]
	api GET '/web/files/list?path=' -A Mozilla/5.0 -H "Host: localhost:9094" | jq -e .names
	api GET /id -A Mozilla/5.0 -H 'Origin: http://example.com' | jq -e .id

	stage "the name is listed, or no account decides on the rights"
	pinfs_stop "$M"
	CLUSTER_RESTAPI_CORSALLOWEDORIGINS=http://nas:9094 pinfs_start "$M" "$C"
	api GET '/web/files/list?path=' -A Mozilla/5.0 -H "Host: nas:9094" | jq -e .names
	pinfs_stop "$M"
	CLUSTER_FUSE_HTTPRIGHTS=all pinfs_start "$M" "$C"
	api GET '/web/files/list?path=' -A Mozilla/5.0 -H "Host: nas:9094" | jq -e .names
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
}

@test "without a password and fuse.owner_only, such a page works, but does not get the invitation" {
	local name
	pinfs_stop "$M"
	CLUSTER_FUSE_OWNERONLY=false pinfs_start "$M" "$C"
	for name in nas.local nas.lan nas; do
		api POST /web/invitation -H "Host: $name:9094" -H "Origin: http://$name:9094" |
			jq -e '.code == 403 and (.message | test("IP address"))'
		api GET '/web/files/list?path=' -A Mozilla/5.0 -H "Host: $name:9094" | jq -e .names
	done
	api POST /web/invitation -H 'Host: localhost:9094' -H 'Origin: http://localhost:9094' | jq -e .command
}

@test "a link can work only if Kubo announces its content" {
	api GET /web/sharing | jq -e '.mode == "open"'
	kubo_rpc 'config?arg=Routing.Type&arg=auto'
	api GET /web/sharing | jq -e '.mode == "public"'
	kubo_rpc 'config?arg=Routing.Type&arg=none'
}

@test "a peer without a mount stores uploads, and a change survives a kill after its reply" {
	pinfs_stop "$M"
	"$PINFS" -f -o "config=$C" --no-mount >>"$M.log" 2>&1 3>&- &
	wait_for 20 api GET /id
	put unmounted/file text
	kill -KILL "$!"
	wait "$!" || true
	"$PINFS" -f -o "config=$C" --no-mount >>"$M.log" 2>&1 3>&- &
	echo $! >"$M.pid"
	wait_for 20 api GET /id
	[ "$(files GET content unmounted/file)" = text ]
	put unmounted/last text
	pinfs_stop "$M"
	"$PINFS" -o "config=$C" --export | jq -r 'select(.name == "unmounted" and .metadata.replaced == null).cid' >"$D/cid"
	[ "$(ipfs cat "$(<"$D/cid")/last")" = text ]
	pinfs_start "$M" "$C"
}
