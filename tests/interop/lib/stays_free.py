"""stays_free.py FOLDER MIB PID: fails if the disk of FOLDER has less free space at some moment before that process ends."""
import math
import os
import select
import sys

folder, least_mib, pid = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
try:
    process = os.pidfd_open(pid)
except ProcessLookupError:
    sys.exit()
while not select.select([process], [], [], 0.004)[0]:
    disk = os.statvfs(folder)
    free_mib = math.ceil(disk.f_bavail * disk.f_frsize / 2**20)  # as df rounds
    if free_mib < least_mib:
        sys.exit(f"only {free_mib} MiB are free")
