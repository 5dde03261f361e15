# SPDX-License-Identifier: Apache-2.0
"""The rows of scripts/bench about a camera beside a 1 kHz topic on a gigabit link."""

import argparse
import json
import os
import statistics
import subprocess
import sys

import bench_routes
import compare
from bench_transports import NETNS

PROGRAMS = {"Apus": "camera_apus", "Cyclone DDS": "camera_cyclone"}
COLUMNS = {"image_ms": "Age of an image, ms", "images_percent": "Images received, %",
           "state_p99_ms": "p99 of the state, ms"}
IMAGES_PER_SECOND = 30
GIGABIT = "tc qdisc add dev va root tbf rate 1gbit burst 128k limit 1500k"


def run_round(program: str, seconds: float) -> dict[str, float]:
    ident = str(os.getpid())
    if subprocess.run([NETNS, "up", ident], check=False).returncode:
        sys.exit("bench: these rows need named network namespaces; run as root")
    try:
        subprocess.run([NETNS, "exec", ident, "a", *GIGABIT.split()], check=True)
        with subprocess.Popen([NETNS, "exec", ident, "a", program, "robot", str(seconds)]):
            seen = json.loads(subprocess.check_output([NETNS, "exec", ident, "b", program, "viewer", str(seconds)]))
    finally:
        subprocess.call([NETNS, "down", ident])
    return {"image_ms": seen["image_ns"] / 1e6, "state_p99_ms": seen["state_p99_ns"] / 1e6,
            "images_percent": min(100, 100 * seen["images"] / (IMAGES_PER_SECOND * seconds))}


def main(chosen: argparse.Namespace, build: str) -> int:
    rows: list[compare.Result] = []
    for label, name in PROGRAMS.items():
        program = bench_routes.program(name, build)
        if os.path.exists(program) and compare.is_chosen(label, chosen):
            rounds = [run_round(program, 30 * chosen.time) for _ in range(chosen.rounds)]
            rows.append({"label": label, **{key: statistics.median(one[key] for one in rounds) for key in COLUMNS}})
    if not rows:
        sys.exit("bench: no such row is built")
    compare.report(chosen, ("Implementation", *COLUMNS.values()),
                   [[row["label"], *(f"{row[key]:.1f}" for key in COLUMNS)] for row in rows], rows)
    return 0
