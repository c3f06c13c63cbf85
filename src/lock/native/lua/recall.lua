-- SPDX-License-Identifier: MIT
-- recall RECALL MISSING: let the live holders of one lock restore their leases, for a client that
-- acts on a lease of another process (rules.md: a recall).  RECALL is as in acquire.  MISSING is '1'
-- once the client has had the reply 'missing'.
--
-- Reply: 'ok' if there is nobody to wait for; else 'missing' if the lock has no record, or 'recalled'.

local clock = require('storage/clock')
local expiry = require('lease/expiry')
local holders = require('lease/holders')
local record = require('storage/record')
local store = require('storage/store')
local subscribers = require('lease/subscribers')

local step, was_missing = ARGV[1], ARGV[2] == '1'

-- Whether LOCK, which is shared or held back, has more subscribers than clients with a record.
local function has_strangers(lock)
  local first = redis.call('ZRANGE', lock.key .. ':leases', '0', '0')[1]
  local sharers = first and holders.find(lock, first) and redis.call('ZCARD', lock.key .. ':leases') or 0
  return (subscribers.count(lock.key) or 0) > sharers + redis.call('ZCARD', lock.key .. ':queue')
end

local function awaits_sharer(lock)
  -- rules.md: a little at a time
  for _, id in ipairs(redis.call('ZRANGE', lock.key .. ':leases', '0', '99')) do
    local sharer = holders.find(lock, id)
    if sharer and expiry.awaits(sharer) then return true end
  end
end

local function awaits_holder(lock)
  if not lock.sharing and lock.state ~= record.HELD_BACK then return expiry.awaits(lock) end
  return awaits_sharer(lock) or has_strangers(lock) and subscribers.recall(lock)
end

if clock.refusal then return clock.refusal end
local lock = store.read(KEYS[1])
if not lock or require('storage/resharding').refusal() then return {'ok'} end
-- Only then may a hold-back end early: after a restart, its sharers have yet to subscribe.
local is_forgotten = (was_missing or not lock.text) and require('lease/forgotten')(lock, step)
if not lock.text then return {is_forgotten and 'missing' or 'ok'} end
return {step ~= 'last' and (is_forgotten or awaits_holder(lock)) and 'recalled' or 'ok'}
