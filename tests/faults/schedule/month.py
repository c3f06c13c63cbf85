#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=crontab early limit=1200 plain-only namespaces long='--long $SEED'
"""Three hosts run one crontab through a seeded month of incidents, and oracle.py judges the result.  Prints TAP.

usage: month.py [--long] [--verbose] [PART]... [SEED]...     (as root, or through tests/run)

Deployments rewrite all lines, and some are rolled back.  There are pauses, deaths, long and short outages, broken
hosts, a supplier that is down for every host, hanging jobs, and 30 s of skew.  Hosts switch to and from --as-cron.
They make passes only around due times.  An operator reruns jobs, and runs unrelated commands under their locks.
Without --long, only the days of two clock changes are simulated.  --verbose prints what happens to standard error.

That is the PART "incidents".  The others are "zones" and "waits" (periods.py), and "flock".  The default is all.
"""

import collections
import contextlib
import dataclasses
import fcntl
import itertools
import json
import math
import os
import random
import re
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../../lib")))
from hosts import CRONTAB, FILES, NETFLOCK, Host, Loop, Passes, Simulation, wait_for  # noqa: E402
from model import DAY, HOUR, MINUTE, Entry, clock_changes, due_times, main_loop, utc  # noqa: E402
from oracle import GRACE, SITUATIONS, SKEW, Check, Metrics, Oracle, Run, overlaps  # noqa: E402
from periods import DAILY, FIRST_DAY, FREQUENT, WAITS, WEEK, Waits, Zones, draw_plans  # noqa: E402
from runner.tap import Tap  # noqa: E402

JOBS = {"poll": "0-8/2 12,18 * * *", "import": "1 12,18 * * *", "report": "3,7 12,18 * * *",
        "invoice": "5 12,18 * * *", "remind": "5 12,18 * * *", "sweep": "*/30 2 * * *", "backup": "30 2 * * *",
        "tick": "0-8 12,18 * * *", "orders": "0-8 12,18 * * *"}
