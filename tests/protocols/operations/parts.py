# SPDX-License-Identifier: MIT
"""Requests for one key of a lease (protocol.md, "A moving slot").  resharding.py sends them to a real cluster."""

from harness import TTL, Record, equal, key_of, refused, test

KEY = key_of('a')
FOREVER = 2 * 10 ** 13


def renew(w, party, suffix, killed='', lease='', **fields):
    return w.do('EVALSHA', w.server.sha['renew'], 1, KEY + suffix, party.tail(**fields), party.fence, party.slot,
                killed,
                lease, 1)


def inspect(w, suffix, token):
    return w.do('EVALSHA', w.server.sha['inspect'], 1, KEY + suffix, 0, 0, token, 1)


@test('parts: each key of a lease is extended alone, and never shortened')
def _(w):
    run = w.party('run').held()
    for passed, reply in ((5, ['ok', TTL - 5, 0]), (TTL - 1, ['ok', 1, 0]), (TTL, ['ok', -1, 1])):
        w.pass_ms(passed)
        equal([renew(w, run, ''), w.left()], [reply, TTL])
    run.release()
    run = w.party('sharer', limit=2).held()
    w.pass_ms(5)
    for lease, lefts in (('', (TTL, TTL - 5, TTL - 5)), (9, (9, 9, 9))):
        for suffix, left in zip(('', ':holders', ':leases'), lefts):
            equal([renew(w, run, suffix, lease=lease), w.do('PTTL', KEY + suffix)], [['ok', left, 0], FOREVER])
        equal([w.left(), int(w.do('ZSCORE', KEY + ':leases', 'sharer'))], [TTL, w.server.now_ms() + TTL])
    refused(lambda: renew(w, run, ':queue'), 'NETFLOCK bad request')


@test('parts: a lease is lost only if the key proves it, and nothing is restored')
def _(w):
    run = w.party('run', 'b', 'a').held()
    fence, ends = run.fence, w.server.now_ms() + TTL
    for state, offset, id, is_lost in (('h', 1, 'x', True), ('h', 0, 'x', True), ('h', -1, 'x', False),
                                       ('p', 1, 'x', False),
                                       ('p', 0, 'run', False), ('r', 0, 'run', True), ('e', 0, 'run', True)):
        text = f'2 {state} {fence + offset} {ends} 0 - {run.tail(id=id)}'
        w.do('SET', KEY, text)
        if is_lost:
            equal(renew(w, run, ''), ['lost', 2, text, 0])
        else:
            refused(lambda: renew(w, run, ''), 'TRYAGAIN')
        equal(w.do('GET', KEY), text)
    w.do('FLUSHALL')
    for suffix in ('', ':holders', ':leases'):
        refused(lambda: renew(w, run, suffix, limit=0), 'TRYAGAIN')
    equal(w.do('DBSIZE'), 0)
    w.pass_ms(1)
    sharer = w.party('sharer', limit=0).held()
    equal(renew(w, run, '')[0], 'lost')
    w.reset('sharer', note='eve')
    equal(renew(w, sharer, ':holders')[:2], ['lost', 1])
    for notes, stored in (('x\0', ['beve']), ('w8\0', ['w8', 'beve'])):
        w.pass_ms(1)
        equal([renew(w, sharer, ':holders', 1, notes=notes)[0], w.records()[0].notes], ['ok', stored])


@test('parts: inspect finds a holder in the one key that has its record')
def _(w):
    refused(lambda: inspect(w, '', 'run'), 'TRYAGAIN')
    run = w.party('run').held().listen()
    equal(inspect(w, '', 'run'), ['lock', w.server.now_ms(), w.do('GET', KEY), [], 0, [], 0, [], 1])
    run.release()
    sharer = w.party('sharer', limit=0).held()
    sharer.renew(lease=2 * TTL)
    equal([inspect(w, '', 'sharer'), inspect(w, ':holders', 'sharer')[8]], [['shared'], 0])
    sharer.listen()
    reply = inspect(w, ':holders', 'sharer')
    equal([Record(reply[2]).id, Record(reply[2]).ttl, reply[8]], ['sharer', TTL, 1])
    refused(lambda: inspect(w, ':holders', 'other'), 'TRYAGAIN')
