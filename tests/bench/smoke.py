#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs a micro-benchmark for a moment and checks that what it prints can be believed.

Goal: every benchmark runs on this machine, ends by itself, and its JSON is complete. No time is
judged: this is no place for it. Method: run it as short as it goes, parse its JSON.

Usage: tests/bench/smoke.py PROGRAM
Exit codes: 0 in order, 1 not.
"""

import json
import subprocess
import sys

LIMIT_S = 100
COMMON = ("cpu", "kernel", "commit", "apus")


def run(*command):
    """Runs a command and returns its exit code and output."""
    done = subprocess.run(command, stdout=subprocess.PIPE, timeout=LIMIT_S, check=False)
    return done.returncode, done.stdout.decode()


def check(condition, what):
    """Ends the test if a condition does not hold."""
    if not condition:
        sys.exit(f"smoke: {what}")


def check_micro(program):
    """Google Benchmark: an error in one run leaves the exit code 0 and must be looked for."""
    code, text = run(program, "--benchmark_min_time=0.001", "--benchmark_format=json")
    check(code == 0, f"exit code {code}")
    result = json.loads(text)
    context = result["context"]
    check(context["host_name"] == "-", "the host's name is in the output")
    for name in COMMON + ("compiler",):
        check(context.get(name), f"no {name} in the context")
    runs = result["benchmarks"]
    check(runs, "no results")
    failed = [r["name"] + ": " + r["error_message"] for r in runs if r.get("error_occurred")]
    check(not failed, f"failed: {failed}")
    check(all(r["iterations"] > 0 for r in runs), "a run made no turn")
    check(run(program, "--no_such_option")[0] == 1, "an unknown option is accepted")


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    check_micro(sys.argv[1])


if __name__ == "__main__":
    main()
