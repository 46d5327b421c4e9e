#!/usr/bin/env bats
# The units of the system, and those of ./run --install, on a machine that boots a real systemd: pinfs(1), FSTAB AND
# SYSTEMD.
# bats file_tags=root
# shellcheck disable=SC2154,SC2016 # The libraries set variables, and the machine's shells expand their own.
load lib/common
load lib/machine
load lib/source

setup() {
	skip_without_kubo
	machine_create
	home=$machine/home/alice source=$machine/opt/src
	source_folder "$source"
	echo /opt/src >"$source/build-release/source"
	cp --remove-destination "$PINFS" "$source/build-release/daemon/pinfs"
	ln -s /bin/true "$machine/opt/bin/ninja"
	cp "$peers_bin/ipfs" "$machine/opt/bin/"
	# When this editor is asked to end, it needs as long as the test wants, and then saves its work.
	install /dev/stdin "$machine/opt/bin/editor" <<-'END'
		#!/bin/bash
		trap 'asked=yes' TERM HUP
		: >~/"$1.runs"
		until [ -n "$asked" ]; do sleep 0.2; done
		trap '' TERM HUP
		: >~/"$1.ends"
		until [ -e ~/"$1.may-save" ]; do sleep 0.1; done
		echo "$1" >~/pinfs/files/work/"$1" && sync ~/pinfs/files/work && : >~/"$1.saved"
	END
}

teardown() {
	machine_remove
	journey_log
}

# drop_in UNIT LINE...: adds settings to a service.
drop_in() {
	mkdir -p "$machine/etc/systemd/$kind/$1.service.d"
	printf '%s\n' '[Service]' "${@:2}" >>"$machine/etc/systemd/$kind/$1.service.d/test.conf"
}

# ctl ARGUMENT...: runs systemctl for the manager of the services.
ctl() {
	if [ "$kind" = system ]; then
		machine_run systemctl "$@"
	else
		alice "systemctl --user ${*@Q}"
	fi
}

# unit_has UNIT PROPERTY VALUE
unit_has() {
	[ "$(ctl show -P "$2" "$1")" = "$3" ]
}

# install_services: installs or upgrades. For the system, it does what the package does, which package.bats tests.
install_services() {
	local unit
	if [ "$kind" = user ]; then
		machine_run systemd-run --wait loginctl enable-linger alice
		alice '/opt/src/run --install'
		return
	fi
	ln -sf /opt/src/{build-release/daemon/pinfs,packages/pinfs-kubo} "$machine/opt/bin/"
	for unit in pinfs{,-kubo}@.service; do
		sed s,@bindir@,/usr/local/bin,g "$source/daemon/$unit.in" >"$machine/etc/systemd/system/$unit"
	done
	alice '[ -e .ipfs-cluster ] || pinfs --init'
	ctl daemon-reload
	ctl try-restart "$kubo" "$peer"
	ctl enable --now "$kubo" "$peer"
}

# first_boot system|user [CMD...]: runs CMD, and installs that kind of units. They note their stops in ~/stops, and the
# start of each one takes as long as ~/UNIT.slow exists.
first_boot() {
	local slow='ExecStartPre=/bin/sh -c "while [ -e ~/%N.slow ]; do sleep 0.1; done"'
	kind=$1 peer=pinfs kubo=pinfs-kubo
	[ "$kind" = user ] || peer+=@alice kubo+=@alice
	drop_in "$peer" "$slow" RestartSec=100ms 'ExecStopPost=/bin/sh -c "echo pinfs has ended: $$SERVICE_RESULT >>~/stops"'
	drop_in "$kubo" "$slow" RestartSec=100ms 'ExecStop=/bin/sh -c "echo Kubo begins to stop >>~/stops"'
	machine_boot
	"${@:2}"
	install_services
	alice 'mkdir pinfs/files/work'
	stores first
}

# stores NAME: the peer comes to read its earlier files, and to store a new one in Kubo.
stores() {
	wait_for 60 alice 'jq -e .up pinfs/ipfs/id.json'
	alice "echo $1 >pinfs/files/work/$1"
	wait_for 60 alice 'sync pinfs/files/work'
	alice 'grep -x first pinfs/files/work/first'
}

