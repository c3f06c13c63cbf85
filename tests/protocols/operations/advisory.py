# SPDX-License-Identifier: MIT
"""A sharer whose work goes on without its lease (lease/advisory.lua)."""

from harness import TTL, WEEK, equal, key_of, test
from operations.summary import counts


def start(w, id='run', limit=0, **fields):
    return w.party(id, limit=limit, keep=9, notes=f'v\0k{WEEK}\0', **fields).held()


@test('advisory: the lease is restored as soon as no holder is in the way, and holds nothing back')
def _(w):
    for limit in (1, 2):
        w.do('FLUSHALL')
        run = start(w)
        w.pass_ms(TTL)
        others = [w.party(f'other{i}', limit=limit).held().listen() for i in range(limit)]
        equal([run.renew()[0], others[0].heard()], ['lost', []])
        others[0].release()
        equal(run.renew(), ('ok', {'left': -1, 'restored': 1}))
        equal([w.record().state, ('run', 'held') in w.holders()], ['nobody', True])
    w.do('FLUSHALL')
    slot = start(w, 'slot', 9)
    w.do('FLUSHALL')
    w.pass_ms(1)
    w.party('other').held().release()
    equal(slot.renew()[0], 'lost')


@test('advisory: a run keeps its own status beside another holder, and counts once')
def _(w):
    runs = [start(w, id) for id in ('first', 'second')]
    w.do('FLUSHALL')
    w.pass_ms(1)
    w.party('other', keep=9).held()
    for run in 2 * runs:
        equal(run.release(status=0), ('ok', 'held'))
    equal([(r.id, r.state, r.fence, r.ends) for r in w.history()[1:]],
          [(run.id, 'ended', run.fence, w.server.now_ms()) for run in reversed(runs)])
    equal([counts(w), w.holders()], [[2, 0, 0], [('other', 'held')]])


@test('advisory: a reset ends the lease for good, even if its message is lost')
def _(w):
    for now in ('', 1):
        w.do('FLUSHALL')
        run = start(w)
        w.reset('run', now=now, note='eve\n')
        equal(run.renew()[0], 'lost')
        w.pass_ms(TTL)
        w.party('other').held().release()
        word, _, text, freed = run.call('renew', run.tail(), run.fence, '-')
        equal([word, text[:3], text.split('\0')[-2], freed], ['lost', '2 r', 'beve\n', 1])
        equal(w.do('PTTL', key_of('a') + ':freed:run'), WEEK - TTL * bool(now))
        equal(run.release(status=0)[0], 'lost')
    w.party('plain', limit=0).held()
    w.reset('plain', now=1)
    equal(w.do('EXISTS', key_of('a') + ':freed:plain'), 0)
