# SPDX-License-Identifier: MIT
"""Starts the private Redis servers of all tests in Python.  tools/server.sh is the counterpart for bats.

    server = Server(directory, "appendonly yes")
    server.start()
    Connection(server.address, 10).do("PING")
    server.kill()

The kernel kills a server when the thread that started it ends.
"""

import contextlib
import ctypes
import os
import signal
import socket
import subprocess
import time

HOST = '127.0.0.1'
BUS_OFFSET = 10000  # a cluster node also listens this far above its port
PROGRAM = os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'tools', 'redis-server.sh')
DIE_WITH_PARENT = ['setpriv', '--pdeathsig', 'KILL', '--']
PR_SET_PDEATHSIG = 1


def die_with_parent():
    """DIE_WITH_PARENT for the calling process."""
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


class ServerError(Exception):
    """The servers did not reach the expected state."""


class Refused(Exception):
    """An error reply."""


class Connection:
    """RESP to ADDRESS, a path or (host, port).  Each call waits at most SECONDS."""

    def __init__(self, address, seconds):
        self.socket = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
        self.seconds = seconds
        self.socket.settimeout(seconds)
        self.socket.connect(address)
        self.buffer = b''

    def close(self):
        self.socket.close()

    @staticmethod
    def pack(words):
        out = [b'*%d\r\n' % len(words)]
        for word in words:
            if not isinstance(word, bytes):
                word = str(word).encode('utf-8', 'surrogateescape')
            out.append(b'$%d\r\n%s\r\n' % (len(word), word))
        return b''.join(out)

    def fill(self):
        data = self.socket.recv(1 << 16)
        if not data:
            raise EOFError
        self.buffer += data

    def line(self):
        while b'\r\n' not in self.buffer:
            self.fill()
        line, self.buffer = self.buffer.split(b'\r\n', 1)
        return line

    def take(self, size):
        while len(self.buffer) < size + 2:
            self.fill()
        data, self.buffer = self.buffer[:size], self.buffer[size + 2:]
        return data.decode('utf-8', 'surrogateescape')

    def read(self):
        line = self.line()
        kind, rest = line[:1], line[1:].decode('utf-8', 'surrogateescape')
        if kind == b'+':
            return rest
        if kind == b'-':
            return Refused(rest)
        if kind == b':':
            return int(rest)
        if kind == b'$':
            return None if rest == '-1' else self.take(int(rest))
        return None if rest == '-1' else [self.read() for _ in range(int(rest))]

    def ask(self, *words):
        """The reply, an error reply as a value."""
        self.socket.sendall(self.pack(words))
        return self.read()

    def do(self, *words):
        """The reply; an error reply is raised."""
        reply = self.ask(*words)
        if isinstance(reply, Refused):
            raise reply
        return reply

    def pending(self):
        """Whatever has arrived, without waiting."""
        self.socket.setblocking(False)
        try:
            while True:
                self.fill()
        except BlockingIOError:
            pass
        finally:
            self.socket.settimeout(self.seconds)
        replies = []
        while self.buffer:
            replies.append(self.read())
        return replies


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
    """A server in DIRECTORY, with these LINES in its configuration.  It listens on PORT, or else on a unix socket."""

    def __init__(self, directory, *lines, port=0, environment=None):
        self.directory, self.port, self.environment = directory, port, environment
        self.address = (HOST, port) if port else os.path.join(directory, 's')
        self.conf, self.log = os.path.join(directory, 'conf'), os.path.join(directory, 'log')
        self.process = None
        listen = f'bind {HOST}' if port else 'unixsocket s'
        with open(self.conf, 'w', encoding='utf-8') as conf:
            print(listen, f'port {port}', 'save ""', *lines, sep='\n', file=conf)

    def start(self, *options):
        """Start it, or start it again with the data that it has saved, and wait until it answers."""
        with open(self.log, 'ab') as log:
            self.process = subprocess.Popen([*DIE_WITH_PARENT, PROGRAM, self.conf, *options], cwd=self.directory,
                                            env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.wait()

    def wait(self):
        give_up = time.monotonic() + 60
        while self.probe('PING') != 'PONG':
            if not self.is_running() or time.monotonic() > give_up:
                with open(self.log, encoding='utf-8', errors='replace') as log:
                    raise ServerError('the server does not answer: ' + log.read()[-1000:])
            time.sleep(0.005)

    def probe(self, *words):
        """Return the reply over a new connection, or None if it is an error or takes longer than a second."""
        with contextlib.suppress(OSError, EOFError, Refused):
            with contextlib.closing(Connection(self.address, 1)) as connection:
                return connection.do(*words)
        return None

    def is_running(self):
        return self.process.poll() is None

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()
