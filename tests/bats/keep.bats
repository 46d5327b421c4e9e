#!/usr/bin/env bats
# The file status/keep, and its route, on a single peer. ../interop/keep.bats has the effects in a cluster.
load lib/common
load lib/http

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
}

setup() {
	skip_without_kubo
	daemon_fresh
	K=$M/status/keep
}

# choose LINE...: writes these lines to status/keep at once.
choose() {
	env printf '%s\n' "$@" >"$K"
}

@test "status/keep is unlisted, lists the choices, and takes its own lines back" {
	local saved=$BATS_TEST_TMPDIR/saved
	[ -z "$(find "$M/status" -name keep)" ]
	grep -F status/keep "$M/README"
	printf 'NO files/My Photos/\r\nyes docs\r\n' | iconv -t UTF-16 >"$K"
	printf '%s\n' 'no "two\nlines"' >>"$K"
	cp "$K" "$saved"
	diff <(grep -v '^#' "$saved") <(printf '%s\n' 'no My Photos' 'yes docs' 'no "two\nlines"')
	[ ! -s "$M/status/files" ]
	grep -F 'My Photos' "$M/audit"

	stage "auto forgets a choice"
	sed -E 's/^(yes|no)/auto/' "$saved" >"$K"
	[ ! -s "$K" ]

	stage "a written choice survives a crash"
	cp "$saved" "$K"
	pinfs_kill9 "$M"
	pinfs_start "$M" "$C"
	cmp "$saved" "$K"
}

@test "the choices for names that files/ lacks come last, after a comment" {
	local comment='# files/ lacks these names. To forget one, write: auto NAME'
	mkdir "$M/files/My Photos"
	choose 'yes My Photos'
	[ "$(<"$K")" = 'yes My Photos' ]
	sync "$M/files/My Photos"
	choose 'no my photos' 'no *'
	diff "$K" <(printf '%s\n' 'yes My Photos' "$comment" 'no *' 'no my photos')
	choose "$comment"
	choose 'auto my photos' 'auto *'
	mv "$M/files/My Photos" "$M/files/pictures"
	wait_for 30 sh -c "sed '1,/^#/d' '$K' | grep -x 'yes My Photos'"
	wait_for 30 test ! -s "$M/status/files"
}

@test "a write with an invalid line changes no choice, and why has the reason" {
	refused "Invalid argument" choose 'yes docs' 'maybe photos'
	why_says 'invalid choice "maybe"'
	refused "Invalid argument" choose 'no photos/2020'
	why_says "first move it to files/"
	refused "Invalid argument" choose $'no caf\xe9'
	refused "Invalid argument" choose 'no ..'
	for query in 'path=docs&choice='{,maybe} choice=no 'path=docs/a&choice=no'; do
		api POST "/web/files/choice?$query"
		[ "$(code)" = 400 ]
	done
	api POST '/web/files/choice?path=docs&choice=no' -H 'Origin: http://other.example'
	[ "$(code)" = 403 ]
	[ ! -s "$K" ]
}

@test "the last machine that wants a folder cannot give it up" {
	mkdir "$M/files/photos"
	refused "No space left" choose 'no photos'
	sync "$M/files/photos"
	refused "No space left" choose 'yes docs' 'no photos'
	why_says "no other machine would keep it"
	api POST '/web/files/choice?path=photos&choice=no'
	[ "$(code)" = 507 ]
	[ ! -s "$K" ]

	stage "with fuse.on_demand, auto would give it up too, and other folders are reported"
	choose 'yes photos'
	pinfs_stop "$M"
	config_set "$C" '.fuse.on_demand = true'
	pinfs_start "$M" "$C"
	refused "No space left" choose 'auto photos'
	echo text >"$M/files/it's new "
	wait_for 30 grep -F "no machine is meant to keep files/it's new" "$M/health/problems"
	(cd "$M" && eval "$(jq -r '.[] | select(.kind == "folder_unwanted").remedies[0].command' health/problems.json)")
	jq -e 'all(.kind != "folder_unwanted" and .kind != "no_holder")' "$M/health/problems.json"
	wait_for 30 test ! -s "$M/status/files"
}

@test "status/files lists a yes until the copy is here" {
	local cid
	cid=$(cid_of absent)
	echo '{"name":"docs"}' >"$M/pins/$cid.json"
	[ ! -s "$M/status/files" ]
	choose 'yes docs'
	grep '^docs: to be kept on this peer' "$M/status/files"
	choose 'auto docs'
	[ ! -s "$M/status/files" ]
}
