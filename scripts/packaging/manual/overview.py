# SPDX-License-Identifier: Apache-2.0
"""apus(7) and the examples of the usual calls. Both come from a page of the manual, whose code the tests compile."""
import re
from pathlib import Path

from roff import Page


def sections_of(guide: Path) -> dict[str, str]:
    """The text under each heading. The introduction has the heading ""."""
    parts = ["", *re.split(r"^## (.*)\n", guide.read_text(encoding="utf-8").partition("\n")[2], flags=re.M)]
    return dict(zip(parts[::2], parts[1::2]))


def add_markdown(page: Page, text: str) -> None:
    for index, part in enumerate(re.split(r"^```.*\n", text, flags=re.M)):
        if index % 2:
            page.verbatim(part.expandtabs(4))
        else:
            page.text(re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", part))


def overview_page(sections: dict[str, str]) -> Page:
    page = Page("apus", 7, "publish and subscribe with DDS: the ten calls that most programs need")
    page.section("DESCRIPTION")
    for name, text in sections.items():
        if name:
            page.subsection(f"{name}(3)")
        add_markdown(page, text)
    page.see_also(["apus(1)", "apus.conf(5)", *(f"{name}(3)" for name in sections if name)])
    return page
