#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The rows "outage": the processor time of many holders on a crowded host while their server does not answer.

usage: outage.py NETFLOCK SECONDS    it starts a server of its own, beside the socket that $NETFLOCK_URL names

The forms take turns, with default settings.  It fails if an outage of SECONDS costs any holder its job or its lock.
"""

import contextlib
import ctypes
import os
import signal
import subprocess
import sys
import time

from idle import AGE, FORMS, Holder, threads, write_programs
from common import row, workplace
from tools.servers import Servers, url

HOLDERS = 50
BYSTANDERS = 3000
GOAL_PER_SECOND = 0.3
RECOVERY = 5  # seconds, for a request that times out and the next renewal
MEASURED = ("a command", "acquire --pid", "netflock 9", "the link, a descriptor", "the link, FILE COMMAND")


def enter_pid_namespace():
    """Start again as process 1, where that is allowed, so that the holders see none of the host's own processes."""
    unshare = ["unshare", "--map-root-user", "--pid", "--mount-proc", "--kill-child"]
    if os.getpid() != 1 and subprocess.call([*unshare, "true"], stderr=subprocess.DEVNULL) == 0:
        os.execvp("unshare", [*unshare, sys.executable, "-B", *sys.argv])


@contextlib.contextmanager
def bystanders():
    processes = []
    try:
        for _ in range(BYSTANDERS):
            processes.append(subprocess.Popen(["sleep", "infinity"], stdout=subprocess.DEVNULL))
        yield
    finally:
        for process in processes:
            process.kill()
        for process in processes:
            process.wait()


@contextlib.contextmanager
def running_holders(what, script, lock):
    """Each has a lock of its own.  Their warnings about the outage would bury the table."""
    with contextlib.ExitStack() as stack:
        holders = []
        for n in range(HOLDERS):
            holder = Holder(f"{what} {n}", f"exec 2>/dev/null; {script}", f"{lock}-{n}")
            holders.append(stack.enter_context(contextlib.closing(holder)))
        for holder in holders:
            holder.await_start()
        time.sleep(AGE)
        yield holders


def pids_of(holders):
    return {int(thread.parts[2]) for holder in holders for thread in threads(holder.root.pid)}


def processor_seconds(pids):
    """The jobs and the shells sleep throughout.  Unlike /proc, these clocks do not round to ticks."""
    libc, clock, total = ctypes.CDLL(None), ctypes.c_int(), 0
    for pid in pids:
        if libc.clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
            sys.exit(f"process {pid} has ended, so the sum is incomplete")
        total += time.clock_gettime(clock.value)
    return total


def job_runs(holder):
    """A zombie has no program."""
    return os.path.exists(f"/proc/{int((holder.directory / 'started').read_text())}/exe")


def suspend(server, seconds):
    server.process.send_signal(signal.SIGSTOP)
    time.sleep(seconds)
    server.process.send_signal(signal.SIGCONT)


def check_recovery(holders):
    time.sleep(RECOVERY)
    if stopped := [holder.what for holder in holders if not (job_runs(holder) and holder.has_lock())]:
        sys.exit(f"the outage has stopped {len(stopped)} of {len(holders)} jobs, such as '{stopped[0]}'")


def measure(server, what, seconds):
    with running_holders(what, *FORMS[what]) as holders:
        before = processor_seconds(pids_of(holders))
        suspend(server, seconds)
        used = processor_seconds(pids_of(holders)) - before
        check_recovery(holders)
    row("outage", what, used, "s", GOAL_PER_SECOND * seconds)


def main(netflock, seconds):
    with workplace(), Servers(".") as servers, bystanders():
        server = servers.start()
        os.environ.update(NETFLOCK_URL=url(server), PATH=f"{os.getcwd()}:{os.environ['PATH']}")
        write_programs(netflock)
        for what in MEASURED:
            measure(server, what, seconds)


if __name__ == "__main__":
    enter_pid_namespace()
    main(os.path.abspath(sys.argv[1]), float(sys.argv[2]))
