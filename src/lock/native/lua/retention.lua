-- SPDX-License-Identifier: MIT
-- How long each key lives (rules.md: one retention rule).  A life is the argument of PX or PEXPIRE.

local jobs = require('jobs')
local notes = require('notes')
local record = require('record')

local retention = {
  WEEK = 604800000,
  WEEK_LIFE = '604800000',  -- formatting a number is slow
  -- 3000 days.  That outlasts the eight years between two 29ths of February, and is within
  -- Dragonfly's limit.  The documented ACLs do not allow PERSIST.
  SCHEDULED = 259200000000,
  SCHEDULED_LIFE = '259200000000',
  DEFAULT_SUMMARY = 3456000000,  -- 40 days
  DEFAULT_SUMMARY_LIFE = '3456000000',
  RETIRED_LIFE = '34560000000',  -- the claims of a retired job: 400 days
  QUEUE_LIFE = '600000',
  -- While a slot moves, one part of a shared lock does not show how long the other sharers need it.
  -- This outlasts the longest lease, and the next complete write sets the usual life.
  MOVING_LIFE = '20000000000000',
}

-- The rule for all keys with records or settings of the lock KEY: they live for a week, for as long
-- as they are NEEDED, and while the job is scheduled.
function retention.life(key, needed)
  if needed <= retention.SCHEDULED and jobs.is_scheduled(key) then return retention.SCHEDULED_LIFE end
  if needed <= retention.WEEK then return retention.WEEK_LIFE end
  -- Concatenation is faster, but keeps only 14 digits.
  return needed < 1e14 and needed .. '' or string.format('%.0f', math.min(needed, 1e15))
end

-- The --keep-summary of TAIL in ms; DEFAULT if it does not say, and nil if it is not a job's.
function retention.keep_summary(tail, default)
  local value = notes.get(tail, notes.KEEP_SUMMARY)
  if not value then return default end
  if value == retention.DEFAULT_SUMMARY_LIFE then return retention.DEFAULT_SUMMARY end
  return tonumber(value) and math.min(value, 1e13)
end

-- The life of the key with the record R, a lock or a sharer, at the time NOW.
function retention.record(r, now)
  local till = math.max(r.ends, r.kept, r.needed or 0)
  if r.lock or r.shared ~= '-' then
    local lock = r.lock or r
    till = math.max(till, lock.last_end or require('parts').score(r.key .. ':leases', '-1'))
    lock.last_end = till
  elseif r.state == record.HELD and not jobs.is_scheduled(r.key) then
    -- If the holder dies, only this record tells the summary.
    till = math.max(till, r.ends + (retention.keep_summary(r.tail) or 0))
  end
  return retention.life(r.key, till - now)
end

-- The job of LOCK has lost its schedule at the time NOW, so its records must expire again.
function retention.expire_records(lock, now)
  local life = retention.record(lock, now)
  for _, suffix in ipairs({'', ':holders', ':leases'}) do
    redis.call('PEXPIRE', lock.key .. suffix, life)
  end
end

-- The life of a summary or an output, which has MS left of the --keep-summary KEEP.  For a scheduled
-- job, the default lasts until the job is retired: then the result is nil.
function retention.summary(key, keep, ms)
  if keep ~= retention.DEFAULT_SUMMARY then return ms .. '' end
  if jobs.is_scheduled(key) then return nil end
  return ms == keep and retention.DEFAULT_SUMMARY_LIFE or ms .. ''
end

-- The life of the output of the run with TAIL.  Output can hold secrets, so a --keep-summary that
-- was chosen limits it even for a scheduled job.
function retention.output(key, tail)
  local keep = retention.keep_summary(tail) or 0
  return retention.summary(key, keep, math.max(keep, retention.WEEK)) or retention.SCHEDULED_LIFE
end

-- A roster lives as long as its jobs.  This must be the first write (rules.md: a full server).
function retention.keep_roster(key)
  redis.call('PEXPIRE', key, retention.SCHEDULED_LIFE)
end

return retention
