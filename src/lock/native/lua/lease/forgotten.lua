-- SPDX-License-Identifier: MIT
-- Let the clients of a lock restore what the server has forgotten (rules.md: a recall).  STEP is the
-- argument RECALL of acquire.

local record = require('storage/record')
local subscribers = require('lease/subscribers')

-- Whether the first sharer that came back has held LOCK back for the others, and nobody else waits.
local function awaits_sharers(lock)
  return lock.state == record.HELD_BACK and lock.sharing and redis.call('ZCARD', lock.key .. ':queue') == 0
end

-- Returns whether the caller has to wait for a client of LOCK, and whether one of them is not in the queue.
return function(lock, step)
  if lock.text and not awaits_sharers(lock) then return false end
  local restored = lock.text and redis.call('ZCARD', lock.key .. ':leases') or 0
  local count = step ~= 'last' and subscribers.count(lock.key) or 0
  if count > restored then
    subscribers.recall(lock)
    return true, count > (tonumber(redis.pcall('ZCARD', lock.key .. ':queue')) or 0)
  end
  if lock.text then
    lock.state, lock.ends, lock.tail = record.VACANT, 0, require('storage/tail_writer').nobody()
    require('storage/store').write(lock)
  end
  return false
end
