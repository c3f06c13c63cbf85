# SPDX-License-Identifier: MIT
"""The roster of a crontab, and the definitions of its jobs (docs/protocol.md, "Crontabs")."""

from harness import TTL, equal, key_of, test
from operations.schedule import acquire, release, schedule

KEY = key_of('shop/') + ':freed:#roster'
LIFE = 210000


def roster(w, *words):
    return w.do('EVALSHA', w.server.sha['roster'], 1, KEY, *words)


def visit(w, version, host, *names):
    reply = roster(w, 'visit', version, host, LIFE, *names)
    return dict(zip(('word', 'settled', 'live', 'other zone', 'dropped'), reply))


def commit(w, version, seen):
    equal(roster(w, 'commit', version, seen['live'], 7, seen['dropped']), ['ok'])


def register(w, version, host, names):
    seen = visit(w, version, host, names)
    commit(w, version, seen)
    return seen['dropped']


def state(w, *arguments):
    return w.party('pass').call('enlist', 'replace', schedule(*arguments))[0]


def minute(w):
    return w.server.now_ms() // 60000 * 60000


@test('roster: a job is dropped when its last host has expired, and nothing of that version stays')
def _(w):
    register(w, 'a.0', 'web1', 'kept\nold\n')
    equal(register(w, 'b.0', 'web2', 'kept\n'), '')
    w.pass_ms(LIFE - 1000)
    equal(visit(w, 'b.0', 'web2')['settled'], 7)
    w.pass_ms(2000)
    equal(visit(w, 'b.0', 'web2')['settled'], -1)
    equal(register(w, 'b.0', 'web2', 'kept\n'), 'old\n')
    equal(sorted(w.do('HKEYS', KEY)), ['hosts', 'names:b.0', 'settled:b.0', 'watched'])
    equal(w.do('HGET', KEY, 'watched'), 'kept\n')


@test('roster: a pass that dies before its commit leaves the drop to the next')
def _(w):
    register(w, 'a.0', 'web1', 'old\n')
    for _ in range(2):
        seen = visit(w, 'b.0', 'web1', '')
        equal((seen['settled'], seen['dropped']), (-1, 'old\n'))


@test('roster: nothing is dropped while a live version has not sent its names')
def _(w):
    register(w, 'a.0', 'web1', 'one\ntwo\n')
    visit(w, 'c.0', 'web2')
    equal(register(w, 'b.0', 'web1', ''), '')
    equal(register(w, 'c.0', 'web2', 'one\n'), 'two\n')


@test('roster: a version that arrives during a drop defines its jobs again')
def _(w):
    register(w, 'a.0', 'web1', 'job\n')
    dropping = visit(w, 'b.0', 'web1', '')
    register(w, 'a.0', 'web2', 'job\n')
    commit(w, 'b.0', dropping)
    equal(visit(w, 'a.0', 'web2')['settled'], -1)


@test('enlist: nothing before the minute of a definition is to run')
def _(w):
    equal(state(w, minute(w) - 60000), 'done')
    equal(state(w, minute(w)), 'unclaimed')


@test('enlist: an attempt is open while it runs, and has failed if its holder has vanished')
def _(w):
    due, a, b = minute(w), w.party('a'), w.party('b')
    state(w, due, 2)
    acquire(a, schedule(due, 2, '\nweb2\n'))
    equal([state(w, due, 1), state(w, due, 2)], ['done', 'open'])
    w.pass_ms(TTL + 1)
    equal(state(w, due, 2), 'failed')
    acquire(b, schedule(due, 2, '\nweb1\n'))
    release(b, schedule(due, 2, '\nweb1\n'), 1)
    before = w.dump()
    equal(state(w, due, 2), 'done')
    equal(w.dump(), before)
    equal(state(w, due, 3), 'failed-here')
