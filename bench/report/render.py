# SPDX-License-Identifier: Apache-2.0
"""Makes the reports: the manual's tables and plots from the result file, and the page of a plain scripts/bench.

The manual marks the place of each block with the lines <!--figures:NAME--> and <!--end-->.
"""

import os
import re
import statistics
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from html import escape
from pathlib import Path
from typing import NamedTuple, Optional

import bench_routes
import camera
import desk
import formats
import network
import origins
import plot
import results
import scale
import store
import topics
from compare import Result
from results import Figures

ROOT = Path(__file__).resolve().parents[2]
RESULTS = ROOT / "bench" / "results.json"
PAGES = (ROOT / "README.md", ROOT / "docs" / "reference" / "benchmarks.md", ROOT / "docs" / "operate" / "tuning.md")
BLOCK = re.compile(r"(<!--figures:([\w.]+)-->\n).*?(<!--end-->)", re.S)
PLOTS = {"desk": "Delay of a feed against load", "load": "Latency against load"}
NO_RUNS = "Not measured"
NOT_MEASURED = f"{NO_RUNS} for this release."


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
# The titles of a row's topic and label, and the columns. A topic without a title is left out.
TABLES: dict[str, tuple[tuple[str, ...], tuple[Column, ...]]] = {
    "desk": (("Feed", "Implementation"), (Column("Delay, p50", "p50_ns", has_ratio=True), Column("p99", "p99_ns"))),
    "desk.rate": (("", "Implementation"), (RATE,)),
    "topics": (("", "Implementation"), (Column("One way", "p50_ns", one_way), Column("p99", "p99_ns", one_way),
                                        Column("Sustained rate", RATE.key, RATE.say))),
    "ros": (("Graph", "Middleware"), (Column("CPU, % of a core", "cpu_percent", WHOLE, True), Column("p50", "p50_ns"),
                                      Column("p99", "p99_ns", has_ratio=True), Column("Images, p99", "image_p99_ns"),
                                      Column("Most lost", "lost", WHOLE, pick=max))),
    "gateway": (("Loop", "Implementation"), (Column("Delay of an order", "p50_ns"), Column("p99", "p99_ns"), RATE)),
    "orders": (("", "Route"), (Column("Orders a second", RATE.key, WHOLE, True, "append_per_second"),
                               Column("Write to confirmed take, p50", "p50_ns", has_ratio=True, base="append_ns"),
                               Column("p99", "p99_ns"))),
    "bypass": (("Port", "Implementation"), (Column("Round trip", "p50_ns", has_ratio=True), RATE,
                                            Column("Empty poll", "poll_ns", has_ratio=True))),
    "tick": (("Port", "Implementation"), (Column("Tick to trade", "p50_ns", has_ratio=True), Column("p99", "p99_ns"))),
    "write": (("", "Setting"), (Column("Time inside a write", "p50_ns"),
                                Column("Datagrams for each write", "datagrams_per_write", "{:.2f}".format))),
    "paths": (("Path", "Implementation"), (Column("Payload, Mbit/s", "mbit_per_second", TENTHS),
                                           Column("Delay, ms", "delay_ms", TENTHS),
                                           Column("Dropped, %", "dropped_percent", TENTHS))),
    "camera": (("Implementation",), tuple(Column(title, key, TENTHS) for key, title in camera.COLUMNS.items())),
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
# How the README names the transports, for readers who are new to them.
ROUTE_NAMES = {"memif": "DPDK on memif", "AF_XDP": "DPDK on AF_XDP", topics.UDP: "kernel UDP socket"}
COMPARED = {"defaults": topics.DEFAULTS, "plain": topics.PLAIN, "market": topics.MARKET}


def cell(figures: Figures, topic: str, label: str, column: Column, references: Sequence[str] = ()) -> str:
    values = figures.values(topic, label, column.key)
    bases = [(label, column.base)] if column.base else [(reference, column.key) for reference in references]
    ratios = [results.ratio(values, figures.values(topic, *base)) for base in bases if column.has_ratio]
    if not values or column.pick is max:
        return column.say(max(values)) if values else ""
    return ", ".join([formats.spread_text(column.say, column.pick(values), min(values), max(values)),
                      *(ratio + "×" for ratio in ratios if ratio)])


def table(head: Sequence[str], lines: list[list[str]], caption: str) -> str:
    """Leaves out the first two cells as far as they repeat those above."""
    previous: list[list[str]] = [[], *lines]
    lines = [[text * (at > 1 or line[:at + 1] != above[:at + 1]) for at, text in enumerate(line)]
             for line, above in zip(lines, previous)]
    return "\n".join([*formats.md_table(head, lines), caption])


def row_head(name: str) -> list[str]:
    titles, columns = TABLES[name]
    return [*filter(None, titles), *(column.title for column in columns)]


def row_lines(name: str, figures: Figures) -> list[list[str]]:
    titles, columns = TABLES[name]
    return [[*(text for text, title in zip((row["topic"], row["label"]), titles) if title),
             *(cell(figures, row["topic"], row["label"], column, row["references"]) for column in columns)]
            for row in figures.rows]


def row_table(name: str, figures: Figures) -> str:
    return table(row_head(name), row_lines(name, figures), figures.caption())


def transport_of(row: Result) -> str:
    return str(next((one for one in desk.TRANSPORTS if one in row["topic"] + row["label"]), topics.SHM))


def rows_over(transport: str, rows: list[Result]) -> list[Result]:
    return [row for row in rows if transport_of(row) == transport]


def placed(rows: list[Result]) -> dict[str, Figures]:
    """The rows of shared memory in each placement that they met, and the others in the one with most rounds.

    The transports keep the order of the rows.
    """
    def parts(transport: str) -> list[Figures]:
        found = rows_over(transport, rows)
        if transport != topics.SHM:
            return results.by_placement(found)[:1]
        return [Figures([row for row in found if one in row["runs"]], one) for one in results.PLACEMENTS]

    return {f"{transport}, {part.placement}": part for transport in dict.fromkeys(map(transport_of, rows))
            for part in parts(transport) if any(part.rounds)}


def missing(rows: list[Result]) -> list[str]:
    """The placements that the rows of shared memory have never met."""
    return [one for one in results.PLACEMENTS
            if rows_over(topics.SHM, rows) and f"{topics.SHM}, {one}" not in placed(rows)]


def placed_table(rows: list[Result], head: Sequence[str], lines: Callable[[Figures], list[list[str]]],
                 expected: Sequence[str] = ()) -> str:
    """The first column names the transport, so no other does. An `expected` transport without runs says so."""
    transport, parts = f"(?:{'|'.join(desk.TRANSPORTS)})", placed(rows)
    measured = {transport_of(part.rows[0]) for part in parts.values()}
    return table(["Transport, cores", *head],
                 [*([title, *(re.sub(f"^{transport}(?:, |$)|, {transport}", "", text) for text in line)]
                    for title, part in parts.items() for line in lines(part)),
                  *([one, NO_RUNS, *[""] * (len(head) - 1)] for one in expected if one not in measured)],
                 results.caption([count for part in parts.values() for count in part.rounds] or [0], rows)
                 + "".join(f" The cores were never {one} during these runs." for one in missing(rows)))


def desk_table(name: str, rows: list[Result]) -> str:
    order = desk.RATE_TOPICS if name == "desk.rate" else desk.DELAY_TOPICS
    shown = [row for topic in order for row in rows if row["topic"] == topic]
    return placed_table(shown, row_head(name), partial(row_lines, name), desk.TRANSPORTS) if shown else NOT_MEASURED


def compared_rows(rows: list[Result], topic: str) -> list[Result]:
    """The rounds with default settings count as a trial too: where they are better, a plain row gets them."""
    def better(tuned: Result, default: Result) -> Result:
        best = dict(tuned)
        for sign, keys in ((-1, ("p50_ns", "p99_ns")), (1, (RATE.key,))):
            if keys[0] in default and sign * statistics.median(default[keys[0]]) > sign * statistics.median(
                    tuned.get(keys[0], default[keys[0]])):
                best |= {key: default[key] for key in keys}
        return best

    defaults = {row["label"]: row["runs"] for row in rows if (topic, row["topic"]) == (topics.PLAIN, topics.DEFAULTS)}
    return [row | {"runs": {placement: better(runs, defaults.get(row["label"], {}).get(placement, {}))
                            for placement, runs in row["runs"].items()}} for row in rows if row["topic"] == topic]


def summary_table(rows: list[Result]) -> str:
    """The medians of the leading feed's delay over each transport, and then those of its highest rate."""
    def figure(part: Figures, topic: str, label: str, column: Column) -> str:
        if median := part.median(topic, label, column.key):
            return str(column.say(median))
        flood = [row for row in rows if row["topic"] == topic.replace(desk.LEADING, desk.FLOOD)]
        rates = [rate for other in placed(flood).values() for key in other.runs if key[1] == label
                 if (rate := other.median(*key, RATE.key))]
        return "Falls behind" if rates and max(rates) < desk.USUAL_RATE else NO_RUNS

    def line(transport: str, feed: str, column: Column) -> list[str]:
        topic, is_port = f"{transport}, {feed}", transport in desk.PORTS
        found = [row for row in rows if row["topic"] == topic]
        ours = desk.BY_POLL if any(row["label"] == desk.BY_POLL for row in found) else desk.APUS
        parts = [part for part in placed(found).values() if part.median(topic, ours, column.key)]
        others = [label * (label in desk.OTHER_DDS.get(transport, ())) for label in (desk.CYCLONE, desk.FAST_DDS)]
        return [", ".join(filter(None, [ROUTE_NAMES.get(transport, transport),
                                        " / ".join(part.placement for part in parts)])),
                *(label and (" / ".join(dict.fromkeys(figure(part, topic, label, column) for part in parts))
                             or NO_RUNS)
                  for label in (ours, "" if is_port else desk.AERON, *others, desk.FRAMES if is_port else desk.HAND))]

    figures = {"Median delay": (desk.LEADING, TABLES["desk"][1][0]), "Highest rate": (desk.FLOOD, RATE)}
    return table(["Figure", "Transport, cores", "Apus", "Aeron", desk.CYCLONE, desk.FAST_DDS, "Bare reference"],
                 [[title, *line(transport, *what)] for title, what in figures.items()
                  for transport in ("memif", *desk.ROUTES)], "").rstrip()


def subscriber_lines(figures: Figures) -> list[list[str]]:
    return [[topic, label,
             *(cell(figures, f"{topic} to {count}", label, Column("", "p50_ns")) for count in (1, 32)),
             cell(figures, f"{topic} to 16", label, RATE, [scale.HAND] * (label != scale.HAND))]
            for topic in network.TOPICS for label in scale.CONTENDERS if (f"{topic} to 1", label) in figures.runs]


def store_table(figures: Figures) -> str:
    """Has a column for each workload, because the figures are many."""
    def line(title: str, form: str) -> list[str]:
        key = re.findall(r"\w+", form)[0]
        return [title, *(cell(figures, *row, Column(title, key, form.replace(key, "").format)) for row in figures.runs)]

    return table(["Figure", *map(", ".join, figures.runs)], [line(*item) for item in store.LINES.items()],
                 figures.caption())


def comparison_plot(rows: list[Result]) -> str:
    def bars(transport: str, key: str) -> list[plot.Bar]:
        return [plot.Bar(name, plot.COLOURS["apus" if program == "apus" else "raw"], row[key], *row["spread"][key])
                for program, name in network.NAMES.items() for row in rows
                if (row["topic"], row["label"]) == (topics.PLAIN, f"{name}, {transport}") and row.get(key)]

    return plot.draw_bars("Reliable samples of 64 bytes between two processes, each implementation tuned", [
        plot.Bars(title.format(transport), say, bars(transport, key)) for transport in (topics.SHM, topics.UDP)
        for title, key, say in (("One way over {} (less is better)", "p50_ns", formats.time_text),
                                ("Sustained rate over {} (more is better)", RATE.key, RATE.say))])


def medians(figures: Figures) -> list[Result]:
    return [{"topic": topic, "label": label, **{key: statistics.median(values) for key, values in runs.items()},
             "spread": {key: [min(values), max(values)] for key, values in runs.items()}}
            for (topic, label), runs in figures.runs.items()]


def draw(name: str, rows: list[Result]) -> str:
    if name == "load":
        return str(network.load_plot(medians(results.by_placement(rows)[0])))
    parts = {transport: results.by_placement(rows_over(transport, rows))[0] for transport in desk.ROUTES}
    return str(desk.draw({f"{transport}, {part.placement} cores": medians(part) for transport, part in parts.items()}))


def plot_path(name: str) -> Path:
    return ROOT / "bench" / "plots" / f"{name}.svg"


def figures_text(benchmark: str, view: str, rows: list[Result], page: Path) -> str:
    figures = results.by_placement(rows)[0]
    if view == "plot":
        return (f"![{PLOTS[benchmark]}]({os.path.relpath(plot_path(benchmark), page.parent)})"
                + f"\n\n{figures.caption()}" * (benchmark not in TABLES))
    if benchmark == "subscribers":
        return placed_table(rows, ("Topic", "Implementation", "A write to 1", "To 32", "Received by each of 16"),
                            subscriber_lines)
    if benchmark == "desk":
        return summary_table(rows) if view == "summary" else desk_table("desk.rate" if view else "desk", rows)
    if benchmark in ("topics", "write", "python"):
        return placed_table(compared_rows(rows, COMPARED[view]) if view else rows, row_head(benchmark),
                            partial(row_lines, benchmark))
    return store_table(figures) if benchmark == "store" else row_table(benchmark, figures)


def block(name: str, data: dict[str, Result], page: Path) -> str:
    """A block's name is "setup", a benchmark, or BENCHMARK.VIEW."""
    benchmark, _, view = name.partition(".")
    if data and name == "setup":
        return str(origins.setup(data))
    if benchmark not in data:
        return NOT_MEASURED
    mark = origins.mark(data, benchmark)
    return figures_text(benchmark, view, data[benchmark]["rows"], page) + f" {mark}." * bool(mark)


def files(data: dict[str, Result]) -> dict[Path, Optional[str]]:
    """What each generated file must hold. None: it must not exist."""
    def fill(page: Path) -> str:
        return BLOCK.sub(lambda found: f"{found[1]}{block(found[2], data, page)}\n{found[3]}",
                         page.read_text(encoding="utf-8"))

    return {**{page: fill(page) for page in PAGES},
            **{plot_path(name): draw(name, data[name]["rows"]) if name in data else None for name in PLOTS}}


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
        re.sub(' xmlns="[^"]*"', "", comparison_plot(data["topics"]["rows"])),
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
