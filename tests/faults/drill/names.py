# SPDX-License-Identifier: MIT
"""The URL has a host name, and its name servers are slow or dead, or change their answer."""

import tempfile
import time

from failovers import REPLICATION_SECONDS
from job import Host
from nameserver import NAME, start_name_servers
from network import Network, SiteServer
from operation import Operation, verify
from tools.program import NETFLOCK
from tools.servers import url, wait_until

LEASE_SECONDS = 30  # the default
SERVER_LEASE_SECONDS = LEASE_SECONDS * 13 / 12  # the server keeps a lease a twelfth longer
RESOLVER_TIMEOUT_SECONDS = 5  # the default of glibc
FOLLOW_SECONDS = 10  # docs/guarantees.md: calls use the old server "for up to 10 s more"


class NameOperation(Operation):
    servers_class = Network
    namespaces = True

    def set_up(self):
        self.servers.connect_sites()
        self.name_servers = start_name_servers(self.servers)
        self.server = self.servers.start("repl-diskless-sync-delay 0")
        self.nodes, self.url = [self.server], f"redis://{NAME}:{self.server.port}"
        self.publish(self.server.host)

    def publish(self, address, delays=(0, 0)):
        for name_server, delay in zip(self.name_servers, delays):
            name_server.address, name_server.delay = address, delay


class NameTrouble(NameOperation):
    """The trouble lasts for a lease.  At its start the server closes all connections, so the holders must reconnect."""

    delays = (0, 0)  # of the two name servers
    name_exists = True
    lookup_seconds = 0

    def host_for(self, job):
        """The other program of a mixed run is given the address, and so has no trouble."""
        program = next(self.programs)
        return Host(program, self.url if program == NETFLOCK else url(self.server), self.servers.near)

    def perform(self, timeline):
        timeline.lookup = self.lookup_seconds
        queries = self.name_servers[0].queries
        self.publish(self.server.host if self.name_exists else None, self.delays)
        for kind in ("normal", "pubsub"):
            self.server.call("CLIENT", "KILL", "TYPE", kind)
        time.sleep(LEASE_SECONDS)
        self.publish(self.server.host)
        timeline.recovered = time.monotonic()
        verify(self.name_servers[0].queries > queries, "no job has asked the drill's name server")


class FirstNameServerDead(NameTrouble):
    name = "dns-first-dead"
    delays = (None, 0)
    lookup_seconds = RESOLVER_TIMEOUT_SECONDS


class SlowNameServers(NameTrouble):
    """The first one answers too late for the resolver, and the second one in time."""

    name = "dns-slow"
    delays = (RESOLVER_TIMEOUT_SECONDS + 1, 2)
    lookup_seconds = RESOLVER_TIMEOUT_SECONDS + 2


class AllNameServersDead(NameTrouble):
    name = "dns-all-dead"
    planned = False
    delays = (None, None)


class MissingName(NameTrouble):
    name = "dns-nxdomain"
    planned = False
    name_exists = False


class MovedName(NameOperation):
    """A copy of the server is promoted and gets the name, and the old server stays up.

    The jobs of that moment may finish on the old server, whose writes no longer reach the copy.
    """

    name = "dns-moved"
    planned = repeatable = False
    moved = False

    def set_up(self):
        super().set_up()
        self.copy = SiteServer(self.servers.far, tempfile.mkdtemp(dir=self.servers.directory),
                               f"replicaof {self.server.host} {self.server.port}", port=self.server.port)
        self.servers.callback(self.copy.kill)
        self.copy.start()
        wait_until(lambda: self.copy.follows(self.server), "the copy follows the server")

    def host_for(self, job):
        """The other program of a mixed run gets only jobs that have never seen the old address."""
        return Host(next(self.programs) if self.moved else NETFLOCK, self.url, self.servers.near)

    def perform(self, timeline):
        timeline.durable = time.monotonic() - REPLICATION_SECONDS
        self.copy.call("REPLICAOF", "NO", "ONE")
        self.publish(self.copy.host)
        self.moved = True
        timeline.switched = timeline.recovered = time.monotonic()
        timeline.settled = timeline.switched + FOLLOW_SECONDS
        # Each holder renews on only one server, so its lease on the other one ends in this time.
        time.sleep(FOLLOW_SECONDS + SERVER_LEASE_SECONDS)
        verify("cmdstat_evalsha" in self.copy.info("commandstats"), "no job has used the copy")
