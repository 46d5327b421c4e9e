#!/usr/bin/env bash
# Runs run-file.sh on the kernel of Debian's package user-mode-linux, for a journey that needs autofs where the
# kernel of this machine lacks it. The guest has no network device, and can only read the files of this machine.
#
#   PINFS=path/to/pinfs [PINFS_SLOW=factor] tests/bats/run-in-guest.sh FILE [bats options]
set -euo pipefail

[ -f "${1:-}" ] || {
	sed -n '2,5s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
	exit 2
}
type linux.uml busybox >/dev/null || {
	echo "the guest needs two packages; run: sudo apt install user-mode-linux busybox" >&2
	exit 2
}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The guest keeps the files of the tests in its /dev/shm, and leaves its exit status in $work.
cat >"$work/init" <<EOF
#!/bin/bash
export PATH=/usr/sbin:/usr/bin HOME=/dev/shm TMPDIR=/dev/shm
export PINFS=$(printf %q "${PINFS:-build/daemon/pinfs}") PINFS_SLOW=${PINFS_SLOW:-4} BATS_DEADLINE=${BATS_DEADLINE:-1800}
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t tmpfs tmpfs /run
mkdir /dev/shm /run/host
mount -t tmpfs tmpfs /dev/shm
mount -t hostfs -o $work none /run/host
ln -s /proc/self/fd /dev/fd
ln -s fd/0 /dev/stdin
ln -s fd/1 /dev/stdout
ln -s fd/2 /dev/stderr
for module in drivers/block/loop fs/autofs/autofs4 fs/fuse/fuse fs/overlayfs/overlay; do
	busybox insmod "/usr/lib/uml/modules/\$(uname -r)/kernel/\$module.ko"
done
for name in etc tmp; do
	mkdir /run/\$name{,.work}
	chmod --reference=/\$name /run/\$name
	mount -t overlay -o lowerdir=/\$name,upperdir=/run/\$name,workdir=/run/\$name.work none /\$name
done
cd $(printf %q "$PWD") && $(printf '%q ' "${BASH_SOURCE[0]%/*}/run-file.sh" "$@") 2>&1 | cat
echo "\${PIPESTATUS[0]}" >/run/host/status
sync
busybox poweroff -f
EOF
chmod +x "$work/init"

# When the kernel ends, it kills its process group.
setsid --wait linux.uml mem=2G root=/dev/root rootfstype=hostfs ro "init=$work/init" "uml_dir=$work" \
	con=null con0=null,fd:1 loglevel=1 </dev/null | tr -d '\r' || true
exit "$(cat "$work/status" || echo 1)"
