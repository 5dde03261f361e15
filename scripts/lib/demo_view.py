#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the programs of examples/market for scripts/demo, and shows what they report.

A primary and a standby feed publish 5,000 symbols. Two Apus subscribers filter them over shared
memory, and a Cyclone DDS subscriber takes all of them over UDP. Half-way, the primary is killed.
Exit codes: 0 every subscriber went over to the standby, 1 not, 130 interrupted.
"""

import argparse
import dataclasses
import json
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable

RATE = 20000
PRIMARY, STANDBY = 10, 5  # ownership strengths
FILTERS = ("symbol LIKE 'A%'", "bid > 400 AND size >= 500")
PATIENCE_S = 20
FRAME_S = 0.5
BOLD, GREEN, RED, PLAIN = "\033[1m", "\033[32m", "\033[31m", "\033[0m"


@dataclasses.dataclass
class Program:
    """A running program and its last two reports."""

    name: str
    note: str
    process: "subprocess.Popen[str]"
    reports: tuple[dict[str, int], dict[str, int]] = ({}, {})

    def listen(self) -> None:
        for line in self.process.stdout or ():
            if line.endswith("}\n"):
                self.reports = (self.reports[1], json.loads(line))

    def last(self, key: str) -> int:
        return self.reports[1].get(key, 0)

    def rate(self, key: str) -> float:
        before, after = self.reports
        if not before or time.monotonic_ns() - after["time_ns"] > 2 * FRAME_S * 1e9:
            return 0
        return (after[key] - before[key]) * 1e9 / (after["time_ns"] - before["time_ns"])


def duration(ns: int) -> str:
    return f"{ns / 1e3:.1f} us" if ns < 1e6 else f"{ns / 1e6:.1f} ms"


class Demo:
    def __init__(self, options: argparse.Namespace, directory: str) -> None:
        self.options = options
        self.directory = directory
        self.live = sys.stdout.isatty() and not options.plain
        self.feeds: list[Program] = []
        self.subscribers: list[Program] = []
        self.drawn_lines = 0

    def start(self, name: str, note: str, program: str, *arguments: object) -> Program:
        path = os.path.join(self.options.build, "examples", "market", program)
        process = subprocess.Popen([path, *map(str, arguments)], stdout=subprocess.PIPE, text=True,
                                   env={**os.environ, "XDG_RUNTIME_DIR": self.directory})
        started = Program(name, note, process)
        threading.Thread(target=started.listen, daemon=True).start()
        return started

    def start_all(self) -> None:
        """Gives the feeds the first core, and spreads the subscribers over the others."""
        cores = sorted(os.sched_getaffinity(0))
        spare = cores[1:] or cores
        seconds = round(2 * self.options.seconds + 2 * PATIENCE_S)  # ends them if this script dies
        for name, strength in (("primary", PRIMARY), ("standby", STANDBY)):
            self.feeds.append(self.start(name, f"core {cores[0]}", "feed", cores[0], seconds, strength, RATE))
        for number, expression in enumerate(FILTERS):
            core = spare[number % len(spare)]
            self.subscribers.append(self.start(f"Apus, shm, core {core}", expression, "subscriber", core,
                                               seconds, expression))
        self.subscribers.append(self.start("Cyclone DDS, UDP", "no filter", "cyclone", seconds))

    def stop_all(self) -> None:
        for program in self.feeds + self.subscribers:
            program.process.kill()
            program.process.wait()

    def paint(self, colour: str, text: str) -> str:
        return colour + text + PLAIN if self.live else text

    def feed_line(self, feed: Program) -> str:
        if feed.process.poll() is not None:
            return self.paint(RED, f"{feed.name:<19}{'killed':>9}")
        copies = feed.rate("count") * len(FILTERS)
        saved = min(1, feed.rate("filtered") / copies) if copies else 0
        return (f"{feed.name:<19}{feed.rate('count'):>9,.0f}{feed.last('readers'):>10}   "
                f"{feed.rate('filtered'):,.0f} copies/s ({saved:.0%} of those for Apus)")

    def subscriber_lines(self, subscriber: Program) -> list[str]:
        source = {PRIMARY: "primary", STANDBY: self.paint(GREEN, "standby")}.get(subscriber.last("strength"), "")
        times = "".join(f"{duration(subscriber.last(key)):>10}" for key in ("p50_ns", "p90_ns", "p99_ns"))
        return [f"{subscriber.name:<19}{subscriber.rate('count'):>9,.0f}{times}   {source}",
                f"  {subscriber.note}"]

    def draw(self, status: str) -> None:
        lines = [self.paint(BOLD, f"{'feed':<19}{'quotes/s':>9}{'readers':>10}   saved by filters"),
                 *map(self.feed_line, self.feeds), "",
                 self.paint(BOLD, f"{'subscriber':<19}{'quotes/s':>9}{'p50':>10}{'p90':>10}{'p99':>10}   from")]
        for subscriber in self.subscribers:
            lines += self.subscriber_lines(subscriber)
        lines += ["", status, ""]
        if self.live:
            back = f"\033[{self.drawn_lines}F" if self.drawn_lines else ""
            lines = [back + lines[0], *lines[1:]]
            self.drawn_lines = len(lines)
        print(*(line + "\033[K" if self.live else line for line in lines), sep="\n", flush=True)

    def show(self, seconds: float, status: str, is_over: Callable[[], bool] = lambda: False) -> None:
        """Draws for `seconds`, or until `is_over`. Without a terminal it draws every fourth frame."""
        end = time.monotonic() + seconds
        frame = 0
        while time.monotonic() < end and not is_over():
            time.sleep(FRAME_S)
            frame += 1
            if self.live or frame % 4 == 0:
                self.draw(status.format(left=max(0, end - time.monotonic())))

    def await_feed(self, strength: int, status: str) -> bool:
        def has_arrived() -> bool:
            return all(each.last("strength") == strength and each.rate("count") for each in self.subscribers)

        self.show(PATIENCE_S, status, has_arrived)
        if has_arrived():
            return True
        self.draw(status)
        print(f"demo: not every subscriber got that feed's quotes within {PATIENCE_S} s", file=sys.stderr)
        return False

    def run(self) -> bool:
        print("5,000 symbols: reliable, transient-local, KEEP_LAST 1, a deadline, exclusive ownership\n")
        self.start_all()
        if not self.await_feed(PRIMARY, "Waiting for the primary feed."):
            return False
        self.show(self.options.seconds, "The primary feed is killed in {left:.0f} s.")
        self.feeds[0].process.kill()
        if not self.await_feed(STANDBY, "Waiting for the standby feed."):
            return False
        self.show(self.options.seconds, "The standby has taken over. The demo ends in {left:.0f} s.")
        print("Pause between the primary's last quote and the standby's first:")
        for subscriber in self.subscribers:
            print(f"  {subscriber.name:<19}{duration(subscriber.last('failover_ns')):>10}   {subscriber.note}")
        print("The programs are in examples/market/.")
        return True


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True)
    parser.add_argument("--seconds", type=float, default=10)
    parser.add_argument("--plain", action="store_true")
    options = parser.parse_args()
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    with tempfile.TemporaryDirectory() as directory:
        demo = Demo(options, directory)
        try:
            return 0 if demo.run() else 1
        except KeyboardInterrupt:
            return 130
        finally:
            demo.stop_all()


if __name__ == "__main__":
    sys.exit(main())
