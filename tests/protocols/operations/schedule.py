# SPDX-License-Identifier: MIT
"""The claim of a due time (protocol.md, "The schedule")."""

import itertools

from harness import TTL, equal, key_of, refused, test

KEY = key_of('a') + ':freed:#schedule'
DEFINITION = '300000 UTC0 UTC * * * * *\nweb1'


def schedule(due, attempts=1, definition=DEFINITION):
    return '%d %d %s' % (due, attempts, definition)


def acquire(party, argument, abandoned='', order=''):
    reply = party.call('acquire', party.tail(), order, '', '', '', '', '', abandoned, argument)
    if reply[0] == 'held':
        party.fence = int(reply[1])
    return reply


def release(party, argument, status=None):
    ending = ('n', '') if status is None else ('e', 'r%d 0 0\0' % status)
    return party.call('release', party.tail(), party.fence, *ending, 0, '', '', argument)[0]


@test('schedule: the key has the two latest claims and the definition, and does not expire')
def _(w):
    a, b = w.party('a'), w.party('b')
    acquire(a, schedule(60000))
    release(a, schedule(60000), 3)
    acquire(b, schedule(120000))
    equal(w.do('GET', KEY), '120000 1 - %d b 60000 1 3 %d a %s' % (b.fence, a.fence, DEFINITION))
    equal(w.do('PTTL', KEY), -1)
    for due in (60000, 120000):
        equal(acquire(w.party('c'), schedule(due)), ['claimed', '120000', 1, '-', ''])


@test('schedule: a repeated acquire claims once, even if its lease is gone')
def _(w):
    a = w.party('a')
    for lost in (False, False, True):
        if lost:
            w.do('DEL', key_of('a'))
        equal(acquire(a, schedule(60000))[0], 'held')
        equal(w.do('GET', KEY).split()[:5], ['60000', '1', '-', str(a.fence), 'a'])


@test('schedule: a release without a run withdraws its own claim, and no other')
def _(w):
    a, b = w.party('a'), w.party('b')
    acquire(a, schedule(60000))
    release(b, schedule(60000))
    equal(acquire(w.party('c'), schedule(60000))[0], 'claimed')
    release(a, schedule(60000))
    equal(acquire(w.party('d'), schedule(60000))[0], 'held')


@test('schedule: attempts end with a success, or when they are used up')
def _(w):
    for due, statuses in ((60000, (1, 1, 1)), (120000, (1, 0))):
        for i, status in enumerate(statuses):
            party = w.party('p%d.%d' % (due, i))
            equal(acquire(party, schedule(due, 3))[0], 'held')
            release(party, schedule(due, 3), status)
        equal(acquire(w.party('late'), schedule(due, 3))[:4], ['claimed', str(due), len(statuses), str(status)])


@test('schedule: a stopped attempt is repeated only if both calls allow several')
def _(w):
    for due, (first, second, word) in enumerate(((1, 1, 'claimed'), (2, 1, 'claimed'), (2, 2, 'held')), 1):
        a = w.party('a%d' % due)
        acquire(a, schedule(due, first))
        for _ in range(2):  # the first reply is lost
            a.call('release', a.tail(), a.fence, 'e', 'r143 0 0 0 1\0', 0, '', '', schedule(due, first))
        equal(w.do('GET', KEY).count(' a%d/stopped ' % due), int(first > 1))
        equal(acquire(w.party('b'), schedule(due, second))[0], word)
        equal(w.do('GET', KEY).split()[:2], [str(due), '1'])


@test('schedule: a sharer starts the next attempt only when the last one has ended')
def _(w):
    acquire(w.party('a', limit=0), schedule(60000, 2))
    equal(acquire(w.party('b', limit=0), schedule(60000, 2))[0], 'claimed')
    w.pass_ms(TTL)
    equal(acquire(w.party('b', limit=0), schedule(60000, 2))[0], 'held')


@test('schedule: a run that was reset has failed, whatever it reports')
def _(w):
    a = w.party('a')
    acquire(a, schedule(60000))
    w.reset('a')
    for _ in range(2):
        release(a, schedule(60000), 0)
        equal(w.do('GET', KEY).split()[2], '76')


@test('schedule: a waiter claims when it confirms its grant, unless it is too late')
def _(w):
    holder = w.party('holder').held()
    first, second = w.party('first').listen(), w.party('second').listen()
    orders = [acquire(party, schedule(60000, 2), order=0)[1] for party in (first, second)]
    holder.release(0)
    equal(w.do('GET', KEY).split()[1], '0')
    equal(acquire(first, schedule(60000, 2), order=orders[0])[0], 'held')
    release(first, schedule(60000, 2), 0)
    equal(acquire(second, schedule(60000, 2), order=orders[1])[0], 'claimed')
    equal(w.holders(), [])


