-- SPDX-License-Identifier: MIT
-- The codec of a job's schedule (protocol.md, "The schedule").  A job has these fields:
--
--   key           the main key of its lock
--   last, before  the two latest claims; nil if nothing is stored
--   definition    when to expect the job
--   limit         how many holders its scheduled calls admit
--   result        the time `ended` and the `status` of a run that the claims do not show, or nil
--   caller        the `fence` of a claim, with its `host` and its `programs`; or nil
--
-- A claim says that the attempt `id` with `fence` is number `count` for the time `due`.  Its exit
-- `status` is '-' until the release.  With the count 0, the job is only expected from `due` on.  A
-- stored claim has its `text`, so it is replaced and never modified.
--
-- A definition has the `host` that sent it and a `rule` (rules.lua), which is empty if the job is
-- retired.  A crontab adds the allowed `attempts`, and the time `since` which the job has due times.

local jobs = require('storage/jobs')
local now = require('storage/clock').now

local cache = {}  -- by key

-- The claim at the position AT of TEXT, and the position after it; or nil.
local function decode_claim(text, at)
  local own_text, due, count, status, fence, id, after = text:match('^((%d+) (%d+) (%S+) (%d+) (%S+)) ()', at)
  return own_text and {text = own_text, due = due + 0, count = count + 0, status = status,
    fence = fence, id = id}, after
end

local function encode_claim(claim)
  return claim.text
    or string.format('%.0f %d ', claim.due, claim.count) .. claim.status .. ' ' .. claim.fence .. ' ' .. claim.id
end

-- A new claim like CLAIM, with the `status` or the `fence` of CHANGES.
local function amended(claim, changes)
  return {due = claim.due, count = claim.count, status = changes.status or claim.status,
    fence = changes.fence or claim.fence, id = claim.id}
end

local function encode_definition(definition)
  local terms = definition.since and ' since ' .. definition.since .. '/' .. definition.attempts or ''
  return definition.rule .. (definition.host and '\n' .. definition.host .. terms or '')
end

local function decode(text, key)
  local last, before_at = decode_claim(text, 1)
  local before, rule_at = decode_claim(text, before_at)
  if not before then return nil end
  local rule, newline, origin, result_at = text:match('^([^\n]*)(\n?)([^\n]*)()', rule_at)
  local job = {key = key, last = last, before = before, limit = 1,
    definition = {rule = rule, host = newline ~= '' and origin}}
  -- rules.md: a time with a fraction
  local host, since, attempts = origin:match('^(.*) since (%d+)%.?0?%f[%D]/(%d+)$')
  if host then job.definition = {rule = rule, host = host, since = since + 0, attempts = attempts + 0} end
  local ended, status, limit, caller_at = text:match('^\n(%d+)%.?0?%f[%D] (%S+) ?(%d*) ?()', result_at)
  if not ended then return job end
  local fence, caller_host, programs = text:match('^(%d+)\n([^\n]*)\n(.*)$', caller_at)
  job.result = ended ~= '0' and {ended = ended + 0, status = status}
  job.limit = tonumber(limit) or 1
  job.caller = fence and {fence = fence, host = caller_host, programs = programs}
  return job
end

local function encode(job)
  local text, result, caller = encode_claim(job.last) .. ' ' .. encode_claim(job.before) .. ' ', job.result, job.caller
  if job.definition.rule == '' then return text end
  local has_limit = caller or job.limit ~= 1
  return text .. encode_definition(job.definition)
    .. (result and '\n' .. result.ended .. ' ' .. result.status or has_limit and '\n0 0' or '')
    .. (has_limit and ' ' .. job.limit or '')
    .. (caller and ' ' .. caller.fence .. '\n' .. caller.host .. '\n' .. caller.programs or '')
end

-- The job with the main key KEY; nil if it is damaged.  All callers in one request share it.
local function read(key)
  if cache[key] then return cache[key] end
  local text = jobs.schedule(key).text
  if not text then
    cache[key] = {key = key, definition = {rule = ''}, limit = 1}
  elseif type(text) == 'string' then
    cache[key] = decode(text, key)
    if cache[key] then jobs.schedule(key).is_defined = cache[key].definition.rule ~= '' end
  end
  return cache[key]
end

local function write(job)
  local key, text, stored = job.key, encode(job), jobs.schedule(job.key)
  local was_defined, is_retired = stored.is_defined, job.definition.rule == ''
  if is_retired then
    require('storage/expiring').set(key .. jobs.SCHEDULE, text, require('storage/retention_other').RETIRED_CLAIMS)
  elseif text ~= stored.text then
    redis.call('SET', key .. jobs.SCHEDULE, text)
  end
  stored.text, stored.is_defined = text, not is_retired
  if stored.is_defined and not was_defined then require('schedule/lifecycle').scheduled(key) end
end

-- Expect JOB from the time DUE on, unless it has a claim.  One that is more than three hours ahead
-- does not count (rules.md: a claim from the future).
local function begin_if_needed(job, due)
  if job.last and job.last.due <= now + 3 * 3600000 then return end
  job.last = {due = due, count = 0, status = '-', fence = '0', id = '-'}
  job.before = job.last
end

return {read = read, write = write, decode = decode, encode_definition = encode_definition,
  amended = amended, begin_if_needed = begin_if_needed}
