-- SPDX-License-Identifier: MIT
-- release TAIL FENCE STATE NOTE COOLS [ONCE WANTED SCHEDULE OUTPUT]: end a lease; with FENCE 0, a
-- wait too.

local record = require('record')
local store = require('store')

local now = store.now
local tail, fence, state, note, cools, once, waited, schedule, output = unpack(ARGV, 1, 9)
local id = record.split_tail(tail)
if not id or not string.find(fence, '^%d+$') then
  return redis.error_reply('NETFLOCK bad request')
end
once, schedule = once ~= '' and once, schedule ~= '' and schedule

-- Fast path: the client holds all locks exclusively, and they have no waiters.
local locks, held = {}, true
local fast = not output and (state == record.ENDED or note == '' and not once and not schedule)
for i = 1, #KEYS do
  local lock = store.read(locks, KEYS[i])
  if not lock then return {'foreign', KEYS[i], redis.call('TYPE', KEYS[i]).ok} end
  held = held and lock.id == id and lock.fence == fence and lock.state == record.HELD
    and lock.ends > now
  fast = fast and held and redis.pcall('ZCARD', lock.key .. ':queue') == 0
end
local moving = (not fast or once or schedule) and require('resharding').refusal()
if not fast and not moving then return require('release_slow')(locks, unpack(ARGV, 1, 9)) end
-- In a moving slot the queue is unknown.  The fast path is still correct if it creates no key: its
-- message makes all waiters ask again (rules.md: a moving slot).  Without a retry to prevent,
-- readers can take a scheduled run's result from its record.
if moving and (not held or once
    or schedule and (state ~= record.ENDED or not string.find(schedule, '^%d+ 1 '))) then
  return moving
end
for i = 1, #KEYS do
  local lock = locks[KEYS[i]]
  -- The skips of other hosts may have changed the retention.
  if once or schedule then lock.tail = require('retention').apply(lock.tail) end
  lock.state, lock.ends, lock.tail = state, now, lock.tail .. note
  if cools ~= '1' then lock.kept = 0 end
  if once and i == 1 then require('successes').store(lock, lock, once, waited) end
  if lock.kept <= now or not store.shorten(lock) then store.write(lock) end
  local needed = state == record.ENDED and require('summary').released(lock.key, lock)
  if needed then
    lock.needed, lock.tail = math.max(needed, lock.needed or 0), lock.tail .. 'u\0'
    store.write(lock)
  end
  redis.pcall('PUBLISH', lock.key, 'free')  -- rules.md: free is said aloud
end
if schedule and not moving then require('claims').released(schedule, locks[KEYS[1]], note) end
return {'ok', 0, 0}
