#!/usr/bin/env bats
# The web page's routes for backups and peers, its advice, and the page that says why it is refused.
load lib/common
load lib/http

setup_file() {
	journey_begin
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

@test "backups are created, listed with their pins, downloaded, checked and restored by name" {
	local name
	echo '{"name":"first"}' >"$M/pins/$(cid_of first).json"
	api GET /web/backups | jq -e '. == []'
	name=$(api POST /web/backups | jq -er 'select(.pins == 1).name')
	cmp "$M/backups/$name" <(api GET "/web/backup?name=$name")
	rm "$M/pins/$(cid_of first).json"
	echo '{"name":"second"}' >"$M/pins/$(cid_of second).json"
	api POST "/web/check?backup=$name" | jq -e '.pins == 1 and .added == 1 and .removed == 1 and (has("warning") | not)
		and .named.added[0].name == "first" and .named.removed[0].name == "second" and .named.changed == []'
	run ! test -e "$M/pins/$(cid_of first).json"
	api POST "/web/restore?backup=$name" | jq -e '.added == 1 and .removed == 1'
	[ "$(ls "$M/pins")" = "$(cid_of first).json" ]
	api GET /web/backups | jq -e --arg name "$name" 'length == 2 and .[1].name == $name and .[0].pins == 1
		and all(.time | fromdate > 0) and all(.size > 0)'
}

@test "a backup that removes many pins is checked, restored with a permission, and undone" {
	local name backup removed
	echo '{"name":"first"}' >"$M/pins/$(cid_of first).json"
	name=$(api POST /web/backups | jq -r .name)
	pins_fill 150
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	head -n 100 "$BATS_TEST_TMPDIR/before" | api POST /web/check --data-binary @- | jq -e '.warning | test("incomplete")'
	cp "$M/backups/$name" "$BATS_TEST_TMPDIR/file"
	echo >>"$BATS_TEST_TMPDIR/file" # backups themselves need no permission
	removed=$(api POST /web/check --data-binary "@$BATS_TEST_TMPDIR/file" | jq -e '.removed')
	[ "$removed" -ge 150 ]
	api POST "/web/restore?allow=$((removed - 1))" --data-binary "@$BATS_TEST_TMPDIR/file" | jq -e '.message | test("would remove")'
	api POST "/web/restore?allow=$removed" --data-binary "@$BATS_TEST_TMPDIR/file" >"$BATS_TEST_TMPDIR/answer"
	diff "$M/state/export" "$M/backups/$name"
	backup=$(jq -er .backup "$BATS_TEST_TMPDIR/answer")
	api POST "/web/restore?backup=$backup" | jq -e --argjson n "$removed" '.added == $n'
	diff "$M/state/export" "$BATS_TEST_TMPDIR/before"
	api POST "/web/restore?backup=$name" | jq -e --argjson n "$removed" '.removed == $n'
}

@test "pins that were made after the check of a backup stay when it is restored" {
	local name since
	echo '{"name":"first"}' >"$M/pins/$(cid_of first).json"
	name=$(api POST /web/backups | jq -r .name)
	echo '{"name":"before"}' >"$M/pins/$(cid_of "before the check").json"
	since=$(api POST "/web/check?backup=$name" | jq -e 'select(.removed == 1).since')
	echo '{"name":"after"}' >"$M/pins/$(cid_of "after the check").json"
	api POST "/web/restore?backup=$name&since=$since" | jq -e '.removed == 1'
	[ -e "$M/pins/$(cid_of "after the check").json" ]
	[ ! -e "$M/pins/$(cid_of "before the check").json" ]
	rm "$M/pins/$(cid_of "after the check").json"
}

@test "a backup that does not exist is named, and changes nothing" {
	local path
	echo '{"name":"first"}' >"$M/pins/$(cid_of first).json"
	for path in "GET /web/backup?name=no.json" "POST /web/check?backup=../x" "POST /web/restore?backup="; do
		# shellcheck disable=SC2086 # method and path
		api $path | jq -e '.code == 404 and (.message | test("does not exist"))'
	done
	[ -e "$M/pins/$(cid_of first).json" ]
}

@test "a peer alone shows itself" {
	api GET /web/peers | jq -e 'length == 1 and (.[0] | .name == "alpha" and .self and .up and .free == null)'
}

# shows PATH FILTER: whether the filter is true for the answer.
shows() {
	api GET "$1" | jq -e "$2"
}

@test "a peer whose Kubo cannot be reached says so, and its former space is not shown" {
	wait_for 10 shows /web/peers '.[0] | .up and (.error | test("connection refused")) and .free == null'
}

@test "the page knows that pins cannot be changed on a follower" {
	shows /web/state '.read_only == false'
	pinfs_stop "$M"
	config_set "$C" '.cluster.follower_mode = true'
	pinfs_start "$M" "$C"
	shows /web/state .read_only
	pinfs_stop "$M"
	config_set "$C" '.cluster.follower_mode = false'
	pinfs_start "$M" "$C"
}

@test "a browser at a host name that others may control is told what to set, and its scripts are refused" {
	local -a browser=(-A Mozilla/5.0 -H 'Host: pins.example.com:80"><i>')
	api GET / "${browser[@]}" >"$BATS_TEST_TMPDIR/page"
	[ "$(code)" = 403 ]
	grep -F 'basic_auth_credentials' "$BATS_TEST_TMPDIR/page"
	grep -F 'http://pins&#46;example&#46;com&#58;80&#34;&#62;&#60;i&#62;"' "$BATS_TEST_TMPDIR/page"
	browser=(-A Mozilla/5.0 -H 'Host: pins.example.com')
	api GET /web/app.js "${browser[@]}" -H 'Origin: http://pins.example.com' | jq -e '.code == 403'
	api GET / "${browser[@]}" -H 'Sec-Fetch-Site: none' | grep -F app.js # over HTTPS
	api GET / -H 'Host: pins.example.com' | grep -F app.js               # not a browser
}

@test "the files of the page are compressed, and sent again only after they have changed" {
	local head=$BATS_TEST_TMPDIR/head tag
	api GET /web/page.js -H 'Accept-Encoding: gzip, deflate' -D "$head" | gzip -d | cmp - "$project/http/web/page.js"
	grep -i 'content-encoding: gzip' "$head"
	tag=$(sed -n 's/^etag: \(.*\)\r$/\1/Ip' "$head")
	# The second answer on the same connection shows that the first one ended after its headers.
	curl -s -m 10 -H "If-None-Match: $tag" -w '%{http_code} %{num_connects}\n' "$(api_url)/web/page.js" "$(api_url)/web/page.js" |
		cmp - <(printf '304 1\n304 0\n')
	api GET /web/page.js -H 'If-None-Match: W/"other"' | cmp - "$project/http/web/page.js"
	[ "$(code)" = 200 ]
}

@test "the page can change pins behind a reverse proxy that replaces Host" {
	local -a proxied=(-A Mozilla/5.0 -H 'Origin: http://nas.lan')
	api POST "/pins/$(cid_of proxied)" "${proxied[@]}" -H 'X-Pinfs-Page: 1' | jq -e '.code == 403'

	stage "without fuse.owner_only, a local name needs no entry in cors_allowed_origins"
	pinfs_stop "$M"
	CLUSTER_FUSE_OWNERONLY=false pinfs_start "$M" "$C"
	api POST "/pins/$(cid_of proxied)" "${proxied[@]}" | jq -e '.code == 403'
	api POST "/pins/$(cid_of proxied)" "${proxied[@]}" -H 'X-Pinfs-Page: 1' | jq -e .cid
	[ -e "$M/pins/$(cid_of proxied).json" ]
}

@test "the ID of a peer that is to be removed is checked" {
	api POST /peers/remove/nonsense | jq -e '.code == 400 and (.message | test("nonsense"))'
}
