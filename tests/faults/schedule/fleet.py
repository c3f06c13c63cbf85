#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=crontab early limit=600 plain-only namespaces long=--long
"""Three hosts run one crontab, from cron and with --loop, and each due time has exactly one start.  Prints TAP.

usage: fleet.py [--long] [PART OF A NAME]     (as root, or through tests/run)

The first host has one form, and the other two have the other.  "status --check" runs between the passes.
--long runs each scenario with both forms first, and adds random rolling edits and the clock changes of model.py.
"""

import collections
import concurrent.futures
import dataclasses
import functools
import json
import os
import random
import re
import sys
import time
import traceback

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../../lib")))
import cron  # noqa: E402
from hosts import CRONTAB, FILES, CronPass, Host, Loop, Simulation, wait_for  # noqa: E402
from model import MINUTE, Entry, utc  # noqa: E402
from runner.pace import factor  # noqa: E402
from runner.tap import Tap  # noqa: E402
from tools.servers import sentinel_url, url, wait_until  # noqa: E402

PARALLEL = 4  # scenarios with timeouts and elections mostly wait
RANDOM_EDITS = 20
HOSTS = (Host("a"), Host("b"), Host("c"))
at = cron.Day("2025-01-15")


def crontab(jobs, options=None):
    """JOBS has the schedule for each name.  Only those in OPTIONS get a comment, and so have that name in netflock."""
    comments = {name: f"# netflock: {words} {name}\n" for name, words in (options or {}).items()}
    return "".join(f"{comments.get(name, '')}{times} sh /etc/start {name}\n" for name, times in jobs.items())


class Fleet(Simulation):
    """FIRST is the form of the first host.  A scenario states what it expects, and faults() compares."""

    def __init__(self, first, zone, begin, end):
        super().__init__(zone, begin, end)
        self.kinds = [first] + [Loop if first is CronPass else CronPass] * 2
        self.expected = collections.Counter()  # of (job, due time, minute of the start)
        self.health = 0  # the expected status of "status --check"; None: it is not called
        self.check_seconds = self.checked = 0  # the least time between two such calls, and the time of the last
        self.found = []

    def deploy(self, text, hosts=HOSTS):
        """The first host makes the first pass, and so becomes active."""
        for kind, host in zip(self.kinds, hosts):
            machine = self.add(kind, host)
            machine.write(CRONTAB, text)
            if kind is Loop:
                machine.clock += (1 if host is hosts[0] else 3) - machine.clock % MINUTE

    def expect(self, job, dues, started=None):
        self.expected.update((job, due, started or due) for due in dues)

    def expect_complaints(self, *patterns):
        """Each of PATTERNS must match a complaint so far, which is then no fault."""
        for pattern in patterns:
            matching = [event for event in self.complaints() if re.search(pattern, str(event))]
            self.verify(matching, f"no complaint matches '{pattern}'")
            self.events = [event for event in self.events if event not in matching]

    def expect_alarm(self, name):
        names = [job["name"] for job in self.watched() if job["health"] != "ok"]
        self.verify(names == [name], f"the unhealthy jobs are {names}, expected only {name}")

    def verify(self, condition, fault):
        if not condition:
            self.found.append(fault)

    def watched(self):
        return [job for job in json.loads(self.status("--all", "--json").stdout) if job.get("schedule")]

    def step(self, now):
        super().step(now)
        if any(machine.in_pass for machine in self.machines):
            return
        if self.health is not None and self.events and now >= self.checked + self.check_seconds:
            self.checked = now
            result = self.status("--check")
            self.verify(result.returncode == self.health,
                        f"status --check exits with {result.returncode} at {utc(now)}: {result.stdout}")

    def race(self, minute):
        """Have all hosts make their passes for MINUTE at once."""
        for machine in self.machines:
            machine.clock = minute + 1
        self.run(minute + MINUTE)

    def starts(self):
        return [event for event in self.events if event.kind == "start"]

    def faults(self):
        seen = collections.Counter((each.job, each.value, each.clock - each.clock % MINUTE) for each in self.starts())
        wrong = [f"{job} has {seen[job, due, minute]} starts for {utc(due)} at {utc(minute)}, "
                 f"expected {self.expected[job, due, minute]}"
                 for job, due, minute in sorted((seen - self.expected) + (self.expected - seen))]
        return wrong + self.found + self.complaints()


