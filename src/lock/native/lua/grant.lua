-- SPDX-License-Identifier: MIT
-- Give a lock to a new holder, and archive the previous one.  A lease is {state, fence, ends}.

local record = require('record')
local store = require('store')

local grant = {}

local function was_reset(tail)
  local notes = string.find(tail, '\0b', 1, true) and record.skip(tail, 7)
  return notes and string.find(tail, '\0b', notes - 1, true)
end

-- Add RUN, a record that is being replaced, to the history and the summary.  KEEP counts its
-- successor too.  An error here never fails the request.
function grant.archive(key, run, keep)
  local list, state = key .. ':history', run.state
  local ran = state == record.ENDED or state == record.HELD or state == record.RESET
  -- The usual case: its release has counted it.  1.0.0 has no note k, and release.lua may add u.
  local counted = state == record.ENDED and string.find(run.tail, '%zk%d+%zr[%d ]+%z$')
  if ran and not counted then require('summary').archived(key, run) end
  if state == record.ENDED then
    -- Its release may be repeated (rules.md: a lost reply).
    local id, ttl = record.split_tail(run.tail)
    if id then redis.pcall('SET', key .. ':freed:' .. id, '', 'PX', ttl) end
  end
  if keep == '0' or keep == '1' then
    redis.pcall('DEL', list)
  elseif ran or was_reset(run.tail) then
    local text = run.text or record.encode(run)
    local count = redis.pcall('LPUSH', list, text)
    if type(count) ~= 'number' then return end
    -- A client accepts a reply of 4 MiB at most.
    local most = math.min(tonumber(keep) or 1000, 1000, math.floor(3000000 / #text)) - 1
    if count > most then redis.pcall('LTRIM', list, '0', most - 1) end
    redis.pcall('PEXPIRE', list, '604800000')
  end
end

-- KEPT for a new record in STATE: an unconfirmed grant does not count (rules.md: min-hold).
function grant.kept(request, state)
  return state ~= record.GRANTED and request.min_hold > 0 and store.now + request.min_hold or 0
end

-- Make REQUEST the exclusive holder.
function grant.exclusive(lock, request, lease)
  local previous = record.copy(lock)
  lock.state, lock.fence, lock.ends = lease.state, lease.fence, lease.ends
  lock.kept, lock.shared = grant.kept(request, lease.state), '-'
  lock.tail, lock.id = request.tail, request.id
  store.write(lock)
  grant.archive(lock.key, previous, request.keep)
end

-- The highest fence whose holder LOCK was held back for, or 0.  It is stored as HOLD.
function grant.awaited_fence(lock)
  return lock.state == record.HELD_BACK and tonumber((select(6, record.split_tail(lock.tail)))) or 0
end

-- The fence for REQUEST, or false if it would reach 2^53 (rules.md: numbers only rise).
function grant.next_fence(locks, request)
  local fence = store.now_us
  for i = 1, #request.keys do
    local lock = locks[request.keys[i]]
    local last = math.max(tonumber(lock.fence), grant.awaited_fence(lock))
    if last >= fence then fence = last + 1 end
  end
  return fence < 9007199254740992 and string.format('%.0f', fence)
end

return grant
