#!/usr/bin/env bats
# Validators, conditions and HEAD for the downloads of the web page (RFC 9110), with a real Kubo.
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
	D=$BATS_TEST_TMPDIR
	folder=test$BATS_TEST_NUMBER
	mkdir "$M/files/$folder"
	store film
}

# store NAME: stores a file with new random content, of which $D has a copy.
store() {
	head -c 2000000 /dev/urandom >"$D/$1"
	cp "$D/$1" "$M/files/$folder/"
	sync "$M/files/$folder"
}

url_of() {
	echo "$(api_url)/web/files/content?path=$folder/$1"
}

# get STATUS NAME [curl options]: downloads to $D/body, which must have this status.
get() {
	: >"$D/body"
	[ "$(curl -sS --max-time $((30 * PINFS_SLOW)) -D "$D/head" -o "$D/body" -w '%{http_code}' "${@:3}" "$(url_of "$2")")" = "$1" ]
}

# header NAME: prints that header of the last download.
header() {
	sed -n "s/^$1: \(.*\)\r\$/\1/Ip" "$D/head"
}

@test "a download is resumed only if the file is still the same" {
	local etag
	get 206 film -r 0-999
	etag=$(header ETag)
	[[ $etag =~ ^\"baf[a-z0-9]+\"$ ]]
	get 206 film -r 1000- -H "If-Range: $etag"
	cmp "$D/body" <(tail -c +1001 "$D/film")

	stage "a weak tag and a date do not allow a range"
	get 200 film -r 1000- -H "If-Range: W/$etag"
	get 200 film -r 1000- -H "If-Range: $(date -uR)"

	stage "another content of the same size is sent whole, or refused"
	store film
	get 200 film -r 1000- -H "If-Range: $etag"
	cmp "$D/body" "$D/film"
	[ "$(header ETag)" != "$etag" ]
	get 412 film -r 1000- -H "If-Match: $etag"
	jq -e '.message | test("has changed")' "$D/body"
}

@test "a file with changes that are not stored has no ETag, and is not resumed" {
	local etag
	get 200 film
	etag=$(header ETag)
	exec 7>"$M/files/$folder/film" # A file that is written from scratch stays out of versions while it is open.
	echo "new content" >&7
	get 200 film -r 4- -H "If-Range: $etag"
	exec 7>&-
	[ "$(<"$D/body")" = "new content" ]
	[ -z "$(header ETag)" ]
}

@test "a client that has the file already gets no content" {
	local etag
	get 200 film
	etag=$(header ETag)
	get 304 film -H "If-None-Match: \"other\", W/$etag"
	[ ! -s "$D/body" ]
	[ "$(header ETag)" = "$etag" ]
	get 200 film -H 'If-None-Match: "other"'
	get 200 film -H "If-Match: \"other\", $etag"
	get 412 film -H "If-Match: W/$etag"
	touch "$M/files/$folder/empty"
	sync "$M/files/$folder"
	get 304 empty -H 'If-None-Match: *'
}

@test "HEAD gives the headers of a download without its content" {
	local etag name
	get 200 film
	etag=$(header ETag)
	get 200 film --head -r 0-9
	[ "$(header ETag) $(header Content-Length) $(header Accept-Ranges)" = "$etag 2000000 bytes" ]
	get 200 '' --head
	[ "$(header Content-Type)" = application/x-tar ]
	get 404 missing --head
	curl -sfI "$(api_url)/web/content/${etag//\"/}" | grep -iF "etag: $etag"
	curl -sfI "$(api_url)/" | grep -i '^content-type: text/html'

	stage "nothing follows the headers, which a client would take for the next reply"
	for name in film ''; do
		exec 7<>"/dev/tcp/127.0.0.1/$(api_url | sed 's/.*://')"
		printf '%s HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: %s\r\n\r\n' \
			"HEAD /web/files/content?path=$folder/$name" keep-alive "HEAD /" close >"$D/requests"
		cat "$D/requests" >&7 # printf writes each line alone, and the first reply can close the connection.
		timeout $((30 * PINFS_SLOW)) cat <&7 >"$D/replies"
		exec 7>&-
		grep '^Content-Disposition' "$D/replies"
		run ! grep -avE $'^(HTTP/1.1 200 .*|[A-Za-z-]+: .*|)\r$' "$D/replies"
	done
}
