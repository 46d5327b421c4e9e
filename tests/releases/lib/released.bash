# shellcheck shell=bash disable=SC2154,SC2034 # what ../bats/lib/common, hosts and the journey set and read
# Types the examples that a released version printed, for the journeys in tests/releases. Load it after hosts and
# raft. The journey sets $release, which names a folder in tests/stores.
#
# Each test has new home folders, and its peers and Kubo nodes use the default ports. A test with one machine
# runs as an ordinary user. A test with several machines has the tag "root", and begins with `machines`.

# The number of the machine of each prompt. The prompt "$" belongs to $me.
declare -gA host_of=([alice]=1 [bob]=2 [carol]=3 [alpha]=1 [beta]=2 [gamma]=3 [root]=1)

setup() {
	me=alice several=
	declare -gA placeholder=()
	T=$BATS_FILE_TMPDIR/test$BATS_TEST_NUMBER
	rm -f "$BATS_FILE_TMPDIR"/*.log
	mkdir -p "$T"/home{1,2,3}/bin
	H=$(home 1) M=$(mnt 1) C=$(cfg 1)
	local n
	for n in 1 2 3; do
		ln -s "$PINFS" "$(home "$n")/bin/pinfs"
	done
	# These variables shorten the intervals, also in configurations that the examples create.
	export CLUSTER_MDNSINTERVAL=0s CLUSTER_MONITORPINGINTERVAL=2s CLUSTER_STATESYNCINTERVAL=5s \
		CLUSTER_PUBSUB_HEARTBEATINTERVAL=1s CLUSTER_CRDT_REBROADCASTINTERVAL=5s CLUSTER_PUBSUBMON_CHECKINTERVAL=1s \
		CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY=1s
}

# Each pinfs ends when its mount point is unmounted, and then reports what a sanitizer has found.
teardown() {
	local pid status=0
	journey_log
	detach_all
	wait_for 12 stopped || status=1
	for pid in $(started); do
		kill -KILL "$pid" 2>/dev/null || true
		wait_for 10 gone "$pid"
	done
	return "$status"
}

# started [N]: prints the IDs of the processes that this test has started on all machines, or on machine N. It can
# omit pinfs, whose environment only root can read.
started() {
	grep -lszxF -f <(for n in ${1:-1 2 3}; do echo "HOME=$(home "$n")"; done) /proc/[0-9]*/environ | cut -d / -f 3
}

# home N, mnt N, cfg N: print the home folder of machine N, and the default folders of pinfs in it.
home() {
	echo "${T:-$BATS_FILE_TMPDIR}/home$1"
}

mnt() {
	echo "$(home "${1:-1}")/pinfs"
}

cfg() {
	echo "$(home "${1:-1}")/.ipfs-cluster"
}

# machines N...: gives each of these machines a network namespace of its own.
machines() {
	local n
	several=1
	for n; do
		[ -e "$hosts_folder/host$n.ns" ] || host_add "$n"
	done
}

# at N CMD...: runs CMD on machine N, with the environment of its user.
at() {
	local -a enter=()
	[ -z "$several" ] || enter=(nsenter --target "$(host_pid "$1")" --net --)
	"${enter[@]}" env -u IPFS_PATH HOME="$(home "$1")" PATH="$(home "$1")/bin:$peers_bin:$PATH" IPFS_TELEMETRY=off \
		"${@:2}" 3>&-
}

# --- typing ------------------------------------------------------------------------------

