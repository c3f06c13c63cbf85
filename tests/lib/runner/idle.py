# SPDX-License-Identifier: MIT
"""Whether the processors have time for a further job, because the running ones mostly wait."""

import os
import time

PERIOD = 1.0  # seconds
IDLE_SHARE = 0.2


def read_ticks():
    """Return the idle and the total time of the processors that this process may use."""
    usable = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    with open("/proc/stat", encoding="ascii") as f:
        rows = [[int(word) for word in words[1:9]] for words in map(str.split, f) if words[0] in usable]
    return sum(row[3] for row in rows), sum(map(sum, rows))


class Idle:
    def __init__(self):
        self.restart()

    def restart(self):
        """Forget the time so far, for example because another job has started."""
        self.since, self.ticks = time.monotonic(), read_ticks()

    def has_room(self):
        """True at most once in each PERIOD."""
        if time.monotonic() - self.since < PERIOD:
            return False
        before = self.ticks
        self.restart()
        idle, total = (new - old for new, old in zip(self.ticks, before))
        return idle > IDLE_SHARE * total
