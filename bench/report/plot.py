# SPDX-License-Identifier: Apache-2.0
"""Draws SVG images: panels of lines or of bars, in two columns."""

import math
from collections.abc import Callable, Sequence
from html import escape
from typing import NamedTuple

WIDTH, HEIGHT, HEAD = 420, 260, 64
LEFT, RIGHT, TOP, BOTTOM = 62, 396, 26, 214  # of the axes in a panel
COLOURS = {"apus": "#0b62d6", "aeron": "#0b8f6c", "cyclone": "#8a3ffc", "fastdds": "#c9184a", "iceoryx": "#d9730d",
           "raw": "#8b929e"}


class Point(NamedTuple):
    x: int
    ns: float
    spread: Sequence[float]  # the lowest and the highest round
    is_filled: bool = True


class Bar(NamedTuple):
    label: str
    colour: str
    median: float
    low: float
    high: float


class Bars(NamedTuple):
    title: str
    say: Callable[[float], str]
    bars: list[Bar]


Panel = dict[str, list[Point]]


def text(x: float, y: float, words: str, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" {style}>{escape(words)}</text>'


def line(points: list[tuple[float, float]], colour: str, width: int) -> str:
    path = " ".join(f"{x:.0f},{y:.0f}" for x, y in points)
    return f'<polyline points="{path}" fill="none" stroke="{colour}" stroke-width="{width}"/>'


def draw_panel(panel: Panel, marks: dict[int, str], decades: range, colours: dict[str, str]) -> list[str]:
    def across(x: int) -> float:
        return LEFT + (RIGHT - LEFT) * math.log(x / min(marks), max(marks) / min(marks))

    def down(decade: float) -> float:
        return BOTTOM - (BOTTOM - TOP) * (decade - decades[0]) / (len(decades) - 1)

    out = []
    for decade in decades:
        y, unit = down(decade), ("ns", "µs", "ms", "s")[decade // 3]
        out += [line([(LEFT, y), (RIGHT, y)], "#ddd", 1),
                text(LEFT - 9, y + 4, f"{10 ** (decade % 3)} {unit}", 'text-anchor="end"')]
    for x, name in marks.items():
        out += [line([(across(x), TOP), (across(x), BOTTOM)], "#ddd", 1),
                text(across(x), BOTTOM + 17, name, 'text-anchor="middle"')]
    for label, points in panel.items():
        colour, places = colours[label], [(across(point.x), down(math.log10(point.ns))) for point in points]
        out += [line(places, colour, 2)] * (len(places) > 1)
        out += [line([(across(point.x), down(math.log10(ns))) for ns in point.spread], colour, 1) for point in points]
        out += [f'<circle cx="{x:.0f}" cy="{y:.0f}" r="4" stroke="{colour}" stroke-width="2" '
                f'fill="{colour if point.is_filled else "white"}"/>' for (x, y), point in zip(places, points)]
    return out


def image(title: str, height: int, parts: list[str]) -> str:
    size = f'width="{2 * WIDTH}" height="{height}"'
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" {size} viewBox="0 0 {2 * WIDTH} {height}" '
                      'font-family="sans-serif" font-size="12">', f'<rect {size} fill="white"/>',
                      text(14, 24, title, 'font-size="15"'), *parts, "</svg>\n"])


def draw_bars(title: str, panels: list[Bars]) -> str:
    """Each panel has its own linear scale from zero. A thin line spans the rounds."""
    height = 30 + 19 * max(len(panel.bars) for panel in panels)
    out = []
    for number, panel in enumerate(panels):
        left, top = 14 + number % 2 * WIDTH, 52 + number // 2 * height
        out.append(text(left, top, panel.title, 'font-weight="bold"'))
        for row, bar in enumerate(panel.bars):
            zero, y, scale = left + 90, top + 17 + 19 * row, 235 / max(one.high for one in panel.bars)
            median, low, high = (zero + max(1, scale * value) for value in (bar.median, bar.low, bar.high))
            out += [text(left, y + 4, bar.label), line([(zero, y), (median, y)], bar.colour, 13),
                    line([(low, y), (high, y)], "black", 1), text(high + 6, y + 4, panel.say(bar.median))]
    return image(title, 40 + height * math.ceil(len(panels) / 2), out)


def draw(title: str, axis: str, marks: dict[int, str], colours: dict[str, str], panels: dict[str, Panel]) -> str:
    """Draws times on common logarithmic axes."""
    logs = [math.log10(ns) for panel in panels.values() for points in panel.values() for point in points
            for ns in point.spread] or [3]
    decades = range(int(min(logs)), int(max(logs)) + 2)
    height = HEAD + HEIGHT * math.ceil(len(panels) / 2)
    out = []
    x = 14.0
    for label, colour in colours.items():
        out += [line([(x, 46), (x + 16, 46)], colour, 4), text(x + 21, 50, label)]
        x += 38 + 6.8 * len(label)
    for number, (name, panel) in enumerate(panels.items()):
        out += [f'<g transform="translate({number % 2 * WIDTH} {HEAD + number // 2 * HEIGHT})">',
                text(LEFT, TOP - 10, name, 'font-weight="bold"'),
                text((LEFT + RIGHT) / 2, BOTTOM + 34, axis, 'text-anchor="middle" fill="#555"'),
                *draw_panel(panel, marks, decades, colours), "</g>"]
    return image(title, height, out)
