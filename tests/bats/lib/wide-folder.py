"""wide-folder.py N: writes a CAR file with a folder of the files file0, file1 and so on, which all have the same five bytes.
The folder has shards of 1024 slots, which are few blocks. To add that many files would take minutes."""
import hashlib
import sys

MASK = (1 << 64) - 1
RAW, DAG_PB = 0x55, 0x70
blocks = []


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def field(number, data):
    return bytes([number << 3 | 2]) + varint(len(data)) + data


def put(codec, data):
    cid = bytes([1, codec, 0x12, 32]) + hashlib.sha256(data).digest()
    blocks.append(varint(len(cid) + len(data)) + cid + data)
    return cid


def murmur3(name):
    """The first half of MurmurHash3 x64 128, for fewer than 16 bytes."""
    def mix(part, first, bits, second):
        k = int.from_bytes(part, 'little') * first & MASK
        return ((k << bits | k >> 64 - bits) * second & MASK) ^ len(name)

    def finish(h):
        for factor in 0xff51afd7ed558ccd, 0xc4ceb9fe1a85ec53:
            h = (h ^ h >> 33) * factor & MASK
        return h ^ h >> 33

    c1, c2 = 0x87c37b91114253d5, 0x4cf5ad432745937f
    h1, h2 = mix(name[:8], c1, 31, c2), mix(name[8:], c2, 33, c1)
    return finish(h1 + h2 & MASK) + finish(h1 + 2 * h2 & MASK) & MASK


def shard(entries, depth):
    slots, links = {}, []
    for entry in entries:
        slots.setdefault(entry[0] >> 54 - 10 * depth & 1023, []).append(entry)
    for slot, inside in sorted(slots.items()):
        cid, name = (content, inside[0][1]) if len(inside) == 1 else (shard(inside, depth + 1), b'')
        links.append(field(2, field(1, cid) + field(2, b'%03X' % slot + name) + b'\x18\x05'))
    used = sum(1 << slot for slot in slots).to_bytes(128, 'big').lstrip(b'\0')
    return put(DAG_PB, b''.join(links) + field(1, b'\x08\x05' + field(2, used) + b'\x28\x22\x30\x80\x08'))


content = put(RAW, b'text\n')
root = shard([(murmur3(name), name) for name in (b'file%d' % i for i in range(int(sys.argv[1])))], 0)
header = b'\xa2\x65roots\x81\xd8\x2a\x58\x25\x00' + root + b'\x67version\x01'
sys.stdout.buffer.write(varint(len(header)) + header + b''.join(blocks))
