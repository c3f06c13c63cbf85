-- SPDX-License-Identifier: MIT
-- The holders of a lock.  The record of an exclusive holder is the lock itself.

local notes = require('notes')
local record = require('record')
local store = require('store')

local now = store.now
-- RETURN_MS: how long sharers may need to renew after the server has lost them.
local holders = {RETURN_MS = 12000}

-- The record of ID, or nil.
function holders.find(lock, id)
  if lock.id == id then return lock end
  if lock.shared == '-' then return nil end
  local holder = record.decode(redis.call('HGET', lock.key .. ':holders', id) or '', lock.key)
  if not holder or holder.id ~= id then return nil end
  holder.lock = lock
  return holder
end

-- Whether HOLDER keeps the lock until somebody else gets it: only time can have ended its lease,
-- and the server may have lost renewals (rules.md: the highest fence).
function holders.lasts(holder)
  return holder and (holder.state == record.HELD or holder.state == record.GRANTED
    or holder.state == record.RESET and holder.ends > now)
end

function holders.may_run(holder)
  return holder.state == record.HELD or holder.state == record.RESET
end

-- Whether the record OWN confirms CLAIM.
function holders.confirms(own, claim)
  return holders.lasts(own) and own.fence == claim.fence
    and (own.state ~= record.RESET or claim.killed)
end

-- The TAIL of a lease that was reset says who did it.  It changes only to name the survivors.
local function tail_after_reset(own, claim)
  if not notes.get(claim.tail, notes.SURVIVORS) then return own.tail end
  return notes.set(claim.tail, notes.RESET_BY, (notes.get(own.tail, notes.RESET_BY)))
end

-- Make the lease in OWN last until ENDS at least.  The caller writes it.
function holders.extend(own, claim, ends)
  if own.ends < ends then
    own.ends, own.tail = ends, own.state == record.RESET and tail_after_reset(own, claim) or claim.tail
  end
end

-- Reserve LOCK for MS for its earlier holders, up to FENCE (rules.md: hold back).
function holders.hold_back(lock, ms, fence)
  fence = math.max(fence or tonumber(lock.fence), require('grant').awaited_fence(lock))
  lock.ends = math.max(store.is_free(lock) and 0 or lock.ends, now + ms)
  lock.state, lock.kept = record.HELD_BACK, 0
  lock.tail, lock.id = require('tails').encode({ttl = lock.ends - now, hold = fence}), '-'
  store.write(lock)
end

-- The request of a client that says it got the lock with FENCE.  A fence is also the time of its
-- grant, so `min_hold` is cut to what is left of it.
function holders.claim(tail, fence)
  local claim = require('tails').request(tail, KEYS[1])
  local over = math.floor(fence / 1000) + claim.min_hold
  claim.fence, claim.min_hold = fence, math.max(0, math.min(claim.min_hold, over - now))
  return claim
end

return holders
