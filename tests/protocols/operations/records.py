# SPDX-License-Identifier: MIT
"""What is not ours, or broken; requests that make no sense."""

import time

from harness import TTL, equal, key_of, refused, test
from runner import pace

PARTS = ('', ':queue', ':waiters', ':leases', ':holders')


def ask_all(w, t1):
    """Every operation; error replies are as good as others."""
    replies = []
    for op in (t1.acquire, t1.queue, t1.renew, t1.release, t1.leave,
               lambda: w.reset('t1', waiters=5)):
        try:
            replies.append(op())
        except Exception as e:  # Refused, or a reply that is no answer
            replies.append(e)
    return replies


@test('a key of another type, of the first edition or a later one is named, and '
      'left alone')
def _(w):
    key = key_of('a')
    makers = [lambda: w.do('HSET', key, 'born', 1, 'h:t', '{}'),
              lambda: w.do('LPUSH', key, 1)]
    for text in ('precious', '', '3 h 1 2 3 - t 4', '2 ', '2 h', '1'):
        makers.append(lambda text=text: w.do('SET', key, text))
    for make in makers:
        w.do('FLUSHALL')
        make()
        before = w.dump()
        t1 = w.party('t1', 'b', 'a')
        for op in ('acquire', 'renew', 'release'):
            reply = t1.call(op, t1.tail(), 1, 'n', '', 0)
            equal(reply[:2], ['foreign', key])
        equal(w.do('EVALSHA', w.server.sha['reset'], 1, key, 't1')[:2],
              ['foreign', key])
        equal(w.dump(), before)


@test('a part of another type is left alone')
def _(w):
    for part in PARTS[1:]:
        for held in (False, True):
            w.do('FLUSHALL')
            if held:
                w.party('t0', limit=0).held()
                w.do('DEL', key_of('a') + part)
            w.do('SET', key_of('a') + part, 'precious')
            ask_all(w, w.party('t1', limit=3))
            if part != ':leases' and part != ':holders':
                equal(w.do('GET', key_of('a') + part), 'precious')


@test('a wrong type in another name of a waiter fails no release')
def _(w):
    t0 = w.party('t0', 'a').held()
    w.party('t1', 'a', 'b').waits()
    w.do('DEL', 'netflock:{b}', 'netflock:{b}:queue')
    w.do('SET', 'netflock:{b}', 'x')
    equal(t0.release()[0], 'ok')
    equal(w.holders(), [])


@test('whatever is damaged in a lock, those who wait for it and another one keep '
      'nobody from that one')
def _(w):
    for part in PARTS[1:]:
        w.do('FLUSHALL')
        t0 = w.party('t0', 'c').held()
        dead = w.party('dead', 'a', 'c')
        dead.waits()
        w.do('DEL', key_of('a') + part)
        w.do('SET', key_of('a') + part, 'x')
        equal(t0.release()[0], 'ok')
        dead.deafen()
        w.party('t1', 'c').held().release()
    w.do('FLUSHALL')
    t0 = w.party('t0', 'c').held()
    w.party('t1', 'a', 'c').waits()
    w.do('SET', key_of('a'), '2 h 1 99999999999999999999 0 - t 1 1 0 - 0 1 ')
    equal(t0.release()[0], 'ok')


@test('what a waiter says that it knows can be anything')
def _(w):
    for knew in ('9' * 30000, '0:' + '9' * 30000, '0:' + '9/' * 15000,
                 '0:' + ',' * 30000):
        w.do('FLUSHALL')
        t1 = w.party('t1').held()
        t2 = w.party('t2')
        t2.waits()
        t2.knew = knew
        began = time.monotonic()
        equal(t2.queue()[0], 'queued')
        equal(t1.release()[0], 'ok')
        assert time.monotonic() - began < pace.factor()
    w.do('FLUSHALL')
    t1 = w.party('t1').held()
    t2 = w.party('t2')
    t2.waits()
    t2.knew = '0:9999999999999999/1'
    t2.queue()
    t1.release()
    equal(t2.queue()[0], 'held')


JUNK = ['', 'x', '{', '\x00', '\udcff\udcfe', '2', '2 h', '1 2 3',
        '1 x t2 30000 1 0 - 0 1 ',
        '9999999999999 0: t2 30000 1 0 - 0 99 ', '9999999999999 0: t9 1 1 0 - 0 1 ',
        '9999999999999 0: t2 30000 1 0 - 0 2 x\0y\0',
        '2 h 1 9999999999999 0 - t2 30000 1 0 - 0 1 ']


@test('a broken record of a waiter is as good as none: he is told to ask')
def _(w):
    for junk in JUNK:
        w.do('FLUSHALL')
        t1 = w.party('t1').held()
        t2 = w.party('t2')
        t2.waits()
        w.do('HSET', 'netflock:{a}:waiters', 't2', junk)
        equal(t1.release()[0], 'ok')
        equal(w.holders(), [])
        equal(t2.heard()[0] in ('head 0', 'free'), True)
        w.pass_ms(5)
        equal(t2.queue()[0], 'held')
        t2.ear.close()


