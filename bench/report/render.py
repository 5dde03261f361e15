# SPDX-License-Identifier: Apache-2.0
"""Makes the reports: the manual's tables and plots from the result file, and the page of a plain scripts/bench.

The manual marks the place of each block with the lines <!--figures:NAME--> and <!--end-->.
"""

import os
import re
import statistics
from collections.abc import Callable, Iterator, Sequence
from html import escape
from pathlib import Path
from typing import NamedTuple, Optional

import bench_routes
import formats
import network
import plot
import results
import scale
import store
import topics
from compare import Result
from results import Figures

ROOT = Path(__file__).resolve().parents[2]
RESULTS = ROOT / "bench" / "results.json"
PAGES = (ROOT / "README.md", ROOT / "docs" / "reference" / "benchmarks.md")
BLOCK = re.compile(r"(<!--figures:([\w.]+)-->\n).*?(<!--end-->)", re.S)
PLOTS = {"topics": "Latency and rate of Apus and its peers", "load": "Latency against load"}
NOT_MEASURED = "Not measured for this release."


class Column(NamedTuple):
    title: str
    key: str
    say: Callable[[float], str] = formats.time_text
    has_ratio: bool = False  # to the row's references, or to the key `base` of the same row
    base: str = ""
    pick: Callable[[list[float]], float] = statistics.median


def one_way(round_trip_ns: float) -> str:
    return str(formats.time_text(round_trip_ns / 2))


