# SPDX-License-Identifier: Apache-2.0
"""Finds the pages of the manual, and splits a page into prose and fenced blocks."""

import collections
import re
import textwrap
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
README = ROOT / "README.md"
FENCE = re.compile(r"^( *)```([^\n]*)\n(.*?)^\1```$", re.S | re.M)

Block = collections.namedtuple("Block", "line words text")


def pages():
    return [README] + sorted((ROOT / "docs").rglob("*.md"))


def read(path):
    return path.read_text(encoding="utf-8")


def prose(page):
    return FENCE.sub("", read(page))


def blocks(page):
    """Each fenced block, with its line number and the words after its opening fence."""
    text = read(page)
    return [Block(text.count("\n", 0, match.start()) + 1, match[2].split(), textwrap.dedent(match[3]))
            for match in FENCE.finditer(text)]
