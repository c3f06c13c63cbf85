-- SPDX-License-Identifier: MIT
-- The earlier attempts of a client, from the argument ABANDONED (rules.md: abandoned attempts).  That
-- is a list of ids, or '#COUNT' for the COUNT ids before the client's own.  The ids of such a series
-- differ only in their last eight hexadecimal digits, which count the attempts and may wrap around.

local MODULUS = 4294967296

local function split(id)
  local stem, digits = id:match('^(.*)(%x%x%x%x%x%x%x%x)$')
  return stem, stem and tonumber(digits, 16)
end

-- The stem and the number of the id of REQUEST, and COUNT; nil for a list.
local function series(request)
  local stem, number = split(request.id)
  local count = tonumber(request.abandoned:match('^#(%d+)$') or '')
  if stem and count then return stem, number, count end
end

-- Whether ID is such an attempt.  A later one never is, since REQUEST itself may have been delayed.
local function includes(request, id)
  local stem, number, count = series(request)
  if not stem then return (',' .. request.abandoned .. ','):find(',' .. id .. ',', 1, true) ~= nil end
  local other_stem, other = split(id)
  local distance = other_stem == stem and (number - other) % MODULUS or 0
  return distance > 0 and distance <= count
end

-- A list of ids that has each such attempt that holds LOCK, and perhaps others.
local function candidates(request, lock)
  if not lock.sharing then return {lock.tail.id} end
  local ids, stem, number, count = {}, series(request)
  if not stem then
    for id in request.abandoned:gmatch('[^,]+') do ids[#ids + 1] = id end
  elseif count < redis.call('ZCARD', lock.key .. ':leases') then
    for i = 1, count do ids[i] = stem .. string.format('%08x', (number - i) % MODULUS) end
  else
    return redis.call('ZRANGE', lock.key .. ':leases', '0', '-1')
  end
  return ids
end

return {includes = includes, candidates = candidates}
