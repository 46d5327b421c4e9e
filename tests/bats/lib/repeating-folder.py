"""repeating-folder.py KIND TEXT: writes a CAR file with a folder of a few kB. Its entry "sub" has over 10^12 paths to a
file with TEXT. KIND "folders" repeats subfolders, and "shards" repeats the shards of one folder. KIND "late" has 2000
files before the repeated subfolders."""
import hashlib
import sys

RAW, DAG_PB = 0x55, 0x70
FOLDER = b'\x08\x01'
SHARD = b'\x08\x05\x12\x02\xff\xff\x28\x22\x30\x10'  # all of its 16 slots are used
blocks = []


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def field(number, data):
    return bytes([number << 3 | 2]) + varint(len(data)) + data


def put(codec, data):
    cid = bytes([1, codec, 0x12, 32]) + hashlib.sha256(data).digest()
    blocks.append(varint(len(cid) + len(data)) + cid + data)
    return cid


def node(unixfs, links):
    return put(DAG_PB, b''.join(field(2, field(1, cid) + field(2, name)) for name, cid in links) + field(1, unixfs))


kind, text = sys.argv[1:]
unixfs = SHARD if kind == 'shards' else FOLDER
file = put(RAW, text.encode() + b'\n')
tree = node(unixfs, [(b'0file', file)])
for _ in range(10):
    tree = node(unixfs, [(b'%X' % slot, tree) for slot in range(16)])
if kind == 'late':
    tree = node(FOLDER, [(b'%04d' % i, file) for i in range(2000)] + [(b'z', tree)])
root = node(FOLDER, [(b'sub', tree)])
header = b'\xa2\x65roots\x81\xd8\x2a\x58\x25\x00' + root + b'\x67version\x01'
sys.stdout.buffer.write(varint(len(header)) + header + b''.join(blocks))
