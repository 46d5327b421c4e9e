"""photo.py FILE:KIND:BYTES...: writes JPEG files of that size. Seen upright, each has a blue sky, a green ground, and a red upper
left corner. KIND is the orientation in the Exif data, from 1 to 8, or one of these:

  none     no Exif data
  large    a thumbnail of 50 kB
  outside  the offset of the thumbnail leads out of the Exif data
  tags     a directory that claims 65535 tags
  noise    a thumbnail that is no picture
  bomb     a thumbnail that claims 30000 pixels per side
"""
import struct
import sys

COLUMNS, ROWS = 20, 14  # blocks of 8 by 8 pixels, each in one colour
SKY, GROUND, CORNER = (150, 190, 70), (120, 90, 80), (90, 90, 230)  # as YCbCr


def segment(marker, data):
    return struct.pack('>HH', marker, len(data) + 2) + data


def colour(x, y, orientation):
    """x and y go from -1 to 1 in the stored picture."""
    x, y = {2: (-x, y), 3: (-x, -y), 4: (x, -y), 5: (y, x), 6: (-y, x), 7: (-y, -x), 8: (y, -x)}.get(orientation, (x, y))
    return GROUND if y > 0 else SKY if x > 0 else CORNER


def picture(orientation, size=(8 * ROWS, 8 * COLUMNS)):
    """All segments after the start. Each block has only its mean, whose number of bits has a code of four bits."""
    bits, last = '', [0, 0, 0]
    for row in range(ROWS):
        for column in range(COLUMNS):
            for i, value in enumerate(colour((2 * column + 1) / COLUMNS - 1, (2 * row + 1) / ROWS - 1, orientation)):
                step, last[i] = value - 128 - last[i], value - 128
                n = abs(step).bit_length()
                bits += f'{n:04b}' + (f'{step if step > 0 else step + 2 ** n - 1:0{n}b}' if n else '') + '0'
    bits += '1' * (-len(bits) % 8)
    return (segment(0xffdb, b'\0' + b'\x08' * 64)
            + segment(0xffc0, struct.pack('>BHHB', 8, *size, 3) + b'\1\x11\0\2\x11\0\3\x11\0')
            + segment(0xffc4, b'\0' + bytes([0, 0, 0, 12] + [0] * 12) + bytes(range(12)))
            + segment(0xffc4, b'\x10' + bytes([1] + [0] * 15) + b'\0')
            + segment(0xffda, b'\3\1\0\2\0\3\0\0\x3f\0')
            + int(bits, 2).to_bytes(len(bits) // 8, 'big').replace(b'\xff', b'\xff\0') + b'\xff\xd9')


def exif(kind, orientation):
    """As with cameras, notes of the maker lie between the two directories. Odd orientations are little-endian."""
    order = '<' if orientation % 2 else '>'
    thumbnail = b'\xff\xd8' + (b'\xff\xc0noise' if kind == 'noise' else picture(1, (30000, 30000)) if kind == 'bomb' else PICTURES[orientation])
    thumbnail = thumbnail.ljust(50000 if kind == 'large' else 6000, b'\0')
    second = 9000
    first = struct.pack(order + 'HIHHHIHHI', 42, 8, 65535 if kind == 'tags' else 1, 0x112, 3, 1, orientation, 0, second)
    return segment(0xffe1, b'Exif\0\0' + ((b'II' if order == '<' else b'MM') + first).ljust(second, b'\0') + struct.pack(
        order + 'HHHIIHHIII', 2, 0x201, 4, 1, 0xfffffff0 if kind == 'outside' else second + 30, 0x202, 4, 1, len(thumbnail), 0) + thumbnail)


PICTURES = {orientation: picture(orientation) for orientation in range(1, 9)}
for argument in sys.argv[1:]:
    path, kind, size = argument.rsplit(':', 2)
    orientation = int(kind) if kind.isdigit() else 1
    with open(path, 'wb') as file:
        file.write((b'\xff\xd8' + segment(0xffe0, b'JFIF\0\1\1\0\0\1\0\1\0\0') + (b'' if kind == 'none' else exif(kind, orientation))
                    + PICTURES[orientation]).ljust(int(size), b'\0'))
