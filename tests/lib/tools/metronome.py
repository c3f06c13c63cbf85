# SPDX-License-Identifier: MIT
"""Measures the stalls of this machine, which alone can excuse an overlap.  Times are seconds of CLOCK_BOOTTIME."""

import os
import signal
import threading
import time

from tools.children import die_with_parent


def boottime():
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class Metronome:
    """Processes that should be woken every 2 ms; what was late by more than 10 ms."""

    def __init__(self):
        read, write = os.pipe()
        self.late, self.pids = [], []
        for cpu in sorted(os.sched_getaffinity(0))[:2]:
            pid = os.fork()
            if pid == 0:
                die_with_parent()
                os.sched_setaffinity(0, {cpu})
                os.close(read)
                self.tick(write)
            self.pids.append(pid)
        os.close(write)
        threading.Thread(target=self.listen, args=(read,), daemon=True).start()

    @staticmethod
    def tick(write):
        while True:
            before = boottime()
            time.sleep(0.002)
            now = boottime()
            if now - before > 0.012:
                os.write(write, f"{now:.6f} {now - before - 0.002:.6f}\n".encode())

    def listen(self, read):
        with os.fdopen(read) as lines:
            for line in lines:
                self.late.append(tuple(float(word) for word in line.split()))

    def stalls(self, least_ms=0):
        """The stalls that lasted at least LEAST_MS: [(begin, end)]"""
        return [(at - late, at) for at, late in self.late if late >= least_ms / 1e3]

    def worst(self, begin, end):
        """How late a wake-up was that was due or came between these."""
        return max((late for at, late in self.late if at >= begin and at - late <= end), default=0.0)

    def close(self):
        for pid in self.pids:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
