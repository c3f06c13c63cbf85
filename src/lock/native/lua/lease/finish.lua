-- SPDX-License-Identifier: MIT
-- Record the end of a run: in its locks, the summary, the schedule, the output and the last success.
-- Every release calls this, and so does early_result.lua.
-- RUN has the arguments of release.lua, and FOUND what the LOCKS say:
--
--   holders       by the index of each lock that has the lease: its record
--   forgotten     by the index of each lock that has lost the lease, and has had no later holder: true
--   superseded    by the index of each lock that has had a holder since the lease expired: true
--                 (run/supervise/release.h)
--   lost          the index of the first lock that had another holder
--   repeated      an earlier request has released it (rules.md: a lost reply)
--   reset         a lock was reset
--   failed_start  the command could not be started
--   early         the lease goes on; its `counted_after` is as in summary.lua
--   moving        only the locks and an existing summary can be written (rules.md: a moving slot)
--   request       the client's request; needed only if `forgotten`, `superseded`, `lost` or `failed_start` is set

local end_lease = require('lease/end_lease')
local record = require('storage/record')
local settings = require('history/settings')
local summary = require('history/summary')
local tails = require('storage/tails')

-- TAIL with the note of RUN.  Other calls may have changed the job's settings while it ran.
local function final_tail(tail, run)
  local current = run.state == record.ENDED and settings.read(KEYS[1])
  if current then
    -- A sharer's --keep-history also trims the history of its further locks, so it keeps its own.
    if tail.limit ~= 1 then current = {keep_summary = current.keep_summary} end
    tail = require('history/settings_codec').insert(tail, current)
  end
  return tails.append(tail, run.note)
end

-- End the lease in each lock that has it, and count the run with TAIL in the summary.
local function end_leases(locks, run, found, tail)
  for i = 1, #locks do
    local holder, counts = found.holders[i], i == 1 and run.state == record.ENDED
    if holder then
      local kept = run.keeps_min_hold and holder.state ~= record.RESET and holder.kept or 0
      if holder.ends < run.ends then holder.ends = run.ends end
      local missed = counts and not summary.count_run(KEYS[1], tail, run.ends, tail.status)
      if missed then require('lease/finish_slow').mark_uncounted(holder) end
      end_lease(holder, run.state, kept)
    elseif found.forgotten[i] then
      holder = require('lease/lost_lease').release(locks[i], found.request, run)
      -- An earlier release, which the lock has lost too, may have counted it since its grant.
      -- With an advisory lease, that is more likely to be an overlapping run.
      local granted = not tail.advisory and math.floor(run.fence / 1000)
      local missed = counts and not summary.count_run(KEYS[1], tail, run.ends, tail.status, granted)
      if missed and holder then require('storage/store').write(require('lease/finish_slow').mark_uncounted(holder)) end
    elseif found.superseded[i] then
      require('lease/finish_slow').store_superseded(locks[i], run, found.request)
    elseif found.early then
      if counts then summary.count_run(KEYS[1], tail, run.ends, tail.status, found.early.counted_after) end
      require('lease/finish_slow').store_early(locks[i], run)
    end
  end
end

return function(locks, run, found)
  local first, interrupted = found.holders[1], found.lost or found.reset
  local has_run = run.state == record.ENDED
  if interrupted and has_run then require('lease/finish_slow').mark_lost(run) end
  local sent = run.tail
  -- If the server has lost the lease, its settings may be older than those of the run.
  local is_forgotten = not first and found.forgotten[1]
  run.tail = is_forgotten and tails.append(sent, run.note) or final_tail(sent, run)
  for i = 1, #locks do
    local holder = found.holders[i]
    if holder then holder.tail = holder.tail == sent and run.tail or final_tail(holder.tail, run) end
  end
  -- The summary and the success prefer the stored tail, which has the job's settings even if their key
  -- is unavailable.  For a sharer, only the request's tail shows whether the job has a schedule now.
  local is_exclusive = first == locks[1]
  local tail = is_exclusive and not first.tail.damaged and first.tail or run.tail
  if found.moving and run.schedule then first.may_be_scheduled = true end
  end_leases(locks, run, found, tail)
  if found.moving then return end

  local is_new = not found.repeated
  if run.schedule then require('schedule/attempts').released(run) end
  if found.failed_start then is_new = require('lease/finish_slow').store_failed_start(run, found.request) end
  if run.output and is_new then require('lease/finish_slow').store_output(run) end
  if run.once_per and is_new and not interrupted then require('schedule/successes').store(locks[1], run, tail) end
  if found.lost and has_run then require('lease/finish_slow').store_lost(KEYS[found.lost], run, found.request) end
end
