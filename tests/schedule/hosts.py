# SPDX-License-Identifier: MIT
"""Hosts that run Debian's cron, and one server, in simulated time.

Each host has its own name, processes, /etc, /run and /var/spool.  libfaketime gives its cron and its jobs a wall clock
that stands still until simulate() moves it.  That happens only while every cron sleeps and no job runs, so the load of
this machine cannot change what a clock shows.  Hosts that wake up in the same second race in real time, and netflock's
timeouts are real too.  Times are seconds since 1970.
"""

import contextlib
import dataclasses
import glob
import math
import os
import pathlib
import select
import shlex
import subprocess
import time

from runner.jobs import ROOT
from runner.launcher import DIE_WITH_PARENT, Server
from runner.pace import factor

BUILD = pathlib.Path(ROOT, "build")
NETFLOCK = os.path.abspath(os.environ.get("NETFLOCK") or BUILD / "netflock")
PATIENCE_SECONDS = 60  # for the jobs of one minute
NAMESPACES = ["unshare", "--mount", "--uts", "--pid", "--kill-child", "--mount-proc"]
# libfaketime keeps files in /dev/shm.
BOOT = """hostname "$0"
mount -n -t tmpfs shm /dev/shm
for path in /var/spool /run /etc; do mount -n --bind ".$path" "$path"; done
exec env -i "$@"
"""
FILES = {
    "etc/passwd": "root:x:0:0::/:/bin/sh\n",
    "etc/group": "root:x:0:\n",
    "etc/pam.d/cron": "".join(f"{kind} required pam_permit.so\n" for kind in ("auth", "account", "session")),
    "etc/start": 'echo "start $1 ${NETFLOCK_DUE:--1}" >>/run/events\n',
    "run/events": "",
}


@dataclasses.dataclass(frozen=True)
class Host:
    name: str
    skew: int = 0  # its clock is so far ahead
    frozen: tuple = (0, 0)  # nothing runs on it between these readings of its clock
    boots: int = 0  # the reading at which it comes up, if that is after the others


@dataclasses.dataclass(frozen=True)
class Job:
    name: str
    schedule: str
    options: tuple


@dataclasses.dataclass
class Event:
    kind: str  # "start" of the command, "exit" of netflock, or "output"
    job: str
    value: object  # NETFLOCK_DUE or -1, the status, or the text
    host: str
    clock: int  # of that host


def faketime_settings(clock):
    libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    if not libraries or not (BUILD / "cron").exists():
        raise FileNotFoundError("libfaketime or build/cron is missing: 'sh bootstrap.sh suite' fetches them")
    return {"LD_PRELOAD": libraries[0], "FAKETIME": "%", "FAKETIME_FOLLOW_FILE": clock, "FAKETIME_NO_CACHE": 1,
            "FAKETIME_DONT_FAKE_MONOTONIC": 1, "NO_FAKE_STAT": 1}


def crontab(jobs, settings):
    lines = [f"{name}={value}" for name, value in settings.items()]
    for job in jobs:
        call = shlex.join([NETFLOCK, *job.options, job.name, "--", "sh", "/etc/start", job.name])
        lines.append(f'{job.schedule} root {{ {call}; echo "exit {job.name} $?"; }} >>/run/events 2>&1')
    return "\n".join([*lines, ""])


class Cron:
    """The cron of HOST, from the reading BEGIN of its clock to the reading END."""

    def __init__(self, host, directory, begin, end):
        self.host, self.root, self.end = host, pathlib.Path(directory, host.name), end
        self.clock = max(begin, host.boots)  # the reading at which it runs next
        self.settings = faketime_settings(self.root / "clock")
        self.process, self.seen = None, 0

    def install(self, zone, jobs, url):
        settings = dict(self.settings, MAILTO='""', NETFLOCK_URL=url,
                        NETFLOCK_CONNECT_TIMEOUT=f"{PATIENCE_SECONDS // 2}s")
        for path in ("etc/pam.d", "etc/cron.d", "run", "var/spool/cron/crontabs"):
            (self.root / path).mkdir(parents=True)
        for path, text in {**FILES, "etc/crontab": crontab(jobs, settings), "clock": ""}.items():
            (self.root / path).write_text(text)
            (self.root / path).chmod(0o644)  # cron ignores a crontab that others may write
        (self.root / "etc/localtime").symlink_to(f"/usr/share/zoneinfo/{zone}")

    @property
    def wakes(self):
        """By the true time."""
        return self.clock - self.host.skew if self.clock <= self.end else math.inf

    def wake(self):
        # libfaketime may be off by microseconds, so stay clear of the second's beginning.
        os.utime(self.root / "clock", (self.clock + 0.5,) * 2)
        if self.process:
            self.process.stdin.write(b"\n")
            return
        settings = dict(self.settings, LD_PRELOAD=f"{BUILD}/tools/cronshim.so:{self.settings['LD_PRELOAD']}")
        self.process = subprocess.Popen(
            [*DIE_WITH_PARENT, *NAMESPACES, "sh", "-ec", BOOT, self.host.name,
             *(f"{name}={value}" for name, value in settings.items()), BUILD / "cron", "-f", "-L", "0"],
            cwd=self.root, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def wait_until_asleep(self):
        """Return the events since wake()."""
        ready = select.select([self.process.stdout], [], [], PATIENCE_SECONDS * factor())[0]
        if not ready or not (seconds := self.process.stdout.readline()):
            raise ChildProcessError(f"the cron of {self.host.name} has ended, or one of its jobs hangs")
        lines = (self.root / "run/events").read_text().splitlines()[self.seen:]
        self.seen += len(lines)
        events = [self.event(line) for line in lines]
        self.clock += int(seconds)
        if self.host.frozen[0] <= self.clock < self.host.frozen[1]:
            self.clock = self.host.frozen[1]
        return events

    def event(self, line):
        if not line.startswith(("start ", "exit ")):
            return Event("output", "", line, self.host.name, self.clock)
        kind, job, value = line.split()
        return Event(kind, job, int(value), self.host.name, self.clock)

    def halt(self):
        if self.process:
            self.process.stdin.close()
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(5 * factor())
            self.process.kill()
            self.process.wait()
            self.process.stdout.close()


class SteppedServer(Server):
    """Its clock shows the true simulated time, so --min-hold expires as it would in reality."""

    def __init__(self, directory):
        self.file, self.offset_ms = pathlib.Path(directory, "offset"), -math.inf
        shim = {"SERVER_PRELOAD": f"{BUILD}/tools/clockshim.so", "CLOCKSHIM": str(self.file)}
        super().__init__(directory, environment={**os.environ, **shim})

    def advance(self, now):
        self.offset_ms = max(self.offset_ms, round((now - time.time()) * 1000))
        self.file.with_suffix(".new").write_text(str(self.offset_ms))
        self.file.with_suffix(".new").replace(self.file)


def simulate(directory, scenario):
    """Return all events, in the order of the true time."""
    crons = [Cron(host, directory, scenario.begin, scenario.end) for host in scenario.hosts]
    server, events = SteppedServer(directory), []
    with contextlib.ExitStack() as stack:
        stack.callback(server.kill)
        server.advance(min(cron.wakes for cron in crons))
        server.start()
        for cron in crons:
            stack.callback(cron.halt)
            cron.install(scenario.zone, scenario.jobs, f"unix://{server.address}")
        while (now := min(cron.wakes for cron in crons)) < math.inf:
            server.advance(now)
            awake = [cron for cron in crons if cron.wakes == now]
            for cron in awake:
                cron.wake()
            for cron in awake:
                events += cron.wait_until_asleep()
    return events
