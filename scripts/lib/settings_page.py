#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Regenerates the tables of docs/reference/configuration.md from the settings table.

The settings come from `apus config --json`. The text above the page's marker line is written by
hand and is kept.

Usage: settings_page.py [--check] APUS_COMMAND
Exit codes: 0 done or current, 1 the page is out of date (--check).
"""

import argparse
import difflib
import json
import os
import re
import subprocess
import sys
from pathlib import Path

PAGE = Path(__file__).resolve().parents[2] / "docs/reference/configuration.md"
MARKER = "<!-- Generated from control/config/limits.c by `ninja -C build update-docs`. Do not edit below. -->\n"

# The page leads with these.
FIRST = ("domain", "participant.name", "interfaces", "peers", "multicast", "lease", "shm", "worker.idle",
         "worker.cores", "transport", "memory.budget_mib", "security.enclave")
# The first setting of each section. A new setting joins the section of its place in the table.
SECTIONS = {
    "domain": "Participant and addresses",
    "announce.period": "Announcements",
    "transport.ipv6": "Transport",
    "dpdk.port": "DPDK",
    "security.enclave": "Security",
    "worker.name": "I/O daemon",
    "worker.count": "Threads",
    "shm": "Shared memory",
    "heartbeat.period": "Reliability",
    "type_matching": "Matching and filters",
    "memory.budget_mib": "Capacities",
}


def cell(text: str) -> str:
    """Escapes Markdown outside `code` spans, and turns docs/PART/NAME.md into a link."""
    parts = text.split("`")
    for i in range(0, len(parts), 2):
        escaped = re.sub(r"([*<\[\]$])", r"\\\1", parts[i])
        parts[i] = re.sub(r"docs/(\w+)/([\w-]+)\.md", r"[\2](../\1/\2.md)", escaped)
    return "`".join(parts).replace("|", "\\|")


def row(setting: dict[str, str]) -> str:
    unit = "" if setting["unit"] == "duration" else setting["unit"]
    default = f"`{setting['default']}`" if setting["default"] else "empty"
    if setting["undeclared"]:
        default = f"`auto` ({setting['default']})"
    if setting["name"] == "demote.after":  # Writing its default has an effect too.
        default = f"unset ({setting['default']})"
    values = f"{setting['range']} {unit}".strip()
    return f"| `{setting['name']}` | {default} | {cell(values)} | {cell(setting['help'])} |\n"


def heading(title: str) -> str:
    return f"\n## {title}\n\n| Setting | Default | Values | Meaning |\n| --- | --- | --- | --- |\n"


def tables(apus: str) -> str:
    environment = {name: value for name, value in os.environ.items() if not name.startswith("APUS_")}
    listing = subprocess.run([apus, "config", "--json"], env=environment, check=True, stdout=subprocess.PIPE)
    settings = {setting["name"]: setting for setting in map(json.loads, listing.stdout.splitlines())}
    text = heading("The settings that most users need") + "".join(row(settings[name]) for name in FIRST)
    for name, setting in settings.items():
        if name in SECTIONS:
            text += heading(SECTIONS[name])
        if name not in FIRST:
            text += row(setting)
    return text


def main() -> int:
    parser = argparse.ArgumentParser(description="Regenerates docs/reference/configuration.md.")
    parser.add_argument("--check", action="store_true", help="only report whether the page is current")
    parser.add_argument("apus", help="the apus command of an up-to-date build")
    arguments = parser.parse_args()

    old = PAGE.read_text(encoding="utf-8")
    introduction, marker, _ = old.partition(MARKER)
    if not marker:
        sys.exit(f"{PAGE} lacks this line; restore it:\n{MARKER}")
    new = introduction + marker + tables(arguments.apus)
    if new == old:
        return 0
    if arguments.check:
        sys.stdout.writelines(difflib.unified_diff(old.splitlines(True), new.splitlines(True), "page", "table", n=0))
        print("docs/reference/configuration.md is out of date: run `ninja -C build update-docs`")
        return 1
    PAGE.write_text(new, encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main())
