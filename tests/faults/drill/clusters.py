# SPDX-License-Identifier: MIT
"""Operations on a Redis Cluster.  All locks are in the first few hash slots, and the operations aim at those."""

import binascii
import itertools
import os
import shutil
import subprocess
import time

from failovers import REPLICATION_SECONDS
from operation import Operation, verify
from runner.pace import factor
from tools.children import DIE_WITH_PARENT
from tools.servers import HOST, SLOTS, cluster_is_up, url, wait_until
from tools.slow_link import Link

NODE_TIMEOUT_MS = 15000  # the default
SHORT_NODE_TIMEOUT_MS = 5000
USED_SLOTS = range(6)
# On loopback a slot moves too fast to meet a request.  With this latency between redis-cli and the source, and
# this many MIGRATEs besides those of the locks, it takes up to a second.  No lock is granted in that time, so it
# must stay well below the bound for a stall.
RESHARD_RTT_MS = 5
BATCHES_PER_SLOT = 10


def name_in_slots(stem, slots):
    names = (f"{stem}.{number}" for number in itertools.count())
    return next(name for name in names if binascii.crc_hqx(name.encode(), 0) % SLOTS in slots)


def redis_cli(*arguments):
    """Run the redis-cli that came with the server.  Return whether it succeeded, and the end of its output."""
    beside_server = os.path.dirname(os.environ.get("REDIS_SERVER", ""))
    program = shutil.which("redis-cli", path=beside_server) or "redis-cli"
    done = subprocess.run([*DIE_WITH_PARENT, program, *map(str, arguments)], text=True, errors="replace",
                          timeout=90 * factor(), env=dict(os.environ, TERM="dumb"),
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    succeeded = done.returncode == 0 and "[ERR]" not in done.stdout and "[WARNING]" not in done.stdout
    return succeeded, "\n".join(line[-200:] for line in done.stdout.strip().splitlines()[-8:])


class ClusterOperation(Operation):
    replicated = True

    def set_up(self):
        self.timeout_ms = self.node_timeout_ms()
        self.nodes = self.servers.cluster(f"cluster-node-timeout {self.timeout_ms}", replicated=self.replicated)
        self.url = url(*self.nodes[:3])

    def node_timeout_ms(self):
        return self.detection_ms(NODE_TIMEOUT_MS)

    def short_node_timeout_ms(self):
        short_ms = min(round(SHORT_NODE_TIMEOUT_MS * factor()), NODE_TIMEOUT_MS)
        return NODE_TIMEOUT_MS if self.default_timeouts else short_ms

    def prepare(self):
        wait_until(lambda: cluster_is_up(self.nodes), "the cluster is up")
        self.old = wait_until(self.owner, "all nodes name the same owner")
        super().prepare()

    def lock_name(self, stem):
        return name_in_slots(stem, USED_SLOTS)

    def owner(self, nodes=None):
        """Return the master of the used slots if all running NODES agree on it."""
        ports = {master[1] for node in nodes or self.nodes if node.is_running()
                 for first, _, master, *_ in node.call("CLUSTER", "SLOTS") if first in USED_SLOTS}
        return next((node for node in self.nodes if ports == {node.public}), None)

    def verify_aim(self):
        keys = [key for slot in USED_SLOTS for key in self.old.call("CLUSTER", "GETKEYSINSLOT", slot, 10000)]
        verify(any(key.startswith("netflock:") for key in keys), "the locks are not in the expected hash slots")

    def wait_for_new_owner(self):
        wait_until(lambda: self.owner() not in (None, self.old), "all nodes name a new owner")


class ClusterElection(ClusterOperation):
    """The master of the used slots and its replica change roles in each round."""

    def set_up(self):
        super().set_up()
        self.next_election = {}

    def prepare(self):
        for node in self.nodes:
            if not node.is_running():
                node.start()
        super().prepare()
        self.new = wait_until(lambda: [node for node in self.nodes if node.follows(self.old)], "a replica follows")[0]
        time.sleep(max(0.0, self.next_election.get(self.new, 0.0) - time.monotonic()))

    def wait_for_new_owner(self):
        super().wait_for_new_owner()
        # A node starts at most one election in four node timeouts, even if it is told to.
        self.next_election[self.new] = time.monotonic() + 4 * self.timeout_ms / 1000 + 1


class ClusterFailover(ClusterElection):
    name = "cluster-failover"

    def node_timeout_ms(self):
        """The default would allow only two rounds in a minute."""
        return self.short_node_timeout_ms()

    def perform(self, timeline):
        self.verify_aim()
        self.new.call("CLUSTER", "FAILOVER")
        self.wait_for_new_owner()


class ClusterDeath(ClusterElection):
    name = "cluster-death"
    planned = False

    def perform(self, timeline):
        self.verify_aim()
        timeline.durable = timeline.began - REPLICATION_SECONDS
        self.old.kill()
        self.wait_for_new_owner()


class Reshard(ClusterOperation):
    name = "reshard"
    replicated = False
    pipeline = 10  # the default of redis-cli
    new_locks_seconds = 10  # on a slow machine, their keys could otherwise appear faster than they are moved

    def set_up(self):
        super().set_up()
        link = Link(RESHARD_RTT_MS)
        self.slow_ports = {node: link.to(node.port) for node in self.nodes[:2]}

    def prepare(self):
        super().prepare()
        for slot in USED_SLOTS:
            tag = name_in_slots("ballast", [slot])
            keys = (f"{{{tag}}}{number}" for number in range(BATCHES_PER_SLOT * self.pipeline))
            self.old.call("MSET", *(word for key in keys for word in (key, "")))

    def perform(self, timeline):
        """redis-cli moves the lowest slots of the source, so the used slots go back and forth between two nodes."""
        self.verify_aim()
        target = self.nodes[1] if self.old is self.nodes[0] else self.nodes[0]
        succeeded, output = redis_cli(
            "--cluster", "reshard", f"{HOST}:{self.slow_ports[self.old]}", "--cluster-yes",
            "--cluster-from", self.old.call("CLUSTER", "MYID"), "--cluster-to", target.call("CLUSTER", "MYID"),
            "--cluster-slots", len(USED_SLOTS), "--cluster-pipeline", self.pipeline)
        # valkey-cli can exit with 0 after a failure.
        verify(succeeded and "->-" not in self.old.call("CLUSTER", "NODES"), f"the reshard failed:\n{output}")
        self.wait_for_new_owner()
        succeeded, output = redis_cli("--cluster", "check", f"{HOST}:{self.old.port}")
        verify(succeeded, f"--cluster check failed:\n{output}")
        left = [key for slot in USED_SLOTS for key in self.old.call("CLUSTER", "GETKEYSINSLOT", slot, 10)]
        verify(not left, f"keys were left on the source: {left}")


class ReshardKeyByKey(Reshard):
    name = "reshard-pipeline-1"
    pipeline = 1
