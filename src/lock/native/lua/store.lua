-- SPDX-License-Identifier: MIT
-- Read and write records.  A lock is the record in its main key; its `text` is nil while that key
-- does not exist.  A sharer's record points to its lock with `lock`.

local now = require('clock').now
local record = require('record')

local WEEK = 604800000

-- The lock in KEY, cached in LOCKS; false if the key holds something else.  A key that this user
-- may not read is an error, unless it is OPTIONAL.
local function read(locks, key, optional)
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
  locks[key] = lock
  return lock
end

-- Whether LOCK has no exclusive holder, and neither --min-hold nor a hold-back keeps it.
local function is_free(lock)
  return (lock.ends <= now or lock.state == record.ENDED or lock.state == record.VACANT)
    and lock.kept <= now
end

-- Write a lock (rules.md: one text) or a sharer.  The keys last a week, or as long as a lease or
-- `needed` requires.  If a full server refuses a REFUSABLE write, the error is returned; any other
-- write begins with a command that it still allows (rules.md: a full server).
local function write(r, refusable)
  local till = math.max(r.ends, r.kept, r.needed or 0)
  if r.lock or r.shared ~= '-' then
    local lock = r.lock or r
    till = math.max(till, lock.last_end or require('parts').score(r.key .. ':leases', -1))
    lock.last_end = till
  end
  local life = till - now > WEEK and string.format('%.0f', math.min(till - now, 1e15))
    or '604800000'
  r.text = record.encode(r)
  if r.lock then
    redis.call('PEXPIRE', r.key, life)
    redis.call('HSET', r.key .. ':holders', r.id, r.text)
    redis.call('ZADD', r.key .. ':leases', math.max(r.ends, r.kept) .. '', r.id)
    redis.call('PEXPIRE', r.key .. ':holders', life)
    redis.call('PEXPIRE', r.key .. ':leases', life)
    return
  end
  local reply = redis.pcall('SET', r.key, r.text, 'PX', life)
  if not reply.err then return end
  if refusable and string.find(reply.err, 'OOM', 1, true) then return reply end
  redis.call('PEXPIRE', r.key, life)
  redis.call('SET', r.key, r.text, 'PX', life)
end

return {WEEK = WEEK, read = read, is_free = is_free, write = write}
