# SPDX-License-Identifier: MIT
"""A holder that is subscribed is asked to renew before its lock passes on (rules.md: a recall)."""

from harness import HOLD, TTL, equal, key_of, test
from operations.attempts import call, start
from operations.schedule import acquire
from operations.server import Bound

RECALL = 'free forgotten'
RECALL_MS = 2000
STEP = 2 * TTL


def try_once(party, step='first', schedule=''):
    return party.call('acquire', party.tail(), '', '', '', '', '', '', '', schedule, step)[0]


def recall(w, step='first', missing='', name='a'):
    return w.do('EVALSHA', w.server.sha['recall'], 1, key_of(name), step, missing)[0]


def each_holder(w, **fields):
    """A subscribed holder of each kind of lock 'a', on an empty server."""
    for i, (names, limit) in enumerate((('a', 1), ('a', 0), ('a', 2), ('ba', 1), ('ba', 0))):
        w.do('FLUSHALL')
        holder = w.party(f'holder{i}', *names, limit=limit, **fields).held()
        holder.ear = w.server.connect()
        holder.ear.do('SUBSCRIBE', holder.keys[0] + ':' + holder.id)
        for key in holder.keys:
            holder.ear.do('SUBSCRIBE', key)
        yield holder
        holder.deafen()


@test('recall: after a step of the clock, a try waits for a subscribed holder, which keeps its lock')
def _(w):
    for holder in each_holder(w):
        w.pass_ms(STEP)
        equal([try_once(w.party('new'), step) for step in ('first', 'again')], ['recalled', 'recalled'])
        equal(w.party('new').acquire()[0], 'busy')
        equal(holder.heard(), [RECALL])
        equal(holder.renew()[0], 'ok')
        equal(try_once(w.party('new'), 'last'), 'busy')


@test('recall: each step of the clock has its own recall, also after the clock was set back')
def _(w):
    holder = w.party('holder').held().listen()
    for _ in range(2):
        w.pass_ms(STEP)
        equal((try_once(w.party('new')), holder.heard()), ('recalled', [RECALL]))
        holder.renew()
    w.pass_ms(-5 * TTL)
    equal(w.party('new').acquire()[0], 'busy')
    w.pass_ms(TTL)
    equal(try_once(w.party('new')), 'recalled')
    w.pass_ms(RECALL_MS)
    equal(try_once(w.party('new')), 'held')


@test('recall: a waiter passes a subscriber that does not renew, and knows when')
def _(w):
    for hold, ms in ((HOLD, RECALL_MS), (600, 300)):
        for _ in each_holder(w, hold=hold):
            waiter = w.party('waiter')
            waiter.waits()
            w.pass_ms(TTL)
            equal(waiter.waits()['next'], ms)
            w.pass_ms(ms - 1)
            equal(waiter.waits()['next'], 1)
            w.pass_ms(1)
            equal(waiter.queue()[0], 'held')
            waiter.deafen()


@test('recall: a waiter for several locks waits for all their recalls at once')
def _(w):
    for name in 'ab':
        w.party('holder-' + name, name).held().listen()
    w.pass_ms(TTL)
    waiter = w.party('waiter', 'a', 'b')
    waiter.waits()
    w.pass_ms(RECALL_MS)
    equal(waiter.queue()[0], 'held')


@test('recall: an expired lease refuses no try, and without a subscriber delays none')
def _(w):
    for _ in each_holder(w):
        w.pass_ms(TTL)
        equal([try_once(w.party('new'), step) for step in ('first', 'last')], ['recalled', 'held'])
    for limit in (1, 0):
        w.do('FLUSHALL')
        w.party('dead', limit=limit).held()
        w.party('other').listen()
        w.pass_ms(TTL)
        equal(try_once(w.party('new')), 'held')


@test('recall: a user that cannot recall is not delayed')
def _(w):
    w.party('holder').listen()
    for rule in ('-publish', '-pubsub'):
        w.do('FLUSHALL')
        w.party('holder').held()
        w.pass_ms(TTL)
        equal(try_once(Bound(w, rule)), 'held')


@test('recall: the release of one sharer gives no waiter the place of another whose lease has expired')
def _(w):
    first, second = (w.party(id, limit=0).held().listen() for id in ('first', 'second'))
    waiter = w.party('waiter')
    waiter.waits()
    w.pass_ms(TTL)
    equal(first.release(0)[0], 'ok')
    equal(waiter.heard(), [RECALL, f'head {RECALL_MS}'])
    equal(second.renew()[0], 'ok')
    equal(w.holders(), [('second', 'held')])


