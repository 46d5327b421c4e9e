#!/usr/bin/env bats
# files/: an open file behaves as on a local disk, whatever happens to its name and its versions.
# bats file_tags=tsan,asan
load lib/common
load lib/ipfs

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
	daemon_fresh
}

setup() {
	skip_without_kubo
	F=$M/files D=$BATS_TEST_TMPDIR
}

links_of() {
	stat -L -c %h "/dev/fd/$1"
}

@test "a file that is removed or replaced while it is open has no links" {
	mkdir -p "$F/links/folder"
	echo 1 | tee "$F/links/"{removed,replaced,other} >/dev/null
	sync "$F/links"
	exec 5<"$F/links/removed" 6<"$F/links/replaced" 7<"$F/links/other" 8<"$F/links/folder"
	rm -d "$F/links/removed" "$F/links/folder"
	mv "$F/links/other" "$F/links/replaced"
	chmod 600 /dev/fd/5 /dev/fd/6 # The answers have new attributes.
	[ "$(links_of 5) $(links_of 6) $(links_of 7) $(links_of 8)" = "0 0 1 0" ]
	exec 5<&- 6<&- 7<&- 8<&-
}

@test "programs exclude each other with a lock file that its holder removes" {
	mkdir "$F/locks"
	echo 0 >"$D/counter"
	python3 - "$F/locks/lock" "$D/counter" <<-'END'
		import concurrent.futures, fcntl, os, pathlib, sys
		lock, counter = sys.argv[1], pathlib.Path(sys.argv[2])
		def increment(_):
		    while True:
		        with open(lock, "a") as held:
		            fcntl.flock(held, fcntl.LOCK_EX)
		            if os.fstat(held.fileno()).st_nlink > 0:
		                counter.write_text(str(int(counter.read_text()) + 1))
		                return os.unlink(lock)
		list(concurrent.futures.ThreadPoolExecutor(4).map(increment, range(500)))
	END
	[ "$(<"$D/counter")" = 500 ]
}

# holds_are N: whether Kubo has so many pins whose CID is the block itself.
holds_are() {
	[ "$(ipfs pin ls -q --type=recursive | grep -c ^bafya)" = "$1" ]
}

# collect_garbage: also waits for the end of the collection, which the write does not.
collect_garbage() {
	echo 1 >"$M/ipfs/gc"
	wait_for 30 jq -e '.peer_map[].running | not' "$M/ipfs/gc.result"
}

@test "an open file keeps its content until its last close, although its versions end and Kubo collects garbage" {
	local name block
	mkdir "$F/video"
	for name in removed replaced earlier; do
		head -c 1M /dev/urandom >"$D/$name"
		cp "$D/$name" "$F/video/"
	done
	block=$(ipfs refs "$(<"$F/video~stored")/removed" | tail -n 1)
	rm "$F/video/earlier"
	sync "$F/video"
	pinfs_stop "$M" # This empties the caches.
	pinfs_start "$M" "$C"
	exec 5<"$F/video/removed" 6<"$F/video/replaced" 7<"$(echo "$F/video~versions/"*/earlier)"
	rm "$F/video/removed"
	echo new >"$F/video/new"
	mv "$F/video/new" "$F/video/replaced"
	sync "$F/video"
	jq -r 'select(.name == "video" and .metadata.replaced) | .cid' "$M/state/export" >"$D/versions"
	rm -r "$F/video~versions"
	while read -r name; do
		wait_for 20 fails kubo_pinned "$name"
	done <"$D/versions"
	wait_for 20 holds_are 3
	collect_garbage
	cmp "$D/removed" - <&5
	cmp "$D/replaced" - <&6
	cmp "$D/earlier" - <&7

	stage "the close frees the space"
	exec 5<&- 6<&- 7<&-
	wait_for 20 holds_are 0
	collect_garbage
	fails ipfs block stat --offline "$block"
}
