# SPDX-License-Identifier: MIT
"""Who gets a lock: alone, with other readers, in a slot, nested."""

from harness import TTL, equal, test


@test('a free lock is held at once, for the whole ttl')
def _(w):
    t1 = w.party('t1').held()
    equal(t1.fence, w.server.us)
    equal((w.holders(), w.left()), ([('t1', 'held')], TTL))


@test('a busy reply says who has it, for how long, and how many wait')
def _(w):
    w.party('t1', reason='nightly').held()
    w.pass_ms(1000)
    w.party('t2').waits()
    word, reply = w.party('t3').acquire()
    equal(word, 'busy')
    want = {'user': 'u-t1', 'host': 'h-t1', 'pid': '7', 'command': 'c t1',
            'reason': 'nightly', 'state': 'held', 'ends': TTL - 1000,
            'ahead': 1, 'also': 0}
    equal({k: reply.get(k) for k in want}, want)


@test('a try behind a queue is recalled if it would wait, and a subscriber is not queued')
def _(w):
    def ask(skip, recall):
        party = w.party('t3')
        return party.call('acquire', party.tail(), '', '', '', '', '', skip, '', '', recall)[0]

    holder, waiter = w.party('t1').held().listen(), w.party('t2')
    waiter.waits()
    w.do('DEL', holder.keys[0], holder.keys[0] + ':waiters')
    equal([ask('', 'first'), ask('', 'again'), ask('', 'last'), ask('busy', 'first')],
          ['recalled', 'recalled', 'busy', 'busy'])
    holder.deafen()
    equal(ask('', 'first'), 'busy')


@test('a busy acquire writes nothing')
def _(w):
    w.party('t1').held()
    w.party('t2').waits()
    before = w.dump()
    equal(w.party('t3').acquire()[0], 'busy')
    equal(w.dump(), before)


@test('who did not hear that he has it asks again, and has it for a whole ttl')
def _(w):
    for limit in (1, 3, 0):
        w.do('FLUSHALL')
        t1 = w.party('t1', limit=limit).held()
        fence = t1.fence
        w.pass_ms(1000)
        for ask in (t1.acquire, t1.listen().queue):
            equal((ask()[0], t1.fence), ('held', fence))
            equal(w.left(), TTL)
        equal(w.line(), [])
        equal(t1.renew()[0], 'ok')


@test('two attempts exclude each other, whatever their token is')
def _(w):
    p1 = w.party('p1', token='t').held()
    p2 = w.party('p2', token='t')
    equal(p2.acquire()[0], 'busy')
    p2.fence = p1.fence
    equal(p2.renew()[0], 'lost')
    equal(p2.release()[0], 'lost')
    equal(p1.renew()[0], 'ok')
    equal(p1.release(), ('ok', 'held'))


@test('the fence number rises with every grant')
def _(w):
    last = 0
    for i in range(5):
        t = w.party('t%d' % i, limit=i % 3).held()
        assert t.fence > last
        last = t.fence
        t.release()


# Limits


@test('readers hold together, a writer alone')
def _(w):
    r1, r2 = (w.party(t, limit=0).held() for t in ('r1', 'r2'))
    writer = w.party('w')
    equal(writer.acquire()[0], 'busy')
    writer.waits()
    r1.release()
    equal(w.holders(), [('r2', 'held')])
    r2.release()
    equal(w.holders(), [('w', 'pending')])
    equal(w.party('r3', limit=0).acquire()[0], 'busy')


@test('one release grants to all readers at the head')
def _(w):
    writer = w.party('w').held()
    readers = [w.party('r%d' % i, limit=0) for i in range(3)]
    w2, r9 = w.party('w2'), w.party('r9', limit=0)
    for t in readers + [w2, r9]:
        t.waits()
    writer.release()
    equal([t for t, _ in w.holders()], ['r0', 'r1', 'r2'])
    equal(w.line(), ['w2', 'r9'])
    fences = [int(r.heard()[-1].split()[1]) for r in readers]
    equal(fences, sorted(set(fences)))


@test('neighbours that are compatible enter together, in order, and no others')
def _(w):
    writer = w.party('w').held()
    line = [w.party('r1', limit=0), w.party('s3', limit=3),
            w.party('r2', limit=0), w.party('s9', limit=9),
            w.party('r3', limit=0), w.party('w2'), w.party('r4', limit=0)]
    for t in line:
        t.waits()
    writer.release()
    equal([t for t, _ in w.holders()], ['r1', 'r2', 's3'])
    # One goes, the next one comes: s3 lets no more than three in.
    line[0].leave()
    equal([t for t, _ in w.holders()], ['r2', 's3', 's9'])
    line[1].leave()
    equal([t for t, _ in w.holders()], ['r2', 'r3', 's9'])
    for t in (line[2], line[3], line[4]):
        equal([t for t, _ in w.holders()][-1:] == ['w2'], False)
        t.leave()
    equal([t for t, _ in w.holders()], ['w2'])


@test('neither readers nor writers starve: newcomers of either kind wait')
def _(w):
    r1 = w.party('r1', limit=0).held()
    writer = w.party('w')
    writer.waits()
    equal(w.party('r2', limit=0).acquire()[0], 'busy')
    r3 = w.party('r3', 'b', 'a', limit=0)
    r3.waits()
    r1.release()
    equal(w.holders(), [('w', 'pending')])
    equal(writer.queue()[0], 'held')
    equal(w.party('w2').acquire()[0], 'busy')
    writer.release()
    equal(w.holders(), [('r3', 'pending')])
    equal(w.holders('b'), [('r3', 'pending')])


