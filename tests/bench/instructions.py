#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: the instructions for a sample neither jump nor drift upwards unnoticed.

Method: count each workload of bench/instructions in an -O2 build without invariants. It fails at 3 % above its
`stored` count in instructions.json. A commit may raise that count, up to 10 % above the count of the last `release`.
Counts depend on the compiler and the architecture, so each such pair has its own.
"""
import argparse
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

RISE_MAX, DRIFT_MAX = 0.03, 0.10
RENEW = "scripts/test --renew-baseline"


def has_drifted(count, known):
    """A workload that is newer than the release has no such limit."""
    return "release" in known and count > known["release"] * (1 + DRIFT_MAX)


def verdict(count, known):
    if not count:
        return False, "the workload did not run"
    if not known:
        return False, f"{count}, and no stored count; run {RENEW}"
    text = f"{count}, " + ", ".join(f"{count / then - 1:+.1%} against {then} ({name})" for name, then in known.items())
    if has_drifted(known["stored"], known):
        return False, f"{text}; the stored count is over {DRIFT_MAX:.0%} above the release's"
    if count < known["stored"] * (1 + RISE_MAX):
        return True, text
    if has_drifted(count, known):
        return False, f"{text}; no count may be stored that is over {DRIFT_MAX:.0%} above the release's"
    return False, f"{text}; if that is intended, run {RENEW}, and give the reason in the commit"


def renewed(count, known, is_release):
    if count and is_release:
        return {"stored": count, "release": count}
    return {**known, "stored": count} if count and not has_drifted(count, known) else known


def check_the_check():
    known = {"stored": 1050, "release": 1000}
    assert [verdict(count, known)[0] for count in (None, 900, 1081, 1082)] == [False, True, True, False]
    assert not verdict(1000, {"stored": 1101, "release": 1000})[0] and not verdict(1000, {})[0]
    assert [renewed(count, known, False)["stored"] for count in (None, 900, 1100, 1101)] == [1050, 900, 1100, 1050]


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path)
    parser.add_argument("--tools", type=Path, metavar="BUILD", help="another build, whose `apus keys` makes keystores")
    parser.add_argument("--renew", action="store_true", help="store the counts")
    parser.add_argument("--release", action="store_true", help="store them as those of a release too")
    return parser.parse_args()


def main():
    options = arguments()
    check_the_check()
    program, renews = str(options.build / "bench/instructions"), options.renew or options.release
    compiler = subprocess.check_output(["gcc", "-dumpversion"], text=True).strip().split(".")[0]
    toolchain = f"gcc {compiler}, {platform.machine()}"
    names = workloads(program)
    baselines = json.loads(BASELINE.read_text())
    if toolchain not in baselines and not renews:
        print(f"skip: no baseline for {toolchain}; run {RENEW}\n0 passed, 0 failed, {len(names)} skipped")
        return 77
    # Workloads that run together need a network namespace each, and so root.
    with ThreadPoolExecutor(len(os.sched_getaffinity(0)) if os.geteuid() == 0 else 1) as pool:
        counts = dict(zip(names, pool.map(lambda name: count_instructions(program, name, options.tools), names)))
    known = baselines.get(toolchain, {})
    if renews:
        known = {name: renewed(count, known.get(name, {}), options.release) for name, count in counts.items()}
        BASELINE.write_text(json.dumps({**baselines, toolchain: known}, indent=2) + "\n")
    failed = 0
    for name, count in counts.items():
        holds, text = verdict(count, known.get(name))
        print(f"{'ok' if holds else 'FAIL':4} {name}: {text}")
        failed += not holds
    print(f"{len(names) - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
