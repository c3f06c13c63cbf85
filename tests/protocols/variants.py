#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Every broken variant of the scripts is caught (TAP).

usage: variants.py [part of a name]...

Each variant is one small wound to the real scripts.  The directed tests must
fail with it; a wound whose place is not in the scripts any more fails, too.
"""

import os
import subprocess
import sys

sys.dont_write_bytecode = True
from harness import HERE, OPERATIONS, Tap, make_temp_dir, scripts  # noqa: E402

# Name, what to replace by what, and the tests if they are not directed.py.  The text is that of build/lua/, which has
# the values of constants.
VARIANTS = [
    ('renew does not look at the attempt',
     "fast = fast and lock.id == id and lock.fence == fence and lock.state == 'h'\n"
     'and lock.ends > now\n',
     "fast = fast and lock.fence == fence and lock.state == 'h'\n"
     'and lock.ends > now\n'),
    ('renew does not look at the fence',
     'return holders.lasts(own) and own.fence == claim.fence',
     'return holders.lasts(own)'),
    ('renew makes a lease shorter',
     'if lock.ends < ends then lock.ends, lock.tail = ends, tail end',
     'lock.ends, lock.tail = ends, tail'),
    ('a LEASE beyond the ttl is stored with the shorter ttl',
     'if tonumber(ms) <= tonumber(ttl) then return tail end',
     'if true then return tail end'),
    ('renew revives what was given back',
     "return holder and (holder.state == 'h' or holder.state == 'p'",
     "return holder and (holder.state ~= 'r'"),
    ('what was killed does not keep a lock that was reset',
     "(own.state ~= 'r' or claim.killed)",
     "own.state ~= 'r'"),
    ('a reset holder renews',
     "(own.state ~= 'r' or claim.killed)",
     'true'),
    ('a renewal forgets who took the lock away',
     "own.state == 'r' and own.tail or claim.tail",
     'claim.tail'),
    ('a restore although somebody has had it since',
     'return tonumber(lock.fence) < fence end',
     'return true end'),
    ('nothing is restored',
     'return tonumber(lock.fence) < fence end',
     'return false end'),
    ('a reader comes back though somebody had it alone',
     'if tonumber(sum.alone) >= fence then return false end',
     ''),
    ('who shares comes back whatever room there is',
     ' and sharers.has_room(ctx, lock, claim.limit)',
     ''),
    ('a number comes back that another one had',
     'sharers.used_since(lock, claim.slot)',
     'false'),
    ('who gives way is not told',
     "'displaced')",
     "'nothing')"),
    ('others who share have no time to come back',
     'holders.hold_back(lock, claim.hold)',
     ''),
    ('release does not look at the attempt',
     'if lock.id == id then return lock end',
     "if lock.id ~= '-' then return lock end"),
    ('a release that finds nothing writes nothing',
     'grant.exclusive(lock, claim, {state = claim.state, fence = claim.fence, ends = now})',
     ''),
    ('a release whose reply was lost is a lost lock',
     "if not redis.call('GET', lock.key .. ':freed:' .. claim.id) then",
     'if true then'),
    ('a release wakes nobody',
     'store.write(lock)\n'
     "redis.pcall('PUBLISH', lock.key, 'free')",
     'store.write(lock)'),
    ('--min-hold does not count after a release',
     "if cools ~= '1' then lock.kept = 0 end",
     'lock.kept = 0'),
    ('--min-hold counts for what never ran',
     "if cools ~= '1' then lock.kept = 0 end",
     ''),
    ('--min-hold begins anew with each renewal',
     'math.max(0, math.min(claim.min_hold, over - now))',
     'claim.min_hold'),
    ('--min-hold counts from the message on',
     "return state ~= 'p' and request.min_hold > 0",
     'return request.min_hold > 0'),
    ('a newcomer overtakes who waits',
     "lock.shared == '-'\n"
     "and redis.call('ZCARD', lock.key .. ':queue') == 0",
     "lock.shared == '-'"),
    ('who is first is overtaken',
     'if head and head.id ~= request.id then return false end',
     ''),
    ('the dead stay at the head',
     'ctx.queue_budget = ctx.queue_budget - #waiter.keys\n'
     'scheduler.dequeue(ctx, waiter)',
     'return waiter'),
    ('who asks counts as dead',
     'if id == ctx.caller or waiter.due',
     'if waiter.due'),
    ('who tries once finds a lock busy that only the dead have',
     'if (ctx.queue_budget <= 0 or ctx.unfinished) and not',
     'if false and not'),
    ('who is silent is waited for',
     'waiter.due >= now and queue.subscribed(waiter)',
     'queue.subscribed(waiter)'),
    ('who does not listen is waited for',
     ' and queue.subscribed(waiter) ~= false',
     ''),
    ('the dead are removed without end',
     'if ctx.queue_budget <= 0 then return nil end',
     ''),
    ('readers are let in without end',
     'ctx.queue_budget = ctx.queue_budget - 5 * #head.keys',
     ''),
    ('fences go by the clock alone',
     'if last >= fence then fence = last + 1 end',
     ''),
    ('places go by the clock alone',
     'if last < store.now_us + 86400000000 then order = math.max(order, last + 1) end',
     ''),
    ('who was sent home comes back',
     "if order <= cancelled then return {'home', i, by} end",
     ''),
    ('who waits is not told of a new head',
     "queue.notify(head, 'head ' .. scheduler.next_change(ctx, head))",
     ''),
    ('who waits is granted the lock unheard',
     "or not queue.notify(head, 'granted ' .. fence) then return end",
     'then return end'),
    ('nobody holds back for whom waiters knew',
     "and require('knew').hold_back(lock, request, i) then",
     'and false then'),
    ('a clock set back prolongs leases',
     'holders.shorten(lock)\n'
     'return not store.is_free(lock)',
     'return true'),
    ('one limit does not count for the others',
     "if limit ~= '0' then lowest = math.min(lowest, tonumber(limit)) end",
     ''),
    ('the own limit does not count',
     '(limit == 0 or count < limit)',
     'true'),
    ('two holders have the same number',
     "request.slot or (string.find(sum.slots, '[^1]') or #sum.slots + 1) - 1",
     'request.slot or 0'),
    ('a number is not free again',
     'mark(sum, holder.shared, digit or FREED)',
     ''),
    ('a reset frees a held lock at once',
     'if force or holder.ends <= now then',
     'if true then'),
    ('a reset tells nobody',
     "queue.notify(request, back and 'released' or 'revoked ' .. by)",
     ''),
    ('a reset of one name leaves the others',
     'if own and own.fence == holder.fence then',
     'if own and key == holder.key then'),
    ('a reset run counts as a success',
     'not lost and not outcome.reset and',
     'not lost and'),
    ('a lost run counts as a success',
     'not lost and not outcome.reset and',
     'not outcome.reset and'),
    ('an older success takes the place of a newer one',
     'if known and last > wanted and last <= now then return end',
     ''),
    ('a success is remembered for a week only',
     'math.max(known and run.kept or 0, now + period + store.WEEK)',
     'now + store.WEEK'),
    ('a success counts for ever',
     '(wanted > now and -apart or apart) < tonumber(period) and ',
     ''),
    ('a nested netflock waits for itself',
     "request.chain ~= '' and nested(",
     'false and nested('),
    ('the history grows',
     "if count > most then redis.pcall('LTRIM', list, '0', most - 1) end",
     ''),
    ('a failing history fails the release',
     "local count = redis.pcall('LPUSH', list, text)",
     "local count = redis.call('LPUSH', list, text)"),
    ('a lock expires before its lease',
     "local life = till - now > WEEK",
     "local life = false"),
    ('a full server fails a renewal',
     "redis.call('PEXPIRE', r.key, life)\n"
     "redis.call('SET', r.key, r.text, 'PX', life)",
     "return redis.call('SET', r.key, r.text, 'PX', life)"),
    ('a lock of another edition is overwritten',
     "string.match(text, '^2 (%a)",
     "string.match(text, '^%d (%a)"),
    ('a key of another type is taken for no lock',
     'if not text then\n'
     'lock = {',
     "if type(text) ~= 'string' then\n"
     'lock = {'),
    ('a full server accepts new requests',
     'local full = resharding.out_of_memory()',
     'local full = nil'),
    ('an importing slot counts as stable',
     " or string.find(absent, '^[^{]*{}') then return nil end",
     " or redis.pcall('TYPE', absent).ok then return nil end", 'resharding.py'),
    ('a success is released in a moving slot',
     'if not held then return moving end',
     '', 'resharding.py'),
    ('a renewal in a moving slot creates the sorted set of leases',
     'if not score then return nil end',
     'score = score or ends', 'resharding.py'),
    ('a renewal in a moving slot leaves the score',
     'math.max(score, ends)',
     'score', 'resharding.py'),
]


def flat(text):
    """As the build leaves it: no comments, no indentation."""
    lines = [line.strip() for line in text.split('\n')]
    return '\n'.join(line for line in lines if not line.startswith('--'))


def wound(directory, old, new):
    """Write all scripts with OLD replaced; how many were changed."""
    changed = 0
    for op, source in scripts().items():
        hurt = source.replace(flat(old), flat(new))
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
    tap = Tap()
    # Else every variant would seem to be caught.
    wound(directory, '', '')
    for word in words:
        if not any(word in variant[0] for variant in VARIANTS):
            tap.line(False, 'there is no variant: ' + word)
    sound, found = passes(directory, 'directed.py')
    tap.line(sound, 'the scripts as they are pass', found)
    for name, old, new, *program in VARIANTS:
        if words and not any(word in name for word in words):
            continue
        if not wound(directory, old, new):
            tap.line(False, name, 'not found in the scripts: ' + flat(old))
            continue
        survived, found = passes(directory, *program or ['directed.py'])
        tap.line(not survived, 'broken variant is caught: ' + name, found)
    tap.finish()


if __name__ == '__main__':
    main()
