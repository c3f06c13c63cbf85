# SPDX-License-Identifier: MIT
"""How a pass defines, moves and drops a job (protocol.md, "Crontabs"; lock/roster_jobs.h)."""

from harness import TTL, WEEK, equal, key_of, refused, test
from operations.retention import days
from operations.roster import begin_minute
from operations.schedule import KEY, acquire, release

MINUTE = 60000
RULE = '9000 UTC0 UTC * * * * *'
PAUSE = key_of('a') + ':freed:#pause'


def call(due, attempts=1, rule=RULE, host='web1'):
    return f'{due} {attempts} {rule}\n{host}\n'


def enlist(w, action, argument='', at=0, revision=5, text='', name='a'):
    return w.do('EVALSHA', w.server.sha['enlist'], 1, key_of(name), action, argument, at, revision, text)


def stored(w, name='a', suffix='schedule'):
    return w.do('GET', key_of(name) + ':freed:#' + suffix)


def definition(w):
    return stored(w).split(' ', 10)[10]


def store(w, last, before='0 0 - 0 -', rest='', name='a'):
    w.do('SET', key_of(name) + ':freed:#schedule', f'{last} {before} {RULE}\nweb1{rest}')


@test('enlist: a new job is due from the minute of the server, or the next if its host has begun that')
def _(w):
    now = begin_minute(w)
    w.pass_ms(MINUTE - 1)
    for at, since in ((0, now), (now, now), (now + MINUTE, now + MINUTE), (now + 5 * MINUTE, now + MINUTE)):
        w.do('FLUSHALL')
        equal(enlist(w, 'ask', call(now, 2), at), ['unclaimed' if since == now else 'done'])
        equal(stored(w), f'{since} 0 - 0 - {since} 0 - 0 - {RULE}\nweb1 since {since}/2')
    for ahead, since in ((MINUTE - 1, now + 2 * MINUTE - 2), (MINUTE, now + 2 * MINUTE - 1), (MINUTE + 1, now)):
        store(w, '7 1 0 1 a', rest=f' since {now + MINUTE - 1 + ahead}/1')
        enlist(w, 'keep', call(now))
        equal(stored(w), f'7 1 0 1 a 0 0 - 0 - {RULE}\nweb1 since {since}/1')
    refused(lambda: enlist(w, 'keep', 'x'), 'NETFLOCK bad request')
    equal(enlist(w, 'keep', call(now + 20 * MINUTE)), ['unclaimed'])
    w.do('SET', KEY, 'damaged')
    for action, reply in (('replace', ['unclaimed']), ('export', ['done', '']), ('import', ['done', '']),
                          ('describe', ['done']), ('running', ['done'])):
        equal([enlist(w, action, call(now), text='x'), stored(w)], [reply, 'damaged'])
    equal([enlist(w, 'shelve'), stored(w)], [['done'], None])


@test('enlist: each action replaces only the definitions that it may, and only new times begin anew')
def _(w):
    now, old = begin_minute(w), '9 UTC0 UTC @daily;@weekly'
    fewer, as_many, same_times = '9 UTC0 UTC @daily', '9 UTC0 UTC @hourly;@weekly', '8 UTC0 GMT @daily;@weekly'
    for action, rule, attempts, since in (('ask', as_many, 1, None), ('keep', as_many, 1, None),
                                          ('amend', fewer, 1, None),
                                          ('amend', as_many, 1, now), ('replace', fewer, 1, now),
                                          ('replace', old, 1, None), ('replace', old, 2, 6),
                                          ('amend', same_times, 1, 6),
                                          ('replace', old.replace('UTC0', 'CET-1'), 1, 6)):
        w.do('SET', KEY, f'7 0 - 0 - 7 0 - 0 - {old}\nweb2 since 6/1')
        equal(enlist(w, action, call(7, attempts, rule)), ['done' if since == now else 'unclaimed'])
        equal(definition(w), f'{rule}\nweb1 since {since}/{attempts}' if since else f'{old}\nweb2 since 6/1')
        equal(stored(w).split()[0], str(now if since == now else 7))
    # Another zone is an edit only on the host of the definition.
    equal([enlist(w, 'replace', call(7, 1, old)), definition(w)], [['done'], f'{old}\nweb1 since {now}/1'])
    equal(enlist(w, 'describe'), ['done', '@daily;@weekly'])
    store(w, '7 1 0 1 a')
    equal([enlist(w, 'replace', call(8)), definition(w)], [['unclaimed'], RULE + '\nweb1'])
    equal([enlist(w, 'drop'), enlist(w, 'describe'), enlist(w, 'ask', call(now))], 3 * [['done']])
    equal(stored(w), '7 1 0 1 a 0 0 - 0 - ')
    equal([enlist(w, 'keep', call(now)), definition(w)], [['unclaimed'], f'{RULE}\nweb1 since {now}/1'])


