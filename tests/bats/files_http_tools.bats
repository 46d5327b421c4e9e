#!/usr/bin/env bats
# The routes with which the web page compares, searches, copies and rewinds files/, with a real Kubo. rights.bats has their
# rights, and repeated_links.bats has more of their limits.
# bats file_tags=tsan-release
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
	F=$M/files
}

# answers STATUS METHOD ROUTE [curl options]: a request below /web/files/, which must have this status.
answers() {
	api "$2" "/web/files/$3" "${@:4}"
	[ "$(code)" = "$1" ]
}

# put PATH:TEXT...: writes these files of one line in files/, and creates their folders.
put() {
	local file path
	for file in "$@"; do
		path=$F/${file%%:*}
		mkdir -p "${path%/*}"
		echo "${file#*:}" >"$path"
	done
}

store() {
	put "$@"
	sync "$F/"
}

# holds PATH:TEXT...: whether files/ has exactly these files.
holds() {
	diff <(printf '%s\n' "$@" | sort) <(cd "$F" && grep -r '' | sort)
}

# last_changes PATH: compares a folder with its state before.
last_changes() {
	api GET "/web/files/changes?path=$1&from=$(api GET "/web/files/history?path=$1" | jq -r '.versions[1].path | @uri')"
}

@test "the changes of a folder name what was added, changed and removed, and count what they do not name" {
	store site/{index.html,gone.txt,same.txt,news/first.txt,old/a,old/b,kind}:one
	rm -r "$F"/site/{gone.txt,old,kind}
	store site/{index.html,news/first.txt,news/50%.txt,new/a,new/b,kind/a}:two
	last_changes site | jq -e '. == {more: false, added: {count: 2, paths: ["new/", "news/50%25.txt"]},
		changed: {count: 3, paths: ["index.html", "kind/", "news/first.txt"]}, removed: {count: 2, paths: ["gone.txt", "old/"]}}'
	last_changes site/news | jq -e '.added.paths == ["50%25.txt"] and .changed.paths == ["first.txt"]'
	store site/file{1..150}:text
	last_changes site | jq -e '.added.count == 150 and (.added.paths | length) == 100 and (.more | not)'

	stage "changes count before they are stored"
	rm "$F/site/same.txt"
	put site/news/first.txt:three
	last_changes site | jq -e '.removed.paths == ["same.txt"] and .changed.paths == ["news/first.txt"]'

	answers 400 GET 'changes?path=site'
	answers 400 GET 'changes?path=site&from=site/..'
	answers 400 GET 'changes?path=site&from=site~versions'
	answers 404 GET 'changes?path=site&from=none'
	answers 409 GET 'changes?path=site/index.html&from=site'
}

@test "a comparison reads only the blocks of a large folder that have changed" {
	local cid
	cid=$(python3 "$BATS_TEST_DIRNAME/lib/wide-folder.py" 10000 | kubo_rpc 'dag/import?pin-roots=true' -m $((60 * PINFS_SLOW)) -F file=@- | jq -r '.Root.Cid["/"]')
	echo '{"name":"wide"}' >"$M/pins/$cid.json"
	wait_for 20 rm "$F/wide/file6"
	cid=$(cat "$F/wide~stored") # has the shards that pinfs writes
	rm "$F/wide/file7"
	store wide/{file8,added}:new
	last_changes wide | jq -e '[.added.paths, .changed.paths, .removed.paths, .more] == [["added"], ["file8"], ["file7"], false]'
	answers 200 GET 'deleted?path=wide' | jq -e '[.deleted[].name, .more] == ["file7", "file6", false]'

	stage "the same without the blocks that both versions have"
	local shared
	shared=$(comm -12 <(shards "$cid") <(shards "$(cat "$F/wide~stored")"))
	[ "$(wc -l <<<"$shared")" -gt 200 ]
	pinfs_stop "$M"
	kubo_rpc "pin/ls?type=recursive" | jq -r '.Keys | keys[]' | while read -r cid; do kubo_rpc "pin/rm?arg=$cid"; done
	kubo_rpc "block/rm?arg=${shared//$'\n'/\&arg=}" | jq -se 'length > 200 and all(.Error | length == 0)'
	pinfs_start "$M" "$C"
	last_changes wide | jq -e '[.added.paths, .changed.paths, .removed.paths, .more] == [["added"], ["file8"], ["file7"], false]'
}

# shards CID: prints the blocks to which the first block of a folder links.
shards() {
	kubo_rpc "refs?arg=$1" | jq -r .Ref | sort
}

