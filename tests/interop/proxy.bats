#!/usr/bin/env bats
# The IPFS proxy: the real ipfs program uses pinfs like Kubo.
# bats file_tags=asan
# shellcheck disable=SC2154 # kubo_port and peers_bin are of the library
load ../bats/lib/common

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

setup() {
	skip_without_kubo
	cd "$BATS_TEST_TMPDIR" || return 1
}

proxy_address() {
	jq_remembered -r '.api.ipfsproxy.listen_multiaddress | if type == "array" then .[0] else . end' "$C/service.json"
}

proxy_url() {
	proxy_address | awk -F/ '{ print "http://" $3 ":" $5 }'
}

# by proxy|kubo ARGS...: runs `ipfs ARGS` with this server.
by() {
	local api=/ip4/127.0.0.1/tcp/$kubo_port
	[ "$1" = kubo ] || api=$(proxy_address)
	shift
	timeout $((20 * PINFS_SLOW)) "$peers_bin/ipfs" --api "$api" "$@"
}

# same ARGS...: both servers lead to the same output and exit status.
same() {
	local kubo=0 proxy=0
	by kubo "$@" >kubo.out 2>kubo.err </dev/null || kubo=$?
	by proxy "$@" >proxy.out 2>proxy.err </dev/null || proxy=$?
	diff -u kubo.out proxy.out && diff -u kubo.err proxy.err && [ "$kubo" = "$proxy" ]
}

in_cluster() {
	test -e "$M/pins/$1.json"
}

@test "requests that do not concern pins are forwarded to Kubo, and its responses to the client" {
	same id
	same version --all
	same no-such-command
	same cat "$(cid_of nowhere)" --offline
	same add --chunker=nonsense "$BATS_TEST_FILENAME"
	head -c 3000000 /dev/urandom >large
	cid=$(by proxy add -Q --pin=false large)
	by proxy cat "$cid" | cmp - large
	same ls "$cid"
	same block stat "$cid"
	run ! in_cluster "$cid"
	by kubo block rm "$(by kubo refs "$cid" | tail -n 1)"
	same cat "$cid"
	[ -s proxy.out ]
}

@test "added content is pinned in the cluster" {
	mkdir folder
	echo one >folder/one
	echo two >folder/two
	by kubo add -r --pin=false folder >kubo.out
	by proxy add -r folder >proxy.out
	diff -u kubo.out proxy.out
	in_cluster "$(awk 'END { print $2 }' proxy.out)"
	run ! in_cluster "$(awk 'NR == 1 { print $2 }' proxy.out)"
	cid=$(by proxy add -Q -w folder/one)
	in_cluster "$cid"
	run ! in_cluster "$(by proxy add -Q --only-hash folder/two)"
	cid=$(echo block | by proxy block put --pin)
	in_cluster "$cid"
	run ! in_cluster "$(echo other | by proxy block put)"
}

@test "pin commands change the pins of the cluster, with all arguments, the mode and the name" {
	a=$(kubo_add "a $BATS_TEST_NAME") b=$(kubo_add "b $BATS_TEST_NAME") c=$(kubo_add "c $BATS_TEST_NAME")
	by proxy pin add "$a" "/ipfs/$b" | grep -cF "recursively" | grep -qx 2
	by proxy pin add --recursive=false --name shown "$c"
	[ "$(jq -r '.mode + .name' "$M/pins/$c.json")" = directshown ]
	[ "$(by proxy pin ls "$a")" = "$a recursive" ]
	by proxy pin ls --type direct --names | grep -qF "$c direct shown"
	by proxy pin ls --type recursive -q | grep -qx "$b"
	[ "$(by proxy pin ls --stream -q | sort)" = "$(by proxy pin ls -q | sort)" ]
	for base in base36 base58btc nonsense; do
		same --cid-base="$base" pin ls "$a"
		same --cid-base="$base" pin add "$a"
	done
	by proxy pin rm "$a" "$b"
	run ! in_cluster "$a"
	run ! in_cluster "$b"
	run ! by proxy pin ls "$a"
	[[ $output == *"is not pinned"* ]]
	run ! by proxy pin rm "$c" "$a"
	in_cluster "$c"
	same pin rm "$(cid_of nowhere)"
}

