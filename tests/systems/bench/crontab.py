#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The rows "crontab": what a pass, a takeover and an idle --loop cost, with 100 and 1,000 jobs.

usage: crontab.py NETFLOCK ROUNDS [--as-cron]    --as-cron: only the rows for that option

It starts a server of its own, beside the socket that $NETFLOCK_URL names.
The server's costs are in the unit of cost.py.  Every job prints its name, which shows each start.
"""

import contextlib
import json
import os
import random
import re
import shlex
import shutil
import subprocess
import sys
import time
from pathlib import Path
from statistics import median

import cost
from common import row, workplace
from tools.servers import Servers, url, wait_until

SIZES = (100, 1000)
MINUTE = 60
IDLE_HOURS = 12
HEADS = {"same file": "", "own variable": "NODE={}\n"}
# Followed by a host name and a command.
ON_HOST = ["unshare", "--uts", *(["--map-root-user"] if os.getuid() else []), "sh", "-c", 'hostname "$0" && exec "$@"']


def avoid_minute_change(margin=10):
    if not 2 < time.time() % MINUTE < MINUTE - margin:
        time.sleep((2 - time.time()) % MINUTE)


def run(argv, starts):
    """Return the seconds that ARGV takes.  It must start exactly the jobs STARTS."""
    began = time.monotonic()
    done = subprocess.run(argv, capture_output=True, text=True)
    took, started = time.monotonic() - began, done.stdout.split()
    if done.returncode != 0 or sorted(started) != sorted(starts):
        sys.exit(f"{shlex.join(argv)}: status {done.returncode}, {len(started)} of {len(starts)} starts\n"
                 f"{done.stderr[:500]}")
    return took


class Crontab:
    """SIZE jobs that were due HOURS_AGO, after their first pass.  Only a job of the current minute starts in that."""

    def __init__(self, size, hours_ago, *options):
        avoid_minute_change()
        name, due = f"shop-{random.getrandbits(32):08x}", time.gmtime(time.time() - 3600 * hours_ago)
        self.size, self.schedule = size, f"{due.tm_min} {due.tm_hour} * * *"
        self.names = [f"{name}/{n}" for n in range(size)]
        self.argv = [NETFLOCK, "--crontab", name, *options, name]
        Path(name).write_text("".join(f"# netflock: {n}\n{self.schedule} echo {name}/{n}\n" for n in range(size)))
        os.chmod(name, 0o600)
        run(self.argv, [] if hours_ago else self.names)


class SeparateCalls:
    """A script that starts a call for each job of CRONTAB, side by side as cron does, after its first run."""

    def __init__(self, crontab):
        self.names = [f"separate-{name}" for name in crontab.names]
        self.argv = ["/bin/sh", f"separate-{crontab.size}"]
        calls = ([NETFLOCK, "--schedule", crontab.schedule, name, "-c", f"echo {name}"] for name in self.names)
        Path(self.argv[1]).write_text("".join(f"{shlex.join(call)} &\n" for call in calls) + "wait\n")
        run(self.argv, self.names)


def count_resources(server, what, argv):
    def connections():
        return int(server.info("stats")["total_connections_received"])

    before = connections()
    run(["strace", "-o", "trace", "-e", "trace=%process", *argv], [])
    trace = Path("trace").read_text().split(f'execve("{NETFLOCK}"', 1)[1]  # ON_HOST has its own fork
    row("crontab", f"{what}, connections", connections() - before - 1, "", 1)  # INFO has its own
    row("crontab", f"{what}, forks", len(re.findall(r"^(clone3?|v?fork)\(", trace, re.M)), "", 0)


def units_per_pass(server, argv, rounds):
    unit, passes = kinds = cost.unit(server), cost.OtherClient("a pass", lambda: argv)
    return median(took[passes] / took[unit] for took in cost.in_random_order(server, kinds, rounds))


def measure_idle(server, size, rounds, *options):
    crontab, what = Crontab(size, IDLE_HOURS, *options), " ".join((f"{size} jobs, idle", *options))
    count_resources(server, what, crontab.argv)
    row("crontab", f"{what}, server units", units_per_pass(server, crontab.argv, rounds), "x", 3)


def measure_claimed(server, crontab, rounds):
    what = f"{crontab.size} jobs, all claimed"
    count_resources(server, what, crontab.argv)
    row("crontab", f"{what}, server units per job",
        units_per_pass(server, crontab.argv, rounds) / crontab.size, "x", 0.5)


def measure_due(server, crontab, rounds):
    def seconds(kind):
        cost.make_due(server, kind.names)
        return run(kind.argv, kind.names)

    what, calls = f"{crontab.size} jobs, all due", SeparateCalls(crontab)
    results = [{kind: seconds(kind) for kind in random.sample([crontab, calls], 2)} for _ in range(rounds)]
    row("crontab", f"{what}, a pass", median(took[crontab] for took in results), "s")
    row("crontab", f"{what}, a pass / separate calls", median(took[crontab] / took[calls] for took in results), "x", 1)


class SilentCrontab:
    """SIZE jobs without a comment, after their first pass.  They print their names only to a file."""

    def __init__(self, size, *options):
        avoid_minute_change()
        name, due = f"shop-{random.getrandbits(32):08x}", time.gmtime()
        self.size, self.argv = size, [NETFLOCK, "--crontab", name, "--grace", "1h", *options, name]
        Path(name).write_text("".join(f"{due.tm_min} {due.tm_hour} * * * echo {n} >>starts\n" for n in range(size)))
        os.chmod(name, 0o600)
        self.time_pass()
        listed = json.loads(subprocess.check_output([NETFLOCK, "status", "--all", "--json", f"{name}/*"]))
        self.names = [job["name"] for job in listed if job.get("schedule")]

    def time_pass(self):
        Path("starts").write_text("")
        took, started = run(self.argv, []), Path("starts").read_text().split()
        if sorted(map(int, started)) != list(range(self.size)):
            sys.exit(f"{shlex.join(self.argv)}: {len(started)} of {self.size} starts")
        return took


def measure_silent(server, what, rounds):
    def seconds(kind):
        cost.make_due(server, kind.names)
        return kind.time_pass()

    default, as_cron = kinds = SilentCrontab(SIZES[0]), SilentCrontab(SIZES[0], "--as-cron")
    results = [{kind: seconds(kind) for kind in random.sample(kinds, 2)} for _ in range(rounds)]
    row("crontab", f"{default.size} silent jobs, {what}, --as-cron / without",
        median(took[as_cron] / took[default] for took in results), "x", 1.3)


def measure_as_cron(server, rounds):
    if shutil.which("sendmail", path=f"{os.environ['PATH']}:/usr/sbin"):
        print("crontab.py: no row for a host without a sendmail, because this one has one", file=sys.stderr)
    else:
        measure_silent(server, "no sendmail", rounds)
    Path("sendmail").write_text("#!/bin/sh\ncat >>mail\n")
    os.chmod("sendmail", 0o700)
    os.environ["PATH"] = f"{os.getcwd()}:{os.environ['PATH']}"
    measure_silent(server, "sendmail", rounds)
    if os.path.exists("mail"):
        sys.exit("a silent job has caused a mail")


class Fleet:
    """Two hosts with SIZE unnamed jobs, which the active one has started.  Each file begins with HEAD for its host."""

    def __init__(self, size, head):
        avoid_minute_change()
        name, self.minute = f"shop-{random.getrandbits(32):08x}", time.time() // MINUTE
        self.names = [str(n) for n in range(size)]
        jobs = "".join(f"* * * * * echo {n}\n" for n in self.names)
        self.active, self.standby = (self.host(name, host, head.format(host) + jobs) for host in "ab")
        run(self.active, self.names)
        self.serve_minute()
        run(self.standby, [])

    @staticmethod
    def host(name, host, text):
        file = Path(f"{name}.{host}")
        file.touch(0o600)
        file.write_text(text)
        return [*ON_HOST, host, NETFLOCK, "--crontab", str(file), name]

    def serve_minute(self):
        """The active host makes a pass, early enough for a measurement in the same minute."""
        avoid_minute_change(margin=20)
        previous, self.minute = self.minute, time.time() // MINUTE
        run(self.active, self.names if self.minute > previous else [])


def measure_standby(server, fleet, what, rounds):
    def units():
        fleet.serve_minute()
        return units_per_pass(server, fleet.standby, 1)

    fleet.serve_minute()
    count_resources(server, what, fleet.standby)
    row("crontab", f"{what}, server units", median(units() for _ in range(rounds)), "x", 4)


def measure_takeover(fleet, what):
    """The active host misses a minute.  The delay is from the standby's call to the output of its first job."""
    time.sleep(max(0, (fleet.minute + 1) * MINUTE - time.time()))
    avoid_minute_change(margin=20)
    began = time.monotonic()
    with subprocess.Popen(fleet.standby, stdout=subprocess.PIPE, text=True) as standby:
        starts = [(line.strip(), time.monotonic() - began) for line in standby.stdout]
    if standby.returncode != 0 or sorted(name for name, _ in starts) != sorted(fleet.names):
        sys.exit(f"{what}: status {standby.returncode}, {len(starts)} of {len(fleet.names)} starts")
    row("crontab", f"{what}, takeover delay", starts[0][1], "s", 10)


