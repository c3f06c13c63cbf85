#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=schedule early plain-only namespaces long=--all-zones
"""Debian's cron calls netflock --schedule on three hosts, and each due time has exactly one start.  Prints TAP.

usage: cron.py [--all-zones]     (as root, or through tests/run)

The expected due times are written down here.  --all-zones adds the clock changes of model.py, which then supplies them.
A job with "-n -E 0 --min-hold" runs beside the others, and its wrong starts show that a scenario provokes the fault.
"""

import calendar
import dataclasses
import os
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../../lib")))
import model  # noqa: E402
from hosts import Host, Job, simulate  # noqa: E402
from model import DAY, HOUR, MINUTE  # noqa: E402
from runner.tap import Tap  # noqa: E402

PROMPT_SECONDS = 60  # a start is no later, by the clock of its host


@dataclasses.dataclass
class Control:
    """A job with --min-hold instead of --schedule."""

    name: str
    schedule: str
    min_hold: str
    starts: list  # by the clocks of their hosts, to the minute


@dataclasses.dataclass
class Scenario:
    name: str
    zone: str
    begin: int
    end: int
    hosts: list
    dues: dict  # for each schedule
    control: Control = None

    @property
    def jobs(self):
        jobs = [Job(f"job{number}", text, ("-E", "0", "--schedule", text)) for number, text in enumerate(self.dues)]
        if self.control:
            jobs.append(Job("control", self.control.schedule, ("-n", "-E", "0", "--min-hold", self.control.min_hold)))
        return jobs


class Day:
    """Reads times of day, which are in UTC everywhere in this file."""

    def __init__(self, date):
        self.midnight = calendar.timegm(time.strptime(date, "%Y-%m-%d"))

    def __call__(self, text):
        return self.midnight + sum(int(part) * unit for part, unit in zip(text.split(":"), (HOUR, MINUTE, 1)))

    def each(self, texts):
        return [self(text) for text in texts.split()]

    def minutes(self, first, last):
        return list(range(self(first), self(last) + 1, MINUTE))


def skew():
    """The fastest host starts every job until it hangs.  Then the next one takes over, and then the slowest."""
    at = Day("2025-01-15")
    hosts = [Host("fast", skew=90, frozen=at.each("03:14 23:00")), Host("right", frozen=at.each("03:18 23:00")),
             Host("slow", skew=-7 * MINUTE)]
    dues = {"* * * * *": at.minutes("03:10", "03:21"), "*/5 * * * *": at.each("03:10 03:15 03:20"),
            "15 3 * * *": [at("03:15")]}
    return Scenario("clocks that are 90 s fast and 7 min slow", "UTC", at("03:09:30"), at("03:21:30"), hosts, dues,
                    Control("repeats the run on the slow host", "15 3 * * *", "5m", at.each("03:15 03:15")))


def frozen_host():
    """When it thaws, its cron makes up for the fixed-time jobs that it has missed."""
    at = Day("2025-01-15")
    hosts = [Host("a"), Host("b"), Host("frozen", frozen=at.each("03:13 03:22"))]
    dues = {"15 3 * * *": [at("03:15")], "14,16 3 * * *": at.each("03:14 03:16"),
            "* * * * *": at.minutes("03:12", "03:24")}
    return Scenario("a host that is frozen from 03:13 to 03:22", "UTC", at("03:11:30"), at("03:24:30"), hosts, dues,
                    Control("repeats the run at 03:22", "15 3 * * *", "5m", at.each("03:15 03:22")))


def late_start():
    at = Day("2025-01-15")
    hosts = [Host("a"), Host("b"), Host("late", frozen=at.each("03:15 03:15:40"))]
    control = Control("runs 03:15 twice and loses 03:16", "* * * * *", "30s", at.each("03:14 03:15 03:15 03:17"))
    return Scenario("a start that is 40 s late", "UTC", at("03:13:30"), at("03:17:30"), hosts,
                    {"* * * * *": at.minutes("03:14", "03:17")}, control)