def deploy_steady_jobs(fleet):
    """Whatever happens at 03:15, one job is due just before, one then, and one just after."""
    jobs = {"minutely": "* * * * *", "before": "14 3 * * *", "during": "15 3 * * *", "after": "16 3 * * *"}
    fleet.deploy(crontab(jobs))
    fleet.expect("minutely", at.minutes("03:10", "03:24"))
    for job, due in zip(("before", "during", "after"), at.minutes("03:14", "03:16")):
        fleet.expect(job, [due])


def idle_death(fleet):
    fleet.start_server()
    deploy_steady_jobs(fleet)
    fleet.run(at("03:15"))
    fleet.verify(any(start.host == "a" for start in fleet.starts()), "the host that dies has never run a job")
    fleet.machines[0].kill()
    fleet.run(at("03:20"))
    fleet.machines[1].kill()
    fleet.run()


def death_during_jobs(fleet):
    """The job with --attempts starts again when its lease has expired.  The other one, whose lease is
    longer, then stays failed."""
    fleet.start_server()
    fleet.deploy(crontab({"even": "*/2 * * * *", "retried": "15 3 * * *", "lost": "15 3 * * *"},
                         {"retried": "--attempts 3", "lost": ""}))
    fleet.run(at("03:15"))
    victim, count = fleet.machines[0], len(fleet.starts())
    victim.write("etc/start", FILES["etc/start"] + "exec sleep infinity\n")
    fleet.servers.advance(at("03:15"))
    victim.wake()

    def both_run():
        fleet.events += victim.new_events()
        return len(fleet.starts()) >= count + 2

    wait_for(both_run, "both jobs run on the host that is to die")
    victim.kill()
    fleet.run(at("03:20"))
    fleet.health = None  # the lease ends in this minute
    fleet.run(at("03:21"))
    fleet.health = 1
    fleet.run()
    fleet.expect_alarm("shop/lost")
    fleet.expect("even", at.minutes("03:10", "03:24")[::2])
    fleet.expect("lost", [at("03:15")])
    fleet.expect("retried", [at("03:15")])
    fleet.expect("retried", [at("03:15")], started=at("03:16"))


def failed_attempt(fleet):
    """Only the first host makes a pass at 03:15, and the job fails there.  At 03:16, it lets the others go first."""
    fleet.start_server()
    hosts = [HOSTS[0], *(dataclasses.replace(host, frozen=at.each("03:15 03:16")) for host in HOSTS[1:])]
    fleet.deploy(crontab({"retried": "15 3 * * *"}, {"retried": "--attempts 3"}), hosts)
    fleet.machines[0].write("etc/start", FILES["etc/start"] + "exit 3\n")
    fleet.run(at("03:15"))
    fleet.health = 1
    fleet.run(at("03:16"))
    fleet.expect_complaints("on a .*shop/retried: failed with status 3", "on a .*(: 1|ended after .* status 3)$")
    fleet.health = 0
    fleet.race(at("03:16"))
    fleet.run()
    fleet.expect("retried", [at("03:15")])
    fleet.expect("retried", [at("03:15")], started=at("03:16"))


def outage(fleet):
    """The passes of 03:15 and 03:16 find no server.  That of 03:17 makes up for the latest due time of each job."""
    server = fleet.start_server()
    fleet.connect_seconds = min(round(2 * factor()), 5)  # both passes wait this long
    fleet.deploy(crontab({"minutely": "* * * * *", "before": "14 3 * * *", "once": "15 3 * * *",
                          "twice": "15,16 3 * * *", "hurried": "15 3 * * *"}, {"hurried": "--grace 90s"}))
    fleet.run(at("03:15"))
    server.call("SAVE")
    server.kill()
    fleet.health = None
    for minute in at.each("03:15 03:16"):
        fleet.race(minute)
    fleet.expect_complaints("exit pass .*: 69$", *(f"on {host.name} .*cannot connect.*or started" for host in HOSTS))
    server.start()
    fleet.health = 1
    fleet.run()
    fleet.expect_complaints("03:17:.*the server answers again")
    fleet.expect_alarm("shop/hurried")
    fleet.expect("minutely", at.minutes("03:10", "03:14") + at.minutes("03:17", "03:24"))
    fleet.expect("before", [at("03:14")])
    fleet.expect("once", [at("03:15")], started=at("03:17"))
    fleet.expect("twice", [at("03:16")], started=at("03:17"))


