# SPDX-License-Identifier: MIT
"""The summary of a job: each run and each skip is counted once."""

from harness import TTL, WEEK, equal, key_of, test

DAY = 24 * 3600 * 1000
KEY = key_of('a') + ':freed:#summary'


def stored(w):
    return w.do('GET', KEY)


def counts(w):
    """Successes, failures and skips."""
    return [int(word) for word in (stored(w) or '0 ' * 12).split(' ')[0:12:4]]


def try_once(party, skip):
    return party.call('acquire', party.tail(), '', '', '', '', '', skip)[0]


@test('the summary has the last success, failure and skip, and the host of the last run')
def _(w):
    start = w.server.now_ms()
    w.party('t1').held().release(status=0, ran=1500)
    w.pass_ms(10)
    t2 = w.party('t2').held()
    w.pass_ms(10)
    t2.release(status=3, ran=10)
    w.pass_ms(10)
    w.party('t3').held()
    equal(try_once(w.party('t4'), 'busy'), 'busy')
    equal(stored(w), '1 %d 1500 0 1 %d 10 3 1 %d - busy h-t2' % (start, start + 20, start + 30))
    equal(w.do('PTTL', KEY), 40 * DAY)


@test('a repeated release is counted once, with and without waiters, shared or not')
def _(w):
    for i, limit in enumerate((1, 1, 0, 2)):
        holder = w.party('t%d' % i, limit=limit).held()
        waiter = w.party('w%d' % i)
        if i == 1:
            waiter.waits()
        for _ in range(2):
            w.pass_ms(5)
            holder.release(status=0)
        waiter.leave()
        equal(counts(w), [i + 1, 0, 0])


@test('a dead holder is one failure, also if it reports late and twice')
def _(w):
    t1 = w.party('t1').held()
    w.pass_ms(TTL + 5)
    w.party('t2').held()
    equal(stored(w), '0 0 - - 1 %d - - 0 0 - - h-t1' % (w.server.now_ms() - 5))
    for _ in range(2):
        w.pass_ms(5)
        equal(t1.release(status=0)[0], 'lost')
    equal(stored(w), '0 0 - - 1 %d 0 76 0 0 - - h-t1' % (w.server.now_ms() - 5))


@test('sharers that die together are a failure each')
def _(w):
    for i in range(3):
        w.party('t%d' % i, limit=0).held()
    w.pass_ms(TTL)
    w.party('t').held()
    equal(counts(w), [0, 3, 0])


@test('a run that lost its lock is a failure with status 76, whatever it reports')
def _(w):
    t1 = w.party('t1').held()
    w.pass_ms(5)
    w.reset('t1', now='1')
    w.pass_ms(5)
    equal(t1.release(status=0, ran=10)[0], 'lost')
    w.pass_ms(5)
    w.party('t2').held()
    equal(stored(w).split(' ')[:8], ['0', '0', '-', '-', '1', str(w.server.now_ms() - 5), '10', '76'])


@test('a success is counted once if the server has lost the lock meanwhile')
def _(w):
    for limit in (1, 0):
        holder = w.party('t%d' % limit, limit=limit).held()
        w.do('FLUSHALL')
        for _ in range(2):
            w.pass_ms(5)
            holder.release(status=0)
        equal(counts(w), [1, 0, 0])
        w.do('FLUSHALL')


@test('a release that the summary missed is counted when the next run begins')
def _(w):
    w.party('t1').held().release(status=0, ran=7)
    ended = w.server.now_ms()
    w.do('DEL', KEY)
    w.pass_ms(DAY)
    w.party('t2').held()
    equal(stored(w), '1 %d 7 0 0 0 - - 0 0 - - h-t1' % ended)
    equal(w.do('PTTL', KEY), 39 * DAY)


@test('if the summary cannot be written, the release succeeds and its record lasts instead')
def _(w):
    w.do('LPUSH', KEY, 'foreign')
    equal(w.party('t1', notes='k%d\0' % (40 * DAY)).held().release(status=0)[0], 'ok')
    equal(w.do('LRANGE', KEY, 0, -1), ['foreign'])
    equal(w.do('PTTL', key_of('a')), 40 * DAY)
    w.do('SET', KEY, 'damaged')
    w.pass_ms(5)
    w.party('t2').held().release(status=1)
    equal(counts(w), [1, 1, 0])
    equal(w.do('PTTL', key_of('a')), WEEK)


