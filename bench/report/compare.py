# SPDX-License-Identifier: Apache-2.0
"""Runs rows of bench/routes in turns, and compares each row with its reference in the same round."""

import argparse
import contextlib
import dataclasses
import functools
import glob
import json
import math
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, Optional

import bench_ports
import bench_routes
import bench_transports
import formats
from trials import Trials

Result = dict[str, Any]
# A virtual machine's cores stay in their places for tens of seconds.
PLACEMENT_WAIT_S = 120
# Shorter trials could not tell a row's tunings apart, so the first one is used.
SHORTEST_TRIAL_MS = 50
# In a row's options, this stands for the second of the chosen cores.
SECOND_CORE = "@core"


@dataclasses.dataclass(frozen=True)
class Link:
    """Two network namespaces, joined by a veth pair or through a switch."""

    is_bare: bool = False  # the kernel has no addresses, because DPDK drives the interfaces
    loss_percent: Optional[int] = None  # of the frames that a switch forwards; None: no switch


@dataclasses.dataclass
class Row:
    topic: str
    label: str
    program: str
    options: list[str]
    reference: str = ""  # the label of a row of the same topic
    modes: tuple[str, ...] = ("latency", "stream")
    link: Optional[Link] = None  # None: loopback
    environment: dict[str, str] = dataclasses.field(default_factory=dict)
    second_reference: str = ""
    # For a mode, sets of further options. Each gets a trial, and the best one is measured.
    tunings: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    is_lossless: bool = False  # a stream that loses a sample has no rate
    needs_roudi: bool = False
    needs_daemon: bool = False  # the I/O daemon serves the first side of the link, from the second core

    @property
    def needs_both_placements(self) -> bool:
        """True if the row polls shared memory, so that its figures follow the distance of the cores."""
        return self.program in ("apus", "aeron", "raw") and not {"udp", "worker"} & set(self.options)


@dataclasses.dataclass
class Column:
    title: str
    mode: str
    key: str  # in the output of bench/routes
    scale: float = 1
    has_ratio: bool = True


@dataclasses.dataclass
class Group:
    rows: Callable[[str], list[Row]]  # takes the build directory
    columns: tuple[Column, ...]
    plot: Optional[Callable[[list[Result]], str]] = None
    stretch: float = 1  # multiplies the length of a run

    def head(self) -> tuple[str, ...]:
        return ("Workload", "Implementation and route",
                *(title for column in self.columns for title in (column.title, "Ratio")[:1 + column.has_ratio]))


def settings(*pairs: str) -> list[str]:
    return [word for pair in pairs for word in ("--set", pair)]


def add_switch(ident: str, loss_percent: int) -> None:
    def on_switch(*command: str, text: str = "") -> None:
        subprocess.run([bench_transports.NETNS, "exec", ident, "s", *command], input=text, text=True, check=True)

    subprocess.run([bench_transports.NETNS, "host", ident, "s"], check=True)
    on_switch("ip", "-batch", "-", text="link add switch up type bridge mcast_snooping 0\n" + "".join(
        f"link add s{side} up master switch type veth peer name v{side} netns apus-{ident}-{side}\n" for side in "ab"))
    on_switch("sysctl", "-eqw", "net.bridge.bridge-nf-call-iptables=0")
    on_switch("nft", "add table bridge loss; add chain bridge loss frames { type filter hook forward priority 0; }; "
              f"add rule bridge loss frames ip protocol udp numgen random mod 100 < {loss_percent} drop")
    subprocess.run([bench_transports.NETNS, "wire", ident], check=True)


@contextlib.contextmanager
def connect(link: Link, ident: str) -> Iterator[list[str]]:
    """Yields the options that put the two sides at the ends of the link."""
    wiring = [] if link.loss_percent is None else ["--unwired"]
    if subprocess.run([bench_transports.NETNS, "up", ident, *wiring], check=False).returncode:
        sys.exit("bench: these rows need named network namespaces; run as root")
    try:
        if link.loss_percent is not None:
            add_switch(ident, link.loss_percent)
        if link.is_bare:
            bench_transports.Rig().undress(ident)
        yield ["--netns", f"apus-{ident}-a,apus-{ident}-b", "--address", bench_transports.ADDRESSES]
    finally:
        subprocess.run([bench_transports.NETNS, "down", ident], check=False)


