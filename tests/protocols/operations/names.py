# SPDX-License-Identifier: MIT
"""Several names that are one request."""

from harness import TTL, equal, key_of, refused, test


@test('several names are held, renewed and released as one')
def _(w):
    t1 = w.party('t1', 'a', 'b', 'c').held()
    for name in 'abc':
        equal(w.holders(name), [('t1', 'held')])
        equal(w.record(name).fence, t1.fence)
        equal(w.record(name).names, t1.keys)
    w.pass_ms(1000)
    equal(t1.renew()[1]['left'], TTL - 1000)
    equal(t1.release()[0], 'ok')
    for name in 'abc':
        equal(w.holders(name), [])


@test('all names or none')
def _(w):
    t1 = w.party('t1', 'b').held()
    t2 = w.party('t2', 'a', 'b')
    equal(t2.acquire()[0], 'busy')
    equal(w.holders('a'), [])
    t2.waits()
    equal(w.holders('a'), [])
    # Its place counts in both queues.
    equal(w.party('t3', 'a').acquire()[0], 'busy')
    t1.release()
    equal(w.holders('a'), [('t2', 'pending')])
    equal(w.holders('b'), [('t2', 'pending')])
    equal(t2.heard()[-1].split()[0], 'granted')
    equal(t2.queue()[0], 'held')
    w.pass_ms(1)
    equal(t2.release()[0], 'ok')


@test('a place behind somebody in one of the names is no turn')
def _(w):
    t0, t9 = w.party('t0', 'a').held(), w.party('t9', 'c').held()
    t1, t2 = w.party('t1', 'b', 'c'), w.party('t2', 'a', 'b')
    t1.waits()
    equal(t2.waits()['position'], 2)
    t0.release()
    equal(w.holders('a') + w.holders('b'), [])
    equal(t2.queue()[1]['position'], 2)
    t9.release()
    equal(w.holders('b'), [('t1', 'pending')])
    t1.leave()
    equal(w.holders('b'), [('t2', 'pending')])


@test('opposite orders of names do not deadlock')
def _(w):
    t0 = w.party('t0', 'a', 'b').held()
    t1, t2 = w.party('t1', 'a', 'b'), w.party('t2', 'b', 'a')
    t1.waits()
    t2.waits()
    equal(t1.place < t2.place, True)
    t0.release()
    equal(w.holders('b'), [('t1', 'pending')])
    equal(t1.queue()[0], 'held')
    t1.release()
    equal(w.holders('a'), [('t2', 'pending')])
    equal(t2.queue()[0], 'held')


@test('one number counts in all queues, and is above all of them')
def _(w):
    w.party('t0', 'a', 'b').held()
    w.party('x', 'b').waits(place=w.server.us + 5000)
    t1 = w.party('t1', 'a', 'b')
    equal(t1.waits()['order'], w.server.us + 5001)
    for name in 'ab':
        equal(w.do('ZSCORE', key_of(name) + ':queue', 't1'), str(t1.place))


@test('a lost place in one name comes back with the same number')
def _(w):
    w.party('t0', 'a', 'b').held()
    t1 = w.party('t1', 'a', 'b')
    place = t1.waits()['order']
    w.do('DEL', key_of('b') + ':queue')
    equal(t1.waits(place=0)['order'], place)
    equal(w.do('ZSCORE', key_of('b') + ':queue', 't1'), str(place))


@test('a dead waiter for several names is dropped from all queues')
def _(w):
    t0 = w.party('t0', 'a').held()
    t1, t2 = w.party('t1', 'a', 'b'), w.party('t2', 'b')
    t1.waits()
    t2.waits()
    t1.deafen()
    t0.release()
    equal(w.line('b'), [])
    equal(w.holders('b'), [('t2', 'pending')])
    equal(w.do('EXISTS', 'netflock:{a}:queue', 'netflock:{b}:waiters'), 0)


@test('a release reaches the waiters of the other names')
def _(w):
    t0 = w.party('t0', 'a').held()
    t1 = w.party('t1', 'b', 'a')
    t2 = w.party('t2', 'b')
    t1.waits()
    t2.waits()
    t1.leave()
    equal(w.holders('b'), [('t2', 'pending')])
    t2.queue()
    t3 = w.party('t3', 'b', 'a')
    t3.waits()
    t2.release()
    equal(w.holders('b'), [])
    t0.release()
    equal(w.holders('b'), [('t3', 'pending')])
    equal(w.holders('a'), [('t3', 'pending')])