NAMED = ("report", "orders")
FAIL, HANG = "exit 3\n", 'echo >>"$SLEEPSHIM_HANGING"; exec flock -s /run/gate true\n'  # how a job may end
CRONTAB_NAMES = ("shop", "shop/*")
DEFAULT_SEED = "1"  # even its short run has each kind of incident, and each situation
SKEWS = ((0, 0, 0), (0, 1, 3), (0, 0, SKEW), (-SKEW, 0, 0), (-SKEW // 2, 0, SKEW // 2))
# The server's clock runs on during a step, so an operator's actions keep apart, and away from the minute's end.
CHECK_SECOND, BY_HAND_SECOND, PAUSE_SECOND = 35, 22, 10
LAST_ATTEMPT_SECOND = 53
TAKEOVER_LEAD = 3  # of a clock; with the 2 s by which passes differ, that outlasts the active host's head start
OUTAGE_MESSAGE = re.compile("cannot connect|connection|no reply|answers again|exit pass .*: 69$")
END_MESSAGE = re.compile("ended after .* with status 3")
FAILURE_MESSAGE = re.compile("with status 3|exit pass .*: 1$")
OVERRUN_MESSAGE = re.compile("skipped the run of .* still running")
PILE_MESSAGE = re.compile("piled up.*-T")
LOSS_MESSAGE = re.compile("not checked or started|failed with status|skipped the run of")
OTHER_VERSION_MESSAGE = "has no valid job of this name"
SAMPLE = re.compile(r'^netflock_(\w+)\{lock="([^"]+)"(?:,result="(\w+)")?.*\} (\S+)$', re.MULTILINE)


def job_of(name):
    return next((job for job in JOBS if job in name), name)


def parse_metrics(text):
    """Return the Metrics of each scheduled job."""
    locks = collections.defaultdict(dict)
    for metric, lock, result, value in SAMPLE.findall(text):
        locks[lock][result or metric] = float(value)
    return {job_of(lock): Metrics(*map(values.get, ("failed", "success", "failure", "last_success_timestamp_seconds")))
            for lock, values in locks.items() if "schedule_info" in values}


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
    jobs, skews = JOBS, SKEWS
    hang_chance = 0.15  # for each window
    by_hand_chance = 0.08  # for each minute and each job that has not failed

    def __init__(self, zone, begin, end, seed, switches=False):
        super().__init__(zone, begin, end)
        looks = list(main_loop(zone, begin, end))
        self.oracle = Oracle({job: due_times(Entry(times), looks) for job, times in self.jobs.items()}, self.names)
        self.rng, self.now, self.agenda = random.Random(seed), begin, []
        self.seed = seed
        self.release, self.releases = 0, itertools.count(1)
        self.last_starter = self.names[0]
        self.switches = switches  # each restart adds or removes --as-cron
        self.endings = {}  # for each host, FAIL or HANG for some jobs
        self.outages = []  # the short ones too
        self.gates = self.enter_context(contextlib.ExitStack())  # the locked files for which hanging runs wait
        self.incidents, self.unexplained = collections.Counter(), []
        self.server = self.start_server()
        self.settings.update(SLEEPSHIM_RETRIES="1", SLEEPSHIM_HANGING="1")
        kinds = [Passes, Loop, *(self.rng.choice((Passes, Loop)) for _ in self.names[2:])]
        self.hosts = {name: self.add(kind, Host(name)) for name, kind in zip(self.names, kinds)}
        for host in self.names:
            self.install(host, self.release)
            self.set_endings(host, {})

    def configuration(self):
        """A hanging run renews its lease in real time."""
        return "ttl = 6h\n"

    def crontab(self, release):
        return f"SECRET=secret{release}\n" + "".join(
            f"# netflock: {job}\n" * (job in NAMED) + f"{times} sh /etc/{job} /releases/{release}\n"
            for job, times in self.jobs.items())

    def log(self, *words):
        if "--verbose" in sys.argv:
            print(utc(self.now), *words, file=sys.stderr)

    def programs(self):
        """Those that an operator uses."""
        return [NETFLOCK]

    def draws_for(self, subject):
        """What the operator does depends on races between hosts, which must not change any later draw."""
        return random.Random(f"{self.seed} {self.now} {subject}")

    def netflock(self, *words, program=NETFLOCK):
        return subprocess.run([program, *words], text=True, capture_output=True,
                              env={**self.settings, "NETFLOCK_CONFIG": os.devnull})

    def install(self, host, release):
        self.hosts[host].write(CRONTAB, self.crontab(release))

    def set_endings(self, host, endings):
        self.endings[host] = endings
        for job in self.jobs:
            self.hosts[host].write(f"etc/{job}", FILES["etc/start"].replace("$1", job) + endings.get(job, ""))

    def begin_hanging(self, *jobs):
        for host, machine in self.hosts.items():
            fcntl.flock(self.gates.enter_context(open(machine.root / "run/gate", "wb")), fcntl.LOCK_EX)
            self.set_endings(host, dict.fromkeys(jobs, HANG))

    def note_renamed_runs(self, job):
        """Only their number matters, because all hanging runs end alike.  A former name has no schedule."""
        count = sum(lock["holder_count"] for lock in self.locks_of(job) if not lock["schedule"])
        hanging = [start for start in self.oracle.jobs[job].starts if start.end == math.inf and start.plain]
        for start in hanging[:count]:
            start.renamed = True

    def end_hanging(self, job):
        self.note_renamed_runs(job)
        self.gates.close()
        for host, machine in self.hosts.items():
            self.set_endings(host, {})
            for path in machine.root.glob("run/hanging.*"):
                path.unlink()
            if isinstance(machine, Passes):
                machine.await_detached()
        wait_for(lambda: not any(lock["holder_count"] for lock in self.locks_of(job)), "the hanging runs have ended")
        for start in self.oracle.jobs[job].starts:
            if start.end == math.inf:
                start.end, start.recorded_by = self.now, self.servers.reading()

    def locks_of(self, job):
        """Under its present name, and its former ones."""
        locks = json.loads(self.netflock("status", "--all", "--json").stdout)
        return [lock for lock in locks if job_of(lock["name"]) == job]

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

    def name_of(self, job):
        """The name that is watched now."""
        return next(lock["name"] for lock in self.locks_of(job) if lock["schedule"])

    def expect_status(self, result, status):
        if result.returncode != status:
            self.unexplained.append(f"failed command: {result} at {utc(self.now)}")

    def operate(self, target, *options):
        """TARGET is the crontab, or one of JOBS."""
        name = self.name_of(target) if target in JOBS else target
        self.expect_status(self.netflock(*options, name, program=self.draws_for(target).choice(self.programs())), 0)

    def run_unrelated(self, job, program, status, shared):
        result = self.netflock("-n", *["-s"] * shared, self.name_of(job), "sh", "-c", f"exit {status}", program=program)
        record = self.oracle.jobs[job]
        if any(start.end == math.inf and not (shared and start.plain) for start in record.starts):
            self.expect_status(result, os.EX_TEMPFAIL)
        else:
            self.expect_status(result, status)
            record.by_hand.append(Run(self.now, status=status, own=False, end=self.now,
                                      recorded_by=self.servers.reading()))

    def rerun(self, job, host, fails):
        """The oracle does not know that a rerun can claim a due time, so the latest one must have started."""
        machine, record, endings = self.hosts[host], self.oracle.jobs[job], self.endings[host]
        due = max((due for due in record.dues if due <= self.now + machine.host.skew), default=0)
        if HANG in endings.values() or not any(start.due == due for start in record.starts):
            return
        self.record_events(machine.new_events())  # of the passes that have ended with a hanging run
        self.set_endings(host, {job: FAIL} if fails else {})
        result = machine.rerun(self.name_of(job), self.now)
        if OTHER_VERSION_MESSAGE not in result.stderr:
            (event,) = machine.new_events()
            record.by_hand.append(self.run_of(event, due=0))
            self.expect_status(result, record.by_hand[-1].status)
        self.set_endings(host, endings)

    def act_by_hand(self):
        """A job that has failed gets more attention."""
        if overlaps(self.outages, self.now, self.now):
            return
        for job, record in self.oracle.jobs.items():
            rng = self.draws_for(job)
            if rng.random() >= (0.4 if record.latest(self.now)[1].status else self.by_hand_chance):
                continue
            if rng.random() < 0.35:
                action, arguments = self.rerun, (rng.choice(self.names), rng.random() < 0.4)
            else:
                action = self.run_unrelated
                arguments = (rng.choice(self.programs()), rng.choice((0, 4)), rng.random() < 0.4)
            self.log(action.__name__, job, *arguments)
            action(job, *arguments)

    def check(self):
        if overlaps(self.outages, self.now, self.now):
            return
        name = self.rng.choice(CRONTAB_NAMES)
        for program in self.programs():
            result = self.netflock("status", "--check", "--json", name, program=program)
            unhealthy = {job["name"]: job["health"] for job in json.loads(result.stdout)
                         if job.get("health") not in (None, "ok", "paused")}
            metrics = parse_metrics(self.netflock("status", "--prometheus", name, program=program).stdout)
            self.log(program, "status", result.returncode, unhealthy, metrics)
            self.oracle.checks.append(Check(self.now, result.returncode, sorted(map(job_of, unhealthy)), metrics,
                                            old=program != NETFLOCK))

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

    def add_outage(self, period):
        self.outages.append(period)
        for periods in self.oracle.takeovers.values():
            periods.append(period)
        self.plan(period.start, self.stop_server)
        self.plan(period.stop, self.server.start)

    def add_failure(self, period, hosts, jobs):
        for host in hosts:
            self.oracle.defects[host].append(period)
            self.plan(period.start, self.set_endings, host, dict.fromkeys(jobs, FAIL))
            self.plan(period.stop, self.set_endings, host, {})

    def add_hang(self, period, job):
        if not all(self.is_plain(job, host) for host in self.names):
            self.oracle.jobs[job].blocks.append(period)
        self.plan(period.start, self.begin_hanging, job)
        self.plan(period.stop, self.end_hanging, job)

    def plan_outage(self, window):
        period = self.draw_period(window)
        self.oracle.outages.append(period)
        self.add_outage(period)

    def plan_short_outages(self, window):
        """The oracle does not learn of them, so they excuse nothing."""
        for minute in window[self.rng.choice((2, 3)) * MINUTE:-GRACE:2 * MINUTE]:
            seconds = self.rng.randint(14, 45)
            begin = minute + self.rng.choice((self.rng.randint(0, 5), -self.rng.randrange(seconds)))
            self.add_outage(range(begin, begin + seconds))

    def plan_supplier(self, window):
        """It is down for every host, so the jobs that need it fail, and the others succeed."""
        others = self.rng.sample([job for job in JOBS if job != "orders"], self.rng.choice((0, 1, 3)))
        self.add_failure(self.draw_period(window), self.names, ["orders", *others])

    def plan_broken_host(self, window):
        """The host of the latest start fails all jobs, or one."""
        jobs = self.rng.choice((JOBS, ["orders"], [self.rng.choice(list(JOBS))]))
        self.add_failure(self.draw_period(window), self.last_starter, jobs)

    def plan_hang(self, window):
        jobs = [name for name, job in self.oracle.jobs.items() for due in job.dues if due in window]
        self.add_hang(self.draw_period(window), self.rng.choice(jobs))

    def plan_pause(self, window):
        period = self.draw_period(window)
        begin, end = (when - when % MINUTE + PAUSE_SECOND for when in (period.start, period.stop))
        target = self.draw_pause_target()
        if any(overlaps(self.outages, when, when) for when in (begin, end)):
            self.incidents["pause"] -= 1
            return
        for job in [target] if target in JOBS else JOBS:
            self.oracle.jobs[job].pauses.append(range(begin, end))
        if self.rng.random() < 0.5:
            self.plan(begin, self.operate, target, "--pause", f"{end - begin}s")
        else:
            self.plan(begin, self.operate, target, "--pause", "2d")
            self.plan(end, self.operate, target, "--resume")

    def draw_troubles(self):
        """A hanging run would outlive its host as a lease, and notice an outage in real time.  So it comes alone."""
        if self.rng.random() < self.hang_chance:
            return [self.plan_hang]
        chances = {self.plan_death: 0.5, self.rng.choice((self.plan_outage, self.plan_short_outages)): 0.6,
                   self.rng.choice((self.plan_supplier, self.plan_broken_host)): 0.4}
        return [plan for plan, chance in chances.items() if self.rng.random() < chance]

    def plan_incidents(self, window):
        for plan in (*self.draw_edits(), *self.draw_troubles(), *[self.plan_pause] * (self.rng.random() < 0.35)):
            self.incidents[plan.__name__.removeprefix("plan_")] += 1
            plan(window)

    def is_plain(self, job, host):
        return job not in NAMED and self.hosts[host].host.as_cron

    def must_outlast_outage(self, host, clock):
        """As in run/outage.h.  CLOCK is a reading of HOST within the minute of a pass."""
        minute = clock - clock % MINUTE
        last_attempt = minute + LAST_ATTEMPT_SECOND - self.hosts[host].host.skew
        is_due = any(minute - GRACE < due <= minute for job in self.oracle.jobs.values() for due in job.dues)
        return is_due and not overlaps(self.outages, last_attempt, last_attempt)

    def is_explained(self, complaint):
        text = str(complaint)
        failing = [job for job, ending in self.endings[complaint.host].items() if ending == FAIL]
        if OUTAGE_MESSAGE.search(text):
            outlasts = self.must_outlast_outage(complaint.host, complaint.clock - MINUTE * ("answers again" in text))
            return overlaps(self.oracle.outages if outlasts else self.outages, self.now - 2 * MINUTE, self.now)
        if OVERRUN_MESSAGE.search(text):
            return overlaps(self.oracle.jobs[job_of(text)].blocks, self.now, self.now)
        if END_MESSAGE.search(text):
            return failing
        return FAILURE_MESSAGE.search(text) and not all(self.is_plain(job, complaint.host) for job in failing)

    def run_of(self, event, due):
        machine, ending = self.hosts[event.host], self.endings[event.host].get(event.job)
        return Run(self.now, due, event.host, status=3 if ending == FAIL else 0,
                   plain=self.is_plain(event.job, event.host),
                   quiet=isinstance(machine, Passes) and not machine.host.as_cron,
                   end=math.inf if ending == HANG else self.now, recorded_by=self.servers.reading(),
                   minute=event.clock // MINUTE)

    def is_shown(self, job):
        """No message reports the status of a plain line, and its next run may come before the next check."""
        age = math.ceil(self.servers.reading() - self.now) + 10
        failures = self.netflock("history", "--failed", "--json", "--since", f"{age}s", "shop/*")
        return any((job_of(run["name"]), run["status"]) == (job, 3) for run in json.loads(failures.stdout))

    def record_start(self, event):
        start = self.run_of(event, due=event.value)
        if start.status and start.plain and not self.is_shown(event.job):
            self.unexplained.append(f"hidden status: {event}")
        self.oracle.jobs[event.job].starts.append(start)
        self.incidents["start with --as-cron"] += self.hosts[event.host].host.as_cron
        self.last_starter = event.host

    def record_complaint(self, event):
        text = str(event)
        if PILE_MESSAGE.search(text):
            self.oracle.jobs[job_of(text)].pile_warnings.append(self.now)
        elif not self.is_explained(event):
            self.unexplained.append(f"false complaint: {event}")
        if LOSS_MESSAGE.search(text):
            for job in self.jobs if re.search(r"and \d+ more$", text) else [job_of(text)]:
                self.oracle.jobs[job].reports.append(event.clock)

    def record_events(self, events):
        for event in events:
            self.log(event)
            if event.kind == "start":
                self.record_start(event)
            elif event.is_complaint():
                self.record_complaint(event)

    def step(self, now):
        self.now, self.events = now, []
        minutes = {machine: machine.clock // MINUTE * MINUTE for machine in self.machines if machine.wakes == now}
        super().step(now)
        self.oracle.passes.update(minute for machine, minute in minutes.items() if not machine.in_pass)
        self.record_events(self.events)

    def skip_to(self, when):
        """The clocks have drifted meanwhile.  All hosts resume with the same minute, so none seems to miss a pass."""
        while any(machine.in_pass for machine in self.machines):
            self.step(min(machine.wakes for machine in self.machines))
        self.now = when
        skews = list(itertools.islice(itertools.cycle(self.rng.choice(self.skews)), len(self.names)))
        for machine, skew in zip(self.machines, self.rng.sample(skews, len(self.names))):
            machine.host = dataclasses.replace(machine.host, skew=skew)
            machine.clock = when
            machine.clock = machine.next_pass()
            self.log(machine.host, type(machine).__name__)

    def note_slow_clocks(self, period):
        for name, machine in self.hosts.items():
            if any(other.host.skew - machine.host.skew >= TAKEOVER_LEAD for other in self.machines):
                self.oracle.takeovers[name].append(period)

    def play(self):
        """Return the faults."""
        self.run(self.begin + 2 * MINUTE)  # the server can watch only a crontab that has reached it
        for window in windows(due for job in self.oracle.jobs.values() for due in job.dues):
            self.skip_to(window.start - MINUTE)
            self.note_slow_clocks(range(self.now, window.stop + MINUTE + SKEW))
            self.agenda = []
            self.plan_incidents(window)
            for minute in window[::MINUTE]:
                self.plan(minute + BY_HAND_SECOND, self.act_by_hand)
                self.plan(minute + CHECK_SECOND, self.check)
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

    KINDS = {"repeated start", "missing start", "unwanted start", "missing alarm", "false alarm", "silent loss",
             "silent failure", "false warning", "wrong metrics"}

    def act_by_hand(self):
        pass

    def plan_incidents(self, window):
        self.kill("a")
        self.hosts["a"].settings["NETFLOCK_URL"] += "/1"
        self.revive("a")
        self.oracle.jobs["poll"].pauses.append(window)
        self.oracle.jobs["tick"].pile_warnings.append(window.start)
        for host, machine in self.hosts.items():
            machine.write("etc/import", "exit 3\n")
            self.endings[host] = {"invoice": FAIL}
            machine.write("etc/remind", "")


class Staged(Month):
    """A subclass plans its own incident, and no operator acts.  The host ACTIVE begins with the crontab."""

    skews, as_cron = ((0, 0, 0),), True

    def __init__(self, active, begin, end):
        super().__init__("UTC", begin, end, seed=0)
        self.active = active
        for name, machine in self.hosts.items():
            machine.host = dataclasses.replace(machine.host, as_cron=self.as_cron)
            if name != active:
                machine.kill()  # until the window begins

    def act_by_hand(self):
        pass


class Takeover(Staged):
    """Two plain lines hang, and one of them calls flock.  Their host then makes no more passes, but they go on."""

    jobs = {"import": "0-13 12 * * *", "tick": "0-13 12 * * *"}

    def crontab(self, release):
        """If flock finds its file locked, the line still reports its start."""
        return (f"{self.jobs['import']} flock -n /run/import.lock sh /etc/import || sh /etc/start import\n"
                f"{self.jobs['tick']} sh /etc/tick\n")

    def stop_passes(self):
        self.hosts[self.active].clock = math.inf

    def plan_incidents(self, window):
        """The line starts twice beside its own run.  The skips on the next host outlast the grace."""
        hang, stop, end = (FIRST_DAY + 12 * HOUR + minutes * MINUTE + 50 for minutes in (0, 3, 11))
        self.plan(hang, self.begin_hanging, *self.jobs)
        for host in self.names:
            self.plan(hang + MINUTE, self.set_endings, host, {})
        self.plan(stop, self.stop_passes)
        for job in self.jobs:
            self.plan(end, self.end_hanging, job)
        self.oracle.downtimes[self.active].append(range(stop, window.stop))
        self.oracle.jobs["import"].skips.append(range(stop, end))


def spans(long):
    """Return a name, a zone, and the first and last time for each simulation."""
    if long:
        back, forward = clock_changes("Africa/Casablanca", 2024)
        return [("five weeks with both clock changes", "Africa/Casablanca", back - 4 * HOUR, forward + DAY - 4 * HOUR)]
    return [(f"the day of the clock change in {season}", "Europe/Berlin", change - 4 * HOUR, change + DAY - 4 * HOUR)
            for season, change in zip(("spring", "autumn"), clock_changes("Europe/Berlin", 2024))]


def check_situations(tap, seen, wanted):
    tap.check(wanted <= set(seen), "the check has met each situation", sorted(wanted - set(seen)))


def check_control(tap):
    autumn = spans(long=False)[-1]
    noon = autumn[-1] // DAY * DAY + 12 * HOUR
    with Control("UTC", noon - HOUR, noon + HOUR, seed=0) as control:
        unreported = Control.KINDS - {fault.split(":")[0] for fault in control.play()}
    tap.check(not unreported, "the control: the oracle reports each kind of fault", sorted(unreported))


def check_incidents(tap, seeds, long):
    seen = collections.Counter()
    for seed, (name, zone, begin, end) in itertools.product(seeds, spans(long)):
        began = time.monotonic()
        with Month(zone, begin, end, f"{seed} {begin}", switches="spring" not in name) as month:
            faults = month.play()
        seen += month.oracle.situations()
        tap.check(not faults, f"{name}, seed {seed}: the work is done once, or somebody is told", faults)
        tap.note(f"{month.oracle.summary()}; {dict(month.incidents)}; {time.monotonic() - began:.1f} s")
    if long or DEFAULT_SEED in seeds:
        check_situations(tap, seen, SITUATIONS)
    check_control(tap)


def check_zones(tap, seeds, long):
    for seed, form, times in itertools.product(seeds, ("--schedule", "--crontab"), (DAILY, FREQUENT)):
        with Zones(form, times) as zones:
            faults = zones.play(draw_plans(seed, 35) if long else WEEK)
        tap.check(not faults, f"'{times}' with {form} in several zones, seed {seed}: one run for each period", faults)
    with Zones("--schedule", DAILY, programs=["true"] * 3) as idle:
        reported = any(fault.startswith("lost period") for fault in idle.play(WEEK[:1]))
    tap.check(reported, "the control: the oracle reports hosts that run nothing")


def check_waits(tap, *_):
    for wait in WAITS:
        with Waits() as waits:
            faults = waits.play(wait)
        tap.check(not faults, f"--schedule {'runs once' if wait.runs else 'skips'} behind {wait.title}", faults)


def check_flock(tap, *_):
    for active, form in ("a", "cron"), ("b", "--loop"):
        with Takeover(active, FIRST_DAY + 11 * HOUR, FIRST_DAY + 13 * HOUR) as takeover:
            faults = takeover.play()
        tap.check(not faults, f"after a takeover from {form}, only a line with flock awaits its earlier run", faults)


PARTS = {"incidents": check_incidents, "zones": check_zones, "waits": check_waits, "flock": check_flock}


def main(words):
    tap, seeds = Tap(limit=20), [word for word in words if not word.startswith("--") and word not in PARTS]
    for part in [word for word in words if word in PARTS] or PARTS:
        PARTS[part](tap, seeds or [DEFAULT_SEED], "--long" in words)
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
