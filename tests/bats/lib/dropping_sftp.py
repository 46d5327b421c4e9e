#!/usr/bin/env python3
"""An SFTP server on standard input and output whose connection can drop, for sshfs -o ssh_command.

The files in the folder $SFTP_CONTROL steer it. While `drop` exists, the connection ends after a further
megabyte in either direction, and that file is deleted. `fail` does the same, but is renamed to `offline`.
While `offline` exists, each connection is refused.
"""

import os
import subprocess
import sys
import threading

CONTROL = os.environ["SFTP_CONTROL"]
DROP, FAIL, OFFLINE = (os.path.join(CONTROL, name) for name in ("drop", "fail", "offline"))


def relay(source, target):
    passed = 0
    while data := os.read(source, 65536):
        if os.path.exists(DROP) or os.path.exists(FAIL):
            passed += len(data)
        if passed > 1000000:
            if os.path.exists(FAIL):
                os.rename(FAIL, OFFLINE)
            else:
                os.unlink(DROP)
            break
        while data:
            data = data[os.write(target, data):]
    os._exit(0)


if os.path.exists(OFFLINE):
    sys.exit(1)
server = subprocess.Popen(["/usr/lib/openssh/sftp-server"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
threading.Thread(target=relay, args=(0, server.stdin.fileno())).start()
relay(server.stdout.fileno(), 1)
