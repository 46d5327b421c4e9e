# shellcheck shell=bash disable=SC2154 # common.bash sets the variables.
# A machine with a real systemd, logind and D-Bus, and with the user alice. Load it after common, in a journey of root.
#
# The machine cannot affect the host. It has namespaces and a control group of its own, and loopback as its only network.
# Its root is a tmpfs, $machine. /usr, /sys and /proc/sys are read-only, /dev has no hardware, the units that configure
# the kernel are masked, and its processes cannot load modules, set the clock or reboot the host.

machine_confined=(setpriv --bounding-set '-sys_module,-sys_time,-sys_rawio,-sys_boot,-syslog,-audit_control,-audit_read')

# machine_create: creates the control group and the files, or skips the test. $machine/opt appears as /usr/local.
machine_create() {
	local groups=$BATS_TEST_TMPDIR/cgroup group
	accounts_there || skip "only root can boot systemd"
	ls /lib/systemd/{systemd,{system,user}/dbus.service} /etc/pam.d/login /usr/share/pam-configs/systemd >/dev/null ||
		skip "systemd, dbus, dbus-user-session, login or libpam-systemd is not installed"
	mkdir "$groups"
	mount -t cgroup2 none "$groups" || skip "control groups cannot be mounted here"
	group=$(mktemp -d "$groups$(sed -n 's/^0:://p' /proc/self/cgroup)/pinfs-test.XXXXXX") ||
		skip "no control group can be created here"
	machine_group=$group machine=$BATS_TEST_TMPDIR/root
	(echo 0 >"$group/cgroup.procs" && unshare --cgroup true) || skip "no control group can be entered here"
	mkdir "$machine"
	mount -t tmpfs -o mode=755 tmpfs "$machine"
	(cd "$machine" && machine_fill)
}

# machine_fill: writes the files of a machine into the working directory.
machine_fill() {
	local name
	mkdir -p usr etc/systemd/{system,user} var/{log/journal,lib/dpkg} proc sys dev run tmp old opt/bin reports
	for name in bin sbin lib lib64; do
		ln -s "usr/$name" "$name"
	done
	cp -a /etc/{passwd,group,nsswitch.conf,pam.d,security,alternatives,ld.so.cache,os-release,login.defs} etc/
	cp /var/lib/dpkg/status var/lib/dpkg/ # ./run asks which packages are installed.
	sed -i '/^alice:/d; s,^user:.*,alice:x:1000:1000::/home/alice:/bin/bash,' etc/passwd
	echo 'alice:*:20000:0:99999:7:::' >etc/shadow
	install -d -o 1000 -g 1000 home/alice
	tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
	ln -s /proc/self/mounts etc/mtab
	printf '[Journal]\nReadKMsg=no\nAudit=\n' >etc/systemd/journald.conf
	for name in systemd-{sysctl,binfmt,modules-load,remount-fs,udevd,udev-trigger,random-seed,firstboot,repart}.service \
		getty.target proc-sys-fs-binfmt_misc.automount sys-{kernel-{debug,tracing,config},fs-fuse-connections}.mount \
		systemd-journald-audit.socket; do
		ln -s /dev/null "etc/systemd/system/$name"
	done
	{
		echo '[Manager]'
		for name in {ASAN,UBSAN}_OPTIONS PINFS_TEST_TIMERS GOGC; do
			echo "DefaultEnvironment=$name=${!name//"$BATS_FILE_TMPDIR"/}"
		done
	} >etc/systemd/system.conf
}

# machine_boot: returns as soon as users can log in. Other services may still be starting.
machine_boot() {
	mkdir "$machine_group/boot"
	(
		cd "$machine" && echo 0 >"$machine_group/boot/cgroup.procs" || exit
		# shellcheck disable=SC2016 # The shell inside expands its arguments.
		exec unshare --cgroup --pid --net --uts --ipc --mount --fork --kill-child bash -ec '
			mount -o bind,ro /usr usr
			mount --bind opt usr/local
			mount --bind "$1" reports
			mount -t proc proc proc
			mount -o bind,ro proc/sys proc/sys
			mount -t sysfs -o ro sysfs sys
			mount -t cgroup2 none sys/fs/cgroup
			mount -t tmpfs -o mode=755 tmpfs dev
			cp -a /dev/{null,zero,full,random,urandom,tty,fuse} dev/
			pivot_root . old
			cd /
			umount -l /old
			mount --make-rshared /
			exec env -i container=other "${@:2}" /lib/systemd/systemd --unit=multi-user.target' \
			_ "$BATS_FILE_TMPDIR/reports" "${machine_confined[@]}"
	) </dev/null >>"$BATS_FILE_TMPDIR/boot.log" 2>&1 3>&- &
	machine_pid=$!
	# No command may enter the namespaces earlier, because they begin with the root of the host.
	wait_for 30 pgrep -x -P "$machine_pid" systemd
	machine_init=$(pgrep -x -P "$machine_pid" systemd)
	wait_for 30 machine_run systemctl is-active systemd-user-sessions
	wait_for 30 machine_run systemctl is-active systemd-logind
}

# machine_run CMD...: runs CMD as root of the machine.
machine_run() {
	timeout $((60 * PINFS_SLOW)) nsenter --target "${machine_init:?}" --all --root --wd "${machine_confined[@]}" \
		env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin LC_ALL=C.UTF-8 "$@" </dev/null 3>&-
}

# alice SCRIPT: runs the script as that user, without a login.
alice() {
	machine_run setpriv --reuid 1000 --regid 1000 --clear-groups \
		env -C /home/alice HOME=/home/alice XDG_RUNTIME_DIR=/run/user/1000 bash -ec "$1"
}

# machine_await_end: waits until the machine is off.
machine_await_end() {
	wait_for 40 gone "$machine_pid"
	machine_pid='' machine_init=''
	wait_for 10 find "$machine_group" -mindepth 1 -depth -type d -delete
}

# machine_crash: kills all processes of the machine at once. Unlike a power cut, that loses no written data.
machine_crash() {
	kill -KILL "${machine_init:-$machine_pid}" || true
	machine_await_end
}

# machine_remove: belongs in teardown, before journey_log.
machine_remove() {
	[ -n "${machine_group:-}" ] || return 0
	[ -n "${BATS_TEST_COMPLETED:-}" ] || journalctl --directory "$machine/var/log/journal" --no-hostname --lines 120 || true
	[ -z "${machine_pid:-}" ] || machine_crash
	rmdir "$machine_group"
	umount -l "$machine" "$BATS_TEST_TMPDIR/cgroup" || true
}
