"""Makes the same random system calls in a local folder and in files/, and compares their results.

  same-calls.py LOCAL STEPS MOUNT...

Four programs do so at the same time, with the seeds from PINFS_SEED on. A seed decides the calls, but not the moments
at which versions are stored. The mounts are those of members, which take turns. After a difference, the calls that
succeeded are printed, and the exit code is 1.
"""
import ctypes
import errno
import mmap
import os
import random
import shutil
import stat
import sys
import time
import zlib

local, steps, mounts = sys.argv[1], int(sys.argv[2]), sys.argv[3:]
first = int(os.environ.get("PINFS_SEED", 1))
for seed in range(first, first + 4):
    if os.fork() == 0:
        break
else:
    sys.exit(any([os.wait()[1] for _ in range(4)]))

roots = [local + "/", mounts[0] + "/files/"]
names = [f"seed-{seed}-{letter}" for letter in "abc"]
rand = random.Random(seed)
libc = ctypes.CDLL(None, use_errno=True)
opened = []  # descriptors, one for each root
done = []
OLD_NS = 10**18  # times before it were set by a call
NOREPLACE, EXCHANGE, AT_FDCWD = 1, 2, -100


def both(text, call):
    """Runs call(root, side) on both sides. Returns the results, or None if both have failed."""
    results = []
    for side, root in enumerate(roots):
        try:
            results.append(call(root, side))
        except OSError as e:
            results.append(errno.errorcode[e.errno])
    failed = [isinstance(r, str) for r in results]
    if results[0] != results[1] and (any(failed) or not text.startswith("open")):
        print(*done, sep="\n")
        if isinstance(results[0], set) and not failed[1]:
            results = [results[0] - results[1], results[1] - results[0]]
        sys.exit(f"seed {seed}: {text}: {results[0]} in the local folder, but {results[1]} in files/")
    if failed[0]:
        return None
    done.append(text)
    return results


def details(st):
    size = 0 if stat.S_ISDIR(st.st_mode) else st.st_size
    if stat.S_ISDIR(st.st_mode) and len(mounts) > 1:  # others do not get a time that makes no version
        return oct(st.st_mode), size
    return oct(st.st_mode), size, min(st.st_mtime_ns, OLD_NS) // 1000  # equal pins differ by a nanosecond


def entries(root, path):
    st = os.lstat(root + path)
    content = None
    if stat.S_ISDIR(st.st_mode):
        for name in os.listdir(root + path):
            yield from entries(root, path + "/" + name)
    elif stat.S_ISLNK(st.st_mode):
        content = os.readlink(root + path)
    else:
        with open(root + path, "rb") as f:
            content = zlib.crc32(f.read())
    yield path, details(st), content


def all_entries(root, _=None):
    return {e for name in os.listdir(root) if name in names for e in entries(root, name)}


def compare():
    both("compare", all_entries)


def sync(path):
    fd = os.open(path, os.O_RDONLY)
    try:
        os.fsync(fd)
    finally:
        os.close(fd)


def close(fds):
    opened.remove(fds)
    both(f"close {fds[0]}", lambda _, side: os.close(fds[side]))


def lines_of(path):
    """The lines about the names of this program."""
    with open(path) as f:
        return [line for line in f if f"seed-{seed}-" in line or line.startswith("not known")]


def wait_until(condition):
    end = time.monotonic() + 60
    while not (met := condition()) and time.monotonic() < end:
        time.sleep(0.05)
    return met


def shows_the_same():
    try:
        return all_entries(roots[0]) == all_entries(roots[1])
    except OSError:  # the kernel keeps names for a second
        return False


def store():
    """Waits until only the cluster has the content, and continues on the next member."""
    for fds in [fds for fds in opened if fds[2] != os.O_RDONLY or len(mounts) > 1]:
        close(fds)
    assert wait_until(lambda: not lines_of(mounts[0] + "/status/files"))
    done.append("store")
    if len(mounts) > 1:
        mounts.append(mounts.pop(0))
        roots[1] = mounts[0] + "/files/"
        assert wait_until(lambda: lines_of(mounts[0] + "/state/export") == lines_of(mounts[-1] + "/state/export"))
        wait_until(shows_the_same)
        compare()  # says what differs


def write(path, mode, data):
    with open(path, mode) as f:
        f.write(data)


def rename(old, new, flags):
    if libc.renameat2(AT_FDCWD, old.encode(), AT_FDCWD, new.encode(), flags) != 0:
        raise OSError(ctypes.get_errno(), "renameat2")


