# SPDX-License-Identifier: MIT
"""The output of the drill.  RESULTS is the list of the rounds of one operation."""

import collections
import sys

from runner.tap import Tap
from verdict import DOUBLE_RUN, KILLED, LOST, OTHER, OVERLAP

EXAMPLES = 2  # findings of each kind that are shown for a round, unless all are asked for
COLUMNS = ("rounds", "runs", "due times", "refused", "overlaps", "double runs", "lost", "killed", "errors",
           "longest stall", "verdict")


def failed_rounds(results):
    return sum(any(finding.fails for finding in result.findings) for result in results)


def details(result, verbose):
    """Yield the lines that describe the failures.  Their times are relative to the start of the operation."""
    shown = collections.Counter()
    for finding in result.findings:
        shown[finding.kind] += finding.fails
        if verbose or (finding.fails and shown[finding.kind] <= EXAMPLES):
            yield f"  {finding.kind}{'' if finding.fails else ' (not judged)'}:"
            yield from ("    " + line for line in finding.text.splitlines())


def print_round(name, number, result, verbose):
    """Use a single write, because other operations print at the same time."""
    counts = collections.Counter(finding.kind for finding in result.findings)
    found = "".join(f", {kind}: {count}" for kind, count in counts.items())
    head = f"{name}, round {number}: {result.runs} runs, longest stall {result.stall:.1f} s{found}"
    sys.stdout.write("\n".join([head, *details(result, verbose), ""]))
    sys.stdout.flush()


def row(results):
    counts = collections.Counter(finding.kind for result in results for finding in result.findings)
    failed = failed_rounds(results)
    return (len(results), sum(result.runs for result in results), sum(result.dues for result in results),
            sum(result.refused for result in results),
            *(counts[kind] for kind in (OVERLAP, DOUBLE_RUN, LOST, KILLED, OTHER)),
            f"{max(result.stall for result in results):.1f} s", f"{failed} FAILED" if failed else "ok")


def table(outcomes):
    """Yield the lines of the summary.  OUTCOMES maps each operation to its results."""
    rows = [("operation", *COLUMNS)]
    rows += [(kind.name + ("" if kind.planned else " *"), *map(str, row(each))) for kind, each in outcomes.items()]
    widths = [max(map(len, column)) for column in zip(*rows)]
    for name, *cells in rows:
        yield "  ".join([name.ljust(widths[0]), *map(str.rjust, cells, widths[1:])])
    if not all(kind.planned for kind in outcomes):
        yield ("* unplanned: stalls and lost due times are not judged, "
               "nor are overlaps and double runs after a write that Redis may lose")


def print_tap(outcomes, verbose):
    tap = Tap()
    for line in table(outcomes):
        print("##", line)
    for kind, results in outcomes.items():
        claim = "no job overlaps, runs twice, stalls, is lost or is killed" if kind.planned else "no job is killed"
        tap.check(not failed_rounds(results), f"{kind.name}: {claim}")
        tap.note(*(line for result in results for line in details(result, verbose)))
    tap.finish()
