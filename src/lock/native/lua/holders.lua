-- SPDX-License-Identifier: MIT
-- The holders of a lock.  The record of an exclusive holder is the lock itself.  A sharer has its
-- record in ':holders' and the end of its lease in ':leases'.

local clock = require('clock')
local grant = require('grant')
local history = require('history')
local record = require('record')
local store = require('store')
local summary = require('summary')
local tails = require('tails')

local now = clock.now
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

-- Move a sharer to the history, and mark its slot with DIGIT.  The caller writes LOCK.
function holders.remove(lock, holder, digit)
  local sum, request = summary.of(lock), tails.request(holder.tail, lock.key)
  redis.call('ZREM', lock.key .. ':leases', holder.id)
  redis.call('HDEL', lock.key .. ':holders', holder.id)
  if not request then return end
  -- One more, since the main key of a shared lock holds no run.
  history.add(lock.key, holder, tonumber(request.keep) and request.keep + 1 .. '' or request.keep)
  summary.count(sum, request.limit, -1)
  summary.mark(sum, holder.shared, digit or summary.FREED)
  lock.shared = summary.encode(sum)
end

function holders.remove_sharers(lock)
  redis.call('DEL', lock.key .. ':leases', lock.key .. ':holders')
end

-- End a lease in STATE, with NOTE added to its TAIL.  --min-hold keeps the lock until KEPT.
function holders.release(holder, state, kept, note)
  local lock = holder.lock
  -- A waiter may know this lease end, and must not conclude that data was lost (see knew.lua).
  if lock and lock.state ~= record.HELD_BACK then lock.ends = math.max(lock.ends, holder.ends) end
  holder.state, holder.ends, holder.kept = state, math.min(holder.ends, now), kept
  holder.tail = holder.tail .. (note or '')
  if not lock or kept > now then
    store.write(holder)
  else
    holder.text =
      record.encode({state = state, fence = holder.fence, ends = holder.ends, tail = holder.tail})
    holders.remove(lock, holder)
    if lock.state ~= record.HELD_BACK and summary.of(lock).limits == '' then lock.ends = 0 end
  end
  if lock then store.write(lock) end
end

-- Reserve LOCK for MS for its earlier holders, up to FENCE (rules.md: hold back).
function holders.hold_back(lock, ms, fence)
  fence = math.max(fence or tonumber(lock.fence), grant.awaited_fence(lock))
  lock.ends = math.max(store.is_free(lock) and 0 or lock.ends, now + ms)
  lock.state, lock.kept = record.HELD_BACK, 0
  lock.tail, lock.id = tails.encode({ttl = lock.ends - now, hold = fence}), '-'
  store.write(lock)
end

-- Begin an empty summary, so that all earlier sharers may come back.  The caller writes LOCK.
function holders.share_anew(lock, alone)
  holders.remove_sharers(lock)
  local born = string.format('%.0f', math.max(clock.now_us, tonumber(lock.fence)) + 1)
  lock.shared = summary.encode({alone = alone, born = born, limits = ''})
end

local function sharers_lost(lock)
  holders.share_anew(lock, summary.of(lock).alone)
  holders.hold_back(lock, holders.RETURN_MS)
end

-- Remove expired sharers, within the budget.  One that did not release counts as forgotten.
local function expire(ctx, lock)
  local budget = ctx.expiry_budget
  while true do
    local id, ends = unpack(redis.call('ZRANGE', lock.key .. ':leases', 0, 0, 'WITHSCORES'))
    if not id or tonumber(ends) > now then break end
    if ctx.expiry_budget <= 0 then ctx.unfinished = true break end
    ctx.expiry_budget = ctx.expiry_budget - 1000 - #lock.shared
    local holder = holders.find(lock, id)
    -- The summary cannot be corrected without the record.
    if not holder then return sharers_lost(lock) end
    holders.remove(lock, holder, holders.lasts(holder) and summary.FORGOTTEN)
    local sum = summary.of(lock)
    if holders.lasts(holder) and tonumber(sum.born) <= tonumber(holder.fence) then
      sum.born = string.format('%.0f', holder.fence + 1)
      lock.shared = summary.encode(sum)
    end
    if lock.state ~= record.HELD_BACK then
      lock.ends = math.max(lock.ends, holder.ends, holder.kept)
    end
  end
  if ctx.expiry_budget < budget then store.write(lock) end