def link(old, new, side):
    """In files/, a hard link is a copy, and a file that is open for writing gets none."""
    if side == 0 and not os.path.lexists(new) and os.path.isdir(os.path.dirname(new)):
        source = os.lstat(old)
        if any(fds[2] != os.O_RDONLY and os.path.samestat(source, os.fstat(fds[0])) for fds in opened):
            raise OSError(errno.EPERM, "link")
    os.link(old, new, follow_symlinks=False)
    if side == 0:
        st = os.stat(os.path.dirname(new))
        os.unlink(new)
        shutil.copy2(old, new, follow_symlinks=False)
        os.utime(os.path.dirname(new), ns=(st.st_atime_ns, st.st_mtime_ns))


def remove(path):
    os.stat(path + "/")
    shutil.rmtree(path)


def read(fd):
    os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
    return details(os.fstat(fd)), zlib.crc32(os.pread(fd, 1 << 22, 0))


def write_mapped(fd):
    if os.fstat(fd).st_size > 0:
        with mmap.mmap(fd, 0) as m:
            m[-1] = (m[-1] + 1) % 256
            m.flush()


def some_path():
    return "/".join([rand.choice(names)] + rand.choices("xyz", k=rand.choice([0, 1, 1, 1, 2, 2, 3])))


def step():
    p, q = some_path(), some_path()
    data = rand.randbytes(rand.choice([0, 1, 50, 5000, 300000]))
    at = rand.choice([0, 0, 10, 262144, 400000])
    ns = (rand.randrange(OLD_NS),) * 2
    mode = rand.choice([0o700, 0o750, 0o755])
    how = rand.choice(["wb", "ab"])
    flag = rand.choice([0, 0, 0, NOREPLACE, EXCHANGE])
    target = rand.choice(["no/where", "=no/where"])
    calls = [
        (14, f"mkdir {p}", lambda r, _: os.mkdir(r + p)),
        (12, f"write {p} {how} {len(data)}", lambda r, _: write(r + p, how, data)),
        (5, f"unlink {p}", lambda r, _: os.unlink(r + p)),
        (4, f"rmdir {p}", lambda r, _: os.rmdir(r + p)),
        (1, f"rm -r {p}", lambda r, _: remove(r + p)),
        (13, f"rename {p} {q} {flag}", lambda r, _: rename(r + p, r + q, flag)),
        (3, f"symlink {p} {target}", lambda r, _: os.symlink(target, r + p)),
        (6, f"link {p} {q}", lambda r, side: link(r + p, r + q, side)),
        (4, f"truncate {p} {at + 2}", lambda r, _: os.truncate(r + p, at + 2)),
        (4, f"chmod {p} {mode:o}", lambda r, _: os.chmod(r + p, mode)),
        (6, f"utime {p} {ns[0]}", lambda r, _: os.utime(r + p, ns=ns, follow_symlinks=False)),
        (4, "sync", lambda r, _: sync(r)),
        (3, f"sync {p}", lambda r, _: sync(r + p)),
    ]
    if opened:
        fds = rand.choice(opened)
        calls += [
            (5, f"pwrite {fds[0]} {at} {len(data)}", lambda _, side: os.pwrite(fds[side], data, at)),
            (5, f"read {fds[0]}", lambda _, side: read(fds[side])),
            (2, f"mmap {fds[0]}", lambda _, side: write_mapped(fds[side])),
            (2, f"ftruncate {fds[0]} {at + 3}", lambda _, side: os.ftruncate(fds[side], at + 3)),
            (2, f"fchmod {fds[0]} {mode:o}", lambda _, side: os.fchmod(fds[side], mode)),
            (2, f"futimens {fds[0]} {ns[0]}", lambda _, side: os.utime(fds[side], ns=ns)),
            (2, f"fsync {fds[0]}", lambda _, side: os.fsync(fds[side])),
        ]
    kind = rand.random()
    if kind < 0.005:
        store()
    elif kind < 0.04:
        compare()
    elif kind < 0.06 and opened:
        close(fds)
    elif kind < 0.16 and len(opened) < 4 and not os.path.isdir(roots[0] + p):
        flags = rand.choice([os.O_RDONLY, os.O_RDONLY, os.O_RDWR, os.O_RDWR | os.O_CREAT])
        fds = both(f"open {p} {flags}", lambda r, _: os.open(r + p, flags, 0o644))
        if fds:
            opened.append((*fds, flags))
            done[-1] += f" = {fds[0]}"
    else:
        both(*rand.choices(calls, [call[0] for call in calls])[0][1:])


for _ in range(steps):
    step()
store()
compare()
