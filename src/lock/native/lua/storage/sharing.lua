-- SPDX-License-Identifier: MIT
-- The codec of what the record of a shared lock says about its sharers (protocol.md, "Records"):
--
--   last_exclusive  the fence of the last exclusive holder
--   complete_since  the server knows all sharers from this fence on, and may have lost earlier ones
--   limits          a list of {limit, count}: how many sharers have each limit
--   slots           a string with one of the digits below for each slot

local sharing = {
  SLOT_UNKNOWN = '0',  -- a sharer that the server has lost may have it
  SLOT_TAKEN = '1',
  SLOT_FREED = '2',
}

function sharing.new(last_exclusive, complete_since)
  return {last_exclusive = tonumber(last_exclusive), complete_since = tonumber(complete_since),
    limits = {}, slots = ''}
end

-- A damaged TEXT counts as a lock that has had no sharer since FENCE.
function sharing.decode(text, fence)
  local last_exclusive, complete_since, limits, slots = text:match('^(%d+):(%d+):([^:]*):(%d*)$')
  if not slots then return sharing.new(fence, fence) end
  local shared = sharing.new(last_exclusive, complete_since)
  for limit, count in limits:gmatch(',(%d+)=(%d+)') do
    table.insert(shared.limits, {limit = tonumber(limit), count = tonumber(count)})
  end
  shared.slots = slots
  return shared
end

function sharing.encode(shared)
  local limits = {}
  for i, group in ipairs(shared.limits) do limits[i] = ',' .. group.limit .. '=' .. group.count end
  return string.format('%.0f:%.0f:', shared.last_exclusive, shared.complete_since)
    .. table.concat(limits) .. ':' .. shared.slots
end

-- Add CHANGE to the number of sharers that have LIMIT.
function sharing.count(shared, limit, change)
  local count = change
  for i = #shared.limits, 1, -1 do
    if shared.limits[i].limit == limit then count = count + table.remove(shared.limits, i).count end
  end
  if count > 0 then table.insert(shared.limits, {limit = limit, count = count}) end
end

function sharing.set_slot(shared, slot, digit)
  if not slot or slot > 100000 then return end
  local slots = shared.slots .. sharing.SLOT_UNKNOWN:rep(slot + 1 - #shared.slots)
  shared.slots = slots:sub(1, slot) .. digit .. slots:sub(slot + 2)
end

function sharing.lowest_free_slot(shared)
  return #shared.slots:match('^' .. sharing.SLOT_TAKEN .. '*')
end

-- Whether a sharer that the server knows has SLOT, or has had it.
function sharing.slot_was_used(shared, slot)
  local digit = shared.slots:sub(slot + 1, slot + 1)
  return digit == sharing.SLOT_TAKEN or digit == sharing.SLOT_FREED
end

return sharing
