#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The exemption list only shrinks, and scripts/lint/check-code reports a fault in each language.

Usage: test_lint.py BUILD
"""
import hashlib
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LIST = "scripts/lint/exempt.txt"
# Of sources-0.1.txt: the C, C++, Python and shell files of 768f02e. It never changes.
SOURCES_SHA256 = "1ca32632aa98c17b04554358b3a68463a8c7f933cecf1cfbf1f79aecf9b42f7f"


def origins(text):
    """The path in release 0.1 of each entry. A move changes an entry's first word only."""
    return [line.split()[-1] for line in text.splitlines() if line.strip() and not line.startswith("#")]


def git(*words):
    return subprocess.run(["git", *words], cwd=ROOT, capture_output=True, text=True).stdout


class Exemptions(unittest.TestCase):
    def setUp(self):
        self.exempt = origins((ROOT / LIST).read_text())

    def test_each_entry_is_a_different_file_of_the_release(self):
        sources = (ROOT / "tests/rules/sources-0.1.txt").read_bytes()
        self.assertEqual(hashlib.sha256(sources).hexdigest(), SOURCES_SHA256)
        self.assertEqual(set(self.exempt) - set(sources.decode().split()), set(), "a new file cannot be exempt")
        self.assertEqual(len(self.exempt), len(set(self.exempt)), "only one part of a split file stays exempt")

    def test_no_entry_has_come_back(self):
        """Compares with as many earlier versions of the list as this clone has."""
        for commit in git("log", "--format=%h", "--", LIST).split():
            earlier = set(origins(git("show", f"{commit}:./{LIST}")))
            self.assertEqual(set(self.exempt) - earlier, set(), f"not exempt at {commit}")


class Linters(unittest.TestCase):
    def test_each_linter_reports_its_fault(self):
        faults = {
            "twice.c": ("int twice(int a)\n{\n\treturn a == a;\n}\n", "misc-redundant-expression"),
            "macro.h": ("#define TWICE(a) a * 2\n", "bugprone-macro-parentheses"),
            "unused.py": ("import os\n", "F401"),
            "untyped": ("#!/usr/bin/env python3\ndef same(a):\n    return a\n", "no-untyped-def"),
            "split": ("#!/bin/sh\nls $1\n", "SC2086"),
        }
        with tempfile.TemporaryDirectory() as scratch:
            for name, (text, _) in faults.items():
                Path(scratch, name).write_text(text)
            done = subprocess.run([ROOT / "scripts/lint/check-code", "--build", BUILD,
                                   *(Path(scratch, name) for name in faults)], capture_output=True, text=True)
        self.assertEqual(done.returncode, 1, done.stderr)
        for name, (_, finding) in faults.items():
            self.assertRegex(done.stdout, f"{name}:.*{finding}")


if __name__ == "__main__":
    BUILD = sys.argv.pop(1)
    unittest.main()
