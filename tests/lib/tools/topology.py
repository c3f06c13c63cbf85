# SPDX-License-Identifier: MIT
"""Private Redis servers on TCP ports, for programs in Python.  tests/lib/bats/several.bash is the counterpart for bats.

    with Servers(directory) as servers:
        master = servers.start("appendonly yes")
        master.call("PING")
        url(master)
"""

import asyncio
import collections
import contextlib
import os
import threading
import time

import redis

from runner import launcher
from runner.launcher import HOST, ServerError

SLOTS = 16384


def wait_until(condition, what, seconds=60):
    """Poll CONDITION and return its first true value.  An error from a server counts as false."""
    deadline, reason = time.monotonic() + seconds, ""
    while time.monotonic() < deadline:
        try:
            if value := condition():
                return value
        except redis.RedisError as error:
            reason = f" ({error})"
        time.sleep(0.1)
    raise ServerError(f"waited {seconds:.0f} s in vain until {what}{reason}")


def url(*servers, scheme="redis"):
    return f"{scheme}://" + ",".join(f"{server.host}:{server.public}" for server in servers)


class Link:
    """A proxy that delays every byte by half of RTT_MS in each direction.  Connecting takes no time."""

    def __init__(self, rtt_ms):
        self.delay = rtt_ms / 2000
        self.trips = collections.Counter()  # by port: writes that are a client's first, or follow a reply
        self.loop = asyncio.new_event_loop()
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    def to(self, port):
        """Return another port, which leads to PORT."""

        async def serve(reader, writer):
            is_waiting = False

            def sent():
                nonlocal is_waiting
                self.trips[port] += not is_waiting
                is_waiting = True

            def answer(data):
                nonlocal is_waiting
                is_waiting = False
                writer.write(data)

            with contextlib.closing(writer), contextlib.suppress(ConnectionError):
                far_reader, far_writer = await asyncio.open_connection(HOST, port)
                await asyncio.gather(
                    self.carry(reader, far_writer, far_writer.write, sent), self.carry(far_reader, writer, answer))

        listener = asyncio.run_coroutine_threadsafe(asyncio.start_server(serve, HOST, 0), self.loop).result()
        return listener.sockets[0].getsockname()[1]

    async def carry(self, reader, writer, deliver, on_read=lambda: None):
        with contextlib.suppress(ConnectionError):
            while data := await reader.read(1 << 16):
                on_read()
                self.loop.call_later(self.delay, deliver, data)
        await asyncio.sleep(self.delay)
        writer.close()


class Server(launcher.Server):
    """A server or a Sentinel.  It listens on .port, and netflock is to use .host and .public."""

    host = HOST

    def shut_down(self):
        with contextlib.suppress(redis.ConnectionError):
            self.call("SHUTDOWN")
        wait_until(lambda: not self.is_running(), "the server exits")

    def call(self, *words):
        """Return the unparsed reply.  Each call has its own connection, because restarts and failovers close them."""
        connection = redis.Connection(host=HOST, port=self.port, socket_timeout=30, decode_responses=True)
        try:
            connection.send_command(*words)
            return connection.read_response()
        finally:
            connection.disconnect()

    def info(self, section):
        return dict(line.split(":", 1) for line in self.call("INFO", section).splitlines() if ":" in line)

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

    def create(self, directory, *lines, **properties):
        """Return a server that has not been started.  A subclass can put it on another host."""
        return Server(directory, *lines, **properties)

    def start(self, *lines, options=(), environment=None):
        """Start a server with these LINES in its configuration file."""
        port = launcher.reserve_port(self)
        directory = os.path.join(self.directory, str(port))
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
