# SPDX-License-Identifier: Apache-2.0
"""Measures what a sample costs as readers and topics become many."""

import argparse
import contextlib
import json
import os
import subprocess
import sys
from collections.abc import Iterator

import bench_page
import bench_routes
import compare
import network
import plot
from compare import Column, Group, Result, Row

READERS = (1, 4, 16, 32)
SLEEPERS = "A plain write to 32 sleeping readers"
HAND = "by hand, shared memory"
# The program, its options and the key of its colour.
CONTENDERS: dict[str, tuple[str, list[str], str]] = {
    HAND: ("raw", [], "raw-ring"),
    "Apus, shared memory": ("apus", [], "apus-shm"),
    "iceoryx": ("iceoryx", [], "iceoryx"),
    "Cyclone DDS, UDP": ("cyclone", [], "cyclone"),
    "Fast DDS, shared memory": ("fastdds", ["--route", "shm"], "fastdds-sharing"),
}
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


def subscriber_rows() -> list[Row]:
    """iceoryx has neither keys nor filters."""
    return [Row(f"{topic} to {count}", label, program, options + route + ["--readers", str(count)],
                "" if label == HAND else HAND, ("fanout", "stream") if count in (1, 16) else ("fanout",))
            for topic, options in network.TOPICS.items() for count in READERS
            for label, (program, route, _colour) in CONTENDERS.items()
            if program != "iceoryx" or "--market" not in options]


def draw(rows: list[Result]) -> str:
    times = {(row["topic"], row["label"]): row.get("p50_ns") for row in rows}

    def points(topic: str, label: str) -> list[plot.Point]:
        return [plot.Point(count, ns) for count in READERS if (ns := times.get((f"{topic} to {count}", label)))]

    return plot.draw("Time inside a write; one other process has all subscribers, and Apus polls", "subscribers",
                     {count: str(count) for count in READERS},
                     {label: bench_page.COLOURS[key][0] for label, (*_, key) in CONTENDERS.items()},
                     {topic: {label: points(topic, label) for label in CONTENDERS} for topic in network.TOPICS})


@contextlib.contextmanager
def available_rows(chosen: argparse.Namespace) -> Iterator[list[Row]]:
    """Runs iceoryx's daemon meanwhile."""
    roudi = bench_routes.Roudi(chosen.out, [])
    if roudi.reason:
        print(f"bench: iceoryx is left out: {roudi.reason}", file=sys.stderr)
    try:
        yield [row for row in subscriber_rows() if row.program != "iceoryx" or not roudi.reason]
    finally:
        roudi.end()


def main_subscribers(chosen: argparse.Namespace, build: str) -> int:
    """Apus beside its peers, with the writer on one core and all readers on another."""
    columns = (Column("Time inside a write", "fanout", "p50_ns"),
               Column("Samples received by each", "stream", "samples_per_second"))
    with available_rows(chosen) as rows:
        return compare.main(Group(lambda _: rows, columns, draw), chosen, build)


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
    table = [[name, part, *(bench_page.time_text(size[key]) for size in sizes), f"{sizes[1][key] / sizes[0][key]:.1f}"]
             for name, sizes in results.items()
             for key, part in (("write_ns", "CPU time of the write"), ("total_ns", "CPU time of both sides"),
                               ("last_ns", "time until the last reader has it")) if sizes and sizes[0].get(key)]
    compare.report(chosen, ("Workload", "Figure", "With one", "With all", "Ratio"), table, results)
    return 0 if results and all(results.values()) else 1