WHOLE, TENTHS = "{:,.0f}".format, "{:.1f}".format
RATE = Column("Samples received", "samples_per_second", formats.rate_text, True)
# The titles of a row's topic and label, and the columns.
TABLES: dict[str, tuple[tuple[str, ...], tuple[Column, ...]]] = {
    "topics": (("Settings", "Implementation"), (Column("One way", "p50_ns", one_way), Column("p99", "p99_ns", one_way),
                                                Column("Sustained rate", RATE.key, RATE.say))),
    "ros": (("Graph", "Middleware"), (Column("CPU, % of a core", "cpu_percent", WHOLE, True), Column("p50", "p50_ns"),
                                      Column("p99", "p99_ns", has_ratio=True), Column("Images, p99", "image_p99_ns"),
                                      Column("Most lost", "lost", WHOLE, pick=max))),
    "gateway": (("Loop", "Implementation"), (Column("Delay of an order", "p50_ns"), Column("p99", "p99_ns"), RATE)),
    "bypass": (("Port", "Implementation"), (Column("Round trip", "p50_ns", has_ratio=True), RATE,
                                            Column("Empty poll", "poll_ns", has_ratio=True))),
    "write": (("Sample", "Route"), (Column("Time inside a write", "p50_ns", has_ratio=True),)),
    "paths": (("Path", "Implementation"), (Column("Payload, Mbit/s", "mbit_per_second", TENTHS),
                                           Column("Delay, ms", "delay_ms", TENTHS),
                                           Column("Dropped, %", "dropped_percent", TENTHS))),
    "failover": (("Writers", "Primary"), (Column("Pause", "delay_ns"),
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
    if not values or column.pick is max:
        return column.say(max(values)) if values else ""
    return ", ".join([formats.spread_text(column.say, column.pick(values), min(values), max(values)),
                      *(ratio + "×" for ratio in ratios if ratio)])


def table(figures: Figures, head: Sequence[str], lines: list[list[str]]) -> str:
    """Leaves out a first cell that repeats the one above."""
    lines = [[line[0] * (line[0] != above[0]), *line[1:]] for line, above in zip(lines, [[""], *lines])]
    return "\n".join([*formats.md_table(head, lines), figures.caption()])


def row_table(name: str, figures: Figures) -> str:
    titles, columns = TABLES[name]
    return table(figures, [*titles, *(column.title for column in columns)],
                 [[*[row["topic"], row["label"]][:len(titles)],
                   *(cell(figures, row["topic"], row["label"], column, row["references"]) for column in columns)]
                  for row in figures.rows])


def comparison_table(figures: Figures, topic: str) -> str:
    def line(label: str) -> list[str]:
        transport = topics.UDP if topics.UDP in label else topics.SHM
        return [transport, label.replace(f", {transport}", ""), *(cell(figures, topic, label, one) for one in columns)]

    rows, columns = [row for row in figures.rows if row["topic"] == topic], TABLES["topics"][1]
    return table(Figures(rows, figures.placement), ["Transport", "Implementation", *(one.title for one in columns)],
                 [line(row["label"]) for row in rows])


def summary_table(figures: Figures) -> str:
    """The medians of the tuned rows, and those of Apus with default settings."""
    def both(topic: str, label: str) -> str:
        trip, rate = (figures.median(topic, label, key) for key in ("p50_ns", RATE.key))
        return f"{one_way(trip)}, {RATE.say(rate)}" if trip and rate else ""

    names = ("Apus", "Aeron", "Cyclone DDS")
    titles = {topics.PLAIN: "Plain", topics.MARKET: "Market data", topics.DEFAULTS: "Plain, default settings"}
    lines = [[title, transport, *(both(topic, f"{name}, {transport}") for name in names)]
             for topic, title in titles.items() for transport in (topics.SHM, topics.UDP)]
    return "\n".join(formats.md_table(["Topic", "Transport", *names], lines))


def subscriber_table(figures: Figures) -> str:
    return table(figures, ("Topic", "Implementation", "A write to 1", "To 32", "Received by each of 16"),
                 [[topic, label,
                   *(cell(figures, f"{topic} to {count}", label, Column("", "p50_ns")) for count in (1, 32)),
                   cell(figures, f"{topic} to 16", label, RATE, [scale.HAND] * (label != scale.HAND))]
                  for topic in network.TOPICS for label in scale.CONTENDERS
                  if (f"{topic} to 1", label) in figures.runs])


def store_table(figures: Figures) -> str:
    """Has a column for each workload, because the figures are many."""
    def line(title: str, form: str) -> list[str]:
        key = re.findall(r"\w+", form)[0]
        return [title, *(cell(figures, *row, Column(title, key, form.replace(key, "").format)) for row in figures.runs)]

    return table(figures, ["Figure", *map(", ".join, figures.runs)], [line(*item) for item in store.LINES.items()])


def origin(benchmark: Result) -> str:
    return f"Apus {benchmark['version']} on {benchmark['machine']}"


def is_usual(benchmark: Result, data: dict[str, Result]) -> bool:
    return origin(benchmark) == statistics.mode(map(origin, data.values()))


def setup(data: dict[str, Result]) -> str:
    def listed(key: str) -> str:
        """The usual value, and the benchmarks that have another."""
        value = statistics.mode(benchmark[key] for benchmark in usual.values())
        return "; ".join([value, *(f"{name}: {one[key]}" for name, one in usual.items() if one[key] != value)])

    usual = {name: benchmark for name, benchmark in data.items() if is_usual(benchmark, data)}
    peers = ", ".join(sorted({peer for benchmark in usual.values() for peer in benchmark["peers"]}))
    return (f"Apus {listed('version')} (commit {listed('commit')}), built with `{listed('build')}`.\n"
            f"Machine: {listed('machine')}. Peers: {peers or 'none'}.")


def comparison_plot(rows: list[Result], say_time: Callable[[float], str] = one_way) -> str:
    def bars(transport: str, key: str) -> list[plot.Bar]:
        return [plot.Bar(name, plot.COLOURS["apus" if program == "apus" else "raw"], row[key], *row["spread"][key])
                for program, name in network.NAMES.items() for row in rows
                if (row["topic"], row["label"]) == (topics.PLAIN, f"{name}, {transport}") and row.get(key)]

    return plot.draw_bars("Reliable samples of 64 bytes between two processes, each implementation tuned", [
        plot.Bars(title.format(transport), say, bars(transport, key)) for transport in (topics.SHM, topics.UDP)
        for title, key, say in (("One way over {} (less is better)", "p50_ns", say_time),
                                ("Sustained rate over {} (more is better)", RATE.key, RATE.say))])


def draw(name: str, figures: Figures) -> str:
    rows = [{"topic": topic, "label": label, **{key: statistics.median(values) for key, values in runs.items()},
             "spread": {key: [min(values), max(values)] for key, values in runs.items()}}
            for (topic, label), runs in figures.runs.items()]
    return comparison_plot(rows) if name == "topics" else network.load_plot(rows)


def plot_path(name: str) -> Path:
    return ROOT / "bench" / "plots" / f"{name}.svg"


def block(name: str, data: dict[str, Result], page: Path) -> str:
    """A block's name is "setup", a benchmark, or BENCHMARK.VIEW."""
    benchmark, _, view = name.partition(".")
    if benchmark not in data:
        return setup(data) if name == "setup" and data else NOT_MEASURED
    figures = results.by_placement(data[benchmark]["rows"])[0]
    special = {"subscribers": subscriber_table, "store": store_table, "topics.summary": summary_table}
    compared = {"topics.defaults": topics.DEFAULTS, "topics.plain": topics.PLAIN, "topics.market": topics.MARKET}
    if view == "plot":
        text = f"![{PLOTS[benchmark]}]({os.path.relpath(plot_path(benchmark), page.parent)})"
        text += f"\n\n{figures.caption()}" * (benchmark not in TABLES)
    elif name in compared:
        text = comparison_table(figures, compared[name])
    else:
        text = special[name](figures) if name in special else row_table(name, figures)
    if not is_usual(data[benchmark], data) and name != "topics.plot":  # that plot follows the summary
        peers = "".join(f"; {peer}" for peer in data[benchmark]["peers"])
        text += "\n" if view == "summary" else " "
        text += f"*Measured separately: {origin(data[benchmark])}; commit {data[benchmark]['commit']}{peers}.*"
    return text


def files(data: dict[str, Result]) -> dict[Path, Optional[str]]:
    """What each generated file must hold. None: it must not exist."""
    def fill(page: Path) -> str:
        return BLOCK.sub(lambda found: f"{found[1]}{block(found[2], data, page)}\n{found[3]}",
                         page.read_text(encoding="utf-8"))

    return {**{page: fill(page) for page in PAGES},
            **{plot_path(name): draw(name, results.by_placement(data[name]["rows"])[0]) if name in data else None
               for name in PLOTS}}


class Section(NamedTuple):
    title: str
    text: str
    head: Sequence[str]
    lines: Sequence[Sequence[str]]


# The jobs of bench_routes, with a title and a figure of their rows.
SWEEPS = {"latency": Column("One way", "p50", one_way),
          "lent": Column("One way with a loan, of which only 8 bytes are touched", "p50", one_way),
          "stream": Column("Rate with one sample in a call", "rate", RATE.say),
          "batch": Column("Rate with 64 samples in a call", "rate", RATE.say),
          "paced": Column(f"Round trip at {bench_routes.PACED_RATE:,} samples a second, p99", "p99"),
          **{f"fanout{count}": Column(f"Time inside a write; readers: {count}", "p50")
             for count in bench_routes.FANOUT}}
STARTS = (Column("Start until matched", "start"), Column("Idle memory (PSS)", "pss", "{:,.0f} KiB".format))
STYLE = ("body{font:16px/1.5 system-ui,sans-serif;max-width:70em;margin:auto;padding:1em}div{overflow-x:auto}"
         "svg{max-width:100%;height:auto}table{border-collapse:collapse;font-size:.9em}"
         "td,th{padding:.2em 1em .2em 0;border-bottom:1px solid #8885;text-align:left;white-space:nowrap}"
         "@media(prefers-color-scheme:dark){body{background:#12151b;color:#e7eaf0}}")


def sections(data: Result) -> Iterator[Section]:
    """The tables of bench.json."""
    yield Section(*(data["topics"][key] for key in ("title", "text", "head", "cells")))
    caveat = ("From here on, the tables show how each route changes with size and readers, and are no ranking: "
              "Apus and iceoryx poll, while Cyclone DDS and Fast DDS wake a listener and do not batch.")
    for job, column in (*SWEEPS.items(), *(("start", column) for column in STARTS)):
        cells = {(row["key"], row["bytes"]):
                 formats.spread_text(column.say, *(row[column.key][part] for part in ("median", "low", "high")))
                 for row in data["rows"] if row["job"] == job}
        sizes = sorted({size for _, size in cells})
        lines = [[label, *(cells.get((key, size), "") for size in sizes)] for key, label in bench_routes.LABELS.items()]
        if cells:
            yield Section(column.title, caveat, ["Route", *map(formats.size_text, sizes)],
                          [line for line in lines if any(line[1:])])
            caveat = ""
    yield Section("This run", "A figure is the median of the rounds, with the lowest and the highest in brackets.",
                  ("Commit", data["commit"]),
                  [("Rounds", str(data["rounds"])), *data["machine"], *data["versions"].items(),
                   *((bench_routes.LABELS[key], why) for key, why in data["missing"].items()),
                   *(("Note", note) for note in data["notes"]), *(("Failed", why) for why in data["failures"])])


def markdown(data: Result) -> str:
    return "\n".join(line for title, text, head, lines in sections(data)
                     for line in (f"## {title}", "", *[text, ""] * bool(text), *formats.md_table(head, lines)))


def html(data: Result) -> str:
    def row(tag: str, cells: Sequence[str]) -> str:
        return f"<tr>{''.join(f'<{tag}>{escape(one)}</{tag}>' for one in cells)}</tr>"

    return "\n".join([
        '<!doctype html><html lang=en><meta charset=utf-8><meta name=viewport content="width=device-width">',
        f"<title>Apus benchmarks</title><style>{STYLE}</style><h1>Apus benchmarks</h1>",
        re.sub(' xmlns="[^"]*"', "", comparison_plot(data["topics"]["rows"], formats.time_text)),
        *(f"<h2>{escape(title)}</h2><p>{escape(text)}</p><div><table>{row('th', head)}"
          f"{''.join(row('td', line) for line in lines)}</table></div>" for title, text, head, lines in sections(data)),
        "</html>"])


def main(path: Path) -> int:
    for target, text in files(results.load(path)).items():
        if text is None:
            target.unlink(missing_ok=True)
        else:
            target.parent.mkdir(exist_ok=True)
            target.write_text(text, encoding="utf-8")
    return 0
