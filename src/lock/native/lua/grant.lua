-- SPDX-License-Identifier: MIT
-- Give a lock to a new holder.  A lease is {state, fence, ends}.

local clock = require('clock')
local history = require('history')
local record = require('record')
local store = require('store')

-- KEPT for a new record in STATE: an unconfirmed grant does not count (rules.md: min-hold).
local function kept(request, state)
  return state ~= record.GRANTED and request.min_hold > 0 and clock.now + request.min_hold or 0
end

-- Make REQUEST the exclusive holder.  Returns the error of a REFUSABLE write.
local function exclusive(lock, request, lease, refusable)
  local previous = {state = lock.state, tail = lock.tail, text = lock.text}
  lock.state, lock.fence, lock.ends = lease.state, lease.fence, lease.ends
  lock.kept, lock.shared = kept(request, lease.state), '-'
  lock.tail, lock.id = request.tail, request.id
  local refused = store.write(lock, refusable)
  if refused then return refused end
  history.add(lock.key, previous, request.keep)
end

-- The highest fence whose holder LOCK was held back for, or 0.  It is stored as HOLD.
local function awaited_fence(lock)
  return lock.state == record.HELD_BACK and tonumber((select(6, record.split_tail(lock.tail)))) or 0
end

-- The fence for REQUEST, or false if it would reach 2^53 (rules.md: numbers only rise).
local function next_fence(locks, request)
  local fence = clock.now_us
  for i = 1, #request.keys do
    local lock = locks[request.keys[i]]
    local last = math.max(tonumber(lock.fence), awaited_fence(lock))
    if last >= fence then fence = last + 1 end
  end
  return fence < 9007199254740992 and string.format('%.0f', fence)
end

return {kept = kept, exclusive = exclusive, awaited_fence = awaited_fence, next_fence = next_fence}
