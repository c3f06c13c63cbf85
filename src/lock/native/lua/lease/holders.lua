-- SPDX-License-Identifier: MIT
-- The holders of a lock.  The record of an exclusive holder is the lock itself.

local now = require('storage/clock').now
local record = require('storage/record')
local store = require('storage/store')

-- RETURN_MS: how long sharers may need to renew after the server has lost them.
local holders = {RETURN_MS = 12000}

-- The record of ID, or nil.
function holders.find(lock, id)
  if lock.tail.id == id then return lock end
  if not lock.sharing then return nil end
  local holder = record.decode(redis.call('HGET', lock.key .. ':holders', id) or '', lock.key, lock)
  return holder and holder.tail.id == id and holder or nil
end

-- Whether HOLDER keeps the lock until somebody else gets it: only time can have ended its lease,
-- and the server may have lost renewals (rules.md: the highest fence).
function holders.lasts(holder)
  return holder and (holder.state == record.HELD or holder.state == record.GRANTED
    or holder.state == record.RESET and (holder.ends > now or holder.kept == record.STOPPING))
end

function holders.may_run(holder)
  return holder.state == record.HELD or holder.state == record.RESET
end

-- Whether the attempt ID may be working under the lock KEY.
function holders.is_running(key, id)
  local lock = store.read(key)
  local holder = lock and holders.find(lock, id)
  return holder and holders.may_run(holder) and (holder.ends > now or require('lease/expiry').awaits(holder))
end

-- Whether the record OWN is the lease that RENEWAL (renew.lua) is for, and may be extended.
function holders.confirms(own, renewal)
  return holders.lasts(own) and own.fence == renewal.fence
    and (own.state ~= record.RESET or renewal.stopping)
end

-- Make the lease in OWN last at least as long as RENEWAL says.  The caller writes it.
function holders.extend(own, renewal)
  if own.state == record.RESET then own.kept = record.STOPPING end
  if own.ends >= renewal.ends then return end
  own.ends = renewal.ends
  -- A renewal in a moving slot must not turn the lease into a run again (early_result.lua).
  if own.tail.is_recorded and not renewal.tail.is_recorded then return end
  if own.state ~= record.RESET then
    own.tail = renewal.tail
  elseif renewal.tail.survivors then
    -- The tail of a lease that was reset says who did it.  It changes only to name the survivors.
    own.tail = require('storage/tail_writer').with_note(renewal.tail, 'reset_by', own.tail.reset_by)
  end
end

-- Reserve LOCK for MS for its earlier holders, up to FENCE (rules.md: hold back).  They are recalled,
-- since one with a long lease may not renew within MS.
function holders.hold_back(lock, ms, fence)
  local was_held_back = lock.state == record.HELD_BACK and lock.ends > now
  if not was_held_back then require('lease/subscribers').recall(lock) end
  fence = math.max(fence or tonumber(lock.fence), store.awaited_fence(lock))
  lock.ends = math.max(store.is_free(lock) and 0 or lock.ends, now + ms)
  lock.state, lock.kept = record.HELD_BACK, 0
  lock.tail = require('storage/tail_writer').new({ttl = lock.ends - now, hold = fence})
  store.write(lock)
end

return holders
