-- SPDX-License-Identifier: MIT
-- release TAIL FENCE STATE NOTE COOLS [ONCE WANTED SCHEDULE OUTPUT]: end a lease; with FENCE 0, a
-- wait too.

local notes = require('notes')
local record = require('record')
local retention = require('retention')
local store = require('store')

local now = store.now
local tail, fence, state, note, cools, once, waited, schedule, output = unpack(ARGV, 1, 9)
local locks = {}
local first = KEYS[1] and store.read(locks, KEYS[1])
-- Most leases are stored with the TAIL as it was sent, which need not be parsed again.
local id = first and first.tail == tail and first.id or record.split_tail(tail)
if not id or not string.find(fence, '^%d+$') then
  return redis.error_reply('NETFLOCK bad request')
end
once, schedule = once ~= '' and once, schedule ~= '' and schedule

-- Fast path: the client holds all locks exclusively, and they have no waiters.
local held = true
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
  -- The skips of other hosts may have changed the settings.
  if once or schedule then require('settings').apply(lock) end
  lock.state, lock.ends, lock.tail = state, now, lock.tail .. note
  -- While the slot moves, the schedule may be on the other node.
  if moving and schedule and i == 1 then lock.needed = now + retention.SCHEDULED end
  if cools ~= '1' then lock.kept = 0 end
  if once and i == 1 then require('successes').store(lock, lock, once, waited) end
  if lock.kept <= now or not store.shorten(lock) then store.write(lock) end
  local needed = state == record.ENDED and require('summary').released(lock.key, lock)
  if needed then
    lock.needed = math.max(needed, lock.needed or 0)
    lock.tail = notes.set(lock.tail, notes.UNCOUNTED, '')
    store.write(lock)
  end
  redis.pcall('PUBLISH', lock.key, 'free')  -- rules.md: free is said aloud
end
if schedule and not moving then require('claims').released(schedule, first, (notes.result(first.tail))) end
return {'ok', 0, 0}
