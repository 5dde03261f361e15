# SPDX-License-Identifier: Apache-2.0
"""Goal: scripts/test runs every Meson test. It selects tests by suite and name. Usage: suites.py BUILD"""
import json
import sys
from pathlib import Path

RUN = {"rules", "lint", "compat", "releases", "packaging", "unit", "stress", "bench"}

tests = json.loads(Path(sys.argv[1], "meson-info", "intro-tests.json").read_text())
left_out = [test["name"] for test in tests if not RUN & {suite.partition(":")[2] for suite in test["suite"]}]
assert not left_out, f"scripts/test never runs {left_out}; add one of the suites {sorted(RUN)}"
