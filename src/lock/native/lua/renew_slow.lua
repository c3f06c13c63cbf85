-- SPDX-License-Identifier: MIT
-- renew, if a lock is shared, was reset, has another holder, or has lost the lease.

local context = require('queue/context')
local holders = require('lease/holders')
local now = require('storage/clock').now
local record = require('storage/record')
local requests = require('storage/requests')
local store = require('storage/store')

local function extend(own, request, renewal)
  holders.extend(own, renewal)
  if own.state == record.GRANTED then own.state, own.kept = record.HELD, require('lease/grant').kept(request) end
  store.write(own)
end

return function(locks, renewal)
  local ctx, request = context.new(), requests.of_holder(renewal.tail, renewal.fence)
  local left, restored = math.huge, false
  request.slot = renewal.slot
  for i, lock in ipairs(locks) do
    local own = holders.find(lock, request.id)
    if holders.confirms(own, renewal) then
      left = math.min(left, own.ends - now)
    elseif not require('lease/lost_lease').can_restore(ctx, lock, request, own) then
      local freed = redis.call('GET', lock.key .. ':freed:' .. request.id)
      return {'lost', i, freed ~= '' and freed or (own or lock).text or '', freed and 1 or 0}
    end
  end
  for _, lock in ipairs(locks) do
    local own = holders.find(lock, request.id)
    local confirmed = holders.confirms(own, renewal)
    restored = restored or not confirmed or own.ends <= now
    if confirmed then
      extend(own, request, renewal)
    else
      require('lease/lost_lease').restore(lock, request, renewal.ends)
    end
  end
  if not restored then return {'ok', left, 0} end
  if renewal.schedule then require('schedule/attempts').restored(renewal) end
  -- A server that went back to older data may have the client in a queue.
  require('queue/scheduler').dequeue(ctx, request)
  return {'ok', -1, 1}
end
