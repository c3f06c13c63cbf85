# SPDX-License-Identifier: MIT
"""The private Redis servers of all tests in Python.  server.sh is the counterpart for other languages.

    with Servers(directory) as servers:
        master = servers.start("appendonly yes")
        master.call("PING")
        url(master)

The kernel kills a server when the thread that started it ends.
"""

import contextlib
import itertools
import os
import socket
import subprocess
import time

from tools.children import DIE_WITH_PARENT
from tools.resp import Connection, Refused, parse_info

HOST = "127.0.0.1"
BUS_OFFSET = 10000  # a cluster node also listens this far above its port
SLOTS = 16384
PROGRAM = os.path.join(os.path.dirname(os.path.abspath(__file__)), "redis-server.sh")


class ServerError(Exception):
    """The servers did not reach the expected state."""


class RequestError(ServerError):
    """A request got an error reply, or none."""


def wait_until(condition, what, seconds=60):
    """Poll CONDITION and return its first true value.  A failed request counts as false."""
    deadline, reason, pause = time.monotonic() + seconds, "", 0.001
    while True:
        try:
            if value := condition():
                return value
        except RequestError as error:
            reason = f" ({error})"
        if time.monotonic() > deadline:
            raise ServerError(f"waited {seconds:.0f} s in vain until {what}{reason}")
        time.sleep(pause)
        pause = min(pause * 1.5, 0.05)


def url(*servers, scheme="redis"):
    return f"{scheme}://" + ",".join(f"{server.host}:{server.public}" for server in servers)


def sentinel_url(sentinels):
    return url(*sentinels, scheme="redis+sentinel") + "/db"


def reserve_port(stack):
    """Return a port for a server or a cluster node.  The kernel assigns it to nobody else until STACK is closed."""

    def reserve(port):
        reservation = stack.enter_context(socket.socket())
        reservation.bind((HOST, port))  # without listening, so that the server can bind it too
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        return reservation.getsockname()[1]

    while True:
        port = reserve(0)
        with contextlib.suppress(OSError, OverflowError):
            reserve(port + BUS_OFFSET)
            return port


