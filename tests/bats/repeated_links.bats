#!/usr/bin/env bats
# Folders of a few kB whose links repeat, so that they have trillions of paths. tests/interop/merge.bats merges some.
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
}

# pin_repeating KIND: pins such a folder as files/KIND.
pin_repeating() {
	local cid
	cid=$(python3 "$BATS_TEST_DIRNAME/lib/repeating-folder.py" "$1" text | kubo_rpc 'dag/import?pin-roots=true' -F file=@- | jq -r '.Root.Cid["/"]')
	echo "{\"name\":\"$1\"}" >"$M/pins/$cid.json"
	wait_for 20 test -d "$M/files/$1/sub"
}

@test "a listing reads each shard of a folder once" {
	pin_repeating shards
	[ "$(timeout $((20 * PINFS_SLOW)) ls -f "$M/files/shards/sub" | xargs)" = ". .. file" ]
}

@test "an archive that would repeat over 10 million entries is refused, and a smaller one is complete" {
	pin_repeating folders
	run api GET '/web/files/content?path=folders'
	[ "$(code)" = 400 ]
	[[ $output == *"Download a subfolder instead"* ]]
	[ "$(api GET '/web/files/content?path=folders/sub/0/0/0/0/0/0/0/0' | tar -t | grep -c 0file)" = 256 ]

	stage "if the repeats come after many other entries, the download breaks off"
	pin_repeating late
	run curl -s -m $((60 * PINFS_SLOW)) -o /dev/null "$(api_url)/web/files/content?path=late"
	[ "$status" = 18 ] || [ "$status" = 56 ]
}

@test "a comparison and a search of such folders stop at their limits, and a copy takes one step" {
	local cid
	pinfs_stop "$M"
	timers web_search=300ms
	pinfs_start "$M" "$C"
	pin_repeating folders
	cid=$(python3 "$BATS_TEST_DIRNAME/lib/repeating-folder.py" folders other | kubo_rpc 'dag/import?pin-roots=true' -F file=@- | jq -r '.Root.Cid["/"]')
	echo '{"name":"other"}' >"$M/pins/$cid.json"
	api GET '/web/files/changes?path=folders&from=other' -m $((30 * PINFS_SLOW)) | jq -e .more
	api GET '/web/files/search?path=folders&text=none' | jq -e '.stopped == "time" and .found == []'
	api POST '/web/files/copy?path=folders&to=copy'
	api GET '/web/files/changes?path=folders&from=copy' | jq -e '.changed.count == 0 and (.more | not)'
	[ "$(cat "$M/files/copy/sub/0/1/2/3/4/5/6/7/8/9/0file")" = text ]
}
