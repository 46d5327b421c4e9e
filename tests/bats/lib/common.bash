# shellcheck shell=bash
# Helpers for all journeys. A bats file begins with `load lib/common`. If it defines setup_file, that
# must begin with journey_begin; if it defines teardown, that must call journey_log. teardown_file, which
# stops all daemons and detaches all mounts, need not be replaced.
#
# Each test passes alone: it builds the state that it needs, or setup or setup_file does. Steps that build on
# each other are one test, in which `stage` names each of them.
#
# All files are below $BATS_FILE_TMPDIR. run-file.sh gives each bats file its own loopback and process
# table, so ports are simply counted up, and a remaining process cannot disturb other files.
#
# A test runs as an ordinary user, whose name is "user", with a home folder in $HOME, and mounts by
# fusermount3. A test that needs root has the first of these lines above it; a file of such tests has the
# second one above its first test:
#
#     # bats test_tags=root
#     # bats file_tags=root
#
# Such a test can use mount, mknod and other users (`as user CMD`, `as other CMD`; see accounts.bash).
# Its peer runs as root, or after `peer_of user` as an ordinary user; then root and other users need
# `-o allow_other` to access the mount.

bats_require_minimum_version 1.5.0

vectors=$(cd "${BASH_SOURCE[0]%/*}/../../vectors" && pwd)
project=$(cd "${BASH_SOURCE[0]%/*}/../../.." && pwd)
peers_bin=$project/tests/peers/bin
: "${PINFS:=$project/build/daemon/pinfs}"
case $PINFS in
/*) ;;
*) PINFS=$PWD/$PINFS ;;
esac
# Factor for all deadlines: how much slower this build is than a plain one.
: "${PINFS_SLOW:=1}"

# shellcheck source=tests/bats/lib/tracing.bash
. "$project/tests/bats/lib/tracing.bash"
# shellcheck source=tests/bats/lib/jq.bash
. "$project/tests/bats/lib/jq.bash"
# shellcheck source=tests/lib/kubo.bash
. "$project/tests/lib/kubo.bash"
# shellcheck source=tests/bats/lib/accounts.bash
. "$project/tests/bats/lib/accounts.bash"
# shellcheck source=tests/lib/disks.sh
. "$project/tests/lib/disks.sh"
# shellcheck source=tests/bats/lib/stacks.bash
. "$project/tests/bats/lib/stacks.bash"

# --- a journey ---------------------------------------------------------------------------

setup_file() {
	journey_begin
}

teardown() {
	journey_log
}

teardown_file() {
	journey_end
}

# journey_begin: prepares the environment; the first line of every setup_file.
journey_begin() {
	export LC_ALL=C.UTF-8 TZ=UTC
	export GOGC=400                                  # Kubo and the Go peers spend less time on garbage collection
	unset IPFS_CLUSTER_PATH IPFS_PATH XDG_CACHE_HOME # A journey has a home folder of its own.
	if [ "$(id -u)" -eq 0 ]; then
		export HOME=$BATS_FILE_TMPDIR/home
		mkdir -p "$HOME"
		# Lets other users reach the mount points.
		chmod a+x "$BATS_RUN_TMPDIR" "${BATS_FILE_TMPDIR%/*}" "$BATS_FILE_TMPDIR"
	fi
	mkdir -m 1777 "$BATS_FILE_TMPDIR/reports"
	mkfifo -m 666 "$BATS_FILE_TMPDIR/.silent" # for poll_pause
	# Reports of sanitizers go to files: the daemon closes its standard error when it detaches. A failed
	# assertion is reported there, too.
	export ASAN_OPTIONS=${ASAN_OPTIONS:-}:handle_abort=1:log_path=$BATS_FILE_TMPDIR/reports/sanitizer
	export UBSAN_OPTIONS=${UBSAN_OPTIONS:-}:log_path=$BATS_FILE_TMPDIR/reports/sanitizer
	export TSAN_OPTIONS=${TSAN_OPTIONS:-}:handle_abort=1:log_path=$BATS_FILE_TMPDIR/reports/sanitizer
	# On a busy machine, files/ would otherwise guess the attributes of content that is there.
	export PINFS_TEST_TIMERS=files_moment=${PINFS_SLOW}s
	export M C
	M=$(mnt)
	C=$(cfg)
}

# stage SENTENCE: names the next step of a long test, in the output that a failure shows.
stage() {
	echo "stage: $1"
}

# timers NAME=DURATION...: sets timers of the daemons that start from now on; see util/timer.h. A test shortens a
# timer that it would wait for, and lengthens one that must not end while it runs.
timers() {
	local setting
	for setting in "$@"; do
		grep -rqF "timer_ms(\"${setting%%=*}\"" "$project"/{archive,cluster,consensus,content,daemon,folders,fs,http,ipfs,net,store,tracker} || {
			echo "there is no timer ${setting%%=*}" >&2
			return 1
		}
		export PINFS_TEST_TIMERS=${PINFS_TEST_TIMERS:+$PINFS_TEST_TIMERS,}$setting
	done
}

# journey_log: after a failed test, prints reports of sanitizers, the latest refusals of each peer, and the last
# log lines of the daemons. The short parts come first, because long output may be cut.
journey_log() {
	[ -z "${BATS_TEST_COMPLETED:-}" ] || return 0
	local log at
	[ "${BATS_ERROR_STATUS:-}" != 124 ] || deadline_missed "a command has reached its timeout"
	sanitizer_reports || true
	while IFS= read -r at; do
		mounted "$at" || continue
		echo "--- ${at##*/}/why"
		as_peer timeout 5 head -n 10 "$at/why" 2>&1 || true
	done < <(printf '%s\n' "$M" "$BATS_FILE_TMPDIR"/*.pid | sed 's/\.pid$//' | sort -u)
	for log in "$BATS_FILE_TMPDIR"/*.log; do
		[ -s "$log" ] || continue
		echo "--- ${log##*/}"
		tail -n 40 "$log"
	done
}

