#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# suite: tier=quick area=protocol limit=420 short='100 1 $SEED' long='600 2 $SEED'
"""Random histories of the netflock protocol against its real scripts (TAP).

usage: histories.py [--fail-fast] [seconds seeds [first-seed]] [scenario]...

Simulated clients follow src/rules.md on the server's virtual clock; they crash,
pause, vanish, lose messages and subscriptions, answer late; the server forgets all
or a part, goes back to older data, is full, steps its clock, is reset.  An observer
that knows everything checks what must hold.  One line per scenario; a violation
prints its seed and the history before it.
"""

import collections
import heapq
import os
import random
import re
import sys

sys.dont_write_bytecode = True
from harness import Refused, Server, Tap, key_of  # noqa: E402
from observer import ANY, Observer  # noqa: E402
from simulated import Client  # noqa: E402

PARTS = {'lock': '', 'queue': ':queue', 'waiters': ':waiters',
         'leases': ':leases', 'holders': ':holders'}
# Everything goes to this file, and the locks as they are after each script.
TRACE = os.environ.get('TRACE')
TRACE = TRACE and open(TRACE, 'w', encoding='utf-8', errors='replace')
# How long after the faults the clients may take to finish.
DRAIN = 600000
# The server notices that a host is gone (its tcp-keepalive).
KEEPALIVE = 300000


