# SPDX-License-Identifier: MIT
"""The header in which a test file states when and how it runs: comment lines that begin with "suite:".

    # suite: tier=ci area=crontab,protocol

    tier=TIER         the first tier that runs the file: quick, ci or full
    area=AREA,...     what it tests; see AREAS
    others=TIER       with "for each", the tier of all words but the last
    short='WORDS'     the arguments of a program, in which $SEED is the seed; a repeated key appends
    long='WORDS'      its arguments in the tier full
    limit=SECONDS     its time limit on an idle machine (default: 300)

    sanitized         CI also runs it under ASan and UBSan
    asan-only         it needs VARIANT=asan
    plain-only        with a VARIANT, it runs only if a pattern is its whole name: sanitizers start slowly, cannot be
                      traced, and keep libfaketime out, as the static program does
    long-only         it has no short form
    namespaces        it is skipped where namespaces cannot be created
    early             it takes long, and starts early so that it is not alone at the end
    alone             it starts first, and no other job starts while it runs

With a line "# for each VARIABLE: WORD...", the file runs once for each word, which it finds in that variable.
"""

import dataclasses
import re
import shlex

TIERS = ("quick", "ci", "full")
AREAS = {
    "supervisor": "starting, watching and stopping processes; signals, terminals, descriptors",
    "protocol": "the native lock, its Lua scripts and its stored data",
    "backends": "the other lock protocols, the quorum, file locks and the flock link",
    "connection": "URLs, logins, TLS, Sentinel, Cluster, outages and doctor",
    "crontab": "--crontab",
    "schedule": "--schedule, --once-per, pauses and reruns",
    "operator": "status, health, metrics, history and reset",
    "options": "the command line, configuration files, help and completions",
    "base": "text, numbers, messages and logs",
    "releases": "compatibility with released versions",
    "docs": "the manual, its examples and contrib",
    "build": "the Makefile, packages, other builds and the rules for the source",
    "harness": "the runner, CI and the tests' own tools",
}
FLAGS = ("sanitized", "asan-only", "plain-only", "long-only", "namespaces", "early", "alone")
LINE = re.compile(r"^(?:#|/\*) suite: (.*?)(?: \*/)?$", re.MULTILINE)
FOR_EACH = re.compile(r"^# for each ([A-Z]+): (.*)$", re.MULTILINE)


@dataclasses.dataclass
class Header:
    tier: str = ""
    others: str = ""
    areas: tuple = ()
    short: tuple = ()
    long: tuple = ()
    limit: int = 300
    flags: tuple = ()
    variable: str = ""  # of "for each"
    words: tuple = ()


def apply(header, word):
    key, _, value = word.partition("=")
    if word in FLAGS:
        header.flags += (word,)
    elif key in ("tier", "others") and value in TIERS:
        setattr(header, key, value)
    elif key == "area" and set(value.split(",")) <= set(AREAS):
        header.areas += tuple(value.split(","))
    elif key in ("short", "long"):
        setattr(header, key, getattr(header, key) + tuple(shlex.split(value)))
    elif key == "limit" and value.isdigit():
        header.limit = int(value)
    else:
        raise ValueError(f"cannot use '{word}' in its header")


def parse(text):
    """Return the Header of a file with this TEXT, or raise ValueError."""
    header = Header()
    for word in shlex.split(" ".join(LINE.findall(text))):
        apply(header, word)
    if not header.tier or not header.areas:
        raise ValueError("it must state its tier and its area")
    if each := FOR_EACH.search(text):
        header.variable, header.words = each[1], tuple(each[2].split())
    return header
