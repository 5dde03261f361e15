# SPDX-License-Identifier: Apache-2.0
"""Sets Apus beside its peers and hand-written code: defaults beside defaults, and tuned beside tuned.

The programs are those of bench/routes. scripts/bench leads its page with this table.
"""

import argparse
import itertools
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Optional

import bench_transports
import compare
import network
from compare import Column, Group, Result, Row, is_chosen, report

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts" / "lib"))
import enclaves  # noqa: E402

TITLE = "Apus beside its peers"
TEXT = ("Samples have 64 bytes. Plain: reliable, KEEP_ALL, no key, no filter. Market data: 5,000 symbols with a "
        "string key, reliable, transient-local, KEEP_LAST 1, a deadline, a filter and exclusive ownership. For both, "
        "each implementation runs with the best of several tunings; the plain topic also runs with default settings. "
        "One way is half a round trip, and a rate counts only if every sample arrives. A ratio compares with the "
        "hand-written row of that route in the same round; over UDP first without offloads, then with them.")
ALONE = os.path.join(bench_transports.ROOT, "scripts", "lib", "alone")
# These workloads are market-udp with DDS Security.
SECURED = {"market-udp-messages-encrypted": enclaves.MESSAGES, "market-udp-sros2": enclaves.SROS2}
HAND_SHM, HAND_UDP, WAKE_UP = "by hand, shared memory", "by hand, UDP", "by hand, eventfd wake-up"
HAND_OFFLOADS, APUS_SHM = "by hand, UDP with offloads", "Apus, shared memory"
DEFAULTS, PLAIN, MARKET = "default settings", "plain", "market data"
SHM, UDP = "shared memory", "UDP"
# A writer stays within a window of its reader. The narrow one fits a socket's default buffer.
NARROW, WIDE, DEEP = "--window 128", "--window 65536", "--history 8192"
LISTENERS = ["", "--no-listener"]
IN_PLACE, BACK_OFF = "--in-place", "--set idle=backoff"


def combinations(*options: str) -> list[str]:
    return [" ".join(some) for count in range(len(options) + 1) for some in itertools.combinations(options, count)]


def tunings(program: str, topic: str, transport: str) -> dict[str, list[str]]:
    """The options of bench/routes that are worth a trial. Market data has its own window, which may only shrink."""
    if topic == DEFAULTS:
        return {"stream": [NARROW, WIDE]}
    if program == "fastdds":
        routes = ["", "--route sharing "] if (topic, transport) == (PLAIN, SHM) else [""]  # it shares no keyed topic
        return {"latency": [route + reader for route in routes for reader in LISTENERS],
                "stream": [route + words for route in routes for words in (
                    NARROW, f"{DEEP} --window 1024 --no-listener", f"{DEEP} --window 1024 --batch")]}
    if program == "cyclone":
        readers = LISTENERS + [f"{reader} {IN_PLACE}" for reader in LISTENERS] * (transport == SHM)
        return {"latency": readers,
                "stream": ["--batch", *(f"--batch {DEEP} --window 4096 {reader}" for reader in readers)]}
    if program == "aeron" and transport == SHM:
        return {"latency": ["", IN_PLACE], "stream": combinations(DEEP, IN_PLACE, BACK_OFF)}
    if program == "aeron":
        return {"stream": combinations(DEEP, "--batch", BACK_OFF)}
    if program == "apus" and topic == PLAIN:
        return {"stream": ["", DEEP]}
    return {"stream": ["--window 4096"]} if program == "socket" else {}


def contenders(topic: str, transport: str) -> Iterator[tuple[str, str, str]]:
    """Yields the label, program and route of each row. The hand-written references come first."""
    if topic != DEFAULTS and transport == SHM:
        yield HAND_SHM, "raw", "ring"
    elif topic != DEFAULTS:
        yield from ((HAND_UDP, "socket", "udp"), (HAND_OFFLOADS, "socket", "offloads"))
    for program, name in network.NAMES.items():
        if transport == UDP and program != "iceoryx":
            yield f"{name}, {UDP}", program, "udp"
        # Cyclone DDS uses iceoryx only on request, and not with the QoS of market data.
        elif transport == SHM and (topic == PLAIN or program not in ("cyclone", "iceoryx")):
            yield f"{name}, {SHM}", program, "sharing" if (program, topic) == ("fastdds", DEFAULTS) else "shm"


def add_default_trials(rows: list[Row]) -> None:
    """Lets each plain row also try the options of its row with default settings. Market data has no such row."""
    defaults = {row.label: row for row in rows if row.topic == DEFAULTS}
    for row in rows:
        if row.topic == PLAIN and (default := defaults.get(row.label)):
            row.tunings = {mode: row.tunings.get(mode, [""]) + [" ".join([*default.options, words]).strip()
                                                                for words in default.tunings.get(mode, [""])]
                           for mode in row.modes}


