#!/usr/bin/env bats
# `ipfs-cluster-ctl add` with a Go peer (host 1) and pinfs (host 2): both build the same content, and it is pinned at
# all times.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

setup_file() {
	journey_begin
	have_peers || return 0
	local n
	for n in 1 2; do
		host_add "$n"
		kubo_in_reach "$n"
		host_kubo "$n"
	done
	go_init 1
	ours_init 2
	peers_know 2 1
	go_start 1
	ours_start 2
	for n in 1 2; do
		wait_for 30 knows_both "$n"
	done
	content
}

setup() {
	skip_without_go
}

knows_both() {
	rest "$1" monitor/metrics/freespace | jq -e 'length == 2'
}

content() {
	local dir=$BATS_FILE_TMPDIR/content
	mkdir -p "$dir/a folder/empty"
	seq 60000 >"$dir/big"
	echo small >"$dir/a folder/ä & b"
	: >"$dir/a folder/nothing"
	ln -s ../big "$dir/a folder/link"
	ln -s big "$dir/link"
	echo hidden >"$dir/a folder/.hidden"
}

# answer_of N ARGS...: writes the output, the errors without their time, and the exit status to the file N.
answer_of() {
	local file=$BATS_TEST_TMPDIR/$1 status=0
	ctl "$1" add "${@:2}" >"$file.out" 2>"$file.err" || status=$?
	{
		jq -c '(.. | .allocations? // empty) |= sort' "$file.out" || cat "$file.out"
		sed 's/^20[^ \t]*//' "$file.err"
		echo "exit status $status"
	} >"$file"
}

# same ARGS...: "ipfs-cluster-ctl --enc json add ARGS" has the same output, errors and exit status with both peers.
# A Go peer lists the allocations in another order.
same() {
	answer_of 1 "$@" &
	answer_of 2 "$@"
	wait $!
	diff -u "$BATS_TEST_TMPDIR/1" "$BATS_TEST_TMPDIR/2" || {
		echo "ipfs-cluster-ctl --enc json add $*"
		return 1
	}
}

@test "each option builds the same content as in a Go peer" {
	cd "$BATS_FILE_TMPDIR/content"
	same big
	same link
	same -r 'a folder'
	same -r --hidden --no-stream 'a folder'
	same -w big
	same -r big 'a folder'
	same --layout trickle --chunker size-1000 big
	same --chunker rabin-1024-2048-4096 --cid-version 1 big
	same --raw-leaves big
	same --hash sha3-256 big
	same --no-pin --local big
}

@test "invalid options have the same errors as in a Go peer" {
	cd "$BATS_FILE_TMPDIR/content"
	same --chunker nonsense big
	same --layout nonsense big
	same --hash nonsense big
	same --cid-version=3 big
	same --chunker size-0 big
	same --format nonsense big
	same --expire-in=-5h big
	same --rmin 5 --rmax 6 big
	same --rmin 2 --rmax 1 big
	same --rmin 1 --rmax=-1 big
	same --rmin=-2 --rmax=-2 big
	same --no-pin --rmin 5 --rmax 5 big
	same 'a folder'
}

@test "a CAR file is imported and pinned" {
	cd "$BATS_TEST_TMPDIR"
	cid=$(ctl_text 2 add --quieter "$BATS_FILE_TMPDIR/content/big")
	kubo_on 2 "dag/export?arg=$cid" >big.car
	[ "$(ctl_text 2 add --quieter --format car big.car)" = "$cid" ]
	same --format car big.car
	ours_has 2 "$cid"
}

# add_part LEAVES FROM TO: uploads these leaves of a tree with its root to pinfs, and prints the root.
add_part() {
	python3 "$BATS_TEST_DIRNAME/../bats/lib/car-part.py" "$@" >"$BATS_TEST_TMPDIR/part.car"
	ctl_text 2 add --quieter --format car "$BATS_TEST_TMPDIR/part.car"
}

