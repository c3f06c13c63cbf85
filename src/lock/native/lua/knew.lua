-- SPDX-License-Identifier: MIT
-- What a waiter knows of the holders, so that a loss of data is noticed (rules.md: hold back).
-- KNEW is 'HOLD:FENCE/ENDS,...': for each key the latest holder, which renews within HOLD ms.

local grant = require('grant')
local holders = require('holders')
local parts = require('parts')
local record = require('record')
local store = require('store')
local tails = require('tails')

local YEAR_MS = 31449600000
local now = store.now
local knew = {}

-- A list of {FENCE, ENDS}.
local function decode(text)
  local list = {}
  for one in string.gmatch(string.match(text, ':(.*)$') or '', '[^,]+') do
    list[#list + 1] = {string.match(one, '^(%d+)/(%d+)$')}
  end
  return list
end

-- Add the current holders.  A later holder stays, even if the server went back to an earlier one.
function knew.update(ctx, request)
  local hold, list = tonumber(string.match(request.knew, '^%d+')) or 0, decode(request.knew)
  for i, key in ipairs(request.keys) do
    local lock, fence, ends = ctx:lock(key), unpack(list[i] or {})
    local shared = lock.shared ~= '-'
    local last = shared and parts.score(key .. ':leases', '-1') or lock.ends
    local later = tonumber(lock.fence) - (tonumber(fence) or 0)
    local newer = later > 0 or later == 0 and last > tonumber(ends or 0)
    if shared then
      hold = holders.RETURN_MS
      if newer then fence, ends = lock.fence, last end
    elseif newer and last > now and lock.state ~= record.HELD_BACK then
      fence, ends = lock.fence, last
      hold = math.max(hold, (tails.request(lock.tail, key) or {}).hold or holders.RETURN_MS)
    end
    list[i] = (fence or 0) .. '/' .. (ends or 0)
  end
  request.knew = hold .. ':' .. table.concat(list, ',', 1, #request.keys)
end

-- Hold LOCK back if it has lost a grant or a renewal that WAITER knows of; true if so.  LOCK is
-- the waiter's Ith key.
function knew.hold_back(lock, waiter, i)
  waiter.known = waiter.known or decode(waiter.knew)
  local fence, ends = unpack(waiter.known[i] or {})
  fence, ends = tonumber(fence), tonumber(ends)
  local last = tonumber(lock.fence)
  if not fence or fence < last or fence <= grant.awaited_fence(lock)
      or fence > (now + YEAR_MS) * 1000 then
    return false
  end
  if fence > last then
    grant.archive(lock.key, lock, '-')
  elseif lock.ends == 0 or ends <= lock.ends then
    return false
  elseif lock.shared ~= '-' then
    local sharers = require('sharers')
    if sharers.summary(lock).limits ~= '' then return false end
    sharers.restart(lock, sharers.summary(lock).alone)
  elseif holders.lasts(lock)
      -- A longer lease is from before the clock was set back.
      and ends <= now + (tails.request(lock.tail, lock.key) or waiter).ttl then
    -- Forget the holder, so that its renewal restores the lease.
    lock.fence = string.format('%.0f', fence - 1)
  else
    return false
  end
  local hold = tonumber(string.match(waiter.knew, '^%d+')) or 0
  -- Never 0: the waiter asks again when the time ends, and for a free lock only after 30 s.
  holders.hold_back(lock, math.max(1, math.min(hold, 3600000)), fence)
  return true
end

return knew
