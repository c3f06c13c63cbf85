# SPDX-License-Identifier: MIT
"""Whose child is whose, and what a job leaves behind.  The runner is a subreaper: orphans of its jobs come to it."""

import contextlib
import ctypes
import os
import signal

PR_SET_CHILD_SUBREAPER = 36


def adopt_orphans():
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def read(path):
    with open(f"/proc/{path}", "rb", buffering=0) as f:
        return f.read().decode(errors="replace")


def children_of(pid):
    found = []
    with contextlib.suppress(OSError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError):
                found += map(int, read(f"{pid}/task/{thread}/children").split())
    return found


def descendants():
    """{pid: (parent, state, command line)} of everything below this process."""
    found, seen = {}, set()
    # A process that loses its parent during the walk becomes our child.
    while todo := [pid for pid in children_of(os.getpid()) if pid not in seen]:
        for pid in todo:
            seen.add(pid)
            with contextlib.suppress(OSError):
                name, _, fields = read(f"{pid}/stat").partition("(")[2].rpartition(")")
                state, parent = fields.split()[:2]
                found[pid] = (int(parent), state, read(f"{pid}/cmdline").replace("\0", " ").strip() or name)
                todo += children_of(pid)
    return found


def living():
    """[(pid, command line)] of everything below this process that is not dead."""
    return [(pid, words) for pid, (_, state, words) in descendants().items() if state not in "ZX"]


def belongs(pid, job):
    """Whether PID was started by JOB: its session, or the mark in its environment."""
    try:
        if os.getsid(pid) == job.process.pid:
            return True
        with open(f"/proc/{pid}/environ", "rb") as f:
            return f"NETFLOCK_JOB={job.name}\0".encode() in f.read() + b"\0"
    except OSError:
        return False


def left_over(job, running):
    """Processes of JOB that still live after it: [(pid, words)]."""
    ours = {j.process.pid for j in running}
    found = []
    for pid, (parent, state, words) in descendants().items():
        if state in "ZX" or pid in ours:
            continue
        # Nobody else's child: with no other job running whatever is left must be its.
        if belongs(pid, job) or (not running and parent == os.getpid()):
            found.append((pid, words))
    return found


def reap(jobs):
    """Collect what has died: orphans, and JOBS, with the processor time that they and their children have used."""
    while True:
        try:
            pid, status, used = os.wait4(-1, os.WNOHANG)
        except ChildProcessError:
            return
        if pid == 0:
            return
        for job in jobs:
            if job.process.pid == pid:
                job.process.returncode = os.waitstatus_to_exitcode(status)
                job.cpu = used.ru_utime + used.ru_stime


def kill_all(processes):
    for pid, _ in processes:
        try:
            os.kill(pid, signal.SIGKILL)
        except ProcessLookupError:
            pass
