#!/usr/bin/env bats
# The routes with which the web page lists pins and shows their content.
load lib/common
load lib/http

setup_file() {
	journey_begin
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

# pin NAME [OPTIONS]: pins a CID made of the name, which stands in a document with these other options.
pin() {
	jq -nc --arg name "$1" "{name: \$name} + ${2:-{\}}" >"$M/pins/$(cid_of "$1").json"
}

# get CID [curl options]: prints content; its head is in the file "head".
get() {
	local cid=$1
	shift
	api GET "/web/content/$cid" -D "$BATS_TEST_TMPDIR/head" "$@"
}

# head_has REGEX: whether the head of the last content has this line.
head_has() {
	grep -qiE "^$1"$'\r$' "$BATS_TEST_TMPDIR/head"
}

# with_kubo: only later tests use Kubo, so that the pins of the others stay as they are.
with_kubo() {
	skip_without_kubo
	kubo_rpc id >/dev/null || kubo_start
}

# names QUERY: prints the names of the listed pins in one line.
names() {
	api GET "/web/pins?$1" | jq -r '[.pins[].name] | join(",")'
}

@test "a search ignores case and accents in all alphabets" {
	pin Österreich
	pin $'Cafe\u0301'
	pin ЖУРНАЛ
	pin Ωμέγα
	[ "$(names search=osterreich)" = Österreich ]
	[ "$(names search=%C3%B6STERR)" = Österreich ]
	[ "$(names search=caf%C3%A9)" = $'Cafe\u0301' ]
	[ "$(names search=журнал)" = ЖУРНАЛ ]
	[ "$(names search=ωμεγα)" = Ωμέγα ]
	[ "$(names search=osterreicher)" = "" ]
}

@test "a search finds the names and CIDs that have each of its words" {
	pin invoice-2026-0051.pdf
	pin invoice-2026-0052.pdf
	[ "$(names 'search=0051%20%20Invoice')" = invoice-2026-0051.pdf ]
	[ "$(names "search=invoice%09$(cid_of invoice-2026-0052.pdf)")" = invoice-2026-0052.pdf ]
	[ "$(names 'search=invoice%200053')" = "" ]
}

@test "a search finds a CID in every form in which it is pasted" {
	local v0=QmYwAPJzv5CZsnA625s3Xf2nemtYgPpHdWEz79ojWWU7qh v1 form
	v1=bafybeie5nqv6kd3qnfjupgvz34woh3oksc3iau6abmyajn7qvtf5ok4tra
	echo '{"name":"readme"}' >"$M/pins/$v0.json"
	for form in $v0 $v1 "/ipfs/$v0" "ipfs://$v1" "https://$v1.ipfs.dweb.link/" "%20https://ipfs.io/ipfs/$v0?x" QmYwAPJ%E2%80%A6WWU7qh; do
		echo "$form"
		[ "$(names "search=$form")" = readme ]
	done
	for form in ywapj QmYwAPJ 7qh; do # nobody sees these letters, or looks for them
		[ "$(names "search=$form")" = "" ]
	done
}

@test "pins are sorted by name, status and time" {
	local sorted
	echo '{}' >"$M/pins/$(cid_of unnamed).json"
	pin Bild
	pin Яблоко
	pin "ähre 10"
	pin "Ahre 9"
	pin "zebra"
	sorted=$(names sort=name)
	[[ $sorted == "Ahre 9,ähre 10,"*,zebra,*, ]]
	[[ $(names sort=-name) == *",zebra,"*"ähre 10,Ahre 9," ]]
	[[ $(names '') == zebra,* ]]
	[[ $(names sort=time) == *,zebra ]]
	api GET '/web/pins?sort=size' | jq -e '.code == 400'
}

@test "a row has what the page shows, and the number of matches is known beyond the limit" {
	pin earlier
	pin expiring '{expire_at: "2030-01-02T03:04:05Z", replication_factor_min: 1, replication_factor_max: 2}'
	api GET '/web/pins?limit=1' | jq -e --arg cid "$(cid_of expiring)" '
		.matches == .of and .of > 1 and (.pins | length) == 1 and (.pins[0] | .cid == $cid and .name == "expiring"
			and .status == "pin_queued" and (.error | test("^alpha: .*Kubo")) and (.time | fromdate) > 0
			and .expire_at == "2030-01-02T03:04:05Z" and .copies == [0, 1] and .too_few)'
	api GET '/web/pins?sort=status&limit=1' | jq -e '.known and .too_few > 0'
	api GET '/web/pins?cids=true&search=expiring' | jq -e --arg cid "$(cid_of expiring)" '. == {cids: [$cid], matches: 1, of: .of}'
}

@test "a repeated request shows each change of the pinset" {
	local i
	pin older
	for i in {1..3}; do
		pin "change $i"
		[[ $(names '') == "change $i,"* ]]
		[ "$(api GET '/web/pins?search=change' | jq .matches)" = "$i" ]
		[ "$(api GET '/web/pins?search=change' | jq .matches)" = "$i" ]
	done
	rm "$M/pins/$(cid_of 'change 3').json"
	[[ $(names '') == "change 2,"* ]]
	[ "$(names 'search=change&status=queued')" = "change 2,change 1" ]
}

@test "a file is shown with its name and size, but without scripts" {
	with_kubo
	local cid page
	cid=$(kubo_add "Grüße")
	api GET "/web/content/$cid/info" | jq -e '. == {size: 7, folder: false}'
	[ "$(get "$cid?name=caf%C3%A9%22.txt")" = "Grüße" ]
	head_has 'content-type: text/plain; charset=utf-8'
	head_has "content-disposition: inline; filename\*=UTF-8''caf%C3%A9%22\.txt"
	page=$(kubo_add "<!doctype html><script>document.title = 1</script>")
	[[ $(get "$page") == "<!doctype"* ]]
	head_has 'content-type: text/html; charset=utf-8'
	head_has "content-security-policy: sandbox; default-src 'none';.*"
	get "$page" -H 'Sec-Fetch-Dest: script' | jq -e '.code == 403'
	get "$(kubo_add '<?xml version="1.0"?><rss/>')" >/dev/null
	head_has 'content-type: text/plain; charset=utf-8'
	[ "$(get "$(kubo_add '')")" = "" ]
	[ "$(code)" = 200 ]
}

@test "a large file and a folder arrive completely" {
	with_kubo
	local dir=$BATS_TEST_TMPDIR/photos cid
	mkdir "$dir"
	head -c 30000000 /dev/urandom >"$dir/large"
	echo small >"$dir/small"
	cid=$(kubo_rpc 'add?cid-version=1&pin=false' -F "file=@$dir/large" | jq -r .Hash)
	get "$cid" | cmp - "$dir/large"
	run ! head_has 'content-type:.*' # the browser detects it
	cid=$(kubo_rpc 'add?cid-version=1&pin=false&wrap-with-directory=true' -F "file=@$dir/large" -F "file=@$dir/small" |
		jq -r 'select(.Name == "").Hash')
	api GET "/web/content/$cid/info" | jq -e '.folder and .size > 30000000'
	get "$cid?name=photos" | tar -x -C "$BATS_TEST_TMPDIR"
	diff -r "$dir" "$BATS_TEST_TMPDIR/$cid"
	head_has "content-disposition: attachment; filename\*=UTF-8''photos\.tar"
}

@test "players get the type of a film, and any part of it" {
	with_kubo
	local film=$BATS_TEST_TMPDIR/film cid range
	{
		printf '\0\0\0\x18ftypisom\0\0\2\0'
		head -c 2000000 /dev/urandom
	} >"$film"
	cid=$(kubo_rpc 'add?cid-version=1&pin=false' -F "file=@$film" | jq -r .Hash)
	get "$cid" | cmp - "$film"
	head_has 'content-length: 2000016'
	head_has 'accept-ranges: bytes'
	for range in 0-1 1000000-1500000 1999990- -10; do
		get "$cid" -H "Range: bytes=$range" >"$BATS_TEST_TMPDIR/part"
		[ "$(code)" = 206 ]
		curl -s "file://$film" -r "$range" | cmp - "$BATS_TEST_TMPDIR/part"
		head_has 'content-type: video/mp4'
		head_has 'content-range: bytes [0-9]+-[0-9]+/2000016'
		head_has "content-length: $(stat -c %s "$BATS_TEST_TMPDIR/part")"
	done
	get "$cid" -H 'Range: bytes=2000016-' | jq -e '.code == 416'
	head_has 'content-range: bytes \*/2000016'
	get "$cid" -H 'Range: bytes=0-1,5-6' | cmp - "$film"
}

@test "a slow download neither delays others nor the end of the peer" {
	with_kubo
	local cid
	cid=$(head -c 30000000 /dev/zero | kubo_rpc 'add?cid-version=1&pin=false' -F file=@- | jq -r .Hash)
	run -28 get "$cid" -m 2 --limit-rate 10k -o "$BATS_TEST_TMPDIR/part" # curl: the time is over
	curl -s --limit-rate 10k -o "$BATS_TEST_TMPDIR/part" "$(api_url)/web/content/$cid" 3>&- &
	wait_for 5 test -s "$BATS_TEST_TMPDIR/part"
	api GET "/web/content/$cid/info" | jq -e '.size == 30000000'
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
}

@test "content that is not here, or not complete, is an error" {
	with_kubo
	local file=$BATS_TEST_TMPDIR/file cid leaf
	api GET "/web/content/$(cid_of elsewhere)/info" | jq -e '.code == 404 and (.message | startswith("This machine"))'
	api GET "/web/content/$(cid_of elsewhere)" | jq -e '.code == 404'
	api GET "/web/content/nonsense" | jq -e '.code == 400'
	head -c 1000000 /dev/urandom >"$file"
	cid=$(kubo_rpc 'add?cid-version=1&pin=false' -F "file=@$file" | jq -r .Hash)
	leaf=$(kubo_rpc "refs?arg=$cid" | jq -r .Ref | tail -n 1)
	kubo_rpc "block/rm?arg=$leaf" >/dev/null
	run -18 get "$cid" -o "$BATS_TEST_TMPDIR/part" # curl: the connection was closed too early
	kill -STOP "$(cat "$BATS_FILE_TMPDIR/kubo.pid")"
	api GET "/web/content/$cid/info" | jq -e '.size == 1000000' # It is read from Kubo's files.
	api GET "/web/content/$(cid_of unasked)/info" | jq -e '.code == 502'
	kill -CONT "$(cat "$BATS_FILE_TMPDIR/kubo.pid")"
	kubo_stop
	api GET "/web/content/$(cid_of never)" | jq -e '.code == 502 and (.message | startswith("Kubo does not answer."))'
}

@test "a long error of Kubo ends the request" {
	local socket=$BATS_TEST_TMPDIR/api.sock
	python3 "${BATS_TEST_FILENAME%/*}/lib/unix-kubo.py" "$socket" 2>/dev/null 3>&- &
	wait_for 10 test -S "$socket"
	pinfs_stop "$M"
	config_set "$C" '.ipfs_connector.ipfshttp.node_multiaddress = $at' --arg at "/unix$socket"
	pinfs_start "$M" "$C"
	api GET "/web/content/$(cid_of long)"
	[ "$(code)" = 500 ]
	kill "$!"
}
