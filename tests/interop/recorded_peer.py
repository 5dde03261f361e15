# SPDX-License-Identifier: Apache-2.0
"""Stands in for the participant that sent a capture: recorded_peer.py CAPTURE.

It listens on the recorded ports of 127.0.0.1, offers the recorded DATA and DATA_FRAG submessages again and again
to the first participant of the host, and is a reliable reader of whatever it is offered. It prints the user
changes that it sends and receives, once each, as
{"way": "sent" or "received", "topic": ..., "seq": ..., "qos": {PID: hex}, "payload": hex}.
"""

import collections
import json
import select
import socket
import struct
import sys
import time

from forged_announcement import submessage

ACKNACK, HEARTBEAT, GAP, DATA, DATA_FRAG = 0x06, 0x07, 0x08, 0x15, 0x16
SPDP, PUBLICATIONS, TYPE_REQUESTS, TYPE_REPLIES = (bytes.fromhex(eid) for eid in (
    "000100c2", "000003c2", "000300c3", "000301c3"))
METATRAFFIC_PORT, USER_PORT = 7410, 7411
PERIOD_S = 0.1


def datagrams(path):
    """The UDP payloads of a pcapng file of Ethernet frames."""
    with open(path, "rb") as file:
        content = file.read()
    while content:
        kind, length = struct.unpack_from("<II", content)
        if kind == 6:
            yield content[28 + 42:28 + struct.unpack_from("<I", content, 20)[0]]
        content = content[length:]


def submessages(datagram):
    at = 20
    while at + 4 <= len(datagram):
        kind, flags, length = struct.unpack_from("<BBH", datagram, at)
        yield kind, flags, datagram[at + 4:at + 4 + length]
        at += 4 + length


def parameters(data):
    """A little-endian parameter list, and what follows it."""
    found = {}
    while (head := struct.unpack_from("<HH", data))[0] != 1:
        found[head[0]], data = data[4:4 + head[1]], data[4 + head[1]:]
    return found, data[4:]


def number(seq):
    return struct.pack("<iI", 0, seq)


class Change(collections.namedtuple("Change", "kind flags body")):
    """A DATA or DATA_FRAG."""
    writer = property(lambda self: self.body[8:12])
    seq = property(lambda self: struct.unpack_from("<I", self.body, 16)[0])
    is_builtin = property(lambda self: self.writer[3] >= 0xc0)

    def split(self):
        """Its inline QoS and its payload."""
        rest = self.body[4 + struct.unpack_from("<H", self.body, 2)[0]:]
        return parameters(rest) if self.flags & 2 else ({}, rest)

    def record(self):
        return parameters(self.split()[1][4:])[0]

    def for_all(self, seq):
        """The submessage for any reader, under that sequence number."""
        return submessage(self.kind, self.flags, self.body[:4] + bytes(4) + self.writer + number(seq) + self.body[20:])


class Peer:
    def __init__(self, path):
        self.streams, self.topics, self.printed, self.count = collections.defaultdict(list), {}, set(), 0
        for datagram in datagrams(path):
            self.header = datagram[:20]
            for change in (Change(*one) for one in submessages(datagram) if one[0] in (DATA, DATA_FRAG)):
                self.streams[change.writer].append(change)
                self.note("sent", change)
        self.replies = self.streams.pop(TYPE_REPLIES, [])
        self.reply_seq, self.received, self.readers = 0, set(), {}
        self.sockets = []
        for pid in (0x0032, 0x0031):
            self.sockets.append(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
            self.sockets[-1].bind(("127.0.0.1", struct.unpack_from("<I", self.streams[SPDP][0].record()[pid], 4)[0]))

    def note(self, way, change):
        if change.writer == PUBLICATIONS and change.kind == DATA and change.flags & 4:
            record = change.record()
            self.topics[way, record[0x005a][12:]] = record[0x0005][4:].rstrip(b"\0").decode()
        topic = self.topics.get((way, change.writer))
        if topic and (topic, change.seq) not in self.printed:
            self.printed.add((topic, change.seq))
            qos, payload = change.split()
            print(json.dumps({"way": way, "topic": topic, "seq": change.seq, "payload": payload.hex(),
                              "qos": {f"{pid:04x}": value.hex() for pid, value in qos.items()}}), flush=True)

    def send(self, is_builtin, content):
        self.sockets[not is_builtin].sendto(self.header + content,
                                            ("127.0.0.1", METATRAFFIC_PORT if is_builtin else USER_PORT))

    def heartbeat(self, writer, first, last):
        self.count += 1
        ends = self.readers.get(writer, bytes(4)) + writer
        self.send(writer[3] >= 0xc0, submessage(
            HEARTBEAT, 2, ends + number(first) + number(last) + struct.pack("<I", self.count)))

    def offer(self):
        for writer, changes in self.streams.items():
            if writer != SPDP:
                self.heartbeat(writer, changes[0].seq, changes[-1].seq)
            for change in changes:
                self.send(change.is_builtin, change.for_all(change.seq))

    def answer_with_all_types(self):
        """Apus takes from a reply what it has asked for, whichever request the reply names."""
        self.heartbeat(TYPE_REPLIES, self.reply_seq + 1, self.reply_seq)
        for reply in self.replies:
            self.reply_seq += 1
            self.send(True, reply.for_all(self.reply_seq))

    def receive(self, datagram):
        for kind, flags, body in submessages(datagram):
            if kind == HEARTBEAT:
                self.acknowledge(datagram[8:20], body)
            elif kind == ACKNACK:
                self.readers[body[4:8]] = body[:4]  # the reader of an Apus writer waits to be named
            elif kind == GAP:
                start, base = struct.unpack_from("<I4xI", body, 12)
                self.received.update((body[4:8], seq) for seq in range(start, base))
            elif kind in (DATA, DATA_FRAG):
                change = Change(kind, flags, body)
                if not change.is_builtin and ("received", change.writer) not in self.topics:
                    continue  # the change overtook its writer's announcement, and is asked for later
                self.received.add((change.writer, change.seq))
                self.note("received", change)
                if change.writer == TYPE_REQUESTS:
                    self.answer_with_all_types()

    def acknowledge(self, prefix, heartbeat):
        """Asks for the first change that is missing, or acknowledges all."""
        first, last = struct.unpack_from("<I4xI", heartbeat, 12)
        base = next((seq for seq in range(first, last + 1) if (heartbeat[4:8], seq) not in self.received), last + 1)
        wanted = struct.pack("<II", 1, 1 << 31) if base <= last else bytes(4)
        self.count += 1
        self.send(heartbeat[7] >= 0xc0, submessage(0x0e, 0, prefix) + submessage(
            ACKNACK, 2, heartbeat[:8] + number(base) + wanted + struct.pack("<I", self.count)))

    def run(self):
        while True:
            self.offer()
            end = time.monotonic() + PERIOD_S
            while (left := end - time.monotonic()) > 0:
                for ready in select.select(self.sockets, [], [], left)[0]:
                    self.receive(ready.recv(65536))


if __name__ == "__main__":
    Peer(sys.argv[1]).run()
