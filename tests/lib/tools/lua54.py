#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Emulate Dragonfly or Garnet: run scripts in a real Lua 5.4, and pass all commands on to Redis.

usage: lua54.py dragonfly|garnet SOCKET REDIS_SOCKET

These differences from Redis follow the sources of Dragonfly f8eca6d0b and Garnet e508a4162:

    both       cjson decodes every number as a float; an error in a script is wrapped in ERR
    dragonfly  TIME gives integers; a script gets scores as numbers, and errors with a leading '-';
               a float in its reply becomes a string
    garnet     in a script, a float argument keeps its '.0'; SET refuses a PX of 2^31 or more, and without
               options it gives a string; TIME pads the microseconds; error_reply() adds ERR

All else is as in Redis.  docs/internals/limits.md lists the known differences that are left out.
"""

import contextlib
import hashlib
import json
import os
import select
import socket
import socketserver
import subprocess
import sys
import threading

HERE = os.path.dirname(os.path.abspath(__file__))
sys.dont_write_bytecode = True
sys.path.insert(1, os.path.dirname(HERE))
from tools.children import DIE_WITH_PARENT  # noqa: E402
from tools.resp import Connection  # noqa: E402


def read_words(stream):
    """An array of strings in RESP."""
    line = stream.readline()
    if not line:
        raise EOFError
    return [stream.read(int(stream.readline()[1:]) + 2)[:-2] for _ in range(int(line[1:]))]


def read_reply(stream):
    """The bytes of one reply."""
    line = stream.readline()
    if line[:1] == b'*':
        return line + b''.join(read_reply(stream) for _ in range(int(line[1:])))
    return line + stream.read(int(line[1:]) + 2) if line[:1] == b'$' and line[1:2] != b'-' else line


def lua_literal(value):
    if isinstance(value, dict):
        return '{%s}' % ','.join(f'[{lua_literal(key)}]={lua_literal(member)}' for key, member in value.items())
    if isinstance(value, list):
        return '{%s}' % ','.join(map(lua_literal, value))
    if isinstance(value, str):
        return '"%s"' % ''.join(f'\\{byte}' for byte in value.encode('utf-8', 'surrogateescape'))
    return 'nil' if value is None else json.dumps(value)


def json_as_lua(text):
    try:
        return lua_literal(json.loads(text.decode('utf-8', 'surrogateescape'), parse_int=float))
    except ValueError:
        return 'error("invalid JSON")'


def sha1(text):
    return hashlib.sha1(text).hexdigest().encode()


class Interpreter:
    """A Lua 5.4 whose scripts send their commands over the socket REDIS, which must be idle and blocking meanwhile."""

    def __init__(self, product, redis):
        (its_input, our_output), (our_input, its_output) = os.pipe(), os.pipe()
        self.process = subprocess.Popen(
            [*DIE_WITH_PARENT, 'lua5.4', os.path.join(HERE, 'lua54_host.lua'), product,
             f'/dev/fd/{its_input}', f'/dev/fd/{its_output}'],
            stdin=redis, stdout=redis, pass_fds=(its_input, its_output))
        os.close(its_input)
        os.close(its_output)
        self.input, self.output = open(our_input, 'rb'), open(our_output, 'wb')

    def eval(self, *words):
        """The reply to EVAL with these arguments, in RESP."""
        while True:
            self.output.write(Connection.pack(words))
            self.output.flush()
            kind, text = read_words(self.input)
            if kind == b'reply':
                return text
            words = [sha1(text) if kind == b'sha1' else json_as_lua(text)]

    def close(self):
        self.output.close()
        self.process.wait()
        self.input.close()


class Stream:
    """Reads a socket without reading ahead, so that select() shows whether more has come."""

    def __init__(self, source):
        self.source = source

    def read(self, size):
        data = self.source.recv(size, socket.MSG_WAITALL)
        if len(data) < size:
            raise EOFError
        return data

    def readline(self):
        line = b''
        while not line.endswith(b'\n'):
            line += self.read(self.source.recv(256, socket.MSG_PEEK).find(b'\n') + 1 or 1)
        return line


class Client(socketserver.BaseRequestHandler):
    sources = {}  # by SHA-1
    atomic = threading.Lock()
    interpreter = None

    def handle(self):
        with socket.socket(socket.AF_UNIX) as self.redis, contextlib.suppress(EOFError, ConnectionError):
            self.redis.connect(self.server.redis_path)
            while True:
                has_message = self.redis in select.select([self.redis, self.request], [], [])[0]
                self.request.sendall(
                    read_reply(Stream(self.redis)) if has_message else self.answer(read_words(Stream(self.request))))

    def finish(self):
        if self.interpreter:
            self.interpreter.close()

    def answer(self, words):
        if words[0] == b'EVALSHA' and words[1] in self.sources:
            words[:2] = b'EVAL', self.sources[words[1]]
        if words[0] == b'EVAL' and words[2].isdigit():
            self.sources[sha1(words[1])] = words[1]
            self.interpreter = self.interpreter or Interpreter(self.server.product, self.redis)
            with self.atomic:
                return self.interpreter.eval(*words[1:])
        with self.atomic:
            self.redis.sendall(Connection.pack(words))
            # The reply to a blocking command is passed on like a message.
            reply = b'' if words[0] == b'BLPOP' else read_reply(Stream(self.redis))
        if words[0] == b'TIME' and self.server.product == 'dragonfly' and reply[:1] == b'*':
            return b'*2\r\n:%s\r\n:%s\r\n' % tuple(reply.split()[2::2])
        return reply


def main(product, path, redis_path):
    # PATH appears only once it accepts connections.
    server = socketserver.ThreadingUnixStreamServer(path + '~', Client)
    server.socket.listen(128)
    server.product, server.redis_path = product, redis_path
    os.rename(path + '~', path)
    server.serve_forever()


if __name__ == '__main__':
    main(*sys.argv[1:])
