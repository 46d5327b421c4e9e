#!/usr/bin/env bats
# The Pinning Service API, with `ipfs pin remote` and curl.
# bats file_tags=asan
load lib/common
load lib/pinsvc

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
	pinfs_init "$C"
	config_set "$C" '.api.pinsvcapi.basic_auth_credentials = {"ann": "secret"}'
	pinfs_start "$M" "$C"
	svc POST /token -u ann:secret | jq -r .token >"$BATS_FILE_TMPDIR/token"
	remote service add cluster "$(svc_url)" "$(cat "$BATS_FILE_TMPDIR/token")"
}

setup() {
	skip_without_kubo
}

teardown() {
	rm -f "$M"/pins/*.json
}

# error TEXT: the reply is an error object whose reason begins with the text.
error() {
	jq -e --arg text "$1" '.error.reason | startswith($text)'
}

# all_pages QUERY: prints the CIDs of all pages, which it requests like a client.
all_pages() {
	local before='' page=$BATS_TEST_TMPDIR/page
	while pins GET "/pins?$1$before" >"$page"; do
		jq -r '.results[].pin.cid' "$page"
		jq -e '.count > (.results | length)' "$page" >/dev/null || return 0
		before="&before=$(jq -r '.results[-1].created' "$page")"
	done
	return 1
}

@test "ipfs pin remote adds, lists and removes pins" {
	remote service ls --stat | grep -E '^cluster .* 0/0/0/0$'
	cid=$(kubo_add remote)
	remote add --service=cluster --name='a name' "$cid" | grep -E '^Status: +pinned$'
	kubo_pinned "$cid"
	[ "$(jq -r .name "$M/pins/$cid.json")" = "a name" ]
	[ "$(remote ls --service=cluster)" = "$cid"$'\t'"pinned"$'\t'"a name" ]
	remote service ls --stat | grep -E '^cluster .* 0/0/1/0$'
	remote rm --service=cluster --name='a name'
	[ -z "$(ls "$M/pins")" ]
}

@test "ipfs pin remote add --background does not wait for the content" {
	cid=$(kubo_add "in the background")
	remote add --service=cluster --background "$cid" | grep -E '^Status: +queued$'
	wait_for 10 kubo_pinned "$cid"
}

@test "ipfs pin remote ls and rm select by CID, name and status" {
	a=$(kubo_add a) b=$(kubo_add b) c=$(kubo_add c) lost=$(cid_of "nobody has it")
	for cid in $a $b; do
		remote add --service=cluster --name=two "$cid"
	done
	remote add --service=cluster --name=one "$c"
	refused 'failed to pin' remote add --service=cluster --name=lost "$lost"
	[ "$(remote ls --service=cluster --name=two | cut -f 1)" = "$b"$'\n'"$a" ]
	[ "$(remote ls --service=cluster --name=lost)" = "" ]
	[ "$(remote ls --service=cluster --name=lost --status=failed)" = "$lost"$'\t'"failed"$'\t'"lost" ]
	[ "$(remote ls --service=cluster --cid="$a,$c,$lost" | cut -f 1)" = "$c"$'\n'"$a" ]
	[ "$(remote ls --service=cluster --status=queued,pinning,pinned,failed | wc -l)" = 4 ]
	remote service ls --stat | grep -E '^cluster .* 0/0/3/1$'
	pins GET "/pins/$lost" | jq -e '.status == "failed" and (.info.status_details | length > 10)'

	refused 'add --force' remote rm --service=cluster --name=two
	remote rm --service=cluster --name=two --force
	[ "$(remote ls --service=cluster | cut -f 1)" = "$c" ]
	remote rm --service=cluster --cid="$lost" --status=failed
	[ "$(ls "$M/pins")" = "$c.json" ]
}

@test "ipfs pin remote ls reads all pages" {
	for i in {1..25}; do
		kubo_add "page $i"
	done | sort >"$BATS_TEST_TMPDIR/cids"
	sed 's/^/+/' "$BATS_TEST_TMPDIR/cids" >"$M/batch"
	wait_for 20 svc_counts pinned 25
	remote ls --service=cluster | cut -f 1 | sort | diff "$BATS_TEST_TMPDIR/cids" -
}

@test "requests without a password or token are refused" {
	svc GET /pins | error "unauthorized: no auth provided"
	[ "$(code)" = 401 ]
	svc GET /pins -H 'Authorization: Bearer x.y.z' | error "unauthorized: invalid token"
	svc GET /pins -u ann:wrong | error "unauthorized: access denied"
	svc GET /pins -u ann:secret | jq -e '. == {count: 0, results: []}'
	svc GET /health
	[ "$(code)" = 204 ]
}

@test "a pin has the name, origins and metadata of its request, and can be found by them" {
	cid=$(kubo_add whole)
	pins POST /pins -d "{\"cid\":\"$cid\",\"name\":\"<B>\",\"origins\":[\"/ip4/127.0.0.1/tcp/1\"],\"meta\":{\"app\":\"x\"}}" |
		jq -e --arg cid "$cid" '.requestid == $cid and .status == "queued" and (.delegates | type) == "array"
			and .pin == {cid: $cid, name: "<B>", origins: ["/ip4/127.0.0.1/tcp/1"], meta: {app: "x"}}'
	[ "$(code)" = 202 ]
	wait_for 10 svc_counts pinned 1
	for query in 'meta=%7B%22app%22%3A%22x%22%7D' 'meta[app]=x' 'meta%5Bapp%5D=x&meta={}' 'name=%3CB%3E' 'name=%3Cb%3E&match=iexact' 'name=B&match=partial' \
		'name=b&match=ipartial' "cid=$cid&name=%3CB%3E" "cid=$(cid_of other)&cid=$cid"; do
		[ "$(pins GET "/pins?$query" | jq -r '.results[].requestid')" = "$cid" ]
	done
	for query in 'meta=%7B%22app%22%3A%22y%22%7D' 'meta[app]=y' 'meta[app]=x&meta[b]=' 'name=%3Cb%3E' 'name=b&match=partial' "cid=$cid&name=x"; do
		pins GET "/pins?$query" | jq -e '. == {count: 0, results: []}'
	done
	pins DELETE "/pins/$cid"
	[ "$(code)" = 202 ]
	pins GET "/pins/$cid" | error "pin not found"
	[ "$(code)" = 404 ]
	pins DELETE "/pins/$cid" | error "pin is not part of the pinset"
	[ "$(code)" = 404 ]
}

@test "pinning a CID again changes only what the client gives" {
	cid=$(kubo_add again)
	echo '{"name":"mine","metadata":{"a":"b"},"replication_factor_min":1,"replication_factor_max":1}' >"$M/pins/$cid.json"
	pins POST /pins -d "{\"cid\":\"$cid\"}" | jq -e '.pin.name == "mine" and .pin.meta == {a: "b"}'
	pins POST /pins -d "{\"cid\":\"$cid\",\"name\":\"yours\"}" | jq -e '.pin.name == "yours" and .pin.meta == {a: "b"}'
	jq -e '.replication_factor_max == 1' "$M/pins/$cid.json"
}

@test "invalid requests are refused and change nothing" {
	for body in '' '{}' '{"cid":"x"}' '[]' '{"cid":null}' "{\"cid\":\"$(cid_of bad)\",\"meta\":{\"a\":[]}}"; do
		pins POST /pins -d "$body" | error "error decoding request body: "
		[ "$(code)" = 400 ]
	done
	pins POST /pins/x -d "{\"cid\":\"$(cid_of bad)\"}" | error "error decoding requestid: "
	[ "$(code)" = 400 ]
	pins POST "/pins/$(cid_of unknown)" -d "{\"cid\":\"$(cid_of bad)\"}" | error "pin not found"
	[ "$(code)" = 404 ]
	for query in limit=0 before=now status=lost cid=x meta=1 match=y; do
		pins GET "/pins?$query" | error "invalid ${query%=*}"
		[ "$(code)" = 400 ]
	done
	pins GET '/pins?nmae=x' | error 'unknown parameter "nmae": did you mean "name"'
	pins GET '/pins?cids=x' | error 'unknown parameter "cids"'
	pins POST //pins/ -d "{\"cid\":\"$(cid_of bad)\",\"replicas\":3}" | error 'error decoding request body: unknown key "replicas"'
	[ -z "$(ls "$M/pins")" ]
}

@test "the pinning service ignores parameters and keys that ask for nothing else than what it does" {
	cid=$(kubo_add harmless)
	pins POST '/pins?wait=true' -d "{\"cid\":\"$cid\",\"wait\":true,\"recursive\":false}" |
		error 'error decoding request body: unknown key "recursive"'
	pins POST '/pins?name=lost' -d "{\"cid\":\"$cid\"}" | error 'unknown parameter "name"'
	[ ! -e "$M/pins/$cid.json" ]
	pins POST '/pins?wait=true' -d "{\"cid\":\"$cid\",\"recursive\":true}" | jq -e .requestid
	pins GET "/pins?cid=$cid&status=queued,pinning,pinned&offset=0&t=1" | jq -e '.count == 1'
	pins GET '/pins?offset=5' | error 'unsupported parameter "offset=5"'
	pins GET "/pins/$cid?limit=1" | jq -e .requestid
	pins DELETE "/pins/$cid?name=x"
	[ "$(code)" = 202 ]
}

@test "a pin can be replaced by another one, or by the same CID with other options" {
	old=$(kubo_add old) new=$(kubo_add new)
	pins POST /pins -d "{\"cid\":\"$old\",\"name\":\"first\",\"meta\":{\"a\":\"1\"}}"
	pins POST "/pins/$old" -d "{\"cid\":\"$old\",\"name\":\"second\"}" | jq -e '.pin == {cid: .requestid, name: "second"}'
	[ "$(code)" = 202 ]
	[ "$(jq -r .name "$M/pins/$old.json")" = second ]
	pins POST "/pins/$old" -d "{\"cid\":\"$new\",\"name\":\"third\",\"meta\":{\"b\":\"2\"}}" |
		jq -e --arg cid "$new" '.requestid == $cid and .pin == {cid: $cid, name: "third", meta: {b: "2"}}'
	[ "$(ls "$M/pins")" = "$new.json" ]
	pins GET "/pins/$old" | error "pin not found"
	wait_for 10 kubo_pinned "$new"
	wait_for 10 fails kubo_pinned "$old"
}

@test "the pages of a listing contain every pin once, the newest first" {
	for i in {1..25}; do
		cid_of "page $i"
	done >"$BATS_TEST_TMPDIR/cids"
	jq -Rc '{cid: ., name: "many"}' "$BATS_TEST_TMPDIR/cids" >"$BATS_TEST_TMPDIR/dump"
	import_dump "$BATS_TEST_TMPDIR/dump"
	late=$(cid_of late) any=status=queued,pinning,pinned,failed today=$(date -u +%FT00:00:00Z)
	pins POST /pins -d "{\"cid\":\"$late\"}"
	pins GET "/pins?cid=$late" | jq -e ".count == 0" # by default, only pinned ones are listed
	pins GET "/pins?$any" | jq -e '.count == 26 and (.results | length) == 10'
	for limit in 1 7 26 1000; do
		all_pages "$any&limit=$limit" >"$BATS_TEST_TMPDIR/all"
		[ "$(head -n 1 "$BATS_TEST_TMPDIR/all")" = "$late" ]
		diff <(sort "$BATS_TEST_TMPDIR/all") <(echo "$late" | sort - "$BATS_TEST_TMPDIR/cids")
	done
	[ "$(all_pages "$any&limit=4&name=many" | wc -l)" = 25 ]
	newest=$(pins GET "/pins?$any&limit=1&name=many" | jq -r '.results[0].created')
	[ "$(all_pages "$any&limit=4&after=$newest")" = "$late" ]
	pins GET "/pins?$any&after=$today" | jq -e '.count == 1'
	pins GET "/pins?$any&before=$today" | jq -e '.count == 25'
}