@test('schedule: an abandoned attempt loses its locks and its claim, and nobody else does')
def _(w):
    acquire(w.party('old', 'a', 'b', minhold=TTL), schedule(60000))
    equal(acquire(w.party('new', 'a', 'b'), schedule(60000), 'x,')[0], 'claimed')
    equal(acquire(w.party('new', 'a', 'b'), schedule(60000), 'x,old,')[0], 'held')
    equal(acquire(w.party('old', 'a', 'b'), schedule(60000))[0], 'claimed')


@test('schedule: a count of abandoned attempts covers the earlier ids of its series, and no other')
def _(w):
    cases = (('x00000007', '#2', 'held'), ('xfffffff0', '#25', 'held'), ('x00000006', '#2', 'claimed'),
             ('x0000000a', '#2', 'claimed'), ('y00000008', '#2', 'claimed'))
    for (id, count, word), (limit, others) in itertools.product(cases, ((1, 0), (0, 0), (0, 3))):
        w.do('FLUSHALL')
        for i in range(others):
            w.party(f'other{i}', limit=0).held()
        acquire(w.party(id, limit=limit), schedule(60000))
        equal(acquire(w.party('x00000009', limit=limit), schedule(60000), count)[0], word)
        equal([holder for holder, _ in w.holders() if 'other' not in holder], [id if word != 'held' else 'x00000009'])


@test('schedule: ten minutes ahead of the clock is allowed, and no more')
def _(w):
    now = w.server.now_ms()
    equal(acquire(w.party('a'), schedule(now + 600001)), ['ahead', now])
    equal(w.do('DBSIZE'), 0)
    equal(acquire(w.party('a'), schedule(now + 600000))[0], 'held')


@test('schedule: the reply has the definition that was replaced, whatever the host')
def _(w):
    other = '1 UTC0 UTC @daily\nweb2'
    equal(acquire(w.party('a'), schedule(60000))[-1], '')
    equal(acquire(w.party('b'), schedule(60000, 1, DEFINITION + '0'))[-1], '')
    equal(acquire(w.party('c'), schedule(60000, 1, other))[-1], DEFINITION)
    equal(acquire(w.party('d'), schedule(60000))[-1], other)


@test('schedule: a bad argument is refused, and changes nothing')
def _(w):
    for argument in ('60000', 'x 1 y', schedule(60000, 1, 'x' * 2048)):
        refused(lambda: acquire(w.party('a'), argument), 'NETFLOCK')
    equal(w.do('DBSIZE'), 0)


@test('pause: the key has each pause until a later claim stands, and at most 100')
def _(w):
    key, operator = key_of('a') + ':freed:#pause', w.party('operator')
    equal(operator.call('pause', 1000, 'ann\n'), ['ok', 0, 0])
    equal(w.do('EXISTS', key), 0)
    w.do('SET', KEY, '300 1 0 2 b 100 1 0 1 a ' + DEFINITION)
    w.do('SET', key, '10 20 90 110')
    equal(operator.call('pause', 60000, 'ann\nwhy'), ['ok', 1, 0])
    times, by = w.do('GET', key).split('\n', 1)
    start = int(times.split()[2])
    equal((times, by), ('90 110 %d %d' % (start, start + 60000), 'ann\nwhy'))
    equal(acquire(w.party('c'), schedule(60000)), ['paused', start + 60000, 'ann\nwhy', ''])
    for _ in range(101):
        operator.call('pause', 60000, 'ann\n')
        equal(operator.call('pause', 0, 'ann\n'), ['ok', 1, 1])
    equal(len(w.do('GET', key).split()), 200)


@test('schedule: a rerun is a further attempt for the latest claim, and is counted once if it is repeated')
def _(w):
    a, b = w.party('a'), w.party('b')
    acquire(a, schedule(120000))
    release(a, schedule(120000), 0)
    for _ in range(2):
        equal(acquire(b, schedule(60000, 0))[0], 'held')
    release(b, schedule(60000, 0), 3)
    equal(w.do('GET', KEY).split()[:3], ['120000', '2', '3'])


@test('schedule: a late result keeps its status after a later holder, but not after a reset or without its note')
def _(w):
    for limit, note, event, word, status in (
            (1, 'l\0', 'holder', 'ok', '0'), (0, 'l\0', 'holder', 'ok', '0'), (1, 'l\0', '', 'ok', '0'),
            (1, '', 'holder', 'lost', '76'), (1, 'l\0', 'reset', 'lost', '76')):
        w.do('FLUSHALL')
        run, other = w.party('run', limit=limit, keep=20), w.party('other', keep=20)
        acquire(run, schedule(60000))
        if event == 'reset':
            w.reset('run')
        w.pass_ms(TTL)
        if event == 'holder':
            other.held()
        for _repeat in range(2):
            reply = run.call('release', run.tail(), run.fence, 'e', 'r0 0 0\0' + note, 0, '', '', schedule(60000))
            equal((limit, event, reply[0], w.do('GET', KEY).split()[2]), (limit, event, word, status))
        equal([record.id for record in w.history() if record.state == 'ended'], ['run'] * (word == 'ok'))
        equal(w.holders(), [('other', 'held')] * (event == 'holder'))