# journey_end: stops all daemons and detaches all mounts. Fails if a daemon did not stop in time or a
# sanitizer reported an error.
journey_end() {
	local pidfile status=0
	for pidfile in "$BATS_FILE_TMPDIR"/*.pid; do
		[ -e "$pidfile" ] || continue
		stop_pid "$(cat "$pidfile")" || {
			echo "${pidfile##*/}: did not stop in time"
			status=1
		}
	done
	detach_all
	sanitizer_reports || status=1
	if grep -nE 'runtime error:|ERROR: (Address|Leak)Sanitizer|WARNING: ThreadSanitizer' \
		"$BATS_FILE_TMPDIR"/*.log 2>/dev/null; then
		status=1
	fi
	return "$status"
}

# sanitizer_reports: prints the reports; fails if there are any. A search for leaks warns, without a leak, if a
# thread ends meanwhile.
sanitizer_reports() {
	local report status=0
	for report in "$BATS_FILE_TMPDIR"/reports/*; do
		grep -vqs 'False leaks are possible' "$report" || continue
		echo "--- ${report##*/}"
		head -n 80 "$report"
		status=1
	done
	return "$status"
}

detach_all() {
	local mount
	while IFS= read -r mount; do
		fusermount3 -uz "$mount" 2>/dev/null || umount -l "$mount" 2>/dev/null || true
	done < <(awk -v below="$BATS_FILE_TMPDIR/" 'index($2, below) == 1 { print $2 }' /proc/self/mounts)
}

# --- waiting -----------------------------------------------------------------------------

# wait_for SECONDS CMD...: repeats CMD until it succeeds. At the deadline, it fails and prints CMD.
wait_for() {
	! poll "$@" || return 0
	deadline_missed "not within $(($1 * PINFS_SLOW)) s: ${*:2}" >&2
	return 1
}

