-- SPDX-License-Identifier: MIT
-- How long the keys with records live (rules.md: one retention rule).  retention_summary.lua and
-- retention_other.lua have the rest.  A life is the argument of PX or PEXPIRE: a string of ms.  KEY is
-- the main key of a lock.

local jobs = require('storage/jobs')
local now = require('storage/clock').now

local WEEK = '604800000'
-- 3000 days.  That outlasts the eight years between two 29ths of February, and is within Dragonfly's
-- limit.  The documented ACLs do not allow PERSIST.
local SCHEDULED = '259200000000'

-- Records and settings live for a week, or for SCHEDULED while the job is.  The optional ms that they
-- are NEEDED count if that is longer.
local function life(key, needed)
  local least = jobs.schedule(key).is_defined and SCHEDULED or WEEK
  if not needed or needed <= tonumber(least) then return least end
  return string.format('%.0f', math.min(needed, 1e15))
end

-- The life of the keys of HOLDER, the record of a lock or a sharer.  These fields, which are not
-- stored, prolong it:
--
--   success_expires   the lock has a success for --once-per, which lasts until this time
--   keep_summary      readers of the summary need the record, and the summary lasts for this many ms
--   may_be_scheduled  its schedule may be on another node of the cluster
local function of_record(holder)
  local lock = holder.lock or holder
  local till = math.max(holder.ends, holder.kept, holder.success_expires or 0,
    now + (holder.keep_summary or 0), holder.may_be_scheduled and now + SCHEDULED or 0)
  if lock.sharing then
    till = math.max(till, lock.needed_until or require('storage/parts').score(lock.key .. ':leases', '-1'))
    lock.needed_until = till  -- for the later writes of this request
  elseif lock.state == require('storage/record').HELD and not jobs.schedule(lock.key).is_defined then
    -- If the holder dies, only this record tells the summary.
    till = math.max(till, lock.ends + (lock.tail.keep_summary or 0))
  end
  return life(lock.key, till > now and till - now)
end

return {WEEK = WEEK, SCHEDULED = SCHEDULED, life = life, of_record = of_record}
