-- SPDX-License-Identifier: MIT
-- The summary of a job: its last success, failure and skip (docs/protocol.md, "The summary").
-- An error here never fails the request.

local record = require('record')
local store = require('store')

local now = store.now
local SUFFIX = ':freed:#summary'  -- 1.0.0 reports a key with any other suffix as foreign
local DEFAULT_MS = 3456000000  -- 40 days
local SUCCESS, FAILURE, SKIP = 1, 2, 3
local EMPTY, FORMAT = '0 0 - - 0 0 - - 0 0 - - ', '^' .. string.rep('(%d+ %d+ %S+ %S+) ', 3) .. '(.*)$'
local summary = {}

-- HOST, how long to keep the summary, and the notes after a NUL; nil if TAIL is not of the job KEY.
-- Its further locks are those of other jobs, whose failures it must not hide.
local function job(key, tail)
  local history, _, count, keys = select(5, record.split_tail(tail))
  local at = tonumber(history) and (count == '1' or string.match(tail, '^%Z*', keys) == key)
    and record.skip(tail, 3)
  local host, notes = string.match(at and string.sub(tail, at) or '', '^(%Z*)%z%Z*%z%Z*%z%Z*(%z.*)$')
  local keep = host and tonumber(string.match(notes, '%zk(%Z*)') or DEFAULT_MS)
  if keep then return string.sub(host, 1, 48), math.min(keep, 1e13), notes end
end

-- The three entries and the host; nil if KEY cannot be written.  Only a stable slot shows that the
-- key is absent, and not on another node (rules.md: a moving slot).
local function read(key)
  local text = redis.pcall('GET', key)
  if type(text) == 'table' or not text and select(2, pcall(require('resharding').refusal)) then
    return nil
  end
  local entries = {string.match(text or EMPTY, FORMAT)}
  return entries[1] and entries or {string.match(EMPTY, FORMAT)}
end

-- The time of ENTRY.  One in the future must not hide new ones (rules.md: a clock set back).
local function time_of(entry)
  local at = tonumber(string.match(entry, ' (%d+)'))
  return at > now and now - 1 or at
end

-- Count EVENT, unless its entry is later than `event.unless_after`.  False if KEY is unavailable.
local function add(key, kind, event)
  local entries = read(key .. SUFFIX)
  if not entries then return false end
  local counted = time_of(entries[kind]) > event.unless_after
  -- A run that was taken for vanished may still report how it ended.
  if counted and not (event.status and string.sub(entries[kind], -1) == '-') then return true end
  local times, counts, rest = {}, {}, {}
  for i = SUCCESS, SKIP do
    times[i], counts[i], rest[i] = time_of(entries[i]), string.match(entries[i], '^(%d+) %d+(.*)$')
  end
  local last_run = math.max(times[SUCCESS], times[FAILURE])
  if kind == SKIP and last_run == 0 or kind ~= SKIP and event.at >= last_run then
    entries[4] = event.host
  end
  if not counted then counts[kind] = counts[kind] + 1 end
  if event.at >= times[kind] then times[kind], rest[kind] = event.at, event.rest end
  for i = SUCCESS, SKIP do entries[i] = string.format('%.0f %.0f%s', counts[i], times[i], rest[i]) end
  local life = math.max(unpack(times)) + event.keep - now
  if life <= 0 then return type(redis.pcall('DEL', key .. SUFFIX)) == 'number' end
  return not redis.pcall('SET', key .. SUFFIX, table.concat(entries, ' '), 'PX',
    string.format('%.0f', life)).err
end

-- Count RUN, a record that has ended, unless its entry is later than UNLESS_AFTER.  If the summary
-- is unavailable, returns until when the record must be kept in its place.
local function add_run(key, run, unless_after)
  local host, keep, notes = job(key, run.tail)
  if not host then return nil end
  local status, ran = string.match(notes, '%zr(%d%d?%d?) (%d+)')
  if status and run.state ~= record.ENDED then status = '76' end
  local event = {at = math.min(run.ends, now), host = host, keep = keep, unless_after = unless_after,
    status = status, rest = ' ' .. string.sub(ran or '-', 1, 13) .. ' ' .. (status or '-')}
  if not add(key, status == '0' and SUCCESS or FAILURE, event) then return event.at + keep end
end

-- RUN has just been released for the first time.
function summary.released(key, run)
  return add_run(key, run, math.huge)
end

-- RUN may have been counted since it began: by its successor, or by an earlier release.
function summary.late(key, run)
  add_run(key, run, math.floor(run.fence / 1000))
end

-- RUN leaves the lock.  It is not counted yet if its holder died, or if it was released by 1.0.0 or
-- in a moving slot.  Sharers overlap, so another one's failure says nothing about a dead one.
function summary.archived(key, run)
  if run.state == record.ENDED then
    add_run(key, run, math.min(run.ends, now - 1) - 1)  -- an end in the future: see time_of()
  elseif run.lock then
    add_run(key, run, math.huge)
  else
    summary.late(key, run)
  end
end

-- The client with TAIL gives up without a run, for REASON.
function summary.skipped(tail, reason)
  local host, keep = job(KEYS[1], tail)
  if not host then return end
  add(KEYS[1], SKIP, {at = now, host = host, keep = keep, unless_after = now, rest = ' - ' .. reason})
end

-- The stored text; empty if there is none, or it cannot be read.
function summary.text(key)
  local text = redis.pcall('GET', key .. SUFFIX)
  return type(text) == 'string' and text or ''
end

return summary
