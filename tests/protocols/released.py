#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=protocol,crontab,releases limit=420
"""In random histories, each request has the reply, messages, stored bytes and lifetimes that it has in 1.6.0 (TAP).

usage: released.py [seconds seeds [first-seed]]      (the default first seed is $TEST_SEED, or 1)

For each seed, every scenario of histories.py runs for SECONDS. Then job_requests.py and roster_requests.py each make
SECONDS histories, in which some requests meet a full server or lack the permission for one command.
corrections.py lists the deliberate differences.
"""

import collections
import os
import random
import sys
from pathlib import Path

sys.dont_write_bytecode = True
import histories  # noqa: E402
from comparison import Comparison, differences, drain  # noqa: E402
from corrections import CORRECTIONS  # noqa: E402
from harness import HERE, START_US, Server, Tap, World, scripts  # noqa: E402
from job_requests import JobRequests  # noqa: E402
from roster_requests import RosterRequests  # noqa: E402

RELEASED = Path(HERE, '../../build/released/0d2e9024/build/lua')
SEED = int(os.environ.get('TEST_SEED') or 1)
STEPS = 80
COMMANDS = 'time type get set del pexpire hget hset hdel zadd zcard zrange zrank zrem zscore lpush ltrim publish pubsub'
# What the comparison must notice, and a change of the scripts that affects only that.
CONTROLS = (('a reply', "{'claimed', ", "{'taken', "), ('a message', "'free')", "'idle')"),
            ('a stored byte', "'once-per'", "'once-par'"), ('a lifetime', "'600000'", "'600001'"))


class Different(Exception):
    pass


def assert_same(request, old, new, **context):
    if old != new and not any(explains(request, old, new) for explains in CORRECTIONS):
        raise Different('\n'.join([f'{request} {context}', *differences(old, new)]))


def compare_clients(comparison, seconds, seed, counts):
    server = comparison.server
    subscriber = server.connect()
    subscriber.do('SUBSCRIBE', 'nobody')

    class Simulation(histories.Simulation):
        def call(self, client, id, op, keys, words):
            server.do('CONFIG', 'SET', 'maxmemory', 0)
            old, new = comparison.run(op, keys, words, self.full)
            assert_same((op, keys, words), old, new, seed=seed)
            counts[f'{op} {new.reply[0]}'] += 1
            comparison.undo()
            drain(subscriber)
            server.do('CONFIG', 'SET', 'maxmemory', int(self.full))
            return super().call(client, id, op, keys, words)

    for number, options in enumerate(histories.SCENARIOS.values(), seed * len(histories.SCENARIOS)):
        options = dict(histories.DEFAULTS, **options) if options else histories.draw(number)
        Simulation(server, subscriber, number, options).run(seconds * 1000)
    subscriber.close()


def compare_history(comparison, generator, seed, counts):
    server, rnd = comparison.server, random.Random(seed)
    server.set_us(START_US)
    world = World(server)
    server.do('ACL', 'SETUSER', 'restricted', 'on', 'nopass', '~*', '+@all')
    server.connection.ask('ACL', 'SETUSER', 'restricted', 'allchannels')  # Redis 6.0 has no rules for channels
    restricted = server.connect()
    restricted.do('AUTH', 'restricted', '')

    def send(op, keys, words):
        denied = rnd.random() < .04 and rnd.choice(COMMANDS.split())
        full = rnd.random() < .04
        if denied:
            server.do('ACL', 'SETUSER', 'restricted', '+@all', '-' + denied)
        old, new = comparison.run(op, keys, words, full, denied and restricted)
        assert_same((op, keys, words), old, new, history=seed, denied=denied, full=full)
        counts[f'{op} {new.reply[0]}'] += 1
        return new.reply

    try:
        requests = generator(world, rnd, send)
        for _ in range(STEPS):
            requests.step()
    finally:
        restricted.close()
        world.close()


def compare_jobs(comparison, count, seed, counts):
    for number in range(seed * count, (seed + 1) * count):
        compare_history(comparison, JobRequests, number, counts)


def compare_rosters(comparison, count, seed, counts):
    for number in range(seed * count, (seed + 1) * count):
        compare_history(comparison, RosterRequests, number, counts)


KINDS = (('clients', compare_clients), ('jobs', compare_jobs), ('rosters', compare_rosters))


def first_difference(compare, comparison, size, seeds):
    """Its description or '', and how often each reply came until then."""
    counts = collections.Counter()
    try:
        for seed in seeds:
            compare(comparison, size, seed, counts)
    except Different as difference:
        return str(difference), counts
    return '', counts


def main(seconds=40, count=1, first=SEED):
    if not RELEASED.is_dir():
        sys.exit('Bail out! 1.6.0 is not built: run "make suite" in a full git clone')
    server, tap = Server(), Tap(timed=True)
    comparison = Comparison(server, {path.stem: path.read_text() for path in RELEASED.glob('*.lua')})
    tap.note(f'first seed: {first}')
    for name, compare in KINDS:
        difference, counts = first_difference(compare, comparison, seconds, range(first, first + count))
        tap.check(not difference, f'random histories of {name} have the same outcomes as in 1.6.0', difference)
        tap.note(f'{counts.total()} requests: ' + ', '.join('%s %d' % item for item in sorted(counts.items())))
    sources = scripts()
    for what, old, new in CONTROLS:
        server.load({op: source.replace(old, new) for op, source in sources.items()})
        tap.check(first_difference(compare_jobs, comparison, 40, [0])[0], f'the comparison notices a change of {what}')
    server.load(dict(sources, roster=sources['roster'].replace("'catalog'", "'katalog'")))
    tap.check(first_difference(compare_rosters, comparison, 40, [0])[0], 'the comparison notices a change of a roster')
    sys.exit(tap.finish())


if __name__ == '__main__':
    main(*map(int, sys.argv[1:]))
