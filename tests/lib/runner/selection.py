# SPDX-License-Identifier: MIT
"""Decides which parts of an entry (files.py) a call of tests/run includes."""

import dataclasses
import enum
import re

LONG_TEST = re.compile(r"^# bats test_tags=long\n(?:#.*\n)*@test (.*)", re.MULTILINE)


class Part(enum.Enum):
    SHORT = "a program with its short arguments, or the bats tests without the tag long"
    WHOLE = "a program with its long arguments, or all bats tests"
    NAMED = "the bats tests that mutants name"
    NAMED_LONG = "those of them that have the tag long"


@dataclasses.dataclass
class Request:
    mode: str  # quick, ci, all, sanitizers, or None for the short form of everything
    areas: list
    patterns: list
    variant: str


def is_wanted(entry, request):
    flags = entry.header.flags
    if "asan-only" in flags and request.variant != "asan":
        return False
    if "plain-only" in flags and request.variant and entry.name not in request.patterns:
        return False
    if request.areas and set(request.areas).isdisjoint(entry.header.areas):
        return False
    return not request.patterns or any(pattern in entry.name for pattern in request.patterns)


def ci_parts(entry):
    """What the second tier adds to the quick tests."""
    if entry.tier == "full":
        return [Part.NAMED] if entry.mutant_titles else []
    parts = [Part.SHORT] if entry.tier == "ci" else []
    if any(part in title for part in entry.mutant_titles for title in LONG_TEST.findall(entry.text)):
        parts.append(Part.NAMED_LONG)
    return parts


def parts_of(entry, request):
    if not is_wanted(entry, request):
        return []
    if request.mode == "all":
        return [Part.WHOLE]
    if request.mode == "ci":
        return ci_parts(entry)
    included = {"quick": entry.tier == "quick",
                "sanitizers": "sanitized" in entry.header.flags,
                None: "long-only" not in entry.header.flags}
    return [Part.SHORT] if included[request.mode] else []
