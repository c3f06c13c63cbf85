-- SPDX-License-Identifier: MIT
-- The summary of a job (protocol.md, "The summary").  It has the entries `success`, `failure`
-- and `skip`, and the `host` of the last run.  An entry has these fields:
--
--   count    how many such events there were
--   time     when the last one ended, or 0
--   outcome  for how long that one ran, and its exit status or the reason for the skip; each may be '-'
--   text     all three as they are stored
--
-- An error here never fails the request.

local now = require('storage/clock').now
local retention_summary = require('storage/retention_summary')

local function set_entry(entry, count, time, outcome)
  entry.count, entry.time, entry.outcome, entry.text = count, time, outcome, count .. ' ' .. time .. ' ' .. outcome
end

-- The entry at the position AT of TEXT, and the position after it; or nil.
local function decode_entry(text, at)
  if not at then return nil end
  -- rules.md: a time with a fraction
  local own_text, count, time, outcome, after = text:match('^((%d+) (%d+)%.?0?%f[%D] (%S+ %S+)) ()', at)
  local entry = own_text and {count = count, time = time + 0, outcome = outcome, text = own_text}
  -- A time in the future must not hide new events (rules.md: a clock set back).
  if entry and entry.time > now then set_entry(entry, count, now - 1, outcome) end
  return entry, after
end

-- A damaged summary starts anew.
local function decode(text)
  local success, failure_at = decode_entry(text, 1)
  local failure, skip_at = decode_entry(text, failure_at)
  local skip, host_at = decode_entry(text, skip_at)
  if not skip then return decode('0 0 - - 0 0 - - 0 0 - - ') end
  return {success = success, failure = failure, skip = skip, host = text:sub(host_at)}
end

-- Store SUMMARY in KEY with LIFE, or without an expiry.  Returns whether it is written.
local function write(key, summary, life)
  local text = summary.success.text .. ' ' .. summary.failure.text .. ' ' .. summary.skip.text .. ' ' .. summary.host
  local reply = life and redis.pcall('SET', key, text, 'PX', life) or redis.pcall('SET', key, text)
  if reply.err and life then return require('storage/expiring').try_set(key, text, life) end
  return not reply.err
end

-- Count an EVENT of the job KEY: its `kind`, `time` and `outcome`.  If the last event of that kind is
-- later than `counted_after`, it is taken for this one.  TAIL is the client's.  Returns false if the
-- summary is unavailable.
local function add(key, tail, event)
  -- The further locks of a run are those of other jobs, whose failures it must not hide.
  local is_of_job = tail.keep_history and tail.host and (not tail.keys or tail.keys[1] == key)
  if not is_of_job or tail.keep_summary == false then return true end
  local keep, age = tail.keep_summary or retention_summary.DEFAULT_KEEP, now - event.time
  -- The record of a scheduled job can outlive its --keep-summary.
  if age > keep and age > tonumber(require('storage/retention_other').of_run(key, keep)) then return true end

  local summary_key = key .. require('storage/jobs').SUMMARY
  local text = redis.pcall('GET', summary_key)
  if type(text) == 'table' then return false end
  if not text then
    -- The key may be on another node (rules.md: a moving slot).
    local probed, moving = pcall(require('storage/resharding').refusal)
    if not probed or moving then return false end
  end

  local summary = decode(text or '')
  local entry = summary[event.kind]
  local counted = event.counted_after and entry.time > event.counted_after
  -- A run that was counted as vanished may still report how it ended.
  if counted and entry.outcome ~= '- -' then return true end
  local latest = event.time >= entry.time and event or entry
  set_entry(entry, counted and entry.count or entry.count + 1, latest.time, latest.outcome)
  local last_run = math.max(summary.success.time, summary.failure.time)
  local is_last_run = event.kind ~= 'skip' and event.time >= last_run
  if is_last_run or last_run == 0 then summary.host = tail.host:sub(1, 32) end

  local left = math.max(last_run, summary.skip.time) + keep - now
  if left <= 0 then return type(redis.pcall('DEL', summary_key)) == 'number' end
  local life = retention_summary.life(key, keep, left)
  if write(summary_key, summary, life) then return true end
  -- A full server accepts the SET after this write, which changes nothing (rules.md: a full server).
  redis.pcall('PEXPIRE', key .. ':freed:', '1')
  return write(summary_key, summary, life)
end

-- Count the run with TAIL, which ended at TIME with STATUS, if that is known.  See add() for the rest.
local function count_run(key, tail, time, status, counted_after)
  return add(key, tail, {kind = status == '0' and 'success' or 'failure', time = time,
    outcome = status and tail.ran:sub(1, 13) .. ' ' .. status or '- -', counted_after = counted_after})
end

-- The client with TAIL gives up without a run, for REASON.
local function count_skip(tail, reason)
  add(KEYS[1], tail, {kind = 'skip', time = now, outcome = '- ' .. reason})
end

-- When the last counted run of the job KEY ended, or 0.
local function last_end(key)
  local summary = decode(require('storage/parts').text(key, require('storage/jobs').SUMMARY))
  return math.max(summary.success.time, summary.failure.time)
end

return {count_run = count_run, count_skip = count_skip, last_end = last_end}
