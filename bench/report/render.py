# SPDX-License-Identifier: Apache-2.0
"""scripts/bench --render: makes the manual's tables and plots from the result file.

A page marks the place of each block with the lines <!--figures:NAME--> and <!--end-->.
"""

import os
import re
import statistics
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NamedTuple, Optional

import bench_page
import network
import results
import scale
from compare import Result
from results import Figures

ROOT = Path(__file__).resolve().parents[2]
RESULTS = ROOT / "bench" / "results.json"
PAGES = (ROOT / "README.md", ROOT / "docs" / "reference" / "benchmarks.md")
BLOCK = re.compile(r"(<!--figures:([\w.]+)-->\n).*?(<!--end-->)", re.S)
PLOTS = {"subscribers": (scale.draw, "The time inside a write against the number of subscribers"),
         "load": (network.load_plot, "Latency against load")}
NOT_MEASURED = "Not measured for this release."


class Column(NamedTuple):
    title: str
    key: str
    say: Callable[[float], str] = bench_page.time_text
    has_ratio: bool = False  # to the row's references, or to the key `base` of the same row
    base: str = ""
    pick: Callable[[list[float]], float] = statistics.median


def one_way(round_trip_ns: float) -> str:
    return str(bench_page.time_text(round_trip_ns / 2))


WHOLE, TENTHS = "{:,.0f}".format, "{:.1f}".format
ONE_WAY = Column("One way", "p50_ns", one_way, True)
RATE = Column("Samples received", "samples_per_second", bench_page.rate_text, True)
# The titles of a row's topic and label, and the columns.
TABLES: dict[str, tuple[tuple[str, ...], tuple[Column, ...]]] = {
    "topics": (("Topic", "Implementation"), (ONE_WAY, Column("p99", "p99_ns", one_way), RATE)),
    "cores": (("Topic", "Implementation"), (ONE_WAY, RATE)),
    "ros": (("Graph", "Middleware"), (Column("CPU, % of a core", "cpu_percent", WHOLE, True), Column("p50", "p50_ns"),
                                      Column("p99", "p99_ns", has_ratio=True), Column("Images, p99", "image_p99_ns"),
                                      Column("Most lost", "lost", WHOLE, pick=max))),
    "bypass": (("Port", "Implementation"), (Column("Round trip", "p50_ns", has_ratio=True), RATE)),
    "paths": (("Path", "Implementation"), (Column("Payload, Mbit/s", "mbit_per_second", TENTHS),
                                           Column("Delay, ms", "delay_ms", TENTHS),
                                           Column("Dropped, %", "dropped_percent", TENTHS))),
    "failover": (("Writers", "Primary"), (Column("Pause", "delay_ns"), Column("Worst round", "delay_ns", pick=max),
                                          Column("Most lost", "lost", WHOLE, pick=max),
                                          Column("Most repeated", "repeated", WHOLE, pick=max))),
    "python": (("Type", "Interface"), (RATE,)),
    "cost": (("Sample", "Implementation"), (Column("UDP payload bytes", "bytes", WHOLE),
                                            Column("CPU time", "cpu_ns", has_ratio=True))),
    "scale": (("CPU time of",), (Column("With one", "one_ns"),
                                 Column("With all", "all_ns", has_ratio=True, base="one_ns"))),
    "codecs": (("Type",), (Column("Straight C", "straight_ns"),
                           Column("Generated", "generated_ns", has_ratio=True, base="straight_ns"))),
    "robot": (("Robot", "Implementation"), (Column("Start", "start_ns", has_ratio=True),
                                            Column("CPU time", "cpu_ns", has_ratio=True),
                                            Column("For a match", "match_cpu_ns"), Column("MiB", "memory_mib", WHOLE),
                                            Column("Idle, % of a core", "idle_percent", TENTHS))),
    "discovery": (("Implementation",), (Column("Bytes", "bytes", WHOLE),)),
}


def cell(figures: Figures, topic: str, label: str, column: Column, references: Sequence[str] = ()) -> str:
    values = figures.values(topic, label, column.key)
    bases = [(label, column.base)] if column.base else [(reference, column.key) for reference in references]
    ratios = [results.ratio(values, figures.values(topic, *base)) for base in bases if column.has_ratio]
    brackets = f" ({', '.join(ratio + '×' if ratio else '–' for ratio in ratios)})" if any(ratios) else ""
    return column.say(column.pick(values)) + brackets if values else ""


