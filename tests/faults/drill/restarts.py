# SPDX-License-Identifier: MIT
"""Restarts of a single server, and of the servers of a quorum."""

import os
import random
import time

from operation import Operation, verify
from tools.program import TOOLS
from tools.servers import url, wait_until

DOWNTIME_SECONDS = (0.5, 2.0)
ROLLING_PAUSE_SECONDS = 3
CLOCK_STEP_MS = 3600 * 1000
CLOCK_SHIM = str(TOOLS / "clockshim.so")


class Restart(Operation):
    def set_up(self):
        self.server = self.servers.start("save 3600 1")
        self.nodes, self.url = [self.server], url(self.server)

    def start_after_downtime(self):
        time.sleep(random.uniform(*DOWNTIME_SECONDS))
        self.server.start()


class CleanRestart(Restart):
    name = "clean-restart"

    def perform(self, timeline):
        self.server.call("SET", "marker", "saved")
        self.server.shut_down()
        self.start_after_downtime()
        verify(self.server.call("GET", "marker") == "saved", "the server lost its data")


class CrashRestart(Restart):
    """In odd rounds the snapshot is older than all jobs.  In even rounds it has holders, some of which have ended."""

    name = "crash-restart"
    planned = False
    rounds = 0

    def save(self):
        self.server.call("SET", "marker", "saved")
        self.saved = time.monotonic()
        self.server.call("SAVE")

    def prepare(self):
        super().prepare()
        self.rounds += 1
        self.save()

    def perform(self, timeline):
        if self.rounds % 2 == 0:
            self.save()
            time.sleep(1)
        timeline.began, timeline.durable = time.monotonic(), self.saved
        self.server.call("SET", "marker", "not saved")
        self.server.kill()
        self.start_after_downtime()
        verify(self.server.call("GET", "marker") == "saved", "the server did not go back to its snapshot")


class RollingRestart(Operation):
    """A quorum grants nothing until a majority has been up for one ttl.

    That embargo does not count as a stall.  The drill ends it by stepping the servers' clocks while no lock is held,
    as tests/cli/interop/quorum.bash does.
    """

    name = "rolling-restart"
    native = False
    offset_ms = 0

    def set_up(self):
        self.clock = os.path.join(self.servers.directory, "clock")
        environment = dict(os.environ, SERVER_PRELOAD=CLOCK_SHIM, CLOCKSHIM=self.clock)
        self.nodes = [self.servers.start(environment=environment) for _ in range(3)]
        self.url = " ".join(map(url, self.nodes))
        self.step_clocks()

    def step_clocks(self):
        self.offset_ms += CLOCK_STEP_MS
        with open(self.clock + ".new", "w", encoding="ascii") as file:
            print(self.offset_ms, file=file)
        os.replace(self.clock + ".new", self.clock)
        wait_until(lambda: all(int(node.info("server")["uptime_in_seconds"]) * 1000 > CLOCK_STEP_MS / 2
                               for node in self.nodes), "the servers' clocks have been stepped")

    def perform(self, timeline):
        for number, node in enumerate(random.sample(self.nodes, len(self.nodes))):
            if number:
                time.sleep(ROLLING_PAUSE_SECONDS)
            if number == len(self.nodes) // 2:
                self.majority_restarted = time.monotonic()
            node.call("SET", "marker", "not saved")
            node.shut_down()
            node.start()
            verify(node.call("GET", "marker") is None, "the server kept its data")

    def finish(self, timeline, load):
        wait_until(load.is_idle, "no job holds a lock")
        timeline.embargo = (self.majority_restarted, time.monotonic())
        self.step_clocks()
