#!/usr/bin/env bats
# The commands with which health/problems brings back versions that have left the pinset.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge
load lib/healing

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_hosts 1 2
	holders_init '.ipfs_connector.ipfshttp.pin_timeout = "5s"'
	holders_start
}

setup() {
	skip_without_kubo
	wait_for 60 are_connected 1 2
}

# remedy N KIND NAME INDEX: prints the command of a remedy for that problem of a folder on host N.
remedy() {
	jq -er ".[] | select(.kind == \"$2\" and .facts.name == \"$3\").remedies[$4].command" "$(mnt "$1")/health/problems.json"
}

# follow N KIND NAME INDEX: runs that command.
follow() {
	wait_for 60 remedy "$@"
	(cd "$(mnt "$1")" && bash -o pipefail -c "$(remedy "$@")")
}

@test "after a reset, health/problems names each version that has not come back, with a command that merges it" {
	share work plan:one
	pinfs_stop "$(mnt 1)"
	change 2 work thesis:two
	mkdir "$(files 2)/new one"
	change 2 "new one" idea:three
	rm -r "$(mnt 2)/state"
	holder_start 1
	change 1 work letter:four
	becomes work plan:one letter:four
	follow 2 version_not_returned work 1
	follow 2 version_not_returned "new one" 1
	becomes work plan:one thesis:two letter:four
	becomes "new one" idea:three
	wait_for 20 fails grep reset "$(mnt 2)/health/problems"
}

@test "health/problems names a version that stays because content is lost, and shows or releases it" {
	local kept block n
	share trip plan:old
	kept=$(present 1 trip .cid)
	change 1 trip plan:new
	becomes trip plan:new
	block=$(block_at "$(present 1 trip .cid)/plan")
	for n in 1 2; do
		damage "$n" flipped "$block"
	done
	echo 1 >"$(mnt 1)/ipfs/scrub"
	wait_for 60 grep plan "$(mnt 1)/status/damaged"
	let_expire "$(mnt 1)/pins/$kept.json"
	follow 1 version_kept trip 0
	wait_for 20 holds "$(files 1)/kept-${kept: -8}" plan:old
	follow 1 version_kept trip 1
	wait_for 20 fails grep "$kept" "$(mnt 1)/ipfs/kept" "$(mnt 1)/health/problems"
}
