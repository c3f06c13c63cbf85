# SPDX-License-Identifier: MIT
"""Taking a lock away from who has it."""

from harness import TTL, equal, key_of, test


@test('reset revokes a holder: told at once, never renewed, freed by its '
      'release')
def _(w):
    for limit in (1, 0):
        w.do('FLUSHALL')
        t1 = w.party('t1', limit=limit).held().listen()
        t2 = w.party('t2')
        t2.waits()
        w.pass_ms(1000)
        equal(w.reset('t1', note='ann\nwhy'),
              {'state': 'h', 'left': TTL - 1000, 'home': 0})
        equal(t1.heard(), ['revoked ann\nwhy'])
        equal(w.holders(), [('t1', 'revoked')])
        equal(w.records()[0].notes, ['bann\nwhy'])
        equal(t1.renew()[0], 'lost')
        equal(w.party('t3').acquire()[0], 'busy')
        equal(t1.release(), ('ok', 'revoked'))
        equal(w.holders(), [('t2', 'pending')])


@test('a revoked lease that nobody releases passes on at its end')
def _(w):
    w.party('t1').held()
    w.pass_ms(10000)
    w.reset('t1')
    w.pass_ms(19999)
    equal(w.party('t2').acquire()[0], 'busy')
    w.pass_ms(1)
    equal(w.party('t2').acquire()[0], 'held')


@test('a revoked lease is kept while what was killed runs on, and stays revoked')
def _(w):
    t1 = w.party('t1').held()
    w.reset('t1')
    for _ in range(3):
        w.pass_ms(20000)
        equal(t1.renew(killed=1), ('ok', {'left': 10000, 'restored': 0}))
        equal(w.holders(), [('t1', 'revoked')])
        equal(w.party('t2').acquire()[0], 'busy')
    equal(t1.renew()[1]['why'], 'revoked')
    w.reset('t1', now=1)
    equal(t1.renew(killed=1)[0], 'lost')


@test('reset --now frees at once, also what was reset before')
def _(w):
    for before in (False, True):
        w.do('FLUSHALL')
        t1 = w.party('t1').held()
        if before:
            w.reset('t1')
        t1.listen()
        t2 = w.party('t2')
        t2.waits()
        equal(w.reset('t1', now=1)['state'], 'r' if before else 'h')
        equal(t1.heard()[0], 'revoked ')
        equal(w.holders(), [('t2', 'pending')])
        equal(t1.renew()[0], 'lost')


@test('the first reset says who took it')
def _(w):
    w.party('t1').held()
    w.reset('t1', note='ann\nwhy')
    w.reset('t1', note='bob\n')
    equal(w.record().notes, ['bann\nwhy'])


@test('reset takes back a grant not yet confirmed; the grantee keeps its place')
def _(w):
    t1 = w.party('t1').held()
    t2, t3 = w.party('t2'), w.party('t3')
    t2.waits()
    t3.waits()
    t1.release()
    equal(w.reset('t2')['state'], 'p')
    equal(w.holders(), [('t3', 'pending')])
    word, reply = t2.queue()
    equal((word, reply['position']), ('queued', 1))


@test('reset ends a minimum hold')
def _(w):
    w.party('t1', minhold=60000).held().release(status=0)
    equal(w.reset('t1')['state'], 'e')
    equal(w.holders(), [])


@test('... also of a holder that has vanished, or vanishes then')
def _(w):
    for limit in (1, 3):
        for first in (0, 1):
            w.do('FLUSHALL')
            w.party('t1', limit=limit, minhold=10 ** 6).held()
            w.pass_ms(0 if first else TTL)
            equal(w.reset('t1')['state'], 'h')
            w.pass_ms(TTL if first else 0)
            equal(w.holders(), [])
            equal(w.party('t2').acquire()[0], 'held')


@test('reset of who has it no more says so and changes nothing')
def _(w):
    equal(w.reset('t1')['state'], '')
    equal(w.do('KEYS', '*'), [])
    t1 = w.party('t1').held()
    t1.release()
    w.party('t2').held()
    before = w.dump()
    equal(w.reset('t1')['state'], '')
    equal(w.dump(), before)


@test('reset takes the lock from one of several')
def _(w):
    a, b = (w.party(t, limit=0).held() for t in ('t1', 't2'))
    w.reset('t1')
    equal(w.holders(), [('t1', 'revoked'), ('t2', 'held')])
    equal(b.renew()[0], 'ok')
    equal(a.renew()[0], 'lost')


@test('reset can send home who waits, in all their names, with who did it; '
      'others come after them')
