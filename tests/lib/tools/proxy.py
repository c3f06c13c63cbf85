#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Stand between netflock and a server, log the requests, and lose, delay or answer those that a rule names.

usage: proxy.py LISTEN [--server SOCKET] [--log FILE] [RULE]...

LISTEN is the path of a unix socket, or HOST:PORT, where port 0 lets the kernel choose.  The endpoint is printed once it
accepts.  netflock's scripts are first loaded into the server, so that each call is one request.  A request that no rule
matches is forwarded.  Without a server, it gets +OK, or +PONG for PING.  The first rule that matches counts:

    RULE     [@N] PATTERN[#N] => ACTION[; ACTION]...
    PATTERN  a regex, in any case, for the start of the request's words ("client setname") or for its whole name.  The
             name is that of the script (acquire, renew ...), or else the command.  A new connection is named "connect".
    @N       only on the N-th connection
    #N       only the N-th request that matches, over all connections; also #N-M, and #N+ for all from there on
    ACTION   forward          send the request to the server.  The later actions wait for its reply, and precede it.
             rewrite OLD NEW  the same, with OLD replaced in each word
             mute             the client gets no more replies on this connection
             lose             nothing happens
             close            end the connection
             reply RAW        send RAW, with escapes like \\r and \\x3b; CRLF is added unless RAW ends with \\n or \\c
             repeat RAW       send RAW until the client disconnects
             delay MS         wait
             hold FILE        wait until FILE exists
             drip MS          from now on, send one byte every MS

    'renew#2 => forward; close'   the second renewal is executed, but the connection ends before its reply
    'auth => reply -WRONGPASS'    no login reaches the server

Each line of the log has the name and the words of a request, and "=> ACTIONS" if a rule matched.  To cut everything
off, stop this process.
"""

import argparse
import collections
import contextlib
import hashlib
import math
import os
import re
import socket
import sys
import threading
import time

sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../..")))
from tools.children import die_with_parent  # noqa: E402
from tools.resp import Connection  # noqa: E402

SCRIPTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../build/lua")
FORWARD = [("forward", "")]
BROKEN = (EOFError, OSError, ValueError)


def parse_actions(text):
    """Return [(action, argument)]."""
    return [action.strip().partition(" ")[::2] for action in text.split(";")]


class Rule:
    def __init__(self, text):
        head, actions = text.split("=>", 1)
        found = re.fullmatch(r"(?:@(\d+)\s+)?(.*?)(?:#(\d+)(\+|-\d+)?)?", head.strip())
        self.connection, pattern, first, last = found.groups()
        self.pattern = re.compile(pattern, re.IGNORECASE | re.DOTALL)
        self.first = int(first or 1)
        self.last = math.inf if not first or last == "+" else int(last[1:] if last else first)
        self.actions = parse_actions(actions)
        self.count = 0

    def applies(self, connection, name, text):
        if int(self.connection or connection) != connection:
            return False
        if not self.pattern.match(text) and not self.pattern.fullmatch(name):
            return False
        self.count += 1
        return self.first <= self.count <= self.last


def read_value(stream):
    """Return one RESP value as it was on the wire, and the strings in it."""
    raw = stream.readline()
    if not raw.endswith(b"\n"):
        raise EOFError
    kind, size = raw[:1], raw[1:].strip()
    if kind == b"$" and int(size) >= 0:
        body = stream.read(int(size) + 2)
        if len(body) < int(size) + 2:
            raise EOFError
        return raw + body, [body[:-2]]
    if kind != b"*":
        return raw, [raw.strip()]
    parts = [read_value(stream) for _ in range(int(size))]
    return raw + b"".join(part for part, _ in parts), [word for _, words in parts for word in words]


def unescape(text):
    data = text.removesuffix("\\c").encode("latin-1").decode("unicode_escape").encode("latin-1")
    return data if text.endswith("\\c") or data.endswith(b"\n") else data + b"\r\n"


class Relay:
    """One client's connection.  A thread reads the requests, and another one the replies of the server."""

    def __init__(self, proxy, client, number):
        self.proxy, self.client, self.number = proxy, client, number
        self.server = None
        self.pending = collections.deque()  # for each forwarded request, the actions that wait for its reply
        self.drip, self.is_muted, self.is_closed = 0, False, False

    def send(self, data):
        if self.is_muted:
            return
        for part in (data[i:i + 1] for i in range(len(data))) if self.drip else [data]:
            self.client.sendall(part)
            time.sleep(self.drip)

    def act(self, action, argument):
        if action in ("reply", "repeat"):
            self.send(unescape(argument))
            while action == "repeat":
                self.send(unescape(argument))
        elif action == "delay":
            time.sleep(int(argument) / 1000)
        elif action == "hold":
            while not os.path.exists(argument):
                time.sleep(0.002)
        elif action == "drip":
            self.drip = int(argument) / 1000
        elif action == "mute":
            self.is_muted = True
        elif action == "close":
            raise EOFError
        elif action != "lose":
            raise KeyError(f"there is no action '{action}'")

    def forward(self, words, later_actions):
        if not self.proxy.server:
            self.send(b"+PONG\r\n" if words[0].upper() == b"PING" else b"+OK\r\n")
            return
        self.pending.append(later_actions)
        if not self.server:
            self.server = socket.socket(socket.AF_UNIX)
            self.server.connect(self.proxy.server)
            threading.Thread(target=self.until_broken, args=(self.pass_replies,), daemon=True).start()
        self.server.sendall(Connection.pack(words))

    def handle(self, words, actions):
        for index, (action, argument) in enumerate(actions):
            if action == "rewrite":
                words = [word.replace(*argument.encode().split(b" ", 1)) for word in words]
            if action in ("forward", "rewrite"):
                self.forward(words, actions[index + 1:])
                return
            while self.pending and not self.is_closed:  # the replies to a pipeline keep their order
                time.sleep(0.001)
            self.act(action, argument)

    def pass_requests(self):
        self.handle([], self.proxy.actions(self.number, "connect", "connect") or [])
        with self.client.makefile("rb") as requests:
            while True:
                words = read_value(requests)[1]
                name, text = self.proxy.name(words), b" ".join(words).decode("latin-1")
                actions = self.proxy.actions(self.number, name, text)
                # A test that finds a forwarded request in the log asks the server after that request.
                is_forwarded = (actions or FORWARD)[0] == FORWARD[0]
                if not is_forwarded:
                    self.proxy.log(name, text, actions)
                self.handle(words, actions or FORWARD)
                if is_forwarded:
                    self.proxy.log(name, text, actions)

    def pass_replies(self):
        with self.server.makefile("rb") as replies:
            while True:
                reply = read_value(replies)[0]
                is_awaited = bool(self.pending)  # a message on a channel is not
                for action in self.pending[0] if is_awaited else []:
                    self.act(*action)
                self.send(reply)
                if is_awaited:
                    self.pending.popleft()

    def until_broken(self, work):
        with contextlib.suppress(*BROKEN):
            work()
        self.is_closed = True
        for side in filter(None, (self.client, self.server)):
            with contextlib.suppress(OSError):
                side.shutdown(socket.SHUT_RDWR)


class Proxy:
    def __init__(self, server=None, rules=(), log=os.devnull):
        self.server, self.rules = server, list(rules)
        self.file = open(log, "a", buffering=1, encoding="ascii")
        self.lock = threading.Lock()
        self.scripts = {}  # their names, by their source and by its hash

    def load_scripts(self):
        sources = []
        for name in os.listdir(SCRIPTS):
            with open(os.path.join(SCRIPTS, name), "rb") as file:
                sources.append(source := file.read())
            self.scripts[source] = self.scripts[hashlib.sha1(source).hexdigest().encode()] = name.removesuffix(".lua")
        with contextlib.closing(Connection(self.server, None)) as connection:
            connection.batch([("SCRIPT", "LOAD", source) for source in sources])

    def name(self, words):
        command = words[0].decode("latin-1").lower()
        return self.scripts.get(words[1], command) if command in ("eval", "evalsha") else command

    def actions(self, connection, name, text):
        """Return the actions for a request, or None to forward it."""
        with self.lock:
            applying = [rule for rule in self.rules if rule.applies(connection, name, text)]
        return applying[0].actions if applying else None

    def log(self, name, text, actions):
        line = f"{name} {text[:1000]}" + (" => " + "; ".join(map(" ".join, actions)) if actions else "")
        with self.lock:
            print(line.rstrip().encode("unicode_escape").decode(), file=self.file)

    def serve(self, listener):
        for number, (client, _) in enumerate(iter(listener.accept, None), 1):
            relay = Relay(self, client, number)
            threading.Thread(target=relay.until_broken, args=(relay.pass_requests,), daemon=True).start()


def listen(where):
    """Return a listener and its endpoint."""
    if "/" in where:
        listener = socket.socket(socket.AF_UNIX)
        listener.bind(where + ".new")
        listener.listen(256)
        os.rename(where + ".new", where)  # whoever sees it can connect
        return listener, where
    host, _, port = where.rpartition(":")
    listener = socket.create_server((host, int(port)), family=socket.AF_INET6 if ":" in host else socket.AF_INET)
    return listener, f"{host}:{listener.getsockname()[1]}"


def main():
    parser = argparse.ArgumentParser(
        usage=argparse.SUPPRESS, description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("listen")
    parser.add_argument("rules", nargs="*", type=Rule)
    parser.add_argument("--server")
    parser.add_argument("--log", default=os.devnull)
    options = parser.parse_intermixed_args()
    die_with_parent()
    proxy = Proxy(options.server, options.rules, options.log)
    if options.server:
        proxy.load_scripts()
    listener, endpoint = listen(options.listen)
    print(endpoint, flush=True)
    proxy.serve(listener)


if __name__ == "__main__":
    main()
