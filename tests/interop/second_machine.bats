#!/usr/bin/env bats
# The commands at the beginning of docs/machines.md, as ordinary users type them on machines with the default
# configuration. carol-laptop and dave-home are behind NAT. `start` runs what ./run runs after its build.
# shellcheck disable=SC2154 # The libraries set these variables.
# bats file_tags=root,long
load ../bats/lib/common
load lib/hosts

names=('' alice-pc bob-pc carol-laptop dave-home)
users=('' user other user other)

setup_file() {
	journey_begin
	host_add 1
	host_add 2
	host_behind_nat 3
	host_behind_nat 4
}

setup() {
	local n
	skip_without_kubo
	accounts_there || skip "there are no ordinary users"
	for n in 1 2 3 4; do
		install -d -o "${users[n]}" -g "${users[n]}" "$(home "$n")"
	done
}

teardown() {
	local n
	journey_log
	for n in 1 2 3 4; do
		[ ! -e "$(mnt "$n").pid" ] || stop "$n"
	done
	ports_open 1 2>/dev/null || true
	host_plug "$(router_of 3)"
}

home() {
	echo "$BATS_FILE_TMPDIR/$BATS_TEST_NUMBER-${names[$1]}"
}

# entering N: sets $becoming to the words that run a command as the user of machine N, in the home folder.
entering() {
	becoming "${users[$1]}"
	becoming=(nsenter --target "$(host_pid "$1")" --net -- "${becoming[@]}"
	env -C "$(home "$1")" HOME="$(home "$1")" PATH="$peers_bin:$PATH" CLUSTER_PEERNAME="${names[$1]}")
}

# at N COMMANDS: types the commands on machine N.
at() {
	local -a becoming
	entering "$1"
	"${becoming[@]}" timeout $((60 * PINFS_SLOW)) bash -e -o pipefail -c "$2" 3>&-
}

# start N [ARGUMENTS...]: returns when the mount is there. The terminal of the machine is its log.
start() {
	local -a becoming
	entering "$1"
	: >"$(mnt "$1").log"
	"${becoming[@]}" PINFS_CREATE=1 "$project/packages/pinfs-kubo" run "$PINFS" -f "${@:2}" >>"$(mnt "$1").log" 2>&1 3>&- &
	echo $! >"$(mnt "$1").pid"
	says "$1" "Your files:     ~/pinfs/files/"
}

stop() {
	local pid
	pid=$(pid_of "$(mnt "$1")")
	kill -TERM "$pid"
	wait_for 30 gone "$pid"
	rm "$(mnt "$1").pid"
}

says() {
	wait_for 40 grep -F "$2" "$(mnt "$1").log"
}

# invitation N: prints the arguments of the command in peers/invite of machine N.
invitation() {
	at "$1" 'cat ~/pinfs/peers/invite' | sed -n 's,^\./run ,,p'
}

# store N FOLDER TEXT
store() {
	at "$1" "mkdir -p pinfs/files/$2; echo $3 >pinfs/files/$2/index.html; sync pinfs/files/$2"
}

# shows N FOLDER TEXT
shows() {
	[ "$(at "$1" "cat pinfs/files/$2/index.html")" = "$3" ]
}

# has_copies N COPIES FOLDER: whether status/copies of machine N has this line, such as 2/2.
has_copies() {
	at "$1" "grep -E '^$2 [a-zA-Z0-9]+ $3\$' pinfs/status/copies"
}

three_machines() {
	local n
	stage "the first machine says where the files are, and how to add a machine"
	start 1
	says 1 "In a browser:   http://127.0.0.1:9094/"
	says 1 "Add a machine:  cat ~/pinfs/peers/invite"
	store 1 site of-alice
	store 1 photos holiday

	stage "the second one has run alone, joins with one line, and brings its folders"
	start 2
	store 2 site of-bob
	store 2 notes ideas
	stop 2
	# shellcheck disable=SC2046 # These are two words.
	start 2 $(invitation 1)
	says 2 "Reached alice-pc at $(host_ip 1): pins (port 9096) yes, content (port 4001) yes."
	says 2 'The cluster has a folder "site", so yours is now "site.bob-pc".'
	says 2 "Joined: 2 machines, 4 folders."
	for n in 2 1; do
		wait_for 30 shows "$n" site.bob-pc of-bob
		shows "$n" site of-alice
		shows "$n" notes ideas
	done

	stage "the third one is new, behind NAT, holds no copies, and is invited by the second"
	# shellcheck disable=SC2046 # These are two words.
	start 3 $(invitation 2) --on-demand
	says 3 "Reached bob-pc at $(host_ip 2): pins (port 9096) yes, content (port 4001) yes."
	says 3 "machines, 4 folders."
	shows 3 photos holiday
	store 3 letters dear-bob
	wait_for 40 has_copies 1 2/2 letters
	shows 1 letters dear-bob

	stage "the content is private"
	for n in 2 3; do
		cmp "$(home 1)/.ipfs/swarm.key" "$(home "$n")/.ipfs/swarm.key"
	done

	stage "peers/list names all three, and a plain start is still a member"
	stop 2
	start 2
	for n in 1 2 3; do
		wait_for 40 at "$n" "[ \$(grep -cE '^(alice-pc|bob-pc|carol-laptop) ' pinfs/peers/list) = 3 ]"
	done
	store 2 notes more-ideas
	wait_for 30 shows 3 notes more-ideas

	stage "status/copies sets the number of copies"
	at 1 'echo 1 notes >~/pinfs/status/copies'
	wait_for 40 has_copies 3 1/1 notes

	stage "a machine is removed by its name, and its folders stay"
	at 1 'echo bob-pc >~/pinfs/peers/remove'
	for n in site.bob-pc notes; do
		wait_for 40 at 1 "ipfs pin ls --type recursive \$(awk '\$3 == \"$n\" { print \$2 }' pinfs/status/copies)"
	done
	stop 2
	shows 3 site.bob-pc of-bob
}

