-- SPDX-License-Identifier: MIT
-- Move the state of a crontab's job to its counterpart: its claims, result, summary and pause.  The two have
-- different locks, and only one of them may be able to claim a due time.  So the move waits while the old job is
-- in use, unless the runs of both may overlap and a new time is due.  The two may be on different nodes, so the
-- client carries the state from export() to import() as one text.
--
-- Until the roster's catalog names the counterpart, a slow pass could still start the old job.  So the
-- export blocks that job with a claim that lies ahead, and keeps the real claim as the one before.
-- A pass that has read a later REVISION of the roster, and still finds the job there, lifts the block.

local blocks = require('crontab/blocks')
local jobs = require('storage/jobs')
local now = require('storage/clock').now
local parts = require('storage/parts')
local retention = require('storage/retention')
local schedules = require('schedule/schedules')

local BLOCK_MS = 120000  -- covers a host whose clock is ahead
local WAITERS_CHECKED = 10

local transfers = {}

local function lift(job)
  if blocks.revision(job) then job.last = job.before end
end

-- Lift the block of JOB, if a pass with REVISION may.  Returns false if it stays.
function transfers.unblock(job, revision)
  if not blocks.revision(job) then return true end
  if blocks.revision(job) >= revision and job.last.due >= now then return false end
  lift(job)
  schedules.write(job)
  return true
end

-- Make BLOCK the last claim of JOB.  It has the `due` time, `count` and `status` of a claim.
local function store_block(job, block, revision)
  job.before, job.last = job.last, {due = block.due, count = block.count, status = block.status,
    fence = job.last.fence, id = blocks.id(revision)}
  schedules.write(job)
end

-- JOB is only a standby's name for another job.  Any pass that defines it lifts this block.
function transfers.mark(job)
  schedules.begin_if_needed(job, 0)
  if not blocks.revision(job) then store_block(job, job.last, 0) end
end

local function has_waiter(key)
  for _, entry in ipairs(parts.list(key .. ':queue', key .. ':waiters', WAITERS_CHECKED - 1)) do
    local waiter = require('queue/queue').decode(entry.text)
    if waiter and waiter.due > now then return true end
  end
  return false
end

-- Whether the lock KEY has a holder or a waiter, or --min-hold keeps it.
function transfers.is_in_use(key)
  local lock = require('storage/store').read(key, true)
  if not lock then return false end
  return require('lease/leases').is_taken(lock) or parts.score(key .. ':leases', '-1') > now or has_waiter(key)
end

-- The counterpart cannot see the running attempt of JOB, and would report it as vanished.
local function repeat_previous_result(job)
  local status = job.before.status
  job.last = schedules.amended(job.last, {status = status == '-' and '0' or status})
end

-- The state of JOB, or nil while it is in use.  COUNTERPART has its latest `due` time, and whether it `overlaps`.
function transfers.export(job, counterpart, minute, revision)
  revision = math.max(revision, blocks.revision(job) or 0)
  lift(job)
  schedules.begin_if_needed(job, 0)
  if transfers.is_in_use(job.key) then
    local overlaps_now = job.limit == 0 and counterpart.overlaps and counterpart.due > job.last.due
    if not overlaps_now then return nil end
    if job.last.status == '-' then repeat_previous_result(job) end
  end
  store_block(job, {due = math.max(minute + BLOCK_MS, job.last.due), count = 1, status = '0'}, revision)
  local schedule, pause = jobs.schedule(job.key).text, parts.text(job.key, jobs.PAUSE)
  local keep_summary = (require('history/settings').read(job.key) or {}).keep_summary
  return string.format('%d %d %.0f ', #schedule, #pause, keep_summary or retention.SCHEDULED)
    .. schedule .. pause .. parts.text(job.key, jobs.SUMMARY)
end

local function decode(text, key)
  local schedule_length, pause_length, summary_life, schedule_at = text:match('^(%d+) (%d+) (%d+) ()')
  local pause_at = schedule_at + schedule_length
  local summary_at = pause_at + pause_length
  return {job = schedules.decode(text:sub(schedule_at, pause_at - 1), key), pause = text:sub(pause_at, summary_at - 1),
    summary = text:sub(summary_at), summary_life = summary_life}
end

-- A host without the roster may have run the counterpart already.
local function is_as_recent(own, claim)
  if not own or own.count == 0 then return false end
  if own.due ~= claim.due then return own.due > claim.due end
  return tonumber(own.fence) >= tonumber(claim.fence)
end

-- The end of the current PAUSE and the due time of CLAIM.  Each is 0 if there is none.
local function describe(pause, claim)
  return string.format('%.0f %.0f', pause and pause.till or 0, claim.count > 0 and claim.due or 0)
end

-- Let JOB continue from the state TEXT, and describe that.  Returns false if a later pass has moved JOB itself.
function transfers.import(job, text, revision)
  if not transfers.unblock(job, revision) then return false end
  local state, pauses = decode(text, job.key), require('schedule/pauses')
  local old = state.job
  lift(old)
  if not is_as_recent(job.last, old.last) then
    job.last, job.before = old.last, old.last
    if state.summary:find('^%d') then
      require('storage/expiring').set(job.key .. jobs.SUMMARY, state.summary, state.summary_life)
    end
  end
  if job.last.fence == old.last.fence then job.result, job.limit, job.caller = old.result, old.limit, old.caller end
  if old.definition.rule ~= '' then job.definition = old.definition end
  schedules.write(job)
  if state.summary_life == retention.SCHEDULED then require('schedule/lifecycle').listed(job.key) end
  local list = pauses.decode(state.pause)
  pauses.write(job.key, list)
  return describe(pauses.current(list), old.last)
end

return transfers
