# SPDX-License-Identifier: MIT
"""Measures the stalls of this machine, which alone can excuse an overlap.  Times are seconds of CLOCK_BOOTTIME."""

import heapq
import os
import signal
import threading
import time

from tools.children import die_with_parent

TICK = 0.002
JITTER = 0.001  # an idle machine wakes a process up to this much late
STALL = 0.01


def boottime():
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class Metronome:
    """A process on each of two processors sleeps for 2 ms at a time, and reports when it wakes up late."""

    def __init__(self):
        read, write = os.pipe()
        self.delays, self.late, self.pids = [], [], []  # (when it woke up, how late): all, and only the stalls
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
            time.sleep(TICK)
            now = boottime()
            if now - before > TICK + JITTER:
                os.write(write, f"{now:.6f} {now - before - TICK:.6f}\n".encode())

    def listen(self, read):
        with os.fdopen(read) as lines:
            for line in lines:
                at, late = map(float, line.split())
                self.delays.append((at, late))
                if late > STALL:
                    self.late.append((at, late))

    def delay(self, begin, end, wake_ups):
        """By how much so many WAKE_UPS in a row can have been late between these times: the longest delays."""
        parts = (min(at, end) - max(at - late, begin) for at, late in self.delays if at > begin and at - late < end)
        return sum(heapq.nlargest(wake_ups, parts))

    def stalls(self, least_ms=0):
        """The stalls that lasted at least LEAST_MS: [(begin, end)]"""
        return [(at - late, at) for at, late in self.late if late >= least_ms / 1e3]

    def worst(self, begin, end):
        """The longest stall that began or ended between these times, or spans them."""
        return max((late for at, late in self.late if at >= begin and at - late <= end), default=0.0)

    def close(self):
        for pid in self.pids:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
