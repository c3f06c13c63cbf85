# SPDX-License-Identifier: MIT
"""One run of netflock, and the record of what happened to it."""

import contextlib
import dataclasses
import select
import subprocess
import threading
import time

from tools.children import DIE_WITH_PARENT

# Before Python 3.11.5, vfork() blocks all threads until the child runs, which delays their timestamps under load.
subprocess._USE_VFORK = False

# The command tries a local flock, reports the result, the file and its due time, and keeps the flock until its standard
# input is closed.
COMMAND = ('exec 9>>"{file}"; if flock -n {mode} 9; then how=alone; else how=overlap; fi; '
           'echo "$how,{file},$NETFLOCK_DUE"; read -r _; exit 0')
# A command that ends at TERM would hide a KILL that comes too late.
IGNORE_TERM = "trap '' TERM; "


@dataclasses.dataclass(frozen=True)
class Lock:
    name: str
    options: tuple = ()  # every job of this lock has them
    slots: int = 1
    once: bool = False  # a second run is a double run
    spanned: bool = False  # its holders run during the whole operation
    cut_off: bool = False  # these holders run on the host that a partition cuts off


@dataclasses.dataclass(frozen=True)
class Host:
    """Where a job runs."""

    program: str
    url: str
    site: object = None  # a Site, or None for the drill's own namespaces
    cut_off: bool = False  # a partition leaves it with the old master


class Job:
    """The times are those of time.monotonic(), or None if the event has not happened."""

    def __init__(self, lock, options, seconds, may_be_busy, due=None):
        self.lock, self.options = lock, (*lock.options, *options)
        self.seconds = seconds  # how long the command runs; None: until end_command()
        self.may_be_busy = may_be_busy
        self.due, self.reported_due = due, None  # in seconds since 1970: by its --schedule, and by NETFLOCK_DUE
        self.arrived = self.started = self.ended = self.exited = None
        self.overlapped = self.abandoned = False
        self.file = None  # of its local flock; each slot has its own
        self.late = False  # other hosts have called for its due time, and have ended
        self.host = self.process = self.status = None
        self.stderr = ""
        self.launched = threading.Event()

    def __str__(self):
        return " ".join((self.host.program, *self.options, self.lock.name)) + " (cut off)" * self.host.cut_off

    @property
    def waits(self):
        return "-n" not in self.options

    @property
    def shares(self):
        return "--shared" in self.options

    def excludes(self, other):
        """Whether the two commands, which have both started, must not run together."""
        return other is not self and other.file == self.file and not (self.shares and other.shares)

    def run(self, directory, environment):
        """Return when netflock has exited."""
        file = self.lock.name + (".$NETFLOCK_SLOT" if self.lock.slots > 1 else "")
        command = COMMAND.format(file=file, mode="-s" if self.shares else "-x")
        if self.host.cut_off:
            command = IGNORE_TERM + command
        self.arrived = time.monotonic()
        self.process = subprocess.Popen(
            [*DIE_WITH_PARENT, self.host.program, *self.options, self.lock.name, "--", "sh", "-c", command],
            cwd=directory, env=environment, start_new_session=True, text=True, errors="replace",
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.launched.set()
        with self.process:
            if report := self.process.stdout.readline():
                how, self.file, due = report.strip().split(",")
                self.started, self.overlapped = time.monotonic(), how != "alone"
                self.reported_due = int(due) if due else None
                # The output becomes readable early if the command is killed.
                select.select([self.process.stdout], [], [], self.seconds)
                self.end_command()
            self.stderr = self.process.stderr.read()
        self.status, self.exited = self.process.returncode, time.monotonic()

    def end_command(self):
        self.ended = self.ended or time.monotonic()
        with contextlib.suppress(OSError):
            self.process.stdin.close()

    def abandon(self):
        self.abandoned = True
        self.launched.wait()
        self.process.kill()
