# SPDX-License-Identifier: MIT
"""The notes of a TAIL are found by name (protocol.md, "Notes")."""

import itertools

from harness import TTL, WEEK, equal, key_of, test

DAY = 24 * 3600 * 1000
SUMMARY = key_of('a') + ':freed:#summary'


@test('notes: their order does not matter, and an unknown one is kept')
def _(w):
    unknown = 'z' + 100 * '9'
    for order in itertools.permutations(('j5 %d' % (90 * DAY), 'k1000', 'x', unknown)):
        w.do('FLUSHALL')
        stored = ['k%d' % (90 * DAY) if note[0] == 'k' else note for note in order if note[0] != 'j']
        party = w.party('t1', keep=5, notes='\0'.join(order) + '\0').held()
        equal((w.record().notes, w.do('PTTL', key_of('a'))), (stored, TTL + 90 * DAY))
        party.renew(lease=2 * TTL)
        equal(w.do('PTTL', key_of('a')), 2 * TTL + 90 * DAY)
        equal([(r.ttl, r.notes) for r in w.inspect()], [(TTL, stored)])
        party.release(status=0)
        equal(w.do('PTTL', SUMMARY), 90 * DAY)


@test('notes: a field that looks like a note is none')
def _(w):
    texts = ('k0', 'k%d' % (90 * DAY), 'j1 1', 'r0 1 1', 't5', 'u', 'bann', 'c')
    fields = ('token', 'user', 'host', 'command', 'reason')
    for names, field, text in itertools.product((['a'], ['a', 'b']), fields, texts):
        w.do('FLUSHALL')
        party = w.party('t1', *names, keep=20, **{field: text}).held()
        equal(w.do('PTTL', key_of('a')), WEEK)
        equal([(r.ttl, r.keep, r.owner[field]) for r in w.inspect()], [(TTL, '20', text)])
        party.release(status=3)
        equal((w.do('GET', SUMMARY).split()[7], w.do('PTTL', SUMMARY)), ('3', 40 * DAY))
        w.pass_ms(5)
        w.party('t2', keep=20).held()
        equal(w.do('LLEN', key_of('a') + ':freed:#failures'), 1)