end

-- Cut a lease that is longer than its ttl; true if it was (rules.md: a clock set back).
local function shorten(holder)
  local request = tails.request(holder.tail, holder.key)
  if not request then return false end
  local ends, kept = now + request.ttl, now + request.min_hold
  if holder.ends <= ends and holder.kept <= kept then return false end
  holder.ends, holder.kept = math.min(holder.ends, ends), math.min(holder.kept, kept)
  store.write(holder)
  return true
end

-- Whether the main record keeps everybody out.
function holders.is_taken(lock)
  if store.is_free(lock) then return false end
  shorten(lock)
  return not store.is_free(lock)
end

-- The number of sharers and their lowest limit.  If the server has lost one, all are forgotten.
local function count_sharers(ctx, lock)
  expire(ctx, lock)
  local count, lowest = summary.totals(summary.of(lock))
  if redis.call('ZCARD', lock.key .. ':leases') == count then return count, lowest end
  sharers_lost(lock)
  return 0, math.huge
end

-- Whether the sharers leave room for a request with LIMIT (rules.md: one limit).
function holders.has_room(ctx, lock, limit)
  if lock.shared == '-' then return true end
  local count, lowest = count_sharers(ctx, lock)
  if count < lowest and (limit == 0 or count < limit) then return true end
  local latest = redis.call('ZRANGE', lock.key .. ':leases', -100, -1)
  for i = #latest, 1, -1 do
    if not shorten(holders.find(lock, latest[i]) or lock) then return false end
  end
  ctx.unfinished = ctx.unfinished or #latest == 100
  return false
end

-- Add REQUEST as a sharer, in its earlier slot or the lowest free one.  As grant.exclusive().
function holders.join(lock, request, lease, refusable)
  local previous = {state = lock.state, tail = lock.tail, text = lock.text}
  local first, sum, slot = lock.shared == '-', summary.of(lock), '-'
  -- A new key has forgotten nobody since this grant.
  if first and not lock.text then sum.born = lease.fence end
  if request.limit > 1 and lock.key == request.keys[1] then
    slot = request.slot or summary.free_slot(sum)
    request.slot = slot
    summary.mark(sum, slot, summary.TAKEN)
  end
  if lock.state ~= record.HELD_BACK or lock.ends <= now then
    lock.state, lock.ends, lock.kept, lock.tail, lock.id = record.VACANT, 0, 0, record.NOBODY, '-'
  end
  if tonumber(lease.fence) > tonumber(lock.fence) then lock.fence = lease.fence end
  summary.count(sum, request.limit, 1)
  lock.shared = summary.encode(sum)
  local refused = store.write(lock, refusable)
  if refused then return refused end
  -- They may be left over from a main key that was lost.
  if first then holders.remove_sharers(lock) end
  history.add(lock.key, previous, request.keep)
  store.write({lock = lock, key = lock.key, id = request.id, tail = request.tail, shared = slot,
    state = lease.state, fence = lease.fence, ends = lease.ends,
    kept = grant.kept(request, lease.state)})
end

-- The request of a client that says it got the lock with FENCE.  A fence is also the time of its
-- grant, so `min_hold` is cut to what is left of it.
function holders.claim(tail, fence)
  local claim = tails.request(tail, KEYS[1])
  local over = math.floor(fence / 1000) + claim.min_hold
  claim.fence, claim.min_hold = fence, math.max(0, math.min(claim.min_hold, over - now))
  return claim
end

-- Whether CLAIM shares LOCK although HOLDER, its record, is missing or older: nobody has held the
-- lock exclusively since (rules.md: who shares comes back).
function holders.still_shares(ctx, lock, claim, holder)
  count_sharers(ctx, lock)
  local sum, fence = summary.of(lock), tonumber(claim.fence)
  if tonumber(sum.alone) >= fence then return false end
  if tonumber(sum.born) <= fence and tonumber(lock.fence) < fence
      or not holder and redis.call('ZSCORE', lock.key .. ':leases', claim.id) then
    -- The lock is older than the grant, or has the lease without its record.
    sharers_lost(lock)
    return true
  end
  return tonumber(sum.born) > fence
end

return holders
