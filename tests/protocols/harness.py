# SPDX-License-Identifier: MIT
"""A private server with a clock of its own, the scripts, and TAP.

What the files in operations/ are made of is at the end: @test, World, Party.
"""

import atexit
import functools
import json
import mmap
import os
import shutil
import signal
import struct
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(1, os.path.abspath(os.path.join(__file__, '../../lib')))
from runner import pace  # noqa: E402
from runner.tap import Tap  # noqa: E402,F401
from tools.resp import Connection, Refused  # noqa: E402
from tools.servers import Servers  # noqa: E402

SOURCES = os.path.join(HERE, '..', '..', 'src')
OPERATIONS = ('acquire', 'renew', 'release', 'reset', 'pause', 'roster', 'enlist',
              'inspect', 'recall', 'migrate')
PATIENCE = 10  # seconds: a script that never ends is a failure, not a hang
START_US = 1_700_000_000_000_000


@functools.cache
def scripts():
    """All scripts: from $NETFLOCK_LUA, or made from the sources."""
    ready = os.environ.get('NETFLOCK_LUA')
    result = {}
    for op in OPERATIONS:
        if ready:
            with open(os.path.join(ready, op + '.lua')) as f:
                result[op] = f.read()
        else:
            result[op] = subprocess.run(
                ['sh', os.path.join(SOURCES, 'assemble.sh'), op], check=True,
                stdout=subprocess.PIPE, text=True).stdout
    return result


def wound(directory, old, new):
    """Write all scripts for $NETFLOCK_LUA, with OLD replaced.  Return whether any has it."""
    for op, source in scripts().items():
        with open(os.path.join(directory, op + '.lua'), 'w') as f:
            f.write(source.replace(old, new))
    return any(source.replace(old, new) != source for source in scripts().values())


def on_signal(number, _frame):
    sys.exit(128 + number)


def make_temp_dir():
    """A directory that goes with us, interrupted or not."""
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, on_signal)
    path = tempfile.mkdtemp(prefix='netflock-test.')
    atexit.register(shutil.rmtree, path, ignore_errors=True)
    return path


class Server:
    """A connection to a private server that has the scripts, and whose TIME is ours."""

    def __init__(self):
        self.directory = make_temp_dir()
        self.clock = self.make_clock()
        clock = os.path.join(self.directory, 'clock')
        self.start('maxclients 4000', unix=True,
                   environment=dict(os.environ, SERVER_PRELOAD=clock + '.so', TEST_CLOCK=clock))

    def start(self, *lines, **properties):
        """The arguments are those of Servers.start()."""
        servers = Servers(self.directory)
        atexit.register(servers.close)
        self.kill = servers.close
        self.address = servers.start(*lines, **properties).address
        self.connection = self.connect()
        self.load(scripts())

    def make_clock(self):
        source = os.path.join(HERE, 'clock.c')
        target = os.path.join(self.directory, 'clock.so')
        subprocess.run([os.environ.get('CC', 'cc'), '-O1', '-shared', '-fPIC',
                        '-o', target, source], check=True)
        with open(os.path.join(self.directory, 'clock'), 'w+b') as f:
            f.write(b'\0' * 4096)
            f.flush()
            page = mmap.mmap(f.fileno(), 4096)
        self.us = START_US
        page[:8] = struct.pack('<q', self.us)
        return page

    def load(self, sources):
        self.sha = {op: self.connection.do('SCRIPT', 'LOAD', source)
                    for op, source in sources.items()}

    def set_us(self, us):
        self.us = us
        self.clock[:8] = struct.pack('<q', us)

    def pass_ms(self, ms):
        self.set_us(self.us + int(ms * 1000))

    def now_ms(self):
        return self.us // 1000

    def connect(self):
        return Connection(self.address, PATIENCE * pace.factor())

    def do(self, *words):
        return self.connection.do(*words)

    def save(self):
        """All keys as they are, for go_back().  One that never expires ends at 0."""
        now = self.now_ms()
        left = {key: self.do('PTTL', key) for key in self.do('KEYS', '*')}
        return [(key, self.do('DUMP', key), 0 if ms == -1 else now + ms)
                for key, ms in left.items()]

    def go_back(self, old, start=''):
        """To what save() gave: all keys, or those that begin with START."""
        for key in self.do('KEYS', '*'):
            if key.startswith(start):
                self.do('DEL', key)
        for key, dump, till in old:
            if key.startswith(start) and (till == 0 or till > self.now_ms()):
                self.do('RESTORE', key, till,
                        dump.encode('utf-8', 'surrogateescape'), 'ABSTTL')


def key_of(name, prefix='netflock'):
    return '%s:{%s}' % (prefix, name)


STATES = {'h': 'held', 'p': 'pending', 'r': 'revoked', 'e': 'ended',
          'n': 'nobody', 'b': 'held back'}


