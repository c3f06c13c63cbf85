-- SPDX-License-Identifier: MIT
-- The server's time and records, as one request sees them.  A lock is the record in its main key;
-- its `text` is nil while that key does not exist.  A sharer's record has its lock in `lock`.

local record = require('record')
local retention = require('retention')

-- Servers refuse TIME in words of their own, so name it.  Every script loads this module before
-- its first statement, where `return` ends the script (assemble.sh).
local time = redis.pcall('TIME')
if time.err then return {err = time.err .. ' [TIME]'} end
local now_us = time[1] * 1000000 + time[2]
local now = (now_us - now_us % 1000) / 1000  -- in ms
local store = {
  QUEUE_BUDGET = 500,
  now = now, now_us = now_us,
}

-- The lock in KEY, cached in LOCKS; false if the key holds something else.  A key that only stored
-- data names is OPTIONAL: it may be forbidden or damaged, and that must not fail the request.
function store.read(locks, key, optional)
  if locks[key] ~= nil then return locks[key] end
  local text, lock = redis.pcall('GET', key), false
  if not text then
    lock = {key = key, state = record.VACANT, fence = '0', ends = 0, kept = 0, shared = '-',
      tail = record.NOBODY, id = '-'}
  elseif type(text) == 'string' then
    lock = record.decode(text, key) or false
  elseif not optional and not string.find(text.err, '^WRONGTYPE') then
    redis.call('GET', key)  -- raises the same error
  end
  locks[key] = lock and not (optional and require('parts').foreign(key)) and lock
  return locks[key]
end

-- All mutable state of a request that has left the fast path.  LOCKS has the locks of all KEYS.
-- CALLER is the id of the client that sent an acquire.
function store.context(locks, caller)
  return {
    lock = function(_, key) return store.read(locks, key, true) end, locks = locks, caller = caller,
    waiters = {},  -- by id: the waiters that have been read
    blocked = {},  -- by id: those that must wait, until somebody leaves a queue
    changed = {},  -- by key: the locks whose queue must be served
    serving = false,  -- the key whose queue is being served
    -- The work that is left for other clients (rules.md: a little at a time).
    queue_budget = store.QUEUE_BUDGET,  -- per key, a dead waiter costs 1 and a grant 5
    expiry_budget = 100000,  -- an expired sharer costs 1000 and the length of SHARED
    unfinished = false,  -- some sharers are left for the next request to check
  }
end

-- Whether LOCK has no exclusive holder, and neither --min-hold nor a hold-back keeps it.
function store.is_free(lock)
  return (lock.ends <= now or lock.state == record.ENDED or lock.state == record.VACANT)
    and lock.kept <= now
end

-- Write a lock (rules.md: one text) or a sharer.  Its keys last at least until `needed`, if that is
-- set.  On a full server, the write begins with a command that it still allows
-- (rules.md: a full server).
function store.write(r)
  local life = retention.record(r, now)
  r.text = record.encode(r)
  if r.lock then
    if r.lock.life ~= life then redis.call('PEXPIRE', r.key, life) end
    r.lock.life = life
    redis.call('HSET', r.key .. ':holders', r.id, r.text)
    redis.call('ZADD', r.key .. ':leases', math.max(r.ends, r.kept) .. '', r.id)
    redis.call('PEXPIRE', r.key .. ':holders', life)
    redis.call('PEXPIRE', r.key .. ':leases', life)
    return
  end
  r.life = life
  if not redis.pcall('SET', r.key, r.text, 'PX', life).err then return end
  redis.call('PEXPIRE', r.key, life)
  redis.call('SET', r.key, r.text, 'PX', life)
end

-- Cut a lease that is longer than its ttl; true if it was (rules.md: a clock set back).
function store.shorten(holder)
  local _, ttl, _, min_hold = record.split_tail(holder.tail)
  if not ttl then return false end
  local ends, kept = now + ttl, now + min_hold
  if holder.ends <= ends and holder.kept <= kept then return false end
  holder.ends, holder.kept = math.min(holder.ends, ends), math.min(holder.kept, kept)
  store.write(holder)
  return true
end

-- Whether the main record keeps everybody out.
function store.is_taken(lock)
  return not (store.is_free(lock) or store.shorten(lock) and store.is_free(lock))
end

return store
