#!/usr/bin/env python3
"""line.py NEAR FAR MBITS MS: joins two TAP devices by a line with this rate in each direction, and this round trip.

It works on kernels without netem. Unlike delay.py, it delays packets, so TCP behaves as on a real line.
"""
import collections
import fcntl
import os
import select
import struct
import sys
import time

TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000
QUEUE_S = 0.1  # A packet is dropped if it would wait longer than this for the line.


def open_tap(name: str) -> int:
    tap = os.open('/dev/net/tun', os.O_RDWR)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack('16sH22x', name.encode(), IFF_TAP | IFF_NO_PI))
    return tap


def carry(near: int, far: int, bytes_per_s: float, delay_s: float) -> None:
    other_end = {near: far, far: near}
    busy_until = {near: 0.0, far: 0.0}
    in_flight: dict[int, collections.deque[tuple[float, bytes]]] = {tap: collections.deque() for tap in other_end}
    while True:
        arrivals = [packets[0][0] for packets in in_flight.values() if packets]
        timeout_s = max(0.0, min(arrivals) - time.monotonic()) if arrivals else None
        readable = select.select([near, far], [], [], timeout_s)[0]
        now = time.monotonic()
        for tap in readable:
            packet = os.read(tap, 65536)
            if busy_until[tap] - now <= QUEUE_S:
                busy_until[tap] = max(busy_until[tap], now) + len(packet) / bytes_per_s
                in_flight[tap].append((busy_until[tap] + delay_s, packet))
        for tap, packets in in_flight.items():
            while packets and packets[0][0] <= now:
                os.write(other_end[tap], packets.popleft()[1])


carry(open_tap(sys.argv[1]), open_tap(sys.argv[2]), float(sys.argv[3]) * 1e6 / 8, float(sys.argv[4]) / 2000)
