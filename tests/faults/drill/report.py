# SPDX-License-Identifier: MIT
"""The output of the drill.  RESULTS is the list of the rounds of one operation."""

import collections
import sys

from runner.tap import MISSING_PRIVILEGE, Tap
from verdict import DOUBLE_RUN, KILLED, LOST, OTHER, OVERLAP

EXAMPLES = 2  # findings of each kind that are shown for a round, unless all are asked for
COLUMNS = ("rounds", "runs", "due times", "refused", "stopped", "overlaps", "double runs", "lost", "killed", "errors",
           "longest stall", "verdict")
PLANNED_CLAIM = "no job overlaps, runs twice, stalls, is lost or is killed"
UNPLANNED_CLAIM = "no job is killed needlessly, and only a lost write lets one overlap or run twice"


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


def cell(kind, results):
    """Return the number of findings of KIND that fail, and in parentheses that of the others."""
    fails = [finding.fails for result in results for finding in result.findings if finding.kind == kind]
    return str(sum(fails)) + ("" if all(fails) else f" ({fails.count(False)})")


def row(results):
    failed = failed_rounds(results)
    return (len(results), sum(result.runs for result in results), sum(result.dues for result in results),
            sum(result.refused for result in results), sum(result.stopped for result in results),
            *(cell(kind, results) for kind in (OVERLAP, DOUBLE_RUN, LOST, KILLED, OTHER)),
            f"{max(result.stall for result in results):.1f} s", f"{failed} FAILED" if failed else "ok")


def table(outcomes):
    """Yield the lines of the summary.  OUTCOMES maps each operation to its results."""
    rows = [("operation", *COLUMNS)]
    rows += [(kind.name + ("" if kind.planned else " *"), *map(str, row(each))) for kind, each in outcomes.items()]
    widths = [max(map(len, column)) for column in zip(*rows)]
    for name, *cells in rows:
        yield "  ".join([name.ljust(widths[0]), *map(str.rjust, cells, widths[1:])])
    if not all(kind.planned for kind in outcomes):
        yield ("* unplanned: stalls are not judged, nor are the numbers in parentheses: "
               "lost due times, and what follows from a write that Redis may lose")


def print_tap(outcomes, skipped, verbose):
    tap = Tap()
    for line in table(outcomes):
        print("##", line)
    for kind, results in outcomes.items():
        tap.check(not failed_rounds(results), f"{kind.name}: {PLANNED_CLAIM if kind.planned else UNPLANNED_CLAIM}")
        tap.note(*(line for result in results for line in details(result, verbose)))
    for kind in skipped:
        tap.check(True, f"{kind.name} # skip {MISSING_PRIVILEGE}namespaces")
    tap.finish()
