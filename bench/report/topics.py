# SPDX-License-Identifier: Apache-2.0
"""Measures market data and a plain topic beside hand-written code, and default settings beside one wake-up.

The programs are those of bench/routes. scripts/bench leads its page with this table.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Optional

import bench_transports
import compare
import network
from compare import Column, Group, Result, Row, is_chosen, report

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts" / "lib"))
import enclaves  # noqa: E402

TITLE = "Real topics"
TEXT = ("Market data: 5,000 symbols with a string key, reliable, transient-local, KEEP_LAST 1, a "
        "deadline, a lease, a filter of two terms, and exclusive ownership with a standby writer. Plain: "
        "reliable, KEEP_ALL, no key, no filter. Samples have 64 bytes. Apus polls; its peers answer "
        "from their listeners and evaluate the filter as a C function. With default settings the "
        "reader sleeps in apus_reader_wait(). One way is half a round trip; the rate counts samples "
        "received. The brackets hold the lowest and the highest round. A ratio compares with the "
        "hand-written row of that route in the same round; over UDP first without offloads, then with them.")
ALONE = os.path.join(bench_transports.ROOT, "scripts", "lib", "alone")
# These workloads are market-udp with DDS Security.
SECURED = {"market-udp-messages-encrypted": enclaves.MESSAGES, "market-udp-sros2": enclaves.SROS2}
HAND_SHM, HAND_UDP, WAKE_UP = "by hand, shared memory", "by hand, UDP", "eventfd wake-up (floor)"
HAND_OFFLOADS, APUS_SHM = "by hand, UDP with offloads", "Apus, shared memory"


def topic_rows(build: str) -> list[Row]:
    routes: list[tuple[str, str, list[str], str]] = [
        (HAND_SHM, "raw", [], ""),
        (APUS_SHM, "apus", [], HAND_SHM),
        ("Fast DDS, shared memory", "fastdds", ["--route", "shm"], HAND_SHM),
        (HAND_UDP, "socket", [], ""),
        (HAND_OFFLOADS, "socket", ["--route", "offloads"], ""),
        ("Apus, UDP", "apus", network.UDP, HAND_UDP),
        ("Cyclone DDS, UDP", "cyclone", [], HAND_UDP),
        ("Fast DDS, UDP", "fastdds", [], HAND_UDP),
    ]
    if network.has_dpdk(build):
        routes.append(("Apus, DPDK memif", "apus", network.over_port(bench_transports.memif("topics"), build), ""))
    return [*(Row(topic, label, program, options + route, reference,
                  limit=HAND_OFFLOADS if reference == HAND_UDP else "")
              for topic, options in network.TOPICS.items() for label, program, route, reference in routes),
            Row("default settings", WAKE_UP, "eventfd", [], "", ("latency",)),
            Row("default settings", "Apus", "apus", ["--defaults"], WAKE_UP, ("latency",))]


GROUPS = {
    "topics": Group(topic_rows, (Column("One way, p50", "latency", "p50_ns", 0.5),
                                 Column("p99", "latency", "p99_ns", 0.5, has_ratio=False), network.RATE)),
}


def section(chosen: argparse.Namespace, build: str) -> Result:
    """Measures the table that bench_page puts first."""
    def quick_rows(_: str) -> list[Row]:
        return [row for row in topic_rows(build)
                if row.program in ("apus", "raw", "eventfd") and "udp" not in row.options]

    group = Group(quick_rows if chosen.quick else topic_rows, GROUPS["topics"].columns)
    rows = compare.measure(group, chosen, build)
    return {"title": TITLE, "text": TEXT, "head": group.head(), "cells": [compare.cells(group, row) for row in rows],
            "rows": rows}


def workloads(program: str) -> list[str]:
    has_security = (Path(program).parents[1] / "control" / "security" / "libapus-security.so").exists()
    return subprocess.check_output([program], text=True).split() + list(SECURED) * has_security


def count_instructions(program: str, workload: str) -> Optional[int]:
    with tempfile.TemporaryDirectory() as folder:
        build, kinds = Path(program).parents[1], SECURED.get(workload)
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
