"""many_links.py FOLDER N: writes N dag-pb blocks of 400 kB, each with 40 000 links to one inline block.

Kubo follows each link in a garbage collection, so these blocks stand in for a large repository.
"""

import pathlib
import sys

LINK_TO_TWO_BYTES = b"\x12\x08\x0a\x06\x01\x55\x00\x02"
FOLDER_DATA = b"\x0a\x02\x08\x01"

for i in range(int(sys.argv[2])):
    link = LINK_TO_TWO_BYTES + i.to_bytes(2, "big")
    pathlib.Path(sys.argv[1], f"{i}.pb").write_bytes(link * 40000 + FOLDER_DATA)
