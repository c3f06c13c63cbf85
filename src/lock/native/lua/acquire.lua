-- SPDX-License-Identifier: MIT
-- acquire TAIL [ORDER KNEW CHAIN ONCE WANTED SKIP ABANDONED SCHEDULE]: acquire all KEYS, or wait.
-- docs/protocol.md has the arguments and replies of all scripts, and src/rules.md the reasons.

local grant = require('grant')
local record = require('record')
local resharding = require('resharding')
local retention = require('retention')
local store = require('store')

local now = store.now
local id, ttl, limit, min_hold, keep = record.split_tail(ARGV[1])
local request = id and {id = id, ttl = tonumber(ttl), limit = tonumber(limit), keep = keep,
  min_hold = tonumber(min_hold), tail = ARGV[1], keys = KEYS}
if not request or request.ttl == 0 or request.ttl + request.min_hold > 1e13 or #KEYS == 0
    or #KEYS > 100 or #request.tail > 16384 then
  return redis.error_reply('NETFLOCK bad request')
end

local locks = {}
for i = 1, #KEYS do
  if not store.read(locks, KEYS[i]) then
    return {'foreign', KEYS[i], redis.call('TYPE', KEYS[i]).ok}
  end
end
local full = resharding.out_of_memory()
local moving = resharding.refusal()
if moving then return moving end
request.tail = retention.apply(request.tail, not full)

-- Fast path: a single exclusive try, and all locks are free and have no waiters.
local fast = request.limit == 1 and (ARGV[2] or '') == '' and (ARGV[5] or '') == '' and not full
  and not ARGV[8]
for i = 1, #KEYS do
  local lock = locks[KEYS[i]]
  fast = fast and store.is_free(lock) and lock.shared == '-'
    and redis.call('ZCARD', lock.key .. ':queue') == 0
end
local fence = fast and grant.next_fence(locks, request)
if not fence then return require('acquire_slow')(locks, request, full, unpack(ARGV, 2, 9)) end
local lease = {state = record.HELD, fence = fence, ends = now + request.ttl}
for i = 1, #KEYS do grant.exclusive(locks[KEYS[i]], request, lease) end
return {'held', fence, 0}
