#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: examples/iex gives the books of a feed, notices gaps, and explains damaged packets and files.

Method: generated packets go through a capture file, the exchange and the handler. A dictionary keeps the same books.
Usage: test_iex.py EXCHANGE HANDLER STRATEGY
"""
import os
import random
import socket
import struct
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

EXCHANGE, HANDLER, STRATEGY = sys.argv[1:4]
GROUP = "233.215.21.4"


def message(kind, symbol, size, price, flags=1):
    return struct.pack("<cBq8sIq", kind, flags, 1, symbol.ljust(8).encode(), size, price) + bytes(8 * (kind == b"T"))


def packet(number, *messages, session=7, protocol=0x8004):
    payload = b"".join(struct.pack("<H", len(one)) + one for one in messages)
    return struct.pack("<BBHIIHHqqq", 1, 0, protocol, 1, session, len(payload), len(messages), 0, number,
                       9000 * number) + payload


def ip(payload, to=GROUP, fragment=0):
    return struct.pack("!BBHHHBBH4s4sHHHH", 0x45, 0, 28 + len(payload), 0, fragment, 1, 17, 0, bytes([10, 0, 0, 1]),
                       socket.inet_aton(to), 1, 10378, 8 + len(payload), 0) + payload


def ethernet(payload, tags=b"", **options):
    return bytes(12) + tags + b"\x08\x00" + ip(payload, **options)


def pcap(frames, order="<", magic=0xa1b2c3d4, link=1, snapshot=65535):
    return struct.pack(order + "IHHiIII", magic, 2, 4, 0, 0, snapshot, link) + b"".join(
        struct.pack(order + "IIII", 1, at, len(frame[:snapshot]), len(frame)) + frame[:snapshot]
        for at, frame in enumerate(frames))


def pcapng(frames):
    def block(kind, body):
        body += bytes(-len(body) % 4)
        return struct.pack("<II", kind, len(body) + 12) + body + struct.pack("<I", len(body) + 12)

    return block(0x0a0d0d0a, struct.pack("<IHHq", 0x1a2b3c4d, 1, 0, -1)) + block(1, struct.pack("<HHI", 1, 0, 0)) + \
        b"".join(block(6, struct.pack("<IIIII", 0, 0, 0, len(frame), len(frame)) + frame) for frame in frames)


class Iex(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.file = Path(scratch.name, "feed.pcap")
        os.environ.update(APUS_INTERFACES="lo", APUS_SHM_DIRECTORY=scratch.name + "/shm")

    def start(self, *command, **environment):
        process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                   env=os.environ | environment)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def play(self, content, *options):
        self.file.write_bytes(content)
        done = subprocess.run([EXCHANGE, *options, self.file], capture_output=True, text=True, timeout=60)
        return done.returncode, done.stdout + done.stderr

    def handle(self, captures, *options):
        """The handler's exit code and output. All packets fit its socket, so a busy host loses none."""
        handler = self.start(HANDLER, *options)
        while (line := handler.stdout.readline()) != "ready\n":
            self.assertTrue(line)
        for capture in captures:
            self.assertEqual(self.play(capture)[0], 0)
        handler.terminate()
        output = handler.communicate(timeout=60)[0]
        return handler.returncode, output

    def test_books_and_trades_reach_both_strategies(self):
        draw, symbols = random.Random(1), ["A", "SPY", "EIGHTLEN"]
        sides = {(symbol, kind): {} for symbol in symbols for kind in (b"8", b"5")}
        messages, trades = [], []
        for _ in range(1000):
            kind, symbol = draw.choice([b"8", b"5", b"8", b"5", b"T", b"H"]), draw.choice(symbols)
            size, price = draw.choice([0, 100, 200, 300]), 100 * draw.randrange(1000, 1040)
            messages.append(message(kind, symbol, size, price))
            sides.get((symbol, kind), {})[price] = size
            trades += [size] * (kind == b"T")
        strategies = [self.start(STRATEGY, *symbols, APUS_SHM=shm) for shm in ("on", "off")]
        code, output = self.handle([pcap(ethernet(packet(at + 1, *messages[at:at + 10])) for at in range(0, 1000, 10))],
                                   "--strategies", "2", *symbols)
        self.assertEqual(code, 0, output)
        self.assertIn("messages: 1000,", output)
        self.assertIn("pauses: p10 90, p25 90, p50 90 us", output)
        self.assertIn(f"traded: {sum(trades)} shares of 3 symbols", output)
        expected = f"{len(trades)} trades, {sum(trades)} shares\n"
        for symbol in symbols:
            bids, asks = (sorted(level for level in sides[symbol, kind].items() if level[1]) for kind in (b"8", b"5"))
            top = f"{symbol}: {bids[-1][1]} at {bids[-1][0] / 1e4:.4f}, {asks[0][1]} at {asks[0][0] / 1e4:.4f}"
            self.assertIn(f"{top}; {len(bids)} and {len(asks)} levels", output)
            expected += top + "\n"
        for strategy in strategies:
            self.assertIn(expected, strategy.communicate(timeout=60)[0])

    def test_gaps_repeats_and_bad_packets(self):
        bid, trade = message(b"8", "SPY", 100, 10000), message(b"T", "SPY", 5, 10000)
        packets = [packet(1, bid, trade), packet(1, bid, trade), packet(2, trade, trade), packet(4, trade)[:-1],
                   packet(4, trade)[:20], packet(4, trade[:20]), packet(4, trade, protocol=0x8003), packet(6),
                   packet(6, message(b"5", "SPY", 7, 20000))]
        strategy = self.start(STRATEGY, "SPY")
        code, output = self.handle([pcap(map(ethernet, packets))], "--strategies", "1")
        self.assertEqual(code, 1)
        for part in ("is truncated: its header announces more", "20 bytes is truncated within its header", "too short",
                     "not of IEX's DEEP", "messages 4 to 5 are missing", "gaps: 1, with 2 messages; 3 repeated",
                     "4 bad", "traded: 10 shares"):
            self.assertIn(part, output)
        self.assertIn("SPY: 100 at 1.0000, 7 at 2.0000 (doubtful)", strategy.communicate(timeout=60)[0])

    def test_a_new_session_has_new_books(self):
        packets = [packet(5, message(b"8", "SPY", 1, 30000)), packet(1, message(b"8", "SPY", 2, 10000), session=8)]
        code, output = self.handle([pcap(map(ethernet, packets))], "SPY")
        self.assertEqual(code, 0)
        self.assertIn("joined at message 5", output)
        self.assertIn("SPY: 2 at 1.0000, 0 at 0.0000; 1 and 0 levels", output)

    def test_forms_of_a_capture(self):
        forms = [lambda p: pcapng([ethernet(p)]), lambda p: pcap([ethernet(p)], ">"),
                 lambda p: pcap([ethernet(p)], magic=0xa1b23c4d), lambda p: pcap([ip(p)], link=101),
                 lambda p: pcap([ethernet(p, b"\x88\xa8\0\1\x81\0\0\2") + bytes(4)]),
                 lambda p: pcap([bytes(14) + b"\x08\x00" + ip(p)], link=113),
                 lambda p: pcap([b"\x08\x00" + bytes(18) + ip(p)], link=276),
                 lambda p: pcap([bytes(12) + b"\x08\x06" + bytes(28), ethernet(p, to="127.0.0.1"), ethernet(p)])]
        code, output = self.handle(form(packet(at + 1, message(b"T", "SPY", 1, 1))) for at, form in enumerate(forms))
        self.assertEqual(code, 0, output)
        self.assertIn(f"traded: {len(forms)} shares", output)

    def test_damaged_files(self):
        frames = [ethernet(packet(1))] * 2
        for content, cause in ((b"", "is no pcap"), (b"\x28\xb5\x2f\xfd" + bytes(40), "unpack"),
                               (pcap([]), "has no UDP datagram"), (pcap(frames)[:-1], "after frame 1: truncated"),
                               (pcapng(frames)[:-9], "after frame 1: truncated"),
                               (pcap(frames, snapshot=60), "larger snapshot length"),
                               (pcap(frames, link=105), "link layer"),
                               (pcap([ethernet(b"x", to="127.0.0.1")]), "--to plays unicast"),
                               (pcap([*frames, ethernet(b"x", fragment=0x2000)]), "1 IP fragments")):
            code, output = self.play(content)
            self.assertEqual(code, 1, cause)
            self.assertIn(cause, output)


unittest.main(argv=sys.argv[:1])
