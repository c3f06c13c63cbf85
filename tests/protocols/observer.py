# SPDX-License-Identifier: MIT
"""Who knows everything: what must hold whatever simulated clients do.

It looks at the server after every script, and at the clients when they start, end,
lose their lock, and every half second.
"""

import collections
import re

from harness import Connection, key_of
from simulated import ANY, GRACE, IO, ONCE, RENEW, TTL

SILENCE = 5000
# How long the lock may be nobody's if all do what they should.
BRISK = 1000
# rules.md: an expired lease
RECALL = 2000

Lease = collections.namedtuple('Lease', 'state fence ends kept slot')


def read_lease(text):
    """The id in a record, and what it says."""
    _, state, fence, ends, kept, slot, id, _ = text.split(' ', 7)
    return id, Lease(state, int(fence), int(ends), int(kept), slot)


class Lock:
    """What the server says of one lock."""

    def __init__(self, text, holders, leases, line, now):
        self.line = dict(zip(line[::2], map(int, line[1::2])))
        self.leases = {}
        self.expired = []
        self.back = False
        self.last = (0, 0)
        if not text or text.split(' ', 6)[5] == '-':
            # What belongs to it counts only as it says.
            holders = leases = []
        records = dict(zip(holders[::2], holders[1::2]))
        for id, ends in zip(leases[::2], leases[1::2]):
            lease = read_lease(records[id])[1] if id in records \
                else Lease('?', 0, int(ends), 0, '-')
            self.add(id, lease, now)
        if text:
            id, lease = read_lease(text)
            self.last = (lease.fence, lease.ends)
            self.back = lease.state == 'b' and lease.ends > now
            if not self.back:
                self.add(id, lease, now)

    def add(self, id, lease, now):
        if lease.kept > now and lease.state != 'p' or (
                lease.ends > now and lease.state in 'hpr?'):
            self.leases[id] = lease
        elif lease.state == 'h':
            self.expired.append(id)


