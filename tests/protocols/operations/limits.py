# SPDX-License-Identifier: MIT
"""The documented times and sizes of locks and queues, on both sides of each limit."""

from harness import HOLD, TTL, WEEK, equal, key_of, refused, test
from operations import summary

KEY = key_of('a')
HOUR = 3600000


@test('limits: the longest lease, tail and reason for a skip are accepted, and no longer ones')
def _(w):
    party = w.party('t1')
    room = 16384 - len(party.tail())
    for fields in ({'reason': (room + 1) * 'x'}, {'ttl': 10 ** 13 - 4, 'minhold': 5}):
        refused(lambda: party.acquire(**fields), 'NETFLOCK bad request')
    party.held(reason=room * 'x').held(ttl=10 ** 13 - 5, minhold=5)
    equal(party.renew(lease=10 ** 13)[0], 'ok')
    for reason, fence, count in ((18 * 'x', 0, 0), ('a b', 0, 0), ('', 0, 0), ('x', 1, 0), (16 * 'x' + '-', 0, 1)):
        other = w.party('t2')
        other.call('release', other.tail(), fence, 'n', f's{reason}\0', 0)
        equal(summary.counts(w)[2], count)


@test('limits: each waiter asks five seconds after the one before it, and is dead four seconds later')
def _(w):
    def due(party):
        return int(w.do('HGET', KEY + ':waiters', party.id).split()[0]) - w.server.now_ms()

    for ttl, expected in ((2000, [2000, 7000, 12000]), (WEEK, [30000, 10000, 15000, 20000, 25000, 30000, 30700])):
        w.do('FLUSHALL')
        w.party('holder', ttl=ttl).held()
        waiters = [w.party(f'w{i}') for i in range(len(expected))]
        equal([party.waits()['next'] for party in waiters], expected)
        equal([due(party) for party in waiters], [ms + 4000 for ms in expected])
    w.do('ZADD', KEY + ':queue', *[word for i in range(200) for word in (w.server.us + 10 + i, f'x{i}')])
    equal(w.party('last').waits()['next'], 40000)
    w.pass_ms(-HOUR)
    w.party('newcomer').acquire()
    equal(due(waiters[0]), 45000)
    for late, is_subscribed, is_kept, messages in ((0, True, True, []), (1, True, False, []),
                                                   (0, False, False, ['free'])):
        w.do('FLUSHALL')
        w.party('holder', ttl=WEEK).held()
        waiter = w.party(f'late{late}{is_subscribed}').listen()
        if not is_subscribed:
            waiter.ear.do('UNSUBSCRIBE', KEY + ':' + waiter.id)
            waiter.ear.do('PSUBSCRIBE', KEY + ':' + waiter.id)
        waiter.queue()
        w.pass_ms(34000 + late)
        w.party('newcomer').acquire()
        w.do('PING')
        equal([w.line(), [message[-1] for message in waiter.ear.pending()]], [[waiter.id] * is_kept, messages])


@test('limits: a lock is held back for what its holder needs, from a millisecond to an hour')
def _(w):
    for hold, limit, expected in ((0, 1, 1), (700, 1, 700), (HOUR + 1, 1, HOUR), (700, 0, HOLD)):
        w.do('FLUSHALL')
        earlier = w.party('earlier', keep=5).held()
        saved = w.server.save()
        earlier.release()
        w.pass_ms(TTL)
        w.party('holder', hold=hold, limit=limit).held()
        waiter = w.party('waiter')
        waiter.queue()
        w.server.go_back(saved)
        waiter.queue()
        equal([w.record().state, w.record().ends - w.server.now_ms()], ['held back', expected])
        equal([run.id for run in w.history()], ['earlier'])
    w.pass_ms(HOLD)
    w.party('sharer', limit=0).held()
    equal([w.record().state, w.record().ends], ['nobody', 0])


@test('limits: the keys that remember a release, a success and a cancellation expire when the protocol says')
def _(w):
    w.party('first', keep=5).held().release(status=1)
    w.party('daily', keep=5, once=24 * HOUR).held().release(status=0)
    equal([w.do('PTTL', KEY + suffix) for suffix in (':freed:first', '', ':done', ':history')],
          [TTL] + 3 * [24 * HOUR + WEEK])
    w.pass_ms(HOUR)
    w.party('hourly', once=HOUR).held().release(status=0)
    equal(w.do('PTTL', KEY + ':done'), 23 * HOUR + WEEK)
    w.party('script', keep='-', ttl=7000).held()
    waiter = w.party('waiter')
    waiter.waits()
    w.reset('script', back=1, waiters=1)
    equal([w.do('PTTL', KEY + suffix) for suffix in (':freed:script', ':home')], [7000, 600000])
    w.party('next').held()
    equal(w.party('later').waits()['order'], w.server.us + 1)
