# SPDX-License-Identifier: Apache-2.0
"""senders.py N EACH: from N addresses, EACH datagrams to Apus, every one from a port of its own.
Every other one is in fragments."""

import socket
import sys
import time

APUS = "10.77.0.1"
METATRAFFIC, CLOSED = 7410, 9


def await_apus():
    """Returns when it says that a port is closed."""
    with socket.socket(type=socket.SOCK_DGRAM) as knock:
        knock.connect((APUS, CLOSED))
        try:
            while True:
                knock.send(b"?")
                time.sleep(0.2)
        except ConnectionRefusedError:
            pass


await_apus()
for sender in range(int(sys.argv[1])):
    for n in range(int(sys.argv[2])):
        with socket.socket(type=socket.SOCK_DGRAM) as out:
            out.setsockopt(socket.SOL_IP, socket.IP_TRANSPARENT, 1)  # any source address
            out.bind((f"10.77.0.{100 + sender}", 0))
            out.sendto(bytes(3000 if n % 2 else 100), (APUS, METATRAFFIC))
        time.sleep(0.01)
await_apus()
