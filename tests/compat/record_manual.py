#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Stores the programs of a release's manual in the baseline, with their commands and their output.

Usage: record_manual.py SOURCE_OF_THE_RELEASE
"""
import sys
from pathlib import Path

from interface import RELEASE

sys.path.append(str(RELEASE.parents[1] / "docs"))
import manual  # noqa: E402


def is_followed(words):
    return words in (["c"], ["conf"], ["sh", "run"], ["text", "output"]) or "file=" in "".join(words)


source = Path(sys.argv[1])
(RELEASE / "manual").mkdir(exist_ok=True)
for page in [source / "README.md", *source.glob("docs/**/*.md")]:
    blocks = [block for block in manual.blocks(page) if is_followed(block.words)]
    if any(block.words[0] in ("c", "cpp", "python") for block in blocks):
        (RELEASE / "manual" / "-".join(page.relative_to(source).parts[-2:])).write_text(
            "\n".join(f"```{' '.join(block.words)}\n{block.text}```\n" for block in blocks))
