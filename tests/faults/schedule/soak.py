#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=crontab early limit=600 plain-only namespaces long='--seed $SEED'
"""Three hosts run one crontab in real time, and their server is away for 14 to 45 s around each minute.  Prints TAP.

No due time may be lost or start twice, each run must be recorded as a success, and the passes must be silent.  netflock
has its default settings.  Six such fleets run side by side, two of them with nothing but hourly lines.
Run it as root, or through tests/run.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import ctypes
import dataclasses
import itertools
import json
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../../lib")))
from fleet import crontab  # noqa: E402
from hosts import CRON_VARIABLES, CRONTAB, FILES, LOOP_NOTE, Host, System  # noqa: E402
from model import MINUTE, Entry, utc  # noqa: E402
from runner.tap import Tap  # noqa: E402
from tools.program import BUILD, NETFLOCK  # noqa: E402
from tools.resp import Connection  # noqa: E402
from tools.servers import Servers, url  # noqa: E402

JOBS = {"tick": "* * * * *", "queue": "* * * * *", "orders": "* * * * *", "limited": "* * * * *",
        "even": "*/2 * * * *", "odd": "1-59/2 * * * *", "report": "*/5 * * * *"}
OPTIONS = {"orders": "", "limited": "-T 30s", "odd": "", "hourly": ""}
RUN_SECONDS = 4  # a run lasts until its first renewal has failed, and ends within its lease
SHORTEST, LONGEST = 14, 45  # seconds of an outage
# At least, between two outages, so that no pass meets both.  A standby needs 2 s to reconnect and waits 5 s for the
# active host.  If another standby then takes over first, its next request comes 5 s later.
RECOVERY_SECONDS = 13
PASS_SCRIPTS, PASS_SECONDS = 20, 3  # an outage within a pass begins by either limit
CLONE_NEWNET = 0x40000000
# A loop logs an outage that its run survives.
OUTAGE_LOG = re.compile(r"netflock: shop/\S+: (cannot renew the lock|the lock is renewed again)")


def sleep_until(when):
    time.sleep(max(0, when - time.time()))


def isolate_network():
    """Give the calling thread and its future children a network of their own."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "cannot create a network namespace")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


@contextlib.contextmanager
def killed(server):
    server.kill()
    yield
    server.start()


@contextlib.contextmanager
def frozen(server):
    server.process.send_signal(signal.SIGSTOP)
    yield
    server.process.send_signal(signal.SIGCONT)


@contextlib.contextmanager
def unreachable(server):
    rules = "".join(f"tcp {port} {server.port} drop; " for port in ("sport", "dport"))
    subprocess.run(["nft", "table ip outage { chain in { type filter hook input priority 0; %s }; }" % rules],
                   check=True)
    yield
    subprocess.run(["nft", "delete table ip outage"], check=True)


@dataclasses.dataclass
class Outage:
    kind: object
    seconds: int
    lead: float = 0  # it begins so many seconds before the minute,
    scripts: int = 0  # or when the passes have called so many scripts,
    in_run: bool = False  # or when a job has started


def draw_outages(rng):
    """Each round has every kind before a pass, within one, and within a run."""
    cases = list(itertools.product((killed, frozen, unreachable), ("before", "pass", "run")))
    while True:
        for kind, moment in rng.sample(cases, len(cases)):
            seconds = rng.choice((LONGEST, rng.randint(SHORTEST, LONGEST), rng.randint(SHORTEST, LONGEST)))
            if moment == "run":
                yield Outage(kind, seconds, in_run=True)
            elif moment == "pass":
                yield Outage(kind, seconds, scripts=rng.randint(1, PASS_SCRIPTS))
            else:
                yield Outage(kind, seconds, lead=rng.uniform(0, rng.choice((1, seconds / 2))))


class RealHost(System):
    @property
    def clock(self):
        return int(time.time())

    def make_pass(self):
        self.spawn({**CRON_VARIABLES, **self.settings}, self.host.call(), stdin=subprocess.DEVNULL,
                   stderr=subprocess.DEVNULL)
        self.process.wait()

    def spawn_cron(self):
        self.install_calls([("* * * * *", "pass", self.host.call())])
        self.spawn({"LD_PRELOAD": f"{BUILD}/tools/cronshim.so", "CRONSHIM_REAL_TIME": 1},
                   [BUILD / "cron", "-f", "-L", "0"], stdin=subprocess.DEVNULL)


