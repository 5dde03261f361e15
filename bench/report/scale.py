# SPDX-License-Identifier: Apache-2.0
"""Measures what a sample costs as readers and topics become many."""

import argparse
import json
import math
import os
import subprocess
import sys

import bench_page
import bench_routes
import compare
import network
from compare import Column, Group, Result, Row

READERS = (1, 4, 16, 32)
HAND = "by hand, shared memory"
# The program, its options and the key of its colour.
CONTENDERS: dict[str, tuple[str, list[str], str]] = {
    HAND: ("raw", [], "raw-ring"),
    "Apus, shared memory": ("apus", [], "apus-shm"),
    "iceoryx": ("iceoryx", [], "iceoryx"),
    "Cyclone DDS, UDP": ("cyclone", [], "cyclone"),
    "Fast DDS, shared memory": ("fastdds", ["--route", "shm"], "fastdds-shm"),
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


def subscriber_rows(_: str) -> list[Row]:
    """iceoryx has neither keys nor filters."""
    return [Row(f"{topic} to {count}", label, program, options + route + ["--readers", str(count)],
                "" if label == HAND else HAND, ("fanout", "stream") if count in (1, 16) else ("fanout",))
            for topic, options in network.TOPICS.items() for count in READERS
            for label, (program, route, _colour) in CONTENDERS.items()
            if program != "iceoryx" or "--market" not in options]


def panel(rows: list[Result], topic: str) -> str:
    shares = {count: 0.94 * math.log(count, READERS[-1]) for count in READERS}
    times = {(row["topic"], row["label"]): row["p50_ns"] for row in rows if row["p50_ns"]}
    values, marks = list(times.values()) or [10], [(share, str(count)) for count, share in shares.items()]
    (_, *out), place_y = bench_page.frame(topic, min(values) / 2, max(values) * 2, marks, bench_page.time_text)
    for label, (*_, key) in CONTENDERS.items():
        colour = bench_page.COLOURS[key][0]
        points = [(round(bench_page.LEFT + share * (bench_page.WIDE - bench_page.LEFT - 12)), round(place_y(time)))
                  for count, share in shares.items() if (time := times.get((f"{topic} to {count}", label)))]
        out.append(f'<polyline fill="none" stroke="{colour}" points="{" ".join(f"{x},{y}" for x, y in points)}"/>')
        out += [f'<circle cx="{x}" cy="{y}" r="4" fill="{colour}"/>' for x, y in points]
    return f'<text x="{bench_page.LEFT}" y="4" font-weight="bold">{topic}</text>' + "".join(out)


def plot(rows: list[Result]) -> str:
    """One SVG image, with a panel for each topic on common logarithmic axes."""
    wide = bench_page.WIDE + 10
    legend = "".join(f'<tspan dx="10" fill="{bench_page.COLOURS[key][0]}">{label}</tspan>'
                     for label, (*_, key) in CONTENDERS.items())
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {len(network.TOPICS) * wide} {bench_page.HIGH + 70}" '
        'font-family="sans-serif" font-size="12" stroke-width="2"><style>.grid{stroke:#ddd;stroke-width:1}</style>',
        '<rect width="100%" height="100%" fill="white"/><text x="10" y="22" font-size="14">'
        f'Time inside a write against the number of subscribers</text><text y="42">{legend}</text>',
        *(f'<g transform="translate({10 + column * wide} 66)">{panel(rows, topic)}</g>'
          for column, topic in enumerate(network.TOPICS)), "</svg>\n"])


def main_subscribers(chosen: argparse.Namespace, build: str) -> int:
    """Apus beside its peers, with the writer on one core and all readers on another."""
    roudi = bench_routes.Roudi(chosen.out, [])
    if roudi.reason:
        print(f"bench: iceoryx is left out: {roudi.reason}", file=sys.stderr)
    rows = [row for row in subscriber_rows(build) if row.program != "iceoryx" or not roudi.reason]
    columns = (Column("Time inside a write", "fanout", "p50_ns"),
               Column("Samples received by each", "stream", "samples_per_second"))
    try:
        return compare.main(Group(lambda _: rows, columns, plot), chosen, build)
    finally:
        roudi.end()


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
             for key, part in (("write_ns", "the write"), ("total_ns", "both sides")) if sizes and key in sizes[0]]
    compare.report(chosen, ("Workload", "CPU time of", "With one", "With all", "Ratio"), table, results)
    return 0 if results and all(results.values()) else 1
