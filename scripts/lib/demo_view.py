#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the programs of examples/market for scripts/demo, and shows what they report.

First an order gateway is killed, with standard ownership and with a redundant stream (bench/failover).
A primary and a standby feed publish 5,000 symbols. Two Apus subscribers filter them over shared
memory, and a Cyclone DDS subscriber takes all of them over UDP. Half-way, the primary is killed.
Those five processes may share cores, so the delay is measured afterwards: one feed sends bursts on 16 topics
to one subscriber, over shared memory, a DPDK port and UDP.
Next a fast feed serves one subscribing process and then 16, each with its own filter.
Then the feed runs at the highest rate that five subscribers keep up with, over shared memory and over UDP.
The script then restarts itself in a network namespace that loses packets, and runs a fast feed over UDP.
Exit codes: 0 every subscriber went over to the standby and the last one was current, 1 not, 130 interrupted.
"""

import argparse
import dataclasses
import json
import os
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from typing import Optional

RATE, BURSTY_RATE, FAST_RATE = 20000, 100000, 500000
SYMBOLS, DEADLINE_NS = 5000, 2e9  # as in market.h
QUOTES_PER_PACKET_MAX = 1500 // 40
# Runs a command in a new network namespace, whose loopback interface drops single Ethernet-sized packets.
LOSSY_PATH = ["unshare", "--net", *["--map-root-user"] * (os.geteuid() != 0), "sh", "-ec", """
    PATH=$PATH:/usr/sbin
    ip link set lo up mtu 1500 gso_max_segs 1
    nft 'add table ip demo; add chain ip demo path { type filter hook input priority 0; };
         add rule ip demo path counter numgen random mod 100 < 1 counter drop'
    exec "$@"
    """, "demo"]
PRIMARY, STANDBY = 10, 5  # ownership strengths
FILTERS = ("symbol LIKE 'A%'", "bid > 400 AND size >= 500")
FAN_OUT_FILTERS = [f"bid BETWEEN {low} AND {low + 59}" for low in range(10, 458, 28)]  # an eighth of the symbols each
# A rate counts as sustained if each subscriber gets this part of its quotes. KEEP_LAST replaces the rest.
SUSTAINED_SHARE = 0.99
UNPACED_RATE, RATE_TRIALS = 10**9, 5
SHARED_MEMORY, PORT, UDP = "shared memory", "DPDK on memif", "UDP on loopback"
PATIENCE_S = 20
FRAME_S = 0.5
BOLD, GREEN, RED, PLAIN = "\033[1m", "\033[32m", "\033[31m", "\033[0m"


@dataclasses.dataclass
class Program:
    """A running program and its reports."""

    name: str
    note: str
    process: "subprocess.Popen[str]"
    reports: list[dict[str, int]] = dataclasses.field(default_factory=lambda: [{}, {}])

    def listen(self) -> None:
        assert self.process.stdout
        with self.process.stdout as lines:
            for line in lines:
                if line.endswith("}\n"):
                    self.reports.append(json.loads(line))

    def last(self, key: str) -> int:
        return self.reports[-1].get(key, 0)

    def typical_rate(self, key: str, first: int) -> float:
        """The median since report `first`, which one pause of the host does not move."""
        reports = [report for report in self.reports[first:] if report]
        return statistics.median([(after[key] - before[key]) * 1e9 / (after["time_ns"] - before["time_ns"])
                                  for before, after in zip(reports, reports[1:])] or [0])

    def rate(self, key: str) -> float:
        before, after = self.reports[-2:]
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
        self.uses_udp = options.lossy
        self.is_bursty = False

    def start(self, name: str, note: str, program: str, *arguments: object,
              settings: Optional[dict[str, str]] = None, stderr: Optional[int] = None) -> Program:
        """The user's own APUS_* variables are left out: they could send the quotes to a real network."""
        inherited = {key: value for key, value in os.environ.items() if not key.startswith("APUS_")}
        path = os.path.join(self.options.build, "examples", "market", program)
        process = subprocess.Popen([path, *map(str, arguments)], stdout=subprocess.PIPE, stderr=stderr, text=True,
                                   env={**inherited, **(settings or {}), "XDG_RUNTIME_DIR": self.directory,
                                        **({"MARKET_UDP": "1"} if self.uses_udp else {}),
                                        **({"MARKET_BURSTY": "1"} if self.is_bursty else {})})
        started = Program(name, note, process)
        threading.Thread(target=started.listen, daemon=True).start()
        return started

    def start_all(self) -> None:
        """Gives the feeds the first core, and spreads the subscribers over the others."""
        cores = sorted(os.sched_getaffinity(0))
        spare = cores[1:] or cores
        seconds = round(2 * self.options.seconds + 2 * PATIENCE_S)  # ends them if this script dies
        if self.options.lossy:
            self.feeds.append(self.start("primary", "", "feed", cores[0], seconds, PRIMARY, FAST_RATE))
            self.subscribers.append(self.start(f"Apus, UDP, core {spare[0]}", "", "subscriber", spare[0], seconds,
                                               "size > 0"))
            return
        for name, strength in (("primary", PRIMARY), ("standby", STANDBY)):
            self.feeds.append(self.start(name, f"core {cores[0]}", "feed", cores[0], seconds, strength, RATE))
        for number, expression in enumerate(FILTERS):
            core = spare[number % len(spare)]
            self.subscribers.append(self.start(f"Apus, shm, core {core}", expression, "subscriber", core,
                                               seconds, expression))
        self.subscribers.append(self.start("Cyclone DDS, UDP", "no filter", "cyclone", seconds))

    def stop_all(self) -> None:
        """All stop before the first one ends, because a process can crash if its memif's other end leaves."""
        for program in self.feeds + self.subscribers:
            program.process.send_signal(signal.SIGSTOP)
            if program.process.returncode is None:
                os.waitid(os.P_PID, program.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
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
        note = subscriber.note or f"the least current symbol is {duration(subscriber.last('oldest_ns'))} old"
        return [f"{subscriber.name:<19}{subscriber.rate('count'):>9,.0f}   {source}",
                f"  {note}"]

    def table(self) -> list[str]:
        lines = [self.paint(BOLD, f"{'feed':<19}{'quotes/s':>9}{'readers':>10}   saved by filters"),
                 *map(self.feed_line, self.feeds), "",
                 self.paint(BOLD, f"{'subscriber':<19}{'quotes/s':>9}   from")]
        for subscriber in self.subscribers:
            lines += self.subscriber_lines(subscriber)
        return lines

    def draw(self, status: str) -> None:
        lines = [*self.table(), "", status, ""]
        if self.live:
            back = f"\033[{self.drawn_lines}F" if self.drawn_lines else ""
            lines = [back + lines[0], *lines[1:]]
            self.drawn_lines = len(lines)
        print(*(line + "\033[K" if self.live else line for line in lines), sep="\n", flush=True)

    def show(self, seconds: float, status: str, is_over: Callable[[], bool] = lambda: False) -> None:
        """Draws for `seconds`, or until `is_over`. Without a terminal it only waits."""
        end = time.monotonic() + seconds
        while time.monotonic() < end and not is_over():
            time.sleep(FRAME_S)
            if self.live:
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
        self.show(self.options.seconds, "The standby has taken over. This part ends in {left:.0f} s.")
        self.draw("The primary feed was killed, and the standby has taken over.")
        print("Pause between the primary's last quote and the standby's first:")
        for subscriber in self.subscribers:
            print(f"  {subscriber.name:<19}{duration(subscriber.last('failover_ns')):>10}   {subscriber.note}")
        return True

    def run_lossy(self) -> bool:
        print(f"\nThe same topic at {FAST_RATE:,} quotes/s over UDP, on a path that loses 1 % of its packets\n")
        self.start_all()
        if not self.await_feed(PRIMARY, "Waiting for the feed."):
            return False
        subscriber = self.subscribers[0]

        def is_current() -> bool:
            return subscriber.rate("count") > 0 and 0 < subscriber.last("oldest_ns") < DEADLINE_NS

        self.show(PATIENCE_S, "Waiting for a quote of each symbol.", is_current)
        first = len(subscriber.reports) - 1
        self.show(self.options.seconds, "The demo ends in {left:.0f} s.")
        self.show(PATIENCE_S, "The subscriber is behind.", is_current)
        has_kept_up, received = is_current(), subscriber.last("count")
        rules = subprocess.run(["nft", "list", "table", "ip", "demo"], stdout=subprocess.PIPE, text=True, check=True)
        packets, dropped = map(int, re.findall(r"packets (\d+)", rules.stdout))
        self.draw(f"The path dropped {dropped:,} of {packets:,} packets.")
        if received > packets * QUOTES_PER_PACKET_MAX:
            print("demo: the quotes have not crossed the lossy path", file=sys.stderr)
            return False
        if not has_kept_up:
            print("demo: the subscriber has not stayed within the topic's deadline", file=sys.stderr)
            return False
        ages = [report["oldest_ns"] for report in subscriber.reports[first:]]
        print(f"A symbol is due every {duration(SYMBOLS * 10**9 // FAST_RATE)}. In {len(ages)} checks, the least "
              f"current one was typically {duration(statistics.median_low(ages))} old, at most {duration(max(ages))}.")
        print("The programs are in examples/market/.")
        return True


class Orders(Demo):
    """Counts the orders that a failover costs."""

    def run(self) -> bool:
        print("Two gateways publish 5,000 orders/s over UDP, and the primary is killed")
        for writers, title in (("ownership", "standard DDS ownership"), ("stream", "redundant stream")):
            program = os.path.join(self.options.build, "examples", "market", "failover")
            done = subprocess.run([program, "udp", "kill", writers], stdout=subprocess.PIPE)
            if done.returncode:
                return False
            counts = json.loads(done.stdout)
            print(f"  {title:<24}{counts['lost']:>5,} lost, {counts['repeated']:,} repeated", flush=True)
        print()
        return True


class Latency(Demo):
    """One feed and one subscriber, each on its own core. With more, the figure would be the scheduler's."""

    def port(self, role: str, address: str) -> dict[str, str]:
        """The settings for one end of a memif, a cable made of shared memory."""
        library = os.path.join(os.path.abspath(self.options.build), "dataplane", "io", "dpdk", "libapus-dpdk.so")
        return {"APUS_TRANSPORT": "dpdk", "APUS_DPDK_LIBRARY": library, "APUS_DPDK_HUGEPAGES": "no",
                "APUS_DPDK_PORT": f"net_memif0,role={role},socket=apus-demo-{os.getpid()}",
                "APUS_DPDK_ADDRESS": address}

    def open_port(self, core: int, seconds: int) -> str:
        """Starts the subscriber, as the memif's server. Returns why DPDK cannot run, or "" once it listens."""
        with tempfile.TemporaryFile("w+") as log:
            server = self.start(PORT, "", "subscriber", core, seconds, "", settings=self.port("server", "10.77.0.1/24"),
                                stderr=log.fileno())
            self.subscribers = [server]
            self.show(PATIENCE_S, "", lambda: bool(server.last("time_ns")) or server.process.poll() is not None)
            if server.last("time_ns"):
                return ""
            self.stop_all()
            log.seek(0)
            return log.read().strip().rpartition("\n")[2] or "the port has not opened"

    def run(self) -> bool:
        print(f"\nA bursty feed: {BURSTY_RATE:,} quotes/s on 16 topics, in bursts of about 8, to one polling loop")
        print(f"  {'from due to taken':<19}{'p50':>10}{'p99':>10}   (medians of each half second)")
        cores, seconds = sorted(os.sched_getaffinity(0)), round(self.options.seconds + 3 * PATIENCE_S)
        self.live, self.is_bursty = False, True
        for route in (SHARED_MEMORY, PORT, UDP):
            self.uses_udp = route != SHARED_MEMORY
            if route != PORT:
                self.subscribers = [self.start(route, "", "subscriber", cores[-1], seconds, "")]
            elif reason := self.open_port(cores[-1], seconds):
                print(f"  {route:<19}left out: {reason}", flush=True)
                continue
            subscriber = self.subscribers[0]
            self.feeds = [self.start("primary", "", "feed", cores[0], seconds, PRIMARY, BURSTY_RATE,
                                     settings=self.port("client", "10.77.0.2/24") if route == PORT else None)]
            if not self.await_feed(PRIMARY, "Waiting for the feed."):
                return False
            first = len(subscriber.reports)
            time.sleep(self.options.seconds / 3)
            self.stop_all()
            reports = subscriber.reports[first:] or subscriber.reports[-1:]
            p50, p99 = (statistics.median_low(report[key] for report in reports) for key in ("p50_ns", "p99_ns"))
            print(f"  {route:<19}{duration(p50):>10}{duration(p99):>10}", flush=True)
        return True


class FanOut(Demo):
    """One feed, and more subscribing processes than most hosts have spare cores."""

    def table(self) -> list[str]:
        feed = self.feeds[0]
        cost = feed.rate("writing_ns") / max(1, feed.rate("count"))
        return [f"{feed.rate('count'):,.0f} quotes/s to {feed.last('readers')} readers, {cost:.0f} ns a write", "",
                self.paint(BOLD, f"{'subscriber':<19}{'quotes/s':>9}   filter"),
                *(f"{each.name:<19}{each.rate('count'):>9,.0f}   {each.note}" for each in self.subscribers)]

    def run(self) -> bool:
        print(f"\nThe same topic at {FAST_RATE:,} quotes/s, for processes that each have their own filter\n")
        cores = sorted(os.sched_getaffinity(0))
        spare = cores[1:] or cores
        seconds = round(self.options.seconds + 2 * PATIENCE_S)
        feed = self.start("primary", "", "feed", cores[0], seconds, PRIMARY, FAST_RATE)
        self.feeds.append(feed)
        costs = []
        for count in (1, len(FAN_OUT_FILTERS)):
            for number in range(len(self.subscribers), count):
                core, expression = spare[number % len(spare)], FAN_OUT_FILTERS[number]
                self.subscribers.append(self.start(f"Apus, shm, core {core}", expression, "subscriber", core,
                                                   seconds, expression))
            if not self.await_feed(PRIMARY, "Waiting for the subscribers."):
                return False
            written, spent = feed.last("count"), feed.last("writing_ns")
            self.show(self.options.seconds / 2, "Timing the writes for {left:.0f} s.")
            costs.append((feed.last("writing_ns") - spent) / max(1, feed.last("count") - written))
        self.draw(f"A write took {costs[0]:.0f} ns of CPU time with one subscriber, "
                  f"and {costs[1]:.0f} ns with {count}.")
        return True


class TopRate(Demo):
    """Slows an unpaced feed down until five subscribers, which share the symbols, keep up with it."""

    def trial(self, rate: int) -> tuple[float, float]:
        """Returns the rate that the feed reaches, and the least part of its quotes that a subscriber gets."""
        cores = sorted(os.sched_getaffinity(0))
        spare = cores[1:] or cores
        seconds = round(self.options.seconds + PATIENCE_S)
        self.feeds = [self.start("primary", "", "feed", cores[0], seconds, PRIMARY, rate)]
        self.subscribers = [self.start(letter, "", "subscriber", spare[number % len(spare)], seconds,
                                       f"symbol LIKE '{letter}%'") for number, letter in enumerate("ABCDE")]
        if not self.await_feed(PRIMARY, "Waiting for the subscribers."):
            return 0, 0
        programs = self.feeds + self.subscribers
        firsts = [len(each.reports) - 1 for each in programs]
        time.sleep(self.options.seconds / 4)
        written, *received = (each.typical_rate("count", first) for each, first in zip(programs, firsts))
        self.stop_all()
        return max(1, written), min(1, len(received) * min(received) / max(1, written))

    def run(self) -> bool:
        print("\nThe same topic at the highest rate that five processes keep up with, each with 1,000 symbols\n")
        self.live = False
        for route in (SHARED_MEMORY, UDP):
            self.uses_udp, rate = route == UDP, UNPACED_RATE
            for _ in range(RATE_TRIALS):
                written, share = self.trial(rate)
                if not written:
                    return False
                if share >= SUSTAINED_SHARE:
                    break
                rate = max(RATE, round(0.85 * share * written))
            verdict = "" if share >= SUSTAINED_SHARE else " (not sustained: is the host busy?)"
            print(f"{route:<19}{written:>11,.0f} quotes/s; each subscriber got {share:.1%} of its part{verdict}",
                  flush=True)
        return True


def continue_on_lossy_path() -> None:
    """Returns only if this host does not allow such a path."""
    trial = subprocess.run([*LOSSY_PATH, "true"], stderr=subprocess.PIPE, text=True)
    sys.stdout.flush()
    if trial.returncode == 0:
        os.execvp(LOSSY_PATH[0], [*LOSSY_PATH, sys.executable, *sys.argv, "--lossy"])
    print(f"demo: the lossy path is left out; it needs nftables, and root or user namespaces: {trial.stderr.strip()}",
          file=sys.stderr)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True)
    parser.add_argument("--seconds", type=float, default=10)
    parser.add_argument("--plain", action="store_true")
    parser.add_argument("--lossy", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    for part in (Demo,) if options.lossy else (Orders, Demo, Latency, FanOut, TopRate):
        with tempfile.TemporaryDirectory() as directory:
            demo = part(options, directory)
            try:
                if not (demo.run_lossy() if options.lossy else demo.run()):
                    return 1
            except KeyboardInterrupt:
                return 130
            finally:
                demo.stop_all()
    if not options.lossy:
        continue_on_lossy_path()
    return 0


if __name__ == "__main__":
    sys.exit(main())
