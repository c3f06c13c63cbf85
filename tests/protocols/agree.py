#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=protocol limit=420 short='250 $SEED' long='2500 $SEED'
"""The scripts and the model take the same decisions (TAP).

usage: agree.py [--fail-fast] [histories [first-seed]]

Model is the server of tests/protocols/model/queue.pml in Python, with milliseconds
instead of ticks.  Random histories of one exclusive lock run through both;
after each request the reply, the messages, the lock and the queue must agree.
"""

import collections
import copy
import os
import random
import subprocess
import sys

sys.dont_write_bytecode = True
from comparison import drain  # noqa: E402
from harness import HERE, Record, Server, Tail, Tap, key_of, make_temp_dir, wound  # noqa: E402

KEY = key_of('x')
QUEUE, WAITERS = KEY + ':queue', KEY + ':waiters'
TTL, SILENCE, ASK, HOLD, COOL = 20000, 5000, 30000, 8000, 9000
RETURN, RECALL = 12000, 2000
CLIENTS = 3
LENGTH = 24


class Model:
    """The server of queue.pml: `act` is one script."""

    def __init__(self):
        self.sub, self.gone = set(), {}
        self.place, self.note, self.recalled = {}, {}, 0
        self.lose_lock()

    # What it can lose, and an older state.

    def lose_lock(self):
        self.state, self.fence, self.ends, self.kept = 'nobody', 0, 0, 0
        self.owner, self.text, self.waited = None, False, 0

    def lose_queue(self):
        self.place = {}

    def lose_records(self):
        self.note = {}

    def save(self):
        return copy.deepcopy({k: v for k, v in vars(self).items()
                              if k != 'sub'})

    def go_back(self, old):
        vars(self).update(copy.deepcopy(old))

    # Scripts, inline by inline.

    def free(self):
        return (self.ends <= self.now or self.state in ('ended', 'nobody')) \
            and self.kept <= self.now

    def recall(self):
        if ('', 'free forgotten') not in self.messages:
            self.messages.append(('', 'free forgotten'))

    def available(self):
        """More than the model: a subscribed holder is recalled when its lease has expired."""
        if not self.free() or self.state != 'held' or self.owner not in self.sub:
            return self.free()
        if self.recalled < self.ends:
            self.recalled = self.now + RECALL
            self.recall()
        self.awaited = self.recalled
        return self.recalled <= self.now

    def lasts(self, who):
        """Nothing but time has ended WHO's lease."""
        return self.owner == who and (
            self.state in ('held', 'pending')
            or self.state == 'revoked' and self.ends > self.now)

    def change(self):
        till = max(self.ends, self.kept, self.awaited)
        return min(ASK, till - self.now) if till > self.now else ASK

    def remember(self):
        """More than the model: who gave the lock back may say so again."""
        if self.text and self.state == 'ended':
            self.gone[self.owner] = self.now + TTL

    def unqueue(self, t):
        self.changed |= self.place.pop(t, None) is not None
        self.note.pop(t, None)

    def tell(self, t, message):
        if t in self.sub:
            self.messages.append((t, message))

    def without_record(self, t):
        self.note[t] = {'due': self.now + SILENCE, 'knew': (0, 0, 0),
                        'cool': 0, 'blank': True}
        self.tell(t, 'head 0')
        line = self.line()
        if len(line) > 1:
            self.tell(line[1], 'head %d' % SILENCE)

    def line(self):
        return sorted(self.place, key=lambda t: (self.place[t], t))

    def first(self):
        """The first one who is alive; the dead before him go."""
        while self.place:
            t = self.line()[0]
            if t not in self.note:
                self.without_record(t)
            if t == self.asker or (self.note[t]['due'] >= self.now
                                   and t in self.sub):
                return t
            self.unqueue(t)
        return None

    def doubt(self, knew):
        hold, fence, ends = knew
        waited = self.waited if self.state == 'held back' else 0
        if fence < self.fence or fence <= waited:
            return False
        if fence > self.fence:
            self.remember()
        elif self.ends < ends <= self.now + TTL and self.lasts(self.owner):
            # As if it had never known him.
            self.fence -= 1
        else:
            return False
        if self.state != 'held back' or self.ends <= self.now:
            self.recall()
        self.state, self.owner, self.text = 'held back', '-', True
        self.ends, self.kept = max(self.ends, self.now + hold), 0
        self.waited, self.held_for = max(fence, waited), self.ends - self.now
        return True

    def its_turn(self, t, knew):
        return self.available() and self.first() in (None, t) \
            and not self.doubt(knew)

    def grant(self, t, state, ms, cool):
        self.remember()
        self.fence = max(self.us, self.fence + 1)
        self.state, self.owner, self.text = state, t, True
        self.ends = self.now + ms
        self.kept = self.now + cool if cool and state == 'held' else 0
        self.unqueue(t)

    def serve(self):
        t, quiet = self.first(), True
        while t and t != self.asker and not self.note[t]['blank'] \
                and self.its_turn(t, self.note[t]['knew']):
            self.grant(t, 'pending', SILENCE, 0)
            self.tell(t, 'granted %d' % self.fence)
            t, quiet = self.first(), False
        if not t and quiet and self.available():
            self.messages.append(('', 'free'))
        elif t and t != self.asker and not self.note[t]['blank']:
            self.tell(t, 'head %d' % self.change())
        self.changed = False

    def learn(self, knew):
        hold, fence, ends = knew
        if self.ends > self.now and self.state != 'held back' \
                and (self.fence, self.ends) > (fence, ends):
            return max(hold, HOLD), self.fence, self.ends
        held_back = self.state == 'held back'
        latest = max(self.fence, self.waited if held_back else 0)
        if latest > fence and not self.free():
            return max(hold, min(self.held_for, RETURN) if held_back else HOLD), latest, 0
        return knew

    def ask_again(self, t):
        p = self.line().index(t) + 1
        if p == 1:
            return p, self.change()
        return p, min(self.change() + SILENCE * (p - 1), SILENCE * p)

    def enqueue(self, t, a):
        order = a['order'] or self.place.get(t)
        if not order:
            order = max([self.us] + [p + 1 for p in self.place.values()])
        self.place[t] = order
        again = self.ask_again(t)[1]
        self.note[t] = {'due': self.now + again + SILENCE - 1000,
                        'knew': self.learn(a['knew']), 'cool': a['cool'],
                        'blank': False}
        return order, again, self.note[t]['knew']

    def acquire(self, t, a):
        waits = a['order'] is not None
        if not waits and not self.place and self.owner != t and not any(a['knew']) and self.available():
            self.grant(t, 'held', TTL, a['cool'])
            return 'held', self.fence
        self.asker = t
        if self.owner == t and (self.state == 'held' or
                                self.state == 'pending' and self.ends > self.now):
            if self.state == 'pending' or self.ends <= self.now:
                self.kept = self.now + a['cool'] if a['cool'] else 0
            self.state, self.ends = 'held', max(self.ends, self.now + TTL)
            return 'held', self.fence
        knew = a['knew']
        if waits:
            order, again, knew = self.enqueue(t, a)
        got = self.its_turn(t, knew)
        if not got:
            f = self.first()
            if f and f != t and self.its_turn(f, self.note[f]['knew']) \
                    and not self.doubt(knew):
                self.serve()
        if got:
            self.grant(t, 'held', TTL, a['cool'])
        if self.changed or (got and waits):
            self.serve()
        if got:
            return 'held', self.fence
        if waits:
            position, now_again = self.ask_again(t)
            return ('queued', order, position, min(again, now_again),
                    '%d:%d/%d' % knew)
        ahead = len(self.place) if self.first() else 0
        return 'busy', ahead, '%d:%d/%d' % self.learn(knew)

    def renew(self, t, a):
        if self.lasts(t) and self.fence == a['fence'] \
                and self.state != 'revoked':
            left = self.ends - self.now
            if self.state == 'pending':
                self.state, self.kept = 'held', self.cool_since(a)
            self.ends = max(self.ends, self.now + TTL)
        elif self.fence < a['fence']:
            if self.ends > self.now and self.state != 'held back':
                self.tell(self.owner, 'displaced')
            self.remember()
            self.state, self.owner, self.text = 'held', t, True
            self.fence, self.ends = a['fence'], self.now + TTL
            self.kept, left = self.cool_since(a), 0
        else:
            return 'lost',
        if left <= 0:
            self.unqueue(t)
        return ('ok', left, 0) if left > 0 else ('ok', -1, 1)

    def cool_since(self, a):
        """Until when --min-hold counts for a grant of that fence."""
        left = max(0, min(a['cool'], a['fence'] // 1000 + a['cool'] - self.now))
        return self.now + left if left else 0

    def release(self, t, a):
        fence, word, away = a['fence'], 'ok', not a['fence']
        reset = 0
        if not self.place and self.lasts(t) and self.fence == fence \
                and self.state == 'held' and self.ends > self.now:
            # More than the model: it is said even if --min-hold keeps the lock.
            self.state, self.ends = a['state'], self.now
            self.kept = self.kept if a['cools'] else 0
            self.messages.append(('', 'free'))
            return 'ok', 0
        if self.lasts(t) and (not fence or self.fence >= fence):
            reset = int(self.state == 'revoked')
            word = 'ok' if fence in (0, self.fence) else 'lost'
            self.state, self.ends = a['state'], self.now
            if reset or not a['cools']:
                self.kept = 0
        elif fence and not (self.owner == t and self.fence == fence
                            and self.state in ('ended', 'nobody')):
            away = True
            if self.gone.get(t, 0) > self.now:
                pass
            elif self.fence < fence:
                till = 0
                if self.state in ('held', 'revoked'):
                    # He held it before us, and is to stop first.
                    till = self.ends
                    self.tell(self.owner, 'displaced')
                self.remember()
                self.state, self.owner, self.text = a['state'], t, True
                self.fence, self.ends = fence, self.now
                self.kept = self.cool_since(a) if a['cools'] else 0
                if till > self.now:
                    self.remember()
                    self.state, self.waited, self.held_for = 'held back', 0, TTL
                    self.ends, self.kept = till, 0
            else:
                word = 'lost'
        if away or word == 'lost':
            self.unqueue(t)
        self.serve()
        return ('ok', reset) if word == 'ok' else ('lost',)

    def reset(self, t, a):
        if self.owner == t and max(self.ends, self.kept) > self.now:
            if self.state not in ('held', 'revoked'):
                if self.state != 'ended':
                    self.state = 'nobody'
                self.ends, self.kept = min(self.ends, self.now), 0
            else:
                self.state, self.kept = 'revoked', 0
                if a['now']:
                    self.ends = min(self.ends, self.now)
                self.tell(t, 'revoked ')
        self.serve()
        return 'ok',

    def act(self, op, us, who, a):
        self.us, self.now = us, us // 1000
        self.asker, self.changed, self.messages, self.awaited = None, False, [], 0
        return getattr(self, op)(who, a)

    def lock(self):
        return (self.state, self.fence, self.ends, self.kept, self.owner) \
            if self.text else None


class Real:
    """The scripts; one connection listens for everybody."""

    def __init__(self):
        self.server = Server()
        self.ear = self.server.connect()
        self.ear.do('SUBSCRIBE', KEY)

    def clear(self, seed):
        self.server.set_us(1_700_000_000_000_000 + seed % 10 ** 5 * 10 ** 10)
        self.server.do('FLUSHALL')

    def subscribe(self, t, on):
        self.ear.do('SUBSCRIBE' if on else 'UNSUBSCRIBE', KEY + ':' + t)

    @staticmethod
    def words(op, who, a):
        tail = Tail(['x'], {
            'id': who, 'ttl': TTL, 'limit': 1, 'minhold': a['cool'],
            'keep': 900, 'hold': HOLD, 'token': '', 'kind': 'c', 'user': 'u',
            'host': 'h', 'pid': 7, 'command': 'c', 'reason': ''}).text()
        if op == 'acquire':
            return [tail, '' if a['order'] is None else a['order'],
                    '%d:%d/%d' % a['knew']]
        if op == 'renew':
            return [tail, a['fence'], '-']
        if op == 'release':
            return [tail, a['fence'], a['state'][0], '', int(a['cools'])]
        return [who, int(a['now']), '']

    def act(self, op, who, a):
        reply, text, line = self.server.connection.batch([
            ['EVALSHA', self.server.sha[op], 1, KEY, *self.words(op, who, a)], ['GET', KEY], ['ZRANGE', QUEUE, 0, -1]])
        if not isinstance(reply, list):
            return ('refused', str(reply)), [], (text, line)
        # As much of the reply as the model has.
        size = {'held': 2, 'queued': 5, 'busy': 3, 'lost': 1, 'ok': 3}[reply[0]]
        if reply[0] == 'ok' and op != 'renew':
            size = 2 if op == 'release' else 1
        said = tuple(int(word) if str(word).lstrip('-').isdigit() else word
                     for word in reply[:size])
        r = Record(text) if text else None
        return said, self.heard(), (
            r and (r.state, r.fence, r.ends, r.kept, r.id), line)

    def heard(self):
        return [(channel[len(KEY) + 1:], text) for channel, text in drain(self.ear)]

    def lose(self, *keys):
        self.server.do('DEL', *keys)


class Client:
    """One attempt after the other."""

    def __init__(self, i):
        self.name, self.attempts = 't%d' % i, 0
        self.begin()

    def begin(self):
        self.attempts += 1
        self.id = '%s.%d' % (self.name, self.attempts)
        self.phase = 'new'
        self.order, self.knew, self.fence = None, (0, 0, 0), 0
        self.cool = random.choice([0, 0, COOL])

    def arguments(self, rnd):
        ended = self.phase == 'running'
        return {'order': self.order, 'knew': self.knew, 'fence': self.fence,
                'cool': self.cool, 'state': 'ended' if ended else 'nobody',
                'cools': ended, 'now': rnd.random() < .5}


class History:
    def __init__(self, real, seed):
        random.seed(seed)
        self.real, self.rnd, self.model = real, random.Random(seed), Model()
        self.clients = [Client(i) for i in range(CLIENTS)]
        self.late, self.old, self.log, self.counts = [], None, [], collections.Counter()
        real.clear(seed)

    def listen(self, c, on):
        if (c.id in self.model.sub) != on:
            self.real.subscribe(c.id, on)
            (self.model.sub.add if on else self.model.sub.discard)(c.id)

    def request(self, op, c, a, who=None):
        """Both must do the same; the client learns from the reply."""
        who = who or c.id
        said = self.model.act(op, self.real.server.us, who, a)
        word, messages, state = self.real.act(op, who, a)
        ours = (said, sorted(self.model.messages),
                (self.model.lock(), self.model.line()))
        theirs = (word, sorted(messages), state)
        self.log.append((self.real.server.us // 1000 % 10 ** 7, op, who, a,
                         word))
        restored = word[-2:] == (-1, 1)
        self.counts['%s %s' % (op, 'restored' if restored else word[0])] += 1
        if ours != theirs:
            raise AssertionError('the model: %s\nthe script: %s\n%s' % (
                ours, theirs, '\n'.join(map(str, self.log))))
        if who == c.id:
            self.learn(op, c, word)

    def learn(self, op, c, word):
        if op == 'release':
            # The reply may be lost: he says it again.
            if self.rnd.random() < .8:
                self.listen(c, False)
                c.begin()
        elif word[0] == 'held':
            c.fence, c.phase = word[1], 'running'
        elif word[0] in ('queued', 'busy'):
            hold, fence, ends = word[-1].replace('/', ':').split(':')
            c.knew = int(hold), int(fence), int(ends)
            c.order = word[1] if word[0] == 'queued' else 0
            c.phase = 'waiting'
        elif word[0] == 'lost':
            c.phase = 'over'

    def step(self):
        rnd = self.rnd
        c, what = rnd.choice(self.clients), rnd.random()
        if what < .14:
            ms = rnd.choice([1, 900, 3000, 5001, 8000, 20001])
            self.real.server.set_us(self.real.server.us + ms * 1000)
        elif what < .20:
            self.hurt()
        elif what < .23 and self.model.owner:
            self.request('reset', c, c.arguments(rnd), self.model.owner)
        elif what < .28 and c.phase == 'waiting':
            self.listen(c, False)
            self.log.append(('vanishes', c.id))
            if rnd.random() < .3:
                c.begin()
        elif what < .34 and self.late:
            who, a = self.late.pop(rnd.randrange(len(self.late)))
            self.request('renew', c, a, who)
        else:
            self.go_on(c)

    def hurt(self):
        """The server loses keys, or goes back to an older state."""
        what = self.rnd.choice(['lose_lock', 'lose_queue', 'lose_records',
                                'save', 'save', 'go_back', 'go_back'])
        if what == 'save':
            self.old = self.real.server.save(), self.model.save()
        elif what == 'go_back' and self.old:
            self.real.server.go_back(self.old[0])
            self.model.go_back(self.old[1])
        elif what != 'go_back':
            getattr(self.model, what)()
            self.real.lose({'lose_lock': KEY, 'lose_queue': QUEUE,
                            'lose_records': WAITERS}[what])
        self.log.append(what)

    def go_on(self, c):
        rnd, a = self.rnd, c.arguments(self.rnd)
        if c.phase == 'running' and rnd.random() < .2:
            self.late.append((c.id, a))
        if c.phase == 'waiting' and rnd.random() < .15:
            self.request('release', c, a)
        elif c.phase in ('new', 'waiting'):
            if c.phase == 'waiting':
                self.listen(c, rnd.random() < .9)
            self.request('acquire', c, a)
        elif c.phase == 'over':
            self.request('release', c, a)
        else:
            self.request(rnd.choice(['renew', 'release', 'acquire']), c, a)

    def run(self):
        try:
            for _ in range(LENGTH):
                self.step()
        finally:
            for t in list(self.model.sub):
                self.real.subscribe(t, False)


# What must have been decided, or the histories are too tame.
WANTED = ('acquire held', 'acquire busy', 'acquire queued', 'renew ok',
          'renew lost', 'renew restored', 'release ok', 'release lost',
          'reset ok')

# Wounds to the scripts that this test must find by itself: name, what to
# replace by what.
WOUNDS = (
    ('whose attempt it is does not count', 'if lock.tail.id == id then return lock end',
     'if true then return lock end'),
    ('nobody is granted the lock at a release',
     'scheduler.serve(ctx, KEYS)\n  local more', 'local more'),
    ('an earlier holder comes back', 'return tonumber(lock.fence) < tonumber(request.fence)',
     'return true'),
)


def try_wounds(tap):
    directory = make_temp_dir()
    for name, old, new in WOUNDS:
        hurt = wound(directory, old, new)
        run = subprocess.run(
            [sys.executable, os.path.join(HERE, 'agree.py'), '1200'],
            env=dict(os.environ, NETFLOCK_LUA=directory),
            stdout=subprocess.PIPE, text=True)
        tap.check(hurt and run.returncode == 1 and 'the model:' in run.stdout,
                  'broken variant is caught: ' + name,
                  '' if hurt else 'its place in the scripts is gone')


def main():
    words = [w for w in sys.argv[1:] if w != '--fail-fast']
    count = int(words[0]) if words else 2500
    first = int(words[1]) if len(words) > 1 else 1
    real, tap, counts, found = Real(), Tap(timed=True), collections.Counter(), None
    done = 0
    for seed in range(first, first + count):
        history = History(real, seed)
        try:
            history.run()
        except AssertionError as e:
            found = 'seed %d\n%s' % (seed, e)
            break
        done += 1
        counts += history.counts
    tap.check(not found, 'the scripts decide as the model in %d random histories'
              ', %d requests' % (done, sum(counts.values())), found or '')
    if not found:
        rare = [key for key in WANTED if counts[key] < count / 25]
        tap.check(not rare, 'and everything was decided often enough',
                  '%s: %s' % (rare, counts) if rare else '')
        if not words:
            try_wounds(tap)
    sys.exit(tap.finish())


if __name__ == '__main__':
    main()
