#!/usr/bin/env python3
"""The client of bench/pins. It runs on the host of the measured Kubo, and keeps its files in FOLDER.

make FOLDER PINS LEAVES  writes random content to content.car, its roots to cids, and their pins to dump.
measure FOLDER ACTION    does the action, waits for its end, and writes the seconds and its own polls to measurement.
verify FOLDER ACTION     fails unless Kubo and the peer have exactly the pins that the action should leave.
"""
import argparse
import base64
import hashlib
import http.client
import json
import math
import os
import random
import shutil
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

KUBO_PORT, REST_PORT = 5001, 9094
BLOCK_BYTES = 2000
RAW, DAG_PB = 0x55, 0x70
EMPTY_FOLDER = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'  # "ipfs init" pins this CID.
REST_CLIENTS = 8
KUBO_CLIENTS, KUBO_LIST_LENGTH = 4, 64
# The pause between two polls is this share of the time so far, so a slow system is hardly polled more than a fast one.
PAUSE_SHARE, SHORTEST_PAUSE_S = 0.03, 0.03
UNPINNING_ACTIONS = ('delete', 'batch-unpin', 'kubo-unpin')

# ---- content ----


def varint(number: int) -> bytes:
    if number < 0x80:
        return bytes([number])
    return bytes([number & 0x7f | 0x80]) + varint(number >> 7)


def with_length(data: bytes) -> bytes:
    return varint(len(data)) + data


def cid_of(block: bytes, codec: int) -> bytes:
    return bytes([1, codec, 0x12, 32]) + hashlib.sha256(block).digest()


def make_tree(leaves: int) -> dict[bytes, bytes]:
    """Returns blocks by their CID, the root last. The root is a UnixFS folder, or without leaves a raw block."""
    files = [os.urandom(BLOCK_BYTES) for _ in range(max(leaves, 1))]
    blocks = {cid_of(file, RAW): file for file in files}
    if leaves > 0:
        links = [b'\x0a' + with_length(cid) + b'\x12' + with_length(b'%d' % number) + b'\x18' + varint(BLOCK_BYTES)
                 for number, cid in enumerate(blocks)]
        folder = b''.join(b'\x12' + with_length(link) for link in links) + b'\x0a\x02\x08\x01'
        blocks[cid_of(folder, DAG_PB)] = folder
    return blocks


def make(folder: Path, pins: int, leaves: int) -> None:
    trees = [make_tree(leaves) for _ in range(pins)]
    roots = [list(tree)[-1] for tree in trees]
    header = b'\xa2\x65roots\x81\xd8\x2a\x58\x25\0' + roots[0] + b'\x67version\x01'
    sections = [header] + [cid + block for tree in trees for cid, block in tree.items()]
    (folder / 'content.car').write_bytes(b''.join(map(with_length, sections)))
    cids = ['b' + base64.b32encode(root).decode().lower().rstrip('=') for root in roots]
    (folder / 'cids').write_text(''.join(cid + '\n' for cid in cids))
    options = {'type': 'pin', 'mode': 'recursive', 'max_depth': -1, 'allocations': [],
               'replication_factor_min': -1, 'replication_factor_max': -1}
    (folder / 'dump').write_text(''.join(json.dumps({'cid': cid} | options) + '\n' for cid in cids))

# ---- requests ----


class Connections(threading.local):
    """Each thread keeps one connection to each port."""

    def __init__(self) -> None:
        self.by_port = {port: http.client.HTTPConnection('127.0.0.1', port) for port in (KUBO_PORT, REST_PORT)}


class RequestError(Exception):
    pass


connections = Connections()


def request(port: int, method: str, path: str, body: bytes | None = None, content_type: str = '') -> list[Any]:
    """Returns the JSON values of the answer, which has one on each line."""
    connection = connections.by_port[port]
    connection.request(method, path, body, {'Content-Type': content_type} if content_type else {})
    response = connection.getresponse()
    answer = response.read().decode()
    if response.status >= 300:
        raise RequestError(f'{method} {path[:200]} failed with the status {response.status}: {answer}')
    return [json.loads(line) for line in answer.splitlines() if line]


def kubo(call: str, cids: Iterable[str] = (), file: bytes | None = None) -> list[Any]:
    path = f'/api/v0/{call}' + ''.join(f'&arg={cid}' for cid in cids)
    if file is None:
        return request(KUBO_PORT, 'POST', path)
    form = b'--end\r\nContent-Disposition: form-data; name="file"\r\n\r\n' + file + b'\r\n--end--\r\n'
    return request(KUBO_PORT, 'POST', path, form, 'multipart/form-data; boundary=end')


def kubo_pins(kind: str) -> set[str]:
    return {pin['Cid'] for pin in kubo(f'pin/ls?stream=true&type={kind}')}


def kubo_has_pin(cid: str) -> bool:
    try:
        kubo('pin/ls?type=recursive', [cid])
    except RequestError as error:
        if 'not pinned' not in str(error):
            raise
        return False
    return True


def peer_statuses(query: str = '') -> dict[str, str]:
    pins = request(REST_PORT, 'GET', '/pins?local=true' + query)
    return {pin['cid']: status['status'] for pin in pins for status in pin['peer_map'].values()}

# ---- actions ----