@test('slots: N hold, the next one waits')
def _(w):
    holders = [w.party('t%d' % i, limit=3).held() for i in range(3)]
    t4 = w.party('t4', limit=3)
    equal(t4.acquire()[1]['also'], 2)
    t4.waits()
    holders[1].release()
    equal(w.holders(), [('t0', 'held'), ('t2', 'held'), ('t4', 'pending')])


@test('the least limit of all counts, and no more once its holder is gone')
def _(w):
    t0 = w.party('t0', limit=2).held()
    w.party('t1', limit=5).held()
    equal(w.party('t2', limit=5).acquire()[0], 'busy')
    equal(w.party('t3', limit=0).acquire()[0], 'busy')
    equal(w.party('t4', limit=1).acquire()[0], 'busy')
    t0.release()
    w.party('t2', limit=5).held()
    w.party('t3', limit=0).held()


@test('each of several holders has the least number that is free, as long as '
      'it holds')
def _(w):
    a, b, c = (w.party(t, limit=3).held() for t in 'abc')
    equal([a.slot, b.slot, c.slot], [0, 1, 2])
    d = w.party('d', limit=3)
    d.waits()
    b.release()
    equal((d.queue()[0], d.slot), ('held', 1))
    a.release()
    # The server forgets: everybody has his own still.
    w.do('FLUSHALL')
    w.pass_ms(1)
    equal((c.renew()[0], d.renew()[0]), ('ok', 'ok'))
    w.pass_ms(12000)
    equal(w.party('x', limit=3).held().slot, 0)
    # Numbers are those of a lock as the first one; readers have none.
    w.party('e', 'b', 'c', limit=4).held()
    w.party('f', 'b', limit=0).held()
    equal(w.party('g', 'b', limit=4).held().slot, 1)


@test('who ran out of his lease among others leaves his number, and is found '
      'by the next one')
def _(w):
    for i in range(3):
        w.party('t%d' % i, limit=3, ttl=5000 * (i + 1)).held()
    w.pass_ms(9999)
    equal(w.party('x', limit=3).held().slot, 0)
    equal(w.party('y', limit=3).acquire()[0], 'busy')
    w.pass_ms(1)
    equal(w.party('y', limit=3).held().slot, 1)


# Nested


@test('a request that an ancestor keeps out is nested, and writes nothing')
def _(w):
    parent = w.party('t1').held()
    before = w.dump()
    child = w.party('t2', chain='t0,t1')
    for ask in (child.acquire, child.queue):
        word, rest = ask()
        equal((word, rest[0], 'u-t1' in rest[1]), ('nested', 1, True))
    equal(w.dump(), before)
    equal(w.party('t11', chain='t11,t').acquire()[0], 'busy')
    parent.release()
    equal(child.acquire()[0], 'held')


@test('readers nest in readers, a writer does not')
def _(w):
    w.party('r1', limit=0).held()
    w.party('r2', limit=0).held()
    equal(w.party('w', chain='r1').queue()[0], 'nested')
    equal(w.party('r3', limit=0, chain='r1').acquire()[0], 'held')
    equal(w.party('s4', limit=2, chain='r1').acquire()[0], 'busy')


@test('nested: any of several names, and an ancestor that holds another name '
      'is none')
def _(w):
    w.party('t1', 'b').held()
    word, rest = w.party('t2', 'a', 'b', chain='t1').acquire()
    equal((word, rest[0]), ('nested', 2))
    equal(w.party('t3', 'a', chain='t1').acquire()[0], 'held')


@test('an ancestor that has released keeps nobody out as nested')
def _(w):
    w.party('t1', minhold=9000).held().release()
    equal(w.party('t2', chain='t1').acquire()[0], 'busy')


@test('a nested reader behind a writer that waits for its ancestor is nested')
def _(w):
    w.party('r1', limit=0).held()
    w.party('w').waits()
    child = w.party('r2', limit=0, chain='r1')
    equal(child.acquire()[0], 'busy')
    equal(child.queue()[0], 'nested')
    equal(w.line(), ['w'])


@test('nested: behind one who waits for an ancestor\'s other lock, or behind one who '
      'stands behind such a one')
def _(w):
    w.party('parent').held()
    w.party('t1', 'a', 'b').waits()
    equal(w.party('child', 'b', chain='parent').queue()[0], 'nested')
    w.party('t0', 'c').held()
    w.party('t2', 'b', 'c').waits()
    equal(w.party('child', 'c', chain='parent').queue()[0], 'nested')
    equal(w.party('stranger', 'c', chain='t').queue()[0], 'queued')


@test('a child that came before one who waits for its parent keeps its place')
def _(w):
    w.party('parent').held()
    t0 = w.party('t0', 'b').held()
    child = w.party('child', 'b', chain='parent')
    child.waits()
    w.party('t1', 'a', 'b').waits()
    child.leave()
    anew = w.party('anew', 'b', chain='parent').listen()
    equal(anew.queue(place=child.place)[1]['position'], 1)
    t0.release()
    equal(anew.queue()[0], 'held')


@test('who has a parent and waits behind many asks no more often than others')
def _(w):
    names = ['x%d' % i for i in range(5)]
    w.party('t0', *names).held()
    for x in names:
        w.party('f' + x, x, *['%s_%d' % (x, i) for i in range(99)]).waits()
    child = w.party('child', *names, chain='parent')
    child.waits()
    assert child.queue()[1]['next'] >= 5000