# log_in: starts three editors: in a session, and as a service and a scope of the user's manager, as desktops do.
log_in() {
	local name
	rm -f "$home"/*.{runs,ends,may-save,saved}
	machine_run systemd-run -p PAMName=login -p User=alice sh -c \
		'systemd-run --user editor service; systemd-run --user --scope -p TimeoutStopSec=1h editor scope & editor session & wait'
	for name in session service scope; do
		wait_for 30 test -e "$home/$name.runs"
	done
	run -0 machine_run ps -ww -o cgroup= -C editor
	[[ $output == */session-*.scope* && $output == */app.slice/run-*.scope* && $output == */app.slice/run-*.service* ]]
}

# editors_save_at poweroff|reboot SECONDS: each editor saves so long after its signal. Then pinfs stops, and then Kubo.
editors_save_at() {
	local name
	rm -f "$home/stops"
	machine_run systemctl "$1"
	for name in session service scope; do
		wait_for 30 test -e "$home/$name.ends"
		stays "$2" test ! -e "$home/stops"
		touch "$home/$name.may-save"
		wait_for 30 test -e "$home/$name.saved"
	done
	machine_await_end
	diff - "$home/stops" <<<$'pinfs has ended: success\nKubo begins to stop'
}

# life_of_a_machine system|user
life_of_a_machine() {
	local unit pid
	stage "an earlier release is installed, whose unit does not wait at shutdown"
	sed -i '/^KillMode=/i ExecStop=' "$source/daemon/pinfs@.service.in"
	first_boot "$1"

	stage "an upgrade and a stop neither end the user's programs, nor wait for one that is ending"
	log_in
	alice 'systemctl --user stop --no-block "run-*.scope"'
	wait_for 30 test -e "$home/scope.ends"
	cp "$project/daemon/pinfs@.service.in" "$source/daemon/"
	install_services
	ctl stop "$peer"
	ctl start "$peer"
	stores upgraded
	[ ! -e "$home/session.ends" ]
	[ ! -e "$home/service.ends" ]

	stage "the programs save their work at a reboot"
	editors_save_at reboot 1

	stage "the user logs in while the services are starting"
	touch "$home"/{"$kubo","$peer"}.slow
	machine_boot
	for unit in "$kubo" "$peer"; do
		wait_for 60 unit_has "$unit" SubState start-pre
		machine_run systemd-run --wait -p PAMName=login -p User=alice systemd-run --user --wait true
		unit_has "$unit" SubState start-pre
		unit_has "$unit" NRestarts 0
		rm "$home/$unit.slow"
	done
	stores rebooted
	alice 'for name in session service scope; do grep -x $name pinfs/files/work/$name; done'

	stage "the machine crashes, and Kubo cannot start at first"
	alice 'echo unstored | dd of=pinfs/files/work/unstored conv=fsync'
	machine_crash
	chmod 0 "$home/.ipfs/blocks"
	machine_boot
	wait_for 60 alice 'grep "permission denied" pinfs/health/problems'
	chmod 700 "$home/.ipfs/blocks"
	stores after-machine
	alice 'grep -x unstored pinfs/files/work/unstored'

	stage "pinfs crashes"
	log_in
	ctl kill --kill-who=main --signal=KILL "$peer"
	wait_for 30 unit_has "$peer" NRestarts 1
	stores after-pinfs

	stage "Kubo crashes, and then its whole service"
	pid=$(machine_run pgrep -f '^[^ ]*/ipfs daemon')
	machine_run kill -KILL "$pid"
	stores after-kubo
	ctl kill --kill-who=main --signal=KILL "$kubo"
	wait_for 30 fails unit_has "$kubo" NRestarts 0
	stores after-service
	unit_has "$peer" NRestarts 1

	stage "the programs save their work at a shutdown"
	editors_save_at poweroff 0
}

# start_system_kubo: starts a Kubo of root at the default port, in a unit that those of pinfs do not know.
start_system_kubo() {
	[ -e "$machine/var/kubo" ] || (kubo_init_at "$machine/var/kubo" 5001)
	machine_run systemd-run --service-type=notify -E IPFS_PATH=/var/kubo -E HOME=/var/kubo ipfs daemon --offline
}

# late_system_kubo system|user
late_system_kubo() {
	first_boot "$1" start_system_kubo
	wait_for 30 test -s "$home/.ipfs-cluster/kubo-id"
	machine_run systemctl reboot
	machine_await_end
	machine_boot
	wait_for 60 unit_has "$peer" ActiveState active
	unit_has "$kubo" ActiveState inactive
	start_system_kubo
	stores late
	[ ! -e "$home/.ipfs" ]
}

