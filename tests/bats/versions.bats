#!/usr/bin/env bats
# The life cycle of the versions of files/ on one peer, with a real Kubo: what stays, and for how long.
# bats file_tags=long
load lib/common
load lib/ipfs

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
}

setup() {
	skip_without_kubo
	F=$M/files
	D=$BATS_TEST_TMPDIR
	[ -e "$BATS_FILE_TMPDIR/kubo.pid" ] || kubo_start
	daemon_fresh
}

# present NAME: prints the CID of the present pin with this name.
present() {
	jq -r --arg name "$1" 'select(.name == $name and .metadata["pinfs.end"] == null).cid' "$M/state/export"
}

# save NAME TEXT: stores the folder with this text in NAME/text, and prints its CID.
save() {
	mkdir -p "$F/$1"
	echo "$2" >"$F/$1/text"
	sync "$F/$1"
	present "$1"
}

# pin_site NAME TEXT: pins a folder as another program does, and prints its CID.
pin_site() {
	local cid
	mkdir -p "$D/site"
	echo "$2" >"$D/site/text"
	cid=$(ipfs add -r -Q --pin=false "$D/site")
	jq -nc --arg name "$1" '{$name}' >"$M/pins/$cid.json"
	echo "$cid"
}

# hours_left CID: prints for how many hours the pin stays, or "ever".
hours_left() {
	jq -r '.expire_at | if startswith("0001") then "ever" else (fromdate - now) / 3600 | round end' "$M/pins/$1.json"
}

is_stored() {
	[ ! -s "$M/status/files" ]
}

# within_an_hour CMD...: runs CMD with a new name in $name, and again if a full hour has come between.
within_an_hour() {
	local hour
	while hour=$((EPOCHSECONDS / 3600)) name=at$EPOCHSECONDS; do
		"$@"
		[ "$hour" -ne $((EPOCHSECONDS / 3600)) ] || break
	done
}

# ---- for how long ----

@test "a folder that is copied and removed at once stays for versions_days" {
	pinfs_stop "$M"
	config_set "$C" '.fuse.versions_days = 3'
	pinfs_start "$M" "$C"
	cid=$(save photos one)
	rm -r "$F/photos"
	sync "$F/"
	[ "$(hours_left "$cid")" = 72 ]
	mv "$F/photos~versions/"* "$F/photos"
	sync "$F/photos"
	[ "$(hours_left "$cid") $(cat "$F/photos/text")" = "ever one" ]
}

@test "a removed folder stays for versions_days, also if its name is used again at once" {
	removed=$(save removed one)
	swapped=$(save swapped two)
	wait_for 20 is_stored
	rm -r "$F/removed"
	mv "$F/swapped" "$F/old"
	mkdir "$F/removed" "$F/swapped"
	seq 100 | tee "$F/removed/new" >"$F/swapped/new"
	rm -r "$F/old"
	sync "$F/"
	[ "$(hours_left "$removed") $(hours_left "$swapped")" = "168 168" ]
}

@test "the state before the first large shrink of an hour stays for a week, and other versions for an hour" {
	shrink_twice() {
		small=$(save "$name" "$name")
		large=$(save "$name" "$(seq 9000)")
		save "$name" 1
		large_again=$(save "$name" "$(seq 9001)")
		save "$name" 2
	}
	within_an_hour shrink_twice
	[ "$(hours_left "$small") $(hours_left "$large") $(hours_left "$large_again")" = "1 168 1" ]
}

@test "when Kubo is short of space and keep_records is off, even last states end, the oldest first" {
	oldest=$(save a 1)
	rm -r "$F/a"
	sync "$F/"
	wait_for 5 jq -e '.metadata.replaced | fromdate < now - 1' "$M/pins/$oldest.json"
	newer=$(save b 2)
	rm -r "$F/b"
	sync "$F/"
	wait_for 20 is_stored
	fails grep 'short of space' "$M/health/problems"
	ipfs config Datastore.StorageMax 1kB
	pinfs_stop "$M"
	config_set "$C" '.fuse.keep_records = false'
	kubo_stop
	kubo_start
	pinfs_start "$M" "$C"
	wait_for 20 grep 'earlier versions of files/ end before their time, the brief ones first. See.*ipfs/space.*raise Datastore' "$M/health/problems"
	ipfs config Datastore.StorageMax 10GB
	wait_for 20 jq -e '.expire_at | fromdate < now + 900' "$M/pins/$oldest.json"
	[ "$(hours_left "$newer")" = 168 ]
	kubo_stop
}

# ---- pins of other programs ----

@test "an edit makes a pin of another program an earlier version without an end" {
	cid=$(pin_site site one)
	save site two
	[ "$(hours_left "$cid")" = ever ]
	[ "$(ls "$F/")" = site ]
	[ "$(cat "$F/site~versions/"*/text)" = one ]
}

@test "a pin that pin update has made of a folder of files/ is one of another program" {
	own=$(save own one)
	mkdir "$D/next"
	echo two >"$D/next/text"
	cid=$(ipfs add -r -Q --pin=false "$D/next")
	jq -nc --arg own "$own" '{name: "updated", pin_update: $own}' >"$M/pins/$cid.json"
	save updated three
	[ "$(hours_left "$cid")" = ever ]
}

