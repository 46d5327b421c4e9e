#!/usr/bin/env bats
# Changes of many pins by the web page, and how it undoes them.
load lib/common
load lib/http

setup_file() {
	journey_begin
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

# batch TEXT [QUERY]: the answer.
batch() {
	printf %s "$1" | api POST "/web/batch?${2-}" --data-binary @-
}

# undo FILE: undoes the change that this answer names.
undo() {
	api POST "/web/undo?change=$(jq -r .change "$1")"
}

# name_of TEXT: the name of that pin.
name_of() {
	jq -r .name "$M/pins/$(cid_of "$1").json"
}

@test "a list is pinned with the options of the query" {
	batch "$(cid_of a)
https://ipfs.io/ipfs/$(cid_of b)
{\"cid\":\"$(cid_of c)\",\"name\":\"own\"}" 'name=all&replication-min=1&replication-max=1&meta-by=page' |
		jq -e '.pinned == 3 and .unpinned == 0 and .unchanged == 0'
	[ "$(name_of a) $(name_of b) $(name_of c)" = "all all own" ]
	jq -e '.replication_factor_max == 1 and .metadata == {by: "page"}' "$M/pins/$(cid_of c).json"
}

@test "a mixed batch is undone: all fields are as before" {
	batch "$(cid_of removed)
$(cid_of edited)" 'name=first&meta-a=b'
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	batch "-$(cid_of removed)
+$(cid_of edited) {\"name\":\"second\"}
$(cid_of new)" >"$BATS_TEST_TMPDIR/answer"
	jq -e '.pinned == 2 and .unpinned == 1' "$BATS_TEST_TMPDIR/answer"
	[ "$(name_of edited)" = second ]
	undo "$BATS_TEST_TMPDIR/answer" | jq -e '.pinned == 2 and .unpinned == 1'
	diff "$BATS_TEST_TMPDIR/before" "$M/state/export"
}

@test "pins return to their mode, and to this peer if those that had them have left" {
	local cid
	jq -c --arg peer 12D3KooWG4UjWWW2uE8dBdG29LaQE6md3X1WX6tRL7N6Q2DMgArf '.allocations = [$peer] | .replication_factor_min = 1 | .replication_factor_max = 1' \
		<(dump_lines 2 far) >"$BATS_TEST_TMPDIR/far"
	{
		echo '{"import":{"method":"merge"}}'
		cat "$BATS_TEST_TMPDIR/far"
	} >"$M/state/import"
	cid=$(cid_of direct)
	batch "$cid" mode=direct
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	batch "$(cids <"$BATS_TEST_TMPDIR/far" | sed 's/^/-/')
+$cid {\"mode\":\"recursive\"}" >"$BATS_TEST_TMPDIR/answer"
	[ "$(jq -r .mode "$M/pins/$cid.json")" = recursive ]
	undo "$BATS_TEST_TMPDIR/answer" | jq -e '.pinned == 3'
	sed "s/12D3KooWG4UjWWW2uE8dBdG29LaQE6md3X1WX6tRL7N6Q2DMgArf/$(api GET /id | jq -r .id)/" "$BATS_TEST_TMPDIR/before" |
		diff - "$M/state/export"
}

# latest FILTER: whether the filter is true for the latest changes.
latest() {
	api GET '/web/changes?limit=20' | tee "$BATS_TEST_TMPDIR/latest" | jq -e ".changes | $1"
}

# revert FILTER: undoes the latest change that matches.
revert() {
	api POST "/web/undo?change=$(api GET '/web/changes?limit=20' | jq -r "first(.changes[] | select($1)).id")" -A revert
}

@test "the latest changes are listed with their authors, and undone in any order" {
	local x y
	touch "$M/pins/$(cid_of between).json" # changes of a program within a second are one
	x=$(cid_of x) y=$(cid_of y)
	batch "$x
$y" 'name=Größe&expire-in=90d'
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	rm "$M/pins/$x.json"
	batch "{\"cid\":\"$y\",\"name\":\"\\\"before\\\":null\"}"
	latest '.[0] | .changed == 1 and .names == ["\"before\":null"] and .address == "127.0.0.1" and .can_undo'
	latest '.[1] | .removed == 1 and .names == ["Größe"] and .program == "rm" and .can_undo'
	latest '.[2] | .added == 2 and (.can_undo | not)' # nothing is as it left it
	revert '.program == "rm"' | jq -e '.pinned == 1 and .skipped == 0'
	latest '.[2] | .program == "rm" and (.can_undo | not)'
	revert '.changed == 1' | jq -e '.pinned == 1'
	diff "$BATS_TEST_TMPDIR/before" "$M/state/export"
}

@test "a change of several pins is undone for those that are as it left them" {
	touch "$M/pins/$(cid_of "between these").json"
	batch "$(cid_of "group 1")
$(cid_of "group 2")
$(cid_of "group 3")" name=group
	echo '{"name":"theirs"}' >"$M/pins/$(cid_of "group 2").json"
	latest '.[1] | .added == 3 and .can_undo'
	revert '.added == 3' | jq -e '.unpinned == 2 and .skipped == 1'
	[ "$(name_of "group 2")" = theirs ]
	latest '.[2] | .added == 3 and (.can_undo | not)'
}

@test "older changes follow page by page, without gaps" {
	local next=
	for i in 1 2 3 4; do
		batch "$(cid_of "page $i")" "name=page$i"
		rm "$M/pins/$(cid_of "page $i").json"
	done
	api GET '/web/changes?limit=1000' >"$BATS_TEST_TMPDIR/all"
	jq -e '.next == null and (.changes | length) >= 8' "$BATS_TEST_TMPDIR/all"
	while [ "$next" != null ]; do
		api GET "/web/changes?limit=3&before=$next" >"$BATS_TEST_TMPDIR/page"
		jq -c '.changes[]' "$BATS_TEST_TMPDIR/page"
		next=$(jq -r .next "$BATS_TEST_TMPDIR/page")
	done | diff <(jq -c '.changes[]' "$BATS_TEST_TMPDIR/all") -
}

@test "a text may be a list or a table, and say more than CIDs" {
	batch "My links:
- $(cid_of one)
- [Two](https://ipfs.io/ipfs/$(cid_of two))" | jq -e '.pinned == 2'
	[ "$(name_of two)" = Two ]
	batch "cid,name,replication
$(cid_of three),Three,1" 'name=all' | jq -e '.pinned == 1'
	[ "$(name_of three)" = Three ]
	batch "no CID at all" | jq -e '.code == 400 and (.message | length > 10)'
	batch "" | jq -e '.code == 400 and (.message | length > 10)'
	batch "$(cid_of four)" 'expire-at=tomorrowish' | jq -e '.code == 400 and (.message | contains("expire-at"))'
}

@test "what somebody else has unpinned or pinned before is unchanged" {
	batch "$(cid_of once)" | jq -e '.pinned == 1'
	batch "$(cid_of once)
-$(cid_of never)" | jq -e '{pinned, unpinned, unchanged} == {pinned: 0, unpinned: 0, unchanged: 2} and .change == null'
}

@test "an undo leaves alone what others have changed since, and so does the redo" {
	local pin
	batch "$(for pin in edited renamed unpinned removed returned; do cid_of "my $pin"; done)" name=before
	batch "$(for pin in edited renamed unpinned; do echo "{\"cid\":\"$(cid_of "my $pin")\",\"name\":\"mine\"}"; done)
-$(cid_of "my removed")
-$(cid_of "my returned")
$(cid_of "my new")" >"$BATS_TEST_TMPDIR/answer"
	for pin in renamed returned new; do
		echo '{"name":"theirs"}' >"$M/pins/$(cid_of "my $pin").json"
	done
	rm "$M/pins/$(cid_of "my unpinned").json"
	for _ in undo redo undo; do
		undo "$BATS_TEST_TMPDIR/answer" >"$BATS_TEST_TMPDIR/next"
		mv "$BATS_TEST_TMPDIR/next" "$BATS_TEST_TMPDIR/answer"
		jq -r '"\(.pinned) \(.unpinned) \(.skipped)"' "$BATS_TEST_TMPDIR/answer"
	done >"$BATS_TEST_TMPDIR/counts"
	diff "$BATS_TEST_TMPDIR/counts" - <<<$'2 0 4\n1 1 0\n2 0 0'
	[ "$(name_of "my edited") $(name_of "my removed")" = "before before" ]
	[ "$(name_of "my renamed") $(name_of "my returned") $(name_of "my new")" = "theirs theirs theirs" ]
	[ ! -e "$M/pins/$(cid_of "my unpinned").json" ]
}

@test "a mass removal needs a permission, which holds for this request alone" {
	local allow
	pins_fill 150
	cids <"$M/state/export" | sed 's/^/-/' >"$BATS_TEST_TMPDIR/all"
	api POST /web/batch --data-binary "@$BATS_TEST_TMPDIR/all" >"$BATS_TEST_TMPDIR/answer"
	[ "$(code)" = 403 ]
	allow=$(jq -r .allow "$BATS_TEST_TMPDIR/answer")
	[ "$allow" = "$(pins_count)" ]
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	api POST "/web/batch?allow=$((allow - 1))" --data-binary "@$BATS_TEST_TMPDIR/all" | jq -e --argjson n "$allow" '.allow == $n'
	api POST "/web/batch?allow=$allow" --data-binary "@$BATS_TEST_TMPDIR/all" >"$BATS_TEST_TMPDIR/answer"
	[ "$(pins_count)" = 0 ]
	undo "$BATS_TEST_TMPDIR/answer" | jq -e --argjson n "$allow" '.pinned == $n'
	diff "$BATS_TEST_TMPDIR/before" "$M/state/export"
	api POST /web/batch --data-binary "@$BATS_TEST_TMPDIR/all" | jq -e --argjson n "$allow" '.allow == $n'
}

@test "a change too large for memory names the backup that undoes it" {
	local backup
	batch "$(cid_of before)"
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	dump_lines 5000 many | cids | api POST '/web/batch?name=many' --data-binary @- >"$BATS_TEST_TMPDIR/answer"
	jq -e '.pinned == 5000 and .change == null' "$BATS_TEST_TMPDIR/answer"
	[ "$(pins_count)" -gt 5000 ]
	[ "$(grep -c '"name":"many"' "$M/state/export")" = 5000 ]
	backup=$(jq -r .backup "$BATS_TEST_TMPDIR/answer")
	latest ".[0] | .op == \"batch\" and .pinned == 5000 and .backup == \"$backup\""
	diff "$BATS_TEST_TMPDIR/before" "$M/backups/$backup"
	api POST /state/allow/5000
	api POST "/web/restore?backup=$backup" | jq -e '.removed == 5000'
	diff "$BATS_TEST_TMPDIR/before" "$M/state/export"
}

@test "an edit changes only pins that exist" {
	batch "$(cid_of "still there")" name=old
	batch "{\"cid\":\"$(cid_of "still there")\",\"name\":\"new\"}
{\"cid\":\"$(cid_of "removed by others")\",\"name\":\"new\"}" edit=true | jq -e '.pinned == 1 and .skipped == 1'
	[ "$(name_of "still there")" = new ]
	[ ! -e "$M/pins/$(cid_of "removed by others").json" ]
}

@test "a read-only peer says so, and changes nothing" {
	local C=$BATS_TEST_TMPDIR/c M=$BATS_TEST_TMPDIR/m
	pinfs_init "$C"
	pinfs_start "$M" "$C" -o ro
	batch "$(cid_of a)" | jq -e '.message == "this peer is read-only"'
	[ "$(pins_count)" = 0 ]
	latest '. == []'
	pinfs_stop "$M"
}

@test "sharded content returns with its parts" {
	local meta dag shard
	meta=$(cid_of meta) dag=$(cid_of dag) shard=$(cid_of shard)
	allow_all
	cat >"$M/state/import" <<-X
		{"cid":"$meta","name":"big","type":"meta-pin","max_depth":0,"reference":"$dag"}
		{"cid":"$dag","name":"big-clusterDAG","type":"clusterdag-pin","max_depth":0,"reference":"$meta"}
		{"cid":"$shard","name":"big-shard-0","type":"shard-pin","max_depth":1}
	X
	cp "$M/state/export" "$BATS_TEST_TMPDIR/before"
	batch "$(cids <"$BATS_TEST_TMPDIR/before" | sed 's/^/-/')" >"$BATS_TEST_TMPDIR/answer"
	[ "$(pins_count)" = 0 ]
	undo "$BATS_TEST_TMPDIR/answer" | jq -e '.skipped == 0'
	diff "$BATS_TEST_TMPDIR/before" "$M/state/export"
}

@test "an edit changes only the given options, of one pin or of many" {
	local a b
	a=$(cid_of "edit a") b=$(cid_of "edit b")
	batch "$a
$b" 'name=old&expire-in=90d&meta-k=v' | jq -e '.pinned == 2'
	batch "{\"cid\":\"$a\",\"name\":\"new\"}
{\"cid\":\"$b\",\"expire_at\":\"0001-01-01T00:00:00Z\"}" | jq -e '.pinned == 2'
	jq -e '.name == "new" and .metadata.k == "v" and .expire_at > "2026"' "$M/pins/$a.json"
	jq -e '.name == "old" and .metadata.k == "v" and .expire_at < "0002"' "$M/pins/$b.json"
	batch "$a
$b" 'replication=1' | jq -e '.pinned == 2'
	jq -e '.name == "new" and .replication_factor_min == 1' "$M/pins/$a.json"
	batch "cid,name
$a," | jq -e '.unchanged == 1'
	batch "{\"cid\":\"$a\",\"name\":\"\"}" | jq -e '.pinned == 1'
	jq -e '.name == "" and .metadata.k == "v"' "$M/pins/$a.json"
}

pin_until_soon() {
	batch "$1" "name=expiring&expire-at=$soon" | jq -e '.pinned == 1'
}

@test "an expired pin can be pinned again, without its expiry" {
	local cid
	cid=$(cid_of expiring)
	before_soon 4 pin_until_soon "$cid"
	wait_for 20 eval '[ ! -e "$M/pins/$cid.json" ]'
	wait_for 5 latest '.[0] | .op == "expire" and .names == ["expiring"] and .can_undo'
	revert '.op == "expire"' | jq -e '.pinned == 1'
	jq -e '.expire_at < "0002" and .name == "expiring"' "$M/pins/$cid.json"
}

@test "a change of many megabytes is listed and undone as a whole" {
	dump_lines 3500 long | cids | api POST "/web/batch?meta-a=$(printf %3000s "" | tr ' ' x)" --data-binary @- | jq -e '.pinned == 3500'
	latest '.[0] | .added == 3500 and .can_undo'
	touch "$M/pins/$(cid_of "after the long change").json"
	latest '.[0].program == "touch" and .[1].added == 3500'
	api POST "/web/undo?allow=3500&change=$(jq -r '.changes[1].id' "$BATS_TEST_TMPDIR/latest")" | jq -e '.unpinned == 3500 and .skipped == 0'
}
