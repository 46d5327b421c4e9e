#!/usr/bin/env bats
# A peer joins a pinfs with a long history, and later catches up with it.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts

progress='catching up with the other peers: up to about [0-9]* blocks of the history are left'

setup_file() {
	journey_begin
	host_add 1
	host_add 2
}

# make_history N PREFIX: makes 250 pins on host N, each in a block of its own. The first 200 have 4 MB together.
make_history() {
	dump_lines 250 "$2" | cids | perl -ne '
		BEGIN { $pins = shift }
		chomp;
		open my $pin, ">", "$pins/$_.json" or die $!;
		printf $pin q({"metadata":{"filler":"%s"}}), "x" x ($. <= 200 ? 20000 : 1);
		close $pin or die $!' "$(mnt "$1")/pins"
}

# slow_link N: limits what host N sends, so that such a history takes more than a minute.
slow_link() {
	on "$1" tc qdisc replace dev eth0 root tbf rate 400kbit burst 32kb latency 400ms || skip "tc cannot limit a link"
}

# catches_up PINS: ends the limit on the link, and checks that most blocks have come in runs.
catches_up() {
	on 1 tc qdisc del dev eth0 root
	wait_for 30 pins_are "$1" "$(mnt 2)"
	wait_for 10 grep -x 1 "$(mnt 2)/health/ready"
	fails grep "catching up" "$(mnt 2)/health/problems"
	cmp "$(mnt 1)/state/export" "$(mnt 2)/state/export"
	rest 2 health/bandwidth | jq -e '.["/pinfs/history/1.0.0"].total_in > 3e6'
}

@test "a peer fetches a long history in runs, and shows its progress" {
	stage "a new peer shows the progress in the terminal, in health/problems and to the web page"
	ours_init 1
	ours_start 1
	make_history 1 first
	slow_link 1
	ours_init 2
	ours_start 2 --bootstrap "$(peer_address 1)"
	wait_for 20 grep "^this peer is new, and is $progress" "$(mnt 2)/health/problems"
	[ "$(grep -c "catching up" "$(mnt 2)/health/problems")" = 1 ]
	rest 2 web/state | jq -r '.problems[]' | grep "$progress"
	wait_for 5 grep "$progress" "$(mnt 2).log"
	catches_up 250
	wait_for 5 grep "caught up with the other peers" "$(mnt 2).log"

	stage "a peer that was offline does the same"
	pinfs_stop "$(mnt 2)"
	make_history 1 second
	# Gossip offers its messages for some seconds, and announced blocks do not come in runs. A restart drops them.
	pinfs_stop "$(mnt 1)"
	ours_start 1
	slow_link 1
	ours_start 2
	wait_for 20 grep "^$progress" "$(mnt 2)/health/problems"
	catches_up 500
}

merged_at_least() {
	jq -e ".merged >= $1" "$(mnt 4)/state/info.json"
}

# bats test_tags=extended
@test "a new peer does not end its join while blocks of removed pins arrive" {
	host_add 3
	host_add 4
	ours_init 3
	ours_start 3
	touch "$(mnt 3)/pins/$(cid_of oldest).json"
	make_history 3 removed
	echo 250 >"$(mnt 3)/state/allow"
	batch_lines 250 removed | tr + - >"$(mnt 3)/batch"
	slow_link 3
	ours_init 4
	timers join_stalled=15s
	ours_start 4 --bootstrap "$(peer_address 3)"
	wait_for 60 merged_at_least 110 # 1.2 MB, which take 24 s
	fails grep "this peer has joined the cluster" "$(mnt 4).log"
	on 3 tc qdisc del dev eth0 root
	wait_for 30 grep "this peer has joined the cluster" "$(mnt 4).log"
	ours_has 4 "$(cid_of oldest)"
}
