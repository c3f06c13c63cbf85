# SPDX-License-Identifier: MIT
"""The fast paths of acquire and release do what the slow paths do, with fewer commands."""

import itertools

from harness import TTL, WEEK, equal, key_of, test

HOUR = 3600000
DAY = 24 * HOUR
SUMMARY = key_of('a') + ':freed:#summary'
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


def release(party, once, due, status=0, output=()):
    note = 'r%d 5 0\0' % status
    return party.call('release', party.tail(), party.fence, 'e', note, 1, once if status == 0 else '', 0, schedule(due),
                      *output)


def add_dead_waiter(w):
    w.do('ZADD', key_of('a') + ':queue', 1, 'dead')
    w.do('HSET', key_of('a') + ':waiters', 'dead', '1 0: ' + w.party('dead').tail())


def each_release(w, notes):
    """For each path of a release, acquire with NOTES.  Yields the path, the cron options, and the release to call."""
    for path, cron in itertools.product(('fast', 'output', 'waiter', 'expired', 'forgotten', 'shared'), CRON[:3]):
        w.do('FLUSHALL')
        a = w.party('a', keep=20, notes=('d1\0' if cron[1] else '') + notes, limit=2 if path == 'shared' else 1)
        equal(acquire(a, *cron)[0], 'held')

        def end(maxmemory=0):
            w.pass_ms(TTL if path == 'expired' else 5)
            if path == 'forgotten':
                w.do('DEL', key_of('a'))
            if path == 'waiter':
                add_dead_waiter(w)
            w.do('CONFIG', 'SET', 'maxmemory', maxmemory)
            equal(release(a, *cron, output=['text'] if path == 'output' else [])[0], 'ok')
            w.do('CONFIG', 'SET', 'maxmemory', 0)

        yield path, cron, end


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


@test('a release has the same result on both paths, whichever cron options it has and whatever happened meanwhile')
def _(w):
    def behind_dead_waiter(*arguments):
        add_dead_waiter(w)
        return release(*arguments)

    events = (lambda: None, lambda: a.renew(lease=2 * TTL), lambda: w.do('LPUSH', SUMMARY, 'foreign'),
              lambda: w.party('b', keep=5, notes='j5 1000\0k1000\0').acquire())
    for cron, min_hold, status, names, event in itertools.product(CRON, (0, 9000), (0, 3), ('a', 'ab'), events):
        w.do('FLUSHALL')
        a = w.party('a', *names, keep=20, notes=NOTES, minhold=min_hold)
        equal(acquire(a, *cron)[0], 'held')
        event()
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


@test('every release follows the settings that a skip has stored meanwhile, and otherwise its own')
def _(w):
    owns = (NOTES, 40 * DAY), ('j %d\0k%d\0' % (9 * DAY, 9 * DAY), 9 * DAY)
    for (notes, own), changed in itertools.product(owns, (None, HOUR, 90 * DAY)):
        for path, cron, end in each_release(w, notes):
            acquire(w.party('b', keep=20, notes='j %d\0k%d\0' % (changed, changed) if changed else NOTES), *cron)
            end()
            # A server that has lost the lease may have settings from before the run.
            keep = own if path == 'forgotten' and notes != NOTES else changed or own
            permanent = cron[1] and keep == 40 * DAY
            equal((path, w.do('PTTL', SUMMARY)), (path, -1 if permanent else keep))
            equal(w.history()[0].notes[-2], 'k%d' % keep)
            if path == 'output':
                equal(w.do('PTTL', key_of('a') + ':freed:#output'), 3000 * DAY if permanent else max(keep, WEEK))


@test('every release that cannot write the summary leaves its record instead, which the next run counts')
def _(w):
    for path, cron, end in each_release(w, NOTES):
        w.do('LPUSH', SUMMARY, 'foreign')
        end()
        equal((path, w.history()[0].notes[-1]), (path, 'u'))
        # A sharer's record has moved to the history already.
        if path != 'shared':
            equal(w.do('PTTL', key_of('a')), (3000 if cron[1] else 40) * DAY)
            w.do('DEL', SUMMARY)
            w.pass_ms(5)
            w.party('b', keep=20).held()
            equal(w.do('GET', SUMMARY).split()[:4], ['1', str(w.server.now_ms() - 5), '5', '0'])


@test('every release counts its run on a full server')
def _(w):
    for path, _, end in each_release(w, NOTES):
        w.do('SET', SUMMARY, '7 1 1 0 0 0 - - 0 0 - - web1')
        end(maxmemory=1)
        equal((path, w.do('GET', SUMMARY)[0], w.history()[0].notes[-1]), (path, '8', 'r0 5 0'))


@test('a failed start is one failure, even if its lock has passed on')
def _(w):
    a = w.party('a', keep=20, notes=NOTES).held()
    w.do('FLUSHALL')
    w.pass_ms(5)
    w.party('b', keep=20).held()
    equal(a.call('release', a.tail(), a.fence, 'n', 'r127 - 0\0', 0)[0], 'lost')
    equal([(run.id, run.state) for run in w.history()], [('b', 'held'), ('a', 'ended')])


@test('a failed start is one failure, even if its release is repeated')
def _(w):
    a = w.party('a', keep=20, notes=NOTES).held()
    for _ in range(2):
        a.call('release', a.tail(), a.fence, 'n', 'r127 - 0\0', 0)
        equal([(run.id, run.state) for run in w.history()], [('a', 'ended')])


@test('a try that knows of a holder which the server has lost leaves it time to come back')
def _(w):
    for once in ('', 60000):
        w.do('FLUSHALL')
        w.party('a').held()
        b = w.party('b', once=once)
        b.waits()
        w.do('FLUSHALL')
        equal(b.acquire()[0], 'busy')
