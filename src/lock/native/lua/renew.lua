-- SPDX-License-Identifier: MIT
-- renew TAIL FENCE SLOT [KILLED LEASE PART SCHEDULE]: extend a lease, or restore a lost one.

local record = require('record')
local store = require('store')

local now = store.now
local tail, fence, lease = ARGV[1], ARGV[2], ARGV[5] ~= '' and ARGV[5]
local id, ttl, limit, _, keep = record.split_tail(tail)
if not id or not string.find(fence, '^%d+$')
    or lease and (not string.find(lease, '^%d+$') or tonumber(lease) > 1e13) then
  return redis.error_reply('NETFLOCK bad request')
end
local locks, ends, part = {}, now + (lease or ttl), ARGV[6] == '1'
-- Most leases are stored with the TAIL as it was sent, so the job has no settings to put into it.
local first = not part and store.read(locks, KEYS[1])
if not first or first.tail ~= tail then
  local request = {tail = tail, limit = limit + 0, keep = keep}
  require('settings').apply(request)
  tail = request.tail
end
if lease then tail = require('tails').stored(tail, lease) end
if part then return require('renew_parts')(ends, true, tail, unpack(ARGV, 2, 4)) end

-- Fast path: the client holds all locks exclusively, and its lease has not ended.
local left, fast = math.huge, true
for i = 1, #KEYS do
  local lock = store.read(locks, KEYS[i])
  if not lock then return {'foreign', KEYS[i], redis.call('TYPE', KEYS[i]).ok} end
  fast = fast and lock.id == id and lock.fence == fence and lock.state == record.HELD
    and lock.ends > now
  left = math.min(left, lock.ends - now)
end
if not fast then
  if require('resharding').refusal() then
    return require('renew_parts')(ends, false, tail, unpack(ARGV, 2, 4))
  end
  return require('renew_slow')(locks, ends, tail, unpack(ARGV, 2, 7))
end
for i = 1, #KEYS do
  local lock = locks[KEYS[i]]
  -- Never shorten it: another process may have extended it (rules.md: by token).
  if lock.ends < ends then lock.ends, lock.tail = ends, tail end
  store.write(lock)
end
return {'ok', left, 0}
