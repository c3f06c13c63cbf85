# SPDX-License-Identifier: MIT
"""Random histories in which each request must have one outcome on both sides of a comparison.Comparison.

For each seed, every scenario of histories.py runs for SIZE seconds. job_requests.py and roster_requests.py each make
SIZE histories, in which some requests meet a full server or lack the permission for one command.
"""

import collections
import os
import random

import histories
from comparison import differences, drain
from harness import START_US, World
from job_requests import JobRequests
from roster_requests import RosterRequests

SEED = int(os.environ.get('TEST_SEED') or 1)
STEPS = 80
COMMANDS = 'time type get set del pexpire hget hset hdel zadd zcard zrange zrank zrem zscore lpush ltrim publish pubsub'


class Different(Exception):
    pass


def assert_same(request, old, new, **context):
    if old != new:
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
