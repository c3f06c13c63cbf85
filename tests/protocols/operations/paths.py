# SPDX-License-Identifier: MIT
"""The fast paths of acquire and release do what the slow paths do, with fewer commands."""

import itertools

from harness import equal, key_of, test

NOTES = 'k3456000000\0'
SLOW_COMMANDS = {'cmdstat_type', 'cmdstat_zrange', 'cmdstat_zrem', 'cmdstat_hdel'}
# ONCE, and the due time of SCHEDULE.
CRON = [('', None), (60000, None), ('', 60000), ('', 120000)]


def schedule(due):
    return '%d 1 300000 UTC0 UTC * * * * *\nweb1' % due if due else ''


def acquire(party, once, due, abandoned=''):
    reply = party.call('acquire', party.tail(), '', '', '', once, 0, 'busy', abandoned, schedule(due))
    if reply[0] == 'held':
        party.fence = int(reply[1])
    if reply[0] == 'busy':
        reply[2] = 'KNEW'
    return reply


def release(party, once, due, status=0):
    note = 'r%d 5 0\0' % status
    return party.call('release', party.tail(), party.fence, 'e', note, 1, once if status == 0 else '', 0, schedule(due))


def observe(w, before, request):
    """The reply of REQUEST on the data BEFORE, the data after it, and whether it left the fast path."""
    w.server.go_back(before)
    w.do('CONFIG', 'RESETSTAT')
    reply = request()
    slow = any(name + ':' in w.do('INFO', 'commandstats') for name in SLOW_COMMANDS)
    return reply, {key: (dump, w.do('PTTL', key)) for key, dump in w.dump().items()}, slow


def compare(w, fast, slow):
    before = w.server.save()
    reply, data, left_fast_path = observe(w, before, fast)
    assert not left_fast_path, reply
    equal(observe(w, before, slow), (reply, data, True))
    return reply


@test('a try has the same result on both paths, whatever ran before and whichever cron options it has')
def _(w):
    words = set()
    for earlier, later, min_hold, end in itertools.product(CRON, CRON, (0, 9000), ('runs', 0, 3, 'dies')):
        w.do('FLUSHALL')
        a, b = (w.party(id, keep=20, notes=NOTES, minhold=min_hold) for id in 'ab')
        equal(acquire(a, *earlier)[0], 'held')
        w.pass_ms(40000 if end == 'dies' else 5)
        if end in (0, 3):
            release(a, *earlier, end)
        w.pass_ms(5)
        words.add(compare(w, lambda: acquire(b, *later), lambda: acquire(b, *later, abandoned='nobody'))[0])
    equal(words, {'held', 'busy', 'done', 'claimed'})


@test('a release has the same result on both paths, whichever cron options it has')
def _(w):
    def behind_dead_waiter(*arguments):
        w.do('ZADD', key_of('a') + ':queue', 1, 'dead')
        w.do('HSET', key_of('a') + ':waiters', 'dead', '1 0: ' + w.party('dead').tail())
        return release(*arguments)

    for cron, min_hold, status, names in itertools.product(CRON, (0, 9000), (0, 3), ('a', 'ab')):
        w.do('FLUSHALL')
        a = w.party('a', *names, keep=20, notes=NOTES, minhold=min_hold)
        equal(acquire(a, *cron)[0], 'held')
        w.pass_ms(5)
        equal(compare(w, lambda: release(a, *cron, status), lambda: behind_dead_waiter(a, *cron, status)), ['ok', 0, 0])


@test('a repeated try keeps its fence after its lease has ended, is no failed run, and starts --min-hold anew')
def _(w):
    for cron in CRON:
        w.do('FLUSHALL')
        a = w.party('a', keep=20, notes=NOTES, minhold=9000)
        first = acquire(a, *cron)
        w.pass_ms(40000)
        equal(acquire(a, *cron), first)
        equal([run.state for run in w.history()], ['held'])
        equal(w.record().kept, w.server.now_ms() + 9000)


@test('a skip cuts a lease from before the clock was set back')
def _(w):
    w.party('a').held()
    w.pass_ms(-3600000)
    equal(acquire(w.party('b'), '', None)[0], 'busy')
    equal(w.left(), 30000)


@test('a release cuts a --min-hold from before the clock was set back')
def _(w):
    for cron in CRON:
        w.do('FLUSHALL')
        a = w.party('a', keep=20, notes=NOTES, minhold=30000)
        acquire(a, *cron)
        w.pass_ms(-120000)
        release(a, *cron)
        equal(w.record().kept, w.server.now_ms() + 30000)


@test('a release with cron options follows the retention that a skip has stored meanwhile')
def _(w):
    for cron in CRON[1:]:
        w.do('FLUSHALL')
        a = w.party('a', keep=20, notes='j 3600000\0k3600000\0')
        acquire(a, *cron)
        acquire(w.party('b', keep=20, notes='j 7200000\0k7200000\0'), *cron)
        release(a, *cron)
        equal(w.do('PTTL', key_of('a') + ':freed:#summary'), 7200000)


@test('a try that knows of a holder which the server has lost leaves it time to come back')
def _(w):
    for once in ('', 60000):
        w.do('FLUSHALL')
        w.party('a').held()
        b = w.party('b', once=once)
        b.waits()
        w.do('FLUSHALL')
        equal(b.acquire()[0], 'busy')
