#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: no change makes a sample cost 10 % more instructions unnoticed.

Method: count each workload of bench/instructions in an -O2 build without invariants, and compare with
instructions.json. Counts depend on the compiler and the architecture, so each such pair has its own baseline.

Usage: instructions.py BUILD [--renew]
"""
import json
import os
import platform
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

BASELINE = Path(__file__).resolve().with_suffix(".json")
sys.path.append(str(BASELINE.parents[2] / "bench/report"))
from topics import count_instructions, workloads  # noqa: E402

RISE_MAX = 0.10
RENEW = "scripts/test --renew-baseline"


def verdict(count, stored):
    if not count:
        return False, "the workload did not run"
    if not stored:
        return False, f"{count}, and no baseline; run {RENEW}"
    rise = count / stored - 1
    text = f"{count} against {stored} ({rise:+.1%})"
    return (True, text) if rise <= RISE_MAX else (False, f"{text}; if that is intended, run {RENEW}")


def main():
    build, renews = Path(sys.argv[1]), sys.argv[2:] == ["--renew"]
    program = str(build / "bench/instructions")
    compiler = subprocess.check_output(["gcc", "-dumpversion"], text=True).strip().split(".")[0]
    toolchain = f"gcc {compiler}, {platform.machine()}"
    names = workloads(program)
    baselines = json.loads(BASELINE.read_text())
    if toolchain not in baselines and not renews:
        print(f"skip: no baseline for {toolchain}; run {RENEW}\n0 passed, 0 failed, {len(names)} skipped")
        return 77
    # Workloads that run together need a network namespace each, and so root.
    with ThreadPoolExecutor(len(os.sched_getaffinity(0)) if os.geteuid() == 0 else 1) as pool:
        counts = dict(zip(names, pool.map(lambda name: count_instructions(program, name), names)))
    if renews and all(counts.values()):
        baselines[toolchain] = counts
        BASELINE.write_text(json.dumps(baselines, indent=2) + "\n")
    failed = 0
    for name, count in counts.items():
        holds, text = verdict(count, baselines.get(toolchain, {}).get(name))
        print(f"{'ok' if holds else 'FAIL':4} {name}: {text}")
        failed += not holds
    print(f"{len(names) - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
