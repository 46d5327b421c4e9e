"""identity.py TEXT: prints the peer ID and the private key of the Ed25519 identity that TEXT determines."""
import binascii
import ctypes
import os
import sys

BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"

# This runs for each peer, and libsodium loads much faster than OpenSSL.
sodium = ctypes.CDLL("libsodium.so")
text = os.fsencode(sys.argv[1])
seed, public, secret = (ctypes.create_string_buffer(size) for size in (32, 32, 64))
sodium.crypto_hash_sha256(seed, text, ctypes.c_ulonglong(len(text)))
sodium.crypto_sign_seed_keypair(public, secret, seed)

# The ID is an identity multihash. Its first byte is zero, which is the digit "1".
number, digits = int.from_bytes(b"\x24\x08\x01\x12\x20" + public.raw, "big"), ""
while number:
    number, digit = divmod(number, 58)
    digits = BASE58[digit] + digits
print("1" + digits, binascii.b2a_base64(b"\x08\x01\x12\x40" + secret.raw, newline=False).decode())
