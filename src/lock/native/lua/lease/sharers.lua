-- SPDX-License-Identifier: MIT
-- The holders of a shared lock.  Each has its record in ':holders' and the end of its lease in
-- ':leases'.  The lock's `sharing` (sharing.lua) has all that a decision needs to know about them.

local clock = require('storage/clock')
local grant = require('lease/grant')
local history = require('history/history')
local holders = require('lease/holders')
local jobs = require('storage/jobs')
local leases = require('lease/leases')
local record = require('storage/record')
local sharing = require('storage/sharing')
local store = require('storage/store')
local tail_writer = require('storage/tail_writer')

local now = clock.now
local sharers = {}

-- Store what must be known of HOLDER, the record of REQUEST, once it is no longer in LOCK.
function sharers.archive(lock, holder, request)
  history.archive(lock.key, holder, request.keep_history)
  if lock.key == request.keys[1] and jobs.schedule(lock.key).is_defined then
    require('schedule/attempts').left(holder)
  end
  if holder.tail.advisory and holder.state == record.RESET then
    -- Its client may have missed the message, and would restore the lease.
    redis.pcall('SET', lock.key .. ':freed:' .. request.id, holder.text, 'PX', require('storage/retention').WEEK)
  end
end

-- Move HOLDER to the history.  Its slot is freed, unless it MAY_RETURN.  The caller writes LOCK.
function sharers.remove(lock, holder, may_return)
  local request = require('storage/requests').of(holder.tail, lock.key)
  redis.call('ZREM', lock.key .. ':leases', holder.tail.id)
  redis.call('HDEL', lock.key .. ':holders', holder.tail.id)
  if not request then return end
  sharers.archive(lock, holder, request)
  sharing.count(lock.sharing, request.limit, -1)
  sharing.set_slot(lock.sharing, holder.slot, may_return and sharing.SLOT_UNKNOWN or sharing.SLOT_FREED)
end

function sharers.remove_all(lock)
  redis.call('DEL', lock.key .. ':leases', lock.key .. ':holders')
end

-- Forget all sharers, and recall them: those after the fence LAST_EXCLUSIVE may come back.  The caller
-- writes LOCK.
function sharers.restart(lock, last_exclusive)
  sharers.remove_all(lock)
  lock.sharing = sharing.new(last_exclusive, math.max(clock.now_us, tonumber(lock.fence)) + 1)
  require('lease/subscribers').recall(lock)
end

local function sharers_lost(lock)
  sharers.restart(lock, lock.sharing.last_exclusive)
  holders.hold_back(lock, holders.RETURN_MS)
end

-- Remove expired sharers, within the budget.  One that did not release counts as forgotten.
local function expire(ctx, lock)
  local budget = ctx.expiry_budget
  while true do
    local id, ends = unpack(redis.call('ZRANGE', lock.key .. ':leases', '0', '0', 'WITHSCORES'))
    if not id or tonumber(ends) > now then break end
    if ctx.expiry_budget <= 0 then ctx.unfinished = true break end
    ctx.expiry_budget = ctx.expiry_budget - 1000 - #sharing.encode(lock.sharing)
    local holder = holders.find(lock, id)
    -- The counts cannot be corrected without the record.
    if not holder then return sharers_lost(lock) end
    if require('lease/expiry').awaits(holder) then break end
    local may_return = holders.lasts(holder)
    sharers.remove(lock, holder, may_return)
    if may_return then lock.sharing.complete_since = math.max(lock.sharing.complete_since, holder.fence + 1) end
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
  for _, group in ipairs(lock.sharing.limits) do
    if group.limit > 0 then lowest = math.min(lowest, group.limit) end
    count = count + group.count
  end
  if redis.call('ZCARD', lock.key .. ':leases') == count then return count, lowest end
  sharers_lost(lock)
  return 0, math.huge
end

-- Whether the sharers leave room for a request with LIMIT (rules.md: one limit).
function sharers.has_room(ctx, lock, limit)
  local count, lowest = count_sharers(ctx, lock)
  if count < lowest and (limit == 0 or count < limit) then return true end
  -- There is no room.  Cut up to 100 leases from before the clock was set back, the longest first.
  local latest = redis.call('ZRANGE', lock.key .. ':leases', '-100', '-1')
  for i = #latest, 1, -1 do
    if not leases.shorten(holders.find(lock, latest[i]) or lock) then return false end
  end
  ctx.unfinished = ctx.unfinished or #latest == 100
  return false
end

-- Add REQUEST as a sharer, in its earlier slot or the lowest free one.
function sharers.join(lock, request, lease)
  local previous, is_first, nobody = history.copy(lock), not lock.sharing, tail_writer.nobody()
  local sharer = {key = lock.key, lock = lock, tail = request.tail, state = lease.state, fence = lease.fence,
    ends = lease.ends, kept = grant.kept(request, lease.state)}
  -- A new key knows the sharers only from this grant on.
  if is_first then lock.sharing = sharing.new(lock.fence, lock.text and lock.fence or lease.fence) end
  if request.limit > 1 and lock.key == request.keys[1] then
    request.slot = request.slot or sharing.lowest_free_slot(lock.sharing)
    sharer.slot = request.slot
    sharing.set_slot(lock.sharing, sharer.slot, sharing.SLOT_TAKEN)
  end
  if lock.state ~= record.HELD_BACK or lock.ends <= now then
    lock.state, lock.ends, lock.kept, lock.tail = record.VACANT, 0, 0, nobody
  end
  if tonumber(lease.fence) > tonumber(lock.fence) then lock.fence = lease.fence end
  sharing.count(lock.sharing, request.limit, 1)
  store.write(lock)
  -- They may be left over from a main key that was lost.
  if is_first then sharers.remove_all(lock) end
  if previous.tail.text ~= nobody.text then history.archive(lock.key, previous, request.keep_history) end
  store.write(sharer)
end

-- Whether REQUEST shares LOCK although OWN, its record, is missing or older: nobody has held the
-- lock exclusively since (rules.md: who shares comes back).
function sharers.still_shares(ctx, lock, request, own)
  count_sharers(ctx, lock)
  local fence = tonumber(request.fence)
  if lock.sharing.last_exclusive >= fence then return false end
  local may_be_forgotten = fence < lock.sharing.complete_since
  local lock_predates_grant = not may_be_forgotten and tonumber(lock.fence) < fence
  -- The second case is a lease without its record.
  if lock_predates_grant or not own and redis.call('ZSCORE', lock.key .. ':leases', request.id) then
    sharers_lost(lock)
    return true
  end
  return may_be_forgotten
end

return sharers