@test('recall: a sharer that finds room neither waits, nor takes the slot of an expired lease')
def _(w):
    w.party('holder', limit=2).held().listen()
    w.pass_ms(STEP)
    equal(w.party('new', limit=2).held().slot, 1)


@test('recall: a scheduled sharer is not attempted again while it is recalled')
def _(w):
    start(w, 'holder', 7, attempts=2, limit=0).listen()
    w.pass_ms(STEP)
    new = w.party('new', limit=0)
    equal(acquire(new, call(7, 2))[0], 'claimed')
    equal([try_once(new, step, call(7, 2)) for step in ('first', 'last')], ['recalled', 'held'])


@test('recall: an advisory lease is not restored over a holder that is recalled')
def _(w):
    advisory = w.party('line', limit=0, notes='v\0').held()
    w.pass_ms(TTL)
    holder = w.party('holder').held().listen()
    w.pass_ms(STEP)
    equal((advisory.renew()[0], holder.renew()[0]), ('lost', 'ok'))


@test('recall: a holder that renews while it stops after a reset is recalled too, but not after reset --now')
def _(w):
    for now in ('', '1'):
        for holder in each_holder(w):
            w.reset(holder.id)
            equal(holder.renew(killed='1')[0], 'ok')
            if now:
                w.reset(holder.id, now=now)
            else:
                w.pass_ms(STEP)
            equal(try_once(w.party('new')), 'held' if now else 'recalled')
            equal(holder.renew(killed='1')[0], 'lost' if now else 'ok')
            equal(holder.renew()[0], 'lost')


@test('recall: a holder that has not answered its reset keeps the lock only for its lease')
def _(w):
    for holder in each_holder(w):
        w.reset(holder.id)
        w.pass_ms(TTL)
        equal(try_once(w.party('new')), 'held')


@test('recall: each hold-back recalls the holders, but the sharers that come back do not recall each other')
def _(w):
    def knows_holder():
        w.do('DEL', key_of('a'))
        equal(waiter.queue()[0], 'queued')

    def is_forgotten(request):
        w.do('FLUSHALL')
        equal(request()[0], 'ok')

    def loses_leases():
        w.do('DEL', key_of('a') + ':leases')
        equal(w.party('new').acquire()[0], 'busy')

    for event in (knows_holder, loses_leases, lambda: is_forgotten(short.renew),
                  lambda: is_forgotten(short.release)):
        w.do('FLUSHALL')
        long, short = (w.party(id, limit=0).held() for id in ('long', 'short'))
        waiter = w.party('waiter')
        waiter.waits()
        long.listen()
        w.pass_ms(1)
        event()
        equal(long.heard(), [RECALL])
        equal((long.renew()[0], w.record().state), ('ok', 'held back'))
        long.heard()
        short.renew()
        equal(long.heard(), [])


@test('recall: a renewal reports whether the server sees the subscription, if the user may ask')
def _(w):
    def renew(party):
        return party.call('renew', party.tail(), party.fence, party.slot)[3:]

    for holder in each_holder(w):
        equal(renew(holder), [1])
        holder.ear.do('UNSUBSCRIBE', holder.keys[0] + ':' + holder.id)
        equal(renew(holder), [0])
    w.do('FLUSHALL')
    equal(renew(Bound(w, '-pubsub').held()), [])


@test('recall: an operator waits for a holder that is forgotten or expired, and for nobody else')
def _(w):
    for lose, word in ((lambda: w.do('FLUSHALL'), 'missing'), (lambda: w.pass_ms(STEP), 'recalled')):
        for holder in each_holder(w):
            equal((recall(w), holder.heard()), ('ok', []))
            lose()
            equal([recall(w), recall(w, 'last'), holder.heard()], [word, 'ok', [RECALL]])
            holder.renew()
            equal(recall(w, 'again'), 'ok')
    w.do('FLUSHALL')
    equal((recall(w), w.do('DBSIZE')), ('ok', 0))


@test('recall: an operator ends the hold-back for sharers only if it has found the lock missing')
def _(w):
    first, second = (w.party(id, limit=0).held().listen() for id in ('first', 'second'))
    w.pass_ms(1)
    w.do('FLUSHALL')
    first.renew()
    equal([recall(w, 'again', missing) for missing in ('', '1')], ['recalled', 'recalled'])
    second.renew()
    equal((recall(w, 'again'), w.record().state), ('ok', 'held back'))
    equal((recall(w, 'again', '1'), w.record().state), ('ok', 'nobody'))
