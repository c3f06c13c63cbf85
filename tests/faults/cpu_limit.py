#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor limit=720 plain-only alone short='--rounds 1'
"""Every form of holding a lock, stopped in every way, under a container's CPU limit of 100m (TAP).

usage: cpu_limit.py [--rounds N] [--verbose] [FORM/STOP/LOAD]...

The operands are shell patterns that choose cells.  Each cell runs five times, because some faults show only in every
second run.  --verbose prints the times of each run.

Each run has its own control group and server, and netflock has its default settings.  The job needs KILL.  A second job
waits outside the group, and the oracle is that of interruptions.py.  Runs with the same stop and load form a wave, and
wait out their leases together.
"""

import argparse
import collections
import contextlib
import fnmatch
import itertools
import os
import shlex
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../lib")))
from interruptions import FORMS, Contest, Failure, await_true, workplace  # noqa: E402
from runner import pace  # noqa: E402
from runner.tap import MISSING_PRIVILEGE, Tap  # noqa: E402
from tools.children import send  # noqa: E402
from tools.metronome import boottime  # noqa: E402
from tools.program import TOOLS  # noqa: E402
from tools.servers import Servers  # noqa: E402

KILL_AFTER = 5  # the default; all times are in seconds
LATE = 3  # for KILL: in this time, the whole group gets 0.3 s of a processor
IDLE = 4  # for the hand-over, which follows a search of the host
STEADY = 4  # under the limit before the stop; the manual promises nothing on a host that has suddenly slowed down
MAX_RUNTIME = 12

# The number of jobs in a run, of idle children in a job, of other processes on the host, and of runs in a wave.
Load = collections.namedtuple("Load", "jobs children strangers runs")
LOADS = {
    "crowded-host": Load(jobs=1, children=200, strangers=2000, runs=10),
    "large-job": Load(jobs=1, children=2500, strangers=0, runs=3),
    "many-jobs": Load(jobs=40, children=0, strangers=200, runs=5),
}
# Only a call with a command has a status.  The worker may get one TERM from netflock, and one as a member of the group.
Stop = collections.namedtuple("Stop", "act status terms", defaults=(None, 1))
STOPS = {
    "outage": Stop(lambda job: job.cut_off(), status=76),
    "reset": Stop(lambda job: job.reset(), status=76),
    "reset-now": Stop(lambda job: job.reset("--now"), status=76),
    "max-runtime": Stop(lambda job: None, status=124),
    # As with flock(1), a signal to the link does not reach its command.
    "term": Stop(lambda job: send(signal.SIGTERM, int(job.read("shell")) if job.form == "link" else job.first.pid)),
    "term-group": Stop(lambda job: os.killpg(job.first.pid, signal.SIGTERM), terms=2),
}
INTERRUPTIONS = ("term", "term-group")
CELLS = [f"{form}/{stop}/crowded-host" for stop in STOPS for form in ("command", "--pid", "descriptor", "link")
         if stop != "max-runtime" or form == "command"] + ["command/outage/large-job", "link/outage/many-jobs"]


def stretch(seconds):
    """The machine's whole factor would excuse a lock that is idle for 5 to 8 s, as under 1.6.0."""
    return seconds * min(pace.factor(), 1.2)


class Group:
    """A control group of version 1 or 2.  Raises OSError if none can be made."""

    def __init__(self):
        top = Path("/sys/fs/cgroup")
        self.is_v1 = (top / "cpu" / "cpu.cfs_quota_us").exists()
        self.path = Path(tempfile.mkdtemp(prefix="netflock-test-", dir=top / "cpu" if self.is_v1 else top))
        self.quota = self.path / ("cpu.cfs_quota_us" if self.is_v1 else "cpu.max")
        if not self.quota.exists():
            self.path.rmdir()
            raise OSError("no CPU controller")

    def limit(self, applies):
        """The quota is in microseconds for each period, which has 100 ms by default."""
        self.quota.write_text("10000" if applies else "-1" if self.is_v1 else "max")

    def start(self, line, **options):
        words = ["env", "--default-signal", "sh", "-c", f'echo $$ >"$0" && exec {line}', self.path / "cgroup.procs"]
        return subprocess.Popen(words, stdin=subprocess.DEVNULL, start_new_session=True, **options)

    def pids(self):
        return set(map(int, (self.path / "cgroup.procs").read_text().split()))

    def close(self):
        self.limit(False)
        while pids := self.pids():
            send(signal.SIGKILL, *pids)
            time.sleep(0.02)
        self.path.rmdir()


