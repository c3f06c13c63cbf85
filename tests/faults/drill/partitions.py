# SPDX-License-Identifier: MIT
"""A partition leaves the master and one host at the far site, while the near site promotes a replica.

Both sites have holders.  Those at the near site must survive.  Those at the far site must be dead before their waiters,
which are at the near site, start.  The link stays cut until then.
"""

import random
import time

from clusters import ClusterOperation
from failovers import REPLICATION_SECONDS, SentinelOperation
from job import Host
from network import Network
from operation import Operation, verify
from tools.program import NETFLOCK
from tools.servers import wait_until

FAR_SHARE = 1 / 3  # of the newcomers
START_SECONDS = 0.5  # a command whose lock was granted just before the cut starts within this time
PATIENCE_SECONDS = 180  # for a failover or a lease, also with --default-timeouts


class Partition(Operation):
    servers_class = Network
    planned = repeatable = False
    namespaces = partitioned = True
    far_newcomers = False  # the far site gets its share

    def host_for(self, job):
        is_far_holder = job.lock.cut_off and job.seconds is None
        if is_far_holder or (self.far_newcomers and random.random() < FAR_SHARE):
            return Host(NETFLOCK, self.url, self.servers.far, cut_off=True)
        return Host(next(self.programs), self.url, self.servers.near)

    def at_near_site(self, servers):
        return [server for server in servers if server.site is self.servers.near]

    def cut(self, timeline):
        """Only what the master has confirmed just before the cut may be lost."""
        verify(self.old.site is self.servers.far, "the master is not at the far site")
        timeline.durable = time.monotonic() - REPLICATION_SECONDS
        self.servers.cut()
        timeline.switched = time.monotonic()
        timeline.settled = timeline.switched + START_SECONDS

    def recover(self, timeline, load):
        timeline.recovered = time.monotonic()
        waiters = [job for job in load.waiters if job.lock.cut_off]
        try:
            wait_until(lambda: all(job.started or job.exited for job in waiters),
                       "the near site grants the locks of the far one", PATIENCE_SECONDS)
            verify(self.old.is_master(), "the old master has learned of the failover through the cut link")
        finally:
            self.far_newcomers = False
            self.servers.heal()
        wait_until(lambda: self.old.follows(self.new), "the old master follows the new one")


class SentinelPartition(Partition, SentinelOperation):
    """The far site also keeps a replica and a Sentinel, so its master looks healthy there."""

    name = "sentinel-partition"

    def set_up(self):
        self.servers.connect_sites()
        near, far = self.servers.near, self.servers.far
        self.servers.placement = [far, far, near] + [far, near, near]  # the nodes, and then the Sentinels
        super().set_up()

    def perform(self, timeline):
        self.cut(timeline)
        self.far_newcomers = True
        self.new = wait_until(lambda: self.successor(self.at_near_site(self.sentinels)),
                              "the near Sentinels name a new master", PATIENCE_SECONDS)


class ClusterPartition(Partition, ClusterOperation):
    """A master that is cut off grants locks for one more node timeout, which no client can prevent.

    So the far site gets newcomers only after that time.
    """

    name = "cluster-partition"

    def set_up(self):
        self.servers.connect_sites()
        self.servers.placement = [self.servers.far]
        super().set_up()

    def node_timeout_ms(self):
        """It is longer than the renewal interval, so that the old master accepts a renewal from each far holder."""
        return self.short_node_timeout_ms()

    def perform(self, timeline):
        self.verify_aim()
        self.cut(timeline)
        wait_until(lambda: not cluster_is_ok(self.old), "the old master refuses writes")
        self.far_newcomers = True
        nodes = self.at_near_site(self.nodes)
        wait_until(lambda: self.owner(nodes) not in (None, self.old) and all(map(cluster_is_ok, nodes)),
                   "the near nodes name a new owner", PATIENCE_SECONDS)
        self.new = self.owner(nodes)


def cluster_is_ok(node):
    return "cluster_state:ok" in node.call("CLUSTER", "INFO")
