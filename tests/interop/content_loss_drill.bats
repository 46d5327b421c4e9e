#!/usr/bin/env bats
# shellcheck disable=SC2034,SC2154 # the variables of lib/random
# No content is lost: three hosts with a real Kubo each, which collects garbage all the time, and pins
# with two copies. Hosts lose power and network, and return; pins are reallocated, drained and written
# again. At the end, all content that ever had two pinned copies has two again.
#
#   PINFS_SEED=N           the first seed; each round has the next one (default: 1)
#   PINFS_DRILL_ROUNDS=N   rounds, one after the other on the same cluster (default: 1)
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/random

STEPS=10 # per round

hosts=(1 2 3)
declare -gA content # CIDs that two hosts have pinned
declare -gA down apart

setup_file() {
	journey_begin
	have_kubo || return 0
	local n
	for n in "${hosts[@]}"; do
		host_add "$n"
		kubo_in_reach "$n"
		ours_init "$n" '.cluster.disable_repinning = false | .fuse.max_unpins = -1
			| .cluster.replication_factor_min = 2 | .cluster.replication_factor_max = 2
			| .ipfs_connector.ipfshttp.connect_swarms_delay = "1s"'
	done
	peers_know 1 2 3
	peers_know 2 1 3
	peers_know 3 1 2
	for n in "${hosts[@]}"; do
		host_kubo "$n"
		ours_start "$n"
		collect_garbage "$n" &
	done
	for n in "${hosts[@]}"; do
		wait_for 40 knows_all "$n"
	done
}

setup() {
	skip_without_kubo
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || {
		cat "$BATS_FILE_TMPDIR/trace"
		echo "repeat with PINFS_SEED=${seed:-} PINFS_DRILL_ROUNDS=1"
	}
	journey_log
}

# collect_garbage N: collects garbage repeatedly until the host has ended.
collect_garbage() {
	exec 3>&- >/dev/null 2>&1
	while kill -0 "$(host_pid "$1")"; do
		kubo_on "$1" repo/gc
		read -rt 0.5 <> <(:) || true
	done
}

knows_all() {
	[ "$(jq length "$(mnt "$1")/health/metrics/freespace.json")" = 3 ]
}

say() {
	echo "$(date +%T) $*" >>"$BATS_FILE_TMPDIR/trace"
}

# waited SECONDS CONDITION...: like wait_for, but writes a line to the trace if it took 5 s or more.
waited() {
	local from=$SECONDS result=0
	wait_for "$@" || result=$?
	[ $((SECONDS - from)) -lt 5 ] || say "waited $((SECONDS - from)) s for ${*:2:1}"
	return "$result"
}

# --- copies ------------------------------------------------------------------------------

# listed N COMMAND: prints the CIDs in the reply of the Kubo on host N.
listed() {
	kubo_on "$1" "$2" | jq -r '.Ref // (.Keys // {} | keys[])'
}

# copies COMMAND CID...: prints the number of hosts that list the CID, for the CID with the fewest.
copies() {
	local n cid command=$1
	shift
	for n in "${hosts[@]}"; do
		listed "$n" "$command"
	done | sort | uniq -c >"$BATS_TEST_TMPDIR/copies"
	for cid; do
		awk -v cid="$cid" '$2 == cid { n = $1 } END { print n + 0 }' "$BATS_TEST_TMPDIR/copies"
	done | sort -n | head -n 1
}

two_copies() {
	[ "$(copies 'pin/ls?type=recursive' "$@")" -ge 2 ]
}

