-- SPDX-License-Identifier: MIT
-- The codec of a job's schedule key (docs/protocol.md, "The schedule").  A job has these fields:
--
--   last, before   the two latest claims.  They stay text, since most requests change none.
--   rule           the first line of the definition; empty if the job is retired
--   host           the second line, with the newline before it
--   ended, status  a result that the claims do not show, or nil
--   limit          the LIMIT of its scheduled calls, as a string
--   caller         the fence of a claim, its host and its programs, a line each; or nil

local jobs = require('jobs')
local retention = require('retention')

local cache = {}
local schedules = {}

-- DUE, COUNT, STATUS, FENCE and ID, as strings.
function schedules.claim(text)
  local due, count, status, fence, at = string.match(text, '^(%d+) (%d+) (%S+) (%d+) ()')
  return due, count, status, fence, string.sub(text, at)
end

-- Whether CLAIM is that of the attempt ID.
function schedules.is_of(claim, id)
  return string.sub(claim, #claim - #id) == ' ' .. id
end

-- JOB has no claim yet, and is expected to run from the time DUE on.
function schedules.begin(job, due)
  job.last = due .. ' 0 - 0 -'
  job.before = job.last
end

-- RULE without the grace and the name of the zone, which move no due time.
function schedules.times(rule)
  return (string.gsub(rule, '^%S+ (%S+) %S+', '%1'))
end

-- Give JOB the definition of CALL, which is from a crontab and has no due times before SINCE.
function schedules.define(job, call, since)
  job.rule, job.host = call.rule, call.host .. ' since ' .. since .. '/' .. call.attempts
end

-- That time, and the attempts as a string.
function schedules.terms(job)
  local since, attempts = string.match(job.host, ' since (%d+)/(%d+)$')
  return (since or 0) + 0, attempts or '1'
end

-- The job with the main key KEY, without `last` if none is stored; nil if it is damaged.  All callers
-- in one request share it.
function schedules.read(key)
  if cache[key] then return cache[key] end
  local text = jobs.schedules[key] or redis.pcall('GET', key .. jobs.SCHEDULE)
  local last, before, rule, host, rest = string.match(type(text) == 'string' and text or '',
    '^(%d+ %d+ %S+ %d+ %S+) (%d+ %d+ %S+ %d+ %S+) ([^\n]*)(\n?[^\n]*)(.*)$')
  if text and not last then return nil end
  jobs.schedules[key] = rule ~= '' and text
  local ended, status, limit, at
  if last and rest ~= '' then ended, status, limit, at = string.match(rest, '^\n(%d+) (%S+) ?(%d*) ?()') end
  cache[key] = {key = key, last = last, before = before, rule = rule, host = host,
    caller = at and at < #rest and string.sub(rest, at),
    ended = ended and ended ~= '0' and ended + 0 or nil, status = status, limit = limit ~= '' and limit or '1'}
  return cache[key]
end

function schedules.write(job)
  local stored = jobs.schedules[job.key]
  local text = job.last .. ' ' .. job.before .. ' ' .. job.rule
  if job.rule ~= '' then
    local limit = job.caller and ' ' .. job.limit .. ' ' .. job.caller or job.limit ~= '1' and ' ' .. job.limit
    local result = job.ended and job.ended .. ' ' .. job.status or limit and '0 0'
    text = text .. job.host .. (result and '\n' .. result .. (limit or '') or '')
  end
  if text == stored then return end
  jobs.schedules[job.key] = job.rule ~= '' and text
  if job.rule == '' then
    redis.call('SET', job.key .. jobs.SCHEDULE, text, 'PX', retention.RETIRED_LIFE)
    return
  end
  redis.call('SET', job.key .. jobs.SCHEDULE, text)
  if stored then return end
  -- The runs from before the job had a schedule are kept like the later ones.
  for _, suffix in ipairs({'', ':holders', ':leases', ':history', jobs.FAILURES, jobs.SETTINGS,
      jobs.PAUSE}) do
    redis.call('PEXPIRE', job.key .. suffix, retention.life(job.key, 0))
  end
end

return schedules