def topic_rows(build: str) -> list[Row]:
    rows = [Row(DEFAULTS, WAKE_UP, "eventfd", [], "", ("latency",))]
    for topic, options in ({DEFAULTS: ["--defaults"]} | network.TOPICS).items():
        for transport, hand in ((SHM, HAND_SHM), (UDP, HAND_UDP)):
            for label, program, route in contenders(topic, transport):
                reference = "" if program not in network.NAMES else WAKE_UP if topic == DEFAULTS else hand
                rows.append(Row(topic, label, program, [*options, "--route", route], reference,
                                second_reference=HAND_OFFLOADS * (reference == HAND_UDP),
                                tunings=tunings(program, topic, transport), is_lossless=program in network.NAMES,
                                needs_roudi=route == "shm" and program in ("cyclone", "iceoryx")))
            if (topic, transport) == (MARKET, SHM):
                rows.append(Row(topic, f"{APUS_SHM}, full table", "apus", [*options, "--route", "shm", "--full-table"],
                                hand, is_lossless=True))
        if topic != DEFAULTS and network.has_dpdk(build):
            rows.append(Row(topic, "Apus, DPDK memif", "apus",
                            options + network.over_port(bench_transports.memif("topics"), build)))
    add_default_trials(rows)
    return rows


def gateway_rows(_: str) -> list[Row]:
    return [Row("gateway", network.NAMES[program], program, network.UDP + network.DEEP, modes=("gateway",))
            for program in ("apus", "aeron")]


GROUPS = {
    "gateway": Group(gateway_rows, (Column("Delay of an order, p50", "gateway", "p50_ns", has_ratio=False),
                                    Column("p99", "gateway", "p99_ns", has_ratio=False),
                                    Column("Samples published", "gateway", "samples_per_second", has_ratio=False))),
    "topics": Group(topic_rows, (Column("One way, p50", "latency", "p50_ns", 0.5),
                                 Column("p99", "latency", "p99_ns", 0.5, has_ratio=False), network.RATE), stretch=2.5),
}


def section(chosen: argparse.Namespace, build: str) -> Result:
    """Measures the table that leads the page."""
    def quick_rows(_: str) -> list[Row]:
        return [row for row in topic_rows(build)
                if row.program in ("apus", "raw", "eventfd") and "udp" not in row.options]

    group = Group(quick_rows, GROUPS["topics"].columns) if chosen.quick else GROUPS["topics"]
    rows = compare.measure(group, chosen, build)
    return {"title": TITLE, "text": TEXT, "head": group.head(), "cells": [compare.cells(group, row) for row in rows],
            "rows": rows}


def workloads(program: str) -> list[str]:
    has_security = (Path(program).parents[1] / "control" / "security" / "libapus-security.so").exists()
    return subprocess.check_output([program], text=True).split() + list(SECURED) * has_security


def count_instructions(program: str, workload: str, tools: Optional[Path] = None) -> Optional[int]:
    """`tools` is the build that has the apus command, if that of the program lacks it."""
    with tempfile.TemporaryDirectory() as folder:
        build, kinds = tools or Path(program).parents[1], SECURED.get(workload)
        secured = enclaves.create(build, Path(folder, "keys"), kinds) if kinds else {}
        done = subprocess.run([ALONE, "valgrind", "--tool=callgrind", "--toggle-collect=measured*",
                               f"--callgrind-out-file={folder}/profile", program, "market-udp" if kinds else workload],
                              capture_output=True, text=True, check=False, env=os.environ | secured)
    collected = re.search(r"Collected : (\d+)", done.stderr)
    if done.returncode != 0 or not collected:
        print(f"bench: failed: {workload}: {done.stderr[-500:]}", file=sys.stderr)
        return None
    return round(int(collected[1]) / int(done.stdout))


def main_instructions(chosen: argparse.Namespace, build: str) -> int:
    program = os.path.join(build, "bench", "instructions")
    if not shutil.which("valgrind") or not os.path.exists(program):
        print("bench: counting needs valgrind and idlc; run scripts/setup and build again", file=sys.stderr)
        return 1
    counts = {name: count_instructions(program, name) for name in workloads(program) if is_chosen(name, chosen)}
    report(chosen, ("Workload", "Instructions for one sample"),
           [[name, f"{count:,}"] for name, count in counts.items() if count], counts)
    return 0 if counts and all(counts.values()) else 1