class Server:
    """A server or a Sentinel in DIRECTORY, with these LINES in its configuration.  Servers.start() creates it.

    It listens on PORT, and netflock is to use .host and .public.  Without a port, .address is its unix socket.
    """

    host = HOST

    def __init__(self, directory, *lines, port=0, environment=None):
        self.directory, self.port, self.environment = directory, port, environment
        self.address = (HOST, port) if port else os.path.join(directory, "s")
        self.conf, self.log = os.path.join(directory, "conf"), os.path.join(directory, "log")
        self.process = None
        listen = f"bind {HOST}" if port else "unixsocket s"
        with open(self.conf, "w", encoding="utf-8") as conf:
            print(listen, f"port {port}", 'save ""', *lines, sep="\n", file=conf)

    def start(self, *options):
        """Start it, or start it again with the data that it has saved, and wait until it answers."""
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([*DIE_WITH_PARENT, PROGRAM, self.conf, *options], cwd=self.directory,
                                            env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.wait()

    def wait(self):
        give_up = time.monotonic() + 60
        while self.probe("PING") != "PONG":
            if not self.is_running() or time.monotonic() > give_up:
                with open(self.log, encoding="utf-8", errors="replace") as log:
                    raise ServerError("the server does not answer: " + log.read()[-1000:])
            time.sleep(0.005)

    def is_running(self):
        return self.process.poll() is None

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def shut_down(self):
        with contextlib.suppress(RequestError):  # SHUTDOWN has no reply
            self.call("SHUTDOWN")
        wait_until(lambda: not self.is_running(), "the server exits")

    def request(self, words, seconds):
        """Each request has its own connection, because restarts and failovers close them."""
        try:
            with contextlib.closing(Connection(self.address, seconds)) as connection:
                return connection.do(*words)
        except (OSError, EOFError, Refused) as error:
            raise RequestError(f"{words[0]} at {self.address}: {error!r}") from error

    def call(self, *words):
        """Return the reply, or raise RequestError."""
        return self.request(words, 30)

    def probe(self, *words):
        """Return the reply, or None if it is an error or takes longer than a second."""
        with contextlib.suppress(RequestError):
            return self.request(words, 1)
        return None

    def info(self, section):
        return parse_info(self.call("INFO", section))

    def is_master(self):
        return self.info("replication")["role"] == "master"

    def follows(self, master):
        state = self.info("replication")
        return state.get("master_port") == str(master.port) and state["master_link_status"] == "up"


class Servers(contextlib.ExitStack):
    """Starts servers in DIRECTORY, behind LINK if there is one, and kills them on exit."""

    def __init__(self, directory, link=None):
        super().__init__()
        self.directory, self.link = os.path.abspath(directory), link
        self.numbers = itertools.count()

    def create(self, directory, *lines, **properties):
        """Return a server that has not been started.  A subclass can return its own kind."""
        return Server(directory, *lines, **properties)

    def start(self, *lines, options=(), environment=None, unix=False):
        """Start a server with these LINES in its configuration file, on a TCP port or else on a UNIX socket."""
        port = 0 if unix else reserve_port(self)
        directory = os.path.join(self.directory, str(port or next(self.numbers)))
        os.mkdir(directory)
        server = self.create(directory, *lines, port=port, environment=environment)
        server.public = self.link.to(port) if self.link else port
        self.callback(server.kill)
        server.start(*options)
        return server

    def replicated(self, replicas):
        """Return a master and its replicas."""
        master = self.start("repl-diskless-sync-delay 0")
        lines = ("repl-diskless-sync-delay 0", f"replicaof {master.host} {master.port}")
        others = [self.start(*lines) for _ in range(replicas)]
        wait_until(lambda: all(other.follows(master) for other in others), "the replicas follow the master")
        return [master, *others]

    def sentinels(self, master, *lines):
        """Return three Sentinels that watch MASTER under the name "db"."""
        monitor = f"sentinel monitor db {master.host} {master.public} 2"
        return [self.start(monitor, *lines, options=["--sentinel"]) for _ in range(3)]

    def cluster(self, *lines, replicated=False):
        """Return three masters in the order of their slots, and then a replica of each if REPLICATED."""
        lines = ("cluster-enabled yes", "repl-diskless-sync-delay 0", *lines)
        nodes = [self.start(*lines) for _ in range(6 if replicated else 3)]
        for i, node in enumerate(nodes):
            node.call("CONFIG", "SET", "cluster-announce-port", node.public)
            node.call("CLUSTER", "SET-CONFIG-EPOCH", i + 1)
        for i, node in enumerate(nodes[:3]):
            node.call("CLUSTER", "ADDSLOTS", *range(i * SLOTS // 3, (i + 1) * SLOTS // 3))
        for i, node in enumerate(nodes):
            for other in nodes[:i]:
                node.call("CLUSTER", "MEET", other.host, other.port)
        for master, replica in zip(nodes, nodes[3:]):
            name = master.call("CLUSTER", "MYID")
            wait_until(lambda: replica.call("CLUSTER", "REPLICATE", name), "the replica knows its master")
        wait_until(lambda: cluster_is_up(nodes), "the cluster is up")
        return nodes


def cluster_is_up(nodes):
    """Whether all nodes know each other's roles, suspect no failure, and have their replication links up."""
    for node in nodes:
        flags = [line.split()[2].replace("myself,", "") for line in node.call("CLUSTER", "NODES").splitlines()]
        if sorted(flags) != ["master"] * 3 + ["slave"] * (len(nodes) - 3):
            return False
        if "cluster_state:ok" not in node.call("CLUSTER", "INFO"):
            return False
        if node.info("replication").get("master_link_status") == "down":
            return False
    return True
