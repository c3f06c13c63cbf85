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