@test('enlist: more attempts revive a failure only within its grace')
def _(w):
    now = begin_minute(w)
    for age, used, attempts, is_revived in ((9000, 2, 3, True), (9001, 2, 3, False), (9001, 1, 3, True)):
        store(w, f'{now - age} {used} 1 1 a', rest=' since 6/2')
        equal(enlist(w, 'replace', call(now - age, attempts)), ['failed' if is_revived else 'done'])
        equal(definition(w).split()[-1], f'{6 if is_revived else now - age + 1}/{attempts}')
    store(w, '7 2 1 1 a', rest=' since 6/2')
    enlist(w, 'replace', call(7, 2, '8' + RULE))
    equal(definition(w).split()[-1], '6/2')


@test('enlist: the state of a due time follows from its claim and the pauses')
def _(w):
    now = begin_minute(w)
    here = '\n0 0 1 1\nweb1\n'
    for last, rest, pause, state in (
            ('8 1 0 1 a', '', '', 'done'), ('6 1 1 1 a', '', '', 'unclaimed'), ('7 0 - 0 -', '', '', 'unclaimed'),
            ('7 0 - 0 -', '', '7 8', 'paused'), ('7 1 0 1 a', '', '', 'done'), ('7 2 1 1 a', '', '', 'done'),
            ('7 2 - 1 a', '', '', 'done'), ('7 1 1 1 a', '', '', 'failed'), ('7 1 1 1 a', here, '', 'failed-here'),
            ('7 1 1 2 a', here, '', 'failed'), ('7 1 1 1 a', here.replace('web1', 'web2'), '', 'failed'),
            ('7 1 1 1 a', '', f'{now} {now + 1}\nann', 'open'), ('7 1 0 1 a', '', f'{now} {now + 1}\nann', 'done'),
            ('7 2 - 1 run', '', '', 'open'), ('7 2 1 1 run', '', '', 'done')):
        if 'run' in last:
            w.party('run').held()
        store(w, last, rest=rest)
        w.do('SET', PAUSE, pause)
        equal((last, enlist(w, 'keep', call(7, 2))), (last, [state]))
    # The times of a definition that is not stored do not widen the pause.
    w.do('SET', PAUSE, '9 20')
    equal([enlist(w, 'keep', call(9, 2, '9 UTC0 UTC @daily')), w.do('GET', PAUSE)], [['paused'], '9 20'])


@test('enlist: the pause of a crontab reaches a job only if the command has not')
def _(w):
    now = begin_minute(w)
    given, end = now - 2 * MINUTE, now + MINUTE
    pause, resume, late = f'{given} {end}\nann', f'{given} {given}\nann', given - MINUTE
    for is_new, own, text, expected in (
            (False, None, pause, pause), (False, None, 'x', None), (False, None, f'{given} {now}\nann', None),
            (False, None, f'{end} {end}\nann', None), (True, None, resume, None),
            (False, f'1 {late - 1}', pause, f'1 {late - 1} {pause}'), (False, f'1 {late}', pause, None),
            (False, f'1 {given + 1}\nbob', pause, None), (False, f'1 {now + 5}\nbob', pause, None),
            (False, f'1 {now + 5}\nbob', resume, None),
            (True, f'1 {given - 1}', pause, f'1 {given - 1} {pause}'), (True, f'1 {given}', pause, None),
            (True, f'1 {given + 1}\nbob', pause, f'1 {given + 1} {given + 1} {end}\nann'),
            (True, f'{given - 1} {now + 5}\nbob', pause, f'{given - 1} {end}\nann'),
            (True, f'{given} {now + 5}\nbob', pause, None), (True, f'1 {now + 5}\nbob', resume, f'1 {given}')):
        w.do('FLUSHALL')
        if not is_new:
            store(w, '7 1 0 1 a')
        if own:
            w.do('SET', PAUSE, own)
        enlist(w, 'keep', call(now), text=text)
        equal((is_new, own, w.do('GET', PAUSE)), (is_new, own, expected or own))


