# SPDX-License-Identifier: MIT
"""Locks of netflock 0.1: their migration, and requests while they are in use (protocol.md, "Format 1")."""

import json

from harness import TTL, WEEK, Record, equal, key_of, refused, test

KEY = key_of('a')
NOBODY = '- 0 1 0 - 0 1 '
OWNER = {'user': 'u', 'host': 'h', 'pid': '7', 'command': 'c\0d', 'reason': 'r'}


def make_lock(w, name='a', **fields):
    w.do('HSET', key_of(name), 'born', w.server.us, 'fence', 77, *[word for item in fields.items() for word in item])


def client(id, names='a', **fields):
    return json.dumps({'id': id, 'names': [key_of(name) for name in names], **OWNER,
                       **{name: str(value) for name, value in {'ttl': TTL, 'limit': 1, 'fence': 70, **fields}.items()}})


def add_holder(w, id, state, left, names='a', **fields):
    for name in names:
        make_lock(w, name, **{'h:t' + id: client(id, names, state=state, ends=w.server.now_ms() + left, **fields)})


def add_waiter(w, id, order, names='a'):
    """Returns a party that has its token as the id, and is subscribed."""
    for name in names:
        w.do('ZADD', key_of(name) + ':queue', order, 't' + id)
        w.do('HSET', key_of(name) + ':waiters', 't' + id, client(id, names))
    return w.party('t' + id, *names).listen()


def holder(w, id, name='a'):
    return json.loads(w.do('HGET', key_of(name), 'h:t' + id))


def tail(id, kind='c', keep=1000):
    return f'{id} {TTL} 1 0 {keep} 0 1 t{id}\0{kind}\0u\0h\0007\0c d\0r\0'


def run(id, **fields):
    return client(id, token='t' + id, status=3, ran=4, waited=5, ended=6, **fields).replace('"limit": "1", ', '')


def run_record(id, kept=0):
    return f'2 e 70 6 {kept} - {tail(id)}r3 4 5\0'


def acquire(party, order='', chain='', once='', wanted=''):
    return party.call('migrate', party.tail(), order, 'K', chain, once, wanted, 'acquire')


def reset(w, id='', now='', by='', waiters=0, back='', token='', retire=''):
    return w.party('operator').call('migrate', id, now, by, waiters, back, token, retire, 'reset')


@test('format 1: a free lock is converted with its fence, its runs and its success')
def _(w):
    now, new = w.server.now_ms(), w.party('new')
    make_lock(w, last=run('last'), done=run('done', since=2), kept=now + 50, order=1, granted=1, heard=1, freed='x',
              hold=now)
    add_holder(w, 'over', 'held', 0)
    w.do('HSET', KEY, 'h:x', 'junk', 'h:y', '{"id": "y", "names": []}', 'h:z',
         client('z', state='odd', ends=now + WEEK))
    w.do('RPUSH', KEY + ':history', run('b'), 'kept as it is', run('a'))
    w.do('SET', KEY + ':leases', 'left over')
    equal(acquire(new), ['migrated'])
    equal([w.do('GET', KEY), w.do('GET', KEY + ':done'), w.do('LRANGE', KEY + ':history', 0, -1)],
          ['2 n 77 0 0 - ' + NOBODY, '2 ' + run_record('done', now + 50 + WEEK),
           [run_record('b'), 'kept as it is', run_record('a')]])
    equal([w.do('PTTL', key) for key in w.do('KEYS', '*')], 3 * [WEEK + 50])
    equal(acquire(new), ['migrated'])
    for request in (lambda: reset(w, retire=1), lambda: new.call('migrate', new.tail(), 0, 'n', 'r1 - 0\0', 'release')):
        w.do('FLUSHALL')
        make_lock(w, last=run('last'))
        equal([request(), w.do('LRANGE', KEY + ':history', 0, -1)], [['migrated'], [run_record('last')]])


@test('format 1: any other hash, and a queue of another type, are left alone')
def _(w):
    for fields in (['born', '1' * 15], ['born', '1' * 17], ['born', '1' * 15 + 'x'], ['born', '1' * 16, 'name', 'x']):
        w.do('DEL', KEY)
        w.do('HSET', KEY, *fields)
        equal([acquire(w.party('new')), w.do('HGETALL', KEY)], [['foreign', KEY, 'hash'], fields])
    for suffix in (':queue', ':waiters', ':history'):
        w.do('FLUSHALL')
        make_lock(w, last=run('last'))
        w.do('SET', KEY + suffix, 'mine')
        equal(acquire(w.party('new')), ['migrated'] if suffix == ':history' else ['foreign', KEY + suffix, 'string'])
        equal([w.do('GET', KEY + suffix), w.do('PTTL', KEY + suffix)], ['mine', -1])


