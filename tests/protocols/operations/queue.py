# SPDX-License-Identifier: MIT
"""Who waits, in which order, and what those who wait are told."""

from harness import HOLD, TTL, equal, key_of, test


@test('waiters are served in order of arrival, each told once')
def _(w):
    holder = w.party('t0').held()
    waiters = [w.party('t%d' % i) for i in (3, 1, 2)]
    for i, t in enumerate(waiters):
        equal(t.waits()['position'], i + 1)
    for t in waiters:
        t.heard()
        before = holder.fence
        holder.release()
        word, fence = t.heard()[0].split()
        equal((word, int(fence) > before), ('granted', True))
        equal(w.holders(), [(t.id, 'pending')])
        equal((t.queue()[0], t.fence), ('held', int(fence)))
        equal((w.holders(), w.left()), ([(t.id, 'held')], TTL))
        holder = t
    holder.release()
    equal(w.do('KEYS', '*'), ['netflock:{a}'])


@test('a newcomer does not overtake a live waiter')
def _(w):
    reader = w.party('r1', limit=0).held()
    writer = w.party('w')
    writer.waits()
    equal(w.party('r2', limit=0).acquire()[0], 'busy')
    r3 = w.party('r3', limit=0)
    equal(r3.waits()['position'], 2)
    reader.release()
    equal(w.holders(), [('w', 'pending')])
    writer.release(fence=0)
    equal(w.holders(), [('r3', 'pending')])


@test('a waiter killed while it is head is passed over')
def _(w):
    t1 = w.party('t1').held()
    t2, t3 = w.party('t2'), w.party('t3')
    t2.waits()
    t3.waits()
    t2.deafen()
    t1.release()
    equal(w.holders(), [('t3', 'pending')])
    assert t3.heard()[0].startswith('granted ')
    equal(w.line(), [])


@test('a dead head keeps no newcomer out, and does not count as one who waits')
def _(w):
    w.party('t1').held()
    t2 = w.party('t2')
    t2.waits()
    t2.deafen()
    equal(w.party('t3').acquire()[1]['ahead'], 0)
    w.pass_ms(TTL)
    equal(w.party('t3').acquire()[0], 'held')
    equal(sorted(w.do('KEYS', '*')), ['netflock:{a}', 'netflock:{a}:freed:#summary'])


@test('the asker counts as live, subscribed or not')
def _(w):
    w.party('t1').held()
    t2 = w.party('t2')
    equal(t2.queue()[0], 'queued')
    w.pass_ms(TTL)
    equal(t2.queue()[0], 'held')


@test('asking again keeps the place, with and without the number')
def _(w):
    w.party('t1').held()
    t2, t3 = w.party('t2'), w.party('t3')
    order = t2.waits()['order']
    t3.waits()
    w.pass_ms(1000)
    for place in (order, 0):
        word, reply = t2.queue(place=place)
        equal((word, reply['position'], reply['order']), ('queued', 1, order))
    equal(w.line(), ['t2', 't3'])


@test('a waiter that was dropped gets its place back by its first number')
def _(w):
    w.party('t1').held()
    t2, t3 = w.party('t2'), w.party('t3')
    t2.waits()
    t3.waits()
    t2.deafen()
    w.party('t4').acquire()
    equal(w.line(), ['t3'])
    equal(t3.queue()[1]['position'], 1)
    equal(t2.waits()['position'], 1)
    equal(w.line(), ['t2', 't3'])


@test('a place from a clock that went mad does not push others back')
def _(w):
    w.party('t1').held()
    t2, t3, t4 = w.party('t2'), w.party('t3'), w.party('t4')
    early = w.server.us + 5 * 10 ** 6
    t2.waits(place=early)
    equal(t3.waits()['order'], early + 1)
    t4.waits(place=w.server.us + 2 * 86400 * 10 ** 6)
    equal(w.party('t5').waits()['order'], w.server.us)


@test('a pending grantee that dies is passed over after 5 s, and keeps its '
      'number')
def _(w):
    t1 = w.party('t1').held()
    t2, t3 = w.party('t2'), w.party('t3')
    t2.waits()
    t3.waits()
    t1.release()
    equal(t3.heard(), ['head 5000'])
    t2.deafen()
    w.pass_ms(4999)
    equal(t3.queue()[0], 'queued')
    w.pass_ms(1)
    equal(t3.queue()[0], 'held')
    equal(t2.waits()['position'], 1)


@test('a grant lasts no longer than a short ttl')
def _(w):
    t1 = w.party('t1').held()
    w.party('t2', ttl=2000).waits()
    t1.release()
    equal(w.left(), 2000)


@test('the first in line is told when the next change can come, nobody else is')
def _(w):
    w.party('t1', ttl=20000).held()
    t2, t3 = w.party('t2'), w.party('t3')
    equal(t2.waits()['next'], 20000)
    t3.waits()
    w.pass_ms(10000)
    t2.leave()
    equal((t2.heard(), t3.heard()), ([], ['head 10000']))


@test('who cannot change anything wakes nobody')
def _(w):
    t1 = w.party('t1').held()
    t2 = w.party('t2')
    t2.waits()
    t3 = w.party('t3')
    t3.waits()
    w.party('t4').acquire()
    w.party('t5', chain='t9').queue()
    t1.renew()
    equal((t2.heard(), t3.heard()), ([], []))


@test('... nor who asks for a lock that others share')
def _(w):
    r1 = w.party('r1', limit=0).held().listen()
    w.party('w1').acquire()
    w.party('w2').acquire()
    equal(r1.heard(), [])
    t3 = w.party('w3')
    t3.waits()
    w.party('r2', limit=0).acquire()
    w.party('r3', limit=0).listen().queue()
    equal((t3.heard(), r1.heard()), ([], []))


