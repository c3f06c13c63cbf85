#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# suite: tier=ci others=full area=protocol,crontab short='--no-crowds 2' long=30 limit=420
# for each PRODUCT: garnet dragonfly
"""The scripts in a real Lua 5.4, with the conversions of Dragonfly or Garnet (TAP).

usage: [PRODUCT=garnet] emulated.py [--fail-fast] [--no-crowds] [count] [part of a sentence]...

This runs the tests of directed.py. Then each request of COUNT random histories of each kind must have the outcome that
it has in Redis' own Lua 5.1. tools/lua54.py says what is emulated.

Each command of a script takes a round trip here, so --no-crowds leaves out the tests that name a number of 100 or more.
"""

import os
import re
import sys

sys.dont_write_bytecode = True
import compared_histories  # noqa: E402
import directed  # noqa: E402
from compared_histories import SEED  # noqa: E402
from comparison import Comparison  # noqa: E402
from harness import PATIENCE, Server, Tap, scripts  # noqa: E402
from runner import pace  # noqa: E402
from tools.lua54 import Interpreter, sha1  # noqa: E402
from tools.resp import Connection  # noqa: E402

PRODUCT = os.environ.get('PRODUCT', 'dragonfly')
# The scripts serve several queues in the order of next(), which Lua 5.4 draws at random.  A comparison needs one order.
ORDERED_NEXT = """local function next(set)
  local first
  for key in pairs(set) do first = first and first < key and first or key end
  return first
end
"""
SOURCES = {sha1(source.encode()).decode(): ORDERED_NEXT + source for source in scripts().values()}


class EmulatedConnection(Connection):
    """ask() and do() run netflock's scripts in Lua 5.4."""

    interpreter = None

    def ask(self, *words):
        if words[0] != 'EVALSHA' or words[1] not in SOURCES:
            return super().ask(*words)
        self.interpreter = self.interpreter or Interpreter(PRODUCT, self.socket)
        self.socket.setblocking(True)
        self.buffer += self.interpreter.eval(SOURCES[words[1]], *words[2:])
        self.socket.settimeout(self.seconds)
        return self.read()

    def close(self):
        if self.interpreter:
            self.interpreter.close()
        super().close()


class EmulatedServer(Server):
    def connect(self):
        return EmulatedConnection(self.address, PATIENCE * pace.factor())


class LuaComparison(Comparison):
    def outcome(self, connection, request, full):
        outcome = super().outcome(connection, request, full)
        # Each server words its errors differently.
        return outcome._replace(reply=['error', '']) if outcome.reply[0] == 'error' else outcome


def compare(server, tap, count):
    if PRODUCT == 'garnet':
        # It needs that permission where Redis needs only SET (expiring.lua).
        compared_histories.COMMANDS = compared_histories.COMMANDS.replace(' pexpire', '')
    # With another SHA-1, a script runs in Redis.
    comparison = LuaComparison(server, {op: ORDERED_NEXT + source for op, source in scripts().items()})
    for name, history in compared_histories.KINDS:
        difference, counts = compared_histories.first_difference(history, comparison, count, [SEED])
        tap.check(not difference, f'random histories of {name} have the same outcomes as in Lua 5.1', difference)
        tap.note(f'{counts.total()} requests, seed {SEED}')


def main(words):
    server, tap = EmulatedServer(), Tap(timed=True)
    tests = [(sentence, function) for sentence, function in directed.load()
             if '--no-crowds' not in words or not re.search(r'\d{3}', sentence)]
    directed.run_all(server, tap, tests, [word for word in words if word != '--no-crowds' and not word.isdigit()])
    for count in filter(str.isdigit, words):
        compare(server, tap, int(count))
    sys.exit(tap.finish())


if __name__ == '__main__':
    main(sys.argv[1:])
