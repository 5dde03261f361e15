#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: examples/iex gives the books of a feed, merges two lines, notices gaps and restarts, and explains damage.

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
GROUP, LINE_B = "233.215.21.4", "233.215.21.132"


def message(kind, symbol, size, price, flags=1):
    return struct.pack("<cBq8sIq", kind, flags, 1, symbol.ljust(8).encode(), size, price) + bytes(8 * (kind in b"TB"))


def packet(number, *messages, session=7, protocol=0x8004, begin=0):
    payload = b"".join(struct.pack("<H", len(one)) + one for one in messages)
    return struct.pack("<BBHIIHHqqq", 1, 0, protocol, 1, session, len(payload), len(messages), 0, number,
                       begin + 9000 * number) + payload


def ip(payload, to=GROUP, fragment=0, port=10378):
    return struct.pack("!BBHHHBBH4s4sHHHH", 0x45, 0, 28 + len(payload), 0, fragment, 1, 17, 0, bytes([10, 0, 0, 1]),
                       socket.inet_aton(to), 1, port, 8 + len(payload), 0) + payload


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


def random_runs(count, length):
    """Packets of a feed that starts again at message 1, with later times and the same session id."""
    draw = random.Random(2)
    return [packet(number, message(draw.choice([b"8", b"5", b"T"]), draw.choice(["A", "SPY"]), draw.randrange(3) * 100,
                                   100 * draw.randrange(1000, 1010)), begin=run * 9000 * length)
            for run in range(count) for number in range(1, length + 1)]


