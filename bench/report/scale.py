# SPDX-License-Identifier: Apache-2.0
"""Measures what a sample costs as readers and topics become many."""

import argparse
import json
import os
import subprocess
import sys

import compare
import formats
import network
import plot
from compare import Column, Group, Result, Row

READERS = (1, 4, 16, 32)
SLEEPERS = "A plain write to 32 sleeping readers"
HAND = "by hand, shared memory"
# These programs poll shared memory. Cyclone DDS and Fast DDS wake a thread, which would hide the cost of a reader.
CONTENDERS = {HAND: "raw", "Apus, shared memory": "apus", "Aeron, shared memory": "aeron", "iceoryx": "iceoryx"}
# The program of bench/scale, its words, and the size that is compared with 1.
WORKLOADS = {
    **{f"32 readers: {title}": ("readers", word, 32)
       for title, word in (("plain", "plain"), ("market data", "market"), ("1 % filters", "selective"),
                           ("sleeping", "sleeping"))},
    **{f"{count} {load} topics: {words}": ("topics", f"{load} {words}", count)
       for load, count in (("quiet", 1000), ("active", 500))
       for words in ("shm take", "shm wait", "shm waitset", "shm listener", "udp waitset", "local waitset")},
    "1000 quiet topics: send.thread = worker": ("topics", "quiet queued waitset", 1000),
}


def subscriber_rows(_: str) -> list[Row]:
    """iceoryx has neither keys nor filters."""
    return [Row(f"{topic} to {count}", label, program, options + ["--readers", str(count)],
                "" if label == HAND else HAND, ("fanout", "stream") if count in (1, 16) else ("fanout",),
                needs_roudi=program == "iceoryx")
            for topic, options in network.TOPICS.items() for count in READERS
            for label, program in CONTENDERS.items()
            if program != "iceoryx" or "--market" not in options]


def draw(rows: list[Result]) -> str:
    def points(topic: str, label: str) -> list[plot.Point]:
        return [plot.Point(count, row["p50_ns"], row["spread"]["p50_ns"]) for count in READERS for row in rows
                if (row["topic"], row["label"]) == (f"{topic} to {count}", label) and row["p50_ns"]]

    return plot.draw("Time inside a write; one other process polls all subscribers", "subscribers",
                     {count: str(count) for count in READERS},
                     {label: plot.COLOURS[key] for label, key in CONTENDERS.items()},
                     {topic: {label: points(topic, label) for label in CONTENDERS} for topic in network.TOPICS})


def main_subscribers(chosen: argparse.Namespace, build: str) -> int:
    """Apus beside its peers, with the writer on one core and all readers on another."""
    columns = (Column("Time inside a write", "fanout", "p50_ns"),
               Column("Samples received by each", "stream", "samples_per_second"))
    return compare.main(Group(subscriber_rows, columns, draw), chosen, build)


def measure(name: str, chosen: argparse.Namespace, build: str) -> list[Result]:
    """Returns the figures for one and for many, or nothing after a failure."""
    program, words, count = WORKLOADS[name]
    command = [os.path.join(build, "bench", "scale_" + program), str(chosen.rounds), *words.split(), "1", str(count)]
    try:
        return [json.loads(line) for line in subprocess.check_output(command, text=True).splitlines()]
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"bench: failed: {name}: {error}", file=sys.stderr)
        return []


def main(chosen: argparse.Namespace, build: str) -> int:
    """CPU time for a sample with many readers or topics, against one."""
    results = {name: measure(name, chosen, build) for name in WORKLOADS if compare.is_chosen(name, chosen)}
    table = [[name, part, *(formats.time_text(size[key]) for size in sizes), f"{sizes[1][key] / sizes[0][key]:.1f}"]
             for name, sizes in results.items()
             for key, part in (("write_ns", "CPU time of the write"), ("total_ns", "CPU time of both sides"),
                               ("last_ns", "time until the last reader has it")) if sizes and sizes[0].get(key)]
    compare.report(chosen, ("Workload", "Figure", "With one", "With all", "Ratio"), table, results)
    return 0 if results and all(results.values()) else 1
