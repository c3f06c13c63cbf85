# SPDX-License-Identifier: MIT
"""The stored settings of a job, and the runs that they keep (protocol.md, "Settings" and "Keys")."""

from harness import TTL, WEEK, Record, equal, key_of, test
from operations.summary import counts

KEY = key_of('a')
SETTINGS, FAILURES = KEY + ':freed:#retention', KEY + ':freed:#failures'


def ids(w, key):
    return [Record(text).id for text in w.do('LRANGE', key, 0, -1)]


@test('settings: a call changes only those that it names, and later calls follow them')
def _(w):
    for notes, stored, keep, summary in (('j5 \0', '5 ', '5', 'k9'), ('j 70\0', '5 70', '5', 'k70'),
                                         ('', '5 70', '5', 'k70'),
                                         ('j0 \0', '0 70', '0', 'k70'), ('j3 0\0', '3 ', '3', 'k0'),
                                         ('', '3 ', '3', 'k9')):
        run = w.party('run', keep=20, notes=notes + 'k9\0').held()
        equal([w.do('GET', SETTINGS), w.record().keep, w.record().notes], [stored, keep, [summary]])
        w.pass_ms(1)
        run.renew()
        equal([w.record().keep, w.record().notes], [keep, [summary]])
        w.do('DEL', KEY)
    for fields, keep, notes in (({'keep': '-'}, '-', []), ({'notes': 'j7 8\0k-\0'}, '7', ['k-']),
                                ({'notes': 'jx\0k9\0'}, '0', ['jx', 'k9'])):
        w.party('other', **fields).held()
        equal([w.do('GET', SETTINGS), w.record().keep, w.record().notes], ['3 ', keep, notes])
        w.do('DEL', KEY)
    failed = w.party('failed', notes='j4 \0k9\0')
    failed.call('release', failed.tail(), 0, 'n', '', 0)
    equal(w.do('GET', SETTINGS), '3 ')
    failed.call('release', failed.tail(), 0, 'n', 'r127 - 0\0', 0)
    equal(w.do('GET', SETTINGS), '4 ')


@test('settings: a release applies a new --keep-history, but a sharer keeps its own in its record')
def _(w):
    for limit, keep in ((1, '5'), (0, '20')):
        w.do('FLUSHALL')
        run = w.party('run', limit=limit, keep=20, notes='k9\0').held()
        w.do('SET', SETTINGS, '5 70')
        run.release(status=0)
        equal([w.history()[0].keep, w.history()[0].notes[0]], [keep, 'k70'])


@test('settings: the failures are kept beside the history, as many as it has runs')
def _(w):
    for id, status in (('a', 1), ('b', 2), ('c', None), ('d', 0), ('e', 0), ('f', 0)):
        run = w.party(id, keep=2).held()
        w.pass_ms(TTL)
        if status is not None:
            run.release(status=status)
    equal([ids(w, KEY + ':history'), ids(w, FAILURES)], [['e'], ['c', 'b']])
    w.party('script', keep='-').held()
    w.pass_ms(TTL)
    w.party('g', keep=2).held().release(status=0)
    equal(ids(w, FAILURES), ['c', 'b'])
    w.do('SET', SETTINGS, '0 ')
    w.party('h', keep='-').held()
    equal(w.do('EXISTS', KEY + ':history', FAILURES), 0)


@test('settings: a history has at most a thousand runs, and fits into a reply')
def _(w):
    def add(limit, command):
        w.do('FLUSHALL')
        for key in (KEY + ':history', FAILURES):
            w.do('RPUSH', key, *1001 * ['old'])
        w.party('run', limit=limit, keep=2000, command=command).held().release(status=1)
        w.party('next', keep=2000).held()
        return [w.do('LLEN', key) for key in (KEY + ':history', FAILURES)], len(w.do('LINDEX', FAILURES, 0))

    for limit in (1, 0):
        equal(add(limit, '')[0], [999, 1000])
    lengths, size = add(1, 10000 * 'x')
    equal(lengths, [3000000 // size, 500000 // size])


@test('settings: the output of the last success and the last failure is stored once, with its record')
def _(w):
    for id, status, suffix in (('a', 0, 'output'), ('b', 3, 'failure-output')):
        run = w.party(id).held()
        for output in ('x\0y', 'again'):
            run.call('release', run.tail(), run.fence, 'e', f'r{status} 1 2\0', 0, '', '', '', output)
        equal([w.do('GET', KEY + ':freed:#' + suffix), w.do('PTTL', KEY + ':freed:#' + suffix)],
              [w.do('GET', KEY) + 'ox\0y', WEEK])
    equal(counts(w), [1, 1, 0])
