-- SPDX-License-Identifier: MIT
-- Whether a call (calls.lua) may claim its due time (rules.md: once per due time).

local calls = require('schedule/calls')
local clock = require('storage/clock')
local jobs = require('storage/jobs')
local schedules = require('schedule/schedules')

-- The reply if REQUEST must not start, even if the lock is free.  Sets `verdict` in CALL:
--
--   previous   the last claim, if it is for the same due time
--   may_retry  that claim allows another attempt once its own has ended
--   unclaimed  the claims let the call start now
local function refusal(call, request)
  if call.due > clock.now + clock.MAX_AHEAD_MS then return {'ahead', clock.now} end
  calls.withdraw(call, request.id)
  local last = call.job.last
  local previous = call.due == last.due and last
  local may_retry = previous and (call.rerun or calls.used_attempts(call) < call.attempts and last.status ~= '0')
  -- The lock keeps an exclusive request away from a running attempt, but not a sharer.
  local overlaps = may_retry and request.limit ~= 1 and require('lease/holders').is_running(KEYS[1], last.id)
  local unclaimed = last.count == 0 or call.due > last.due or may_retry and not overlaps
  -- A run that has waited out an outage may be for a job that its counterpart has replaced (transfers.lua).
  if call.definition.rule == '' and not call.rerun and require('crontab/blocks').is_block(last) then
    unclaimed = false
  end
  call.verdict = {previous = previous, may_retry = may_retry, unclaimed = unclaimed}
  local pauses = not call.rerun and redis.pcall('GET', KEYS[1] .. jobs.PAUSE)
  local paused = pauses and require('schedule/pauses').refusal(call, pauses)
  if paused or not unclaimed then return paused or {'claimed', tostring(last.due), last.count, last.status} end
  local other_host = call.one_host and require('schedule/elsewhere').find(call.job, call)
  return other_host and {'elsewhere', other_host}
end

-- The programs for which the host of CALL has claimed its due time before, if it has.
local function own_programs(call)
  local previous, caller = call.verdict and call.verdict.previous, call.job.caller
  return previous and caller and caller.fence == previous.fence and caller.host == call.host and caller.programs
end

-- Store the definition of CALL, and its claim if REPLY grants REQUEST.  Adds what the client compares
-- to REPLY: the programs of the earlier claim, and the stored definition if it differs.
local function acquired(call, request, reply)
  local job, word = call.job, reply[1]
  if reply.err or word == 'foreign' or word == 'ahead' then return end
  -- A request that had the lock already has no verdict.
  local claims = word == 'held' and call.verdict and call.verdict.unclaimed
  if claims then calls.claim(call, request.id, reply[2]) end
  if word == 'elsewhere' and not call.rerun then require('schedule/elsewhere').excuse(job, call.due) end
  local redefines = job.definition.rule ~= call.definition.rule
  local differs = redefines or call.other_zone
  if call.expected_by then
    local zones = redis.pcall('GET', job.key .. jobs.ZONES)
    if zones or differs then require('schedule/zones')(call, type(zones) == 'string' and zones or '') end
    -- The definition names a host that still calls (zones.lua).
    if claims and not differs and not call.rerun then job.definition.host = call.host end
  end
  if call.programs then reply[#reply + 1] = own_programs(call) or '' end
  reply[#reply + 1] = differs and schedules.encode_definition(job.definition) or ''
  if redefines then
    job.definition = call.definition
    -- A failed start belongs to its definition, but a sharer's result to the job.
    if job.limit == 1 then job.result = nil end
  end
  job.limit = request.limit
  schedules.write(job)
end

return {refusal = refusal, own_programs = own_programs, acquired = acquired}
