-- SPDX-License-Identifier: MIT
-- release TAIL FENCE STATE NOTE COOLS [ONCE WANTED SCHEDULE OUTPUT]: end a lease; with FENCE 0, a
-- wait too.

local record = require('record')
local store = require('store')

local now = store.now
local fence, state, note, cools = ARGV[2], ARGV[3], ARGV[4], ARGV[5]
local id = record.split_tail(ARGV[1])
if not id or not string.find(fence, '^%d+$') then
  return redis.error_reply('NETFLOCK bad request')
end

-- Fast path: the client holds all locks exclusively, and they have no waiters.
local locks, held, fast = {}, true, not ARGV[6] and (state == record.ENDED or note == '')
for i = 1, #KEYS do
  local lock = store.read(locks, KEYS[i])
  if not lock then return {'foreign', KEYS[i], redis.call('TYPE', KEYS[i]).ok} end
  held = held and lock.id == id and lock.fence == fence and lock.state == record.HELD
    and lock.ends > now
  fast = fast and held and redis.pcall('ZCARD', lock.key .. ':queue') == 0
end
-- In a moving slot the queue is unknown.  The fast path is still correct: it creates no key, and
-- its message makes all waiters ask again (rules.md: a moving slot).
if not fast then
  local moving = require('resharding').refusal()
  if not moving then return require('release_slow')(locks, unpack(ARGV, 1, 9)) end
  -- Without a retry to prevent, readers can take a scheduled run's result from its record.
  local recorded = (ARGV[6] or '') .. (ARGV[8] or '') == ''
    or state == record.ENDED and string.find(ARGV[8] or '', '^%d+ 1 ')
  if not held or not recorded then return moving end
end
for i = 1, #KEYS do
  local lock = locks[KEYS[i]]
  lock.state, lock.ends, lock.tail = state, now, lock.tail .. note
  if cools ~= '1' then lock.kept = 0 end
  store.write(lock)
  lock.needed = state == record.ENDED and require('summary').released(lock.key, lock)
  if lock.needed then
    lock.tail = lock.tail .. 'u\0'
    store.write(lock)
  end
  redis.pcall('PUBLISH', lock.key, 'free')  -- rules.md: free is said aloud
end
return {'ok', 0, 0}
