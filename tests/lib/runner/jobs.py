# SPDX-License-Identifier: MIT
"""The jobs of the suite: the command of each, and the order in which they start."""

import os
import re
import string

from .files import ROOT
from .gvisor import job_prefix
from .privileges import can_unshare
from .selection import LONG_TEST, Part, parts_of
from .tap import MISSING_PRIVILEGE

LOGS = os.path.join(ROOT, "build", "test-logs")
VALGRIND = ["valgrind", "-q", "--leak-check=full", "--show-leak-kinds=definite", "--errors-for-leak-kinds=definite", "--error-exitcode=9"]
# bats parses a file almost twice as fast in this locale.  lib/bats/common.bash sets UTF-8 for the tests.
BATS_LOCALE = {"LC_ALL": "C"}


class Job:
    def __init__(self, name, argv, limit, env, alone):
        self.name = name
        self.argv = argv
        self.limit = limit  # seconds on an idle machine
        self.env = env
        self.alone = alone
        self.process = None
        self.tmp = None
        self.started = self.took = 0.0
        self.began = 0.0  # by the runner's slow clock
        self.cpu = 0.0
        self.used = 0.0  # this part of its limit
        self.failures = []
        self.log = os.path.join(LOGS, name.replace("/", ".") + ".tap")


def bats_filter(entry, part):
    named = ["--filter", "|".join(map(re.escape, entry.mutant_titles))]
    return {Part.WHOLE: [],
            Part.SHORT: ["--filter-tags", "!long"] if LONG_TEST.search(entry.text) else [],
            Part.NAMED: named,
            Part.NAMED_LONG: [*named, "--filter-tags", "long"]}[part]


def command(entry, part, build):
    """Return the words of the job, and what it adds to the environment."""
    path, name = str(entry.path), entry.name.rpartition("/")[2]
    under = VALGRIND if os.environ.get("VARIANT") == "valgrind" else []
    if "namespaces" in entry.header.flags and not can_unshare():
        return ["echo", f"1..1\nok 1 # skip {MISSING_PRIVILEGE}namespaces"], {}
    if path.endswith(".c") and name.startswith("test_"):
        return [*under, f"{build}/unit/{name}"], {"CMOCKA_MESSAGE_OUTPUT": "TAP"}
    if path.endswith(".c"):
        name = name.removeprefix("fuzz_")
        return [*under, f"{build}/targets/{name}", "-n", "300", f"{ROOT}/tests/unit/fuzz/corpus/{name}"], {}
    if entry.name.startswith("cli/contract/"):
        return [path, name, "--tap", "-T"], BATS_LOCALE
    if path.endswith(".bats"):
        return ["bats", "--tap", "-T", *bats_filter(entry, part), path], BATS_LOCALE
    interpreter = ["python3", "-u"] if path.endswith(".py") else entry.text.splitlines()[0].removeprefix("#!").split()
    words = entry.header.long if part == Part.WHOLE else entry.header.short
    return [*interpreter, path, *(string.Template(word).substitute(SEED=os.environ["TEST_SEED"]) for word in words)], {}


def start_order(entry):
    """Longer jobs come first.  The size of a script stands for its time, and the programs in C are quick."""
    return "alone" not in entry.header.flags, "early" not in entry.header.flags, entry.path.suffix == ".c", -len(entry.text)


def find_jobs(entries, request, build):
    for entry in sorted(entries, key=start_order):
        for part in parts_of(entry, request):
            argv, env = command(entry, part, build)
            argv = job_prefix() + argv
            yield Job(entry.name + ("/long" if part == Part.NAMED_LONG else ""), argv,
                      limit=entry.header.limit + float(os.environ.get("CHAOS_SECONDS") or 0),
                      env={**env, **entry.env}, alone="alone" in entry.header.flags)