class Soak(contextlib.ExitStack):
    """FORMS has "cron" or "loop" for each host.  The first host makes a pass at once, and so becomes active."""

    def __init__(self, forms, as_cron, hourly=False):
        super().__init__()
        self.forms, self.as_cron, self.hourly = forms, as_cron, hourly
        self.server, self.hosts, self.jobs = None, [], {}
        self.minutes, self.starts, self.complaints, self.notes, self.failures = [], [], [], [], []

    def __str__(self):
        return ", ".join(self.forms) + " with --as-cron" * self.as_cron + ", hourly" * self.hourly

    def choose_jobs(self):
        """One hourly line is due in the first minute.  A fleet that has only such lines needs one for each minute."""
        hourly = [f"{time.gmtime(minute).tm_min} * * * *" for minute in self.minutes[:60]]
        others = {f"hourly{number}": times for number, times in enumerate(hourly[1:])} if self.hourly else JOBS
        self.jobs = {"hourly": hourly[0], **others}

    def boot(self):
        isolate_network()
        directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="soak.")))
        self.server = self.enter_context(Servers(directory)).start("appendonly yes")
        for name, form in zip("abc", self.forms):
            host = RealHost(Host(name, as_cron=self.as_cron), directory, "UTC")
            host.settings["NETFLOCK_URL"] = url(self.server)
            host.write(CRONTAB, crontab(self.jobs, {job: words for job, words in OPTIONS.items() if job in self.jobs}))
            host.write("etc/start", f"{FILES['etc/start']}sleep {RUN_SECONDS}\n")
            self.callback(host.kill)
            self.hosts.append(host)
            if host is self.hosts[0]:
                host.make_pass()
            {"cron": host.spawn_cron, "loop": host.spawn_loop}[form]()

    def await_scripts(self, count, minute):
        sleep_until(minute - 0.5)
        with contextlib.closing(Connection(self.server.address, PASS_SECONDS)) as monitor:
            with contextlib.suppress(TimeoutError):
                monitor.do("MONITOR")
                while count > 0 and time.time() < minute + PASS_SECONDS:
                    count -= '] "EVAL' in monitor.read()
                    monitor.socket.settimeout(max(0.001, minute + PASS_SECONDS - time.time()))

    def await_start(self, minute):
        while time.time() < minute + PASS_SECONDS and not any(start.value == minute for start in self.starts):
            time.sleep(0.01)
            self.collect_events()

    def collect_events(self):
        for event in (event for host in self.hosts for event in host.new_events()):
            if event.kind == "start":
                self.starts.append(event)
            elif self.forms["abc".index(event.host)] == "loop" and OUTAGE_LOG.match(str(event.value)):
                self.notes.append(event)
            elif event.is_complaint() and not LOOP_NOTE.match(str(event.value)):
                self.complaints.append(event)

    def play_minute(self, minute, outage):
        if outage.in_run:
            sleep_until(minute)
            self.await_start(minute)
        elif outage.scripts:
            self.await_scripts(outage.scripts, minute)
        else:
            sleep_until(minute - outage.lead)
        asked = time.time()
        with outage.kind(self.server):
            began = time.time()
            sleep_until(asked + outage.seconds)
        self.notes.append(f"{utc(minute)}: {outage.kind.__name__} from second {began - minute:.3f} "
                          f"to {time.time() - minute:.1f}" + f", after script {outage.scripts}" * bool(outage.scripts)
                          + ", after a start" * outage.in_run)
        sleep_until(asked + outage.seconds + RECOVERY_SECONDS)

    def collect_failures(self):
        result = subprocess.run([NETFLOCK, "history", "--failed", "--json", "--config", os.devnull, "shop/*"],
                                env={"NETFLOCK_URL": url(self.server)}, capture_output=True, check=False)
        self.failures = [f"{run['name']} has the status {run['status']}" for run in json.loads(result.stdout)]

    def play(self, outages):
        with self:
            first = int(time.time() + RUN_SECONDS + RECOVERY_SECONDS) // MINUTE * MINUTE + MINUTE
            self.minutes = range(first, first + len(outages) * MINUTE, MINUTE)
            self.choose_jobs()
            self.boot()
            sleep_until(time.time() + RECOVERY_SECONDS - 1)
            for minute, outage in zip(self.minutes, outages):
                self.play_minute(minute, outage)
            sleep_until(self.minutes.stop + RECOVERY_SECONDS)  # this pass may make up for the rarer jobs
            self.collect_events()
            self.collect_failures()

    def dues(self):
        return [(job, minute) for minute in self.minutes for job, times in self.jobs.items()
                if Entry(times).has(time.gmtime(minute))]

    def lost(self):
        started = {(start.job, start.value) for start in self.starts}
        return [f"{job} for {utc(due)}" for job, due in self.dues() if (job, due) not in started]

    def repeated(self):
        counts = collections.Counter((start.job, start.value) for start in self.starts)
        return [f"{job} for {utc(due)}" for (job, due), count in counts.items() if count > 1]

    def summary(self):
        shares = collections.Counter(start.host for start in self.starts if start.value in self.minutes)
        return f"{len(self.dues())} due times, {len(self.lost())} lost; starts: {dict(shares)}"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=int, default=3, help="how many have an outage (default: 3)")
    parser.add_argument("--seed", default="1")
    options, tap = parser.parse_args(), Tap(limit=20)
    outages = draw_outages(random.Random(options.seed))
    mixes = (("cron", "loop", "cron"), ("loop", "cron", "loop"))
    fleets = [Soak(forms, as_cron) for forms in mixes for as_cron in (True, False)]
    fleets += [Soak(forms, as_cron=True, hourly=True) for forms in mixes]
    plans = [list(itertools.islice(outages, options.minutes)) for _ in fleets]
    with concurrent.futures.ThreadPoolExecutor(len(plans)) as pool:
        list(pool.map(Soak.play, fleets, plans))
    for fleet in fleets:
        tap.check(not fleet.lost(), f"{fleet}: no due time is lost", fleet.lost())
        tap.check(not fleet.repeated(), f"{fleet}: none starts twice", fleet.repeated())
        tap.check(not fleet.failures, f"{fleet}: each run is recorded as a success", fleet.failures)
        tap.check(not fleet.complaints, f"{fleet}: the passes are silent", fleet.complaints)
        tap.note(*fleet.notes, fleet.summary())
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main())
