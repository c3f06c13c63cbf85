# SPDX-License-Identifier: MIT
"""Hosts that run Debian's cron or netflock --loop, and their servers, in simulated time.

Each host has its own name, processes, /etc, /run, /usr/sbin and /var/spool.  libfaketime gives its cron and its jobs a
wall clock that stands still until a Simulation moves it.  That happens only while every host sleeps and no job runs, so
the load of this machine cannot change what a clock shows.  Hosts that wake up in the same second race in real time, and
netflock's timeouts are real too, but a standby waits in simulated time (tools/sleepshim.c).
While a host has the file /run/overlap, its cron sleeps although jobs run, and the test must wait for their events.
Times are seconds since 1970.
"""

import contextlib
import dataclasses
import glob
import math
import os
import pathlib
import re
import select
import shlex
import subprocess
import tempfile
import time

from model import HOUR, MINUTE, utc
from runner.pace import factor
from tools.children import DIE_WITH_PARENT
from tools.program import BUILD, NETFLOCK
from tools.servers import Servers, url, wait_until

PATIENCE_SECONDS = 60  # for the jobs of one minute
NAMESPACES = ["unshare", "--mount", "--uts", "--pid", "--kill-child", "--mount-proc"]
# libfaketime keeps files in /dev/shm.
BOOT = """hostname "$0"
mount -n -t tmpfs shm /dev/shm
for path in /usr/sbin /var/spool /run /etc; do mount -n --bind ".$path" "$path"; done
cd /
exec env -i "$@"
"""
CRONTAB = "etc/shop.cron"
LOOP_LOG = re.compile(r"netflock: shop/\S+: (started as process \d+|ended after .+ with status 0)")  # not events
LOOP_NOTE = re.compile(rf"netflock: /{CRONTAB}:\d+: note: ")
CRON_VARIABLES = {"HOME": "/", "LOGNAME": "root", "PATH": "/usr/bin:/bin"}
FILES = {
    "etc/passwd": "root:x:0:0::/:/bin/sh\n",
    "etc/group": "root:x:0:\n",
    "etc/pam.d/cron": "".join(f"{kind} required pam_permit.so\n" for kind in ("auth", "account", "session")),
    "etc/start": 'echo "start $1 ${NETFLOCK_DUE:--1}" >>/run/events\n',
    "run/events": "",
    "clock": "",
}


@dataclasses.dataclass(frozen=True)
class Host:
    name: str
    skew: int = 0  # its clock is so far ahead
    frozen: tuple = (0, 0)  # nothing runs on it between these readings of its clock
    boots: int = 0  # the reading at which it comes up, if that is after the others
    as_cron: bool = False
    program: str = NETFLOCK

    def call(self, *options, name="shop"):
        """The command for a pass."""
        return [self.program, *options, "--crontab", f"/{CRONTAB}", *["--as-cron"] * self.as_cron, name]


@dataclasses.dataclass(frozen=True)
class Job:
    name: str
    schedule: str
    options: tuple


@dataclasses.dataclass
class Event:
    kind: str  # "start" of the command, "exit" of netflock, "mail" or "output"
    job: str
    value: object  # NETFLOCK_DUE or -1, the status, or the text
    host: str
    clock: int  # of that host

    def is_complaint(self):
        """Whether it is a message, or an exit status other than 0."""
        return self.kind != "start" and self.value != 0

    def __str__(self):
        return f"{self.kind} {self.job} on {self.host} at {utc(self.clock)}: {self.value}"


def faketime_settings(clock):
    libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    if not libraries or not (BUILD / "cron").exists():
        raise FileNotFoundError("libfaketime or build/cron is missing: 'sh bootstrap.sh suite' fetches them")
    return {"LD_PRELOAD": libraries[0], "FAKETIME": "%", "FAKETIME_FOLLOW_FILE": clock, "FAKETIME_NO_CACHE": 1,
            "FAKETIME_DONT_FAKE_MONOTONIC": 1, "NO_FAKE_STAT": 1}


