-- SPDX-License-Identifier: MIT
-- enlist ACTION SCHEDULE MINUTE [REVISION TEXT]: define, move or drop the job KEYS[1] of a crontab, and
-- report what a call for its due time would find, without making one (protocol.md, "Crontabs").
-- lock/roster_jobs.h describes the actions.  TEXT is the state to import, or else the crontab's pause.

local blocks = require('crontab/blocks')
local calls = require('schedule/calls')
local claims = require('schedule/claims')
local clock = require('storage/clock')
local jobs = require('storage/jobs')
local resharding = require('storage/resharding')
local schedules = require('schedule/schedules')

local MINUTE = 60000
local now, action, host_minute = clock.now, ARGV[1], tonumber(ARGV[3] or '') or 0
local revision, text = tonumber(ARGV[4] or '') or 0, ARGV[5] or ''

-- A host that is a moment ahead of the server has begun the next minute already.
local function this_minute()
  local minute = now - now % MINUTE
  if host_minute > minute then return minute + MINUTE end
  return minute
end

-- Store the definition of CALL, unless ACTION keeps another.  Returns the time before which nothing is
-- due (rules.md: nothing old starts).  After a loss of all data, a pass therefore repeats what another
-- host has started in the same minute.
local function define(call)
  local job, is_new = call.job, not jobs.schedule(KEYS[1]).is_defined
  local since, attempts = job.definition.since or 0, job.definition.attempts or 1
  local restarts = is_new or since > now + MINUTE
  if not restarts and call.definition.rule == job.definition.rule and call.attempts == attempts then return since end
  local rules = require('schedule/rules')
  local new, old = rules.decode(call.definition.rule), rules.decode(job.definition.rule)
  local replaces = action == 'replace' or action == 'amend' and new.expressions >= old.expressions
  -- A takeover by a host in another zone is no edit.
  local takes_over = call.other_zone and job.definition.host ~= call.host
  local may_cover_next = takes_over and job.last.due > call.due
  if not restarts and (not replaces or may_cover_next) then return since end
  local revives_failure = call.attempts > attempts and calls.used_attempts(call) >= attempts
  if restarts or new.times ~= old.times and not takes_over then
    since = this_minute()
    if job.last.count == 0 then job.last = nil end
    schedules.begin_if_needed(job, since)
  elseif takes_over and call.is_covered and job.last.due < call.due then
    since = call.due + 1
  elseif revives_failure and now > job.last.due + new.grace then
    since = math.max(since, job.last.due + 1)
  end
  job.definition = {rule = call.definition.rule, host = call.host, since = since, attempts = call.attempts}
  schedules.write(job)
  if is_new then require('schedule/lifecycle').listed(job.key) end
  return since
end

local function state_of(call)
  -- As for a sharer, since no lock keeps this request away from a running attempt.
  local refusal = claims.refusal(call, {id = '?', limit = 0})
  local word = refusal and refusal[1]
  if word == 'ahead' then return 'unclaimed' end  -- the run reports the clock
  local was_attempted = call.verdict.previous and call.verdict.previous.count > 0
  if not was_attempted then
    if word == 'claimed' then return 'done' end
    return word or 'unclaimed'
  end
  if not refusal then
    if claims.own_programs(call) then return 'failed-here' end
    return 'failed'
  end
  -- A shutdown may yet stop the last attempt, which is then repeated (schedule/calls.lua).
  local last = call.job.last
  local may_be_stopped = call.attempts > 1 and last.status == '-' and
    require('lease/holders').is_running(KEYS[1], last.id)
  if call.verdict.may_retry or may_be_stopped then return 'open' end
  return 'done'
end

local function answer(call)
  local stored = jobs.schedule(KEYS[1])
  local is_new = not stored.is_defined
  if action == 'ask' and is_new and stored.text then return 'done' end
  if blocks.is_block(call.job.last) then
    local may_unblock = action == 'replace' or action == 'amend'
    if not may_unblock then return 'done' end
    if not require('crontab/transfers').unblock(call.job, revision) then return 'done' end
  end
  local since = define(call)
  if text ~= '' then require('crontab/apply_pause')(KEYS[1], text, is_new) end
  if call.due < since then return 'done' end
  call.definition = call.job.definition
  local state = state_of(call)
  local may_pile_up = state == 'unclaimed' and call.job.limit ~= 1
  return state, may_pile_up and require('schedule/pile').claim_warning(call.job, host_minute .. ' ' .. call.host) or nil
end

-- The actions that define nothing.  JOB is nil if it is damaged; then it has no state to move.
local actions = {}

function actions.drop()
  require('schedule/lifecycle').drop(KEYS[1])
  return 'done'
end

function actions.shelve(job)
  if job then require('crontab/transfers').mark(job) end
  return actions.drop()
end

function actions.export(job)
  if not job then return 'done', '' end
  local call = calls.decode(ARGV[2])
  if call.one_host and job.last and require('schedule/elsewhere').find(job, call) then
    require('schedule/elsewhere').excuse(job, call.due)
    schedules.write(job)
    return 'open'
  end
  local counterpart = {due = call.due, overlaps = action == 'export_shared'}
  local state = require('crontab/transfers').export(job, counterpart, this_minute(), revision)
  if state then return 'done', state end
  if counterpart.due > job.last.due then return 'unclaimed' end
  return 'open'
end
actions.export_shared = actions.export

function actions.import(job)
  if not job or text == '' then return 'done', '' end
  local inherited = require('crontab/transfers').import(job, text, revision)
  if inherited then return 'done', inherited end
  return 'open'
end

function actions.describe(job)
  if not job then return 'done' end
  return 'done', require('schedule/rules').decode(job.definition.rule).schedule
end

-- Only the leases can tell: a dropped job has no caller, and another host may have made the last claim.
function actions.running()
  local host, lock = calls.decode(ARGV[2]).host, require('storage/store').read(KEYS[1], true)
  if not lock then return 'done' end
  for _, run in ipairs(lock.sharing and require('schedule/pile').runs_of(KEYS[1]) or {lock}) do
    if require('lease/holders').may_run(run) and run.ends > now and run.tail.host == host then return 'open' end
  end
  return 'done'
end

-- An expired sharer counts, since its run may outlast an outage (lease/advisory.lua).
function actions.in_use()
  local has_sharer = redis.call('TYPE', KEYS[1] .. ':leases').ok == 'zset'
  if has_sharer or require('crontab/transfers').is_in_use(KEYS[1]) then return 'open' end
  return 'done'
end

local refusal = clock.refusal or resharding.refusal()
if refusal then return refusal end
if actions[action] then return {actions[action](schedules.read(KEYS[1]))} end
local call, refused = calls.read(ARGV[2] or '')
if call then return {answer(call)} end
if refused.err then return refused end
return {'unclaimed'}  -- the run reports the damage