# poll SECONDS CMD...: the same without a report, for a condition that need not come true. The interval grows to
# 0.4 s, since most conditions start processes, and other journeys run at the same time.
poll() {
	local - end=$((SECONDS + $1 * PINFS_SLOW)) interval=5
	shift
	set +T # bats does not record a stack trace for each command of CMD, which takes longer than most commands
	until "${jq_wrapper[@]}" "$@" >/dev/null 2>&1; do
		[ "$SECONDS" -lt "$end" ] || return 1
		poll_pause "0.$((interval / 10))$((interval % 10))"
		interval=$((interval * 3 / 2 < 40 ? interval * 3 / 2 : 40))
	done
}

# poll_pause SECONDS: waits between two looks at a condition. Unlike sleep, it starts no process.
poll_pause() {
	read -rt "$1" _ <>"$BATS_FILE_TMPDIR/.silent" || true
}

# is_later SECOND: whether that second since 1970 is over.
is_later() {
	[ "$EPOCHSECONDS" -gt "$1" ]
}

# moment [FORMAT]: prints the present time in UTC, to which a test can go back. Returns when its second is over,
# because the pinset has only whole seconds, and a later version must not count as one of that time.
moment() {
	local at=$EPOCHREALTIME
	date -u -d "@$at" "+${1:-%FT%H-%M-%S}.%3NZ"
	wait_for 2 is_later "${at%[.,]*}"
}

# deadline_missed TEXT: prints the text, the daemons that have ended, and the stacks of the others.
# tests/lib/flaky.sh reads these lines.
deadline_missed() {
	local pidfile
	echo "deadline missed: $1"
	for pidfile in "$BATS_FILE_TMPDIR"/m*.pid; do
		[ ! -e "$pidfile" ] || alive "$(cat "$pidfile")" || echo "daemon ended: ${pidfile##*/}"
	done
	stacks_ask || true
}

# stays SECONDS CMD...: succeeds if CMD succeeds repeatedly during that time.
stays() {
	local end=$((SECONDS + $1))
	shift
	while [ "$SECONDS" -le "$end" ]; do
		"${jq_wrapper[@]}" "$@" >/dev/null || {
			echo "no longer: $*" >&2
			return 1
		}
		poll_pause 0.1
	done
}

# before_soon SECONDS CMD...: sets $soon to the time after that many seconds, and runs CMD, which must end before
# that time, such as the steps before the expiry of a pin. If CMD ends later, its result does not count, and it is
# repeated with twice the seconds. CMD must join its steps with &&.
before_soon() {
	local lead=$1 end result
	shift
	while [ "$lead" -le 120 ]; do
		end=$((EPOCHSECONDS + lead)) result=0
		soon=$(date -u -d "@$end" +%FT%TZ)
		"$@" || result=$?
		[ "$EPOCHSECONDS" -ge "$end" ] || return "$result"
		lead=$((lead * 2))
	done
	echo "never ended in time: $*" >&2
	return 1
}

# expires_soon FILE: writes a pin that expires at $soon, which before_soon sets.
expires_soon() {
	echo "{\"expire_at\":\"$soon\"}" >"$1"
}

# let_expire FILE: makes that pin expire within seconds, and keeps its other options.
let_expire() {
	local written=''
	before_soon 2 write_expiry_once "$1"
}

# write_expiry_once FILE: sets the expiry of that pin to $soon. It does nothing after an accepted write, since the
# pin can be gone by then.
write_expiry_once() {
	local document
	[ -z "$written" ] || return 0
	document=$(jq -c --arg soon "$soon" '.expire_at = $soon' "$1") && cat <<<"$document" >"$1" && written=1
}

# runs PID PROGRAM: whether the background shell has executed PROGRAM.
runs() {
	grep -x "$2" "/proc/$1/comm"
}

