-- SPDX-License-Identifier: MIT
-- The locks and sharers on the server, as one request sees them.  A lock is the record in its main key.

local now = require('storage/clock').now
local record = require('storage/record')

local locks = {}  -- by key

-- The lock in KEY; false if the key holds something else.  A key that only stored data names is
-- OPTIONAL: it may be forbidden or damaged, and that must not fail the request.
local function read(key, optional)
  if locks[key] ~= nil then return locks[key] end
  local text, lock = redis.pcall('GET', key), false
  if not text then
    lock = {key = key, state = record.VACANT, fence = '0', ends = 0, kept = 0,
      tail = require('storage/tail_writer').nobody()}
  elseif type(text) == 'string' then
    lock = record.decode(text, key) or false
  elseif not optional and not text.err:find('^%-?WRONGTYPE') then  -- Dragonfly keeps the '-'
    redis.call('GET', key)  -- raises the same error
  end
  if lock and optional and require('storage/parts').foreign(key) then lock = false end
  locks[key] = lock
  return lock
end

-- A list of the locks in KEYS; or nil and the reply 'foreign'.
local function read_all()
  local list = {}
  for i = 1, #KEYS do
    list[i] = read(KEYS[i])
    if not list[i] then return nil, require('storage/parts').refuse(KEYS[i]) end
  end
  return list
end

-- Write a lock (rules.md: one text) or a sharer.  On a full server, the write begins with a command
-- that it still allows (rules.md: a full server).  A lock remembers the `life` that its key was given.
local function write(holder)
  local key, life = holder.key, require('storage/retention').of_record(holder)
  holder.text = record.encode(holder)
  if holder.lock then
    if holder.lock.life ~= life then redis.call('PEXPIRE', key, life) end
    holder.lock.life = life
    redis.call('HSET', key .. ':holders', holder.tail.id, holder.text)
    redis.call('ZADD', key .. ':leases', tostring(math.max(holder.ends, holder.kept)), holder.tail.id)
    redis.call('PEXPIRE', key .. ':holders', life)
    redis.call('PEXPIRE', key .. ':leases', life)
    return
  end
  holder.life = life
  if redis.pcall('SET', key, holder.text, 'PX', life).err then
    redis.call('PEXPIRE', key, life)
    require('storage/expiring').set(key, holder.text, life)
  end
end

-- Whether LOCK has no exclusive holder, and neither --min-hold nor a hold-back keeps it.
local function is_free(lock)
  local released = lock.state == record.ENDED or lock.state == record.VACANT
  return (released or lock.ends <= now) and lock.kept <= now
end

-- Whether LOCK is free, and not merely because a lease has expired.
local function is_released(lock)
  return (lock.state == record.ENDED or lock.state == record.VACANT) and lock.kept <= now
end

-- The highest fence whose holder LOCK was held back for, or 0.  The tail's `hold` stores it.
local function awaited_fence(lock)
  return lock.state == record.HELD_BACK and lock.tail.hold or 0
end

return {read = read, read_all = read_all, write = write, is_free = is_free, is_released = is_released,
  awaited_fence = awaited_fence}
