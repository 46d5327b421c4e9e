"""spliced.py FILE...: fails unless splice and sendfile return as much of each file as read does.

Unlike read-ways.py, it never asks for the size of an open file, which would make the kernel ask too.
Several threads read each file at the same time. It prints the text of the last file.
"""
import os
import sys
from concurrent.futures import ThreadPoolExecutor

PIECE = 16384


def read_by(move, path):
    source = os.open(path, os.O_RDONLY)
    pipe_out, pipe_in = os.pipe()
    text = b""
    while count := move(source, pipe_in):
        text += os.read(pipe_out, count)
    expected = os.pread(source, 1 << 24, 0)
    for descriptor in (source, pipe_out, pipe_in):
        os.close(descriptor)
    assert text == expected, f"{path}: {move.__name__} gives {len(text)} bytes, read {len(expected)}"
    return text


def splice(source, target):
    return os.splice(source, target, PIECE)


def sendfile(source, target):
    return os.sendfile(target, source, None, PIECE)


with ThreadPoolExecutor(4) as pool:
    for name in sys.argv[1:]:
        texts = list(pool.map(read_by, [splice, sendfile] * 4, [name] * 8))
sys.stdout.buffer.write(texts[-1])