# typed [LINE...]: runs the transcript in the arguments, or on standard input. A line with a prompt ("$ ", "bob$ ") is
# a command, which must succeed unless a line such as "[1]" follows with its exit status. Other lines are the output
# of the command before them, in which "..." stands for any text. Without such lines, the output is not compared.
# The comment of a command can say that it "prints nothing", or that its output comes "after a few seconds".
# The output of the last command is in $output. Each key of $placeholder is replaced by its value, the longest first.
typed() {
	local text key line who command='' expected wanted prompt='^([a-z]*)[#$] (.*)'
	if [ $# -gt 0 ]; then
		text=$(printf '%s\n' "$@")
	else
		text=$(cat)
	fi
	while read -r _ key; do
		text=${text//"$key"/"${placeholder[$key]}"}
	done < <(for key in "${!placeholder[@]}"; do echo "${#key} $key"; done | sort -rn)
	while IFS= read -r line; do
		if [[ $line =~ $prompt ]]; then
			set -- "${BASH_REMATCH[@]}"
			[ -z "$command" ] || type_patiently "$who" "$command" "$wanted" "${expected%$'\n'}" || return
			who=${2:-$me} command=$3 expected='' wanted=0
		elif [[ $line =~ ^\[([0-9]+)\]$ ]]; then
			wanted=${BASH_REMATCH[1]}
		else
			expected+=$line$'\n'
		fi
	done <<<"$text"
	type_patiently "$who" "$command" "$wanted" "${expected%$'\n'}"
}

# type_patiently WHO COMMAND STATUS OUTPUT: like type_one, but repeats a command whose comment allows it. It also
# repeats the "state" commands of the Go program, which sometimes crash: see go_dump.
type_patiently() {
	if [[ $2 == *\#*"after a few seconds"* || $2 == *"ipfs-cluster-service state "* ]]; then
		wait_for 60 type_one "$@"
	else
		type_one "$@"
	fi
}

# type_one WHO COMMAND STATUS OUTPUT: runs the command in a shell that has the variables and the working directory
# which the last command of that user left. Each part of a list or a pipeline must succeed. A variable in upper
# case is kept only if the journey names it in $kept_variables, such as "CID|ROOT".
type_one() {
	local n=${host_of[$1]} status=0 pattern out
	local session=$T/session$n
	out=$(mktemp "$T/output.XXXXXX")
	echo "$1\$ $2"
	[ -e "$session" ] || echo "PWD=$(home "$n")" >"$session"
	at "$n" timeout $((60 * PINFS_SLOW)) bash -a -e -o pipefail -c ". $session; cd \"\$PWD\"
		trap 'declare -p PWD \$(compgen -e | grep -xE \"[a-z].*${kept_variables:+|$kept_variables}\") >$session' EXIT
		$2" </dev/null >"$out" 2>&1 || status=$?
	output=$(<"$out")
	output=${output/#bash: line [0-9]:/bash:}
	echo "${output:0:2000}"
	[ "$status" -eq "$3" ] || {
		echo "the exit status is $status, not $3"
		return $((status == 124 ? 124 : 1))
	}
	[ -n "$4" ] || [[ $2 == *\#*"prints nothing"* ]] || return 0
	pattern=$(sed 's/[][\\*?(]/\\&/g; s/\.\.\./*/g' <<<"$4")
	# shellcheck disable=SC2053 # it is a pattern
	[[ $output == $pattern ]] || {
		printf 'the page has another output:\n%s\n' "$4"
		return 1
	}
}

# --- the state that the examples assume --------------------------------------------------

# peer_init N [crdt|raft] [FILTER]: creates a peer with the service.json that the release wrote. All peers of a
# release have the same secret.
peer_init() {
	local mode=${2:-crdt}
	[ "$mode" = crdt ] || skip_without_raft
	seeded at "$1" pinfs --init --consensus "$mode" >>"$BATS_FILE_TMPDIR/init.log" 2>&1
	zstd -dcq "$project/tests/stores/schema3-$release/$mode.tar.zst" | tar -xO "$mode/service.json" |
		jq ".cluster.peername = \"host$1\" | ${3:-.}" >"$(cfg "$1")/service.json"
	name_peer "$1"
}

# name_peer N: replaces the ID that the pages print for alice, bob or carol by that of this peer.
name_peer() {
	local -a names=('' Alice Bob Carol)
	placeholder[12D3KooW${names[$1]}]=$(peer_id "$1")
}

# peer_start N [options]: starts the peer on ~/pinfs, with a log.
peer_start() {
	at "$1" pinfs -f "${@:2}" "$(mnt "$1")" >>"$BATS_FILE_TMPDIR/peer$1.log" 2>&1 3>&- &
	wait_for 20 mounted "$(mnt "$1")"
	wait_for 20 test -e "$(mnt "$1")/README"
}

# peer_stop N [SIGNAL]: stops the peer that is mounted on ~/pinfs.
peer_stop() {
	local pid
	pid=$(json_value pid "$(mnt "$1")/state/info.json")
	kill "-${2:-TERM}" "$pid"
	wait_for 12 gone "$pid"
}

# stopped: whether no pinfs runs in the namespace of this journey.
stopped() {
	local pid
	for pid in $(pgrep -x pinfs); do
		gone "$pid" || return 1
	done
}

# one_peer: starts alice's peer, and opens her shell in the mount.
one_peer() {
	peer_init 1
	peer_start 1
	typed '$ cd ~/pinfs'
}

# cluster crdt|raft FILTER N...: starts a cluster of these machines, the first of which is 1.
cluster() {
	local mode=$1 filter=$2 n
	shift 2
	machines "$@"
	for n; do
		peer_init "$n" "$mode" "$filter"
		if [ "$n" = 1 ]; then
			peer_start 1
		else
			peer_start "$n" --bootstrap "$(peer_address 1)"
		fi
		[ "$mode" = crdt ] || wait_for 30 has_vote "$n"
	done
	for n; do
		wait_for 30 sees "$n" $#
		wait_for 30 is_ready "$n"
	done
}

# sees N COUNT: whether machine N lists that many peers as alive.
sees() {
	[ "$(cat "$(mnt "$1")"/peers/*.json | grep -c '^    "alive": true')" = "$2" ]
}

# pin_on N CID HOLDER: pins the CID on machine N, with one copy on machine HOLDER. It fails until N has its metrics.
pin_on() {
	echo '{"replication_factor_min":1,"replication_factor_max":1,"user_allocations":["'"$(peer_id "$3")"'"]}' \
		>"$(mnt "$1")/pins/$2.json"
}

# kubo_at N...: starts a Kubo with a new repository in ~/.ipfs on each of these machines. It can reach only the others.
kubo_at() {
	local n
	skip_without_kubo
	for n; do
		(
			kubo_init_at "$(home "$n")/.ipfs" 5001
			[ -z "$several" ] || kubo_config ".Addresses.Swarm = [\"/ip4/$(host_ip "$n")/tcp/4001\"]
				| .Addresses.NoAnnounce = [] | .Swarm.AddrFilters = []"
		)
		at "$n" ipfs daemon >>"$BATS_FILE_TMPDIR/kubo$n.log" 2>&1 3>&- &
	done
	for n; do
		wait_for 30 kubo_on "$n" id
	done
}

# kubo_on N COMMAND [curl options]: as in hosts, but also with one machine.
kubo_on() {
	at "$1" curl -sf -m 20 -X POST "http://127.0.0.1:5001/api/v0/$2" "${@:3}"
}

# go_peer N [options of init]: creates and starts an ipfs-cluster-service on machine N.
go_peer() {
	local -a names=('' alpha beta gamma)
	skip_without_go
	seeded at "$1" env CLUSTER_SECRET="$cluster_secret" CLUSTER_PEERNAME="${names[$1]}" \
		ipfs-cluster-service init "${@:2}" >>"$BATS_FILE_TMPDIR/init.log" 2>&1
	go_run "$1"
}

# go_run N, go_end N: start and stop it. It crashes if it gets a request before it is ready.
go_run() {
	local times
	times=$(go_joined "$1")
	at "$1" ipfs-cluster-service daemon >>"$BATS_FILE_TMPDIR/go$1.log" 2>&1 3>&- &
	wait_for 60 go_joined_again "$1" "$times"
	wait_for 20 rest "$1" id
}

go_end() {
	local pid
	for pid in $(started "$1"); do
		! runs "$pid" ipfs-cluster-se >/dev/null || stop_pid "$pid"
	done
}

# rest N PATH [curl options]: as in hosts, but also with one machine.
rest() {
	at "$1" curl -sf -m 20 "http://127.0.0.1:9094/$2" "${@:3}"
}

# pins_are_those CID...: whether alice's pinset has exactly these CIDs.
pins_are_those() {
	diff <(cids <"$M/state/export" | sort) <(printf '%s\n' "$@" | sed '/^$/d' | sort)
}

# broken_block: stores a block in alice's Kubo that Kubo cannot decode, and so cannot pin. Prints its CID.
broken_block() {
	echo "not dag-pb" | kubo_on 1 'block/put?cid-codec=dag-pb' -F file=@- | jq -r .Key
}