@contextlib.contextmanager
def io_daemon(build: str, netns: str, core: str) -> Iterator[list[str]]:
    """Yields the environment in which an application finds the daemon."""
    with tempfile.TemporaryDirectory() as folder:
        place = [f"XDG_RUNTIME_DIR={folder}"]
        daemon = subprocess.Popen(["ip", "netns", "exec", netns, "env", *place, os.path.join(build, "tools", "apus"),
                                   "worker", *settings("interfaces=va", "worker.idle=poll", f"worker.cores={core}")],
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            while daemon.poll() is None and not any(path.is_socket() for path in Path(folder).rglob("*")):
                time.sleep(0.01)
            yield place
        finally:
            daemon.terminate()
            daemon.wait()


def run_block(command: list[str]) -> Result:
    """A result with the key "failure" says why there are no figures."""
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False)  # it limits its own time
    finally:
        for path in glob.glob(f"/tmp/apus-bench-{os.getpid()}-*"):
            os.unlink(path)
    if done.returncode != 0:
        return {"failure": done.stderr.strip()[-300:] or f"exit code {done.returncode}"}
    output = json.loads(done.stdout)
    is_near = output["cache_line_one_way_ns"] < bench_ports.NEAR_NS
    return {**output["results"][0], "version": output["version"], "placement": "near" if is_near else "far"}


def run_placed(command: list[str], placement: Optional[str]) -> Result:
    """Repeats a block until the host has the two cores at that distance (None: at any)."""
    end = time.monotonic() + PLACEMENT_WAIT_S
    while (result := run_block(command)).get("placement") not in (None, placement) and placement:
        if time.monotonic() > end:
            return {"failure": f"the cores were not {placement} within {PLACEMENT_WAIT_S} s; leave out --placement"}
    return result


def is_chosen(name: str, chosen: argparse.Namespace) -> bool:
    return bool(bench_transports.is_matched(name, chosen.match))


def is_built(row: Row, build: str) -> bool:
    """Which routes a program has can depend on its peer's version."""
    program = bench_routes.program(row.program, build)
    route = ["--route", row.options[row.options.index("--route") + 1]] if "--route" in row.options else []
    return os.path.exists(program) and subprocess.run([program, *route, "--help"], capture_output=True).returncode != 2


