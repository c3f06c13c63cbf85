-- SPDX-License-Identifier: MIT
-- release, if a lock has other clients or does not show the lease, or with output or no run.

local holders = require('holders')
local jobs = require('jobs')
local notes = require('notes')
local parts = require('parts')
local record = require('record')
local retention = require('retention')
local scheduler = require('scheduler')
local settings = require('settings')
local store = require('store')

local now = store.now

-- Whether LOCK has lost the lease and has had no later holder, so that CLAIM held it until now
-- (rules.md: the highest fence).
local function is_forgotten(ctx, lock, claim, own)
  if claim.limit ~= 1 and lock.shared ~= '-' then
    return require('sharers').still_shares(ctx, lock, claim, own)
  end
  return tonumber(lock.fence) < tonumber(claim.fence)
end

local function restore_released(lock, claim)
  local grant = require('grant')
  -- An earlier holder that has come back must stop before the next one starts.
  local last_end, alone = parts.score(lock.key .. ':leases', '-1'), lock.fence
  local till = lock.shared ~= '-' and last_end or 0
  if holders.may_run(lock) then
    till = lock.ends
    require('queue').notify({keys = {lock.key}, id = lock.id}, 'displaced')
  end
  grant.exclusive(lock, claim, {state = claim.state, fence = claim.fence, ends = now})
  if claim.limit ~= 1 then
    -- The other sharers may come back.
    require('sharers').restart(lock, alone)
    till = math.max(till, now + claim.hold)
  end
  if till > now then
    grant.archive(lock.key, lock, claim.keep)
    lock.state, lock.ends, lock.kept = record.HELD_BACK, till, 0
    store.write(lock)
  end
end

local function release_forgotten(lock, claim)
  if claim.limit == 1 or lock.shared == '-' then restore_released(lock, claim) end
  if claim.state == record.ENDED then require('summary').late(lock.key, claim) end
end

local function release_own(lock, claim)
  local own = holders.find(lock, claim.id)
  local kept = claim.cools and own.state ~= record.RESET and own.kept or 0
  own.ends = math.max(own.ends, now)
  if claim.state == record.ENDED then require('summary').released(lock.key, claim) end
  scheduler.release(own, claim.state, kept, claim.note)
end

-- Whether CLAIM has held LOCK until now, and the function that releases it, if any.  OUTCOME notes
-- what else was found.
local function examine(ctx, lock, claim, outcome)
  local own, fence = holders.find(lock, claim.id), tonumber(claim.fence)
  if holders.lasts(own) and tonumber(own.fence) >= fence then
    outcome.reset = outcome.reset or own.state == record.RESET
    -- A server that went back has granted it anew, and others may have held it in between.
    return fence == 0 or own.fence == claim.fence, release_own
  elseif own and own.fence == claim.fence
      and (own.state == record.ENDED or own.state == record.VACANT) then
    outcome.repeated = true  -- rules.md: a lost reply
  elseif fence > 0 then
    -- A server that went back may have the client in a queue.
    outcome.queued = true
    if not redis.call('GET', lock.key .. ':freed:' .. claim.id) then
      local held = is_forgotten(ctx, lock, claim, own)
      return held, held and release_forgotten
    end
    outcome.repeated = true
  end
  return true
end

-- Add NOTE to CLAIM.  A run that has LOST a lock has the status 76 (rules.md: one result).
local function set_result(claim, note, lost)
  local tail = claim.tail .. note
  local status, ran, waited = notes.result(tail)
  if status and lost then
    status, tail = '76', notes.set_result(tail, '76', ran, waited)
    note = string.sub(tail, #claim.tail + 1)
  end
  claim.tail, claim.note, claim.status = tail, note, status
end

-- Store OUTPUT as the last note of the record RUN.
local function store_output(run, output)
  local suffix = run.status == '0' and jobs.RUN_OUTPUT or jobs.FAILURE_OUTPUT
  redis.pcall('SET', KEYS[1] .. suffix, notes.with_output(record.encode(run), output), 'PX',
    retention.output(KEYS[1], run.tail))
end

-- Record that CLAIM could not start its command (rules.md: a failed start).  Returns false if an
-- earlier request has done so.
local function record_failed_start(lock, claim, schedule)
  if redis.call('GET', KEYS[1] .. ':freed:' .. claim.id) then return false end
  claim.state = record.ENDED
  if claim.fence == '0' then claim.fence = string.format('%.0f', store.now_us) end
  -- First, since the schedule decides how long the rest is kept.
  if schedule ~= '' then require('claims').not_started(schedule, lock, claim, claim.status) end
  require('summary').released(KEYS[1], claim)
  require('grant').archive(KEYS[1], claim, claim.keep)
  return true
end

return function(locks, ...)
  local ctx, tail, fence, state, note, cools, once, waited, schedule, output = store.context(locks), ...
  local failed_start = state ~= record.ENDED and notes.result(tail .. note)
  local claim, outcome, lost = holders.claim(tail, fence), {queued = tonumber(fence) == 0}, nil
  settings.apply(claim, failed_start)
  tail, schedule = claim.tail, schedule or ''
  claim.state, claim.cools, claim.ends, claim.kept = state, cools == '1', now, 0
  if not claim.cools then claim.min_hold = 0 end
  local releases = {}
  for i, key in ipairs(KEYS) do
    local held, release = examine(ctx, locks[key], claim, outcome)
    releases[i] = release
    if not held then lost = lost or i end
  end
  set_result(claim, note, state == record.ENDED and (lost or outcome.reset))
  for i, key in ipairs(KEYS) do
    if releases[i] then releases[i](locks[key], claim) end
  end
  if outcome.queued or lost then scheduler.dequeue(ctx, claim) end
  if schedule ~= '' then require('claims').released(schedule, claim, claim.status) end
  if failed_start then outcome.repeated = not record_failed_start(locks[KEYS[1]], claim, schedule) end
  if output and not outcome.repeated then store_output(claim, output) end
  if (once or '') ~= '' and not lost and not outcome.reset and not outcome.repeated
      and require('successes').store(locks[KEYS[1]], claim, once, waited) then
    store.write(locks[KEYS[1]])
  end
  local text = lost and locks[KEYS[lost]].text or ''
  if lost and state == record.ENDED then
    -- Nobody else knows how the run ended that lost its lock.
    local lost_run = {state = record.HELD, fence = fence, ends = now, tail = claim.tail}
    require('grant').archive(KEYS[lost], lost_run, claim.keep)
  end
  scheduler.serve(ctx, KEYS)
  local more = ctx.queue_budget <= 0 and 1 or 0
  -- With more to do, the client sends this request again.
  local reason = fence == '0' and more == 0 and notes.get(claim.tail, notes.SKIPPED)
  if reason and #reason <= 17 and string.find(reason, '^[%l-]+$') then
    require('summary').skipped(tail, reason)
  end
  return lost and {'lost', lost, text, more} or {'ok', outcome.reset and 1 or 0, more}
end
