# SPDX-License-Identifier: Apache-2.0
"""Measures real topics: market data beside a plain topic, and default settings beside one wake-up.

The programs are those of bench/routes. scripts/bench leads its page with this table.
"""

import argparse
import dataclasses
import glob
import json
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
from typing import Any, Optional

import bench_page
import bench_transports

TITLE = "Real topics"
TEXT = ("Market data: 5,000 symbols with a string key, reliable, transient-local, KEEP_LAST 1, a "
        "deadline, a filter of two terms, and exclusive ownership with a standby writer. Plain: "
        "reliable, KEEP_ALL, no key, no filter. Samples have 64 bytes. Apus polls; its peers answer "
        "from their listeners and evaluate the filter as a C function. With default settings the "
        "reader sleeps in apus_reader_wait(). One way is half a round trip; the rate counts samples "
        "received.")
HEAD = ("Topic", "Implementation and route", "One way, p50", "p99", "Rate")
TOPICS: dict[str, list[str]] = {"market data": ["--market"], "plain": []}
LIMIT_S = 60
ALONE = os.path.join(bench_transports.ROOT, "scripts", "lib", "alone")

Result = dict[str, Any]


@dataclasses.dataclass
class Row:
    topic: str
    label: str
    program: str
    options: list[str]
    streams: bool = True


def rows_of(build: str, quick: bool) -> list[Row]:
    """Returns the rows whose programs are built."""
    _, settings, _ = bench_transports.over_port(bench_transports.memif("topics"), build)
    memif = ["--route", "udp"] + [word for setting in settings for word in ("--set", setting)]
    rows = []
    for topic, options in TOPICS.items():
        rows.append(Row(topic, "Apus, shared memory", "apus", options))
        if quick:
            continue
        rows.append(Row(topic, "Apus, UDP", "apus", options + ["--route", "udp"]))
        if os.path.exists(bench_transports.program("frames", build)):
            rows.append(Row(topic, "Apus, DPDK memif", "apus", options + memif))
        rows.append(Row(topic, "Cyclone DDS, UDP", "cyclone", options))
        rows.append(Row(topic, "Fast DDS, UDP", "fastdds", options))
        rows.append(Row(topic, "Fast DDS, shared memory", "fastdds", options + ["--route", "shm"]))
    rows.append(Row("plain", "raw ring (floor)", "raw", []))
    rows.append(Row("default settings", "Apus", "apus", ["--defaults"], streams=False))
    rows.append(Row("default settings", "eventfd wake-up (floor)", "eventfd", [], streams=False))
    return [row for row in rows if os.path.exists(bench_transports.program(row.program, build))]


def run_block(row: Row, mode: str, chosen: argparse.Namespace, build: str) -> Result:
    """Runs one row once. A result with the key "failure" says why there are no figures."""
    command = [bench_transports.program(row.program, build), "--mode", mode, "--cores", chosen.cores,
               "--ms", str(max(1, round(chosen.time * (500 if chosen.quick else 3000)))), *row.options]
    try:
        done = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT_S, check=False)
    except subprocess.TimeoutExpired:
        return {"failure": f"no end within {LIMIT_S} s"}
    finally:
        for path in glob.glob(f"/tmp/apus-bench-{os.getpid()}-*"):
            os.unlink(path)
    if done.returncode != 0:
        return {"failure": done.stderr.strip()[-300:] or f"exit code {done.returncode}"}
    result: Result = json.loads(done.stdout)["results"][0]
    return result


def median(results: list[Result], key: str, scale: float = 1) -> Optional[float]:
    values = [result[key] * scale for result in results if result.get(key)]
    return statistics.median(values) if values else None


def measure(chosen: argparse.Namespace, build: str) -> list[Result]:
    """Runs all rows in turn, for each round. Returns their medians."""
    rows = [row for row in rows_of(build, chosen.quick) if is_chosen(f"{row.topic}, {row.label}", chosen)]
    results: list[list[Result]] = [[] for _ in rows]
    for _ in range(chosen.rounds):
        for row, blocks in zip(rows, results):
            blocks += [run_block(row, mode, chosen, build)
                       for mode in (("latency", "stream") if row.streams else ("latency",))]
    return [{"topic": row.topic, "label": row.label, "p50_ns": median(blocks, "p50_ns", 0.5),
             "p99_ns": median(blocks, "p99_ns", 0.5),
             "samples_per_second": median(blocks, "samples_per_second"),
             "failures": [f"{row.topic}, {row.label}: {block['failure']}"
                          for block in blocks if "failure" in block]}
            for row, blocks in zip(rows, results)]


def is_chosen(name: str, chosen: argparse.Namespace) -> bool:
    return not chosen.match or any(text in name for text in chosen.match.split(","))


def cells(rows: list[Result]) -> list[list[str]]:
    return [[row["topic"], row["label"],
             *(bench_page.time_text(row[key]) if row[key] else "" for key in ("p50_ns", "p99_ns")),
             bench_page.rate_text(row["samples_per_second"]) if row["samples_per_second"] else ""]
            for row in rows]


def section(rows: list[Result]) -> Result:
    """Returns the table in the form that bench_page puts first."""
    return {"title": TITLE, "text": TEXT, "head": HEAD, "cells": cells(rows), "rows": rows}


def report(chosen: argparse.Namespace, head: tuple[str, ...], table: list[list[str]], data: object) -> None:
    """Prints a table, and writes it as NAME.md and its data as NAME.json."""
    text = "\n".join(bench_page.md_table(head, table))
    for suffix, content in ((".md", text), (".json", json.dumps(data))):
        with open(os.path.join(chosen.out, chosen.only + suffix), "w", encoding="utf-8") as file:
            file.write(content)
    print(json.dumps(data) if chosen.json else text)


def main_topics(chosen: argparse.Namespace, build: str) -> int:
    rows = measure(chosen, build)
    report(chosen, HEAD, cells(rows), rows)
    failures = [failure for row in rows for failure in row["failures"]]
    for failure in failures:
        print(f"bench: failed: {failure}", file=sys.stderr)
    return 1 if failures or not rows else 0


def count_instructions(program: str, workload: str) -> Optional[int]:
    with tempfile.NamedTemporaryFile() as profile:
        done = subprocess.run([ALONE, "valgrind", "--tool=callgrind", "--toggle-collect=measured*",
                               f"--callgrind-out-file={profile.name}", program, workload],
                              capture_output=True, text=True, check=False)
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
    names = subprocess.run([program], capture_output=True, text=True, check=True).stdout.split()
    counts = {name: count_instructions(program, name) for name in names if is_chosen(name, chosen)}
    report(chosen, ("Workload", "Instructions for one sample"),
           [[name, f"{count:,}"] for name, count in counts.items() if count], counts)
    return 0 if counts and all(counts.values()) else 1
