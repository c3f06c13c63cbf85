-- SPDX-License-Identifier: MIT
-- A call is the argument SCHEDULE of a request (protocol.md, "The schedule"):
--
--   due, attempts   the due time, and how many attempts it may have
--   expected_by     when the host should have called for the next due time; a crontab's pass has none
--   halfway         the middle between the due time and the one before it, or nil
--   other_zone      the stored definition has the same cron expressions in another time zone
--   is_covered      and the last claim is nearest to this due time, or to a later one
--   rerun           one more attempt is wanted, even if the due time is claimed
--   one_host        no run may start while one goes on on another host
--   definition      as in schedules.lua; the stored one if the call keeps that
--   sent            the definition in the argument
--   host, programs  the client's host and, if it sends them, the programs of its command
--   job             the stored schedule of KEYS[1]

local schedules = require('schedule/schedules')

-- Ends the id of a claim whose run has failed because a shutdown stopped it.  A deployment says nothing
-- about the job, so that run uses up none of several attempts.  The claim keeps its count and status, so
-- that every release of netflock reports the failure, and a single attempt is never repeated.  No client's
-- id has a '/'.
local STOPPED = '/stopped'

-- The call in TEXT, without its job; nil if it is invalid.
local function decode(text)
  local due, expected_by, halfway, attempts, flag, rule, newline, host, rest =
    text:match('^(%d+)/?(%d*)/?(%d*) (%d+)(h?) ([^\n]*)(\n?)([^\n]*)(.*)$')
  if not due or #text > 2048 then return nil end
  local definition = {rule = rule, host = newline ~= '' and host}
  return {due = due + 0, expected_by = expected_by ~= '0' and tonumber(expected_by), halfway = tonumber(halfway),
    attempts = attempts + 0, rerun = attempts == '0', definition = definition, sent = definition, host = host,
    one_host = flag == 'h', programs = rest ~= '' and rest:sub(2)}
end

-- CALL has another definition than the stored one.  A claim from another time zone counts for the nearest
-- due time, because the job would otherwise run twice.  A script cannot convert between zones, so the job
-- can still run too often: if the zones are further apart than half the gap between two uneven due times,
-- if three zones span more than half its period, or if the hosts spell the schedule differently.
local function compare_zones(call)
  local job, rules = call.job, require('schedule/rules')
  local own, stored = rules.decode(call.definition.rule), rules.decode(job.definition.rule)
  if own.zone == stored.zone then return end
  if call.rerun then
    -- It may come from any machine.
    if job.definition.host ~= call.host then call.definition = job.definition end
    return
  end
  call.other_zone = own.schedule == stored.schedule
  call.is_covered = call.other_zone and call.halfway and job.last.count > 0 and job.last.due >= call.halfway
  -- The definition keeps the zone of the last claim.  For a crontab, enlist.lua decides that.
  if call.is_covered and call.expected_by then
    call.definition, call.due = job.definition, math.min(call.due, job.last.due)
  end
end

-- The call, or nil and the reply that refuses the request.  A rerun is a further attempt, so that its
-- result decides the health and the retries as any attempt's does.
local function read(text)
  local call = decode(text)
  if not call then return nil, redis.error_reply('NETFLOCK bad request') end
  local job = schedules.read(KEYS[1])
  if not job then return nil, require('storage/parts').refuse(KEYS[1] .. require('storage/jobs').SCHEDULE) end
  call.job = job
  if not job.last then job.definition = call.definition end
  if call.definition.rule == '' then call.definition = job.definition end
  schedules.begin_if_needed(job, call.due)
  if job.definition.rule ~= '' and job.definition.rule ~= call.definition.rule then compare_zones(call) end
  -- An older claim in place of the last one would let that due time start again.
  if call.rerun and job.last.count > 0 then call.due = math.max(call.due, job.last.due) end
  return call
end

-- How many of the attempts of CALL the last claim has used up.
local function used_attempts(call)
  local last = call.job.last
  local is_exempt = call.attempts ~= 1 and last.id:find(STOPPED, 1, true)
  return is_exempt and last.count - 1 or last.count
end

-- Claim the due time of CALL for the attempt ID.  The caller writes the job.
local function claim(call, id, fence)
  local job = call.job
  local earlier_attempts = job.last.due == call.due and used_attempts(call) or 0
  job.before, job.last = job.last, {due = call.due, count = earlier_attempts + 1, status = '-', fence = fence, id = id}
  job.caller = call.programs and {fence = fence, host = call.host, programs = call.programs}
end

-- The attempt ID has started nothing (rules.md: no start, no claim).  Returns whether it had the
-- last claim.
local function withdraw(call, id)
  local job = call.job
  local own = job.last.id == id
  if own then job.last = job.before end
  return own
end

return {STOPPED = STOPPED, decode = decode, read = read, used_attempts = used_attempts,
  claim = claim, withdraw = withdraw}