class Job(Contest):
    """The job runs in GROUP, and reaches the server through a link."""

    def __init__(self, cell, group, server, directory):
        super().__init__(server, directory.parent.parent, directory)
        self.form, self.stop, self.load = cell.split("/")
        self.group, self.link = group, Path(server.directory, "link")
        self.first = self.stopped = None

    def start(self):
        children, line = LOADS[self.load].children, FORMS[self.form]
        # After an interruption, a process that has the descriptor would keep the lock.  The link's descriptor is 3.
        closed = "3>&- 9>&-" * (self.stop in INTERRUPTIONS)
        others = (f"mkfifo up; crowd crowd {children} >up {closed} & read -r _ <up\n"
                  "(until [ -e go ]; do sleep 0.5; done; setsid -f bystander service) >/dev/null 2>&1 3>&- 9>&- &\n")
        # The worker is the youngest process, and as deep in the tree as any, so that it is the last one to get KILL.
        step = "worker count progress >terms; true"
        script = f"{others}sh -c \"trap '' TERM; {step}\" {closed}; true" if children else step
        (self.directory / "before").touch()
        (self.directory / "job").write_text(f"echo $$ >shell\n{script}\n")
        if self.stop == "max-runtime":
            seconds = round(stretch(MAX_RUNTIME))
            line, self.stopped = line.replace("netflock", f"netflock -T {seconds}"), boottime() + seconds
        self.first = self.group.start(f"{line} 2>said", cwd=self.directory,
                                      env={**self.env, "NETFLOCK_URL": f"unix://{self.link}"})

    def cut_off(self):
        """The next job connects again, and keeps its position."""
        if self.link.exists():
            self.link.unlink()
            for kind in "normal", "pubsub":
                self.server.probe("CLIENT", "KILL", "TYPE", kind)

    def service(self):
        """A set with the pid of the service, which is empty unless that is alive."""
        return set(map(int, self.read("service.pid").split())) & self.group.pids()

    def has_ended(self):
        return None not in (self.first.poll(), self.next.poll())

    def faults(self, verbose):
        if not self.read("next"):
            return ["the lock did not pass on"]
        stop, worked, passed = STOPS[self.stop], self.times("progress")[-1], self.times("next")[0]
        late, idle, terms = worked - self.stopped - KILL_AFTER, passed - worked, self.read("terms").count("\n")
        if verbose:
            print(f"# {self.form}/{self.stop}/{self.load}: worked for {worked - self.stopped:.1f} s after the stop, "
                  f"idle for {idle:.1f} s, {terms} TERM, status {self.first.returncode}")
        # In an outage, the end of the lease decides when the job must be dead, and when the lock passes on.
        is_timed = self.stop != "outage"
        has_status = stop.status and self.form in ("command", "link")
        spares = self.read("service.pid") and (self.stop in INTERRUPTIONS or self.form != "command")
        overlap = self.overlap()
        checks = {
            "the job ended before its stop": worked < self.stopped,
            overlap: overlap and self.stop != "reset-now",  # docs/guarantees.md allows that one
            f"KILL came {late:.1f} s late": is_timed and late > stretch(LATE),
            f"the lock was idle for {idle:.1f} s": is_timed and idle > stretch(IDLE),
            f"TERM came {terms} times": terms > stop.terms,
            f"the status was {self.first.returncode}": has_status and self.first.returncode != stop.status,
            "the service was stopped": spares and not self.service(),
            "processes were left": self.group.pids() != self.service(),
        }
        return [text for text, failed in checks.items() if failed]

    def close(self):
        for process in filter(None, (self.first, self.next)):
            process.kill()
            process.wait()