@test('enlist: a job is in use while it is held, shared, kept or waited for, and runs only where it has a lease')
def _(w):
    def states(host='web1'):
        return ' '.join(enlist(w, action, call(7, host=host))[0] for action in ('in_use', 'running'))

    equal(states(), 'done done')
    for limit, minhold, after_release in ((1, 0, 'done done'), (1, TTL, 'open done'), (0, TTL, 'open done')):
        w.do('FLUSHALL')
        run = w.party('run', limit=limit, minhold=minhold, host='web1', notes='d7\0')
        acquire(run, call(7))
        equal([states(), states('web2')], ['open open', 'open done'])
        run.call('release', run.tail(), run.fence, 'e', 'r0 0 0\0', 1, '', '', call(7))
        w.pass_ms(TTL - 1)
        equal(states(), after_release)
        w.pass_ms(1)
        equal(states(), 'done done' if limit else 'open done')
    w.do('FLUSHALL')
    now = w.server.now_ms()
    for position, due, state in ((9, now, 'done'), (9, now + 1, 'open'), (10, now + 1, 'done')):
        w.do('ZADD', key_of('a') + ':queue', *[word for i in range(11) for word in (i, f'w{i}')])
        w.do('DEL', key_of('a') + ':waiters')
        w.do('HSET', key_of('a') + ':waiters', f'w{position}', f'{due} 0: {run.tail()}')
        equal(enlist(w, 'in_use'), [state])
    w.do('SET', key_of('a'), 'foreign')
    equal(states(), 'done done')


