"""random-pins.py N: prints an unsorted dump of N random pins, which depend only on PINFS_SEED."""
import base64
import json
import os
import random
import sys
import time

BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
SPECIAL = '"\\<>&/%. \n\t\x01\x7f\u00e9\u2028\u65e5\U0001f600'

random.seed(os.environ.get("PINFS_SEED", "1"))


def base58(prefix):
    return prefix + "".join(random.choices(BASE58, k=43))


def cid():
    if random.random() < 0.3:
        return base58("QmX")
    inline = random.randbytes(random.randrange(1, 150))
    length = [len(inline)] if len(inline) < 128 else [len(inline), 1]
    multihash = random.choice([b"\x12\x20" + random.randbytes(32), bytes([0, *length]) + inline])
    return "b" + base64.b32encode(b"\x01\x55" + multihash).decode().lower().rstrip("=")


def text():
    letters = random.choice(["ab", BASE58, BASE58 + SPECIAL])
    return "".join(random.choices(letters, k=random.randrange(random.choice([5, 20, 20, 300]))))


def date(first):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(first + random.randrange(1700000000)))


def seldom(make, otherwise):
    return make() if random.random() < 0.2 else otherwise


peers = [base58(random.choice(["12D3KooWH", "QmX"])) for _ in range(300)]
for _ in range(int(sys.argv[1])):
    allocations = random.sample(peers, random.randrange(7))
    depth = random.choice([-1, 0])
    pin = {
        "replication_factor_min": len(allocations) or -1,
        "replication_factor_max": len(allocations) or -1,
        "name": random.choice(["", "backups of the year/", "backups of the week/"]) + text(),
        "mode": "recursive" if depth else "direct",
        "shard_size": seldom(lambda: random.getrandbits(random.randrange(63)), 0),
        "user_allocations": None,
        "expire_at": seldom(lambda: date(4000000000), "0001-01-01T00:00:00Z"),
        "metadata": dict(sorted((text(), text()) for _ in range(random.randrange(7)))) or None,
        "pin_update": seldom(cid, None),
        "origins": seldom(lambda: ["/ip4/127.0.0.1/tcp/1/p2p/" + random.choice(peers)], []),
        "cid": cid(),
        "type": "pin",
        "allocations": allocations,
        "max_depth": depth,
        "reference": None,
        "timestamp": date(1),
    }
    sys.stdout.buffer.write(json.dumps(pin, separators=(",", ":"), ensure_ascii=False).encode() + b"\n")
