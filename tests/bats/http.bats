#!/usr/bin/env bats
# The HTTP interfaces, with curl as the client.
# bats file_tags=brief
load lib/common
load lib/http

setup_file() {
	journey_begin
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

@test "the REST API listens on the address in service.json" {
	api GET /id >"$BATS_TEST_TMPDIR/id"
	[ "$(code)" = 200 ]
	[ "$(jq -r .id "$BATS_TEST_TMPDIR/id")" = "$(jq -r .id "$M/config/identity.json")" ]
	[ "$(api GET /version | jq -r .version)" = "$(jq -r .version "$M/state/info.json")" ]
	api GET /health
	[ "$(code)" = 204 ]
}

@test "pins that are created or deleted through the REST API appear in the mount or vanish from it" {
	cid=$(cid_of posted)
	api POST "/pins/ipfs/$cid?name=a%20b+c&replication-min=-1&replication-max=-1&meta-k=v" >"$BATS_TEST_TMPDIR/pin"
	[ "$(code)" = 200 ]
	[ "$(jq -r '.cid + .name + .metadata.k' "$BATS_TEST_TMPDIR/pin")" = "${cid}a b cv" ]
	[ "$(jq -r .name "$M/pins/$cid.json")" = "a b c" ]
	api GET /allocations >"$BATS_TEST_TMPDIR/stored"
	diff <(jq '.origins = []' "$BATS_TEST_TMPDIR/pin") <(jq . "$BATS_TEST_TMPDIR/stored")
	[ "$(api GET "/allocations/$cid")" = "$(cat "$BATS_TEST_TMPDIR/stored")" ]
	[ "$(api GET "/pins/$cid" | jq -r '.peer_map[].status')" = pin_queued ]
	[ "$(api GET /pins | jq -r .cid)" = "$cid" ]
	[ "$(api GET "/pins?filter=queued&cids=$cid" | jq -r .cid)" = "$cid" ]
	[ "$(api GET "/pins?filter=pinned&cids=$cid")" = "" ]
	[ "$(api GET '/pins?filter=pinned')" = "" ]
	[ "$(code)" = 204 ]
	[ "$(api DELETE "/pins/$cid")" = "$(cat "$BATS_TEST_TMPDIR/stored")" ]
	wait_for 2 fails test -e "$M/pins/$cid.json" # the kernel is notified later
	api DELETE "/pins/$cid" | grep -qF '{"code":404,"message":"pin is not part of the pinset"}'
	[ "$(code)" = 404 ]
}

@test "invalid requests are refused and change nothing" {
	cid=$(cid_of bad)
	for query in replication-min=x expire-at=yesterday expire-in=1ms mode=sideways pin-update=x user-allocations=x; do
		api POST "/pins/$cid?$query" | jq -e '.code == 400 and (.message | length > 10)'
		[ "$(code)" = 400 ]
	done
	api POST /pins/x | grep -F 'error decoding Cid: '
	[ -z "$(ls "$M/pins")" ]
}

@test "text that is not UTF-8 is refused before anything changes" {
	cid=$(cid_of latin1)
	echo '{"name":"site"}' >"$M/pins/$cid.json"
	for query in name=Z%FCrich meta-k=Z%FCrich meta-Z%FCrich=v; do
		api POST "/pins/$cid?$query" | jq -e '.message | contains("is not UTF-8")'
		[ "$(jq -r .name "$M/pins/$cid.json")" = site ]
	done
	rm "$M/pins/$cid.json"
}

@test "unknown paths and wrong methods have the status codes of the reference" {
	api GET /nowhere | grep -qF '{"code":404,"message":"not found"}'
	api PUT /id
	[ "$(code)" = 405 ]
	api GET /pins/a%2Fb | grep -qF '"code":404'
}

@test "an address with surplus slashes works" {
	cid=$(cid_of slashes)
	for path in "//pins/$cid" "/pins/$cid/" "//pins//ipfs/$cid/"; do
		api POST "$path?name=x" | jq -e '.name == "x"'
		rm "$M/pins/$cid.json"
	done
	api GET //health/
	[ "$(code)" = 204 ]
}

@test "a parameter that could change the meaning of a request is refused, and nothing changes" {
	cid=$(cid_of kept)
	echo '{"name":"site"}' >"$M/pins/$cid.json"
	while read -r method path text; do
		api "$method" "$path" | jq -e --arg text "$text" '.code == 400 and (.message | contains($text))'
	done <<-EOF
		POST /pins/$cid?nmae=x did you mean "name"
		POST /pins/$cid?type=direct&copies=3 unknown parameter "copies": this request has add
		POST /pins/$cid?copies=3 and options of pins such as name
		POST /pins/$cid?reference=x reference: "x" is not a CID
		DELETE /pins/$cid?local=true unsupported parameter "local=true"
		DELETE /pins/$cid?dry-run unsupported parameter "dry-run"
		DELETE /pins/$cid?from=peer this request has none
		DELETE /pins/$cid?cid=$(cid_of other) unknown parameter "cid"
		POST /pins/$cid?recursive=false has mode=direct instead
		POST /pins/$cid?recursive=true&mode=direct has mode=direct instead
		POST /add?pin=false has no-pin=true instead
		POST /add?only-hash=true unsupported parameter "only-hash=true"
		GET /pins/$cid?locl=true did you mean "local"
		GET /pins?Local=true did you mean "local"
		GET /pins?offset=5 unsupported parameter "offset=5"
		GET /peers?peername=x this request has none
		GET /pins?status=error this request has local|filter|cids
		GET /allocations?name=x this request has filter
		POST /ipfs/gc?peer=x this request has local
		POST /add?cids=x this request has format|layout
		GET /web/pins?filter=error this request has search
	EOF
	[ "$(jq -r .name "$M/pins/$cid.json")" = site ]
	# Load balancers and programs in browsers add parameters without a meaning for the peer.
	api GET '/health?from=balancer'
	[ "$(code)" = 204 ]
	head -c 2000000 /dev/zero | api GET /health --data-binary @- # is not kept in memory
	[ "$(code)" = 204 ]
	api GET '/pins?_=1798761599' | jq -e .cid
	api GET '/id?stream-channels=true' | jq -e .id # from ipfs-cluster/js-cluster-client
	rm "$M/pins/$cid.json"
}

@test "a parameter that asks for nothing else than what a request does is ignored" {
	cid=$(cid_of harmless)
	for query in recursive=true wait=true local=true 'pin=true&quiet' 'cid-version=1&hash=sha2-256' t=1 1798761599; do
		api POST "/pins/$cid?name=site&$query" | jq -e '.name == "site" and .mode == "recursive"'
		api DELETE "/pins/$cid?name=site&replication-min=1&recursive=true&local=false" | jq -e .cid
		[ ! -e "$M/pins/$cid.json" ]
	done
	api POST "/pins/$cid?recursive=false&mode=direct" | jq -e '.mode == "direct"'
	for path in '/id?t=1' '/version?any=thing' '/peers?local' "/pins/$cid?filter=all" "/allocations/$cid?local=true" \
		'/allocations?local=true&offset=0&name=&t=1' '/health/alerts?any=thing'; do
		api GET "$path"
		[ "$(code)" = 200 ]
	done
	# Ignored parameters neither hide nor cause a contradiction with the body.
	api POST "/pins/$cid?t=1&wait&name=x" -d '{"name":"y"}' | jq -e '.code == 400'
	api POST "/pins/$cid?t=1&wait&name=x" -d '{"t":2,"name":"x"}' | jq -e '.name == "x"'
	api GET "/allocations/$cid" | api DELETE "/pins/$cid" --data-binary @- | jq -e .cid
	[ ! -e "$M/pins/$cid.json" ]
}

@test "options in the body and in the address form one document" {
	cid=$(cid_of body)
	stored() {
		jq -ec "[.name, .replication_factor_max, .metadata, .expire_at > \"2\"] == $1" "$M/pins/$cid.json"
	}
	api POST "/pins/$cid?name=site&meta-a=1" -d '{"replication":1,"metadata":{"b":"x, y","data":"z"},"expire_in":"30d"}'
	stored '["site",1,{"a":"1","b":"x, y","data":"z"},true]'
	api POST "/pins/$cid?name=site" -d '{}'
	stored '["site",-1,null,false]'
	api POST "/pins/$cid" -d 'name=a+b&meta[a]=1'
	stored '["a b",-1,{"a":"1"},false]'
	for body in '{"name":"site","cid":null}' null '[]' '""'; do
		api POST "/pins/$cid?name=site" -d "$body" | jq -e '.name == "site"'
		stored '["site",-1,null,false]'
	done

	# The document of a stored pin, edited.
	api GET "/allocations/$cid" | jq '.name = "edited"' | api POST "/pins/$cid" --data-binary @-
	stored '["edited",-1,null,false]'

	while read -r query body; do
		api POST "/pins/$cid?$query" -d "$body" | jq -e '.code == 400 and (.message | length > 10)'
	done <<-EOF
		name=x {"name":"y"}
		replication-min=1 {"replication":2}
		name=x {"cid":"$(cid_of other)"}
		name=x {"nmae":"x"}
		name=x {"name":"x"
		name=x ["name"]
		name=x {"metadata":{"a":["b"]}}
	EOF
	api POST "/pins/$cid" -F name=x | jq -e '.code == 400'
	stored '["edited",-1,null,false]'
	rm "$M/pins/$cid.json"
}

# document ENTRIES BYTES: prints a pin's document with this many entries of metadata, of about BYTES in all.
document() {
	jq -nc --argjson n "$1" --argjson size "$(($2 / $1))" \
		'{metadata: ([range($n) | {("entry \(.)"): ("x" * $size)}] | add)}'
}

@test "a pin may have the same size in a file, a batch and a request" {
	cid=$(cid_of large)
	document 4096 900000 >"$BATS_TEST_TMPDIR/most"
	document 4097 100000 >"$BATS_TEST_TMPDIR/entries"
	document 1 1048576 >"$BATS_TEST_TMPDIR/bytes"
	into_file() {
		cat "$1" >"$M/pins/$cid.json"
	}
	into_batch() {
		sed "s/^/+$cid /" "$1" >"$M/batch"
	}
	into_request() {
		api POST "/pins/$cid" --data-binary "@$1" | jq -e .cid
	}
	for way in into_file into_batch into_request; do
		"$way" "$BATS_TEST_TMPDIR/most"
		jq -e '.metadata | length == 4096' "$M/pins/$cid.json"
		echo '{}' >"$M/pins/$cid.json"
		fails "$way" "$BATS_TEST_TMPDIR/entries"
		fails "$way" "$BATS_TEST_TMPDIR/bytes"
		jq -e '.metadata == null' "$M/pins/$cid.json"
	done
	api POST "/pins/$cid" --data-binary "@$BATS_TEST_TMPDIR/entries" | jq -e '.message | contains("more than 4096 entries")'
	rm "$M/pins/$cid.json"
}

@test "pages of other sites change nothing" {
	cid=$(cid_of foreign)
	api POST "/pins/$cid" -H 'Origin: http://example.com'
	[ "$(code)" = 403 ]
	api POST "/pins/$cid" -H 'Origin: http://example.com:9094' -H 'Host: example.com:9094'
	[ "$(code)" = 403 ]
	[ -z "$(ls "$M/pins")" ]
	# The page of this peer, behind a reverse proxy that replaces Host:
	api POST "/pins/$cid" -H 'Origin: https://example.com' -H 'Sec-Fetch-Site: same-origin'
	[ "$(code)" = 200 ]
	rm "$M/pins/$cid.json"
}

@test "a long listing is complete" {
	name=$(printf 'n%.0s' {1..6000})
	for i in {1..40}; do
		api POST "/pins/$(cid_of "many $i")?name=$name" >/dev/null
		[ "$(code)" = 200 ]
	done
	[ "$(api GET /allocations | jq -r .cid | sort -u | wc -l)" = 40 ]
	[ "$(api GET /pins | jq -r .cid | sort -u | wc -l)" = 40 ]
	rm "$M"/pins/*
}

@test "if passwords are configured, requests without one are refused" {
	pinfs_stop "$M"
	config_set "$C" '.api.restapi.basic_auth_credentials = {"ann": "pass:word"}'
	pinfs_start "$M" "$C"
	api GET /id
	[ "$(code)" = 401 ]
	api GET /id -u ann:wrong
	[ "$(code)" = 401 ]
	api GET /health
	[ "$(code)" = 204 ]
	api GET /id -u ann:pass:word
	[ "$(code)" = 200 ]
	token=$(api POST /token -u ann:pass:word | jq -r .token)
	api GET /id -H "Authorization: Bearer $token"
	[ "$(code)" = 200 ]
	api GET /id -H "Authorization: Bearer ${token%?}"
	[ "$(code)" = 401 ]
}

@test "a user with an empty password has no access, and the start says so" {
	pinfs_stop "$M"
	CLUSTER_RESTAPI_BASICAUTHCREDENTIALS=ann: pinfs_start "$M" "$C"
	grep -F 'ann has no access, because the password is empty' "$M.log"
	api GET /id -u ann:
	[ "$(code)" = 401 ]
}

@test "requests are logged, changes are audited, and incomplete headers time out" {
	pinfs_stop "$M"
	config_set "$C" '.api.restapi |= (.http_log_file = "http.log" | .read_header_timeout = $limit
		| .basic_auth_credentials = {"ann": "pass:word"})' --arg limit "${PINFS_SLOW}s"
	pinfs_start "$M" "$C"
	config_set "$C" '.api.restapi.read_header_timeout = "5s"' # later tests get the default again
	cid=$(cid_of audited)
	api POST "/pins/$cid" -u ann:pass:word -A 'tester/1' >/dev/null
	wait_for 5 grep -E "^127.0.0.1 - ann \\[.*\\] \"POST /pins/$cid HTTP/1.1\" 200 [0-9]+\$" "$C/http.log"
	jq -es --arg cid "$cid" 'map(select(.cid == $cid)) | .[-1]
		| .address == "127.0.0.1" and .user == "ann" and .program == "tester/1" and (has("uid") | not)' "$M/audit"
	exec 9<>"/dev/tcp/127.0.0.1/$(api_url | sed 's/.*://')"
	printf 'GET /id HTTP/1.1\r\nHost: x\r\n' >&9
	run -0 timeout $((10 * PINFS_SLOW)) cat <&9
	[ -z "$output" ]
	exec 9>&-
}

@test "the REST API supports Unix sockets, TLS and CORS" {
	pinfs_stop "$M"
	openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -keyout "$C/key.pem" \
		-out "$C/cert.pem" 2>/dev/null
	config_set "$C" '.api.restapi |= (.basic_auth_credentials = null | .ssl_key_file = "key.pem"
		| .ssl_cert_file = "cert.pem" | .cors_allowed_origins = ["http://a.org"]
		| .http_listen_multiaddress = [.http_listen_multiaddress, "/unix\($s)"])' --arg s "$BATS_FILE_TMPDIR/api.sock"
	pinfs_start "$M" "$C"
	[ "$(curl -sk -m 20 "$(api_url | sed 's/http/https/')/version" | jq -r .version)" != "" ]
	curl -sk -m 20 -D - -o /dev/null --unix-socket "$BATS_FILE_TMPDIR/api.sock" -H 'Origin: http://a.org' \
		https://localhost/version | grep -i '^access-control-allow-origin: http://a.org'
	curl -sk -m 20 -D - -o /dev/null --unix-socket "$BATS_FILE_TMPDIR/api.sock" -X OPTIONS \
		-H 'Origin: http://a.org' -H 'Access-Control-Request-Method: GET' https://localhost/id |
		grep -i '^access-control-allow-methods: GET'
	pinfs_stop "$M"
	run ! test -e "$BATS_FILE_TMPDIR/api.sock"
	config_set "$C" '.api.restapi |= (del(.ssl_key_file, .ssl_cert_file)
		| .http_listen_multiaddress |= .[0])'
	pinfs_start "$M" "$C"
}

# allowed ORIGIN [PATH [curl options]]: the header that lets pages of this site read the reply.
allowed() {
	curl -s -m 20 -D - -o /dev/null -H "Origin: $1" "${@:3}" "$(api_url)${2:-/version}" | tr -d '\r' |
		sed -n 's/^access-control-allow-origin: //Ip'
}

# restart_with FILTER: restarts the peer after this change of the section api.restapi.
restart_with() {
	pinfs_stop "$M"
	config_set "$C" ".api.restapi |= ($1)"
	pinfs_start "$M" "$C"
}

@test "pages of other sites cannot read what only the web page uses" {
	local path
	restart_with '.basic_auth_credentials = null | .cors_allowed_origins = ["https://other.example"]'
	[ "$(allowed https://other.example /pins)" = https://other.example ]
	for path in /web/pins /web/state "/web/content/$(cid_of any)" /%77eb/removed; do
		[ "$(allowed https://other.example "$path")" = "" ]
	done
	curl -s -X OPTIONS -D - -H 'Origin: https://other.example' -H 'Access-Control-Request-Method: GET' \
		"$(api_url)/web/pins" | run ! grep -i access-control-allow
}

@test "the origin * counts only at an interface with a password" {
	local -a preflight=(/pins -X OPTIONS -H 'Access-Control-Request-Method: GET')
	restart_with '.basic_auth_credentials = {ann: "secret"} | .cors_allowed_methods = ["GET", "POST"]
		| .cors_allowed_origins = ["*", "https://*", "null", "https://app.example.com"]'
	# With *, browsers send no saved password.
	[ "$(allowed https://other.example.com /version -u ann:secret)" = "*" ]
	[ "$(allowed https://other.example.com "${preflight[@]}")" = "*" ]

	stage "without a password"
	restart_with '.basic_auth_credentials = null | .headers = {"Access-Control-Allow-Origin": ["*"]}'
	config_set "$C" '.api.restapi |= (.headers = {} | .cors_allowed_methods = ["GET"])' # for later tests
	[ "$(allowed https://app.example.com)" = https://app.example.com ]
	[ "$(allowed https://other.example.com)$(allowed null)" = "" ]
	[ "$(allowed https://other.example.com "${preflight[@]}")" = "" ]
	api POST "/pins/$(cid_of foreign)" -H 'Origin: https://other.example.com' | jq -e '.code == 403'
	# A page whose host name leads here could be one of another site.
	api GET /id -H 'Host: node.example.com:9094'
	[ "$(code)" = 200 ]
	api GET /id -H 'Host: node.example.com:9094' -H 'Accept-Language: en'
	[ "$(code)" = 403 ]
}

@test "an address in use is reported as a problem, and the mount works" {
	pinfs_stop "$M"
	port=$(api_url | sed 's/.*://')
	python3 -m http.server --bind 127.0.0.1 "$port" >/dev/null 2>&1 3>&- &
	server=$!
	wait_for 5 curl -s -o /dev/null "$(api_url)"
	pinfs_start "$M" "$C"
	grep -F 'api.restapi cannot listen' "$M/health/problems"
	stop_pid "$server"
	wait_for 8 fails grep -qF api.restapi "$M/health/problems"
}

@test "a peer without a mount allows removals, replaces copies and makes backups over HTTP" {
	local cid
	pinfs_stop "$M"
	"$PINFS" -f -o "config=$C" --no-mount >>"$M.log" 2>&1 3>&- &
	echo $! >"$M.pid"
	wait_for 20 api GET /id
	fails mounted "$M"
	cid=$(cid_of unmounted)
	api POST "/pins/$cid?name=unmounted" | jq -e '.name == "unmounted"'
	api POST /peers/repin
	[ "$(code)" = 204 ]
	for path in /state/allow/5 /peers/maintenance/60 /peers/maintenance/0; do
		api POST "$path"
		[ "$(code)" = 204 ]
	done
	for minutes in later 1441 307445735; do # the last one is 26 s modulo 2^64 ns
		api POST "/peers/maintenance/$minutes"
		[ "$(code)" = 400 ]
	done
	api POST /state/allow/many
	[ "$(code)" = 400 ]
	api GET /web/backup | grep -q "$cid"
	try 5 --no-mount "$M"
	[ "$status" = 2 ]
	pinfs_stop "$M"
	fails api GET /id
}
