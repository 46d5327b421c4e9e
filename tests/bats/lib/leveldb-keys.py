#!/usr/bin/env python3
"""leveldb-keys.py FOLDER: prints each key that the log of a small, new LevelDB has written or deleted, once."""
import pathlib
import sys

BLOCK = 32768
RECORD_HEADER = 7  # a checksum, the length and the type
BATCH_HEADER = 12  # the sequence number and the count

folder = pathlib.Path(sys.argv[1])
assert not list(folder.glob('*.ldb')), 'some keys are in tables'
(log,) = (path.read_bytes() for path in folder.glob('*.log'))
assert len(log) < BLOCK, 'records may be split'
keys = set()
while log:
    end = RECORD_HEADER + int.from_bytes(log[4:6], 'little')
    batch, log = log[RECORD_HEADER + BATCH_HEADER:end], log[end:]
    while batch:
        has_value, length = batch[:2]
        keys.add(batch[2:2 + length].decode())
        batch = batch[2 + length:]
        if has_value:
            assert batch[0] < 128, f'a long value, among {keys}'
            batch = batch[1 + batch[0]:]
print(*sorted(keys), sep='\n')