class Observer:

    def __init__(self, sim):
        self.sim = sim
        self.names = sim.opt['names']
        self.locks = {name: Lock(None, [], [], [], 0) for name in self.names}
        # Of the scripts so far: which came first counts more than when.
        self.count = 0
        self.running = {}
        self.over = {}
        self.losses = collections.defaultdict(list)
        self.last_loss = collections.Counter()
        self.grants = collections.defaultdict(list)
        self.highest = collections.Counter()
        # The last fence whose lease ended by itself.
        self.ran_out = collections.Counter()
        self.crowds = []
        self.successes = collections.defaultdict(list)
        self.homes = collections.Counter()
        self.troubles = collections.deque(maxlen=200)
        self.free_since = {}
        # Whose host has gone: nobody can know that his lease is of no use.
        self.gone = {}

    def violation(self, kind, *details):
        self.sim.violation(kind, *details)

    # After every script

    def questions(self):
        """What to ask the server to see how it is; look() reads the replies."""
        words = []
        for name in self.names:
            key = key_of(name)
            words += [('GET', key), ('HGETALL', key + ':holders'),
                      ('ZRANGE', key + ':leases', 0, -1, 'WITHSCORES'),
                      ('ZRANGE', key + ':queue', 0, -1, 'WITHSCORES')]
        return b''.join(map(Connection.pack, words))

    def look(self, connection):
        now = self.sim.server.now_ms()
        for name in self.names:
            self.locks[name] = Lock(*[connection.read() for _ in range(4)],
                                    now)

    def saw(self, id, op, words, before):
        """What has changed since BEFORE, when the attempt ID asked this."""
        self.count += 1
        now = self.sim.server.now_ms()
        for name in self.names:
            leases = self.locks[name].leases
            for old, lease in before[name].leases.items():
                if old not in leases and lease.ends <= now:
                    self.ran_out[name] = max(lease.fence, self.ran_out[name])
            self.check_limits(name)
            if self.locks[name].back and not before[name].back and \
                    op != 'renew' and not any(self.losses.values()) and \
                    not self.sim.skew_us:
                self.violation('held back, though nothing was lost', name, id)
            for new, lease in leases.items():
                old = before[name].leases.get(new)
                if not old or old.fence != lease.fence:
                    self.check_grant(name, before, new, lease, id, op, words)
                elif new in self.over and lease.ends > old.ends \
                        and not self.may_return(name, new, lease):
                    self.violation('extended after its release', name, new, op)

    def answered(self, c, id, op, words, reply, before):
        """C, as the attempt ID, has asked this, and that was the reply."""
        word = reply[0]
        if op == 'renew' and word == 'ok' and reply[2] and \
                self.sim.now < c.known_at + TTL and \
                not any(self.losses[name] or self.ran_out[name] >= c.fence
                        for name in c.names):
            self.violation('restored, though nothing was lost', id)
        if op == 'renew' and word == 'ok' and reply[2]:
            for r in self.running.values():
                # Who had it earlier, and will hear so.
                r.displaced |= r.id != id and any(
                    name in r.names and r.id not in self.locks[name].leases
                    for name in c.names)
        if id == c.id and (word == 'held' or (op, word) == ('renew', 'ok')):
            c.known_at = self.sim.now
        if op == 'acquire' and words[1] != '':
            self.check_known(c, words[2], before)
        if op == 'acquire' and word == 'queued':
            self.check_place(c, before, id, words, reply)
        if op == 'acquire' and word == 'held':
            self.check_slot(c, id, reply)
        if op == 'acquire' and word == 'home' and \
                int(words[1]) > max(self.homes[name] for name in c.names):
            self.violation('sent home for nothing', id)
        if op == 'acquire' and word == 'done' and not self.is_done(c):
            self.violation('skipped, though nobody did it', id)
        if op == 'acquire':
            # It came late, and the server cannot know.
            self.over.pop(id, None)
        if op == 'release':
            # After a loss, the server takes a late copy for the first release.
            is_new = id not in self.over or any(
                t >= self.over[id] for t in self.losses[c.names[0]])
            if len(words) > 5 and word == 'ok' and not reply[1] and is_new:
                self.successes[c.names[0]].append(
                    (self.sim.now - words[6], self.sim.now))
            self.over[id] = self.sim.now

    def check_known(self, c, knew, before):
        """Which holders C knows of that the server has lost."""
        c.told, c.told_at = {}, self.count
        for name, known in zip(c.names, re.findall(r'(\d+)/(\d+)', knew)):
            if tuple(map(int, known)) > before[name].last:
                c.told[name] = int(known[0])

    def check_limits(self, name):
        limits = [self.sim.owners[id].limit
                  for id in self.locks[name].leases if id in self.sim.owners]
        if limits and len(limits) > min(limits):
            self.violation('more holders than the limit', name,
                           self.locks[name].leases)

    def check_grant(self, name, before, new, lease, id, op, words):
        """NEW has got NAME, while ID asked for something."""
        self.grants[name].append((lease.fence, new, self.sim.now, self.count))
        if new in self.over and not (
                new == id and op == 'acquire'
                or self.may_return(name, new, lease)
                and (new == id or lease.state == 'h'
                     or self.sim.owners[new].listens)):
            self.violation('granted after its release', name, new, op)
        if op == 'renew' or lease.state == 'r':
            return
        line = before[name].line
        place = line.get(new, ANY * ANY)
        if new == id and op == 'acquire' and words[1]:
            place = words[1]
        for other in line:
            # Who asks may have left by that, and a reset sends some home.
            if op == 'reset' and other not in self.locks[name].line:
                continue
            if line[other] < place and other != id and self.is_live(other) \
                    and self.sim.owners[other].recorded \
                    and other not in self.locks[name].leases:
                self.violation('overtaken', name, new, other)

    def may_return(self, name, id, lease):
        """Whether the server may have forgotten that the attempt ID is over."""
        c = self.sim.owners[id]
        # Who shares a lock leaves no trace in one that did not know him.
        since = self.over[id] if c.limit == 1 else c.started
        return any(t >= since for t in self.losses[name]) \
            or self.ran_out[name] >= lease.fence

    def is_live(self, id):
        """As the server must see it."""
        c = self.sim.owners.get(id)
        return c and c.id == id and id not in self.over and c.subscribed \
            and c.state == 'waiting' and c.due >= self.sim.server.now_ms()

    def check_place(self, c, before, id, words, reply):
        """Who waits keeps his place, and a new one is behind all others."""
        if id == c.id:
            # Until then he counts as live.
            c.due = self.sim.server.now_ms() + reply[3] + SILENCE - 1000
            c.recorded = True
        if words[1] and str(words[1]) != reply[1]:
            self.violation('another place', id, words[1], reply[1])
        for name in c.names:
            line = self.locks[name].line
            if not words[1] and id not in before[name].line \
                    and max(line.values()) != line[id]:
                self.violation('a new place before others', name, id, line)

    def check_slot(self, c, id, reply):
        slot = reply[2]
        if 1 < c.limit < ANY and id == c.id and slot >= c.limit:
            self.violation('no such slot', id, slot, c.limit)
        for other in self.running.values() if id == c.id else []:
            if (1 < c.limit < ANY and other.slot == slot
                    and other is not c and other.names[0] == c.names[0]
                    and not self.forgotten(other, c.names[0])):
                self.violation('two have one slot', id, other.id, slot)

    # When somebody starts, loses, or ends

    def loss(self, name, parts):
        """The server has lost these PARTS of NAME, or has older ones."""
        if 'lock' in parts or 'leases' in parts or 'holders' in parts:
            self.losses[name].append(self.sim.now)
            self.last_loss[name] = self.count
        for c in self.sim.clients.values():
            if c.state == 'waiting' and name in c.names:
                c.recorded = False
                self.trouble(c, 'forgotten')
        connection = self.sim.server.connection
        connection.socket.sendall(self.questions())
        self.look(connection)

    def forgotten(self, c, name):
        """Whether the server may know nothing of C, who runs."""
        return any(t >= c.known_at for t in self.losses[name]) or c.freed \
            or c.displaced or c.lost in ('displaced', 'refused')

    def starts(self, c):
        for name in c.names:
            if self.forgotten(c, name):
                # Before it heard that it has it.
                continue
            if c.limit == 1 and c.fence <= self.highest[name] and \
                    not (self.sim.skew_us and self.losses[name]):
                self.violation('fence does not rise', name, c.id, c.fence,
                               self.highest[name])
            self.highest[name] = max(self.highest[name], c.fence)
            others = [r for r in self.running.values() if name in r.names]
            if len(others) + 1 <= min([r.limit for r in others] + [c.limit]):
                continue
            known = [r for r in others if not self.forgotten(r, name)]
            if len(known) + 1 > min([r.limit for r in known] + [c.limit]):
                self.violation('overlap', name, c.id, [r.id for r in known])
            for r in others:
                if self.forgotten(r, name) and not r.freed:
                    self.check_told(name, c, r)
            self.sim.stats['overlaps after forgetting'] += 1
            if any(r.limit == 1 for r in others + [c]):
                self.crowd(name, others + [c], ANY)
        for r in self.running.values():
            if r.names[0] == c.names[0] and r.slot == c.slot != '-':
                self.crowd(c.names[0], [r, c], 1)
        if c.once and self.is_done(c, 2 * IO) and not self.losses[c.names[0]]:
            self.violation('runs, though it was done', c.id)
        self.running[c.id] = c
        self.sim.stats['runs'] += 1

    def check_told(self, name, c, r):
        """C has got NAME while R runs: nobody had told the server of R since it
        forgot him (rules.md: hold back)."""
        if max(r.hindered_at, r.paused_until) > self.sim.now - TTL \
                or self.losses[name][-2:-1] > [self.sim.now - 2 * TTL]:
            # He was late, or it forgot twice, one time soon after the other.
            return
        lost = self.last_loss[name]
        granted = [count for fence, id, _, count in self.grants[name]
                   if id == c.id and fence == c.fence][-1]
        first = min(count for fence, _, _, count in self.grants[name]
                    if fence > r.fence and count > lost)
        for w in [c] + list(self.sim.clients.values()):
            if w.told.get(name, 0) >= r.fence \
                    and lost < w.told_at <= min(granted, first):
                self.violation('overlap, though it was told', name, c.id, r.id,
                               w.id)

    def crowd(self, name, clients, most):
        """They run at once, and should not: MOST, or their limits, allow less."""
        self.crowds.append((self.sim.now, name, clients, most,
                            list(self.sim.history)))

    def stops(self, c):
        self.running.pop(c.id, None)

    def vanishes(self, c):
        if c.id in self.running:
            self.gone[c.id] = (c, c.known_at + TTL)
            self.stops(c)

    def loses(self, c, why, text):
        """Nobody loses his lock for nothing."""
        kind = 'lost: ' + why
        # Who says again that his run is over may be forgotten only after others
        # have had it.
        later = [g for name in c.names for g in self.grants[name]
                 if g[0] > c.fence and any(
                     c.started <= t and (t <= g[2] or c.state == 'ending')
                     for t in self.losses[name])]
        hindered = max(c.hindered_at, c.paused_until) > self.sim.now - TTL
        if c.reset:
            kind += ' (reset)'
        elif hindered and (why == 'term due'
                           or self.sim.now >= c.known_at + TTL):
            kind += ' (silent for too long)'
        elif why != 'term due' and (later or self.slot_taken(c)
                                    or self.no_room(c)):
            kind += ' (the server forgot, and somebody came)'
        else:
            self.violation('lost for nothing', c.id, why, text)
        self.sim.stats[kind] += 1

    def slot_taken(self, c):
        """By whoever came back first."""
        name = c.names[0]
        return self.losses[name] and any(
            lease.slot == str(c.slot) != '-' and id != c.id
            for id, lease in self.locks[name].leases.items())

    def no_room(self, c):
        """The server forgot, and those who came back first are as many as may be."""
        for name in c.names:
            limits = [self.sim.owners[id].limit
                      for id in self.locks[name].leases if id != c.id]
            if self.losses[name] and len(limits) >= min(limits + [c.limit]):
                return True
        return False

    def is_done(self, c, margin=0):
        """Whether a success makes the run of C needless."""
        return any(c.came - began < ONCE - margin
                   for began, _ in self.successes[c.names[0]])

    def trouble(self, c, what):
        """C, who waits, is silent or did not hear something."""
        if c.state != 'running':
            self.troubles.append((self.sim.now, c, what))
        c.hindered_at = self.sim.now

    # Every half second

    def watch(self):
        self.check_overlaps()
        self.check_idle()

    def check_overlaps(self):
        """rules.md: no long overlap"""
        for name in self.names:
            running = [c for c in self.running.values() if name in c.names]
            if not running or len(running) <= min(c.limit for c in running):
                continue
            since = self.sim.now - max(
                [t for t in self.losses[name]]
                + [c.freed for c in running if c.freed] + [0])
            slow = any(c.hindered_at > self.sim.now - TTL for c in running)
            if any(c.displaced for c in running):
                # One more renewal: he may not have been told.
                since -= RENEW
            if since > (TTL if slow else RENEW + IO + GRACE):
                self.violation('overlap lasts too long', name,
                               [c.id for c in running], since)

    def users(self, name):
        """The limits of all who have it, or seem to have it."""
        users = {c.id: c.limit for c in self.running.values()
                 if name in c.names}
        now = self.sim.server.now_ms()
        for id, lease in self.locks[name].leases.items():
            if id in self.sim.owners and lease.state != 'p' and max(
                    lease.kept, lease.ends) > now:
                users[id] = self.sim.owners[id].limit
        for id, (c, until) in self.gone.items():
            if name in c.names and until > self.sim.now:
                users[id] = c.limit
        return list(users.values())

    def check_idle(self):
        """Nobody who could have all his locks waits for long behind nobody."""
        users = {name: self.users(name) for name in self.names}
        before, self.free_since = self.free_since, {}
        waited_for = set()
        for c in sorted(self.sim.clients.values(), key=lambda c: c.order):
            silent = c.state != 'waiting' or c.paused() or not c.listens
            if silent and not any(c.id in self.locks[n].line for n in c.names):
                if c.state == 'over' and not c.listens:
                    del self.sim.clients[c.number]
                continue
            free = not waited_for.intersection(c.names) and all(
                len(users[n]) < min(users[n] + [c.limit])
                and not self.locks[n].back for n in c.names)
            if not free or not silent:
                waited_for.update(c.names)
            if free and not silent:
                since = before.get(c.id, self.sim.now)
                self.free_since[c.id] = since
                self.check_idle_for(c, self.sim.now - since, since)

    def check_idle_for(self, c, idle, since):
        """rules.md: everybody asks again"""
        if c.deaf:
            # It counts as dead but when it asks.
            return
        silent = {other for t, other, _ in self.troubles
                  if t > since - 35000}
        lost = any(t > since - 35000 for n in c.names for t in self.losses[n])
        # Replies may take time.
        most = BRISK + 2 * IO * bool(self.sim.opt['late'])
        if silent:
            most += SILENCE * (len(silent) + 1)
        if any(self.sim.owners[id].subscribed for n in c.names for id in self.locks[n].expired):
            most += RECALL
        if c in silent or lost:
            most = max(most, 32000)
        kind = 'himself' if c in silent else 'loss' if lost else \
            'silent %d' % len(silent)
        self.sim.longest['idle, ' + kind] = max(
            idle, self.sim.longest['idle, ' + kind])
        if idle > most:
            self.violation('free and waited for, but idle', c.id, c.names,
                           idle, [(t, o.id, w) for t, o, w in self.troubles
                                  if t > since - 35000])

    # At the end

    def finish(self):
        """Of those who ran at once somebody must know (rules.md: no false success)."""
        for when, name, crowd, most, history in self.crowds:
            if most == 1 and crowd[0].known_at <= when:
                # A release does not say which number one had.
                continue
            held = [c for c in crowd if c.result == 'held']
            if len(held) > min([most] + [c.limit for c in held]) and not any(
                    when < t <= max(c.ended for c in held)
                    for t in self.losses[name]):
                self.sim.history = history
                self.violation('two ran at once, and both succeeded', name,
                               when, [c.id for c in held])