def figures(output, *names):
    return [line for line in output.splitlines() if line.startswith(names)]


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

    def handle(self, captures, *options, packets=()):
        """The handler's exit code and output. All packets fit its socket, so a busy host loses none."""
        handler = self.start(HANDLER, *options)
        while (line := handler.stdout.readline()) != "ready\n":
            self.assertTrue(line)
        for capture in captures:
            self.assertEqual(self.play(capture)[0], 0)
        with socket.socket(type=socket.SOCK_DGRAM) as sender:
            sender.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton("127.0.0.1"))
            for one in packets:
                sender.sendto(one, (GROUP, 10378))
        handler.terminate()
        output = handler.communicate(timeout=60)[0]
        return handler.returncode, output

    def test_books_and_trades_reach_both_strategies(self):
        draw, symbols = random.Random(1), ["A", "SPY", "EIGHTLEN"]
        sides = {(symbol, kind): {} for symbol in symbols for kind in (b"8", b"5")}
        messages, trades = [], []
        for _ in range(1000):
            kind, symbol = draw.choice([b"8", b"5", b"8", b"5", b"T", b"P"]), draw.choice(symbols)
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
        expected += "0 odd lots, 0 in extended hours, 0 broken with 0 shares\n"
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
        code, output = self.handle([], "--strategies", "1", packets=packets)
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

    def test_a_gap_makes_quiet_symbols_doubtful(self):
        strategy = self.start(STRATEGY, "QUIET")
        self.handle([], "--strategies", "1", packets=[packet(1, message(b"8", "QUIET", 1, 10000)), packet(3)])
        self.assertIn("QUIET: 1 at 1.0000, 0 at 0.0000 (doubtful)", strategy.communicate(timeout=60)[0])

    def test_breaks_halts_and_sale_conditions_are_passed_on(self):
        def status(kind, symbol, letter):
            return message(kind, symbol, 0, 0, ord(letter))[:22 if kind == b"H" else 18]

        strategy = self.start(STRATEGY, "A", "B", "C")
        self.handle([], "--strategies", "1", packets=[packet(
            1, message(b"T", "A", 7, 1, 0x60), message(b"T", "A", 100, 1, 0x40), message(b"B", "A", 7, 1, 0x60),
            status(b"H", "A", "H"), status(b"O", "B", "O"), status(b"H", "C", "P"), status(b"H", "C", "T"))])
        empty = "0 at 0.0000, 0 at 0.0000"
        self.assertIn("2 trades, 107 shares\n1 odd lots, 2 in extended hours, 1 broken with 7 shares\n"
                      f"A: {empty} (halted)\nB: {empty} (halted)\nC: {empty}\n", strategy.communicate(timeout=60)[0])

    def test_a_capture_like_the_sample_of_iex(self):
        """Another group, eleven restarts, other traffic, and an end inside a frame."""
        packets = random_runs(12, 50)
        others = [ethernet(b"M-SEARCH", to="239.255.255.250", port=1900), ethernet(b"x" * 99, fragment=0x2000),
                  ethernet(packet(1, protocol=0x8003)), ethernet(b"x" * 99)[:60], bytes(12) + b"\x08\x00\x45"]
        capture = pcap(others + [ethernet(one, to="224.2.3.10", port=16648) for one in packets + packets[:1]])[:-9]
        code, groups = self.play(capture, "--groups")
        self.assertEqual((code, groups), (0, "--group 224.2.3.10 --port 16648\n"))
        self.assertIn("ends inside frame 606", self.play(capture)[1])
        self.assertIn("played 600 of 605 frames", self.play(capture)[1])
        code, output = self.handle([capture], *groups.split(), "A", "SPY")
        self.assertEqual(code, 0, output)
        for part in ("messages: 600,", "restarts: 11", "gaps: 0, with 0 messages; 0 repeated"):
            self.assertIn(part, output)
        self.assertEqual(figures(output, "A:", "SPY:"),
                         figures(self.handle([], "A", "SPY", packets=packets[-50:])[1], "A:", "SPY:"))
        code, output = self.handle([capture])
        self.assertEqual(code, 1)
        self.assertIn("no message has come", output)

    def test_two_lines_give_the_whole_feed(self):
        """Each line drops, delays and repeats packets by itself. No packet is missing on both."""
        packets, names = random_runs(4, 100), ("messages", "restarts", "books", "traded", "A:", "SPY:")
        expected = figures(self.handle([], "A", "SPY", packets=packets)[1], *names)
        for seed in range(5):
            draw, timed = random.Random(seed), []
            for at, one in enumerate(packets):
                for line in draw.choice([[GROUP], [LINE_B], [GROUP, LINE_B], [GROUP, LINE_B, LINE_B]]):
                    delay = 10 * seed * (line == LINE_B) + draw.choice([0, 0, 0, 0, 1, 7])
                    timed.append((at + delay, ethernet(one, to=line)))
            capture = pcap(frame for _, frame in sorted(timed, key=lambda pair: pair[0]))
            code, output = self.handle([capture], "--group", GROUP, "--group", LINE_B, "--wait", "50000", "A", "SPY")
            self.assertEqual(code, 0, output)
            self.assertEqual(figures(output, *names), expected, output)

    def test_a_gap_on_both_lines_waits_a_bounded_time(self):
        handler = self.start(HANDLER, "--group", GROUP, "--group", LINE_B)
        self.assertEqual(handler.stdout.readline(), "ready\n")
        self.play(pcap(ethernet(packet(number, message(b"T", "SPY", 1, 1))) for number in (1, 3)))
        self.assertIn("messages 2 to 2 are missing", handler.stdout.readline())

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
                               (pcap([]), "has no packet of IEX's DEEP"),
                               (pcap(frames) + b"\xff" * 99, "after frame 2: "),
                               (pcap(frames, snapshot=60), "larger snapshot length"),
                               (pcap(frames, link=105), "link layer"),
                               (pcap([ethernet(packet(1), to="127.0.0.1")]), "--to plays unicast"),
                               (pcap([*frames, ethernet(packet(1), fragment=0x2000)]), "in IP fragments")):
            code, output = self.play(content)
            self.assertEqual(code, 1, cause)
            self.assertIn(cause, output)


unittest.main(argv=sys.argv[:1])