class Simulation:
    """Clients and faults on one virtual time line (ms)."""

    def __init__(self, server, ears, seed, opt):
        self.server = server
        self.ears = ears
        self.opt = opt
        self.rnd = random.Random(seed)
        self.now = 0
        self.events = []
        self.serial = 0
        self.base_us = server.us + 10 ** 9
        self.skew_us = 0
        self.full = False
        self.clients = {}
        self.owners = {}
        self.channels = collections.defaultdict(dict)
        self.saved = collections.deque(maxlen=8)
        self.history = collections.deque(maxlen=60)
        self.violations = {}
        self.stats = collections.Counter()
        self.longest = collections.Counter()
        self.observer = Observer(self)
        server.set_us(self.base_us)
        server.do('FLUSHALL')
        server.do('CONFIG', 'SET', 'maxmemory', 0)

    # Time

    def at(self, when, function, *arguments):
        self.serial += 1
        heapq.heappush(self.events, (max(self.now, when), self.serial,
                                     function, arguments))

    def resume(self, c, turn):
        """Let C go on, unless something else has since."""
        if turn != c.turn or not c.alive:
            return
        c.turn += 1
        until = next(c.going, None)
        if until is not None:
            self.at(until, self.resume, c, c.turn)

    def wake(self, c):
        self.at(self.now, self.resume, c, c.turn)

    def log(self, *what):
        self.history.append((self.now,) + what)
        if TRACE:
            print(*self.history[-1], file=TRACE)

    def brief(self, word):
        """As short as a reader wants it: fences and places in ms from the start."""
        text = re.sub(r'\b17\d{14}\b', lambda m: '@%.10g' % (
            (int(m.group()) - self.base_us) / 1000), str(word))
        return re.sub(r'^2 (\S) (\S+) \S+ \S+ (\S+) (\S+) .*', r'<\1 \2 \3 \4>',
                      text, flags=re.S)

    def violation(self, kind, *details):
        self.stats['violations'] += 1
        if kind not in self.violations:
            self.violations[kind] = (self.now, [self.brief(d) for d in details],
                                     list(self.history))

    # Requests and messages

    def send(self, c, op, words):
        """A request; its reply appears in the list that is returned."""
        there = back = 0
        chance = self.rnd.random()
        if chance < self.opt['late']:
            there = self.rnd.randint(1, self.rnd.choice([3000, 15000, 60000]))
        elif chance < 2 * self.opt['late']:
            back = 10 ** 9
        elif chance < 4 * self.opt['late']:
            there, back = self.rnd.randint(0, 900), self.rnd.randint(0, 900)
        box = []
        keys = c.keys[:1] if op == 'reset' else c.keys
        request = (c, c.id, op, keys, words, back, box)
        if there > 900 or back > 900:
            self.stats['late ' + op] += 1
            self.observer.trouble(c, 'late')
        if there:
            self.at(self.now + there, self.arrive, *request)
        else:
            self.arrive(*request)
        return box

    def arrive(self, c, id, op, keys, words, back, box):
        reply = self.call(c, id, op, keys, words)
        if back:
            self.at(self.now + back, self.answer, c, box, reply)
        else:
            box.append(reply)
            self.wake(c)

    def answer(self, c, box, reply):
        box.append(reply)
        self.wake(c)

    def call(self, c, id, op, keys, words):
        self.stats['requests'] += 1
        connection, before = self.server.connection, dict(self.observer.locks)
        connection.socket.sendall(
            connection.pack(['EVALSHA', self.server.sha[op], len(keys), *keys,
                             *words]) + self.observer.questions())
        reply = connection.read()
        self.observer.look(connection)
        if isinstance(reply, Refused):
            if 'OOM' not in str(reply):
                raise reply
            self.log(op, id, 'OOM')
            self.stats['requests'] -= 1
            if op != 'acquire' or words[1]:
                self.violation('%s refused by a full server' % op)
            return ['refused']
        self.log(op, id, ''.join(key[10:-1] for key in keys),
                 *map(self.brief, words[1:]), '->', *map(self.brief, reply))
        self.observer.saw(id, op, words, before)
        if c:
            self.observer.answered(c, id, op, words, reply, before)
        if TRACE:
            for key in keys:
                self.log('    ', key, self.brief(self.server.do('GET', key)))
        self.deliver()
        return reply

    def listen(self, c):
        if not c.listens:
            c.listens = True
            c.subscribed = not c.deaf
            if c.subscribed:
                c.channel = '%s:%s' % (c.keys[0], c.id)
                for channel in [c.channel] + c.keys:
                    if not self.channels[channel]:
                        self.subscribe(channel)
                    self.channels[channel][c] = True

    def subscribe(self, channel):
        """All clients' in one; from Redis 8.6 on a full server refuses it."""
        if self.full:
            self.server.do('CONFIG', 'SET', 'maxmemory', 0)
        self.ears.do('SUBSCRIBE', channel)
        if self.full:
            self.server.do('CONFIG', 'SET', 'maxmemory', 1)

    def deafen(self, c):
        if c.listens:
            c.listens = False
            if c.subscribed:
                c.subscribed = False
                for channel in [c.channel] + c.keys:
                    self.channels[channel].pop(c, None)
                    if not self.channels[channel]:
                        self.ears.do('UNSUBSCRIBE', channel)

    def deliver(self):
        """What was published; some of it gets lost."""
        self.ears.socket.sendall(self.ears.pack(['PING']))
        while True:
            message = self.ears.read()
            if message[0] == 'pong':
                return
            self.log('hears', message[1][9:], message[2])
            for c in list(self.channels[message[1]]):
                if not c.alive:
                    continue
                if self.rnd.random() < self.opt['lose_message']:
                    self.log('does not hear it:', c.id)
                    self.observer.trouble(c, 'lost ' + message[2])
                    continue
                c.inbox.append(message[2])
                self.wake(c)

    # Clients

    def arrival(self, until):
        if self.now >= until:
            return
        self.stats['clients'] += 1
        c = Client(self, self.stats['clients'])
        self.clients[c.number] = c
        c.turn = 0
        c.going = c.life()
        self.resume(c, 0)
        self.at(self.now + self.rnd.randint(1, self.opt['gap']), self.arrival,
                until)

    def disturb(self, until):
        if self.now >= until or not self.opt['faults']:
            return
        kind, *more = self.rnd.choice(self.opt['faults']).split()
        name = self.rnd.choice(self.opt['names'])
        alive = [c for c in self.clients.values()
                 if c.alive and c.state != 'over']
        getattr(self, 'fault_' + kind)(
            name, self.rnd.choice(alive) if alive else None, *more)
        self.at(self.now + self.rnd.randint(1, self.opt['fault_gap']),
                self.disturb, until)

    def fault_deaf(self, _name, c):
        """It connects anew."""
        if c and c.listens and c.state == 'waiting':
            self.log('loses its subscription', c.id)
            self.observer.trouble(c, 'deaf')
            self.deafen(c)
            self.wake(c)

    def gone(self, c, how):
        self.log(how, c.id)
        self.observer.trouble(c, how)
        self.observer.vanishes(c)
        c.alive = False
        c.state = 'over'

    def fault_crash(self, _name, c):
        if c:
            self.gone(c, 'crashes')
            self.deafen(c)

    def fault_vanish(self, _name, c):
        """Its host is gone: the server believes that it is connected."""
        if c:
            self.gone(c, 'vanishes')
            self.at(self.now + KEEPALIVE, self.deafen, c)

    def fault_pause(self, _name, c):
        if c:
            c.paused_until = max(c.paused_until, self.now + self.rnd.randint(
                1, self.rnd.choice([9000, 60000])))
            self.log('is stopped', c.id, c.paused_until - self.now)
            self.observer.trouble(c, 'stopped')

    # Servers

    def lose(self, name, *parts):
        """These keys of NAME are gone."""
        self.log('LOSES', name, *parts)
        for part in parts:
            self.server.do('DEL', key_of(name) + PARTS[part])
        self.observer.loss(name, parts)

    def fault_lose(self, name, _c, *parts):
        self.lose(name, *parts or PARTS)

    def fault_flush(self, _name, _c):
        """Everything is gone, the connections are not."""
        self.log('LOSES EVERYTHING')
        self.server.do('FLUSHALL')
        for name in self.opt['names']:
            self.observer.loss(name, PARTS)

    def fault_restart(self, name, c):
        self.fault_flush(name, c)
        self.disconnect()

    def disconnect(self):
        for c in list(self.clients.values()):
            if c.alive and c.state != 'over':
                self.observer.trouble(c, 'disconnected')
                self.deafen(c)
                c.next_renewal = min(c.next_renewal,
                                     self.now + self.rnd.randint(1, 2000))
                self.wake(c)

    def fault_save(self, _name, _c):
        """What it may go back to."""
        self.saved.append((self.server.now_ms(), self.server.save()))

    def fault_back(self, name, _c, *one):
        """It goes back to older data: of all locks, or of one."""
        if not self.saved:
            return
        then, old = self.rnd.choice(self.saved)
        self.server.do('CONFIG', 'SET', 'maxmemory', 0)
        start = key_of(name) if one else ''
        self.log('GOES BACK', start, self.server.now_ms() - then)
        self.server.go_back(old, start)
        self.server.do('CONFIG', 'SET', 'maxmemory', int(self.full))
        for name in [name] if one else self.opt['names']:
            self.observer.loss(name, PARTS)

    def fault_reset(self, name, _c, *how):
        """Take NAME from who has it, or send home who waits."""
        now = '1' if 'now' in how else ''
        most = self.rnd.choice([1, 2, 99]) if 'home' in how else 0
        for c in list(self.observer.running.values()):
            if name in c.names and not most:
                c.reset = True
                c.freed = c.freed or now and self.now
                self.call(None, c.id, 'reset', [key_of(name)],
                          [c.id, now, ' by x'])
        if most:
            self.observer.homes[name] = self.server.us + 10 ** 6
            self.call(None, '', 'reset', [key_of(name)],
                      ['', '', ' by x', most])
        self.stats['resets'] += 1

    def fault_clock(self, _name, _c):
        self.skew_us -= self.rnd.randint(1, 5000) * 1000
        self.log('CLOCK STEPS BACK', self.skew_us)

    def fault_full(self, _name, _c):
        self.full = not self.full
        self.log('FULL', self.full)
        self.server.do('CONFIG', 'SET', 'maxmemory', int(self.full))

    # The whole

    def watch(self, until):
        self.observer.watch()
        if self.now < until + DRAIN * 2 // 3:
            self.at(self.now + 500, self.watch, until)

    def run(self, duration):
        self.arrival(duration)
        self.at(1, self.disturb, duration)
        self.at(1, self.watch, duration)
        while self.events and self.events[0][0] <= duration + DRAIN:
            self.now, _, function, arguments = heapq.heappop(self.events)
            self.server.set_us(self.base_us + self.now * 1000 + self.skew_us)
            function(*arguments)
            if self.now > duration and self.full:
                self.fault_full(None, None)
            if self.stats['requests'] > 2000 + 100 * self.stats['clients']:
                self.violation('far more requests than clients need')
                break
        self.check_end()
        self.observer.finish()

    def check_end(self):
        """Everybody is done, and nothing is left but the locks themselves."""
        self.server.do('CONFIG', 'SET', 'maxmemory', 0)
        left = [c.id for c in self.clients.values() if c.state != 'over']
        if left:
            self.violation('clients never finish', left)
        for c in self.clients.values():
            self.deafen(c)
        self.now += DRAIN + 100000
        self.server.set_us(self.base_us + self.now * 1000 + self.skew_us)
        tail = 'z 1000 1 0 0 0 1 z\0c\0\0\0\0\0\0'
        for name in self.opt['names']:
            key = key_of(name)
            word, fence, *_ = self.call(None, 'z', 'acquire', [key], [tail, ''])
            if word != 'held' and self.observer.losses[name]:
                # It seems that the server has just lost those who share it.
                self.server.pass_ms(12000)
                word, fence, *_ = self.call(None, 'z', 'acquire', [key],
                                            [tail, ''])
            self.call(None, 'z', 'release', [key], [tail, fence, 'n', '', 0])
            for part in PARTS.values():
                if part and self.server.do('EXISTS', key + part) and not (
                        self.observer.losses[name] and part[1] in 'lh'):
                    self.violation('keys are left', key + part)