def failover(fleet, planned):
    """The passes of 03:15 run during the failover.  If it is PLANNED, the old master goes on accepting writes."""
    master, replica = fleet.servers.replicated(1)
    sentinels = fleet.servers.sentinels(master, "sentinel failover-timeout db 5000")
    fleet.settings["NETFLOCK_URL"] = sentinel_url(sentinels)
    deploy_steady_jobs(fleet)
    fleet.run(at("03:15"))
    fleet.servers.advance(at("03:15"))
    wait_until(lambda: all(len(each.call("SENTINEL", "SENTINELS", "db")) == 2 for each in sentinels),
               "the Sentinels know each other")
    wait_until(lambda: all(each.call("SENTINEL", "REPLICAS", "db") for each in sentinels), "they know the replica")
    # A claim that the replica lacks may be repeated (docs/guarantees.md, "Failover risks").
    master.call("SET", "replicated", 1)
    wait_until(lambda: replica.call("GET", "replicated"), "the replica has all claims")
    if planned:
        wait_until(lambda: sentinels[0].call("SENTINEL", "FAILOVER", "db"), "a Sentinel accepts the failover")
    else:
        master.kill()
        for each in sentinels:
            each.call("SENTINEL", "SET", "db", "down-after-milliseconds", 2000)
    fleet.race(at("03:15"))
    wait_until(replica.is_master, "the replica is the master")
    fleet.run()


def schedules_in_force(files):
    """One host is active (crontab/plan/role.h).  That is the first one, and it dies only when the others agree."""
    active, *standbys = filter(None, files)
    schedules = dict(active)
    for jobs in standbys:
        counterparts = [times for job, times in active.items() if job not in jobs]
        schedules.update({job: times for job, times in jobs.items() if job not in active and times not in counterparts})
    return schedules


def roll(fleet, old, edits):
    """All hosts begin with the jobs OLD.  EDITS has (minute, index of a host, its new jobs or None for its death)."""
    fleet.start_server()
    fleet.deploy(crontab(old))
    files = [old] * len(HOSTS)
    for minute in range(fleet.begin + 30, fleet.end, MINUTE):
        for _, index, jobs in (edit for edit in edits if edit[0] == minute):
            files[index] = jobs or {}
            if jobs:
                fleet.machines[index].write(CRONTAB, crontab(jobs))
            else:
                fleet.machines[index].kill()
        for job, times in schedules_in_force(files).items():
            if Entry(times).has(time.gmtime(minute)):
                fleet.expect(job, [minute])
        fleet.run(minute + MINUTE - 5)
        fleet.step(minute + MINUTE - 5)  # no host wakes, so this only checks the health
    watched = sorted(job["schedule"] for job in fleet.watched())
    fleet.verify(watched == sorted(next(filter(None, files)).values()), f"the watched schedules are {watched}")
    fleet.health = 1  # without passes, the alarm must come
    fleet.step(fleet.end + 20 * MINUTE)


def rolling_edit(fleet):
    """Each stage outlasts the grace.  The new file has times just before its arrival, which must not start."""
    old = {"kept": "*/2 * * * *", "removed": "*/3 * * * *", "changed": "*/5 * * * *", "release1": "*/7 * * * *"}
    new = {"added": "2-59/4 * * * *", "kept": "*/2 * * * *", "changed": "14,21,27,43 * * * *",
           "release2": "*/7 * * * *"}
    roll(fleet, old, [(minute, index, new) for index, minute in zip((1, 0, 2), at.each("03:15 03:22 03:29"))])


def random_edit(fleet, seed):
    """The last host gets the new file too, or it dies with the old one, or the others roll back."""
    rng = random.Random(seed)
    old, new = ({"kept": "*/4 * * * *", **{job: f"{rng.randrange(9)}-59/{rng.randint(1, 14)} * * * *"
                                           for job in (only, "changed", "moved")}} for only in ("removed", "added"))
    first, second, last = rng.sample(range(len(HOSTS)), 3)
    steps = [(first, new), (second, new), *([(last, new)], [(last, None)], [(first, old), (second, old)])[seed % 3]]
    minutes = sorted(rng.sample(at.minutes("03:12", "03:34"), len(steps)))
    roll(fleet, old, [(minute, *step) for minute, step in zip(minutes, steps)])


def switch_as_cron(fleet):
    """After the passes of each minute, one host restarts with or without --as-cron.  A loop then makes another pass."""
    fleet.start_server()
    fleet.deploy(crontab({"plain": "* * * * *", "named": "* * * * *"}, {"named": ""})
                 + crontab({"repeated": "* * * * *"}) * 2)
    for minute, index in zip(at.minutes("03:10", "03:15"), (1, 0, 2, 0, 1, 2)):
        fleet.run(minute + 20)
        fleet.expect("plain", [minute])
        fleet.expect("named", [minute])
        fleet.expect("repeated", [minute] * (2 if fleet.machines[0].host.as_cron else 1))
        machine = fleet.machines[index]
        machine.kill()
        machine.host = dataclasses.replace(machine.host, as_cron=not machine.host.as_cron)
        machine.clock = minute + 20
        if isinstance(machine, CronPass):
            machine.install_pass()
    fleet.run()