def _(w):
    t1 = w.party('t1').held()
    t2, t3, t4 = w.party('t2'), w.party('t3', 'b', 'a'), w.party('t4', 'b')
    w.party('t5', 'b').held()
    for t in (t2, t3, t4):
        t.waits()
    equal(w.reset(waiters=1)['home'], 1)
    equal((w.line(), w.line('b')), (['t3'], ['t3', 't4']))
    equal(w.reset(waiters=9, note='ann\nwhy')['home'], 1)
    equal((w.line(), w.line('b')), ([], ['t4']))
    equal((t2.heard()[-1], t3.heard()[-1]), ('head 0', 'head 0'))
    # Whether it heard it or not.
    equal(t2.queue(), ('home', [1, 'ann\nwhy']))
    equal(t3.queue(), ('home', [2, 'ann\nwhy']))
    t6 = w.party('t6')
    t6.waits()
    t1.release()
    equal(t6.queue()[0], 'held')
    equal(t2.queue()[0], 'home')


@test('reset sends home who was granted the lock and has not confirmed it')
def _(w):
    t1, t2 = w.party('t1').held(), w.party('t2')
    t2.waits()
    t1.release()
    w.reset('t2', waiters=9)
    equal((w.holders(), t2.queue()[0]), ([], 'home'))


@test('reset of one name revokes all names of its holder')
def _(w):
    t1 = w.party('t1', 'a', 'b').held().listen()
    w.reset('t1', 'b')
    equal(t1.heard(), ['revoked '])
    equal(w.holders('a'), [('t1', 'revoked')])
    equal(t1.renew()[0], 'lost')
    w.reset('t1', 'b', now=1)
    equal((w.holders('a'), w.holders('b')), ([], []))
    # Not where the server has lost the lease, or has another grant.
    t2 = w.party('t2', 'a', 'b', 'c').held()
    w.do('DEL', key_of('a'))
    w.do('SET', key_of('b'), w.do('GET', key_of('b')).replace(str(t2.fence), str(t2.fence + 1)))
    w.reset('t2', 'c')
    equal([w.holders(name) for name in 'abc'], [[], [('t2', 'held')], [('t2', 'revoked')]])


@test('who took a lock away is told also after its holder has renewed it')
def _(w):
    for limit in (1, 2):
        w.do('FLUSHALL')
        t1 = w.party('t1', limit=limit, keep=3).held()
        w.reset('t1', note='ann\nwhy')
        equal(t1.renew(), ('lost', {'lock': 1, 'why': 'revoked', 'user': 'u-t1'}))
        w.pass_ms(1000)
        t1.renew(killed=1)
        t1.release(status=76)
        equal(w.history()[0].notes, ['bann\nwhy', 'r76 0 0'])


@test('TOKEN cancels only its waiters, even if an earlier one loses its position later')
def _(w):
    w.party('t1').held()
    first, by_id, chosen, last = w.party('t2'), w.party('t3'), w.party('t4', token='x'), w.party('t5')
    for t in (first, by_id, chosen, last):
        w.pass_ms(1)
        t.waits()
    equal(w.reset(note='eve', waiters=9, token='x')['home'], 1)
    equal(w.reset(note='eve', waiters=9, token='t3')['home'], 1)
    equal(w.reset(note='eve', waiters=9, token='t')['home'], 0)
    equal(w.line(), ['t2', 't5'])
    equal(chosen.heard(), ['head 0'])
    w.do('DEL', key_of('a') + ':queue')
    equal([t.queue()[0] for t in (first, by_id, chosen, last)], ['queued', 'home', 'home', 'queued'])
    equal(chosen.queue()[1], [1, 'eve'])


@test('cancelling one waiter does not undo an earlier cancellation of all')
def _(w):
    w.party('t1').held()
    t2, t3 = w.party('t2'), w.party('t3')
    t2.waits()
    w.reset(waiters=9)
    w.pass_ms(1)
    t3.waits()
    w.reset(waiters=9, token='t3')
    equal([t2.queue()[0], t3.queue()[0]], ['home', 'home'])


@test("a script's lock enters the history only if it was reset")
def _(w):
    w.party('t1', keep='-', user='bob').held().release()
    t2 = w.party('t2', keep='-').held()
    w.reset('t2', note='eve\nticket')
    t2.release()
    w.party('t3', keep=9).held()
    texts = w.do('LRANGE', key_of('a') + ':history', 0, -1)
    equal([text.split('\0')[-2] for text in texts], ['beve\nticket'])
