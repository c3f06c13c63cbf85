-- SPDX-License-Identifier: MIT
-- What the schedule records about an attempt after its claim.  RUN has the client's `tail`, `fence`
-- and `schedule`.

local calls = require('schedule/calls')
local now = require('storage/clock').now
local record = require('storage/record')
local schedules = require('schedule/schedules')

-- Claim again for RUN, if the server has lost that.
local function restore_claim(call, run)
  local last = call.job.last
  if last.id == run.tail.id or tonumber(last.fence) >= tonumber(run.fence) then return end
  calls.claim(call, run.tail.id, run.fence)
  call.job.limit = run.tail.limit
end

-- The lease of RUN has been restored.
local function restored(run)
  local call = calls.read(run.schedule)
  if not call then return end
  restore_claim(call, run)
  schedules.write(call.job)
end

-- CLAIM with the status of RUN, if it is the claim of RUN and has none yet.
local function with_status(claim, run)
  return run.tail.status and claim.id == run.tail.id and claim.status == '-'
    and schedules.amended(claim, {status = run.tail.status})
end

-- RUN has ended, or has released the lock without starting.
local function released(run)
  local call = calls.read(run.schedule)
  if not call then return end
  local job = call.job
  if run.state ~= record.ENDED then
    if calls.withdraw(call, run.tail.id) then schedules.write(job) end
    return
  end
  restore_claim(call, run)
  local last = with_status(job.last, run)
  if last and call.attempts > 1 and run.tail.shut_down then last.id = last.id .. calls.STOPPED end
  job.last, job.before = last or job.last, with_status(job.before, run) or job.before
  -- The attempt that finished last decides the job's result.
  local another_ended_meanwhile = job.result and job.result.ended >= math.floor(run.fence / 1000)
  if last and another_ended_meanwhile then job.result = {ended = now, status = last.status} end
  schedules.write(job)
end

-- RUN could not start.  It claims nothing, but readers must know the job.  Its status is the job's
-- result unless the call would have been skipped: a deployment after the job's success harms
-- nothing.
local function not_started(run)
  local call = calls.read(run.schedule)
  if not call or call.definition.rule == '' then return end
  call.rerun = false  -- one that never ran must not undo a success
  -- As for a sharer, since RUN has not waited for a running attempt.
  local refusal = require('schedule/claims').refusal(call, {id = run.tail.id, limit = 0})
  if refusal and refusal[1] == 'ahead' then return end
  local job = call.job
  if job.definition.rule ~= call.definition.rule then job.definition = call.definition end
  job.limit = run.tail.limit
  if not refusal then job.result = {ended = now, status = run.tail.status} end
  schedules.write(job)
end

-- The record SHARER leaves the lock of its job.  The claims show neither when an attempt ended nor
-- more than two attempts, so store its result once attempts have overlapped (cmd/health/view.c).
local function left(sharer)
  local job = schedules.read(sharer.key)
  local ran = sharer.state == record.ENDED or require('lease/holders').may_run(sharer)
  if not job or not ran or not sharer.tail.due then return end
  local claim_shows_it = not job.result and job.last.id == sharer.tail.id
  -- A time in the future must not hide new results (rules.md: a clock set back).
  local has_later_result = job.result and job.result.ended > sharer.ends and job.result.ended <= now
  if claim_shows_it or has_later_result then return end
  job.result = {ended = sharer.ends, status = sharer.tail.status or '-'}
  schedules.write(job)
end

return {restored = restored, released = released, not_started = not_started, left = left}
