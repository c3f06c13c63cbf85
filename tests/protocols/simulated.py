# SPDX-License-Identifier: MIT
"""A simulated netflock: what src/rules.md asks of a client, in virtual time.

Each one is a generator.  It yields until when it sleeps; it may be woken earlier,
and looks then whether that concerns it.
"""

from harness import Tail, key_of

TTL = 20000
RENEW = TTL // 3
IO = 2000
GRACE = 3000
SLACK = 200
HOLD = RENEW + IO
# What makes a run needless, for those who ask.
ONCE = 20000
NEVER = 10 ** 12
ANY = 10 ** 9


class Client:
    """One run of netflock: trying, waiting, running, over."""

    def __init__(self, sim, number):
        rnd, opt = sim.rnd, sim.opt
        self.sim = sim
        self.number = number
        self.attempts = 0
        # Several have the same one: it is only a name.
        self.token = rnd.choice(['', 'ann', 'bob'])
        self.limit = rnd.choice(opt['limits'])
        self.names = [rnd.choice(opt['names'])]
        if opt['with'] and rnd.random() < .4:
            self.names = rnd.sample(opt['names'], min(
                rnd.choice([2, 2, 3]), len(opt['names'])))
        self.keys = [key_of(name) for name in self.names]
        self.min_hold = rnd.choice([0, 0, 0, 8000]) if opt['min_hold'] else 0
        self.once = rnd.random() < opt['once']
        self.status = rnd.choice([0, 0, 1]) if opt['once'] else 0
        # A script, whose lock another process gives back.
        self.script = rnd.random() < opt['scripts']
        self.work = rnd.choice([200, 2000, 9000, 25000]
                               if rnd.random() < .6 else [50])
        self.came = sim.now
        self.give_up = sim.now + rnd.choice([NEVER, NEVER, 5000, 40000])
        # Nothing ever tells it anything.
        self.deaf = rnd.random() < opt['deaf']
        self.alive = True
        self.paused_until = 0
        self.inbox = []
        self.listens = self.subscribed = False
        self.next_renewal = 0
        self.result = None
        self.lost = None
        self.order = 0
        # For the observer: when something kept us from answering, when a reset
        # took our lock, and whether the server has all records of us.
        self.hindered_at = -NEVER
        self.reset = self.freed = self.displaced = False
        self.started = 0
        self.recorded = False
        # Which holders we have told the server of, and when.
        self.told, self.told_at = {}, 0
        self.begin()

    def begin(self):
        """A new attempt: what arrives late about the old one is not ours."""
        self.attempts += 1
        self.id = 'i%d.%d' % (self.number, self.attempts)
        self.sim.owners[self.id] = self
        self.state = 'trying'
        self.fence = 0
        self.slot = '-'

    def tail(self):
        return Tail(self.names, {
            'id': self.id, 'ttl': TTL, 'hold': HOLD,
            'limit': 0 if self.limit == ANY else self.limit,
            'minhold': self.min_hold, 'keep': 20, 'token': self.token,
            'kind': 's' if self.script else 'c', 'user': 'u', 'host': 'h',
            'pid': 1, 'command': 'c', 'reason': ''}).text()

    def wanted(self):
        return self.sim.now - self.came

    # Time

    def paused(self):
        return self.paused_until > self.sim.now

    def sleep(self, until):
        while self.sim.now < max(until, self.paused_until):
            yield max(until, self.paused_until)

    def hear(self):
        """What has arrived; nothing while we are stopped."""
        if self.paused():
            return []
        messages, self.inbox = self.inbox, []
        return messages

    # Requests

    def request(self, op, *words, patience=IO):
        """The reply; None if there was none in time."""
        until = self.sim.now + patience
        box = self.sim.send(self, op, words)
        while not box and self.sim.now < until:
            yield until
        # Whoever is stopped may find a reply that came long ago.
        yield from self.sleep(0)
        if not box:
            self.sim.observer.trouble(self, 'no reply')
        return box[0] if box else None

    def ask(self, place):
        """acquire; the reply, and whether it came soon enough to start."""
        self.sent = self.sim.now
        reply = yield from self.request(
            'acquire', self.tail(), place, self.knew, '',
            ONCE if self.once else '', self.wanted())
        self.deadline = self.sent + TTL - TTL // 100 - 2
        return reply

    def leave(self):
        """rules.md: who goes says so"""
        yield from self.request('release', self.tail(), 0, 'n', '', 0,
                                patience=500)

    # Getting it

    def life(self):
        if (yield from self.get()):
            yield from self.run()
        self.state = 'over'
        self.ended = self.sim.now
        self.sim.deafen(self)

    def get(self):
        """Ask, wait and ask again.  Whether we have it, with time to run."""
        self.knew, self.position = '', 1
        reply = yield from self.ask('')
        while True:
            word = reply[0] if reply else None
            if word in ('done', 'home'):
                return False
            if word == 'held' and self.sim.now < self.term():
                self.fence = int(reply[1])
                self.slot = reply[2] if 1 < self.limit < ANY else '-'
                return True
            if word in ('held', None):
                yield from self.leave()
                self.sim.deafen(self)
                self.begin()
            if self.sim.now >= self.give_up:
                yield from self.leave()
                return False
            yield from self.wait(self.learn(reply))
            if self.sim.now >= self.give_up:
                yield from self.leave()
                return False
            reply = yield from self.ask(self.order)

    def learn(self, reply):
        """From a reply: in how many ms to ask again."""
        word = reply[0] if reply else None
        if word == 'queued':
            self.state = 'waiting'
            self.order, self.position = int(reply[1]), reply[2]
            self.knew = reply[4]
            return reply[3]
        if word == 'busy':
            self.knew = reply[2]
            return 0
        return 1000

    def wait(self, again):
        """Until it is time to ask, or a message says so."""
        due = self.sim.now + again
        if not self.listens:
            self.sim.listen(self)
            if self.state != 'waiting':
                # Listen, then ask.
                yield from self.sleep(due)
                return
        while True:
            for message in self.hear():
                word, *rest = message.split(' ')
                if word == 'granted':
                    due = 0
                elif word == 'head':
                    due = min(due, self.sim.now + int(rest[0]))
                elif word == 'free':
                    due = min(due, self.sim.now + 20 * (self.position - 1))
            due = min(due, self.give_up)
            if not self.paused() and self.sim.now >= due:
                return
            if not self.listens:
                # The connection broke: connect, listen, ask.
                yield from self.sleep(self.sim.now
                                      + self.sim.rnd.randint(1, 2000))
                self.sim.listen(self)
                return
            yield max(self.paused_until, due)

    # Running

    def kill(self):
        """rules.md: dead before the end"""
        return self.deadline - SLACK

    def term(self):
        return self.kill() - GRACE

    def run(self):
        sim = self.sim
        self.state = 'running'
        self.started = self.sent
        self.dies = NEVER
        self.ends = sim.now + self.work
        self.next_renewal = sim.now + RENEW
        sim.observer.starts(self)
        sim.listen(self)
        self.watch()
        while self.runs():
            for message in self.hear():
                self.heed(message)
            if self.lost:
                yield self.dies
            elif not self.paused() and sim.now >= self.next_renewal:
                yield from self.renew()
            elif self.runs():
                yield min(self.ends, max(self.paused_until,
                                         self.next_renewal))
        sim.observer.stops(self)
        self.state = 'ending'
        yield from self.sleep(0)
        yield from self.release()

    def runs(self):
        """Whether the command does."""
        return self.state == 'running' and self.sim.now < min(
            self.dies, NEVER if self.lost else self.ends)

    def watch(self):
        """The front and the main thread: they sleep for no request."""
        if not self.alive or self.state != 'running':
            return
        if self.sim.now >= self.kill():
            self.sim.stats['killed at the deadline'] += 1
            self.state = 'killed'
            self.sim.observer.stops(self)
            self.sim.wake(self)
            return
        if self.sim.now >= self.term():
            self.lose('term due')
        self.sim.at(self.kill() if self.lost else self.term(), self.watch)

    def lose(self, why, text=''):
        if self.lost or self.state != 'running':
            return
        self.lost = why
        self.dies = min(self.kill(),
                        self.sim.now + self.sim.rnd.choice([50, GRACE]))
        self.sim.observer.loses(self, why, text)
        self.sim.wake(self)

    def heed(self, message):
        word = message.split(' ')[0]
        if word == 'revoked' or word == 'displaced':
            self.lose(word)
        elif word == 'released' and self.script:
            self.ends = 0
        elif word == 'granted' or message == 'free forgotten':
            # A grant is by a server that went back to when we were waiting.
            self.next_renewal = 0

    def renew(self):
        sent = self.sim.now
        reply = yield from self.request(
            'renew', self.tail(), self.fence, self.slot, '',
            patience=max(1, min(IO, self.term() - sent)))
        word = reply[0] if reply else None
        if word == 'ok':
            if not self.lost:
                self.deadline = max(self.deadline,
                                    sent + TTL - TTL // 100 - 2)
            self.next_renewal = sent + RENEW
        elif word == 'lost':
            if reply[3] and self.script:
                self.ends = 0
            else:
                self.lose('refused', reply[2])
        else:
            self.next_renewal = self.sim.now + 300

    def release(self):
        """rules.md: a lost reply"""
        if self.script and not self.lost:
            # The next step of the script says it, its keeper hears it.
            reply = yield from self.request('reset', self.id, '', '', 0, 1)
            self.result = 'held' if reply and reply[1] == 'h' else 'unknown'
            return
        self.result = 'lost' if self.lost else 'unknown'
        status = 76 if self.lost else self.status
        succeeded = self.once and status == 0
        while self.sim.now < self.deadline:
            reply = yield from self.request(
                'release', self.tail(), self.fence, 'e',
                'r%d %d 0\0' % (status, self.work), int(not self.lost),
                *([ONCE, self.wanted()] if succeeded else []))
            if reply and reply[0] == 'ok' and not self.lost:
                self.result = 'reset' if reply[1] else 'held'
            elif reply and reply[0] == 'lost' and not self.lost:
                self.lost, self.result = 'at its release', 'lost'
                self.sim.observer.loses(self, 'refused', reply[2])
            if reply:
                return
            yield from self.sleep(self.sim.now + 300)
