# SPDX-License-Identifier: MIT
"""Finding the holders of a shared lock by id or token."""

from harness import equal, key_of, test
from operations.queue import commands


def found(w, token, **more):
    return sorted(r.id for r in w.inspect(token=token, **more))


@test('inspect lists the sharers with that id or token, and no others')
def _(w):
    w.party('t1', limit=0, token='t1').held()
    w.party('t2', limit=0, token='t1').held()
    w.party('t3', 'b', 'a', limit=0, token='mine').held()
    w.party('t4', limit=0, token='mine too', user='mine', reason='mine').held()
    w.party('t5', limit=0, token='%a.').held()
    for token, ids in (('t1', 't1 t2'), ('t2', 't2'), ('mine', 't3'), ('%a.', 't5'), ('min', ''),
                       ('netflock:{b}', ''), ('', 't1 t2 t3 t4 t5')):
        equal(found(w, token), ids.split())


@test('inspect finds a token among 10,000 sharers, and lists 500 at most')
def _(w):
    records, leases = [], []
    for i in range(10000):
        token = 'mine' if i in (0, 5000, 9999) else 'common' if i % 2 else ''
        ends = w.server.now_ms() + 1000 + i
        records += ['r%d' % i, '2 h 1 %d 0 - %s' % (ends, w.party('r%d' % i, limit=0, token=token).tail())]
        leases += [ends, 'r%d' % i]
    w.do('HSET', key_of('a') + ':holders', *records)
    w.do('ZADD', key_of('a') + ':leases', *leases)
    equal(found(w, 'mine'), ['r0', 'r5000', 'r9999'])
    equal(len(found(w, '')), 500)
    equal(found(w, 'common'), ['r%d' % i for i in range(8999, 9999, 2)])
    w.do('CONFIG', 'RESETSTAT')
    equal(found(w, 'r4000'), ['r4000'])
    assert commands(w) < 550


@test('inspect finds an id or a token among more than 500 sharers in format 1')
def _(w):
    for i in range(600):
        w.format1_holder('id%d' % i, 'token%d' % i, limit=0)
    equal(len(found(w, '', format1=True)), 500)
    for i in range(0, 600, 60):
        equal(found(w, 'token%d' % i, format1=True), ['id%d' % i])
        equal(found(w, 'id%d' % i, format1=True), ['id%d' % i])
    equal(found(w, 'other', format1=True), [])


def inspect(w, *words):
    return w.party('status').call('inspect', *words)


@test('inspect lists as many waiters and runs as it is asked for, and says who is subscribed')
def _(w):
    key, now = key_of('a'), w.server.now_ms()
    equal(inspect(w, 9, 9), ['lock', now, '', [], 0, [], 0, [], 0, '', '', [], '', [], 0, ''])
    sharers = [w.party('s1', limit=0).held().listen(), w.party('s2', 'b', 'a', limit=0).held()]
    waiters = [w.party('w1', 'b', 'a').listen(), w.party('w2'), w.party('w3')]
    for waiter in waiters:
        waiter.queue()
    listed = [[t.id, w.do('HGET', key + ':waiters', t.id), int(t is waiters[0]), str(t.place)] for t in waiters]
    equal(inspect(w, 0, 0)[3:7], [[[t.id, w.do('HGET', key + ':holders', t.id), int(t is sharers[0]), str(now + 30000)]
                                   for t in sharers], 2, [], 3])
    equal([inspect(w, count, 0)[5] for count in (1, 2)], [listed[:1], listed[:2]])
    w.do('HSET', key + ':holders', 's1', 'damaged')
    equal(inspect(w, 0, 0)[3][0], ['s1', 'damaged', 0, str(now + 30000)])
    w.do('FLUSHALL')
    w.party('holder').held().listen()
    job = key + ':freed:#'
    w.do('RPUSH', key + ':history', *range(1001))
    w.do('RPUSH', job + 'failures', 'f1', 'f2', 'f3')
    w.do('MSET', job + 'summary', 'S', job + 'pause', 'P', job + 'output', 'O', job + 'failure-output', 'E')
    equal(inspect(w, 0, 2, '', '', 1)[7:13], [['0', '1'], 1, 'S', '', ['f1', 'f2', 'E', 'O'], ''])
    w.do('SET', job + 'schedule', 'C')
    equal([inspect(w, 0, runs)[7:13] for runs in (0, -1)], [[[], 1, '', '', [], ''], [[], 1, 'S', 'C', [], 'P']])
    reply = inspect(w, 0, 1)
    equal([len(reply[7]), reply[11]], [1000, ['f1']])


@test('inspect names a key of the wrong type, and a damaged list or summary hides nothing else')
def _(w):
    key = key_of('a')
    for suffix in ('', ':leases', ':holders', ':queue', ':waiters', ':history', ':freed:#failures', ':freed:#summary'):
        w.do('FLUSHALL')
        w.do('SADD', key + suffix, 'x')
        reply = inspect(w, 0, 1)
        if 'summary' in suffix:
            equal(reply[9:13], ['?', '', [], ''])
        else:
            equal(reply[13] if suffix in (':history', ':freed:#failures') else reply, ['foreign', key + suffix, 'set'])
    for text in ('3 other', '2 h 1 2 3 - damaged tail'):
        w.do('SET', key, text)
        equal(inspect(w, 0, 0), ['foreign', key, 'string'])
