# SPDX-License-Identifier: Apache-2.0
"""Builds a manual page in the man(7) macros. All text is escaped here."""
import re
from collections.abc import Iterable


def escaped(text: str) -> str:
    text = text.replace("\\", "\\e").replace("-", "\\-").replace('"', "\\(dq").replace("'", "\\(aq")
    text = re.sub(r"`([^`\n]+)`", r"\\fB\1\\fP", text).replace("`", "\\(ga")
    text = re.sub(r"[^\x00-\x7f]", lambda match: f"\\[u{ord(match[0]):04X}]", text)
    return re.sub(r"^\.", r"\\&.", text, flags=re.M)


class Page:
    def __init__(self, name: str, section: int, summary: str) -> None:
        self.name, self.number = name, section
        self.lines: list[str] = []
        self.section("NAME")
        self.lines.append(f"{escaped(name)} \\- {escaped(summary.replace('`', ''))}")

    def section(self, title: str) -> None:
        self.lines.append(f".SH {title}")

    def subsection(self, title: str) -> None:
        self.lines.append(f".SS {escaped(title)}")

    def text(self, text: str) -> None:
        """Blank lines divide paragraphs. Indented lines keep their layout."""
        for paragraph in re.split(r"\n\s*\n", text.strip("\n")):
            for run in re.findall(r"(?:^[ \t].*\n?)+|(?:^\S.*\n?)+", paragraph, re.M):
                if run[0].isspace():
                    self.verbatim(run)
                else:
                    self.lines += [".PP", escaped(run.rstrip())]

    def verbatim(self, text: str) -> None:
        self.lines += [".PP", ".nf", escaped(text.rstrip().expandtabs()), ".fi"]

    def item(self, term: str, text: str) -> None:
        self.lines += [".TP", f"\\fB{escaped(term)}\\fP", escaped(text)]

    def see_also(self, pages: Iterable[str]) -> None:
        self.section("SEE ALSO")
        self.lines.append(escaped(", ".join(dict.fromkeys(pages))))

    def source(self, version: str) -> str:
        head = [f'.TH {escaped(self.name.upper())} {self.number} "" "Apus {version}" "Apus Manual"', ".nh", ".ad l"]
        return "\n".join(head + self.lines) + "\n"
