"""car-part.py LEAVES FROM TO [rootless]: writes a CAR file with the root of a tree of so many leaves, and the leaves
FROM to TO. With "rootless", only the header names the root."""
import hashlib
import sys


def cid(block, codec=0x55):
    return bytes([1, codec, 0x12, 32]) + hashlib.sha256(block).digest()


def link(target):
    return b'\xd8\x2a\x58\x25\0' + target


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


count, first, last = map(int, sys.argv[1:4])
leaves = [b'leaf %d of %d' % (i + 1, count) for i in range(count)]
top = bytes([0x80 + count]) if count < 24 else b'\x99' + count.to_bytes(2, 'big')
top += b''.join(link(cid(leaf)) for leaf in leaves)
root = cid(top, 0x71)
header = b'\xa2\x65roots\x81' + link(root) + b'\x67version\x01'
for section in [header] + ([] if sys.argv[4:] else [root + top]) + [cid(leaf) + leaf for leaf in leaves[first - 1:last]]:
    sys.stdout.buffer.write(varint(len(section)) + section)
