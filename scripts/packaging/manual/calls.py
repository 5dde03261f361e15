# SPDX-License-Identifier: Apache-2.0
"""A section 3 page for each public call, from its declaration and its comment in the header."""
import re
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Optional

from overview import add_markdown
from roff import Page

COMMENT = r"/\*(?:(?!\*/).)*\*/"
DECLARATION = re.compile(rf"(?:^(?=/\*\*)({COMMENT})\s*)?^APUS_API\s+([^;(]*?\b(apus_\w+)\([^;]*;)", re.S | re.M)
DEFINITION = re.compile(rf"(?:^{COMMENT}\n)?^(?:struct|enum|union) (apus_\w+) \{{.*?^\}};", re.S | re.M)
# A comment that starts like this relies on the comment before it.
RELATIVE = re.compile(r"(The same|The like|Likewise)\b")
# A header is internal as a whole, or from such a heading on.
INTERNAL = re.compile(r"^ \* Internal:|^/\* ---- internal:", re.M)
SUMMARY_COLUMNS = 100


@dataclass
class Call:
    name: str
    prototype: str
    comment: str
    header: Path
    based_on: Optional["Call"]
    is_internal: bool


def plain(comment: str) -> str:
    """A comment's text. Lines indented by two or more further spaces stay indented."""
    lines = re.sub(r"^/\*+ ?|\s*\*/$", "", comment.strip()).split("\n")
    return "\n".join(re.sub(r"^\s*\*(?: {1,2}(?! )| |$)", "", line) for line in lines).strip()


def header_comment(text: str) -> str:
    """The comment that follows the licence line."""
    return plain(re.findall(COMMENT, text, re.S)[1])


def internal_start(source: str) -> int:
    """Where the declarations begin that serve only Apus's own store, commands and bindings."""
    found = INTERNAL.search(source)
    return found.start() if found else len(source)


def calls_of(header: Path) -> Iterator[Call]:
    source, base = header.read_text(encoding="utf-8"), None
    for found in DECLARATION.finditer(source):
        comment, prototype, name = found.groups("")
        text = plain(comment)
        if not text and not base:
            text = header_comment(source)
        is_relative = not text or bool(RELATIVE.match(text))
        call = Call(name, " ".join(prototype.split()), text, header, base if is_relative else None,
                    found.start() > internal_start(source))
        base = base if is_relative else call
        yield call


def summary_of(call: Call) -> str:
    if call.based_on:
        return f"variant of {call.based_on.name}()"
    sentence = re.split(r"[.:;](?:\s|$)", re.sub(r" \([^()]*\)", "", " ".join(call.comment.split())))[0]
    if sentence[1:2].islower():
        sentence = sentence[0].lower() + sentence[1:]
    return textwrap.shorten(sentence, SUMMARY_COLUMNS, placeholder=" ...")


def synopsis_of(call: Call) -> str:
    parameters = call.prototype.replace(" ", "\0").replace(",\0", ", ")
    wrapped = textwrap.fill(parameters, 70, subsequent_indent=" " * 8, break_long_words=False)
    return f"#include <apus/{call.header.name}>\n\n" + wrapped.replace("\0", " ")


def page_of(call: Call, names: set[str], definitions: dict[str, str], example: str) -> Page:
    page = Page(call.name, 3, "internal: " * call.is_internal + summary_of(call))
    page.section("LIBRARY")
    page.text("libapus (`pkg-config --cflags --libs apus`)")
    page.section("SYNOPSIS")
    page.verbatim(synopsis_of(call))
    page.section("DESCRIPTION")
    text = call.comment
    if call.based_on:
        text = f"{call.based_on.name}(): {call.based_on.comment}\n\n{call.name}(): {text or 'The same.'}"
    description, *result = re.split(r"(?<=[.)])\s+(?=Returns )", text, maxsplit=1) if not call.based_on else [text]
    page.text(description)
    if result:
        page.section("RETURN VALUE")
        page.text(result[0])
    types = [definitions[name] for name in dict.fromkeys(re.findall(r"\w+", call.prototype + " " + text))
             if name in definitions]
    if types:
        page.section("TYPES")
        page.verbatim("\n\n".join(types).expandtabs(4))
    page.section("NOTES")
    page.text(header_comment(call.header.read_text(encoding="utf-8")))
    if example:
        page.section("EXAMPLES")
        add_markdown(page, example)
    mentioned = [name for name in re.findall(r"\bapus_\w+", text) if name in names and name != call.name]
    page.see_also([f"{name}(3)" for name in [*mentioned, "apus_strerror"] if name != call.name]
                  + ["apus.conf(5)", "apus(7)"])
    return page


def call_pages(include: Path, examples: dict[str, str]) -> Iterator[Page]:
    headers = sorted(include.glob("apus/*.h"))
    calls = [call for header in headers for call in calls_of(header)]
    definitions = {found[1]: found[0] for header in headers
                   for found in DEFINITION.finditer(header.read_text(encoding="utf-8"))}
    names = {call.name for call in calls}
    return (page_of(call, names, definitions, examples.get(call.name, "")) for call in calls)
