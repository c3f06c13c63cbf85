#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=quick area=supervisor,protocol plain-only
"""The judges of the fault tests, tools/overlap.py and tools/checker.py, find the faults in invented histories (TAP)."""

import dataclasses
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../lib")))
from runner.tap import Tap  # noqa: E402
from tools import checker, overlap  # noqa: E402
from tools.checker import Amnesia  # noqa: E402

# The sections, the slots, and for each overlap the earlier holder, the later one and the overrun.
OVERLAPS = {
    "a gap": ({"a": (0, 1), "b": (2, 3)}, 1, []),
    "sections that touch": ({"a": (0, 1), "b": (1, 2)}, 1, []),
    "an early start": ({"a": (0, 2), "b": (1, 3)}, 1, [("a", "b", 1)]),
    "sections out of order": ({"b": (1, 3), "a": (0, 2)}, 1, [("a", "b", 1)]),
    "the same start": ({"a": (0, 2), "b": (0, 3)}, 1, [("a", "b", 2)]),
    "one beat within a section": ({"a": (0, 5), "b": (1, 1)}, 1, [("a", "b", 4)]),
    "a section that outlasts two": ({"a": (0, 9), "b": (1, 2), "c": (3, 4)}, 1, [("a", "b", 8), ("a", "c", 6)]),
    "three at once": ({"a": (0, 5), "b": (1, 4), "c": (2, 3)}, 1, [("a", "b", 4), ("a", "c", 3), ("b", "c", 2)]),
    "two in two slots": ({"a": (0, 9), "b": (1, 2), "c": (3, 4)}, 2, []),
    "three in two slots": ({"a": (0, 5), "b": (1, 4), "c": (2, 3)}, 2, [("b", "c", 2)]),
}


def sample(lock, pid, began, first, last, fence, status=0, ms=0, faults=()):
    beats = [(f"t{pid}", fence, first), (f"t{pid}", fence, last)] if first is not None else []
    return checker.Run(lock, f"{lock}.{pid}", pid, ms, began, last or began + 1, status, "", beats, list(faults))


GOOD = [sample("a", 1, 0.0, 0.1, 0.3, 5), sample("a", 2, 0.05, 0.31, 0.5, 6), sample("b", 3, 0.0, 0.1, 0.9, 5),
        sample("a", 4, 0.2, None, None, 0, 75), sample("b", 5, 0.3, 0.92, 0.95, 6, -9, 0, [(0.94, "kill front")])]
# A check, and a history in which it must find a fault.
FAULTS = {
    "an overlap": (checker.overlaps, [GOOD[0], sample("a", 9, 0.0, 0.29, 0.6, 7)]),
    "a success that overlapped": (checker.silent_successes, [GOOD[0], sample("a", 9, 0.0, 0.29, 0.6, 7)]),
    "a fence that does not rise": (checker.fences, [GOOD[0], sample("a", 9, 0.0, 0.5, 0.6, 5)]),
    "a token used twice": (checker.tokens, [GOOD[0], sample("a", 1, 0.0, 0.5, 0.6, 6)]),
    "an overtaking": (lambda runs: checker.order(runs, 0.05),
                      [sample("a", 1, 0.0, 0.5, 0.6, 7), sample("a", 2, 0.1, 0.2, 0.3, 6)]),
    "a lock that idles": (lambda runs: [gap for gap, _ in checker.idle(runs, 0.6).values() if gap > 0.3],
                          [GOOD[0], sample("a", 9, 0.2, 0.8, 0.9, 7)]),
    "a success that did not end": (checker.statuses, [sample("a", 1, 0.0, 0.1, 0.3, 5, 0, 500)]),
    "a status without a reason": (checker.statuses, [sample("a", 1, 0.0, 0.1, 0.3, 5, -9)]),
    "a command that outlived netflock": (lambda runs: checker.outlived(runs, 0.1)[0],
                                         [sample("a", 1, 0.0, 0.1, 0.9, 5, -9, 0, [(0.2, "kill front")])]),
}

# At 1.0, the server has forgotten the first holder, and the second one starts.
PAIR = [sample("a", 1, 0.0, 0.1, 1.7, 5), sample("a", 2, 0.9, 1.0, 1.3, 6)]
LONG = [sample("a", 1, 0.0, 0.1, 1.9, 5), sample("a", 2, 0.9, 1.0, 2.3, 6)]
LOST = [PAIR[0], dataclasses.replace(PAIR[1], status=76)]
UNASKED = [dataclasses.replace(PAIR[0], said="cannot release the lock: no reply"), PAIR[1]]
# The second one was granted the lock before the first one's command started.
BEHIND = [sample("a", 1, 0.0, 1.5, 1.7, 1_200_000), sample("a", 2, 0.9, 1.4, 1.6, 1_300_000)]