@test('only an attempt that gives up is a skip')
def _(w):
    w.party('t1').held()
    t2 = w.party('t2')
    t2.acquire()
    equal(try_once(t2, 'waiters'), 'busy')
    t2.waits()
    equal(stored(w), None)
    equal(try_once(w.party('t3'), 'waiters'), 'busy')
    equal(stored(w).split(' ')[8:], ['1', str(w.server.now_ms()), '-', 'waiters', 'h-t3'])
    t2.call('release', t2.tail(), 0, 'n', 'stimeout\0', 0)
    equal(stored(w).split(' ')[8:], ['2', str(w.server.now_ms()), '-', 'timeout', 'h-t2'])
    equal(w.do('EXISTS', key_of('a') + ':history'), 0)


@test('the note k sets how long the summary lasts; a lock that is no job has none')
def _(w):
    for i, (notes, left) in enumerate((('k5000\0', 5000), ('k-\0', 4995), ('k0\0', -2), ('k-\0', -2))):
        w.party('t%d' % i, notes=notes).held().release(status=0)
        equal(w.do('PTTL', KEY), left)
        w.pass_ms(5)
    w.party('script', keep='-').held()
    equal(try_once(w.party('other', keep='-'), 'busy'), 'busy')
    w.pass_ms(TTL)
    w.party('t').held()
    equal(stored(w), None)


@test('a longer lease does not hide the note k, and inspect shows the requested ttl')
def _(w):
    t1 = w.party('t1', notes='k5000\0').held()
    t1.renew(lease=4 * TTL)
    equal([(r.ttl, r.notes) for r in w.inspect()], [(TTL, ['k5000'])])


@test('after the clock was set back, a new run is the last one')
def _(w):
    w.party('t1').held().release(status=1)
    w.pass_ms(-DAY)
    w.party('t2').held().release(status=0)
    words = stored(w).split(' ')
    equal(counts(w), [1, 1, 0])
    equal((int(words[1]) > int(words[5]), words[12]), (True, 'h-t2'))


@test('the summary takes at most 250 bytes of memory with the longest host name and a year of runs each minute')
def _(w):
    w.do('SET', KEY, '525600 {0} 59999 0 9999 {0} 59999 255 999999 {0} - busy h'.format(w.server.now_ms()))
    w.party('t1', host='h' * 255).held().release(status=0, ran=59999)
    equal(stored(w).split(' ')[12], 'h' * 32)
    assert w.do('MEMORY', 'USAGE', KEY) <= 250


@test('a job does not count for the further locks that it takes')
def _(w):
    w.party('t1', 'b', 'a').held().release(status=0)
    w.party('t2', 'b', 'a').held()
    equal(try_once(w.party('t3', 'b', 'a'), 'busy'), 'busy')
    w.pass_ms(TTL)
    w.party('t4').held()
    equal(stored(w), None)
    equal(w.do('GET', key_of('b') + ':freed:#summary').split(' ')[0:12:4], ['1', '0', '1'])


@test('the record of a dead holder lasts as long as the summary, that of a released one a week')
def _(w):
    t1 = w.party('t1', notes='k%d\0' % (40 * DAY)).held()
    t1.renew()
    equal(w.do('PTTL', key_of('a')), TTL + 40 * DAY)
    t1.release(status=0)
    equal(w.do('PTTL', key_of('a')), WEEK)


@test('each kind of skip has its reason in the summary')
def _(w):
    def reason():
        return stored(w).split(' ')[11]

    w.party('t1', once=DAY, minhold=TTL).held().release(status=0)
    equal([try_once(w.party('t2'), 'busy'), reason()], ['busy', 'min-hold'])
    equal([w.party('t3', once=DAY).acquire()[0], reason()], ['done', 'once-per'])
    waiter = w.party('t4')
    waiter.waits()
    w.reset(waiters=1)
    equal([waiter.queue()[0], reason()], ['home', 'cancelled'])
    w.party('t5', 'b', minhold=TTL).held().release()
    equal([try_once(w.party('t6', 'c', 'b'), 'busy'), w.do('GET', key_of('c') + ':freed:#summary').split()[11]],
          ['busy', 'min-hold'])


@test('a run that is counted late does not hide a later one')
def _(w):
    w.party('dies', limit=0).held()
    w.pass_ms(TTL - 1)
    later = w.party('later', limit=0).held()
    w.pass_ms(5)
    later.release(status=3, ran=5)
    w.party('next').held()
    equal(stored(w), '0 0 - - 2 %d 5 3 0 0 - - h-later' % w.server.now_ms())