def start_run(cell, root, stack):
    """Returns its jobs.  STACK ends all that the run has started."""
    home = Path(tempfile.mkdtemp(dir=root))
    server = stack.enter_context(Servers(home)).start(unix=True)
    Path(server.directory, "link").symlink_to(server.address)
    group = stack.enter_context(contextlib.closing(Group()))
    jobs = [Job(cell, group, server, Path(tempfile.mkdtemp(dir=home))) for _ in range(LOADS[cell.split("/")[2]].jobs)]
    for job in jobs:
        stack.enter_context(contextlib.closing(job)).start()
    for job in jobs:
        job.queue_next("-q")
    return jobs


def play(jobs):
    for job in jobs:
        job.group.limit(True)
        (job.directory / "go").touch()
    for job in jobs:
        await_true("the service did not start", lambda: job.service() or not LOADS[job.load].children)
    time.sleep(STEADY)
    for job in jobs:
        job.stopped = job.stopped or boottime()
        STOPS[job.stop].act(job)
    with contextlib.suppress(Failure):  # faults() says more exactly what is missing
        await_true("", lambda: all([job.has_ended() for job in jobs]), 45)  # a list, so that each job is reaped at once
    for job in jobs:  # no bound is promised for the return of a call whose job is dead
        job.group.limit(False)
    with contextlib.suppress(Failure):
        await_true("", lambda: all([job.has_ended() and job.group.pids() == job.service() for job in jobs]), 20)


def run_wave(cells, load, root, verbose):
    """Returns for each of CELLS what went wrong, or ""."""
    with contextlib.ExitStack() as stack:
        host = stack.enter_context(contextlib.closing(Group()))  # without a limit
        line = f"{shlex.quote(str(TOOLS / 'crowd'))} strangers {load.strangers}"
        crowd = stack.enter_context(host.start(line, cwd=root, stdout=subprocess.PIPE))
        stack.callback(crowd.kill)
        try:
            if not crowd.stdout.readline():
                raise Failure("the host's other processes did not start")
            runs = [start_run(cell, root, stack) for cell in cells]
            play(sum(runs, []))
        except Failure as failure:
            return [str(failure)] * len(cells)
        return [describe(jobs, verbose) for jobs in runs]


def describe(jobs, verbose):
    bad = [f"{', '.join(faults)}; said: {job.read('said')!r}" for job in jobs if (faults := job.faults(verbose))]
    return f"{len(bad)} of {len(jobs)} jobs, such as: {bad[0]}" if bad and len(jobs) > 1 else "".join(bad)


def run_all(cells, options, root, tap):
    for (_, name), alike in itertools.groupby(cells, lambda cell: cell.split("/")[1:]):
        alike, load, results = list(alike), LOADS[name], []
        runs = alike * options.rounds
        for at in range(0, len(runs), load.runs):
            results += run_wave(runs[at:at + load.runs], load, root, options.verbose)
        for cell in alike:
            failures = [text for run, text in zip(runs, results) if run == cell and text]
            tap.check(not failures, f"{cell}: {len(failures)} of {options.rounds} failed", failures)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     usage=argparse.SUPPRESS)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--verbose", action="store_true")
    parser.add_argument("cells", nargs="*", default=["*"])
    options, tap = parser.parse_args(), Tap()
    cells = [cell for cell in CELLS if any(fnmatch.fnmatchcase(cell, pattern) for pattern in options.cells)]
    try:
        Group().close()
    except OSError:
        tap.check(True, f"a CPU limit # skip {MISSING_PRIVILEGE}control groups")
        return tap.finish()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that the groups are removed
    with workplace("cpu") as root:
        run_all(cells, options, root, tap)
    return tap.finish() or not cells


if __name__ == "__main__":
    sys.exit(main())
