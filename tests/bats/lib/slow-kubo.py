"""slow-kubo.py SOCKET PORT PATTERN SECONDS: relays a Unix socket to the Kubo at that port.

It delays each request whose command matches the regular expression by SECONDS, which can be "inf", and prints a line.
"""
import asyncio
import re
import sys


async def copy(source, target):
    while data := await source.read(65536):
        if re.match(b"POST /api/v0/" + sys.argv[3].encode(), data):
            print("stalled", flush=True)
            await asyncio.sleep(float(sys.argv[4]))
        target.write(data)
        await target.drain()
    target.close()


async def relay(from_client, to_client):
    from_kubo, to_kubo = await asyncio.open_connection("127.0.0.1", int(sys.argv[2]))
    await asyncio.gather(copy(from_client, to_kubo), copy(from_kubo, to_client), return_exceptions=True)


async def main():
    await (await asyncio.start_unix_server(relay, sys.argv[1])).serve_forever()


asyncio.run(main())
