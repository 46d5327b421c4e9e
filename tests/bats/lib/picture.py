"""picture.py FILE...: writes a small landscape as PNG to each file, in colours that depend on its position in the list."""
import colorsys
import math
import struct
import sys
import zlib

WIDTH, HEIGHT = 480, 320


def chunk(kind, data):
    return struct.pack('>I', len(data)) + kind + data + struct.pack('>I', zlib.crc32(kind + data))


def colour(hue, light):
    return bytes(int(255 * part) for part in colorsys.hls_to_rgb(hue % 1, light, 0.55))


for number, path in enumerate(sys.argv[1:]):
    hills = [HEIGHT * (0.62 + 0.12 * math.sin(x / 60 + 2 * number)) for x in range(WIDTH)]
    rows = []
    for y in range(HEIGHT):
        sky, ground = colour(0.57 + 0.23 * number, 0.55 + y / 900), colour(0.3 + 0.11 * number, 0.5 - y / 1200)
        rows.append(b'\0' + b''.join(ground if y > hill else sky for hill in hills))
    with open(path, 'wb') as file:
        file.write(b'\x89PNG\r\n\x1a\n' + chunk(b'IHDR', struct.pack('>IIBBBBB', WIDTH, HEIGHT, 8, 2, 0, 0, 0))
                   + chunk(b'IDAT', zlib.compress(b''.join(rows))) + chunk(b'IEND', b''))