def in_parallel(threads: int, function: Callable[[Any], object], items: Iterable[Any]) -> None:
    with ThreadPoolExecutor(threads) as pool:
        list(pool.map(function, items))


def kubo_pin_list(cids: list[str]) -> None:
    """Pins without a peer, in the fastest known way: a block that links to all CIDs lets Kubo fetch them together."""
    links = json.dumps([{'/': cid} for cid in cids]).encode()
    parent = kubo('dag/put', file=links)[0]['Cid']['/']
    kubo('refs?recursive=false', [parent])
    kubo('pin/add?recursive=true', [parent] + cids)
    kubo('pin/rm?recursive=true', [parent])


def act(action: str, folder: Path, cids: list[str], mount: Path | None) -> None:
    lists = [cids[first:first + KUBO_LIST_LENGTH] for first in range(0, len(cids), KUBO_LIST_LENGTH)]
    if action == 'import' and mount:
        shutil.copyfile(folder / 'dump', mount / 'state/import')
    elif action == 'recover':
        request(REST_PORT, 'POST', '/pins/recover?local=true')
        connections.by_port[REST_PORT].close()  # The peer might close the idle connection before its next use.
    elif action == 'delete':
        if mount:
            (mount / 'state/allow').write_text(f'{len(cids)}\n')
        in_parallel(REST_CLIENTS, lambda cid: request(REST_PORT, 'DELETE', f'/pins/{cid}'), cids)
    elif action == 'batch-unpin' and mount:
        (mount / 'state/allow').write_text(f'{len(cids)}\n')
        (mount / 'batch').write_text(''.join(f'-{cid}\n' for cid in cids))
    elif action == 'kubo-pin':
        in_parallel(KUBO_CLIENTS, kubo_pin_list, lists)
    elif action == 'kubo-unpin':
        in_parallel(KUBO_CLIENTS, lambda part: kubo('pin/rm?recursive=true', part), lists)
    elif action != 'resume':
        sys.exit(f'the action {action} is unknown, or needs --mount')

# ---- waiting ----


class Watch:
    """A stopwatch that waits for conditions, and counts the calls to Kubo that it makes."""

    def __init__(self) -> None:
        self.began = time.monotonic()
        self.polls = 0

    def seconds(self) -> float:
        return time.monotonic() - self.began

    def pause(self) -> None:
        time.sleep(max(SHORTEST_PAUSE_S, PAUSE_SHARE * self.seconds()))

    def await_each(self, cids: Iterable[str], is_pinned: bool) -> None:
        for cid in cids:
            self.polls += 1
            while kubo_has_pin(cid) != is_pinned:
                self.pause()
                self.polls += 1

    def await_kubo(self, cids: list[str], is_pinned: bool) -> None:
        """Lists Kubo's pins only once, because that is costly. After a sample, about as many CIDs are left as it has."""
        self.await_each(random.sample(cids, math.isqrt(len(cids))), is_pinned)
        pins = kubo_pins('recursive')
        self.polls += 1
        self.await_each((cid for cid in cids if (cid in pins) != is_pinned), is_pinned)

    def await_peer(self) -> None:
        while peer_statuses('&filter=pin_queued,pinning,unpin_queued,unpinning'):
            time.sleep(SHORTEST_PAUSE_S)


def measure(folder: Path, action: str, peer: int | None, mount: Path | None) -> None:
    cids = (folder / 'cids').read_text().split()
    watch = Watch()
    if peer:
        os.kill(peer, signal.SIGCONT)
    act(action, folder, cids, mount)
    watch.await_kubo(cids, action not in UNPINNING_ACTIONS)
    if peer:
        watch.await_peer()
    (folder / 'measurement').write_text(f'{watch.seconds():.6f} {watch.polls}\n')

# ---- checks ----


def expect(what: str, found: set[str], wanted: set[str]) -> None:
    if found != wanted:
        sys.exit(f'{what}: {len(wanted - found)} are missing and {len(found - wanted)} are unexpected, '
                 f'such as {min(found ^ wanted)}')


def verify(folder: Path, action: str, peer: int | None) -> None:
    wanted = set() if action in UNPINNING_ACTIONS else set((folder / 'cids').read_text().split())
    expect("Kubo's recursive pins", kubo_pins('recursive') - {EMPTY_FOLDER}, wanted)
    expect("Kubo's direct pins", kubo_pins('direct'), set())
    expect("Kubo's incomplete pins", {pin['Cid'] for pin in kubo('pin/verify')}, set())
    if peer:
        statuses = {f'{cid} {status}' for cid, status in peer_statuses().items()}
        expect("the peer's statuses", statuses, {f'{cid} pinned' for cid in wanted})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('command', choices=('make', 'measure', 'verify'))
    parser.add_argument('folder', type=Path)
    parser.add_argument('values', nargs='+', help='PINS and LEAVES, or ACTION')
    parser.add_argument('--peer', type=int, help='the process of the peer, which a measurement resumes by SIGCONT')
    parser.add_argument('--mount', type=Path, help='the mount point, if the peer is a pinfs')
    options = parser.parse_args()
    if options.command == 'make':
        make(options.folder, *map(int, options.values))
    elif options.command == 'measure':
        measure(options.folder, options.values[0], options.peer, options.mount)
    else:
        verify(options.folder, options.values[0], options.peer)


main()