def wait_for(condition, what):
    return wait_until(condition, what, PATIENCE_SECONDS * factor())


def assignments(settings):
    return [f"{name}={value}" for name, value in settings.items()]


class System:
    """The files and processes of HOST.  A subclass has a clock."""

    def __init__(self, host, directory, zone):
        self.host, self.root = host, directory / host.name
        self.settings = {}  # for netflock
        self.process, self.seen = None, 0
        for path in ("etc/pam.d", "etc/cron.d", "run", "usr/sbin", "var/spool/cron/crontabs"):
            (self.root / path).mkdir(parents=True)
        for path, text in FILES.items():
            self.write(path, text)
        self.set_zone(zone)

    def set_zone(self, zone):
        (self.root / "etc/localtime").unlink(missing_ok=True)
        (self.root / "etc/localtime").symlink_to(f"/usr/share/zoneinfo/{zone}")

    def write(self, path, text, mode=0o644):
        (self.root / path).write_bytes(text.encode())
        (self.root / path).chmod(mode)  # cron ignores a crontab that others may write

    def install_calls(self, calls):
        """Each of CALLS has a schedule, a name for its events, and the words of a command."""
        lines = [f'{schedule} root {{ {shlex.join(words)}; echo "exit {name} $?"; }} >>/run/events 2>&1'
                 for schedule, name, words in calls]
        self.write("etc/crontab", "\n".join([*assignments(self.settings), *lines, ""]))

    def enclose(self, settings, command):
        """Return the words that run COMMAND with the name and the files of this host, if started in its root."""
        return [*DIE_WITH_PARENT, *NAMESPACES, "sh", "-ec", BOOT, self.host.name, *assignments(settings), *command]

    def spawn(self, settings, command, **streams):
        self.process = subprocess.Popen(self.enclose(settings, command), cwd=self.root, bufsize=0, **streams)

    def spawn_loop(self):
        with open(self.root / "run/events", "ab") as log:
            self.spawn({**CRON_VARIABLES, **self.settings}, self.host.call("--loop"),
                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def new_events(self):
        lines = (self.root / "run/events").read_text().split("\n")[self.seen:-1]
        self.seen += len(lines)
        return [self.event(line) for line in lines if not LOOP_LOG.fullmatch(line)]

    def event(self, line):
        if not line.startswith(("start ", "exit ", "mail ")):
            return Event("output", "", line, self.host.name, self.clock)
        kind, job, value = line.split()
        return Event(kind, job, int(value), self.host.name, self.clock)

    def kill(self):
        """The kernel kills all processes of the host with its process 1."""
        if self.process:
            self.process.kill()
            self.process.communicate()
        self.process = None


class Machine(System):
    """A host in simulated time.  A subclass has boot(), resume() and next_reading() for process 1."""

    def __init__(self, host, simulation):
        super().__init__(host, simulation.directory, simulation.zone)
        self.end = simulation.end
        self.clock = max(simulation.begin, host.boots)  # the reading at which it runs next
        self.faketime = faketime_settings(self.root / "clock")
        self.settings = {**self.faketime, **simulation.settings}
        self.settings["LD_PRELOAD"] = f"{BUILD}/tools/sleepshim.so:{self.faketime['LD_PRELOAD']}"
        self.in_pass = False  # it sleeps in the middle of a pass
        self.resumed = None  # the reading at which process 1 last woke up
        self.write("etc/netflock.conf", simulation.configuration())
        self.sleeps, self.wakeups = (simulation.enter_context(self.fifo(path)) for path in ("run/asleep", "run/wake"))

    def fifo(self, path):
        os.mkfifo(self.root / path)
        return open(self.root / path, "r+b", buffering=0)

    @property
    def wakes(self):
        """By the true time."""
        return self.clock - self.host.skew if self.clock <= self.end or self.in_pass else math.inf

    def wake(self):
        # libfaketime reads whole seconds and may be microseconds behind, so the host may see the second before.
        os.utime(self.root / "clock", (self.clock,) * 2)
        if self.in_pass:
            self.wakeups.write(b"\n")
            return
        self.resumed = self.clock
        if self.process:
            self.resume()
        else:
            self.boot()

    def start(self, command, now, stdin=subprocess.DEVNULL):
        """Start COMMAND at the true time NOW, while process 1 sleeps.  Return the Popen."""
        os.utime(self.root / "clock", (now + self.host.skew,) * 2)
        settings = {**CRON_VARIABLES, **self.settings, **self.faketime}
        return subprocess.Popen(self.enclose(settings, command), cwd=self.root, text=True,
                                stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def rerun(self, name, now):
        """Run the job NAME by hand.  Return the CompletedProcess."""
        process = self.start(self.host.call("--rerun", name=name), now)
        printed = process.communicate(timeout=PATIENCE_SECONDS * factor())
        return subprocess.CompletedProcess(process.args, process.returncode, *printed)

    def await_sleep(self, *streams):
        """Return the one of STREAMS that reports a sleep, and the seconds."""
        ready = select.select(streams, [], [], PATIENCE_SECONDS * factor())[0]
        if not ready or not (seconds := ready[0].readline()):
            raise ChildProcessError(f"process 1 of {self.host.name} has ended, or a job hangs: {self.new_events()}")
        return ready[0], int(seconds)

    def wait_until_asleep(self):
        """Return the events since wake()."""
        reading = self.next_reading()
        events = self.new_events()
        self.clock = reading
        if self.host.frozen[0] <= self.clock < self.host.frozen[1]:
            self.clock = self.host.frozen[1]
        return events

    def kill(self):
        super().kill()
        self.clock, self.in_pass = math.inf, False


class Cron(Machine):
    """Process 1 is Debian's cron."""

    def boot(self):
        settings = dict(self.faketime, LD_PRELOAD=f"{BUILD}/tools/cronshim.so:{self.faketime['LD_PRELOAD']}")
        self.spawn(settings, [BUILD / "cron", "-f", "-L", "0"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def resume(self):
        self.process.stdin.write(b"\n")

    def next_reading(self):
        stream, seconds = self.await_sleep(self.sleeps, self.process.stdout)
        self.in_pass = stream is self.sleeps
        return (self.clock if self.in_pass else self.resumed) + seconds


class CronPass(Cron):
    """cron calls netflock for CRONTAB each minute."""

    form = "cron"

    def __init__(self, host, simulation):
        super().__init__(host, simulation)
        self.install_pass()

    def install_pass(self):
        self.install_calls([("* * * * *", "pass", self.host.call())])


class Passes(Cron):
    """Process 1 is a shell that starts each pass.  cron itself would make up for some of the skipped minutes."""

    detached = 0  # the passes that only wait for hanging jobs

    def next_pass(self):
        return (self.clock // MINUTE + 1) * MINUTE + 2

    def boot(self):
        call = shlex.join(["env", *(f"{name}={value}" for name, value in self.settings.items()), *self.host.call()])
        script = f'while {{ {{ {call}; echo "exit pass $?"; }} >>/run/events 2>&1; echo 60; }} & read -r _; do :; done'
        self.spawn(CRON_VARIABLES, ["sh", "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def await_sleep(self, *streams):
        stream, seconds = super().await_sleep(*streams)
        self.detached += seconds < 0
        return (self.process.stdout, MINUTE) if seconds < 0 else (stream, seconds)

    def await_detached(self):
        for _ in range(self.detached):
            self.await_sleep(self.process.stdout)
        self.detached = 0


class Loop(Machine):
    """Process 1 is netflock --loop for CRONTAB.  It makes its first pass in the minute in which cron would."""

    form = "--loop"

    def __init__(self, host, simulation):
        super().__init__(host, simulation)
        self.clock = self.next_pass()

    def next_pass(self):
        """cron wakes in second 2.  The loop is in turn earlier, simultaneous and later, so both forms must wait."""
        minute = self.clock // MINUTE + 1
        return minute * MINUTE + 1 + minute % 3

    def boot(self):
        self.spawn_loop()

    def resume(self):
        self.wakeups.write(b"\n")

    def new_events(self):
        return [event for event in super().new_events() if not LOOP_NOTE.match(str(event.value))]

    def next_reading(self):
        reading = self.clock + self.await_sleep(self.sleeps)[1]
        self.in_pass = reading // MINUTE == self.clock // MINUTE
        return reading if self.in_pass else self.next_pass()


class SteppedServers(Servers):
    """Their clocks show the true simulated time, so leases and --min-hold expire as they would in reality."""

    def __init__(self, directory):
        super().__init__(directory)
        self.file, self.offset_ms = pathlib.Path(directory, "offset"), -math.inf

    def start(self, *lines, options=()):
        if "--sentinel" in options:  # it keeps the real time, because a step would suspend it for 30 s
            return super().start(*lines, options=options)
        shim = {"SERVER_PRELOAD": f"{BUILD}/tools/clockshim.so", "CLOCKSHIM": str(self.file)}
        return super().start("repl-timeout 86400", *lines, options=options, environment={**os.environ, **shim})

    def reading(self):
        """Their clocks run on after advance()."""
        return time.time() + self.offset_ms / 1000

    def advance(self, now):
        self.offset_ms = max(self.offset_ms, round((now - time.time()) * 1000))
        self.file.with_suffix(".new").write_text(str(self.offset_ms))
        self.file.with_suffix(".new").replace(self.file)


class Simulation(contextlib.ExitStack):
    """Hosts in ZONE run from the reading BEGIN of their clocks to the reading END.

    Steps of use: enter it; start_server(), or start servers and put NETFLOCK_URL in the settings; add() each host and
    give it a crontab; run().  The events are in the order of the true time.
    """

    def __init__(self, zone, begin, end):
        super().__init__()
        self.zone, self.begin, self.end = zone, begin, end
        self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="cron.")))
        self.servers = self.enter_context(SteppedServers(self.directory))
        self.servers.advance(begin - HOUR)  # a fast host begins early
        self.settings, self.connect_seconds = {}, PATIENCE_SECONDS // 2
        self.machines, self.events = [], []

    def configuration(self):
        return f"connect-timeout = {self.connect_seconds}s\n"

    def start_server(self):
        server = self.servers.start()
        self.settings["NETFLOCK_URL"] = url(server)
        return server

    def status(self, *options):
        """Return the CompletedProcess.  Its output includes the errors."""
        return subprocess.run([NETFLOCK, "status", "--config", os.devnull, *options], env=self.settings, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def add(self, kind, host):
        machine = kind(host, self)
        self.callback(machine.kill)
        self.machines.append(machine)
        return machine

    def step(self, now):
        self.servers.advance(now)
        awake = [machine for machine in self.machines if machine.wakes == now]
        for machine in awake:
            machine.wake()
        for machine in awake:
            self.events += machine.wait_until_asleep()

    def run(self, until=math.inf):
        """Stop before the true time UNTIL."""
        while (now := min(machine.wakes for machine in self.machines)) < until:
            self.step(now)

    def complaints(self):
        return [event for event in self.events if event.is_complaint()]


def simulate(scenario):
    """Return the events of hosts whose cron calls netflock for each job."""
    calls = [(job.schedule, job.name, [NETFLOCK, *job.options, job.name, "--", "sh", "/etc/start", job.name])
             for job in scenario.jobs]
    with Simulation(scenario.zone, scenario.begin, scenario.end) as simulation:
        simulation.start_server()
        for host in scenario.hosts:
            simulation.add(Cron, host).install_calls(calls)
        simulation.run()
    return simulation.events
