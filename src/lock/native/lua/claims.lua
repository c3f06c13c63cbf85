-- SPDX-License-Identifier: MIT
-- The due times that a scheduled job has claimed (docs/protocol.md, "The schedule").  A job is the
-- stored state of KEYS[1], with the `due` and `attempts` of a request's SCHEDULE.

local record = require('record')
local store = require('store')

local now = store.now
local key = KEYS[1] .. record.SCHEDULE
local claims = {
  AHEAD_MS = 600000,
  CORRECTION_MS = 10800000,
  RETIRED_MS = '34560000000',
}

-- DUE, COUNT, STATUS, FENCE and ID.  A claim stays text, since most requests change none.
local function decode(claim)
  return string.match(claim, '^(%d+) (%d+) (%S+) (%d+) (%S+)$')
end

-- The job, or nil and the reply that refuses the request.
function claims.read(schedule)
  local due, attempts, definition = string.match(schedule, '^(%d+) (%d+) (.*)$')
  if not due or #schedule > 2048 then return nil, redis.error_reply('NETFLOCK bad request') end
  local text = redis.pcall('GET', key)
  local last, last_due, before, stored = string.match(type(text) == 'string' and text or '',
    '^((%d+) %d+ %S+ %d+ %S+) (%d+ %d+ %S+ %d+ %S+) (.*)$')
  if text and not last then return nil, {'foreign', key, redis.call('TYPE', key).ok} end
  -- rules.md: a claim from the future
  if not last or tonumber(last_due) > now + claims.CORRECTION_MS then
    last = due .. ' 0 - 0 -'
    before = last
  end
  return {text = text, last = last, before = before, definition = stored or definition,
    due = due, attempts = attempts, requested = definition}
end

-- A retired job, which has no definition, expires.
local function write(job)
  local text = job.last .. ' ' .. job.before .. ' ' .. job.definition
  if text == job.text then return end
  redis.call('SET', key, text, unpack(job.definition == '' and {'PX', claims.RETIRED_MS} or {}))
end

local function push(job, id, fence)
  local due, count = decode(job.last)
  count = due == job.due and count + 1 or '1'
  job.before, job.last = job.last, job.due .. ' ' .. count .. ' - ' .. fence .. ' ' .. id
end

-- The attempt ID has started nothing (rules.md: no start, no claim).  Returns whether it had the
-- last claim.
function claims.undo(job, id)
  local own = string.sub(job.last, -#id - 1) == ' ' .. id
  if own then job.last = job.before end
  return own
end

-- The reply if REQUEST must not start, even if LOCK is free (rules.md: once per due time).
function claims.refusal(job, lock, request)
  if tonumber(job.due) > now + claims.AHEAD_MS then return {'ahead', now} end
  claims.undo(job, request.id)
  local due, count, status, _, id = decode(job.last)
  count = tonumber(count)
  -- A running attempt keeps an exclusive request out, but not a sharer.
  local holder = request.limit ~= 1 and require('holders').find(lock, id)
  local shares = holder and require('holders').may_run(holder) and holder.ends > now
  job.unclaimed = count == 0 or tonumber(job.due) > tonumber(due)
    or job.due == due and count < tonumber(job.attempts) and status ~= '0' and not shares
  return not job.unclaimed and {'claimed', due, count, status}
end

-- Store the definition of REQUEST, and its claim if REPLY grants it.  Adds the definition that
-- was replaced to REPLY.
function claims.acquired(job, request, reply)
  if reply.err or reply[1] == 'foreign' or reply[1] == 'ahead' then return end
  if reply[1] == 'held' and job.unclaimed then push(job, request.id, reply[2]) end
  local changed = string.match(job.definition, '^[^\n]*') ~= string.match(job.requested, '^[^\n]*')
  reply[#reply + 1] = changed and job.definition or ''
  if changed then job.definition = job.requested end
  write(job)
end

-- Claim again for RUN, if the server has lost that.
local function restore(job, run)
  local _, _, _, fence = decode(job.last)
  if tonumber(run.fence) > tonumber(fence) then push(job, run.id, run.fence) end
end

-- The lease of RUN has been restored.
function claims.restored(schedule, run)
  local job = claims.read(schedule)
  if not job then return end
  restore(job, run)
  write(job)
end

-- CLAIM with the status in NOTE, if it is that of RUN and has none yet.
local function with_result(claim, run, note)
  local due, count, status, fence, id = decode(claim)
  status = id == run.id and status == '-' and string.match(note, '^r(%d+)')
  return status and due .. ' ' .. count .. ' ' .. status .. ' ' .. fence .. ' ' .. id or claim
end

-- The attempt in RUN has ended with NOTE.
function claims.released(schedule, run, note)
  local job = claims.read(schedule)
  if not job then return end
  if run.state ~= record.ENDED then return claims.undo(job, run.id) and write(job) end
  restore(job, run)
  job.last, job.before = with_result(job.last, run, note), with_result(job.before, run, note)
  write(job)
end

-- RUN could not start.  It claims nothing, but readers must know the job and its failure.
function claims.not_started(schedule, run)
  local job = claims.read(schedule)
  if not job or tonumber(job.due) > now + claims.AHEAD_MS then return end
  job.definition = job.requested .. '\n' .. now .. ' ' .. string.match(run.note, '%d+')
  write(job)
end

-- Remove the definition, or a damaged key; returns whether there was one.  The claim stays, so
-- that a host that still calls does not repeat a run.
function claims.retire()
  local job = claims.read('0 0 ')
  if not job then return redis.call('DEL', key) == 1 end
  if job.definition == '' then return false end
  job.definition = ''
  write(job)
  return true
end

return claims