@test "a CAR file with a part of a tree is answered when its blocks are stored, and the pin waits for the rest" {
	cid=$(add_part 3 1 2)
	kubo_on 2 "block/stat?offline=true&arg=$(cid_of "leaf 2 of 3")"
	[ -e "$(mnt 2)/pins/$cid.json" ]
	fails status_is "$cid" pinned "$(mnt 2)"
	[ "$(add_part 3 3 3)" = "$cid" ]
	kubo_on 2 "pin/ls?type=recursive&arg=$cid"
	wait_for 30 status_is "$cid" pinned "$(mnt 2)"
}

@test "damaged CAR files have the same errors as in a Go peer" {
	cd "$BATS_FILE_TMPDIR/content"
	cid=$(ctl_text 2 add --quieter --no-pin big)
	kubo_on 2 "dag/export?arg=$cid" >"$BATS_TEST_TMPDIR/big.car"
	same --format car big
	same -r --format car 'a folder'
	cd "$BATS_TEST_TMPDIR"
	: >empty.car
	head -c 10 big.car >short.car
	head -c 100000 big.car >cut.car
	{
		cat cut.car
		printf X
		tail -c +100002 big.car
	} >changed.car
	for name in empty short cut changed; do
		same --format car "$name.car"
	done
}

@test "the pin has the options of the add command" {
	cid=$(ctl_text 2 add --quieter --name site --metadata a=b --expire-in 1h --rmin 1 --rmax 1 --local \
		--cid-version 1 "$BATS_FILE_TMPDIR/content/big")
	jq -e --arg id "$(peer_id 2)" '.name == "site" and .metadata == {a: "b"} and .allocations == [$id]
		and (.expire_at | length > 0) and .replication_factor_max == 1' "$(mnt 2)/pins/$cid.json"
}

# handed_over CID: only the Kubo of host 1 has pinned it. Collects garbage on host 2, and creates the file `lost` if
# neither host has pinned it.
handed_over() {
	[ "$SECONDS" = "${collected:-}" ] || kubo_on 2 repo/gc >/dev/null
	collected=$SECONDS
	kubo_pins 2 "$1" || kubo_pins 1 "$1" || touch "$BATS_TEST_TMPDIR/lost"
	kubo_pins 1 "$1" && ! kubo_pins 2 "$1"
}

@test "content for another peer is pinned here until that peer has it" {
	echo "of a user" >"$BATS_TEST_TMPDIR/users"
	seq 300000 400000 >"$BATS_TEST_TMPDIR/file"
	users=$(kubo_on 2 add -F file=@"$BATS_TEST_TMPDIR/users" | jq -r .Hash)
	for name in users file; do
		cid=$(ctl_text 2 add --quieter --rmin 1 --rmax 1 --allocs "$(peer_id 1)" "$BATS_TEST_TMPDIR/$name")
	done
	wait_for 60 handed_over "$cid"
	wait_for 20 kubo_pins 1 "$users"
	kubo_pins 2 "$users" # also pinned by a user of Kubo
	[ ! -e "$BATS_TEST_TMPDIR/lost" ]
	ours_has 2 "$cid"
	kubo_on 1 "cat?arg=$cid&offline=true" | cmp - "$BATS_TEST_TMPDIR/file"
}

not_pinned() {
	! kubo_pins 2 "$1"
}

@test "if the client disconnects, nothing stays pinned" {
	cd "$BATS_TEST_TMPDIR"
	echo first >first
	truncate -s 50M second
	cid=$(kubo_on 2 'add?only-hash=true' -F file=@first | jq -r .Hash)
	run ! on 2 curl -s --limit-rate 10M -m 2 -F file=@first -F file=@second http://127.0.0.1:9094/add
	wait_for 20 not_pinned "$cid"
	run ! ours_has 2 "$cid"
}

@test "a refused upload gets its error at once, however long it is" {
	truncate -s 100M "$BATS_TEST_TMPDIR/long"
	for _ in 1 2 3; do
		run ctl_text 2 add --rmin 5 --rmax 5 "$BATS_TEST_TMPDIR/long"
		[ "$status" = 2 ]
		[[ $output = *"not enough peers"* ]]
	done
	on 2 curl -s -F file=x 'http://127.0.0.1:9094/add?shard=true' | jq -e '.code == 400 and (.message | test("shard"))'
	on 2 curl -s -d x 'http://127.0.0.1:9094/add' | jq -e '.code == 400'
}