class Record:
    """What a lock, or one of those who share it, says: protocol.md."""

    def __init__(self, text):
        version, state, fence, ends, kept, self.shared, tail = text.split(' ', 6)
        assert version == '2', text
        self.state, self.fence = STATES[state], int(fence)
        self.ends, self.kept = int(ends), int(kept)
        self.id, ttl, limit, cool, self.keep, hold, count, rest = \
            tail.split(' ', 7)
        self.ttl, self.limit, self.cool = int(ttl), int(limit), int(cool)
        self.hold = int(hold)
        rest = rest.split('\0')
        several = int(count) if int(count) > 1 else 0
        self.names, rest = rest[:several], rest[several:]
        names = ('token', 'kind', 'user', 'host', 'pid', 'command', 'reason')
        self.owner = dict(zip(names, rest))
        self.notes = rest[len(names):-1]


class Tail:
    """What a client writes of itself."""

    def __init__(self, names, fields):
        keys = [key_of(name) for name in names]
        self.head = ' '.join(str(word) for word in (
            fields['id'], fields['ttl'], fields['limit'], fields['minhold'],
            fields['keep'], fields['hold'], len(keys))) + ' ' + (
                ''.join(key + '\0' for key in keys) if len(keys) > 1 else '')
        self.rest = ''.join(str(fields[f]) + '\0' for f in (
            'token', 'kind', 'user', 'host', 'pid', 'command', 'reason')) + fields.get('notes', '')

    def text(self):
        return self.head + self.rest


TTL = 30000
HOLD = 12000
WEEK = 7 * 24 * 3600 * 1000
TESTS = []


def test(sentence):
    def add(function):
        TESTS.append((sentence, function))
        return function
    return add


class Party:
    """Somebody who asks: a client reduced to its requests."""

    def __init__(self, server, id, names=('a',), **fields):
        self.server = server
        self.id = id
        self.names = names
        self.keys = [key_of(name) for name in names]
        self.fields = {'id': id, 'limit': 1, 'ttl': TTL, 'minhold': 0,
                       'keep': 0, 'token': '', 'kind': 'c', 'hold': HOLD,
                       'user': 'u-' + id, 'host': 'h-' + id, 'pid': 7,
                       'command': 'c ' + id, 'reason': '', 'once': '',
                       'wanted': 0, 'chain': ''}
        self.fields.update(fields)
        self.ear = None
        self.fence = 0
        self.slot = '-'
        self.place = 0
        self.knew = ''

    def tail(self, **more):
        return Tail(self.names, dict(self.fields, **more)).text()

    def call(self, op, *words):
        return self.server.do('EVALSHA', self.server.sha[op], len(self.keys),
                              *self.keys, *words)

    def ask(self, place, more):
        f = dict(self.fields, **more)
        word, *rest = self.call(
            'acquire', self.tail(**more), place, self.knew, f['chain'],
            f['once'], f['wanted'])
        if word == 'more':
            return self.ask(place, more)
        if word == 'held':
            self.fence, slot = int(rest[0]), rest[1]
            self.slot = slot if f['limit'] > 1 else '-'
            return word, {'fence': self.fence, 'slot': slot}
        if word in ('done', 'nested', 'home', 'foreign'):
            return word, rest
        reply = {}
        if word == 'queued':
            self.place = int(rest[0])
            reply = {'order': self.place, 'position': rest[1],
                     'next': rest[2]}
            rest = rest[2:]
        else:
            reply['ahead'] = rest[0]
        self.knew = rest[1]
        reply.update(lock=rest[2], also=rest[4])
        if rest[3]:
            r = Record(rest[3])
            now = self.server.now_ms()
            reply.update(r.owner, state=r.state, id=r.id,
                         ends=max(r.ends, r.kept) - now)
        return word, reply

    def acquire(self, **more):
        """One attempt that does not wait."""
        return self.ask('', more)

    def queue(self, **more):
        """Ask for a place, or whether it is our turn."""
        return self.ask(more.pop('place', self.place), more)

    def held(self, **more):
        word, _ = self.acquire(**more)
        equal(word, 'held')
        return self

    def listen(self):
        if self.ear is None:
            self.ear = self.server.connect()
            self.ear.do('SUBSCRIBE', self.keys[0] + ':' + self.id)
            self.ear.do('SUBSCRIBE', self.keys[0])
        return self

    def deafen(self):
        self.ear.close()
        self.ear = None
        # The server has noticed once nobody is subscribed any more.
        name = self.keys[0] + ':' + self.id
        while self.server.do('PUBSUB', 'NUMSUB', name)[1]:
            pass

    def heard(self):
        # An answer on this connection follows all earlier messages.
        self.server.do('PING')
        self.server.do('PING')
        return [m[2] for m in self.ear.pending() if m[0] == 'message']

    def waits(self, **more):
        self.listen()
        word, reply = self.queue(**more)
        equal(word, 'queued')
        return reply

    def renew(self, **more):
        word, *rest = self.call(
            'renew', self.tail(**more), more.get('fence', self.fence),
            more.get('slot', self.slot), more.get('killed', ''),
            *([more['lease']] if 'lease' in more else []))
        if word == 'ok':
            return word, {'left': rest[0], 'restored': rest[1]}
        return word, self.why(rest)

    def why(self, rest):
        """As a client judges it: what the lock says now."""
        r = Record(rest[1]) if rest[1] else None
        why = 'gone'
        if len(rest) > 2 and rest[2]:
            why = 'released'
        elif r and r.id == self.id and r.state == 'revoked':
            why = 'revoked'
        elif r and r.fence > self.fence:
            why = 'granted'
        return {'lock': rest[0], 'why': why,
                'user': r.owner.get('user') if r else None}

    def release(self, status=None, **more):
        f = dict(self.fields, **more)
        ran = status is not None
        note = 'r%d %d %d\0' % (status, more.get('ran', 0),
                                more.get('waited', 0)) if ran else ''
        word, *rest = self.call(
            'release', self.tail(**more), more.get('fence', self.fence),
            'e' if ran else 'n', note,
            int(more.get('cools', 1)),
            *([f['once'], f['wanted']] if f['once'] and status == 0 else []))
        if word == 'ok':
            return word, 'revoked' if rest[0] else 'held'
        return word, self.why(rest[:2])

    def leave(self):
        return self.call('release', self.tail(), 0, 'n', '', 0)