def table(figures: Figures, head: Sequence[str], lines: list[list[str]]) -> str:
    """Leaves out a first cell that repeats the one above."""
    lines = [[line[0] * (line[0] != above[0]), *line[1:]] for line, above in zip(lines, [[""], *lines])]
    return "\n".join([*bench_page.md_table(head, lines), figures.caption()])


def row_table(name: str, figures: Figures) -> str:
    titles, columns = TABLES[name]
    return table(figures, [*titles, *(column.title for column in columns)],
                 [[*[row["topic"], row["label"]][:len(titles)],
                   *(cell(figures, row["topic"], row["label"], column, row["references"]) for column in columns)]
                  for row in figures.rows])


def placements(rows: list[Result]) -> list[Figures]:
    return [figures for figures in results.by_placement(rows) if min(figures.rounds) >= 3]


def core_tables(figures: Figures) -> str:
    return "\n\n".join(row_table("cores", one) for one in placements(figures.rows)) or NOT_MEASURED


def default_headline(figures: Figures) -> str:
    took = cell(figures, "default settings", "Apus", ONE_WAY)
    return f"**By default a reader sleeps**, and one way over shared memory takes {took}." if took else NOT_MEASURED


def sleeper_headline(figures: Figures) -> str:
    took = cell(figures, scale.SLEEPERS, "", Column("", "all_ns"))
    return f"{scale.SLEEPERS}, each with its own participant, takes {took}." if took else NOT_MEASURED


def subscriber_table(figures: Figures) -> str:
    return table(figures, ("Topic", "Implementation", "A write to 1", "To 32", "Received by each of 16"),
                 [[topic, label,
                   *(cell(figures, f"{topic} to {count}", label, Column("", "p50_ns")) for count in (1, 32)),
                   cell(figures, f"{topic} to 16", label, RATE, [scale.HAND] * (label != scale.HAND))]
                  for topic in network.TOPICS for label in scale.CONTENDERS
                  if (f"{topic} to 1", label) in figures.runs])


def setup(data: dict[str, Result]) -> str:
    def listed(key: str) -> str:
        """The usual value, and the benchmarks that have another."""
        usual = statistics.mode(benchmark[key] for benchmark in data.values())
        return "; ".join([usual, *(f"{name}: {one[key]}" for name, one in data.items() if one[key] != usual)])

    peers = ", ".join(sorted({peer for benchmark in data.values() for peer in benchmark["peers"]}))
    return (f"Apus {listed('version')} (commit {listed('commit')}), built with `{listed('build')}`.\n"
            f"Machine: {listed('machine')}. Peers: {peers or 'none'}.")


def draw(name: str, figures: Figures) -> str:
    return PLOTS[name][0]([{"topic": topic, "label": label, **{key: figures.median(topic, label, key) for key in runs}}
                           for (topic, label), runs in figures.runs.items()])


def plot_path(name: str) -> Path:
    return ROOT / "bench" / "plots" / f"{name}.svg"


def block(name: str, data: dict[str, Result], page: Path) -> str:
    """A block's name is "setup", a benchmark, or BENCHMARK.VIEW."""
    benchmark, _, view = name.partition(".")
    if benchmark not in data:
        return setup(data) if name == "setup" and data else NOT_MEASURED
    figures = results.by_placement(data[benchmark]["rows"])[0]
    if view == "plot":
        return f"![{PLOTS[benchmark][1]}]({os.path.relpath(plot_path(benchmark), page.parent)})\n\n{figures.caption()}"
    special = {"cores": core_tables, "subscribers": subscriber_table,
               "topics.defaults": default_headline, "scale.headline": sleeper_headline}
    return special[name](figures) if name in special else row_table(name, figures)


def files(data: dict[str, Result]) -> dict[Path, Optional[str]]:
    """What each generated file must hold. None: it must not exist."""
    def fill(page: Path) -> str:
        return BLOCK.sub(lambda found: f"{found[1]}{block(found[2], data, page)}\n{found[3]}",
                         page.read_text(encoding="utf-8"))

    return {**{page: fill(page) for page in PAGES},
            **{plot_path(name): draw(name, results.by_placement(data[name]["rows"])[0]) if name in data else None
               for name in PLOTS}}


def main(path: Path) -> int:
    for target, text in files(results.load(path)).items():
        if text is None:
            target.unlink(missing_ok=True)
        else:
            target.parent.mkdir(exist_ok=True)
            target.write_text(text, encoding="utf-8")
    return 0
