# SPDX-License-Identifier: MIT
"""What all operations have in common."""

import itertools

from job import Host
from runner.pace import factor
from tools.program import NETFLOCK
from tools.servers import ServerError, Servers, wait_until

# Sentinels ping once a second.  With a limit of 1 s they often take a new master for dead, and fail over again.
DETECTION_MS = 2000


def verify(condition, complaint):
    if not condition:
        raise ServerError(complaint)


class Operation:
    """A topology, and what an operator or an accident does to it.

    set_up() is called once.  Each round then calls prepare() before any job runs, perform() and recover() under load,
    and finish() when the holders have been told to end.  Any of them raises ServerError if the servers do not do what
    was asked.
    """

    name = None
    servers_class = Servers
    planned = True
    native = True  # the backend has queues, shared locks, slots, --min-hold, --once-per and --schedule
    namespaces = False  # it creates some
    partitioned = False  # it has holders on a host that is cut off, besides the usual ones
    repeatable = True  # another round can use the same servers
    other_protocols = ()
    new_locks_seconds = 45  # how long newcomers may keep arriving with unused names

    def __init__(self, servers, settings):
        self.servers, self.default_timeouts = servers, settings.default_timeouts
        self.programs = itertools.cycle(filter(None, (NETFLOCK, settings.mixed)))
        self.nodes, self.url = [], None

    def set_up(self):
        """Start the servers, and set .nodes and .url."""
        raise NotImplementedError

    def prepare(self):
        """Repair what the last round has left, and remove its keys."""
        for node in self.nodes:
            if node.is_master():
                node.call("FLUSHALL")

    def perform(self, timeline):
        """Do the operation, wait until the servers have recovered, and verify that it has happened."""
        raise NotImplementedError

    def recover(self, timeline, load):
        """End a fault that perform() has left in place."""

    def finish(self, timeline, load):
        pass

    def host_for(self, job):
        """Return the host that is to run JOB.  In a mixed run, the programs take turns."""
        return Host(next(self.programs), self.url)

    def lock_name(self, stem):
        """Return the name of a lock that the operation affects."""
        return stem

    def detection_ms(self, default_ms):
        """How long a master may be silent.  Planned operations keep the default, to rule out a second failover."""
        return default_ms if self.planned or self.default_timeouts else min(round(DETECTION_MS * factor()), 5000)

    def master(self):
        """Wait until there is one master and all other nodes follow it, and return it."""

        def settled():
            masters = [node for node in self.nodes if node.is_master()]
            if len(masters) == 1 and all(node.follows(masters[0]) for node in self.nodes if node not in masters):
                return masters[0]

        return wait_until(settled, "all replicas follow one master")
