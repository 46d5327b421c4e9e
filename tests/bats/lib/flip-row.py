#!/usr/bin/env python3
"""flip-row.py FILE CID WHAT: flips one bit of a pin in FILE, also while a peer has the file open.

WHAT is "cid" or "name" for that part of its row in a data.mdb, or "all" for the name in all copies of the pin,
such as those in the history. The name must begin with "pin".
"""
import base64
import os
import re
import sys

path, text, what = sys.argv[1:]
text = text[1:].upper()
cid = base64.b32decode(text + "=" * (-len(text) % 8))
value = b"\n$" + cid
before = os.stat(path)
with open(path, "r+b") as file:
    data = file.read()
    places = [match.start() for match in re.finditer(re.escape(value if what == "all" else cid + value), data)]
    for place in places:  # Free pages have earlier copies of the row.
        place = place + 20 if what == "cid" else data.index(b"pin", place)
        file.seek(place)
        file.write(bytes([data[place] ^ 1]))
os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))  # Damage on a disk leaves the times unchanged.
sys.exit(not places)
