# SPDX-License-Identifier: MIT
"""Print each relative link in these Markdown files that leads to no file, or to no heading.   usage: links.py FILE..."""

import re
import sys
from pathlib import Path


def anchors(page):
    headings = re.findall(r"^#+ (.*)", page.read_text(encoding="utf-8"), re.MULTILINE)
    return [re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings]


for page in map(Path, sys.argv[1:]):
    for link in re.findall(r'(?:\]\(|src=")([^)":\s]+)[)"]', page.read_text(encoding="utf-8")):
        name, _, anchor = link.partition("#")
        target = page.parent / name if name else page
        if not target.exists() or anchor and anchor not in anchors(target):
            print(f"{page.name}: {link}")
