#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes the manual pages into OUTPUT/man1, man3, man5 and man7. Their text comes from the commands' help,
the settings table, the public headers and the guide to the usual calls."""
import argparse
import shutil
from pathlib import Path

from calls import call_pages
from commands import command_pages, settings_page
from overview import overview_page, sections_of


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--version", required=True)
    parser.add_argument("--output", type=Path, required=True)
    parser.add_argument("--include", type=Path, required=True, help="the directory that holds apus/apus.h")
    parser.add_argument("--guide", type=Path, required=True, help="docs/start/calls.md")
    parser.add_argument("apus", type=Path, help="the apus command")
    parser.add_argument("others", type=Path, nargs="*", help="other commands")
    options = parser.parse_args()
    apus, others = options.apus.absolute(), [program.absolute() for program in options.others]
    guide = sections_of(options.guide)
    pages = [*command_pages(apus, others), settings_page(apus, options.include), *call_pages(options.include, guide),
             overview_page(guide)]
    for number in {page.number for page in pages}:
        shutil.rmtree(options.output / f"man{number}", ignore_errors=True)
        (options.output / f"man{number}").mkdir(parents=True)
    for page in pages:
        path = options.output / f"man{page.number}" / f"{page.name}.{page.number}"
        path.write_text(page.source(options.version), encoding="ascii")


if __name__ == "__main__":
    main()
