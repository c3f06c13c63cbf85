# SPDX-License-Identifier: MIT
"""The Redis client of all tests in Python.  Strings keep their bytes, by the error handler "surrogateescape"."""

import socket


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

    def batch(self, requests):
        """Pipeline the REQUESTS, and return their replies.  An error reply is a value."""
        self.socket.sendall(b''.join(map(self.pack, requests)))
        return [self.read() for _ in requests]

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


def parse_info(text):
    """Return the fields in a reply to INFO."""
    return dict(line.split(':', 1) for line in text.splitlines() if ':' in line)
