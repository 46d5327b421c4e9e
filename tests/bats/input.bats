#!/usr/bin/env bats
# Input files as people save them: they are read correctly, or the message says how to convert them.
# bats file_tags=asan
load lib/common

setup_file() {
	journey_begin
	daemon_fresh
}

setup() {
	a=$(cid_of "$BATS_TEST_NAME")
	b=$(cid_of "other $BATS_TEST_NAME")
	pin=$M/pins/$a.json
	file=$BATS_TEST_TMPDIR/file
	clean=$BATS_TEST_TMPDIR/clean
}

# saved_as FORM <TEXT: prints the text as programs of other systems save it.
saved_as() {
	case $1 in
	mark) printf '\xef\xbb\xbf' && cat ;;
	crlf) sed 's/$/\r/' ;;
	cr) tr '\n' '\r' ;;
	utf16) printf '\xff\xfe' && sed 's/$/\r/' | iconv -f UTF-8 -t UTF-16LE ;;
	utf16-be) printf '\xfe\xff' && iconv -f UTF-8 -t UTF-16BE ;;
	utf16-unmarked) iconv -f UTF-8 -t UTF-16LE ;;
	blank-lines) sed 's/$/\n/' && printf '\n \n' ;;
	no-newline) head -c -1 ;;
	esac
}

forms="mark crlf cr utf16 utf16-be utf16-unmarked blank-lines no-newline"

result() {
	jq -r ".$1" "$M/state/import.result"
}

# why: prints the reason of the last refusal.
why() {
	head -n 1 "$M/why"
}

# names: prints the names of all pins with their modes.
names() {
	jq -r '.name + " " + .mode' "$M/state/export" | sort | tr '\n' ';'
}

@test "a pin's document is read in every encoding" {
	printf '{\n  "name": "café €",\n  "mode": "direct"\n}\n' >"$clean"
	for form in $forms; do
		saved_as "$form" <"$clean" >"$file"
		cp "$file" "$pin"
		[ "$(jq -r '.name + .mode' "$pin")" = "café €direct" ]
		rm "$pin"
	done
}

@test "a batch is read in every encoding" {
	for form in $forms; do
		printf '# today\n+%s {"name":"café"}\n%s\n' "$a" "$b" | saved_as "$form" >"$file"
		cp "$file" "$M/batch"
		[ "$(jq -r .name "$pin")" = café ]
		[ -e "$M/pins/$b.json" ]
		printf -- '-%s\n-%s\n' "$a" "$b" | saved_as "$form" >"$M/batch"
		wait_for 2 fails test -e "$pin" # the kernel is notified later
	done
}

@test "a dump is read in every encoding" {
	dump_lines 20 "$BATS_TEST_NAME" >"$clean"
	cp "$clean" "$M/state/import"
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	for form in $forms; do
		saved_as "$form" <"$clean" >"$file"
		cp "$file" "$M/state/check"
		[ "$(jq -r '[.state, .pins, .added, .changed, .removed] | join(" ")' "$M/state/check.result")" = "done 20 0 0 0" ]
		cp "$file" "$M/state/import"
		cmp "$BATS_TEST_TMPDIR/before" "$M/state/export"
	done
}

@test "a byte that is not UTF-8 is refused with its position, and nothing changes" {
	printf '{\n"name":"caf\xe9"}\n' >"$file"
	refused "Invalid argument" cp "$file" "$pin"
	[[ $(why) == *"line 2, column 12: byte 0xe9 is not UTF-8"* ]]
	[ ! -e "$pin" ]
	printf '{"cid":"%s",\n"name":"caf\xe9"}\n' "$a" >"$file"
	refused "Invalid argument" cp "$file" "$M/state/import"
	[[ $(result error) == *"line 2, column 12: byte 0xe9 is not UTF-8"* ]]
	iconv -f WINDOWS-1252 -t UTF-8 "$file" >"$M/state/import"
	[ "$(names)" = "café recursive;" ]
}