@test('the head of several names watches the nearest change of all')
def _(w):
    w.party('t0', 'a', ttl=5000).held()
    w.party('t1', 'b', ttl=20000).held()
    t2 = w.party('t2', 'a', 'b')
    equal(t2.waits()['next'], 5000)
    t3 = w.party('t3', 'b', 'a')
    t3.waits()
    t2.leave()
    equal(set(t3.heard()), {'head 5000'})


@test('a lease that is lost in one name is lost in all')
def _(w):
    t1 = w.party('t1', 'a', 'b').held()
    w.do('DEL', 'netflock:{b}')
    w.pass_ms(1)
    w.party('t2', 'b').held()
    ends = w.record('a').ends
    word, reply = t1.renew()
    equal((word, reply['why'], reply['lock'], reply['user']),
          ('lost', 'granted', 2, 'u-t2'))
    equal(w.record('a').ends, ends)
    word, reply = t1.release()
    equal((word, reply['why'], reply['lock']), ('lost', 'granted', 2))
    equal(w.holders('a'), [])
    equal(w.holders('b'), [('t2', 'held')])


@test('a renewal restores the one name that the server forgot')
def _(w):
    t1 = w.party('t1', 'a', 'b').held()
    w.do('DEL', 'netflock:{b}')
    w.pass_ms(1)
    equal(t1.renew(), ('ok', {'left': -1, 'restored': 1}))
    equal(w.holders('b'), [('t1', 'held')])
    equal(t1.renew()[1]['restored'], 0)
    w.do('DEL', 'netflock:{a}')
    equal(t1.renew(), ('ok', {'left': -1, 'restored': 1}))


@test('a record that names keys that are no locks of ours is not followed')
def _(w):
    for name in ('stranger', 'other:{x}', 'netflock:{a}:queue', 'netflock:{'):
        w.do('FLUSHALL')
        t0 = w.party('t0').held()
        t1 = w.party('t1', 'a', 'b')
        t1.waits()
        record = w.do('HGET', 'netflock:{a}:waiters', 't1')
        w.do('HSET', 'netflock:{a}:waiters', 't1',
             record.replace('netflock:{b}', name))
        if 'queue' not in name:
            w.do('SET', name, 'mine')
        before = w.do('DUMP', name)
        t0.release()
        t1.deafen()
        w.party('t2').acquire()
        w.reset('t2', now=1)
        if 'queue' not in name:
            equal(w.do('DUMP', name), before)


@test('replies say which of several names keeps the request out')
def _(w):
    w.party('r1', 'a', limit=0).held()
    w.party('r2', 'a', limit=0).held()
    w.party('t1', 'b', ttl=5000).held()
    reply = w.party('t2', 'a', 'b', 'c', limit=0).acquire()[1]
    equal((reply['lock'], reply['user'], reply['also']), (2, 'u-t1', 0))
    reply = w.party('t3', 'c', 'a').acquire()[1]
    equal((reply['lock'], reply['also']), (2, 1))
    # By nobody who holds it, but by who waits before.
    w.party('t4', 'c', 'b').waits()
    reply = w.party('t5', 'd', 'c').acquire()[1]
    equal((reply['lock'], reply['ahead'], 'user' in reply), (2, 1, False))


@test('a hundred names are as good as one')
def _(w):
    names = ['n%d' % i for i in range(100)]
    t1 = w.party('t1', *names).held()
    t2 = w.party('t2', 'n99')
    t2.waits()
    equal(t1.renew()[0], 'ok')
    t1.release()
    equal(w.holders('n99'), [('t2', 'pending')])
    refused(w.party('t3', 'a', *names).queue, 'NETFLOCK bad request')
    long = [name + 160 * 'x' for name in names]
    refused(w.party('t3', *long).queue, 'NETFLOCK bad request')


@test('who asks again for several names, and the server has lost one of them, does '
      'not wait for himself')
def _(w):
    for limit in (1, 0, 3):
        for waits in (False, True):
            w.do('FLUSHALL')
            t1 = w.party('t1', 'a', 'b', limit=limit).held()
            w.do('DEL', key_of('a'))
            # The reply was lost.
            ask = t1.queue if waits else t1.acquire
            equal(ask()[0], 'held')
            equal((w.holders('a'), w.holders('b')),
                  ([('t1', 'held')], [('t1', 'held')]))
            t1.release()
            equal(w.party('t2', 'b').acquire()[0], 'held')


@test('who gives a lease back by one of its names is told so under all of them')
def _(w):
    t1 = w.party('t1', 'a', 'b').held()
    w.reset('t1', 'b', back=1)
    for name in 'ab':
        equal(w.do('EXISTS', key_of(name) + ':freed:t1'), 1)
    equal(t1.renew()[0], 'lost')
