#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# suite: tier=quick area=protocol,docs
"""The example in protocol.md, as it stands there, on a real server (TAP)."""

import ast
import collections
import os
import re
import string
import sys

sys.dont_write_bytecode = True
from harness import HERE, Server, Tap, equal  # noqa: E402


class Exchange:
    """Each client has one connection for requests and one for messages."""

    def __init__(self):
        self.server = Server()
        self.values = dict(self.server.sha)
        self.requests = collections.defaultdict(self.server.connect)
        self.messages = collections.defaultdict(self.server.connect)
        self.asked = {}

    def define(self, paragraph):
        self.values.update(re.findall(r'^\$(\w+) = "(.*)"$', paragraph, re.M))

    def fill(self, text):
        return string.Template(text).substitute(self.values)

    def send(self, who, text):
        words = [ast.literal_eval('"%s"' % self.fill(word.strip('"')))
                 for word in re.findall(r'"[^"]*"|\S+', text)]
        kind = self.messages if words[0] == 'SUBSCRIBE' else self.requests
        connection = self.asked[who] = kind[who]
        connection.socket.sendall(connection.pack(words))

    def play(self, line):
        start, text = line.split(' ', 1)
        if start == 'clock':
            self.server.set_us(int(text) * 1000)
        elif start[1] == '>':
            self.send(start[0], text)
        else:
            connection = {'<': self.asked, '!': self.messages}[start[1]][start[0]]
            equal(connection.read(), ast.literal_eval(self.fill(text)))

    def nothing_else_came(self):
        for connection in self.requests.values():
            equal(connection.do('PING'), 'PONG')
        for connection in self.messages.values():
            equal(connection.do('PING'), ['pong', ''])


def main():
    with open(os.path.join(HERE, '../../docs/internals/protocol.md'), encoding='utf-8') as f:
        example = re.search(r'```exchange\n(.*?)\n```', f.read(), re.S)[1]
    definitions, *steps = example.replace('\n    ', ' ').split('\n\n')
    assert steps, 'the example has no steps'
    exchange, tap = Exchange(), Tap(timed=True)
    exchange.define(definitions)
    for step in steps:
        title, *lines = step.removeprefix('# ').split('\n')
        try:
            for line in lines:
                exchange.play(line)
            exchange.nothing_else_came()
        except (AssertionError, TimeoutError) as e:
            tap.check(False, title, '%s\n%s' % (line, e))
            break
        tap.check(True, title)
    sys.exit(tap.finish())


if __name__ == '__main__':
    main()
