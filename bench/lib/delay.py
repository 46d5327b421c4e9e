#!/usr/bin/env python3
"""delay.py ADDRESS PORT TARGET TARGET_PORT MS: forwards TCP connections, and adds MS to their round trip.

It works on kernels without netem. The bandwidth is not limited, and no packet is lost.
"""
import asyncio
import sys
import time

address, port, target, target_port, round_trip_ms = sys.argv[1:]
delay_s = float(round_trip_ms) / 2000


async def receive(reader, queue):
    try:
        while data := await reader.read(1 << 20):
            queue.put_nowait((time.monotonic() + delay_s, data))
    except ConnectionError:
        pass
    queue.put_nowait((time.monotonic() + delay_s, b''))


async def send(queue, writer):
    while True:
        due, data = await queue.get()
        await asyncio.sleep(due - time.monotonic())
        if not data:
            writer.close()
            return
        writer.write(data)


async def forward(near_reader, near_writer):
    far_reader, far_writer = await asyncio.open_connection(target, int(target_port))
    outward, inward = asyncio.Queue(), asyncio.Queue()
    await asyncio.gather(receive(near_reader, outward), send(outward, far_writer),
                         receive(far_reader, inward), send(inward, near_writer))


async def main():
    server = await asyncio.start_server(forward, address, int(port))
    print('listening', flush=True)
    await server.serve_forever()

asyncio.run(main())
