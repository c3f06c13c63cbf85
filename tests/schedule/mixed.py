#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=crontab,releases early limit=1200 plain-only namespaces long=$SEED
"""The incidents of month.py in fleets that are large, or whose hosts are upgraded and downgraded.  Prints TAP.

usage: mixed.py [--long] [--verbose] [FLEET]... [SEED]...     (as root, or through tests/run)

FLEET is a key of FLEETS, and the default is all of them.  Older releases need not outlast a short outage, and hand
over by their own rules, but they excuse nothing else.
Without --long, which no tier uses, each fleet has only one or two days.
"""

import dataclasses
import itertools
import os
import string
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from hosts import CRONTAB, NETFLOCK, RELEASES  # noqa: E402
from model import DAY, MINUTE  # noqa: E402
from month import DEFAULT_SEED, JOBS, Month, spans  # noqa: E402
from runner.tap import Tap  # noqa: E402

CURRENT, LEGACY = "this build", "1.3.0"
PROGRAMS = {CURRENT: NETFLOCK, **RELEASES}
# For successive windows, whether some hosts change to LEGACY.  Otherwise those that have it are upgraded.
LEGACY_CYCLE = (True, True, False, False)


@dataclasses.dataclass(frozen=True)
class Fleet:
    size: int
    versions: tuple
    own_variable: bool = False  # LEGACY would take each host's unnamed jobs for new ones
    days: int = 1  # without --long


FLEETS = {
    "small-1.5": Fleet(3, (CURRENT, "1.5.0")),
    "small-1.4": Fleet(3, (CURRENT, "1.4.0")),
    "small-1.3": Fleet(3, (CURRENT, "1.4.0", LEGACY), days=2),
    "large": Fleet(14, (CURRENT,)),
    "large-variable": Fleet(14, (CURRENT,), own_variable=True),
    "large-1.5": Fleet(14, (CURRENT, "1.5.0")),
    "large-1.4": Fleet(14, (CURRENT, "1.4.0")),
    "large-1.4-variable": Fleet(14, (CURRENT, "1.4.0"), own_variable=True),
    "large-1.3": Fleet(14, (CURRENT, "1.4.0", LEGACY), days=2),
}


class MixedMonth(Month):
    """All hosts begin with the last version of FLEET, so the others inherit its data.

    install.md, "Upgrading": while a host has LEGACY, the file is not edited and the crontab is not paused as a whole.
    """

    def __init__(self, fleet, span, seed):
        self.fleet, self.names = fleet, string.ascii_lowercase[:fleet.size]
        super().__init__(*span, seed, switches=True)
        self.modern = [version for version in fleet.versions if version != LEGACY]
        self.installed = dict.fromkeys(self.names, fleet.versions[-1])
        self.running = {}  # the version of each host, which follows the installed one between two passes
        self.legacy_cycle, self.has_legacy = itertools.cycle(LEGACY_CYCLE), False
        self.starters = set()
        if fleet.versions != (CURRENT,):
            self.hang_chance = 0  # a change of version kills the host's runs
            self.oracle.outages = self.outages

    def operator_program(self):
        return PROGRAMS[self.rng.choice(self.modern)]

    def install(self, host, release):
        self.hosts[host].write(CRONTAB, f"NODE={host}\n" * self.fleet.own_variable + self.crontab(release))

    def install_version(self, host, version):
        self.incidents["change of version"] += version != self.installed[host]
        self.installed[host] = version

    def apply_version(self, machine):
        """The host misses no pass for its restart."""
        name = machine.host.name
        if self.running.get(name) != self.installed[name] and not machine.in_pass:
            clock = machine.clock
            machine.kill()
            machine.clock, self.running[name] = clock, self.installed[name]
        machine.host = dataclasses.replace(machine.host, program=PROGRAMS[self.running[name]],
                                           as_cron=machine.host.as_cron and self.running[name] != LEGACY)

    def plan_versions(self, window):
        """The share of CURRENT varies, so that at times only one or two hosts of a large fleet lag behind."""
        allowed = self.fleet.versions if next(self.legacy_cycle) else self.modern
        share = self.rng.choice((0, 0.5, 0.8))
        targets = {host: CURRENT if self.rng.random() < share else self.rng.choice(allowed) for host in self.names}
        if LEGACY in allowed:
            targets[self.rng.choice(self.names)] = LEGACY
        self.has_legacy = LEGACY in (*self.installed.values(), *targets.values())
        for host in self.names if self.has_legacy else ():  # LEGACY starts all jobs, and is no successor
            self.oracle.takeovers[host].append(window)
            self.oracle.defects[host].append(window)
        for host, version in targets.items():
            self.plan(self.rng.choice(window[:-3 * MINUTE]), self.install_version, host, version)

    def draw_edits(self):
        return [] if self.has_legacy else super().draw_edits()

    def draw_pause_target(self):
        return self.rng.choice(list(JOBS)) if self.has_legacy else super().draw_pause_target()

    def plan_incidents(self, window):
        self.plan_versions(window)
        super().plan_incidents(window)

    def step(self, now):
        for machine in self.machines:
            self.apply_version(machine)
        super().step(now)
        for host in (event.host for event in self.events if event.kind == "start"):
            self.incidents[f"start by {self.running[host]}"] += 1
            self.starters.add(host)


def main(words):
    tap, long = Tap(limit=20), "--long" in words
    seeds, names = [word for word in words if word.isdigit()], [word for word in words if word in FLEETS]
    if set(words) - {"--long", "--verbose", *seeds, *names}:
        sys.exit(f"{__doc__}\nThe fleets are: {' '.join(FLEETS)}")
    _, zone, begin, end = spans(long)[0]
    for seed, name in itertools.product(seeds or [DEFAULT_SEED], names or FLEETS):
        began, fleet = time.monotonic(), FLEETS[name]
        with MixedMonth(fleet, (zone, begin, end if long else begin + fleet.days * DAY), f"{seed} {name}") as month:
            faults = month.play()
        tap.check(not faults, f"{name}, seed {seed}: the work is done once, or somebody is told", faults)
        tap.note(f"{month.oracle.summary()}; {dict(month.incidents)}; starts on {' '.join(sorted(month.starters))}; "
                 f"{time.monotonic() - began:.1f} s")
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
