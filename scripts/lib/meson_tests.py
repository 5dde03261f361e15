#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs one Meson test suite for scripts/test, each test in a network namespace of its own.

Prints the output of each test that fails. The last line is `N passed, N failed, N skipped`, where
the skips include single cases of the tests that passed.
Exit codes: 0 nothing failed, 1 something failed, 2 wrong usage.
"""
import argparse
import json
import os
import re
import shlex
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

PROGRESS_SECONDS = 15
ALONE = Path(__file__).resolve().with_name("alone")
# Of a long output, so many lines are shown from its start and from its end.
EXCERPT_LINES = 40
SLOWEST_SHOWN = 5


@dataclass
class Result:
    name: str
    verdict: str  # Meson's word: OK, SKIP, FAIL, TIMEOUT, ...
    seconds: float
    output: str

    @property
    def has_failed(self) -> bool:
        return self.verdict not in ("OK", "SKIP", "EXPECTEDFAIL")

    @property
    def skips(self) -> int:
        """The whole test, or the cases that cmocka or unittest reports as skipped."""
        if self.verdict == "SKIP":
            return 1
        return sum(map(int, re.findall(r"^(?:\[  SKIPPED \] (?:\S+: )?|OK \(skipped=)(\d+)\b", self.output, re.M)))


def introspect(build: Path, subject: str) -> Any:
    return json.loads((build / "meson-info" / f"intro-{subject}.json").read_text())


def links(program: str, symbol: str) -> bool:
    symbols = subprocess.run(["readelf", "--wide", "--syms", program], capture_output=True, text=True).stdout
    return bool(re.search(rf" {re.escape(symbol)}\b", symbols))


def chosen_tests(options: argparse.Namespace) -> list[Any]:
    def is_chosen(test: Any) -> bool:
        suites = {suite.partition(":")[2] for suite in test["suite"]}
        if options.suite not in suites or suites & set(options.no_suite):
            return False
        if options.compiled and not any(Path(word).is_relative_to(options.build) for word in test["cmd"][:1]):
            return False
        if not re.search(options.match, test["name"]) or re.search(options.left_out, test["name"]):
            return False
        return not options.not_linking or not links(test["cmd"][0], options.not_linking)

    return [test for test in introspect(options.build, "tests") if is_chosen(test)]


def targets(build: Path, tests: list[Any]) -> list[str]:
    needed = {target for test in tests for target in test["depends"]}
    return [os.path.relpath(target["filename"][0], build) for target in introspect(build, "targets")
            if target["id"] in needed]


def result_of(record: Any) -> Result:
    code = record["returncode"]
    output = (record.get("stdout") or "") + (record.get("stderr") or "")
    ending = f"no end after {record['duration']:.0f} s" if record["result"] == "TIMEOUT" else f"exit code {code}"
    return Result(record["name"].rpartition(" / ")[2], record["result"], record["duration"], f"{output}\n{ending}")


def follow(meson: "subprocess.Popen[str]") -> str:
    """Returns Meson's output, and meanwhile shows how far it is."""
    lines, shown = [], time.monotonic()
    with meson:
        for line in meson.stdout or ():
            lines.append(line)
            if (count := re.match(r" *(\d+)/(\d+) ", line)) and time.monotonic() > shown + PROGRESS_SECONDS:
                print(f"...  {count[1]} of {count[2]} tests", flush=True)
                shown = time.monotonic()
    return "".join(lines)


def run(options: argparse.Namespace, names: list[str], jobs: int, log_name: str) -> list[Result]:
    """Returns a result for each name, also if Meson ends early."""
    logs = options.build / "meson-logs"
    for stale in logs.glob(f"{log_name}-alone.*"):
        stale.unlink()
    meson = subprocess.Popen(
        ["meson", "test", "-C", str(options.build), "--no-rebuild", "--suite", options.suite, "--logbase", log_name,
         "--num-processes", str(jobs), "--timeout-multiplier", str(options.timeout_multiplier),
         "--wrapper", shlex.quote(str(ALONE)), *names],
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    output = follow(meson)
    log = logs / f"{log_name}-alone.json"  # Meson adds the wrapper's name
    results = [result_of(json.loads(line)) for line in (log.open() if log.exists() else [])]
    if len(results) < len(names) or (meson.returncode and not any(result.has_failed for result in results)):
        results.append(Result("meson test", "ERROR", 0, output))
    return results


def excerpt(output: str) -> str:
    """Leaves out the cmocka cases that passed, and the middle of what is still too long."""
    output = re.sub(r"^\[ RUN      \] (.*)\n\[       OK \] \1\n", "", output, flags=re.M)
    lines = [line[:400] for line in output.splitlines() if line.strip()]
    if len(lines) > 2 * EXCERPT_LINES:
        lines[EXCERPT_LINES:-EXCERPT_LINES] = [f"... {len(lines) - 2 * EXCERPT_LINES} lines ..."]
    return "\n".join("     | " + line for line in lines)


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda text: Path(text).resolve())
    parser.add_argument("suite")
    parser.add_argument("--no-suite", action="append", default=[], help="leave out the tests of this suite")
    parser.add_argument("--match", default="", metavar="REGEX", help="only tests with such a name")
    parser.add_argument("--except", dest="left_out", default="^$", metavar="REGEX", help="no tests with such a name")
    parser.add_argument("--log", metavar="NAME", help="of Meson's log files (default: the suite)")
    parser.add_argument("--compiled", action="store_true", help="only programs of the build, no scripts")
    parser.add_argument("--not-linking", metavar="SYMBOL", help="no programs that define or need this symbol")
    parser.add_argument("--targets", action="store_true", help="print the Ninja targets that the tests need, and stop")
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument("--repeat", type=int, default=1)
    parser.add_argument("--timeout-multiplier", type=float, default=1)
    return parser.parse_args()


def main() -> int:
    options = arguments()
    tests = chosen_tests(options)
    if not tests:
        print(f"FAIL no test of suite {options.suite} is configured in {options.build}", file=sys.stderr)
        return 1
    if options.targets:
        print("\n".join(targets(options.build, tests)))
        return 0
    names = sorted({test["name"] for test in tests})
    results = []
    for repetition in range(options.repeat):
        results += run(options, names, options.jobs, f"{options.log or options.suite}{repetition or ''}")
    failures = [result for result in results if result.has_failed]
    for failure in failures:
        print(f"FAIL {failure.name}\n{excerpt(failure.output)}", flush=True)
    skipped = [result for result in results if result.skips]
    if skipped:
        print("skipped:", ", ".join(f"{result.name} ({result.skips})" for result in skipped))
    slowest = sorted(results, key=lambda result: -result.seconds)[:SLOWEST_SHOWN]
    print("slowest:", ", ".join(f"{result.name} {result.seconds:.0f} s" for result in slowest))
    passed = sum(not result.has_failed and result.verdict != "SKIP" for result in results)
    print(f"{passed} passed, {len(failures)} failed, {sum(result.skips for result in skipped)} skipped")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