@test "pin commands accept paths, and arguments from standard input" {
	mkdir -p folder/below
	echo "$BATS_TEST_NAME" >folder/below/file
	root=$(by kubo add -Q -r --pin=false folder)
	below=$(by kubo resolve "/ipfs/$root/below") file=$(by kubo resolve "$root/below/file")
	below=${below#/ipfs/} file=${file#/ipfs/}
	by proxy pin add "/ipfs/$root/below" | grep -qF "pinned $below recursively"
	in_cluster "$below"
	by proxy pin rm "$root/below"
	run ! in_cluster "$below"
	printf '%s\n' "$root" "$below" "$file" | by proxy pin add
	in_cluster "$root"
	in_cluster "$below"
	in_cluster "$file"
	printf '%s\n' "$root" "$below" "$file" | by proxy pin rm
	run ! in_cluster "$file"
	same pin add "$root/nowhere"
	same pin add nonsense
}

@test "content is pinned even if it is added silently or for the second time" {
	echo "$BATS_TEST_NAME" >file
	cid=$(by kubo add -Q --pin=false file)
	[ -z "$(by proxy add --silent file)" ]
	in_cluster "$cid"
	by proxy pin rm "$cid"
	by proxy pin add --recursive=false "$cid"
	by proxy add file file
	[ "$(jq -r .mode "$M/pins/$cid.json")" = recursive ]
}

@test "progress is reported while the content is being sent" {
	local socket head end size=600000
	printf -v head -- '--X\r\nContent-Disposition: form-data; name="file"; filename="zeros"\r\n\r\n'
	printf -v end -- '\r\n--X--\r\n'
	exec {socket}<>"/dev/tcp/$(proxy_address | awk -F/ '{ print $3 "/" $5 }')"
	{
		printf 'POST /api/v0/add?progress=true HTTP/1.1\r\nHost: localhost\r\n'
		printf 'Content-Type: multipart/form-data; boundary=X\r\n'
		printf 'Content-Length: %d\r\n\r\n%s' $((${#head} + 2 * size + ${#end})) "$head"
		head -c "$size" /dev/zero
	} >&"$socket"
	timeout $((10 * PINFS_SLOW)) grep -m 1 -F '"Bytes":262144' <&"$socket"
	{
		head -c "$size" /dev/zero
		printf %s "$end"
	} >&"$socket"
	cid=$(timeout $((10 * PINFS_SLOW)) grep -F Hash <&"$socket" | jq -r .Hash)
	exec {socket}>&-
	[ "$(by proxy cat "$cid" | wc -c)" = $((2 * size)) ]
	in_cluster "$cid"
}

@test "pin update keeps the options, and with --unpin=false the old pin" {
	a=$(kubo_add "a $BATS_TEST_NAME") b=$(kubo_add "b $BATS_TEST_NAME")
	by proxy pin add --name kept "$a"
	by proxy pin update --unpin=false "$a" "$b"
	in_cluster "$a"
	[ "$(jq -r .name "$M/pins/$b.json")" = kept ]
	by proxy pin update "$a" "$b"
	run ! in_cluster "$a"
	[ "$(jq -r .name "$M/pins/$b.json")" = kept ]
	run ! by proxy pin update "$a" "$b"
	[ "$(jq -r .name "$M/pins/$b.json")" = kept ]
}

@test "repo stat and repo gc cover the repositories of all members" {
	[ "$(curl -sf -m 20 -X POST "$(proxy_url)/api/v0/repo/stat" | jq -r .StorageMax)" = \
		"$(kubo_rpc repo/stat | jq -r .StorageMax)" ]
	max=$(kubo_rpc 'config?arg=Datastore.StorageMax' | jq -r .Value)
	kubo_rpc 'config?arg=Datastore.StorageMax&arg='
	by proxy repo stat | grep -x 'StorageMax: 18446744073709551615' # no limit, as from Kubo
	kubo_rpc "config?arg=Datastore.StorageMax&arg=$max"
	cid=$(kubo_add "$BATS_TEST_NAME")
	by proxy repo gc -q | grep -q .
	run ! kubo_has "$cid"
}

# code HEADER... PATH: the status of a POST request with these headers.
code() {
	local -a headers=()
	while [ $# -gt 1 ]; do
		headers+=(-H "$1")
		shift
	done
	curl -s -m 20 -o /dev/null -w '%{http_code}\n' -X POST "${headers[@]}" "$(proxy_url)/api/v0/$1"
}

@test "an option that a command does not have is refused, and surplus slashes do not matter" {
	cid=$(cid_of "$BATS_TEST_NAME")
	[ "$(code "pin/add?arg=$cid&replication=2") $(code "pin/ls?filter=$cid") $(code 'repo/gc?dry-run')" = '400 400 400' ]
	run ! in_cluster "$cid"
	[ "$(code "/pin/add?arg=$cid&encoding=json&stream-channels=true&stream=true&timeout=9s") $(code /id)" = '200 200' ]
	in_cluster "$cid"
}

@test "a command ignores options that ask for nothing else than what it does" {
	cid=$(cid_of "$BATS_TEST_NAME")
	[ "$(code "pin/add?arg=$cid&pin=false") $(code 'pin/ls?offset=5')" = '400 400' ]
	run ! in_cluster "$cid"
	[ "$(code "pin/add?arg=$cid&pin=true&quiet=true&_=1") $(code 'pin/ls?offset=0&verbose')" = '200 200' ]
	[ "$(code "pin/rm?arg=$cid&dry-run")" = 400 ]
	in_cluster "$cid"
	[ "$(code "pin/rm?arg=$cid&name=x&progress=false")" = 200 ]
	run ! in_cluster "$cid"
}

@test "web pages may use the proxy only as far as Kubo allows it" {
	cid=$(cid_of foreign)
	own=$(proxy_url) port=${own##*:}
	for path in "pin/add?arg=$cid" "pin/ls" id; do
		[ "$(code 'Origin: http://example.com' "$path")" = 403 ]
		[ "$(code "Origin: http://example.com:$port" "Host: example.com:$port" "$path")" = 403 ]
		[ "$(code "Origin: http://host.local:$port" "Host: host.local:$port" "$path")" = 403 ]
		[ "$(code 'Referer: http://example.com/page' "$path")" = 403 ]
		[ "$(code 'User-Agent: Mozilla/5.0' "$path")" = 403 ]
	done
	run ! in_cluster "$cid"
	[ "$(curl -s -m 20 -o /dev/null -w '%{http_code}' "$own/api/v0/pin/add?arg=$cid")" = 405 ]
	run ! in_cluster "$cid"
	# Kubo allows its own pages, and browsers need its CORS headers to let them read the reply.
	curl -s -m 20 -D headers -X POST -H "Origin: http://127.0.0.1:$kubo_port" "$own/api/v0/pin/add?arg=$cid"
	grep -qi "^Access-Control-Allow-Origin: http://127.0.0.1:$kubo_port" headers
	in_cluster "$cid"
	cid_of later | curl -sf -m 20 -X POST -H "Origin: http://127.0.0.1:$kubo_port" -F file=@- "$own/api/v0/pin/add?arg=$cid"
	in_cluster "$(cid_of later)"
	# Kubo's pages, such as /webui, can be loaded through the proxy.
	[ "$(code "Origin: $own" id)" = 200 ]
	[ "$(code "Origin: $own" "Referer: $own/webui" pin/ls)" = 200 ]
}

# kubo_allows ORIGIN...: restarts Kubo, which then allows the pages of these origins.
kubo_allows() {
	local config=$BATS_FILE_TMPDIR/kubo/config
	kubo_stop
	jq '.API.HTTPHeaders = {"Access-Control-Allow-Origin": $ARGS.positional}' "$config" --args "$@" >kubo.json
	cat kubo.json >"$config"
	kubo_start
}

@test "the proxy admits the sites that Kubo lists, but has no password for the origin *" {
	local page='Origin: http://example.com' cid
	head -c 3000000 /dev/urandom >large
	cid=$(by kubo add -Q --only-hash large)
	kubo_allows '*'
	kubo_rpc id -H "$page" -D - | grep -i '^Access-Control-Allow-Origin: \*'
	for path in pin/ls id 'files/mkdir?arg=/planted'; do
		[ "$(code "$page" "$path")" = 403 ]
	done
	curl -s -m 20 -H "$page" -F file=@large "$(proxy_url)/api/v0/add" | grep -F API.HTTPHeaders
	run ! in_cluster "$cid"
	run ! by kubo files stat /planted
	[ "$(code "Origin: $(proxy_url)" id) $(code "Origin: $(proxy_url)" pin/ls) $(code id)" = '200 200 200' ]

	stage "Kubo lists the site"
	kubo_allows http://example.com
	[ "$(code "$page" pin/ls) $(code "$page" id)" = '200 200' ]
	curl -sf -m 20 -D headers -H "$page" -F file=@large "$(proxy_url)/api/v0/add" | grep -F "$cid"
	[ "$(grep -ci '^Access-Control-Allow-Origin: http://example.com' headers)" = 1 ]
	in_cluster "$cid"
	kubo_allows
}

@test "clients need a password of Kubo for its repository, though pinfs has one, but not for pins" {
	local own='Authorization: Basic dXM6b3du' sizes='Authorization: Bearer sizes' # us:own
	cid=$(kubo_add "$BATS_TEST_NAME")
	echo within >file
	inner=/ipfs/$(by kubo add -Qw file)/file
	pinfs_stop "$M"
	kubo_stop
	cp "$BATS_FILE_TMPDIR/kubo/config" kubo.json
	jq '.API.Authorizations = {
		pinfs: { AuthSecret: "basic:us:own", AllowedPaths: ["/api/v0"] },
		reader: { AuthSecret: "bearer:sizes", AllowedPaths: ["/api/v0/repo/stat"] } }' kubo.json >"$BATS_FILE_TMPDIR/kubo/config"
	cp "$C/service.json" before.json
	config_set "$C" '.ipfs_connector.ipfshttp.auth_secret = "basic:us:own"'
	"$peers_bin/ipfs" daemon --offline >>"$BATS_FILE_TMPDIR/kubo.log" 2>&1 3>&- &
	echo $! >"$BATS_FILE_TMPDIR/kubo.pid"
	wait_for 30 kubo_rpc id -H "$own"
	pinfs_start "$M" "$C"
	wait_for 10 jq -e .up "$M/ipfs/id.json"

	for path in repo/stat repo/gc id; do
		[ "$(code "$path") $(code 'Authorization: Basic dXM6b25l' "$path")" = '403 403' ]
	done
	for path in "pin/add?arg=$cid" pin/ls "pin/rm?arg=$cid"; do
		[ "$(code "$path")" = 200 ]
	done
	[ "$(code "pin/add?arg=$inner") $(code "$own" "pin/add?arg=$inner")" = '403 200' ]
	[ "$(code "$own" repo/stat) $(code "$own" id)" = '200 200' ]
	[ "$(code "$sizes" repo/stat) $(code "$sizes" repo/gc)" = '200 403' ]
	[ "$(code "$own" "Origin: $(proxy_url)" pin/ls)" = 200 ]
	curl -s -X POST -H "Origin: $(proxy_url)" "$(proxy_url)/api/v0/pin/ls" | grep -F API.Authorizations
	collections=$(grep -c '"op":"gc","address":"127.0.0.1"' "$M/audit" || true)
	[ "$(code "$own" repo/gc)" = 200 ]
	[ "$(grep -c '"op":"gc","address":"127.0.0.1"' "$M/audit")" = $((collections + 1)) ]

	kubo_stop
	[ "$(code "pin/add?arg=$cid") $(code pin/ls)" = '200 200' ]
	pinfs_stop "$M"
	cat kubo.json >"$BATS_FILE_TMPDIR/kubo/config"
	cat before.json >"$C/service.json"
	kubo_start
	pinfs_start "$M" "$C"
}

@test "Kubo can be behind TLS" {
	local tls=15443
	pinfs_stop "$M"
	openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1 \
		-keyout key.pem -out cert.pem 2>/dev/null
	python3 "$BATS_TEST_DIRNAME/../bats/lib/tls-relay.py" "$tls" "$kubo_port" cert.pem key.pem 3>&- &
	wait_for 10 curl -sf --cacert cert.pem -X POST "https://127.0.0.1:$tls/api/v0/id"
	cp "$C/service.json" before.json
	config_set "$C" ".api.ipfsproxy |= (.node_https = true | .node_multiaddress = \"/ip4/127.0.0.1/tcp/$tls\")"
	SSL_CERT_FILE=$PWD/cert.pem pinfs_start "$M" "$C"
	same id
	head -c 3000000 /dev/urandom >large
	cid=$(by proxy add -Q large)
	in_cluster "$cid"
	by proxy cat "$cid" | cmp - large
	pinfs_stop "$M"
	cat before.json >"$C/service.json"
	pinfs_start "$M" "$C"
}

@test "without Kubo, pins can be changed, and other requests get an error that names Kubo" {
	cid=$(cid_of "$BATS_TEST_NAME")
	kubo_stop
	run ! by proxy id
	[[ $output == *"connection refused"* ]]
	[ "$(code "pin/add?arg=$cid")" = 200 ]
	in_cluster "$cid"
	[ "$(code id)" = 502 ]
	kubo_start
	by proxy id
}

# kubo_runs N COMMAND: Kubo is running N requests with this command.
kubo_runs() {
	[ "$(kubo_rpc diag/cmds | jq --arg command "$2" 'map(select(.Active and .Command == $command)) | length')" = "$1" ]
}

@test "when a client disconnects, its request to Kubo is cancelled, even if Kubo does not respond" {
	curl -sN -X POST "$(proxy_url)/api/v0/log/tail" >/dev/null 2>&1 3>&- &
	wait_for 10 kubo_runs 1 log/tail
	kill $!
	wait_for 10 kubo_runs 0 log/tail
}

@test "a peer stops in time while clients of the proxy transfer data" {
	head -c 20000000 /dev/urandom >large
	cid=$(by kubo add -Q --pin=false large)
	for _ in 1 2 3 4; do
		curl -s --limit-rate 100k -X POST "$(proxy_url)/api/v0/cat?arg=$cid" -o /dev/null 3>&- &
		curl -s --limit-rate 100k -F file=@large "$(proxy_url)/api/v0/add?pin=false" -o /dev/null 3>&- &
	done
	wait_for 10 kubo_runs 4 cat
	wait_for 10 kubo_runs 4 add
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
}
