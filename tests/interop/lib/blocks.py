"""Finds, damages and hashes the block files of a Kubo repository, without Kubo or pinfs.

    blocks.py file REPOSITORY CID       prints the path of the block's file
    blocks.py damage REPOSITORY         reads lines "KIND CID"; KIND is flipped, empty, truncated or missing
    blocks.py check REPOSITORY          reads CIDs, prints the bad ones, and fails if there are any
    blocks.py size REPOSITORY           reads CIDs, and prints the sum of their sizes
    blocks.py plan SEED COUNT HOLDERS   reads lines "root|inner|leaf CID", and prints COUNT lines "HOLDER KIND CID"
                                        for each holder; no block is chosen for all holders
"""

import base64
import hashlib
import os
import random
import sys

BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
KINDS = ("flipped", "empty", "truncated", "missing")


def multihash(cid):
    """Returns the multihash of a CID whose hash function is sha2-256."""
    if not cid.startswith("Qm"):
        return base64.b32decode(cid[1:].upper() + "=" * (-len(cid[1:]) % 8))[-34:]
    number = 0
    for digit in cid:
        number = number * 58 + BASE58.index(digit)
    return number.to_bytes(34, "big")


def file_of(repository, cid):
    key = base64.b32encode(multihash(cid)).decode().rstrip("=")
    return f"{repository}/blocks/{key[-3:-1]}/{key}.data"


def damage(path, kind):
    size = os.path.getsize(path)
    if kind == "missing":
        os.remove(path)
    elif kind == "flipped":
        with open(path, "r+b") as file:
            byte = os.pread(file.fileno(), 1, size // 2)[0]
            os.pwrite(file.fileno(), bytes([byte ^ 1]), size // 2)
    else:
        os.truncate(path, {"empty": 0, "truncated": size // 2}[kind])


def is_intact(repository, cid):
    try:
        with open(file_of(repository, cid), "rb") as file:
            return hashlib.sha256(file.read()).digest() == multihash(cid)[2:]
    except FileNotFoundError:
        return False


def plan(seed, count, holders, lines):
    """A twentieth of a holder's blocks are roots, and a quarter are other blocks with links."""
    chance = random.Random(seed)
    shares = {"root": count // 20, "inner": count // 4}
    shares["leaf"] = count - sum(shares.values())
    blocks = {}
    for role, cid in lines:
        blocks.setdefault(multihash(cid), (role, cid))
    spared = {cid: chance.randrange(holders) for _, cid in blocks.values()}
    for holder in range(holders):
        for wanted, share in shares.items():
            choice = [cid for role, cid in blocks.values() if role == wanted and spared[cid] != holder]
            for cid in chance.sample(choice, share):
                print(holder + 1, chance.choice(KINDS), cid)


def main(command, *arguments):
    if command == "file":
        print(file_of(*arguments))
        return 0
    lines = [line.split() for line in sys.stdin]
    assert lines, "the input is empty"
    if command == "plan":
        plan(*map(int, arguments), lines)
    elif command == "damage":
        for kind, cid in lines:
            damage(file_of(arguments[0], cid), kind)
    elif command == "size":
        print(sum(map(os.path.getsize, {file_of(arguments[0], cid) for cid, in lines})))
    else:
        bad = [cid for cid, in lines if not is_intact(arguments[0], cid)]
        for cid in bad:
            print("bad block:", cid)
        return 1 if bad else 0
    return 0


sys.exit(main(*sys.argv[1:]))