@test "only UnixFS can be changed" {
	cid=$(echo '{"a":1}' | ipfs dag put)
	echo '{"name":"data"}' >"$M/pins/$cid.json"
	refused "Operation not permitted" chmod 600 "$F/data"
	refused "Operation not permitted" tee -a "$F/data" <<<more
	why_says UnixFS
	sync "$F/"
	[ "$(cids <"$M/state/export") $(hours_left "$cid")" = "$cid ever" ]
}

@test "a user's own metadata \"replaced\" does not hide a pin" {
	cid=$(pin_site site one)
	echo '{"name":"site","metadata":{"replaced":"the old site"}}' >"$M/pins/$cid.json"
	[ "$(cat "$F/site/text")" = one ]
}

@test "a document for a pin of files/ keeps its name unless it sets one, and its marks" {
	cid=$(save photos one)
	echo '{"replication":1}' >"$M/pins/$cid.json"
	[ "$(jq -c '[.name, .replication_factor_max, .metadata["pinfs.cid"]]' "$M/pins/$cid.json")" = "[\"photos\",1,\"$cid\"]" ]
	echo '{"name":"pictures","metadata":{"owner":"ann"}}' >"$M/pins/$cid.json"
	[ "$(jq -c '[.name, .metadata.owner, .metadata["pinfs.cid"]]' "$M/pins/$cid.json")" = "[\"pictures\",\"ann\",\"$cid\"]" ]
	wait_for 20 is_stored
	[ "$(ls "$F/")" = pictures ]
}

@test "files is listed from the first start, unless all named pins are those of other programs" {
	is_listed() {
		[ -n "$(find "$M" -maxdepth 1 -name files)" ]
	}
	is_listed
	touch "$M/pins/$(kubo_add unnamed).json"
	is_listed
	pin_site site one
	fails is_listed
	save own one
	is_listed
}

# ---- removing ----

@test "after rm, the name does not return with an older pin" {
	older=$(pin_site site one)
	jq -c '.timestamp = "2020-01-01T00:00:00Z"' "$M/pins/$older.json" >"$D/document"
	cat "$D/document" >"$M/pins/$older.json"
	newer=$(pin_site site two)
	rm -r "$F/site"
	sync "$F/"
	wait_for 20 is_stored
	[ "$(ls "$F/")" = "site~${older: -8}" ]
	[ ! -e "$F/site" ]
	[ "$(hours_left "$older") $(hours_left "$newer")" = "ever 168" ]
	mv "$F/site~${older: -8}" "$F/site"
	sync "$F/"
	wait_for 20 is_stored
	[ "$(ls "$F/") $(cat "$F/site/text")" = "site one" ]
	[ "$(hours_left "$older")" = ever ]
}

@test "removing names of other programs counts for the mass-removal limit, and leaves a dump" {
	pinfs_stop "$M"
	config_set "$C" '.fuse.max_unpins = 2'
	pinfs_start "$M" "$C"
	for name in a b c d; do
		pin_site "$name" "$name"
	done
	cp "$M/state/export" "$D/before"
	refused "Operation not permitted" rm -rf "$F/"*
	sync "$F/"
	[ "$(cat "$F/"*/text)" = $'c\nd' ]
	why_says state/allow
	wait_for 10 compgen -G "$M/backups/*.json"
	cmp "$D/before" "$M/backups/"*.json
	echo 2 >"$M/state/allow"
	rm -r "$F/c" "$F/d"
}

@test "own names are not limited, but health/problems says how to bring many back" {
	pinfs_stop "$M"
	config_set "$C" '.fuse.max_unpins = 2'
	pinfs_start "$M" "$C"
	for name in a b c d; do
		save "$name" "$name"
	done
	rm -r "${F:?}/"*
	sync "$F/"
	wait_for 20 grep '^4 names were removed in files/' "$M/health/problems"
	(cd "$M" && eval "$(sed -n 's/^4 names were removed.* All: //p' health/problems)")
	wait_for 20 is_stored
	[ "$(cat "$F/"*/text | tr -d '\n')" = abcd ]
	[ "$(hours_left "$(present a)")" = ever ]
	wait_for 20 fails grep 'names were removed' "$M/health/problems"
}

@test "rm -r removes earlier versions, also without Kubo, and the space returns" {
	first=$(save film first)
	part=$(ipfs resolve -r "/ipfs/$first/text")
	save film second
	save film third
	wait_for 20 is_stored
	versions=("$F/film~versions/"*)
	refused "Read-only file system" rm "${versions[0]}/text"
	refused "Read-only file system" find "${versions[0]}" -delete
	kubo_stop
	rm -r "${versions[1]}"
	pins_are 2
	rm -r "$F/film~versions"
	pins_are 1
	kubo_start
	wait_for 30 fails kubo_pinned "$first"
	echo 1 >"$M/ipfs/gc"
	wait_for 20 fails kubo_has "${part#/ipfs/}"
	wait_for 5 grep -x third "$F/film/text"
}

