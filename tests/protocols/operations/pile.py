# SPDX-License-Identifier: MIT
"""Which runs have piled up, and which pass warns of them (schedule/pile.lua)."""

import itertools

from harness import WEEK, equal, key_of, test

MINUTE = 60000
IDS = ('p%d' % i for i in itertools.count())


def schedule(w, host='web1'):
    return '%d 1 300000 UTC0 UTC * * * * *\n%s' % (w.server.now_ms(), host)


def start(w, count, *names, scheduled=True, summary=WEEK, **fields):
    """Start a run in each of COUNT minutes."""
    runs = []
    for _ in range(count):
        notes = ('d%d\0' % w.server.now_ms() if scheduled else '') + 'k%d\0' % summary
        run = w.party(next(IDS), *names, **{'limit': 0, 'ttl': WEEK, 'notes': notes, **fields})
        run.schedule = schedule(w) if scheduled else ''
        word, run.fence, *_ = run.call('acquire', run.tail(), *7 * [''], run.schedule)
        equal(word, 'held')
        runs.append(run)
        w.pass_ms(MINUTE)
    return runs


def end(w, run, status=0):
    run.call('release', run.tail(), run.fence, 'e', 'r%d 5 0\0' % status, 1, '', 0, run.schedule)
    w.pass_ms(1)


def size(w):
    return w.party('status').call('inspect', 0, -1)[14]


def warning(w, host='web1'):
    word, *count = w.party('pass').call('enlist', 'keep', schedule(w, host), w.server.now_ms())
    equal(word, 'unclaimed')
    return sum(count)


@test('pile: it takes 61 runs, and only the pass that starts the last of them warns, even if it asks twice')
def _(w):
    start(w, 59)
    equal(warning(w), 0)
    start(w, 1)
    equal([size(w), warning(w), warning(w), warning(w, 'web2')], [0, 61, 61, 0])
    start(w, 1)
    equal([size(w), warning(w)], [61, 0])


@test('pile: the end of a run clears it, however that came, but a skip does not')
def _(w):
    runs = start(w, 1, minhold=WEEK) + start(w, 60) + start(w, 1, ttl=2 * MINUTE)
    skipper = w.party('skipper', limit=0)
    equal(skipper.call('acquire', skipper.tail(), *7 * [''], runs[-1].schedule)[0], 'claimed')
    saved = w.server.save()
    for ending in (lambda: end(w, runs[0]), lambda: end(w, runs[1], 3), lambda: end(w, runs[-1]),
                   lambda: w.reset(runs[1].id, now='1'), lambda: w.pass_ms(MINUTE)):
        w.server.go_back(saved)
        equal(size(w), 62)
        ending()
        equal(size(w), 0)


@test('pile: the runs that begin after an end are a new one, with a new warning, even without a summary')
def _(w):
    runs = start(w, 70, summary=0)
    equal(warning(w), 71)
    end(w, runs[1])
    equal([size(w), warning(w)], [0, 0])
    start(w, 60, summary=0)
    equal([size(w), warning(w)], [0, 61])


@test('pile: readers and the runs of other jobs do not count, nor does a run that finds no slot')
def _(w):
    start(w, 60, limit=62)
    start(w, 1, scheduled=False)
    start(w, 1, 'b', 'a')
    equal([size(w), warning(w)], [0, 0])


@test('pile: a run that a reset is stopping does not count')
def _(w):
    runs = start(w, 62)
    w.reset(runs[0].id)
    equal(size(w), 61)
    w.reset(runs[1].id)
    equal(size(w), 0)


@test('pile: it outlasts the schedule while its runs go on, but retiring forgets the warning')
def _(w):
    start(w, 61)
    equal([size(w), warning(w)], [61, 62])
    w.party('operator').call('reset', '', '', '', 0, '', '', 1)
    equal([size(w), w.do('EXISTS', key_of('a') + ':freed:#pile')], [61, 0])
