# SPDX-License-Identifier: MIT
"""The parts of month.py with one job: hosts in several time zones, and --schedule calls that find their lock held."""

import collections
import dataclasses
import json
import random
import subprocess

from hosts import CRONTAB, NETFLOCK, Host, Loop, Machine, Passes, Simulation, wait_for
from model import DAY, HOUR, MINUTE, offset, utc
from oracle import Day, period_faults

FIRST_DAY = 19783 * DAY  # 1 March 2024, so five weeks have the clock changes of New York and Berlin
DAILY, FREQUENT = "15 12 * * *", "*/5 * * * *"
BERLIN, KOLKATA, NEW_YORK = "Europe/Berlin", "Asia/Kolkata", "America/New_York"  # within 12 hours of each other
COMMAND = ["sh", "/etc/start", "job"]

# ZONES: the first is that of the host that has started the last run.
# DEATH: the first of the hosts with the earliest due time dies "before" or "after" that, until the next day.
Plan = collections.namedtuple("Plan", "zones death", defaults=[None])
EQUAL, DIFFERENT = ("UTC", "GMT", "UTC"), (BERLIN, "UTC", "GMT")
WEEK = [Plan(EQUAL), Plan(EQUAL, "before"), Plan(DIFFERENT), Plan(DIFFERENT, "after"), Plan(DIFFERENT, "before"),
        Plan([NEW_YORK] * 3), *[Plan([KOLKATA] * 3)] * 3]


def draw_plans(seed, days):
    rng, plans = random.Random(seed), list(WEEK)
    while len(plans) < days:
        choices = rng.choice((EQUAL, DIFFERENT, [BERLIN, "Europe/Paris"], [BERLIN, KOLKATA, NEW_YORK]))
        zones = rng.choices(choices, k=3)
        plans += [Plan(zones, rng.choice((None, "before", "after"))) for _ in range(rng.randint(1, 4))]
    return plans[:days]


class OneJob(Simulation):
    """A host of the kind Machine has no process 1.  The test calls netflock there at the times when cron would."""

    def __init__(self, kinds, programs=(NETFLOCK,) * 3):
        super().__init__("UTC", FIRST_DAY, FIRST_DAY + 365 * DAY)
        self.start_server()
        for name, kind, program in zip("abc", kinds, programs):
            self.add(kind, Host(name, as_cron=True, program=program))

    def call(self, machines, now, *options):
        self.servers.advance(now)
        for machine in machines:
            machine.clock = now  # for its events
        return [machine.start([machine.host.program, "-E", "0", *options, "job", *COMMAND], now)
                for machine in machines]

    def finish(self, calls):
        """Return the events."""
        events = []
        for machine, call in calls:
            printed = call.communicate()
            events += machine.new_events() + [machine.event(line) for text in printed for line in text.splitlines()]
            events.append(machine.event(f"exit job {call.returncode}"))
        return events


class Zones(OneJob):
    """Hosts act only around 12:15 in each of the day's zones.  FORM is "--schedule" or "--crontab"."""

    def __init__(self, form, times, programs=(NETFLOCK,) * 3):
        super().__init__([Machine] * 3 if form == "--schedule" else [Passes, Loop, Passes], programs)
        self.form, self.times = form, times
        for machine in self.machines:
            machine.write(CRONTAB, f"{times} {' '.join(COMMAND)}\n")

    def act(self, now, live, due):
        """DUE are those of the LIVE hosts for which NOW is a due time."""
        if self.form == "--schedule":
            self.events += self.finish(zip(due, self.call(due, now + 2, "--schedule", self.times)))
            return
        for machine in live:
            machine.clock = now - 2 * MINUTE
            machine.clock = machine.next_pass()
        self.run(now + MINUTE)

    def play_day(self, midnight, plan):
        noons = {}
        for machine, zone in zip(self.machines, plan.zones):
            machine.kill()
            machine.set_zone(zone)
            noons[machine] = midnight + 12 * HOUR + 15 * MINUTE - offset(zone, midnight + 12 * HOUR)
        self.events, live, victim = [], list(self.machines), min(noons, key=noons.get)
        times, calls = sorted(set(noons.values())), set()
        for now in times:
            if plan.death == "before" and now == times[0] or plan.death == "after" and now in times[1:2]:
                live.remove(victim)
                victim.kill()
            due = [machine for machine in live if self.times == FREQUENT or noons[machine] == now]
            self.act(now, live, due)
            calls.update([now] * bool(due))
        starts = [event for event in self.events if event.kind == "start"]
        self.machines.sort(key=lambda machine: not starts or machine.host.name != starts[-1].host)
        is_daily = self.times == DAILY
        return Day(periods=[range(midnight, midnight + DAY)] if is_daily else [range(now, now + 1) for now in calls],
                   dues=[start.value for start in starts], complaints=list(map(str, self.complaints())),
                   clocks={noon % DAY * is_daily for noon in noons.values()},
                   coexist=is_daily and len({noons[machine] for machine in live}) > 1, check=self.status("--check"))

    def play(self, plans):
        """Return the faults."""
        days = [self.play_day(FIRST_DAY + number * DAY, plan) for number, plan in enumerate(plans)]
        return list(period_faults(days))


@dataclasses.dataclass(frozen=True)
class Wait:
    title: str
    holder: tuple  # its options and its name
    waits: bool = True
    runs: bool = True
    options: tuple = ()
    delay: int = 2  # of the calls


WAITS = (Wait("an operator's command", ("job",)),
         Wait("another job with --with", ("--schedule", DAILY, "--with", "job", "other")),
         Wait("a third lock of two jobs", ("--schedule", DAILY, "--with", "db", "other"), options=("--with", "db")),
         Wait("its own earlier run", ("--schedule", FREQUENT, "job"), waits=False, runs=False),
         Wait("a command, with -n", ("job",), waits=False, runs=False, options=("-n",)),
         Wait("a command, until the grace ends", ("job",), runs=False, options=("--grace", "5s")),
         Wait("a command, until the next due time", ("job",), runs=False, options=("--grace", "1h"),
              delay=5 * MINUTE - 8))


class Waits(OneJob):
    """Three hosts call behind a holder.  That ends when they wait, if the job is to run, and else after them."""

    def __init__(self):
        super().__init__([Machine] * 3)

    def count(self, member):
        return max((lock[member] for lock in json.loads(self.status("--json").stdout)), default=0)

    def play(self, wait):
        """Return the faults."""
        due = FIRST_DAY + 13 * HOUR
        self.servers.advance(due - MINUTE)
        holder = self.machines[0].start([NETFLOCK, "--ttl", "1h", *wait.holder, "cat"], due - MINUTE, subprocess.PIPE)
        self.callback(holder.kill)
        wait_for(lambda: self.count("holder_count"), "the holder has its lock")
        calls = self.call(self.machines, due + wait.delay, "--schedule", FREQUENT, *wait.options)
        wait_for(lambda: self.count("waiters") >= sum(call.poll() is None for call in calls), "all wait or end")
        waited = any(call.poll() is None for call in calls)
        if not wait.runs and waited == wait.waits:
            wait_for(lambda: all(call.poll() is not None for call in calls), "all calls have given up")
        holder.communicate()
        self.events = self.finish(zip(self.machines, calls))
        dues = [event.value for event in self.events if event.kind == "start"]
        return [*[f"{'unwanted' if waited else 'missing'} wait: behind {wait.title}"] * (waited != wait.waits),
                *[f"wrong starts: {list(map(utc, dues))} behind {wait.title}"] * (dues != [due] * wait.runs),
                *(f"false complaint: {event}" for event in self.complaints())]