@test "exports of old versions of ipfs-cluster-service are imported" {
	jq -n --arg a "$a" --arg b "$b" '[
		{cid: $a, name: "site", type: 2, allocations: [], max_depth: -1, reference: "",
		 replication_factor_min: -1, replication_factor_max: -1},
		{cid: {"/": $b}, name: "dir", type: 2, allocations: [], max_depth: 0, reference: null,
		 replication_factor_min: -1, replication_factor_max: -1}]' >"$file"
	cp "$file" "$M/state/import"
	[ "$(names)" = "dir direct;site recursive;" ]
	[ "$(result warning)" = null ]
}

@test "listings of Kubo are imported without their indirect pins" {
	printf '%s recursive\n%s direct\n%s indirect\n' "$a" "$b" "$(cid_of indirect)" >"$clean.text"
	jq -n --arg a "$a" --arg b "$b" --arg c "$(cid_of indirect)" \
		'{Keys: {($a): {Type: "recursive"}, ($b): {Type: "direct"}, ($c): {Type: "indirect"}}}' >"$clean.json"
	jq -c '.Keys | to_entries[] | {Cid: .key, Type: .value.Type}' "$clean.json" >"$clean.stream"
	for listing in "$clean".*; do
		cp "$listing" "$M/state/import"
		[ "$(names)" = " direct; recursive;" ]
		[ "$(result indirect_skipped)" = 1 ]
		[[ $(result warning) == *"listing"*": 2 got the defaults" ]]
		cp "$listing" "$M/batch"
		[ "$(names)" = " direct; recursive;" ]
	done
}

@test "a direct pin of a listing leaves a recursive pin as it is, and the other pins are added" {
	echo '{"name":"mine"}' >"$pin"
	printf '%s direct photos\n%s direct film\n' "$a" "$b" >"$file"
	cp "$file" "$M/batch"
	jq -e '.name == "mine" and .mode == "recursive"' "$pin"
	jq -e '.name == "film" and .mode == "direct"' "$M/pins/$b.json"
	echo "$b direct trailer" >"$file"
	cp "$file" "$M/batch"
	jq -e '.name == "trailer"' "$M/pins/$b.json"
	printf '+%s {"mode":"direct"}\n' "$a" >"$file"
	refused "Device or resource busy" cp "$file" "$M/batch"
}

@test "a recursive pin of a listing makes a direct pin recursive, and a CID alone does not" {
	echo '{"name":"mine","mode":"direct"}' >"$pin"
	echo "$a" >"$file"
	cp "$file" "$M/batch"
	jq -e '.name == "mine" and .mode == "direct"' "$pin"
	echo "$a recursive" >"$file"
	cp "$file" "$M/batch"
	jq -e '.name == "mine" and .mode == "recursive"' "$pin"
}

@test "a status listing is imported without its unpinned entries" {
	jq -nc --arg a "$a" --arg b "$b" '
		{cid: $a, name: "x", peer_map: {p: {status: "pinned"}, q: {status: "remote"}}},
		{cid: $b, name: "gone", peer_map: {p: {status: "unpinned"}, q: {status: "unpin_error"}}}' >"$file"
	cp "$file" "$M/state/import"
	[ "$(names)" = "x recursive;" ]
	[ "$(result unpinned_skipped)" = 1 ]
}

@test "a list changes only what it gives for existing pins" {
	echo '{"name":"mine","metadata":{"a":"b"},"expire_at":"2090-01-01T00:00:00Z","mode":"direct"}' >"$pin"
	printf 'cid,name\n%s,yours\n' "$a" >"$M/batch"
	jq -e '.name == "yours" and .metadata == {a: "b"} and .mode == "direct" and .expire_at == "2090-01-01T00:00:00Z"' "$pin"
	printf 'cid,meta-b\n%s,c\n' "$a" >"$M/batch"
	jq -e '.name == "yours" and .metadata == {a: "b", b: "c"}' "$pin"
	jq -c 'del(.expire_at)' "$pin" >"$M/batch" # a line of a dump replaces the pin
	jq -e '.expire_at == "0001-01-01T00:00:00Z" and .name == "yours"' "$pin"
}

