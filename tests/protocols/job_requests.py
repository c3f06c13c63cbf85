# SPDX-License-Identifier: MIT
"""Random requests with what the clients of histories.py lack: schedules, settings, output, crontabs and operators.

The requests are well formed, but come in any order.  Nothing here judges a reply.
"""

from harness import TTL, key_of

MINUTE = 60000
HOUR = 60 * MINUTE
DAY = 24 * HOUR
RULES = ('300000 UTC0 UTC * * * * *', '1000 UTC0 Etc/UTC * * * * *', '300000 UTC0 UTC @hourly;@daily')
JOB_KEYS = ('summary', 'schedule', 'pause', 'retention', 'failures', 'output')
SUFFIXES = ('', ':queue', ':waiters', ':leases', ':holders', ':history', ':done', *(':freed:#' + k for k in JOB_KEYS))


class JobRequests:
    """Each step() changes the WORLD, or calls SEND(op, keys, words), which returns the reply."""

    def __init__(self, world, rnd, send):
        self.world, self.rnd, self.send = world, rnd, send
        self.limits = self.pick([1], [1], [1, 1, 0], [2, 2, 0], [1, 2, 3, 0])
        self.scheduled = self.pick(0, .6, .9)
        self.configured = self.pick(0, 0, .3)
        self.clients = []
        self.weights = {self.arrive: 10, self.acquire: 5, self.renew: 5, self.release: 12, self.wait: 8,
                        self.inspect: 2}
        for action in (self.reset, self.pause, self.enlist, self.transfer, self.fault):
            self.weights[action] = self.pick(0, 1, 4)
        if self.chance(.1):
            world.format1_holder('old', 'token', limit=self.pick(1, 0))
        self.saved = world.server.save()
        self.arrive()

    def pick(self, *values):
        return self.rnd.choice(values)

    def chance(self, probability):
        return self.rnd.random() < probability

    def step(self):
        self.rnd.choices(list(self.weights), self.weights.values())[0]()

    def call(self, op, keys, *words):
        reply = self.send(op, keys, words)
        if reply[0] == 'foreign' and reply[2] == 'hash':
            return self.send('migrate', keys, (*words, op))
        return reply

    def client(self):
        return self.pick(*self.clients[-4:] or self.world.parties[-4:])

    def key(self):
        return key_of(self.pick(*'aaaab'))

    def due(self):
        return (self.world.server.now_ms() // MINUTE + self.pick(*8 * [0], -1, -5, 1, 11)) * MINUTE

    def schedule(self, due, rules):
        programs = self.pick('', '\n', '\ntar\t', '\ntar\tgzip\t')
        return f'{due} {self.pick(1, 1, 2, 3, 0)} {self.pick(*rules)}\n{self.pick("web1", "web2")}{programs}'

    def arrive(self):
        due = self.chance(self.scheduled) and self.due()
        history, summary, notes = '', '', []
        if self.chance(self.configured):
            history, summary = self.pick('', 0, 1, 3), self.pick('', 0, HOUR, 40 * DAY, 90 * DAY, 10 ** 14)
            notes.append(f'j{history} {summary}')
        notes += self.pick([], [], ['x']) + ([f'd{due}'] if due else [])
        notes += [f'k{summary}'] if summary != '' else self.pick(*6 * [[f'k{40 * DAY}']], ['k-'], [])
        client = self.world.party(
            f't{len(self.world.parties)}', *self.pick(*6 * ['a'], 'b', 'ab', 'ba'), limit=self.pick(*self.limits),
            keep=history if history != '' else self.pick(4, 4, 4, 4, '-'), minhold=self.pick(0, 0, 0, 9000),
            token=self.pick('', '', 'token', 'k'), host=self.pick('web1', 'k0', 40 * 'h'),
            once=self.pick('', '', '', 5000, 30 * DAY), notes=''.join(note + '\0' for note in notes))
        client.schedule = self.schedule(due, 4 * RULES[:1] + RULES + ('',)) if due else ''
        client.order = self.pick('', '', 0)
        if client.order == 0 and self.chance(.8):
            client.listen()
        self.clients.append(client)
        self.acquire(client)

    def acquire(self, client=None):
        client = client or self.client()
        chain, abandoned = (self.client().id if self.chance(.08) else '' for _ in range(2))
        word, *rest = self.call('acquire', client.keys, client.tail(), client.order, client.knew, chain,
                                client.fields['once'], self.pick(0, 700), self.pick('', 'busy', 'busy', 'waiters'),
                                abandoned, client.schedule)
        if word == 'held':
            client.fence, client.slot = rest[0], rest[1] if client.fields['limit'] > 1 else '-'
        elif word == 'queued':
            client.order, client.knew = rest[0], rest[3]
        elif client in self.clients and self.chance(.8):
            self.clients.remove(client)

    def renew(self):
        client = self.client()
        words = client.tail(), client.fence, client.slot, self.pick('', '1'), self.pick('', '', 5000, 4 * TTL)
        if self.chance(.15):
            self.send('renew', [client.keys[-1] + self.pick('', ':holders', ':leases')], (*words, 1))
        else:
            self.call('renew', client.keys, *words, '', *filter(None, [client.schedule]))

    def release(self):
        client = self.client()
        ends = [('n', ''), ('n', 'r127 - 0\0')]
        ends += 4 * [('e', 'r0 5 1\0'), ('e', 'r3 7 0\0')] if client.fence else [('n', 'stimeout\0')]
        state, note = self.pick(*ends)
        once = client.fields['once'] if note.startswith('r0') else ''
        output = ['some\0text'] if note.startswith('r') and self.chance(.3) else []
        self.call('release', client.keys, client.tail(), client.fence, state, note, self.pick(1, 1, 0), once,
                  self.pick(0, 700), client.schedule, *output)
        if client in self.clients and self.chance(.8):
            self.clients.remove(client)

    def wait(self):
        self.world.pass_ms(self.pick(*5 * [3, 900, 6000, MINUTE], TTL, HOUR, 8 * DAY, 50 * DAY))

    def inspect(self):
        self.call('inspect', [self.key()], self.pick(0, 9), self.pick(-1, 0, 9),
                  self.pick('', '', 'token', self.client().id), self.pick('', '', '', 1), self.pick('', 1))

    def reset(self):
        self.call('reset', [self.key()], self.pick('', 'old', *3 * [self.client().id]), self.pick('', 1),
                  self.pick('', 'root@adm\n', 'root@adm\nstuck'), self.pick(0, 0, 1, 9), self.pick('', '', 1),
                  self.pick('', 'token'), self.pick('', '', '', 1))

    def pause(self):
        self.send('pause', [self.key()], (self.pick(0, 5000, 2 * MINUTE), 'root@adm\n'))

    def send_enlist(self, action, text):
        words = action, self.schedule(self.due(), RULES), self.due(), self.pick(0, 1, 2), text
        return self.send('enlist', [self.key()], words)

    def enlist(self):
        action = self.pick('replace', 'replace', 'amend', 'keep', 'ask', 'drop', 'shelve', 'describe', 'running',
                           'in_use')
        paused_at = self.due()
        self.send_enlist(action, self.pick('', '', f'{paused_at} {paused_at + self.pick(0, HOUR)}\nroot@adm\n'))

    def transfer(self):
        word, *state = self.send_enlist(self.pick('export', 'export_shared'), '')
        if word == 'done' and self.chance(.8):
            self.send_enlist('import', state[0])

    def fault(self):
        world, key = self.world, self.key() + self.pick(*SUFFIXES)
        kind = self.pick('lose', 'lose', 'flush', 'save', 'back', 'clock', 'text', 'type')
        if kind == 'flush':
            world.do('FLUSHALL')
        elif kind == 'save':
            self.saved = world.server.save()
        elif kind == 'back':
            world.server.go_back(self.saved)
        elif kind == 'clock':
            world.pass_ms(-self.pick(2000, 2 * MINUTE, 4 * HOUR))
        else:
            world.do('DEL', key)
            if kind != 'lose':
                world.do('SET' if kind == 'text' else 'LPUSH', key, self.pick('damaged', 'two\nlines'))
                world.do('PEXPIRE', key, 2 * MINUTE)