DEFAULTS = dict(names=['a'], limits=[1], faults=[], late=0, min_hold=False,
                gap=13000, fault_gap=8000, lose_message=.05, deaf=0, once=0,
                scripts=0)
DEFAULTS['with'] = False
SEVERAL = {'names': ['a', 'b', 'c'], 'with': True}
MIXED = [1, 1, 2, ANY]
SCENARIOS = {
    'plain': dict(faults=['deaf', 'crash']),
    'shared and slots': dict(limits=[1, 2, 3, ANY, ANY], late=.03,
                             faults=['deaf', 'crash', 'pause']),
    'late': dict(faults=['deaf', 'crash', 'pause'], late=.06, min_hold=True),
    'silent': dict(faults=['vanish', 'vanish', 'pause'], gap=8000),
    'silent, names and limits': dict(SEVERAL, limits=MIXED, gap=8000,
                                     faults=['vanish', 'vanish', 'pause']),
    'several names': dict(SEVERAL, limits=[1, 1, ANY], late=.03,
                          faults=['deaf', 'crash', 'pause']),
    'names and limits': dict(SEVERAL, limits=[1, 2, 3, ANY, ANY], late=.03,
                             min_hold=True, gap=5000,
                             faults=['deaf', 'crash', 'pause', 'vanish']),
    'lost messages': dict(faults=['pause'], lose_message=.4),
    'nobody hears': dict(deaf=1, gap=60000),
    'some hear nothing': dict(deaf=.3, faults=['crash'], fault_gap=60000),
    'once': dict(once=.7, late=.03, gap=8000,
                 faults=['deaf', 'crash', 'pause', 'reset']),
    'once, names and limits': dict(SEVERAL, once=.5, limits=[1, 2, ANY],
                                   min_hold=True, gap=5000, fault_gap=30000,
                                   faults=['deaf', 'crash', 'pause', 'flush']),
    'reset': dict(limits=[1, ANY], late=.03, scripts=.3,
                  faults=['deaf', 'reset', 'reset now', 'reset home',
                          'pause']),
    'reset, several names': dict(SEVERAL, limits=[1, 1, ANY], late=.03,
                                 scripts=.3, faults=[
                                     'deaf', 'crash', 'pause', 'reset',
                                     'reset now', 'reset home']),
    'reset and min-hold': dict(faults=['reset'], min_hold=True,
                               fault_gap=30000),
    'clock': dict(limits=[1, ANY], faults=['deaf', 'crash', 'clock']),
    'full server': dict(limits=[1, 2], faults=['deaf', 'full']),
    # The server loses something.
    'restart': dict(faults=['restart'], fault_gap=90000),
    'restart, slots': dict(limits=[3, ANY], faults=['restart'],
                           fault_gap=90000),
    'restart, names and limits': dict(SEVERAL, limits=MIXED, gap=8000,
                                      faults=['restart', 'deaf', 'lose lock'],
                                      fault_gap=60000),
    'restart, clock': dict(faults=['restart', 'clock'], fault_gap=45000),
    'restart, late': dict(faults=['restart', 'pause'], late=.03,
                          fault_gap=60000),
    'all keys': dict(faults=['flush'], fault_gap=60000),
    'the lock': dict(faults=['lose lock', 'crash'], fault_gap=60000),
    'the queue': dict(faults=['lose queue', 'crash'], fault_gap=30000),
    'records of waiters': dict(limits=[1, 2], faults=['lose waiters', 'deaf'],
                               fault_gap=30000),
    'records of waiters, several names': dict(
        SEVERAL, faults=['lose waiters', 'deaf'], fault_gap=30000),
    'leases': dict(limits=[1, 3, ANY, ANY], faults=['lose leases'],
                   fault_gap=60000),
    'records of holders': dict(limits=[1, 3, ANY, ANY],
                               faults=['lose holders'], fault_gap=60000),
    'readers': dict(limits=[ANY], faults=['lose lock'], fault_gap=130000),
    'any part': dict(SEVERAL, limits=MIXED, fault_gap=30000, faults=[
        'lose lock', 'lose queue', 'lose waiters', 'lose leases',
        'lose holders', 'flush', 'deaf', 'crash', 'vanish']),
    # The server goes back to older data.
    'older data': dict(faults=['save', 'save', 'back'], fault_gap=20000),
    'older data, slots': dict(limits=[1, 3, ANY, ANY], fault_gap=20000,
                              faults=['save', 'save', 'back']),
    'older data of one lock': dict(SEVERAL, limits=MIXED, fault_gap=15000,
                                   faults=['save', 'save', 'back one',
                                           'pause', 'vanish']),
    'everything': dict(SEVERAL, limits=MIXED, gap=16000, fault_gap=20000,
                       late=.03, min_hold=True, once=.2, scripts=.1, faults=[
                           'deaf', 'crash', 'pause', 'vanish', 'reset',
                           'reset now', 'reset home', 'full', 'flush', 'save',
                           'save', 'back', 'back one', 'lose lock',
                           'lose queue', 'lose waiters', 'lose leases',
                           'lose holders']),
    'drawn by lot': None,
}