@test "one page of a longer list is added by batch, but does not replace the pinset" {
	printf '{"count":2,"results":[{"pin":{"cid":"%s"}}]}' "$a" >"$file"
	refused "Invalid argument" cp "$file" "$M/state/import"
	[[ $(why) == *"only a part of a list of 2 pins"* ]]
	cp "$file" "$M/batch"
	[ -e "$pin" ]
	printf '{"data":{"files":[{"cid":"%s"}],"next_page_token":"MDE5"}}' "$a" >"$file"
	refused "Invalid argument" cp "$file" "$M/state/import"
	[[ $(why) == *"only a part of a list, "* ]]
}

@test "a list of CIDs does not change existing pins" {
	echo '{"name":"mine"}' >"$pin"
	printf '%s\n/ipfs/%s\n' "$a" "$b" >"$M/batch"
	[ "$(jq -r .name "$pin")" = mine ]
	[ -e "$M/pins/$b.json" ]
}

@test "the message about a compressed dump has the command that imports it" {
	dump_lines 5 "$BATS_TEST_NAME" >"$clean"
	for tool in gzip xz bzip2 zstd; do
		command -v "$tool" >/dev/null || continue
		"$tool" -c <"$clean" >"$BATS_TEST_TMPDIR/FILE"
		refused "Invalid argument" cp "$BATS_TEST_TMPDIR/FILE" "$M/state/import"
		command=$(result error)
		command=${command##*: }
		[ "$command" = "$tool -dc FILE > state/import" ]
		printf '{"cid":"%s"}\n' "$a" >"$M/state/import"
		(cd "$BATS_TEST_TMPDIR" && eval "${command/state/$M/state}")
		[ "$(wc -l <"$M/state/export")" = 5 ]
	done
}

# taken_as WANT: batch and state/import take $file with these names. The pins are removed again.
taken_as() {
	local target names
	for target in batch state/import; do
		cp "$file" "$M/$target"
		names=$(jq -r '.name + " " + .mode' "$M/pins/$a.json" "$M/pins/$b.json" | tr '\n' ';')
		[ "$names" = "$1" ] || {
			echo "$target: $names from: $(cat "$file")"
			return 1
		}
		printf '%s\n' "-$a" "-$b" >"$M/batch"
	done
}

@test "tables, and the lists of other programs and services, are taken with their names by batch and state/import" {
	local pin_a='{"cid":"%s","name":"x"}' text
	for text in 'name;cid\r\nx;"%s"\r\ny;%s\r\n' 'cid,size,name\n%s,10,x\n"%s",20,"y"\n' '%s\tx\n%s\ty\n' \
		'| cid | name |\n|---|---|\n| %s | x |\n| `%s` | y |\n' \
		'My pins 2026;;\n;;\nCID;Date;Title\n%s;01.02.2026;x\n%s;;y\n' \
		'# Pins\n\n- [x](https://ipfs.io/ipfs/%s)\n- [y](ipfs://%s/)\n' \
		'added %s x\nadded %s y\n' '%s recursive x\n%s recursive y\n' \
		'{"count":2,"results":[{"requestid":"1","status":"pinned","pin":'"$pin_a"',"delegates":[]},{"pin":{"cid":"%s","name":"y"}}]}' \
		'{"rows":[{"id":"1","ipfs_pin_hash":"%s","metadata":{"name":"x","keyvalues":null}},{"ipfs_pin_hash":"%s","metadata":{"name":"y","keyvalues":{"a":"1"}}}]}' \
		'{"ok":true,"value":['"$pin_a"',{"cid":"%s","name":"y","pin":{"status":"pinned"}}]}' \
		'{"data":{"files":['"$pin_a"',{"cid":"%s","name":"y","mime_type":"text/plain"}],"next_page_token":null}}' \
		'{"Name":"x","Hash":"%s","Size":"10"}\n{"Name":"y","Hash":"%s","Size":"10"}\n'; do
		# shellcheck disable=SC2059 # the text is the format
		printf "$text" "$a" "$b" >"$file"
		taken_as "x recursive;y recursive;"
	done
}

@test "a first column of row numbers needs no heading" {
	local text
	for text in ',cid,name\n0,%s,x\n1,%s,y\n' '\tname\tcid\n0\tx\t%s\n1\ty\t%s\n' \
		'"","cid","name"\n"1","%s","x"\n"2","%s","y"\n' '"name","cid"\n"1","x","%s"\n"2","y","%s"\n'; do
		# shellcheck disable=SC2059 # the text is the format
		printf "$text" "$a" "$b" >"$file"
		taken_as "x recursive;y recursive;"
	done
}

@test "a heading that plainly means an option is used, or refused with the name of the option" {
	local target
	for target in batch state/import; do
		printf 'cid,name,Expires,Replicas\n%s,x,2090-01-01T00:00:00Z,1\n' "$a" >"$file"
		cp "$file" "$M/$target"
		jq -e '.expire_at == "2090-01-01T00:00:00Z" and .replication_factor_max == 1' "$pin"
		printf 'cid,Expiry date\n%s,never\n' "$a" >"$M/batch"
		jq -e '.expire_at == "0001-01-01T00:00:00Z" and .name == "x"' "$pin"
		printf 'cid,name,TTL\n%s,x,5m\n' "$a" >"$file"
		refused "Invalid argument" cp "$file" "$M/$target"
		[[ $(why) == *'the column "TTL" may mean "expire_in"'* ]]
		rm "$pin"
	done
}

@test "the JSON output of add pins the folder, but not each file in it" {
	local entry='{"name":"%s","cid":"%s","size":11}\n' target
	for target in batch state/import; do
		# shellcheck disable=SC2059 # the entry is the format
		printf "$entry" site/a.txt "$b" site "$a" >"$file"
		cp "$file" "$M/$target"
		[ "$(jq -r .name "$pin")" = site ]
		[ ! -e "$M/pins/$b.json" ]
		rm "$pin"
	done
	# shellcheck disable=SC2059 # the entry is the format
	printf "$entry" photos/2025 "$a" photos/2026 "$b" >"$file"
	taken_as "photos/2025 recursive;photos/2026 recursive;"
}

@test "a link with a file name names a new pin, but does not rename an existing one" {
	printf 'https://ipfs.io/ipfs/%s?filename=M%%C3%%BCnchen%%202026.pdf\nhttps://dweb.link/ipfs/%s/?filename=x.jpg\n' "$a" "$b" >"$file"
	taken_as "München 2026.pdf recursive;x.jpg recursive;"
	echo '{"name":"mine"}' >"$pin"
	echo "$b" >>"$file"
	cp "$file" "$M/batch"
	[ "$(jq -r .name "$pin")" = mine ]
	[ "$(jq -r .name "$M/pins/$b.json")" = x.jpg ]
}

@test "lists without names are taken in every form" {
	local text
	for text in '["%s","%s"]\n' 'CID\n%s\n%s\n' '* %s\n* %s\n' '1. "%s"\n2. <https://%s.ipfs.dweb.link/>\n' \
		'https://ipfs.io/ipfs/%s\nhttps://dweb.link/ipfs/%s/?download=true\n'; do
		# shellcheck disable=SC2059 # the text is the format
		printf "$text" "$a" "$b" >"$file"
		taken_as " recursive; recursive;"
	done
}

@test "a table is refused at the cell that means nothing, by batch, state/import and state/check" {
	printf 'cid,name\n%s,Photos, 2024\n' "$a" >"$file"
	for target in batch state/import state/check; do
		refused "Invalid argument" cp "$file" "$M/$target"
		[[ $(why) == *"line 2, column 69: this cell has no heading"* ]]
	done
}

@test "JSON without a known key is refused with a command that pins its CIDs" {
	printf '{"site":"%s","blog":{"/":"%s"}}\n' "$a" "$b" >"$BATS_TEST_TMPDIR/FILE"
	refused "Invalid argument" cp "$BATS_TEST_TMPDIR/FILE" "$M/batch"
	command=$(why)
	command="grep${command##*: grep}"
	(cd "$BATS_TEST_TMPDIR" && eval "${command%%batch*}$M/batch")
	[ -e "$pin" ]
	[ -e "$M/pins/$b.json" ]
}

@test "a single replication factor is enough, and wins over the other one of the pin" {
	printf 'cid,replication_factor_min\n%s,1\n' "$a" >"$file"
	for target in batch state/import; do
		rm -f "$pin"
		cp "$file" "$M/$target"
		jq -e '.replication_factor_min == 1 and .replication_factor_max == 1' "$pin"
	done
	printf 'cid,replication_factor_max\n%s,-1\n' "$a" >"$M/batch"
	jq -e '.replication_factor_min == -1 and .replication_factor_max == -1' "$pin"
}

@test "an unclear list is refused with what to write instead" {
	echo "$a,photos,10" >"$file"
	refused "Invalid argument" cp "$file" "$M/batch"
	[[ $(why) == *'name the columns in a first line, such as "cid,name"'* ]]
	echo "- $a" >"$file"
	refused "Invalid argument" cp "$file" "$M/batch"
	[[ $(why) == *"can mean to pin or to unpin: to pin these CIDs, run sed 's/^[[:space:]]*- //' FILE > batch"* ]]
	cp "$file" "$M/state/import"
	echo "/ipns/docs.ipfs.tech" >"$file"
	refused "Invalid argument" cp "$file" "$M/batch"
	[[ $(why) == *'"ipfs resolve"'* ]]
	printf 'added %s site/a.txt\n' "$a" >"$file"
	refused "Invalid argument" cp "$file" "$M/batch"
	[[ $(why) == *'"ipfs add -q"'* ]]
}

@test "a CID that is listed twice counts once, and two different entries are refused by batch with both lines" {
	printf '%s\n%s\n%s\n' "$a" "$b" "$a" >"$M/batch"
	printf '%s recursive old\n%s\n%s recursive new\n' "$a" "$b" "$a" >"$file"
	refused "Invalid argument" cp "$file" "$M/batch"
	[[ $(why) == *"in another way than line 1"* ]]
	cp "$file" "$M/state/import"
	[ "$(jq -r .name "$pin")" = new ]
	[[ $(result warning) == *"twice"* ]]
}

@test "an unknown value is refused and named" {
	for document in '{"mode":"indirect"}' '{"mode":"weird"}' '{"type":"all"}' '{"type":4711}' \
		'{"max_depth":"1,000"}' '{"replication_factor_min":4294967297}' '{"expire_at":"01/02/2090"}'; do
		echo "$document" >"$file"
		refused "Invalid argument" cp "$file" "$pin"
		value=$(jq -c 'to_entries[0].value' "$file")
		[[ $(why) == *"$value"* ]]
		[ ! -e "$pin" ]
	done
}

@test "numbers, values and times are accepted in every unambiguous form" {
	echo '{"Mode":" Direct ","Replication_Factor_Min":"-1","replication_factor_max":-1.0,"expire_at":"2090-12-31 23:59 +0100"}' >"$pin"
	[ "$(jq -r '[.mode, .replication_factor_min, .expire_at] | join(" ")' "$pin")" = "direct -1 2090-12-31T22:59:00Z" ]
}

@test "a document of a newer version, with more keys, is accepted" {
	echo '{"name":"x"}' >"$pin"
	jq '. + {"priority": 3, "name": "y"}' "$pin" >"$file"
	[ "$(jq .metadata "$file")" = null ]
	cp "$file" "$pin"
	[ "$(jq -r .name "$pin")" = y ]
	echo '{"priority":3}' >"$file"
	refused "Invalid argument" cp "$file" "$pin"
}
