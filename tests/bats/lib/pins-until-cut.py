#!/usr/bin/env python3
"""Pins and unpins in a Kubo until its power fails, and checks the answered changes after the restart.

  pins-until-cut.py cut DISK PID ROUND STATE
      makes changes with four clients. In the middle of them, it cuts off the file system DISK, and kills Kubo, which is
      the process PID. It adds the answered changes to the file STATE.
  pins-until-cut.py check STATE
      fails unless Kubo has these changes, and a collection keeps all that is pinned.

Kubo's API is at the socket $IPFS_PATH/api.sock. ROUND chooses the content, and the moment of the failure.
"""
import base64
import fcntl
import hashlib
import http.client
import json
import os
import random
import signal
import socket
import struct
import subprocess
import sys
import threading

BLOCKS = 400  # in each round
CLIENTS = 4
SHUT_DOWN = 0x8004587D  # EXT4_IOC_SHUTDOWN
WITHOUT_JOURNAL = 2  # EXT4_GOING_FLAGS_NOLOGFLUSH


def call(request: str, upload: bytes = b'') -> list[dict]:
    """Returns the JSON documents of Kubo's answer."""
    connection = http.client.HTTPConnection('127.0.0.1')
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(os.environ['IPFS_PATH'] + '/api.sock')
    if upload:
        body = b'--edge\r\nContent-Disposition: form-data; name="file"\r\n\r\n' + upload + b'\r\n--edge--\r\n'
        connection.request('POST', '/api/v0/' + request, body, {'Content-Type': 'multipart/form-data; boundary=edge'})
    else:
        connection.request('POST', '/api/v0/' + request)
    answer = connection.getresponse()
    text = answer.read()
    if answer.status != 200:
        raise OSError(text)
    return [json.loads(line) for line in text.splitlines()]


def add_blocks(seed: str) -> list[str]:
    """Gives Kubo new blocks without pins, and returns their CIDs."""
    header = b'\xa2\x65roots\x80\x67version\x01'
    car, cids = bytes([len(header)]) + header, []
    for number in range(BLOCKS):
        data = f'{seed} {number}'.encode()
        cid = b'\x01\x55\x12\x20' + hashlib.sha256(data).digest()
        car += bytes([len(cid + data)]) + cid + data
        cids.append('b' + base64.b32encode(cid).decode().lower().rstrip('='))
    call('dag/import?pin-roots=false', car)
    return cids


def change(cids: list[str], answered: dict[str, bool], progress: threading.Semaphore) -> None:
    """Pins each CID, some with a name, and unpins every other one. `answered` says whether a CID must be pinned."""
    try:
        for number, cid in enumerate(cids):
            call(f'pin/add?arg={cid}' + ('&name=named' if number % 3 == 0 else ''))
            if number % 2:
                call(f'pin/rm?arg={cid}')
            answered[cid] = number % 2 == 0
            progress.release()
    except (OSError, ValueError, http.client.HTTPException) as error:
        print('a client has stopped:', error)  # That is expected when the power has failed.


def load(state: str) -> dict[str, bool]:
    if not os.path.exists(state):
        return {}
    with open(state) as file:
        return json.load(file)


def cut(disk: str, kubo: str, seed: str, state: str) -> None:
    answered, progress = load(state), threading.Semaphore(0)
    cids = add_blocks(seed)
    subprocess.run(['sync', '-f', disk], check=True)  # Kubo does not sync blocks.
    folder = os.open(disk, os.O_RDONLY)
    clients = [threading.Thread(target=change, args=(cids[i::CLIENTS], answered, progress)) for i in range(CLIENTS)]
    for client in clients:
        client.start()
    for _ in range(random.Random(seed).randrange(10, BLOCKS // 4)):
        assert progress.acquire(timeout=60), 'Kubo makes no changes'
    fcntl.ioctl(folder, SHUT_DOWN, struct.pack('I', WITHOUT_JOURNAL))
    os.kill(int(kubo), signal.SIGKILL)
    for client in clients:
        client.join()
    assert not answered.keys() >= set(cids), 'the power has failed only after the last change'
    with open(state, 'w') as file:
        json.dump(answered, file)


def check(state: str) -> None:
    answered = load(state)
    pins = set(call('pin/ls?type=recursive&names=true')[0]['Keys'])
    wrong = [cid for cid, is_pinned in answered.items() if is_pinned != (cid in pins)]
    assert not wrong, f'answered changes are lost: {wrong}'
    collected = call('repo/gc')
    assert collected and not any('Error' in line for line in collected), collected
    blocks = {line['Ref'] for line in call('refs/local')}
    missing = [cid for cid in pins if cid.startswith('bafk') and cid not in blocks]
    assert not missing, f'the collection has deleted pinned blocks: {missing}'
    print(f'{sum(answered.values())} pins and {len(answered) - sum(answered.values())} unpins have lasted')


{'cut': cut, 'check': check}[sys.argv[1]](*sys.argv[2:])
