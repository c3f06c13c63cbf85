#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=crontab early limit=600 plain-only namespaces long='--long $SEED'
"""Three hosts run one crontab through a seeded month of incidents, and oracle.py judges the result.  Prints TAP.

usage: month.py [--long] [--verbose] [SEED]...     (as root, or through tests/run)

Deployments rewrite all lines, and some are rolled back.  There are pauses, deaths, outages, failing jobs and 30 s of
skew.  Hosts switch to and from --as-cron.  They make passes only in the windows around due times.
Without --long, only the days of two clock changes are simulated.  --verbose prints what happens to standard error.
"""

import collections
import dataclasses
import itertools
import json
import os
import random
import re
import shlex
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from hosts import CRON_VARIABLES, CRONTAB, FILES, NETFLOCK, Cron, Host, Loop, Simulation  # noqa: E402
from model import DAY, HOUR, MINUTE, Entry, clock_changes, due_times, main_loop, utc  # noqa: E402
from oracle import GRACE, SKEW, Check, Oracle, Start, overlaps  # noqa: E402
from runner.tap import Tap  # noqa: E402

JOBS = {"poll": "0-8/2 12,18 * * *", "import": "1 12,18 * * *", "report": "3,7 12,18 * * *",
        "invoice": "5 12,18 * * *", "remind": "5 12,18 * * *", "sweep": "*/30 2 * * *", "backup": "30 2 * * *"}