# Those who are silent: stopped, or on a host that is gone, yet connected


def watch(w, silent, live):
    """How long LIVE, who asks when he was told to, waits for the lock."""
    began = w.server.now_ms()
    word, reply = live.queue()
    while word == 'queued':
        equal(reply['next'] > 0, True)
        w.pass_ms(reply['next'] + 1)
        word, reply = live.queue()
        assert w.server.now_ms() - began < 200000, silent
    return w.server.now_ms() - began


@test('silent waiters hold up who comes after them for 5 s each, when the '
      'holder\'s host has vanished')
def _(w):
    for silent in (1, 2, 3, 6):
        w.do('FLUSHALL')
        w.party('t0', ttl=10000).held()
        for i in range(silent):
            w.party('s%d' % i).waits()
        live = w.party('live').listen()
        waited = watch(w, silent, live)
        assert waited <= 10000 + 5000 * silent + 10, (silent, waited)


@test('... and when the holder gives it back')
def _(w):
    for silent in (1, 2, 3, 4):
        for passed in (0, 4000, 9000):
            w.do('FLUSHALL')
            t0 = w.party('t0').held()
            for i in range(silent):
                w.party('s%d' % i).waits()
            live = w.party('live')
            again = live.waits()['next']
            w.pass_ms(passed)
            t0.release()
            told = [int(m.split()[1]) for m in live.heard()
                    if m.startswith('head')]
            first = min([again - passed] + told)
            w.pass_ms(first + 1)
            waited = first + watch(w, silent, live)
            assert waited <= 5000 * (silent + 1) + 10, (silent, passed, waited)


@test('who asks again in time is never taken for dead')
def _(w):
    w.party('t1', ttl=10 ** 6).held()
    line = [w.party('w%d' % i) for i in range(9)]
    due = {t: w.server.now_ms() + t.waits()['next'] for t in line}
    for _ in range(200):
        t = min(due, key=due.get)
        w.pass_ms(max(0, due[t] - w.server.now_ms()) + 90)
        w.party('x').acquire()
        due[t] = w.server.now_ms() + t.queue()[1]['next']
        equal(w.line(), [t.id for t in line])


@test('... nor who is first only because he asked')
def _(w):
    w.party('t1', ttl=30000).held()
    t2, t3 = w.party('t2'), w.party('t3')
    t2.waits()
    t2.deafen()
    word, reply = t3.listen().queue()
    equal((word, reply['position']), ('queued', 1))
    w.pass_ms(reply['next'])
    w.party('t4').acquire()
    equal(w.line(), ['t3'])


# Scale


def many_waiters(w, n, live=False):
    """As many as there may be after a host with all of them has gone."""
    template = w.party('template')
    base = w.server.us - 10 ** 8
    due = w.server.now_ms() + 10 ** 6
    scores, records = [], []
    for i in range(n):
        scores += [str(base + i), 'x%d' % i]
        records += ['x%d' % i, '%d 0: %s' % (due, template.tail(id='x%d' % i))]
    for i in range(0, 2 * n, 20000):
        w.do('ZADD', key_of('a') + ':queue', *scores[i:i + 20000])
        w.do('HSET', key_of('a') + ':waiters', *records[i:i + 20000])


@test('100,000 dead waiters in front of a live one are passed over, a few '
      'hundred at a time')
def _(w):
    t1 = w.party('t1').held()
    many_waiters(w, 100000)
    t2 = w.party('t2')
    t2.waits()
    left, rounds = [w.do('ZCARD', 'netflock:{a}:queue')], 0
    while w.holders() != [('t2', 'pending')]:
        t1.release(fence=0 if rounds else t1.fence)
        left.append(w.do('ZCARD', 'netflock:{a}:queue'))
        rounds += 1
        assert rounds < 1000
    assert max(a - b for a, b in zip(left, left[1:])) <= 501
    equal((w.holders(), w.line()), ([('t2', 'pending')], []))
    equal(w.do('EXISTS', 'netflock:{a}:waiters'), 0)


def commands(w):
    """How many commands have run, by the server's own count."""
    text = w.do('INFO', 'commandstats')
    return sum(int(line.split('calls=')[1].split(',')[0])
               for line in text.splitlines() if 'calls=' in line
               and not line.startswith(('cmdstat_info', 'cmdstat_config')))


@test('no script does more with 10,000 live waiters in the queue')
def _(w):
    costs = []
    for n in (3, 10000):
        w.do('FLUSHALL')
        t1 = w.party('t1').held()
        many_waiters(w, n)
        for i in range(2):
            w.party('x%d' % i).listen()
        last = w.party('t2').listen()
        w.pass_ms(1)
        cost = []
        for op in (w.party('t3').acquire, last.queue, t1.renew, last.queue,
                   last.leave, t1.release):
            w.do('CONFIG', 'RESETSTAT')
            op()
            cost.append(commands(w))
        costs.append(cost)
    equal(costs[1], costs[0])
    assert max(costs[0]) < 40, costs


@test('no script does more with 10,000 who share the lock')
def _(w):
    costs = []
    for n in (3, 10000):
        w.do('FLUSHALL')
        for i in range(n):
            w.party('r%d' % i, limit=20000).held()
        w.parties = w.parties[-3:]
        t1 = w.parties[0]
        cost = []
        for op in (t1.renew, w.party('w').acquire, w.party('w').queue,
                   w.party('r', limit=20000).queue, t1.release):
            w.do('CONFIG', 'RESETSTAT')
            op()
            cost.append(commands(w))
        costs.append(cost)
    equal(costs[1], costs[0])
    assert max(costs[0]) < 43, costs