# settled: whether every pin is pinned by its allocated peers, and no other host has a copy.
settled() {
	local n
	for n in "${hosts[@]}"; do
		[ "$(jq '.kept + .unpins + .status.pin_queued + .status.pinning + .status.pin_error
			+ .status.unexpectedly_unpinned' "$(mnt "$n")/status/summary")" = 0 ] || return 1
	done
	same_pins
}

same_pins() {
	cmp <(sort "$(mnt 1)/state/export") <(sort "$(mnt 2)/state/export") &&
		cmp <(sort "$(mnt 1)/state/export") <(sort "$(mnt 3)/state/export")
}

# --- events ------------------------------------------------------------------------------

# live_hosts: sets $live to the hosts that are running and connected.
live_hosts() {
	local n
	live=()
	for n in "${hosts[@]}"; do
		[ -n "${down[$n]:-}${apart[$n]:-}" ] || live+=("$n")
	done
}

power_cut() {
	[ -z "${down[$1]:-}" ] || return 0
	say "host $1 loses its power"
	down[$1]=1
	kill -KILL "$(cat "$(mnt "$1").pid")" "$(cat "$BATS_FILE_TMPDIR/kubo$1.pid")"
	wait_for 5 gone "$(cat "$(mnt "$1").pid")"
	wait_for 5 gone "$(cat "$BATS_FILE_TMPDIR/kubo$1.pid")" # it locks its repository until then
}

power_on() {
	[ -n "${down[$1]:-}" ] || return 0
	say "host $1 starts"
	host_kubo "$1"
	ours_start "$1"
	unset "down[$1]"
}

cable_out() {
	say "host $1 is cut off"
	apart[$1]=1
	host_unplug "$1"
}

cable_in() {
	[ -n "${apart[$1]:-}" ] || return 0
	say "host $1 is connected again"
	host_plug "$1"
	unset "apart[$1]"
}

# kubos_meet: whether the Kubos of all live hosts are connected, so that each finds the content of the
# others.
kubos_meet() {
	local n
	live_hosts
	for n in "${live[@]}"; do
		[ "$(kubo_on "$n" swarm/peers | jq '.Peers | length')" -ge $((${#live[@]} - 1)) ] || return 1
	done
}

# add_pinned N TEXT: like kubo_add, but pins the content, so that garbage collection keeps it.
add_pinned() {
	printf %s "$2" | kubo_on "$1" 'add?cid-version=1&raw-leaves=true&pin=true' -F file=@- | jq -r .Hash
}

# add_content: pins new blocks on two hosts. They are checked from the time when both hosts have pinned
# them.
add_content() {
	local cid i from new=()
	live_hosts
	[ ${#live[@]} -ge 2 ] || return 0
	waited 40 kubos_meet 2>/dev/null || return 0
	pick "${live[@]}"
	from=$picked
	for i in 1 2 3; do
		made=$((made + 1))
		cid=$(add_pinned "$from" "content $seed $made")
		echo "{\"name\":\"drill\",\"user_allocations\":[\"$(peer_id "$from")\"]}" \
			>"$(mnt "$from")/pins/$cid.json" 2>/dev/null && new+=("$cid")
	done
	[ ${#new[@]} -gt 0 ] && waited 20 two_copies "${new[@]}" 2>/dev/null || return 0
	for cid in "${new[@]}"; do
		content[$cid]=1
	done
	say "host $from pinned ${new[*]}"
}

# move_content: reallocates a pin to two other hosts by writing a restored document.
move_content() {
	local cid ids
	live_hosts
	[ ${#live[@]} -ge 2 ] && [ ${#content[@]} -gt 0 ] || return 0
	pick "${!content[@]}"
	cid=$picked
	pick "${live[@]}"
	roll 3
	ids=$(for n in "${hosts[@]}"; do
		[ "$n" = $((rolled + 1)) ] || jq -c .id "$(cfg "$n")/identity.json"
	done | paste -sd ,)
	say "host $picked gives $cid to all but host $((rolled + 1))"
	jq ".allocations = [$ids] | .timestamp = \"$(date -u -d "+$made seconds" +%FT%TZ)\"" \
		"$(mnt "$picked")/pins/$cid.json" >"$BATS_TEST_TMPDIR/moved" 2>/dev/null || return 0
	cat "$BATS_TEST_TMPDIR/moved" >"$(mnt "$picked")/pins/$cid.json" 2>/dev/null || true
}

drain() {
	live_hosts
	[ ${#live[@]} = 3 ] || return 0
	pick 1 2 3
	say "host $picked is drained"
	peer_id "$picked" >"$(mnt $((picked % 3 + 1)))/peers/remove" 2>/dev/null || true
}

forget_content() {
	live_hosts
	[ ${#live[@]} -ge 1 ] && [ ${#content[@]} -gt 3 ] || return 0
	pick "${!content[@]}"
	say "$picked is unpinned"
	unset "content[$picked]"
	rm "$(mnt "${live[0]}")/pins/$picked.json" 2>/dev/null || true
}

step() {
	local n
	pick 1 2 3
	n=$picked
	pick power_cut power_cut power_on power_on cable_out cable_in add_content add_content move_content \
		move_content drain forget_content pause pause
	case $picked in
	add_content | move_content | drain | forget_content) "$picked" ;;
	pause) sleep $((n * 3)) ;; # pings expire, and pins are reallocated
	*) "$picked" "$n" ;;
	esac
}

# forget_the_rest: removes pins that never had two copies, because their content may have been collected
# before it was pinned.
forget_the_rest() {
	local file cid
	for file in "$(mnt 1)"/pins/*.json; do
		cid=${file##*/}
		cid=${cid%.json}
		[ -n "${content[$cid]:-}" ] || [ ! -e "$file" ] || rm "$file"
	done
}

a_round() {
	local i n from=$SECONDS
	seed=$1 chance=$1 made=0
	say "--- seed $seed"
	until [ ${#content[@]} -gt 0 ]; do
		add_content
	done
	for ((i = 0; i < STEPS; i++)); do
		step
	done
	for n in "${hosts[@]}"; do
		cable_in "$n"
		power_on "$n"
	done
	[ "$(copies refs/local "${!content[@]}")" -ge 1 ] || {
		say "a block is lost: $(grep -cvxFf <(awk '{ print $2 }' "$BATS_TEST_TMPDIR/copies") \
			<(printf '%s\n' "${!content[@]}"))"
		return 1
	}
	waited 30 same_pins
	for n in "${hosts[@]}"; do # drained hosts get pins again
		echo "/p2p/$(peer_id "$n")" >"$(mnt $((n % 3 + 1)))/peers/add"
	done
	forget_the_rest
	waited 120 settled
	waited 30 two_copies "${!content[@]}"
	echo "# ... seed $seed: ${#content[@]} pins, $((SECONDS - from)) s" >&3
	sed 's/^/-/' <(printf '%s\n' "${!content[@]}") >"$(mnt 1)/batch"
	content=()
}

@test "no block is lost while hosts fail and return" {
	local first=${PINFS_SEED:-1} s
	for ((s = first; s < first + ${PINFS_DRILL_ROUNDS:-1}; s++)); do
		a_round "$s"
	done
}
