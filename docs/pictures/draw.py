#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Print one of the generated pictures as SVG.   usage: draw.py demo|layers     (make pictures)

demo     runs contrib/demo.sh and records it: each line appears after the time that it really took
layers   shows which folder of src includes headers of which other folder
"""

import re
import subprocess
import sys
import textwrap
import time
from html import escape
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COLUMNS = 104
PAUSE = 4  # seconds to read a scene after its last line


def svg(width, height, title, style, parts):
    return "\n".join([
        "<!-- SPDX-License-Identifier: MIT -->", "<!-- Made by draw.py. -->",
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}">',
        f"<title>{title}</title>", "<style>", *style, "</style>",
        f'<rect id="paper" width="{width}" height="{height}" rx="8"/>', *parts, "</svg>"])


def record():
    """The paragraphs that the demo prints, without its first and last one: [[(time, line)]]"""
    scenes = [[]]
    with subprocess.Popen(["sh", ROOT / "contrib/demo.sh"], stdout=subprocess.PIPE, text=True) as run:
        for line in run.stdout:
            if line == "\n":
                scenes.append([])
            scenes[-1] += [(time.monotonic(), part) for part in textwrap.wrap(line, COLUMNS, subsequent_indent=" " * 12)]
    if run.returncode != 0:
        sys.exit("draw.py: the demo failed")
    return scenes[1:-1]


def demo():
    scenes = record()
    lengths = [scene[-1][0] - scene[0][0] + PAUSE for scene in scenes]
    total = sum(lengths)
    # A viewer that plays no animations shows the first scene.
    style = ["#paper{fill:#1c2128}.title{fill:#f0c674}.command{fill:#8ddb8c}.scene0{opacity:1}",
             "text{font:13px 'DejaVu Sans Mono',Menlo,Consolas,monospace;fill:#d8dee9;white-space:pre;opacity:0}"]
    parts = []
    for number, scene in enumerate(scenes):
        begin = sum(lengths[:number])
        for row, (at, line) in enumerate(scene):
            name = f"line{len(parts)}"
            shown, hidden = (begin + at - scene[0][0]) / total, (begin + lengths[number]) / total
            kind = "title" if row == 0 else "command" if "  $ " in line else "output"
            style.append(f"@keyframes {name}{{0%{{opacity:0}}{shown:.2%}{{opacity:1}}{hidden:.2%}{{opacity:0}}}}")
            parts.append(f'<text x="16" y="{28 + 19 * row}" class="scene{number} {kind}" xml:space="preserve" '
                         f'style="animation:{name} {total:.2f}s step-end infinite">{escape(line)}</text>')
    return svg(24 + 8 * COLUMNS, 28 + 19 * max(map(len, scenes)), "A recording of the demo of netflock", style, parts)


def includes(folders):
    """{folder: the other FOLDERS whose headers it includes}"""
    def folder_of(file):
        parts = re.split(r"[/.]", file)
        return "/".join(parts[:2]) if "/".join(parts[:2]) in folders else parts[0]

    used = {folder: set() for folder in folders}
    for path in (ROOT / "src").rglob("*.[ch]"):
        folder = folder_of(path.relative_to(ROOT / "src").as_posix())
        found = re.findall(r'^#include "(.*)"', path.read_text(encoding="utf-8"), re.MULTILINE)
        used[folder] |= set(map(folder_of, found)) - {folder}
    return used


def layers():
    """A bar for each folder, and below its left end a line with an arrow to each folder that it uses."""
    table = (ROOT / "tests/lib/source/layers.sh").read_text(encoding="utf-8").split("\nlayers() {")[1].split("}")[0]
    purposes = dict(re.findall(r"echo '(\S+) +(.*)'", table))
    top = {folder: 16 + 40 * row for row, folder in enumerate(purposes)}
    used = includes(purposes)
    column = 136 + 22 * len(top)
    width = column + 500
    style = ["#paper{fill:#fff}rect{fill:#ddf4ff}text{font-size:14px;font-family:sans-serif;fill:#1f2328}.name{font-weight:bold}",
             "path{fill:none;stroke:#0969da;stroke-width:1.5}line{stroke:#afb8c1;stroke-dasharray:2 3}"]
    bars, arrows = [], []
    for row, (folder, purpose) in enumerate(purposes.items()):
        x, y = 16 + 22 * row, top[folder]
        first = min((i for i, user in enumerate(purposes) if folder in used[user]), default=row)
        if first < row - 1:
            bars.append(f'<line x1="{38 + 22 * first}" x2="{x}" y1="{y + 15}" y2="{y + 15}"/>')
        bars += [f'<rect x="{x}" y="{y}" width="{width - 16 - x}" height="30" rx="5"/>',
                 f'<text x="{x + 8}" y="{y + 20}" class="name">{folder}</text><text x="{column}" y="{y + 20}">{escape(purpose)}</text>']
        arrows += [f'<path d="M{x + 8} {y + 30}V{top[other] + 15}h13m-5 -4l5 4l-5 4"><title>{folder} includes {other}</title></path>'
                   for other in sorted(used[folder])]
    return svg(width, 22 + 40 * len(top), "The folders of src, and which of them each one includes", style, bars + arrows)


if __name__ == "__main__":
    pictures = {"demo": demo, "layers": layers}
    if len(sys.argv) != 2 or sys.argv[1] not in pictures:
        sys.exit(__doc__)
    print(pictures[sys.argv[1]]())
