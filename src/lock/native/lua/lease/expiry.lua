-- SPDX-License-Identifier: MIT
-- A lease ends early if the server's clock is set forward, and no script can tell.  So a holder that
-- is still subscribed gets a moment to renew (rules.md: an expired lease).  The lease itself is not
-- changed, since nobody may rely on that moment.

local holders = require('lease/holders')
local now = require('storage/clock').now
local record = require('storage/record')
local requests = require('storage/requests')
local subscribers = require('lease/subscribers')

local LONGEST_MS = 2000
local UNTIL = ':freed:#recall'  -- the end of the latest recall, which covers all leases that end by then

-- acquire.lua sets `is_final` if its client can wait no longer, and reads `is_awaited`.
local expiry = {is_final = false, is_awaited = false}

local function may_renew(holder)
  local client = holders.lasts(holder) and holder.state ~= record.GRANTED and requests.client(holder.tail, holder.key)
  return client and subscribers.has(client)
end

-- The end of the recall of HOLDER, which begins now if there was none; 0 if it cannot be made.
local function recall(lock, holder)
  local till = tonumber(require('storage/parts').text(lock.key, UNTIL)) or 0
  local clock_was_set_back = till > now + LONGEST_MS
  if till >= holder.ends and not clock_was_set_back then return till end
  -- HOLD is a renewal interval and an I/O timeout, so a short lease gets a short recall.
  till = now + math.min(math.floor(holder.tail.hold / 2), LONGEST_MS)
  local has_begun = till > now and subscribers.recall(lock) and require('storage/expiring').try_set(
    lock.key .. UNTIL, string.format('%.0f', till), require('storage/retention_other').QUEUE)
  return has_begun and till or 0
end

-- Whether HOLDER keeps its LOCK although its lease has expired.  Then LOCK has `recall_ends`.
function expiry.awaits(holder)
  if holder.ends > now or expiry.is_final or not may_renew(holder) then return false end
  local lock = holder.lock or holder
  local till = recall(lock, holder)
  if till <= now then return false end
  lock.recall_ends, expiry.is_awaited = till, true
  return true
end

return expiry
