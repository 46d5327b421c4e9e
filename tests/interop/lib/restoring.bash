# shellcheck shell=bash disable=SC2154,SC2034 # what the other libraries set, and what the tests use
# Clusters that are lost, and restored from the archive $B on host 1. Load it after healing and ../bats/lib/archive.

members=(1 2)

restoring_setup() {
	skip_without_kubo
	D=$BATS_TEST_TMPDIR M=$(mnt 1) M2=$(mnt 2) F1=$(files 1) F2=$(files 2) B=$(archive_folder)
	lose_all
	for n in "${members[@]}"; do
		kubo_on "$n" 'config?arg=Datastore.StorageMax&arg=10GB' >/dev/null
	done
}

restoring_log() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || timeout 10 head -n 60 "$M/archive/result" || true
	healing_log
}

# pins_in_kubo N: prints the CIDs that the Kubo of host N has pinned.
pins_in_kubo() {
	kubo_on "$1" 'pin/ls?type=recursive&stream=true' | cut -d '"' -f 4
	kubo_on "$1" 'pin/ls?type=direct&stream=true' | cut -d '"' -f 4
}

# empty_kubo N: deletes all pins and blocks in the Kubo of host N.
empty_kubo() {
	local cids
	cids=$(pins_in_kubo "$1" | sed 's/^/\&arg=/' | tr -d '\n')
	[ -z "$cids" ] || kubo_on "$1" "pin/rm?$cids" >/dev/null
	kubo_on "$1" repo/gc >/dev/null
}

# lose_all: replaces the peers by new ones, which are not started, and empties their Kubos.
lose_all() {
	local n
	[ ! -e "$BATS_FILE_TMPDIR/go2.pid" ] || go_stop 2
	holders_init
	for n in "${members[@]}"; do
		[ -e "$(repository "$n").pid" ] || host_kubo "$n"
		empty_kubo "$n"
	done
}

cluster_start() {
	holders_start
	wait_for 30 are_connected "${members[@]}"
}

# add_noise NAME BYTES [OPTIONS]: adds the new file $D/NAME to the Kubo of host 1 without a pin, and prints its CID.
add_noise() {
	noise "$D/$1" "$2"
	kubo_on 1 "add?pin=false&${3:-}" -F "file=@$D/$1" | cut -d '"' -f 8
}

# add_node CODEC JSON: does the same for one block with links.
add_node() {
	kubo_on 1 "dag/put?store-codec=$1" -F file=@- <<<"$2" | cut -d '"' -f 6
}

# pin_noise NAME BYTES [DOCUMENT]: adds and pins such a file, and prints its CID.
pin_noise() {
	local cid
	cid=$(add_noise "$1" "$2" cid-version=1)
	echo "${3:-{\}}" >"$M/pins/$cid.json"
	echo "$cid"
}

# kubo_holds N PATH NAME: whether the Kubo of host N has the bytes of $D/NAME at that path.
kubo_holds() {
	kubo_on "$1" "cat?offline=true&arg=$2" | cmp - "$D/$3"
}

# is_complete: whether the peers have the same pins, and all their copies.
is_complete() {
	local n
	for n in "${members[@]}"; do
		cmp "$M/state/export" "$(mnt "$n")/state/export" && ! grep . "$(mnt "$n")/status/missing" || return
	done
}

# save_all: saves when all copies are made, and sets $snapshot. The dump is in $D/saved.
save_all() {
	wait_for 60 is_complete
	archive_do save "$B"
	snapshot=$(archive_value snapshot)
	cp "$M/archive/dump" "$D/saved"
}

# options_in DUMP: prints the pins without what a restore makes anew.
options_in() {
	jq -cS 'del(.allocations, .timestamp) | if .metadata.replaced then del(.expire_at, .metadata["pinfs.dated", "pinfs.pending"]) else . end' "$1" | sort
}

# has_only_pins N [CID]: whether the Kubo of host N pins nothing but the pinset and that CID.
has_only_pins() {
	! pins_in_kubo "$1" | grep -vxF -e "${2:-none}" -f <(cids <"$M/state/export")
}

# lists_missing CID...: whether the result lists exactly these pins as missing.
lists_missing() {
	archive_is incomplete && diff <(printf '%s\n' "$@" | sort) <(jq -r '.missing[].cid' "$M/archive/result" | sort)
}

# make_present NAME...: checks that the result lists exactly these folders, and runs its commands.
make_present() {
	diff <(printf '%s\n' "$@" | sort) <(jq -r '.earlier[].name' "$M/archive/result" | sort)
	jq -r '.earlier[].command' "$M/archive/result" | sh -ex
	sync "$F1"
}

# has_blocks N CID...: whether the Kubo of host N has these blocks.
has_blocks() {
	local cid
	for cid in "${@:2}"; do
		kubo_on "$1" "block/stat?offline=true&arg=$cid" | grep Size || return
	done
}

# collects N: whether a collection that pinfs starts on host N frees garbage. It waits for the end.
collects() {
	local garbage
	garbage=$(kubo_add "$1" "garbage $RANDOM")
	on "$1" curl -s -m $((60 * PINFS_SLOW)) -X POST 'http://127.0.0.1:9094/ipfs/gc?local=true'
	! has_blocks "$1" "$garbage"
}

# has_holes N CID PATH...: whether host N lists exactly these paths as missing in that copy.
has_holes() {
	diff <(printf '%s\n' "${@:3}" | sort) <(grep -F "$2" "$(mnt "$1")/status/damaged" | sed 's/.*[ /]//' | sort)
}

# lose_blocks CID...: deletes these blocks on all hosts in $members, and lets a scrub notice that.
lose_blocks() {
	local n cid
	for n in "${members[@]}"; do
		for cid in "$@"; do
			damage "$n" missing "$cid"
		done
	done
	scrub "${members[@]}"
}