@test('a broken record among those who share a lock keeps nobody out for longer '
      'than its lease')
def _(w):
    for junk in JUNK:
        w.do('FLUSHALL')
        w.party('t1', limit=0).held()
        w.do('HSET', 'netflock:{a}:holders', 't1', junk)
        w.party('t2', limit=0).held()
        equal(w.party('w').acquire()[0], 'busy')
        w.pass_ms(TTL)
        w.party('w').acquire()
        w.pass_ms(12000)
        w.party('w').held()


@test('a lock whose holder makes no sense keeps nobody out for longer than its lease')
def _(w):
    w.do('SET', key_of('a'), '2 h 5 %d 0 - x y' % (w.server.now_ms() + TTL))
    t1 = w.party('t1')
    equal(t1.call('acquire', t1.tail())[0], 'busy')
    equal(t1.call('acquire', t1.tail(), 0)[0], 'queued')
    w.pass_ms(TTL)
    equal(t1.queue()[0], 'held')


@test('a broken word about those who share a lock stops nobody')
def _(w):
    for junk in ('x', '1:2', '::', ':::', '1:2:3:x', '1:2:,9=:1'):
        w.do('SET', key_of('a'), '2 n 5 0 0 %s - 0 1 0 - 0 1 ' % junk)
        t1, t2 = w.party('t1', limit=0), w.party('t2')
        if t1.acquire()[0] == 'busy':
            # It seems that the server lost those who share it.
            w.pass_ms(12000)
        t1.held()
        equal(t2.acquire()[0], 'busy')
        t1.release()
        t2.acquire()
        w.pass_ms(12000)
        t2.held()


@test('names and texts of any bytes')
def _(w):
    odd = ['{', '}', '{}', '}{', ':', '%', '%s %d', ' ', 'a b', '\t', '\x01',
           'äöü', '日本', '\x7f', '\udcff\udcfe', '"', "'", '\\', '*', '?[',
           'a:queue', 'a}:queue', '\r\n', 'x' * 512, '-', '\u2028']
    for name in odd:
        w.do('FLUSHALL')
        text = name + '"\\\n' + name
        t1 = w.party('t1', name, 'other', user=text, command=text).held()
        equal(w.record(name).owner['command'], text)
        t2 = w.party('t2', name)
        t2.waits()
        equal(t1.renew()[0], 'ok')
        t1.release(status=0)
        assert t2.heard()[-1].startswith('granted ')
        equal(sorted(w.do('KEYS', '*')), sorted([
            key_of(name), key_of('other'), key_of(name) + ':freed:t1',
            key_of(name) + ':freed:#summary']))
        t2.ear.close()


@test('nothing of anybody else is touched')
def _(w):
    w.do('SET', 'netflock', 1)
    w.do('SET', 'netflock:a', 1)
    w.do('SET', 'netflock:{b}', 'y')
    w.do('ZADD', 'netflock:{ab}:queue', 1, 'x')
    w.do('LPUSH', 'list', 1, 2)
    w.do('SET', 'short', 1, 'PX', 10 ** 9)
    before = w.dump()
    t1 = w.party('t1', 'a', 'c').held()
    t2, t3 = w.party('t2'), w.party('t3', 'c', 'a')
    t2.waits()
    t3.waits()
    w.reset('t1')
    t1.renew()
    t1.release()
    t2.queue()
    t2.release()
    t3.queue()
    w.reset('t3', now=1)
    t3.leave()
    after = w.dump()
    equal({k: v for k, v in after.items()
           if k not in ('netflock:{a}', 'netflock:{c}')}, before)
    equal(w.do('DBSIZE'), len(before) + 2)


@test('a request that makes no sense is refused and writes nothing')
def _(w):
    good = 't1 30000 1 0 - 0 1 '
    bad = ['', 'x', 't1', 't1 x 1 0 - 0 1 ', 't1 -1 1 0 - 0 1 ', ' 1 1 0 - 0 1 ',
           't1 30000 1 0 - 0 1', 't1 0 1 0 - 0 1 ', 't1 1.5 1 0 - 0 1 ',
           't\t1 1 1 0 - 0 1 ', 't\n1 1 1 0 - 0 1 ']
    for tail in bad:
        for op in ('acquire', 'renew', 'release'):
            if ' 0 1 0' in tail and op != 'acquire':
                continue
            refused(lambda: w.do('EVALSHA', w.server.sha[op], 1, key_of('a'),
                                 tail, 1, 'n', '', ''), 'NETFLOCK bad request')
    refused(lambda: w.do('EVALSHA', w.server.sha['acquire'], 0, good),
            'NETFLOCK bad request')
    equal(w.do('KEYS', '*'), [])