class Rig:
    """Runs rows. Their links and iceoryx's daemon last until `stack` is closed."""

    def __init__(self, rows: list[Row], chosen: argparse.Namespace, build: str, stack: contextlib.ExitStack,
                 stretch: float = 1) -> None:
        self.rows, self.chosen, self.build = [row for row in rows if is_built(row, build)], chosen, build
        self.milliseconds = max(1, round(chosen.time * (500 if chosen.quick else 2000 * stretch)))
        self.trials: dict[str, Trials] = {}
        self.placement = "far"  # of the latest block
        if any(row.needs_roudi for row in self.rows):
            roudi = bench_routes.Roudi(chosen.out, [])
            stack.callback(roudi.end)
            if roudi.reason:
                print(f"bench: iceoryx is left out: {roudi.reason}", file=sys.stderr)
                self.rows = [row for row in self.rows if not row.needs_roudi]
        subprocess.run(["ip", "link", "set", "lo", "mtu", "1500"], check=True)  # of the namespace of scripts/bench
        self.ends = {link: stack.enter_context(connect(link, f"{os.getpid()}.{number}")) if link else []
                     for number, link in enumerate({row.link for row in self.rows})}

    def block(self, row: Row, mode: str, milliseconds: int, tuning: str) -> Result:
        milliseconds = min(60_000, math.ceil(milliseconds / 2) if mode == "latency" else milliseconds)
        core, ends = self.chosen.cores.split(",")[1], self.ends[row.link]
        with contextlib.ExitStack() as stack:
            place = stack.enter_context(io_daemon(self.build, ends[1].split(",")[0], core)) if row.needs_daemon else []
            block = run_placed(["env", *place, *map("=".join, row.environment.items()),
                                bench_routes.program(row.program, self.build), "--feed", "--cores", self.chosen.cores,
                                "--mode", mode, "--ms", str(milliseconds),
                                "--warm-up", str(min(100, milliseconds // 2)), *ends,
                                *(word.replace(SECOND_CORE, core) for word in row.options), *tuning.split()],
                               self.chosen.placement)
        self.placement = block.get("placement", self.placement)
        if row.is_lossless and block.get("received") != block.get("sent"):
            return {"failure": f"{block['received']} of {block['sent']} samples arrived"}
        return block

    def run(self, row: Row, mode: str) -> Result:
        name, tunings = f"{row.topic}, {row.label}, {mode}", row.tunings.get(mode, [""])
        trial_ms = self.milliseconds // 5
        tuning = tunings[0]
        if len(tunings) > 1 and trial_ms >= SHORTEST_TRIAL_MS:
            trials = self.trials.setdefault(name, Trials(tunings, mode, row.needs_both_placements))
            tuning = trials.choose(self.placement, functools.partial(self.block, row, mode, trial_ms))
        return self.block(row, mode, self.milliseconds, tuning)

    def run_rounds(self) -> dict[tuple[str, str], list[Result]]:
        """Returns the rounds of each row. A round has a result for each mode."""
        rounds: dict[tuple[str, str], list[Result]] = {(row.topic, row.label): [] for row in self.rows}
        for number in range(self.chosen.rounds):
            for row in self.rows[::-1] if number % 2 else self.rows:
                rounds[row.topic, row.label].append({mode: self.run(row, mode) for mode in row.modes})
        return rounds


def summarise(row: Row, columns: tuple[Column, ...], ours: list[Result], theirs: list[Result]) -> Result:
    """The median of each column, its spread, and the median of the rounds' ratios to the reference."""
    summary: Result = {"topic": row.topic, "label": row.label, "reference": row.reference, "spread": {}, "ratio": {},
                       "failures": [f"{row.topic}, {row.label}: {block['failure']}"
                                    for one in ours for block in one.values() if "failure" in block]}
    for column in columns:
        own, other = ([one.get(column.mode, {}) for one in rounds] for rounds in (ours, theirs))
        values = [block[column.key] * column.scale for block in own if block.get(column.key)]
        pairs = [(block, base) for block, base in zip(own, other) if block.get(column.key) and base.get(column.key)]
        # A ratio says little if the host has moved the cores between its two blocks.
        pairs = [(block, base) for block, base in pairs if block["placement"] == base["placement"]] or pairs
        ratios = [block[column.key] / base[column.key] for block, base in pairs]
        summary[column.key] = statistics.median(values) if values else None
        summary["spread"][column.key] = [min(values), max(values)] if values else None
        summary["ratio"][column.key] = statistics.median(ratios) if ratios else None
    return summary


def measure(group: Group, chosen: argparse.Namespace, build: str) -> list[Result]:
    """Measures the chosen rows whose programs are built, and their references."""
    rows = [row for row in group.rows(build) if os.path.exists(bench_routes.program(row.program, build))]
    wanted = {(row.topic, label) for row in rows if is_chosen(f"{row.topic}, {row.label}", chosen)
              for label in (row.label, row.reference, row.second_reference)}
    rows = [row for row in rows if (row.topic, row.label) in wanted]
    with contextlib.ExitStack() as stack:
        rig = Rig(rows, chosen, build, stack, group.stretch)
        rounds = rig.run_rounds()

    def against(row: Row, label: str) -> Result:
        return summarise(row, group.columns, rounds[row.topic, row.label], rounds.get((row.topic, label), []))

    return [against(row, row.reference) | {"limit_ratio": against(row, row.second_reference)["ratio"]}
            for row in rig.rows]


def cells(group: Group, row: Result) -> list[str]:
    found = [row["topic"], row["label"]]
    for column in group.columns:
        say = formats.time_text if column.key.endswith("_ns") else formats.rate_text
        value, spread, ratio = row[column.key], row["spread"][column.key], row["ratio"][column.key]
        found.append(formats.spread_text(say, value, *spread) if value else "")
        if column.has_ratio:
            found.append(" / ".join(f"{one:.2f}" if one >= 0.1 else f"{one:.2g}"
                                    for one in (ratio, row["limit_ratio"][column.key]) if one))
    return found


def write(chosen: argparse.Namespace, suffix: str, content: str) -> None:
    with open(os.path.join(chosen.out, chosen.only + suffix), "w", encoding="utf-8") as file:
        file.write(content)


def report(chosen: argparse.Namespace, head: tuple[str, ...], table: list[list[str]], data: object) -> None:
    """Prints a table, and writes it as NAME.md and its data as NAME.json."""
    text = "\n".join(formats.md_table(head, table))
    write(chosen, ".md", text)
    write(chosen, ".json", json.dumps(data))
    print(json.dumps(data) if chosen.json else text)


def main(group: Group, chosen: argparse.Namespace, build: str) -> int:
    rows = measure(group, chosen, build)
    report(chosen, group.head(), [cells(group, row) for row in rows], rows)
    if group.plot:
        write(chosen, ".svg", group.plot(rows))
    failures = [failure for row in rows for failure in row["failures"]] if rows else ["no such row is built"]
    for failure in failures:
        print(f"bench: failed: {failure}", file=sys.stderr)
    return 1 if failures else 0