@test "deleted files are found below a folder, each in the last version that had it" {
	store site/{back.txt,twice.txt,stays.txt,news/deep/a.txt,old/a,again/lost}:one
	rm -r "$F"/site/{back.txt,twice.txt,again}
	store site/news/deep/a.txt:two
	store site/{back.txt,twice.txt,again/other}:three
	rm -r "$F"/site/{twice.txt,news/deep/a.txt,old}
	sync "$F/"
	run answers 200 GET 'deleted?path=site'
	jq -e '[.deleted[] | [.name, .type]] == [["old", "folder"], ["twice.txt", "file"], ["news/deep/a.txt", "file"], ["again/lost", "file"]]
		and all(.deleted[]; .removed < .kept_until) and (.more | not)' <<<"$output"
	answers 200 GET 'deleted?path=site/news' | jq -e '[.deleted[].name] == ["deep/a.txt"]'
	for path in $(jq -r '.deleted[].path | @uri' <<<"$output"); do
		answers 200 POST "restore?path=$path"
	done
	holds site/{back.txt,twice.txt,again/other}:three site/news/deep/a.txt:two site/{stays.txt,old/a,again/lost}:one
	answers 200 GET 'deleted?path=site' | jq -e '.deleted == []'
	answers 400 GET deleted
	answers 404 GET 'deleted?path=none'
}

@test "a copy has the stored and the unstored files with their modes, and never replaces anything" {
	store site/{index.html,news/first.txt,news/gone,fixed/deep/a}:one other/a:a
	chmod 700 "$F/site/news"
	ln -s index.html "$F/site/link"
	rm "$F/site/news/gone"
	put site/news/second.txt:two
	answers 200 POST 'copy?path=site&to=other/site'
	answers 200 POST 'copy?path=site&to=second'
	answers 200 POST 'copy?path=site/index.html&to=page.html'
	diff -r --no-dereference "$F/site" "$F/other/site"
	[ "$(stat -c %a "$F/other/site/news")" = 700 ]
	answers 409 POST 'copy?path=other/a&to=site/index.html'
	answers 409 POST 'copy?path=site&to=other'
	answers 400 POST 'copy?path=site&to=site/news/site'
	answers 400 POST 'copy?path=site'
	answers 404 POST 'copy?path=none&to=more'
	answers 404 POST 'copy?path=site&to=none/site'

	stage "a stored folder is copied too, and the copies outlive the original"
	sync "$F/"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	answers 200 POST 'copy?path=second&to=third'
	answers 400 POST 'copy?path=site~versions&to=more'
	answers 403 POST "copy?path=other&to=site~versions/more"
	rm -r "$F"/{site,second}
	store third/fixed/deep/a:changed
	holds other/a:a page.html:one {other/site,third}/{index.html:one,news/first.txt:one,news/second.txt:two} \
		other/site/fixed/deep/a:one third/fixed/deep/a:changed

	stage "a copy that fails leaves nothing"
	exec 7>>"$F/third/news/log"
	echo open >&7
	answers 409 POST 'copy?path=third&to=other/part' | grep 'a program is writing to it'
	exec 7>&-
	[ ! -e "$F/other/part" ]
}

@test "a search finds names below a folder without regard to case and accents, and says when it has stopped" {
	store site/{Äpfel.txt,news/apfel/a,news/birne} other/APFEL site/many/file{1..201}
	answers 200 GET 'search?path=site&text=APF' |
		jq -e '([.found[] | [.name, .type]] | sort) == [["news/apfel", "folder"], ["Äpfel.txt", "file"]] and .searched == 207 and .stopped == null'
	answers 200 GET 'search?text=apfel' | jq -e '.found | length == 3'
	answers 200 GET 'search?text=file' | jq -e '(.found | length) == 200 and .stopped == "results"'
	answers 200 GET 'search?text=%FF' | jq -e '.found == []'
	answers 400 GET 'search?path=site'
	answers 404 GET 'search?path=none&text=a'
	answers 409 GET 'search?path=other/APFEL&text=a'
}

