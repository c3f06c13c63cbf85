#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Draws what docs/performance.md shows, docs/plots/*.svg, from what "make bench" has left in build/bench.json."""

import json
import math
import os
import re
import sys

WIDTH = 640
COLORS = {"netflock": "#0b5fc0", "flock(1)": "#c2570c"}
OTHERS = "#8a94a0"


def text(x, y, words, anchor="start", style=""):
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}"{style}>{words}</text>'


def line(x1, y1, x2, y2):
    return f'<path d="M{x1:.0f} {y1:.0f}L{x2:.0f} {y2:.0f}" stroke="#d5d9de"/>'


def write(name, title, height, parts):
    """On white, for readers with a dark page."""
    head = (
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" width="{WIDTH}" height="{height}"'
        f' font-family="sans-serif" font-size="14" fill="#24292f">\n<!-- SPDX-License-Identifier: MIT -->\n<title>{title}</title>'
    )
    parts = [head, '<rect width="100%" height="100%" fill="#fff"/>', text(16, 28, title, style=' font-weight="bold"'), *parts]
    os.makedirs("docs/plots", exist_ok=True)
    with open(f"docs/plots/{name}.svg", "w") as file:
        file.write("\n".join(parts) + "\n</svg>\n")


def bars(name, title, values, marks, place):
    """PLACE says how far to the right a value is: 0 to 1."""
    left, right, top, step = 120, WIDTH - 80, 48, 28
    bottom = top + step * len(values)

    def x(value):
        return left + (right - left) * place(value)

    parts = []
    for mark in marks:
        parts += [line(x(mark), top, x(mark), bottom), text(x(mark), bottom + 20, f"{mark:g}", "middle")]
    for row, (who, value) in enumerate(sorted(values.items(), key=lambda item: item[1])):
        y = top + step * row
        parts.append(text(left - 10, y + 19, who, "end"))
        parts.append(f'<rect x="{left}" y="{y + 4}" width="{x(value) - left:.0f}" height="20" fill="{COLORS.get(who, OTHERS)}"/>')
        parts.append(text(x(value) + 6, y + 19, f"{value:.3g}"))
    write(name, title, bottom + 34, parts)


def overhead(values):
    low, high = math.floor(math.log10(min(values.values()))), math.ceil(math.log10(max(values.values())))
    marks = [10**exponent for exponent in range(low, high + 1)]
    bars("overhead", "Running /bin/true under a free lock, in ms, on a logarithmic scale", values, marks, lambda ms: (math.log10(ms) - low) / (high - low))


def fairness(values):
    step = 1 if max(values.values()) <= 10 else 10
    high = step * math.ceil(max(values.values()) / step)
    marks = range(0, high + 1, step)
    bars("fairness", "The longest wait / the median wait, with 8 contenders at any time", values, marks, lambda ratio: ratio / high)


def hand_over(curves):
    """CURVES: for each name, ms by the number of those who wait."""
    left, right, top, bottom = 50, WIDTH - 90, 56, 256
    counts = sorted({count for curve in curves.values() for count in curve})
    high = 2 * math.ceil(max(ms for curve in curves.values() for ms in curve.values()) / 2)

    def x(count):
        return left + (right - left) * math.log(count) / math.log(counts[-1])

    def y(ms):
        return bottom - (bottom - top) * ms / high

    parts = [text((left + right) / 2, bottom + 42, "processes that wait", "middle")]
    parts += [text(x(count), bottom + 20, count, "middle") for count in counts]
    for ms in range(0, high + 1, 2):
        parts += [line(left, y(ms), right, y(ms)), text(left - 10, y(ms) + 5, ms, "end")]
    for who, curve in curves.items():
        points = [(x(count), y(ms)) for count, ms in sorted(curve.items())]
        path = "L".join(f"{a:.0f} {b:.0f}" for a, b in points)
        parts.append(f'<path d="M{path}" fill="none" stroke="{COLORS[who]}" stroke-width="3"/>')
        parts += [f'<circle cx="{a:.0f}" cy="{b:.0f}" r="4" fill="{COLORS[who]}"/>' for a, b in points]
        parts.append(text(right + 10, points[-1][1] + 5, who))
    write("hand-over", "From the end of one command to the start of the next, in ms", bottom + 58, parts)


def main():
    with open("build/bench.json") as file:
        rows = json.load(file)

    def named(name):
        return {row["what"]: row["value"] for row in rows if row.get("name") == name}

    def those(end):
        return {what[: -len(end)]: value for what, value in named("peers").items() if what.endswith(end)}

    curves = {who: {} for who in COLORS}
    for what, value in named("hand-over").items():
        if found := re.fullmatch(r"(netflock|flock\(1\)), (\d+) waiting", what):
            curves[found[1]][int(found[2])] = value / 1000
    peers, waits = those(", /bin/true"), those(" contenders of 0.1 s, max/median")
    if not waits:
        sys.exit("build/bench.json is not of a complete run: make bench")
    hand_over(curves)
    overhead(peers)
    fairness({who.split(",")[0]: value for who, value in waits.items()})


if __name__ == "__main__":
    main()
