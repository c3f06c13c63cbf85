-- SPDX-License-Identifier: MIT
-- enlist ACTION SCHEDULE: define or drop the job KEYS[1] of a crontab, and report what a call for
-- its due time would find, without making one (docs/protocol.md, "Crontabs").

local claims = require('claims')
local resharding = require('resharding')
local schedules = require('schedules')
local store = require('store')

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

-- Store the definition of the call, unless ACTION keeps another.  Returns the job's first minute
-- (rules.md: nothing old starts).
local function define()
  local new, since = not require('jobs').is_scheduled(job.key), schedules.since(job)
  local rule = (new or action == 'replace') and call.rule or job.rule
  if not new and rule == job.rule and since <= now then return since end
  if new or since > now or schedules.times(rule) ~= schedules.times(job.rule) then
    since = now - now % 60000
    if select(2, schedules.claim(job.last)) == '0' then schedules.begin(job, since) end
  end
  schedules.define(job, rule, call.host, since)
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