class World:
    """One test's server: clean, on time."""

    def __init__(self, server):
        self.server = server
        server.do('FLUSHALL')
        server.do('CONFIG', 'SET', 'maxmemory', 0)
        server.set_us(server.us + 10 ** 12)
        self.do = server.do
        self.pass_ms = server.pass_ms
        self.parties = []

    def party(self, id, *names, **fields):
        p = Party(self.server, id, names or ('a',), **fields)
        self.parties.append(p)
        return p

    def reset(self, id='', name='a', now='', note='', waiters=0, back='', token=''):
        word, *rest = self.do(
            'EVALSHA', self.server.sha['reset'], 1, key_of(name), id, now,
            note, waiters, back, token)
        equal(word, 'ok')
        return dict(zip(('state', 'left', 'home'), rest))

    def inspect(self, name='a', token='', format1=False):
        """The records of the holders that inspect lists."""
        reply = self.do('EVALSHA', self.server.sha['migrate' if format1 else 'inspect'], 1,
                        key_of(name), 0, 0, token, *(['inspect'] if format1 else []))
        equal(reply[0], 'lock')
        records = [Record(text) for text in [reply[2]] + [one[1] for one in reply[3]] if text]
        return [r for r in records if r.id != '-']

    def format1_holder(self, id, token, *names, limit=1):
        """A holder as netflock 0.1 stores it."""
        keys = [key_of(name) for name in names or ('a',)]
        holder = {'id': id, 'names': keys, 'state': 'held', 'limit': limit, 'ttl': str(TTL),
                  'fence': str(self.server.us), 'ends': str(self.server.now_ms() + TTL)}
        for key in keys:
            self.do('HSET', key, 'born', self.server.us, 'h:' + token, json.dumps(holder))

    def record(self, name='a'):
        """The lock's own; None if there is none."""
        text = self.do('GET', key_of(name))
        return Record(text) if text else None

    def records(self, name='a'):
        """Of all who have the lock now, those longest there first."""
        now, r = self.server.now_ms(), self.record(name)
        flat = self.do('HGETALL', key_of(name) + ':holders') \
            if r and r.shared != '-' else []
        all_of_them = [Record(text) for text in flat[1::2]] + ([r] if r else [])
        return sorted((r for r in all_of_them
                       if max(r.kept, r.ends if r.state != 'nobody' else 0) > now
                       and r.state != 'held back'), key=lambda r: r.fence)

    def history(self, name='a'):
        """Runs, newest first: the lock's own record, then those before it."""
        own = self.do('GET', key_of(name))
        texts = self.do('LRANGE', key_of(name) + ':history', 0, -1)
        return [Record(text) for text in [own] + texts
                if text and text[2] in 'her']

    def holders(self, name='a'):
        now = self.server.now_ms()
        return sorted((r.id, r.state if r.ends > now else 'cooling')
                      for r in self.records(name))

    def left(self, name='a'):
        """How long the lock is taken at least."""
        r = self.records(name)[0]
        return max(r.ends, r.kept) - self.server.now_ms()

    def line(self, name='a'):
        return self.do('ZRANGE', key_of(name) + ':queue', 0, -1)

    def dump(self):
        """Everything in the server, byte for byte."""
        return {key: self.do('DUMP', key) for key in self.do('KEYS', '*')}

    def close(self):
        for p in self.parties:
            if p.ear:
                p.ear.close()
        self.do('CONFIG', 'SET', 'maxmemory', 0)


def equal(got, want):
    assert got == want, 'got %r, want %r' % (got, want)


def refused(call, word):
    try:
        got = call()
    except Refused as e:
        assert word in str(e), e
        return
    raise AssertionError('not refused: %r' % (got,))
