-- SPDX-License-Identifier: MIT
-- What a waiter knows of the holders, so that a loss of data is noticed (rules.md: hold back).  The
-- text in its `knew` has the `fence` of each key's latest holder, and when that lease `ends`.  All
-- these holders renew within `hold` ms.

local holders = require('lease/holders')
local now = require('storage/clock').now
local parts = require('storage/parts')
local record = require('storage/record')
local store = require('storage/store')

local HOUR_MS, YEAR_MS = 3600000, 31449600000
local knew = {}

-- A list of the holders that WAITER knows, with `hold`.  Their fields are strings, or nil if damaged.
local function known_to(waiter)
  if waiter.known then return waiter.known end
  waiter.known = {hold = tonumber(waiter.knew:match('^%d*')) or 0}
  for one in string.gmatch(waiter.knew:match(':(.*)$') or '', '[^,]+') do
    local fence, ends = one:match('^(%d+)/(%d+)$')
    table.insert(waiter.known, {fence = fence, ends = ends})
  end
  return waiter.known
end

-- Add the current holders.  A later holder stays, even if the server went back to an earlier one.
function knew.update(ctx, request)
  local known, texts = known_to(request), {}
  for i, key in ipairs(request.keys) do
    local lock, holder = ctx:lock(key), known[i] and known[i].fence and known[i] or {fence = '0', ends = '0'}
    local ends = lock.sharing and parts.score(key .. ':leases', '-1') or lock.ends
    local fence, known_fence = tonumber(lock.fence), tonumber(holder.fence)
    local latest = math.max(fence, store.awaited_fence(lock))
    local is_newer = fence > known_fence or fence == known_fence and ends > tonumber(holder.ends)
    if lock.sharing then
      known.hold = holders.RETURN_MS
      if is_newer then holder = {fence = lock.fence, ends = ends} end
    elseif is_newer and ends > now and lock.state ~= record.HELD_BACK then
      known.hold = math.max(known.hold, lock.tail.hold or holders.RETURN_MS)
      holder = {fence = lock.fence, ends = ends}
    elseif latest > known_fence and not store.is_free(lock) then
      -- Held back, or kept by --min-hold.  The server may forget its next holder before the waiter has seen it.
      local hold = lock.state == record.HELD_BACK and lock.tail.ttl or lock.tail.hold
      known.hold = math.max(known.hold, math.min(hold or holders.RETURN_MS, holders.RETURN_MS))
      holder = {fence = string.format('%.0f', latest), ends = '0'}
    end
    known[i], texts[i] = holder, holder.fence .. '/' .. holder.ends
  end
  request.knew = known.hold .. ':' .. table.concat(texts, ',')
end

-- Hold LOCK back if it has lost a grant or a renewal that WAITER knows of; true if so.  LOCK is
-- the waiter's Ith key.
function knew.hold_back(lock, waiter, i)
  local known = known_to(waiter)
  if not known[i] or not known[i].fence then return false end
  local fence, ends, stored_fence = tonumber(known[i].fence), tonumber(known[i].ends), tonumber(lock.fence)
  local is_outdated = fence < stored_fence or fence <= store.awaited_fence(lock)
  local is_implausible = fence > (now + YEAR_MS) * 1000
  if is_outdated or is_implausible then return false end
  local lost_grant, lost_renewal = fence > stored_fence, lock.ends > 0 and ends > lock.ends
  if lost_grant then
    require('history/history').archive(lock.key, lock)
  elseif not lost_renewal then
    return false
  elseif lock.sharing then
    if #lock.sharing.limits > 0 then return false end
    require('lease/sharers').restart(lock, lock.sharing.last_exclusive)
  else
    local clock_was_set_back = ends > now + (lock.tail.ttl or waiter.tail.ttl)
    if clock_was_set_back or not holders.lasts(lock) then return false end
    -- Forget the holder, so that its renewal restores the lease.
    lock.fence = string.format('%.0f', fence - 1)
  end
  -- Never 0: the waiter asks again when the time ends, and for a free lock only after 30 s.
  holders.hold_back(lock, math.max(1, math.min(known.hold, HOUR_MS)), fence)
  return true
end

return knew