@test('format 1: a --min-hold is converted for one lock at a time')
def _(w):
    now = w.server.now_ms()
    add_holder(w, 'x', 'cooling', 9, 'ab')
    equal(acquire(w.party('new')), ['migrated'])
    equal(w.do('GET', KEY), f'2 n 70 {now} {now + 9} - ' + tail('x').replace(' 1 0 ', f' 1 {TTL} '))
    equal([holder(w, 'x', 'b')['names'], w.do('PTTL', key_of('b'))], [[key_of('b')], WEEK + 9])
    for id in 'yz':
        add_holder(w, id, 'cooling', 9, 'c', limit=3)
    acquire(w.party('new', 'c'))
    equal([w.record('c').shared, w.holders('c')], ['0:0:,3=2:', [('y', 'cooling'), ('z', 'cooling')]])
    equal(w.do('ZRANGE', key_of('c') + ':leases', 0, 0, 'WITHSCORES'), ['y', str(now + 9)])
    equal([w.do('PTTL', key_of('c') + part) for part in (':holders', ':leases')], 2 * [WEEK + 9])


@test('format 1: a lock in use is busy, nested or done, as a new one would be')
def _(w):
    now, new = w.server.now_ms(), w.party('new', 'b', 'a')
    for state, letter, note in (('pending', 'p', ''), ('held', 'h', ''), ('revoked', 'r', 'beve\0')):
        add_holder(w, 'x', state, 1, by='eve')
        text = f'2 {letter} 70 {now + 1} 0 - {tail("x")}{note}'
        equal(acquire(new), ['busy', 0, '', 2, text, 0, now])
    add_holder(w, 'kept', 'cooling', 9)
    equal([acquire(new, chain='no,tx'), acquire(new, chain='tkept')[0::5]], [['nested', 2, text], ['busy', 0]])
    add_holder(w, 'y', 'held', 9)
    add_waiter(w, 'w', 1)
    equal(acquire(new)[1::4], [1, 1])
    make_lock(w, done=run('done', since=now - 5))
    equal([acquire(w.party('new'), once=once, wanted=1)[0] for once in (4, 5)], ['busy', 'done'])
    equal(acquire(new, 0, once=5, wanted=1)[0], 'queued')
    w.do('SET', key_of('b') + ':done', f'{now} 2 x')
    equal([acquire(new, 0, once=5, wanted=1), w.line()], [['done', f'{now} 2 x', now], ['tw']])
    equal([reset(w, retire=1), new.call('migrate', new.tail(), 0, 'n', 'r1 - 0\0', 'release')],
          [['ok', '', 0, 0], ['ok', 0, 0]])
    equal(new.call('migrate', new.tail(), 70, 'e', 'r0 1 1\0', 'release'), ['lost', 2, '', 0])
    w.do('FLUSHALL')
    make_lock(w, hold=now + 1)
    equal(acquire(new)[4:6], [f'2 b 77 {now + 1} 0 - {NOBODY}', 0])


@test('format 1: an old waiter keeps its turn for five seconds, and is then woken to be refused')
def _(w):
    for other in ({'hold': w.server.now_ms()}, {'h:tx': client('x', 'b', state='held', ends=w.server.now_ms())}):
        w.do('FLUSHALL')
        make_lock(w)
        make_lock(w, 'b', **other)
        add_waiter(w, 'dead', 1).deafen()
        old, behind, new = add_waiter(w, 'old', 2, 'ab'), add_waiter(w, 'behind', 3, 'b'), w.party('new').listen()
        w.pass_ms(4999)
        order, now = str(w.server.us), w.server.now_ms()
        equal(acquire(new, 0), ['queued', order, 2, 500, 'K', 1, '', 0, now])
        equal(w.do('HGET', KEY + ':waiters', 'new'), f'{now + 5000} 0: {new.tail()}')
        w.pass_ms(1)
        equal([acquire(new, order), w.line(), w.line('b')], [['migrated'], ['new'], ['tbehind']])
        equal([set(party.heard()) for party in (old, behind, new)], 3 * [{'head 0'}])
        w.pass_ms(-5000)


