#!/usr/bin/env bats
# files/~versions, and the records behind it, on one peer with a real Kubo.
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
	P=$M/files/~versions
	daemon_fresh
}

# present NAME: prints the CID of the present pin with this name.
present() {
	jq -r --arg name "$1" 'select(.name == $name and .metadata["pinfs.end"] == null).cid' "$M/state/export"
}

# save NAME TEXT: stores the folder with this text in NAME/text, and prints its CID. Kubo outlives a test, so the folder
# also gets a file that differs between the tests.
save() {
	local cid
	mkdir -p "$F/$1"
	echo "$2" >"$F/$1/text"
	echo "$BATS_TEST_NUMBER $1" >"$F/$1/test"
	sync "$F/$1"
	cid=$(present "$1")
	wait_for 20 status_is "$cid" pinned
	echo "$cid"
}

is_in_kubo() {
	ipfs pin ls --type recursive "$1"
}

# has_recorded N: whether all unpins have ended, and only records keep that many versions.
has_recorded() {
	jq -e ".unpins == 0 and .recorded == $1" "$M/status/summary"
}

# vanish NAME: stores a folder, removes its pin, and prints its CID.
vanish() {
	local cid before
	before=$(jq .recorded "$M/status/summary")
	cid=$(save "$1" precious)
	rm "$M/pins/$cid.json"
	wait_for 20 has_recorded $((before + 1))
	echo "$cid"
}

# texts FOLDER: prints NAME:TEXT for each folder in it.
texts() (
	cd "$1" && grep -H '' -- */text | sed 's|/text||' | xargs
)

has_texts() {
	diff <(texts "$1") <(echo "$2")
}

@test "~versions/TIME shows all folders as they were, and the listed times show each state" {
	local first second
	save notes one
	save photos old
	first=$(moment)
	save notes two
	save letters new
	rm -r "$F/photos"
	sync "$F/"
	second=$(moment)
	has_texts "$P/$first" "notes:one photos:old"
	has_texts "$P/$second" "letters:new notes:two"
	[ "$(cat "$P"/*/*/text | sort -u | xargs)" = "new old one two" ]
	[ -z "$(ls "$P/2020-01-01")" ]
	[ "$(find "$F/" -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | xargs)" = "letters notes" ]
	for folder in "$P"/*Z; do
		[ -f "$folder.json" ]
	done
}

@test "a time can be typed as a date, with colons or hyphens, and with a zone" {
	local time
	save notes one
	for time in "$(date -u -d tomorrow +%F)" "$(date -u -d '2 min' +%FT%H-%M)" "$(date -u -d '2 min' '+%F %T')" \
		"$(TZ=EST5 date -d '2 min' -Iseconds)" "$(TZ=CET-1 date -d '2 min' +%FT%R+01)"; do
		has_texts "$P/$time" notes:one
	done
	[ -z "$(ls "$P/$(TZ=CET-1 date -d '2 min ago' +%FT%R+01)")" ]
	refused "No such file" ls "$P/2026-13-01"
	refused "No such file" ls "$P/yesterday"
}

@test "TIME.json previews a rewind, does it, keeps ordinary pins, and can be undone" {
	local time backup
	save notes one
	vanish photos
	time=$(grep -l precious "$P"/*/photos/text | tail -n 1 | xargs dirname | xargs dirname)
	save notes two
	save letters new
	touch "$M/pins/bafkqablimvwgy3y.json"

	cp "$time.json" "$M/state/check"
	jq -e '(.folders_set_back | sort) == ["letters", "notes"] and .warning == null' "$M/state/check.result"
	has_texts "$F" "letters:new notes:two"

	cp "$time.json" "$M/state/import"
	wait_for 20 has_texts "$F" "notes:one photos:precious"
	[ -e "$M/pins/bafkqablimvwgy3y.json" ]
	grep -x new "$F/letters~versions"/*/text

	backup=$(jq -r .backup "$M/state/import.result")
	cp "$M/backups/${backup##*/}" "$M/state/import"
	wait_for 20 has_texts "$F" "letters:new notes:two"
}

@test "cp, cat and rsync read the same dump" {
	local dump
	save notes one
	dump=$P/$(moment).json
	cp "$dump" "$BATS_TEST_TMPDIR/by-cp"
	rsync "$dump" "$BATS_TEST_TMPDIR/by-rsync"
	[ "$(jq -r .name <"$dump")" = notes ]
	cmp "$BATS_TEST_TMPDIR/by-cp" - <"$dump"
	cmp "$BATS_TEST_TMPDIR"/by-{cp,rsync}
}

