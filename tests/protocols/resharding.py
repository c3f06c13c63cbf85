#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# suite: tier=ci area=protocol
"""Every request, on both nodes of a half-moved slot, for every subset of moved keys (TAP).

usage: resharding.py [--fail-fast]

A request either fails with a temporary error, or has the result that it has in
a stable slot.  No key is created or deleted (rules.md: a moving slot).
"""

import itertools
import sys
import time

sys.dont_write_bytecode = True
from harness import (TTL, Record, Refused, Server, Tap, World,  # noqa: E402
                     equal, key_of, make_temp_dir)
from runner import pace  # noqa: E402
from tools.servers import wait_until  # noqa: E402

NAMES = ('{t}a', '{t}b')
KEY = key_of(NAMES[0])
LEASE = 4 * TTL
TEMPORARY = ('ASK ', 'TRYAGAIN ', 'non local key')
WRITERS = ('renew', 'release')  # the only requests that may succeed; they are sent last


class Node(Server):
    """A master of a cluster.  Its clock is the real one, since the cluster needs timers."""

    def __init__(self):
        self.directory, self.us = make_temp_dir(), 0
        self.start('cluster-enabled yes')
        self.id = self.do('CLUSTER', 'MYID')

    def set_us(self, us):
        self.us = time.time_ns() // 1000

    def batch(self, commands):
        """The replies to COMMANDS, each of which is sent behind ASKING."""
        return self.connection.batch([request for words in commands for request in (['ASKING'], words)])[1::2]

    def ask(self, *words):
        return self.batch([words])[0]

    def keys(self):
        return sorted(self.do('KEYS', '*'))

    def dump(self):
        keys = self.keys()
        return dict(zip(keys, self.batch([('DUMP', key) for key in keys])))


class Cluster:
    """The slot of NAMES, on its way from `source` to `target`."""

    def __init__(self):
        self.nodes = self.source, self.target = Node(), Node()
        self.source.do('CLUSTER', 'ADDSLOTS', *range(16384))
        self.source.do('CLUSTER', 'MEET', *self.target.address)
        wait_until(lambda: all('state:ok' in node.do('CLUSTER', 'INFO') for node in self.nodes)
                   and self.target.id in self.source.do('CLUSTER', 'NODES'), 'the cluster is up', 30 * pace.factor())
        self.slot = self.source.do('CLUSTER', 'KEYSLOT', KEY)
        self.target.do('CLUSTER', 'SETSLOT', self.slot, 'IMPORTING', self.source.id)

    def settle(self):
        self.source.do('CLUSTER', 'SETSLOT', self.slot, 'STABLE')

    def spread(self, data, moved):
        """Store DATA, with the keys MOVED on the target.  None: the slot is stable."""
        self.settle()
        for node in self.nodes:
            node.do('FLUSHALL')
            node.batch([('RESTORE', key, 0, dump) for key, dump in data.items()
                        if (key in (moved or ())) == (node is self.target)])
        if moved is not None:
            self.source.do('CLUSTER', 'SETSLOT', self.slot, 'MIGRATING', self.target.id)

    def follow(self, *words):
        """The reply for a client that follows ASK."""
        reply = self.source.ask(*words)
        return self.target.ask(*words) if str(reply).startswith('ASK ') else reply

    def script(self, op, keys, *words):
        return ('EVALSHA', self.source.sha[op], len(keys), *keys, *words)


def exclusive(w):
    w.party('old', NAMES[0], keep=9, once=1).held().release(0)
    w.reset(name=NAMES[0], waiters=1)
    holder = w.party('holder', NAMES[0], keep=9).held()
    w.party('waiter', NAMES[0]).waits()
    return holder


def shared(w):
    w.party('other', NAMES[0], limit=0).held()
    holder = w.party('holder', NAMES[0], limit=0, keep=9).held()
    w.party('waiter', NAMES[0]).waits()
    return holder


def slots_of_two_locks(w):
    return w.party('holder', *NAMES, limit=2).held()


def two_locks(w):
    return w.party('holder', *NAMES).held()


def free(w):
    w.party('old', NAMES[0], keep=9, once=TTL).held().release(0)
    w.party('older', NAMES[0], keep=9).held().release(0)


