# SPDX-License-Identifier: Apache-2.0
"""Measures the bytes and the CPU time that a sample costs on the network, with bench/wire/cost.c."""

import argparse
import json
import os
import statistics
import subprocess
import sys

import compare
import formats
from compare import Result

LARGE = "6 MB"
REFERENCES = ((LARGE, "by hand, UDP"), (LARGE, "by hand, UDP with offloads"))
STANDARD = {"APUS_SEND_BATCH_SUBMESSAGE": "off"}
# The program's word and environment for each workload and implementation.
ROWS: dict[tuple[str, str], tuple[str, dict[str, str]]] = {
    ("64 B", "Apus"): ("plain", {}),
    ("64 B", "Apus, standard DATA"): ("plain", STANDARD),
    ("52 B quote, filtered", "Apus"): ("quotes", {}),
    ("52 B quote, filtered", "Apus, standard DATA"): ("quotes", STANDARD),
    REFERENCES[0]: ("bare", {}),
    REFERENCES[1]: ("offloads", {}),
    (LARGE, "Apus"): ("images", {}),
    (LARGE, "Apus, without GRO"): ("images", {"APUS_SOCKET_GRO": "off"}),
    (LARGE, "Apus, single frames"): ("images", {"APUS_SOCKET_SEGMENT": "off"}),
}
HEAD = ("Workload", "Implementation", "UDP payload bytes", "CPU time of both sides",
        "Ratio to UDP", "To UDP with offloads")


def measure(row: tuple[str, str], chosen: argparse.Namespace, build: str) -> Result:
    word, environment = ROWS[row]
    count = max(1, round(chosen.time * (200 if row[0] == LARGE else 2e6)))
    command = [os.path.join(build, "bench", "wire_cost"), word, str(count), *chosen.cores.split(",")]
    return dict(json.loads(subprocess.check_output(command, env=os.environ | environment)))


def summarise(row: tuple[str, str], rounds: list[dict[tuple[str, str], Result]]) -> Result:
    return {"topic": row[0], "label": row[1],
            **{key: statistics.median(one[row][key] for one in rounds) for key in ("bytes", "cpu_ns")},
            "ratios": [statistics.median(one[row]["cpu_ns"] / one[base]["cpu_ns"] for one in rounds)
                       if row[0] == LARGE and base in rounds[0] else None for base in REFERENCES]}


def main(chosen: argparse.Namespace, build: str) -> int:
    rows = [row for row in ROWS if compare.is_chosen(", ".join(row), chosen)]
    subprocess.run(["ip", "link", "set", "lo", "mtu", "1500"], check=True)  # of the namespace of scripts/bench
    try:
        rounds = [{row: measure(row, chosen, build) for row in rows} for _ in range(chosen.rounds)]
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"bench: failed: {error}", file=sys.stderr)
        return 1
    results = [summarise(row, rounds) for row in rows]
    table = [[one["topic"], one["label"], f"{one['bytes']:,.0f}", formats.time_text(one["cpu_ns"]),
              *(f"{ratio:.2f}" if ratio else "" for ratio in one["ratios"])] for one in results]
    compare.report(chosen, HEAD, table, results)
    return 0 if results else 1
