#!/usr/bin/env bats
# Three hosts with a real Kubo each write files, SQLite databases and a git repository in one folder, while the network
# is partitioned and pinfs is killed. They end with one identical folder, which has each acknowledged write that nobody has
# knowingly replaced. lib/writers.py has the writers and the judge.
#
#   PINFS_SEED=N            chooses the changes and the failures (default: 1)
#   PINFS_MERGE_SECONDS=N   for how long the hosts write, in each mode (default: 30)
# shellcheck disable=SC2154 # what the libraries set
# bats file_tags=root,long,btrfs-release
load ../bats/lib/common
load lib/hosts
load lib/raft
load lib/merge
load lib/random

members=(1 2 3)
seed=${PINFS_SEED:-1}
QUIET_S=12 # longer than the last of three members waits before it merges

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts "${members[@]}"
}

setup() {
	skip_without_kubo
	D=$BATS_TEST_TMPDIR
	heal
	peers_remove "${members[@]}"
}

teardown() {
	touch "$BATS_TEST_TMPDIR/stop"
	[ -n "${BATS_TEST_COMPLETED:-}" ] || {
		tail -n 60 "$D/trace" "$D"/errors? || true
		echo "repeat with PINFS_SEED=$seed"
	}
	journey_log
}

say() {
	echo "$(date +%T) $*" >>"$D/trace"
}

writers() {
	python3 "$BATS_TEST_DIRNAME/lib/writers.py" "$@"
}

heal() {
	local n
	for n in "${members[@]}"; do
		host_plug "$n"
	done
}

# a_failure: disconnects or kills hosts for some seconds, and then lets the cluster work for some seconds.
a_failure() {
	local kind n other seconds
	pick partition partition partitions kill kill both
	kind=$picked
	pick "${members[@]}"
	n=$picked other=$((n % 3 + 1))
	roll 8
	seconds=$((rolled + 2))
	say "$kind: host $n, $seconds s"
	case $kind in
	partition) host_unplug "$n" ;;
	partitions) host_unplug "$n" && host_unplug "$other" ;;
	kill) pinfs_kill9 "$(mnt "$n")" && seconds=1 ;;
	both) host_unplug "$other" && pinfs_kill9 "$(mnt "$n")" ;;
	esac
	sleep "$seconds"
	[ -e "$(mnt "$n").pid" ] || ours_start "$n"
	heal
	say healed
	roll 6
	sleep $((rolled + 1))
}

# accept_drafts: git writes one file as a draft, which stays unfinished if pinfs is killed meanwhile.
accept_drafts() {
	local n
	for n in "${members[@]}"; do
		! grep COMMIT_EDITMSG "$(mnt "$n")/status/files" || touch "$(files "$n")/team/repo/.git/COMMIT_EDITMSG"
	done
}

# listing N: prints all that host N shows of the folder, except for the bytes of files.
listing() {
	find "$(files "$1")/team" -type d -printf '%P %m\n' -o -printf '%P %m %s %T@\n' | sort
}

# versions: prints the CIDs of all present and earlier versions on any host.
versions() {
	cat "$BATS_FILE_TMPDIR"/m[123]/state/export | cids | sort -u
}

has_no_new_version() {
	[ -z "$(versions | comm -13 "$D/versions" -)" ]
}

write_in_chaos() {
	local n end summary
	local -a running=()
	# shellcheck disable=SC2034 # for lib/random
	chance=$seed
	wait_for 60 are_connected "${members[@]}"
	writers create "$(files 1)/team"
	sync "$(files 1)/team"
	wait_for 60 is_settled team "${members[@]}"

	stage "two hosts that are apart change a file, the databases and the repository"
	host_unplug 3
	for n in 1 3; do
		writers once "$(files "$n")/team" "$D/notes$n" "$n"
	done
	heal

	stage "all hosts write"
	for n in "${members[@]}"; do
		writers write "$(files "$n")/team" "$D/notes$n" "$n" "$seed" "$D/stop" >"$D/errors$n" 2>&1 3>&- &
		running+=($!)
	done
	end=$((SECONDS + ${PINFS_MERGE_SECONDS:-30}))
	while [ "$SECONDS" -lt "$end" ]; do
		a_failure
	done
	touch "$D/stop"
	for n in "${running[@]}"; do
		wait_for 60 gone "$n"
		wait "$n"
	done
	say "nobody writes"
	accept_drafts

	stage "all hosts get the same folder, and then make no more versions"
	end=$SECONDS
	wait_for 120 is_settled team "${members[@]}" || {
		describe team
		return 1
	}
	summary="one folder after $((SECONDS - end)) s"
	versions >"$D/versions"
	stays "$QUIET_S" has_no_new_version
	cp -a "$(files 1)/team" "$D/result"
	for n in "${members[@]}"; do
		[ "$(ls "$(files "$n")/")" = team ]
		diff -r "$D/result" "$(files "$n")/team"
		diff <(listing 1) <(listing "$n")
	done

	stage "nothing is lost, and each copy of a database or of the repository is whole"
	summary+=", $(writers judge "$D/result" "$D"/notes?)"
	echo "# ... seed $seed: $summary, $(wc -l <"$D/versions") versions" >&3
}

@test "three members that write into one folder during partitions and kills end with one folder that has all changes" {
	local n
	for n in "${members[@]}"; do
		ours_init "$n" "$connect_soon"
	done
	peers_know 2 1
	peers_know 3 1 2
	for n in "${members[@]}"; do
		ours_start "$n"
	done
	write_in_chaos
}

# bats test_tags=extended
@test "in raft mode too, three members that write during partitions and kills end with one folder that has all changes" {
	local n
	for n in "${members[@]}"; do
		raft_init "$n" "$connect_soon"
	done
	raft_cluster "${members[@]}"
	write_in_chaos
}
