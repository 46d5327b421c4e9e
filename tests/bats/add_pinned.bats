#!/usr/bin/env bats
# Content that is added although it is pinned already, such as the preview of a site that is live.
load lib/common
load lib/http

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

setup() {
	skip_without_kubo
	cd "$BATS_TEST_TMPDIR" || return
	echo "site of $BATS_TEST_NUMBER" >site
	cid=$(cid_of "$(cat site)"$'\n')
	pin=$M/pins/$cid.json
}

teardown() {
	journey_log
}

# proxy COMMAND [curl options]: a command of Kubo through the proxy. `head` gets the headers of the reply.
proxy() {
	local at
	at=$(jq -r '.api.ipfsproxy.listen_multiaddress | split("/") | "http://\(.[2]):\(.[4])"' "$C/service.json")
	curl -s -D head -X POST "$at/api/v0/$1" "${@:2}"
}

# is_live: the pin is as it was made.
is_live() {
	jq -e '.name == "live" and .expire_at < "0002" and .metadata == {owner: "web"}' "$pin"
}

# says_so: whether the reply in the input mentions the name and the life of the pin.
says_so() {
	grep -E 'the content is pinned already: its pin is called \\?"live\\?", has no expiry,.* and this stays'
}

@test "adding content never shortens the life of a pin or takes its name, and the reply says so" {
	local preview='name=preview&expire-in=1h&meta-owner=ci' reply
	api POST "/add?cid-version=1&name=live&meta-owner=web" -F file=@site | tee reply | jq -e --arg cid "$cid" '.cid == $cid and (has("warning") | not)'
	for reply in "" "&progress=true" "&stream-channels=false"; do
		api POST "/add?cid-version=1&$preview$reply" -F file=@site | says_so
		is_live
	done
	kubo_rpc "dag/export?arg=$cid" >site.car
	api POST "/add?format=car&$preview" -F file=@site.car | says_so
	api POST "/pins/$cid?add=true&$preview" | says_so
	api POST "/web/batch?add=true&$preview" --data-binary "$cid" | jq -e '.pinned == 0 and .unchanged == 1 and .kept == 1'
	is_live
	proxy "add?cid-version=1&pin-name=preview" -F file=@site | jq -e --arg cid "$cid" '.Hash == $cid'
	grep -i '^Warning: 299 pinfs "the content is pinned already: its pin is called \\"live\\"' head
	proxy "dag/import" -F file=@site.car
	is_live
}

@test "a folder that is added again is one warning, in the line of the folder" {
	mkdir folder
	cp site folder/a
	date >folder/b
	local form=(-F 'file=@folder/a;filename=folder%2Fa' -F 'file=@folder/b;filename=folder%2Fb')
	api POST "/add?name=live" "${form[@]}"
	api POST "/add?name=other" "${form[@]}" | jq -se 'length == 3 and (map(has("warning")) == [false, false, true]) and .[2].name == "folder"'
}

@test "a pin gains a name and a longer life when its content is added" {
	api POST "/add?cid-version=1&expire-in=1h" -F file=@site
	api POST "/add?cid-version=1&name=site&expire-in=9h" -F file=@site | jq -e 'has("warning") | not'
	jq -e '.name == "site" and .expire_at > (now + 8 * 3600 | todate)' "$pin"
	proxy "add?cid-version=1" -F file=@site
	jq -e '.name == "site" and .expire_at < "0002"' "$pin"
}

@test "commands that change pins do what they say" {
	api POST "/add?cid-version=1&name=live" -F file=@site
	api POST "/pins/$cid?name=short&expire-in=1h" | jq -e 'has("warning") | not'
	jq -e '.name == "short" and .expire_at > "2026"' "$pin"
	proxy "pin/add?arg=$cid&name=again"
	jq -e '.name == "again" and .expire_at < "0002"' "$pin"
	echo "{\"cid\":\"$cid\",\"name\":\"line\",\"expire_at\":\"2090-01-01T00:00:00Z\"}" >"$M/batch"
	jq -e '.name == "line" and .expire_at > "2089"' "$pin"
	echo '{"name":"document"}' >"$pin"
	jq -e '.name == "document" and .expire_at < "0002"' "$pin"
}
