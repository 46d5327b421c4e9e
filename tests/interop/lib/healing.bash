# shellcheck shell=bash disable=SC2154 # what hosts, merge and ../bats/lib/common set
# Copies in real Kubos, their block files, and the scrub. Load it after hosts and merge.

# repository N: prints the folder of the Kubo of host N.
repository() {
	echo "$BATS_FILE_TMPDIR/kubo$1"
}

# blocks COMMAND ARGUMENT...: see blocks.py.
blocks() {
	python3 -S "$project/tests/interop/lib/blocks.py" "$@"
}

# --- holders -----------------------------------------------------------------------------

# holders_init [FILTER]: creates new peers on the hosts in $members, whose repositories count as created by pinfs.
holders_init() {
	local n
	peers_remove "${members[@]}"
	for n in "${members[@]}"; do
		touch "$(repository "$n")/created-by-pinfs"
		ours_init "$n" "$connect_soon | ${1:-.}"
		[ "$n" = 1 ] || peers_know "$n" 1
	done
}

# holder_start N: starts pinfs, which reads the files of its Kubo.
holder_start() {
	IPFS_PATH=$(repository "$1") ours_start "$1"
}

# holders_start: starts the peers in $members, and waits until they are ready.
holders_start() {
	local n
	for n in "${members[@]}"; do
		holder_start "$n"
	done
	for n in "${members[@]}"; do
		wait_for 30 grep -qx 1 "$(mnt "$n")/health/ready"
	done
}

kubo_end() {
	stop_pid "$(<"$(repository "$1").pid")"
	rm "$(repository "$1").pid"
}

# holders_unpack FILE: replaces the stopped peers in $members, and their Kubos, by those of this recording in tests/stores.
# Its other files are then in the folder of the test. Sets $since_recording to the seconds since it was made.
holders_unpack() {
	local n at=$BATS_TEST_TMPDIR
	zstd -dcq "$project/tests/stores/$1" | tar -C "$at" -xf -
	# shellcheck disable=SC2034 # for the tests
	since_recording=$((EPOCHSECONDS - $(stat -c %Y "$at/peer1/lmdb/data.mdb")))
	for n in "${members[@]}"; do
		kubo_end "$n"
		rm -r "$(cfg "$n")" "$(repository "$n")"
		mv "$at/peer$n" "$(cfg "$n")"
		choose_public "$(cfg "$n")"
		mv "$at/kubo$n" "$(repository "$n")"
		host_kubo "$n"
	done
}

# --- content -----------------------------------------------------------------------------

# noise FILE BYTES: writes bytes that depend only on the name of the test and on the path below files/ or the test's
# folder.
noise() {
	local name=${1#"$BATS_TEST_TMPDIR"}
	mkdir -p "${1%/*}"
	python3 -S -c 'import hashlib, sys; sys.stdout.buffer.write(hashlib.shake_128(sys.argv[1].encode()).digest(int(sys.argv[2])))' \
		"$BATS_TEST_NAME ${name#*/files/}" "$2" >"$1"
}

# store NAME: stores the folder on host 1, and prints the CID of its version.
store() {
	timeout $((60 * PINFS_SLOW)) sync "$(files 1)/$1" && cat "$(files 1)/$1~stored" && echo
}

# counts N CID...: whether these copies are pinned on host N.
counts() {
	local cid at
	at=$(mnt "$1")
	for cid in "${@:2}"; do
		status_is "$cid" pinned "$at" || return
	done
}

# await_copies CID...: waits until these copies are pinned on all hosts in $members.
await_copies() {
	local n
	for n in "${members[@]}"; do
		wait_for 60 counts "$n" "$@"
	done
}

# tree_of CID...: prints the blocks of these trees, as the Kubo of host 1 has them.
tree_of() {
	printf '%s\n' "$@"
	ipfs_on 1 refs --offline -r -u "$@"
}

# block_at CID/PATH: prints the CID of that file or folder.
block_at() {
	kubo_on 1 "block/stat?arg=$1&offline=true" | jq -r .Key
}

# damage N KIND CID: damages the file of that block on host N; see blocks.py.
damage() {
	blocks damage "$(repository "$1")" <<<"$2 $3"
}

# is_intact N CID...: whether the files of these blocks on host N have the right hashes.
is_intact() {
	printf '%s\n' "${@:2}" | blocks check "$(repository "$1")"
}

# process_read PID: prints the bytes that the process has read so far, from files and sockets.
process_read() {
	sed -n 's/^rchar: //p' "/proc/$1/io"
}

# kubo_read N, bytes_read N: print that for the Kubo of host N, and for its Kubo and pinfs together.
kubo_read() {
	process_read "$(<"$(repository "$1").pid")"
}

bytes_read() {
	echo $(($(kubo_read "$1") + $(process_read "$(pid_of "$(mnt "$1")")")))
}

# has_read_less N BEFORE LIMIT: whether host N has read less than LIMIT bytes since bytes_read printed BEFORE.
has_read_less() {
	local bytes=$(($(bytes_read "$1") - $2))
	echo "host $1 has read $bytes bytes; the limit is $3"
	[ "$bytes" -lt "$3" ]
}

# --- the scrub ---------------------------------------------------------------------------

# scrub_value N KEY
scrub_value() {
	json_value "$2" "$(mnt "$1")/ipfs/scrub"
}

scrub_has_ended() {
	[ "$(scrub_value "$1" running)" = false ]
}

# scrub N...: starts a fast scrub on these hosts, and waits for the end of each.
scrub() {
	local n
	for n in "$@"; do
		echo fast >"$(mnt "$n")/ipfs/scrub"
	done
	for n in "$@"; do
		wait_for 120 scrub_has_ended "$n"
	done
}

# has_no_damage N: whether host N reports no damage.
has_no_damage() {
	! grep . "$(mnt "$1")/status/damaged" && ! grep damaged "$(mnt "$1")/health/problems"
}

# healing_log: after a failed test, prints what the peers in $members report, and then the logs.
healing_log() {
	local n
	[ -z "${BATS_TEST_COMPLETED:-}" ] || return 0
	for n in "${members[@]}"; do
		mounted "$(mnt "$n")" || continue
		timeout 10 tail -n 20 "$(mnt "$n")"/{ipfs/scrub,status/{damaged,copies,files},health/problems} || true
	done
	journey_log
}
