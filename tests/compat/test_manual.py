#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: the C, C++ and Python programs of a release's manual compile today, and print what that manual shows.

Method: follow the pages that record_manual.py has stored. test_binaries.py runs them without recompiling.

Usage: test_manual.py BUILD_DIR
"""
import os
import sys

from interface import RELEASE

examples = RELEASE.parents[1] / "docs/examples.py"
os.execv(examples, [examples, sys.argv[1], *sorted(RELEASE.glob("manual/*.md"))])