def measure_fleets(server, rounds):
    if subprocess.call([*ON_HOST, "a", "true"]) != 0:
        print("crontab.py: no rows for a standby, which needs a UTS namespace", file=sys.stderr)
        return
    for size in SIZES:
        fleets = {}
        for files, head in HEADS.items():
            what = f"{size} jobs, standby, {files}"
            fleets[what] = Fleet(size, head)
            measure_standby(server, fleets[what], what, rounds)
        for what, fleet in fleets.items():
            measure_takeover(fleet, what)


def status_field(process, name):
    return int(re.search(rf"^{name}:\s+(\d+)", Path(f"/proc/{process.pid}/status").read_text(), re.M)[1])


def measure_loops(server):
    """Watch one loop of each size for a minute, which has their second pass."""
    def requests():
        return int(re.search(r"calls=(\d+)", server.info("commandstats")["cmdstat_evalsha"])[1])

    crontabs = [Crontab(size, IDLE_HOURS) for size in SIZES]
    with contextlib.ExitStack() as stack:
        loops, before = [], requests()
        for crontab in crontabs:
            loops.append(stack.enter_context(subprocess.Popen([NETFLOCK, "--loop", "-q", *crontab.argv[1:]])))
            stack.callback(loops[-1].terminate)
        wait_until(lambda: requests() >= before + len(loops), "the loops have made a pass")
        time.sleep(1)  # for the rest of that pass
        avoid_minute_change()
        before, sleeps = requests(), [status_field(loop, "voluntary_ctxt_switches") for loop in loops]
        time.sleep(MINUTE)
        if requests() < before + len(loops):
            sys.exit("a loop has made no pass within a minute")
        for size, loop, slept in zip(SIZES, loops, sleeps):
            what = f"{size} jobs, idle --loop"
            row("crontab", f"{what}, wake-ups per minute", status_field(loop, "voluntary_ctxt_switches") - slept, "", 2)
            row("crontab", f"{what}, resident memory", status_field(loop, "VmRSS") * 1024 / 1e6, "MB", 5)
            row("crontab", f"{what}, peak memory", status_field(loop, "VmHWM") * 1024 / 1e6, "MB", 5)


def main(rounds, only_as_cron):
    with workplace(), Servers(".") as servers:
        server = servers.start()
        os.environ.update(NETFLOCK_URL=url(server), TZ="UTC")
        measure_as_cron(server, rounds)
        if only_as_cron:
            return
        for size in SIZES:
            measure_idle(server, size, rounds)
            measure_idle(server, size, rounds, "--attempts", "3")
            due = Crontab(size, 0, "--grace", "1h")  # so it stays due throughout
            measure_claimed(server, due, rounds)
            measure_due(server, due, rounds)
        measure_fleets(server, rounds)
        measure_loops(server)


if __name__ == "__main__":
    NETFLOCK = os.path.abspath(sys.argv[1])
    main(int(sys.argv[2]), sys.argv[3:] == ["--as-cron"])
