# SPDX-License-Identifier: MIT
"""Operations on a master with replicas, with and without Sentinels."""

import time

from operation import Operation, verify
from tools.servers import HOST, sentinel_url, url, wait_until

DOWN_AFTER_MS = 30000  # Sentinel's default
FAILOVER_TIMEOUT_MS = 5000  # the default would allow one automatic failover in six minutes
# A lock may be lost until a replica has received it (docs/guarantees.md, "Failovers and partitions").  Redis sets no
# bound on that, so this one is stricter than the manual.
REPLICATION_SECONDS = 0.5


def as_dict(reply):
    return dict(zip(reply[::2], reply[1::2]))


class Failover(Operation):
    name = "failover"

    def set_up(self):
        self.nodes = self.servers.replicated(1)
        self.url = url(*self.nodes)

    def perform(self, timeline):
        old = self.master()
        wait_until(lambda: old.call("FAILOVER"), "the master accepts FAILOVER")
        wait_until(lambda: old.info("replication")["master_failover_state"] == "no-failover", "the failover ends")
        verify(self.master() is not old, "FAILOVER did not change the master")


class SentinelOperation(Operation):
    other_protocols = ("redis-py", "python-redis-lock")

    def set_up(self):
        self.nodes = self.servers.replicated(2)
        lines = [f"sentinel down-after-milliseconds db {self.detection_ms(DOWN_AFTER_MS)}"]
        if not self.planned:
            lines.append(f"sentinel failover-timeout db {FAILOVER_TIMEOUT_MS}")
        self.sentinels = self.servers.sentinels(self.nodes[0], *lines)
        self.url = sentinel_url(self.sentinels)

    def prepare(self):
        self.old = self.master()
        wait_until(lambda: all(map(self.is_ready, self.sentinels)), "the Sentinels know all servers")
        super().prepare()

    def is_ready(self, sentinel):
        master = as_dict(sentinel.call("SENTINEL", "MASTER", "db"))
        replicas = [as_dict(reply) for reply in sentinel.call("SENTINEL", "REPLICAS", "db")]
        return ((master["port"], master["flags"], master["num-other-sentinels"]) == (str(self.old.port), "master", "2")
                and [(each["flags"], each["master-link-status"]) for each in replicas] == [("slave", "ok")] * 2)

    def successor(self, sentinels=None):
        """Return the new master if all SENTINELS name it."""
        ports = {int(each.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "db")[1]) for each in sentinels or self.sentinels}
        return next((node for node in self.nodes if node is not self.old and ports == {node.port}), None)


class SentinelFailover(SentinelOperation):
    name = "sentinel-failover"

    def perform(self, timeline):
        wait_until(lambda: self.sentinels[0].call("SENTINEL", "FAILOVER", "db"), "a Sentinel accepts the failover")
        new = wait_until(self.successor, "the Sentinels name a new master")
        # The old master accepts writes for about ten more seconds.
        wait_until(lambda: self.old.follows(new), "the old master follows the new one")


class SentinelDeath(SentinelOperation):
    name = "sentinel-death"
    planned = False
    new = None
    next_failover = 0.0

    def prepare(self):
        if self.new:
            self.old.start("--replicaof", HOST, str(self.new.port))
        super().prepare()
        time.sleep(max(0.0, self.next_failover - time.monotonic()))

    def perform(self, timeline):
        timeline.durable = timeline.began - REPLICATION_SECONDS
        self.old.kill()
        self.new = wait_until(self.successor, "the Sentinels name a new master", 120)
        verify(self.new.is_master(), "the Sentinels name a replica as the master")
        # Sentinels wait for twice the timeout, and up to a second more, before they begin another failover.
        self.next_failover = time.monotonic() + 2 * FAILOVER_TIMEOUT_MS / 1000 + 1
