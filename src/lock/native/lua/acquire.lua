-- SPDX-License-Identifier: MIT
-- acquire TAIL [ORDER KNEW CHAIN ONCE WANTED SKIP ABANDONED SCHEDULE]: acquire all KEYS, or wait.
-- docs/protocol.md has the arguments and replies of all scripts, and src/rules.md the reasons.

local grant = require('grant')
local record = require('record')
local resharding = require('resharding')
local settings = require('settings')
local store = require('store')

local now = store.now
local order, known, chain, once, wanted, skip, abandoned, schedule = unpack(ARGV, 2, 9)
local id, ttl, limit, min_hold, keep = record.split_tail(ARGV[1])
local request = id and {id = id, ttl = ttl + 0, limit = limit + 0, keep = keep,
  min_hold = min_hold + 0, tail = ARGV[1], keys = KEYS}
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
settings.apply(request, not full)
local reply
if (schedule or '') ~= '' then request.call, reply = require('claims').read(schedule) end

-- The reply if the run that the request is for must not start.
local function unnecessary()
  if request.call then return require('claims').refusal(request.call, locks[KEYS[1]], request) end
  return (once or '') ~= ''
    and require('successes').refusal(redis.pcall('GET', KEYS[1] .. ':done'), once, wanted)
end

local rerun = request.call and request.call.rerun
if rerun and not full and not unnecessary() then require('cooling').cut_short(locks) end

-- Fast path: a first, exclusive try, and no lock has sharers or waiters.
local fast = not reply and not full and request.limit == 1 and (order or '') == ''
  and (known or '') == '' and (abandoned or '') == ''
local taken
for i = 1, #KEYS do
  local lock = locks[KEYS[i]]
  fast = fast and lock.shared == '-' and lock.id ~= id
    and redis.pcall('ZCARD', lock.key .. ':queue') == 0
  taken = taken or fast and store.is_taken(lock) and i
end
if fast and taken then
  -- The holder may be an ancestor, and a client that goes on to wait needs KNEW.
  reply = (chain or '') == '' and (unnecessary()
    or skip == 'busy' and {'busy', 0, '', taken, locks[KEYS[taken]].text, 0, now})
elseif fast then
  reply = unnecessary()
  local fence = not reply and grant.next_fence(locks, request)
  if fence then
    local lease = {state = record.HELD, fence = fence, ends = now + request.ttl}
    for i = 1, #KEYS do grant.exclusive(locks[KEYS[i]], request, lease) end
    reply = {'held', fence, 0}
  end
end
reply = reply or require('acquire_slow')(locks, request, full, unnecessary, unpack(ARGV, 2, 8))
if request.call then require('claims').acquired(request.call, request, reply) end

-- Count a skip if the client gives up after this reply.  SKIP says when it does after 'busy'.
local word = reply[1]
local reason = (word == 'claimed' or word == 'paused') and word or word == 'done' and 'once-per'
  or word == 'home' and 'cancelled'
  or word == 'busy' and skip == 'waiters' and reply[2] > 0 and skip
  or word == 'busy' and skip == 'busy'
    and (string.find(reply[5], '^2 [en] ') and 'min-hold' or skip)
if reason and not rerun then require('summary').skipped(request.tail, reason) end
return reply