NAMED = ("report",)
CRONTAB_NAMES = ("shop", "shop/*")
DEFAULT_SEED = "3"  # even its short run has each kind of incident
SKEWS = ((0, 0, 0), (0, 1, 3), (0, 0, SKEW), (-SKEW, 0, 0), (-SKEW // 2, 0, SKEW // 2))
# The server's clock runs on during a step, so checks and pauses keep away from each other and from the minute's end.
CHECK_SECOND, PAUSE_SECOND = 35, 10
OUTAGE_MESSAGE = re.compile("cannot connect|connection|no reply|answers again|exit pass .*: 69$")
END_MESSAGE = re.compile("ended after .* with status 3")
FAILURE_MESSAGE = re.compile("with status 3|exit pass .*: 1$")


class Passes(Cron):
    """Process 1 is a shell that starts each pass.  cron itself would make up for some of the skipped minutes."""

    def next_pass(self):
        return (self.clock // MINUTE + 1) * MINUTE + 2

    def boot(self):
        call = shlex.join(["env", *(f"{name}={value}" for name, value in self.settings.items()), *self.host.call()])
        script = f'while {{ {call}; echo "exit pass $?"; }} >>/run/events 2>&1; echo 60; read -r _; do :; done'
        self.spawn(CRON_VARIABLES, ["sh", "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE)


def crontab(release):
    return f"SECRET=secret{release}\n" + "".join(
        f"# netflock: {job}\n" * (job in NAMED) + f"{times} sh /etc/{job} /releases/{release}\n"
        for job, times in JOBS.items())


def job_of(name):
    return next((job for job in JOBS if job in name), name)


def windows(dues):
    """Return the periods from just before a due time until its alarm must have come."""
    found = []
    for due in sorted(dues):
        begin = due - 2 * MINUTE
        if found and begin <= found[-1].stop:
            begin = found.pop().start
        found.append(range(begin, due + GRACE + 2 * MINUTE))
    return found


class Month(Simulation):
    """Each plan_*() puts the actions of one incident on the agenda of a window."""

    names = "abc"  # of the hosts

    def __init__(self, zone, begin, end, seed, switches=False):
        super().__init__(zone, begin, end)
        looks = list(main_loop(zone, begin, end))
        self.oracle = Oracle({job: due_times(Entry(times), looks) for job, times in JOBS.items()}, self.names)
        self.rng, self.now, self.agenda = random.Random(seed), begin, []
        self.release, self.releases = 0, itertools.count(1)
        self.switches = switches  # each restart adds or removes --as-cron
        self.failing = {}  # the jobs for each host
        self.incidents, self.unexplained = collections.Counter(), []
        self.server, self.connect_seconds = self.start_server(), 15
        self.settings["SLEEPSHIM_RETRIES"] = "1"
        kinds = [Passes, Loop, *(self.rng.choice((Passes, Loop)) for _ in self.names[2:])]
        self.hosts = {name: self.add(kind, Host(name)) for name, kind in zip(self.names, kinds)}
        for host in self.names:
            self.install(host, self.release)
            self.set_failing(host, ())

    def log(self, *words):
        if "--verbose" in sys.argv:
            print(utc(self.now), *words, file=sys.stderr)

    def operator_program(self):
        return NETFLOCK

    def netflock(self, *words):
        return subprocess.run([self.operator_program(), *words], env={**self.settings, "NETFLOCK_CONFIG": os.devnull},
                              text=True, capture_output=True)

    def install(self, host, release):
        self.hosts[host].write(CRONTAB, crontab(release))

    def set_failing(self, host, jobs):
        self.failing[host] = jobs
        for job in JOBS:
            self.hosts[host].write(f"etc/{job}", FILES["etc/start"].replace("$1", job) + "exit 3\n" * (job in jobs))

    def kill(self, host):
        machine = self.hosts[host]
        machine.kill()
        machine.host = dataclasses.replace(machine.host, as_cron=self.switches and not machine.host.as_cron)

    def revive(self, host):
        machine = self.hosts[host]
        machine.clock = self.now + machine.host.skew
        machine.clock = machine.next_pass()

    def stop_server(self):
        self.server.call("SAVE")
        self.server.kill()

    def operate(self, target, *options):
        """TARGET is the crontab, or one of JOBS, whose current name an operator looks up."""
        if target in JOBS:
            listed = json.loads(self.netflock("status", "--all", "--json").stdout)
            target = next(job["name"] for job in listed if job.get("schedule") and job_of(job["name"]) == target)
        result = self.netflock(*options, target)
        if result.returncode != 0:
            self.unexplained.append(f"failed command: {result} at {utc(self.now)}")

    def check(self):
        if overlaps(self.oracle.outages, self.now, self.now):
            return
        result = self.netflock("status", "--check", "--json", self.rng.choice(CRONTAB_NAMES))
        unhealthy = {job["name"]: job["health"] for job in json.loads(result.stdout)
                     if job.get("health") not in (None, "ok", "paused")}
        self.log("status", result.returncode, unhealthy)
        self.oracle.checks.append(Check(self.now, result.returncode, sorted(map(job_of, unhealthy))))

    def plan(self, when, action, *arguments):
        self.agenda.append((when, action, arguments))

    def draw_period(self, window):
        begin = self.rng.randrange(window.start, window.stop - GRACE - MINUTE)
        return range(begin, min(begin + self.rng.randrange(MINUTE, 10 * MINUTE), window.stop))

    def draw_edits(self):
        return [self.rng.choice((self.plan_deployment, self.plan_rollback))]

    def draw_pause_target(self):
        return self.rng.choice([*CRONTAB_NAMES, self.rng.choice(list(JOBS))])

    def roll_out(self, window, steps):
        for when, step in zip(sorted(self.rng.sample(window[:-3 * MINUTE], len(steps))), steps):
            self.plan(when, self.install, *step)

    def plan_deployment(self, window):
        self.release = next(self.releases)
        self.roll_out(window, [(host, self.release) for host in self.rng.sample(self.names, len(self.names))])

    def plan_rollback(self, window):
        hosts = self.rng.sample(self.names, self.rng.randint(1, len(self.names)))
        self.roll_out(window, [(host, release) for release in (next(self.releases), self.release) for host in hosts])

    def plan_death(self, window):
        for host in self.rng.sample(self.names, self.rng.randint(1, len(self.names))):
            period = self.draw_period(window)
            self.oracle.downtimes[host].append(range(period.start, period.stop + 1))
            self.plan(period.start, self.kill, host)
            self.plan(period.stop, self.revive, host)

    def plan_outage(self, window):
        period = self.draw_period(window)
        self.oracle.outages.append(period)
        self.plan(period.start, self.stop_server)
        self.plan(period.stop, self.server.start)

    def plan_failure(self, window):
        """One host fails all jobs, or all hosts fail one."""
        period = self.draw_period(window)
        hosts, jobs = self.rng.choice(((self.rng.choice(self.names), list(JOBS)),
                                       (self.names, [self.rng.choice(list(JOBS))])))
        for host in hosts:
            self.plan(period.start, self.set_failing, host, jobs)
            self.plan(period.stop, self.set_failing, host, ())

    def plan_pause(self, window):
        period = self.draw_period(window)
        begin, end = (when - when % MINUTE + PAUSE_SECOND for when in (period.start, period.stop))
        target = self.draw_pause_target()
        if any(overlaps(self.oracle.outages, when, when) for when in (begin, end)):
            self.incidents["pause"] -= 1
            return
        for job in [target] if target in JOBS else JOBS:
            self.oracle.jobs[job].pauses.append(range(begin, end))
        if self.rng.random() < 0.5:
            self.plan(begin, self.operate, target, "--pause", f"{end - begin}s")
        else:
            self.plan(begin, self.operate, target, "--pause", "2d")
            self.plan(end, self.operate, target, "--resume")

    def plan_incidents(self, window):
        chances = {self.plan_death: 0.5, self.plan_outage: 0.25, self.plan_failure: 0.25, self.plan_pause: 0.35}
        for plan in (*self.draw_edits(), *(plan for plan, chance in chances.items() if self.rng.random() < chance)):
            self.incidents[plan.__name__.removeprefix("plan_")] += 1
            plan(window)

    def alarming(self, host):
        """Return the jobs whose exit status on HOST counts as a failure."""
        return [job for job in self.failing[host] if job in NAMED or not self.hosts[host].host.as_cron]

    def is_explained(self, complaint):
        if OUTAGE_MESSAGE.search(str(complaint)):
            return overlaps(self.oracle.outages, self.now - 2 * MINUTE, self.now)
        if END_MESSAGE.search(str(complaint)):
            return self.failing[complaint.host]
        return FAILURE_MESSAGE.search(str(complaint)) and self.alarming(complaint.host)

    def step(self, now):
        self.now, self.events = now, []
        super().step(now)
        for event in self.events:
            self.log(event)
            if event.kind == "start":
                failed = event.job in self.alarming(event.host)
                self.incidents["start with --as-cron"] += self.hosts[event.host].host.as_cron
                self.oracle.jobs[event.job].starts.append(Start(now, event.value, failed))
            elif event.is_complaint() and not self.is_explained(event):
                self.unexplained.append(f"false complaint: {event}")

    def skip_to(self, when):
        """The clocks have drifted meanwhile."""
        while any(machine.in_pass for machine in self.machines):
            self.step(min(machine.wakes for machine in self.machines))
        self.now = when
        skews = list(itertools.islice(itertools.cycle(self.rng.choice(SKEWS)), len(self.names)))
        for machine, skew in zip(self.machines, self.rng.sample(skews, len(self.names))):
            machine.host = dataclasses.replace(machine.host, skew=skew)
            self.revive(machine.host.name)
            self.log(machine.host, type(machine).__name__)

    def play(self):
        """Return the faults."""
        self.run(self.begin + 2 * MINUTE)  # the server can watch only a crontab that has reached it
        for window in windows(due for job in self.oracle.jobs.values() for due in job.dues):
            self.skip_to(window.start - MINUTE)
            self.agenda = []
            self.plan_incidents(window)
            for when in window[CHECK_SECOND::MINUTE]:
                self.plan(when, self.check)
            for when, action, arguments in sorted(self.agenda, key=lambda entry: entry[0]):
                self.run(when)
                self.now = when
                self.servers.advance(when)
                self.log(action.__name__, *arguments)
                action(*arguments)
            self.run(window.stop + MINUTE + SKEW)
        return self.oracle.faults() + self.unexplained


class Control(Month):
    """Things happen that the oracle does not learn of, so it must find each kind of fault."""

    KINDS = {"repeated start", "missing start", "unwanted start", "missing alarm", "false alarm"}

    def plan_incidents(self, window):
        self.kill("a")
        self.hosts["a"].settings["NETFLOCK_URL"] += "/1"
        self.revive("a")
        self.oracle.jobs["poll"].pauses.append(window)
        for host, machine in self.hosts.items():
            machine.write("etc/import", "exit 3\n")
            self.failing[host] = ["invoice"]


def spans(long):
    """Return a name, a zone, and the first and last time for each simulation."""
    if long:
        back, forward = clock_changes("Africa/Casablanca", 2024)
        return [("five weeks with both clock changes", "Africa/Casablanca", back - 4 * HOUR, forward + DAY - 4 * HOUR)]
    return [(f"the day of the clock change in {season}", "Europe/Berlin", change - 4 * HOUR, change + DAY - 4 * HOUR)
            for season, change in zip(("spring", "autumn"), clock_changes("Europe/Berlin", 2024))]


def main(words):
    tap, seeds = Tap(limit=20), [word for word in words if not word.startswith("--")] or [DEFAULT_SEED]
    for seed, (name, zone, begin, end) in itertools.product(seeds, spans("--long" in words)):
        began = time.monotonic()
        # That day has the short run's failures, for which --as-cron would raise no alarm.
        with Month(zone, begin, end, f"{seed} {begin}", switches="spring" not in name) as month:
            faults = month.play()
        tap.check(not faults, f"{name}, seed {seed}: each due time has one start or an alarm with a cause", faults)
        tap.note(f"{month.oracle.summary()}; {dict(month.incidents)}; {time.monotonic() - began:.1f} s")
    noon = end - end % DAY + 12 * HOUR
    with Control("UTC", noon - HOUR, noon + HOUR, seed=0) as control:
        unreported = Control.KINDS - {fault.split(":")[0] for fault in control.play()}
    tap.check(not unreported, "the control: the oracle reports each kind of fault", sorted(unreported))
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
