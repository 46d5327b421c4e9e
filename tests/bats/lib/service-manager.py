#!/usr/bin/env python3
"""Starts a peer as systemd does, with a timeout that is much too short for its takeover of a large store.
usage: service-manager.py STORE COMMAND...

STORE is created: a leveldb store with five pins in many versions. Fails unless SIGTERM ends a first start before
the peer is ready, and a second one is ready before the timeout, which messages to NOTIFY_SOCKET extend."""
import base64, hashlib, os, select, signal, socket, struct, subprocess, sys, tempfile, time

VERSIONS_MIB = 150
ALLOWED = 1.0  # seconds; systemd's default is 90


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def text(b):
    return varint(len(b)) + b


def log(record):
    c = 0xFFFFFFFF
    for b in b"\1" + record:
        c ^= b
        for _ in range(8):
            c = c >> 1 ^ (0x82F63B78 if c & 1 else 0)
    c ^= 0xFFFFFFFF
    return struct.pack("<IHB", ((c >> 15 | c << 17) + 0xA282EAD8) & 0xFFFFFFFF, len(record), 1) + record


def write_store(folder):
    entries, n, block = b"", 0, 32768
    while len(entries) < block - 300:
        cid = b"\x01\x55\x12\x20" + hashlib.sha256(b"%d" % (n % 5)).digest()
        key = b"/c/s/k/" + base64.b32encode(cid).rstrip(b"=") + b"/v"
        entries += b"\1" + text(key) + text(b"\x0a" + text(cid) + b"\x10\1\x20\1\x32\4\x08\1\x10\1")
        n += 1
    fill = block - 7 - 12 - len(entries) - 5
    entries += b"\1" + text(b"x") + text(bytes(fill))
    record = log(struct.pack("<QI", 1, n + 1) + entries)
    assert len(record) == block
    os.makedirs(folder)
    manifest = b"\1" + text(b"leveldb.BytewiseComparator") + b"\2\1\3\2\4\0"
    for name, data, times in (("000001.log", record, VERSIONS_MIB * 32), ("CURRENT", b"MANIFEST-000000\n", 1),
                              ("MANIFEST-000000", log(manifest), 1)):
        with open(os.path.join(folder, name), "wb") as f:
            for _ in range(times):
                f.write(data)


def start(command, interrupt=False):
    """Whether the peer was ready, and after how many seconds. interrupt: stops it after the timeout in any case."""
    with tempfile.TemporaryDirectory() as place, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as messages:
        messages.bind(place + "/notify")
        peer = subprocess.Popen(command, env={**os.environ, "NOTIFY_SOCKET": place + "/notify"})
        # The time counts from the first message, since a busy machine can take longer than ALLOWED to load the program.
        select.select([messages], [], [], 60)
        begin = time.monotonic()
        until, ready = begin + ALLOWED, False
        while not ready and time.monotonic() < until:
            messages.settimeout(0.05 if peer.poll() is None else 0.001)
            try:
                lines = messages.recv(4096).decode().split("\n")
            except TimeoutError:
                if peer.poll() is not None:
                    break
                continue
            for name, _, value in (line.partition("=") for line in lines):
                ready |= name == "READY"
                if name == "EXTEND_TIMEOUT_USEC" and not interrupt:
                    until = max(until, time.monotonic() + int(value) / 1e6)
        took = time.monotonic() - begin
        peer.send_signal(signal.SIGTERM)
        peer.wait()
    print("ready" if ready else "not ready", "after %.1f s" % took)
    return ready, took


write_store(sys.argv[1])
if start(sys.argv[2:], interrupt=True)[0]:
    sys.exit("SIGTERM did not end the start")
ready, took = start(sys.argv[2:])
sys.exit(0 if ready and took > ALLOWED else 1)
