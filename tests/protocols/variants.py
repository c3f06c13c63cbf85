#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Every broken variant of the scripts is caught (TAP).

usage: variants.py [part of a name]...

Each variant is one small wound to the real scripts.  The test that it names
must fail with it; a wound whose place is not in the scripts any more fails, too.
"""

import os
import re
import subprocess
import sys

sys.dont_write_bytecode = True
from harness import HERE, OPERATIONS, Tap, make_temp_dir, scripts  # noqa: E402

RESHARDING = 'resharding.py'
# Name, what to replace by what, and the test that catches it: part of a sentence of directed.py, or RESHARDING.
# The text is that of build/lua/, which has the values of constants.
VARIANTS = [
    ('a due time is claimed twice',
     'call.due - due > 0',
     'call.due - due >= 0',
     'the key has the two latest claims'),
    ('an earlier due time is claimed',
     'call.due - due > 0',
     'call.due ~= due',
     'the key has the two latest claims'),
    ('a success is attempted again',
     " and status ~= '0'", '',
     'attempts end with a success'),
    ('a crontab starts what is older than its definition',
     'call.due - define() < 0', 'not define()',
     'nothing before the minute of a definition'),
    ('a job is dropped before a new version has named its jobs',
     "if not listed then return '' end", "listed = listed or ''",
     'nothing is dropped while a live version'),
    ('a job that was dropped in a race stays unwatched',
     'then invalidate(live) end', 'then end',
     'arrives during a drop'),
    ('a paused job starts',
     'text and paused(call, text) or ', '',
     'the key has each pause'),
    ('a rerun withdraws a later claim',
     'then due = claimed end', "then job.last = due .. ' 0 - 0 -' end",
     'a rerun is a further attempt'),
    ('sharers run two attempts at once',
     ' and not shares', '',
     'a sharer starts the next attempt only'),
    ('a granted waiter does not check the claim',
     "(not own or own.state == 'p') and unnecessary",
     'not own and unnecessary',
     'a waiter claims when it confirms'),
    ('any abandoned attempt withdraws the claim',
     'if own then job.last = job.before end',
     'job.last = job.before',
     'an abandoned attempt loses its locks'),
    ('the fast path ignores the cron options',
     'reply = unnecessary()', '',
     'a try has the same result on both paths'),
    ('the fast path records no success',
     "if once and i == 1 then require('successes').store(lock, lock, once, waited) end", '',
     'a release has the same result on both paths'),
    ('a repeated try is taken for a new one',
     ' and lock.id ~= id', '',
     'a repeated try keeps its fence'),
    ('a summary is created in a moving slot',
     "if type(text) == 'table' or not text and ",
     "if type(text) == 'table' or false and ",
     RESHARDING),
    ('a run is counted again when it is archived',
     'if last <= event.unless_after then',
     'if true then',
     'a repeated release is counted once'),
    ('cancelling one waiter cancels the earlier ones',
     'tonumber(all or order)',
     'tonumber(order)',
     'TOKEN cancels only its waiters'),
    ('renew does not look at the attempt',
     "fast = fast and lock.id == id and lock.fence == fence and lock.state == 'h'\n"
     'and lock.ends > now\n',
     "fast = fast and lock.fence == fence and lock.state == 'h'\n"
     'and lock.ends > now\n',
     'two attempts exclude each other, whatever their token is'),
    ('renew does not look at the fence',
     'return holders.lasts(own) and own.fence == claim.fence',
     'return holders.lasts(own)',
     'a holder whom such a server grants the lock once more has lost it'),
    ('renew makes a lease shorter',
     'if lock.ends < ends then lock.ends, lock.tail = ends, tail end',
     'lock.ends, lock.tail = ends, tail',
     'LEASE sets the length of one lease, and the next renewal has the ttl again'),
    ('a LEASE beyond the ttl is stored with the shorter ttl',
     'if tonumber(ms) <= tonumber(ttl) then return tail end',
     'if true then return tail end',
     'a LEASE beyond the ttl is not cut as if the clock had been set back'),
    ('renew revives what was given back',
     "return holder and (holder.state == 'h' or holder.state == 'p'",
     "return holder and (holder.state ~= 'r'",
     'one release grants to all readers at the head'),
    ('what was killed does not keep a lock that was reset',
     "(own.state ~= 'r' or claim.killed)",
     "own.state ~= 'r'",
     'a revoked lease is kept while what was killed runs on, and stays revoked'),
    ('a reset holder renews',
     "(own.state ~= 'r' or claim.killed)",
     'true',
     'LEASE counts for a lease that is restored, but does not undo a reset'),
    ('a renewal forgets who took the lock away',
     "own.state == 'r' and tail_after_reset(own, claim) or claim.tail",
     'claim.tail',
     'who took a lock away is told also after its holder has renewed it'),
    ('a restore although somebody has had it since',
     'return tonumber(lock.fence) < fence end',
     'return true end',
     'two attempts exclude each other, whatever their token is'),
    ('nothing is restored',
     'return tonumber(lock.fence) < fence end',
     'return false end',
     'each of several holders has the least number that is free'),
    ('a reader comes back though somebody had it alone',
     'if tonumber(sum.alone) >= fence then return false end',
     '',
     'who shared a lock does not come back if somebody has had it alone since'),
    ('who shares comes back whatever room there is',
     ' and sharers.has_room(ctx, lock, claim.limit)',
     '',
     'no more come back than the limits allow'),
    ('a number comes back that another one had',
     'sharers.used_since(lock, claim.slot)',
     'false',
     'readers and slots come back though one more came meanwhile'),
    ('who gives way is not told',
     "'displaced')",
     "'nothing')",
     'a holder of several names hears that he was displaced in any of them'),
    ('others who share have no time to come back',
     'holders.hold_back(lock, claim.hold)',
     '',
     'who comes back first leaves the others who shared the lock time to do so'),
    ('release does not look at the attempt',
     'if lock.id == id then return lock end',
     "if lock.id ~= '-' then return lock end",
     'a busy reply says who has it, for how long, and how many wait'),
    ('a release that finds nothing writes nothing',
     'grant.exclusive(lock, claim, {state = claim.state, fence = claim.fence, ends = now})',
     '',
     '--min-hold survives a server that forgot it, if its holder lives'),
    ('a release whose reply was lost is a lost lock',
     "if not redis.call('GET', lock.key .. ':freed:' .. claim.id) then",
     'if true then',
     'once per day: a success that is told again counts only once'),
    ('a release wakes nobody',
     'store.write(lock)\nend\n'
     "redis.pcall('PUBLISH', lock.key, 'free')",
     'store.write(lock)\nend',
     'who waits although the server lost his place hears when the lock is free'),
    ('--min-hold does not count after a release',
     "if cools ~= '1' then lock.kept = 0 end",
     'lock.kept = 0',
     'an ancestor that has released keeps nobody out as nested'),
    ('--min-hold counts for what never ran',
     "if cools ~= '1' then lock.kept = 0 end",
     '',
     '--min-hold is over for a long run, a command not found, a lost lock'),
    ('--min-hold begins anew with each renewal',
     'math.max(0, math.min(claim.min_hold, over - now))',
     'claim.min_hold',
     '--min-hold survives a server that forgot it, if its holder lives'),
    ('--min-hold counts from the message on',
     "return state ~= 'p' and request.min_hold > 0",
     'return request.min_hold > 0',
     '--min-hold does not count for who was granted the lock and never came'),
    ('a newcomer overtakes who waits',
     "lock.id ~= id\n"
     "and redis.pcall('ZCARD', lock.key .. ':queue') == 0",
     "lock.id ~= id",
     'all names or none'),
    ('who is first is overtaken',
     'if head and head.id ~= request.id then return false end',
     '',
     'neither readers nor writers starve: newcomers of either kind wait'),
    ('the dead stay at the head',
     'ctx.queue_budget = ctx.queue_budget - #waiter.keys\n'
     'scheduler.dequeue(ctx, waiter)',
     'return waiter',
     'a waiter killed while it is head is passed over'),
    ('who asks counts as dead',
     'if id == ctx.caller or waiter.due',
     'if waiter.due',
     'the asker counts as live, subscribed or not'),
    ('who tries once finds a lock busy that only the dead have',
     'if (ctx.queue_budget <= 0 or ctx.unfinished) and not',
     'if false and not',
     '... and whoever tries once then gets it'),
    ('who is silent is waited for',
     'waiter.due >= now and queue.subscribed(waiter)',
     'queue.subscribed(waiter)',
     'silent waiters hold up who comes after them for 5 s each'),
    ('who does not listen is waited for',
     ' and queue.subscribed(waiter) ~= false',
     '',
     'a waiter killed while it is head is passed over'),
    ('the dead are removed without end',
     'if ctx.queue_budget <= 0 then return nil end',
     '',
     'the dead who waited for 100 names are removed a few at a time'),
    ('readers are let in without end',
     'ctx.queue_budget = ctx.queue_budget - 5 * #head.keys',
     '',
     'a release grants the lock to a hundred readers'),
    ('fences go by the clock alone',
     'if last >= fence then fence = last + 1 end',
     '',
     'the fence number rises with every grant'),
    ('places go by the clock alone',
     'if last < store.now_us + 86400000000 then order = math.max(order, last + 1) end',
     '',
     'one release grants to all readers at the head'),
    ('who was sent home comes back',
     "if by then return {'home', i, by} end",
     '',
     'reset can send home who waits'),
    ('who waits is not told of a new head',
     "queue.notify(head, 'head ' .. scheduler.next_change(ctx, head))",
     '',
     'a pending grantee that dies is passed over after 5 s, and keeps its number'),
    ('who waits is granted the lock unheard',
     "or not queue.notify(head, 'granted ' .. fence) then return end",
     'then return end',
     'one release grants to all readers at the head'),
    ('nobody holds back for whom waiters knew',
     "and require('knew').hold_back(lock, request, i) then",
     'and false then',
     'a clock set back makes no lock be held back for longer'),
    ('a clock set back prolongs leases',
     ' or store.shorten(lock) and store.is_free(lock)',
     '',
     'a clock set back makes no lock be held back for longer'),
    ('one limit does not count for the others',
     "if limit ~= '0' then lowest = math.min(lowest, tonumber(limit)) end",
     '',
     'neighbours that are compatible enter together, in order, and no others'),
    ('the own limit does not count',
     '(limit == 0 or count < limit)',
     'true',
     'readers hold together, a writer alone'),
    ('two holders have the same number',
     "request.slot or (string.find(sum.slots, '[^1]') or #sum.slots + 1) - 1",
     'request.slot or 0',
     'each of several holders has the least number that is free'),
    ('a number is not free again',
     'mark(sum, holder.shared, digit or FREED)',
     '',
     'each of several holders has the least number that is free'),
    ('a reset frees a held lock at once',
     'if force or holder.ends <= now then',
     'if true then',
     'once per day: a run that failed,'),
    ('a reset tells nobody',
     "queue.notify(request, back and 'released' or 'revoked ' .. by)",
     '',
     "a script's lease is free at once when it is given back from outside"),
    ('a reset of one name leaves the others',
     'if own and own.fence == holder.fence then',
     'if own and key == holder.key then',
     'who knows one of several names gives back all of them'),
    ('a reset run counts as a success',
     'not lost and not outcome.reset and',
     'not lost and',
     'once per day: a run that failed,'),
    ('a lost run counts as a success',
     'not lost and not outcome.reset and',
     'not outcome.reset and',
     'once per day: a run that failed,'),
    ('an older success takes the place of a newer one',
     'if known and last > wanted and last <= now then return false end',
     '',
     'once per day: of runs that overlap the one that was wanted last counts'),
    ('a success is remembered for a week only',
     'math.max(known and stored.kept or 0, now + period + 604800000)',
     'now + 604800000',
     'once per month: the success'),
    ('a success counts for ever',
     '(wanted > now and -apart or apart) < tonumber(period) and ',
     '',
     'once per day: what counts is when it was wanted, to the millisecond'),
    ('a nested netflock waits for itself',
     "request.chain ~= '' and nested(",
     'false and nested(',
     'a request that an ancestor keeps out is nested, and writes nothing'),
    ('the history grows',
     "if count > most then redis.pcall('LTRIM', list, '0', most - 1) end",
     '',
     'history: of those who share a lock there are as many runs as of others'),
    ('a failing history fails the release',
     "local count = redis.pcall('LPUSH', list, text)",
     "local count = redis.call('LPUSH', list, text)",
     'history: a key of another type is left alone, and nothing fails'),
    ('a lock expires before its lease',
     "if needed <= 604800000 then",
     "if true then",
     'the lock is kept 7 days, never less than a lease; the queue 10 minutes'),
    ('a full server fails a renewal',
     "redis.call('PEXPIRE', r.key, life)\n"
     "redis.call('SET', r.key, r.text, 'PX', life)",
     "return redis.call('SET', r.key, r.text, 'PX', life)",
     'out of memory: renewal, hand-over,'),
    ('a lock of another edition is overwritten',
     "string.match(text, '^2 (%a)",
     "string.match(text, '^%d (%a)",
     'a key of another type, of'),
    ('a key of another type is taken for no lock',
     'if not text then\n'
     'lock = {',
     "if type(text) ~= 'string' then\n"
     'lock = {',
     'a key of another type, of'),
    ('a full server accepts new requests',
     'local full = resharding.out_of_memory()',
     'local full = nil',
     'out of memory: a new request is refused and leaves nothing'),
    ('an importing slot counts as stable',
     " or string.find(absent, '^[^{]*{}') then return nil end",
     " or redis.pcall('TYPE', absent).ok then return nil end",
     RESHARDING),
    ('a success is released in a moving slot',
     'if moving and (not held or once',
     'if moving and (not held',
     RESHARDING),
    ('a renewal in a moving slot creates the sorted set of leases',
     'if not score then return nil end',
     'score = score or ends',
     RESHARDING),
    ('a renewal in a moving slot leaves the score',
     'math.max(score, ends)',
     'score',
     RESHARDING),
]


def flat(text, script=''):
    """As the build leaves it in SCRIPT: no comments, no indentation, and some functions as variables."""
    text = re.sub(r'(\w+)\.(\w+)', lambda m: m.expand(r'\1_\2') if m.expand(r'local \1_\2\n') in script else m[0], text)
    lines = [line.strip() for line in text.split('\n')]
    return '\n'.join(line for line in lines if not line.startswith('--'))


def wound(directory, old, new):
    """Write all scripts with OLD replaced; how many were changed."""
    changed = 0
    for op, source in scripts().items():
        hurt = source.replace(flat(old, source), flat(new, source))
        changed += hurt != source
        with open(os.path.join(directory, op + '.lua'), 'w') as f:
            f.write(hurt)
    return changed


def passes(directory, program, *words):
    """Whether PROGRAM finds nothing."""
    child = subprocess.Popen(
        [sys.executable, os.path.join(HERE, program), '--fail-fast', *words],
        env=dict(os.environ, NETFLOCK_LUA=directory),
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    try:
        output, _ = child.communicate()
    finally:
        # Interrupted: let it clean up after itself.
        child.terminate()
        child.wait()
    if child.returncode not in (0, 1):
        raise RuntimeError(output)
    lines = [line for line in output.splitlines()
             if line.startswith('not ok')]
    return child.returncode == 0, lines[0] if lines else output[-300:]


def main():
    words = sys.argv[1:]
    directory = make_temp_dir()
    tap = Tap(timed=True)
    # Else every variant would seem to be caught.
    wound(directory, '', '')
    for word in words:
        if not any(word in variant[0] for variant in VARIANTS):
            tap.check(False, 'there is no variant: ' + word)
    sentences = {variant[3] for variant in VARIANTS} - {RESHARDING}
    sound, found = passes(directory, 'directed.py', *sentences)
    tap.check(sound, 'the scripts as they are pass', found)
    for name, old, new, test in VARIANTS:
        if words and not any(word in name for word in words):
            continue
        if not wound(directory, old, new):
            tap.check(False, name, 'not found in the scripts: ' + flat(old))
            continue
        command = [test] if test == RESHARDING else ['directed.py', test]
        survived, found = passes(directory, *command)
        tap.check(not survived, 'broken variant is caught: ' + name)
        tap.note(found)
    sys.exit(tap.finish())


if __name__ == '__main__':
    main()
