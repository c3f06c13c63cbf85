-- SPDX-License-Identifier: MIT
-- The due times that a scheduled job has claimed (docs/protocol.md, "The schedule").  A job is the
-- stored state of KEYS[1], with the `due` and `attempts` of a request's SCHEDULE.

local holders = require('holders')
local record = require('record')
local store = require('store')

local now = store.now
local key = KEYS[1] .. record.SCHEDULE
local AHEAD_MS, CORRECTION_MS, RETIRED_MS = 600000, 10800000, '34560000000'
local CLAIM = '(%d+ %d+ %S+ %d+ %S+)'
local claims = {}

local function decode(text)
  local due, count, status, fence, id = string.match(text, '(%S+) (%S+) (%S+) (%S+) (%S+)')
  return {due = due, count = tonumber(count), status = status, fence = fence, id = id}
end

local function encode(claim)
  return table.concat({claim.due, claim.count, claim.status, claim.fence, claim.id}, ' ')
end

-- The job, or nil and the reply that refuses the request.
function claims.read(schedule)
  local due, attempts, definition = string.match(schedule, '^(%d+) (%d+) (.*)$')
  if not due or #schedule > 2048 then return nil, redis.error_reply('NETFLOCK bad request') end
  local text, none = redis.pcall('GET', key), due .. ' 0 - 0 - '
  local last, before, stored = string.match(
    type(text) == 'table' and '' or text or none .. none .. definition,
    '^' .. CLAIM .. ' ' .. CLAIM .. ' (.*)$')
  if not last then return nil, {'foreign', key, redis.call('TYPE', key).ok} end
  -- rules.md: a claim from the future
  if tonumber(decode(last).due) > now + CORRECTION_MS then last, before = none, none end
  return {text = text, last = decode(last), before = decode(before), definition = stored,
    due = due, attempts = tonumber(attempts), requested = definition}
end

-- A retired job, which has no definition, expires.
local function write(job)
  local text = encode(job.last) .. ' ' .. encode(job.before) .. ' ' .. job.definition
  if text == job.text then return end
  redis.call('SET', key, text, unpack(job.definition == '' and {'PX', RETIRED_MS} or {}))
end

local function push(job, id, fence)
  local count = job.last.due == job.due and job.last.count or 0
  job.before, job.last = job.last,
    {due = job.due, count = count + 1, status = '-', fence = fence, id = id}
end

-- The attempt ID has started nothing (rules.md: no start, no claim).
function claims.undo(job, id)
  if job.last.id == id then job.last = job.before end
end

-- The reply if REQUEST must not start, even if LOCK is free (rules.md: once per due time).
function claims.refusal(job, lock, request)
  if tonumber(job.due) > now + AHEAD_MS then return {'ahead', now} end
  claims.undo(job, request.id)
  local last, holder = job.last, holders.find(lock, job.last.id)
  -- A running attempt keeps an exclusive request out, but not a sharer.
  local shares = request.limit ~= 1 and holder and holders.may_run(holder) and holder.ends > now
  job.unclaimed = last.count == 0 or tonumber(job.due) > tonumber(last.due)
    or job.due == last.due and last.count < job.attempts and last.status ~= '0' and not shares
  return not job.unclaimed and {'claimed', last.due, last.count, last.status}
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
  if tonumber(run.fence) > tonumber(job.last.fence) then push(job, run.id, run.fence) end
end

-- The lease of RUN has been restored.
function claims.restored(schedule, run)
  local job = claims.read(schedule)
  if not job then return end
  restore(job, run)
  write(job)
end

-- The attempt in RUN has ended.
function claims.released(schedule, run)
  local job = claims.read(schedule)
  if not job or run.state ~= record.ENDED and job.last.id ~= run.id then return end
  if run.state ~= record.ENDED then
    claims.undo(job, run.id)
    return write(job)
  end
  restore(job, run)
  for _, claim in ipairs({job.last, job.before}) do
    if claim.id == run.id and claim.status == '-' then
      claim.status = string.match(run.note, '^r(%d+)') or '-'
    end
  end
  write(job)
end

-- RUN could not start.  It claims nothing, but readers must know the job and its failure.
function claims.not_started(schedule, run)
  local job = claims.read(schedule)
  if not job or tonumber(job.due) > now + AHEAD_MS then return end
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