def format1(w):
    w.do('HSET', KEY, 'born', w.server.us, 'last', '{"id": "x", "fence": 1}', 'done', '{"id": "x", "fence": 1}')
    w.do('LPUSH', KEY + ':history', '{"id": "x", "fence": 1}')


def requests(c, w, holder):
    """By name: the words of every kind of request."""
    new, probe = w.party('new', NAMES[0], keep=9).tail(), KEY + ':freed:'
    found = {
        'try': ('acquire', [KEY], new),
        'wait': ('acquire', [KEY], new, 0, '', '', TTL, 0),
        'claim': ('acquire', [KEY], new, *[''] * 7, '60000 1 0 UTC0 UTC @daily\nh'),
        'leave': ('release', [KEY], w.party('waiter', NAMES[0]).tail(), 0, 'n', '', 0),
        'reset': ('reset', [KEY], 'holder', '1', '', 9, ''),
        'status': ('inspect', [KEY, probe], 9, 9),
        'migrate': ('migrate', [KEY], new, 'acquire'),
    }
    if holder:
        claim = (holder.keys, holder.tail(), holder.fence)
        found['success'] = ('release', *claim, 'e', 'r0 0 0\0', 1, TTL, 0)
        found['renew'] = ('renew', *claim, holder.slot, '', LEASE)
        found['release'] = ('release', *claim, 'e', 'r0 0 0\0', 1)
    return {name: c.script(*words) for name, words in found.items()}


def check_requests(node, words_of, expected):
    before = node.dump()
    for name, words in words_of.items():
        if name == WRITERS[0]:
            assert node.dump() == before, 'a refused request has written on a node with %s' % list(before)
        reply = node.ask(*words)
        what = '%s on a node with %s: %r' % (name, list(before), reply)
        if isinstance(reply, Refused):
            assert any(text in str(reply) for text in TEMPORARY), what
        elif name in WRITERS:
            assert reply[0] == expected[name], what
        else:
            # These only make the client send another script.
            assert reply[0] in ('foreign', 'migrated'), what
    assert node.keys() == list(before), 'keys were created or deleted: %s' % node.keys()
    assert WRITERS[0] in words_of or node.dump() == before, 'a refused request has written'
    node.batch([('RESTORE', key, 0, dump, 'REPLACE') for key, dump in before.items()])


def check_split_renewal(c, holder):
    """Each part is extended by LEASE, and has the ttl that keeps it from being cut."""
    least = time.time_ns() // 1000000 + LEASE
    shares = holder.fields['limit'] != 1
    for key in holder.keys:
        for suffix in ('', ':holders', ':leases') if shares else ('',):
            reply = c.follow(*c.script('renew', [key + suffix], holder.tail(), holder.fence, holder.slot, '', LEASE, 1))
            assert not isinstance(reply, Refused) and reply[0] == 'ok', reply
        record = Record(c.follow('HGET', key + ':holders', holder.id) if shares else c.follow('GET', key))
        equal((record.ttl, record.ends >= least), (LEASE, True))
        assert not shares or float(c.follow('ZSCORE', key + ':leases', holder.id)) >= least


def check(c, prepare):
    c.settle()
    w = World(c.source)
    holder = prepare(w)
    data, words_of, expected = c.source.dump(), requests(c, w, holder), {}
    for name, words in words_of.items():
        c.spread(data, None)
        expected[name] = c.source.do(*words)[0]
    for count in range(len(data) + 1):
        for moved in itertools.combinations(data, count):
            c.spread(data, moved)
            try:
                for node in c.nodes:
                    check_requests(node, words_of, expected)
                if holder:
                    check_split_renewal(c, holder)
            except AssertionError as e:
                raise AssertionError('moved: %s\n%s' % (' '.join(moved), e)) from None
    w.close()


def main():
    cluster, tap = Cluster(), Tap(timed=True)
    for lock, prepare in (('a free lock', free), ('a lock of format 1', format1), ('two locks', two_locks),
                          ('a shared lock', shared), ('slots of two locks', slots_of_two_locks),
                          ('an exclusive lock', exclusive)):
        sentence = 'whichever keys have moved, no request misjudges or damages ' + lock
        try:
            check(cluster, prepare)
            tap.check(True, sentence)
        except AssertionError as e:
            tap.check(False, sentence, str(e))
            if '--fail-fast' in sys.argv:
                break
    sys.exit(tap.finish())


if __name__ == '__main__':
    main()
