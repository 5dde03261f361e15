#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: the manual refers only to things that exist, and leaves out no page or QoS word.

Method: compare links, paths and API names with the source tree.

Usage: references.py
"""

import os
import re
import sys

import manual
from manual import ROOT, prose, read

SOURCE_FOLDERS = "base|bench|control|dataplane|examples|include|scripts|shm|store|tests|toolkit|tools|wire"


def anchors(page):
    headings = re.findall(r"^#+ (.*)$", prose(page), re.M)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def resolves(folder, target, page=None):
    name, _, anchor = target.partition("#")
    path = folder / name if name else page
    return path.exists() and (not anchor or anchor in anchors(path))


def broken_links():
    for page in [*manual.pages(), ROOT / "CONTRIBUTING.md", ROOT / "SECURITY.md"]:
        for target in re.findall(r"\]\(([^)\s]+)\)", prose(page)):
            if "://" not in target and not resolves(page.parent, target, page):
                yield f"{page}: the link {target} leads nowhere"
        for path in re.findall(rf"`((?:{SOURCE_FOLDERS})/[\w./-]*)[` ]", prose(page)):
            if not (ROOT / path).exists():
                yield f"{page}: {path} does not exist"


def unknown_api_names():
    headers = [path for path in (ROOT / "include" / "apus").rglob("*") if path.is_file()]
    declared = set(re.findall(r"\w+", " ".join(read(path) for path in headers)))
    for page in manual.pages():
        for name in re.findall(r"`(apus_\w+)\(", prose(page)):
            if name not in declared:
                yield f"{page}: no public header declares {name}()"


def broken_pointers():
    """Comments and messages that name a page of the manual."""
    for top in SOURCE_FOLDERS.split("|"):
        for folder, _, names in os.walk(ROOT / top):
            for name in names:
                if name.endswith((".c", ".h", ".cc", ".hpp", ".build")) and "compat/v0." not in folder:
                    path = ROOT / folder / name
                    for target in re.findall(r"(?<![\w/])docs/[\w/-]+(?:\.md(?:#[\w-]+)?)?", read(path)):
                        if not resolves(ROOT, target):
                            yield f"{path}: {target} does not exist"


def unlisted_pages():
    index = ROOT / "docs" / "README.md"
    for page in manual.pages()[1:]:
        if page != index and f"({page.relative_to(index.parent)})" not in read(index):
            yield f"docs/README.md does not list {page.relative_to(ROOT)}"


def unlisted_qos_words():
    words = re.findall(r'^\t\{"(\w+)",', read(ROOT / "control" / "config" / "qos_words.c"), re.M)
    if "reliability" not in words:
        yield "control/config/qos_words.c: the table of words was not found"
    for word in words:
        if f"`{word}=" not in read(ROOT / "docs/reference/qos.md"):
            yield f"docs/reference/qos.md lacks the command-line word {word}"


def main():
    checks = (broken_links, unknown_api_names, broken_pointers, unlisted_pages, unlisted_qos_words)
    problems = [problem for check in checks for problem in check()]
    print("\n".join(problems))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
