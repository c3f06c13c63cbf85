-- SPDX-License-Identifier: MIT
-- Give a lock to a new holder, and archive the previous one.  A lease is {state, fence, ends}.

local jobs = require('jobs')
local notes = require('notes')
local record = require('record')
local retention = require('retention')
local settings = require('settings')
local store = require('store')

local grant = {}

-- Put TEXT first in LIST, which keeps MOST records.  BYTES fits it into a client's reply of 4 MiB.
local function push(list, text, most, bytes, life)
  local count = redis.pcall('LPUSH', list, text)
  if type(count) ~= 'number' then return end
  if most * #text > bytes then most = math.floor(bytes / #text) end
  if count > most then redis.pcall('LTRIM', list, '0', most - 1) end
  redis.pcall('PEXPIRE', list, life)
end

-- Add RUN, a record that is being replaced, to the history, the failures and the summary.  KEEP
-- counts its successor too, and yields to the job's own value.  An error never fails the request.
function grant.archive(key, run, keep)
  local list, state = key .. ':history', run.state
  local ran = state == record.ENDED or state == record.HELD or state == record.RESET
  local status = state == record.ENDED and notes.result(run.tail)
  -- The usual case: its release has counted it.  1.0.0 keeps no summary, and so has no note for it.
  local counted = status and notes.get(run.tail, notes.KEEP_SUMMARY)
    and not notes.get(run.tail, notes.UNCOUNTED)
  if ran and not counted then require('summary').archived(key, run) end
  if state == record.ENDED then
    -- Its release may be repeated (rules.md: a lost reply).
    local id, ttl = string.match(run.tail, record.ID_AND_TTL)
    if id then redis.pcall('SET', key .. ':freed:' .. id, '', 'PX', ttl) end
  end
  local stored_keep = settings.read(key)
  keep = stored_keep and tonumber(stored_keep) or tonumber(keep) or 1000
  -- The main key of a shared lock holds no run.
  local most = math.min(run.lock and keep + 1 or keep, 1000) - 1
  local text = (ran or notes.get(run.tail, notes.RESET_BY)) and (run.text or record.encode(run))
  if most < 1 then
    redis.pcall('DEL', list)
  elseif text then
    push(list, text, most, 3000000, retention.life(key, 0))
  end
  if keep == 0 then
    redis.pcall('DEL', key .. jobs.FAILURES)
  elseif ran and status ~= '0' and select(5, record.split_tail(run.tail)) ~= '-' then
    -- With KEEP '-' it was a script's lease, which cannot fail.
    local life = retention.life(key, retention.keep_summary(run.tail) or 0)
    push(key .. jobs.FAILURES, text, math.min(keep, 1000), 500000, life)
  end
end

-- KEPT for a new record in STATE: an unconfirmed grant does not count (rules.md: min-hold).
function grant.kept(request, state)
  return state ~= record.GRANTED and request.min_hold > 0 and store.now + request.min_hold or 0
end

-- Make REQUEST the exclusive holder.
function grant.exclusive(lock, request, lease)
  local previous = record.copy(lock)
  lock.state, lock.fence, lock.ends = lease.state, lease.fence, lease.ends
  lock.kept, lock.shared = grant.kept(request, lease.state), '-'
  lock.tail, lock.id = request.tail, request.id
  store.write(lock)
  grant.archive(lock.key, previous, request.keep)
end

-- The highest fence whose holder LOCK was held back for, or 0.  It is stored as HOLD.
function grant.awaited_fence(lock)
  return lock.state == record.HELD_BACK and tonumber((select(6, record.split_tail(lock.tail)))) or 0
end

-- The fence for REQUEST, or false if it would reach 2^53 (rules.md: numbers only rise).
function grant.next_fence(locks, request)
  local fence = store.now_us
  for i = 1, #request.keys do
    local lock = locks[request.keys[i]]
    local last = math.max(lock.fence + 0, grant.awaited_fence(lock))
    if last >= fence then fence = last + 1 end
  end
  return fence < 9007199254740992 and string.format('%.0f', fence)
end

return grant
