-- SPDX-License-Identifier: MIT
-- A lease that the server has lost is still valid if the lock has had no later holder
-- (rules.md: the highest fence).  REQUEST is from requests.of_holder().

local grant = require('lease/grant')
local history = require('history/history')
local holders = require('lease/holders')
local now = require('storage/clock').now
local parts = require('storage/parts')
local queue = require('queue/queue')
local record = require('storage/record')
local requests = require('storage/requests')
local sharers = require('lease/sharers')
local sharing = require('storage/sharing')
local store = require('storage/store')

local lost_lease = {}

local function joins_sharers(lock, request)
  return request.limit ~= 1 and lock.sharing
end

-- Whether REQUEST has held LOCK until now, although OWN, its record, is missing or older.
function lost_lease.has_held(ctx, lock, request, own)
  if request.tail.advisory then return require('lease/advisory').has_held(lock, request, own) end
  if joins_sharers(lock, request) then return sharers.still_shares(ctx, lock, request, own) end
  return tonumber(lock.fence) < tonumber(request.fence)
end

-- Whether it may also go on holding it.  A sharer needs room and its slot.
function lost_lease.can_restore(ctx, lock, request, own)
  if request.tail.advisory then return require('lease/advisory').can_restore(ctx, lock, request, own) end
  if own and tonumber(own.fence) >= tonumber(request.fence) then return false end
  if not lost_lease.has_held(ctx, lock, request, own) then return false end
  if not joins_sharers(lock, request) then return true end
  if not sharers.has_room(ctx, lock, request.limit) then return false end
  local has_slot = request.slot and lock.key == request.keys[1]
  return not (has_slot and sharing.slot_was_used(lock.sharing, request.slot))
end

-- Give REQUEST its lease again, until ENDS.
function lost_lease.restore(lock, request, ends)
  local own = holders.find(lock, request.id)
  if own and own.lock then sharers.remove(lock, own) end
  if not joins_sharers(lock, request) then
    -- The current holder has an earlier fence, so it loses the lock.
    if lock.ends > now and lock.state ~= record.HELD_BACK then
      queue.notify(requests.of(lock.tail, lock.key) or {keys = {lock.key}, id = lock.tail.id}, 'displaced')
    end
    sharers.remove_all(lock)
  end
  local lease = {state = record.HELD, fence = request.fence, ends = ends}
  if request.limit == 1 then return grant.exclusive(lock, request, lease) end
  if not lock.sharing then sharers.restart(lock, lock.fence) end
  sharers.join(lock, request, lease)
  -- The other sharers may come back too.
  if not request.tail.advisory then holders.hold_back(lock, request.tail.hold) end
end

-- Store that the lease of REQUEST has ended as RUN says.  Returns LOCK if that has the record now.
function lost_lease.release(lock, request, run)
  if request.tail.advisory then return require('lease/advisory').release(lock, request, run) end
  if joins_sharers(lock, request) then return nil end
  -- An earlier holder that has come back must stop before the next one starts.
  local sharers_end, earlier_fence = parts.score(lock.key .. ':leases', '-1'), lock.fence
  local till = lock.sharing and sharers_end or 0
  if holders.may_run(lock) then
    till = lock.ends
    queue.notify({keys = {lock.key}, id = lock.tail.id}, 'displaced')
  end
  request.tail, request.min_hold = run.tail, run.keeps_min_hold and request.min_hold or 0
  grant.exclusive(lock, request, run)
  if request.limit ~= 1 then
    -- The other sharers may come back.
    sharers.restart(lock, earlier_fence)
    till = math.max(till, now + request.tail.hold)
  end
  if till <= now then return lock end
  history.archive(lock.key, lock, request.keep_history)
  lock.state, lock.ends, lock.kept = record.HELD_BACK, till, 0
  store.write(lock)
end

return lost_lease
