# shellcheck shell=bash disable=SC2154 # what common.bash sets
# This is not in common.bash, because some journeys need the ipfs that they have installed in PATH.

# ipfs ARGUMENT...: runs the command of Kubo on the repository of kubo_start.
ipfs() {
	IPFS_PATH=$BATS_FILE_TMPDIR/kubo "$peers_bin/ipfs" "$@"
}
