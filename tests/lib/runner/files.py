# SPDX-License-Identifier: MIT
"""Finds the test files.  Each is one entry of the suite, or one for each word of its "for each"."""

import dataclasses
import re
import runpy
from pathlib import Path

from . import header

ROOT = Path(__file__).absolute().parents[3]
TESTS = ROOT / "tests"
# The bats files of these folders are started by the script "run" beside them.
OWN_RUNNER = ("contract", "guest")
# In these folders, every Python program is a test.
PYTHON_TESTS = ("faults", "protocols", "schedule")


@dataclasses.dataclass
class Entry:
    name: str
    path: Path
    text: str
    header: header.Header
    tier: str
    env: dict
    mutant_titles: list  # parts of the titles of its tests that mutants name


def is_test(path, text):
    """Also true for a test that lacks its header, so that it is reported and not forgotten."""
    if path.suffix == ".bats":
        return path.parent.name not in OWN_RUNNER
    if path.suffix == ".c":
        return path.name.startswith(("test_", "fuzz_"))
    return bool(header.LINE.search(text)) or (path.parent.name in PYTHON_TESTS and "__main__" in text)


def read_mutant_titles():
    """Return {name of a job or a file: parts of titles}."""
    titles = {}
    for test in sorted({test for mutant in runpy.run_path(str(TESTS / "lib/mutants/table.py"))["MUTANTS"]
                        for test in mutant[-1]}):
        name, _, title = test.partition(": ")
        titles.setdefault(name, []).append(title)
    return titles


def entries_of(path, text, titles):
    head = header.parse(text)
    name = str(path.relative_to(TESTS).with_suffix("")).removesuffix("/run")
    if name == "cli/contract":
        table = path.with_name("backends.txt").read_text(encoding="utf-8")
        head.variable, head.words = "BACKEND", re.findall(r"^[a-z][a-z-]*", table, re.MULTILINE)
    whole = Entry(name, path, text, head, head.tier, env={}, mutant_titles=titles.get(name, []))
    if not head.words:
        yield whole
    for word in head.words:
        is_last = word == head.words[-1]
        yield dataclasses.replace(
            whole, name=f"{name}/{word}", env={head.variable: word},
            tier=head.tier if is_last else head.others or head.tier,
            mutant_titles=titles.get(f"{name}/{word}", []) + (whole.mutant_titles if is_last else []))


def find_entries():
    """Return the entries, and a message for each file whose header is missing or wrong."""
    entries, errors, titles = [], [], read_mutant_titles()
    for path in sorted(TESTS.rglob("*")):
        if not path.is_file() or not (path.suffix in (".bats", ".c", ".py", ".sh") or path.name == "run"):
            continue
        text = path.read_text(encoding="utf-8", errors="replace")
        try:
            entries += entries_of(path, text, titles) if is_test(path, text) else []
        except ValueError as error:
            errors.append(f"{path.relative_to(ROOT)}: {error}; see tests/lib/runner/header.py")
    return entries, errors