# damaged_list_of_pins system|user
damaged_list_of_pins() {
	local table
	first_boot "$1"
	ctl restart "$kubo" # A start moves the pins from Kubo's log into a table.
	machine_crash
	for table in "$home"/.ipfs/datastore/*.ldb; do
		printf '\377' | dd of="$table" bs=1 seek=20 conv=notrunc status=none
	done
	machine_boot
	stores repaired
	[ -d "$home/.ipfs/datastore.damaged.1" ]
	alice 'ipfs shutdown'
	wait_for 30 unit_has "$kubo" ActiveState inactive
	unit_has "$peer" ActiveState active
}

# home_on_btrfs system|user
home_on_btrfs() {
	local reason
	reason=$(btrfs_unable)
	[ -z "$reason" ] || skip "$reason"
	image_mount btrfs "$home" 1G
	chown 1000:1000 "$home"
	first_boot "$1"
	[ ! -s "$home/.ipfs-cluster/lmdb/lock.mdb" ]

	stage "the end of a session, which empties /dev/shm, does not disturb the peer"
	machine_run find /dev/shm -mindepth 1 -delete
	stores cleaned

	stage "it comes back after a kill, and boots on a full disk"
	ctl kill -s KILL "$peer"
	stores killed
	machine_crash
	filler_write "$home/download"
	machine_boot
	wait_for 60 alice 'grep -x killed pinfs/files/work/killed'
	filler_remove "$home/download"
	wait_for 60 alice 'echo later >pinfs/files/work/later'
	stores emptied
}

# port_answers UID STATUS: Kubo's port answers that user with this status.
port_answers() {
	[ "$(machine_run setpriv --reuid "$1" curl -sm 20 -o /dev/null -w '%{http_code}' -X POST 127.0.0.1:5001/api/v0/id)" = "$2" ]
}

# opts_out_and_in system|user
opts_out_and_in() {
	first_boot "$1"
	port_answers 1000 200
	port_answers 1001 403
	ctl stop "$peer" "$kubo"
	alice 'PATH+=:~/.local/bin; pinfs --init --no-owner-only'
	ctl start "$peer" "$kubo"
	stores open
	port_answers 1001 200
	ctl stop "$peer" "$kubo"
	alice 'PATH+=:~/.local/bin; pinfs --init --owner-only'
	ctl start "$peer" # Kubo gets its socket in this order too.
	ctl start "$kubo"
	stores closed
	port_answers 1000 200
	port_answers 1001 403
}

@test "the units of the system keep other accounts out of Kubo, unless the user opts out" {
	opts_out_and_in system
}

# bats test_tags=extended
@test "the units of ./run --install keep other accounts out of Kubo, unless the user opts out" {
	opts_out_and_in user
}

@test "the units of the system wait for a system's Kubo that is late at boot" {
	late_system_kubo system
}

# bats test_tags=extended
@test "the units of ./run --install wait for a system's Kubo that is late at boot" {
	late_system_kubo user
}

# bats test_tags=extended
@test "the units of the system replace a damaged list of pins at boot, and leave a stopped Kubo stopped" {
	damaged_list_of_pins system
}

# bats test_tags=extended
@test "the units of ./run --install replace a damaged list of pins at boot, and leave a stopped Kubo stopped" {
	damaged_list_of_pins user
}

# bats test_tags=extended
@test "the units of the system run on btrfs, also after a kill and on a full disk" {
	home_on_btrfs system
}

# bats test_tags=extended
@test "the units of ./run --install run on btrfs, also after a kill and on a full disk" {
	home_on_btrfs user
}

@test "the units of the system come back after a reboot and after crashes, delay no login, and stop after the user's programs" {
	life_of_a_machine system
}

@test "the units of ./run --install come back after a reboot and after crashes, delay no login, and stop after the user's programs" {
	life_of_a_machine user
}

# bats test_tags=extended
@test "at shutdown, the peers of two users wait for programs beyond their own timeout, and not for each other" {
	first_boot system
	install -d -m 700 "$machine/root"
	pinfs_init "$machine/root/.ipfs-cluster"
	ctl start pinfs@root
	log_in
	editors_save_at poweroff 8
}

# bats test_tags=extended
@test "at shutdown, the user's unit waits for programs beyond its own timeout" {
	first_boot user
	log_in
	editors_save_at poweroff 11
}
