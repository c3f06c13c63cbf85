# SPDX-License-Identifier: MIT
"""How long the keys of a job live (rules.md: one retention rule)."""

import itertools

from harness import TTL, WEEK, equal, key_of, test

DAY = 24 * 3600 * 1000
IDS = ('t%d' % i for i in itertools.count())


def start(w, scheduled, *names, summary=40 * DAY, settings='', **fields):
    due = w.server.now_ms()
    notes = settings + ('d%d\0' % due if scheduled else '') + 'k%d\0' % summary
    party = w.party(next(IDS), *names, **{'keep': 20, 'notes': notes, **fields})
    party.schedule = '%d 1 300000 UTC0 UTC @monthly\nweb1' % due if scheduled else ''
    word, party.fence, *_ = party.call('acquire', party.tail(), *7 * [''], party.schedule)
    equal(word, 'held')
    return party


def run(w, scheduled, *names, status=0, once='', output=(), **fields):
    party = start(w, scheduled, *names, **fields)
    w.pass_ms(5)
    party.call('release', party.tail(), party.fence, 'e', 'r%d 5 0\0' % status, 1, once, 0, party.schedule, *output)
    w.pass_ms(5)


def days(w, name='a'):
    """By suffix, the days that each lasting key has left; None if it does not expire."""
    left = {key.split('}')[1].split('#')[-1]: w.do('PTTL', key) for key in w.do('KEYS', key_of(name) + '*')}
    return {suffix: round(ms / DAY) if ms > 0 else None for suffix, ms in left.items() if not 0 < ms <= TTL}


def fill(w, scheduled, **fields):
    for status in (1, 0):
        run(w, scheduled, status=status, settings='j50 \0', output=['text'], **fields)


@test('retention: without a schedule, runs live for a week and the rest as long as the summary')
def _(w):
    fill(w, False)
    equal(days(w), {'': 7, ':history': 7, 'failures': 40, 'retention': 40, 'summary': 40, 'output': 40,
                    'failure-output': 40})


@test('retention: with a schedule, all keys outlast the longest period')
def _(w):
    fill(w, True)
    equal(days(w), {'': 3000, ':history': 3000, 'failures': 3000, 'retention': 3000, 'summary': None,
                    'schedule': None, 'output': 3000, 'failure-output': 3000})


@test('retention: a chosen --keep-summary limits the summary and the output of a scheduled job, but not its runs')
def _(w):
    fill(w, True, summary=10 * DAY)
    equal(days(w), {'': 3000, ':history': 3000, 'failures': 3000, 'retention': 3000, 'summary': 10,
                    'schedule': None, 'output': 10, 'failure-output': 10})


@test('retention: no other use of its lock shortens the life of a scheduled job\'s runs')
def _(w):
    uses = [
        lambda: run(w, False),
        lambda: run(w, False, limit=0),
        lambda: run(w, False, once=1000),
        lambda: run(w, False, 'b', 'a'),
        lambda: start(w, False).renew(),
        lambda: start(w, False, limit=0).renew(),
        lambda: w.reset(start(w, False).id, now='1'),
        lambda: w.party('script', keep='-').held().release(),
    ]
    for use in uses:
        w.do('FLUSHALL')
        fill(w, True)
        use()
        equal({left for suffix, left in days(w).items() if suffix != ':done'}, {3000, None})


@test('retention: the runs from before a job had its schedule are kept too')
def _(w):
    fill(w, False)
    w.party('script', keep='-').held().release()
    start(w, True)
    equal([days(w)[suffix] for suffix in ('', ':history', 'failures', 'retention')], 4 * [3000])


@test('retention: the further locks of a scheduled job live for a week')
def _(w):
    for _ in range(2):
        run(w, True, 'a', 'b')
    equal(days(w, 'b'), {'': 7, ':history': 7})


@test('retention: all keys of a retired job expire')
def _(w):
    for limit, dies in itertools.product((1, 0), (False, True)):
        fill(w, True, limit=limit)
        if dies:
            start(w, True, limit=limit)
            w.pass_ms(TTL)
        w.party('operator').call('reset', '', '', '', 0, '', '', 1)
        w.pass_ms(WEEK + 1)
        equal(days(w), {'schedule': 393})