def spring():
    """At 01:00 UTC, the clocks in Berlin go from 02:00 to 03:00."""
    at = Day("2025-03-30")
    dues = {"59 1 * * *": "00:59", "30 2 * * *": "01:00", "15,45 2 * * *": "01:00", "0 2,3 * * *": "01:00",
            "30 1-3 * * *": "00:30 01:00 01:30", "30 * * * *": "00:30 01:30", "@hourly": "01:00 02:00",
            "*/20 * * * *": "00:20 00:40 01:00 01:20 01:40 02:00", "*/30 2,3 * * *": "01:00 01:30"}
    return Scenario("the skipped hour of spring", "Europe/Berlin", at("00:10"), at("02:10"),
                    [Host("a"), Host("b"), Host("slow", skew=-20)], {text: at.each(dues[text]) for text in dues})


def autumn():
    """At 01:00 UTC, they go from 03:00 to 02:00.  A cron that starts after that takes the repeated hour for new."""
    at = Day("2025-10-26")
    dues = {"30 2 * * *": "00:30", "0 3 * * *": "02:00", "15,45 2 * * *": "00:15 00:45", "30 * * * *": "00:30 01:30",
            "@hourly": "01:00 02:00", "*/20 2 * * *": "00:20 00:40 01:00 01:20 01:40"}
    return Scenario("the repeated hour of autumn", "Europe/Berlin", at("00:10"), at("02:10"),
                    [Host("a"), Host("slow", skew=-20), Host("new", boots=at("01:10"))],
                    {text: at.each(dues[text]) for text in dues},
                    Control("runs a daily job twice", "30 2 * * *", "5m", at.each("00:30 01:30")))


def clock_change(zone, change):
    begin, end = change - 4 * HOUR + 30, change + 4 * HOUR + 30
    looks = list(model.main_loop(zone, begin - 30, end))
    hours = {(change + model.offset(zone, at)) % DAY // HOUR for at in (change - MINUTE, change)}
    texts = ["0 0-23 * * *", "10,50 0-23 * * *", "*/30 * * * *", "45 * * * *"]
    texts += [f"{minute} {hour} * * *" for hour in sorted(hours) for minute in ("15", "*/20")]
    dues = {text: times for text in texts if (times := model.due_times(model.Entry(text), looks))}
    hosts = [Host("a"), Host("b"), Host("slow", skew=-150, frozen=(change - 5 * MINUTE, change + 20 * MINUTE))]
    return Scenario(f"the clock change in {zone} at {model.utc(change)} UTC", zone, begin, end, hosts, dues)


def all_clock_changes():
    return [clock_change(zone, at) for zone, year in model.ZONES for at in model.clock_changes(zone, year)]


def starts_of(events, job):
    return [event for event in events if (event.kind, event.job) == ("start", job)]


def faults(scenario, events):
    for job, (text, dues) in zip(scenario.jobs, scenario.dues.items()):
        starts = starts_of(events, job.name)
        started = [start.value for start in starts]
        for due in sorted({*dues, *started}):
            if started.count(due) != dues.count(due):
                yield f"'{text}' has {started.count(due)} starts for {model.utc(due)}, expected {dues.count(due)}"
        for start in starts:
            if not 0 <= start.clock - start.value < PROMPT_SECONDS:
                yield f"'{text}' is not on time: {start}"
    yield from (event for event in events if event.is_complaint())
    for host in scenario.hosts:
        if not any(event.host == host.name and event.job != "control" for event in events):
            yield f"the cron of {host.name} has never called netflock --schedule"


def check(tap, scenario):
    events = simulate(scenario)
    found = list(faults(scenario, events))
    tap.check(not found, f"{scenario.name}: each due time has one start, and the other calls skip silently", found)
    kinds = [event.kind for event in events if event.job != "control"]
    tap.note(f"{sum(map(len, scenario.dues.values()))} due times, {kinds.count('start')} starts, "
             f"{kinds.count('exit')} calls")
    if control := scenario.control:
        starts = starts_of(events, "control")
        tap.check([start.clock - start.clock % MINUTE for start in starts] == control.starts,
                  f"{scenario.name}: --min-hold {control.min_hold} {control.name}", starts)


def main():
    tap = Tap(timed=True, limit=20)
    scenarios = [skew(), frozen_host(), late_start(), spring(), autumn()]
    if sys.argv[1:] == ["--all-zones"]:
        scenarios += all_clock_changes()
    for scenario in scenarios:
        check(tap, scenario)
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main())
