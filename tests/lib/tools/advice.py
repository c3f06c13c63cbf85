#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""usage: advice.py SOURCES LIST

Print where LIST (tests/cli/operator/advice.txt) does not agree with the C sources, or with the tests that it names."""

import re
import sys
from pathlib import Path

# What makes a string literal a piece of advice.
ADVICE = re.compile(r"""
    netflock\ (run|status|reset|acquire|renew|release|held|doctor|history|help|NAME|--|%s)
  | \b(redis-cli\ ACL|CONFIG\ (SET|REWRITE)|chmod|chown|sudo\ before|raise\ ulimit|setsid\ -|man\ (%s|netflock))
  | did\ you\ mean | string:\ write | --ttl\ (%s\ would|that\ works) | same\ --ttl | set\ NETFLOCK_URL=
  | \b(use|add|give|put|raise|write|NAME\ and|job\ with)\ --?[a-z\ ]
  | [(;]\ ?--[a-z-]+\ (can\ name|ends|frees|limits|lists|names|sets|shows|starts)\b
""", re.X)
# A statement that uses one of these is advice, with all its literals.
HELPERS = re.compile(r"\b(advice_command|advice_add_word|quote_word|secret_chmod|reset_call|reset_now_call)\b")
# Usage and examples, which cli/options/help runs; and what only formats a call.
IGNORED = ("forms.c", "base/secrets/secret.h", "lock/advice.c", "options/repeat.c", "run/job_run.c")

STRING = r'"((?:\\.|[^"\\])*)"'
TOKEN = re.compile(rf"/\*.*?\*/|^#include[^\n]*|'(?:\\.|[^'\\])+'|(?:{STRING}[\s\\]*)+|\w+|[;{{}}]", re.S | re.M)


def pieces(source):
    literals, has_helper = [], False
    for match in TOKEN.finditer(source + ";"):
        token = match[0]
        if token[0] == '"':
            literals.append("".join(re.findall(STRING, token)))
        elif HELPERS.fullmatch(token):
            has_helper = True
        elif token in ";{}":
            yield from [" ".join(literals)] if has_helper and literals else filter(ADVICE.search, literals)
            literals, has_helper = [], False


def test_exists(folder, test):
    name, _, title = test.partition(": ")
    return any(line.startswith("@test") and title in line
               for file in folder.glob(f"{name}.bats") for line in file.read_text().splitlines())


def findings(sources, table):
    rows = [line.split(" | ") for line in table.read_text().splitlines() if line and line[0] != "#"]
    files = {str(path.relative_to(sources)): path for path in sorted(sources.rglob("*.[ch]"))}
    found = [f"{name}: {piece}" for name, path in files.items() if name not in IGNORED
             for piece in pieces(path.read_text())]
    for piece in found:
        if not any(words.strip() in piece for words, _ in rows):
            yield f"not in the list: {piece}"
    for words, test in rows:
        if not any(words.strip() in piece for piece in found):
            yield f"no such advice: {words.strip()}"
        if not test.startswith("- ") and not test_exists(table.parents[2], test):
            yield f"no such test: {test}"


if __name__ == "__main__":
    lines = list(findings(Path(sys.argv[1]), Path(sys.argv[2])))
    for line in lines:
        print(line)
    sys.exit(bool(lines))