@test "mv brings one folder back from ~versions, in which nothing can be changed" {
	local time
	save photos precious
	time=$(moment)
	rm "$M/pins/$(present photos).json"
	refused "Read-only" rm "$P/$time/photos/text"
	why_says "the past does not change"
	refused "Read-only" mkdir "$P/$time/new"
	refused "" rm -r "$P"
	wait_for 20 test ! -e "$F/photos"
	mv "$P/$time/photos" "$F/"
	sync "$F/"
	has_texts "$F" photos:precious
	wait_for 20 has_texts "$P/$time" photos:precious
}

@test "a pin that is called ~versions stays readable, and hides the history until it is renamed" {
	local cid
	save notes one
	mkdir "$BATS_TEST_TMPDIR/site"
	echo mine >"$BATS_TEST_TMPDIR/site/text"
	cid=$(ipfs add -r -Q --pin=false "$BATS_TEST_TMPDIR/site")
	echo '{"name":"~versions"}' >"$M/pins/$cid.json"
	wait_for 20 grep -x mine "$P/text"
	mv "$P" "$F/mine"
	sync "$F/"
	grep -x mine "$F/mine/text"
	wait_for 20 grep -x one "$P/2099-01-01/notes/text"
}

@test "a removed version stays in Kubo and in NAME~versions, but is no pin and no kept copy" {
	local cid
	cid=$(vanish photos)
	is_in_kubo "$cid"
	grep -x precious "$F/photos~versions"/*/text
	[ -z "$(ls "$M/pins")$(ls "$M/by-name")$(cat "$M/state/export" "$M/ipfs/kept")" ]
	jq -e '.kept == 0 and .pins == 0' "$M/status/summary"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
	grep -x precious "$P"/*/photos/text
	is_in_kubo "$cid"
}

@test "an ordinary pin is unpinned at once" {
	local cid
	cid=$(echo ordinary | ipfs add -Q --pin=false)
	echo '{"name":"ordinary"}' >"$M/pins/$cid.json"
	wait_for 20 status_is "$cid" pinned
	rm "$M/pins/$cid.json"
	wait_for 20 fails is_in_kubo "$cid"
	has_recorded 0
}

@test "rm -r NAME~versions ends the records of a name, ipfs/release those of a CID, and ipfs/gc all others" {
	local first second third stays
	stays=$(save notes one)
	first=$(vanish first)
	second=$(vanish second)
	third=$(vanish third)
	wait_for 20 grep '^3 folders have vanished from files/' "$M/health/problems"

	rm -r "$F/first~versions"
	wait_for 20 fails is_in_kubo "$first"
	echo "$second" >"$M/ipfs/release"
	wait_for 20 fails is_in_kubo "$second"
	is_in_kubo "$third"

	echo 1 >"$M/ipfs/gc"
	run ! is_in_kubo "$third"
	wait_for 30 fails ipfs block stat --offline "$third"
	is_in_kubo "$stays"
	has_recorded 0
	wait_for 20 fails grep vanished "$M/health/problems"
}

@test "with keep_records off, the records end, and a removed version is unpinned at once" {
	local recorded cid
	recorded=$(vanish photos)
	pinfs_stop "$M"
	config_set "$C" '.fuse.keep_records = false'
	pinfs_start "$M" "$C"
	wait_for 20 fails is_in_kubo "$recorded"
	cid=$(save notes one)
	rm "$M/pins/$cid.json"
	wait_for 20 fails is_in_kubo "$cid"
	[ ! -e "$F/notes~versions" ]
}

@test "the records survive rm -r state and a change of the consensus" {
	local time
	has_raft || skip "pinfs was built without libraft"
	save notes one
	time=$(moment)
	rm -r "$M/state"
	has_texts "$P/$time" notes:one
	pinfs_stop "$M"
	cp "$C/service.json" "$BATS_TEST_TMPDIR/before.json"
	IPFS_CLUSTER_PATH=$C "$PINFS" --init --force --consensus raft
	config_set "$C" "$(jq -c '{cluster, ipfs_connector, api}' "$BATS_TEST_TMPDIR/before.json") as \$kept | . + \$kept"
	pinfs_start "$M" "$C"
	wait_for 30 grep -qx 1 "$M/health/ready"
	cp "$P/$time.json" "$M/state/import"
	wait_for 20 has_texts "$F" notes:one
}
