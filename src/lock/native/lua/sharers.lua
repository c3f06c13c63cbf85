-- SPDX-License-Identifier: MIT
-- The holders of a shared lock.  Each has its record in ':holders' and the end of its lease in
-- ':leases'.  The lock's field SHARED, 'ALONE:BORN:LIMITS:SLOTS', is a summary of all that a
-- decision needs to know about them (docs/protocol.md, "Records").

local grant = require('grant')
local holders = require('holders')
local jobs = require('jobs')
local record = require('record')
local store = require('store')

local FORGOTTEN, TAKEN, FREED = '0', '1', '2'  -- the digits of SLOTS
local now = store.now
local sharers = {}

function sharers.summary(lock)
  local alone, born, limits, slots = string.match(lock.shared, '^(%d+):(%d+):([^:]*):(%d*)$')
  return {alone = alone or lock.fence, born = born or lock.fence, limits = limits or '',
    slots = slots or ''}
end

function sharers.encode(sum)
  return sum.alone .. ':' .. sum.born .. ':' .. sum.limits .. ':' .. (sum.slots or '')
end

-- Add CHANGE to the number of sharers that have LIMIT.
function sharers.count(sum, limit, change)
  local entry = ',' .. limit .. '='
  local count = (tonumber(string.match(sum.limits, entry .. '(%d+)')) or 0) + change
  sum.limits = string.gsub(sum.limits, entry .. '%d+', '') .. (count > 0 and entry .. count or '')
end