def separate_databases(fleet):
    """The control: hosts that share no claims must each start every job, and faults() must report that."""
    server = fleet.start_server()
    for number, (kind, host) in enumerate(zip(fleet.kinds, HOSTS)):
        fleet.settings["NETFLOCK_URL"] = f"{url(server)}/{number}"
        fleet.add(kind, host).write(CRONTAB, crontab({"daily": "15 3 * * *"}))
    fleet.health = None
    fleet.run()
    fleet.expect("daily", [at("03:15")])
    fleet.verify(fleet.faults(), "the repeated starts are not reported")
    fleet.expect("daily", [at("03:15")] * 2)


@dataclasses.dataclass
class Scenario:
    name: str
    play: object  # a function of a Fleet
    firsts: tuple = (CronPass, Loop)  # it runs once for each of these forms of the first host
    zone: str = "UTC"
    begin: int = at("03:09:30")
    end: int = at("03:24:30")


def clock_change(source, firsts):
    """SOURCE is a scenario of cron.py.  The other hosts lag, so they cannot hide a start that the first omits."""
    hosts = [HOSTS[0], *(dataclasses.replace(host, skew=host.skew - 5, boots=max(host.boots, source.begin + 30))
                         for host in source.hosts[1:])]

    def play(fleet):
        jobs = {f"job{number}": times for number, times in enumerate(source.dues)}
        fleet.start_server()
        fleet.deploy(crontab(jobs), hosts)
        fleet.check_seconds = 5 * MINUTE
        fleet.run()
        fleet.found += [f"the first host has omitted: {start}" for start in fleet.starts() if start.host != "a"]
        for job, times in jobs.items():
            fleet.expect(job, source.dues[times])

    return Scenario(source.name, play, firsts, source.zone, source.begin, source.end)


def scenarios(long):
    both = (CronPass, Loop)
    one, other = (both, both) if long else ((CronPass,), (Loop,))
    yield Scenario("a two-minute outage", outage, one)
    yield Scenario("the death of the Sentinels' master", functools.partial(failover, planned=False), other)
    yield Scenario("SENTINEL FAILOVER", functools.partial(failover, planned=True), one)
    yield Scenario("a failed attempt", failed_attempt, other)
    yield clock_change(cron.spring(), other)
    yield clock_change(cron.autumn(), one)
    yield Scenario("the death of two idle hosts", idle_death)
    yield Scenario("a host's death during two jobs", death_during_jobs)
    yield Scenario("a rolling edit", rolling_edit, end=at("03:45:30"))
    yield Scenario("a switch to --as-cron and back", switch_as_cron, other, end=at("03:15:30"))
    yield Scenario("the control with separate databases", separate_databases, one)
    if long:
        first = int(os.environ.get("TEST_SEED", 1))
        for seed in range(first, first + RANDOM_EDITS):
            yield Scenario(f"random rolling edit {seed}", functools.partial(random_edit, seed=seed), (both[seed % 2],),
                           end=at("03:55:30"))
        for number, source in enumerate(cron.all_clock_changes()):
            yield clock_change(source, (both[number // 2 % 2],))


def run(scenario, first):
    """Return the faults, and a summary."""
    began = time.monotonic()
    with Fleet(first, scenario.zone, scenario.begin, scenario.end) as fleet:
        try:
            scenario.play(fleet)
        except Exception:
            return [traceback.format_exc(), *fleet.complaints()], "aborted"
    seconds = time.monotonic() - began
    counts = collections.Counter(start.host for start in fleet.starts())
    shares = ", ".join(f"{counts[each.host.name]} on {each.host.name} ({each.form})" for each in fleet.machines)
    return fleet.faults(), f"{sum(fleet.expected.values())} starts expected; {shares}; {seconds:.1f} s"


def main(words):
    tap, part = Tap(limit=20), " ".join(word for word in words if word != "--long")
    with concurrent.futures.ThreadPoolExecutor(PARALLEL) as pool:
        runs = {f"{scenario.name}, with {first.form} on the first host": pool.submit(run, scenario, first)
                for scenario in scenarios("--long" in words) if part in scenario.name for first in scenario.firsts}
        for name, future in runs.items():
            faults, summary = future.result()
            tap.check(not faults, f"{name}: no start is missing or extra", faults)
            tap.note(summary)
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
