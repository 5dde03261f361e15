# SPDX-License-Identifier: Apache-2.0
"""`remote.py COMMAND…` on the host stands in for a process that `remote.py` in the guest starts.

Input, output, the exit code and SIGTERM are passed on, as lines of JSON over a link of their own.
When the stand-in is killed, so is the process.
"""

import contextlib
import json
import os
import signal
import socket
import subprocess
import sys
import threading

GUEST = ("10.78.0.1", 7)
sending = threading.Lock()
reaping = threading.Lock()  # who starts after a kill finds the card free


def aside(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def send(link, kind, value=None):
    with sending, contextlib.suppress(OSError):
        link.sendall(json.dumps([kind, value]).encode() + b"\n")


def received(link):
    with contextlib.suppress(OSError):
        yield from map(json.loads, link.makefile())


def forward(link, kind, fd):
    while data := os.read(fd, 65536):
        send(link, kind, data.decode("latin-1"))
    send(link, kind, "")


def report(link, child):
    errors = aside(forward, link, "stderr", child.stderr.fileno())
    forward(link, "stdout", child.stdout.fileno())
    errors.join()
    send(link, "exit", child.wait())


def run(link):
    messages = received(link)
    _, argv = next(messages)
    with reaping:
        child = subprocess.Popen(["env", *argv], bufsize=0, stdin=subprocess.PIPE,
                                 stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    aside(report, link, child)
    for kind, value in messages:
        if kind == "terminate":
            child.terminate()
        elif value:
            with contextlib.suppress(BrokenPipeError):
                child.stdin.write(value.encode("latin-1"))
        else:
            child.stdin.close()
    with reaping:
        child.kill()
        child.wait()


def serve():
    server = socket.create_server(GUEST)
    print('{"ready": true}', flush=True)
    while True:
        aside(run, server.accept()[0])


def stand_in(argv):
    link = socket.create_connection(GUEST)
    send(link, "run", argv)
    signal.signal(signal.SIGTERM, lambda *_: aside(send, link, "terminate"))
    aside(forward, link, "stdin", 0)
    for kind, value in received(link):
        if kind == "exit":
            return value if value >= 0 else 128 - value
        stream = sys.stdout if kind == "stdout" else sys.stderr
        stream.buffer.write(value.encode("latin-1"))
        stream.flush()
    return "remote: the guest has gone"


if __name__ == "__main__":
    sys.exit(stand_in(sys.argv[1:]) if sys.argv[1:] else serve())
