# SPDX-License-Identifier: Apache-2.0
"""How all reports write numbers and tables."""

import math
from collections.abc import Callable, Iterable, Sequence


def size_text(count: int) -> str:
    for unit, name in ((1 << 20, "MiB"), (1 << 10, "KiB")):
        if count >= unit:
            return f"{count // unit} {name}"
    return f"{count} B"


def scaled(value: float, units: dict[float, str], smallest: str) -> str:
    """Three significant digits, in the largest unit that fits."""
    value = float(f"{value:.3g}")
    for unit, name in units.items():
        if value >= unit:
            return f"{value / unit:,.{max(0, 2 - int(math.log10(value / unit)))}f} {name}"
    return f"{value:.0f} {smallest}"


def time_text(ns: float) -> str:
    return scaled(ns, {1e9: "s", 1e6: "ms", 1e3: "µs"}, "ns")


def rate_text(rate: float) -> str:
    return scaled(rate, {1e6: "M/s", 1e3: "k/s"}, "/s")


def spread_text(say: Callable[[float], str], median: float, low: float, high: float) -> str:
    """For example "5.10 µs (4.90–5.30)". The range has units only if they differ from the median's."""
    ends, unit = [say(low), say(high)], " " + say(median).partition(" ")[2]
    if all(end.endswith(unit) for end in ends):
        ends = [end.removesuffix(unit) for end in ends]
    return say(median) + f" ({'–'.join(ends)})" * (ends[0] != ends[1])


def md_table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> list[str]:
    """The lines of a Markdown table, and an empty one."""
    return [*(f"| {' | '.join(cell.replace('|', '/') for cell in row)} |"
              for row in (head, ["---"] * len(head), *rows)), ""]
