# SPDX-License-Identifier: MIT
"""Run one request with reference scripts and with those under test, on the same data and at the same time."""

import collections
import re

from harness import OPERATIONS, Refused

Outcome = collections.namedtuple('Outcome', 'reply messages data')
Key = collections.namedtuple('Key', 'value life')

READ_ALL = """
local readers = {string = {'GET'}, hash = {'HGETALL'}, list = {'LRANGE', 0, -1}, zset = {'ZRANGE', 0, -1, 'WITHSCORES'}}
local found = {}
for i, key in ipairs(redis.call('KEYS', '*')) do
  local kind = redis.call('TYPE', key).ok
  found[i] = {key, kind, redis.call('PTTL', key), redis.call(readers[kind][1], key, unpack(readers[kind], 2))}
end
return found
"""
SAVE = """
local saved = {}
for i, key in ipairs(redis.call('KEYS', '*')) do
  saved[i] = {key, redis.call('PTTL', key), redis.call('DUMP', key)}
end
return cmsgpack.pack(saved)
"""
RESTORE = """
for _, key in ipairs(redis.call('KEYS', '*')) do redis.call('DEL', key) end
for _, one in ipairs(cmsgpack.unpack(ARGV[1])) do
  if one[2] ~= 0 then redis.call('RESTORE', one[1], string.format('%.0f', math.max(one[2], 0)), one[3]) end
end
"""


def drain(subscriber):
    """The channels and texts of all messages that have been published to SUBSCRIBER."""
    subscriber.socket.sendall(subscriber.pack(['PING']))
    return [message[-2:] for message in iter(subscriber.read, ['pong', ''])]


def without_location(error):
    """An error names the SHA-1 and the line of its script."""
    return re.sub(r'[0-9a-f]{40}|user_script: ?\d+', '', str(error))


def differences(old, new):
    """A line for each difference between two outcomes."""
    pairs = [('reply', old.reply, new.reply), ('messages', old.messages, new.messages)]
    pairs += [(key, old.data.get(key), new.data.get(key)) for key in sorted({*old.data, *new.data})]
    return [f'{what}:\n  was {was!r}\n  now {now!r}' for what, was, now in pairs if was != now]


class Comparison:
    """SERVER has the scripts under test, and SOURCES the reference."""

    def __init__(self, server, sources):
        self.server = server
        self.reference = {op: server.do('SCRIPT', 'LOAD', sources[op]) for op in OPERATIONS}
        # The scripts do not count a subscription to a pattern.
        self.subscriber = server.connect()
        self.subscriber.do('PSUBSCRIBE', '*')

    def data(self):
        return {key: Key(dict(zip(value[::2], value[1::2])) if kind == 'hash' else value, life)
                for key, kind, life, value in self.server.do('EVAL', READ_ALL, 0)}

    def outcome(self, connection, request, full):
        if full:
            self.server.do('CONFIG', 'SET', 'maxmemory', 1)
        reply = connection.ask('EVALSHA', *request)
        if full:
            self.server.do('CONFIG', 'SET', 'maxmemory', 0)
        reply = ['error', without_location(reply)] if isinstance(reply, Refused) else reply
        return Outcome(reply, drain(self.subscriber), self.data())

    def undo(self):
        self.server.do('EVAL', RESTORE, 0, self.saved)

    def run(self, op, keys, words, full=False, connection=None):
        """The reference outcome and ours, which stays until undo().  FULL denies memory to the request."""
        drain(self.subscriber)
        self.saved = self.server.do('EVAL', SAVE, 0)
        outcomes = []
        for sha in (self.reference[op], self.server.sha[op]):
            self.undo()
            outcomes.append(self.outcome(connection or self.server.connection, [sha, len(keys), *keys, *words], full))
        return outcomes
