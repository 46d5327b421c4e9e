# shellcheck shell=bash disable=SC2154 # what ../bats/lib/common sets
# Peers with jumping clocks and slow disks, by trouble.c. Load it after hosts.

# troubled [PROGRAM]: prints the name of a wrapper that runs pinfs with the clock and disk set by disturb.
troubled() {
	local program=${1:-$PINFS} file
	file=$(mktemp "$BATS_FILE_TMPDIR/pinfs.XXXXXX")
	cc -shared -fPIC -o "$BATS_FILE_TMPDIR/trouble.so" "$project/tests/interop/lib/trouble.c"
	cat >"$file" <<-EOF
		#!/usr/bin/env bash
		export LD_PRELOAD=$BATS_FILE_TMPDIR/trouble.so TROUBLE="\${@: -1}.trouble"
		export ASAN_OPTIONS="\$ASAN_OPTIONS:verify_asan_link_order=0"
		exec "$program" "\$@"
	EOF
	chmod +x "$file"
	echo "$file"
}

# disturb N SECONDS MILLISECONDS [SKIPPED [SUSPENDED]]: on host N, advances the clock by SECONDS, delays each sync by
# MILLISECONDS, advances the monotonic clock by SKIPPED seconds, and adds SUSPENDED seconds to the time since the boot.
disturb() {
	local file
	file=$(mnt "$1").trouble
	echo "$2 $3 ${4:-0} ${5:-0}" >"$file.new"
	mv "$file.new" "$file"
}

calm() {
	disturb "$1" 0 0
}
