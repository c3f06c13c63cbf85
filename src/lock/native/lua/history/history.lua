-- SPDX-License-Identifier: MIT
-- The lists of a job's earlier runs, and of its failures.  An error here never fails the request.

local jobs = require('storage/jobs')
local record = require('storage/record')
local retention = require('storage/retention')
local settings = require('history/settings')

-- What archive() needs of LOCK, before its record is overwritten.
local function copy(lock)
  return {state = lock.state, fence = lock.fence, ends = lock.ends, tail = lock.tail, text = lock.text}
end

-- Put RUN first in LIST, which keeps MOST records.  BYTES fits it into a client's reply of 4 MiB.
local function push(list, run, most, bytes, life)
  local text = run.text or record.encode(run)
  local count = redis.pcall('LPUSH', list, text)
  if type(count) ~= 'number' then return end
  if most * #text > bytes then most = math.floor(bytes / #text) end
  if count > most then redis.pcall('LTRIM', list, '0', most - 1) end
  redis.pcall('PEXPIRE', list, life)
end

-- Add RUN, a record that leaves the lock KEY, to the history, the failures and the summary.  KEEP is
-- the request's --keep-history, if any, and yields to the job's own.
local function archive(key, run, keep)
  local tail, released = run.tail, run.state == record.ENDED
  local ran = released or (run.state == record.HELD or run.state == record.RESET) and not tail.is_recorded
  -- A run that 1.0.0 has stored has no such note, and is not in the summary.
  local is_counted = released and tail.status and tail.keep_summary ~= nil and not tail.uncounted
  if ran and not is_counted then require('history/count_late')(key, run) end
  if released and not tail.damaged and not run.keeps_lease then
    -- Its release may be repeated (rules.md: a lost reply).
    redis.pcall('SET', key .. ':freed:' .. tail.id, '', 'PX', tail.ttl_text)
  end
  local stored = settings.read(key)
  keep = math.min(stored and stored.keep_history or keep or 1000, 1000)
  -- The main key has the newest run, unless the lock is shared or the lease goes on.
  local most = (run.lock or run.keeps_lease) and math.min(keep, 999) or keep - 1
  if most < 1 then
    redis.pcall('DEL', key .. ':history')
  elseif ran or tail.reset_by then
    push(key .. ':history', run, most, 3000000, retention.life(key))
  end
  local succeeded = released and tail.status == '0'
  local is_script_lease = tail.keep_history == false
  if keep == 0 then
    redis.pcall('DEL', key .. jobs.FAILURES)
  elseif ran and not succeeded and not is_script_lease then
    push(key .. jobs.FAILURES, run, keep, 500000, retention.life(key, tail.keep_summary))
  end
end

return {copy = copy, archive = archive}
