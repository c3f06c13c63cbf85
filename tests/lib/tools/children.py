# SPDX-License-Identifier: MIT
"""Signals for the processes that a test starts."""

import contextlib
import ctypes
import os
import signal

# The prefix for a command that the kernel kills when the thread that started it ends.
DIE_WITH_PARENT = ["setpriv", "--pdeathsig", "KILL", "--"]
PR_SET_PDEATHSIG = 1


def die_with_parent():
    """DIE_WITH_PARENT for the calling process."""
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def send(number, *pids):
    """Send the signal NUMBER to those of PIDS that still exist."""
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)
