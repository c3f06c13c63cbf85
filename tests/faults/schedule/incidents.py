#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=crontab early limit=600 plain-only namespaces
"""Single incidents of month.py, each judged by oracle.py.  Prints TAP.

usage: incidents.py [--verbose] [PART OF A NAME]     (as root, or through tests/run)
"""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../../lib")))
from cron import Day  # noqa: E402
from hosts import NETFLOCK  # noqa: E402
from model import MINUTE  # noqa: E402
from month import BY_HAND_SECOND, Staged  # noqa: E402
from oracle import PILE_MAX  # noqa: E402
from runner.tap import Tap  # noqa: E402

FORMS = {"a": "cron", "b": "--loop"}
at = Day("2025-01-15")


class Incident(Staged):
    """A subclass has a title."""

    jobs = {"tick": "0-8 12 * * *", "orders": "0-8 12 * * *"}


class ShortOutages(Incident):
    title = "outages of 14 to 45 s lose nothing"

    def plan_incidents(self, window):
        for begin, seconds in (("12:00", 14), ("12:02", 45), ("12:03:01", 45), ("12:04:45", 45), ("12:06:02", 30)):
            self.add_outage(range(at(begin), at(begin) + seconds))


class PlainFailure(Incident):
    title = "a plain line that fails raises an alarm without a message"

    def plan_incidents(self, window):
        self.add_failure(window, self.names, ["tick"])


class UnrelatedCommands(Incident):
    title = "unrelated commands neither end nor raise an alarm while later runs hang"
    jobs = {"tick": "0-8 12 * * *", "poll": "0-8 12 * * *"}

    def plan_incidents(self, window):
        self.add_failure(range(at("12:00"), at("12:00:20")), self.names, ["tick"])
        for minute, job, status in ((at("12:00"), "tick", 0), (at("12:04"), "poll", 4)):
            self.plan(minute + BY_HAND_SECOND, self.run_unrelated, job, NETFLOCK, status, False)
            self.add_hang(range(minute + MINUTE, minute + 3 * MINUTE + 50), job)


class BrokenHost(Incident):
    title = "a host that fails all jobs hands over"

    def plan_incidents(self, window):
        self.add_failure(window, self.active, self.jobs)


class BrokenJob(Incident):
    title = "a host that fails one job keeps the crontab"

    def plan_incidents(self, window):
        self.add_failure(window, self.active, ["orders"])


class Supplier(Incident):
    title = "a supplier that is down for every host moves nothing"
    jobs, as_cron = dict.fromkeys(("tick", "orders", "poll", "import"), "0-8 12 * * *"), False

    def plan_incidents(self, window):
        self.add_failure(range(at("12:01"), at("12:06")), self.names, ["orders", "poll", "import"])


class NightlyOutage(Incident):
    title = "an outage of 30 s at a rare due time is silent"
    jobs = {"orders": "0 12 * * *"}

    def plan_incidents(self, window):
        self.add_outage(range(at("12:00"), at("12:00") + 30))


class PileUp(Incident):
    title = "only more than 60 hanging runs raise an alarm, whatever else ends under their lock"
    jobs = {"tick": "* 12,13 * * *"}

    def plan_incidents(self, window):
        self.add_hang(range(at("12:02"), at("12:02") + (PILE_MAX + 5) * MINUTE), "tick")
        self.plan(at("12:30") + BY_HAND_SECOND, self.run_unrelated, "tick", NETFLOCK, 0, True)


def main(words):
    tap, part = Tap(timed=True, limit=20), " ".join(word for word in words if word != "--verbose")
    for kind in (kind for kind in Incident.__subclasses__() if part in kind.title):
        for active, form in FORMS.items():
            with kind(active, at("11:00"), at("15:00")) as incident:
                faults = incident.play()
            tap.check(not faults, f"{kind.title}, with {form} on the active host", faults)
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