@test('format 1: a reset cancels the new waiters, and counts the old ones that it cannot')
def _(w):
    add_holder(w, 'x', 'held', TTL)
    add_waiter(w, 'old', 1)
    add_waiter(w, 'dead', 2).deafen()
    first, second = w.party('first').listen(), w.party('second', token='chosen').listen()
    orders = [acquire(first, 0)[1], acquire(second, w.server.us + 5)[1]]
    equal([reset(w, waiters=1, token=token)[3:] for token in ('other', 'told')], [[0, 0], [0, 1]])
    equal([reset(w, by='eve', waiters=1, token='chosen'), second.heard()], [['ok', '', 0, 1, 0], ['head 0']])
    equal([acquire(second, orders[1]), w.line()], [['home', 1, 'eve'], ['told', 'tdead', 'first']])
    w.do('ZREM', KEY + ':queue', 'first')
    equal([acquire(first, orders[0])[0], acquire(second, 0)[1]], ['queued', str(w.server.us + 6)])
    equal(reset(w, by='bob', waiters=1), ['ok', '', 0, 2, 1])
    equal([acquire(party, w.server.us + 6)[::2] for party in (first, second)], 2 * [['home', 'bob']])
    w.do('CONFIG', 'SET', 'maxmemory', 1)
    refused(lambda: acquire(first, 0), 'OOM')


@test('format 1: a reset revokes a holder in all its locks, and a script releases its own lease')
def _(w):
    now = w.server.now_ms()
    for state, force, back, since, changed, left, message in (
            ('held', '', '', 0, 'revoked', 50, 'revoked x'), ('held', 1, '', 0, 'revoked', 0, 'revoked x'),
            ('revoked', '', '', 0, 'revoked', 50, 'revoked x'), ('pending', '', '', 0, 'revoked', 0, 'revoked x'),
            ('held', '', 1, -4, 'cooling', 5, 'released x'), ('held', '', 1, 4, 'cooling', 9, 'released x'),
            ('held', '', 1, -10, 'cooling', 0, 'released x'), ('revoked', '', 1, 0, 'cooling', 0, 'released x'),
            ('cooling', '', 1, 0, 'cooling', 50, None)):
        w.do('FLUSHALL')
        add_holder(w, 'x', state, 50, 'ab', since=now + since, handback=9,
                   **({'by': 'ann'} if state == 'revoked' else {}))
        make_lock(w, 'b', freed='y' * 1024)
        own, waiter = w.party('tx').listen(), add_waiter(w, 'w', 1, 'b')
        equal(reset(w, 'x', force, 'eve', back=back), ['ok', 'n' if state == 'cooling' else state[0], 50, 0])
        stored, is_released = holder(w, 'x', 'b'), message == 'released x'
        equal([stored['state'], int(stored['ends']) - now, int(stored['ttl'])],
              [changed, left, left if is_released else TTL])
        equal(stored.get('by'), 'ann' if state == 'revoked' else None if back else 'eve')
        equal([own.heard(), waiter.heard()], [[message], ['head 0']] if message else [[], []])
        equal(w.do('HGET', key_of('b'), 'freed'), ('x ' * is_released + 'y' * 1024)[:1024])
    equal(reset(w, 'other'), ['ok', '', 0, 0])
    for x in (w.party('other'), w.party('x')):
        equal(x.call('migrate', x.tail(), 70, '-', 'renew'), ['lost', 1, '', 0])
    add_holder(w, 'x', 'held', 50)
    equal([x.call('migrate', x.tail(), 70, '-', 'renew'), w.do('PTTL', KEY)], [['ok', 50, 0], WEEK + TTL])


@test('format 1: inspect shows holders, waiters and runs as those of a new lock')
def _(w):
    def inspect(waiters, runs):
        return w.party('status').call('migrate', waiters, runs, 'inspect')

    now, new = w.server.now_ms(), w.party('new')
    add_holder(w, 'x', 'held', 9, handback=0)
    w.do('RPUSH', KEY + ':history', run('b'), run('a'), run('c'))
    w.do('SET', KEY + ':freed:#summary', 'S')
    add_waiter(w, 'w', 1)
    acquire(new, 5)
    before = w.dump()
    equal(inspect(0, 0),
          ['lock', now, '2 n 77 0 0 - ' + NOBODY, [['x', f'2 h 70 {now + 9} 0 - ' + tail('x', 'l', '-'), 0]],
           1, [], 2, [], 0, ''])
    old = ['tw', '0 0: ' + tail('w'), 1, '1']
    equal(inspect(1, 1)[5:], [[old], 2, [run_record('b')], 0, ''])
    equal(inspect(2, 2)[5:], [[old, ['new', f'{now + 5000} 0: {new.tail()}', 0, '5']], 2,
                              [run_record('b'), run_record('a')], 0, 'S'])
    equal([len(w.inspect(token=token, format1=True)) for token in ('x', 'tx', 'y')], [1, 1, 0])
    w.party('tx').listen()
    _, text, is_subscribed = inspect(0, 0)[3][0]
    equal([Record(text).owner['kind'], is_subscribed, w.dump()], ['s', 1, before])