@test "a search finds all words in any order and normal form, and prefers names that have them in one piece" {
	local text
	store 'site/Letter to Müller 12.txt:a' $'site/Letter to Mu\xcc\x88ller 12.pdf:a' site/{Letter13,12}:a
	for text in letter+12 +12++LETTER+ 12+M%C3%9CLLER mu%CC%88ller%C2%A0let r+to+m +; do
		answers 200 GET "search?text=$text" | jq -e '[.found[].name[-6:]] | sort == ["12.pdf", "12.txt"]'
	done
	answers 200 GET 'search?text=letter+14' | jq -e '.found == []'
	store site/{a,z}/plan-b{1..201}:a 'site/m/plan b:a'
	answers 200 GET 'search?text=plan+b' | jq -e '.found[0].name == "site/m/plan b" and (.found | length) == 200 and .stopped == "results"'
}

@test "the times for a rewind name each change, and the moment before it, in pages" {
	local text before
	answers 200 GET rewind/times | jq -e '. == {times: [], more: false}'
	for text in one two three; do
		store "50%/text:$text"
		wait_for 20 status_is "$(cat "$F/50%~stored")" pinned
	done
	run answers 200 GET rewind/times
	jq -e '[.times[] | [.count, (.folders[] | .name, .change)]] == [[1, "50%25", "changed"], [1, "50%25", "changed"], [1, "50%25", "added"]]' <<<"$output"
	before=$(jq -r '.times[0].before' <<<"$output")
	[ "$(cat "$F/~versions/$before/50%/text")" = two ]
	answers 200 GET "rewind/times?until=$before" | jq -e --argjson all "$output" '.times == $all.times[1:]'
	answers 400 GET 'rewind/times?until=yesterday'
}

@test "the number of copies is set as in status/copies" {
	store 'my site /a:a'
	answers 200 POST 'copies?path=my+site+&copies=1'
	answers 200 GET 'list?path=my+site+' | jq -e '.replication == [1, 1]'
	answers 507 POST 'copies?path=my+site+&copies=2'
	answers 200 POST 'copies?path=my+site+&copies=all'
	answers 200 GET 'list?path=my+site+' | jq -e '.replication == [-1, -1]'
	for query in 'path=my+site+&copies='{,0,x,1/2,1+other,99999} copies=1 'path=my+site+/a&copies=1'; do
		answers 400 POST "copies?$query"
	done
	answers 404 POST 'copies?path=none&copies=1'
}

@test "all folders are set back from the records of this peer, after a preview, and the backup undoes that" {
	local time cid backup
	store {notes,photos,same,taken}/text:precious
	for cid in $(jq -r .cid "$M/state/export"); do
		wait_for 20 status_is "$cid" pinned
	done
	time=$(moment %FT%T)
	store notes/text:encrypted letters/text:new
	for cid in $(jq -r 'select(.name == "photos" or .name == "taken" or .metadata.replaced).cid' "$M/state/export"); do
		rm "$M/pins/$cid.json"
	done
	echo '{"name":"taken"}' >"$M/pins/bafkqablimvwgy3y.json"
	answers 200 POST "rewind/check?time=$time" |
		jq -e '.folders == {notes: "set_back", taken: "set_back", photos: "restored", letters: "removed"} and .removed == 1'
	holds notes/text:encrypted letters/text:new same/text:precious taken:hello

	backup=$(answers 200 POST "rewind?time=$time" | jq -r .backup)
	wait_for 20 holds {notes,photos,same,taken}/text:precious
	answers 200 GET removed | jq -e '[.removed[].name] == ["letters"]'
	answers 200 POST "rewind/check?time=$time" | jq -e '.folders == {}'
	api POST "/web/restore?backup=$backup" | jq -e '.state == "done"'
	wait_for 20 holds notes/text:encrypted letters/text:new same/text:precious taken:hello

	answers 400 POST rewind
	answers 400 POST 'rewind?time=yesterday'
}

@test "a rewind obeys the mass-removal limit, and is refused for a time before all folders and on a follower" {
	local time
	store first/text:one
	wait_for 20 status_is "$(cat "$F/first~stored")" pinned
	time=$(moment %FT%T)
	answers 404 POST 'rewind?time=2020-01-01' | grep 'Choose a later time'
	store newer{1..100}:two
	answers 403 POST "rewind?time=$time"
	answers 200 POST "rewind/check?time=$time" | jq -e '.displaced == 100'
	answers 200 POST "rewind?time=$time&allow=100"
	wait_for 20 holds first/text:one

	pinfs_stop "$M"
	config_set "$C" '.cluster.follower_mode = true'
	pinfs_start "$M" "$C"
	answers 200 GET list | jq -e '.rewindable == false'
	answers 403 POST "rewind?time=$time"
	answers 403 POST 'copy?path=first&to=second'
	answers 403 POST 'copies?path=first&copies=1'
}