# alive PID: whether the process runs. A zombie does not, unless it has other threads: after SIGKILL,
# these can hold locks and ports longer than the first one.
alive() {
	local stat threads
	{ read -r stat <"/proc/$1/stat"; } 2>/dev/null || return 1
	stat=${stat##*) }
	threads=("/proc/$1/task"/*)
	[ "${stat%% *}" != Z ] || [ "${#threads[@]}" -gt 1 ]
}

gone() {
	! alive "$1"
}

# fails CMD...: succeeds if CMD fails, for example in: wait_for 5 fails test -e F.
fails() {
	! "$@"
}

# stop_pid PID: sends SIGTERM, and SIGKILL if the process does not end within the 10 s that a daemon may
# take; then it fails.
stop_pid() {
	alive "$1" || return 0
	kill -TERM "$1"
	wait_for 12 gone "$1" && return 0
	# With the address sanitizer of gcc 12, the child that libfuse forks can inherit a held lock. It would keep the ports.
	pkill -KILL -P "$1" || true
	kill -KILL "$1" || true
	poll 5 gone "$1" || true
	return 1
}

# trace_calls PID CALLS: writes these system calls of the process to the file $calls, until the process $tracer is stopped.
# shellcheck disable=SC2034,SC2154 # The test sets calls, and uses tracer.
trace_calls() {
	rm -f "$calls.log"
	strace -f -y -e "trace=$2" -o "$calls" -p "$1" 2>"$calls.log" 3>&- &
	tracer=$!
	wait_for 10 grep attached "$calls.log"
}

# --- the daemon --------------------------------------------------------------------------

# mnt [N], cfg [N]: print the mount point and the configuration folder of daemon N of this file.
mnt() {
	echo "$BATS_FILE_TMPDIR/m${1:-1}"
}

cfg() {
	local at=$BATS_FILE_TMPDIR
	[ -z "${PEER_OF:-}" ] || at=$(home_of "$PEER_OF")
	echo "$at/c${1:-1}"
}

# peer_of NAME: makes the following daemons of a test by root run as this user, with their configuration
# in its home folder. In setup_file, it applies to the whole file.
peer_of() {
	export PEER_OF=$1 C
	C=$(cfg)
}

# as_peer CMD...: runs CMD as the user of the daemons.
as_peer() {
	if [ -n "${PEER_OF:-}" ]; then
		as "$PEER_OF" "$@"
	else
		"$@"
	fi
}

# next_port: prints an unused port of loopback.
next_port() {
	local file=$BATS_FILE_TMPDIR/port port=21000
	[ ! -e "$file" ] || read -r port <"$file"
	port=$((port + 1))
	echo "$port" >"$file"
	echo "$port"
}

# config_set DIR FILTER [jq options]: changes service.json by a jq filter, and keeps its owner and mode.
config_set() {
	local file=$1/service.json filter=$2
	shift 2
	jq "$@" "$filter" "$file" >"$file.new"
	cat "$file.new" >"$file"
	rm "$file.new"
}

# choose_public DIR: records what "pinfs-kubo public" does, so that files/ works with a Kubo without a key.
choose_public() {
	: >"$1/kubo-public"
	chown --reference="$1" "$1/kubo-public"
}

# config_local DIR: sets free loopback ports, short intervals and no mDNS. Kubo is expected at the
# address that kubo_start uses, and can be started later or never. That Kubo has no key, which the user accepts.
config_local() {
	local port rest proxy pinsvc
	choose_public "$1"
	port=$(next_port) rest=$(next_port) proxy=$(next_port) pinsvc=$(next_port)
	config_set "$1" '
		.cluster.listen_multiaddress = ["/ip4/127.0.0.1/tcp/\($port)"]
		| .cluster.peername = "alpha"
		| .cluster.mdns_interval = "0s"
		| .cluster.pin_recover_interval = "2s"
		| .cluster.state_sync_interval = "2s"
		| (.api.restapi | select(.) | .http_listen_multiaddress) = "/ip4/127.0.0.1/tcp/\($rest)"
		| (.api.pinsvcapi | select(.) | .http_listen_multiaddress) = "/ip4/127.0.0.1/tcp/\($pinsvc)"
		| (.api.ipfsproxy | select(.) | .listen_multiaddress) = "/ip4/127.0.0.1/tcp/\($proxy)"
		| (.api.ipfsproxy | select(.) | .node_multiaddress) = "/ip4/127.0.0.1/tcp/\($kubo)"
		| .ipfs_connector.ipfshttp.node_multiaddress = "/ip4/127.0.0.1/tcp/\($kubo)"' \
		--arg port "$port" --arg rest "$rest" --arg proxy "$proxy" --arg pinsvc "$pinsvc" \
		--arg kubo "$kubo_port"
}

# seeded CMD...: runs CMD, which creates a peer, with the next identity of this test. Peer IDs decide allocations
# and turns, so they depend only on PINFS_SEED and the name of the test.
seeded() {
	local made=${BATS_TEST_TMPDIR:-$BATS_FILE_TMPDIR}/.identities number=0 id key
	[ ! -e "$made" ] || read -r number <"$made"
	echo $((number + 1)) >"$made"
	read -r id key < <(command -p python3 -S "$project/tests/bats/lib/identity.py" "${PINFS_SEED:-1} ${BATS_TEST_NAME:-} $number")
	CLUSTER_ID=${CLUSTER_ID:-$id} CLUSTER_PRIVATEKEY=${CLUSTER_PRIVATEKEY:-$key} "$@"
}

# pinfs_init DIR [args]: creates a configuration folder by pinfs --init, with free loopback ports.
pinfs_init() {
	local dir=$1
	shift
	IPFS_CLUSTER_PATH=$dir seeded as_peer "$PINFS" --init "$@" >>"$BATS_FILE_TMPDIR/init.log" 2>&1
	config_local "$dir"
}

# mounted MNT: whether it is mounted. Reads the mount table, which a daemon that hangs cannot delay.
mounted() {
	local mounts
	IFS= read -rd '' mounts </proc/self/mounts || true # there is no NUL to find
	[[ $mounts == *" $1 fuse.pinfs "* ]]
}

# pid_of MNT
pid_of() {
	local pid
	read -r pid <"$1.pid" && echo "$pid"
}

ready_or_dead() {
	gone "$(pid_of "$1")" || { mounted "$1" && as_peer timeout 5 test -e "$1/README"; }
}

# pinfs_launch MNT DIR [options]: starts the daemon without waiting for the mount.
pinfs_launch() {
	local mountpoint=$1 dir=$2
	local -a becoming=()
	shift 2
	mkdir -p "$mountpoint" 2>/dev/null || true
	if [ -n "${PEER_OF:-}" ]; then
		becoming "$PEER_OF"
		mounted "$mountpoint" || chown "$PEER_OF:" "$mountpoint"
	fi
	"${becoming[@]}" "$PINFS" -f -o "config=$dir" "$@" "$mountpoint" >>"$mountpoint.log" 2>&1 3>&- &
	echo $! >"$mountpoint.pid"
}

# try SECONDS ARGS...: runs pinfs, which must exit within that time; sets $output and $status.
try() {
	local seconds=$(($1 * PINFS_SLOW))
	shift
	run timeout "$seconds" "$PINFS" "$@" 3>&-
	[ "$status" -ne 124 ] || return 124
}

# pinfs_start MNT DIR [options]: starts the daemon in the foreground, and waits for the mount.
pinfs_start() {
	pinfs_launch "$@"
	wait_for 20 ready_or_dead "$1"
	if gone "$(pid_of "$1")"; then
		echo "the daemon ended at once:" >&2
		tail -n 20 "$1.log" >&2
		return 1
	fi
}

# pinfs_stop MNT: sends SIGTERM; fails if the daemon still runs after 10 s, or the mount remains.
pinfs_stop() {
	stop_pid "$(pid_of "$1")"
	rm -f "$1.pid"
	wait_for 2 fails mounted "$1"
}

# pinfs_kill9 MNT: kills the daemon with SIGKILL, which leaves a dead mount.
pinfs_kill9() {
	local pid
	pid=$(pid_of "$1")
	kill -KILL "$pid"
	wait_for 5 gone "$pid"
	rm -f "$1.pid"
}

# daemon_fresh: restarts the first daemon with an empty pinset and log; for a setup that runs before each test.
daemon_fresh() {
	[ ! -e "$M.pid" ] || pinfs_stop "$M"
	detach_all
	rm -rf "${C:?}" "$M.log"
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

# --- pins --------------------------------------------------------------------------------

# cid_of TEXT: prints the CIDv1 of TEXT as one raw block, as `ipfs add --raw-leaves` does.
cid_of() {
	local digits=abcdefghijklmnopqrstuvwxyz234567 cid=b hex i
	[ "$BASH_SUBSHELL" -eq 0 ] || trap - DEBUG # the stack traces of bats would take three quarters of the time
	hex=$(printf %s "$1" | sha256sum)
	hex=01551220${hex%% *}000         # 36 bytes, and zeros up to a multiple of 20 bits
	for ((i = 0; i < 72; i += 5)); do # 5 digits in base 16 are 4 in base 32
		local part=$((16#${hex:i:5}))
		cid+=${digits:part>>15:1}${digits:part>>10&31:1}${digits:part>>5&31:1}${digits:part&31:1}
	done
	echo "${cid:0:59}"
}

# dump_lines N [PREFIX]: prints N pins in the form of a dump, ordered by their names.
dump_lines() {
	perl -MDigest::SHA=sha256 -e '
		my ($n, $prefix) = @ARGV;
		my @digits = ("a" .. "z", 2 .. 7);
		my %pairs = map { sprintf("%010b", $_) => $digits[$_ >> 5] . $digits[$_ & 31] } 0 .. 1023;
		for my $i (1 .. $n) {
			my $bits = unpack("B*", "\x01\x55\x12\x20" . sha256("$prefix$i")) . "00";
			my $cid = join "", @pairs{unpack "(a10)*", $bits};
			print qq({"replication_factor_min":-1,"replication_factor_max":-1,"name":"$prefix$i",),
				qq("mode":"recursive","shard_size":0,"user_allocations":null,),
				qq("expire_at":"0001-01-01T00:00:00Z","metadata":null,"pin_update":null,),
				qq("origins":[],"cid":"b$cid","type":"pin","allocations":[],"max_depth":-1,),
				qq("reference":null,"timestamp":"2026-11-23T11:31:58Z"}\n);
		}' "$1" "${2:-pin}"
}

# cids: prints the CIDs of the dump on standard input.
cids() {
	LC_ALL=C sed 's/.*"cid":"\([^"]*\)".*/\1/'
}

# pin_named NAME [MOUNT]: prints the CID of the present pin with this name. It reads the dump, since a replaced
# version can leave pins/ between the listing and the read.
pin_named() {
	jq -r --arg name "$1" 'select(.name == $name and .metadata.replaced == null).cid' "${2:-$M}/state/export"
}

# batch_lines N [PREFIX]: prints the lines for batch that pin the same CIDs as dump_lines.
batch_lines() {
	dump_lines "$@" | cids | sed 's/^/+/'
}

# pins_fill N: imports a dump of N pins, which is stored in $dump; the export is in $exported.
pins_fill() {
	dump=$BATS_TEST_TMPDIR/dump exported=$BATS_TEST_TMPDIR/export
	dump_lines "$1" >"$dump"
	import_dump "$dump"
	cp "$M/state/export" "$exported"
}

# import_dump FILE [MNT]
import_dump() {
	timeout $((60 * PINFS_SLOW)) cp "$1" "${2:-$M}/state/import"
}

# allow_all [MNT]: allows the next import to remove any number of pins.
allow_all() {
	echo 1000000 >"${1:-$M}/state/allow"
}

# json_value KEY FILE: prints a string, number or boolean of the outermost object, for frequent questions: jq
# takes 30 ms to start.
json_value() {
	local text before=$'\n    "'"$1"'": '
	text=$(<"$2")
	[[ $text == *"$before"* ]] || return 1
	text=${text#*"$before"}
	text=${text%%$'\n'*}
	text=${text%,}
	text=${text#\"}
	echo "${text%\"}"
}

# pins_count [MNT]
pins_count() {
	json_value pins "${1:-$M}/state/info.json"
}

# pins_are N [MNT]: whether the pinset has N pins, by its counter and by the lines of the dump.
pins_are() {
	[ "$(pins_count "${2:-$M}")" = "$1" ] && [ "$(wc -l <"${2:-$M}/state/export")" = "$1" ]
}

# status_is CID STATUS [MNT]: whether the pin has this status on this peer.
status_is() {
	[ -L "${3:-$M}/status/by/$2/$1.json" ]
}

# vim_ex COMMANDS FILE: edits the file with vim, without a terminal.
vim_ex() {
	local vim
	vim=$(command -v vim || command -v vim.tiny) || skip "vim is not installed"
	timeout 30 "$vim" -es -u NONE -c "$1" -c wq "$2" </dev/null
}

# backups [MNT]: prints the names of the backups, oldest first.
backups() {
	ls "${1:-$M}/backups"
}

# pins_same FILE [MNT]: whether the pinset is exactly that of the dump.
pins_same() {
	cmp "$1" "${2:-$M}/state/export"
}

# why_says TEXT [MNT]: whether the latest refusal contains the text.
why_says() {
	head -n 1 "${2:-$M}/why" | grep -F -- "$1" >/dev/null
}

# refused ERROR CMD...: succeeds if CMD fails and prints this error of the C library.
refused() {
	local error=$1
	shift
	run "$@"
	[ "$status" -ne 0 ] || {
		echo "succeeded: $*" >&2
		return 1
	}
	[[ $output == *"$error"* ]] || {
		echo "not '$error' but: $output" >&2
		return 1
	}
}

# use_gnu PROGRAM...: gives the rest of the test GNU's version of these coreutils. A test needs that if it expects the error
# of close(2), which the Rust coreutils ignore, or another habit of GNU. Ubuntu has them with the prefix "gnu".
use_gnu() {
	local name program folder=$BATS_TEST_TMPDIR/.gnu
	mkdir -p "$folder"
	for name; do
		program=/usr/bin/gnu$name
		[ -x "$program" ] || program=$(PATH=/usr/bin:/bin type -P "$name")
		[[ $("$program" --version) == *"GNU coreutils"* ]] || skip "the $name of GNU is not installed"
		ln -sf "$program" "$folder/$name"
	done
	PATH=$folder:$PATH
}

# --- the real peers ----------------------------------------------------------------------

kubo_port=15001

have_kubo() {
	[ -x "$peers_bin/ipfs" ]
}

# have_peers: whether Kubo and the Go peers are installed.
have_peers() {
	have_kubo && [ -x "$peers_bin/ipfs-cluster-service" ]
}

# release_program: prints the path of pinfs of the latest release.
release_program() {
	echo "$peers_bin/pinfs-$(<"$project/tests/peers/latest-release")"
}

# has_sanitizer: whether pinfs was built with one.
has_sanitizer() {
	grep -qaE '__(asan|tsan)_init' "$PINFS"
}

# has_raft: whether pinfs was built with libraft.
has_raft() {
	! "$PINFS" --version | grep -q "without raft"
}

skip_without_raft() {
	has_raft || skip "pinfs was built without raft"
}

# skip_without_kubo, skip_without_go: for setup. In setup_file, where bats cannot skip, call have_kubo or
# have_peers.
skip_without_kubo() {
	have_kubo || skip "Kubo is not installed in tests/peers/bin (tests/peers/build.sh downloads it)"
}

skip_without_go() {
	skip_without_kubo
	have_peers || skip "the real peers are not built (tests/peers/build.sh needs Go)"
}

skip_without_release() {
	[ -x "$(release_program)" ] || skip "the latest release is not built (tests/peers/build.sh needs the git history)"
}

# go_service DIR ARGS...: runs ipfs-cluster-service with this configuration folder.
go_service() {
	local dir=$1
	shift
	timeout 120 "$peers_bin/ipfs-cluster-service" -c "$dir" "$@"
}

# go_daemon DIR: starts a Go peer in the background; its process ID is in $!. journey_end stops it.
go_daemon() {
	rm -f "$BATS_FILE_TMPDIR/go.log"
	"$peers_bin/ipfs-cluster-service" -c "$1" daemon >"$BATS_FILE_TMPDIR/go.log" 2>&1 3>&- &
	echo $! >"$BATS_FILE_TMPDIR/go.pid"
}

# go_dump DIR FILE, go_import DIR FILE: export and import by ipfs-cluster-service. The program sometimes
# crashes ("pebble: closed"), because its repair reads the store that is being closed: so there are three
# attempts.
go_dump() {
	go_tries "$1" state export -f "$2"
}

go_import() {
	go_tries "$1" state import -f "$2"
}

go_tries() {
	local attempt
	for attempt in 1 2 3; do
		go_service "$@" && return 0
		echo "attempt $attempt of $2 $3 failed"
	done
	return 1
}

# go_heads DIR: prints the heads in a folder of the Go program, one CID per line.
go_heads() {
	go_service "$1" state crdt info 2>/dev/null | sed -n 's/^Heads: \[\(.*\)\]$/\1/p' | tr ' ' '\n'
}

# heads [MNT]: prints the heads of a pinfs in the same form.
heads() {
	jq -r '.heads[].cid' "${1:-$M}/state/info.json"
}

# kubo_init_at DIR PORT: creates a repository for an isolated Kubo with its API at that port.
kubo_init_at() {
	kubo_repo "$1" 127.0.0.1 "$2" >>"$BATS_FILE_TMPDIR/kubo.log" 2>&1
}

kubo_init() {
	kubo_init_at "$BATS_FILE_TMPDIR/kubo" "$kubo_port"
}

# kubo_rpc COMMAND [CURL-OPTIONS]: prints the reply of Kubo; fails without output if there is none.
kubo_rpc() {
	local command=$1
	shift
	curl -sf -m $((20 * PINFS_SLOW)) -X POST "http://127.0.0.1:$kubo_port/api/v0/$command" "$@"
}

# kubo_start: starts a real Kubo without a network. Its repository is kept between starts.
kubo_start() {
	kubo_init
	"$peers_bin/ipfs" daemon --offline >>"$BATS_FILE_TMPDIR/kubo.log" 2>&1 3>&- &
	echo $! >"$BATS_FILE_TMPDIR/kubo.pid"
	wait_for 30 kubo_rpc id
}

kubo_stop() {
	[ -e "$BATS_FILE_TMPDIR/kubo.pid" ] || return 0
	stop_pid "$(cat "$BATS_FILE_TMPDIR/kubo.pid")"
	rm -f "$BATS_FILE_TMPDIR/kubo.pid"
}

# kubo_kill9: kills Kubo with SIGKILL.
kubo_kill9() {
	local pid
	pid=$(cat "$BATS_FILE_TMPDIR/kubo.pid")
	kill -KILL "$pid"
	wait_for 5 gone "$pid"
	rm -f "$BATS_FILE_TMPDIR/kubo.pid"
}

# kubo_add TEXT: adds the text to Kubo without a pin, and prints its CID, which is that of cid_of.
kubo_add() {
	printf %s "$1" | kubo_rpc 'add?cid-version=1&raw-leaves=true&pin=false' -F file=@- |
		jq -r .Hash
}

# kubo_has CID: whether the block is in the repository of Kubo.
kubo_has() {
	kubo_rpc "block/stat?arg=$1&offline=true" >/dev/null
}

# kubo_pinned CID [recursive|direct]
kubo_pinned() {
	kubo_rpc "pin/ls?arg=$1&type=${2:-all}" >/dev/null
}
