# SPDX-License-Identifier: MIT
"""The failures of single jobs of a crontab (rules.md: a failing job hands over)."""

import hashlib

from harness import equal, test
from operations.roster import KEY, register, roster, visit

JOBS = ['sync-1 +2', 'other']


def begin(w, *standbys):
    register(w, 'a.0', ''.join(job + '\n' for job in JOBS))
    for host in standbys:
        visit(w, 'a.0', host)


def report(w, host, signs):
    """The first job has these results, and the other one succeeds.  Returns the hosts that should get a turn."""
    results = ''.join(f'{sign}0 {JOBS[0]}\n+1 {JOBS[1]}\n' for sign in signs)
    untried = roster(w, 'report', host, 'a.0', results).get('catalog', '')  # the first result of any operation
    return sorted(line.split()[1] for line in untried.splitlines())


def hand_over(w, host, successor):
    equal(roster(w, 'hand_over', host, 'a.0', '0 ' + successor)['word'], 'ok')


@test('streaks: only three failures in a row on the active host count, and a success anywhere ends them')
def _(w):
    begin(w, 'web2')
    equal(report(w, 'web1', '--+--==='), [])
    equal(report(w, 'web2', '---'), [])
    equal(report(w, 'web1', '-'), ['web2'])
    report(w, 'web2', '+')
    equal(report(w, 'web1', '--'), [])


@test('streaks: each host has one turn, until the job has succeeded')
def _(w):
    begin(w, 'web2', 'web3')
    equal(report(w, 'web1', '---'), ['web2', 'web3'])
    hand_over(w, 'web1', 'web2')
    equal(report(w, 'web2', '--'), [])
    equal(report(w, 'web2', '-'), ['web3'])
    hand_over(w, 'web2', 'web3')
    equal(report(w, 'web3', '------'), [])
    equal(report(w, 'web3', '+---'), ['web1', 'web2'])


@test('streaks: a successor that hands back has had its turn, but not one that never came')
def _(w):
    begin(w, 'web2')
    report(w, 'web1', '---')
    hand_over(w, 'web1', 'web2')
    revision, _, updated = w.do('HGET', KEY, 'state').split()[:3]
    roster(w, 'take', 'web1', 'a.0', revision, updated)
    equal(report(w, 'web1', '--'), [])
    equal(report(w, 'web1', '-'), ['web2'])
    hand_over(w, 'web1', 'web2')
    hand_over(w, 'web2', 'web1')
    equal(report(w, 'web1', '---'), [])


@test('streaks: the host that has handed over counts as failing, but may get the crontab back')
def _(w):
    begin(w, 'web2')
    report(w, 'web1', '---')
    hand_over(w, 'web1', 'web2')
    entries = [line.split() for line in w.do('HGET', KEY, 'members').splitlines()]
    equal({words[-1]: words[3:5] for words in entries}, {'web1': ['3', '-'], 'web2': ['0', '-']})


@test('streaks: ever new hosts do not keep the crontab moving')
def _(w):
    begin(w)
    for number in range(1, 9):
        host, successor = f'web{number}', f'web{number + 1}'
        visit(w, 'a.0', successor)
        equal(report(w, host, '---'), [successor] if number < 8 else [])
        hand_over(w, host, successor)


@test('streaks: a job that is dropped is forgotten')
def _(w):
    begin(w)
    report(w, 'web1', '---')
    register(w, 'b.0', 'other\n')
    visit(w, 'b.0', 'web2')
    equal(report(w, 'web1', '='), [])
    equal(w.do('HGET', KEY, 'streaks'), '')


@test('streaks: the field has a hash of each host that had its turn, up to eight, and only own failures count')
def _(w):
    own = hashlib.sha1(b' web1').hexdigest()[:8] + ','
    begin(w, 'web2')
    for host, others, stored, untried in ((own, 6, 1, ['web2']), (own, 7, 1, []), (own, 8, 0, []),
                                          ('00000000,', 0, 0, [])):
        tried = ''.join(f'{number:08},' for number in range(others))
        w.do('HSET', KEY, 'streaks', f'3 {host} {tried} {JOBS[0]}\n')
        equal(report(w, 'web1', '-' if host == own else '='), untried)
        equal(w.do('HGET', KEY, 'streaks'), f'{3 + (host == own)} {host} {tried}{own * stored} {JOBS[0]}\n')
    roster(w, 'report', 'web1', 'a.0', 3 * f'-0 {JOBS[0]}\n')
    hand_over(w, 'web1', 'web2')
    equal(w.do('HGET', KEY, 'members').splitlines()[1].split()[3:5], ['3', '0'])
