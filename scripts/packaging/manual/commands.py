# SPDX-License-Identifier: Apache-2.0
"""The pages of the commands, from their help, and apus.conf(5), from the settings table."""
import json
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

from calls import header_comment
from roff import Page

# An option or a command, and after two spaces what it does. Deeper lines continue the text.
ITEM = re.compile(r"^  (\S.*?)(?: {2,}(.*))?$((?:\n {4,}.*)*)", re.M)


def output_of(*argv: str) -> str:
    environment = {name: value for name, value in os.environ.items() if not name.startswith("APUS_")}
    return subprocess.run(argv, env=environment, check=True, stdout=subprocess.PIPE).stdout.decode()


def help_page(name: str, text: str, related: list[str]) -> Page:
    found = re.match(r"Usage: (.*(?:\n +.*)*)\n+(.*)", text)
    if not found:
        raise ValueError(f"the help of {name} must start with `Usage:` and a summary line")
    page = Page(name, 1, found[2][0].lower() + found[2][1:].rstrip("."))
    page.section("SYNOPSIS")
    page.text(re.sub(r"\n +", "\n\n", found[1]))
    sections: dict[str, list[str]] = {"DESCRIPTION": [], "COMMANDS": [], "OPTIONS": [], "EXIT STATUS": []}
    for paragraph in text[found.start(2):].strip().split("\n\n"):
        if paragraph.startswith("Commands:"):
            sections["COMMANDS"].append(paragraph)
        elif re.match(r"Options:|  -", paragraph):
            sections["OPTIONS"].append(paragraph)
        elif paragraph.startswith("Exit codes: "):
            sections["EXIT STATUS"].append(paragraph.removeprefix("Exit codes: "))
        else:
            sections["DESCRIPTION"].append(paragraph)
    for title, paragraphs in sections.items():
        if paragraphs:
            page.section(title)
        if title in ("COMMANDS", "OPTIONS"):
            for term, first, more in ITEM.findall("\n".join(paragraphs)):
                page.item(term, " ".join((first + more).split()))
        elif paragraphs:
            page.text("\n\n".join(paragraphs))
    page.see_also(related)
    return page


def command_pages(apus: Path, others: list[Path]) -> Iterator[Page]:
    overview = output_of(str(apus), "--help")
    commands = [term for term, _, _ in ITEM.findall(overview.partition("Commands:")[2].split("\n\n")[0])]
    names = [f"apus-{command}" for command in commands] + [program.name for program in others]
    yield help_page("apus", overview, [f"{name}(1)" for name in names] + ["apus.conf(5)", "apus(7)"])
    for command in commands:
        yield help_page(f"apus-{command}", output_of(str(apus), command, "--help"), ["apus(1)", "apus.conf(5)"])
    for program in others:
        yield help_page(program.name, output_of(str(program), "--help"), ["apus(1)"])


def settings_page(apus: Path, include: Path) -> Page:
    page = Page("apus.conf", 5, "settings of Apus participants and of the I/O daemon")
    page.section("DESCRIPTION")
    page.text(header_comment((include / "apus/config.h").read_text(encoding="utf-8")))
    page.text("The commands read the file that `--config` or the variable APUS_CONFIG names. "
              "A program reads a file with apus_config_load(3).")
    page.section("SETTINGS")
    for setting in map(json.loads, output_of(str(apus), "config", "--json").splitlines()):
        unit = "" if setting["unit"] in ("", "duration") else " " + setting["unit"]
        page.item(setting["name"],
                  f"{setting['help']} Values: {setting['range']}{unit}. Default: {setting['default'] or 'empty'}.")
    page.see_also(["apus(1)", "apus-config(1)", "apus_config_load(3)", "apus_config_set(3)"])
    return page