@test "the command that brings removed pins back also brings back earlier versions" {
	save doc first
	save doc second
	wait_for 20 is_stored
	rm -r "$F/doc~versions"
	cp "$M/state/removed" "$M/batch"
	wait_for 5 grep -rx first "$F/doc~versions"
}

# ---- imports ----

@test "names that came with a merged dump are changed and removed like others" {
	local name
	for name in edited removed; do
		mkdir "$D/$name"
		echo "$name" >"$D/$name/file"
	done
	{
		echo '{"import":{"method":"merge"}}'
		for name in edited removed; do
			jq -nc --arg cid "$(ipfs add -rQ --pin=false "$D/$name")" --arg name "merged-$name" '{$cid, $name}'
		done
	} >"$D/dump"
	import_dump "$D/dump"
	echo more >>"$F/merged-edited/file"
	rm -r "$F/merged-removed"
	sync "$F/"
	[ "$(jq -r 'select((.name | startswith("merged-")) and .metadata.replaced == null).name' "$M/state/export")" = merged-edited ]
	[ "$(cat "$F/merged-edited/file")" = $'edited\nmore' ]
}

@test "the method add names the folder that it leaves deleted, with a way back that works" {
	local name version
	for name in changed deleted renamed forgotten; do
		save "$name" "$name"
	done
	sed '1i {"import":{"method":"add"}}' "$M/state/export" >"$D/dump"
	save changed later
	mv "$F/renamed" "$F/new name"
	rm -r "$F/deleted" "$F/forgotten"
	sync "$F/"
	wait_for 20 is_stored
	rm -r "$F/forgotten~versions"

	import_dump "$D/dump"
	jq -e '.added == 1 and .folders_expired == ["forgotten"]' "$M/state/import.result"
	grep 'deleted folders: deleted; .* mv files/NAME~versions/TIME files/NAME' "$M/state/import.result"
	wait_for 5 grep -x forgotten "$F/forgotten/text"
	[ "$(ls "$F")" = $'changed\nforgotten\nnew name' ]
	grep -x later "$F/changed/text"

	version=$(find "$F/deleted~versions" -mindepth 1 -maxdepth 1 | sort | tail -n 1)
	mv "$version" "$F/deleted"
	grep -x deleted "$F/deleted/text"
}

@test "an import keeps the folders that it displaces, their earlier versions and unstored changes" {
	save doc first
	cp "$M/state/export" "$D/dump"
	save doc second
	save doc third
	later=$(save later one)
	wait_for 20 is_stored
	kubo_stop
	mkdir "$F/unstored"
	echo kept >"$F/unstored/text"
	cp "$D/dump" "$M/state/check"
	[ "$(jq -c '[.folders_set_back | sort[]] + [.displaced, .warning]' "$M/state/check.result")" = '["doc","later",2,null]' ]
	import_dump "$D/dump"
	[ "$(jq -c '.folders_set_back | sort' "$M/state/import.result")" = '["doc","later"]' ]
	kubo_start
	wait_for 20 sync "$F/"
	[ "$(cat "$F/"*/text)" = $'first\nkept' ]
	[ "$(cat "$F/doc~versions/"*/text)" = $'second\nthird' ]
	[ "$(hours_left "$later") $(cat "$F/later~versions/"*/text)" = "168 one" ]
}

@test "a check warns if the version in the dump has expired" {
	save doc first
	cp "$M/state/export" "$D/dump"
	save doc second
	wait_for 20 is_stored
	rm -r "$F/doc~versions"
	cp "$D/dump" "$M/state/check"
	jq -r .warning "$M/state/check.result" | grep 'expired or were removed, so their content may be gone: doc$'
}

# ---- changes that are not stored ----

@test "a stop first stores what is pending" {
	mkdir "$F/report"
	echo one >"$F/report/text"
	pinfs_stop "$M"
	cid=$("$PINFS" --export "$C" 2>"$D/warnings" | cids)
	[ "$(ipfs cat "$cid/text")" = one ]
	fails grep files/ "$D/warnings"
}

@test "health/problems, the metrics, the log, --check and --export name what cannot be stored" {
	timers "files_stuck=$((3 * PINFS_SLOW))s"
	daemon_fresh
	kubo_stop
	mkdir "$F/report"
	echo one >"$F/report/text"
	grep -x 'pinfs_files_unstored 0' "$M/health/pinfs.prom"
	wait_for 90 grep '^files/report cannot be stored in the cluster' "$M/health/problems"
	grep -x 'pinfs_files_unstored 1' "$M/health/pinfs.prom"
	pinfs_stop "$M"
	grep 'files/report is not stored in the cluster.*the next start stores them' "$M.log"
	try 20 --check -o "config=$C"
	grep '^warn .*files/report has changes that are not stored' <<<"$output"
	try 20 --export "$C"
	grep 'files/report has changes that are not stored' <<<"$output"
	kubo_start
	pinfs_start "$M" "$C"
	wait_for 20 is_stored
	[ "$(ipfs cat "$(present report)/text")" = one ]
	grep -x 'pinfs_files_unstored 0' "$M/health/pinfs.prom"
}
