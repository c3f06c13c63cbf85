-- SPDX-License-Identifier: MIT
-- roster OPERATION HOST VERSION MINUTE [ARGUMENT]...: read or change the roster of a crontab
-- (protocol.md, "Crontabs").  It is one key, so a moving slot cannot split it.  lock/roster.h
-- describes the operations.
--
-- Reply: 'ok' or 'stale', the time, whether the catalog is in sync with VERSION, the fields `state`,
-- `hosts`, `members` and `pause`, and then the results of the operation.

local clock = require('clock')

if clock.refusal then return clock.refusal end
local now, key = clock.now, KEYS[1]
local host, version, minute = ARGV[2], ARGV[3], tonumber(ARGV[4] or '')
local kind = redis.call('TYPE', key).ok
if kind ~= 'hash' and kind ~= 'none' then return {'foreign', key, kind} end

local fields = require('crontab/fields')
local members = require('crontab/hosts')
local states = require('crontab/state')
local versions = require('crontab/versions')

local FINDINGS_BYTES = 256 * 17

local state = states.read()
local operations, STALE = {}, {}

local function is_in_sync()
  return state.synced == versions.stamp(version)
end

local function revise()
  state.revision = math.max(now, state.revision + 1)
end

local function set_active(new_host, new_version)
  if state.host ~= new_host or state.version ~= new_version then revise() end
  state.host, state.version = new_host, new_version
end

local function claim_minute()
  set_active(host, version)
  if not is_in_sync() then state.synced = '' end
  if state.minute ~= minute then state.retries, state.leftovers = 0, 0 end
  state.minute, state.updated, state.served, state.missed = minute, now, 0, 0
end

-- A deployment may change the path of the file, so only the name of the host counts in a new minute.
local function has_head_start()
  local has_same_name = state.host:match(' .*') == host:match(' .*')
  return state.revision == 0 or state.host == host or has_same_name and state.minute ~= minute
end

function operations.read() end

function operations.watched()
  return {fields.get('watched')}
end

function operations.visit(life, content, about, latest_due, latest_retryable)
  if state.revision == 0 then state.settled = versions.settled_by_1_3() end
  if versions.renew(host, version, now + life) then state.synced = '' end
  local agree = members.renew(host, now + life, content, about)
  state.differs = agree and 0 or state.differs > 0 and math.min(state.differs, now) or now
  if states.is_too_far_ahead(minute) then return STALE end
  if has_head_start() then
    claim_minute()
    local is_idle = tonumber(latest_due) < state.claimed and tonumber(latest_retryable) < state.settled
    state.served = is_idle and is_in_sync() and 1 or 0
  elseif state.minute ~= minute and (state.missed == 0 or state.missed > minute) then
    state.missed = minute
  end
  return {(is_in_sync() or fields.find('names:' .. version)) and 1 or 0}
end

function operations.take(revision, updated)
  if state.revision ~= tonumber(revision) or state.updated ~= tonumber(updated) then return STALE end
  claim_minute()
end

function operations.list(names)
  local listings = require('crontab/names')
  listings.store(version, names)
  -- Comparing lists of names is slow, so a standby gets the result only if it can need it.
  if state.host ~= host and state.extras == 0 then return {fields.get('catalog')} end
  local stamp = listings.are_complete() and versions.stamp(version) or '-'
  return {fields.get('catalog'), listings.unlisted(), state.host == host and listings.of_standbys(version) or '', stamp}
end

function operations.store(revision, extras, catalog)
  if state.revision ~= tonumber(revision) then
    state.synced = ''  -- the active host must undo the transfers of this pass
    return STALE
  end
  fields.set('catalog', catalog)
  state.extras = tonumber(extras)
  revise()
end

function operations.synced(stamp, dropped)
  local is_current = state.host == host and state.version == version and stamp == versions.stamp(version)
  state.synced = is_current and stamp or ''
  if dropped == '' then return end
  -- A version that has arrived meanwhile may list a job that was dropped.
  if is_current then require('crontab/names').forget(dropped) else versions.invalidate(versions.live()) end
end

function operations.progress(served, retries, leftovers, claimed, settled)
  if state.host ~= host or state.version ~= version or state.minute ~= minute then return STALE end
  state.updated = now
  if served == '0' then return end
  state.served, state.leftovers, state.claimed = 1, tonumber(leftovers), tonumber(claimed)
  state.retries = math.max(state.retries, tonumber(retries))
  -- The active host cannot tell whether the jobs of other hosts need a retry.
  if state.extras == 0 then state.settled = math.max(state.settled, math.min(tonumber(settled), now)) end
end

function operations.report(results)
  members.count(host, results)
  if results:find('-', 1, true) then state.retries = 1 end
end

function operations.hand_over(successor)
  if state.host ~= host then return STALE end
  members.change(successor, {failures = 0, job = '-'})
  set_active(successor, '')
end

-- One version stands for many files, such as those of hosts with variables of their own.
function operations.findings(hash)
  local known = fields.get('findings:' .. version)
  if known:find(hash, 1, true) then return STALE end
  fields.set('findings:' .. version, (hash .. ' ' .. known):sub(1, FINDINGS_BYTES))
end

function operations.leave()
  members.change(host, {presence = 'left'})
  if state.host == host then set_active('', '') end
end

function operations.pause(ms, by)
  fields.set('pause', now .. ' ' .. now + ms .. '\n' .. by)
  return operations.watched()
end

local operation = operations[ARGV[1]]
if not operation or not minute then return redis.error_reply('NETFLOCK bad request') end
local results = STALE
-- Only a visit creates a roster.
if kind == 'hash' or operation == operations.visit then
  results = operation(unpack(ARGV, 5)) or {}
  if operation ~= operations.read and operation ~= operations.watched then states.write(state) end
end
return {results == STALE and 'stale' or 'ok', now, is_in_sync() and 1 or 0, states.encode(state),
  fields.get('hosts'), fields.get('members'), fields.get('pause'), unpack(results)}
