# shellcheck shell=bash disable=SC2154,SC2034 # what hosts and ../bats/lib/common set, and who loads this
# Hostile input for the peer of host 2, by tests/interop/hostile.c, and the resources that it may use. Load it
# after hosts. Call attacked_begin when the peer runs, and attacked_look in setup.

: "${HOSTILE:=$(dirname "$PINFS")/../tests/interop/hostile}"

# Limits for the growth of anonymous memory: after the input, and while more peers than allowed occupy it. See
# "Resource limits" in docs/dev/network.md. A sanitizer keeps freed memory, and uses several bytes for
# each of ours.
grown_kib=49152
held_kib=196608
sanitizer_kib=1048576

# Limits for the log lines caused by one test: those that are always written, and debug lines.
lines_max=60
debug_max=10000

descriptors_spare=6 # connections of well-behaved peers

attacked_begin() {
	ours_memory >"$BATS_FILE_TMPDIR/memory"
	ours_descriptors >"$BATS_FILE_TMPDIR/descriptors"
}

attacked_look() {
	log=$(mnt 2).log
	lines_before=$(lines)
	debug_before=$(debug_lines)
	length_before=$(wc -l <"$log")
}

# attack NAME...: runs these tests as an unknown peer that has the secret, on the same machine, where the
# number of connections per address is not limited.
attack() {
	on 2 timeout $((60 * PINFS_SLOW)) "$HOSTILE" "$cluster_secret" 127.0.0.1 9096 \
		"$(peer_id 2)" "$@"
}

ours_pid() {
	pid_of "$(mnt 2)"
}

ours_memory() {
	awk '$1 == "RssAnon:" { print $2 }' "/proc/$(ours_pid)/status"
}

ours_descriptors() {
	find "/proc/$(ours_pid)/fd" -mindepth 1 | wc -l
}

# Counts debug lines without those that libfuse writes for each request, and the other lines.
debug_lines() {
	grep ' debug   ' "$(mnt 2).log" | grep -cv ' debug   fs: ' || true
}

lines() {
	grep -cv ' debug   ' "$(mnt 2).log" || true
}

# memory_within KIB: whether the memory has grown by at most so much since the start.
memory_within() {
	local now begun bound=$1
	now=$(ours_memory) begun=$(cat "$BATS_FILE_TMPDIR/memory")
	! has_sanitizer || bound=$((bound + sanitizer_kib))
	echo "anonymous memory: $begun KiB at first, $now KiB now"
	[ $((now - begun)) -le "$bound" ]
}

descriptors_are_back() {
	[ "$(ours_descriptors)" -le $(($(cat "$BATS_FILE_TMPDIR/descriptors") + descriptors_spare)) ]
}

# log_says TEXT: whether the log has TEXT since the test began.
log_says() {
	tail -n +"$((length_before + 1))" "$log" | grep -F -- "$1" >/dev/null || {
		echo "the log does not say '$1'"
		return 1
	}
}

no_secret_in() {
	local key
	key=$(jq -r .private_key "$(cfg 2)/identity.json")
	fails grep -rqF -e "$cluster_secret" -e "$key" -e "${key:20:40}" "$@"
}

# hold NAME: starts a test that holds its connections until let_go.
hold() {
	rm -f "$BATS_TEST_TMPDIR/hold" "$BATS_TEST_TMPDIR/held"
	mkfifo "$BATS_TEST_TMPDIR/hold"
	attack "$1" <"$BATS_TEST_TMPDIR/hold" >"$BATS_TEST_TMPDIR/held" 2>&1 3>&- &
	holder=$!
	exec 7>"$BATS_TEST_TMPDIR/hold"
	wait_for 40 grep holding "$BATS_TEST_TMPDIR/held" || {
		cat "$BATS_TEST_TMPDIR/held"
		return 1
	}
}

let_go() {
	exec 7>&-
	wait "$holder"
}

# little_changed: checks memory and log since the test began, and that the log has no secret.
little_changed() {
	wait_for 15 memory_within "$grown_kib" || memory_within "$grown_kib"
	wait_for 15 descriptors_are_back
	[ $(($(lines) - lines_before)) -le "$lines_max" ]
	[ $(($(debug_lines) - debug_before)) -le "$debug_max" ]
	no_secret_in "$log"
}