local function mark(sum, slot, digit)
  slot = tonumber(slot)
  if not slot or slot > 100000 then return end
  local slots = sum.slots .. string.rep(FORGOTTEN, slot + 1 - #sum.slots)
  sum.slots = string.sub(slots, 1, slot) .. digit .. string.sub(slots, slot + 2)
end

-- Move a sharer to the history, mark its slot with DIGIT, and return the summary.  The caller
-- writes LOCK.
function sharers.remove(lock, holder, digit)
  local sum, request = sharers.summary(lock), require('tails').request(holder.tail, lock.key)
  redis.call('ZREM', lock.key .. ':leases', holder.id)
  redis.call('HDEL', lock.key .. ':holders', holder.id)
  if not request then return sum end
  grant.archive(lock.key, holder, request.keep)
  if lock.key == request.keys[1] and jobs.is_scheduled(lock.key) then
    require('attempts').left(lock.key, holder)
  end
  sharers.count(sum, request.limit, -1)
  mark(sum, holder.shared, digit or FREED)
  lock.shared = sharers.encode(sum)
  return sum
end

function sharers.remove_all(lock)
  redis.call('DEL', lock.key .. ':leases', lock.key .. ':holders')
end

-- Begin an empty summary, so that all earlier sharers may come back.  The caller writes LOCK.
function sharers.restart(lock, alone)
  sharers.remove_all(lock)
  local born = string.format('%.0f', math.max(store.now_us, tonumber(lock.fence)) + 1)
  lock.shared = sharers.encode({alone = alone, born = born, limits = ''})
end

local function sharers_lost(lock)
  sharers.restart(lock, sharers.summary(lock).alone)
  holders.hold_back(lock, holders.RETURN_MS)
end

-- Remove expired sharers, within the budget.  One that did not release counts as forgotten.
local function expire(ctx, lock)
  local budget = ctx.expiry_budget
  while true do
    local id, ends = unpack(redis.call('ZRANGE', lock.key .. ':leases', '0', '0', 'WITHSCORES'))
    if not id or tonumber(ends) > now then break end
    if ctx.expiry_budget <= 0 then ctx.unfinished = true break end
    ctx.expiry_budget = ctx.expiry_budget - 1000 - #lock.shared
    local holder = holders.find(lock, id)
    -- The summary cannot be corrected without the record.
    if not holder then return sharers_lost(lock) end
    local sum = sharers.remove(lock, holder, holders.lasts(holder) and FORGOTTEN)
    if holders.lasts(holder) and tonumber(sum.born) <= tonumber(holder.fence) then
      sum.born = string.format('%.0f', holder.fence + 1)
      lock.shared = sharers.encode(sum)
    end
    if lock.state ~= record.HELD_BACK then
      lock.ends = math.max(lock.ends, holder.ends, holder.kept)
    end
  end
  if ctx.expiry_budget < budget then store.write(lock) end
end

-- The number of sharers and their lowest limit.  If the server has lost one, all are forgotten.
local function count_sharers(ctx, lock)
  expire(ctx, lock)
  local count, lowest = 0, math.huge
  for limit, number in string.gmatch(sharers.summary(lock).limits, ',(%d+)=(%d+)') do
    if limit ~= '0' then lowest = math.min(lowest, tonumber(limit)) end
    count = count + number
  end
  if redis.call('ZCARD', lock.key .. ':leases') == count then return count, lowest end
  sharers_lost(lock)
  return 0, math.huge
end

-- Whether the sharers leave room for a request with LIMIT (rules.md: one limit).
function sharers.has_room(ctx, lock, limit)
  local count, lowest = count_sharers(ctx, lock)
  if count < lowest and (limit == 0 or count < limit) then return true end
  local latest = redis.call('ZRANGE', lock.key .. ':leases', '-100', '-1')
  for i = #latest, 1, -1 do
    if not store.shorten(holders.find(lock, latest[i]) or lock) then return false end
  end
  ctx.unfinished = ctx.unfinished or #latest == 100
  return false
end

-- Add REQUEST as a sharer, in its earlier slot or the lowest free one.
function sharers.join(lock, request, lease)
  local previous = record.copy(lock)
  local first, sum, slot = lock.shared == '-', sharers.summary(lock), '-'
  -- A new key has forgotten nobody since this grant.
  if first and not lock.text then sum.born = lease.fence end
  if request.limit > 1 and lock.key == request.keys[1] then
    slot = request.slot or (string.find(sum.slots, '[^1]') or #sum.slots + 1) - 1
    request.slot = slot
    mark(sum, slot, TAKEN)
  end
  if lock.state ~= record.HELD_BACK or lock.ends <= now then
    lock.state, lock.ends, lock.kept, lock.tail, lock.id = record.VACANT, 0, 0, record.NOBODY, '-'
  end
  if tonumber(lease.fence) > tonumber(lock.fence) then lock.fence = lease.fence end
  sharers.count(sum, request.limit, 1)
  lock.shared = sharers.encode(sum)
  store.write(lock)
  -- They may be left over from a main key that was lost.
  if first then sharers.remove_all(lock) end
  if previous.tail ~= record.NOBODY then grant.archive(lock.key, previous, request.keep) end
  store.write({lock = lock, key = lock.key, id = request.id, tail = request.tail, shared = slot,
    state = lease.state, fence = lease.fence, ends = lease.ends,
    kept = grant.kept(request, lease.state)})
end

-- Whether CLAIM shares LOCK although HOLDER, its record, is missing or older: nobody has held the
-- lock exclusively since (rules.md: who shares comes back).
function sharers.still_shares(ctx, lock, claim, holder)
  count_sharers(ctx, lock)
  local sum, fence = sharers.summary(lock), tonumber(claim.fence)
  if tonumber(sum.alone) >= fence then return false end
  if tonumber(sum.born) <= fence and tonumber(lock.fence) < fence
      or not holder and redis.call('ZSCORE', lock.key .. ':leases', claim.id) then
    -- The lock is older than the grant, or has the lease without its record.
    sharers_lost(lock)
    return true
  end
  return tonumber(sum.born) > fence
end

-- Whether the summary knows of a holder of SLOT, or of a later one.
function sharers.used_since(lock, slot)
  return string.find(sharers.summary(lock).slots, '^[12]', slot + 1)
end

return sharers
