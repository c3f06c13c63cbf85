# SPDX-License-Identifier: MIT
"""Random requests of several hosts to the roster of one crontab.  They are well formed, but come in any order."""

from harness import key_of

KEY = key_of('shop/') + ':freed:#roster'
MINUTE = 60000
LIFE_MS = 210000
HOSTS = ('0 web1', '1 web1', '0 web2', '0 web3')
# The jobs that each version of the file lists.
NAMES = {'a.0': 'kept\nold\n', 'a.1': 'kept\nold\n', 'b.0': 'kept\nnew\n', 'c.0?': 'kept\n', 'd.0': ''}
# Three failures call for a hand-over.
RESULTS = ('+0', '-0', '=0', '+0-1', '-0-1', '-0-0-0')
FIELDS = ('state', 'hosts', 'members', 'watched', 'catalog', 'pause', 'names:a.0', 'settled:a.0', 'variables',
          'draining', 'guesses')


class RosterRequests:
    """Each step() changes the WORLD, or calls SEND(op, keys, words), which returns the reply."""

    def __init__(self, world, rnd, send):
        self.world, self.rnd, self.send = world, rnd, send
        self.versions = dict.fromkeys(HOSTS, 'a.0')
        self.revision, self.updated = 0, 0
        self.weights = {self.visit: 6, self.synchronize: 4, self.operate: 12, self.edit: 1, self.wait: 3,
                        self.inspect: 2, self.fault: self.pick(0, 1)}
        self.visit()

    def pick(self, *values):
        return self.rnd.choice(values)

    def step(self):
        self.rnd.choices(list(self.weights), self.weights.values())[0]()

    def minute(self):
        return (self.world.server.now_ms() // MINUTE + self.pick(*12 * [0], -1, -5, 1, 11)) * MINUTE

    def call(self, operation, *words):
        """Send a request as the last visitor, and return the results of the operation."""
        reply = self.send('roster', [KEY], (operation, self.host, self.versions[self.host], self.minute(), *words))
        # A host that misses a reply makes its next request with an outdated revision.
        if reply[0] in ('ok', 'stale') and self.rnd.random() < .8:
            self.revision, _, self.updated = reply[3].split(' ')[:3]
        return reply[8:]

    def visit(self):
        self.host = self.pick(*HOSTS)
        content = self.versions[self.host][0]
        about = f'{self.minute()} {self.pick(0, 0, 3)} 0 root UTC'
        self.call('visit', LIFE_MS, content, about, self.pick(-1, self.minute()), self.pick(-1, self.minute()),
                  self.pick(7, 7, 8))

    def synchronize(self):
        names = NAMES[self.versions[self.host]]
        results = self.call('list', names)
        extra = self.pick(0, 0, 1)
        self.call('store', self.revision, extra, ''.join(f'{extra} 1 a b c d {name}\n' for name in names.split()))
        if len(results) > 1:
            _, unlisted, _, stamp = results[:4]
            self.call('synced', self.pick(stamp, stamp, '-'), unlisted, self.pick('', '', unlisted))

    def operate(self):
        take = 'take', self.revision, self.updated
        progress = 'progress', self.pick(0, 1, 1), self.pick(0, 1), self.pick(0, 1), self.minute(), self.minute()
        self.call(*self.pick(
            take, take, progress, progress, ('read',), ('watched',), ('leave',), ('hand_over', self.pick(*HOSTS)),
            ('report', self.pick(*RESULTS)), ('findings', 16 * self.pick('a', 'b')),
            ('guesses', self.pick(1, 2) * (16 * self.pick('a', 'b') + ' ')),
            ('pause', self.pick(0, 2 * MINUTE), 'root@adm\nwhy')))

    def inspect(self):
        self.send('roster', [KEY], (self.pick('read', 'watched'), '', '', 0))

    def edit(self):
        self.versions[self.host] = self.pick(*NAMES)

    def wait(self):
        self.world.pass_ms(self.pick(3, 6000, MINUTE, MINUTE, LIFE_MS, 60 * MINUTE))

    def fault(self):
        kind = self.pick('flush', 'clock', 'lose', 'damage')
        if kind == 'flush':
            self.world.do('FLUSHALL')
        elif kind == 'clock':
            self.world.pass_ms(-self.pick(2000, 20 * MINUTE))
        elif kind == 'lose':
            self.world.do('HDEL', KEY, self.pick(*FIELDS))
        else:
            self.world.do('HSET', KEY, self.pick(*FIELDS), self.pick('damaged', self.minute()))
