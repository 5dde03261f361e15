# SPDX-License-Identifier: Apache-2.0
"""Draws times as an SVG image: panels in two columns, on common logarithmic axes."""

import math
from html import escape
from typing import NamedTuple

WIDTH, HEIGHT, HEAD = 420, 260, 64
LEFT, RIGHT, TOP, BOTTOM = 62, 396, 26, 214  # of the axes in a panel


class Point(NamedTuple):
    x: int
    ns: float
    is_filled: bool = True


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
        out += [f'<circle cx="{x:.0f}" cy="{y:.0f}" r="4" stroke="{colour}" stroke-width="2" '
                f'fill="{colour if point.is_filled else "white"}"/>' for (x, y), point in zip(places, points)]
    return out


def draw(title: str, axis: str, marks: dict[int, str], colours: dict[str, str], panels: dict[str, Panel]) -> str:
    logs = [math.log10(point.ns) for panel in panels.values() for points in panel.values() for point in points] or [3]
    decades = range(int(min(logs)), int(max(logs)) + 2)
    height = HEAD + HEIGHT * math.ceil(len(panels) / 2)
    size, box = f'width="{2 * WIDTH}" height="{height}"', f"{2 * WIDTH} {height}"
    out = [f'<svg xmlns="http://www.w3.org/2000/svg" {size} viewBox="0 0 {box}" font-family="sans-serif" '
           'font-size="12">', f'<rect {size} fill="white"/>', text(14, 24, title, 'font-size="15"')]
    x = 14.0
    for label, colour in colours.items():
        out += [line([(x, 46), (x + 16, 46)], colour, 4), text(x + 21, 50, label)]
        x += 38 + 6.8 * len(label)
    for number, (name, panel) in enumerate(panels.items()):
        out += [f'<g transform="translate({number % 2 * WIDTH} {HEAD + number // 2 * HEIGHT})">',
                text(LEFT, TOP - 10, name, 'font-weight="bold"'),
                text((LEFT + RIGHT) / 2, BOTTOM + 34, axis, 'text-anchor="middle" fill="#555"'),
                *draw_panel(panel, marks, decades, colours), "</g>"]
    return "\n".join([*out, "</svg>\n"])
