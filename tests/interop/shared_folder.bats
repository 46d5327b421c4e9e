#!/usr/bin/env bats
# The shortest journey through storing and merging, for ./test: two hosts with a real Kubo each share a folder.
# bats file_tags=root,brief
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

@test "a stored folder reaches the other member, and the changes that both make while apart are merged" {
	skip_without_kubo
	two_hosts
	wait_for 60 are_connected 1 2

	stage "host 1 stores a folder, and both Kubos pin it"
	share team plan:old notes/{first,second}:old
	kubo_pins 1 "$(present 1 team .cid)"
	kubo_pins 2 "$(present 1 team .cid)"

	stage "both hosts change it while they are apart"
	host_unplug 2
	change 1 team plan:new
	rm "$(files 2)/team/notes/first"
	change 2 team notes/third:new
	host_plug 2
	becomes team plan:new notes/{second:old,third:new}
}
