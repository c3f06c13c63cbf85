-- SPDX-License-Identifier: MIT
-- The codec of a lock's field SHARED, 'ALONE:BORN:LIMITS:SLOTS', which has all that a decision
-- needs to know about the sharers (docs/protocol.md, "Records").

local summary = {FORGOTTEN = '0', TAKEN = '1', FREED = '2'}  -- the digits of SLOTS

function summary.of(lock)
  local alone, born, limits, slots = string.match(lock.shared, '^(%d+):(%d+):([^:]*):(%d*)$')
  return {alone = alone or lock.fence, born = born or lock.fence, limits = limits or '',
    slots = slots or ''}
end

function summary.encode(sum)
  return sum.alone .. ':' .. sum.born .. ':' .. sum.limits .. ':' .. (sum.slots or '')
end

-- Add CHANGE to the number of sharers that have LIMIT.
function summary.count(sum, limit, change)
  local entry = ',' .. limit .. '='
  local count = (tonumber(string.match(sum.limits, entry .. '(%d+)')) or 0) + change
  sum.limits = string.gsub(sum.limits, entry .. '%d+', '') .. (count > 0 and entry .. count or '')
end

-- The number of sharers, and the lowest of their limits.
function summary.totals(sum)
  local total, lowest = 0, math.huge
  for limit, count in string.gmatch(sum.limits, ',(%d+)=(%d+)') do
    if limit ~= '0' then lowest = math.min(lowest, tonumber(limit)) end
    total = total + count
  end
  return total, lowest
end

function summary.mark(sum, slot, digit)
  slot = tonumber(slot)
  if not slot or slot > 100000 then return end
  local slots = sum.slots .. string.rep(summary.FORGOTTEN, slot + 1 - #sum.slots)
  sum.slots = string.sub(slots, 1, slot) .. digit .. string.sub(slots, slot + 2)
end

function summary.free_slot(sum)
  return (string.find(sum.slots, '[^1]') or #sum.slots + 1) - 1
end

-- Whether the summary knows of a holder of SLOT, or of a later one.
function summary.used_since(sum, slot)
  return string.find(sum.slots, '^[12]', slot + 1)
end

return summary