@test('enlist: a job runs on a host until its lease ends, even if it is dropped or another host has the last claim')
def _(w):
    def running():
        return [host for host in ('web1', 'web2') if enlist(w, 'running', call(7, host=host)) == ['open']]

    for due, host in ((7, 'web1'), (8, 'web2')):
        acquire(w.party(host, limit=0, host=host, notes=f'd{due}\0'), call(due, host=host))
        w.pass_ms(TTL // 3)
    enlist(w, 'drop')
    for hosts in (['web1', 'web2'], ['web2'], []):
        equal(running(), hosts)
        w.pass_ms(TTL // 3)


@test('enlist: a block lies two minutes ahead, and is lifted by a later revision or when that time has passed')
def _(w):
    now = begin_minute(w)
    for due, blocked in ((7, now + 2 * MINUTE), (now + 3 * MINUTE, now + 3 * MINUTE)):
        store(w, f'{due} 2 3 4 a')
        for revision, kept in ((5, 5), (4, 5), (6, 6)):
            enlist(w, 'export', call(7), revision=revision)
            equal(stored(w), f'{blocked} 1 0 4 moved:{kept} {due} 2 3 4 a {RULE}\nweb1')
    for action, revision, due, is_lifted in (('keep', 6, now, False), ('ask', 6, now, False), ('amend', 6, now, True),
                                             ('replace', 5, now, False), ('replace', 5, now - 1, True)):
        store(w, f'{due} 1 0 4 moved:5', '7 1 0 4 a')
        equal(enlist(w, action, call(now + MINUTE), revision=revision), ['unclaimed' if is_lifted else 'done'])
        equal(stored(w).split()[4], 'a' if is_lifted else 'moved:5')
    for last, marked in ((None, '0 0 - 0 moved:0 0 0 - 0 - '), ('7 2 3 4 a', '7 2 3 4 moved:0 7 2 3 4 a '),
                         ('7 1 0 4 moved:5', '7 1 0 4 moved:5 0 0 - 0 - ')):
        w.do('FLUSHALL')
        if last:
            store(w, last)
        equal([enlist(w, 'shelve'), stored(w)], [['done'], marked])
    equal([acquire(w.party('late'), call(now, attempts, ''))[0] for attempts in (1, 0)], ['claimed', 'held'])


@test('enlist: a running job moves only if the runs of both may overlap, and a new time is due')
def _(w):
    for limit, action, due, before, reply, status in (
            (0, 'export', 8, '-', 'unclaimed', None), (2, 'export_shared', 8, '-', 'unclaimed', None),
            (0, 'export_shared', 7, '-', 'open', None), (0, 'export_shared', 8, '-', 'done', '0'),
            (0, 'export_shared', 8, '3', 'done', '3')):
        w.do('FLUSHALL')
        store(w, f'6 1 {before} 1 a')
        run = w.party('run', limit=limit)
        acquire(run, call(7))
        equal(enlist(w, action, call(due))[0], reply)
        equal(stored(w).split()[5:10],
              ['7', '1', status, str(run.fence), 'run'] if status else ['6', '1', before, '1', 'a'])
    store(w, '7 1 4 2 a', '6 1 3 1 b', '\n0 0 0')
    enlist(w, 'export_shared', call(8))
    equal(stored(w).split()[5:10], ['7', '1', '4', '2', 'a'])


@test('enlist: a counterpart inherits the claim, result, summary and pause, unless its own claim is as recent')
def _(w):
    now, summary, third_line = begin_minute(w), '1 2 3 0 0 0 - - 0 0 - - web1', '\n9 3 2 4\nweb1\njob\t'
    for own, kept, has_result in ((None, False, True), ('8 0 - 0 -', False, True), ('6 1 0 5 b', False, True),
                                  ('7 1 0 3 b', False, True), ('7 1 0 4 b', True, True), ('8 1 0 3 b', True, False)):
        w.do('FLUSHALL')
        store(w, '7 2 1 4 a', rest=' since 6/2' + third_line)
        w.do('MSET', PAUSE, f'1 {now + 5}\nann', key_of('a') + ':freed:#summary', summary)
        if own:
            store(w, own, own, name='b')
        equal(enlist(w, 'import', text=enlist(w, 'export', call(7))[1], name='b'), ['done', f'{now + 5} 7'])
        claim = own if kept else '7 2 1 4 a'
        equal(stored(w, 'b'), f'{claim} {claim} {RULE}\nweb1 since 6/2' + third_line * has_result)
        equal([stored(w, 'b', 'pause'), stored(w, 'b', 'summary')], [f'1 {now + 5}\nann', None if kept else summary])
    equal(enlist(w, 'import', name='c'), ['done', ''])
    w.do('SET', key_of('b') + ':freed:#output', 'text')
    equal(enlist(w, 'import', text=enlist(w, 'export', call(7), name='c')[1], name='b'), ['done', '0 0'])
    equal([days(w, 'b'), stored(w, 'b').split('\n')[1]], [{'schedule': None, 'output': 3000}, 'web1 since 6/2'])
    for name, settings, left in (('d', '5 ', 3000), ('e', f' {WEEK}', 7)):
        w.do('SET', key_of('a') + ':freed:#retention', settings)
        enlist(w, 'import', text=enlist(w, 'export', call(7))[1], name=name)
        equal(days(w, name)['summary'], left)


@test('enlist: the keys of a dropped job expire, and last again when it is listed')
def _(w):
    now = begin_minute(w)
    for chosen, lock, results, listed in ((None, 7, 7, 3000), (40, 40, 7, 3000), (20, 20, None, None)):
        w.do('FLUSHALL')
        run = w.party('run')
        acquire(run, call(7))
        release(run, call(7), 0)
        records, others = ('pause', 'pile', 'failures', 'retention'), ('summary', 'output', 'failure-output')
        for suffix in records + others:
            w.do('SET', key_of('a') + ':freed:#' + suffix, f' {chosen * WEEK // 7}' if chosen else ' ')
        enlist(w, 'drop')
        equal(days(w), {'': lock, 'schedule': 400, **dict.fromkeys(records, 7), **dict.fromkeys(others, results)})
        w.pass_ms(WEEK // 7)
        enlist(w, 'drop')
        equal(days(w)['pile'], 6)
        enlist(w, 'keep', call(now))
        equal(days(w), {'': 3000, 'schedule': None, **dict.fromkeys(records, 3000), 'pause': None,
                        **dict.fromkeys(others, listed)})
