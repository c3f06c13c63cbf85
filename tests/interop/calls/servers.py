# SPDX-License-Identifier: MIT
"""Real servers on private sockets, each behind a proxy that records the requests."""

import io
import os
import selectors
import socket
import subprocess
import time

import sandbox

NAMES = ("a", "b", "c", "private")  # "private" requires a login
PASSWORD = "secret"  # of the user ann, and of the default user of "private"


def direct_url(name):
    """The URL that bypasses the proxy."""
    return f"unix://{sandbox.BASE}/{name}.real"


def read_value(stream):
    """Read one RESP2 value."""
    line = stream.readline()
    kind, rest = line[:1], line[1:-2]
    if kind == b"*":
        return [read_value(stream) for _ in range(int(rest))]
    if kind == b"$":
        return stream.read(int(rest) + 2)[:-2]
    if kind not in (b"+", b":"):
        raise ValueError(f"unexpected RESP line: {line!r}")
    return rest


def parse_requests(data):
    stream, requests = io.BytesIO(data), []
    while stream.tell() < len(data):
        requests.append(read_value(stream))
    return requests


def encode(words):
    words = [os.fsencode(word) for word in words]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


class Server:
    def __init__(self, name):
        self.name = name
        self.path = f"{sandbox.BASE}/{name}.real"
        self.dirty = True
        self.snapshot = []  # the commands that restore the prepared locks
        clock = dict(sandbox.FROZEN_CLOCK)
        environment = dict(os.environ, SERVER_PRELOAD=clock.pop("LD_PRELOAD"), **clock)
        # Rehashing in the background would change the order in which SCAN lists the keys.
        self.process = subprocess.Popen(
            [sandbox.ROOT / "tests/tools/redis-server.sh", "--port", "0", "--unixsocket", self.path, "--save", "",
             "--dir", sandbox.BASE, "--activerehashing", "no"], env=environment, stdout=subprocess.DEVNULL)
        self.control = self.connect().makefile("rwb")
        self.ask(["ACL", "SETUSER", "ann", "on", f">{PASSWORD}", "allkeys", "allchannels", "allcommands"])
        if name == "private":
            self.ask(["CONFIG", "SET", "requirepass", PASSWORD], ["AUTH", PASSWORD])

    def connect(self):
        connection = socket.socket(socket.AF_UNIX)
        while connection.connect_ex(self.path) != 0:
            if self.process.poll() is not None:
                raise SystemExit(f"the server {self.name} has exited")
            time.sleep(0.005)
        return connection

    def ask(self, *commands):
        self.control.write(b"".join(map(encode, commands)))
        self.control.flush()
        return [read_value(self.control) for _ in commands]

    def take_snapshot(self):
        for key in self.ask(["KEYS", "*"])[0]:
            ttl, value = self.ask(["PTTL", key], ["DUMP", key])
            self.snapshot.append(["RESTORE", key, str(max(int(ttl), 0)), value])

    def reset(self, populated):
        if self.dirty or populated:
            self.ask(["FLUSHALL"], *(self.snapshot if populated else []))
        self.dirty = populated


class Proxy:
    """Forwards each connection to its server. The caller runs the callbacks that it registers in SELECTOR."""

    def __init__(self, servers, selector):
        self.selector = selector
        self.transcripts = []  # (server name, bytes from the client) for each connection
        self.connections = 0  # that are open
        self.has_queued = False  # a server has put a client in a queue
        self.lacked_script = False  # a server has answered NOSCRIPT
        for server in servers:
            listener = socket.socket(socket.AF_UNIX)
            listener.bind(f"{sandbox.BASE}/{server.name}")
            listener.listen(64)
            self.watch(listener, self.accept, listener, server)

    def forget(self):
        self.transcripts, self.has_queued, self.lacked_script = [], False, False

    def watch(self, source, callback, *arguments):
        self.selector.register(source, selectors.EVENT_READ, lambda: callback(*arguments))

    def accept(self, listener, server):
        client, upstream, transcript = listener.accept()[0], server.connect(), bytearray()
        server.dirty = True
        self.connections += 1
        self.transcripts.append((server.name, transcript))
        self.watch(client, self.forward_request, client, upstream, transcript)
        self.watch(upstream, self.forward_reply, upstream, client)

    def forward_request(self, client, upstream, transcript):
        if data := receive(client):
            transcript += data
            send(upstream, data)
        else:
            # The server closes its side once it has run all requests, so none reaches the next run.
            self.selector.unregister(client)
            upstream.shutdown(socket.SHUT_WR)

    def forward_reply(self, upstream, client):
        if data := receive(upstream):
            self.has_queued |= b"$6\r\nqueued\r\n" in data
            self.lacked_script |= b"-NOSCRIPT" in data
            send(client, data)
            return
        for end in (upstream, client):
            if end in self.selector.get_map():
                self.selector.unregister(end)
            end.close()
        self.connections -= 1

    def requests(self):
        """[(server name, requests)], one for each connection."""
        return [(name, parse_requests(data)) for name, data in self.transcripts]


def receive(connection):
    try:
        return connection.recv(1 << 16)
    except OSError:
        return b""


def send(connection, data):
    try:
        connection.sendall(data)
    except OSError:
        pass  # the peer has gone, which its next read reports
