-- SPDX-License-Identifier: MIT
-- The summary of a job: its last success, failure and skip (docs/protocol.md, "The summary").
-- An error here never fails the request.

local jobs = require('jobs')
local notes = require('notes')
local record = require('record')
local retention = require('retention')
local store = require('store')

local now = store.now
-- The fields of FORMAT.  Each entry has three: COUNT, TIME, and RAN with DETAIL.
local SUCCESS, FAILURE, SKIP, HOST = 1, 4, 7, 10
local FORMAT = '^(%d+) (%d+) (%S+ %S+) (%d+) (%d+) (%S+ %S+) (%d+) (%d+) (%S+ %S+) (.*)$'
local summary = {}

-- HOST, and how long to keep the summary; nil if TAIL is not of the job KEY.
-- Its further locks are those of other jobs, whose failures it must not hide.
local function job(key, tail)
  local history, count, at = string.match(tail, record.KEEP_AND_COUNT)
  if count ~= '1' then
    at = at and string.match(tail, '^%Z*', at) == key and require('tails').token_at(tail)
  end
  if not at or history == '-' then return nil end
  local host = string.match(tail, '^%Z*%z%Z*%z%Z*%z(%Z*)%z', at)
  local keep = host and retention.keep_summary(tail, retention.DEFAULT_SUMMARY)
  if keep then return string.sub(host, 1, 32), keep end
end

-- The fields; nil if KEY cannot be written.  Only a stable slot shows that the key is absent, and
-- not on another node (rules.md: a moving slot).
local function read(key)
  local text = redis.pcall('GET', key)
  if type(text) == 'table' or not text and select(2, pcall(require('resharding').refusal)) then
    return nil
  end
  local fields = {string.match(text or '', FORMAT)}
  return fields[1] and fields or {'0', '0', '- -', '0', '0', '- -', '0', '0', '- -', ''}
end

-- The TIME of ENTRY.  One in the future must not hide new ones (rules.md: a clock set back).
local function time_of(fields, entry)
  local at = fields[entry + 1] + 0
  if at > now then at, fields[entry + 1] = now - 1, now - 1 end
  return at
end

-- Count EVENT, unless ENTRY is later than `event.unless_after`.  False if KEY is unavailable.
local function add(key, entry, event)
  local summary_key = key .. jobs.SUMMARY
  local fields = read(summary_key)
  if not fields then return false end
  local last = time_of(fields, entry)
  if last <= event.unless_after then
    fields[entry] = fields[entry] + 1
  elseif fields[entry + 2] ~= '- -' then  -- else a vanished run may still report how it ended
    return true
  end
  if event.at >= last then fields[entry + 1], fields[entry + 2] = event.at, event.details end
  local last_run = math.max(time_of(fields, SUCCESS), time_of(fields, FAILURE))
  if last_run == 0 or entry ~= SKIP and event.at >= last_run then fields[HOST] = event.host end
  local left = math.max(last_run, time_of(fields, SKIP)) + event.keep - now
  if left <= 0 then return type(redis.pcall('DEL', summary_key)) == 'number' end
  local text, life = table.concat(fields, ' '), retention.summary(key, event.keep, left)
  if life then return not redis.pcall('SET', summary_key, text, 'PX', life).err end
  return not redis.pcall('SET', summary_key, text).err
end

-- Count RUN, a record that has ended, unless its entry is later than UNLESS_AFTER.  If the summary
-- is unavailable, returns until when the record must be kept in its place.
local function add_run(key, run, unless_after)
  local host, keep = job(key, run.tail)
  if not host then return nil end
  -- The record of a scheduled job can outlive its --keep-summary.
  local age = now - run.ends
  if age > retention.WEEK and age > keep and retention.summary(key, keep, 0) then return nil end
  local status, ran = notes.result(run.tail)
  if status and run.state ~= record.ENDED then status = '76' end
  local event = {at = math.min(run.ends, now), host = host, keep = keep, unless_after = unless_after,
    details = string.sub(ran or '-', 1, 13) .. ' ' .. (status or '-')}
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
  add(KEYS[1], SKIP, {at = now, host = host, keep = keep, unless_after = now, details = '- ' .. reason})
end

return summary
