# SPDX-License-Identifier: Apache-2.0
"""The rates of the Python package between two processes with default settings, beside C and Cyclone DDS's binding."""
import argparse
import os
import statistics
import subprocess
import sys
from pathlib import Path

import compare

PYTHON = "/usr/bin/python3"
SIDE = Path(__file__).resolve().parents[1] / "python/feed_side.py"
# The ways of the writer and of the reader.
ROWS = {"C": ("c", "c"), "arrays": ("arrays", "arrays"), "iterating over objects": ("c", "objects"),
        "objects on both sides": ("objects", "objects"), "Cyclone DDS, objects": ("cyclone", "cyclone")}


def measure(row: str, topic: str, chosen: argparse.Namespace, build: str) -> float:
    environment = dict(os.environ, PATH=f"{build}/tools/apus-idlc:{os.environ['PATH']}", OPENBLAS_NUM_THREADS="1",
                       PYTHONPATH=f"{build}/python:{os.environ.get('PYTHONPATH', '')}")
    write, read = (["taskset", "-c", core, *([f"{build}/bench/python_reference"] if way == "c" else
                                             [PYTHON, str(SIDE), way]), topic, role, str(3 * float(chosen.time))]
                   for way, role, core in zip(ROWS[row], ("write", "read"), chosen.cores.split(",")))
    with subprocess.Popen(write, env=environment) as writer:
        try:
            return float(subprocess.check_output(read, env=environment, timeout=120))
        finally:
            writer.kill()


def available() -> list[str]:
    if subprocess.run([PYTHON, "-c", "import cyclonedds"], capture_output=True).returncode:
        print("bench: Cyclone DDS is left out: its Python binding is not installed", file=sys.stderr)
        return [row for row in ROWS if "cyclone" not in ROWS[row]]
    return list(ROWS)


def main(chosen: argparse.Namespace, build: str) -> int:
    rows = [row for row in available() if row == "C" or compare.is_chosen(row, chosen)]
    results = {topic: [{row: measure(row, topic, chosen, build) for row in rows} for _ in range(chosen.rounds)]
               for topic in ("Tick", "Quote")}
    table = [[topic, row, f"{statistics.median(r[row] for r in rounds) / 1e6:.3g} M/s",
              f"{statistics.median(r[row] / r['C'] for r in rounds):.2g}"]
             for topic, rounds in results.items() for row in rows]
    compare.report(chosen, ("Type", "Way", "Rate", "Against C"), table, results)
    return 0