ALL_FAULTS = SCENARIOS['everything']['faults']


def draw(seed):
    """Options for a scenario that nobody has thought of."""
    rnd = random.Random(-1 - seed)
    return dict(
        DEFAULTS, names=['a', 'b', 'c'][:rnd.choice([1, 1, 2, 3])],
        limits=rnd.choice([[1], [1], [1, ANY], [2], [3, ANY], MIXED]),
        faults=rnd.sample(ALL_FAULTS, rnd.randint(1, 5)) + ['save'],
        late=rnd.choice([0, .02, .1]), min_hold=rnd.random() < .3,
        gap=rnd.choice([6000, 10000, 20000]), once=rnd.choice([0, 0, .5]),
        fault_gap=rnd.choice([3000, 10000, 40000]),
        lose_message=rnd.choice([0, .05, .3]), scripts=rnd.choice([0, 0, .3]),
        **{'with': True})


def describe(violations):
    lines = []
    for kind, (seed, (when, details, history)) in violations.items():
        lines.append('%s: seed %d, at %d ms: %s' % (kind, seed, when, details))
        lines += ['    %d %s' % (entry[0], ' '.join(map(str, entry[1:])))
                  for entry in history]
    return '\n'.join(lines)


def run_scenario(server, ears, options, seconds, seeds):
    total, longest = collections.Counter(), collections.Counter()
    violations = {}
    for seed in seeds:
        sim = Simulation(server, ears, seed, dict(DEFAULTS, **options)
                         if options else draw(seed))
        sim.run(seconds * 1000)
        total += sim.stats
        longest |= sim.longest
        for kind, what in sim.violations.items():
            violations.setdefault(kind, (seed, what))
    return total + longest, violations


def main():
    words = sys.argv[1:]
    fail_fast = '--fail-fast' in words
    numbers = [int(w) for w in words if w.isdigit()]
    seconds, count, first = (numbers + [600, 2, 0][len(numbers):])[:3]
    only = [w for w in words if not w.isdigit() and w != '--fail-fast']
    seeds = range(first, first + count)
    server = Server()
    ears = server.connect()
    ears.do('SUBSCRIBE', 'nobody')
    tap = Tap(timed=True)
    for name, options in SCENARIOS.items():
        if only and name not in only:
            continue
        total, violations = run_scenario(server, ears, options, seconds, seeds)
        tap.check(not violations, 'random histories: %s (%d s, seeds %d to %d)'
                  % (name, seconds, seeds[0], seeds[-1]), describe(violations))
        tap.note(', '.join('%s %d' % item for item in sorted(total.items())))
        if fail_fast and violations:
            break
    sys.exit(tap.finish())


if __name__ == '__main__':
    main()
