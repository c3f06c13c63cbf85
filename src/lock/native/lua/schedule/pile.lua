-- SPDX-License-Identifier: MIT
-- The runs of a scheduled job that have begun since the last one ended, in whatever way.  The job has failed
-- while they are more than MAX_RUNS: runs that hang have no result, and their connections fill the server.  It
-- counts as `failed` because existing alert rules know that state.  Older runs are left out, or one end would
-- hide all that hang later.  The count is for one name, so it begins anew when an edit renames the job.

local jobs = require('storage/jobs')
local now = require('storage/clock').now
local parts = require('storage/parts')
local record = require('storage/record')
local schedules = require('schedule/schedules')

local MAX_RUNS = 60

-- The runs of the job KEY among its sharers.  A reader has no due time, and another job has another first key.
local function runs_of(key)
  local runs = {}
  for _, sharer in ipairs(parts.list(key .. ':leases', key .. ':holders', -1)) do
    local run = record.decode(sharer.text, key, {key = key})
    local is_of_job = run and run.tail.due and (not run.tail.keys or run.tail.keys[1] == key)
    if is_of_job then runs[#runs + 1] = run end
  end
  return runs
end

-- When a run of JOB last ended, or 0.  The summary can be turned off, and lacks the RUNS that have just expired.
local function last_end(job, runs)
  local ended = math.max(require('history/summary').last_end(job.key), job.result and job.result.ended or 0)
  for _, run in ipairs(runs) do
    if run.ends <= now then ended = math.max(ended, run.ends) end
  end
  return ended
end

-- The size of the pile of the job KEY, with STARTING more runs, and its oldest fence; nil if there is no pile.
local function find(key, starting)
  local sharers = redis.pcall('ZCARD', key .. ':leases')
  if type(sharers) ~= 'number' or sharers + starting <= MAX_RUNS then return nil end
  local job = schedules.read(key)
  if not job or parts.foreign(key) then return nil end
  local runs = runs_of(key)
  local ended, size, oldest = last_end(job, runs), starting, math.huge
  for _, run in ipairs(runs) do
    -- A fence is the time of its grant, in microseconds.
    local counts = run.fence / 1000 > ended and run.state ~= record.RESET
    if counts then size, oldest = size + 1, math.min(oldest, run.fence + 0) end
  end
  if size > MAX_RUNS then return size, oldest end
end

-- The size of the pile that PASS must warn of, as it starts a run of JOB; or nil.  Only the first pass that
-- finds a pile gets it, and may ask again (rules.md: a lost reply).
local function claim_warning(job, pass)
  -- With --slots, the run may find no room.
  local size, oldest = find(job.key, job.limit == 0 and 1 or 0)
  if not size then return nil end
  local fence = string.format('%.0f', oldest)
  local warned_of, warned_by = parts.text(job.key, jobs.PILE):match('^(%d+) (.*)$')
  if warned_of == fence and warned_by ~= pass then return nil end
  local stored = require('storage/expiring').try_set(job.key .. jobs.PILE, fence .. ' ' .. pass,
    require('storage/retention').SCHEDULED)
  return stored and size or nil
end

return {runs_of = runs_of, find = find, claim_warning = claim_warning}