@test "three machines share their folders after one line each" {
	three_machines
}

# bats test_tags=extended
@test "so they do in raft mode" {
	skip_without_raft
	at 1 "${PINFS@Q} --init --consensus raft"
	three_machines
	at 3 "jq -e .consensus.raft .ipfs-cluster/service.json"
}

# is_green N: waits until the web page of machine N says that all is well, and checks that it has no problem.
is_green() {
	printf '%s\n' "open overview" "wait Your files are safe, and every machine is up to date." |
		PINFS_SLOW=$((3 * PINFS_SLOW)) on "$1" timeout $((120 * PINFS_SLOW)) \
			python3 "$BATS_TEST_DIRNAME/../bats/lib/browse.py" http://127.0.0.1:9094 "$BATS_TEST_TMPDIR/chromium$1"
	at "$1" '! grep . pinfs/health/problems'
}

@test "a server with one open port connects two laptops, of which one keeps only its documents" {
	local n
	command -v chromium >/dev/null || skip "chromium is not installed"
	port_close 1 4001
	start 1
	store 1 photos holiday
	store 1 documents letter
	# shellcheck disable=SC2046 # These are two words.
	start 3 $(invitation 1) --on-demand
	says 3 "pins (port 9096) yes, content (port 9096) yes."
	# shellcheck disable=SC2046 # These are two words.
	start 4 $(invitation 1)
	at 3 'echo yes documents >pinfs/status/keep'
	wait_for 60 at 3 'grep "^dave-home  *up,via:alice-pc " pinfs/peers/list'
	wait_for 60 has_copies 4 3/3 documents
	wait_for 60 has_copies 3 2/2 photos
	for n in 1 3 4; do
		is_green "$n"
	done

	stage "the small laptop works on its documents without a network, also after a restart"
	wait_for 30 at 3 '! grep . pinfs/status/files'
	host_unplug "$(router_of 3)"
	stop 3
	start 3
	shows 3 documents letter
	store 3 documents second-letter
	at 3 'grep -r second-letter .ipfs/blocks && ! grep -r holiday .ipfs/blocks'

	stage "its changes arrive when it is back, and it reads the other folder over the network"
	host_plug "$(router_of 3)"
	wait_for 120 shows 4 documents second-letter
	wait_for 60 shows 3 photos holiday
}

# router_gets IP: the router of dave-home has only this address, and its name leads there.
router_gets() {
	on "$(router_of 4)" ip -4 addr flush dev eth0
	on "$(router_of 4)" ip addr add "$1/24" dev eth0
	on "$(router_of 3)" ip neigh flush all # Otherwise, connections to the old address would survive.
	printf '%s\n' "127.0.0.1 localhost" "$1 home.example.org" >"$BATS_FILE_TMPDIR/hosts"
}

@test "a machine with a dynamic DNS name is found again when its router gets another address" {
	local setting
	setting=$(grep -m 1 '^"announce_multiaddress".*/dns4/' "$project/docs/network.md")
	router_gets 10.77.0.201
	mount --bind "$BATS_FILE_TMPDIR/hosts" /etc/hosts
	nat_forward 4 9096
	nat_forward 4 4001
	at 4 "${PINFS@Q} --init
		jq '.cluster += {${setting%,}}' .ipfs-cluster/service.json >changed; cp changed .ipfs-cluster/service.json"
	start 4
	store 4 site first
	# shellcheck disable=SC2046 # These are two words.
	start 3 $(invitation 4)
	says 3 "pins (port 9096) yes, content (port 4001) yes."
	wait_for 30 shows 3 site first

	stage "the running peers and their Kubo nodes connect again"
	router_gets 10.77.0.202
	store 4 site second
	wait_for 120 shows 3 site second
	on 3 ss -Htn state established dst 10.77.0.202:9096 | grep .
	on 3 ss -Htn state established dst 10.77.0.202:4001 | grep .

	stage "the name is saved for the next start"
	stop 3
	router_gets 10.77.0.203
	store 4 site third
	start 3
	wait_for 120 shows 3 site third
}

# invites_unlike N ARGUMENTS
invites_unlike() {
	[ "$(invitation "$1")" != "$2" ]
}

@test "an invitation from before ./run --public does not disclose the files of a machine" {
	local old
	start 1
	start 2
	stop 2
	old=$(invitation 1)
	at 1 "PATH=${PINFS%/*}:\$PATH ${project@Q}/packages/pinfs-kubo public"
	wait_for 40 at 1 'grep quic pinfs/ipfs/id.json'
	run -1 at 2 "${PINFS@Q} --init $old"
	[[ $output == *"is not private"*"first run here: pinfs-kubo public"*"Nothing was changed"* ]]

	stage "a new invitation needs the choice of the user too"
	wait_for 40 invites_unlike 1 "$old"
	run -1 at 2 "${PINFS@Q} --init $(invitation 1)"
	at 2 "PATH=${PINFS%/*}:\$PATH ${project@Q}/packages/pinfs-kubo public"
	run -0 at 2 "${PINFS@Q} --init $(invitation 1)"
	[[ $output == *"The cluster is not private"* ]]
}
