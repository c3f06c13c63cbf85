-- SPDX-License-Identifier: MIT
-- The due times that a scheduled job has claimed, and how its attempts ended.  A call is the
-- argument SCHEDULE of a request, with the stored `job` of KEYS[1] (schedules.lua).

local jobs = require('jobs')
local record = require('record')
local schedules = require('schedules')
local store = require('store')

local now = store.now
local claims = {
  AHEAD_MS = 600000,
  CORRECTION_MS = 10800000,
}

-- The call, or nil and the reply that refuses the request.
function claims.read(schedule)
  local due, attempts, rule, host, at = string.match(schedule, '^(%d+) (%d+) ([^\n]*)(\n?[^\n]*)()')
  if not due or #schedule > 2048 then return nil, redis.error_reply('NETFLOCK bad request') end
  local job = schedules.read(KEYS[1])
  if not job then
    local key = KEYS[1] .. jobs.SCHEDULE
    return nil, {'foreign', key, redis.call('TYPE', key).ok}
  end
  if not job.last then job.rule, job.host = rule, host end
  local from = host
  if rule == '' then rule, host = job.rule, job.host end
  -- rules.md: a claim from the future
  if not job.last or string.match(job.last, '^%d+') - now > claims.CORRECTION_MS then
    schedules.begin(job, due)
  end
  local rerun = attempts == '0'
  if rerun then
    -- An older claim in place of the last one would let that due time start again.
    local claimed, count = schedules.claim(job.last)
    if count ~= '0' and claimed - due > 0 then due = claimed end
  end
  return {job = job, due = due, attempts = attempts, rerun = rerun, rule = rule, host = host,
    from = from, programs = at <= #schedule and string.sub(schedule, at)}
end

-- Claim the due time of CALL for the attempt ID, after EARLIER attempts for it.
local function push(call, id, fence, earlier)
  local job, count = call.job, earlier > 0 and earlier + 1 or '1'
  job.before, job.last = job.last, call.due .. ' ' .. count .. ' - ' .. fence .. ' ' .. id
  job.caller = call.programs and fence .. call.from .. call.programs
end

-- The attempt ID has started nothing (rules.md: no start, no claim).  Returns whether it had the
-- last claim.
function claims.undo(call, id)
  local job = call.job
  local own = schedules.is_of(job.last, id)
  if own then job.last = job.before end
  return own
end

-- The reply if a pause in the stored TEXT keeps CALL from starting (rules.md: a pause).
local function paused(call, text)
  local list = require('pauses').decode(text)
  local pause = require('pauses').covering(list, call.due + 0)
  local current = pause and pause == require('pauses').current(list)
  if not pause or not current and not call.unclaimed then return nil end
  -- A new schedule can have due times before the pause, for which nobody could call.
  if schedules.times(call.rule) ~= schedules.times(call.job.rule) and call.due - pause.from >= 0 then
    pause.from = math.min(pause.from, schedules.claim(call.job.last) + 0)
    require('pauses').write(KEYS[1], list)
  end
  return {'paused', pause.till, current and list.by or ''}
end

-- The reply if REQUEST must not start, even if LOCK is free (rules.md: once per due time).
function claims.refusal(call, lock, request)
  if call.due - now > claims.AHEAD_MS then return {'ahead', now} end
  claims.undo(call, request.id)
  local due, count, status, fence, id = schedules.claim(call.job.last)
  count = count + 0
  -- A running attempt keeps an exclusive request out, but not a sharer.
  local holder = request.limit ~= 1 and require('holders').find(lock, id)
  local shares = holder and require('holders').may_run(holder) and holder.ends > now
  call.retries = call.due == due and (call.rerun or call.attempts - count > 0 and status ~= '0')
  call.unclaimed = count == 0 or call.due - due > 0 or call.retries and not shares
  call.earlier = call.due == due and count or 0
  call.last_fence = call.due == due and fence
  local text = not call.rerun and redis.pcall('GET', KEYS[1] .. jobs.PAUSE)
  return text and paused(call, text) or not call.unclaimed and {'claimed', due, count, status}
end

-- The programs for which the host of CALL has claimed its due time; false if it has not.
function claims.own_programs(call)
  local own = call.last_fence and call.last_fence .. call.from .. '\n'
  local caller = call.job.caller
  return own and caller and string.sub(caller, 1, #own) == own and string.sub(caller, #own + 1)
end

-- Store the definition of REQUEST, and its claim if REPLY grants it.  Adds what the client
-- compares to REPLY: the programs of the claim, and the definition that was replaced.
function claims.acquired(call, request, reply)
  if reply.err or reply[1] == 'foreign' or reply[1] == 'ahead' then return end
  if reply[1] == 'held' and call.unclaimed then push(call, request.id, reply[2], call.earlier) end
  local job = call.job
  local changed = job.rule ~= call.rule
  if call.programs then reply[#reply + 1] = claims.own_programs(call) or '' end
  reply[#reply + 1] = changed and job.rule .. job.host or ''
  if changed then job.rule, job.host = call.rule, call.host end
  -- A failed start belongs to its definition, but a sharer's result to the job.
  if changed and job.limit == '1' then job.ended = nil end
  if job.limit + 0 ~= request.limit then job.limit = request.limit .. '' end
  schedules.write(job)
end

-- Claim again for RUN, if the server has lost that.
local function restore(call, run)
  if schedules.is_of(call.job.last, run.id) then return end
  local due, count, _, fence = schedules.claim(call.job.last)
  if run.fence - fence <= 0 then return end
  push(call, run.id, run.fence, call.due == due and count + 0 or 0)
  call.job.limit = (run.limit or 1) .. ''
end

-- The lease of RUN has been restored.
function claims.restored(schedule, run)
  local call = claims.read(schedule)
  if not call then return end
  restore(call, run)
  schedules.write(call.job)
end

-- CLAIM with STATUS, if it is that of RUN and has none yet.
local function with_status(claim, run, status)
  if not status or not schedules.is_of(claim, run.id) then return nil end
  local due, count, stored, fence, id = schedules.claim(claim)
  return stored == '-' and due .. ' ' .. count .. ' ' .. status .. ' ' .. fence .. ' ' .. id
end

-- The attempt in RUN has ended with STATUS, or has not started.
function claims.released(schedule, run, status)
  local call = claims.read(schedule)
  if not call then return end
  local job = call.job
  if run.state ~= record.ENDED then return claims.undo(call, run.id) and schedules.write(job) end
  restore(call, run)
  local last, before = with_status(job.last, run, status), with_status(job.before, run, status)
  job.last, job.before = last or job.last, before or job.before
  -- Another call has ended during this run (rules.md: the last attempt decides).
  if last and job.ended and job.ended >= math.floor(run.fence / 1000) then
    job.ended, job.status = now, status
  end
  schedules.write(job)
end

-- RUN could not start, and ended with STATUS.  It claims nothing, but readers must know the job.  It
-- is the job's result unless the call would have been skipped (rules.md: a failed start).
function claims.not_started(schedule, lock, run, status)
  local call = claims.read(schedule)
  if not call or call.rule == '' then return end
  call.rerun = false  -- one that never ran must not undo a success
  -- As for a sharer, since RUN has not waited for a running attempt.
  local refusal = claims.refusal(call, lock, {id = run.id, limit = 0})
  if refusal and refusal[1] == 'ahead' then return end
  local job = call.job
  if job.rule ~= call.rule then job.rule, job.host = call.rule, call.host end
  job.limit = run.limit .. ''
  if not refusal then job.ended, job.status = now, status end
  schedules.write(job)
end

-- Remove the definition, or a damaged key; returns whether there was one.  The claim stays, so
-- that a host that still calls does not repeat a run.
function claims.retire()
  local call = claims.read('0 0 ')
  if not call then
    jobs.schedules[KEYS[1]] = nil
    return redis.call('DEL', KEYS[1] .. jobs.SCHEDULE) == 1
  end
  if call.job.rule == '' then return false end
  call.job.rule = ''
  schedules.write(call.job)
  return true
end

return claims
