"""identity.py TEXT: prints the peer ID and the private key of the Ed25519 identity that TEXT determines."""
import base64
import hashlib
import os
import subprocess
import sys

BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
PKCS8 = bytes.fromhex("302e020100300506032b657004220420")

seed = hashlib.sha256(os.fsencode(sys.argv[1])).digest()
public = subprocess.check_output("openssl pkey -inform DER -outform DER -pubout".split(), input=PKCS8 + seed)[-32:]

# The ID is an identity multihash. Its first byte is zero, which is the digit "1".
number, digits = int.from_bytes(b"\x24\x08\x01\x12\x20" + public, "big"), ""
while number:
    number, digit = divmod(number, 58)
    digits = BASE58[digit] + digits
print("1" + digits, base64.b64encode(b"\x08\x01\x12\x40" + seed + public).decode())
