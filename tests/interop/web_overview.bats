#!/usr/bin/env bats
# The overview of the web page says whether the files are safe, and whether each machine is up to date. Two hosts have a
# real Kubo each. Screenshots are in the folder $PINFS_SHOTS, if that is set.
# shellcheck disable=SC2154 # The libraries set these variables.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	! have_kubo || kubo_hosts 1 2
}

setup() {
	skip_without_kubo
	command -v chromium >/dev/null || skip "chromium is not installed"
	peers_remove 1 2
	ours_init 1 "$connect_soon"
	ours_start 1
}

# overview: opens the overview on host 1, and runs the commands on standard input (see browse.py).
overview() {
	{ echo "open overview" && cat; } | PINFS_SLOW=$((3 * PINFS_SLOW)) on 1 timeout $((120 * PINFS_SLOW)) \
		python3 "$BATS_TEST_DIRNAME/../bats/lib/browse.py" http://127.0.0.1:9094 "$BATS_TEST_TMPDIR/chromium"
}

join_second() {
	ours_init 2 "$connect_soon"
	peers_know 2 1
	ours_start 2
	wait_for 60 are_connected 1 2
}

# second FILTER: whether the filter is true for what host 2 lacks, as host 1 counts it.
second() {
	rest 1 web/machines | jq -e --arg id "$(peer_id 2)" ".machines[\$id] | $1"
}

@test "one machine says that it has the only copy, and counts pins only if there are others than folders" {
	overview <<-EOF
		wait Nothing is stored yet.
		run cd $(files 1); mkdir notes; exec 7>notes/draft; echo text >&7; tail -f /dev/null >/dev/null 2>&1 3>&- & echo \$! >$BATS_TEST_TMPDIR/writer
		wait Some changes on host1 are not stored yet.
		run kill \$(cat $BATS_TEST_TMPDIR/writer)
		wait Your files are stored, but only on host1.
		wait cell not yet
		wait cell host1
		gone link Pins: 
		gone pin added
		shots overview-alone
		run echo fast >$(mnt 1)/ipfs/scrub; touch $(mnt 1)/pins/bafkqablimvwgy3y.json
		wait link Pins: 2
		gone cell not yet
		save $BATS_TEST_TMPDIR/saved
		open backup
		click link Download all files
		shots backup
		poll tar -xOf $BATS_TEST_TMPDIR/saved/files.tar files/notes/draft | grep -x text
	EOF
}

@test "a machine that is switched off is no problem, and the overview names what it lacks until it has caught up" {
	join_second
	share photos a:one
	change 2 letters b:two
	overview <<-EOF
		wait Your files are safe, and every machine is up to date.
		wait cell host2
		shots overview-safe
		run cd $(files 1); mkdir old; sync old; mv old new; sync .
		wait Deleted old; added new
		run rm -r $(files 1)/new; sync $(files 1)/
		wait rowheader Deleted new
	EOF

	stage "the laptop is switched off"
	pinfs_stop "$(mnt 2)"
	wait_for 60 grep 'not connected to any' "$(mnt 1)/health/problems"
	overview <<-EOF
		wait Your files are stored, but not all copies can be counted at the moment; host2 is offline.
		gone attention
		shots overview-calm
		run echo new >$(files 1)/photos/c; sync $(files 1)/photos
		wait The present state of photos has no second copy; host2 is offline.
		wait When it returns, it gets the changes of
		shots overview-offline
	EOF

	stage "it returns, and fetches over a slow link"
	head -c 30000000 /dev/urandom >"$(files 1)/photos/film"
	sync "$(files 1)/photos"
	on 1 tc qdisc add dev eth0 root tbf rate 4mbit burst 32kb latency 100ms || skip "tc cannot limit a link"
	ours_start 2
	wait_for 60 second '.lacking.names == ["photos"] and .bytes > 0 and .bytes_left > 0'
	overview <<-EOF
		wait The present state of photos has no second copy; host2 is catching up.
		wait behind by 1 of 2 folders
		wait progressbar Progress of host2
		check document.querySelector('progress').max > 20000000
		shots overview-behind
		run tc qdisc del dev eth0 root
		wait Your files are safe, and every machine is up to date.
	EOF
}

@test "the overview lists the lines of health/problems, and then never calls the files safe" {
	join_second
	share photos a:one
	kill "$(pid_of "$BATS_FILE_TMPDIR/kubo1")"
	overview <<-EOF
		wait 1 problem needs your attention.
		wait Kubo does not answer
		wait cell has a problem
		gone safe
		shots overview-problem
	EOF
	host_kubo 1

	stage "an answer does not stay on the page when the peer has stopped"
	overview <<-EOF
		wait Your files are safe
		run kill $(pid_of "$(mnt 1)")
		wait pinfs does not answer.
		check document.title.startsWith('⚠ pinfs does not answer – Overview')
		gone safe
		gone up to date
	EOF
}
