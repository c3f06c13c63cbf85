#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The judge of all tests that ask whether two holders worked at the same time.

A test in Python calls overlaps().  As a program, it judges what beat wrote, and also checks that the fence rises.

usage: overlap.py [--bound MS] [--shared N] FILE...     one lock per FILE

A section is what lies between the first and the last beat of one token and fence.  Prints one line per fault and a summary;
status 1 if more than N sections (default 1) overlap by more than MS (default 0), or a later section has no higher fence.
"""

import argparse
import sys
from typing import NamedTuple

SLACK_MS = 50  # of the short leases that the tests use


class Section(NamedTuple):
    """When the work of HOLDER was first and last seen, in any unit."""

    first: float
    last: float
    holder: object = None


class Overlap(NamedTuple):
    earlier: Section
    later: Section

    @property
    def overrun(self):
        """For how long the earlier one went on after the later one had begun."""
        return self.earlier.last - self.later.first


def overlaps(sections, slots=1):
    """Return an Overlap for each of SECTIONS that began while all SLOTS were in use, with each holder too many.

    Those holders are the ones that ended first.  Sections that only touch do not overlap.
    """
    found, running = [], []
    for later in sorted(sections, key=lambda section: section[:2]):
        running = sorted((each for each in running if each.last > later.first), key=lambda each: -each.last)
        found += [Overlap(earlier, later) for earlier in running[slots - 1:]]
        running.append(later)
    return found


def is_due_to_stall(excess_ms, stall_ms):
    """Whether a measured stall of the machine explains that work went on for EXCESS_MS longer than it may.

    KILL is due a slack before the end of the lease (rules.md: dead before the end), so the stall must cover both.
    """
    return stall_ms >= SLACK_MS + excess_ms


def read_sections(path):
    """Return them in the order of their first beats.  Each holder is a token and a fence."""
    found = {}
    with open(path, encoding="utf-8") as f:
        for number, line in enumerate(f, 1):
            words = line.split()
            if len(words) != 3 or not line.endswith("\n"):
                sys.exit(f"{path}:{number}: not a beat: {line!r}")
            at, key = int(words[2]), (words[0], words[1])
            first, last = found.get(key, (at, at))
            found[key] = (min(first, at), max(last, at))
    return sorted(Section(*times, key) for key, times in found.items())


def judge(path, bound_ns, shared):
    every, overruns, highest = read_sections(path), {}, 0
    for overlap in overlaps(every, shared):
        overruns[overlap.later] = max(overlap.overrun, overruns.get(overlap.later, 0))
    faults = [f"{path}: {later.holder[0]} began {ns / 1e6:.3f} ms before another ended"
              for later, ns in overruns.items() if ns > bound_ns]
    for _, _, (token, fence) in every:
        if fence.isdigit():
            if int(fence) <= highest:
                faults.append(f"{path}: {token} has fence {fence} after {highest}")
            highest = max(highest, int(fence))
    return len(every), max(overruns.values(), default=0), faults


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bound", type=float, default=0.0)
    parser.add_argument("--shared", type=int, default=1)
    parser.add_argument("file", nargs="+")
    options = parser.parse_args()
    bad = False
    for path in options.file:
        count, worst, faults = judge(path, options.bound * 1e6, options.shared)
        bad |= bool(faults)
        for fault in faults:
            print(fault)
        print(f"{path}: {count} sections, {len(faults)} faults, worst overlap {worst / 1e6:.3f} ms")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
