-- SPDX-License-Identifier: MIT
-- The steps of finish.lua that most runs do not need.

local clock = require('storage/clock')
local jobs = require('storage/jobs')
local record = require('storage/record')
local retention_other = require('storage/retention_other')
local summary = require('history/summary')
local tail_writer = require('storage/tail_writer')
local tails = require('storage/tails')

local finish_slow = {}

-- RUN has lost a lock, which overrides its exit status (rules.md: one result).
function finish_slow.mark_lost(run)
  local reported = tails.append(run.tail, run.note)
  if not reported.status then return end
  run.note = tail_writer.note('result',
    {status = tail_writer.STATUS_LOST, ran = reported.ran, waited = reported.waited})
end

-- The summary could not count the run of HOLDER.  The record takes its place, and is counted when it
-- is archived.  Returns HOLDER, which the caller writes.
function finish_slow.mark_uncounted(holder)
  holder.tail = tail_writer.with_note(holder.tail, 'uncounted', '')
  holder.keep_summary = holder.tail.keep_summary or require('storage/retention_summary').DEFAULT_KEEP
  return holder
end

-- Nobody else knows how RUN ended after it had lost the lock KEY.
function finish_slow.store_lost(key, run, request)
  local unreleased = {state = record.HELD, fence = run.fence, ends = run.ends, tail = run.tail}
  require('history/history').archive(key, unreleased, request.keep_history)
end

-- RUN was taken for vanished when LOCK passed on.  It must not seem to have ended after a later run.
function finish_slow.store_superseded(lock, run, request)
  local ended = {state = run.state, fence = run.fence, ends = math.min(run.ends, math.floor(lock.fence / 1000)),
    tail = run.tail}
  summary.count_run(lock.key, run.tail, ended.ends, run.tail.status)
  if request.limit ~= 1 then return require('lease/advisory').release(lock, request, ended) end
  require('history/history').archive(lock.key, ended, request.keep_history)
end

-- RUN has ended, but LOCK keeps its lease.
function finish_slow.store_early(lock, run)
  local ended = {key = lock.key, state = run.state, fence = run.fence, ends = run.ends, tail = run.tail,
    keeps_lease = true}
  local request = require('storage/requests').of(run.tail, lock.key)
  if request.limit ~= 1 then return require('lease/sharers').archive(lock, ended, request) end
  require('history/history').archive(lock.key, ended, request.keep_history)
end

-- RUN could not start its command (cmd/preflight.h).  Returns false if an earlier request has
-- recorded that.
function finish_slow.store_failed_start(run, request)
  if redis.call('GET', KEYS[1] .. ':freed:' .. request.id) then return false end
  run.state = record.ENDED
  if run.fence == '0' then run.fence = string.format('%.0f', clock.now_us) end
  -- First, since the schedule decides how long the rest is kept.
  if run.schedule then require('schedule/attempts').not_started(run) end
  summary.count_run(KEYS[1], run.tail, run.ends, run.tail.status)
  require('history/history').archive(KEYS[1], run, request.keep_history)
  return true
end

function finish_slow.store_output(run)
  local suffix = run.tail.status == '0' and jobs.RUN_OUTPUT or jobs.FAILURE_OUTPUT
  require('storage/expiring').try_set(KEYS[1] .. suffix, record.encode(run) .. tail_writer.note('output', run.output),
    retention_other.of_run(KEYS[1], run.tail.keep_summary))
end

return finish_slow
