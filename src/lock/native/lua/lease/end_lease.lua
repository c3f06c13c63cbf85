-- SPDX-License-Identifier: MIT
-- End the lease of HOLDER in STATE.  --min-hold keeps the lock until KEPT.

local now = require('storage/clock').now
local record = require('storage/record')
local store = require('storage/store')

return function(holder, state, kept)
  local lock = holder.lock
  -- A waiter may know this lease end, and must not conclude that data was lost (see knew.lua).
  if lock and lock.state ~= record.HELD_BACK then lock.ends = math.max(lock.ends, holder.ends) end
  holder.state, holder.ends, holder.kept = state, math.min(holder.ends, now), kept
  if not lock or kept > now then
    store.write(holder)
  else
    holder.text = record.encode({state = state, fence = holder.fence, ends = holder.ends, tail = holder.tail})
    require('lease/sharers').remove(lock, holder)
    if lock.state ~= record.HELD_BACK and #lock.sharing.limits == 0 then lock.ends = 0 end
  end
  if lock then store.write(lock) end
end
