# SPDX-License-Identifier: MIT
"""Numbers in Lua 5.4 (rules.md: two Lua versions; rules.md: a time with a fraction)."""

import json
import re

from harness import TTL, WEEK, equal, key_of, refused, test
from operations import roster, schedule, summary

KEY = key_of('a')


def add_fractions(w, key, field=None, after=r'\b'):
    """Append '.0' to the times in ms that follow AFTER."""
    text, count = re.subn(after + r'\d{13}\b', r'\g<0>.0', w.do('HGET', key, field) if field else w.do('GET', key))
    assert count > 0, text
    w.do(*(('HSET', key, field) if field else ('SET', key)), text)


@test('times with .0: a lease and a --min-hold last until they end')
def _(w):
    for limit, where in ((1, [KEY]), (0, [KEY + ':holders', 'old'])):
        for minhold in (0, 2 * TTL):
            w.do('FLUSHALL')
            w.party('old', limit=limit, minhold=minhold).held()
            add_fractions(w, *where)
            w.pass_ms(max(TTL, minhold) - 1)
            new = w.party('new')
            equal(new.call('acquire', new.tail())[0], 'busy')
            w.pass_ms(1)
            new.held()


@test('times with .0: any other fraction, or one in the fence, is foreign and is left alone')
def _(w):
    for number in ('5.', '5.5', '5.00', '5.01', '5.0.0', '.0', '5e0', '-5.0'):
        for numbers in (f'1 {number} 0', f'1 5 {number}', '1.0 5 0'):
            w.do('SET', KEY, f'2 n {numbers} - - 0 1 0 - 0 1 ')
            before = w.dump()
            equal(w.party('new').acquire()[0], 'foreign')
            equal(w.dump(), before)


@test('times with .0: a waiter is granted the lock')
def _(w):
    holder = w.party('holder').held()
    w.party('old').waits()
    add_fractions(w, KEY + ':waiters', 'old', '^')
    holder.release()
    equal(w.holders(), [('old', 'pending')])


@test('times with .0: a success counts for --once-per and in the summary')
def _(w):
    w.party('old', once=TTL).held().release(status=0)
    add_fractions(w, KEY + ':done')
    add_fractions(w, summary.KEY)
    equal(w.party('early', once=TTL).acquire()[0], 'done')
    w.pass_ms(TTL)
    w.party('new', once=TTL).held().release(status=0)
    equal(summary.counts(w), [2, 0, 1])


@test('times with .0: a schedule keeps its beginning and its result')
def _(w):
    due, result = roster.minute(w), f'\n{w.server.now_ms()} 3'
    roster.state(w, due)
    w.do('APPEND', schedule.KEY, result)
    add_fractions(w, schedule.KEY, after='(since |\n)')
    schedule.acquire(w.party('new'), schedule.schedule(due))
    equal(w.do('GET', schedule.KEY).split('\n', 1)[1], f'web1 since {due}/1{result}')


@test('times with .0: the pause of a crontab reaches a new job')
def _(w):
    due, now = roster.minute(w), w.server.now_ms()
    pause = f'{now}.0 {now + TTL}.0\nann'
    equal(w.party('pass').call('enlist', 'replace', schedule.schedule(due), due, 0, pause), ['paused'])


@test('a ttl or a fence near 2^63 is refused')
def _(w):
    refused(w.party('long', ttl=2 ** 63 - 1, minhold=1).acquire, 'bad request')
    w.do('SET', KEY, f'2 n {2 ** 63 - 1} 0 0 - - 0 1 0 - 0 1 ')
    refused(w.party('late').acquire, 'fence is used up')


@test('the longest --keep-summary is the life of the summary')
def _(w):
    w.party('long', notes=f'k{10 ** 14}\0').held().release(status=0)
    equal(w.do('PTTL', summary.KEY), 10 ** 13)


@test('a sharer of format 1 keeps its limit and its long --min-hold')
def _(w):
    w.format1_holder('old', 'token', limit=2)
    holder = json.loads(w.do('HGET', KEY, 'h:token'))
    holder.update(state='cooling', ttl=str(9 * WEEK), ends=str(w.server.now_ms() + 9 * WEEK))
    w.do('HSET', KEY, 'h:token', json.dumps(holder))
    new = w.party('new')
    equal(new.call('migrate', new.tail(), 'acquire'), ['migrated'])
    equal((w.record().shared, w.do('PTTL', KEY)), ('0:0:,2=1:', 10 * WEEK))
