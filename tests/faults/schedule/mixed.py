#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=crontab,releases early limit=1200 plain-only namespaces long=$SEED
"""The incidents of month.py in fleets that are large, or whose hosts are upgraded and downgraded.  Prints TAP.

usage: mixed.py [--long] [--verbose] [FLEET]... [SEED]...     (as root, or through tests/run)

The operator uses each version of the fleet, also for unrelated commands and for checks.
FLEET is a key of FLEETS or "zones", and the default is all of them.
Without --long, which no tier uses, a large fleet has only one day.
"""

import dataclasses
import itertools
import os
import string
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../../lib")))
from hosts import CRONTAB  # noqa: E402
from model import DAY, MINUTE  # noqa: E402
from month import DEFAULT_SEED, Month, check_situations, spans  # noqa: E402
from oracle import SITUATIONS  # noqa: E402
from periods import DAILY, FREQUENT, WEEK, Zones, draw_plans  # noqa: E402
from runner.tap import Tap  # noqa: E402
from tools.program import NETFLOCK, RELEASED  # noqa: E402

CURRENT, OLD = "this build", "the last release"
PROGRAMS = {CURRENT: NETFLOCK, OLD: RELEASED}


@dataclasses.dataclass(frozen=True)
class Fleet:
    size: int
    versions: tuple
    own_variable: bool = False
    days: int = 1  # without --long


FLEETS = {
    "small-mixed": Fleet(3, (CURRENT, OLD), days=10),
    "large": Fleet(14, (CURRENT,)),
    "large-variable": Fleet(14, (CURRENT,), own_variable=True),
    "large-mixed": Fleet(14, (CURRENT, OLD)),
    "large-mixed-variable": Fleet(14, (CURRENT, OLD), own_variable=True),
}


class MixedMonth(Month):
    """All hosts begin with the last version of FLEET, so the others inherit its data."""

    by_hand_chance = 0.2  # the versions share them

    def __init__(self, fleet, span, seed):
        self.fleet, self.names = fleet, string.ascii_lowercase[:fleet.size]
        super().__init__(*span, seed, switches=True)
        self.installed = dict.fromkeys(self.names, fleet.versions[-1])
        self.running = {}  # the version of each host, which follows the installed one between two passes
        self.starters = set()
        if fleet.versions != (CURRENT,):
            self.hang_chance = 0  # a change of version kills the host's runs

    def programs(self):
        return [PROGRAMS[version] for version in self.fleet.versions]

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
        machine.host = dataclasses.replace(machine.host, program=PROGRAMS[self.running[name]])

    def plan_versions(self, window):
        """The share of CURRENT varies, so that at times only one or two hosts of a large fleet lag behind."""
        share = self.rng.choice((0, 0.5, 0.8))
        for host in self.names:
            version = CURRENT if self.rng.random() < share else self.rng.choice(self.fleet.versions)
            self.plan(self.rng.choice(window[:-3 * MINUTE]), self.install_version, host, version)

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


def check_zones(tap, seed, long):
    for form, times in itertools.product(("--schedule", "--crontab"), (DAILY, FREQUENT)):
        with Zones(form, times, programs=(NETFLOCK, RELEASED, NETFLOCK)) as zones:
            faults = zones.play(draw_plans(seed, 35) if long else WEEK)
        tap.check(not faults, f"'{times}' with {form} in several zones, seed {seed}: no period is lost", faults)


def main(words):
    tap, long = Tap(limit=20), "--long" in words
    seeds, names = [word for word in words if word.isdigit()], [word for word in words if word in (*FLEETS, "zones")]
    if set(words) - {"--long", "--verbose", *seeds, *names}:
        sys.exit(f"{__doc__}\nThe fleets are: {' '.join(FLEETS)}")
    _, zone, begin, end = spans(long)[0]
    for seed, name in itertools.product(seeds or [DEFAULT_SEED], names or (*FLEETS, "zones")):
        if name == "zones":
            check_zones(tap, seed, long)
            continue
        began, fleet = time.monotonic(), FLEETS[name]
        with MixedMonth(fleet, (zone, begin, end if long else begin + fleet.days * DAY), f"{seed} {name}") as month:
            faults = month.play()
        tap.check(not faults, f"{name}, seed {seed}: the work is done once, or somebody is told", faults)
        tap.note(f"{month.oracle.summary()}; {dict(month.incidents)}; starts on {' '.join(sorted(month.starters))}; "
                 f"{time.monotonic() - began:.1f} s")
        if OLD in fleet.versions and (long or fleet.days > 1):  # one day is too short to have them all
            check_situations(tap, month.oracle.situations(), SITUATIONS)
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
