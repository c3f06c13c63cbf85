-- SPDX-License-Identifier: MIT
-- renew, if a lock is shared, was reset, has another holder, or has lost the lease.

local grant = require('grant')
local holders = require('holders')
local record = require('record')
local sharers = require('sharers')
local store = require('store')
local tails = require('tails')

local now = store.now

-- Whether LOCK has lost the lease and has had no later holder (rules.md: the highest fence).
-- A sharer needs only room, its slot, and no later exclusive holder.
local function restorable(ctx, lock, claim, own)
  local fence = tonumber(claim.fence)
  if own and tonumber(own.fence) >= fence then return false end
  if claim.limit == 1 or lock.shared == '-' then return tonumber(lock.fence) < fence end
  return sharers.still_shares(ctx, lock, claim, own) and sharers.has_room(ctx, lock, claim.limit)
    and not (claim.slot and lock.key == claim.keys[1] and sharers.used_since(lock, claim.slot))
end

local function restore(lock, claim, ends)
  local own = holders.find(lock, claim.id)
  if own and own.lock then sharers.remove(lock, own) end
  if claim.limit == 1 or lock.shared == '-' then
    -- The current holder has an earlier fence, so it loses the lock.
    if lock.ends > now and lock.state ~= record.HELD_BACK then
      local earlier = tails.request(lock.tail, lock.key) or {keys = {lock.key}, id = lock.id}
      require('queue').notify(earlier, 'displaced')
    end
    sharers.remove_all(lock)
  end
  local lease = {state = record.HELD, fence = claim.fence, ends = ends}
  if claim.limit == 1 then return grant.exclusive(lock, claim, lease) end
  if lock.shared == '-' then sharers.restart(lock, lock.fence) end
  sharers.join(lock, claim, lease)
  -- The other sharers may come back too.
  holders.hold_back(lock, claim.hold)
end

local function extend(own, claim, ends)
  holders.extend(own, claim, ends)
  if own.state == record.GRANTED then own.state, own.kept = record.HELD, grant.kept(claim) end
  store.write(own)
end

return function(locks, ends, ...)
  local ctx, tail, fence, slot, killed, _, _, schedule = store.context(locks), ...
  local claim, left, restored = holders.claim(tail, fence), math.huge, false
  claim.slot, claim.killed = tonumber(slot), killed == '1'
  for i, key in ipairs(KEYS) do
    local own = holders.find(locks[key], claim.id)
    if holders.confirms(own, claim) then
      left = math.min(left, own.ends - now)
    elseif not restorable(ctx, locks[key], claim, own) then
      local freed = redis.call('GET', key .. ':freed:' .. claim.id)
      return {'lost', i, (own or locks[key]).text or '', freed and 1 or 0}
    end
  end
  for _, key in ipairs(KEYS) do
    local own = holders.find(locks[key], claim.id)
    local confirmed = holders.confirms(own, claim)
    restored = restored or not confirmed or own.ends <= now
    if confirmed then extend(own, claim, ends) else restore(locks[key], claim, ends) end
  end
  if not restored then return {'ok', left, 0} end
  if schedule then require('claims').restored(schedule, claim) end
  -- A server that went back to older data may have the client in a queue.
  require('scheduler').dequeue(ctx, claim)
  return {'ok', -1, 1}
end
