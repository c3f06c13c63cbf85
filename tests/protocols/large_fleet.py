#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=protocol,crontab
"""With more hosts than the main list has room for, a roster knows as much as with a single list (TAP).

usage: large_fleet.py [histories]

Each request of a random history goes to two rosters: one whose main list has room for all hosts, and a normal one.
"""

import random
import sys

sys.dont_write_bytecode = True
from compared_histories import SEED  # noqa: E402
from harness import Server, Tap, scripts  # noqa: E402
from roster_requests import LIFE_MS, MINUTE, NAMES  # noqa: E402

HOSTS = [f'0 web{number}' for number in range(24)]
STEPS = 400


class Roster:
    def __init__(self, server, sha, key):
        self.server, self.sha, self.key = server, sha, key

    def call(self, operation, host='', version='', *words):
        minute = self.server.now_ms() // MINUTE * MINUTE
        return self.server.do('EVALSHA', self.sha, 1, self.key, operation, host, version, minute, *words)

    def live(self, lines):
        return [line.split() for line in sorted(lines.splitlines()) if int(line.split()[0]) >= self.server.now_ms()]

    def knowledge(self):
        """The state, the live hosts, and the versions in the main list."""
        state, hosts, entries = self.call('read')[3:6]
        versions = {words[1] for words in self.live(self.server.do('HGET', self.key, 'hosts'))}
        return state, self.live(hosts), self.live(entries), versions


def requests(rnd, server, plain):
    """The requests of one pass at a time.  Mostly a host has the current file."""
    current = 'a.0'
    for _ in range(STEPS):
        server.pass_ms(rnd.choice((1, 1, 500, 9000)) if rnd.random() < .99 else LIFE_MS)
        current = current if rnd.random() < .98 else rnd.choice(list(NAMES))
        version = current if rnd.random() < .95 else rnd.choice(list(NAMES))
        sender = rnd.choice(HOSTS), version
        content = version[0] + rnd.choice(19 * '0' + '1')
        yield 'visit', *sender, LIFE_MS, content, f'0 {int(rnd.random() < .05)} 0 root UTC', -1, -1
        revision, _, updated = plain.call('read')[3].split()[:3]
        if rnd.random() < .1:
            yield 'take', *sender, revision, updated
        yield 'list', *sender, NAMES[version]
        if rnd.random() < .05:
            yield 'leave', *sender


def compare(server, rosters, seed):
    """The first difference or '', and how often the overflow was in use."""
    server.do('FLUSHALL')
    used = 0
    for request in requests(random.Random(seed), server, rosters[0]):
        old, new = ((roster.call(*request)[8:], *roster.knowledge()) for roster in rosters)
        if old != new:
            return f'seed {seed}: {request}: {[pair for pair in zip(old, new) if pair[0] != pair[1]]}', used
        used += len(new[2]) > server.do('HGET', 'new', 'hosts').count('\n')
    return '', used


def main(count=10):
    server, tap = Server(), Tap(timed=True)
    plain = server.do('SCRIPT', 'LOAD', scripts()['roster'].replace('MAIN_SIZE = 8', 'MAIN_SIZE = 99'))
    rosters = Roster(server, plain, 'old'), Roster(server, server.sha['roster'], 'new')
    differences, used = zip(*(compare(server, rosters, SEED * count + number) for number in range(count)))
    tap.check(not any(differences), 'both rosters know the same after each request', max(differences))
    tap.check(not server.do('HEXISTS', 'old', 'overflow'), 'the single list has no overflow')
    tap.check(sum(used) > count * STEPS, 'most requests meet an overflow', str(used))
    sys.exit(tap.finish())


if __name__ == '__main__':
    main(*map(int, sys.argv[1:]))
