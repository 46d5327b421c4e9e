"""Samples the memory of a process until it gets a line of input. Usage: memory.py PID

It prints an empty line after the first sample. At the end, it prints by how many bytes two
figures have grown at most: the anonymous memory, and the mapped files that have no name.
"""
import select
import sys

INTERVAL_SECONDS = 0.02


def anonymous_bytes(pid: str) -> int:
    with open(f'/proc/{pid}/status') as status:
        return next(int(line.split()[1]) * 1024 for line in status if line.startswith('RssAnon:'))


def temporary_bytes(pid: str) -> int:
    with open(f'/proc/{pid}/maps') as maps:
        ranges = [line.split()[0].split('-') for line in maps if line.endswith(' (deleted)\n')]
    return sum(int(end, 16) - int(start, 16) for start, end in ranges)


def main(pid: str) -> None:
    heap, files = [anonymous_bytes(pid)], [temporary_bytes(pid)]
    print(flush=True)
    has_ended = False
    while not has_ended:
        has_ended = bool(select.select([sys.stdin], [], [], INTERVAL_SECONDS)[0])
        heap.append(anonymous_bytes(pid))
        files.append(temporary_bytes(pid))
    print(max(heap) - heap[0], max(files) - files[0])


main(sys.argv[1])
