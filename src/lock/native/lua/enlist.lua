-- SPDX-License-Identifier: MIT
-- enlist ACTION SCHEDULE MINUTE: define or drop the job KEYS[1] of a crontab, and report what a call
-- for its due time would find, without making one (docs/protocol.md, "Crontabs").

local claims = require('claims')
local resharding = require('resharding')
local schedules = require('schedules')
local store = require('store')

local MINUTE = 60000
local now = store.now
local action = ARGV[1]
local moving = resharding.refusal()
if moving then return moving end
if action == 'drop' then
  require('listed').drop()
  return {'done'}
end
local call, refused = claims.read(ARGV[2] or '')
if not call then return refused.err and refused or {'unclaimed'} end  -- the run reports the damage
local job = call.job

-- A host that is a moment ahead of the server has begun the next minute already.
local function this_minute()
  local minute = now - now % MINUTE
  return (tonumber(ARGV[3] or '') or 0) > minute and minute + MINUTE or minute
end

local function replaces()
  if action ~= 'amend' then return action == 'replace' end
  return #string.gsub(call.rule, '[^;]', '') >= #string.gsub(job.rule, '[^;]', '')
end

-- Store the definition of the call, unless ACTION keeps another.  Returns the time before which
-- nothing is due (rules.md: nothing old starts).
local function define()
  local new, since, attempts = not require('jobs').is_scheduled(job.key), schedules.terms(job)
  local restarts = new or since > now + MINUTE
  if not restarts and (call.rule == job.rule and call.attempts == attempts or not replaces()) then
    return since
  end
  local claimed, count = schedules.claim(job.last)
  if restarts or schedules.times(call.rule) ~= schedules.times(job.rule) then
    since = this_minute()
    if count == '0' then schedules.begin(job, since) end
  elseif call.attempts - attempts > 0 and count - attempts >= 0
      and now - claimed > string.match(call.rule, '^%d+') + 0 then
    since = math.max(since, claimed + 1)  -- more attempts revive no failure after its grace
  end
  schedules.define(job, call, since)
  schedules.write(job)
  if new then require('listed').keep() end
  return since
end

if call.due - define() < 0 then return {'done'} end
call.rule = job.rule
-- As for a sharer, since no lock keeps this request away from a running attempt.
local refusal = claims.refusal(call, store.read({}, job.key) or {shared = '-'}, {id = '?', limit = 0})
local word = refusal and refusal[1]
if word == 'ahead' then return {'unclaimed'} end  -- the run reports the clock
if call.earlier == 0 then return {word == 'claimed' and 'done' or word or 'unclaimed'} end
if not refusal then return {claims.own_programs(call) and 'failed-here' or 'failed'} end
return {call.retries and 'open' or 'done'}