def amnesia(*forgot, **members):
    """The server forgets just before 1.0, and again at the instants FORGOT."""
    return Amnesia({"a": [0.99, *forgot]}, renew=0.4, io=0.1, kill=0.15, lease=1.2, **members)


def too_long(runs, *forgot, **members):
    return checker.excess(checker.overlaps(runs)[0], amnesia(*forgot, **members)) > 0


def silent(runs, *forgot, **members):
    return checker.silent_successes(runs, amnesia(*forgot, **members))


def rising(begin, end):
    return not checker.fences(BEHIND, Amnesia(taken={"a": [(begin, end)]}, epoch=1e-9))


def unfenced(began, status, *taken):
    """An overlap without fences, and the removals of its lock.  The run with the first beat began at 0.5."""
    runs = [sample("a", 1, 0.5, 0.6, 1.7, 0), sample("a", 2, began, 1.0, 1.3, 0, status)]
    return runs, Amnesia(taken={"a": list(taken)}, restores=False)


def explained(runs, removals):
    return checker.follows_removal(checker.overlaps(runs)[0], removals)


AFTER_DATA_LOSS = {
    "allows an overlap after a removal": explained(*unfenced(0.9, 0, (0.8, 0.85))),
    "but not if that was too early or too late": not explained(*unfenced(0.9, 0, (0.1, 0.2), (1.1, 1.2))),
    "allows a success without fences if the other run may have lost the lock before it started":
    explained(*unfenced(0.0, 76, (0.1, 0.2))) and not checker.silent_successes(*unfenced(0.0, 76, (0.1, 0.2))),
    "but not if both succeeded": checker.silent_successes(*unfenced(0.0, 0, (0.1, 0.2))),
    "nor if the removal came after the first beat": checker.silent_successes(*unfenced(0.0, 76, (0.8, 0.85))),
    "finds an overlap that is too long": too_long(LONG),
    "allows one that is not": not too_long(PAIR),
    "allows one that lasts longer since the server forgot again": not too_long(LONG, 1.3),
    "but not if that came later": too_long(LONG, 1.7),
    "nor if locks are not restored": too_long(LONG, 1.3, restores=False),
    "allows one that lasts longer since the server was away": not too_long(LONG, outages=[(1.2, 1.4)]),
    "but not if that was before": too_long(LONG, outages=[(0.5, 0.9)]),
    "allows one that stalls cover": not too_long(LONG, stalls=[(1.1, 1.19), (1.3, 1.39), (1.7, 1.79)]),
    "but not one that is longer than they were": too_long(LONG, stalls=[(1.5, 1.59)] * 3),
    "allows a command to begin late if its lock was taken away meanwhile": rising(1.1, 1.25) and rising(1.1, 1.6),
    "but not if that was before, or after": not rising(1.0, 1.1) and not rising(1.55, 1.6),
    "knows when a running job has lost its lock": checker.taken_at(PAIR[0], PAIR, amnesia()) == 1.0,
    "also if its command had not started": checker.taken_at(BEHIND[0], BEHIND, Amnesia(epoch=1e-9)) < 1.4,
    "but takes no hand-over for a loss": checker.taken_at(GOOD[0], GOOD, amnesia()) is None,
    "finds a success that overlapped": silent(PAIR),
    "finds one if the server forgot again and the later one came back": silent(PAIR, 1.1),
    "allows one that says that it could not ask": not silent(UNASKED),
    "allows one if the server forgot again and the later one had ended": not silent(PAIR, 1.35),
    "also if that one had lost the lock by then": not silent(LOST, 1.35),
    "but not if it lost it afterwards": silent(LOST, 1.25),
    "allows one if the server was away until it forgot again": not silent(PAIR, 1.6, outages=[(1.35, 1.6)]),
    "but not if there was time to ask it before": silent(PAIR, 1.6, outages=[(1.55, 1.6)]),
}


def main():
    tap = Tap()
    for name, (times, slots, expected) in OVERLAPS.items():
        sections = [overlap.Section(*times[holder], holder) for holder in times]
        found = [(each.earlier.holder, each.later.holder, each.overrun) for each in overlap.overlaps(sections, slots)]
        tap.check(found == expected, f"the overlaps of {name}", found)
    tap.check(overlap.is_due_to_stall(10, 60) and not overlap.is_due_to_stall(10, 59),
              "a stall excuses an overlap only if it covers the slack too")
    for name, (check, history) in FAULTS.items():
        tap.check(check(history) and not check(GOOD), f"the checker finds {name}, and none in a good history")
    for sentence, holds in AFTER_DATA_LOSS.items():
        tap.check(holds, f"after a loss of data, the checker: {sentence}")
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main())
