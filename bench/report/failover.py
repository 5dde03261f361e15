# SPDX-License-Identifier: Apache-2.0
"""The longest pause at a reader when the primary of two writers is killed or frozen; see bench/failover/failover.c."""

import argparse
import itertools
import json
import os
import statistics
import subprocess
import sys

import compare

HEAD = ("Writers, route, fault", "Longest pause", "Beyond the standby's write", "Pause before the fault", "Lost",
        "Repeated")


def cells(rounds: list[dict[str, int]]) -> list[str]:
    """Each time is the median of the rounds, with the worst round in brackets. Counts are of the worst round."""
    times = [[result[key] / 1e6 for result in rounds] for key in ("pause_ns", "delay_ns", "pause_before_ns")]
    return [*(f"{statistics.median(ms):.2f} ({max(ms):.2f}) ms" for ms in times),
            *(str(max(result[key] for result in rounds)) for key in ("lost", "repeated"))]


def main(chosen: argparse.Namespace, build: str) -> int:
    results = {}
    for writers, route, fault in itertools.product(("stream", "ownership"), ("shm", "udp"), ("kill", "stop")):
        name = f"{writers}, {route}, {fault}"
        command = [os.path.join(build, "bench", "failover"), route, fault, writers]
        try:
            if compare.is_chosen(name, chosen):
                results[name] = [json.loads(subprocess.check_output(command, timeout=90)) for _ in range(chosen.rounds)]
        except (OSError, subprocess.SubprocessError) as error:
            print(f"bench: failed: {name}: {error}", file=sys.stderr)
            return 1
    compare.report(chosen, HEAD, [[name, *cells(rounds)] for name, rounds in results.items()], results)
    return 0 if results else 1
